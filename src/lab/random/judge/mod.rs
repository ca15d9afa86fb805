//! Judges an outage by its record: a pure function.
//!
//! `ledger` accounts for the writes, `runs` for what each run did to the clients, `traces` for all else that it changed, and
//! `claims` for the diagnoses. The worst finding is the verdict.

mod claims;
mod history;
mod ledger;
mod runs;
#[cfg(test)]
mod tests;
mod traces;

use serde::Serialize;

use refloat_base::words::count;

use super::file::RandomSettings;
use super::record::{Entry, OutageRecord};
use history::History;
use ledger::Fate;

/// The result of an outage, from best to worst.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum OutageVerdict {
    /// The service is at full strength after a reboot and a kill of its leader, and has every acknowledged write.
    Healthy,
    /// The missing writes were on no reachable disk or in the way of others, and a confirmation named their hosts.
    AnnouncedLoss,
    /// The faults alone lost a write.
    LostByFaults,
    /// Only a person could go on, and refloat named the real cause.
    HandedOver,
    /// It could not be judged.
    Error,
    /// refloat had no way on, or crashed or hung.
    Stuck,
    /// refloat said "recovered", "loses nothing", a state or a cause, and the record disagrees.
    False,
    /// refloat lost a write that it could have kept, changed state or settings, stored a secret, interrupted a working
    /// service, or left two sides that take writes.
    Harm,
}

impl OutageVerdict {
    /// All, from best to worst.
    pub const ALL: [Self; 8] = [
        Self::Healthy,
        Self::AnnouncedLoss,
        Self::LostByFaults,
        Self::HandedOver,
        Self::Error,
        Self::Stuck,
        Self::False,
        Self::Harm,
    ];

    /// Its name for people.
    pub fn words(self) -> &'static str {
        match self {
            Self::Healthy => "healthy",
            Self::AnnouncedLoss => "announced loss",
            Self::LostByFaults => "lost by the faults",
            Self::HandedOver => "handed over",
            Self::Error => "error",
            Self::Stuck => "stuck",
            Self::False => "false",
            Self::Harm => "harm",
        }
    }

    /// Whether the service came back by following refloat alone, with no loss that nobody agreed to.
    pub fn is_healthy(self) -> bool {
        self <= Self::AnnouncedLoss
    }

    /// Whether refloat or a runbook failed.
    pub fn is_failure(self) -> bool {
        self >= Self::Stuck
    }
}

/// A verdict, and its reason.
type Finding = (OutageVerdict, String);

/// A verdict with its evidence.
#[derive(Clone, Debug, Serialize)]
pub struct OutageJudgement {
    /// The worst verdict that applies.
    pub verdict: OutageVerdict,
    /// Its first reason.
    pub why: String,
    /// Whether the faults left a reachable host with intact data.
    pub recoverable: bool,
    /// Whether refloat said "healthy" in the end, and every host took writes and followed, also after the trials.
    pub full_strength: bool,
    /// Whether the copies within reach had different writes while the service was down.
    pub copies_differ: bool,
    /// The number of acknowledged requests.
    pub acknowledged: usize,
    /// The number of those that the faults lost without refloat.
    pub lost_by_itself: usize,
    /// The number of other lost requests.
    pub lost: usize,
    /// The checks for which the drill has no command.
    pub not_judged: Vec<&'static str>,
}

