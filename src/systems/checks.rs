//! The readings with which a survey shows that clients are served. Only one that was served counts towards health.
//!
//! The same [`ServiceChecks`] give the findings and the verdict, so the verdict cannot claim what no reading shows.

use indexmap::IndexMap;

use crate::cause::Cause;
use crate::cause::common::CommonEvidence;
use crate::findings::Findings;
use crate::host::{HostAnswer, HttpAnswer, NoAnswer};
use crate::text::mentions;
use refloat_base::words::shorten;
use refloat_quorum::{HostSet, QuorumHealth};

/// The words of a client whose own side of TLS has failed. In lower case.
const OWN_TLS_FAULTS: &[&str] = &["certificate", "x509", "tls", "ssl", "handshake"];

/// The words with which a server has rather hung or dropped the connection.
const SILENCE: &[&str] = &["timeout", "timed out", "reset", "syscall", "eof"];

/// Whether a request has failed on the client's own side of TLS.
pub fn is_own_fault(why: &str) -> bool {
    let why = why.to_lowercase();
    mentions(&why, OWN_TLS_FAULTS) && !mentions(&why, SILENCE)
}

/// The result of asking a server for something that must exist.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum ReadingResult {
    /// The answer has it.
    Served,
    /// The server has answered with this error, or not at all.
    Refused(String),
    /// The server does not accept the login that the person has given, and says so.
    LoginRefused(String),
    /// The answer lacks this, though nothing may hide it.
    Empty(&'static str),
    /// The answer lacks this, and the token in use may have no right to see it.
    Hidden(&'static str),
    /// It needs a token, and there is none.
    NeedsToken,
    /// refloat's own request has failed for this reason, which blames no server.
    OwnFault(String),
    #[default]
    NotMade,
}

/// The login of a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RequestLogin {
    /// The server asks for none.
    NotNeeded,
    /// The server may hide or refuse things without one.
    Missing,
    Given,
}

impl ReadingResult {
    /// The result for a part that is no request, such as a log.
    pub fn read(is_read: bool) -> Self {
        if is_read { Self::Served } else { Self::NotMade }
    }

    /// Judges the answer to a request for `wanted`. `has_it` looks for that in the body.
    pub fn of_http(
        answer: &HostAnswer<HttpAnswer>,
        login: RequestLogin,
        wanted: &'static str,
        has_it: impl FnOnce(&HttpAnswer) -> bool,
    ) -> Self {
        let answer = match answer {
            Ok(answer) => answer,
            Err(NoAnswer::Unknown(why)) if is_own_fault(why) => {
                return Self::OwnFault(why.clone());
            }
            Err(why) => return Self::Refused(why.to_string()),
        };
        let error = || format!("status {}: {}", answer.status, answer.body.trim());
        match (answer.status, login) {
            (200..300, _) if has_it(answer) => Self::Served,
            (200..300 | 401 | 403 | 404, RequestLogin::Missing) => Self::NeedsToken,
            (200..300, _) => Self::Empty(wanted),
            (401 | 403, RequestLogin::Given) => Self::LoginRefused(error()),
            _ => Self::Refused(error()),
        }
    }

    pub fn has_failed(&self) -> bool {
        matches!(self, Self::Refused(_) | Self::LoginRefused(_) | Self::Empty(_))
    }
}

/// The parts of a service, such as "DNS", each with its results on the servers that were asked.
#[derive(Default)]
pub struct ServiceChecks(Vec<CheckedPart>);

struct CheckedPart {
    name: &'static str,
    /// The word for its login.
    secret: &'static str,
    /// The cause of a failure; `None` if the product gives its own finding.
    cause: Option<Cause>,
    results: Vec<(String, ReadingResult)>,
}

