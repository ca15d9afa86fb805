//! A forced quorum by peers.json: its guards, its hosts and its question. The part `raft/fence` acts on these.

use serde::{Deserialize, Serialize};
use serde_json::{Value as Json, json};

use super::new_log::{self, Move, NewLog};
use super::node::{Gaps, Node, Product, those};
use super::read::ports;
use crate::host::Host;
use crate::system::Refusals;
use crate::words::{both, ip, minus, place, split_place, union};
use refloat_facts::raft::RaftLog;
use refloat_quorum::{Advice, FromSnapshot, Member, Refusal, Role, State};

/// The params of a forced quorum.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Params {
    pub lost: Vec<String>,
    pub unlisted: Vec<String>,
    pub allow_outsider: bool,
    pub discard_data: bool,
    #[serde(flatten)]
    pub copy: super::safety_copy::Params,
}

/// The output `forced`.
#[derive(Clone, Debug, Default, Serialize)]
pub struct Forced {
    pub needed: bool,
    /// Why the survivors need no peers.json; otherwise empty.
    pub needless: String,
    /// A line for each server on what it may lose.
    pub question: String,
    /// The word that confirms it.
    pub word: String,
    /// The content of peers.json.
    pub peers: Vec<Json>,
    /// The Raft addresses of the survivors.
    pub addresses: Vec<String>,
    /// The Raft ports that only a server can try: those of lost pods, and `unlisted`.
    pub inner_ports: Vec<String>,
    /// The Raft port of each server as the controller can try it, by name.
    pub ports: serde_json::Map<String, Json>,
    /// The `term` and `index` of each copy that was read, by name.
    pub entries: serde_json::Map<String, Json>,
    /// The lost servers whose data is shown to be no newer.
    pub behind: Vec<String>,
    /// The checksums of the last entries of the newest copy, for the duties.
    pub checksums: Json,
    /// The size of that copy.
    pub kib: u64,
    /// The log of a survivor that starts from its snapshot; otherwise empty.
    pub new_log: Vec<NewLog>,
    /// The moves that put it in the place of the damaged one.
    pub moves: Vec<Move>,
}

#[derive(Clone, Debug, Default, Serialize)]
pub struct Targets {
    /// The survivor with the newest copy; in a restore of Vault, the server that gets the snapshot.
    pub newest: Option<String>,
    /// The lost servers that can be reached.
    pub fenceable: Vec<String>,
    /// The lost servers that are pods.
    pub in_pods: Vec<String>,
    /// The copies that the way may overrule, and that no fence moves aside.
    pub to_back_up: Vec<String>,
}

/// The answers that only a forced quorum needs.
#[derive(Clone, Debug, Default)]
pub struct Read {
    forced: Forced,
    targets: Targets,
    /// The ports of servers that cannot be fenced, and are not shown to be down.
    answering: Vec<String>,
    /// The files of a survivor that starts from its snapshot.
    damaged: RaftLog,
}

