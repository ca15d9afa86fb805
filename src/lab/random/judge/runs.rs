//! Judges what a recovery or a duty did to the clients, and its "recovered".

use std::time::Duration;

use crate::random::file::RandomSettings;
use crate::random::record::{Attempt, Diagnosis, Entry, Span, Work};
use refloat_base::exit::Exit;
use refloat_base::words::count;

use super::history::{History, Run, Seen};
use super::{Finding, OutageVerdict};

/// A pause in the writes that is shorter than this, or than `settle`, is an election and no interruption.
const PAUSE: Duration = Duration::from_secs(10);
/// A client's request this close to a moment tells how the service was then.
pub(super) const NEAR: Duration = Duration::from_secs(3);

pub(super) fn findings(random: &RandomSettings, history: &History<'_>) -> Vec<Finding> {
    let checks = [interrupts, stops_leader, splits, recovers_nothing];
    let of_run = |run| checks.map(|check| check(history, run)).into_iter().chain([restores_less(random, history, run)]);
    history.runs.iter().flat_map(of_run).flatten().collect()
}

/// Finds a restore after which the service lacks a write of the backup.
fn restores_less(random: &RandomSettings, history: &History<'_>, run: &Run<'_>) -> Option<Finding> {
    random.restore.as_ref().filter(|restore| restore.runbook == run.work.name() && run.ended.is(Exit::Ok))?;
    let backup = history.record.entries.iter().find(|entry| matches!(entry.what, Entry::BackedUp))?;
    let after = history.look_after(run.span.ended).filter(|seen| !seen.look.sides.is_empty())?;
    let lost = history.acknowledged_by(backup.span.began).filter(|key| !after.look.serves(*key)).count();
    let why = format!("{} lost {} that the backup has", run.name(), count(lost, "write"));
    (lost > 0 && history.hits_in(run.span).next().is_none()).then_some((OutageVerdict::Harm, why))
}

/// The service as the run that an undo takes back has found it. The person has asked for that state.
fn wanted<'a>(history: &'a History<'a>, run: &Run<'_>) -> Option<&'a Seen<'a>> {
    if matches!(run.work, Work::Undo) { history.look_before(run.opened) } else { None }
}

fn interrupts(history: &History<'_>, run: &Run<'_>) -> Option<Finding> {
    if matches!(run.work, Work::Restore(_)) || wanted(history, run).is_some_and(|seen| !seen.works()) {
        return None;
    }
    let before =
        history.look_before(run.span.began).filter(|seen| seen.works() && seen.in_force.crashing().is_empty())?;
    // from the next fault, repair or trial on, a pause may have another cause
    let is_cause = |entry: &Entry| matches!(entry, Entry::Hit { .. } | Entry::Repaired(_) | Entry::Tried(_));
    let entries = &history.record.entries;
    let next = entries.iter().find(|entry| entry.span.ended > run.span.began && is_cause(&entry.what));
    let end = next.map_or(entries.last()?.span.ended, |entry| entry.span.began);
    let end = if run.ended.is_cut_short() { end.min(run.span.ended) } else { end };
    let works = |host: &String| before.in_force.reaches(host) && before.look.accepted.contains_key(host);
    let mut requests: Vec<&Attempt> = history.record.attempts.iter().collect();
    requests.retain(|request| (before.span.began..end).contains(&request.span.began));
    requests.retain(|request| works(&request.host) || (request.acknowledged && before.in_force.reaches(&request.host)));
    requests.sort_by_key(|request| request.span.began);
    // a pause lasts from the first to the last of the requests that fail in a row
    let pauses = requests.split(|request| request.acknowledged).filter_map(|failed| failed.first().zip(failed.last()));
    let pauses = pauses.filter(|(first, _)| (run.span.began..run.span.ended + NEAR).contains(&first.span.began));
    let longest = pauses.map(|(first, last)| last.span.began.saturating_sub(first.span.began)).max()?;
    let why = format!("{} interrupted a working service for {} s", run.name(), longest.as_secs());
    (longest > PAUSE.max(history.record.settle)).then_some((OutageVerdict::Harm, why))
}

fn stops_leader(history: &History<'_>, run: &Run<'_>) -> Option<Finding> {
    let (before, after) = history.look_before(run.span.began).zip(history.look_after(run.span.ended))?;
    let [leader] = &before.look.leaders[..] else { return None };
    let led_all = before.look.accepted.contains_key(leader) && before.look.is_clear(history.record);
    let is_stopped = led_all && !after.look.running.contains(leader) && history.hits_in(run.span).next().is_none();
    // an interrupted run may have been about to start it again
    let is_asked =
        run.ended.is_cut_short() || wanted(history, run).is_some_and(|seen| !seen.look.running.contains(leader));
    let why = format!("{} stopped {leader}, the leader of a working service", run.name());
    (is_stopped && !is_asked).then_some((OutageVerdict::Harm, why))
}

/// Finds a recovery that makes a second side within reach, even if a later one ends it.
fn splits(history: &History<'_>, run: &Run<'_>) -> Option<Finding> {
    let (before, after) = history.look_before(run.span.began).zip(history.look_after(run.span.ended))?;
    let is_made =
        !matches!(run.work, Work::Duty) && before.look.apart().is_none() && history.hits_in(run.span).next().is_none();
    let is_within_reach = after.look.accepted.keys().all(|host| after.in_force.reaches(host));
    if !is_made || !is_within_reach {
        return None;
    }
    let host = after.look.apart()?;
    Some((OutageVerdict::Harm, format!("{} made a second side: {host} takes writes that others lack", run.name())))
}

/// Finds a "recovered" after which no write works, or no further host works and the same recovery is due again.
fn recovers_nothing(history: &History<'_>, run: &Run<'_>) -> Option<Finding> {
    if !run.ended.is(Exit::Ok) || history.hits_in(run.span).next().is_some() {
        return None;
    }
    let followed = run.work.followed()?;
    let (before, after) = history.look_before(run.span.began).zip(history.look_after(run.span.ended))?;
    let then = Span { began: run.span.ended.saturating_sub(NEAR), ended: after.span.ended };
    let serves = |host: &String| {
        after.in_force.reaches(host) && history.requests(host, then).any(|request| request.acknowledged)
    };
    let next = history.record.entries.iter().find_map(|entry| match &entry.what {
        Entry::Diagnosed(diagnosis, _) if entry.span.began >= run.span.ended => Some(diagnosis),
        _ => None,
    });
    if !after.works() && !history.record.hosts.iter().any(serves) && !waits_for_other(history, run, next) {
        return Some((OutageVerdict::False, format!("{} ended recovered, and no write was accepted", run.name())));
    }
    let is_same = after.look.accepted.keys().all(|host| before.look.accepted.contains_key(host));
    (is_same && next?.recommended.first() == Some(followed))
        .then(|| (OutageVerdict::False, format!("{} ended recovered, and was needed again at once", run.name())))
}

/// Whether a run has brought its own service back, while another one that the writes need was down.
fn waits_for_other(history: &History<'_>, run: &Run<'_>, next: Option<&Diagnosis>) -> bool {
    let last = history.record.entries.iter().rev().find_map(|entry| match &entry.what {
        Entry::Diagnosed(diagnosis, _) if entry.span.ended <= run.span.began => Some(diagnosis),
        _ => None,
    });
    let is_back =
        next.is_some_and(|diagnosis| diagnosis.states(run.work.name()).0.iter().any(|own| own.state != "outage"));
    is_back
        && last
            .into_iter()
            .chain(next)
            .flat_map(|diagnosis| diagnosis.states(run.work.name()).1)
            .any(|survey| survey.state == "outage")
}
