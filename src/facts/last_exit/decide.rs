//! The answer from a supervisor's state and a log together.

use super::ending::{self, SETTLED, Verdict};
use super::fact::LastExit;
use super::look::{Log, Look};
use super::record::{Record, shown};
use super::supervisor::{Cause, End, State};
use super::time::Millis;

/// The time for which a new process is watched if its log shows no failure.
const BRIEFLY: Millis = 2000;

/// Answers, or gives `None` if only a later look can tell. `restarts` is the number of those seen so far.
pub(super) fn decide(look: &Look, state: &State, restarts: usize) -> Option<LastExit> {
    let nothing = Log::default();
    let log = look.log.as_ref().unwrap_or(&nothing);
    let sound = || told(Some(false), ending::last_start(&log.records), None);
    let mut fact = match *state {
        State::Absent => return Some(told(Some(false), &[], None)),
        State::Up => sound(),
        State::Ended(ref end) => ended(look, log, end),
        State::Started(since) | State::Pausing(since) => {
            let age = look.now - since;
            let failure = ending::last_failure(&log.records).or_else(|| ending::last_failure(&log.earlier));
            let pausing = matches!(state, State::Pausing(_));
            let just_failed = pausing && ending::judge(&log.records, silence(log, Some(since))) == Verdict::Failed;
            if just_failed || restarts >= if failure.is_some() { 1 } else { 2 } {
                let start =
                    ending::last_start(if just_failed { &log.records } else { failure.unwrap_or(&log.records) });
                let fact = told(Some(true), start, Some("it ends after each start".into()));
                LastExit { age_seconds: seconds(age), ..fact }
            } else if (0..if failure.is_some() { SETTLED } else { BRIEFLY }).contains(&age) {
                return None;
            } else {
                sound()
            }
        }
    };
    if let Err(why) = &look.log {
        fact.error = Some(why.to_string());
    }
    Some(fact)
}

fn ended(look: &Look, log: &Log, end: &End) -> LastExit {
    // the last start may have logged nothing
    let id = look.field("InvocationID");
    let is_other = log.invocation.as_ref().is_some_and(|invocation| !id.is_empty() && invocation != id);
    let records = if is_other { &[] } else { &log.records[..] };
    let start = ending::last_start(records);
    let silence = silence(log, end.at);
    let verdict = ending::judge(records, silence);
    let fact = match &end.cause {
        Cause::Harmless => told(Some(false), start, None),
        Cause::Limit(why) => LastExit { reason: Some((*why).into()), ..told(Some(true), start, None) },
        Cause::Failure(why) => told(Some(true), start, Some(why.clone())),
        Cause::Code(ran) => {
            // a server that has run, and logs its way out without an error, has got a signal
            let orderly = verdict == Verdict::Sound
                && silence.is_some_and(|silence| silence < BRIEFLY)
                && start.last().is_some_and(|last| last.status().is_some() || *ran > SETTLED && last.is_levelled())
                && !start
                    .iter()
                    .rev()
                    .take(4)
                    .any(|record| record.complains() && start.iter().all(|record| record.status().is_none()));
            told(Some(!orderly), start, end.code.map(|code| format!("it exited with the code {code}")))
        }
        Cause::NotKept if look.log.is_err() => LastExit::default(),
        Cause::NotKept if verdict == Verdict::Unclear => {
            let last = records.last().map(|record| shown(&record.message)).unwrap_or_default();
            let error =
                format!("{} does not tell whether it failed or was stopped; it ends: {last}", look.field("log"));
            LastExit { error: Some(error), ..told(None, start, None) }
        }
        Cause::NotKept => {
            told(Some(verdict == Verdict::Failed), start, records.last().map(|record| shown(&record.message)))
        }
    };
    let at = end.at.or(if fact.failed == Some(true) { log.written } else { None });
    LastExit {
        code: end.code,
        signal: end.signal.clone(),
        age_seconds: at.and_then(|at| seconds(look.now - at)),
        ..fact
    }
}

/// The fact for a start. `otherwise` is the reason of a failure that its records do not explain.
fn told(failed: Option<bool>, start: &[Record], otherwise: Option<String>) -> LastExit {
    let reason = if failed == Some(true) { ending::reason(start).or(otherwise) } else { None };
    LastExit { failed, lines: ending::lines(start), reason, ..LastExit::default() }
}

/// The time from the last line to the end. Some hosts tell only the second in which a file was written.
fn silence(log: &Log, end: Option<Millis>) -> Option<Millis> {
    let written = log.written?;
    Some(end? - written - if written % 1000 == 0 { 999 } else { 0 })
}

fn seconds(time: Millis) -> Option<u64> {
    u64::try_from(time / 1000).ok()
}