impl ServiceChecks {
    /// Parts whose failures the product reports itself, each with whether it was checked.
    pub fn of(parts: impl IntoIterator<Item = (&'static str, bool)>) -> Self {
        let part = |(name, is_read)| CheckedPart {
            name,
            secret: "token",
            cause: None,
            results: vec![(String::new(), ReadingResult::read(is_read))],
        };
        Self(parts.into_iter().map(part).collect())
    }

    /// Adds more such parts.
    pub fn and(mut self, parts: impl IntoIterator<Item = (&'static str, bool)>) -> Self {
        self.0.extend(Self::of(parts).0);
        self
    }

    /// Adds readings that are no part of the service, each with whether it was made. The verdict names only the others.
    pub fn besides(self, readings: impl IntoIterator<Item = (&'static str, bool)>) -> Self {
        self.and(readings.into_iter().filter(|(_, is_made)| !is_made))
    }

    /// Adds a part with its result on each host. [`Self::findings`] reports a failure under `cause`.
    pub fn with<'a>(
        mut self,
        name: &'static str,
        cause: Cause,
        results: impl IntoIterator<Item = (&'a String, &'a ReadingResult)>,
    ) -> Self {
        let results = results.into_iter().map(|(host, result)| (host.clone(), result.clone())).collect();
        self.0.push(CheckedPart { name, secret: "token", cause: Some(cause), results });
        self
    }

    /// Says that the parts so far take a password, and no token.
    pub fn by_password(mut self) -> Self {
        self.0.iter_mut().for_each(|part| part.secret = "password");
        self
    }

    /// Adds a finding for each failure. Hosts that fail alike share one.
    pub fn findings(&self, found: &mut Findings) {
        for part in &self.0 {
            let Some(cause) = part.cause else { continue };
            for (result, hosts) in part.alike(ReadingResult::has_failed) {
                let CheckedPart { name: part, secret, .. } = *part;
                match result.clone() {
                    ReadingResult::Refused(error) => {
                        found.add(hosts, CommonEvidence::CheckFails { cause, part, error });
                    }
                    ReadingResult::LoginRefused(error) => {
                        found.add(hosts, CommonEvidence::LoginRefused { secret, error });
                    }
                    ReadingResult::Empty(wanted) => {
                        found.add(hosts, CommonEvidence::CheckIsEmpty { cause, part, wanted });
                    }
                    _ => {}
                }
            }
        }
    }

    /// The reasons why a request has shown nothing, and blames no server.
    pub fn remarks(&self) -> Vec<String> {
        let mut remarks = Vec::new();
        for part in &self.0 {
            for (result, hosts) in
                part.alike(|result| matches!(result, ReadingResult::OwnFault(_) | ReadingResult::Hidden(_)))
            {
                let why = match result {
                    ReadingResult::OwnFault(why) => shorten(why, 240),
                    ReadingResult::Hidden(wanted) => {
                        format!(
                            "the answer lacks {wanted}, which ACLs may hide. Clients with the same rights miss it too"
                        )
                    }
                    _ => continue,
                };
                remarks.push(format!("refloat could not check {} on {hosts}: {why}.", part.name));
            }
        }
        remarks
    }

    /// Adds to the summary of a healthy system what it covers, and what not.
    pub fn qualify(&self, state: QuorumHealth, summary: &mut String) {
        if state != QuorumHealth::Healthy {
            return;
        }
        let (served, open): (Vec<_>, Vec<_>) = self.0.iter().partition(|part| part.has(&ReadingResult::Served));
        let why = |part: &CheckedPart| {
            if part.has(&ReadingResult::NeedsToken) { format!(" (no {})", part.secret) } else { String::new() }
        };
        let served: Vec<String> = served.iter().map(|part| part.name.to_owned()).collect();
        let open: Vec<String> = open.iter().map(|part| format!("{}{}", part.name, why(part))).collect();
        for (label, names) in [("Checked", served), ("Not checked", open)] {
            if !names.is_empty() {
                summary.extend([" ", label, ": ", &names.join(", "), "."]);
            }
        }
    }
}

impl CheckedPart {
    fn has(&self, wanted: &ReadingResult) -> bool {
        self.results.iter().any(|(_, result)| result == wanted)
    }

    /// The first result of each kind among those that are meant, with the hosts that have that kind.
    fn alike(&self, is_meant: impl Fn(&ReadingResult) -> bool) -> impl Iterator<Item = (&ReadingResult, HostSet)> {
        let mut kinds: IndexMap<_, (&ReadingResult, HostSet)> = IndexMap::new();
        for (host, result) in self.results.iter().filter(|(_, result)| is_meant(result)) {
            kinds.entry(std::mem::discriminant(result)).or_insert((result, HostSet::new())).1.insert(host.clone());
        }
        kinds.into_values()
    }
}
