//! Deletes a folder with its contents. One rename sets it aside in a private sibling folder, and another restores it.
//! The runner deletes the tree later, together with the records of the run (`rf_purge`).

use crate::check::{HostEffects, Prediction};
use crate::permissions::WRITABLE;
use crate::simulated::{ScriptCall, SimulatedBackup, SimulatedContent, SimulatedMachine, bad, good};
use crate::{
    ActionError, ActionResult, BuiltInScript, LogsToMark, PreparedAction, blocked, body, put_back, staged_path,
    succeed, trees,
};
use refloat_base::BoxFuture;
use refloat_base::ids::UnitKey;
use refloat_template::Value;
use refloat_transport::{CommandAnswer, HostReader, HostWriter, UnitWork};

/// A rendered removal.
#[derive(Debug)]
pub(super) struct Removal {
    pub(super) path: String,
    pub(super) permanent: bool,
    /// See [`crate::wildcards::refusing_matches`].
    pub(super) wildcard_test: String,
    pub(super) work: UnitWork,
}

/// `look` prints the planned change; `go` makes it. The link to the private folder is created first, so that no tree is
/// set aside without a record. `moved` marks the tree as moved until an undo restores it.
const SCRIPT: &str = r#"
path=$2 permanent=$3 aside=$4
[ ! -L "$path" ] || { echo "$path is a symbolic link; name the folder itself" >&2; exit 3; }
[ -e "$path" ] || { echo same; exit 0; }
[ -d "$path" ] || { echo "$path exists and is not a folder" >&2; exit 4; }
bounded "$path"
[ -z "$mounted" ] || { echo "$path is a mount point; unmount it, or name the folders in it" >&2; exit 18; }
records=${refloat_kept:-$_root}
for records in "$records" "$(cd -P -- "${records%/.refloat*}" 2>/dev/null && pwd)"; do
  case $records/ in "$real"/*) echo "$path holds the records of refloat; name the folders in it" >&2; exit 17;; esac
done
writable "$(dirname -- "$path")"
writable "$path"
removable "$path"
if [ "$1" = look ]; then echo remove; exit 0; fi
if [ -n "$permanent" ]; then
  one=--one-file-system; rm -f $one 2>/dev/null || one=
  rm -rf $one -- "$path"; sync -- "$(dirname -- "$path")" 2>/dev/null || sync; echo remove; exit 0
fi
ln -s -- "${real%/*}/${aside##*/}" "${refloat_kept%.kept}.aside.kept"
: >"$refloat_kept"
(umask 077; mkdir -- "$aside")
mv -- "$path" "$aside/tree" || { rmdir -- "$aside"; exit 1; }
: >"${refloat_kept%.kept}.moved.kept"
sync -- "$aside" "$(dirname -- "$path")" 2>/dev/null || sync
echo remove
"#;

const UNDO: &str = r#"
path=$2 moved=${refloat_kept%.kept}.moved.kept
aside=$(readlink -- "${refloat_kept%.kept}.aside.kept")
if [ ! -d "$aside/tree" ]; then
  [ -e "$path" ] || { echo "$aside is gone, so $path cannot come back" >&2; exit 4; }
  [ ! -e "$moved" ] || { echo "$aside is gone, so $path cannot come back; what is there now was put there since" >&2; exit 4; }
  [ ! -d "$aside" ] || rmdir -- "$aside"
  echo same; exit 0
fi
if [ -e "$path" ] || [ -L "$path" ]; then echo "$path exists again; move it away, then undo again" >&2; exit 8; fi
mv -- "$aside/tree" "$path"
rm -f -- "$moved"
rmdir -- "$aside"
sync -- "$(dirname -- "$path")" 2>/dev/null || sync
echo changed
"#;

impl Removal {
    fn script(&self, mode: &str, aside: &str) -> BuiltInScript {
        let permanent = if self.permanent { "permanent" } else { "" };
        BuiltInScript::new(
            "tree",
            format!("{}{WRITABLE}{}{SCRIPT}", self.wildcard_test, trees::functions()),
            &[mode, &self.path, permanent, aside],
        )
    }
}

impl PreparedAction for Removal {
    fn summary(&self) -> String {
        format!("delete {} and all in it ({})", self.path, if self.permanent { "for good" } else { "set aside" })
    }

