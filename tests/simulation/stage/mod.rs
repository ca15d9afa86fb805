//! Plays a story: the real executor and journal, on simulated hosts and in simulated time.

mod accidents;
pub mod commands;
pub mod history;
mod link;
pub mod person;
mod process;
mod runner;
pub mod world;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use refloat_base::clock::{Clock, Timestamp};
use refloat_base::sync::Mutex;
use refloat_journal::MemoryStore;
use tokio::sync::Notify;
use tokio::time::Instant;

use crate::story::Story;
use crate::story::book::Host;
use accidents::Accidents;
use history::{Happening, History, Moment};
use process::{Project, Signals};
use runner::Runner;
use world::World;

/// 2026-01-01, 03:00 UTC.
const BEGIN: Timestamp = Timestamp(1_767_236_400_000);

/// Returns what has happened, or why refloat does not accept the runbook.
pub fn play(story: &Story) -> Result<History, String> {
    let project = Project::write(story)?;
    let runtime = tokio::runtime::Builder::new_current_thread().enable_time().start_paused(true).build();
    Ok(runtime.expect("a runtime").block_on(async {
        let stage = Arc::new(Stage::new(story, project));
        person::see_through(&stage).await;
        let history = std::mem::take(&mut stage.state.lock().history);
        History { files: stage.project.journal_files(), ..history }
    }))
}

/// All that the processes of a story share.
struct Stage {
    story: Story,
    project: Project,
    store: MemoryStore,
    began: Instant,
    state: Mutex<State>,
    /// Wakes those who wait for a host.
    host_changed: Notify,
}

struct State {
    began: Instant,
    world: World,
    history: History,
    runners: BTreeMap<Host, Runner>,
    accidents: Accidents,
    /// The number of decisions that the person has taken.
    decided: usize,
    /// The processes that run now, by their index in the history.
    alive: BTreeMap<usize, Signals>,
}

impl Stage {
    fn new(story: &Story, project: Project) -> Self {
        let began = Instant::now();
        let state = State {
            began,
            world: World::at_start(&story.start),
            history: History::default(),
            runners: (0..=Story::MOST_WEBS).map(|number| (Host(number), Runner::new(&story.book))).collect(),
            accidents: Accidents::new(&story.accidents),
            decided: 0,
            alive: BTreeMap::new(),
        };
        let store = MemoryStore::default();
        Self { story: story.clone(), project, store, began, state: Mutex::new(state), host_changed: Notify::new() }
    }
}

impl State {
    fn note(&mut self, text: String) -> Moment {
        self.history.moments.push(Happening { time: self.began.elapsed(), text, world: self.world.clone() });
        self.now()
    }

    fn now(&self) -> Moment {
        self.history.moments.len() - 1
    }

    fn runner(&mut self, host: Host) -> &mut Runner {
        self.runners.get_mut(&host).expect("a host of the story")
    }
}

impl Clock for Stage {
    fn now(&self) -> Timestamp {
        Timestamp(BEGIN.0 + i64::try_from(self.elapsed().as_millis()).expect("a short story"))
    }

    fn elapsed(&self) -> Duration {
        self.began.elapsed()
    }

    /// Nothing that a guard reads changes by itself, so a long wait needs few questions.
    fn interval(&self, every: Duration, waited: Duration) -> Duration {
        every.max(waited)
    }
}
