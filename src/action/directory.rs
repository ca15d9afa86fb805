//! `directory`: creates or deletes one folder, and sets its owner and mode. Deleting a non-empty folder fails, unless
//! the step asks for the [`removal`] of the tree.

use schemars::JsonSchema;
use serde::Deserialize;

use crate::words::{absolute, invalid, owners};
use refloat_base::BoxFuture;
use refloat_base::diag::Diagnostics;
use refloat_base::ids::UnitKey;
use refloat_template::{AnyText, EvalError, Plain, Text, Value};
use refloat_text::{self as text, FileMode, Tree};
use refloat_transport::{CommandAnswer, HostReader, HostWriter, UnitWork};

use super::check::{HostEffects, Prediction};
use super::describe::owned;
use super::leaf::{ActionEntry, Decode};
use super::permissions::{ATTRIBUTES, FUNCTIONS, MOUNTED, WRITABLE};
use super::simulated::{ScriptCall, SimulatedBackup, SimulatedContent, SimulatedMachine, bad, good};
use super::{
    Action, ActionContext, ActionDescription, ActionError, ActionResult, BuiltInScript, LogsToMark, PreparedAction,
    RerunEffect, trees, wildcards, written,
};

mod removal;

/// A folder to create or delete.
#[derive(Debug, Deserialize, JsonSchema)]
#[schemars(rename = "directory", deny_unknown_fields)]
pub struct DirectoryAction {
    /// Its absolute path.
    path: Text<Plain>,
    /// `present` or `absent`.
    #[serde(default)]
    state: State,
    /// Its owner.
    owner: Option<Text<Plain>>,
    /// Its group.
    group: Option<Text<Plain>>,
    /// Its permission bits, in quotes: `"0640"`.
    mode: Option<FileMode>,
    /// With `state: absent`: whether to delete its contents too. The folder is set aside, so that an undo can restore it.
    #[serde(default)]
    recursive: bool,
    /// With `recursive`: whether to delete it for good, which frees the space at once and cannot be undone.
    #[serde(default)]
    permanent: bool,
}

#[derive(Clone, Copy, Debug, Default, Deserialize, PartialEq, Eq, JsonSchema)]
#[serde(rename_all = "lowercase")]
#[schemars(rename = "directory-state")]
enum State {
    #[default]
    Present,
    Absent,
}

pub(super) const ENTRY: ActionEntry = ActionEntry {
    key: "directory",
    about: "Creates a folder, or deletes a folder or a whole tree.",
    effect: "idempotent",
    example: "id: releases\nhosts: web\nsudo: true\ndirectory: { path: /srv/web/releases, owner: web, mode: \"0755\" }\n",
    schema: |g| g.subschema_for::<DirectoryAction>(),
    decode: Decode::Action(decode),
    simulated: &[
        ("directory", simulated),
        ("directory-undo", simulated_undo),
        ("tree", removal::simulated),
        ("tree-undo", removal::simulated_undo),
    ],
};

fn decode(tree: &Tree, diags: &Diagnostics) -> Option<Box<dyn Action>> {
    let action = text::decode::<DirectoryAction>(tree, diags)?;
    absolute([&action.path], diags);
    owners(action.owner.iter().chain(&action.group), diags);
    let at = |key| text::key_span(tree, key).unwrap_or(tree.span);
    if action.permanent && !action.recursive {
        diags.error("not-on-this", at("permanent"), "`permanent` needs `recursive: true`").help("remove it");
    }
    if action.recursive && action.state != State::Absent {
        let help = "missing parents need a step each; for the owner of a tree, write `permissions: { path: …, owner: …, recursive: true }`";
        diags.error("not-on-this", at("recursive"), "`recursive` needs `state: absent`").help(help);
    } else if action.recursive {
        trees::check(&action.path, diags);
    }
    Some(Box::new(action))
}

