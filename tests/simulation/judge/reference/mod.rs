//! The reference interpreter. It walks the runbook once for each process of a run, and expects each command and question in the
//! history: with its values, in its order, and nothing else.
//!
//! The hosts do not show everything. A killed process may or may not have recorded its last reading, and a failure may reach a
//! parallel branch before or after its next step. There the walk makes a *guess*. A run keeps the rules if any guesses explain it.

mod change;
mod evidence;
mod gate;
mod group;
mod guess;
mod memory;
mod place;
mod read;
mod steps;
mod undo;
mod walk;

use std::collections::HashSet;

use super::{Reached, Violation};
use crate::stage::history::History;
use crate::story::Story;
use guess::Guesses;
use memory::Memory;
use walk::Walk;

/// What so many walks cannot explain counts against refloat.
const MOST_WALKS: usize = 5_000;

pub fn explain(story: &Story, history: &History, run: &str) -> Result<Reached, Violation> {
    // a run that starts over is a new one from there on; `checks` sees to it that nothing was changed before
    let start = history.started_over(run);
    let counts = |index: &usize| history.processes[*index].run == run && Some(history.processes[*index].ended) > start;
    let processes = (0..history.processes.len()).filter(counts).collect();
    let mut search = Search { story, history, processes, tried: HashSet::new(), walks: 0, furthest: None };
    match search.explain_from(0, &Memory::default()) {
        Some(memory) => Ok(memory.reached),
        None => Err(search.furthest.expect("a failed walk").1),
    }
}

struct Search<'a> {
    story: &'a Story,
    history: &'a History,
    /// Those of the run, by their index in the history.
    processes: Vec<usize>,
    /// The memories with which each process was walked.
    tried: HashSet<(usize, Memory)>,
    walks: usize,
    /// The violation of the walk that explained most: its process, and the moment up to which it has explained that.
    furthest: Option<((usize, usize), Violation)>,
}

impl Search<'_> {
    fn explain_from(&mut self, position: usize, memory: &Memory) -> Option<Memory> {
        let Some(&process) = self.processes.get(position) else { return Some(memory.clone()) };
        if !self.tried.insert((position, memory.clone())) {
            return None;
        }
        let mut guesses = Guesses::default();
        while self.walks < MOST_WALKS {
            self.walks += 1;
            let mut walk = Walk::new(self.story, self.history, process, memory.clone(), &mut guesses);
            let ended = walk.whole_process();
            let progress = (position, walk.first_unexplained());
            let after = walk.memory;
            match ended {
                Ok(()) if let Some(last) = self.explain_from(position + 1, &after) => return Some(last),
                Err(violation) if self.furthest.as_ref().is_none_or(|(best, _)| progress > *best) => {
                    self.furthest = Some((progress, violation));
                }
                _ => {}
            }
            if !guesses.try_next() {
                break;
            }
        }
        None
    }
}
