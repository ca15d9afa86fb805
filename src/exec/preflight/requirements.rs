//! Whether hosts have what the steps need: asked once a host and user, all at the same time.

use std::collections::{HashMap, HashSet};
use std::time::Duration;

use futures_util::future::join_all;
use indexmap::{IndexMap, IndexSet};

use crate::action::check::Missing;
use crate::base::reason::{Code, Reason};
use crate::exec::walk::halt::Stop;
use crate::inventory::HostName;
use crate::plan::{Need, Needed};
use crate::transport::{Command, HostReader, Link, LinkError, LogSource, Ticket, log};

use super::Preflight;

/// A function of the runner, in `transport/assets/ready.sh`.
const SCRIPT: &str = r#"rf_ready "$@""#;

/// A host's clock may be so far from this machine's before somebody is told.
const SKEW: u64 = 30;

/// Which step lacks what, by its path and the host on which it is carried out.
pub(crate) type Lacks = HashMap<(String, String), IndexMap<Needed, Reason<String>>>;

/// What one host says of everything that is needed there as one user.
struct Asked {
    host: String,
    /// What was asked for, and by which steps.
    needs: IndexMap<Needed, Vec<String>>,
    /// Lines in the order of the needs, or why there are none.
    said: Result<Vec<String>, Unheard>,
    /// How far the host's clock is ahead, in seconds.
    ahead: Option<i64>,
    /// Why no follower could be started beside the steps.
    session: Option<String>,
}

/// What hosts said of what is needed there.
pub(crate) struct Said {
    pub(crate) lacks: Lacks,
    /// What may do all the same, and what is worth knowing.
    pub(crate) notes: IndexSet<String>,
    /// Hosts that did not answer: what they lack is not known.
    pub(crate) silent: HashSet<String>,
}

/// Why a host did not say what it has.
struct Unheard {
    why: Reason<String>,
    /// It will say so again: that user may not log in.
    refused: bool,
}

impl Preflight<'_> {
    /// Asks all hosts that answer whether they have what is needed: once for each user. With a ticket, the hosts that will
    /// change are locked in the same round trip.
    pub(crate) async fn check_requirements(&self, needs: Vec<Need>, lock: Option<&Ticket>) -> Result<Said, Stop> {
        let mut wanted: IndexMap<(String, Option<String>), IndexMap<Needed, Vec<String>>> = IndexMap::new();
        for need in needs {
            let steps = wanted.entry((need.on, need.user)).or_default().entry(need.what).or_default();
            if !steps.contains(&need.step) {
                steps.push(need.step);
            }
        }
        let links = &self.hosts.links;
        // the logs of containers are read there
        let controller = links.get(HostName::CONTROLLER).and_then(|link| link.as_ref().ok());
        let (clock, began) = (&self.clock, self.clock.now());
        let locking = wanted.iter().filter_map(|((host, _), needs)| {
            let (ticket, link) = (lock?, self.hosts.link(host)?);
            let will_change = needs.contains_key(&Needed::Unlocked) && self.plan.inventory.host(host).is_some();
            will_change.then_some(async move { link.lock_ahead(ticket, &question(None, needs)).await })
        });
        // never cancelled on its way: the lock could arrive after the last word of the run
        self.cancel.unless_stopped(async {}).await?;
        // what fails here is asked again
        drop(join_all(locking).await);
        let asked = join_all(wanted.into_iter().filter_map(|((host, user), needs)| {
            let link = links.get(&host)?.as_ref().ok()?;
            Some(async move {
                let said = ask(&**link, user.clone(), &needs).await;
                let (now, took) = (clock.now(), clock.now().since(began));
                let session = if needs.contains_key(&Needed::Session) { no_session(&**link, user).await } else { None };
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
        let mut lacks = Lacks::new();
        let (mut notes, mut silent) = (IndexSet::new(), HashSet::new());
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
                    _ if need == Needed::Session => session.as_deref().unwrap_or("ok"),
                    Ok(lines) => lines[n].as_str(),
                    Err(Unheard { why, .. }) => &why.text,
                };
                match (line, line.strip_prefix('?')) {
                    ("ok", _) => {}
                    (_, Some(perhaps)) => drop(notes.insert(format!("{host}: {perhaps}"))),
                    (lack, None) if matches!(need, Needed::Evidence(_)) => {
                        notes.insert(format!("{host}: its log cannot be shown: {lack}"));
                    }
                    (lack, None) => {
                        let why = match &said {
                            Err(unheard) if need != Needed::Session => unheard.why.clone(),
                            _ => unmet(&need, lack),
                        };
                        for step in steps {
                            lacks.entry((step, host.clone())).or_default().insert(need.clone(), why.clone());
                        }
                    }
                }
            }
        }
        Ok(Said { lacks, notes, silent })
    }
}

/// The reason for a need that is not met.
fn unmet(need: &Needed, text: &str) -> Reason<String> {
    let (code, subject) = match need {
        Needed::Program(name) => (Code::MissingProgram, Some(name)),
        Needed::Folder(path) => (Code::MissingFolder, Some(path)),
        Needed::Log(LogSource::File(name) | LogSource::Journal(name)) => (Code::LogUnreadable, Some(name)),
        Needed::Log(LogSource::Container(_)) | Needed::Evidence(_) => (Code::LogUnreadable, None),
        Needed::User | Needed::Unrecorded(_) => (Code::BecomeRefused, None),
        Needed::Spool => (Code::NoRecords, None),
        Needed::Unlocked => (Code::Locked, None),
        Needed::Session => (Code::NoSession, None),
        Needed::Address(_) => (Code::Conflict, None),
    };
    Reason { subject: subject.cloned(), ..Reason::new(code, text) }
}

/// What it means that a need is not met; none: nothing that a step does on the host changes it.
pub(crate) fn missing(need: &Needed) -> Option<Missing<'_>> {
    Some(match need {
        Needed::Program(path) if path.contains('/') => Missing::Path(path),
        Needed::Program(name) => Missing::Program(name),
        Needed::Folder(path) | Needed::Log(LogSource::File(path)) | Needed::Evidence(LogSource::File(path)) => {
            Missing::Path(path)
        }
        Needed::User => Missing::User,
        Needed::Unrecorded(_) => Missing::Path("/etc/sudoers"),
        // the controller reads it
        Needed::Log(LogSource::Container(_)) | Needed::Evidence(LogSource::Container(_)) => return None,
        Needed::Spool
        | Needed::Unlocked
        | Needed::Log(_)
        | Needed::Evidence(_)
        | Needed::Session
        | Needed::Address(_) => Missing::Host,
    })
}