impl Action for DirectoryAction {
    fn key(&self) -> &'static str {
        "directory"
    }

    fn undoes_itself(&self) -> bool {
        !self.permanent
    }

    fn effect(&self) -> RerunEffect {
        RerunEffect::Idempotent
    }

    fn texts<'a>(&'a self, visit: &mut dyn FnMut(&'a dyn AnyText)) {
        visit(&self.path);
        self.owner.iter().chain(&self.group).for_each(|text| visit(text));
    }

    fn brief(&self) -> String {
        let verb = if matches!(self.state, State::Present) { "create" } else { "delete" };
        let content = match self.state {
            State::Absent if self.permanent => " and all that is in it, for good",
            State::Absent if self.recursive => " and all that is in it",
            State::Absent | State::Present => "",
        };
        format!("{verb} the folder {}{content}", self.path.source().value)
    }

    fn describe(&self) -> ActionDescription {
        let path = written(&self.path);
        let owned = owned(self.owner.as_ref(), self.group.as_ref(), self.mode);
        match self.state {
            State::Present => ActionDescription::new(format!("creates the folder {path} if it is missing{owned}")),
            State::Absent if self.permanent => {
                ActionDescription::new(format!("deletes the folder {path} and all that is in it, for good"))
            }
            State::Absent if self.recursive => ActionDescription::new(format!(
                "deletes the folder {path} and all that is in it; it is set aside for an undo, so no space is freed yet"
            )),
            State::Absent => ActionDescription::new(format!("deletes the folder {path}, which must be empty")),
        }
    }

    fn prepare(&self, cx: &ActionContext<'_>) -> Result<Box<dyn PreparedAction>, EvalError> {
        if self.recursive {
            let path = trees::path(&self.path, cx)?;
            let work = cx.login.work(cx.timeout);
            let wildcard_test = wildcards::refusing_matches(&self.path, &path, 2);
            return Ok(Box::new(removal::Removal { path, permanent: self.permanent, wildcard_test, work }));
        }
        let path = cx.path(&self.path)?;
        // a trailing slash would follow a symbolic link
        let path = match path.trim_end_matches('/') {
            "" => return Err(invalid("`/` can be neither created nor deleted".to_owned())),
            path => path.to_owned(),
        };
        let optional = |text: &Option<Text<Plain>>| text.as_ref().map(|text| cx.render(text)).transpose();
        Ok(Box::new(Folder {
            wildcard_test: wildcards::refusing_matches(&self.path, &path, 2),
            path,
            absent: self.state == State::Absent,
            owner: optional(&self.owner)?.unwrap_or_default(),
            group: optional(&self.group)?.unwrap_or_default(),
            mode: self.mode.map(|mode| mode.to_string()).unwrap_or_default(),
            work: cx.login.work(cx.timeout),
        }))
    }
}

/// A rendered folder.
#[derive(Debug)]
struct Folder {
    path: String,
    absent: bool,
    owner: String,
    group: String,
    mode: String,
    /// See [`wildcards::refusing_matches`].
    wildcard_test: String,
    work: UnitWork,
}

/// `look` prints the planned change; `go` makes it. In a parent that others can write, another user could swap the
/// folder between two checks, so there the script only touches a folder that others cannot move. `chmod` keeps a
/// folder's setgid bit unless the mode has five digits.
const SCRIPT: &str = r#"
path=$2 state=$3 owner=$4 group=$5 mode=$6
dir=$(dirname -- "$path")
say() {
  if [ "$1" = change ]; then changeable "$path"; else writable "$dir"; fi
  [ "$1" != create ] || { givable || exit 12; holds_more "$dir"; }
  if [ "$1" = remove ]; then
    ! is_mounted "$path" || { echo "$path is a mount point; unmount it first" >&2; exit 20; }
    removable "$path"; keepable "$path"; no_unseen_list "$path"
  fi
  echo "$1"
  [ "$do" = go ] || exit 0
  if [ "$1" = remove ] && [ ! -e "$refloat_kept" ]; then
    model=${refloat_kept%.kept}.folder.kept
    not_widened "$path" "$dir"
    rm -rf -- "$model"
    copy "$path" "$model"
    labelled=$(label "$path")
  fi
  [ ! -d "$path" ] || was=$(stat -c '%u %g %a' -- "$path")
  [ -e "$refloat_kept" ] || printf '%s\n' "$1 ${was-}" ${labelled:+"$labelled"} >"$refloat_kept"
}
do=$1
[ ! -L "$path" ] || { echo "$path is a symbolic link; name the folder itself" >&2; exit 3; }
[ -d "$path" ] || [ ! -e "$path" ] || { echo "$path exists and is not a folder" >&2; exit 4; }
if [ "$state" = absent ]; then
  [ -d "$path" ] || { echo same; exit 0; }
  some=$(ls -A -- "$path")
  [ -z "$some" ] || { echo "$path is not empty ($(printf '%s\n' "$some" | head -n 1)); add recursive: true to delete all that is in it" >&2; exit 5; }
  say remove
  rmdir -- "$path"
  exit 0
