//! Checks the requirements of steps: one request for each host and user, all concurrently.

use std::collections::{HashMap, HashSet};
use std::time::Duration;

use indexmap::{IndexMap, IndexSet};

use crate::stop::RunStop;
use refloat_action::check::MissingResource;
use refloat_base::reason::{Reason, ReasonCode};
use refloat_base::task::join_all;
use refloat_inventory::HostName;
use refloat_plan::{NeedKind, StepNeed};
use refloat_transport::{HostCommand, HostReader, Link, LinkError, LockTicket, LogSource, log};

use super::Preflight;

/// A function of the runner, in `transport/assets/ready.sh`.
const SCRIPT: &str = r#"rf_ready "$@""#;

/// The program that runs a pipe where the shell has no `pipefail`.
const BASH: &str = "bash";

/// Clock skew, in seconds, above which a host gets a note.
const SKEW: u64 = 30;

/// Unmet requirements, by step path and executing host.
pub(crate) type UnmetRequirements = HashMap<(String, String), IndexMap<NeedKind, Reason<String>>>;

/// A host's answer about the requirements of one user.
struct Asked {
    host: String,
    /// The requirements, each with the steps that have it.
    needs: IndexMap<NeedKind, Vec<String>>,
    /// One line for each requirement, in order.
    said: Result<Vec<String>, Unheard>,
    /// The lead of the host's clock, in seconds.
    ahead: Option<i64>,
    /// Why the host refuses an extra session for a log follower.
    session: Option<String>,
}

/// Result of a check of requirements.
pub(crate) struct RequirementsReport {
    pub(crate) lacks: UnmetRequirements,
    /// Warnings that do not block a step.
    pub(crate) notes: IndexSet<String>,
    /// Hosts that did not answer, so their requirements are unchecked.
    pub(crate) silent: HashSet<String>,
}

/// Why a host gave no answer.
struct Unheard {
    why: Reason<String>,
    /// Whether the failure is permanent: the user cannot log in.
    refused: bool,
}

impl Preflight<'_> {
    /// Checks the requirements on all connected hosts, once for each user. With a ticket, also locks the hosts that will change,
    /// in the same round trip.
    pub(crate) async fn check_requirements(
        &self,
        needs: Vec<StepNeed>,
        lock: Option<&LockTicket>,
    ) -> Result<RequirementsReport, RunStop> {
        let mut wanted: IndexMap<(String, Option<String>), IndexMap<NeedKind, Vec<String>>> = IndexMap::new();
        for need in needs {
            let steps = wanted.entry((need.on, need.user)).or_default().entry(need.what).or_default();
            if !steps.contains(&need.step) {
                steps.push(need.step);
            }
        }
        let links = &self.hosts.links;
        // container logs are read on the controller
        let controller = links.get(HostName::CONTROLLER).and_then(|link| link.as_ref().ok());
        let clock = &self.clock;
        let began = self.clock.now();
        let locking = wanted.iter().filter_map(|((host, _), needs)| {
            let ticket = lock?;
            let link = self.hosts.link(host)?;
            let will_change = needs.contains_key(&NeedKind::Unlocked) && self.plan.inventory.host(host).is_some();
            will_change.then_some(async move { link.lock_ahead(ticket, &question(None, needs)).await })
        });
        // cancel only before locking: a dropped lock request could arrive after the run's cleanup
        self.cancel.unless_stopped(async {}).await?;
        // failed requests are repeated below
        drop(join_all(locking).await);
        let asked = join_all(wanted.into_iter().filter_map(|((host, user), needs)| {
            let link = links.get(&host)?.as_ref().ok()?;
            Some(async move {
                let said = ask(&**link, user.clone(), &needs).await;
                let now = clock.now();
                let took = clock.now().since(began);
                let session =
                    if needs.contains_key(&NeedKind::Session) { no_session(&**link, user).await } else { None };
                let (mut said, time) = said.map_or_else(|why| (Err(why), None), |(time, said)| (Ok(said), time));
                if let (Ok(lines), Some(controller)) = (&mut said, controller) {
                    for (need, line) in needs.keys().zip(lines) {
                        if let Some(why) = unreadable(controller.look(), need).await {
                            *line = why;
                        }
                    }
                }
                let ahead = time.and_then(|time| ahead(time, now.seconds(), took));
                Asked { host, needs, said, ahead, session }
            })
        }));
        let asked = self.cancel.unless_stopped(asked).await?;
        let mut lacks = UnmetRequirements::new();
        let mut notes = IndexSet::new();
        let mut silent = HashSet::new();
        for Asked { host, needs, said, ahead, session } in asked {
            if let Some(ahead) = ahead {
                let way = if ahead > 0 { "ahead of" } else { "behind" };
                notes.insert(format!("{host}: its clock is {} s {way} this machine's", ahead.abs()));
            }
            if said.as_ref().is_err_and(|unheard| !unheard.refused) {
                silent.insert(host.clone());
            }
            for (n, (need, steps)) in needs.into_iter().enumerate() {
                let line = match &said {
                    _ if need == NeedKind::Session => session.as_deref().unwrap_or("ok"),
                    Ok(lines) => lines[n].as_str(),
                    Err(Unheard { why, .. }) => &why.text,
                };
                match (line, line.strip_prefix('?')) {
                    ("ok", _) => {}
                    (_, Some(perhaps)) => drop(notes.insert(format!("{host}: {perhaps}"))),
                    (lack, None) if matches!(need, NeedKind::Evidence(_)) => {
                        notes.insert(format!("{host}: its log cannot be shown: {lack}"));
                    }
                    (lack, None) => {
                        let why = match &said {
                            Err(unheard) if need != NeedKind::Session => unheard.why.clone(),
                            _ => unmet(&need, lack),
                        };
                        for step in steps {
                            lacks.entry((step, host.clone())).or_default().insert(need.clone(), why.clone());
                        }
                    }
                }
            }
        }
        Ok(RequirementsReport { lacks, notes, silent })
    }
}

