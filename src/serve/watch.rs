//! `watch` in `serve.yaml`, and the decision when to read a cluster again. Pure.

use std::time::Duration;

use schemars::JsonSchema;
use serde::Deserialize;

use refloat_base::clock::Timestamp;
use refloat_base::diag::Diagnostics;
use refloat_report::readiness::MAX_AGE;
use refloat_text::{Dur, Sp};

/// The time that the job of a diagnosis has to bring a reading. It may wait behind rehearsals.
const HEAD_START: Duration = Duration::from_secs(15);

/// Intervals for surveys and reminders.
#[derive(Clone, Copy, Debug, Default, Deserialize, JsonSchema)]
#[schemars(deny_unknown_fields)]
pub struct WatchSettings {
    /// Time between surveys of a cluster with trouble, an alert, a duty or a run; by default 1m.
    trouble: Option<Sp<Dur>>,
    /// Time between surveys of the other clusters; by default only checks read them.
    pub(crate) healthy: Option<Sp<Dur>>,
    /// Time that a worse state, a failed check, an alarm or the end of an outage must last before channels hear of it; by default 1m, at most 1h.
    #[serde(rename = "for")]
    lasting: Option<Sp<Dur>>,
    /// Time after which a question that still waits is sent again; by default 15m.
    remind: Option<Sp<Dur>>,
    /// Time after which a survey, or the look at an alert, counts as failed; by default 3m.
    timeout: Option<Sp<Dur>>,
}

impl WatchSettings {
    pub fn validate(&self, diags: &Diagnostics) {
        for time in [self.trouble, self.healthy, self.remind, self.timeout].into_iter().flatten() {
            if !(Duration::from_secs(1)..=Duration::from_hours(24)).contains(&time.value.0) {
                diags.error("wrong-value", time.span, "expected 1s to 1d");
            }
        }
        if let Some(time) = self.lasting.filter(|time| time.value.0 > Duration::from_hours(1)) {
            diags.error("wrong-value", time.span, "expected 0s to 1h");
        }
    }

    pub fn lasting(&self) -> Duration {
        self.lasting.map_or(Duration::from_mins(1), |time| time.value.0)
    }

    /// The interval between readings while a change of state has yet to last; `None` once it has.
    pub fn after_change(&self, lasted: Duration) -> Option<Duration> {
        (lasted < self.lasting()).then(|| (self.lasting() / 12).max(Duration::from_secs(1)))
    }

    /// Trouble is never read less often than health.
    pub fn trouble(&self) -> Duration {
        self.trouble.map_or(Duration::from_mins(1), |time| time.value.0).min(self.every(false).unwrap_or(Duration::MAX))
    }

    pub fn every(&self, needs_watching: bool) -> Option<Duration> {
        if needs_watching { Some(self.trouble()) } else { self.healthy.map(|time| time.value.0) }
    }

    /// The age beyond which a reading should have been replaced.
    pub fn max_age(&self, is_in_trouble: bool) -> Duration {
        self.every(is_in_trouble).map_or(MAX_AGE, |every| 2 * every + self.timeout())
    }

    pub fn timeout(&self) -> Duration {
        self.timeout.map_or(Duration::from_mins(3), |time| time.value.0)
    }

    pub fn remind(&self) -> Duration {
        self.remind.map_or(Duration::from_mins(15), |time| time.value.0)
    }
}

/// The times that decide when a cluster is read.
#[derive(Clone, Copy, Debug, Default)]
pub struct WatchTiming {
    pub read: Option<Timestamp>,
    /// None unless it is watched.
    pub every: Option<Duration>,
    /// The last event of a run that has stopped.
    pub ran: Option<Timestamp>,
    /// The last request for a diagnosis.
    pub asked: Option<Timestamp>,
    /// The last event of a run that is at work, and waits for nobody.
    pub works: Option<Timestamp>,
}

impl WatchTiming {
    pub fn is_due(&self, now: Timestamp) -> bool {
        let unread = |at: Option<Timestamp>| at.filter(|at| Some(*at) > self.read && *at <= now);
        if unread(self.ran).is_some() {
            return true;
        }
        if let Some(asked) = unread(self.asked) {
            return now.since(asked) >= HEAD_START;
        }
        // a clock may have been set back
        let age = self.read.map_or(Duration::MAX, |read| now.since(read).max(read.since(now)));
        // a run that moves on will soon have changed what a survey would find
        let is_moving = self.works.is_some_and(|at| now.since(at) < HEAD_START);
        self.every.is_some_and(|every| age >= if is_moving { 2 * every } else { every })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn survey_is_due_by_interval_run_or_request() {
        let at = |seconds: i64| Some(Timestamp(seconds * 1_000));
        let idle = WatchTiming { read: at(100), ..WatchTiming::default() };
        let watched = WatchTiming { every: WatchSettings::default().every(true), ..idle };
        for (timing, first) in [
            (idle, None),
            (watched, Some(160)),
            (WatchTiming { read: None, ..watched }, Some(100)),
            (WatchTiming { read: at(9_000), ..watched }, Some(100)),
            (WatchTiming { ran: at(90), asked: at(90), ..idle }, None),
            (WatchTiming { ran: at(110), ..idle }, Some(110)),
            (WatchTiming { asked: at(110), ..idle }, Some(125)),
            (WatchTiming { works: at(155), ..watched }, Some(170)),
            (WatchTiming { works: at(900), ..watched }, Some(220)),
        ] {
            assert_eq!((100..1_000).find(|now| timing.is_due(Timestamp(now * 1_000))), first, "{timing:?}");
        }
    }
}
