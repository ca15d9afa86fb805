//! `service`: starts, stops, restarts, reloads, enables, disables or masks a service. Success depends on the state that
//! is read back and holds for a second, or the manager vouches for a stop;
//! not on the exit code of the manager's tool.

use std::time::Duration;

use schemars::JsonSchema;
use serde::Deserialize;

use crate::supply::LikelySupply;
use crate::words::{clip, invalid, seconds};
use refloat_base::BoxFuture;
use refloat_base::diag::Diagnostics;
use refloat_base::ids::UnitKey;
use refloat_base::patience;
use refloat_template::{AnyText, EvalError, Plain, Text, Value};
use refloat_text::{self as text, Dur, Sp, Tree};
use refloat_transport::{HostReader, HostWriter, UnitWork, WorkResult};

use super::check::{HostEffects, MissingResource, Prediction};
use super::leaf::{ActionEntry, Decode};
use super::{
    Action, ActionContext, ActionDescription, ActionError, ActionResult, BuiltInScript, LogsToMark, PreparedAction,
    RerunEffect, StepLogin, written,
};
use manager::{ManagerReport, WantedServiceState};
use started::ServiceChange;

pub(super) mod manager;
pub(super) mod pod;
mod simulated;
pub(super) mod started;

#[derive(Debug)]
pub struct ServiceAction {
    name: Text<Plain>,
    state: Option<WantedServiceState>,
    wait: bool,
    kill_after: Option<Duration>,
    check_start: Option<bool>,
    check_stopped: bool,
    enabled: Option<bool>,
    masked: Option<bool>,
}

/// A service and its state.
#[derive(Deserialize, JsonSchema)]
#[schemars(rename = "service", deny_unknown_fields)]
struct Fields {
    /// Its name in the service manager, or `podman:NAME`, `docker:NAME`, `kubelet:FILE` or `pod:CONTAINER`.
    name: Text<Plain>,
    /// The state that it should be in.
    state: Option<Sp<WantedServiceState>>,
    /// Whether to wait until the service is ready (systemd's `Type=notify`); true by default.
    /// If false, the step ends once the main process runs.
    wait: Option<Sp<bool>>,
    /// With `state: stopped`: the time that it gets to stop before its processes are killed.
    kill_after: Option<Sp<Dur>>,
    /// Whether to refuse a stop or restart if the service would not start again. By default, it is checked unless the stop is
    /// for good.
    check_start: Option<Sp<bool>>,
    /// With `state: stopped`: whether to check that it is still stopped before each later change in the step's group.
    check_stopped: Option<Sp<bool>>,
    /// Whether it starts at boot.
    enabled: Option<bool>,
    /// Whether nothing can start it, not even another unit; only systemd has masks.
    masked: Option<Sp<bool>>,
}

pub(super) const ENTRY: ActionEntry = ActionEntry {
    key: "service",
    about: "Starts, stops, restarts, reloads or masks a service, or sets whether it starts at boot.",
    effect: "idempotent; `restarted` and `reloaded` act each time",
    example: "id: web\nhosts: web\nsudo: true\nservice: { name: web, state: started, enabled: true }\n",
    schema: |g| g.subschema_for::<Fields>(),
    decode: Decode::Action(decode),
    simulated: simulated::CALLS,
};

