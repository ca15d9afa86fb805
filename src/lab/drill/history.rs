//! Durations of past drills.

use std::time::Duration;

use indexmap::IndexMap;

use super::file::{Drill, DrillCase};
use super::outcome::DrillOutcome;
use refloat_event::{EventKind, NoteCode};
use refloat_journal::DrillResult;

/// The number of recent runs of a drill that count.
const LATEST: usize = 100;

/// A rough figure for the time that each host adds to a drill.
const TIME_PER_HOST: Duration = Duration::from_secs(5);

/// All drills of a state folder, in the order in which they ended.
#[derive(Clone, Debug, Default)]
pub struct DrillHistory(pub Vec<DrillResult>);

/// The drills of one case.
#[derive(Clone, Debug, PartialEq)]
pub struct DrillTimes {
    pub drill: String,
    pub variant: String,
    /// The number of recent drills counted.
    pub drills: usize,
    /// The number of those that were as expected.
    pub as_expected: usize,
    /// The median in seconds, of those that were as expected.
    pub p50: Option<f64>,
    /// The 95th percentile in seconds.
    pub p95: Option<f64>,
}

impl DrillOutcome {
    /// The journal's record of a finished drill.
    pub fn result(&self, at: String) -> DrillResult {
        let untested = self.events.iter().filter_map(|event| match &event.kind {
            EventKind::Noted { note: Some(NoteCode::Untested { version }), .. } => Some(version.clone()),
            _ => None,
        });
        DrillResult {
            at,
            untested: untested.collect(),
            job: None,
            drill: self.drill.clone(),
            variant: self.variant.clone(),
            runbook: Some(self.runbook.clone()),
            recovered: self.recovered,
            run: self.run.clone(),
            kit: self.kit.clone(),
            hosts: self.hosts,
            as_expected: self.as_expected,
            recovery_seconds: self.recovery_seconds,
            version: env!("CARGO_PKG_VERSION").to_owned(),
        }
    }
}

impl DrillHistory {
    /// The times of each case, in the order in which they were first drilled.
    pub fn times(&self) -> Vec<DrillTimes> {
        let mut cases: IndexMap<(&str, &str), Vec<&DrillResult>> = IndexMap::new();
        for entry in &self.0 {
            cases.entry((&entry.drill, &entry.variant)).or_default().push(entry);
        }
        let times = |((drill, variant), entries): ((&str, &str), Vec<&DrillResult>)| {
            let latest = &entries[entries.len().saturating_sub(LATEST)..];
            let good = latest.iter().filter(|entry| entry.as_expected);
            let mut seconds: Vec<f64> = good.clone().filter_map(|entry| entry.recovery_seconds).collect();
            seconds.sort_by(f64::total_cmp);
            DrillTimes {
                drill: drill.to_owned(),
                variant: variant.to_owned(),
                drills: latest.len(),
                as_expected: good.count(),
                p50: percentile(&seconds, 50),
                p95: percentile(&seconds, 95),
            }
        };
        cases.into_iter().map(times).collect()
    }

    /// The times of one case.
    pub fn of(&self, drill: &str, variant: &str) -> Option<DrillTimes> {
        self.times().into_iter().find(|times| times.drill == drill && times.variant == variant)
    }

    /// The results of one case, the newest first.
    fn results<'a>(&'a self, drill: &'a Drill, case: &'a DrillCase) -> impl Iterator<Item = &'a DrillResult> {
        self.0.iter().rev().filter(|result| result.drill == drill.name.value && result.variant == case.name.value)
    }

    /// How many of the latest drills of a case were as expected.
    pub fn passes_in_a_row(&self, drill: &Drill, case: &DrillCase) -> usize {
        self.results(drill, case).take_while(|result| result.as_expected).count()
    }

    /// Estimates how long a case takes: by its last good run, or else by its faults.
    pub fn expected_time(&self, drill: &Drill, case: &DrillCase) -> Duration {
        let last = self.results(drill, case).find(|result| result.as_expected);
        let run = last.and_then(|result| Duration::try_from_secs_f64(result.recovery_seconds?).ok());
        let hosts = case.lab.iter().flat_map(|lab| &lab.hosts).map(|_| TIME_PER_HOST).sum();
        run.unwrap_or(case.delay).saturating_add(hosts)
    }
}

/// A percentile of sorted values, by the nearest rank.
fn percentile(sorted: &[f64], percent: usize) -> Option<f64> {
    let rank = (sorted.len() * percent).div_ceil(100);
    sorted.get(rank.max(1) - 1).copied()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn entry(variant: &str, seconds: f64, as_expected: bool) -> DrillResult {
        DrillResult {
            at: String::new(),
            drill: "a/b".to_owned(),
            variant: variant.to_owned(),
            run: None,
            kit: "consul".to_owned(),
            hosts: 3,
            as_expected,
            recovery_seconds: Some(seconds),
            ..DrillResult::default()
        }
    }

    #[test]
    fn percentiles_are_values_that_were_seen() {
        assert_eq!(percentile(&[], 50), None);
        assert_eq!((percentile(&[3.0], 50), percentile(&[3.0], 95)), (Some(3.0), Some(3.0)));
        let twenty: Vec<f64> = (1..=20).map(f64::from).collect();
        assert_eq!((percentile(&twenty, 50), percentile(&twenty, 95)), (Some(10.0), Some(19.0)));
        let five = [1.0, 2.0, 3.0, 4.0, 5.0];
        assert_eq!((percentile(&five, 50), percentile(&five, 95)), (Some(3.0), Some(5.0)));
    }

    #[test]
    fn what_was_not_as_expected_counts_and_has_no_time() {
        let history =
            DrillHistory(vec![entry("main", 9.0, false), entry("main", 2.0, true), entry("other", 1.0, true)]);
        let main = history.of("a/b", "main").unwrap();
        assert_eq!((main.drills, main.as_expected, main.p50, main.p95), (2, 1, Some(2.0), Some(2.0)));
        assert_eq!(history.times().len(), 2);
        assert_eq!(history.of("a/b", "none"), None);
    }

    #[test]
    fn only_the_latest_count() {
        let entries = (1..=150).map(|n| entry("main", f64::from(n), true)).collect();
        let times = DrillHistory(entries).of("a/b", "main").unwrap();
        assert_eq!((times.drills, times.p50), (100, Some(100.0)));
    }
}
