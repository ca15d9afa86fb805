//! Test helpers that build sequences of events.

use refloat_base::clock::Timestamp;
use refloat_base::digest::Digest;
use refloat_base::ids::RunId;
use refloat_base::secret::{RedactedJson, Redactor};
use refloat_event::{
    BlobRef, Event, EventKind, Outcome, RunHeader, RunMode, RunState, StepOutcome, Unit, UnitPhase, UnitStart,
};

pub(super) fn unit(step: &str, host: &str, phase: UnitPhase) -> Unit {
    Unit {
        run: RunId::parse("r1").expect("an id"),
        step: step.to_owned(),
        item: None,
        about: Some(host.to_owned()),
        on: Some(host.to_owned()),
        phase,
        attempt: 1,
        entry: None,
    }
}

/// The state of an open run.
pub(super) struct History(RunState);

impl History {
    pub(super) fn opened() -> Self {
        let text = Redactor::default().redact("");
        let opened = RunHeader {
            run: RunId::parse("r1").expect("an id"),
            runbook: "test/test".to_owned(),
            title: text,
            risk: "destructive".to_owned(),
            plan: Digest::of(""),
            stored: BlobRef { file: String::new(), offset: 0, len: 0, digest: Digest::of("") },
            outline: Vec::new(),
            operator: "ada".to_owned(),
            uids: Vec::new(),
            controller: "desk".to_owned(),
            mode: RunMode::Run,
            version: String::new(),
            wording: None,
            reason: None,
            origin: None,
            commit: None,
            folder: None,
            from: None,
            skip: Vec::new(),
            overrule: Vec::new(),
            approvers: None,
            diagnosis: None,
            locks: None,
            drill: false,
        };
        let kind = EventKind::RunOpened(Box::new(opened));
        Self(RunState::open(&Event { seq: 1, at: Timestamp(0), kind }).expect("a beginning"))
    }

    pub(super) fn state(&self) -> &RunState {
        &self.0
    }

    pub(super) fn push(&mut self, kind: EventKind) {
        let seq = self.0.last_seq() + 1;
        self.0.apply(&Event { seq, at: Timestamp(0), kind }).expect("legal");
    }

    pub(super) fn step(&mut self, step: &str, phase: UnitPhase, hosts: &[&str]) {
        self.push(EventKind::StepOpened {
            step: step.to_owned(),
            phase,
            title: Redactor::default().redact(""),
            why: None,
            action: "run".to_owned(),
            hosts: hosts.iter().map(|&host| host.to_owned()).collect(),
            items: None,
            pass: Vec::new(),
            list: None,
            unknown: None,
            spellings: std::collections::BTreeMap::new(),
            retries: false,
        });
    }

    pub(super) fn close(&mut self, step: &str, phase: UnitPhase, outcome: StepOutcome) {
        self.push(EventKind::StepClosed {
            step: step.to_owned(),
            phase,
            outcome,
            reads: RedactedJson::default(),
            without: Vec::new(),
        });
    }

    pub(super) fn start(&mut self, unit: &Unit) {
        let start = UnitStart::new(unit.clone(), Digest::of(""), Redactor::default().redact(""));
        self.push(EventKind::UnitsStarted { units: vec![start] });
    }

    pub(super) fn end(&mut self, unit: &Unit, outcome: Outcome) {
        self.push(EventKind::UnitEnded {
            key: unit.key(),
            outcome,
            outputs: RedactedJson::default(),
            unknown: std::collections::BTreeMap::new(),
            spellings: std::collections::BTreeMap::new(),
            whole: false,
            untouched: false,
            private: Vec::new(),
            fingerprint: None,
            millis: 1,
        });
    }
}