/// `hosts` and `nodes` have the same order.
pub async fn read(hosts: &[Host<'_>], nodes: &[Node], advice: &Advice, params: &Params) -> Read {
    let is_lost = |node: &Node| params.lost.contains(&node.name);
    let kept = those(nodes, |node| !is_lost(node));
    let newest = advice.newest.clone().filter(|name| kept.contains(name)).or_else(|| kept.first().cloned());
    let fenceable = those(nodes, |node| is_lost(node) && node.state != State::Silent);
    let to_back_up = minus(&union(&[newest.as_slice(), &advice.force.backup]), &fenceable);
    let in_pods = those(nodes, |node| is_lost(node) && node.pod.pod_state.is_some());
    let mut read = Read { targets: Targets { newest, fenceable, in_pods, to_back_up }, ..Read::default() };
    let mut unfenced = params.unlisted.clone();
    for (host, node) in hosts.iter().zip(nodes) {
        // a name in Raft may resolve only on the servers, or no longer
        let (name, port) = split_place(node.address.as_deref().unwrap_or_default());
        let address = if ip(name).is_some() { name } else { host.address };
        if read.targets.in_pods.contains(&node.name) && ip(address).is_some() {
            read.forced.inner_ports.push(place(address, port));
            unfenced.extend((!host.is_up()).then(|| place(address, port)));
        }
        read.forced.ports.insert(node.name.clone(), place(address, port).into());
    }
    read.forced.inner_ports.extend(params.unlisted.clone());
    for (host, node) in hosts.iter().zip(nodes) {
        if read.targets.newest.as_ref() == Some(&node.name) {
            read.answering = ports(host, "2", &unfenced).await.not_down;
            if advice.force.from_snapshot.is_some() {
                read.damaged = host.fact(json!({ "raft_log": node.raft_log })).await;
                continue;
            }
            // a server that comes back may have the only sound copy of an entry; without these, a duty compares positions
            if params.lost.len() > read.targets.fenceable.len() {
                read.forced.checksums = json!(super::entries::read(&host.within(120), &node.raft_log).await.checksums);
            }
        }
    }
    read
}

/// Whether the newest copy lacks its own server's ID, as after a leave or a wrong peers.json. That needs `allow_outsider`.
pub fn is_outsider(nodes: &[Node], Advice { newest, members, are, .. }: &Advice) -> bool {
    let lacks = |id: &String| members.iter().all(|member| member.id != *id);
    let mut own = nodes.iter().filter(|it| newest.as_ref() == Some(&it.name));
    own.any(|it| !are.members.contains(&it.name) || it.id.as_ref().is_some_and(lacks))
}

/// A forced quorum as a person has asked for it.
pub struct Force<'a> {
    pub product: &'a Product,
    pub nodes: &'a [Node],
    pub advice: &'a Advice,
    pub params: &'a Params,
    /// The name of the cluster.
    pub cluster: Option<&'a str>,
    /// The ID of the run.
    pub run: &'a str,
}

