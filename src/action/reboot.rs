//! `reboot`: restarts the host, and waits for a new boot. A detached process triggers the restart once, so that the
//! step's end is recorded before the host goes down. The boot is read from the host, so a resumed run finds the result
//! under the same key.
//!
//! Limit: a host that loses its claims on restart, because its home folder is not persistent, cannot tell a resumed run
//! that it has already restarted.

use std::time::Duration;

use schemars::JsonSchema;
use serde::Deserialize;

use crate::supply::LikelySupply;
use crate::words::{clip, seconds};
use refloat_base::BoxFuture;
use refloat_base::diag::Diagnostics;
use refloat_base::patience::stretch;
use refloat_template::{AnyText, EvalError, Value};
use refloat_text::{self as text, Dur, Tree};
use refloat_transport::{CommandAnswer, HostCommand, HostReader, HostWriter, LinkError, UnitWork};

use super::check::Prediction;
use super::leaf::{ActionEntry, Decode};
use super::simulated::{ScriptCall, SimulatedMachine, bad, good};
use super::{
    Action, ActionContext, ActionDescription, ActionError, ActionResult, BuiltInScript, LogsToMark, PreparedAction,
    RerunEffect, succeed,
};

/// A restart.
#[derive(Debug, Deserialize, JsonSchema)]
#[schemars(rename = "reboot", deny_unknown_fields)]
pub struct RebootAction {
    /// The time in which the host must be back; 5m by default.
    within: Option<Dur>,
}

pub(super) const ENTRY: ActionEntry = ActionEntry {
    key: "reboot",
    about: "Restarts the host and waits until it is back.",
    effect: "restarts each time; never twice in one run",
    example: "id: restart\nhosts: web\nsudo: true\nreboot: { within: 10m }\nundo: none\nwhy: the new kernel is in use from the next boot on\n",
    schema: |g| g.subschema_for::<RebootAction>(),
    decode: Decode::Action(decode),
    simulated: &[("boot", |_, host| good(format!("simulated-{}", host.boots))), ("reboot", simulated)],
};

/// The default of `within`.
const WITHIN: Duration = Duration::from_mins(5);

/// The polling interval.
const AGAIN: Duration = Duration::from_secs(1);

fn decode(tree: &Tree, diags: &Diagnostics) -> Option<Box<dyn Action>> {
    text::decode::<RebootAction>(tree, diags).map(|action| Box::new(action) as Box<dyn Action>)
}

impl Action for RebootAction {
    fn key(&self) -> &'static str {
        "reboot"
    }

    fn likely_supplies(&self) -> Option<Vec<LikelySupply>> {
        None
    }

    fn effect(&self) -> RerunEffect {
        RerunEffect::Once
    }

    fn restarts_host(&self) -> bool {
        true
    }

    fn texts<'a>(&'a self, _visit: &mut dyn FnMut(&'a dyn AnyText)) {}

    fn describe(&self) -> ActionDescription {
        let within = self.within.map_or(WITHIN, |Dur(within)| within);
        ActionDescription::new(format!("restarts the host, which must be back within {}", seconds(within)))
    }

    fn prepare(&self, cx: &ActionContext<'_>) -> Result<Box<dyn PreparedAction>, EvalError> {
        let within = self.within.map_or(WITHIN, |Dur(within)| within);
        Ok(Box::new(Restart { within, work: cx.login.work(cx.timeout) }))
    }
}

#[derive(Debug)]
struct Restart {
    within: Duration,
    work: UnitWork,
}

/// Prints the current boot, and the file that gets the error if the reboot command fails. The pause leaves time to
/// record the end of this step; the host may go down at any moment after it.
const SCRIPT: &str = r#"
before=$1
[ "$(id -u)" = 0 ] || { echo 'only root can restart a host; add `sudo: true`' >&2; exit 3; }
if [ -d /run/systemd/system ] && command -v systemctl >/dev/null; then set -- systemctl reboot
elif command -v reboot >/dev/null; then set -- reboot
elif command -v shutdown >/dev/null; then set -- shutdown -r now
else echo 'found no systemctl, reboot or shutdown' >&2; exit 4; fi
error=/run/refloat-reboot.$$
rm -f "$error"
setsid /bin/sh -c '
sleep 2
said=$("$@" 2>&1) && exit
code=$?
# the shutdown itself may end the command with a signal
[ "$code" -gt 128 ] || { umask 022; printf "%s\n" "\`$*\` failed with exit $code${said:+: $said}" >"$0"; }
' "$error" "$@" </dev/null >/dev/null 2>&1 &
echo "$before"
echo "$error"
"#;

