//! Plans a restore. One server, the founder, starts with the snapshot on its disk and elects itself, so no empty cluster
//! ever takes a write. Its log and that of a server that it meets would overrun each other: strangers must be ruled out first.

use futures_util::future::join_all;
use serde::Serialize;
use serde_json::json;
use sha2::{Digest as _, Sha256};

use super::census::{self, Hinting};
use super::read;
use crate::host::Host;
use crate::members::bare;
use crate::system::{Context, Refusals};
use crate::words::{ip, minus, place, split_place, union};

const FENCE: &str = "stop and disable its service and move its data aside";

/// The arguments of seed.sh, and a line for the question.
#[derive(Default, Serialize)]
pub struct Seed {
    pub node_id: String,
    pub configuration: String,
    /// Warns of the strangers that cannot be ruled out: other hosts of the group, and those in an unread join list.
    pub left_out: String,
}

impl Seed {
    /// A valid node ID stays, since the settings may fix it. With Raft protocol 2, the address stands for it.
    pub fn of(
        id: Option<&str>,
        address: &str,
        protocol: u8,
        joins: &Joins,
        Context { run, others, .. }: &Context,
    ) -> Self {
        let node_id = id.filter(|id| is_node_id(id)).map_or_else(|| new_id(&format!("{run} {address}")), str::to_owned);
        let voter = json!({ "Suffrage": 0, "ID": if protocol == 2 { address } else { &node_id }, "Address": address });
        let warn =
            |name| format!("{name} is left out. If it is of this cluster, {FENCE} first, or its old data may win.\n");
        Self {
            left_out: others.keys().map(warn).chain(joins.unread.clone()).collect(),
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
pub struct Joins {
    pub addresses: Vec<String>,
    /// The reasons against a restore.
    pub refusals: Refusals,
    /// A warning for the first list that was not read. It is no refusal, since a start script often works the list out.
    unread: Option<String>,
}

/// Tries the Raft port of each other machine in a join list. `servers` has the Raft address of each host.
pub async fn joins<S: Hinting>(servers: Vec<(&(Host<'_>, S::Vars), &String)>) -> Joins {
    let hints = servers.iter().map(|((host, vars), _)| async move {
        let (settings, mut hints) = census::read::<S>(host, vars).await;
        census::resolve(host, &mut hints, &[]).await;
        (settings.error, hints)
    });
    let (mut own, mut found) = (Vec::new(), Joins::default());
    for (((host, _), address), (error, hints)) in servers.iter().zip(join_all(hints.collect::<Vec<_>>()).await) {
        let warn = |why| {
            format!("The join list of {} was not read: {why}. If it names another server, {FENCE} first.\n", host.name)
        };
        found.unread = found.unread.or(error.map(warn));
        own.extend([host.name, host.address, bare(address)].map(str::to_owned).into_iter().chain(hints.own));
        for name in hints.joins.iter().map(|it| bare(&it.address)) {
            found.addresses.extend(hints.resolved.get(name).cloned().unwrap_or(vec![name.to_owned()]));
        }
    }
    let Some(((host, _), address)) = servers.first() else { return found };
    let others = minus(&union(&[&found.addresses]), &own);
    let others = others.iter().filter(|it| !ip(it).is_some_and(|ip| ip.is_loopback()));
    let places: Vec<String> = others.map(|it| place(it, split_place(address).1)).collect();
    found.refusals.on(
        read::ports(host, "2", &places).await.not_down,
        format!(
            "a join list names it, and it is not shown to be down. Add it to the servers and see `refloat diagnose`, \
             or {FENCE}. If it is no server, take it out of that list"
        ),
    );
    found
}
