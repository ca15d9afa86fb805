//! Makes a test from a run: simulates the hosts as the run found them, gives the same answers, and expects the same
//! result. What was done after the run, by `refloat undo` or `refloat duty`, is not part of it.
//!
//! The responses of hosts are stored beside the journal, in order. A response that changed after a step becomes a
//! change `after` that step; the last one counts.
//!
//! Limits: responses to sensitive steps are not stored. A file that was not read has no content, only what the path
//! probe found. A port that looked different from two hosts gets its last state. Free space is not recorded.

use std::time::Duration;

use indexmap::IndexMap;
use serde_json::{Map, Value, json};

use super::world::World;
use crate::drill::ExpectedOutcome;
use refloat_action::REQUEST_SENT;
use refloat_base::secret::{Redactor, masked_lines};
use refloat_event::{
    Event, EventKind, Outcome, QuestionKey, QuestionKind, RunMode, RunState, RunTakeover, StepOutcome, StepStage, Unit,
    UnitPhase, UnitState,
};
use refloat_exec::ExpectedAnswer;
use refloat_plan::Plan;
use refloat_template as template;
use refloat_text::yaml;

/// A run from the journal.
pub struct JournalledRun<'a> {
    /// Its plan, without the secrets.
    pub plan: &'a Plan,
    /// Its [own] events.
    pub events: &'a [Event],
    /// The state after them.
    pub state: &'a RunState,
    /// The responses of its hosts, also later ones.
    pub heard: &'a [Value],
}

/// The events of the run itself, without those of a later undo or duty.
pub fn own(events: &[Event]) -> &[Event] {
    let later = |event: &Event| matches!(&event.kind, EventKind::RunResumed(by) if by.verb != RunTakeover::RESUME);
    &events[..events.iter().position(later).unwrap_or(events.len())]
}