/// Why the log of a container cannot be read, in the words of its engine.
async fn unreadable(controller: &dyn HostReader, need: &Needed) -> Option<String> {
    let (Needed::Log(log @ LogSource::Container(_)) | Needed::Evidence(log @ LogSource::Container(_))) = need else {
        return None;
    };
    match log::cursors(controller, None, std::slice::from_ref(log)).await {
        Ok(_) => None,
        Err(LinkError::NotStarted { reason }) => Some(reason),
        Err(error) => Some(error.to_string()),
    }
}

/// Why a user can have no session beside those that are open by now; what else is wrong is told by what is asked in them.
async fn no_session(link: &dyn Link, user: Option<String>) -> Option<String> {
    let ask = Command { call: "session", user, ..Command::script("true") };
    match link.bulk(&ask).await {
        Err(error @ LinkError::Channel { .. }) => Some(error.to_string()),
        _ => None,
    }
}

fn question(user: Option<String>, needs: &IndexMap<Needed, Vec<String>>) -> Command {
    let words = needs.keys().flat_map(|need| {
        let address = if let Needed::Address(address) = need { address.to_string() } else { String::new() };
        let (kind, value) = match need {
            Needed::User => ("user", "."),
            Needed::Spool => ("spool", "."),
            Needed::Unlocked => ("unlocked", "."),
            Needed::Folder(path) => ("folder", path.as_str()),
            Needed::Program(name) => ("program", name.as_str()),
            Needed::Log(log) | Needed::Evidence(log) => match log {
                LogSource::File(path) => ("log", path.as_str()),
                LogSource::Journal(unit) => ("journal", unit.as_str()),
                // the controller is asked
                LogSource::Container(_) => ("container", "."),
            },
            Needed::Session => ("session", "."),
            Needed::Address(_) => ("address", address.as_str()),
            Needed::Unrecorded(user) => ("unrecorded", user.as_str()),
        };
        [kind.to_owned(), value.to_owned()]
    });
    Command {
        call: "ready",
        argv: Some(words.collect()),
        user,
        timeout: Duration::from_secs(20),
        ..Command::script(SCRIPT)
    }
}

/// The host's time and a line for each need.
async fn ask(
    link: &dyn Link,
    user: Option<String>,
    needs: &IndexMap<Needed, Vec<String>>,
) -> Result<(Option<i64>, Vec<String>), Unheard> {
    let answer = link.look().ask(&question(user, needs)).await.map_err(|error| {
        let refused =
            matches!(error, LinkError::SudoRefused { .. } | LinkError::Password { .. } | LinkError::NotStarted { .. });
        Unheard { why: error.reason(), refused }
    })?;
    if answer.timed_out {
        return Err(Unheard { why: Reason::new(Code::TimedOut, "no answer within 20 s"), refused: false });
    }
    let said = String::from_utf8_lossy(&answer.stdout).into_owned();
    let mut lines = said.lines().map(str::to_owned);
    let time = lines.next().and_then(|time| time.parse().ok());
    let lines: Vec<String> = lines.collect();
    if lines.len() < needs.len() {
        let why = format!("the check for requirements failed: {}", String::from_utf8_lossy(&answer.stderr).trim());
        return Err(Unheard { why: Reason::new(Code::LoginUnusable, why), refused: false });
    }
    Ok((time, lines))
}

/// How far a clock is ahead that showed `theirs` at some time in the last `took`, when that is worth telling.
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
