//! Counts the drills of a queue, and shows how far it has come.

use std::io::IsTerminal as _;
use std::time::Duration;

use refloat_base::clock::{Clock as _, SystemClock};
use refloat_report::escape;

use super::progress;

/// The time between two lines of progress where none can replace another, as in a log.
const LOG_EVERY: Duration = Duration::from_mins(1);

/// The drills of a queue so far.
#[derive(Default)]
pub struct DrillTally {
    wanted: usize,
    passed: usize,
    /// The names of those that were not as expected, or could not start.
    failed: Vec<String>,
    clock: SystemClock,
    logged_at: Duration,
    /// The line of progress that is on the terminal.
    shown: String,
    ticks: u32,
    /// The sum of the labs that were up at each tick.
    lab_ticks: u32,
    most_labs: usize,
}

impl DrillTally {
    pub fn new(wanted: usize) -> Self {
        Self { wanted, ..Self::default() }
    }

    pub fn done(&self) -> usize {
        self.passed + self.failed.len()
    }

    pub fn add(&mut self, name: String, has_passed: bool) {
        if has_passed {
            self.passed += 1;
        } else {
            self.failed.push(name);
        }
    }

    /// Counts the labs that are up, and shows the progress.
    pub fn tick(&mut self, labs: usize) {
        self.ticks += 1;
        self.lab_ticks = self.lab_ticks.saturating_add(labs.try_into().unwrap_or(u32::MAX));
        self.most_labs = self.most_labs.max(labs);
        let elapsed = self.clock.elapsed();
        let line = format!(
            "[{}] {} of {} done, {} failed, {labs} running",
            minutes(elapsed),
            self.done(),
            self.wanted,
            self.failed.len()
        );
        if !std::io::stdout().is_terminal() {
            if elapsed >= self.logged_at + LOG_EVERY {
                self.logged_at = elapsed;
                outln!("{line}");
            }
        } else if line != self.shown {
            progress::step(false, &line);
            self.shown = line;
        }
    }

    /// Makes room for other output.
    pub fn clear(&mut self) {
        progress::clear(self.shown.is_empty());
        self.shown.clear();
    }

    pub fn print_summary(&mut self) {
        self.clear();
        let labs = f64::from(self.lab_ticks) / f64::from(self.ticks.max(1));
        sayln!(
            "\n{} of {} drills were as expected, in {}. Labs at once: {labs:.1} on average, {} at most.",
            self.passed,
            self.wanted,
            minutes(self.clock.elapsed()),
            self.most_labs
        );
        for name in &self.failed {
            sayln!("  failed: {}", escape(name));
        }
        if self.passed < self.wanted {
            sayln!("To run only the others, add --skip-passed.");
        }
    }
}

fn minutes(time: Duration) -> String {
    format!("{}m {:02}s", time.as_secs() / 60, time.as_secs() % 60)
}
