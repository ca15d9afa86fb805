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
    Cause::TwoLeaders,
    Cause::Silent,
    Cause::PodStopped,
    Cause::ScaledDown,
    Cause::Partition,
    Cause::NotMounted,
    Cause::FileAccess,
    Cause::DiskFull,
    Cause::CertificateExpired,
    Cause::Certificate,
    Cause::Address,
    Cause::Settings,
    Cause::BrokenFile,
    Cause::Crash,
    Cause::NotInstalled,
    Cause::Interrupted,
    Cause::Starting,
    Cause::Overloaded,
    Cause::ErrorReply,
    Cause::NoAnswer,
    Cause::SlowDisk,
    Cause::Flapping,
    Cause::RequestsHang,
    Cause::RequestsFail,
    Cause::NotAsked,
    Cause::Diverged,
    Cause::NewerData,
    Cause::TwoHistories,
    Cause::Damaged,
    Cause::RolledBack,
    Cause::UnreadNote,
    Cause::Unlisted,
    Cause::Unasked,
    Cause::Unread,
    Cause::NoData,
    Cause::CatchingUp,
    Cause::Election,
    Cause::Missing,
];

/// The sentences of each cause, by its code. They are empty if the cause is absent.
#[derive(Clone, Debug, Default, Serialize)]
pub struct Messages(pub(crate) IndexMap<Cause, String>);

impl Messages {
    /// A cause that `promised` lacks comes last, and only if it is found.
    pub(crate) fn of(found: &Findings, promised: &[&[Cause]]) -> Self {
        let all = promised
            .concat()
            .into_iter()
            .chain([Cause::NotServing, Cause::Refused])
            .chain(found.all().iter().map(|it| it.evidence.cause()));
        let text = |cause| {
            let findings = found.of(cause).map(|it| it.evidence.sentence(&it.hosts));
            let remarks = found.remarks(cause).filter(|_| found.has(cause)).map(|it| it.sentence(&found.hosts(cause)));
            distinct(findings.chain(remarks)).join(" ")
        };
        Self(all.map(|cause| (cause, text(cause))).collect())
    }
}

/// The commands of a late fence, for stored runs and for copies of runbooks that do not spell them out.
#[derive(Clone, Debug, Default, Serialize)]
pub struct Commands {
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
    let mut it = RaftServer { is_up: true, ..RaftServer::default() };
    it.reading.log.floor = Some(quorum::Floor::default());
    it.reading.ports.untried.push(String::new());
    it
}