fn decode(tree: &Tree, diags: &Diagnostics) -> Option<Box<dyn Action>> {
    let Fields { name, state, wait, kill_after, check_start, check_stopped, enabled, masked } =
        text::decode(tree, diags)?;
    let starts = matches!(
        state.as_ref().map(|state| state.value),
        Some(WantedServiceState::Started | WantedServiceState::Restarted)
    );
    if let (Some(wait), false) = (&wait, starts) {
        diags.error("not-on-this", wait.span, "`wait` needs `state: started` or `state: restarted`").help("remove it");
    }
    let stops = state.as_ref().is_some_and(|state| state.value == WantedServiceState::Stopped);
    if let (Some(kill_after), false) = (&kill_after, stops) {
        diags.error("not-on-this", kill_after.span, "`kill_after` needs `state: stopped`").help("remove it");
    }
    if let (Some(check), false) = (&check_stopped, stops) {
        diags.error("not-on-this", check.span, "`check_stopped` needs `state: stopped`").help("remove it");
    }
    let check_stopped = check_stopped.is_some_and(|check| check.value);
    let restarts = state.as_ref().is_some_and(|state| state.value == WantedServiceState::Restarted);
    if let (Some(check), false) = (&check_start, stops || restarts) {
        diags
            .error("not-on-this", check.span, "`check_start` needs `state: stopped` or `state: restarted`")
            .help("remove it");
    }
    let check_start = check_start.map(|check| check.value);
    if let Some(masked) = masked.filter(|masked| masked.value && (enabled == Some(true) || (state.is_some() && !stops)))
    {
        let message = "a masked service can be neither started nor enabled";
        diags.error("not-together", masked.span, message).help("write `state: stopped`, or `masked: false`");
    }
    let masked = masked.map(|masked| masked.value);
    if state.is_none() && enabled.is_none() && masked.is_none() {
        if !diags.has_errors_within(tree.span) {
            diags
                .error("no-state", tree.span, "no state is set for this service")
                .help("add `state: started|stopped|restarted|reloaded`, `enabled: true|false` or `masked: true|false`");
        }
        return None;
    }
    let wait = wait.is_none_or(|wait| wait.value);
    let kill_after = kill_after.map(|after| after.value.0);
    Some(Box::new(ServiceAction {
        name,
        state: state.map(|s| s.value),
        wait,
        kill_after,
        check_start,
        check_stopped,
        enabled,
        masked,
    }))
}

impl ServiceAction {
    /// Whether one of these later steps starts this service, and none changes its mask before.
    pub fn is_started_by<'a>(&self, later: impl Iterator<Item = &'a Self>) -> bool {
        let same = later.filter(|other| other.name.source().value == self.name.source().value);
        same.take_while(|other| other.masked.is_none()).any(|other| other.starts(self))
    }

    /// Whether it stops a service that must stay stopped.
    pub fn checks_stopped(&self) -> bool {
        self.check_stopped
    }

    /// Whether the service runs after it; `None` if it neither starts nor stops it.
    pub fn runs(&self) -> Option<bool> {
        match self.state? {
            WantedServiceState::Started | WantedServiceState::Restarted => Some(true),
            WantedServiceState::Stopped => Some(false),
            WantedServiceState::Reloaded => None,
        }
    }

    /// Whether it starts the service of another step.
    pub fn starts(&self, other: &Self) -> bool {
        self.name.source().value == other.name.source().value
            && matches!(self.state, Some(WantedServiceState::Started | WantedServiceState::Restarted))
    }

    fn checks_start(&self, start_follows: bool) -> bool {
        self.check_start.unwrap_or(match self.state {
            _ if self.masked.is_some() => false,
            Some(WantedServiceState::Restarted) => true,
            Some(WantedServiceState::Stopped) => start_follows && self.enabled != Some(false),
            _ => false,
        })
    }

    pub fn started(name: Text<Plain>) -> Self {
        Self {
            name,
            state: Some(WantedServiceState::Started),
            wait: true,
            kill_after: None,
            check_start: None,
            check_stopped: false,
            enabled: None,
            masked: None,
        }
    }
}

