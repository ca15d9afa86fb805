//! Plans a restore. One server, the founder, starts with the snapshot on its disk and elects itself, so no empty cluster
//! ever takes a write. Its log and that of a server that it meets would overrun each other: strangers must be ruled out first.

use serde::Serialize;
use serde_json::json;
use sha2::{Digest as _, Sha256};

use super::census::{self, HintSources};
use super::read;
use crate::address::{ip, place};
use crate::host::InspectedHost;
use crate::raft::questions;
use crate::raft::refusals::StrangerMayJoin;
use crate::refusal::Refusals;
use crate::system::InspectionContext;
use refloat_base::address::HostPort;
use refloat_base::task::join_all;
use refloat_quorum::HostSet;

/// The hosts of a restore. It either goes through a leader, or stops and empties the servers.
#[derive(Default, Serialize)]
pub struct RestoreTargets {
    /// The leader that takes the snapshot by the product's own command.
    pub leading: Option<String>,
    /// The servers that are stopped, and whose data is moved aside.
    pub emptied: HostSet,
    /// The servers that have the restored data in the end.
    pub restored: HostSet,
    /// The servers that must know no leader.
    pub leaderless: HostSet,
}

impl RestoreTargets {
    pub fn through(leader: &str, followers: HostSet) -> Self {
        Self { leading: Some(leader.to_owned()), restored: followers, ..Self::default() }
    }

    /// `is_led` if the cluster has a leader, and the restore may replace it.
    pub fn emptying(servers: HostSet, is_led: bool) -> Self {
        Self { leading: None, leaderless: servers.only_if(!is_led), restored: servers.clone(), emptied: servers }
    }
}

/// The arguments of unpack.sh, and a line for the question.
#[derive(Default, Serialize)]
pub struct RestoreSeed {
    pub node_id: String,
    pub configuration: String,
    /// Warns of the strangers that cannot be ruled out: other hosts of the group, and those in an unread join list.
    pub left_out: String,
}

impl RestoreSeed {
    /// A valid node ID stays, since the settings may fix it. With Raft protocol 2, the address stands for it.
    pub fn of(
        id: Option<&str>,
        address: &str,
        protocol: u8,
        joins: &JoinLists,
        InspectionContext { run, others, .. }: &InspectionContext,
    ) -> Self {
        let node_id = id.filter(|id| is_node_id(id)).map_or_else(|| new_id(&format!("{run} {address}")), str::to_owned);
        let voter = json!({ "Suffrage": 0, "ID": if protocol == 2 { address } else { &node_id }, "Address": address });

        Self {
            left_out: questions::strangers(&others.keys().collect(), joins.unread.as_ref()),
            configuration: json!({ "Servers": [voter] }).to_string(),
            node_id,
        }
    }
}

pub fn is_node_id(id: &str) -> bool {
    id.len() == 36 && id.chars().all(|c| matches!(c, '0'..='9' | 'a'..='f' | '-'))
}

fn new_id(source: &str) -> String {
    let digits: Vec<String> = Sha256::digest(source).iter().map(|byte| format!("{byte:02x}")).collect();
    [0..4, 4..6, 6..8, 8..10, 10..16].map(|part| digits[part].concat()).join("-")
}

/// The join lists of the servers.
#[derive(Default)]
pub struct JoinLists {
    pub addresses: Vec<String>,
    /// The reasons against a restore.
    pub refusals: Refusals,
    /// The first host whose list was not read, and why. It is no refusal, since a start script often works the list out.
    unread: Option<(String, String)>,
}

/// Tries the Raft port of each other machine in a join list. `servers` has the Raft address of each host.
pub async fn joins<S: HintSources>(servers: Vec<(&(InspectedHost<'_>, S::Vars), &String)>) -> JoinLists {
    let hints = servers.iter().map(|((host, vars), _)| async move {
        let (settings, mut hints) = census::read::<S>(host, vars).await;
        census::resolve(host, &mut hints, &[]).await;
        (settings.error, hints)
    });
    let mut own = Vec::new();
    let mut found = JoinLists::default();
    for (((host, _), address), (error, hints)) in servers.iter().zip(join_all(hints.collect::<Vec<_>>()).await) {
        found.unread = found.unread.or(error.map(|why| (host.name.to_owned(), why)));
        own.extend(
            [host.name, host.address, HostPort::parse(address).host].map(str::to_owned).into_iter().chain(hints.own),
        );
        for name in hints.joins.iter().map(|member| HostPort::parse(&member.address).host) {
            found.addresses.extend(hints.resolved.get(name).cloned().unwrap_or(vec![name.to_owned()]));
        }
    }
    let Some(((host, _), address)) = servers.first() else { return found };
    let others = HostSet::of(&found.addresses).without(&own);
    let others = others.iter().filter(|name| !ip(name).is_some_and(|ip| ip.is_loopback()));
    let places: Vec<String> = others.map(|name| place(name, HostPort::split(address).port)).collect();
    found.refusals.on(read::ports(host, "2", &places).await.not_down, StrangerMayJoin::InJoinList);
    found
}