fi
[ -d "$dir" ] || { echo "$dir is not a folder; create it in an earlier step" >&2; exit 6; }
case $(modeof "$dir") in
[1357]??[2367]) [ ! -d "$path" ] || [ -O "$path" ] || { echo "$path belongs to another user, and others can write to $dir" >&2; exit 7; };;
*[2367]) echo "others can write to $dir, and could replace it" >&2; exit 21;;
esac
u=; [ -z "$owner" ] || u=$(uid "$owner")
g=; [ -z "$group" ] || g=$(gid "$group")
if [ ! -d "$path" ]; then
  say create
  (umask 077; mkdir -- "$path")
  policy_label "$path"
  mode=${mode:-0755}
  trap 'rc=$?; [ "$rc" = 0 ] || rmdir -- "$path"; exit "$rc"' EXIT
elif owned "$path"; then echo same; exit 0
else say change; fi
[ -z "$u" ] || [ "$(stat -c %u -- "$path")" = "$u" ] || chown -h "$u" -- "$path"
[ -z "$g" ] || [ "$(stat -c %g -- "$path")" = "$g" ] || chgrp -h "$g" -- "$path"
[ -z "$mode" ] || chmod "0$mode" -- "$path"
"#;

/// The record has the verb and the old owner, group and mode. For a removed folder it also has the label and a copy,
/// except in records of earlier versions. A created folder that is no longer empty stays.
const UNDO: &str = r#"
path=$2
{ read -r verb u g m; read -r labelled || :; } <"$refloat_kept"
[ ! -L "$path" ] || { echo "$path has been modified since" >&2; exit 8; }
if [ "$verb" = create ]; then
  [ -d "$path" ] || { echo same; exit 0; }
  rmdir -- "$path"; echo changed; exit 0
fi
made=
if [ ! -d "$path" ]; then
  model=${refloat_kept%.kept}.folder.kept made=1
  trap 'rc=$?; [ "$rc" = 0 ] || rmdir -- "$path"; exit "$rc"' EXIT
  if [ -d "$model" ]; then copy "$model" "$path" -T; else (umask 077; mkdir -- "$path"); fi
  relabel "$labelled" "$path" "$path"
fi
if [ "$(stat -c '%u %g %a' -- "$path")" = "$u $g $m" ]; then [ -n "$made" ] && echo changed || echo same; exit 0; fi
chown -h "$u:$g" -- "$path"
chmod "0$m" -- "$path"
echo changed
"#;

impl Folder {
    fn script(&self, mode: &str) -> BuiltInScript {
        let state = if self.absent { "absent" } else { "present" };
        BuiltInScript::new(
            "directory",
            format!("{}{FUNCTIONS}{WRITABLE}{MOUNTED}{ATTRIBUTES}{SCRIPT}", self.wildcard_test),
            &[mode, &self.path, state, &self.owner, &self.group, &self.mode],
        )
    }
}

impl PreparedAction for Folder {
    fn summary(&self) -> String {
        if self.absent {
            return format!("delete {}", self.path);
        }
        let wanted = [("mode", &self.mode), ("owner", &self.owner), ("group", &self.group)];
        let wanted = wanted.iter().filter(|(_, value)| !value.is_empty());
        let wanted: Vec<String> = wanted.map(|(name, value)| format!("{name} {value}")).collect();
        if wanted.is_empty() { self.path.clone() } else { format!("{} ({})", self.path, wanted.join(", ")) }
    }

    fn sends(&self) -> Vec<String> {
        vec![self.script("go").text]
    }

    fn makes(&self) -> HostEffects {
        HostEffects::paths(&self.path, [&*self.path])
    }

