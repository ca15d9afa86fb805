//! Judges the end of a start by the form of its last log records. In doubt, it has not failed.

use super::record::{Form, Record, shown};
use super::time::Millis;

/// The time after which a start counts as one that works.
pub(super) const SETTLED: Millis = 10_000;
/// The time that a process may take from its last words to its end.
const AT_ONCE: Millis = 300;
/// The time within which records belong to one event.
const BURST: Millis = 1000;

/// The answer to "has it failed?".
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Verdict {
    Failed,
    Sound,
    Unclear,
}

/// Judges the end of a log. `silence` is the time from its last line to the end of the process, if that is known.
pub(super) fn judge(records: &[Record], silence: Option<Millis>) -> Verdict {
    let Some((last, before)) = records.split_last() else { return Verdict::Sound };
    // a start script may pause, and be stopped in that pause
    if silence.is_some_and(|silence| silence > SETTLED) {
        return Verdict::Sound;
    }
    let at_once = silence.is_some_and(|silence| silence <= AT_ONCE);
    match last.form {
        Form::Panic | Form::Fatal => Verdict::Failed,
        // the usage text after a wrong flag has this form too
        Form::Banner if at_once => Verdict::Unclear,
        Form::Banner => Verdict::Sound,
        Form::Notice | Form::Raw => ends_outside(last, before, silence),
        _ if ends_itself(records) || has_flushed(records, at_once) => Verdict::Failed,
        // a server without a leader logs errors all the time, so only one at the very start tells
        Form::Error if at_once => match span(last_start(records)) {
            ..=AT_ONCE if !before.is_empty() => Verdict::Failed,
            _ if before.iter().any(|record| matches!(record.form, Form::Banner | Form::Error)) => Verdict::Sound,
            _ => Verdict::Unclear,
        },
        _ => Verdict::Sound,
    }
}

/// Judges a log that ends with output outside its levelled records.
fn ends_outside(last: &Record, before: &[Record], silence: Option<Millis>) -> Verdict {
    let at_once = silence.is_some_and(|silence| silence <= AT_ONCE);
    let previous = before.last();
    let repeated = previous.is_some_and(|previous| previous.message == last.message);
    let is_whole_start = previous.is_none_or(|previous| previous.status().is_some());
    let answers_notice = previous.is_some_and(|previous| previous.form == Form::Notice);
    if last.complains() {
        // a running server writes notices too, such as that of a failed reload
        return match silence {
            _ if at_once || repeated || is_whole_start => Verdict::Failed,
            None if answers_notice => Verdict::Unclear,
            None => Verdict::Failed,
            Some(_) => Verdict::Sound,
        };
    }
    // a few words announce a step, such as a shutdown
    if last.message.split(' ').count() < 6 || last.message.starts_with("WARN") {
        return Verdict::Sound;
    }
    let stands_out = last.form == Form::Raw && before.iter().any(Record::is_levelled);
    match last.form {
        Form::Notice if repeated || is_whole_start => Verdict::Failed,
        _ if at_once && (repeated || stands_out) => Verdict::Failed,
        _ if at_once => Verdict::Unclear,
        _ => Verdict::Sound,
    }
}

/// Whether the last moment has a fatal record, or an error and then the program's exit status.
fn ends_itself(records: &[Record]) -> bool {
    let states_failure = matches!(records, [.., error, last] if error.form == Form::Error && last.status() > Some(0));
    states_failure || last_moment(records).iter().any(|record| record.form == Form::Fatal)
}

/// Whether a raw error is followed only by the records that the program had held back while it started.
fn has_flushed(records: &[Record], at_once: bool) -> bool {
    let Some(at) = records.iter().rposition(|record| !record.is_levelled()) else { return false };
    let error = &records[at];
    let held = &records[at + 1..];
    let ends_badly = held.last().is_some_and(Record::complains);
    match error.form {
        Form::Raw => error.complains() && (span(held) <= BURST || at_once && span(held) <= SETTLED),
        Form::Notice => error.complains() && ends_badly && last_moment(held).len() > 1 && span(held) <= SETTLED,
        _ => false,
    }
}

