//! The time limit of a wait or watch. With `progress`, it begins anew whenever a host gets further.

use std::collections::HashMap;
use std::convert::Infallible;
use std::fmt;
use std::time::Duration;

use serde_json::Value as Json;
use tokio::time::{Instant, sleep};

use crate::position::WalkPosition;
use refloat_action::fleet::Placement;
use refloat_action::guard::GuardJudgement;
use refloat_action::probe::Probe;
use refloat_action::seconds;
use refloat_base::sync::Mutex;
use refloat_base::task::join_all;
use refloat_runbook::Step;

use super::{Guards, against};

/// The longest pause between two readings.
const READ_EVERY: Duration = Duration::from_secs(5);
/// The shortest pause between two notes on one host.
const NOTE_EVERY: Duration = Duration::from_secs(10);

pub(crate) struct WaitLimit<'a> {
    within: Duration,
    progress: Option<&'a Probe>,
    since: Mutex<Instant>,
    /// The hosts that are done. Their numbers may grow for ever.
    done: Mutex<Vec<String>>,
}

impl<'a> WaitLimit<'a> {
    pub(crate) fn new(within: Duration, progress: Option<&'a Probe>) -> Self {
        Self { within, progress, since: Mutex::new(Instant::now()), done: Mutex::default() }
    }

    /// Notes the hosts that the guards have asked, and found nothing against.
    pub(crate) fn note_done(&self, judgements: &[GuardJudgement]) {
        let awaited = against(judgements);
        let asked = judgements.iter().flat_map(|judgement| &judgement.seen).filter_map(|seen| seen.host.clone());
        // a failure without a host may be anyone's
        *self.done.lock() = asked.filter(|host| !awaited.is_empty() && !awaited.contains(host)).collect();
    }

    pub(crate) fn deadline(&self) -> Instant {
        *self.since.lock() + self.within
    }

    pub(crate) fn follows_progress(&self) -> bool {
        self.progress.is_some()
    }
}

impl fmt::Display for WaitLimit<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}{}", seconds(self.within), if self.follows_progress() { " after the last progress" } else { "" })
    }
}

/// The numbers in a reading, each with its key; a bare number has none. The age of a file or process grows by itself.
fn numbers(reading: &Json) -> Vec<(String, f64)> {
    let number = |value: &Json| value.as_f64().or_else(|| value.as_str()?.trim().parse().ok());
    match reading {
        Json::Object(all) => all
            .iter()
            .filter(|(key, _)| *key != "age_seconds")
            .filter_map(|(key, value)| Some((key.clone(), number(value)?)))
            .collect(),
        one => number(one).map(|value| (String::new(), value)).into_iter().collect(),
    }
}

/// The highest value of each number so far. A server that crashes and begins again does not pass them.
#[derive(Default)]
struct Highs(HashMap<String, f64>);

impl Highs {
    /// Takes a reading, and returns whether it has a new high.
    fn advance(&mut self, numbers: &[(String, f64)]) -> bool {
        let mut advanced = false;
        for (key, now) in numbers {
            let high = self.0.entry(key.clone()).or_insert(*now);
            advanced |= *now > *high;
            *high = high.max(*now);
        }
        advanced
    }
}

impl Guards<'_> {
    /// Renews the limit while one of these hosts gets further. A simulated host never does.
    pub(crate) async fn follow(
        &self,
        at: &WalkPosition,
        step: &Step,
        hosts: &[String],
        limit: &WaitLimit<'_>,
    ) -> Infallible {
        if let Some(probe) = limit.progress {
            let placements = at.placements(step, hosts).unwrap_or_default();
            let is_real = |placement: &&Placement| {
                self.hosts.link(&placement.executor).is_some_and(|link| !link.look().is_simulated())
            };
            let all: Vec<_> = placements
                .iter()
                .filter(is_real)
                .map(|placement| self.follow_host(at, step, probe, placement, limit))
                .collect();
            join_all(all).await;
        }
        std::future::pending().await
    }

    async fn follow_host(
        &self,
        at: &WalkPosition,
        step: &Step,
        probe: &Probe,
        host: &Placement,
        limit: &WaitLimit<'_>,
    ) {
        let surface = self.surface(at, step);
        let mut highs = Highs::default();
        let mut next_note = Instant::now();
        let mut failures = 0;
        loop {
            sleep(READ_EVERY.min(limit.within / 8)).await;
            let reading = match surface.read("progress", probe, host).await.value {
                Ok(value) => {
                    Some(numbers(&value.to_json())).filter(|all| !all.is_empty()).ok_or("it has no number".to_owned())
                }
                Err(error) => Err(error.to_string()),
            };
            failures = if reading.is_ok() { 0 } else { failures + 1 };
            let note = match reading {
                Ok(numbers) if highs.advance(&numbers) && !limit.done.lock().contains(&host.subject) => {
                    *limit.since.lock() = Instant::now();
                    if Instant::now() < next_note {
                        continue;
                    }
                    next_note = Instant::now() + NOTE_EVERY;
                    let all: Vec<_> = numbers.iter().map(|(key, number)| format!("{number} {key}")).collect();
                    format!("{host} is making progress: {}", all.join(", ").trim_end())
                }
                // one reading may meet a process that is just ending
                Err(why) if failures == 2 => {
                    format!("{host}: cannot read its progress: {why}")
                }
                _ => continue,
            };
            if !step.sensitive {
                // a journal error surfaces at the next event
                let _ = self.log.note(Some(&step.path), note).await;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn advances(readings: &Json) -> Vec<bool> {
        let mut highs = Highs::default();
        readings.as_array().unwrap().iter().map(|reading| highs.advance(&numbers(reading))).collect()
    }

    #[test]
    fn only_a_new_high_is_progress() {
        assert_eq!(advances(&json!([1, "5\n", 5, 0, 4, null, 6])), [false, true, false, false, false, false, true]);
    }

    #[test]
    fn age_is_no_progress() {
        assert_eq!(advances(&json!([{ "age_seconds": 1 }, { "age_seconds": 2 }])), [false, false]);
    }

    #[test]
    fn any_number_of_a_map_counts() {
        let readings = json!([{ "a": 1, "b": 9 }, { "a": 2, "b": 0 }, { "a": 2, "b": 9 }, { "b": 10 }]);
        assert_eq!(advances(&readings), [false, true, false, true]);
    }
}
