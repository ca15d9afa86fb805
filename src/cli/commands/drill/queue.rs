//! Runs work that needs a lab from one queue, in several labs at once.
//!
//! A drill waits most of its time: for elections, for timeouts, for a slow start. So one lab for each core leaves the machine
//! idle, and no larger number suits all drills. By default a further lab starts whenever the machine has room for it.

use std::collections::VecDeque;
use std::num::NonZero;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::sync::mpsc;
use std::time::Duration;

/// The time between two looks at the machine.
const TICK: Duration = Duration::from_millis(100);
/// The number of looks whose average counts.
const WINDOW: usize = 30;
/// The number of looks after a start in which the new lab shows its load.
const SETTLING: usize = 10;

const LABS_PER_CORE: usize = 8;
/// More labs would exhaust what the kernel grants a user, such as instances of inotify.
const MOST_LABS: usize = 32;
/// This keeps the cores busy, and a thread's wait for one far below the timeout of an election.
const RUNNABLE_PER_CORE: f64 = 2.0;
/// The disks of a lab are in memory too.
const MEMORY_FOR_A_LAB: u64 = 2 << 30;

/// How many labs may be up at once.
#[derive(Clone, Copy, Debug)]
pub struct LabLimits {
    /// So many start however busy the machine is.
    least: usize,
    most: usize,
    cores: u16,
}

impl LabLimits {
    pub fn exactly(labs: usize) -> Self {
        Self { least: labs, most: labs, cores: 1 }
    }

    /// As many as this machine has room for.
    pub fn by_load() -> Self {
        let cores = std::thread::available_parallelism().map_or(1, NonZero::get);
        Self::for_cores(cores.try_into().unwrap_or(u16::MAX))
    }

    fn for_cores(cores: u16) -> Self {
        Self { least: 2, most: MOST_LABS.min(LABS_PER_CORE * usize::from(cores)), cores }
    }

    pub fn allows_several(self) -> bool {
        self.most > 1
    }

    /// Whether a further lab may start. `load` is `None` while it is unknown.
    fn admits(self, running: usize, load: Option<MachineLoad>) -> bool {
        let has_room = |load: MachineLoad| {
            load.runnable < RUNNABLE_PER_CORE * f64::from(self.cores) && load.free_memory >= MEMORY_FOR_A_LAB
        };
        running < self.least || (running < self.most && load.is_some_and(has_room))
    }
}

#[derive(Clone, Copy, Debug)]
struct MachineLoad {
    /// The average number of threads that have or want a core.
    runnable: f64,
    /// In bytes.
    free_memory: u64,
}

/// Averages the load over seconds. The kernel's own averages take a minute to follow.
#[derive(Default)]
struct LoadMeter {
    runnable: VecDeque<f64>,
    looks_since_start: usize,
}

impl LoadMeter {
    fn look(&mut self) {
        self.looks_since_start += 1;
        self.runnable.extend(std::fs::read_to_string("/proc/loadavg").ok().and_then(|text| other_runnable(&text)));
        if self.runnable.len() > WINDOW {
            self.runnable.pop_front();
        }
    }

    fn load(&self) -> Option<MachineLoad> {
        if self.looks_since_start < SETTLING || self.runnable.is_empty() {
            return None;
        }
        let looks = f64::from(u32::try_from(self.runnable.len()).ok()?);
        let free_memory = free_memory(&std::fs::read_to_string("/proc/meminfo").ok()?)?;
        Some(MachineLoad { runnable: self.runnable.iter().sum::<f64>() / looks, free_memory })
    }
}

/// The runnable threads in `/proc/loadavg`, without the one that reads it.
fn other_runnable(loadavg: &str) -> Option<f64> {
    let (runnable, _all) = loadavg.split_whitespace().nth(3)?.split_once('/')?;
    Some(runnable.parse::<f64>().ok()? - 1.0)
}

fn free_memory(meminfo: &str) -> Option<u64> {
    let line = meminfo.lines().find_map(|line| line.strip_prefix("MemAvailable:"))?;
    Some(line.split_whitespace().next()?.parse::<u64>().ok()? * 1024)
}

/// What the caller of a queue hears, on its own thread.
pub enum QueueEvent<R> {
    /// A piece of work has ended with this result.
    Ended(R),
    /// A moment has passed with so many labs.
    Tick { running: usize },
}

/// Starts the work on each item in turn, each on a thread of its own. After a cancel it only waits for what has begun.
pub fn run<T: Send, R: Send>(
    items: Vec<T>,
    limits: LabLimits,
    is_cancelled: &dyn Fn() -> bool,
    work: &(dyn Fn(T) -> R + Sync),
    hear: &mut dyn FnMut(QueueEvent<R>),
) {
    let mut waiting = items.into_iter();
    let mut meter = LoadMeter::default();
    let mut running = 0;
    let (sender, ended) = mpsc::channel();
    std::thread::scope(|scope| {
        loop {
            while !is_cancelled()
                && limits.admits(running, meter.load())
                && let Some(item) = waiting.next()
            {
                let sender = sender.clone();
                scope.spawn(move || sender.send(catch_unwind(AssertUnwindSafe(|| work(item)))).is_ok());
                running += 1;
                meter.looks_since_start = 0;
            }
            if running == 0 {
                return;
            }
            if let Ok(result) = ended.recv_timeout(TICK) {
                running -= 1;
                hear(QueueEvent::Ended(result.unwrap_or_else(|panic| resume_unwind(panic))));
            } else {
                meter.look();
                hear(QueueEvent::Tick { running });
            }
        }
    });
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;

    use super::*;

    #[test]
    fn a_further_lab_needs_room() {
        let load = |runnable, gib: u64| Some(MachineLoad { runnable, free_memory: gib << 30 });
        for (limits, running, load, admitted) in [
            (LabLimits::for_cores(2), 1, load(50.0, 0), true),
            (LabLimits::for_cores(2), 2, None, false),
            (LabLimits::for_cores(2), 15, load(2.0, 8), true),
            (LabLimits::for_cores(2), 16, load(0.0, 8), false),
            (LabLimits::for_cores(2), 2, load(5.0, 8), false),
            (LabLimits::for_cores(2), 2, load(0.0, 1), false),
            (LabLimits::for_cores(64), 31, load(3.0, 8), true),
            (LabLimits::for_cores(64), 32, load(3.0, 8), false),
            (LabLimits::exactly(6), 5, load(50.0, 0), true),
            (LabLimits::exactly(1), 1, load(0.0, 8), false),
        ] {
            assert_eq!(limits.admits(running, load), admitted, "{limits:?} {running} {load:?}");
        }
    }

    #[test]
    fn the_load_is_read_from_the_kernels_files() {
        assert_eq!(other_runnable("2.80 2.40 1.31 4/212 18958\n"), Some(3.0));
        assert_eq!(free_memory("MemFree:  1 kB\nMemAvailable:   2048 kB\n"), Some(2 << 20));
    }

    #[test]
    fn nothing_starts_after_a_cancel() {
        let last = Cell::new(0);
        let mut hear = |event| {
            if let QueueEvent::Ended(number) = event {
                last.set(number);
            }
        };
        run(vec![1, 2, 3], LabLimits::exactly(1), &|| last.get() == 2, &|number| number, &mut hear);
        assert_eq!(last.get(), 2);
    }
}
