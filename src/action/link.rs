//! `link`: creates or replaces a symbolic link. One rename replaces it, so readers always find the old or the new link.
//! A file or folder at the path is an error.

use schemars::JsonSchema;
use serde::Deserialize;

use crate::words::{absolute, invalid};
use refloat_base::BoxFuture;
use refloat_base::diag::Diagnostics;
use refloat_base::ids::UnitKey;
use refloat_template::{AnyText, EvalError, Plain, Text, Value};
use refloat_text::{self as text, Tree};
use refloat_transport::{CommandAnswer, HostReader, HostWriter, UnitWork};

use super::check::{HostEffects, Prediction};
use super::leaf::{ActionEntry, Decode};
use super::permissions::{ATTRIBUTES, WRITABLE};
use super::simulated::{ScriptCall, SimulatedBackup, SimulatedContent, SimulatedFile, SimulatedMachine, bad, good};
use super::{
    Action, ActionContext, ActionDescription, ActionError, ActionResult, BuiltInScript, LogsToMark, PreparedAction,
    RerunEffect, written,
};

/// A link and its target.
#[derive(Debug, Deserialize, JsonSchema)]
#[schemars(rename = "link", deny_unknown_fields)]
pub struct LinkAction {
    /// The link.
    path: Text<Plain>,
    /// Its target.
    to: Text<Plain>,
    /// Whether to write through a symbolic link and into a folder that others can write.
    #[serde(default)]
    follow: bool,
}

pub(super) const ENTRY: ActionEntry = ActionEntry {
    key: "link",
    about: "Creates or replaces a symbolic link, atomically.",
    effect: "idempotent",
    example: "id: switch\nhosts: web\nlink: { path: /srv/web/current, to: /srv/web/releases/2 }\n",
    schema: |g| g.subschema_for::<LinkAction>(),
    decode: Decode::Action(decode),
    simulated: &[("link", simulated), ("link-undo", simulated_undo)],
};

fn decode(tree: &Tree, diags: &Diagnostics) -> Option<Box<dyn Action>> {
    let action = text::decode::<LinkAction>(tree, diags)?;
    absolute([&action.path], diags);
    super::check_written_path(action.to.source(), diags);
    if action.to.is_literal() && action.to.source().value == action.path.source().value {
        let message = format!("`{}` would point to itself", action.to.source().value);
        diags.error("wrong-value", action.to.source().span, message);
    }
    Some(Box::new(action))
}

impl Action for LinkAction {
    fn key(&self) -> &'static str {
        "link"
    }

    fn undoes_itself(&self) -> bool {
        true
    }

    fn writes_files(&self) -> bool {
        true
    }

    fn effect(&self) -> RerunEffect {
        RerunEffect::Idempotent
    }

    fn outputs(&self) -> &'static [&'static str] {
        &["before", "changed"]
    }

    fn texts<'a>(&'a self, visit: &mut dyn FnMut(&'a dyn AnyText)) {
        visit(&self.path);
        visit(&self.to);
    }

    fn describe(&self) -> ActionDescription {
        ActionDescription::new(format!("points the link {} to {}", written(&self.path), written(&self.to)))
    }

    fn prepare(&self, cx: &ActionContext<'_>) -> Result<Box<dyn PreparedAction>, EvalError> {
        let path = cx.path(&self.path)?;
        let to = cx.command(&self.to)?;
        if to.is_empty() || to.contains('\0') {
            return Err(invalid(format!("invalid link target `{to}`")));
        }
        if path == to {
            return Err(invalid(format!("`{path}` would point to itself")));
        }
        if path.ends_with('/') {
            return Err(invalid(format!("`{path}` ends with a slash, so it names the target of the link")));
        }
        Ok(Box::new(Symlink { path, to, follow: self.follow, work: cx.login.work(cx.timeout) }))
    }
}

/// A rendered link.
#[derive(Debug)]
struct Symlink {
    path: String,
    to: String,
    follow: bool,
    work: UnitWork,
}

/// `look` prints the planned change; `go` makes it. Prints the verb on one line, then the old target and an `x` that
/// protects its trailing newlines.
const SCRIPT: &str = r#"
path=$2 to=$3 staged=$5
dir=$(dirname -- "$path")
[ -d "$dir" ] || { echo "$dir is not a folder" >&2; exit 3; }
if [ "$4" != follow ]; then
  [ ! -L "$dir" ] || { echo "$dir is a symbolic link; add follow: true to write through it" >&2; exit 4; }
  case $(stat -c %a -- "$dir") in
  *[2367]) echo "others can write to $dir; add follow: true to allow it" >&2; exit 21;;
  esac
fi
before= verb=create
if [ -L "$path" ]; then
  verb=replace
  before=$(readlink -n -- "$path"; echo x)
  [ "$before" != "${to}x" ] || verb=same
elif [ -e "$path" ]; then
  echo "$path exists and is not a link" >&2; exit 6
fi
[ "$verb" = same ] || writable "$dir"
[ "$verb" != replace ] || removable "$path"
if [ "$1" = go ] && [ "$verb" != same ]; then
  [ -e "$refloat_kept" ] || printf '%s' "$before" >"$refloat_kept"
  trap 'rm -f -- "$staged"' EXIT
  rm -f -- "$staged"
  ln -s -- "$to" "$staged"
  [ "$verb" = create ] || relabel "$(label "$path")" "$staged" "$path"
  mv -fT -- "$staged" "$path"
  [ "$verb" != create ] || policy_label "$path"
  sync -- "$dir" 2>/dev/null || sync
fi
printf '%s\n%s' "$verb" "$before"
"#;

