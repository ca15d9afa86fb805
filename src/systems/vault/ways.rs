//! The guards and the hosts of each recovery.

use serde_json::json;

use super::model::{Cluster, PRODUCT, Params, Targets};
use super::server::{Server, cluster, nodes, those};
use super::state::{is_alive, is_open};
use crate::host::typed;
use crate::raft::{compare, fence, force};
use crate::system::{Context, Refusals};
use crate::words::{both, minus, place, split_place, union};
use refloat_quorum::{Advice, Member, Role, Serves};

/// Whether it is a member with its data, at its address.
pub fn is_in_place(it: &Server, Advice { are, members, .. }: &Advice) -> bool {
    let is_listed =
        members.iter().any(|member| it.node_id.as_ref() == Some(&member.id) && it.rpc_address == member.address);
    is_listed && it.is_in(&are.read) && !it.is_in(&are.stale) && !it.reading.too_old
}

pub struct Plan<'a> {
    pub servers: &'a [Server],
    pub params: &'a Params,
    pub advice: &'a Advice,
    pub found: Cluster,
    pub targets: Targets,
    pub refusals: Refusals,
}

impl Plan<'_> {
    fn refuse(&mut self, among: &[String], holds: impl Fn(&Server) -> bool, why: &str) {
        self.refusals.on(those(self.servers, |it| it.is_in(among) && holds(it)), why);
    }

    /// Refuses with the trouble of each of these servers.
    fn explain(&mut self, among: &[String], trouble: impl Fn(&Server) -> Option<&String>, then: &str) {
        let line = |it: &Server| Some(format!("{}: {}{then}", it.reading.name, trouble(it)?));
        self.refusals.0.extend(self.servers.iter().filter(|it| it.is_in(among)).filter_map(line));
    }

    pub fn supported(&mut self, needs_raft: bool) {
        let (up, owner) = (&self.targets.up.clone(), self.servers.iter().find_map(|it| it.foreign).unwrap_or_default());
        let why = format!(
            "{owner} is in charge of Vault; these runbooks need it as a service of the host, or an inventory of its \
             pods such as vault/pods"
        );
        self.refuse(up, |it| it.foreign.is_some(), &why);
        let why = "Vault does not use Raft storage; recover its storage, and then unseal it";
        let is_other = |kind: &String| kind != "raft" && (needs_raft || kind != "consul");
        self.refuse(up, |it| it.storage.iter().any(is_other), why);
        let why = "a seal migration is under way; finish it with `vault operator unseal -migrate`";
        self.refuse(up, |it| it.seen.status.migration == Some(true), why);
    }

    /// Refuses unless these servers would start again and take keys.
    fn restart(&mut self, waking: &[String]) {
        self.targets.waking = waking.to_vec();
        let up = &both(waking, &self.targets.up);
        let why = "no service runs Vault here, so refloat cannot stop and start it. Install one, stop a Vault that \
            was started by hand, or set `vault_service` in the inventory";
        self.refuse(up, |it| it.manager.is_none(), why);
        let why = " is not mounted; mount it, or take it out of fstab if it is gone";
        self.explain(up, |it| it.seen.subject.volume.unmounted.as_ref(), why);
        let why = ", so Vault would not start again. Repair that first";
        self.explain(up, |it| it.unusable.as_ref().or(it.seal_trouble.as_ref()), why);
        let why = ", so Vault may not start again. Repair its settings, or set `vault_data_dir` in the inventory";
        self.explain(up, |it| it.settings_trouble.as_ref(), why);
        self.explain(up, |it| it.refusal.as_ref(), "; its API refuses its own host, so it would take no keys");
    }

    /// Refuses unless these servers can start without data, and get into Raft.
    fn begin_empty(&mut self, names: &[String]) {
        self.refusals.0.extend(compare::refusals(self.servers.iter().map(|it| &it.reading), names));
        let why = "its settings have an `initialize` block, so without data it would start a cluster of its own; take \
            that block out";
        self.refuse(names, |it| !it.seen.config.initializers.is_empty(), why);
    }

    /// Refuses unless the lost servers are down or can be fenced, and the others would start again.
    fn give_up(&mut self) {
        let (servers, lost) = (self.servers, &self.params.force.lost);
        let why = "Vault answers or may, and SSH does not reach it; repair SSH there, and run `refloat diagnose`";
        self.refusals.on(those(servers, |it| is_alive(it, servers) || it.is_in(&self.advice.are.alive)), why);
        let why = " is not mounted, so its data can be neither compared nor fenced; mount it, or take it out of fstab \
            if it is gone";
        self.explain(lost, |it| it.seen.subject.volume.unmounted.as_ref(), why);
        let why = "Vault runs outside a service, so it cannot be fenced; stop it there";
        self.refuse(lost, |it| it.seen.subject.running && it.manager.is_none(), why);
        self.restart(&those(servers, |it| !it.is_in(lost)));
    }

    pub fn start(&mut self) {
        let (servers, only, Advice { are, start, members, majority, .. }) =
            (self.servers, &self.params.only, self.advice);
        let closed = those(servers, |it| it.seen.is_up && !it.unsealed && (only.is_empty() || it.is_in(only)));
        let waking = those(servers, |it| it.is_in(&start.hosts) && !it.is_in(&are.empty));
        let targets = &mut self.targets;
        // if none must be first, the first of the others tells whether the keys fit
        targets.later = start.later.iter().skip(start.first.is_empty().into()).cloned().collect();
        targets.may_lead = those(servers, |it| it.is_in(&waking) || it.unsealed);
        targets.may_lead.retain(|name| !start.stop.contains(name) && !are.stale.contains(name));
        targets.unread = minus(&are.members, &union(&[&are.read, &are.empty]));
        (targets.to_stop, targets.force.to_back_up) = (start.stop.clone(), start.backup.clone());
        (targets.left, targets.waking) = (minus(&closed, &waking), waking.clone());
        self.found.may_be_led = servers.iter().any(|it| is_alive(it, servers));
        if closed.is_empty() {
            return self.found.needless.push_str("no reachable server is stopped or sealed");
        }
        // those that were named, or all if nothing else is left
        let left = &if only.is_empty() && !waking.is_empty() { Vec::new() } else { targets.left.clone() };
        let why = "active with old data, and would overwrite that of the others; stop Vault there";
        self.refuse(&are.stale, |it| it.active, why);
        let why = "the cluster has gone on without them. Unsealed, they could elect a leader of their own and \
            overwrite its data. Finish the open duties, and add them again with vault/rejoin";
        self.refusals.on(both(left, &are.stale), why);
        self.explain(left, |it| it.seal_trouble.as_ref(), ". Repair that first");
        let votes =
            those(servers, |it| it.is_in(&are.voters) && (it.is_in(&closed) || it.unsealed || is_alive(it, servers)));
        let why = format!(
            "an election needs {majority} voters, and these are too few. Bring others back, or run `refloat diagnose` \
             for the params of vault/quorum-loss"
        );
        self.refusals.when(are.leaders.is_empty() && !members.is_empty() && votes.len() < *majority, why);
        let list = left.join(", ");
        let why = format!(
            "unsealing does not help {list}, which lacks its data, its place in the cluster, or something else; \
             `refloat diagnose` says what"
        );
        self.refusals.when(self.refusals.0.is_empty() && !left.is_empty(), why);
        let why = "a raft/peers.json would force a quorum; `refloat diagnose` says what to do";
        self.refuse(&waking, |it| it.is_pending() && members.len() != 1, why);
    }

    pub fn readdress(&mut self) {
        let way = &self.advice.readdress;
        let why = "no server is the only voter, at a new address and able to start. vault/rejoin moves one of \
            several, and `refloat diagnose` says what keeps one from starting";
        self.found.needless.extend(way.hosts.is_empty().then_some(why));
        self.targets.force.to_back_up = union(&[&way.hosts, &way.backup]);
        self.restart(&way.hosts);
    }

    pub fn rejoin(&mut self) {
        let (servers, joining, discard) = (self.servers, &self.params.joining, self.params.force.discard_data);
        let advice @ Advice { are, join, replace, .. } = self.advice;
        let sound = those(servers, |it| !discard && it.is_in(joining) && is_in_place(it, advice));
        let why = " is a member and has its data, so vault/unseal is enough if it is stopped or sealed. To give up \
            that data, add `-p discard_data=true`";
        self.found.needless.extend((!sound.is_empty()).then(|| sound.join(", ") + why));
        let staying = those(servers, |it| it.is_in(&are.working) && !it.is_in(joining) && !it.reading.full);
        // a sealed server answers on its API, but not on its Raft port
        let running = those(servers, |it| it.is_in(&staying) || !it.seen.is_up && is_open(&it.rpc_address, servers));
        let has_quorum = minus(&both(&running, &are.voters), &are.cut).len() >= advice.majority;
        let is_needed = !both(joining, &union(&[&are.leaders, &are.working])).is_empty() && sound.len() < joining.len();
        self.targets.contact = minus(&are.leaders, joining).into_iter().chain(staying).next();
        self.targets.may_lead = those(servers, |it| it.unsealed && !it.is_in(&are.stale) && !it.is_in(joining));
        let is_led = advice.leader.is_some() && both(&are.leaders, &are.stale).is_empty() && !advice.members.is_empty();
        let why = "they need exactly one active server, whose Raft data can be read; see `refloat diagnose`";
        self.refusals.when(!is_led, why);
        let why = "without them the cluster would lose its quorum; repair the other servers first, or name fewer";
        self.refusals.when(is_led && (self.targets.contact.is_none() || is_needed && !has_quorum), why);
        let why = "it does not reach the active server, or its disk is full; repair that first";
        self.refuse(joining, |it| it.is_in(&are.cut) || it.reading.full, why);
        self.refuse(joining, |it| !it.seen.is_up, "a server in `joining` cannot be reached");
        let why = "its data cannot be read, or may be newer than the cluster's, or is of another cluster. Find out \
            which one is right. To give it up, add `-p discard_data=true`";
        self.refuse(&union(&[&are.ahead, &are.unknown, &are.outsiders]), |it| !discard && it.is_in(joining), why);
        let why = "another server has the same node ID, and would be replaced; give this one its own";
        let has_twin = |it: &Server| those(servers, |other| other.node_id == it.node_id).len() > 1;
        self.refuse(joining, |it| it.node_id.is_some() && has_twin(it), why);
        self.restart(joining);
        self.begin_empty(joining);
        let strangers = minus(joining, &union(&[&are.members, &are.empty]));
        self.found.loses = both(joining, &union(&[&join.loses, &replace.loses, &strangers]));
    }

    pub fn remove(&mut self) {
        let (ids, Advice { are, members, leader, .. }) = (&self.params.ids, self.advice);
        let known: Vec<String> = members.iter().map(|it| it.id.clone()).collect();
        let places: Vec<String> =
            members.iter().filter(|it| ids.contains(&it.id)).map(|it| it.address.clone()).collect();
        let gone = union(&[&are.empty, &are.damaged, &minus(&are.silent, &are.alive)]);
        let is_meant = |it: &Server| {
            it.node_id.as_ref().is_some_and(|id| ids.contains(id))
                || it.copy.servers.is_empty() && places.contains(&it.rpc_address)
        };
        let mut unfit = Refusals::default();
        let why = format!("the node IDs in Raft are {}", known.join(", "));
        unfit.when(ids.is_empty() || !minus(ids, &known).is_empty(), why);
        let why = "it is there with its data; `refloat diagnose` says how to bring it back";
        unfit.on(those(self.servers, |it| is_meant(it) && !it.is_in(&gone)), why);
        let why = "one of them still answers; add it to the inventory, or stop it";
        unfit.when(self.servers.iter().any(|it| !both(&places, &it.seen.ports.not_down).is_empty()), why);
        self.found.needless = unfit.0.join("\n");
        self.targets.waking = minus(&both(leader.as_slice(), &are.leaders), &are.stale);
        let why = "this needs exactly one active server; see `refloat diagnose`";
        self.refusals.when(self.targets.waking.is_empty(), why);
    }

    pub fn force(&mut self, read: force::Read, run: &str) {
        self.give_up();
        let why = ", so this survivor has no Raft data that can be read. Repair it, or else name it in `lost`";
        self.explain(&self.targets.waking.clone(), |it| it.seen.copy_error.as_ref(), why);
        let (nodes, params) = (&nodes(self.servers), &self.params.force);
        let asked = force::Force { product: &PRODUCT, nodes, advice: self.advice, params, cluster: None, run };
        (self.found.forced, self.targets.force) = asked.judge(read, &mut self.refusals);
        // a leader behind a silent host is only a guess; the refusal says what to repair
        self.found.forced.needed |= self.servers.iter().any(|it| is_alive(it, self.servers));
    }

    pub fn restore(&mut self) {
        let (are, force::Params { lost, discard_data, .. }) = (&self.advice.are, &self.params.force);
        self.refusals.on(&are.outsiders, "no server of this cluster; name only the others in `servers`");
        let ruined = those(self.servers, |it| it.is_in(&are.damaged) && it.reading.log.floor.is_none());
        let usable = minus(&self.targets.up, &union(&[&are.empty, &ruined])).join(", ");
        let why = format!(
            "{usable} may have newer data than the snapshot, which vault/unseal or vault/quorum-loss would keep: see \
             `refloat diagnose`. To give it up, add `-p discard_data=true`"
        );
        self.refusals.when(!discard_data && !usable.is_empty(), why);
        let list = union(&[lost, &are.silent]).join(",");
        let why = format!(
            "it cannot be reached, and may have newer data than the snapshot. If it is gone for good, add `-p \
             lost={list}`"
        );
        self.refusals.on(minus(&are.silent, lost), why);
        let why = ", so its data is out of reach, and cannot be fenced";
        self.explain(lost, |it| it.settings_trouble.as_ref().filter(|_| it.has_data != Some(false)), why);
        self.give_up();
        self.begin_empty(&self.targets.waking.clone());
        let seed = self.servers.iter().filter(|it| !it.is_in(lost)).min_by_key(|it| it.seen.config.observer);
        self.refusals.when(seed.is_none(), "no server is left: take one out of `lost`");
        let (seed, Targets { force, waking, up, .. }) = (seed.map(|it| it.reading.name.clone()), &mut self.targets);
        // no copy is kept, so a server that returns may have any later write
        self.found.forced.entries.extend(seed.clone().map(|name| (name, json!({ "term": 0, "index": 0 }))));
        let port = |it: &Server| place(split_place(&it.api_places[0]).0, split_place(&it.rpc_address).1);
        self.found.forced.ports = self.servers.iter().map(|it| (it.reading.name.clone(), port(it).into())).collect();
        (force.newest, force.fenceable) = (seed.clone(), both(lost, up));
        self.targets.others = minus(waking, seed.as_slice());
    }

    pub fn fence(&mut self, read: &fence::Read, context: &Context) {
        let (mut now, back) = (cluster(self.servers), context.subject.as_slice());
        let mut old: Vec<Member> = typed(context.before["members"].clone()).unwrap_or_default();
        let restored = self.params.restored["Configuration"]["Servers"].as_array().into_iter().flatten();
        old.extend(
            restored.filter_map(|it| typed(json!({ "id": it["ID"], "address": it["Address"], "voter": true })).ok()),
        );
        let is_ours = |member: &Member| {
            old.iter().any(|it| it.id == member.id || it.address == member.address)
                || self.servers.iter().any(|it| !it.is_in(back) && it.rpc_address == member.address)
        };
        let is_lost =
            |at: &String| self.params.force.lost.iter().any(|it| context.before["each"][it]["rpc_address"] == *at);
        for (reading, it) in now.servers.iter_mut().zip(self.servers) {
            let is_foreign = it.is_in(back) && !it.copy.servers.is_empty() && !it.copy.servers.iter().any(is_ours);
            reading.role = if is_foreign { Role::Outsider } else { Role::Server };
            // a survivor that the lost servers have taken over may never serve by itself again
            let is_led = it.seen.request == Some(Serves::Ok) && !it.follows.iter().any(is_lost);
            reading.leader.take_if(|_| !it.is_in(back) && !is_led);
        }
        (self.found.advice, self.found.late) = fence::judge(&PRODUCT, now, read, context, &mut self.refusals);
        // it is stopped all the same, since it may unseal itself
        let why = |it: &Server| {
            let is_unread = it.settings_trouble.is_some() || it.seen.subject.volume.error.is_some();
            let is_unmounted = it.reading.obstacle.as_deref() == Some("not_mounted");
            it.reading.why.clone().filter(|_| is_unmounted).or(it.unread.clone().filter(|_| is_unread))
        };
        if let Some(why) = self.servers.iter().find(|it| it.is_in(back)).and_then(why) {
            self.found.late.hidden = format!(
                "Vault is stopped, but its data may lie elsewhere: {why}. Repair that and try this duty again, or move \
                 vault.db and raft aside and close it"
            );
        }
    }
}
