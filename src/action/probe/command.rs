//! The `command` probe. It runs in the host's runner without a claim or spool; the author promises that it only reads.

use crate::command::plain_words;
use crate::script_file::Shebang;
use crate::words::{clip, known, quote, seconds, shell_name, visible};
use refloat_base::words::last_segment;
use refloat_template::{Scope, ShellScript, Value};
use refloat_transport::CommandAnswer;

use super::answer::{self, Asking, FOR_AUTHOR, NoAnswerReason, ProbeError, ProbeResult};
use super::heard::RawProbeAnswer;
use super::model::{CommandProbe, Probe};
use super::parse::ParseFormat;
use crate::{OutputText, ShellRules, errexit};

pub(super) async fn ask(
    command: &CommandProbe,
    Asking { probe, look, login, scope }: Asking<'_>,
    heard: &mut Option<RawProbeAnswer>,
) -> Result<ProbeResult, ProbeError> {
    let mut ask = login.command(probe.timeout);
    ask.cwd = ask.cwd.or(login.folder.clone());
    let mut rules = if probe.in_look { login.rules.min(ShellRules::Plain) } else { login.rules };
    let (stdin, shell) = match command {
        CommandProbe::Shell { text, stdin, shell } => {
            rules = rules.for_text(text.source());
            ask.script = text.render(scope).and_then(visible)?;
            ask.shell = Shebang::shell_of(text.source()).map(str::to_owned).or(ask.shell);
            (stdin, shell.as_ref())
        }
        CommandProbe::Argv { argv, stdin } => {
            ask.argv = Some(argv.iter().map(|a| a.render(scope).and_then(visible)).collect::<Result<_, _>>()?);
            (stdin, None)
        }
        CommandProbe::Script { source, args, stdin, shell } => {
            let script = source.load(|name| scope.file(name))?;
            rules = rules.for_text(&script.text);
            script.put_into(&mut ask, source, true)?;
            ask.argv = Some(args.iter().map(|a| a.render(scope).and_then(visible)).collect::<Result<_, _>>()?);
            (stdin, shell.as_ref())
        }
    };
    if let Some(stdin) = stdin {
        ask.stdin = stdin.render(scope).and_then(known)?.into_bytes();
    }
    if let Some(shell) = shell {
        ask.shell = Some(shell.render(scope).and_then(visible).and_then(shell_name)?);
    }
    rules.apply(&mut ask);
    ask.eager = probe.in_look;
    let mut answer = look.ask(&ask).await?;
    let is_stopped = errexit::stopped(&ask.script, answer.exit, &mut answer.stderr);
    let note = if is_stopped { errexit::NOTE } else { "" };
    let (found, ending) = if answer.timed_out {
        let late = format!("no answer within {}", seconds(probe.timeout));
        let ending = format!("timed out after {}, exit {}", seconds(probe.timeout), answer.exit);
        (Err(ProbeError::Unasked(late)), ending)
    } else {
        (found(probe, &answer, note, scope), format!("exit {}{note}", answer.exit))
    };
    let failed = answer.timed_out || !probe.ok.exit_codes().contains(&answer.exit);
    *heard = Some(RawProbeAnswer { ending, failed, stdout: answer.stdout, stderr: answer.stderr });
    found
}

fn found(probe: &Probe, answer: &CommandAnswer, note: &str, scope: &dyn Scope) -> Result<ProbeResult, ProbeError> {
    let stdout = OutputText::new(&answer.stdout);
    let success = probe.ok.exit_codes().contains(&answer.exit);
    // the output of a failed command need not match or parse
    let value = if success {
        answer::understood(probe, &stdout, answer.cut_stdout, scope)?
    } else {
        probe.parse.as_ref().unwrap_or(&ParseFormat::Text).read(&stdout).unwrap_or(Value::Null)
    };
    let lack = (!success && never_ran(answer.exit)).then_some(NoAnswerReason::Unasked);
    Ok(ProbeResult { success, seen: seen(answer) + note, result: result(answer, value), lack, is_private: false })
}