    fn body(&self) -> String {
        super::body(&self.work, &self.script("go").args)
    }

    fn check<'a>(&'a self, look: &'a dyn HostReader) -> BoxFuture<'a, Result<Prediction, ActionError>> {
        Box::pin(async move {
            let answer = look.ask(&self.script("look").ask(&self.work)).await?;
            Ok(match (answer.exit, String::from_utf8_lossy(&answer.stdout).trim()) {
                (0, "same") if self.absent => Prediction::Holds(format!("{} is absent", self.path)),
                (0, "same") => Prediction::Holds(self.summary()),
                (0, verb) => Prediction::WouldChange(format!("{verb} {}", self.path)),
                _ => return super::blocked(&answer),
            })
        })
    }

    fn apply<'a>(
        &'a self,
        writer: &'a HostWriter<'a>,
        logs: LogsToMark,
    ) -> BoxFuture<'a, Result<ActionResult, ActionError>> {
        Box::pin(async move {
            let work =
                UnitWork { cursors: logs.sources, kept: vec![*writer.key()], ..self.script("go").work(&self.work) };
            let done = super::succeed(writer.run(&work, logs.noted).await?, &work)?;
            let changed = !done.stdout.starts_with(b"same");
            let result = Value::map([("path", Value::str(&*self.path))]);
            Ok(ActionResult::new(changed, result))
        })
    }
    fn undoes(&self) -> Option<String> {
        Some(format!("{} as it was before", self.path))
    }

    fn undo<'a>(
        &'a self,
        writer: &'a HostWriter<'a>,
        applied: &'a [UnitKey],
    ) -> BoxFuture<'a, Result<ActionResult, ActionError>> {
        Box::pin(async move {
            let script =
                BuiltInScript { call: "directory-undo", text: format!("{ATTRIBUTES}{UNDO}"), ..self.script("go") };
            super::put_back(writer, applied, script, &self.work).await
        })
    }

    fn undo_by_hand(&self, _outputs: &serde_json::Value, kept: &str) -> Option<String> {
        let path = &self.path;
        Some(format!(
            "if {kept} exists and starts with `create`, delete the folder {path}; else set the owner, group and mode that \
             are in it"
        ))
    }
}

/// A simulated host's answer to [`SCRIPT`].
fn simulated(call: &ScriptCall<'_>, host: &mut SimulatedMachine) -> CommandAnswer {
    let path = call.arg(1);
    let now = host.files.get(path);
    match now.as_ref().map(|item| &item.kind) {
        Some(SimulatedContent::Link(_)) => {
            return bad(3, format_args!("{path} is a symbolic link; name the folder itself"));
        }
        Some(SimulatedContent::File(_)) => return bad(4, format_args!("{path} exists and is not a folder")),
        Some(SimulatedContent::Folder) | None => {}
    }
    let absent = call.arg(2) == "absent";
    let verb = match &now {
        None if absent => "same",
        Some(_) if absent => match host.files.first_in(path) {
            Some(first) => {
                let why = "add recursive: true to delete all that is in it";
                return bad(5, format_args!("{path} is not empty ({first}); {why}"));
            }
            None => "remove",
        },
        Some(item) if item.belongs_to(call.access(3)) => "same",
        Some(_) => "change",
        None => "create",
    };
    if call.arg(0) == "go" && verb != "same" {
        let mut item = now.clone().unwrap_or_else(|| call.own(SimulatedContent::Folder));
        item.give(call.access(3));
        call.keep(host, SimulatedBackup::Item(now));
        host.files.set(path, (!absent).then_some(item));
    }
    good(format!("{verb}\n"))
}

/// A simulated host's answer to [`UNDO`].
fn simulated_undo(call: &ScriptCall<'_>, host: &mut SimulatedMachine) -> CommandAnswer {
    let path = call.arg(1);
    match call.record(host) {
        Some(SimulatedBackup::Item(was)) if host.files.get(path) != was => {
            if let (None, Some(first)) = (&was, host.files.first_in(path)) {
                return bad(1, format_args!("{path} is not empty ({first})"));
            }
            host.files.set(path, was);
            good("changed\n")
        }
        _ => good("same\n"),
    }
}
