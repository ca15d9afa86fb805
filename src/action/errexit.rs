//! Detects whether `-e` ended a script. Usually its text suffices: a command before the last may fail, and there is no
//! `exit`. If there is an `exit`, a trap reports the cause without starting a process.

use std::sync::{Arc, LazyLock};

use refloat_base::memo::Memo;
use refloat_template::{ShellScript, StrictScript};

use super::script_file::is_launch;

/// Appended to the reason of such a failure.
pub const NOTE: &str = " (the script runs with `-e`, so it stopped at the first command that failed)";

/// The last line of stderr when a script with [`PRELUDE`] fails without `exit`.
const MARK: &[u8] = b"refloat: stopped by -e\n";

/// The alias expands to `exit`, and sets a variable as a side effect. zsh parses a script before its aliases take
/// effect, so the trap prints nothing there.
const PRELUDE: &str = r#"[ -z "${BASH_VERSION-}" ] || shopt -s expand_aliases; alias exit='"${refloat_exit:=exit}"'
trap '{ case $?:${refloat_exit-}${ZSH_VERSION-} in 0:*|*:?*) set +e;; esac; set +x; } 2>/dev/null
case $- in *e*) echo "refloat: stopped by -e" >&2;; esac' EXIT
"#;

/// Fragments of the messages with which shells abort a script for other reasons.
const FATAL: &[&str] = &["yntax error", "ad substitution", "parameter null"];

/// The same for an unset variable.
const UNSET: &[&str] = &["parameter not set", "unbound variable"];

static EXITS: LazyLock<Memo<String, Exits>> = LazyLock::new(|| Memo::new(2048));

/// The ways in which a script can end.
struct Exits {
    may_stop_early: bool,
    own_codes: Vec<Option<i32>>,
    needs_prelude: bool,
}

impl Exits {
    fn of(text: &str) -> Arc<Self> {
        EXITS.get(text, || {
            let script = ShellScript::new(text);
            let may_stop_early = script.may_stop_early();
            let own_codes = own_codes(&script);
            let is_in_the_way = script.calls("trap").chain(script.calls("alias")).next().is_some()
                || script.calls("exec").any(|words| words.iter().all(|word| word.parse::<u8>().is_ok()))
                || ["exit()", "exit ()", "exit)", "exit|"].iter().any(|name| text.contains(name));
            Self { needs_prelude: may_stop_early && !own_codes.is_empty() && !is_in_the_way, may_stop_early, own_codes }
        })
    }
}

/// The exit codes that a script may return deliberately; `None` for any.
fn own_codes(script: &ShellScript) -> Vec<Option<i32>> {
    let exits = script.calls("exit").map(|words| words.first().and_then(|code| code.parse().ok()));
    let replaced = script.calls("exec").filter(|words| !words.is_empty());
    let relaxed = script.calls("set").filter(|words| words.iter().any(|word| word.starts_with('+') && word != &"+x"));
    exits.chain(replaced.chain(relaxed).map(|_| None)).filter(|code| *code != Some(0)).collect()
}

/// The prelude that [`stopped`] needs for this script. Empty if the script could notice it.
pub fn prelude(text: &str) -> &'static str {
    if Exits::of(text).needs_prelude { PRELUDE } else { "" }
}

/// Whether `-e` ended a script. Removes the prelude's mark from `stderr`.
pub fn stopped(text: &str, exit: i32, stderr: &mut Vec<u8>) -> bool {
    if exit == 0 || is_launch(text) {
        return false;
    }
    let is_marked = stderr.ends_with(MARK);
    if is_marked {
        stderr.truncate(stderr.len() - MARK.len());
    }
    let said = String::from_utf8_lossy(stderr);
    let is_fatal = said.lines().rev().take(2).any(|line| FATAL.iter().chain(UNSET).any(|words| line.contains(words)));
    let exits = Exits::of(text);
    let is_own = exits.own_codes.iter().any(|code| code.is_none_or(|code| code == exit));
    // a signal may have killed the shell itself
    let is_signal = (129..=159).contains(&exit);
    exits.may_stop_early && !is_fatal && !is_signal && (is_marked || !is_own)
}

/// The line of `stderr` that says why a script's exit code is no result, even if its author has allowed for that code.
pub fn cut_short(exit: i32, stderr: &str) -> Option<&str> {
    let last = stderr.lines().next_back().unwrap_or_default();
    if exit != 0 && UNSET.iter().any(|words| last.contains(words)) {
        return Some(last);
    }
    StrictScript::hidden_failure(stderr)
}

/// What to write if the failure of a strict script was meant. Empty if its `stderr` says enough.
pub fn advice(text: &str, stderr: &str) -> &'static str {
    match stderr.lines().next_back() {
        Some(last) if UNSET.iter().any(|words| last.contains(words)) => "; write `${NAME:-}` if it may be unset",
        None if ShellScript::new(text).needs_pipefail() => {
            "; each command of a pipe counts, also a search that finds nothing: write `{ … || true; }` around one that may fail"
        }
        _ => "",
    }
}
