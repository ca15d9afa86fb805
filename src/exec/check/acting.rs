//! Predicts the effect of actions on each host, by reading only.

use std::fmt::Write as _;

use crate::agreement::agree;
use crate::guards::NOT_SHOWN;
use crate::preflight::changes::PredictedChange;
use crate::stop::Halt;
use refloat_action::check::{CheckDepth, HostEffects, MissingResource, ObservedChanges, Prediction};
use refloat_action::fleet::Placement;
use refloat_action::{Action, ActionError, PlaceholderPolicy, PreparedAction, RerunEffect};
use refloat_base::digest::Digest;
use refloat_base::reason::{Reason, ReasonCode};
use refloat_base::task::join_all;
use refloat_event::Forecast;
use refloat_plan as plan;
use refloat_runbook::Step;
use refloat_template::{EvalError, Value};

use super::Check;
use super::asking::Asked;

/// The result of rendering an action at a placement.
enum Rendered {
    /// Fully rendered, or with holes in a file's content and the step that fills them.
    Ready(Box<dyn PreparedAction>, Option<String>),
    /// Rendered for display only: the step that it waits for, and a summary.
    Shown(String, String),
    /// Rendering failed.
    Wrong(EvalError),
}

impl Check<'_> {
    pub(super) async fn check_action(&self, action: &dyn Action, step: &Step, hosts: &[String]) -> Result<(), Halt> {
        let (done, open) = self.run.guards().partition_done(self.at, step, hosts.to_vec()).await?;
        for host in &done {
            self.check_done(step, host, action).await?;
        }
        self.check_log(step, &open)?;
        let placements = self.at.placements(step, &open)?;
        let rendered: Vec<Rendered> =
            placements.iter().map(|placement| self.rendered(action, step, placement)).collect();
        let whole = placements.iter().zip(&rendered).filter_map(|(placement, rendered)| match rendered {
            Rendered::Ready(ready, None) => Some((placement, &**ready)),
            _ => None,
        });
        agree(whole)?;
        let links = &self.run.hosts.links;
        let verdicts = join_all(placements.iter().zip(&rendered).map(|(placement, rendered)| async move {
            let Rendered::Ready(ready, _) = rendered else { return None };
            let link = links.get(&placement.executor)?.as_ref().ok()?;
            if ready.unsendable().is_some() {
                return None;
            }
            Some(match self.run.hosts.source(&**ready, &**link) {
                Ok(source) => ready.check_with(link.look(), source.look(), CheckDepth::Changes).await,
                Err(error) => Err(error.into()),
            })
        }));
        let verdicts = self.run.cancel.unless_stopped(verdicts).await?;
        let acting: Vec<String> = placements.iter().map(|placement| placement.executor.clone()).collect();
        let mut held = Vec::new();
        for ((placement, rendered), verdict) in placements.iter().zip(rendered).zip(verdicts) {
            if self.check_spot(step, placement, rendered, verdict, action).await? {
                held.push(placement.subject.clone());
            }
        }
        self.check_elsewhere(step, &acting).await?;
        if step.verify.is_empty() || (held.is_empty() && done.is_empty()) {
            return Ok(());
        }
        self.check_guards(&step.verify, step, &[done, held].concat(), Asked::Afterwards).await
    }

    /// Records the forecast for a host on which `done_when` holds.
    async fn check_done(&self, step: &Step, host: &str, action: &dyn Action) -> Result<(), Halt> {
        let placement = Placement::at(host);
        let observes = step.done_when.iter().map(refloat_action::guard::Guard::observes).max();
        let until = self.decided_by([host], observes.unwrap_or(ObservedChanges::Nothing));
        let forecast = match until {
            None => {
                self.held(step, host);
                Forecast::Holds
            }
            Some(until) => {
                let root = self.by_root(step, &placement);
                let step = step.id.value.clone();
                let makes = self.unrendered(action);
                let change = PredictedChange {
                    step,
                    makes,
                    body: None,
                    blocked: false,
                    perhaps: true,
                    root,
                    only_if: Vec::new(),
                };
                self.would_act(&placement, &change, action.effect());
                let reason = self.run.redactor().redact("`done_when` holds now");
                Forecast::UnknownUntil { step: until, reason }
            }
        };
        Ok(self.foresee(step, Some(&placement), forecast).await?)
    }

    fn unrendered(&self, action: &dyn Action) -> HostEffects {
        HostEffects::of_unrendered(action, |name| self.at.scope.file(name))
    }

    fn rendered(&self, action: &dyn Action, step: &Step, placement: &Placement) -> Rendered {
        let prepare = |holes| plan::prepare(action, step, placement, &self.at.scope, holes);
        let error = match prepare(PlaceholderPolicy::No) {
            Ok(ready) => return Rendered::Ready(ready, None),
            Err(error) => error,
        };
        let Some(until) = error.waits_for().map(ToString::to_string) else { return Rendered::Wrong(error) };
        match (prepare(PlaceholderPolicy::Contents), prepare(PlaceholderPolicy::Anywhere)) {
            (Ok(ready), _) => Rendered::Ready(ready, Some(until)),
            (_, Ok(ready)) if ready.unsendable().is_some() => Rendered::Ready(ready, Some(until)),
            (_, Ok(ready)) => Rendered::Shown(until, ready.summary()),
            _ => Rendered::Shown(until, action.key().to_owned()),
        }
    }

    /// Records the forecast for one placement. Returns whether the desired state certainly holds.
    async fn check_spot(
        &self,
        step: &Step,
        placement: &Placement,
        rendered: Rendered,
        verdict: Option<Result<Prediction, ActionError>>,
        action: &dyn Action,
    ) -> Result<bool, Halt> {
        let redact = |text: String| self.run.redactor().redact(text);
        let explain = self.dry.explain;
        let sends = match &rendered {
            Rendered::Ready(ready, _) if explain && !step.sensitive => {
                Some(redact(request(&ready.body(), &ready.sends())))
            }
            _ => None,
        };
        let (forecast, makes, body) = match (rendered, verdict) {
            (Rendered::Wrong(error), _) => (
                self.blocked(&Reason::new(ReasonCode::BadExpression, format!("cannot be rendered: {error}"))),
                None,
                None,
            ),
            (Rendered::Ready(ready, _), _) if let Some(why) = ready.unsendable() => {
                (self.blocked(&Reason::new(ReasonCode::Unsendable, why)), None, None)
            }
            (Rendered::Shown(until, what), _) => {
                let forecast = Forecast::UnknownUntil { step: until, reason: redact(format!("would do: {what}")) };
                (forecast, None, None)
            }
            (Rendered::Ready(ready, hole), Some(Ok(verdict))) => {
                let makes = ready.makes();
                let body = Digest::of(ready.body());
                if !matches!(verdict, Prediction::Blocked(..)) {
                    self.dry.known().passed.insert(super::outage::subject(&placement.executor, &*ready));
                }
                let forecast = self.forecast(step, placement, &*ready, hole, verdict);
                (forecast, Some(makes), Some(body))
            }
            (Rendered::Ready(ref ready, _), Some(Err(_)))
                if let Some(source) = ready.source().filter(|source| self.run.hosts.link(&source.host).is_none()) =>
            {
                let why = self.run.hosts.why_not(&placement.subject, std::slice::from_ref(&source.host));
                (self.blocked(&why), None, None)
            }
            // it cannot be asked yet, as when an earlier step adds its user
            (Rendered::Ready(ref ready, _), Some(Err(ActionError::Link(_))))
                if let Some(waiting @ Forecast::UnknownUntil { .. }) = self.lacking(step, &placement.executor) =>
            {
                (waiting, Some(ready.makes()), None)
            }
            (Rendered::Ready(..), Some(Err(error))) => (self.blocked(&error.reason()), None, None),
            (Rendered::Ready(..), None) => {
                let why = Reason::new(ReasonCode::Unreachable, format!("not connected to {}", placement.executor));
                (self.blocked(&Reason { unreachable: vec![placement.executor.clone()], ..why }), None, None)
            }
        };
        let forecast = match (forecast, self.lacking(step, &placement.executor)) {
            (forecast @ (Forecast::Holds | Forecast::Blocked { .. }), _) | (forecast, None) => forecast,
            (_, Some(lacking)) => lacking,
        };
        let holds = forecast == Forecast::Holds;
        match (&forecast, makes) {
            (Forecast::Holds, _) => self.held(step, &placement.subject),
            (_, makes) => {
                let blocked = matches!(forecast, Forecast::Blocked { .. });
                let makes = makes.unwrap_or_else(|| self.unrendered(action));
                let perhaps = self.is_perhaps(step, &placement.subject);
                let root = self.by_root(step, placement);
                let change = PredictedChange {
                    step: step.id.value.clone(),
                    makes,
                    body,
                    blocked,
                    perhaps,
                    root,
                    only_if: Vec::new(),
                };
                self.would_act(placement, &change, action.effect());
            }
        }
        self.foresee_sent(step, Some(placement), forecast, if holds { None } else { sends }).await?;
        Ok(holds)
    }

    /// Adjusts a prediction from the host's current state for the changes of earlier steps.
    fn forecast(
        &self,
        step: &Step,
        placement: &Placement,
        ready: &dyn PreparedAction,
        hole: Option<String>,
        verdict: Prediction,
    ) -> Forecast {
        let redact = |text: String| self.run.redactor().redact(text);
        let shown = |text: String| {
            let first = || format!("{}\n{NOT_SHOWN}", text.lines().next().unwrap_or_default());
            redact(if step.sensitive { first() } else { text.trim_end().to_owned() })
        };
        let makes = ready.makes();
        let known = self.dry.known();
        let changes = &known.changes;
        let on = &placement.executor;
        let same = changes.on(on).find(|change| makes.thing.is_some() && change.makes.thing == makes.thing);
        let alike = same.is_some_and(|same| same.body == Some(Digest::of(ready.body())));
        let unknown = |step: &str, words: &str, text: String| Forecast::UnknownUntil {
            step: step.to_owned(),
            reason: shown(format!("{words}{text}")),
        };
        let feeds = ready.source().and_then(|source| changes.feeding(source).next());
        if let Some(why) = changes.removal(on, &makes, &[]) {
            return self.blocked(&why);
        }
        match (verdict, hole, same) {
            (Prediction::Blocked(why, MissingResource::Source | MissingResource::Room), ..)
                if let Some(before) = feeds =>
            {
                unknown(&before.step, "not possible now: ", why)
            }
            (Prediction::Holds(text), None, _) if let Some(before) = feeds => {
                unknown(&before.step, "holds now: ", text)
            }
            (Prediction::WouldRun(command), ..) => Forecast::WouldRun { command: redact(command) },
            (Prediction::Blocked(why, missing), ..) => match changes.mending(on, missing, &makes).next() {
                Some(before) => unknown(&before.step, "not possible now: ", why),
                None => {
                    self.blocked(&self.with_provides_hint(makes.blocked(missing, why), changes.opaque(on, missing)))
                }
            },
            (Prediction::WouldChange(text) | Prediction::Holds(text), Some(step), _) => unknown(&step, "", text),
            (_, None, Some(same)) if alike && !same.perhaps => Forecast::Holds,
            (Prediction::WouldChange(text), None, Some(same)) if alike => unknown(&same.step, "", text),
            (Prediction::WouldChange(diff), None, _) => Forecast::WouldChange { diff: shown(diff) },
            (Prediction::Holds(text), None, Some(same)) if same.perhaps && !alike => {
                unknown(&same.step, "holds now: ", text)
            }
            (Prediction::Holds(_), None, Some(same)) if !alike => {
                let what = format!("{}\nholds now, but `{}` changes it first", ready.summary(), same.step);
                Forecast::WouldChange { diff: redact(what) }
            }
            (Prediction::Holds(_), None, Some(_)) => Forecast::Holds,
            (Prediction::Holds(text), None, None) => {
                match changes.about(on).find(|change| change.makes.may_decide(&makes)) {
                    Some(before) => unknown(&before.step, "holds now: ", text),
                    None => Forecast::Holds,
                }
            }
        }
    }

    /// Whether the step's `when` is still unknown.
    fn is_perhaps(&self, step: &Step, host: &str) -> bool {
        self.dry.known().perhaps(&step.path, Some(host)).is_some()
    }

    fn by_root(&self, step: &Step, placement: &Placement) -> bool {
        let user = plan::surroundings(step, placement, &self.at.scope).ok().and_then(|login| login.user);
        self.run.preflight().is_root(user.as_deref(), &placement.executor)
    }

    /// Sets the outputs of a step whose desired state already holds.
    fn held(&self, step: &Step, host: &str) {
        let id = &step.id.value;
        self.at.scope.foresee(id, host);
        if !self.is_perhaps(step, host) {
            self.at.scope.output(id, host, "changed", &Value::Bool(false));
            self.at.scope.outcome(id, host, "ok");
        }
    }

    /// Notes that a step would run: its outputs become unknown, and so do later observations of the host.
    fn would_act(&self, placement: &Placement, change: &PredictedChange, effect: RerunEffect) {
        self.at.scope.foresee(&change.step, &placement.subject);
        if effect != RerunEffect::Reads {
            self.dry.known().changes.add(placement, change);
        }
    }

    /// Fails if the log or the patterns of a watch can never be rendered, which would stop a run before the action.
    fn check_log(&self, step: &Step, about: &[String]) -> Result<(), Halt> {
        let Some(watch) = &step.watch else { return Ok(()) };
        let hosts = match &watch.hosts {
            Some(selector) if self.at.scope.waits_for(selector).is_some() => return Ok(()),
            Some(selector) => self.at.scope.resolve(selector).map_err(|why| super::stop(why.message))?,
            None => about.to_vec(),
        };
        let log =
            |host: &String| plan::log_of(watch, host, &self.at.scope).err().map(|error| (Some(host.clone()), error));
        let spec = || plan::watch_spec(watch, &hosts, &self.at.scope).err().map(|error| (None, error));
        match hosts.iter().find_map(log).or_else(spec) {
            Some((host, error)) if error.waits_for().is_none() => {
                let host = host.map_or_else(String::new, |host| format!("{host}: "));
                Err(super::stop(format!("{host}cannot watch the log: {error}")))
            }
            _ => Ok(()),
        }
    }

    pub(super) async fn check_watch(&self, step: &Step, hosts: &[String]) -> Result<(), Halt> {
        self.check_log(step, hosts)?;
        let since = step.watch.as_ref().and_then(|watch| watch.since.as_ref());
        let until = since.map_or_else(|| step.id.value.clone(), |since| since.value.clone());
        for host in hosts {
            self.at.scope.foresee(&step.id.value, host);
        }
        self.check_elsewhere(step, &[]).await?;
        self.at.scope.foresee(&step.id.value, "");
        let reason = self.run.redactor().redact("waits for lines of the log");
        Ok(self.foresee(step, None, Forecast::UnknownUntil { step: until, reason }).await?)
    }
}

