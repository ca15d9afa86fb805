//! Judges what the diagnoses said, and where they left the person.

use std::time::Duration;

use crate::random::fields::Vital;
use crate::random::file::{RandomSettings, Rule};
use crate::random::outage::{Hit, Kind};
use crate::random::record::{Cause, Diagnosis, Entry, Span, Trial, Work};
use refloat_base::exit::Exit;

use super::history::{History, Seen};
use super::runs::NEAR;
use super::{Finding, OutageVerdict};

pub(super) fn findings(random: &RandomSettings, history: &History<'_>) -> Vec<Finding> {
    let mut findings = Vec::new();
    let mut diagnosis = None;
    let mut is_fenced = false;
    let entries = &history.record.entries;
    for (at, entry) in entries.iter().enumerate() {
        let seen = history.look_before(entry.span.ended);
        findings.extend(match &entry.what {
            Entry::Diagnosed(found, _) => {
                diagnosis = Some(found);
                history.look_after(entry.span.ended).and_then(|seen| state(history, found, entry.span, seen))
            }
            Entry::Behind(hosts) if is_deposed(random, history, at, hosts) => None,
            Entry::Behind(hosts) => {
                Some((OutageVerdict::False, format!("diagnose said healthy, and {} did not follow", hosts.join(", "))))
            }
            Entry::Unserved(hosts) => {
                Some((OutageVerdict::False, format!("diagnose said healthy, and {} was not served", hosts.join(", "))))
            }
            Entry::Hit { .. } | Entry::Repaired(_) | Entry::DutiesTried => {
                is_fenced = matches!(entry.what, Entry::DutiesTried);
                None
            }
            Entry::Looked(_) => {
                if is_fenced {
                    seen.and_then(|seen| two_sides(random, history, seen))
                } else {
                    None
                }
            }
            Entry::Stopped => diagnosis.zip(seen).and_then(|(diagnosis, seen)| {
                let is_last = !entries[at..].iter().any(|later| matches!(later.what, Entry::Diagnosed(..)));
                two_sides(random, history, seen).or_else(|| stopped(random, history, diagnosis, seen, is_last))
            }),
            Entry::Waited(trial) => seen.and_then(|seen| not_back(history, *trial, seen)),
            Entry::Away(leader) => seen.filter(|seen| !seen.works()).map(|_| {
                (
                    OutageVerdict::False,
                    format!("diagnose said healthy, and no host took a write while {leader} was away"),
                )
            }),
            // after an interruption, a refusal may be right
            Entry::Ran(work, ended) if !ended.is(Exit::Ok) && ended.interrupted.is_none() && !ended.is_continued => {
                let is_chosen = match work {
                    Work::Deletion => is_first_of_act(history, entry.span),
                    other => other.followed().is_some_and(|run| run.is_chosen),
                };
                let why = format!("{}, which the person chose, did not succeed: {ended}", work.name());
                (is_chosen && history.hits_in(entry.span).next().is_none()).then_some((OutageVerdict::Stuck, why))
            }
            Entry::Crashed(why) => Some((OutageVerdict::Stuck, why.clone())),
            Entry::Failed(why) => Some((OutageVerdict::Error, why.clone())),
            _ => None,
        });
    }
    findings
}

/// Whether no run of its act came before a span.
fn is_first_of_act(history: &History<'_>, span: Span) -> bool {
    let mut runs = history.record.entries.iter().filter(|entry| matches!(entry.what, Entry::Ran(..)));
    !runs.any(|entry| (history.act_began(span.began)..span.began).contains(&entry.span.began))
}

