//! The outputs of the step `inspect` that products share. Their names and types are promised.

use indexmap::IndexMap;
use serde::Serialize;
use serde_json::{Value as Json, json};

use super::cause::Cause;
use super::findings::Findings;
use super::raft::RaftServer;
use super::text::distinct;
use refloat_quorum::{self as quorum, Advice, FromSnapshot};

/// The causes of every product with Raft, in the order in which they are shown.
pub(crate) const RAFT_CAUSES: &[Cause] = &[
    Cause::TWO_LEADERS,
    Cause::SILENT,
    Cause::POD_STOPPED,
    Cause::SCALED_DOWN,
    Cause::PARTITION,
    Cause::NOT_MOUNTED,
    Cause::FILE_ACCESS,
    Cause::DISK_FULL,
    Cause::CERTIFICATE_EXPIRED,
    Cause::CERTIFICATE,
    Cause::ADDRESS,
    Cause::SETTINGS,
    Cause::BROKEN_FILE,
    Cause::CRASH,
    Cause::NOT_INSTALLED,
    Cause::INTERRUPTED,
    Cause::STARTING,
    Cause::OVERLOADED,
    Cause::ERROR_REPLY,
    Cause::NO_ANSWER,
    Cause::SLOW_DISK,
    Cause::FLAPPING,
    Cause::REQUESTS_HANG,
    Cause::REQUESTS_FAIL,
    Cause::NOT_ASKED,
    Cause::DIVERGED,
    Cause::NEWER_DATA,
    Cause::TWO_HISTORIES,
    Cause::DAMAGED,
    Cause::ROLLED_BACK,
    Cause::UNREAD_NOTE,
    Cause::UNLISTED,
    Cause::UNASKED,
    Cause::UNREAD,
    Cause::NO_DATA,
    Cause::CATCHING_UP,
    Cause::ELECTION,
    Cause::MISSING,
];

/// The sentences of each cause, by its code. They are empty if the cause is absent.
#[derive(Clone, Debug, Default, Serialize)]
pub struct CauseMessages(pub(crate) IndexMap<Cause, String>);

impl CauseMessages {
    /// The causes come in the order of `shown`, and then the rest of those that the product has `declared`. Any other
    /// comes last, and only if it is found.
    pub(crate) fn of(found: &Findings, shown: &[&[Cause]], declared: &[&[Cause]]) -> Self {
        let all = [shown.concat(), declared.concat()]
            .concat()
            .into_iter()
            .chain([Cause::NOT_SERVING, Cause::REFUSED])
            .chain(found.all().iter().map(|finding| finding.evidence.cause()));
        let text = |cause| {
            let findings = found.of(cause).map(|finding| finding.evidence.sentence(&finding.hosts));
            let details: Vec<_> = if found.has(cause) {
                found.details(cause).map(|detail| detail.sentence(&found.hosts(cause))).collect()
            } else {
                Vec::new()
            };
            distinct(findings.chain(details)).join(" ")
        };
        Self(all.map(|cause| (cause, text(cause))).collect())
    }
}

/// The commands of a late fence, for stored runs and for copies of runbooks that do not spell them out.
#[derive(Clone, Debug, Default, Serialize)]
pub struct LateFenceCommands {
    /// The product's client on the newest survivor, as `env` takes it.
    pub client: Vec<String>,
    /// Its arguments to take the server out of gossip.
    pub forget: Vec<String>,
    /// Its arguments to take the server out of Raft.
    pub remove: Vec<String>,
}

/// The keys of two maps. Those of the second count more.
pub(crate) fn merged(base: impl Serialize, more: Json) -> Json {
    let mut all = json!(base);
    if let (Json::Object(all), Json::Object(more)) = (&mut all, more) {
        all.extend(more);
    }
    all
}

/// An advice with the keys that only some have.
pub(crate) fn full_advice() -> Advice {
    let mut advice = Advice::default();
    advice.force.from_snapshot = Some(FromSnapshot { server: String::new(), index: 0, term: 0 });
    advice
}

/// A server with the keys that only some have.
pub(crate) fn full_server<D: Default>() -> RaftServer<D> {
    let mut server = RaftServer { is_up: true, ..RaftServer::default() };
    server.reading.log.floor = Some(quorum::SnapshotFloor::default());
    server.reading.ports.untried.push(String::new());
    server
}
