//! Keeps the news of a check back until repeated checks have shown it for `watch.for`. Pure.
//!
//! A check waits as a whole, and not each of its reasons: one that fails for changing reasons is still told.

use std::collections::BTreeMap;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::findings::FORGOTTEN;
use refloat_base::clock::Timestamp;

/// The number of repetitions in a wait, after the first. Two looks alone could both hit an election.
const REPEATS: u32 = 4;

/// The least time after which a repetition without a result is asked for again.
const PATIENCE: Duration = Duration::from_mins(1);

/// A check that a server can repeat.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RepeatableCheck {
    pub runbook: String,
    pub params: BTreeMap<String, String>,
}

/// The news of a check.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum CheckNews {
    /// It would open an alert.
    Failure,
    /// It would close a page.
    Recovery,
}

/// The checks of one inventory whose news has yet to last.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Waits(Vec<Wait>);

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Wait {
    check: RepeatableCheck,
    news: CheckNews,
    /// The time for which checks in a row have shown it.
    lasted: Duration,
    /// The last of those checks.
    seen: Timestamp,
    /// The last request for another one.
    asked: Option<Timestamp>,
}

impl Waits {
    /// Notes a check with this news, and returns whether that has lasted. A gap between checks counts for half of `lasting` at most.
    pub(super) fn confirm(
        &mut self,
        check: &RepeatableCheck,
        news: CheckNews,
        at: Timestamp,
        lasting: Duration,
    ) -> bool {
        let before = self.0.iter().find(|wait| wait.is(check, news));
        let lasted = before.map_or(Duration::ZERO, |wait| wait.lasted + at.since(wait.seen).min(lasting / 2));
        self.end(check, news);
        if lasted < lasting {
            self.0.push(Wait { check: check.clone(), news, lasted, seen: at, asked: None });
        }
        lasted >= lasting
    }

    pub(super) fn end(&mut self, check: &RepeatableCheck, news: CheckNews) {
        self.0.retain(|wait| !wait.is(check, news));
    }

    /// Returns the checks to repeat now, and notes the request.
    pub(super) fn ask(&mut self, now: Timestamp, lasting: Duration) -> Vec<RepeatableCheck> {
        self.0.retain(|wait| now.since(wait.seen) <= FORGOTTEN);
        // the checks of one call are repeated in one call, so that one cause stays one message
        if !self.0.iter().any(|wait| wait.is_due(now, lasting)) {
            return Vec::new();
        }
        let mut due = Vec::new();
        for wait in self.0.iter_mut().filter(|wait| wait.asked.is_none() || wait.is_due(now, lasting)) {
            wait.asked = Some(now);
            if !due.contains(&wait.check) {
                due.push(wait.check.clone());
            }
        }
        due
    }
}

impl Wait {
    fn is(&self, check: &RepeatableCheck, news: CheckNews) -> bool {
        self.check == *check && self.news == news
    }

    /// The first repetition follows at once. Each request without a result doubles the pause.
    fn is_due(&self, now: Timestamp, lasting: Duration) -> bool {
        let (last, pause) = match self.asked {
            Some(asked) => (asked, asked.since(self.seen).max(PATIENCE)),
            None if self.lasted.is_zero() => return true,
            None => (self.seen, (lasting / REPEATS).min(lasting.saturating_sub(self.lasted))),
        };
        // a clock may have been set back
        now.since(last).max(last.since(now)) >= pause
    }
}

#[cfg(test)]
mod tests {
    use super::CheckNews::Failure;
    use super::*;

    const FOR: Duration = Duration::from_mins(1);

    fn check(runbook: &str) -> RepeatableCheck {
        RepeatableCheck { runbook: runbook.to_owned(), params: BTreeMap::new() }
    }

    fn at(second: i64) -> Timestamp {
        Timestamp(second * 1_000)
    }

    /// The second at which a failure is told. Alerts start checks at the `first` seconds, and the server repeats them.
    fn told(first: &[i64], fails: impl Fn(i64) -> bool, is_running: impl Fn(i64) -> bool) -> Option<i64> {
        let mut waits = Waits::default();
        let check = check("db/fix");
        (0..1_000).filter(|second| is_running(*second)).find(|second| {
            if !first.contains(second) && waits.ask(at(*second), FOR).is_empty() {
                return false;
            }
            if !fails(*second) {
                waits.end(&check, Failure);
            }
            fails(*second) && waits.confirm(&check, Failure, at(*second), FOR)
        })
    }

    #[test]
    fn failure_is_told_once_it_has_lasted() {
        assert_eq!(told(&[0], |_| true, |_| true), Some(60));
        assert_eq!(told(&[0, 1, 2, 3, 4], |_| true, |_| true), Some(60), "more checks do not hasten it");
    }

    #[test]
    fn elections_a_minute_apart_are_not_told() {
        let alerts: Vec<i64> = (0..10).map(|minute| minute * 60).collect();
        assert_eq!(told(&alerts, |second| second % 60 < 8, |_| true), None);
    }

    #[test]
    fn elections_in_step_with_the_repetitions_are_not_told() {
        let alerts: Vec<i64> = (0..10).map(|n| n * 15).collect();
        assert_eq!(told(&alerts, |second| second % 15 == 0, |_| true), None);
    }

    #[test]
    fn time_without_checks_confirms_nothing() {
        let is_running = |second| !(5..600).contains(&second);
        assert_eq!(told(&[0], |second| second % 600 < 8, is_running), None);
        assert_eq!(told(&[0], |_| true, is_running), Some(629));
    }

    #[test]
    fn nothing_waits_without_a_time() {
        let mut waits = Waits::default();
        assert!(waits.confirm(&check("db/fix"), Failure, at(0), Duration::ZERO));
        assert_eq!(waits, Waits::default());
    }

    #[test]
    fn lost_repetition_is_asked_for_ever_less_often() {
        let mut waits = Waits::default();
        waits.confirm(&check("db/fix"), Failure, at(0), FOR);
        let asked: Vec<i64> = (0..700).filter(|second| !waits.ask(at(*second), FOR).is_empty()).collect();
        assert_eq!(asked, [0, 60, 120, 240, 480]);
    }

    #[test]
    fn checks_are_repeated_together() {
        let mut waits = Waits::default();
        for (runbook, second) in [("db/fix", 0), ("db/other", 1), ("db/fix", 2), ("db/other", 9)] {
            waits.confirm(&check(runbook), Failure, at(second), FOR);
        }
        assert_eq!(waits.ask(at(16), FOR), []);
        assert_eq!(waits.ask(at(17), FOR), [check("db/fix"), check("db/other")]);
        assert_eq!(waits.ask(at(24), FOR), []);
    }
}
