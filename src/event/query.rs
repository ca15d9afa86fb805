//! Read-only queries on the state of a run.

use indexmap::IndexMap;

use super::approval::Vote;
use super::note::InheritedPause;
use super::outcome::StepOutcome;
use super::question::RecordedQuestion;
use super::records::{Duty, HostStatus, LeftHost, MatchedLine, RecoveryRecord};
use super::run::{RunEnd, RunHeader, RunMode, RunTakeover};
use super::state::RunState;
use super::step::{StepOpening, StepState, UnitState};
use super::unit::{Unit, UnitPhase};
use refloat_base::clock::Timestamp;
use refloat_base::ids::{RunId, UnitKey};
use refloat_base::secret::{Redacted, RedactedJson, masked_lines};

impl RunState {
    pub fn header(&self) -> &RunHeader {
        &self.header
    }

    pub fn opened(&self) -> Timestamp {
        self.opened
    }

    /// The number of the last event.
    pub fn last_seq(&self) -> u64 {
        self.last_seq
    }

    pub fn last_at(&self) -> Timestamp {
        self.last_at
    }

    /// The processes that took the run over, in order.
    pub fn sessions(&self) -> &[(Timestamp, RunTakeover)] {
        &self.sessions
    }

    /// Whether the last of them came for the duties.
    pub fn is_in_duty(&self) -> bool {
        self.sessions.last().is_some_and(|(_, session)| session.verb == RunTakeover::DUTY)
    }

    /// The steps, in the order in which they were first opened.
    pub fn steps(&self) -> impl DoubleEndedIterator<Item = &StepState> {
        self.steps.values()
    }

    pub fn step(&self, step: &str, phase: UnitPhase) -> Option<&StepState> {
        self.steps.get(&(step.to_owned(), phase))
    }

    /// The units that were started, in order.
    pub fn units(&self) -> impl Iterator<Item = &UnitState> {
        self.units.values()
    }

    pub fn unit(&self, key: &UnitKey) -> Option<&UnitState> {
        self.units.get(key)
    }

    /// The number of units that were started before this one.
    pub fn place_of(&self, key: &UnitKey) -> Option<usize> {
        self.units.get_index_of(key)
    }

    /// The units that were started and have no outcome: they may have run.
    pub fn open_units(&self) -> impl Iterator<Item = &UnitState> {
        self.open.iter().map(|&place| &self.units[place])
    }

    pub fn hosts(&self) -> &IndexMap<String, HostStatus> {
        &self.hosts
    }

    /// The hosts that any process of the run could not reach.
    pub fn ever_unreachable(&self) -> impl Iterator<Item = &str> {
        self.ever_unreachable.iter().map(String::as_str)
    }

    /// The targets that were picked: their hosts and why.
    pub fn targets(&self) -> &IndexMap<String, (Vec<String>, Redacted)> {
        &self.targets
    }

    /// The questions, answered and open.
    pub fn questions(&self) -> &[RecordedQuestion] {
        &self.questions
    }

    /// Whether a step has asked a question, in any session.
    pub fn has_asked(&self, step: &str) -> bool {
        self.askers.contains(step)
    }

    /// Whether a question is in a loop that goes on, so that it may be asked again.
    pub fn asks_in_rounds(&self, asked: &RecordedQuestion) -> bool {
        let is_in_loop = |step: &&StepState| step.openings.iter().any(|opening| !opening.pass.is_empty());
        let step = |path: &str| self.step(path, UnitPhase::Apply);
        // the loop itself is the innermost group that is in none
        let mut around = asked.step.rmatch_indices('/').filter_map(|(end, _)| step(&asked.step[..end]));
        step(&asked.step).as_ref().is_some_and(is_in_loop)
            && around.find(|group| !is_in_loop(group)).is_some_and(|group| group.stage.is_open())
    }

    /// The number of the last question. A question repeated after a resume may differ, so it gets a new number.
    pub fn asked(&self) -> usize {
        self.asked
    }

    /// The votes of approvers, in order.
    pub fn votes(&self) -> &[(Timestamp, Vote)] {
        &self.votes
    }

    /// The duties, open and closed.
    pub fn duties(&self) -> &[Duty] {
        &self.duties
    }

    /// The same without the pauses and lifts of hooks.
    pub fn own_duties(&self) -> impl Iterator<Item = &Duty> {
        self.duties.iter().filter(|duty| !refloat_base::hooks::is_hook(&duty.step))
    }

    pub fn open_duties(&self) -> impl Iterator<Item = &Duty> {
        self.duties.iter().filter(|duty| duty.end.is_none())
    }

    /// The open duties that count now. The others count again once a resume changes a host.
    pub fn owed_duties(&self) -> impl Iterator<Item = &Duty> {
        let may_owe = self.may_owe();
        let owes_work = self.owes_work();
        self.open_duties().filter(move |duty| owes_work || may_owe && refloat_base::hooks::is_hook(&duty.step))
    }

    /// Whether its duties count, besides those of hooks: it has finished, or has changed something.
    pub fn owes_work(&self) -> bool {
        let has_finished = self.recovery.is_some() || self.early_end.is_some() && !self.was_undone();
        self.may_owe() && (has_finished || self.leaves_changes())
    }

