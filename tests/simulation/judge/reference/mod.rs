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

use std::cmp::Reverse;
use std::collections::{BTreeMap, HashSet};
use std::rc::Rc;

use super::{Reached, Violation};
use crate::stage::history::History;
use crate::story::Story;
use guess::Guesses;
use memory::Memory;
use walk::Walk;

/// How much a walk has explained: the processes before its own, then the commands and questions of that.
type Progress = (usize, Reverse<usize>);

/// A walk to try.
struct Candidate {
    /// The number of the run's processes before its own.
    position: usize,
    memory: Rc<Memory>,
    guesses: Guesses,
    /// The most that the walks which led to it have explained.
    best: Progress,
    /// The number of guesses that were changed since, in vain.
    detours: usize,
}

impl Candidate {
    fn first(position: usize, memory: Memory) -> Self {
        let best = (position, Reverse(usize::MAX));
        Self { position, memory: Rc::new(memory), guesses: Guesses::default(), best, detours: 0 }
    }
}

/// The walks to try, the most promising first.
#[derive(Default)]
struct Queue {
    open: BTreeMap<(usize, Reverse<Progress>, Reverse<usize>), Candidate>,
    added: usize,
}

impl Queue {
    fn add(&mut self, candidate: Candidate) {
        self.added += 1;
        self.open.insert((candidate.detours, Reverse(candidate.best), Reverse(self.added)), candidate);
    }
}

/// What `most_walks` cannot explain counts against refloat.
pub fn explain(story: &Story, history: &History, run: &str, most_walks: usize) -> Result<Reached, Violation> {
    // a run that starts over is a new one from there on; `checks` sees to it that nothing was changed before
    let start = history.started_over(run);
    let counts = |index: &usize| history.processes[*index].run == run && Some(history.processes[*index].ended) > start;
    let processes: Vec<usize> = (0..history.processes.len()).filter(counts).collect();
    let mut queue = Queue::default();
    queue.add(Candidate::first(0, Memory::default()));
    let mut seen = HashSet::new();
    let mut furthest: Option<(Progress, Violation)> = None;
    for _ in 0..most_walks {
        let Some((_, Candidate { position, memory, mut guesses, best, detours })) = queue.open.pop_first() else {
            break;
        };
        let Some(&process) = processes.get(position) else { return Ok(memory.reached.clone()) };
        let mut walk = Walk::new(story, history, process, Memory::clone(&memory), &mut guesses);
        let ended = walk.whole_process();
        let progress = (position, Reverse(walk.commands.len() + walk.questions.len()));
        match ended {
            Ok(()) if seen.insert((position, walk.memory.without_reached())) => {
                queue.add(Candidate::first(position + 1, walk.memory));
            }
            Err(violation) if furthest.as_ref().is_none_or(|(best, _)| progress > *best) => {
                furthest = Some((progress, violation));
            }
            _ => {}
        }
        let detours = if progress > best { 1 } else { detours + 1 };
        for guesses in guesses.variations() {
            queue.add(Candidate { position, memory: Rc::clone(&memory), guesses, best: best.max(progress), detours });
        }
    }
    Err(furthest.expect("a failed walk").1)
}
