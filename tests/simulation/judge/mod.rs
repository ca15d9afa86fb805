//! Judges a history by the rules of a run. It uses no code of the executor.

mod checks;
mod reference;

use std::collections::BTreeSet;
use std::fmt;

use crate::stage::history::History;
use crate::story::Story;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum Rule {
    /// On each host, steps take effect in their order, and only after the guards and gates before them have held.
    AsWritten = 1,
    /// A command starts at most once.
    AtMostOnce,
    /// A step touches only the hosts of its step, group and batch, and has the values of its own batch.
    OnlyThere,
    /// If the world stands still, a resumed run ends as the undisturbed one, and asks no more.
    InterruptionChangesNothing,
    /// After a gap, what the coming changes rest on is asked again.
    EvidenceHasItsMoment,
    /// The steps use the values that the question has shown.
    YesBindsWhatRuns,
    /// Exit 0 means that each step is done or rightly skipped.
    SuccessIsWhole,
    /// `always` runs for each batch that has begun, with the values of that batch.
    AlwaysRuns,
    /// An undo takes back the changes of this run, newest first, and nothing else.
    UndoTakesBack,
    /// No two runs change a host at once, and a run knows when another has overtaken it.
    RunsTakeTurns,
    /// The journal has what the hosts have done, and no secret.
    JournalTellsTheTruth,
    /// Each command that refloat prints as the next one can be typed.
    WayOnWorks,
}

/// A kind of violation. A story shrinks only as far as this stays the same.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Charge {
    pub rule: Rule,
    pub what: &'static str,
}

#[derive(Clone, Debug)]
pub struct Violation {
    pub charge: Charge,
    pub detail: String,
}

impl Rule {
    fn broken(self, what: &'static str, detail: impl fmt::Display) -> Violation {
        Violation { charge: Charge { rule: self, what }, detail: detail.to_string() }
    }
}

impl fmt::Display for Charge {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "rule {}: {}", self.rule as u8, self.what)
    }
}

/// What a story has put to the test.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Reached {
    pub constructs: BTreeSet<&'static str>,
    /// The rules that had a case to decide.
    pub rules: BTreeSet<Rule>,
}

pub fn judge(story: &Story, history: &History, most_walks: usize) -> Result<Reached, Violation> {
    let mut reached = Reached::default();
    checks::check_processes(history)?;
    let own = history.processes.iter().filter(|process| !process.is_colleague && !process.run.is_empty());
    for run in own.map(|process| &process.run).collect::<BTreeSet<_>>() {
        let Reached { constructs, rules } = reference::explain(story, history, run, most_walks)?;
        reached.constructs.extend(constructs);
        reached.rules.extend(rules);
    }
    checks::check_history(story, history, &mut reached)?;
    Ok(reached)
}
