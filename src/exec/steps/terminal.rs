//! Runs a step with `terminal: true`: at the operator's terminal, or else as a task with the command to copy.
//!
//! Either way it is a unit, so it counts as a change and starts at most once. The journal gets no input and no output.

use secrecy::ExposeSecret as _;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use crate::decide::attempt::Attempt;
use crate::operator::{ExpectedAnswer, OperatorQuestion};
use crate::position::WalkPosition;
use crate::progress::gaps::WaitReason;
use crate::run::Run;
use crate::stop::{Halt, RunStop, StopKind};
use crate::units::{Done, Part, keep_outputs, stop_of};
use refloat_action::{Action, ActionError, ActionOutput, ActionResult, PreparedAction, RerunEffect};
use refloat_base::patience::stretch;
use refloat_base::reason::ReasonCode;
use refloat_event::{QuestionKind, RunState};
use refloat_inventory::HostName;
use refloat_plan::HostValues;
use refloat_runbook::Step;
use refloat_template::Value;
use refloat_transport::HostCommand;

impl Run {
    /// Runs one attempt of the step, which has not started before.
    pub(super) async fn at_terminal(
        &self,
        at: &WalkPosition,
        action: &dyn Action,
        step: &Step,
        attempt: &Attempt,
        ready: Box<dyn PreparedAction>,
    ) -> Result<(), Halt> {
        let placement = &attempt.placement;
        let host = attempt.placement.subject.as_str();
        let command = ready.command().ok_or_else(|| RunStop::bad_expression("only `run` can have a terminal"))?;
        let task = task(at, step, attempt, &command, &ready.in_full());
        // a person who has said that it is done must not get it a second time
        let due = task.stored(&at.pass, self.redactor());
        let is_done = self.memory.as_ref().is_some_and(|memory| memory.said(at, &due).is_some());
        let by_hand = is_done || !self.operator.lends_terminal();
        if by_hand {
            self.gates().confirm(at, &task, step).await?;
        }
        let units = self.units();
        let parts = units.begin(at, action, step, std::slice::from_ref(attempt), vec![ready], vec![false]).await?;
        for part in &parts {
            let work =
                async { if by_hand { Ok(applied(None)) } else { self.lend(action, step, part, &command).await } };
            match units.perform(at, step, part, Box::pin(work), CancellationToken::new()).await? {
                Ok(applied) => keep_outputs(self.redactor(), at, step, host, &applied)?,
                Err(error) => {
                    let mut stop = stop_of(placement, &error, &step.path);
                    if stop.kind == StopKind::Unknown {
                        if self.is_seen_done(at, step, attempt).await? {
                            continue;
                        }
                        stop.next = self.ways_on(step, placement, RerunEffect::Once);
                    }
                    at.scope.outcome(&step.id.value, host, "failed");
                    return Err(stop.into());
                }
            }
        }
        at.scope.outcome(&step.id.value, host, "changed");
        Ok(())
    }

    /// Lends the operator's terminal to a command, until that ends.
    async fn lend(&self, action: &dyn Action, step: &Step, part: &Part<'_>, command: &HostCommand) -> Done {
        let heading = format!("{}: {}", place(&part.placement.executor, command), part.ready.summary());
        let purpose = step.title.iter().chain(&step.why).map(String::as_str);
        let heading =
            self.redactor().redact([heading.as_str()].into_iter().chain(purpose).collect::<Vec<_>>().join("\n"));
        let began = Instant::now();
        let lent = self.operator.lend_terminal(self.log.with_state(RunState::last_seq), heading.as_str()).await;
        let exit = part.writer.at_terminal(command, step.surroundings.timeout.map(stretch)).await;
        drop(lent);
        self.hosts.silences.forget();
        self.progress.gaps.waited(WaitReason::Task, began, &self.log);
        let exit = exit?;
        if action.invoked().is_some_and(|invoked| invoked.ok_codes.contains(&exit)) {
            return Ok(applied(Some(exit)));
        }
        let reason = format!("exit {exit}");
        Err(ActionError::Failed { code: ReasonCode::CommandFailed, reason, exit: Some(exit), printed: Box::default() })
    }
}

/// The result of a command whose output nobody has kept. One that was run by hand has no exit code either.
fn applied(exit: Option<i32>) -> ActionResult {
    let nothing = ["stdout", "stderr", "value"].map(|name| (name, Value::Null));
    let result = Value::map([("exit", exit.map_or(Value::Null, Value::from))].into_iter().chain(nothing));
    ActionResult { changed: true, result, printed: ActionOutput::default(), artifact: None }
}

/// "on db-1, as postgres".
fn place(host: &str, command: &HostCommand) -> String {
    let host = if host == HostName::CONTROLLER { "the controller" } else { host };
    format!("on {host}{}", command.user.as_ref().map(|user| format!(", as {user}")).unwrap_or_default())
}

/// The question that has a person run the command.
fn task(at: &WalkPosition, step: &Step, attempt: &Attempt, command: &HostCommand, text: &str) -> OperatorQuestion {
    let env = at.scope.env_of(step);
    let is_secret = |name: &str| {
        env.get(name).is_none_or(|(text, scope)| {
            text.render(&HostValues::new(scope, Some(&attempt.placement.subject), None))
                .is_ok_and(|rendered| rendered.secret)
        })
    };
    let line = to_copy(command, text, is_secret);
    OperatorQuestion {
        step: step.path.clone(),
        kind: QuestionKind::Gate,
        values: serde_json::json!([attempt.unit.key(), line]),
        message: format!("Run this in a terminal {}:\n\n{line}", place(&attempt.placement.executor, command)),
        markdown: Vec::new(),
        expects: ExpectedAnswer::Deed { skip: false },
    }
}

/// The command with its user, folder and environment, for a POSIX shell. It asks for secrets, which no command line may have.
fn to_copy(command: &HostCommand, text: &str, is_secret: impl Fn(&str) -> bool) -> String {
    let quote = |word: &str| shlex::try_quote(word).unwrap_or_default().into_owned();
    // after `TOKEN:`, the rest of the line would be masked
    let asks = |name: &str| format!("printf \"{name}? \"; stty -echo; read -r {name}; stty echo; echo; export {name}");
    let variables = command.env.iter().map(|(name, value)| {
        if is_secret(name) { asks(name) } else { format!("export {name}={}", quote(value.expose_secret())) }
    });
    let folder = command.cwd.iter().map(|folder| format!("cd {}", quote(folder)));
    let lines: Vec<String> = folder.chain(variables).chain([text.trim_end().to_owned()]).collect();
    if command.user.is_none()
        && command.shell.is_none()
        && !lines.iter().any(|line| line.contains([';', '\n', '|', '&']))
    {
        return lines.join(" && ");
    }
    let sudo = command.user.as_ref().map(|user| format!("sudo -H -u {} ", quote(user))).unwrap_or_default();
    let script = lines.join("\n").replace('\'', r"'\''");
    format!("{sudo}{} -ec '{script}'", quote(command.shell.as_deref().unwrap_or("sh")))
}