    fn sends(&self) -> Vec<String> {
        vec![self.script("go", "").text]
    }

    fn makes(&self) -> HostEffects {
        HostEffects::paths(&self.path, [&*self.path]).removing(&self.path)
    }

    fn body(&self) -> String {
        body(&self.work, &self.script("go", "").args)
    }

    fn check<'a>(&'a self, look: &'a dyn HostReader) -> BoxFuture<'a, Result<Prediction, ActionError>> {
        Box::pin(async move {
            let answer = look.ask(&self.script("look", "").ask(&self.work)).await?;
            match answer.exit {
                0 if answer.stdout.starts_with(b"same") => Ok(Prediction::Holds(format!("{} is absent", self.path))),
                0 => Ok(Prediction::WouldChange(self.summary())),
                _ => blocked(&answer),
            }
        })
    }

    fn apply<'a>(
        &'a self,
        writer: &'a HostWriter<'a>,
        logs: LogsToMark,
    ) -> BoxFuture<'a, Result<ActionResult, ActionError>> {
        Box::pin(async move {
            let aside = format!("{}.removed", staged_path(&self.path, writer));
            let work = self.script("go", &aside).work(&self.work);
            let work = UnitWork { cursors: logs.sources, kept: vec![*writer.key()], ..work };
            let changed = !succeed(writer.run(&work, logs.noted).await?, &work)?.stdout.starts_with(b"same");
            let is_aside = changed && !self.permanent;
            let places = [("path", &self.path)].into_iter().chain(is_aside.then_some(("aside", &aside)));
            let mut applied =
                ActionResult::new(changed, Value::map(places.map(|(name, path)| (name, Value::str(&**path)))));
            applied.printed.note = is_aside.then(|| {
                format!(
                    "{} is set aside in {aside} for an undo. If this run ends well, the next one that changes this host \
                     as the same user frees its space",
                    self.path
                )
            });
            Ok(applied)
        })
    }

    fn undoes(&self) -> Option<String> {
        (!self.permanent).then(|| format!("{} as it was before", self.path))
    }

    fn undo<'a>(
        &'a self,
        writer: &'a HostWriter<'a>,
        applied: &'a [UnitKey],
    ) -> BoxFuture<'a, Result<ActionResult, ActionError>> {
        let script = BuiltInScript { call: "tree-undo", text: UNDO.to_owned(), ..self.script("go", "") };
        Box::pin(put_back(writer, applied, script, &self.work))
    }

    fn undo_by_hand(&self, _outputs: &serde_json::Value, kept: &str) -> Option<String> {
        let link = format!("{}.aside.kept", kept.trim_end_matches(".kept"));
        (!self.permanent).then(|| format!("if {link}/tree exists, move it to {}", self.path))
    }
}

/// A simulated host's answer to [`SCRIPT`].
pub(super) fn simulated(call: &ScriptCall<'_>, host: &mut SimulatedMachine) -> CommandAnswer {
    let path = call.arg(1);
    match host.files.get(path).map(|item| item.kind) {
        None => return good("same\n"),
        Some(SimulatedContent::Link(_)) => {
            return bad(3, format_args!("{path} is a symbolic link; name the folder itself"));
        }
        Some(SimulatedContent::File(_)) => return bad(4, format_args!("{path} exists and is not a folder")),
        Some(SimulatedContent::Folder) => {}
    }
    if call.arg(0) == "go" {
        call.keep(host, SimulatedBackup::Items(host.files.entries(path)));
        host.files.set(path, None);
    }
    good("remove\n")
}

/// A simulated host's answer to [`UNDO`].
pub(super) fn simulated_undo(call: &ScriptCall<'_>, host: &mut SimulatedMachine) -> CommandAnswer {
    let path = call.arg(1);
    match call.record(host) {
        Some(SimulatedBackup::Items(was)) if host.files.entries(path) != was => {
            if host.files.get(path).is_some() {
                return bad(8, format_args!("{path} exists again; move it away, then undo again"));
            }
            for (path, item) in was {
                host.files.put(&path, item);
            }
            good("changed\n")
        }
        _ => good("same\n"),
    }
}