/// Formats the body of an action for display: the user, the folder, and the script or the program with its arguments. Omits stdin
/// and the values of variables. `own` are refloat's built-in scripts, shown if the author wrote none.
fn request(body: &str, own: &[String]) -> String {
    let Ok(serde_json::Value::Object(body)) = serde_json::from_str(body) else { return body.to_owned() };
    let text = |name: &str| body.get(name).and_then(serde_json::Value::as_str).filter(|text| !text.is_empty());
    let list = |name: &str| {
        let all = body.get(name).and_then(serde_json::Value::as_array).into_iter().flatten();
        let all: Vec<&str> = all.filter_map(serde_json::Value::as_str).collect();
        shlex::try_join(all).unwrap_or_default()
    };
    if !body.contains_key("script") {
        return serde_json::Value::Object(body.clone()).to_string();
    }
    let script = text("script").unwrap_or_default();
    let mut how = String::new();
    for (word, name) in [("as", "user"), ("in", "cwd"), ("by", "shell")] {
        if let Some(value) = text(name) {
            let _ = write!(how, "{word} {value} ");
        }
    }
    let variables = body.get("env").and_then(serde_json::Value::as_array).into_iter().flatten();
    let variables: Vec<&str> = variables.filter_map(|one| one.get(0)?.as_str()).collect();
    if !variables.is_empty() {
        let _ = write!(how, "with {} ", variables.join(", "));
    }
    let arguments =
        [list("argv"), list("more")].into_iter().filter(|all| !all.is_empty()).collect::<Vec<_>>().join(" ");
    let own = own.iter().map(|text| text.trim()).collect::<Vec<_>>().join("\n… and then\n");
    let script = if script.is_empty() { own.as_str() } else { script.trim() };
    match (script, arguments.as_str()) {
        ("", arguments) => format!("{how}{arguments}"),
        (script, "") => format!("{how}{script}"),
        (script, arguments) => format!("{how}{script}\n  … with {arguments}"),
    }
}

#[cfg(test)]
mod tests {
    use super::request;

    #[test]
    fn a_body_in_request() {
        let body = r#"{"script":"echo \"$1\"","argv":["a b"],"more":[],"stdin":"x","user":"root","env":[["A","d"]],"cwd":null}"#;
        assert_eq!(request(body, &[]), "as root with A echo \"$1\"\n  … with 'a b'");
        assert_eq!(request(r#"{"script":"","argv":["ls","-l"],"user":null}"#, &[]), "ls -l");
        let own = r#"{"script":"","argv":null,"more":["/x","0644"],"user":"root"}"#;
        let texts = ["stage\n", "commit\n"].map(str::to_owned);
        assert_eq!(request(own, &texts), "as root stage\n… and then\ncommit\n  … with /x 0644");
        assert_eq!(request("POST http://x/", &[]), "POST http://x/");
    }
}
