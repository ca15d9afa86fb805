//! Plays the second act: the chores, what happens while a run is interrupted, and the person's return.

use std::collections::BTreeSet;
use std::fs;

use serde::Deserialize;

use super::Person;
use crate::files;
use crate::random::act::{Chore, How, Interruption, Move, Reaction};
use crate::random::outage::GeneratedOutage;
use crate::random::program::Halt;
use crate::random::record::{Ended, Entry, OfRun, Work};
use crate::random::ways::Way;
use refloat_base::exit::Exit;

/// The folder that gets the journal of a lost laptop.
pub(super) const LOST: &str = "lost-state";

/// Why the person stops what they are doing.
pub(super) enum Break {
    Halt(Halt),
    Interrupted(Box<Left>),
}

impl From<Halt> for Break {
    fn from(halt: Halt) -> Self {
        Self::Halt(halt)
    }
}

/// A run as its interruption has left it.
pub(super) struct Left {
    pub(super) interruption: Interruption,
    pub(super) work: Work,
    pub(super) ended: Ended,
}

/// The document of `refloat copies`.
#[derive(Default, Deserialize)]
struct Copies {
    services: Vec<Service>,
}

#[derive(Deserialize)]
struct Service {
    copies: Vec<OfRun>,
}

impl Person<'_> {
    pub(super) fn do_chore(&mut self, chore: Chore) -> Result<(), Break> {
        match (chore, &self.stage.random.restore) {
            (Chore::DeleteCopies, _) => self.delete_copies(),
            (Chore::RestoreBackup, None) => Ok(()),
            (Chore::RestoreBackup, Some(restore)) => {
                let chosen = self.chosen(restore);
                self.run(&self.command(&chosen), &Work::Restore(chosen), None).map(drop)
            }
        }
    }

    /// Lets the world move on, and then reacts to the interruption.
    pub(super) fn go_on(&mut self, outage: &GeneratedOutage, left: Left) -> Result<(), Break> {
        let Left { interruption, work, ended } = left;
        self.unfinished = ended.is_cut_short().then(|| ended.run.clone());
        (self.duties, self.tried_duties, self.has_restored) = (Vec::new(), Vec::new(), false);
        if interruption.how == How::LoseLaptop {
            fs::rename(self.stage.folder.join("state"), self.stage.folder.join(LOST)).map_err(Halt::from)?;
            self.begin(outage)?;
        }
        self.stage.let_time_pass()?;
        for one in &interruption.meanwhile {
            match one {
                Move::Hit(hit) => self.stage.hit(hit, Some(ended.step.clone()))?,
                Move::Repair => self.bring_back()?,
            }
            self.stage.let_time_pass()?;
        }
        let printed = Way::printed(&ended.next, &ended.run);
        match interruption.reaction {
            Reaction::Resume if printed.contains(&Way::Retry) => self.follow_ways(Way::Retry, &work),
            Reaction::Resume => self.follow_ways(Way::Resume, &work),
            Reaction::Undo => self.follow_ways(Way::Undo, &work),
            Reaction::TakeOver => Ok(()),
            Reaction::DeleteCopies => self.delete_copies(),
        }
    }

    /// Repairs the evident faults, and gives the hosts that return their routine treatment.
    fn bring_back(&mut self) -> Result<(), Halt> {
        let away = self.stage.hosts(|host| self.stage.known.in_force.is_off(host));
        self.stage.repair(|hit| hit.kind.is_evident())?;
        self.stage.look(self.stage.world.settle)?;
        self.unlock(away);
        Ok(())
    }

    /// Goes on with the unfinished run in this way, and then in those that refloat prints, each once.
    fn follow_ways(&mut self, first: Way, work: &Work) -> Result<(), Break> {
        let mut tried = Vec::new();
        let mut next = Some(first);
        while let Some((way, run)) = next.zip(self.unfinished.clone()) {
            let ended = self.run(&way.args(&run), if way == Way::Undo { &Work::Undo } else { work }, Some(&run))?;
            self.unfinished.take_if(|_| ended.is(Exit::Ok));
            tried.push(way);
            next = Way::printed(&ended.next, &run).into_iter().find(|way| !tried.contains(way));
        }
        Ok(())
    }

    /// Whether the person closes the refused duties of a run: it was never finished, the service works without it, and the
    /// diagnosis tells them to.
    pub(super) fn may_close(&self, run: &String) -> bool {
        let is_told = self.diagnosis.causes.iter().any(|cause| cause.message.contains("--close"));
        is_told && self.unfinished.as_ref() == Some(run) && self.stage.known.look.is_clear(self.stage.record)
    }

    /// Lists the kept copies, and deletes them all.
    fn delete_copies(&mut self) -> Result<(), Break> {
        let mut args = self.about_servers("copies")?;
        let began = self.stage.client.now();
        let ended = self.start(&args, false)?.wait()?;
        let document = files::read(&self.stage.folder.join(&ended.output)).map_err(Halt::from)?;
        // it prints none if it finds no server
        let Copies { services } = serde_json::from_str(&document).unwrap_or_default();
        let runs: BTreeSet<String> =
            services.into_iter().flat_map(|service| service.copies).map(|copy| copy.run).collect();
        args.extend(runs.iter().map(|run| format!("--delete={run}")));
        let is_due = !runs.is_empty();
        self.stage.note(began, Entry::Found(runs, ended));
        if is_due { self.run(&args, &Work::Deletion, None).map(drop) } else { Ok(()) }
    }
}
