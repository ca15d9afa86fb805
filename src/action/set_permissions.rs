//! `permissions`: sets the owner, group and mode of a path or a whole tree. It touches only entries that differ, and
//! keeps their old values for an undo.

use schemars::JsonSchema;
use serde::Deserialize;

use crate::words::{absolute, owners};
use refloat_base::BoxFuture;
use refloat_base::diag::Diagnostics;
use refloat_base::ids::UnitKey;
use refloat_base::words::count;
use refloat_template::{AnyText, EvalError, Plain, Text, Value};
use refloat_text::{self as text, FileMode, Tree};
use refloat_transport::{CommandAnswer, HostReader, HostWriter, UnitWork};

use super::check::{HostEffects, Prediction};
use super::describe::{also, owned};
use super::leaf::{ActionEntry, Decode};
use super::permissions::{FUNCTIONS, WRITABLE};
use super::simulated::{ScriptCall, SimulatedBackup, SimulatedContent, SimulatedFile, SimulatedMachine, bad, good};
use super::{
    Action, ActionContext, ActionDescription, ActionError, ActionResult, BuiltInScript, LogsToMark, PreparedAction,
    RerunEffect, trees, written,
};

/// The owner and mode of a file, a folder or a tree.
#[derive(Debug, Deserialize, JsonSchema)]
#[schemars(rename = "permissions", deny_unknown_fields)]
pub struct PermissionsAction {
    /// Its absolute path; it must exist.
    path: Text<Plain>,
    /// Its owner.
    owner: Option<Text<Plain>>,
    /// Its group.
    group: Option<Text<Plain>>,
    /// Its permission bits, in quotes: `"0640"`.
    mode: Option<FileMode>,
    /// Whether to change its contents too.
    #[serde(default)]
    recursive: bool,
    /// With `recursive`: the permission bits of the files.
    file_mode: Option<FileMode>,
    /// With `recursive`: the permission bits of the folders.
    directory_mode: Option<FileMode>,
}

pub(super) const ENTRY: ActionEntry = ActionEntry {
    key: "permissions",
    about: "Sets the owner, group or mode of a file, a folder or a whole tree.",
    effect: "idempotent",
    example: "id: owner\nhosts: web\nsudo: true\npermissions: { path: /srv/web, owner: web, group: web, recursive: true }\n",
    schema: |g| g.subschema_for::<PermissionsAction>(),
    decode: Decode::Action(decode),
    simulated: &[("permissions", simulated), ("permissions-undo", simulated_undo)],
};

fn decode(tree: &Tree, diags: &Diagnostics) -> Option<Box<dyn Action>> {
    let action = text::decode::<PermissionsAction>(tree, diags)?;
    absolute([&action.path], diags);
    owners(action.owner.iter().chain(&action.group), diags);
    let (others, why, help): (&[&str], _, _) = if action.recursive {
        trees::check(&action.path, diags);
        (&["mode"], "would give files and folders the same bits", "write `file_mode`, `directory_mode`, or both")
    } else {
        (&["file_mode", "directory_mode"], "needs `recursive: true`", "write `mode`")
    };
    for (key, span) in others.iter().filter_map(|key| Some((key, text::key_span(tree, key)?))) {
        diags.error("not-on-this", span, format!("`{key}` {why}")).help(help);
    }
    let modes = action.mode.or(action.file_mode).or(action.directory_mode);
    if action.owner.is_none() && action.group.is_none() && modes.is_none() && !diags.has_errors_within(tree.span) {
        diags.error("no-state", tree.span, "no permissions are set").help("add `owner`, `group` or `mode`");
    }
    Some(Box::new(action))
}

impl Action for PermissionsAction {
    fn key(&self) -> &'static str {
        "permissions"
    }

    fn undoes_itself(&self) -> bool {
        true
    }

    fn effect(&self) -> RerunEffect {
        RerunEffect::Idempotent
    }

    fn texts<'a>(&'a self, visit: &mut dyn FnMut(&'a dyn AnyText)) {
        visit(&self.path);
        self.owner.iter().chain(&self.group).for_each(|text| visit(text));
    }

    fn describe(&self) -> ActionDescription {
        let below = if self.recursive { " and all that is in it" } else { "" };
        let owned = owned(self.owner.as_ref(), self.group.as_ref(), self.mode);
        let modes = also([
            self.file_mode.map(|mode| format!("mode {mode} for files")),
            self.directory_mode.map(|mode| format!("mode {mode} for folders")),
        ]);
        ActionDescription::new(format!("sets the permissions of {}{below}{owned}{modes}", written(&self.path)))
    }

    fn prepare(&self, cx: &ActionContext<'_>) -> Result<Box<dyn PreparedAction>, EvalError> {
        let path = if self.recursive { trees::path(&self.path, cx)? } else { cx.path(&self.path)? };
        let name = |text: &Option<Text<Plain>>| text.as_ref().map_or(Ok(String::new()), |text| cx.render(text));
        let mode = |own: Option<FileMode>| own.or(self.mode).map(|mode| mode.to_string()).unwrap_or_default();
        Ok(Box::new(Wanted {
            // a trailing slash would follow a symbolic link
            path: format!("/{}", path.trim_matches('/')),
            recursive: self.recursive,
            owner: name(&self.owner)?,
            group: name(&self.group)?,
            file_mode: mode(self.file_mode),
            directory_mode: mode(self.directory_mode),
            work: cx.login.work(cx.timeout),
        }))
    }
}

/// Rendered permissions. An empty field means no change.
#[derive(Debug)]
struct Wanted {
    path: String,
    recursive: bool,
    owner: String,
    group: String,
    file_mode: String,
    directory_mode: String,
    work: UnitWork,
}