impl Action for ServiceAction {
    fn key(&self) -> &'static str {
        "service"
    }

    fn likely_supplies(&self) -> Option<Vec<LikelySupply>> {
        Some(vec![LikelySupply::Processes, LikelySupply::SomePath])
    }

    fn as_service(&self) -> Option<&ServiceAction> {
        Some(self)
    }

    fn undoes_itself(&self) -> bool {
        true
    }

    fn effect(&self) -> RerunEffect {
        match self.state {
            Some(WantedServiceState::Restarted | WantedServiceState::Reloaded) => RerunEffect::Once,
            Some(WantedServiceState::Started | WantedServiceState::Stopped) | None => RerunEffect::Idempotent,
        }
    }

    fn texts<'a>(&'a self, visit: &mut dyn FnMut(&'a dyn AnyText)) {
        visit(&self.name);
    }

    fn brief(&self) -> String {
        let state = self.state.map(|state| match state {
            WantedServiceState::Started => "start",
            WantedServiceState::Stopped => "stop",
            WantedServiceState::Restarted => "restart",
            WantedServiceState::Reloaded => "reload",
        });
        let boot = self.enabled.map(|on| if on { "enable" } else { "disable" });
        let mask = self.masked.map(|on| if on { "mask" } else { "unmask" });
        let verbs: Vec<&str> = [state, boot, mask].into_iter().flatten().collect();
        let kill = self.kill_after.map(|after| format!(", and kill it if it still runs after {}", seconds(after)));
        format!("{} the service {}{}", verbs.join(" and "), self.name.source().value, kill.unwrap_or_default())
    }

    fn describe(&self) -> ActionDescription {
        let name = written(&self.name);
        let now = self.state.map(|state| match state {
            WantedServiceState::Started => format!("starts the service {name}, unless it runs"),
            WantedServiceState::Stopped => format!("stops the service {name}, if it runs"),
            WantedServiceState::Restarted => format!("restarts the service {name}"),
            WantedServiceState::Reloaded => format!("reloads the service {name}"),
        });
        let now = now.map(|now| match self.kill_after {
            Some(after) => format!("{now}, and kills it if it still runs after {}", seconds(after)),
            None if self.wait => now,
            None => format!("{now}, without waiting until it is ready"),
        });
        let boot = self.enabled.map(|on| if on { "enables" } else { "disables" });
        let mut parts = Vec::from_iter(now);
        let mask = self.masked.map(|on| if on { ("masks", ", so that nothing can start it") } else { ("unmasks", "") });
        for (verb, rest) in boot.map(|verb| (verb, " at boot")).into_iter().chain(mask) {
            let subject = if parts.is_empty() { format!("the service {name}") } else { "it".to_owned() };
            parts.push(format!("{verb} {subject}{rest}"));
        }
        ActionDescription::new(parts.join("; "))
    }

    fn prepare(&self, cx: &ActionContext<'_>) -> Result<Box<dyn PreparedAction>, EvalError> {
        let name = cx.render(&self.name)?;
        let plain = |b: u8| b.is_ascii_alphanumeric() || b"-_.@:\\".contains(&b);
        if name.is_empty() || name.starts_with('-') || !name.bytes().all(plain) {
            return Err(invalid(format!("invalid service name `{name}`")));
        }
        if let Some(after) = self.kill_after.filter(|after| *after >= cx.timeout) {
            let after = seconds(after);
            let timeout = seconds(cx.timeout);
            return Err(invalid(format!(
                "`kill_after` ({after}) must be shorter than the step's `timeout` ({timeout})"
            )));
        }
        Ok(Box::new(Change {
            name,
            state: self.state,
            wait: self.wait,
            kill_after: self.kill_after,
            enabled: self.enabled,
            masked: self.masked,
            checks_start: self.checks_start(cx.start_follows),
            repeats: false,
            manager: cx.login.service_manager.clone().unwrap_or_default(),
            login: cx.login.clone(),
            work: cx.login.work(cx.timeout),
        }))
    }
}