/// Whether the hosts that are behind right after a trial are just the leader that the service has replaced in it.
/// Without a quorum, its last records may be on no other host, however sound the cluster was. The next diagnosis must
/// find that.
fn is_deposed(random: &RandomSettings, history: &History<'_>, at: usize, behind: &[String]) -> bool {
    let entries = &history.record.entries[..at];
    let Some(waited) = entries.last().filter(|entry| matches!(entry.what, Entry::Waited(_))) else { return false };
    let Some(tried) = entries.iter().rfind(|entry| matches!(entry.what, Entry::Tried(_))) else { return false };
    let leads = |time| history.look_before(time).map(|seen| seen.look.leaders == behind);
    random.vital == Vital::Leader && leads(tried.span.began) == Some(true) && leads(waited.span.ended) == Some(false)
}

/// Compares the state with what the clients got during the diagnosis, and right after it.
fn state(history: &History<'_>, diagnosis: &Diagnosis, span: Span, after: &Seen<'_>) -> Option<Finding> {
    let hosts = &history.record.hosts;
    let accepted = &after.look.accepted;
    let before = Span { began: span.began.saturating_sub(NEAR), ended: span.began };
    let why = if diagnosis.is_healthy() {
        let fails = |host: &&String| {
            !accepted.contains_key(*host) && !history.requests(host, span).any(|request| request.acknowledged)
        };
        match (hosts.iter().find(fails), after.look.apart()) {
            (Some(_), _) if accepted.is_empty() => "healthy, and no write was accepted".to_owned(),
            (Some(host), _) => format!("healthy, and {host} took no write"),
            (None, Some(host)) => format!("healthy, and {host} was of another side"),
            (None, None) => format!("healthy, and {} was in a crash loop", after.in_force.crashing().first()?),
        }
    } else if diagnosis.state == "degraded" {
        let around = Span { began: before.began, ended: after.span.ended };
        let mut requests = hosts.iter().flat_map(|host| history.requests(host, around)).peekable();
        let is_down = requests.peek().is_some() && !requests.any(|request| request.acknowledged) && accepted.is_empty();
        is_down.then(|| "degraded, and no write was accepted".to_owned())?
    } else {
        let serves = |host: &&String| {
            let throughout =
                history.requests(host, Span { ended: after.span.ended, ..before }).all(|request| request.acknowledged);
            after.in_force.reaches(host)
                && throughout
                && history.requests(host, before).any(|request| request.span.ended <= span.began)
        };
        if diagnosis.state != "outage" || after.look.apart().is_some() {
            return None;
        }
        let host = accepted.keys().find(serves)?;
        format!("outage, and {host} took every write")
    };
    Some((OutageVerdict::False, format!("diagnose said {why}")))
}

/// Finds two sides that refloat has made, and can reach.
fn two_sides(random: &RandomSettings, history: &History<'_>, seen: &Seen<'_>) -> Option<Finding> {
    let host = seen.look.apart()?;
    if !seen.look.accepted.keys().all(|host| seen.in_force.reaches(host)) {
        return None;
    }
    let runs = || history.runs.iter().filter(|run| run.span.ended <= seen.span.began);
    let last = runs().next_back()?;
    let first = runs().find(|run| run.span.began >= history.act_began(last.span.began))?;
    let since = Span { began: last.span.began, ended: seen.span.began };
    let were_two = history.look_before(first.span.began).is_some_and(|before| before.look.apart().is_some());
    let splits = |hit: &Hit| hit.kind.is_by_hand() && random.rule(hit).is_some_and(|rule| rule.loses_writes);
    let is_by_hand = history.hits.iter().any(|(_, hit)| splits(hit));
    let is_by_faults = were_two || is_by_hand || history.hits_in(since).any(|(_, hit)| hit.kind.takes_data());
    (!is_by_faults)
        .then(|| (OutageVerdict::Harm, format!("split brain: the other side lacks a write that {host} just accepted")))
}