impl Force<'_> {
    pub fn judge(&self, read: Read, refusals: &mut Refusals) -> (Forced, Targets) {
        let Read { mut forced, targets, answering, damaged } = read;
        let newest = targets.newest.as_deref().unwrap_or("no server");
        refusals.0.extend(Gaps::of(self.nodes).refusal());
        self.check_members(newest, &targets, refusals);
        refusals.0.extend(super::compare::refusals(self.nodes.iter().map(|it| &it.reading), &self.advice.survivors));
        let unlisted =
            "a server in `unlisted` still answers, and cannot be fenced; add it to the inventory, or stop it";
        refusals.on(both(&answering, &self.params.unlisted), unlisted);
        refusals.on(minus(&answering, &self.params.unlisted), "a lost server still answers, and cannot be fenced");
        // with a leader, logs grow while they are read
        if self.advice.force.refused != Some(Refusal::Leader) {
            self.check_data(newest, refusals);
            forced.behind = minus(&targets.fenceable, &self.advice.force.gives_up);
        }
        forced.needless = match self.advice.force.refused {
            _ if self.nodes.iter().any(|it| it.leader.is_some() && it.role != Role::Outsider) => {
                "there is still a leader".to_owned()
            }
            // a host that is not meant to vote is named first
            _ if self.advice.survivors.len() + self.advice.lost.len() < self.nodes.len() => String::new(),
            Some(Refusal::Milder | Refusal::Partition) => format!(
                "the survivors are a majority of the voters, so they need no peers.json: start those that are stopped \
                 with {}, or find out why they do not reach each other",
                self.product.start.0
            ),
            _ => String::new(),
        };
        forced.needed = forced.needless.is_empty();
        let peer = |node: &Node| json!({ "id": node.id, "address": node.address, "non_voter": false });
        let entry =
            |node: &Node| (node.name.clone(), json!({ "term": node.log.term, "index": node.log.index.unwrap_or(0) }));
        forced.peers = self.survivors().map(peer).collect();
        forced.addresses = self.survivors().filter_map(|node| node.address.clone()).collect();
        forced.entries = self.nodes.iter().map(entry).collect();
        forced.word = self.cluster.unwrap_or("yes").into();
        forced.question = self.question(newest);
        self.replace_log(&damaged, &mut forced, refusals);
        (forced, targets)
    }

    /// Plans the start from a snapshot, if the advice has one.
    fn replace_log(&self, damaged: &RaftLog, forced: &mut Forced, refusals: &mut Refusals) {
        let Some(FromSnapshot { server, index, term }) = &self.advice.force.from_snapshot else { return };
        let why = format!(
            "{server}: its Raft log is damaged. To start from its snapshot at index {index} and give up all later \
             writes, add `-p discard_data=true`"
        );
        refusals.when(!self.params.discard_data, why);
        let folder = self.nodes.iter().find(|it| it.name == *server).and_then(|it| it.raft_log["path"].as_str());
        let Some((folder, floor)) = folder.zip(damaged.floor.as_ref().filter(|it| it.index == *index)) else {
            return refusals.0.push(format!("{server}: its snapshot could not be read a second time; run this again"));
        };
        let (log, moves) = new_log::plan(folder, damaged, *term, self.run);
        (forced.new_log, forced.moves) = (vec![log], moves);
        forced.entries.insert(server.clone(), json!({ "term": floor.term, "index": index }));
    }

    fn survivors(&self) -> impl Iterator<Item = &Node> {
        self.nodes.iter().filter(|node| !self.params.lost.contains(&node.name))
    }

    fn survivors_that(&self, holds: impl Fn(&Node) -> bool) -> Vec<String> {
        self.survivors().filter(|node| holds(node)).map(|node| node.name.clone()).collect()
    }

    /// Refuses unless the survivors fit the Raft configuration.
    fn check_members(&self, newest: &str, targets: &Targets, refusals: &mut Refusals) {
        let Self { advice: Advice { are, members, gone, survivors, lost, .. }, product, params, .. } = self;
        let (voting, needs_log) = (union(&[survivors, lost]), self.advice.force.from_snapshot.is_none());
        refusals.on(
            those(self.nodes, |node| !voting.contains(&node.name)),
            format!("not meant to vote in this cluster, so name only the others: `-p servers={}`", voting.join(":")),
        );
        refusals.when(self.survivors().count() == 0, "no server survives: take one out of `lost`");
        refusals.on(
            self.survivors_that(|it| are.empty.contains(&it.name) || needs_log && are.damaged.contains(&it.name)),
            "a survivor's Raft log is empty or damaged, so there is nothing to recover from; name it in `lost`",
        );
        let is_twin = |node: &Node| self.survivors().any(|other| other.name != node.name && other.id == node.id);
        refusals.on(self.survivors_that(is_twin), "two survivors have the same node-id");
        if members.is_empty() {
            return refusals.0.push(format!(
                "no survivor could show its Raft configuration; start {} on one of them and run this again, but first \
                 remove raft/peers.json there if an interrupted run left one",
                product.name
            ));
        }
        let addresses = |all: &[Member]| all.iter().map(|it| it.address.clone()).collect::<indexmap::IndexSet<_>>();
        refusals.on(
            self.survivors_that(|it| are.read.contains(&it.name) && addresses(&it.log.servers) != addresses(members)),
            format!(
                "the survivors have different Raft configurations; {newest} has the newest data, so name those \
                that differ from it in `lost`"
            ),
        );
        let fits = |node: &Node| {
            let entry = members.iter().find(|member| node.id.as_ref() == Some(&member.id));
            // only a lone survivor can move without joining anybody
            let may_move = self.survivors().count() == 1 && !node.address_guessed;
            entry.map_or(may_move && params.allow_outsider, |it| may_move || node.address.as_ref() == Some(&it.address))
        };
        refusals.on(
            self.survivors_that(|node| !fits(node)),
            "a survivor is not in the Raft configuration with this node-id and this rpc_address; give it its old ones \
             back, or name it in `lost`. If it had left and is the only one with data, add `-p allow_outsider=true`",
        );
        let gone: Vec<String> = gone.iter().filter(|it| it.voter).map(|it| it.address.clone()).collect();
        // Raft has a pod that was made anew under the ID and the address that it had before
        let remade = minus(&targets.in_pods, &are.members).len();
        if let Some(command) = self.nodes.iter().find_map(|node| node.pod.scale_up.as_ref()) {
            let why = format!(
                "the StatefulSet was scaled down, and the claims of its other servers are still there. Scale it up, \
                 which loses nothing: `{command}`. To give up their data, add `-p discard_data=true`"
            );
            refusals.when(!params.discard_data && gone.len() > remade, why);
        }
        let why = format!(
            "the Raft configuration has a server that is not in the inventory: {}. If it is gone, name that address in \
             `unlisted`. Otherwise add it to `servers`; if it is there under another address, that host lacks this \
             `rpc_address`",
            gone.join(", ")
        );
        refusals.when(minus(&gone, &params.unlisted).len() > remade, why);
    }

    /// Refuses unless the newest data is kept.
    fn check_data(&self, newest: &str, refusals: &mut Refusals) {
        let Self { advice, product: Product { name, to_compare, start: (start, param), .. }, params, .. } = self;
        refusals.0.extend(advice.force.refused.map(|refusal| match refusal {
            Refusal::Unread => format!(
                "the Raft log of a survivor cannot be read, so it cannot be compared: start {name} there, or see \
                 `refloat diagnose`.{to_compare}"
            ),
            Refusal::TwoHistories => format!(
                "{} and {newest} have different histories; decide whose data stays, and name the others in `lost`",
                advice.cause("two_histories").join(", ")
            ),
            Refusal::OlderMayWin => format!(
                "survivors with older data could elect one of their own, and the newest writes would be lost; {newest} \
                 has those, so name the older ones in `lost`"
            ),
            _ => "a server must be repaired first, or may still run and cannot be asked; see `refloat diagnose`".into(),
        }));
        if params.discard_data {
            return;
        }
        let newer = both(&advice.force.gives_up, &params.lost);
        let why = format!(
            "{} can be reached, and may have newer data than the survivors. To keep it, take them out of `lost`, or \
             start them if they are stopped: `refloat run {start} -p {param}={}`.{to_compare} To give up that data, add \
             `-p discard_data=true`",
            newer.join(", "),
            newer.join(":")
        );
        refusals.when(!newer.is_empty(), why);
        refusals.on(
            those(self.nodes, |it| params.lost.contains(&it.name) && it.state == State::Silent && it.pod.is_stopped()),
            "a pod in `lost` is only stopped: its node works, and its volume cannot be read. Mend it; `refloat \
             diagnose` says what is wrong. To give up its data, add `-p discard_data=true`",
        );
    }

    fn question(&self, newest: &str) -> String {
        let Advice { are, force, .. } = self.advice;
        let index = self.nodes.iter().find(|node| node.name == newest).and_then(|node| node.log.index);
        let index = force.from_snapshot.as_ref().map(|start| start.index).or(index);
        let mut lines = vec![
            format!(
                "{} will be all of {}.",
                self.survivors_that(|_| true).join(", "),
                self.cluster.unwrap_or("the cluster")
            ),
            format!("Newest data: {newest}, up to index {}.", index.map_or("?".to_owned(), |index| index.to_string())),
        ];
        for node in self.survivors() {
            let name = &node.name;
            if !are.members.contains(name) {
                lines.push(format!("{name} had left the cluster: all writes since then are lost."));
            } else if are.moved.contains(name) {
                lines.push(format!("{name} moves to {}.", node.address.as_deref().unwrap_or("?")));
            }
            let overruled = if force.from_snapshot.is_some() {
                "starts from its snapshot: all later writes are lost. Its damaged log is moved aside."
            } else if self.params.copy.safety_copy == Some(false) {
                "may have writes that the newest data lacks: they are lost."
            } else {
                "may have writes that the newest data lacks: they are lost. Its data is backed up first."
            };
            lines.extend(force.loses.contains(name).then(|| format!("{name} {overruled}")));
        }
        let fates = [
            (
                &are.silent,
                "cannot be reached: writes that only it has are lost. If it can be brought back, do that instead.",
            ),
            (&are.empty, "is fenced now. It has no data: writes that only it had are lost."),
            (&force.loses, "is fenced now. Its data may be newer: writes that only it has are lost."),
            (&self.params.lost, "is fenced now. It has no newer data."),
        ];
        for name in &self.params.lost {
            lines
                .extend(fates.iter().find(|(hosts, _)| hosts.contains(name)).map(|(_, fate)| format!("{name} {fate}")));
        }
        lines.extend(super::entries::doubts(self.nodes));
        let floors = self.nodes.iter().filter_map(|it| Some((&it.name, it.log.floor.as_ref()?.index)));
        for (name, floor) in floors.filter(|(_, floor)| Some(*floor) > index) {
            lines.push(format!(
                "{name} has a sound snapshot up to index {floor}. As the only survivor, it would keep more."
            ));
        }
        for address in &self.params.unlisted {
            lines.push(format!(
                "{address} is not in the inventory, so it is not fenced: writes that only it has are lost."
            ));
        }
        let warning = "If the silent servers still run, fence them before they reach the survivors: they can overrule \
            all new writes.";
        lines.extend((!are.silent.is_empty()).then(|| warning.to_owned()));
        let rejoin = self.product.rejoin;
        lines.push(format!("The lost servers must never rejoin with their old data. {rejoin} adds them again, empty."));
        lines.join("\n")
    }
}
