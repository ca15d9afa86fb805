//! A server's own account of its trouble: the errors of its requests and its log, its restarts, and its limits.

use super::host::{Answer, Response};
use super::words::{Messages, mentions};
use refloat_base::words::{names, shorten};
use refloat_facts::last_exit::LastExit;

/// Errors that follow from any outage, and explain none. In lower case.
const SYMPTOMS: &str = "no cluster leader|no leader|election timeout|heartbeat timeout|dial tcp|failed to contact|\
    leadership lost|not the leader|deadline exceeded|timed out|took too long|no known consul servers|no nomad servers|\
    node not active|vault is sealed|health check|autopilot|nothing new to snapshot|rejecting pre-vote";
/// The causes that only a server's own words explain.
const VAGUE: [&str; 6] = ["no_answer", "requests_fail", "no_forwarding", "requests_hang", "catching_up", "election"];
/// The most characters of a quote.
const WIDTH: usize = 240;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Trouble {
    /// The error of a request to it.
    pub request: Option<String>,
    /// The most repeated recent error of its log.
    pub log: Option<String>,
    /// Whether its last start has ended in a panic, or with an error about its data.
    pub is_of_data: bool,
    /// Whether its log has a gap at its end, and so takes no more entries.
    pub has_gap: bool,
    /// Whether the kernel has killed it for memory.
    pub lacks_memory: bool,
}

impl Trouble {
    pub fn of(exit: Option<&LastExit>) -> Self {
        let Some(exit) = exit else { return Self::default() };
        let explains = |error: &&String| !SYMPTOMS.split('|').any(|words| error.to_lowercase().contains(words));
        let reason = exit.reason.as_deref().unwrap_or_default().to_lowercase();
        let is_of_data = mentions(&reason, &["panic", "corrupt", "failed to restore", "existing snapshots", "get log"])
            && !mentions(&reason, &["memory", "permission denied", "no space", "too many open", "read-only"]);
        let has_gap = exit.errors.iter().any(|error| error.contains("non-monotonic log entries"));
        let lacks_memory = reason.contains("out of memory, and was killed");
        Self { request: None, log: exit.errors.iter().find(explains).cloned(), is_of_data, has_gap, lacks_memory }
    }
}

/// The error of a request, if it has failed.
pub fn error(answer: &Answer<Response>) -> Option<String> {
    match answer {
        Ok(Response { status: ..400, .. }) => None,
        Ok(Response { status, body }) => Some(format!("status {status}: {}", body.trim())),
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
pub fn quote(messages: &mut Messages, sick: &[(&str, &Trouble)], is_led: bool) {
    messages.when("not_serving", false, "");
    let (said, mut quoted) = (messages.0.clone(), Vec::new());
    let mut sick = sick.to_vec();
    sick.sort_by_key(|(_, trouble)| (trouble.log.is_none(), trouble.request.is_none()));
    for (name, Trouble { request, log, .. }) in sick {
        let is_about = |code: &&str| {
            said.get(code).is_some_and(|text| names(text, name) || *code == "election" && !text.is_empty())
        };
        let own = (is_led && log.is_some() && !said.values().any(|text| names(text, name))).then_some("not_serving");
        let Some(code) = VAGUE.into_iter().find(is_about).or(own).filter(|code| !quoted.contains(code)) else {
            continue;
        };
        quoted.push(code);
        messages.when(code, code == "not_serving", format!("{name} runs and does not serve."));
        for (lead, words) in [("A request to", request), ("The log of", log)] {
            if let Some(line) = words.as_ref().and_then(|words| words.lines().next()) {
                messages.append(code, &format!("{lead} {name} says: “{}”.", shorten(line, WIDTH)));
            }
        }
    }
}