/// The boot ID that the runner read when it started. A reconnected link has a new runner.
async fn boot(look: &dyn HostReader) -> Result<String, LinkError> {
    let ask =
        HostCommand { call: "boot", timeout: Duration::from_secs(10), ..HostCommand::script("printf %s \"$_boot\"") };
    let answer = look.ask(&ask).await?;
    Ok(String::from_utf8_lossy(&answer.stdout).into_owned())
}

/// The error of the reboot command, if it has failed.
async fn failure(look: &dyn HostReader, file: Option<&str>) -> Option<String> {
    let like = HostCommand { timeout: Duration::from_secs(10), ..HostCommand::default() };
    let answer = look.ask(&BuiltInScript::new("boot", r#"cat "$1""#, &[file?]).ask(&like)).await.ok()?;
    let said = String::from_utf8_lossy(&answer.stdout);
    (!said.trim().is_empty()).then(|| clip(said.trim()))
}

impl Restart {
    /// Waits for a boot other than `before`, or for an error in `file`.
    async fn another(&self, look: &dyn HostReader, before: &str, file: Option<&str>) -> Result<(), ActionError> {
        let mut last = Ok(());
        let waited = tokio::time::timeout(stretch(self.within), async {
            loop {
                last = match boot(look).await {
                    Ok(now) if !now.is_empty() && now != before => return Ok(()),
                    Ok(_) => match failure(look, file).await {
                        Some(error) => return Err(ActionError::failed(error)),
                        None => Ok(()),
                    },
                    Err(error) => Err(error),
                };
                tokio::time::sleep(AGAIN).await;
            }
        });
        if let Ok(ended) = waited.await {
            return ended;
        }
        let within = seconds(stretch(self.within));
        Err(match last {
            Ok(()) => ActionError::failed(format!("the host did not restart within {within}")),
            Err(error) => {
                let reason = format!("the host is not back within {within}: {error}");
                ActionError::Link(LinkError::Lost { reason })
            }
        })
    }
}

impl PreparedAction for Restart {
    fn summary(&self) -> String {
        format!("restart, and be back within {}", seconds(self.within))
    }

    fn body(&self) -> String {
        // keep this spelling: journals store its digest
        super::body(&self.work, &["reboot".to_owned(), refloat_base::words::without_hours(self.within)])
    }

    fn sends(&self) -> Vec<String> {
        vec![SCRIPT.to_owned()]
    }

    fn check<'a>(&'a self, _look: &'a dyn HostReader) -> BoxFuture<'a, Result<Prediction, ActionError>> {
        Box::pin(async { Ok(Prediction::WouldRun(self.summary())) })
    }

    fn apply<'a>(
        &'a self,
        writer: &'a HostWriter<'a>,
        logs: LogsToMark,
    ) -> BoxFuture<'a, Result<ActionResult, ActionError>> {
        Box::pin(async move {
            let now = boot(writer.look()).await.map_err(|error| LinkError::NotStarted { reason: error.to_string() })?;
            let work = BuiltInScript::new("reboot", SCRIPT, &[&now]).work(&self.work);
            let work = UnitWork { cursors: logs.sources, ends_connection: true, ..work };
            // a second run under the same key returns the boot of the first
            match writer.run(&work, logs.noted).await {
                Ok(done) => {
                    let done = succeed(done, &work)?;
                    let said = String::from_utf8_lossy(&done.stdout);
                    let mut lines = said.lines();
                    let before = lines.next().unwrap_or_default();
                    let file = lines.next();
                    self.another(writer.look(), before, file).await?;
                }
                // the host has restarted, as intended
                Err(LinkError::Unknown { restarted: true, .. }) => {}
                Err(LinkError::Unknown { begun: true, .. }) => self.another(writer.look(), &now, None).await?,
                Err(error) => return Err(error.into()),
            }
            Ok(ActionResult::new(true, Value::map(Vec::<(String, Value)>::new())))
        })
    }
}

/// A simulated host restarts at once.
fn simulated(call: &ScriptCall<'_>, host: &mut SimulatedMachine) -> CommandAnswer {
    if call.user != "root" {
        return bad(3, "only root can restart a host; add `sudo: true`");
    }
    host.boot();
    good(format!("{}\n", call.arg(0)))
}