fn unmet(need: &NeedKind, text: &str) -> Reason<String> {
    let (code, subject) = match need {
        NeedKind::Program(name) | NeedKind::ProgramIn(name, _) => (ReasonCode::MissingProgram, Some(name)),
        NeedKind::Pipefail(_) => {
            return Reason { subject: Some(BASH.to_owned()), ..Reason::new(ReasonCode::MissingProgram, text) };
        }
        NeedKind::Folder(path) => (ReasonCode::MissingFolder, Some(path)),
        NeedKind::Log(LogSource::File(name) | LogSource::Journal(name)) => (ReasonCode::LogUnreadable, Some(name)),
        NeedKind::Log(LogSource::Container(_)) | NeedKind::Evidence(_) => (ReasonCode::LogUnreadable, None),
        NeedKind::User | NeedKind::Unrecorded(_) => (ReasonCode::BecomeRefused, None),
        NeedKind::Spool => (ReasonCode::NoRecords, None),
        NeedKind::Unlocked => (ReasonCode::Locked, None),
        NeedKind::Session => (ReasonCode::NoSession, None),
        NeedKind::Address(_) => (ReasonCode::Conflict, None),
    };
    // the sentence may quote the host, except that about refloat's own lock; the subject is the plan's
    let brief = match need {
        NeedKind::Unlocked => Some(text.to_owned()),
        _ => subject.map(|subject| format!("{}: {subject}", code.words())),
    };
    Reason { subject: subject.cloned(), brief, ..Reason::new(code, text) }
}

/// Classifies an unmet requirement; `None` if no step on the host can fix it.
pub(crate) fn missing<'a>(need: &'a NeedKind, why: &Reason<String>) -> Option<MissingResource<'a>> {
    Some(match need {
        NeedKind::Unrecorded(_) => MissingResource::Path("/etc/sudoers"),
        // nothing could be asked as that user, so only the user is known to be missing
        _ if matches!(why.code, Some(ReasonCode::BecomeRefused | ReasonCode::PasswordNeeded)) => MissingResource::User,
        NeedKind::Program(path) if path.contains('/') => MissingResource::Path(path),
        NeedKind::Program(name) | NeedKind::ProgramIn(name, _) => MissingResource::Program(name),
        NeedKind::Folder(path) | NeedKind::Log(LogSource::File(path)) | NeedKind::Evidence(LogSource::File(path)) => {
            MissingResource::Path(path)
        }
        NeedKind::Pipefail(_) => MissingResource::Program(BASH),
        NeedKind::User => MissingResource::User,
        // the controller reads it
        NeedKind::Log(LogSource::Container(_)) | NeedKind::Evidence(LogSource::Container(_)) => return None,
        NeedKind::Spool
        | NeedKind::Unlocked
        | NeedKind::Log(_)
        | NeedKind::Evidence(_)
        | NeedKind::Session
        | NeedKind::Address(_) => MissingResource::Host,
    })
}