    fn may_owe(&self) -> bool {
        self.closed().is_none_or(|(_, closed)| closed.verdict.may_owe())
    }

    /// Whether a change of the recovery may be in effect. An unknown outcome counts, and so does work by hand.
    pub fn leaves_changes(&self) -> bool {
        let by_hand = |step: &StepState| {
            let is_skipped = |opening: &StepOpening| matches!(opening.outcome, Some(StepOutcome::Skipped { .. }));
            let is_due = self.has_asked(&step.step) && !step.openings.iter().all(is_skipped);
            step.action == "manual" && !refloat_base::hooks::is_hook(&step.step) && is_due
        };
        !self.wholly_undone && (self.possible_changes().next().is_some() || self.steps().any(by_hand))
    }

    /// The units of the recovery that may have changed a host, and were not undone.
    pub fn possible_changes(&self) -> impl Iterator<Item = &UnitState> {
        self.units().filter(|unit| {
            let of = &unit.start.unit;
            let reads = || self.step(&of.step, of.phase).is_some_and(|step| step.gathers() || step.action == "inspect");
            of.phase == UnitPhase::Apply && unit.is_change() && !reads() && !self.is_undone(of)
        })
    }

    /// Its output `keep_away`: how to keep the lost hosts away. It ends with the last of its duties.
    pub fn keep_away(&self) -> Option<String> {
        let is_due = self.own_duties().next().is_none() || self.own_duties().any(|duty| duty.end.is_none());
        let text = self.closed()?.1.outputs.as_value().get(RunEnd::KEEP_AWAY)?.as_str()?;
        (is_due && self.header().mode == RunMode::Run && !text.is_empty()).then(|| masked_lines(text))
    }

    /// The hosts that failed and were left behind, in order, without those that were retried since.
    pub fn left(&self) -> &[LeftHost] {
        &self.left
    }

    /// The matched lines of watched logs, in order.
    pub fn matched(&self) -> &[MatchedLine] {
        &self.matched
    }

    /// The log cursor for a step's watch, in a pass, on a host. It was recorded when the step named by `since` began, which may
    /// be outside or inside a loop around the watch.
    pub fn noted_log(&self, step: &str, pass: &[u32], host: &str) -> Option<&RedactedJson> {
        let near = |other: &[u32]| other.starts_with(pass) || pass.starts_with(other);
        let here = || self.noted.iter().rfind(|((of, at, on), _)| of == step && on == host && near(at));
        self.noted.get(&(step.to_owned(), pass.to_vec(), host.to_owned())).or_else(|| Some(here()?.1))
    }

    /// The last attempt of a unit. `first` is the unit in any of its attempts.
    pub fn last_attempt(&self, first: &Unit) -> Option<&UnitState> {
        let attempts = (1..).map(|attempt| Unit { attempt, ..first.clone() });
        attempts.map_while(|unit| self.unit(&unit.key())).last()
    }

    /// The steps and hosts that are past a point of no return, with the guards' observations.
    pub fn no_return(&self) -> &IndexMap<(String, String), Option<Redacted>> {
        &self.no_return
    }

    /// Whether a host was silent when the run took its locks.
    pub fn missed_lock(&self, host: &str) -> bool {
        self.not_locked.contains(host)
    }

    /// Whether a host has deleted what it kept for an undo.
    pub fn has_discarded(&self, host: &str) -> bool {
        self.discarded.contains(host)
    }

    /// The folders that are set aside for an undo: the host, the path, and the present place of each.
    pub fn set_aside(&self) -> Vec<[&str; 3]> {
        let kept = self.standing().filter_map(|unit| {
            self.step(&unit.start.unit.step, UnitPhase::Apply).filter(|step| step.action == "directory")?;
            let output = |name: &str| unit.end.as_ref()?.outputs.as_value().get(name)?.as_str();
            Some([unit.start.unit.on.as_deref().unwrap_or(unit.start.unit.host()), output("path")?, output("aside")?])
        });
        kept.filter(|[host, ..]| !self.has_discarded(host)).collect()
    }

    /// Whether it has taken over hosts of another run.
    pub fn has_taken_over(&self, run: &RunId) -> bool {
        self.over.contains(run.as_str())
    }

    /// The pauses that it has inherited, each with the run that began it.
    pub fn inherited_pauses(&self) -> &[(String, InheritedPause)] {
        &self.inherited
    }

    /// The time and result of the run's end. None: it is still running, or was cut off.
    pub fn closed(&self) -> Option<(Timestamp, &RunEnd)> {
        self.closed.as_ref().map(|(at, closed)| (*at, closed))
    }

    /// The good end that the run has had, unless it was undone since.
    pub fn recovery(&self) -> Option<&RecoveryRecord> {
        self.recovery.as_deref()
    }

    /// The same, if a duty has changed a host and the run's proof has not held since.
    pub fn unproved(&self) -> Option<&RecoveryRecord> {
        self.recovery().filter(|recovery| !recovery.is_proved)
    }

    /// The units that were started since the run last ended: hosts keep their records until it ends again.
    pub fn unsettled_units(&self) -> impl Iterator<Item = &UnitState> {
        self.units().skip(self.settled)
    }
}