/// A rendered change of a service.
#[derive(Clone, Debug)]
pub(super) struct Change {
    name: String,
    state: Option<WantedServiceState>,
    wait: bool,
    kill_after: Option<Duration>,
    enabled: Option<bool>,
    masked: Option<bool>,
    /// Whether it refuses to stop a service that would not start again.
    checks_start: bool,
    /// Whether its undo restarts or reloads the service again, if it ran before.
    repeats: bool,
    manager: String,
    login: StepLogin,
    work: UnitWork,
}

/// Prints the state before and after.
const CHANGE: &str = include_str!("service/change.sh");

/// Prints the state, and the obstacle to a new start if that is checked. Fails if `$3` asks for a mask and the manager has none.
const LOOK: &str = r#"
manager "$2" "$1"
can_mask "${3-}"
name=$1
s=$(state "$name")
echo "$s"
[ -z "${checks_start-}" ] || obstacle "$s"
"#;

/// Precedes [`CHANGE`] and [`LOOK`] for `check_start`.
const STARTABLE: &str = concat!("checks_start=1\n", include_str!("service/startable.sh"));

/// Precedes [`CHANGE`] for `kill_after`.
const KILL: &str = include_str!("service/kill.sh");

/// Precedes [`CHANGE`] for an undo, and makes the kept state the wanted one. `again` is the order for a service that ran.
const UNDO: &str = r#"
if [ ! -e "$refloat_kept" ]; then manager "$2" "$1"; s=$(state "$1"); echo "$s"; echo "$s"; exit 0; fi
read -r was_run was_enabled _ _ _ was_mask <"$refloat_kept"
levels=$(sed 1d "$refloat_kept")
refloat_kept=
case $was_run in running) w=${again:-started};; stopped) w=stopped;; *) w=as-before;; esac
[ "$w" != reloaded ] || case $(manager "$2" "$1"; state "$1") in running*) ;; *) w=started;; esac
case $was_enabled in yes|no) ;; *) was_enabled=-;; esac
[ -n "${8-}" ] && was_mask=${was_mask:--} || was_mask=
set -- "$1" "$2" "$w" "$was_enabled" "$5" "${again:+${6-}}" '' "$was_mask"
"#;

/// The script's time limit in seconds: just under the step's timeout, so that it can still report the cause.
fn limit(timeout: Duration) -> u64 {
    timeout.as_secs().saturating_sub(3).max(1)
}

impl Change {
    /// The change script, preceded by `first`.
    fn text(&self, first: &str) -> String {
        let limit = limit(self.work.timeout);
        let factor = patience::factor();
        let give_up = if self.wait { None } else { self.login.give_up_after.map(|after| after.as_secs().to_string()) };
        manager::script(
            &self.name,
            &self.login.services,
            &format!("limit={limit} factor={factor} give_up={}\n{first}{CHANGE}", give_up.unwrap_or_default()),
        )
    }

    fn script(&self) -> BuiltInScript {
        // a resume may have another `--patience`, and must send the same arguments
        let limit = limit(self.work.timeout / patience::factor());
        let enabled = self.enabled.map_or("-", |enabled| if enabled { "yes" } else { "no" });
        let wanted = self.state.map_or("-", WantedServiceState::word);
        let patience = limit.min(120 + self.kill_after.map_or(0, |after| after.as_secs())).to_string();
        let kill_after = self.kill_after.map(|after| after.as_millis().to_string());
        let mut args: Vec<&str> = vec![&self.name, &self.manager, wanted, enabled, &patience];
        // `resume` compares the arguments, so newer options add theirs only when they are set
        match &kill_after {
            Some(millis) => args.extend(["", millis.as_str()]),
            None if self.wait => {}
            None => args.push("begun"),
        }
        if let Some(masked) = self.masked {
            args.resize(7, "");
            args.push(if masked { "masked" } else { "-" });
        }
        let kill = if kill_after.is_some() { KILL } else { "" };
        BuiltInScript::new("service", self.text(&self.with_check(kill)), &args)
    }

    fn with_check(&self, text: &str) -> String {
        [if self.checks_start { STARTABLE } else { "" }, text].concat()
    }

