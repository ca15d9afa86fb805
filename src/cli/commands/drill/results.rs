//! Shows each drill of a queue when it ends, and all of them at the end.

use std::collections::BTreeMap;
use std::time::Duration;

use super::runner::{DrillRunner, EndedDrill};
use super::tally::DrillTally;
use super::{Selected, history, progress};
use crate::args::OutputFormat;
use crate::commands::lab;
use crate::ui::print;
use refloat_base::exit::Exit;
use refloat_lab::LabError;
use refloat_lab::drill::DrillOutcome;
use refloat_report::escape;

pub struct DrillResults<'a> {
    runner: &'a DrillRunner<'a>,
    wanted: usize,
    /// By their place in the order of the files.
    outcomes: BTreeMap<usize, DrillOutcome>,
    tally: DrillTally,
    exit: Exit,
    has_announced_cancel: bool,
}

impl<'a> DrillResults<'a> {
    pub fn new(runner: &'a DrillRunner<'a>, wanted: usize) -> Self {
        let tally = DrillTally::new(wanted);
        Self { runner, wanted, outcomes: BTreeMap::new(), tally, exit: Exit::Ok, has_announced_cancel: false }
    }

    pub fn add(&mut self, number: usize, selected: &Selected, ended: Option<Result<EndedDrill, LabError>>) {
        self.tally.clear();
        match ended {
            Some(Ok(ended)) => {
                self.show(selected, &ended);
                let outcome = ended.outcome;
                if !outcome.interrupted {
                    self.tally.add(selected.name(), outcome.as_expected);
                }
                if !outcome.as_expected && self.exit == Exit::Ok {
                    self.exit = Exit::Failed;
                }
                self.outcomes.insert(number, outcome);
            }
            Some(Err(error)) => {
                if self.wanted > 1 {
                    errln!("{}: its lab did not start", escape(&selected.name()));
                }
                self.tally.add(selected.name(), false);
                self.exit = lab::failed(&error);
            }
            None => {}
        }
    }

    fn show(&self, selected: &Selected, ended: &EndedDrill) {
        let runner = self.runner;
        if runner.is_parallel && !ended.outcome.interrupted {
            progress::begin(runner.quiet(), &selected.drill, &selected.case, (self.tally.done() + 1, self.wanted));
            if let Some((_, seconds)) = ended.outcome.phases.first() {
                progress::lab_is_up(runner.quiet(), &selected.case, Duration::from_secs_f64(*seconds));
            }
            out!("{}", ended.stdout);
            print::tell(&ended.stderr);
        }
        if let Some((dir, lab)) = &ended.kept {
            progress::kept(runner.common, dir, lab, &selected.file, &selected.case.name);
        }
        progress::finish(runner.common, &ended.outcome, ended.times.as_ref());
    }

    /// Shows the progress of drills that show none of their own.
    pub fn tick(&mut self, running: usize) {
        if !self.runner.is_parallel {
            return;
        }
        if self.runner.interrupt.is_set() && !self.has_announced_cancel {
            self.has_announced_cancel = true;
            self.tally.clear();
            errln!("Cancelling the drills and removing their labs.");
        }
        if self.runner.common.output == OutputFormat::Text {
            self.tally.tick(running);
        }
    }

    pub fn finish(mut self, selected: &[Selected]) -> Exit {
        let runner = self.runner;
        if runner.common.output == OutputFormat::Json {
            let outcomes: Vec<DrillOutcome> = self.outcomes.into_values().collect();
            // the form of the document must not depend on what has passed before
            let is_single = self.wanted == 1 && !runner.args.skip_passed;
            print::json(&progress::document(&outcomes, self.wanted, is_single));
        } else if self.wanted == 0 && runner.args.skip_passed {
            outln!("All of these drills have passed already.");
        } else if self.wanted > 1 && runner.args.lab.is_none() {
            history::print(&runner.location, selected.iter().map(|one| (&*one.drill, &one.case)));
            if runner.is_parallel {
                self.tally.print_summary();
            }
        }
        if runner.interrupt.is_set() { Exit::Cancelled } else { self.exit }
    }
}
