//! The late fence: decides on a lost server that has come back, as the cluster is now.

use serde::{Deserialize, Serialize};
use serde_json::{Value as Json, json};

use super::node::{Node, Product};
use crate::host::{Host, NoAnswer, typed};
use crate::system::{Context, Refusals};
use crate::words::{minus, union};
use refloat_facts::LogState;
use refloat_facts::raft::RaftLog;
use refloat_quorum::{self as quorum, Advice, Cluster, Member, Position, Refusal};

/// The output `late`.
#[derive(Clone, Debug, Default, Serialize)]
pub struct Late {
    /// Whether it must be fenced. A server that a later run has made a member stays.
    pub due: bool,
    /// The words on what the fence loses; empty if nothing.
    pub question: String,
    /// The hosts with those writes. Once it stops, the recovered cluster may overrun the rest of its side unasked.
    pub loses: Vec<String>,
    /// The product's client on the newest survivor, as `env` takes it. It is empty unless the product gives a returned
    /// server its vote again.
    pub client: Vec<String>,
    /// The arguments of that client which take the server out of gossip.
    pub forget: Vec<String>,
    /// The arguments that take it out of Raft.
    pub remove: Vec<String>,
    /// Why its data cannot be moved aside, though it can be stopped; otherwise empty.
    pub hidden: String,
    /// Its ID in `operator raft list-peers`.
    pub id: String,
}

/// The answers that only a late fence needs.
#[derive(Clone, Debug, Default)]
pub struct Read {
    returned: RaftLog,
    /// The run that has last joined the server.
    joined: Option<Result<String, NoAnswer>>,
    /// The log of the survivor that had the newest data.
    pub kept: RaftLog,
    joins_only_empty: bool,
    in_pod: bool,
}

impl Read {
    /// Marks a product that adds only servers without data. Its configuration then shows who has joined anew.
    pub fn joining_only_empty(self) -> Self {
        Self { joins_only_empty: true, ..self }
    }
}

/// The survivor whose data the recovery has kept.
pub fn newest(context: &Context) -> &str {
    context.before["targets"]["newest"].as_str().unwrap_or_default()
}

/// `hosts` and `nodes` have the same order.
pub async fn read(hosts: &[Host<'_>], nodes: &[Node], context: &Context) -> Read {
    let mut read = Read::default();
    for (host, node) in hosts.iter().zip(nodes) {
        if context.subject.as_ref() == Some(&node.name) {
            read.returned = super::entries::read(&host.within(120), &node.raft_log).await;
            read.in_pod = node.pod.pod_state.is_some();
            read.joined = Some(host.read(&format!("{}/refloat-joined", node.data_dir)).await);
        } else if node.name == newest(context) {
            read.kept = host.fact(json!({ "raft_log": node.raft_log })).await;
        }
    }
    read
}

/// A server in `/v1/operator/autopilot/health`.
#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Health {
    address: String,
    voter: bool,
    healthy: bool,
}