    /// The order that its undo repeats.
    fn again(&self) -> Option<&'static str> {
        if self.repeats { self.state.map(WantedServiceState::word) } else { None }
    }

    /// Describes the wanted state.
    fn words(&self) -> String {
        let enabled = self.enabled.map(|enabled| if enabled { "enabled" } else { "disabled" });
        let soon = (!self.wait).then_some("not waited for");
        let kill = self.kill_after.map(|after| format!("killed after {} if needed", seconds(after)));
        let words =
            self.state.map(WantedServiceState::word).into_iter().chain(soon).chain(kill.as_deref()).chain(enabled);
        words.chain(self.masked.map(|masked| if masked { "masked" } else { "unmasked" })).collect::<Vec<_>>().join(", ")
    }

    /// Parses the states before and after the change.
    fn states(&self, done: WorkResult) -> Result<(WorkResult, ManagerReport, ManagerReport), ActionError> {
        let text = String::from_utf8_lossy(&done.stdout).into_owned();
        let mut states = text.lines().filter_map(manager::parse);
        match (states.next(), states.next()) {
            (Some(before), Some(after)) => Ok((done, before, after)),
            _ => Err(ActionError::failed(format!("cannot read the state of {}: {}", self.name, clip(&text)))),
        }
    }

    fn predict(&self, state: &ManagerReport) -> Prediction {
        if state.run == manager::ServiceRunStatus::Absent {
            Prediction::Blocked(format!("{}: {state}", self.name), MissingResource::Service)
        } else if self.is(state) {
            Prediction::Holds(format!("{} is {state}", self.name))
        } else {
            Prediction::WouldChange(format!("{}, now {state}", self.summary()))
        }
    }

    /// Whether `state` is the wanted one. Always false for a restart or reload.
    fn is(&self, state: &ManagerReport) -> bool {
        let runs = match self.state {
            None => true,
            Some(WantedServiceState::Started) if self.wait => state.running(),
            Some(WantedServiceState::Started) => state.has_begun(),
            Some(WantedServiceState::Stopped) => state.run == manager::ServiceRunStatus::Stopped,
            Some(WantedServiceState::Restarted | WantedServiceState::Reloaded) => false,
        };
        let mask = self.masked.is_none_or(|masked| state.mask.as_deref() == masked.then_some("masked"));
        runs && mask && self.enabled.is_none_or(|enabled| state.enabled == Some(enabled))
    }
}

impl PreparedAction for Change {
    fn summary(&self) -> String {
        format!("{} {}", self.name, self.words())
    }

    fn sends(&self) -> Vec<String> {
        vec![self.script().text]
    }

    fn makes(&self) -> HostEffects {
        let reloads = self.state == Some(WantedServiceState::Reloaded);
        HostEffects {
            reloads,
            unmasks: self.masked == Some(false),
            ..HostEffects::service(&self.name, self.state != Some(WantedServiceState::Stopped))
        }
    }

    fn with_repeat(&self) -> Option<Box<dyn PreparedAction>> {
        Some(Box::new(Self { repeats: true, ..self.clone() }))
    }

    fn service(&self) -> Option<ServiceChange> {
        let starts = self.state? != WantedServiceState::Stopped;
        let state = Some(if starts { WantedServiceState::Started } else { WantedServiceState::Stopped });
        let wanted = Self { state, wait: false, checks_start: false, enabled: None, masked: None, ..self.clone() };
        Some(ServiceChange { name: self.name.clone(), starts, wanted })
    }

    fn body(&self) -> String {
        super::body(&self.work, &self.script().args)
    }