const CHANGE: &str = include_str!("set_permissions/change.sh");

impl Wanted {
    fn script(&self, verb: &str) -> BuiltInScript {
        let recursive = if self.recursive { "recursive" } else { "" };
        BuiltInScript::new(
            "permissions",
            format!("{FUNCTIONS}{WRITABLE}{}{CHANGE}", trees::functions()),
            &[verb, &self.path, recursive, &self.owner, &self.group, &self.file_mode, &self.directory_mode],
        )
    }
}

impl PreparedAction for Wanted {
    fn summary(&self) -> String {
        let mut wanted = vec![("owner", &self.owner), ("group", &self.group)];
        if self.recursive {
            wanted.extend([("files", &self.file_mode), ("folders", &self.directory_mode)]);
        } else {
            wanted.push(("mode", &self.file_mode));
        }
        let wanted =
            wanted.iter().filter(|(_, value)| !value.is_empty()).map(|(name, value)| format!("{name} {value}"));
        let below = if self.recursive { " and all in it" } else { "" };
        format!("{}{below} ({})", self.path, wanted.collect::<Vec<_>>().join(", "))
    }

    fn sends(&self) -> Vec<String> {
        vec![self.script("go").text]
    }

    fn makes(&self) -> HostEffects {
        HostEffects::paths(&format!("{}: permissions", self.path), [&*self.path]).needing(&self.path)
    }

    fn body(&self) -> String {
        super::body(&self.work, &self.script("go").args)
    }

    fn check<'a>(&'a self, look: &'a dyn HostReader) -> BoxFuture<'a, Result<Prediction, ActionError>> {
        Box::pin(async move {
            let answer = look.ask(&self.script("look").ask(&self.work)).await?;
            Ok(match (answer.exit, String::from_utf8_lossy(&answer.stdout).trim().parse()) {
                (0, Ok(0)) => Prediction::Holds(self.summary()),
                (0, Ok(paths)) => Prediction::WouldChange(format!("{}: {}", self.summary(), count(paths, "path"))),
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
            Ok(ActionResult::new(!done.stdout.starts_with(b"same"), Value::map([("path", Value::str(&*self.path))])))
        })
    }

    fn undoes(&self) -> Option<String> {
        Some(format!("the permissions of {} as they were before", self.path))
    }

    fn undo<'a>(
        &'a self,
        writer: &'a HostWriter<'a>,
        applied: &'a [UnitKey],
    ) -> BoxFuture<'a, Result<ActionResult, ActionError>> {
        let script = BuiltInScript { call: "permissions-undo", ..self.script("undo") };
        Box::pin(super::put_back(writer, applied, script, &self.work))
    }

    fn undo_by_hand(&self, _outputs: &serde_json::Value, kept: &str) -> Option<String> {
        Some(format!("if {kept} exists, give each path in it the owner, group and mode at the start of its line"))
    }
}

/// Applies the permissions of a call to an item.
fn given(call: &ScriptCall<'_>, mut item: SimulatedFile) -> SimulatedFile {
    let mode = match item.kind {
        SimulatedContent::File(_) => call.arg(5),
        SimulatedContent::Folder => call.arg(6),
        SimulatedContent::Link(_) => "",
    };
    item.give([call.arg(3), call.arg(4), mode]);
    item
}

/// A simulated host's answer to [`CHANGE`].
fn simulated(call: &ScriptCall<'_>, host: &mut SimulatedMachine) -> CommandAnswer {
    let path = call.arg(1);
    let mut entries = match host.files.get(path) {
        None => {
            host.unknown.insert(format!("file {path}"));
            return bad(4, format_args!("{path} does not exist"));
        }
        Some(SimulatedFile { kind: SimulatedContent::Link(_), .. }) => {
            return bad(3, format_args!("{path} is a symbolic link; name what it leads to"));
        }
        Some(item) if call.arg(2).is_empty() => vec![(path.to_owned(), item)],
        Some(_) => host.files.entries(path),
    };
    entries.retain(|(_, item)| given(call, item.clone()) != *item);
    if call.arg(0) == "look" {
        return good(format!("{}\n", entries.len()));
    }
    if entries.is_empty() {
        return good("same\n");
    }
    for (path, item) in &entries {
        host.files.put(path, given(call, item.clone()));
    }
    call.keep(host, SimulatedBackup::Items(entries));
    good("changed\n")
}

/// A simulated host's answer to the undo.
fn simulated_undo(call: &ScriptCall<'_>, host: &mut SimulatedMachine) -> CommandAnswer {
    let Some(SimulatedBackup::Items(entries)) = call.record(host) else { return good("same\n") };
    let access = |item: &SimulatedFile| [item.owner.clone(), item.group.clone(), item.mode.clone()];
    let mut changed = Vec::new();
    for (path, was) in entries {
        let Some(mut item) = host.files.get(&path) else { continue };
        let old = access(&was);
        let made = access(&given(call, was));
        let now = access(&item);
        let ours = |n: usize| old[n] != made[n] && now[n] != old[n];
        if (0..3).any(|n| ours(n) && now[n] != made[n]) {
            return bad(5, format_args!("{path} has been modified since"));
        }
        if (0..3).any(ours) {
            item.give([0, 1, 2].map(|n| if ours(n) { old[n].as_str() } else { "" }));
            changed.push((path, item));
        }
    }
    let said = if changed.is_empty() { "same\n" } else { "changed\n" };
    for (path, item) in changed {
        host.files.put(&path, item);
    }
    good(said)
}
