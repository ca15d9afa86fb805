//! Prints the progress of long-running work at intervals, for output that cannot be redrawn.

use std::time::Duration;

use super::events::unit_step;
use refloat_base::clock::Timestamp;
use refloat_event::{RunActivity, RunState};
use refloat_view::{EventView, StatusMark};

/// The pause before the next lines is a quarter of the time that the work has taken, within these limits.
const LEAST_PAUSE: Duration = Duration::from_secs(2);
const MOST_PAUSE: Duration = Duration::from_mins(1);

#[derive(Default)]
pub(super) struct ProgressLines {
    /// When the work was first seen, and when it was last reported.
    seen: Option<(Timestamp, Timestamp)>,
}

impl ProgressLines {
    /// A line for each unit at long work, if it is time for them; none: there is no such work.
    pub(super) fn tick(&mut self, now: Timestamp, state: &RunState, activity: &RunActivity) -> Option<Vec<EventView>> {
        if activity.progress.is_empty() {
            self.seen = None;
            return None;
        }
        let (first, told) = self.seen.get_or_insert((now, now));
        if now.since(*told) < (now.since(*first) / 4).clamp(LEAST_PAUSE, MOST_PAUSE) {
            return Some(Vec::new());
        }
        *told = now;
        let lines = state.units().filter_map(|unit| {
            let what = activity.progress.get(&unit.start.key)?.to_string();
            let step = unit_step(&unit.start.unit);
            let host = unit.start.unit.host().to_owned();
            Some(EventView {
                at: now,
                mark: StatusMark::Start,
                step,
                host,
                what,
                more: Vec::new(),
                markdown: Vec::new(),
            })
        });
        Some(lines.collect())
    }
}
