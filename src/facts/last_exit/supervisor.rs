//! The state of a service, from systemd's properties, runit's status file, an init script's answer, or a container's status.

use super::look::Look;
use super::time::{self, Millis};
use crate::ReadFailure;

/// The state of a service.
#[derive(Debug)]
pub(super) enum State {
    Absent,
    /// It runs, and is not being restarted.
    Up,
    /// It runs since then, and may be in a loop of restarts.
    Started(Millis),
    /// It has ended, and runit is about to start it again.
    Pausing(Millis),
    Ended(End),
}

/// The end of a process.
#[derive(Debug, Default)]
pub(super) struct End {
    pub at: Option<Millis>,
    pub code: Option<i32>,
    pub signal: Option<String>,
    pub cause: Cause,
}

/// The supervisor's view of an end.
#[derive(Debug, Default)]
pub(super) enum Cause {
    /// It keeps no status, or has forgotten it.
    #[default]
    NotKept,
    /// It was stopped or killed, or ended well.
    Harmless,
    /// It exited with a code other than 0 after this time. Some servers do so on a signal.
    Code(Millis),
    /// It failed, in a way that its log may explain.
    Failure(String),
    /// systemd or the kernel ended it, so its log does not say why.
    Limit(&'static str),
}

pub(super) fn state(look: &Look) -> Result<State, ReadFailure> {
    match (look.field("kind"), look.field("status")) {
        ("systemd", _) => systemd(look),
        ("container", _) => Ok(container(look)),
        ("runit", "") | ("init", "1" | "2" | "3" | "32") => Ok(State::Ended(End::default())),
        ("runit", bytes) => {
            runit(bytes, look).ok_or_else(|| ReadFailure("supervise/status is not that of runit".into()))
        }
        ("init", "0") => Ok(State::Up),
        ("init", code) => Err(ReadFailure(format!("its init script answers `status` with the code {code}"))),
        _ => Ok(State::Absent),
    }
}

/// Reads `supervise/status`: the time of the last change as TAI64N, the pid, and four flags.
fn runit(bytes: &str, look: &Look) -> Option<State> {
    let bytes: Vec<u8> = bytes.split_whitespace().map(|byte| byte.parse().ok()).collect::<Option<_>>()?;
    let [64, 0, 0, 0, s0, s1, s2, s3, n0, n1, n2, n3, _, _, _, _, _, want, _, phase] = bytes[..] else { return None };
    let number = |bytes| i64::from(u32::from_be_bytes(bytes));
    let since = (number([s0, s1, s2, s3]) - 10) * 1000 + number([n0, n1, n2, n3]) / 1_000_000;
    Some(match (phase, want) {
        (1, b'u') if since >= look.boot => State::Started(since),
        (1, _) if since >= look.boot => State::Up,
        (_, b'u') if since >= look.boot => State::Pausing(since),
        _ => {
            // a new runsv writes its own start as the time of the last change
            let began = time::seconds(look.field("supervised")).unwrap_or(0).max(look.boot);
            let logged = look.log.as_ref().ok().and_then(|log| log.written).unwrap_or(0);
            let is_end = since >= look.boot && (logged >= began || since > began + 2000 && logged >= look.boot);
            State::Ended(End { at: is_end.then_some(since), ..End::default() })
        }
    })
}

fn container(look: &Look) -> State {
    let start = look.time("StartedAt");
    let at = look.time("FinishedAt");
    let code = look.field("ExitCode").parse().ok();
    let cause = match (look.field("Running"), code) {
        ("true", _) if look.field("NRestarts") == "0" => return State::Up,
        ("true", _) => return State::Started(start.unwrap_or(look.now)),
        _ if look.field("OOMKilled") == "true" => Cause::Limit("it ran out of memory, and was killed (OOMKilled)"),
        (_, None) => Cause::NotKept,
        // 128 and a signal: HUP, INT, KILL or TERM; 255: its node went down
        (_, Some(0 | 129 | 130 | 137 | 143 | 255)) => Cause::Harmless,
        (_, Some(_)) => Cause::Code(at.zip(start).map_or(0, |(end, start)| end - start)),
    };
    State::Ended(End { at, code, signal: None, cause })
}

fn systemd(look: &Look) -> Result<State, ReadFailure> {
    let moment = |name: &str| {
        let micros = look.field(&format!("{name}TimestampMonotonic")).parse::<i64>().ok();
        micros.filter(|micros| *micros > 0)
    };
    let wall = |micros: i64| look.boot + micros / 1000;
    let start = moment("ExecMainStart");
    let exit = moment("ExecMainExit");
    let waits = look.field("SubState").contains("auto-restart");
    match look.field("ActiveState") {
        "" => return Err(ReadFailure("systemctl did not tell its state".into())),
        "inactive" | "failed" => {}
        _ if waits => {}
        _ if matches!(look.field("NRestarts"), "" | "0") => return Ok(State::Up),
        _ => return Ok(State::Started(start.map_or(look.now, wall))),
    }
    let status = look.field("ExecMainStatus").parse::<i32>().ok();
    let code = if look.field("ExecMainCode") == "1" { status } else { None };
    let signal = if matches!(look.field("ExecMainCode"), "2" | "3") { status.map(signal_name) } else { None };
    // a stop makes the unit leave `active` before its process ends
    let left = moment("ActiveExit");
    let stopped = start.is_some() && start <= left && left < exit;
    let cause = match (look.field("Result"), code, signal.as_deref()) {
        ("oom-kill", ..) => Cause::Limit("it ran out of memory, and was killed (oom-kill)"),
        ("watchdog", ..) => Cause::Limit("systemd killed it, since it did not answer the watchdog"),
        _ if stopped => Cause::Harmless,
        ("timeout", ..) => Cause::Limit("systemd ended it, since it was not ready within TimeoutStartSec"),
        ("start-limit-hit", ..) => Cause::Failure("it was started too often (start-limit-hit)".into()),
        (_, _, Some("KILL" | "TERM" | "INT" | "HUP")) | ("success" | "exit-code", Some(0), _) => Cause::Harmless,
        // the signal has ended a helper such as `ExecStartPre`, as a stop during a start does
        ("success" | "exec-condition", ..) | ("signal", _, None) => Cause::NotKept,
        ("exit-code", Some(_), _) => Cause::Code(exit.zip(start).map_or(0, |(exit, start)| (exit - start) / 1000)),
        (_, _, Some(signal)) => Cause::Failure(format!("it ended with the signal {signal}")),
        (result, ..) => Cause::Failure(format!("its start failed, with systemd's result `{result}`")),
    };
    Ok(State::Ended(End { at: exit.or(moment("InactiveEnter")).map(wall), code, signal, cause }))
}

fn signal_name(number: i32) -> String {
    let names = "HUP INT QUIT ILL TRAP ABRT BUS FPE KILL USR1 SEGV USR2 PIPE ALRM TERM";
    (1..)
        .zip(names.split(' '))
        .find(|(signal, _)| *signal == number)
        .map_or_else(|| number.to_string(), |signal| signal.1.into())
}