    fn check<'a>(&'a self, look: &'a dyn HostReader) -> BoxFuture<'a, Result<Prediction, ActionError>> {
        Box::pin(async move {
            if let Some(pod) = pod::of(look, &self.name) {
                return self.check_pod(look, pod).await;
            }
            let mut script = BuiltInScript::new(
                "service-state",
                manager::script(&self.name, &self.login.services, &self.with_check(LOOK)),
                &[&self.name, &self.manager],
            );
            script.args.extend((self.masked == Some(true)).then(|| "masked".to_owned()));
            let answer = look.ask(&script.ask(&self.work)).await?;
            let said = String::from_utf8_lossy(&answer.stdout).into_owned();
            let mut lines = said.lines();
            let Some(state) = lines.next().and_then(manager::parse) else { return super::blocked(&answer) };
            Ok(match lines.next() {
                Some(why) => {
                    Prediction::Blocked(format!("{} would not start again: {why}", self.name), MissingResource::Start)
                }
                None => self.predict(&state),
            })
        })
    }

    fn apply<'a>(
        &'a self,
        writer: &'a HostWriter<'a>,
        logs: LogsToMark,
    ) -> BoxFuture<'a, Result<ActionResult, ActionError>> {
        Box::pin(async move {
            let work = UnitWork { cursors: logs.sources, kept: vec![*writer.key()], ..self.script().work(&self.work) };
            let (done, before, after) = match pod::of(writer.look(), &self.name) {
                Some(pod) => self.apply_to_pod((writer, pod), (&work, logs.noted)).await?,
                None => self.states(super::succeed(writer.run(&work, logs.noted).await?, &work)?)?,
            };
            let changed = !self.is(&before);
            let result = Value::map([
                (
                    "state".to_owned(),
                    Value::str(if !self.wait && after.has_begun() { "running" } else { after.word() }),
                ),
                ("before".to_owned(), Value::str(before.word())),
            ]);
            Ok(ActionResult { printed: done.into(), ..ActionResult::new(changed, result) })
        })
    }

    fn undoes(&self) -> Option<String> {
        Some(match self.again() {
            Some(again) => format!("{} {again} again, to read the restored files", self.name),
            None => format!("{} as it was before it was {}", self.name, self.words()),
        })
    }

    fn undo<'a>(
        &'a self,
        writer: &'a HostWriter<'a>,
        applied: &'a [UnitKey],
    ) -> BoxFuture<'a, Result<ActionResult, ActionError>> {
        Box::pin(async move {
            let first = format!("again={}{UNDO}", self.again().unwrap_or_default());
            let script = BuiltInScript { call: "service-undo", text: self.text(&first), ..self.script() };
            let work = UnitWork { kept: applied.to_vec(), ..script.work(&self.work) };
            let (done, before, after) = match pod::of(writer.look(), &self.name) {
                Some(pod) => self.undo_in_pod((writer, pod), &work).await?,
                None => self.states(super::succeed(writer.run(&work, None).await?, &work)?)?,
            };
            let changed = (before.run, before.enabled, &before.mask) != (after.run, after.enabled, &after.mask)
                || self.repeats && after.has_begun();
            let result = Value::map([("state".to_owned(), Value::str(after.word()))]);
            Ok(ActionResult { printed: done.into(), ..ActionResult::new(changed, result) })
        })
    }

    fn undo_by_hand(&self, outputs: &serde_json::Value, kept: &str) -> Option<String> {
        let run = match outputs["before"].as_str() {
            Some("running") | None if let Some(again) = self.again() => {
                format!("{} the service {}", again.trim_end_matches("ed"), self.name)
            }
            Some("running") => format!("start the service {}, it was running", self.name),
            Some("stopped") => format!("stop the service {}, it was stopped", self.name),
            Some(_) | None => format!("restore the service {} to what it was", self.name),
        };
        let run = match self.masked {
            Some(_) => format!("mask {} if {kept} has the word `masked`, else unmask it; {run}", self.name),
            None => run,
        };
        Some(match self.enabled {
            Some(_) => format!("{run}; enable it if the second word in {kept} is `yes`, disable it if it is `no`"),
            None => run,
        })
    }
}
