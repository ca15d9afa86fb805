//! Reasons about a Raft cluster: from the readings of its servers to its state, the causes and the possible recoveries.
//!
//! [`advise`] is pure, and knows no product. It uses nothing else of the crate, so that `make quorums-red` can build it alone.
//! `docs/quorum.md` has the rules and the assumptions.

mod advice;
mod election;
mod findings;
mod floor;
mod forcing;
mod history;
mod host_set;
mod promise;
mod reading;
mod rebuilding;
mod stale;
mod starting;
mod view;

pub use advice::{
    Advice, CauseCode, FromSnapshot, LateFence, QuorumHealth, QuorumRefusal, QuorumWay, ServerGroups, SurveyRow, WAYS,
    WorkingQuorum,
};
pub use host_set::HostSet;
pub use promise::{DuePromises, due};
pub use reading::{
    ClusterReading, LogKind, LogReading, MovedVotes, ProcessState, RaftMember, RaftPosition, RecoveryNote,
    ServerReading, ServerRole, ServingState, SetAsideLog, SnapshotFloor, TermChecksums, TriedPorts,
};
pub use rebuilding::{ORIGIN, RankedCopies, RebuildInput, copies};

use serde_json::Value as Json;
use view::{View, names};

/// Works out the state of a cluster and the ways on.
pub fn advise(cluster: &ClusterReading) -> Advice {
    let view = View::new(cluster);
    let mut ways = view.mild_ways();
    let mut force = view.force(&ways);
    let rewound = if force.way.refused == Some(QuorumRefusal::Milder) { None } else { view.rewound() };
    let rewound = rewound.as_ref().and_then(|(cluster, survivor)| {
        Some(View { is_rewound: true, ..View::new(cluster) })
            .filter(|view| view.best.is_some_and(|best| best.name == *survivor))
    });
    if let Some(rewound) = &rewound {
        force = rewound.force(&ways);
    }
    // the configuration in the snapshot counts then
    let kept = rewound.as_ref().unwrap_or(&view);
    let restore = view.restore();
    let causes = view.causes(&ways, &force.way, kept);
    let state = view.health(&causes, &ways);
    if cluster.halted || !view.stale_leaders().is_empty() {
        ways = starting::MildWays { electors: ways.electors, ..Default::default() };
        let refused = force.way.refused.or(Some(QuorumRefusal::Obstacle));
        force.way = QuorumWay { hosts: HostSet::new(), first: HostSet::new(), refused, ..force.way };
    }
    let advice = Advice {
        state,
        summary: view.summary(state),
        leads: view.commits(),
        serves: view.commits() && !view.fails_clients() && !cluster.opaque,
        leader: view.leader().map(|leader| leader.name.clone()),
        newest: kept.best.map(|best| best.name.clone()),
        majority: kept.majority(),
        members: kept.members.to_vec(),
        gone: kept.gone(),
        survivors: names(&force.survivors),
        lost: names(&force.lost),
        are: view.groups(&ways, kept),
        table: view.table(),
        causes,
        next: None,
        ask: ways.ask,
        start: ways.start,
        readdress: ways.readdress,
        join: ways.join,
        replace: ways.replace,
        remove: ways.remove,
        force: force.way,
        restore,
        lacks_copies: view.lacks_copies(),
        fence: view.fence(),
        at_risk: [].into(),
    };
    let next = advice.ways().into_iter().find(|(_, way)| !way.hosts.is_empty()).map(|(name, _)| name);
    let at_risk = |(name, way): (&'static str, &QuorumWay)| {
        // the copies that are asked first may turn out to disagree
        let asked = if name == "start" { &advice.ask.hosts[..] } else { &[] };
        let is_named =
            |server: &ServerReading| [&way.loses[..], &way.silent, asked].iter().any(|all| all.contains(&server.name));
        (name, names(&view.those(is_named)))
    };
    Advice { next, at_risk: advice.ways().map(at_risk).into(), ..advice }
}

/// Why readings cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum BadReading {
    #[error("`quorum` cannot use its input: {0}")]
    Form(#[from] serde_json::Error),
    #[error("`quorum` has two servers named {0}")]
    Twice(String),
    #[error("`quorum` has no reading of {0}")]
    Missing(String),
}

/// [`advise`] for values of the language, in which null and an empty text stand for a missing key.
pub fn advise_json(mut cluster: Json) -> Result<Json, BadReading> {
    drop_blanks(&mut cluster);
    let mut cluster: ClusterReading = serde_json::from_value(cluster)?;
    // the output of a step that only one host ran reads the same on all hosts
    for server in cluster.servers.iter_mut().filter(|server| server.state == ProcessState::Silent) {
        (server.obstacle, server.full, server.ports) = (None, false, TriedPorts::default());
    }
    let count = |name: &String| cluster.servers.iter().filter(|server| server.name == *name).count();
    if let Some(server) = cluster.servers.iter().find(|server| count(&server.name) > 1) {
        return Err(BadReading::Twice(server.name.clone()));
    }
    let mut named = cluster.only.iter().chain(&cluster.lost).flatten().chain(&cluster.history);
    if let Some(name) = named.find(|name| count(name) == 0) {
        return Err(BadReading::Missing(name.clone()));
    }
    Ok(serde_json::to_value(advise(&cluster))?)
}

fn drop_blanks(value: &mut Json) {
    match value {
        Json::Array(list) => list.iter_mut().for_each(drop_blanks),
        Json::Object(map) => {
            map.retain(|_, value| !value.is_null() && value.as_str() != Some(""));
            map.values_mut().for_each(drop_blanks);
        }
        _ => {}
    }
}
