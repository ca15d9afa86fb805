//! The state of a run: the fold over its events, and the only legal transitions.
//!
//! | event | legal when |
//! |---|---|
//! | `run_opened` | first, and only first |
//! | `run_resumed` | always after it, also after `run_closed`; steps that were open become interrupted |
//! | `noted` by a person, without a step | always |
//! | anything else | the run is not closed |
//! | `step_opened` | the step is not open in this phase |
//! | `units_started` | mode `run`; step open in that phase; key right and new; the previous attempt ended |
//! | `log_noted` | the run is not closed |
//! | `cursor_taken`, `unit_output`, `unit_ended`, `unit_marked` | the unit is started, and not ended or ended `unknown` |
//! | `unit_foreseen` | mode `check`; the step is open, or it is planned and the forecast is an obstacle |
//! | `asked` | the step was opened, no question of it is open |
//! | `answered` | a question of the step is open |
//! | `approval_asked`, `voted` | the step was opened |
//! | `guard_judged`, `log_matched`, `no_return`, `host_left`, `noted` with a step | the step was opened |
//! | `duty_opened` | the step was opened, the duty is not open |
//! | `duty_closed` | the duty is open |
//! | `step_closed` | the step is open, no unit of it in this phase is without an outcome |
//! | `run_closed` | no unit is without an outcome, unless the verdict is `detached` or `bug` |
//!
//! Sequence numbers run from 1 without a gap. A refused event leaves the state as it was.

use std::collections::{BTreeSet, HashMap};

use indexmap::{IndexMap, IndexSet};

use super::approval::Vote;
use super::end::{EarlyEnd, LingeringSymptom};
use super::findings::{SymptomHosts, UncheckedStep};
use super::illegal::IllegalEvent;
use super::kind::{Event, EventKind, GuardVerdict};
use super::note::{InheritedPause, NoteCode};
use super::outcome::{Forecast, Outcome, StepOutcome};
use super::question::RecordedQuestion;
use super::records::{Duty, DutyEnd, ForeseenUnit, HostStatus, LeftHost, MatchedLine, RecoveryRecord};
use super::run::{RunEnd, RunHeader, RunMode, RunTakeover, Verdict};
use super::step::{StepOpening, StepStage, StepState, UnitEnd, UnitOutput, UnitState};
use super::unit::{Unit, UnitPhase, UnitStart};
use refloat_base::clock::Timestamp;
use refloat_base::hooks::is_hook;
use refloat_base::ids::UnitKey;
use refloat_base::secret::{Redacted, RedactedJson};