/// Why the log of a container cannot be read, in the words of its engine.
async fn unreadable(controller: &dyn HostReader, need: &NeedKind) -> Option<String> {
    let (NeedKind::Log(log @ LogSource::Container(_)) | NeedKind::Evidence(log @ LogSource::Container(_))) = need
    else {
        return None;
    };
    match log::cursors(controller, None, std::slice::from_ref(log)).await {
        Ok(_) => None,
        Err(LinkError::NotStarted { reason }) => Some(reason),
        Err(error) => Some(error.to_string()),
    }
}

/// Returns why a user cannot open an additional session. The other checks report all other errors.
async fn no_session(link: &dyn Link, user: Option<String>) -> Option<String> {
    let ask = HostCommand { call: "session", user, ..HostCommand::script("true") };
    match link.bulk(&ask).await {
        Err(error @ LinkError::Channel { .. }) => Some(error.to_string()),
        _ => None,
    }
}

fn question(user: Option<String>, needs: &IndexMap<NeedKind, Vec<String>>) -> HostCommand {
    let words = needs.keys().flat_map(|need| {
        let joined = match need {
            NeedKind::Address(address) => address.to_string(),
            NeedKind::ProgramIn(name, path) => format!("{name}/{path}"),
            _ => String::new(),
        };
        let (kind, value) = match need {
            NeedKind::User => ("user", "."),
            NeedKind::Spool => ("spool", "."),
            NeedKind::Unlocked => ("unlocked", "."),
            NeedKind::Folder(path) => ("folder", path.as_str()),
            NeedKind::Program(name) => ("program", name.as_str()),
            NeedKind::Log(log) | NeedKind::Evidence(log) => match log {
                LogSource::File(path) => ("log", path.as_str()),
                LogSource::Journal(unit) => ("journal", unit.as_str()),
                // checked on the controller
                LogSource::Container(_) => ("container", "."),
            },
            NeedKind::Pipefail(shell) => ("pipefail", shell.as_str()),
            NeedKind::Session => ("session", "."),
            NeedKind::Address(_) => ("address", joined.as_str()),
            NeedKind::ProgramIn(..) => ("program-in", joined.as_str()),
            NeedKind::Unrecorded(user) => ("unrecorded", user.as_str()),
        };
        [kind.to_owned(), value.to_owned()]
    });
    HostCommand {
        call: "ready",
        argv: Some(words.collect()),
        user,
        timeout: Duration::from_secs(20),
        ..HostCommand::script(SCRIPT)
    }
}

/// Returns the host's time and one line for each requirement.
async fn ask(
    link: &dyn Link,
    user: Option<String>,
    needs: &IndexMap<NeedKind, Vec<String>>,
) -> Result<(Option<i64>, Vec<String>), Unheard> {
    let answer = link.look().ask(&question(user, needs)).await.map_err(|error| {
        let refused =
            matches!(error, LinkError::SudoRefused { .. } | LinkError::Password { .. } | LinkError::NotStarted { .. });
        Unheard { why: error.reason(), refused }
    })?;
    if answer.timed_out {
        return Err(Unheard { why: Reason::new(ReasonCode::TimedOut, "no answer within 20 s"), refused: false });
    }
    let said = String::from_utf8_lossy(&answer.stdout).into_owned();
    let mut lines = said.lines().map(str::to_owned);
    let time = lines.next().and_then(|time| time.parse().ok());
    let lines: Vec<String> = lines.collect();
    if lines.len() < needs.len() {
        let why = format!("the check for requirements failed: {}", String::from_utf8_lossy(&answer.stderr).trim());
        return Err(Unheard { why: Reason::new(ReasonCode::LoginUnusable, why), refused: false });
    }
    Ok((time, lines))
}

/// Returns the lead of a clock that showed `theirs` during the last `took`, if its skew certainly exceeds [`SKEW`].
fn ahead(theirs: i64, ours: i64, took: Duration) -> Option<i64> {
    let slack = i64::try_from(took.as_secs()).unwrap_or(i64::MAX).saturating_add(1);
    let ahead = theirs.saturating_sub(ours);
    let certain = i64::try_from(ahead.unsigned_abs()).unwrap_or(i64::MAX).saturating_sub(slack);
    (certain > i64::try_from(SKEW).unwrap_or(i64::MAX)).then_some(ahead)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_clock_is_told_when_it_is_certainly_off() {
        let quick = Duration::from_millis(10);
        assert_eq!(ahead(1_000, 1_000, quick), None);
        assert_eq!(ahead(1_031, 1_000, quick), None);
        assert_eq!(ahead(1_032, 1_000, quick), Some(32));
        assert_eq!(ahead(900, 1_000, quick), Some(-100));
        assert_eq!(ahead(900, 1_000, Duration::from_secs(90)), None);
    }
}