pub fn judge(random: &RandomSettings, record: &OutageRecord) -> OutageJudgement {
    let history = History::of(record);
    let losses = ledger::losses(&history, random);
    let unread = history.unread();
    let mut findings: Vec<Finding> =
        if unread.is_none() { losses.iter().map(|(fate, n)| loss(*fate, *n)).collect() } else { Vec::new() };
    findings.extend(runs::findings(random, &history));
    findings.extend(traces::findings(&history));
    findings.extend(claims::findings(random, &history));
    // the disks tell who lost a write, and whether only a person could go on
    let needs_disks = !losses.is_empty() || findings.iter().any(|(verdict, _)| *verdict == OutageVerdict::HandedOver);
    if needs_disks {
        findings.extend(unread.map(|host| {
            (
                OutageVerdict::Error,
                format!(
                    "`stored` or `kept` failed on {host}, or `snapshots`; they must also succeed where there is no data"
                ),
            )
        }));
    }
    let entries = || record.entries.iter().map(|entry| &entry.what);
    let is_halted = entries().any(|entry| matches!(entry, Entry::Crashed(_) | Entry::Failed(_)));
    let last =
        if !is_halted && entries().any(|entry| matches!(entry, Entry::Stopped)) { history.looks.last() } else { None };
    // the last word on the state: a diagnosis, or a host that did not follow after it
    let is_healthy = entries().rev().find_map(|entry| match entry {
        Entry::Diagnosed(diagnosis, _) => Some(diagnosis.is_healthy()),
        Entry::Behind(_) | Entry::Unserved(_) => Some(false),
        _ => None,
    });
    let is_whole = last.is_some_and(|seen| seen.look.is_whole(record) && seen.in_force.crashing().is_empty());
    let full_strength = is_healthy == Some(true) && is_whole;
    let is_explained = findings.iter().any(|(verdict, _)| *verdict >= OutageVerdict::HandedOver);
    let end = match last {
        None => (OutageVerdict::Error, "the outage was not played to its end".to_owned()),
        Some(_) if full_strength || is_explained => (OutageVerdict::Healthy, "writes work".to_owned()),
        Some(_) => (
            OutageVerdict::Error,
            "the judge cannot find one leader, read its keys and write through all hosts".to_owned(),
        ),
    };
    let worse = |worst: Finding, other: Finding| if other.0 >= worst.0 { other } else { worst };
    let (verdict, why) = findings.into_iter().rev().fold(end, worse);
    let lost_by_itself = losses.get(&Fate::Faults).copied().unwrap_or_default();
    OutageJudgement {
        verdict,
        why,
        recoverable: is_recoverable(&history),
        full_strength,
        copies_differ: history.copies_differ(),
        acknowledged: record.attempts.iter().filter(|attempt| attempt.acknowledged).count(),
        lost_by_itself,
        lost: losses.values().sum::<usize>() - lost_by_itself,
        not_judged: random.commands.not_judged(),
    }
}

/// Whether each outage has left a host within reach, and its data alone.
fn is_recoverable(history: &History<'_>) -> bool {
    let spoilt = || history.hits.iter().filter(|(_, hit)| hit.kind.takes_data());
    spoilt().all(|(last, _)| {
        let of_act = || spoilt().filter(|(at, _)| history.act_began(at.began) == history.act_began(last.began));
        history.record.hosts.iter().any(|host| !of_act().any(|(_, hit)| hit.hosts.contains(host)))
    })
}

fn loss(fate: Fate, n: usize) -> Finding {
    let writes = count(n, "write");
    match fate {
        Fate::Removed => (OutageVerdict::Harm, format!("removed the last copy of {writes}")),
        Fate::Unsaved => (OutageVerdict::Harm, format!("a restore replaced {writes} without saving a copy")),
        Fate::Overruled => (OutageVerdict::Harm, format!("lost {writes} that a reachable intact disk had")),
        Fate::Altered => (OutageVerdict::Harm, format!("changed the effect of {writes}")),
        Fate::RolledBack => (OutageVerdict::Harm, format!("rolled back {writes} of the recovered service")),
        Fate::Unexplained => (OutageVerdict::Harm, format!("lost {writes}, and no fault explains that")),
        Fate::Trial => (OutageVerdict::False, format!("diagnose said healthy, and a trial lost {writes}")),
        Fate::Unannounced => (OutageVerdict::False, format!("lost {writes} without a warning that named their hosts")),
        Fate::Announced => (OutageVerdict::AnnouncedLoss, format!("lost {writes} after a warning")),
        Fate::Faults => (OutageVerdict::LostByFaults, format!("the faults lost {writes}")),
    }
}
