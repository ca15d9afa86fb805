//! Checks controller steps in a dry run: makes picks, evaluates controller actions, and shows gates without asking.

use crate::guards::NOT_SHOWN;
use crate::readings::inspect::{InspectionArguments, InspectionOutcome};
use crate::stop::Halt;
use crate::{evidence, outputs};
use refloat_action::check::ObservedChanges;
use refloat_action::fleet::Placement;
use refloat_action::inspect::InspectStep;
use refloat_action::{ControllerAction, ControllerOutcome, PlaceholderPolicy};
use refloat_base::reason::ReasonCode;
use refloat_event::{EventKind, Forecast};
use refloat_inventory::HostName;
use refloat_plan::HostValues;
use refloat_runbook::{Gate, Pick, Ranking, Step};
use refloat_template::{EvalError, UnknownReason, Value};

use super::Check;

impl Check<'_> {
    pub(super) async fn check_pick(&self, picks: &[Pick], step: &Step) -> Result<(), Halt> {
        for pick in picks {
            let name = &pick.name.value;
            let text = |text: String| self.run.redactor().redact(text);
            let against = match (self.picked_later(pick), self.run.choose(self.at, pick)) {
                (Some(until), _) => {
                    let reason = text(format!("`{name}` is picked by what it finds"));
                    Forecast::UnknownUntil { step: until, reason }
                }
                (None, Err(stop)) => self.blocked(&self.with_pick_hint(pick, *stop.reason)),
                (None, Ok((hosts, why))) => {
                    let picked = EventKind::TargetPicked {
                        name: self.at.scope.qualified(name),
                        hosts: hosts.clone(),
                        why: text(why.clone()),
                        reads: evidence::read_by(self.run.redactor(), self.at, step, pick),
                    };
                    let whom = if hosts.is_empty() { "no host".to_owned() } else { hosts.join(", ") };
                    let what = text(format!("{name} = {whom} ({why})"));
                    self.run.record([picked]).await?;
                    self.at.scope.pick(name, hosts.into_iter().map(HostName::from).collect());
                    Forecast::Known { what }
                }
            };
            if !matches!(against, Forecast::Known { .. }) {
                self.at.scope.leave_open(name);
            }
            self.foresee(step, None, against).await?;
        }
        Ok(())
    }

    /// Returns the step whose results a pick waits for.
    fn picked_later(&self, pick: &Pick) -> Option<String> {
        if let Some(step) = self.at.scope.waits_for(&pick.from) {
            return Some(step);
        }
        let ranking = pick.ranking.iter().flat_map(Ranking::expressions);
        let expressions: Vec<_> = pick.r#where.iter().chain(ranking).collect();
        let hosts = self.at.scope.resolve(&pick.from).ok()?;
        hosts.iter().find_map(|host| {
            let view = HostValues::new(&self.at.scope, Some(host), None);
            expressions
                .iter()
                .find_map(|expression| expression.eval(&view).ok()?.gap()?.step().map(ToString::to_string))
        })
    }

    pub(super) async fn check_controller(
        &self,
        action: &dyn ControllerAction,
        step: &Step,
        hosts: &[String],
    ) -> Result<(), Halt> {
        let places: Vec<Option<&str>> =
            if step.hosts.is_none() { vec![None] } else { hosts.iter().map(|host| Some(host.as_str())).collect() };
        for place in places {
            let said = match action.inspection() {
                Some(inspect) => self.check_inspect(inspect, step, place).await?,
                None => action.render(&HostValues::new(&self.at.scope, place, None)),
            };
            let id = &step.id.value;
            let host = place.unwrap_or_default();
            let forecast = match said {
                Ok(said) => {
                    self.at.scope.outcome(id, host, "ok");
                    let what = match (said.note, step.ending()) {
                        _ if step.sensitive => NOT_SHOWN.to_owned(),
                        (Some(note), Some(ending)) => format!("{}: {note}", ending.words()),
                        (Some(note), None) => note,
                        (None, _) => said.summary,
                    };
                    self.note_end(step, place);
                    for (name, value) in said.outputs {
                        outputs::found(self.run.redactor(), self.at, step, host, &name, value);
                    }
                    Forecast::Known { what: self.run.redactor().redact(what) }
                }
                Err(error) => {
                    self.at.scope.foresee(id, host);
                    let reason = self.run.redactor().reason(ReasonCode::BadExpression, error.to_string());
                    match error.waits_for() {
                        Some(until) => {
                            // readers of an inspection wait for the step that it waits for
                            let is_passed_on = action.inspection().is_some() || !action.needs_link();
                            if is_passed_on {
                                for name in action.outputs() {
                                    self.at.scope.output(id, host, name, &Value::unknown(until.clone()));
                                }
                            }
                            Forecast::UnknownUntil { step: until.to_string(), reason: reason.text }
                        }
                        None => Forecast::Blocked { reason },
                    }
                }
            };
            self.foresee(step, place.map(Placement::at).as_ref(), forecast).await?;
        }
        Ok(())
    }

    /// Remembers an `end` that is certain to hold today. The check goes on.
    fn note_end(&self, step: &Step, host: Option<&str>) {
        let mut known = self.dry.known();
        if step.ending().is_some() && known.perhaps(&step.path, host).is_none() {
            let user = self.run.plan.runbook.ended_by(step).map(|user| user.path.clone());
            known.ends.push((step.id.value.clone(), user));
        }
    }

    /// Inspects now, unless an earlier step would change a server. A survey keeps the answers.
    async fn check_inspect(
        &self,
        inspect: &InspectStep,
        step: &Step,
        place: Option<&str>,
    ) -> Result<Result<ControllerOutcome, EvalError>, Halt> {
        let until = |step: String| Ok(Err(EvalError::unknown(0..0, &UnknownReason::Until(step.into()))));
        let given = match (self.at.scope.waits_for(&inspect.servers), InspectionArguments::of(self.at, inspect, place))
        {
            (Some(step), _) => return until(step),
            (_, Err(error)) => return Ok(Err(error)),
            (_, Ok(given)) => given,
        };
        if let Some(step) = self.decided_by(given.hosts.keys().map(String::as_str), ObservedChanges::Running) {
            return until(step);
        }
        let found = self.run.inspect(self.at, inspect, step, given).await;
        let InspectionOutcome { outcome: said, evidence, .. } =
            found.inspect_err(|_| self.at.scope.foresee(&step.id.value, place.unwrap_or_default()))?;
        self.run.note_untested(step, &said.untested).await?;
        if self.dry.whole_values {
            for (host, answers) in evidence {
                let what = self.run.redactor().redact(format!("answers = {answers}"));
                self.foresee(step, Some(&Placement::at(host)), Forecast::Known { what }).await?;
            }
        }
        // the check of a recovery shows the settings that it would go by
        let is_recovery = inspect.again.is_none() && inspect.way.as_ref().is_some_and(|way| way != "settings");
        let note = if is_recovery {
            said.outputs.get("overview").and_then(|text| text.as_str()).map(Into::into)
        } else {
            None
        };
        Ok(Ok(ControllerOutcome { note, ..said }))
    }

    pub(super) async fn check_gate(&self, gate: &Gate, step: &Step, hosts: &[String]) -> Result<(), Halt> {
        let opened = self.run.guards().done_on_all(self.at, step, hosts).await?;
        // the outage may bring the choices that a healthy host lacks
        let open = if self.is_outage_imagined() {
            gate.without_empty_values(&HostValues::new(&self.at.scope, None, None))
        } else {
            None
        };
        let question =
            self.run.gates().question(self.at, open.as_ref().unwrap_or(gate), step, hosts, PlaceholderPolicy::Anywhere);
        let question = question.map_err(|why| super::stop(why.to_string()))?;
        if !gate.optional {
            self.run.progress.silent.lock().clear();
        }
        for host in hosts.iter().map(String::as_str).chain([""]) {
            self.at.scope.foresee(&step.id.value, host);
        }
        if let Some(judgements) = opened {
            self.run.guards().write_judgements(&step.path, &judgements).await?;
            if gate.approvers.is_none() && self.gate_decided_by(&step.done_when, hosts).is_none() {
                return Ok(self.foresee(step, None, Forecast::Holds).await?);
            }
        }
        let text = |text: String| self.run.redactor().redact(text);
        let expects = match gate.wants.as_written() {
            // show a list that is still unknown as it is written
            Some((values, None)) if question.expects.choices().is_empty() => values,
            Some((values, Some(default))) if question.expects.choices().is_empty() => {
                format!("{values}; default {default}")
            }
            _ => question.expects.words(),
        };
        let message = text(question.message);
        let expects = text(gate.with_terms(&expects));
        Ok(self.foresee(step, None, Forecast::WouldAsk { message, expects }).await?)
    }
}
