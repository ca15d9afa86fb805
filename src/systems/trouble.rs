//! A server's own account of its trouble: the errors of its requests and its log, its restarts, and its limits.

use super::cause::Cause;
use super::examine::{ExaminedServer, LoadingProgress};
use super::fact::LastExitOf;
use super::findings::Findings;
use super::host::{HostAnswer, HttpAnswer, InspectedHost};
use super::text::mentions;
use crate::cause::common::CommonEvidence;
use crate::witness::explains;
use refloat_facts::last_exit::{LastExit, Leaderless, LoggedLine, own_message};

/// The causes that only a server's own words explain.
pub(crate) const VAGUE: [Cause; 9] = [
    Cause::OVERLOADED,
    Cause::ERROR_REPLY,
    Cause::NO_ANSWER,
    Cause::REQUESTS_FAIL,
    Cause::NO_FORWARDING,
    Cause::REQUESTS_HANG,
    Cause::CATCHING_UP,
    Cause::ELECTION,
    Cause::NOT_SERVING,
];
/// The words of a leader and of its followers for a heartbeat that was late. In lower case.
const LATE_HEARTBEAT: &[&str] = &["failed to contact", "heartbeat timeout", "send out heartbeat on time"];

/// The reply of a server that has not served a request. Without any, it is silent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FailedReply {
    /// It limits the rate or the connections of this host, and may serve others.
    Overload,
    Error,
}

