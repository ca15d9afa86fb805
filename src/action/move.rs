//! `move`: moves a file or folder on one host, and never overwrites the destination. If the source is gone and the
//! destination exists, the move counts as done.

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
use super::simulated::{ScriptCall, SimulatedBackup, SimulatedMachine, bad, good};
use super::{
    Action, ActionContext, ActionDescription, ActionError, ActionResult, BuiltInScript, LogsToMark, PreparedAction,
    RerunEffect, written,
};

/// The old and the new path.
#[derive(Debug, Deserialize, JsonSchema)]
#[schemars(rename = "move", deny_unknown_fields)]
pub struct MoveAction {
    /// The path to move.
    from: Text<Plain>,
    /// The new path on the same host; it must not exist.
    to: Text<Plain>,
    /// Whether to write through a symbolic link and into a folder that others can write.
    #[serde(default)]
    follow: bool,
}

pub(super) const ENTRY: ActionEntry = ActionEntry {
    key: "move",
    about: "Moves a file or folder on a host; the new path must not exist.",
    effect: "idempotent",
    example: "id: fence\nhosts: web\nmove: { from: /var/lib/web, to: /var/lib/web.fenced }\n",
    schema: |g| g.subschema_for::<MoveAction>(),
    decode: Decode::Action(decode),
    simulated: &[("move", simulated), ("move-undo", simulated_undo)],
};

fn decode(tree: &Tree, diags: &Diagnostics) -> Option<Box<dyn Action>> {
    let action = text::decode::<MoveAction>(tree, diags)?;
    absolute([&action.from, &action.to], diags);
    if let Err(why) = apart(&action.from.source().value, &action.to.source().value) {
        diags.error("wrong-value", action.to.source().span, why);
    }
    Some(Box::new(action))
}

/// Rejects a move onto or into itself.
fn apart(from: &str, to: &str) -> Result<(), String> {
    let inside =
        to.strip_prefix(from.trim_end_matches('/')).is_some_and(|rest| rest.is_empty() || rest.starts_with('/'));
    if inside { Err(format!("`{from}` cannot be moved to `{to}`, which is itself or inside of it")) } else { Ok(()) }
}

impl Action for MoveAction {
    fn key(&self) -> &'static str {
        "move"
    }

    fn outputs(&self) -> &'static [&'static str] {
        &["path", "changed"]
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

    fn texts<'a>(&'a self, visit: &mut dyn FnMut(&'a dyn AnyText)) {
        visit(&self.from);
        visit(&self.to);
    }

    fn brief(&self) -> String {
        format!("move {} to {}", self.from.source().value, self.to.source().value)
    }

    fn describe(&self) -> ActionDescription {
        ActionDescription::new(format!("moves {} to {}, which must not exist", written(&self.from), written(&self.to)))
    }

    fn prepare(&self, cx: &ActionContext<'_>) -> Result<Box<dyn PreparedAction>, EvalError> {
        let from = cx.path(&self.from)?;
        let to = cx.path(&self.to)?;
        apart(&from, &to).map_err(invalid)?;
        Ok(Box::new(Rename { from, to, follow: self.follow, aside: None, work: cx.login.work(cx.timeout) }))
    }
}

/// A rendered move.
#[derive(Clone, Debug)]
struct Rename {
    from: String,
    to: String,
    follow: bool,
    /// The path to which its undo moves what has appeared at `from`.
    aside: Option<String>,
    work: UnitWork,
}

