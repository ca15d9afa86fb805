//! `reboot`: the host restarts. The restart is asked for once, by something that outlives its own step, so that the step's
//! end is written down before the host goes; then another boot is waited for. Whether it has come is read off the host,
//! so a run that was cut off in the middle finds it by asking under the same key.
//!
//! Limit: a host that forgets its claims when it restarts (a home that does not survive it) cannot tell a resumed run that
//! it was asked before.

use std::time::Duration;

use schemars::JsonSchema;
use serde::Deserialize;

use crate::action::words::{clip, seconds};
use crate::base::BoxFuture;
use crate::base::diag::Diagnostics;
use crate::template::{AnyText, EvalError, Value};
use crate::text::{self, Dur, Tree};
use crate::transport::{Answer, Command, HostReader, HostWriter, LinkError, Work};

use super::check::Prediction;
use super::leaf::{Decode, Entry};
use super::simulated::{Call, Machine, bad, good};
use super::{Action, ActionError, Applied, Cx, Description, Effect, Logs, Ready, Script, succeed};

/// A restart.
#[derive(Debug, Deserialize, JsonSchema)]
#[schemars(rename = "reboot", deny_unknown_fields)]
pub struct Reboot {
    /// How long the host may take to be back; 5m by default.
    within: Option<Dur>,
}

pub(super) const ENTRY: Entry = Entry {
    key: "reboot",
    about: "Restarts the host and waits until it is back.",
    effect: "restarts each time; never twice in one run",
    example: "id: restart\nhosts: web\nsudo: true\nreboot: { within: 10m }\nundo: none\nwhy: the new kernel is in use from the next boot on\n",
    schema: |g| g.subschema_for::<Reboot>(),
    decode: Decode::Action(decode),
    simulated: &[("boot", |_, host| good(format!("simulated-{}", host.boots))), ("reboot", simulated)],
};

/// What is waited for when nothing is written.
const WITHIN: Duration = Duration::from_mins(5);

/// Between two looks at a host that still runs or does not answer.
const AGAIN: Duration = Duration::from_secs(1);

fn decode(tree: &Tree, diags: &Diagnostics) -> Option<Box<dyn Action>> {
    text::decode::<Reboot>(tree, diags).map(|action| Box::new(action) as Box<dyn Action>)
}

impl Action for Reboot {
    fn key(&self) -> &'static str {
        "reboot"
    }

    fn effect(&self) -> Effect {
        Effect::Once
    }

    fn restarts_host(&self) -> bool {
        true
    }

    fn texts<'a>(&'a self, _visit: &mut dyn FnMut(&'a dyn AnyText)) {}

    fn describe(&self) -> Description {
        let within = self.within.map_or(WITHIN, |Dur(within)| within);
        Description::new(format!("restarts the host, which must be back within {}", seconds(within)))
    }

    fn prepare(&self, cx: &Cx<'_>) -> Result<Box<dyn Ready>, EvalError> {
        let within = self.within.map_or(WITHIN, |Dur(within)| within);
        Ok(Box::new(Restart { within, work: cx.login.work(cx.timeout) }))
    }
}

/// A restart of one host.
#[derive(Debug)]
struct Restart {
    within: Duration,
    work: Work,
}

/// Prints the boot on which it began, and the file that gets the error of a failing command. The pause lets the end of this step be written down; the host may go at any moment
/// after it.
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

/// Which boot this is, as the runner has found it when it was started; a link that was made again has a new runner.
async fn boot(look: &dyn HostReader) -> Result<String, LinkError> {
    let ask = Command { call: "boot", timeout: Duration::from_secs(10), ..Command::script("printf %s \"$_boot\"") };
    let answer = look.ask(&ask).await?;
    Ok(String::from_utf8_lossy(&answer.stdout).into_owned())
}

/// The error of the reboot command, if it has failed.
async fn failure(look: &dyn HostReader, file: Option<&str>) -> Option<String> {
    let like = Command { timeout: Duration::from_secs(10), ..Command::default() };
    let answer = look.ask(&Script::new("boot", r#"cat "$1""#, &[file?]).ask(&like)).await.ok()?;
    let said = String::from_utf8_lossy(&answer.stdout);
    (!said.trim().is_empty()).then(|| clip(said.trim()))
}

impl Restart {
    /// Waits for another boot than `before`, or for an error in `file`.
    async fn another(&self, look: &dyn HostReader, before: &str, file: Option<&str>) -> Result<(), ActionError> {
        let mut last = Ok(());
        let waited = tokio::time::timeout(self.within, async {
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
        let within = seconds(self.within);
        Err(match last {
            Ok(()) => ActionError::failed(format!("the host did not restart within {within}")),
            Err(error) => {
                let reason = format!("the host is not back within {within}: {error}");
                ActionError::Link(LinkError::Lost { reason })
            }
        })
    }
}

impl Ready for Restart {
    fn summary(&self) -> String {
        format!("restart, and be back within {}", seconds(self.within))
    }

    fn body(&self) -> String {
        // journals hold the digest of this spelling
        super::body(&self.work, &["reboot".to_owned(), crate::base::words::without_hours(self.within)])
    }

    fn sends(&self) -> Vec<String> {
        vec![SCRIPT.to_owned()]
    }

    fn check<'a>(&'a self, _look: &'a dyn HostReader) -> BoxFuture<'a, Result<Prediction, ActionError>> {
        Box::pin(async { Ok(Prediction::WouldRun(self.summary())) })
    }

    fn apply<'a>(&'a self, writer: &'a HostWriter<'a>, logs: Logs) -> BoxFuture<'a, Result<Applied, ActionError>> {
        Box::pin(async move {
            let now = boot(writer.look()).await.map_err(|error| LinkError::NotStarted { reason: error.to_string() })?;
            let work = Work { cursors: logs.sources, ..Script::new("reboot", SCRIPT, &[&now]).work(&self.work) };
            // under the same key a second time, it answers with the boot of the first
            match writer.run(&work, logs.noted).await {
                Ok(done) => {
                    let done = succeed(done, &work)?;
                    let said = String::from_utf8_lossy(&done.stdout);
                    let mut lines = said.lines();
                    let (before, file) = (lines.next().unwrap_or_default(), lines.next());
                    self.another(writer.look(), before, file).await?;
                }
                // the host has gone since: that is what it is for
                Err(LinkError::Unknown { restarted: true, .. }) => {}
                Err(LinkError::Unknown { begun: true, .. }) => self.another(writer.look(), &now, None).await?,
                Err(error) => return Err(error.into()),
            }
            Ok(Applied::new(true, Value::map(Vec::<(String, Value)>::new())))
        })
    }
}

/// A simulated host restarts at once.
fn simulated(call: &Call<'_>, host: &mut Machine) -> Answer {
    if call.user != "root" {
        return bad(3, "only root can restart a host; add `sudo: true`");
    }
    host.boot();
    good(format!("{}\n", call.arg(0)))
}