/// Asks the autopilot, which also knows the servers that have joined since the recovery. Gives a reason against the
/// fence, unless the healthy voters that stay outnumber the unhealthy ones. `leaves` takes a Raft address.
pub async fn unhealthy(
    hosts: &[Host<'_>],
    api: &str,
    leaves: impl Fn(&str) -> bool,
    context: &Context,
) -> Option<String> {
    let host = hosts.iter().find(|host| host.name == newest(context))?;
    // it answers with 429 if a server is unhealthy
    let answer = host.get(api, "/v1/operator/autopilot/health").await.and_then(|it| match it.status {
        429 => it.body::<Json>(),
        _ => it.json(),
    });
    let weight = |it: &Health| if it.healthy { i32::from(!leaves(&it.address)) } else { -1 };
    match answer.and_then(|mut body| Ok(typed::<Vec<Health>>(body["Servers"].take())?)) {
        Ok(all) if all.iter().filter(|it| it.voter).map(weight).sum::<i32>() > 0 => None,
        Ok(_) => {
            Some("without it the cluster would lose its quorum; repair or remove the unhealthy servers first".into())
        }
        Err(why) => Some(format!("cannot tell whether the other voters are healthy: {why}")),
    }
}

/// `cluster` has the readings of the survivors and of the returned server.
pub fn judge(
    product: &Product,
    mut cluster: Cluster,
    read: &Read,
    context: &Context,
    refusals: &mut Refusals,
) -> (Advice, Late) {
    let (name, forced) = (context.subject.clone().unwrap_or_default(), &context.before["forced"]);
    let kept: Option<Position> = typed(forced["entries"][newest(context)].clone()).ok();
    let survivor = cluster.servers.iter().find(|it| it.name == newest(context));
    let members = survivor.map(|it| it.log.servers.clone()).unwrap_or_default();
    let Some(returned) = cluster.servers.iter_mut().find(|server| server.name == name) else {
        refusals.0.push("`require: fence` belongs in a step on the lost servers".to_owned());
        return Default::default();
    };
    returned.checksums = typed(json!(read.returned.checksums)).unwrap_or_default();
    // it may have joined at another address, and lead from there
    let entry = members.iter().find(|member| returned.id.as_ref() == Some(&member.id));
    returned.address = entry.map(|entry| entry.address.clone()).or(returned.address.take());
    // one that was wiped since it joined is there under an earlier ID
    let listed = members.iter().find(|it| returned.address.as_ref() == Some(&it.address)).map(|it| it.id.clone());
    let (id, is_hidden) = (returned.id.clone(), returned.obstacle.as_deref() == Some("not_mounted"));
    let counts = |members: &[Member]| members.iter().any(|member| id.as_ref() == Some(&member.id));
    let places = [json!(returned.address), context.before["each"][&name]["rpc_address"].clone()];
    let side = side(&returned.log.servers, context);
    cluster.lost = Some(vec![name.clone()]);
    cluster.recovered_at = kept;
    cluster.recovered_checksums = typed(forced["checksums"].clone()).unwrap_or_default();
    let advice = quorum::advise(&cluster);
    match read.joined.as_ref().filter(|_| counts(&members)) {
        Some(Ok(run)) if *run >= context.run => return (advice, Late::default()),
        Some(Err(NoAnswer::Unknown(why))) => refusals.0.push(format!("cannot tell whether it has joined anew: {why}")),
        _ => {}
    }
    let fence = &advice.fence;
    // a pod with a new claim has a new ID, and joins by itself
    let old: Vec<Member> =
        typed(context.before["each"][newest(context)]["reading"]["log"]["servers"].clone()).unwrap_or_default();
    let is_new = read.in_pod && !old.is_empty() && !counts(&old);
    let is_ours = counts(&members) || advice.are.empty.contains(&name);
    // `leads` would not count its own vote
    if is_new && is_ours && !advice.are.led.is_empty() && fence.loses.is_empty() {
        return (advice, Late::default());
    }
    refusals.when(
        !fence.hosts.contains(&name),
        "it is a client, a read replica or a server of another cluster, and needs no fence; close this duty",
    );
    let stop = format!("stop {} there, mount it, and try this duty again", product.name);
    // without its data, nobody can tell whether it has got a vote again
    refusals.when(is_hidden && !read.joins_only_empty, format!("the volume with its old data is not mounted; {stop}"));
    let needs_log = read.joins_only_empty || members.is_empty() && refusal(&advice, &name).is_none();
    let is_counted = counts(&typed::<Vec<Member>>(json!(read.kept.servers)).unwrap_or(members));
    let has_joined_anew = read.kept.since.zip(kept).is_some_and(|(since, kept)| since > kept.index);
    let is_placed = read.kept.servers.iter().flatten().any(|it| places.contains(&json!(it.address)));
    let is_counted = is_counted || read.joins_only_empty && is_placed;
    let is_unread = read.kept.state != LogState::Read || read.kept.servers.as_ref().is_none_or(Vec::is_empty);
    let why = match refusal(&advice, &name) {
        _ if needs_log && is_unread => {
            "the survivor has no Raft data that can be read, so this server may have the best copy; run `refloat diagnose`"
        }
        _ if read.joins_only_empty && is_counted && has_joined_anew => return (advice, Late::default()),
        _ if read.joins_only_empty && is_counted => {
            "the survivor still has the old Raft configuration, which counts this server; run `refloat diagnose`, and \
             close this duty if the old cluster is to stay. If that has taken over a survivor which had recovered, the \
             survivor's data may mix both histories: let it rejoin with discard_data=true"
        }
        Some(why) => why,
        None if is_counted && !has_joined_anew => {
            "the cluster counts this server, and the survivor's log does not show that it has joined anew. If that log \
             cannot be read, try again. Otherwise the recovery did not take place or was overrun: see `refloat \
             diagnose`, and close this duty"
        }
        None => "",
    };
    refusals.when(!why.is_empty(), why);
    let lines = [
        (&fence.loses, format!("{name} has, or may have, writes that the recovered cluster lacks.")),
        (
            &fence.differ,
            "An entry in its log differs from the one that the recovery kept. A disk has spoilt one of the two.".into(),
        ),
    ];
    let lines: Vec<String> = lines.into_iter().filter(|(hosts, _)| !hosts.is_empty()).map(|(_, line)| line).collect();
    let loses = if fence.loses.is_empty() { Vec::new() } else { union(&[&fence.loses, &side]) };
    (
        advice,
        Late {
            due: true,
            loses,
            id: listed.or(id).unwrap_or_else(|| "no ID".to_owned()),
            question: lines.join(" "),
            ..Late::default()
        },
    )
}

/// The lost servers that the recovery could not fence, among the members in a returned server's log.
fn side(members: &[Member], Context { before, .. }: &Context) -> Vec<String> {
    let [lost, fenced] = [&before["lost"], &before["targets"]["fenceable"]]
        .map(|it| typed::<Vec<String>>(it.clone()).unwrap_or_default());
    let is_member = |name: &String| {
        members.is_empty() || members.iter().any(|it| before["each"][name]["rpc_address"] == it.address)
    };
    minus(&lost, &fenced).into_iter().filter(is_member).collect()
}

/// The reason why the advice allows no fence of this server.
pub fn refusal(advice: &Advice, name: &str) -> Option<&'static str> {
    Some(match advice.fence.refused {
        Some(Refusal::NoLeader) => {
            "the survivors have no leader, so this server may have the best copy of the data; recover the cluster first"
        }
        _ if advice.leader.as_deref() == Some(name) => {
            "it leads the survivors, so the old servers have taken over; see `refloat diagnose`, and close this duty"
        }
        Some(_) => {
            "without it the cluster would lose its quorum; repair or remove the unhealthy servers first. If the old \
             servers have taken over, see `refloat diagnose`, and close this duty"
        }
        None => return None,
    })
}