impl JournalledRun<'_> {
    /// The content of the test, whose only case has this name.
    pub fn text(&self, case: &str) -> String {
        let header = self.state.header();
        let mut whole = json!({
            "test": header.runbook,
            "inventory": self.inventory(),
            "params": Redactor::default().redact_data(self.params()),
            "answers": self.answers(),
            "world": self.world(),
        });
        let votes = self.state.votes();
        for (n, (_, vote)) in votes.iter().enumerate() {
            // a test is not resumed, so it has only a refusal that was the last word
            if vote.approved || votes[n + 1..].iter().all(|(_, later)| later.step != vote.step) {
                let decision = if vote.approved { "approve" } else { "refuse" };
                whole["approvals"][self.name(&vote.step)][&vote.by] = decision.into();
            }
        }
        let mut case = json!({ "name": case });
        if header.mode == RunMode::Check {
            case["mode"] = "check".into();
        }
        case["expect"] = self.expect();
        whole["cases"] = json!([case]);
        yaml::block(&whole, 0).replace(header.run.as_str(), "{{run.id}}")
    }

    fn inventory(&self) -> Value {
        let host = |host: &refloat_inventory::Host| {
            let vars = host.vars.iter().filter_map(|(name, var)| {
                Some((name.to_owned(), template::Value::as_written(&*var.value.ok()?).to_json()))
            });
            let vars: Map<String, Value> = vars.collect();
            (host.name.to_string(), json!({ "address": host.address, "groups": host.groups, "vars": vars }))
        };
        Value::Object(self.plan.inventory.hosts().map(host).collect())
    }

    fn params(&self) -> Value {
        let of = |name: &String| match self.plan.params.get(name) {
            Some(value) if value.holds_secret() => Some(json!("a secret")),
            Some(value) => Some(value.to_json()).filter(|value| !value.is_null()),
            None => {
                let hosts = self.plan.targets.get(name)?.iter().map(ToString::to_string);
                Some(Value::String(hosts.collect::<Vec<_>>().join(":")))
            }
        };
        Value::Object(self.plan.runbook.params.keys().filter_map(|name| Some((name.clone(), of(name)?))).collect())
    }

    fn answers(&self) -> Value {
        // a test is asked only the questions of its runbook
        let is_own = |key: &QuestionKey| {
            !matches!(
                key.kind,
                QuestionKind::Step | QuestionKind::Takeover | QuestionKind::Wait | QuestionKind::Recheck
            )
        };
        let asked = self.state.questions().iter().filter(|asked| asked.key.as_ref().is_none_or(is_own));
        let mut all: IndexMap<String, Vec<&str>> = IndexMap::new();
        for (step, text) in asked.filter_map(|asked| Some((&asked.step, asked.accepted()?.1))) {
            // `done_when` may have answered instead of the person
            all.entry(self.name(step)).or_default().push(if self.is_manual(step) && text != ExpectedAnswer::SKIP {
                ExpectedAnswer::DONE
            } else {
                text
            });
        }
        // a test has no terminal, so its person runs such a command by hand
        for step in self.plan.runbook.all_steps().into_iter().filter(|step| step.flow.terminal) {
            if self.state.step(&step.path, UnitPhase::Apply).is_some() {
                all.insert(self.name(&step.path), vec![ExpectedAnswer::DONE]);
            }
        }
        let given = |texts: Vec<&str>| match texts.as_slice() {
            [first, others @ ..] if others.iter().all(|other| other == first) => json!(first),
            _ => json!(texts),
        };
        Value::Object(all.into_iter().map(|(step, texts)| (step, given(texts))).collect())
    }

    fn is_manual(&self, path: &str) -> bool {
        self.has_action(path, "manual")
    }

    fn has_action(&self, path: &str, key: &str) -> bool {
        self.plan.runbook.all_steps().iter().any(|step| step.path == path && step.body.key() == key)
    }

    /// Whether a download from this host failed. The transcript has only its request, which shows no file then.
    fn has_failed_download(&self, host: &str) -> bool {
        self.state.units().filter(|unit| has_failed(unit)).any(|unit| {
            unit.start.unit.on.as_deref() == Some(host) && self.has_action(&unit.start.unit.step, "download")
        })
    }

    /// The id of a step, or its path if another step has the same id.
    fn name(&self, path: &str) -> String {
        let id = path.rsplit('/').next().unwrap_or(path);
        let alone = self.plan.runbook.all_steps().iter().filter(|step| step.id.value == id).count() == 1;
        if alone { id } else { path }.to_owned()
    }

    fn expect(&self) -> Value {
        let state = self.state;
        let Some((_, closed)) = state.closed() else { return json!({}) };
        let mut expect =
            json!({ "outcome": ExpectedOutcome::of(closed.verdict).map_or("unknown", ExpectedOutcome::word) });
        if let Some(step) = &closed.step {
            expect["step"] = self.name(step).into();
        }
        let steps = |phase: UnitPhase, wanted: fn(&StepOutcome) -> bool| -> Vec<String> {
            let ended = |stage: &StepStage| matches!(stage, StepStage::Closed { outcome, .. } if wanted(outcome));
            state.steps().filter(|s| s.phase == phase && ended(&s.stage)).map(|s| self.name(&s.step)).collect()
        };
        let changed = |outcome: &StepOutcome| matches!(outcome, StepOutcome::Changed);
        let undone = |outcome: &StepOutcome| matches!(outcome, StepOutcome::Changed | StepOutcome::Ok);
        let duties: Vec<String> =
            state.open_duties().map(|duty| format!("{}/{}", duty.host, self.name(&duty.step))).collect();
        if state.header().mode == RunMode::Run {
            expect["changed"] = steps(UnitPhase::Apply, changed).into();
            expect["undone"] = steps(UnitPhase::Undo, undone).into();
            expect["duties"] = duties.into();
        }
        expect
    }

    fn world(&self) -> Value {
        let mut world = World::new(self.plan);
        // the last step that worked
        let mut after: Option<String> = None;
        let end = self.state.last_seq();
        // a person works from the question on
        let by_hand = self.events.iter().filter_map(|event| match &event.kind {
            EventKind::Asked { step, .. } if self.is_manual(step) => Some((event.seq, step)),
            _ => None,
        });
        let mut by_hand = by_hand.peekable();
        for line in self.heard.iter().filter(|line| line["after"].as_u64().is_none_or(|after| after <= end)) {
            while let Some((_, step)) = by_hand.next_if(|(asked, _)| Some(*asked) <= line["after"].as_u64()) {
                after = Some(self.name(step));
            }
            let host = line["host"].as_str().unwrap_or_default();
            let told = &line["told"];
            if told["call"] == "download" && self.has_failed_download(host) {
                continue;
            }
            let unit = serde_json::from_value(told["unit"].clone()).ok().and_then(|key| self.state.unit(&key));
            world.tell(host, told, unit, after.as_ref());
            let Some(unit) = unit.map(|unit| &unit.start.unit) else { continue };
            // a file that is in place has no commit
            let aside = told["part"].as_str().is_some_and(|part| part.contains("stage")) && told["stdout"] != "same\n";
            if unit.phase == UnitPhase::Apply && !aside && has_worked(told) {
                after = Some(self.name(&unit.step));
            }
        }
        for unit in self.state.units().filter(|unit| self.has_failed_there(unit)) {
            world.refuses(unit.start.unit.on.as_deref().unwrap_or_default(), &self.name(&unit.start.unit.step));
        }
        for event in self.events {
            match &event.kind {
                EventKind::HostUnreachable { host, .. } => world.unreachable(host),
                EventKind::LogMatched { step, host, line, .. } => {
                    let step = self.began(step);
                    let since = self.state.units().filter(|unit| unit.start.unit.step == step);
                    let delay =
                        since.map(|unit| unit.started).min().map_or(Duration::ZERO, |since| event.at.since(since));
                    world.line(host, &self.name(&step), delay, &masked_lines(line.as_str()));
                }
                _ => {}
            }
        }
        world.json()
    }

    /// Whether a script of refloat failed there, and no attempt succeeded.
    fn has_failed_there(&self, unit: &UnitState) -> bool {
        let first = Unit { attempt: 1, ..unit.start.unit.clone() };
        let key = unit.start.key.to_string();
        let own =
            |line: &Value| line["told"]["unit"] == *key && line["told"]["call"] != "" && !has_worked(&line["told"]);
        unit.start.unit.phase == UnitPhase::Apply
            && self.state.last_attempt(&first).is_some_and(has_failed)
            && self.heard.iter().any(own)
    }

    /// The step whose logs a watch follows: its own, or that of its `since`.
    fn began(&self, watching: &str) -> String {
        let steps = self.plan.runbook.all_steps();
        let since = steps.iter().find(|step| step.path == watching);
        let since = since.and_then(|step| step.watch.as_ref()?.since.as_ref());
        let began = since.and_then(|since| steps.iter().find(|step| step.id.value == since.value));
        began.map_or_else(|| watching.to_owned(), |step| step.path.clone())
    }
}

fn has_failed(unit: &UnitState) -> bool {
    matches!(unit.end.as_ref().map(|end| &end.outcome), Some(Outcome::Failed { .. }))
}

/// Whether the work of a unit has ended well on its host. Of a request, the response decides later.
fn has_worked(told: &Value) -> bool {
    told["exit"] == if told["call"] == "request" { REQUEST_SENT } else { 0 }
}