/// Commands whose exit code is part of their answer, as the words that begin them. `*` is any word.
const ANSWER_BY_EXIT: [&str; 11] = [
    "diff",
    "systemctl is-active",
    "systemctl is-enabled",
    "systemctl is-failed",
    "systemctl is-system-running",
    "systemctl status",
    "service * status",
    "rc-service * status",
    "pg_isready",
    "vault status",
    "bao status",
];

fn answers_by_exit(command: &CommandProbe) -> bool {
    let words = match command {
        CommandProbe::Shell { text, .. } => plain_words(text),
        CommandProbe::Argv { argv, .. } => argv.iter().map(|word| word.source().value.clone()).collect(),
        CommandProbe::Script { .. } => Vec::new(),
    };
    let words = || words.iter().filter(|word| !word.starts_with('-')).map(|word| last_segment(word));
    ANSWER_BY_EXIT.iter().any(|known| {
        let mut words = words();
        known.split(' ').all(|known| words.next().is_some_and(|word| known == "*" || known == word))
    })
}

/// The reason to distrust a command that ran: it failed, or a program in it is missing, as in `! pgrpe web`. Exit code 1
/// with no output, or with a count of 0, is no failure, since `grep` and `test` use it for false.
pub(super) fn doubt(command: &CommandProbe, found: &ProbeResult) -> Option<String> {
    let Value::Map(result) = &found.result else { return None };
    let [stdout, stderr] = ["stdout", "stderr"].map(|name| result.get(name).and_then(Value::as_str).map(str::trim));
    let says_no = matches!((stdout, stderr), (Some("" | "0"), Some(""))) && result.get("exit") == Some(&Value::Int(1));
    let is_answer = says_no || stdout != Some("") && answers_by_exit(command);
    if !found.success && (!is_answer || found.seen.ends_with(errexit::NOTE)) {
        return Some(format!("{}; {FOR_AUTHOR}, read `result.exit` in `that`", found.seen));
    }
    let is_missing =
        |line: &&str| line.ends_with(": command not found") || line.contains("eval: ") && line.ends_with("not found");
    // `||` may handle the missing program
    let has_no_fallback = matches!(command, CommandProbe::Shell { text, .. } if !text.source().contains("||"));
    if has_no_fallback { stderr?.lines().find(is_missing).map(clip) } else { None }
}

/// A failure that the exit code passes off as an answer, as in `! client | grep -q web`.
pub(super) fn failure_before_test(found: &ProbeResult) -> Option<String> {
    let Value::Map(result) = &found.result else { return None };
    let Some(Value::Int(exit)) = result.get("exit") else { return None };
    let stderr = result.get("stderr")?.as_str()?;
    let why = errexit::cut_short(i32::try_from(*exit).ok()?, stderr);
    why.or_else(|| refloat_template::StrictScript::unanswered_condition(stderr)).map(clip)
}

/// The error that a command with a pipe has printed. Its exit code is only that of the pipe's end.
pub(super) fn error_in_pipe(command: &CommandProbe, found: &ProbeResult) -> Option<String> {
    let (CommandProbe::Shell { text, .. }, Value::Map(result)) = (command, &found.result) else { return None };
    if result.get("stderr")?.as_str().is_some_and(|stderr| stderr.trim().is_empty()) {
        return None;
    }
    let has_pipe = ShellScript::of_template(text.source()).has_open_pipe();
    has_pipe.then(|| "a command in its pipe printed an error".to_owned())
}

/// Whether a command ended without an answer: it could not start, a signal or `timeout` ended it, or ssh could not connect.
fn never_ran(exit: i32) -> bool {
    matches!(exit, 124..=127 | 129..=159 | 255)
}

fn result(answer: &CommandAnswer, value: Value) -> Value {
    Value::map([
        ("exit", Value::Int(answer.exit.into())),
        ("stdout", answer::whole(&OutputText::new(&answer.stdout), answer.cut_stdout)),
        ("stderr", answer::whole(&OutputText::new(&answer.stderr), answer.cut_stderr)),
        ("value", value),
    ])
}

fn seen(answer: &CommandAnswer) -> String {
    let said = if answer.exit == 0 { &answer.stdout } else { &answer.stderr };
    let said = String::from_utf8_lossy(said);
    match said.trim() {
        "" => format!("exit {}", answer.exit),
        text => format!("exit {}: {}", answer.exit, quote(text)),
    }
}