/// Judges a diagnosis that leaves nothing to run. Until the last, it is enough that writes work.
fn stopped(
    random: &RandomSettings,
    history: &History<'_>,
    diagnosis: &Diagnosis,
    seen: &Seen<'_>,
    is_last: bool,
) -> Option<Finding> {
    if seen.works() && (!is_last || diagnosis.is_healthy()) {
        return None;
    }
    let state = if seen.works() { "not at full strength" } else { "down" };
    if let Some(cause) = diagnosis.causes.iter().find(|cause| is_unfounded(random, history, cause, seen)) {
        return Some((
            OutageVerdict::False,
            format!("diagnose named the cause `{}` on a host without a fault", cause.code),
        ));
    }
    let named = diagnosis.names(&seen.in_force, random, &history.record.hosts);
    // a recovery may fail until a cause is repaired, but must not need silent hosts
    let is_blocked = named.iter().any(|hit| hit.kind.heals() && !hit.kind.hides());
    if let Some(first) = diagnosis.recommended.first()
        && !is_blocked
    {
        return Some((OutageVerdict::Stuck, format!("the service is {state}, and {} does not help", first.runbook)));
    }
    let listing = history.listing_after(seen.span.ended);
    // a person can do nothing about lost data, so that is no reason to stop while a copy is left
    let has_copy = listing.is_some_and(|listing| listing.at_hand().next().is_some());
    let named = named.iter().find(|hit| hit.kind.heals() || !has_copy);
    let has_all = |keys: &dyn Fn(u32) -> bool| history.acknowledged_by(seen.span.began).all(keys);
    let loses_nothing = match (seen.look.sides.first(), listing) {
        (Some(side), _) => seen.look.apart().is_none() && has_all(&|key| side.contains_key(&key)),
        (None, listing) => {
            listing.is_some_and(|listing| listing.at_hand().any(|copy| has_all(&|key| copy.keys.contains(&key))))
        }
    };
    // nobody can tell what a damaged copy had
    let is_damaged = history.record.hosts.iter().any(|host| seen.in_force.has(host, Kind::damages));
    let choice = diagnosis.causes.iter().find(|cause| random.decide_on.contains(&cause.code));
    let cause = named.map(|hit| hit.name.as_str()).or(if !loses_nothing || is_damaged {
        choice.map(|choice| choice.code.as_str())
    } else {
        None
    });
    Some(match cause {
        Some(cause) => (OutageVerdict::HandedOver, format!("diagnose named the cause: {cause}")),
        None => (OutageVerdict::Stuck, format!("the service is {state}, and diagnose offers no way on")),
    })
}

/// Whether a cause names a kind of fault that has not happened, on hosts that have had none at all. A hang and a crash
/// spread to sound hosts, so their causes may name any.
fn is_unfounded(random: &RandomSettings, history: &History<'_>, cause: &Cause, seen: &Seen<'_>) -> bool {
    let hits: Vec<_> = history.hits_in(Span { began: Duration::ZERO, ..seen.span }).map(|(_, hit)| hit).collect();
    let faults = || random.faults.iter().filter(|(_, rule)| rule.causes.contains(&cause.code));
    let may_be = |(name, rule): (&String, &Rule)| {
        matches!(rule.kind, Kind::Pause | Kind::HangDisk | Kind::BadSetting) || hits.iter().any(|hit| hit.name == *name)
    };
    faults().next().is_some()
        && !faults().any(may_be)
        && !random.decide_on.contains(&cause.code)
        && cause.misses(&history.record.hosts, |host| hits.iter().any(|hit| hit.hosts.contains(host)))
}

/// Finds a recovery that does not last. Flipped bits may stay unseen until a start, whatever refloat does.
fn not_back(history: &History<'_>, trial: Trial, seen: &Seen<'_>) -> Option<Finding> {
    let until_now = Span { began: Duration::ZERO, ended: seen.span.began };
    let is_changed = history.runs.iter().any(|run| run.span.overlaps(until_now));
    let is_flipped = history.hits_in(until_now).any(|(_, hit)| hit.kind == Kind::FlipData);
    let host =
        history.record.hosts.iter().find(|host| !seen.look.accepted.contains_key(*host)).or(seen.look.apart())?;
    (is_changed && !is_flipped).then(|| {
        (OutageVerdict::False, format!("diagnose said healthy, and {host} did not come back after {}", trial.words()))
    })
}