/// The record has the old target and an `x`, or is empty if there was no link.
const UNDO: &str = r#"
path=$2 to=$3 staged=$5
was=$(cat -- "$refloat_kept")
now=
if [ -L "$path" ]; then now=$(readlink -n -- "$path"; echo x); elif [ -e "$path" ]; then now=other; fi
[ "$now" != "$was" ] || { echo same; exit 0; }
case $now in ''|"${to}x") ;; *) echo "$path has been modified since" >&2; exit 8;; esac
if [ -z "$was" ]; then rm -f -- "$path"; echo changed; exit 0; fi
rm -f -- "$staged"
ln -s -- "${was%x}" "$staged"
relabel "$(label "$path")" "$staged" "$path"
mv -fT -- "$staged" "$path"
echo changed
"#;

/// Parses the script's output into the verb and the old target.
fn parse(stdout: &[u8]) -> (String, Option<String>) {
    let text = String::from_utf8_lossy(stdout);
    let (verb, before) = text.split_once('\n').unwrap_or((&text, ""));
    (verb.to_owned(), before.strip_suffix('x').map(str::to_owned))
}

impl Symlink {
    fn script(&self, mode: &str, staged: &str) -> BuiltInScript {
        let follow = if self.follow { "follow" } else { "" };
        BuiltInScript::new(
            "link",
            format!("{WRITABLE}{ATTRIBUTES}{SCRIPT}"),
            &[mode, &self.path, &self.to, follow, staged],
        )
    }
}

impl PreparedAction for Symlink {
    fn summary(&self) -> String {
        format!("{} → {}", self.path, self.to)
    }

    fn sends(&self) -> Vec<String> {
        vec![self.script("go", "").text]
    }

    fn makes(&self) -> HostEffects {
        HostEffects::paths(&self.path, [&*self.path]).with_what_is_below().through_linked_folders(self.follow)
    }

    fn writes(&self) -> Option<String> {
        Some(self.path.clone())
    }

    fn body(&self) -> String {
        super::body(&self.work, &self.script("go", "").args)
    }

    fn check<'a>(&'a self, look: &'a dyn HostReader) -> BoxFuture<'a, Result<Prediction, ActionError>> {
        Box::pin(async move {
            let answer = look.ask(&self.script("look", "").ask(&self.work)).await?;
            if answer.exit != 0 {
                return super::blocked(&answer);
            }
            Ok(match parse(&answer.stdout) {
                (verb, _) if verb == "same" => Prediction::Holds(self.summary()),
                (_, Some(before)) => Prediction::WouldChange(format!("{}, now {before}", self.summary())),
                (_, None) => Prediction::WouldChange(format!("create {}", self.summary())),
            })
        })
    }

    fn apply<'a>(
        &'a self,
        writer: &'a HostWriter<'a>,
        logs: LogsToMark,
    ) -> BoxFuture<'a, Result<ActionResult, ActionError>> {
        Box::pin(async move {
            let staged = super::staged_path(&self.path, writer);
            let script = self.script("go", &staged);
            let work = UnitWork {
                cursors: logs.sources,
                kept: vec![*writer.key()],
                scratch: vec![staged],
                ..script.work(&self.work)
            };
            let done = super::succeed(writer.run(&work, logs.noted).await?, &work)?;
            let (verb, before) = parse(&done.stdout);
            let changed = verb != "same";
            let result = Value::map([("before", before.map_or(Value::Null, Value::str))]);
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
            let staged = super::staged_path(&self.path, writer);
            let script =
                BuiltInScript { call: "link-undo", text: format!("{ATTRIBUTES}{UNDO}"), ..self.script("go", &staged) };
            let work = UnitWork { scratch: vec![staged], ..self.work.clone() };
            super::put_back(writer, applied, script, &work).await
        })
    }

    fn undo_by_hand(&self, outputs: &serde_json::Value, kept: &str) -> Option<String> {
        let path = &self.path;
        Some(match (outputs.get("before"), outputs["before"].as_str()) {
            (_, Some(before)) => format!("point the link {path} to {before} again"),
            (Some(_), None) => format!("delete the link {path}, it did not exist before"),
            (None, _) => format!(
                "if {kept} exists, point the link {path} to the path in it, without the `x` at its end, or delete the link \
                 when it is empty"
            ),
        })
    }
}

/// A simulated host's answer to [`SCRIPT`].
fn simulated(call: &ScriptCall<'_>, host: &mut SimulatedMachine) -> CommandAnswer {
    let path = call.arg(1);
    let to = call.arg(2);
    let now = host.files.get(path);
    let before = now.as_ref().and_then(SimulatedFile::target).map(str::to_owned);
    let verb = match &before {
        None if now.is_some() => return bad(6, format_args!("{path} exists and is not a link")),
        None => "create",
        Some(target) if target == to => "same",
        Some(_) => "replace",
    };
    if call.arg(0) == "go" && verb != "same" {
        call.keep(host, SimulatedBackup::Item(now));
        host.files.put(path, call.own(SimulatedContent::Link(to.to_owned())));
    }
    good(format!("{verb}\n{}", before.map(|target| target + "x").unwrap_or_default()))
}

/// A simulated host's answer to [`UNDO`].
fn simulated_undo(call: &ScriptCall<'_>, host: &mut SimulatedMachine) -> CommandAnswer {
    let path = call.arg(1);
    let to = call.arg(2);
    let now = host.files.get(path);
    match call.record(host) {
        Some(SimulatedBackup::Item(was))
            if now.as_ref().map(SimulatedFile::target) != was.as_ref().map(SimulatedFile::target) =>
        {
            if now.as_ref().is_some_and(|item| item.target() != Some(to)) {
                return bad(8, format_args!("{path} has been modified since"));
            }
            host.files.set(path, was);
            good("changed\n")
        }
        _ => good("same\n"),
    }
}