/// `relocate FROM TO FOLDER-OF-TO` leaves FROM in place if TO has appeared. Old busybox lacks `mv -T`, so callers first
/// rule out a folder at the destination, and `-n` covers the race. Across file systems `mv` would drop unsupported
/// attributes, so there the original is only removed after a complete copy is on disk. A fence relies on the
/// sync of both folders.
const COMMON: &str = r#"
from=$2 to=$3
there() { [ -e "$1" ] || [ -L "$1" ]; }
f=$(dirname -- "$from") d=$(dirname -- "$to")
crosses() {
  [ "$f" != "$d" ] && [ ! -L "${1%"${1##*[!/]}"}" ] || return 1
  set -- $(stat -L -c %d -- "$f" "$d")
  [ "$1" != "${2-$1}" ]
}
relocate() {
  if crosses "$1"; then carry "$@"; else mv -n -- "$1" "$2"; fi
  sync -- "$d" "$f" 2>/dev/null || sync
}
carry() {
  part=$3/.refloat-move-$$
  trap 'rm -rf -- "$part"' EXIT
  trap 'exit 143' TERM
  not_widened "$1" "$f"
  copy "$1" "$part"
  relabel "$(label "$1")" "$part" "$1"
  mv -n -- "$part" "$2"
  sync -f -- "$3" 2>/dev/null || sync
  there "$part" || rm -rf -- "$1"
}
"#;

/// `look` prints the planned change; `go` makes it.
const SCRIPT: &str = r#"
if there "$to"; then
  if there "$from"; then echo "$to already exists" >&2; exit 3; fi
  echo done; exit 0
fi
there "$from" || { echo "$from does not exist" >&2; exit 4; }
[ "$4" = follow ] || [ ! -L "$from" ] || { echo "$from is a symbolic link; add follow: true to move it" >&2; exit 5; }
[ -d "$d" ] || { echo "$d is not a folder" >&2; exit 6; }
writable "$d"; writable "$f"; removable "$from"
p=$(cd -P -- "$f" && pwd) p=${p%/}/$(basename -- "$from")
while read -r _ _ _ _ m _; do
  [ "$m" != "$p" ] || { echo "$from is a mount point; unmount it first" >&2; exit 7; }
done </proc/self/mountinfo
if crosses "$from"; then keepable "$from"; no_unseen_list "$from"; fi
if [ "$1" = look ]; then echo would; exit 0; fi
: >"$refloat_kept"
relocate "$from" "$to" "$d"
if there "$from"; then rm -f -- "$refloat_kept"; echo "$to was created during the move" >&2; exit 3; fi
echo moved
"#;

const UNDO: &str = r#"
if ! there "$to"; then
  if there "$from"; then echo same; exit 0; fi
  echo "neither $from nor $to exists" >&2; exit 4
fi
if there "$from" && [ -n "${5-}" ] && ! there "$5"; then mv -n -- "$from" "$5"; fi
if there "$from"; then echo "both $from and $to exist" >&2; exit 3; fi
relocate "$to" "$from" "$f"
if there "$to"; then echo "$from was created during the move" >&2; exit 3; fi
echo moved
"#;

impl Rename {
    fn script(&self, mode: &str) -> BuiltInScript {
        let follow = if self.follow { "follow" } else { "" };
        BuiltInScript::new(
            "move",
            format!("{WRITABLE}{ATTRIBUTES}{COMMON}{SCRIPT}"),
            &[mode, &self.from, &self.to, follow],
        )
    }
}

/// The separator of the two paths in the summary of a move.
const ARROW: &str = " → ";

/// The old and the new path of a move that has started, from its summary.
pub fn moved(summary: &str) -> Option<(&str, &str)> {
    summary.split_once(ARROW)
}

impl PreparedAction for Rename {
    fn summary(&self) -> String {
        [&*self.from, &self.to].join(ARROW)
    }

    fn sends(&self) -> Vec<String> {
        vec![self.script("go").text]
    }

    fn makes(&self) -> HostEffects {
        HostEffects::paths(&self.from, [&*self.from, &*self.to])
            .with_what_is_below()
            .through_linked_folders(self.follow)
            .removing(&self.from)
    }

    fn writes(&self) -> Option<String> {
        Some(self.to.clone())
    }

    fn body(&self) -> String {
        super::body(&self.work, &self.script("go").args)
    }

    fn check<'a>(&'a self, look: &'a dyn HostReader) -> BoxFuture<'a, Result<Prediction, ActionError>> {
        Box::pin(async move {
            let answer = look.ask(&self.script("look").ask(&self.work)).await?;
            Ok(match (answer.exit, String::from_utf8_lossy(&answer.stdout).trim()) {
                (0, "done") => Prediction::Holds(format!("{} is at {}", self.from, self.to)),
                (0, _) => Prediction::WouldChange(self.summary()),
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
            let changed = done.stdout.starts_with(b"moved");
            Ok(ActionResult::new(changed, Value::map([("path", Value::str(&*self.to))])))
        })
    }

    fn setting_aside(&self, suffix: &str) -> Option<Box<dyn PreparedAction>> {
        let aside = Some(format!("{}{suffix}", self.from.trim_end_matches('/')));
        Some(Box::new(Self { aside, ..self.clone() }))
    }

    fn undoes(&self) -> Option<String> {
        Some(format!("{} → {}", self.to, self.from))
    }

    fn undo<'a>(
        &'a self,
        writer: &'a HostWriter<'a>,
        applied: &'a [UnitKey],
    ) -> BoxFuture<'a, Result<ActionResult, ActionError>> {
        Box::pin(async move {
            let mut script =
                BuiltInScript { call: "move-undo", text: format!("{ATTRIBUTES}{COMMON}{UNDO}"), ..self.script("go") };
            script.args.extend(self.aside.clone());
            super::put_back(writer, applied, script, &self.work).await
        })
    }

    fn undo_by_hand(&self, _outputs: &serde_json::Value, _kept: &str) -> Option<String> {
        Some(format!("move {} back to {}", self.to, self.from))
    }
}

/// A simulated host's answer to [`SCRIPT`].
fn simulated(call: &ScriptCall<'_>, host: &mut SimulatedMachine) -> CommandAnswer {
    let from = call.arg(1);
    let to = call.arg(2);
    match (host.files.get(from), host.files.get(to).is_some()) {
        (Some(_), true) => bad(3, format_args!("{to} already exists")),
        (None, true) => good("done\n"),
        (None, false) => {
            host.unknown.insert(format!("path {from}"));
            bad(4, format_args!("{from} does not exist"))
        }
        (Some(item), false) if item.target().is_some() && call.arg(3) != "follow" => {
            bad(5, format_args!("{from} is a symbolic link; add follow: true to move it"))
        }
        _ if call.arg(0) == "look" => good("would\n"),
        _ => {
            call.keep(host, SimulatedBackup::Moved);
            host.files.rename(from, to);
            good("moved\n")
        }
    }
}

/// A simulated host's answer to [`UNDO`].
fn simulated_undo(call: &ScriptCall<'_>, host: &mut SimulatedMachine) -> CommandAnswer {
    let from = call.arg(1);
    let to = call.arg(2);
    let aside = call.arg(4);
    let there = |path| host.files.get(path).is_some();
    match (call.record(host), there(from), there(to)) {
        (None, ..) | (_, true, false) => good("same\n"),
        (_, false, false) => bad(4, format_args!("neither {from} nor {to} exists")),
        (_, true, true) if !aside.is_empty() && !there(aside) => {
            host.files.rename(from, aside);
            host.files.rename(to, from);
            good("moved\n")
        }
        (_, true, true) => bad(3, format_args!("both {from} and {to} exist")),
        (_, false, true) => {
            host.files.rename(to, from);
            good("moved\n")
        }
    }
}