/// The state of a run, folded from its events by [`RunState::open`] or [`RunState::fold`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RunState {
    pub(super) header: RunHeader,
    pub(super) opened: Timestamp,
    pub(super) last_seq: u64,
    pub(super) last_at: Timestamp,
    pub(super) sessions: Vec<(Timestamp, RunTakeover)>,
    pub(super) steps: IndexMap<(String, UnitPhase), StepState>,
    pub(super) units: IndexMap<UnitKey, UnitState>,
    /// The indices of the units without an outcome.
    pub(super) open: BTreeSet<usize>,
    /// The indices of undo units, by the first attempt of the unit that they undo.
    pub(super) undos: HashMap<Unit, Vec<usize>>,
    pub(super) forecasts: Vec<ForeseenUnit>,
    /// The hosts of each `symptom` step of a dry run, once for each batch.
    pub(super) symptoms: Vec<(String, SymptomHosts)>,
    /// The steps that a dry run could not look at, and the number of its changing steps.
    pub(super) unchecked: (Vec<UncheckedStep>, usize),
    pub(super) hosts: IndexMap<String, HostStatus>,
    /// The hosts that any process of the run could not reach.
    pub(super) ever_unreachable: IndexSet<String>,
    pub(super) targets: IndexMap<String, (Vec<String>, Redacted)>,
    pub(super) questions: Vec<RecordedQuestion>,
    /// The steps that have asked, also if no answer came.
    pub(super) askers: BTreeSet<String>,
    pub(super) asked: usize,
    pub(super) votes: Vec<(Timestamp, Vote)>,
    pub(super) duties: Vec<Duty>,
    /// The indices of the open duties, by step and host.
    owed: HashMap<(String, String), usize>,
    pub(super) left: Vec<LeftHost>,
    /// The guards' observations by step and host; `None` if a log line marked the point.
    pub(super) no_return: IndexMap<(String, String), Option<Redacted>>,
    pub(super) matched: Vec<MatchedLine>,
    /// By the step of the watch, the pass and the host.
    pub(super) noted: IndexMap<(String, Vec<u32>, String), RedactedJson>,
    pub(super) closed: Option<(Timestamp, RunEnd)>,
    /// When it was last closed, other than after a duty.
    pub(super) ended: Option<Timestamp>,
    /// Whether a person has had it undone, and nothing of it was begun anew since.
    pub(super) undone: bool,
    /// The runs whose hosts it has taken over.
    pub(super) over: IndexSet<String>,
    /// The pauses that it has inherited, each with the run that began it.
    pub(super) inherited: Vec<(String, InheritedPause)>,
    /// Whether it has noted [`NoteCode::WhollyUndone`], and was not resumed since.
    pub(super) wholly_undone: bool,
    /// The hosts that were silent when it took its locks.
    pub(super) not_locked: IndexSet<String>,
    /// The hosts that have deleted what they kept for an undo.
    pub(super) discarded: IndexSet<String>,
    /// The hosts whose writes a person has given up.
    given_up: IndexSet<String>,
    /// The hosts whose backups were seen since the last undo.
    backed_up: IndexSet<String>,
    untested: IndexMap<String, Redacted>,
    /// The number of [`NoteCode::StartedOver`].
    starts_over: usize,
    /// The `end` step that has ended the run.
    pub(super) early_end: Option<EarlyEnd>,
    /// The symptom that was not seen to be gone after the last step.
    pub(super) lingering: Option<LingeringSymptom>,
    /// Set once the run has recovered.
    pub(super) recovery: Option<Box<RecoveryRecord>>,
    /// The number of units when it last ended, other than by detaching.
    pub(super) settled: usize,
}

impl RunState {
    pub fn open(first: &Event) -> Result<Self, IllegalEvent> {
        if first.seq != 1 {
            return Err(IllegalEvent::Sequence { expected: 1, got: first.seq });
        }
        let EventKind::RunOpened(header) = &first.kind else { return Err(IllegalEvent::NotOpened) };
        Ok(Self {
            header: (**header).clone(),
            opened: first.at,
            last_seq: 1,
            last_at: first.at,
            sessions: Vec::new(),
            steps: IndexMap::new(),
            units: IndexMap::new(),
            open: BTreeSet::new(),
            undos: HashMap::new(),
            forecasts: Vec::new(),
            symptoms: Vec::new(),
            unchecked: (Vec::new(), 0),
            hosts: IndexMap::new(),
            ever_unreachable: IndexSet::new(),
            targets: IndexMap::new(),
            questions: Vec::new(),
            askers: BTreeSet::new(),
            asked: 0,
            votes: Vec::new(),
            duties: Vec::new(),
            owed: HashMap::new(),
            left: Vec::new(),
            no_return: IndexMap::new(),
            matched: Vec::new(),
            noted: IndexMap::new(),
            closed: None,
            ended: None,
            undone: false,
            over: IndexSet::new(),
            inherited: Vec::new(),
            wholly_undone: false,
            not_locked: IndexSet::new(),
            discarded: IndexSet::new(),
            given_up: IndexSet::new(),
            backed_up: IndexSet::new(),
            untested: IndexMap::new(),
            starts_over: 0,
            early_end: None,
            lingering: None,
            recovery: None,
            settled: 0,
        })
    }