impl FailedReply {
    pub fn of(answer: &HostAnswer<HttpAnswer>) -> Option<Self> {
        match answer.as_ref().ok()?.status {
            429 => Some(Self::Overload),
            500.. => Some(Self::Error),
            _ => None,
        }
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent answers")]
pub struct ServerTrouble {
    /// The error of a request to it.
    pub request: Option<String>,
    pub reply: Option<FailedReply>,
    pub loading: Option<LoadingProgress>,
    /// The seconds since each recent election that it has won, and since each slow write.
    pub elections: Vec<u64>,
    pub slow_writes: Vec<u64>,
    pub leaderless: Option<Leaderless>,
    /// Whether its log keeps showing late heartbeats.
    pub misses_heartbeats: bool,
    /// A line that it logged during that request, at any level.
    pub meanwhile: Option<String>,
    /// The most repeated recent error of its log.
    pub log: Option<String>,
    /// Whether its last start has ended in a panic, or with an error about its data.
    pub is_of_data: bool,
    /// Whether that error is about its store, even if it shows no damage.
    pub names_store: bool,
    /// Whether its log has a gap at its end, and so takes no more entries.
    pub has_gap: bool,
    /// Whether the kernel has killed it for memory.
    pub lacks_memory: bool,
}

impl ServerTrouble {
    pub fn of(exit: Option<&LastExit>) -> Self {
        let Some(exit) = exit else { return Self::default() };
        let reason = exit.reason.as_deref().unwrap_or_default().to_lowercase();
        let is_of_data = mentions(&reason, &["panic", "corrupt", "failed to restore", "existing snapshots", "get log"])
            && !mentions(&reason, &["memory", "permission denied", "no space", "too many open", "read-only"]);
        let has_gap = exit.errors.iter().any(|error| error.contains("non-monotonic log entries"));
        let lacks_memory = reason.contains("out of memory, and was killed");
        // only a group has the end of a long line
        let whole = |error: &String| {
            let group = exit.groups.iter().find(|group| own_message(&group.text) == own_message(error));
            match group {
                Some(group) if error.ends_with('…') => group.text.clone(),
                _ => error.clone(),
            }
        };
        Self {
            log: exit.errors.iter().find(|error| explains(error)).map(whole),
            elections: exit.elections.clone(),
            slow_writes: exit.slow_writes.clone(),
            leaderless: exit.leaderless,
            misses_heartbeats: exit.errors.iter().any(|error| mentions(&error.to_lowercase(), LATE_HEARTBEAT)),
            is_of_data,
            has_gap,
            lacks_memory,
            ..Self::default()
        }
    }

    /// Takes the result of a request to it.
    pub fn note(&mut self, answer: &HostAnswer<HttpAnswer>) {
        self.request = error(answer);
        self.reply = FailedReply::of(answer);
    }
}

/// Reads the log again after a failed request, for the last line that `before` lacks.
pub async fn logged_since(
    host: &InspectedHost<'_>,
    subject: &ExaminedServer,
    before: Option<&LastExit>,
) -> Option<String> {
    let before = before.filter(|before| before.error.is_none())?;
    let now = host.within(10).fact(LastExitOf { service: &subject.service, log: subject.log.as_deref() }).await;
    let is_new = |logged: &LoggedLine| {
        before.latest.first().is_none_or(|last| logged.time >= last.time) && !before.latest.contains(logged)
    };
    now.latest.into_iter().filter(is_new).map(|logged| logged.text).find(|line| explains(line))
}

/// The error of a request, if it has failed.
pub fn error(answer: &HostAnswer<HttpAnswer>) -> Option<String> {
    match answer {
        Ok(HttpAnswer { status: ..400, .. }) => None,
        Ok(HttpAnswer { status, body }) => Some(format!("status {status}: {}", body.trim())),
        Err(why) => Some(why.to_string()),
    }
}

/// Describes a loop of crashes. It is over once the server has run twice as long as the time before.
pub fn crash_loop(exit: &LastExit) -> Option<String> {
    let [last, before, ..] = exit.restarts[..] else { return None };
    let period = before.saturating_sub(last);
    (last <= 2 * period + 2).then(|| format!("it keeps ending: it was restarted {before} s and {last} s ago"))
}

/// Adds the limits that may have ended a server, or that keep it down.
pub fn with_limits(why: &str, exit: Option<&LastExit>) -> String {
    let may_be_memory = |exit: &&LastExit| {
        exit.failed != Some(true) || exit.signal.is_some() || mentions(why, &["memory", "alloc", "pthread_create"])
    };
    let memory = exit.filter(may_be_memory).and_then(|exit| exit.memory_limit.as_ref());
    let memory = memory.map(|limit| format!("; its memory limit is {limit}"));
    let starts = exit.and_then(|exit| exit.start_limit.as_ref());
    let starts = starts.map(|limit| format!("; systemd has given up at its start limit, {limit}"));
    format!("{why}{}{}", memory.unwrap_or_default(), starts.unwrap_or_default())
}

/// Quotes the servers that run and do not serve, each in the cause that names it. Beside a leader, one that no cause
/// names gets `not_serving`. A cause has the words of one server, since the others mostly say the same.
pub fn quote(found: &mut Findings, sick: &[(&String, &ServerTrouble)], is_led: bool) {
    let mut quoted = Vec::new();
    let mut sick = sick.to_vec();
    sick.sort_by_key(|(_, trouble)| (trouble.log.is_none(), trouble.request.is_none()));
    for (host, ServerTrouble { request, meanwhile, log, .. }) in sick {
        let is_about =
            |cause: &Cause| found.hosts(*cause).contains(host) || *cause == Cause::ELECTION && found.has(*cause);
        let cause = match VAGUE.into_iter().find(is_about) {
            Some(cause) => cause,
            None if is_led && log.is_some() && !found.all().iter().any(|finding| finding.hosts.contains(host)) => {
                found.add([host.clone()], CommonEvidence::NotServing);
                Cause::NOT_SERVING
            }
            None => continue,
        };
        if quoted.contains(&cause) {
            continue;
        }
        quoted.push(cause);
        let first_line = |text: &Option<String>| text.as_ref()?.lines().next().map(str::to_owned);
        if let Some(line) = first_line(request) {
            found.add_detail(CommonEvidence::RequestSays { cause, host: host.clone(), line });
        }
        if let Some(line) = first_line(meanwhile)
            && meanwhile != log
        {
            found.add_detail(CommonEvidence::LoggedMeanwhile { cause, line });
        }
        if let Some(line) = first_line(log) {
            found.add_detail(CommonEvidence::LogSays { cause, host: host.clone(), line });
        }
    }
}
