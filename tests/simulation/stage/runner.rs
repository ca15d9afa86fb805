//! What refloat's runner keeps on a host: the lock, and a record of each unit. It follows `assets/runner.sh`.

use std::collections::{HashMap, HashSet};

use refloat_action::simulated::{SimulatedMachine, SimulatedService};
use refloat_transport::{ClaimCleanup, LockHolder, LockResult, LockTicket, WorkResult};

use crate::story::book::{Body, Book};

pub struct Runner {
    pub is_up: bool,
    pub boots: u32,
    /// The number of times that its connections have dropped.
    pub drops: u32,
    /// The services, which refloat's own scripts change.
    pub machine: SimulatedMachine,
    /// `RUN.SESSION`.
    lock: Option<String>,
    /// By run and key. A run has its folder from its lock on.
    records: HashMap<String, HashMap<String, Record>>,
    /// The runs that have ended, and keep files for an undo.
    backups: HashSet<String>,
}

#[derive(Clone)]
pub enum Record {
    /// It has not started, and never will.
    Fenced,
    /// The index of a command in the history, and its result if it succeeds.
    Started(usize, WorkResult),
    /// A script of refloat that the judge does not follow.
    Ended(WorkResult),
}

fn run_and_session(token: &str) -> (&str, u32) {
    let (run, session) = token.rsplit_once('.').expect("a token");
    (run, session.parse().expect("a number"))
}

impl Runner {
    pub fn new(book: &Book) -> Self {
        let mut machine = SimulatedMachine::default();
        for step in book.all_steps().into_iter().filter(|step| step.body == Body::Restart) {
            machine.serve(&step.id.to_string(), SimulatedService { running: true, enabled: true, masked: false });
        }
        Self { is_up: true, boots: 0, drops: 0, machine, lock: None, records: HashMap::new(), backups: HashSet::new() }
    }

    pub fn holder(&self) -> Option<&str> {
        self.lock.as_deref().map(|token| run_and_session(token).0)
    }

    pub fn is_locked_with(&self, token: &str) -> bool {
        self.lock.as_deref() == Some(token)
    }

    pub fn lock(&mut self, ticket: &LockTicket) -> LockResult {
        let (run, session) = run_and_session(&ticket.token);
        self.records_of(run);
        let result = match self.lock.as_deref().map(run_and_session) {
            None => LockResult::Taken,
            Some((holder, earlier)) if holder == run && earlier <= session => LockResult::Taken,
            Some((holder, _)) if ticket.over.as_deref() == Some(holder) => {
                LockResult::Over { run: holder.to_owned(), running: 0 }
            }
            Some((holder, _)) => {
                return LockResult::Held(LockHolder { run: holder.to_owned(), owner: "ops".to_owned(), since: None });
            }
        };
        self.lock = Some(ticket.token.clone());
        result
    }

    pub fn has_records(&self, run: &str) -> bool {
        self.records.contains_key(run)
    }

    /// Whether it has what a run has kept for an undo.
    pub fn has_backups(&self, run: &str) -> bool {
        self.has_records(run) || self.backups.contains(run)
    }

    pub fn record(&self, run: &str, key: &str) -> Option<Record> {
        self.records.get(run)?.get(key).cloned()
    }

    pub fn records_of(&mut self, run: &str) -> &mut HashMap<String, Record> {
        self.records.entry(run.to_owned()).or_default()
    }

    pub fn finish(&mut self, run: &str, cleanup: ClaimCleanup) {
        if cleanup != ClaimCleanup::Keep && self.holder() == Some(run) {
            self.lock = None;
        }
        match cleanup {
            ClaimCleanup::Keep | ClaimCleanup::Free => {}
            ClaimCleanup::Leave | ClaimCleanup::Hold | ClaimCleanup::Halt => {
                self.backups.extend(self.records.remove_entry(run).map(|(run, _)| run));
            }
            ClaimCleanup::Remove => {
                self.records.remove(run);
                self.backups.remove(run);
            }
        }
    }

    pub fn forget_everything(&mut self) {
        self.lock = None;
        self.records.clear();
        self.backups.clear();
    }
}