/// The time from the first record to the last.
fn span(records: &[Record]) -> Millis {
    let mut times = records.iter().filter_map(|record| record.time);
    times.next().map_or(0, |first| (times.next_back().unwrap_or(first) - first).abs())
}

/// The records of the last start that are as old as its last one.
fn last_moment(records: &[Record]) -> &[Record] {
    let start = last_start(records);
    let end = start.iter().rev().find_map(|record| record.time).unwrap_or(0);
    let older = start.iter().rposition(|record| record.time.is_some_and(|time| (end - time).abs() > BURST));
    &start[older.map_or(0, |at| at + 1)..]
}

/// The records after the last sign of an earlier start.
pub(super) fn last_start(records: &[Record]) -> &[Record] {
    let begins = |at: usize| {
        let before = &records[at - 1];
        let record = &records[at];
        if is_pg_ctl(record) || is_pg_ctl(before) {
            return is_pg_ctl(before);
        }
        let is_last = at + 1 == records.len();
        let follows_end = match before.form {
            Form::Panic => true,
            Form::Fatal => record.form != Form::Panic && !is_postgres(before),
            Form::Raw => before.complains() && (!record.is_levelled() || is_postgres(record)),
            Form::Notice => before.message == record.message || before.complains() && !record.is_levelled(),
            _ => before.status().is_some(),
        };
        let heads_start = match record.form {
            Form::Banner => true,
            Form::Notice => record.complains() || is_last && record.message.split(' ').count() >= 6,
            Form::Raw => record.complains() && !is_postgres(before),
            _ => false,
        };
        follows_end || heads_start
    };
    &records[(1..records.len()).rfind(|&at| begins(at)).unwrap_or(0)..]
}

/// Whether it has PostgreSQL's form, where a parent process goes on to report the end of its child.
fn is_postgres(record: &Record) -> bool {
    record.is_levelled() && record.lines.iter().any(|line| line.contains("LOG:  ") || line.contains("PANIC:  "))
}

/// Whether it is the report of `pg_ctl` on a start, which follows that start's own records.
fn is_pg_ctl(record: &Record) -> bool {
    record.message.starts_with("pg_ctl: ")
}

/// The log up to the last failure that it shows by itself, even if a new start has begun since.
pub(super) fn last_failure(records: &[Record]) -> Option<&[Record]> {
    let mut ends = (1..=records.len()).rev().take(200).map(|end| &records[..end]);
    ends.find(|log| judge(log, None) == Verdict::Failed)
}

/// The last 20 lines of a start; of a panic, its head.
pub(super) fn lines(start: &[Record]) -> Vec<String> {
    let kept = |record: &Record| if record.form == Form::Panic { 12 } else { 20 };
    let all = start.iter().flat_map(|record| &record.lines[..record.lines.len().min(kept(record))]);
    let mut lines: Vec<String> = all.rev().take(20).map(|line| shown(line)).collect();
    lines.reverse();
    lines
}

/// The error that ended a start, with the first error of that moment, which is often its cause.
pub(super) fn reason(start: &[Record]) -> Option<String> {
    let moment = last_moment(start);
    let errors: Vec<&Record> = moment.iter().filter(|record| record.complains()).collect();
    let with = |form| errors.iter().copied().rfind(|record| record.form == form);
    let outside = start.iter().rfind(|record| matches!(record.form, Form::Notice | Form::Raw));
    let last = [Form::Fatal, Form::Panic, Form::Error].into_iter().find_map(with);
    let last = last.or(errors.last().copied()).or(outside.filter(|record| record.complains() || start.len() == 1))?;
    let cause = errors.iter().find(|record| record.is_levelled()).filter(|first| {
        let gist = first.message.rsplit([':', '=']).next().unwrap_or_default();
        !last.message.contains(gist.trim_matches([' ', '"']))
    });
    let text = shown(last.message.strip_prefix("ERROR: ").unwrap_or(&last.message));
    Some(cause.map_or_else(|| text.clone(), |first| format!("{text}; before that: {}", shown(&first.message))))
}