    /// The state after all of these events.
    pub fn fold<'a>(events: impl IntoIterator<Item = &'a Event>) -> Result<Self, IllegalEvent> {
        let mut events = events.into_iter();
        let mut state = Self::open(events.next().ok_or(IllegalEvent::NotOpened)?)?;
        for event in events {
            state.apply(event)?;
        }
        Ok(state)
    }

    /// Whether a person has agreed to lose the writes that only this host has.
    pub fn accepts_loss(&self, host: &str) -> bool {
        self.given_up.contains(host)
    }

    /// How often the run has begun again from new readings.
    pub fn starts_over(&self) -> usize {
        self.starts_over
    }

    pub fn has_backup(&self, host: &str) -> bool {
        self.backed_up.contains(host)
    }

    /// The servers' versions with which no built-in runbook has run, each with its remark.
    pub fn untested(&self) -> &IndexMap<String, Redacted> {
        &self.untested
    }

    /// The next event. A refused one leaves the state as it was.
    pub fn apply(&mut self, event: &Event) -> Result<(), IllegalEvent> {
        let expected = self.last_seq + 1;
        if event.seq != expected {
            return Err(IllegalEvent::Sequence { expected, got: event.seq });
        }
        let at_any_time =
            matches!(event.kind, EventKind::RunResumed(_) | EventKind::Noted { step: None, by: Some(_), .. });
        if self.closed.is_some() && !at_any_time {
            return Err(IllegalEvent::Closed);
        }
        self.transition(event)?;
        self.last_seq = event.seq;
        self.last_at = event.at;
        Ok(())
    }

    #[expect(clippy::too_many_lines, reason = "one arm for each event: the table above")]
    fn transition(&mut self, event: &Event) -> Result<(), IllegalEvent> {
        let at = event.at;
        match &event.kind {
            EventKind::RunOpened(_) => return Err(IllegalEvent::OpenedTwice),
            EventKind::RunResumed(resumed) => self.resume(at, resumed),
            EventKind::HostReached { host, facts } => {
                self.hosts.insert(host.clone(), HostStatus::Reached(facts.clone()));
            }
            EventKind::HostUnreachable { host, reason, .. } => {
                self.hosts.insert(host.clone(), HostStatus::Unreachable(reason.clone()));
                self.ever_unreachable.insert(host.clone());
            }
            EventKind::StepOpened {
                step,
                phase,
                title,
                why,
                action,
                hosts,
                items,
                pass,
                list,
                unknown,
                spellings,
                retries,
            } => {
                let opened = StepState {
                    step: step.clone(),
                    phase: *phase,
                    title: title.clone(),
                    why: why.clone(),
                    action: action.clone(),
                    hosts: hosts.clone(),
                    host_set: hosts.iter().cloned().collect(),
                    items: *items,
                    retries: *retries,
                    opened: at,
                    stage: StepStage::Open,
                    reopened: None,
                    units: Vec::new(),
                    by_item: HashMap::new(),
                    openings: Vec::new(),
                    by_pass: HashMap::new(),
                    current: 0,
                };
                let opening = StepOpening {
                    pass: pass.clone(),
                    hosts: hosts.clone(),
                    list: list.clone(),
                    unknown: unknown.clone(),
                    spellings: spellings.clone(),
                    units_before: self.units.len(),
                    ..StepOpening::default()
                };
                self.open_step(opened, opening)?;
                self.early_end.take_if(|end| end.step == *step);
                if is_hook(step) {
                    return Ok(());
                }
                let by_a_person = self.sessions.last().is_some_and(|(_, session)| session.verb == RunTakeover::UNDO);
                self.undone = *phase == UnitPhase::Undo && (self.undone || by_a_person);
                self.recovery.take_if(|_| self.undone);
                self.backed_up.retain(|_| *phase != UnitPhase::Undo);
            }
            EventKind::UnitsStarted { units } => self.start_units(at, units)?,
            EventKind::CursorTaken { key, log, cursor } => {
                self.running(key)?.cursors.push((log.clone(), cursor.clone()));
            }
            EventKind::LogNoted { step, pass, host, cursor } => {
                self.noted.insert((step.clone(), pass.clone(), host.clone()), cursor.clone());
            }
            EventKind::UnitOutput { key, stream, blob, omitted, tail } => {
                let output = UnitOutput { stream: *stream, blob: blob.clone(), omitted: *omitted, tail: tail.clone() };
                self.running(key)?.output.push(output);
            }
            EventKind::UnitEnded {
                key,
                outcome,
                outputs,
                unknown,
                spellings,
                whole,
                untouched,
                private,
                fingerprint,
                millis,
            } => {
                let end = UnitEnd {
                    outcome: outcome.clone(),
                    outputs: outputs.clone(),
                    unknown: unknown.clone(),
                    spellings: spellings.clone(),
                    whole: *whole,
                    untouched: *untouched,
                    private: private.clone(),
                    fingerprint: fingerprint.clone(),
                    millis: *millis,
                    at,
                    marked_by: None,
                };
                self.running(key)?.end = Some(end);
                self.close_unit(key);
            }
            EventKind::UnitMarked { key, outcome, by } => self.mark(at, key, outcome, by)?,
            EventKind::UnitForeseen { unit, forecast, perhaps, sends } => {
                if self.header.mode != RunMode::Check {
                    return Err(IllegalEvent::ForecastInRun(unit.step.clone()));
                }
                let is_planned = || self.header.outline.iter().any(|planned| planned.step == unit.step);
                if !(matches!(forecast, Forecast::Blocked { .. }) && is_planned()) {
                    self.open_step_of(&unit.step, unit.phase)?;
                }
                let unit = unit.clone();
                let forecast = forecast.clone();
                let perhaps = perhaps.clone();
                let sends = sends.clone();
                self.forecasts.push(ForeseenUnit { unit, forecast, perhaps, sends });
            }
            EventKind::GuardJudged { step, silent, guard, host, verdict, seen, values, .. } => {
                self.known(step)?;
                if let Some(opening) = self.open_now(step) {
                    opening.silent.extend(silent.iter().cloned());
                    if *verdict == GuardVerdict::Holds {
                        opening.seen.insert((guard.clone(), host.clone()), values.as_ref().unwrap_or(seen).clone());
                    }
                }
            }
            EventKind::TargetPicked { name, hosts, why, reads: _ } => {
                self.targets.insert(name.clone(), (hosts.clone(), why.clone()));
                // steps follow each other: only one that picks is open
                let open = self.steps.values_mut().rfind(|step| step.stage.is_open() && step.action == "pick");
                if let Some(opening) = open.and_then(StepState::now) {
                    opening.picked.push((name.clone(), hosts.clone()));
                }
            }
            EventKind::Asked { step, message, expects, choices, several, question_key, sensitive, markdown, brief } => {
                let step = step.clone();
                let key = question_key.clone();
                let message = message.clone();
                let expects = expects.clone();
                let choices = choices.clone();
                let several = *several;
                let sensitive = *sensitive;
                let markdown = markdown.clone();
                self.ask(RecordedQuestion {
                    step,
                    key,
                    message,
                    markdown,
                    brief: brief.clone(),
                    expects,
                    choices,
                    several,
                    sensitive,
                    answer: None,
                })?;
            }
            EventKind::Answered { step, by, answer, text } => {
                let question = self.questions.iter_mut().find(|q| q.step == *step && q.answer.is_none());
                let question = question.ok_or_else(|| IllegalEvent::NotAsked(step.clone()))?;
                question.answer = Some((by.clone(), *answer, text.clone()));
                let question = question.clone();
                if let Some(opening) = self.open_now(step) {
                    opening.answers.push(question);
                }
            }
            EventKind::ApprovalAsked { step, .. } => self.known(step)?,
            EventKind::Voted(vote) => {
                self.known(&vote.step)?;
                self.votes.push((at, vote.clone()));
            }
            EventKind::LogMatched { step, host, no_return, entry, line, offset, .. } => {
                self.known(step)?;
                let last = self.step(step, UnitPhase::Apply).and_then(|step| self.unit(step.units.last()?));
                let matched = MatchedLine {
                    step: step.clone(),
                    item: last.and_then(|unit| unit.start.unit.item),
                    host: host.clone(),
                    entry: entry.clone(),
                    line: line.clone(),
                    offset: *offset,
                };
                if let Some(opening) = self.open_now(step) {
                    opening.matched.push(matched.clone());
                }
                self.matched.push(matched);
                if *no_return {
                    self.no_return.entry((step.clone(), host.clone())).or_default();
                }
            }
            EventKind::NoReturn { step, host, seen } => {
                self.known(step)?;
                self.no_return.insert((step.clone(), host.clone()), Some(seen.clone()));
            }
            EventKind::Noted { step, by, text, note, markdown: _ } => {
                step.iter().try_for_each(|step| self.known(step))?;
                match note {
                    Some(NoteCode::Symptom(hosts)) => {
                        self.symptoms.extend(step.clone().map(|step| (step, hosts.clone())));
                    }
                    Some(NoteCode::Unchecked { steps, changing }) => self.unchecked = (steps.clone(), *changing),
                    Some(NoteCode::TakenOver { run, pauses }) => {
                        self.over.insert(run.clone());
                        self.inherited.extend(pauses.iter().map(|pause| (run.clone(), pause.clone())));
                    }
                    Some(NoteCode::Ended { handed_over }) => self.note_early_end(step.as_deref(), *handed_over, text),
                    Some(NoteCode::Lingers { of, symptom }) => {
                        self.lingering =
                            Some(LingeringSymptom { step: of.clone(), symptom: *symptom, text: text.clone() });
                    }
                    Some(NoteCode::StartedOver) => self.start_over(),
                    Some(NoteCode::WhollyUndone) => self.wholly_undone = true,
                    Some(NoteCode::NotLocked { hosts }) => self.not_locked.extend(hosts.iter().cloned()),
                    Some(NoteCode::Discarded { hosts }) => self.discarded.extend(hosts.iter().cloned()),
                    Some(NoteCode::LossAccepted { hosts }) => self.given_up.extend(hosts.iter().cloned()),
                    Some(NoteCode::BackedUp { hosts }) => self.backed_up.extend(hosts.iter().cloned()),
                    Some(NoteCode::Untested { version }) => self.untested.extend([(version.clone(), text.clone())]),
                    _ => {}
                }
                if let (None, Some(opening)) = (by, step.as_ref().and_then(|step| self.open_now(step))) {
                    opening.notes.push((note.clone().unwrap_or(NoteCode::Plain), text.clone()));
                }
            }
            EventKind::HostLeft { step, host, reason, pass } => {
                self.known(step)?;
                let step = step.clone();
                let host = host.clone();
                self.left.push(LeftHost { step, host, reason: reason.clone(), pass: pass.clone() });
            }
            EventKind::StepClosed { step, phase, outcome, without, .. } => {
                self.close_step(at, step, *phase, outcome, without)?;
            }
            EventKind::DutyOpened { step, host, reason } => self.open_duty(at, step, host, reason)?,
            EventKind::DutyClosed { step, host, by, reason, done, replaced_by } => {
                let duty = self.owed.remove(&(step.clone(), host.clone())).map(|place| &mut self.duties[place]);
                let duty = duty.ok_or_else(|| IllegalEvent::NoDuty { step: step.clone(), host: host.clone() })?;
                let by = by.clone();
                let reason = reason.clone();
                let replaced_by = replaced_by.clone();
                duty.end = Some(DutyEnd { done: *done, by, reason, replaced_by });
                if *done && !is_hook(step) {
                    self.needs_proof();
                }
            }
            EventKind::RunClosed(closed) => {
                if !self.open.is_empty() && !closed.verdict.leaves_units_open() {
                    return Err(IllegalEvent::RunHasOpenUnits(closed.verdict.words()));
                }
                self.closed = Some((at, (**closed).clone()));
                self.note_end(closed);
                let verb = self.sessions.last().map(|(_, session)| session.verb.as_str());
                if matches!(verb, None | Some(RunTakeover::RESUME | RunTakeover::UNDO)) {
                    self.ended = Some(at);
                }
            }
        }
        Ok(())
    }

    /// Opens a duty. One that was replaced is the same duty again.
    fn open_duty(&mut self, at: Timestamp, step: &str, host: &str, reason: &Redacted) -> Result<(), IllegalEvent> {
        self.known(step)?;
        let step = step.to_owned();
        let host = host.to_owned();
        if self.owed.contains_key(&(step.clone(), host.clone())) {
            return Err(IllegalEvent::DutyOpen { step, host });
        }
        let is_same = |duty: &Duty| duty.replaced_by().is_some() && duty.step == step && duty.host == host;
        // only a later process can meet a replaced duty
        let replaced = self.sessions.last().and_then(|_| self.duties.iter().position(is_same));
        let since = match replaced {
            Some(place) if self.is_in_duty() => self.duties[place].since,
            _ => self.sessions.last().map(|_| at),
        };
        self.owed.insert((step.clone(), host.clone()), replaced.unwrap_or(self.duties.len()));
        let duty = Duty { step, host, reason: reason.clone(), since, end: None };
        match replaced {
            Some(place) => self.duties[place] = duty,
            None => self.duties.push(duty),
        }
        Ok(())
    }

    fn note_end(&mut self, closed: &RunEnd) {
        if closed.verdict != Verdict::Detached {
            self.settled = self.units.len();
        }
        match (closed.verdict, &mut self.recovery) {
            (Verdict::Recovered | Verdict::SymptomRemains, recovery) => {
                *recovery = Some(Box::new(RecoveryRecord { end: closed.clone(), is_proved: true, doubt: None }));
            }
            (Verdict::NeedsAttention, Some(recovery)) => recovery.doubt = Some(closed.clone()),
            _ => {}
        }
    }

    /// A host may have changed since the run verified its result.
    fn needs_proof(&mut self) {
        if let Some(recovery) = &mut self.recovery {
            recovery.is_proved = false;
        }
    }

    /// Forgets all that the steps have found and people have agreed to. A hook has acted, so it stays.
    fn start_over(&mut self) {
        self.starts_over += 1;
        self.steps.retain(|(path, _), _| is_hook(path));
        self.targets.clear();
        self.questions.clear();
        self.votes.clear();
        self.left.clear();
        self.matched.clear();
        self.noted.clear();
        self.given_up.clear();
    }

    fn resume(&mut self, at: Timestamp, resumed: &RunTakeover) {
        self.closed = None;
        self.wholly_undone &= resumed.verb != RunTakeover::RESUME;
        self.lingering.take_if(|_| resumed.verb == RunTakeover::RESUME);
        for step in self.steps.values_mut().filter(|step| step.stage.is_open()) {
            step.stage = StepStage::Interrupted;
        }
        // An open question ends with the process that asked it.
        self.questions.retain(|question| question.answer.is_some());
        self.sessions.push((at, resumed.clone()));
    }

    fn open_step(&mut self, mut opened: StepState, opening: StepOpening) -> Result<(), IllegalEvent> {
        let Some(known) = self.steps.get_mut(&(opened.step.clone(), opened.phase)) else {
            opened.open(opening);
            self.steps.insert((opened.step.clone(), opened.phase), opened);
            return Ok(());
        };
        if known.stage.is_open() {
            return Err(IllegalEvent::StepOpen(opened.step));
        }
        if opened.phase == UnitPhase::Apply && self.sessions.last().is_some_and(|(_, session)| session.retry_failed) {
            let here = |left: &LeftHost| left.step == opened.step && left.pass.starts_with(&opening.pass);
            self.left.retain(|left| !(here(left) && opening.hosts.contains(&left.host)));
        }
        for host in opened.hosts {
            if known.host_set.insert(host.clone()) {
                known.hosts.push(host);
            }
        }
        known.open(opening);
        known.items = opened.items.or(known.items);
        known.opened = opened.opened;
        if let StepStage::Closed { outcome, .. } = std::mem::replace(&mut known.stage, StepStage::Open) {
            known.reopened = Some((outcome, self.units.len()));
        }
        Ok(())
    }

    fn close_step(
        &mut self,
        at: Timestamp,
        step: &str,
        phase: UnitPhase,
        how: &StepOutcome,
        without: &[String],
    ) -> Result<(), IllegalEvent> {
        self.open_step_of(step, phase)?;
        let mut open = self.open.iter().map(|&place| &self.units[place].start.unit);
        if open.any(|unit| unit.step == step && unit.phase == phase) {
            return Err(IllegalEvent::UnitsOpen(step.to_owned()));
        }
        if let Some(state) = self.steps.get_mut(&(step.to_owned(), phase)) {
            state.stage = StepStage::Closed { outcome: how.clone(), at };
            if let Some(opening) = state.now() {
                opening.outcome = Some(how.clone());
                opening.without = without.to_vec();
            }
        }
        Ok(())
    }

    fn start_units(&mut self, at: Timestamp, starts: &[UnitStart]) -> Result<(), IllegalEvent> {
        let mut new = IndexSet::new();
        for start in starts {
            let UnitStart { unit, key, .. } = start;
            if self.header.mode == RunMode::Check {
                return Err(IllegalEvent::StartInCheck(*key));
            }
            if unit.key() != *key || unit.run != self.header.run || unit.attempt == 0 {
                return Err(IllegalEvent::WrongKey(*key));
            }
            self.open_step_of(&unit.step, unit.phase)?;
            if self.units.contains_key(key) || !new.insert(*key) {
                return Err(IllegalEvent::StartedTwice(*key));
            }
            if let Some(previous) = unit.previous_attempt()
                && self.units.get(&previous.key()).is_none_or(|previous| previous.end.is_none())
            {
                return Err(IllegalEvent::AttemptOutOfOrder { step: unit.step.clone(), attempt: unit.attempt });
            }
        }
        let commands: HashMap<_, _> = starts.iter().filter_map(|one| Some((one.body, one.command.as_ref()?))).collect();
        for start in starts {
            if let Some(step) = self.steps.get_mut(&(start.unit.step.clone(), start.unit.phase)) {
                step.units.push(start.key);
                step.by_item.entry(start.unit.item).or_default().push(start.key);
                step.now().into_iter().for_each(|opening| opening.units.push(start.key));
            }
            let step = self.step(&start.unit.step, start.unit.phase);
            let opening = step.and_then(|step| step.openings.get(step.current));
            let pass = opening.map(|opening| opening.pass.clone()).unwrap_or_default();
            if start.unit.on.is_some() && !is_hook(&start.unit.step) && step.is_some_and(|step| !step.gathers()) {
                self.needs_proof();
            }
            let host = start.unit.on.as_deref().unwrap_or_else(|| start.unit.host());
            let unit = UnitState {
                start: UnitStart { command: commands.get(&start.body).copied().cloned(), ..start.clone() },
                started: at,
                pass,
                boot: self.hosts.get(host).and_then(HostStatus::boot),
                cursors: Vec::new(),
                output: Vec::new(),
                end: None,
            };
            let (place, _) = self.units.insert_full(start.key, unit);
            self.open.insert(place);
            if start.unit.phase == UnitPhase::Undo {
                self.undos.entry(start.unit.done()).or_default().push(place);
            }
        }
        Ok(())
    }

    fn mark(&mut self, at: Timestamp, key: &UnitKey, outcome: &Outcome, by: &str) -> Result<(), IllegalEvent> {
        let unit = self.units.get_mut(key).ok_or(IllegalEvent::NotStarted(*key))?;
        if !unit.is_unresolved() {
            return Err(IllegalEvent::Ended(*key));
        }
        let before = unit.end.take();
        let (outputs, unknown, millis) =
            before.map_or_else(Default::default, |end| (end.outputs, end.unknown, end.millis));
        // marking a unit as failed asserts that it had no effect
        let untouched = matches!(outcome, Outcome::Failed { .. });
        let outcome = outcome.clone();
        let marked_by = Some(by.to_owned());
        unit.end = Some(UnitEnd {
            outcome,
            outputs,
            unknown,
            spellings: [].into(),
            whole: false,
            untouched,
            private: Vec::new(),
            fingerprint: None,
            millis,
            at,
            marked_by,
        });
        self.close_unit(key);
        Ok(())
    }

    fn close_unit(&mut self, key: &UnitKey) {
        if let Some(place) = self.units.get_index_of(key) {
            self.open.remove(&place);
        }
    }

    fn ask(&mut self, question: RecordedQuestion) -> Result<(), IllegalEvent> {
        self.known(&question.step)?;
        if self.questions.iter().any(|q| q.step == question.step && q.answer.is_none()) {
            return Err(IllegalEvent::AlreadyAsking(question.step));
        }
        self.askers.insert(question.step.clone());
        self.questions.push(question);
        self.asked += 1;
        Ok(())
    }

    fn open_now(&mut self, step: &str) -> Option<&mut StepOpening> {
        let open = self.steps.get_mut(&(step.to_owned(), UnitPhase::Apply))?;
        if open.stage.is_open() { open.now() } else { None }
    }

    fn open_step_of(&self, step: &str, phase: UnitPhase) -> Result<&StepState, IllegalEvent> {
        let found = self.step(step, phase).filter(|found| found.stage.is_open());
        found.ok_or_else(|| IllegalEvent::StepNotOpen(step.to_owned()))
    }

    fn known(&self, step: &str) -> Result<(), IllegalEvent> {
        let known = self.step(step, UnitPhase::Apply).or_else(|| self.step(step, UnitPhase::Undo)).is_some();
        if known { Ok(()) } else { Err(IllegalEvent::StepNotOpen(step.to_owned())) }
    }

    /// A unit that can still get events. That includes a unit that ended `unknown`, since its host can be asked again.
    fn running(&mut self, key: &UnitKey) -> Result<&mut UnitState, IllegalEvent> {
        let unit = self.units.get_mut(key).ok_or(IllegalEvent::NotStarted(*key))?;
        if unit.is_unresolved() { Ok(unit) } else { Err(IllegalEvent::Ended(*key)) }
    }
}
