//! The hosts and the refusals of each way.

use serde_json::{Value as Json, json};

use super::model::{Params, Server, Targets, Way, those};
use super::survey::in_place;
use crate::system::Refusals;
use crate::words::{both, minus, union};
use refloat_quorum::{Advice, Kind, Member, Role, State};

/// A fault of a server, and the way on.
type Rule = (fn(&Server) -> bool, &'static str);

const UNPLACED: Rule =
    (|it| it.own_rpc_address.is_none(), "its settings do not give its address; set `nomad_address` in the inventory");
const CUT: &str = "these and the other servers do not reach each other; repair the network first";

const TO_RUN: &[Rule] = &[
    (|it| it.reading.state == State::Silent, "it cannot be reached, and may have newer data; bring it back first"),
    (|it| it.other_region.is_some(), "it is of another region"),
    (|it| !it.is_server && it.seen.settings.error.is_some(), "its settings cannot be read; see `refloat diagnose`"),
    (|it| !it.is_server || !it.has_service, "no service runs a Nomad server; configure one, or set `nomad_service`"),
    (|it| it.volume.unmounted.is_some(), "the volume for Nomad's data is not mounted; mount it first"),
    (|it| it.reading.full, "the disk for Nomad's data is full; free some space first"),
    (
        |it| it.volume.denied.is_some() || it.volume.broken_link.is_some() || it.volume.writable == Some(false),
        "Nomad cannot use its files; correct their owner, or the mount",
    ),
];

const TO_READ_PEERS: &[Rule] = &[
    // a stopped one may only have a flag that is worked out when it starts
    (|it| it.running && it.seen.settings.error.is_some(), "its settings cannot be read, so it may not start again"),
    (
        |it| !has_copy(it) && it.reading.log.floor.is_none() || it.reading.id.is_none(),
        "a survivor has no usable data or no node-id; name it in `lost`",
    ),
    (
        |it| it.seen.has_peers_info != Some(true),
        "raft/peers.info was not found, so Nomad would delete peers.json unread; start Nomad there once",
    ),
];

fn has_copy(Server { reading: it, .. }: &Server) -> bool {
    it.state != State::Silent && it.role != Role::Outsider && !matches!(it.log.state, Some(Kind::Empty | Kind::Damaged))
}

pub(super) struct Plan<'a> {
    pub all: &'a [Server],
    pub params: &'a Params,
    pub advice: &'a Advice,
    pub targets: Targets,
    pub refuse: Refusals,
}

impl Plan<'_> {
    /// Refuses each of these servers for its first fault.
    fn check(&mut self, hosts: &[String], rules: &[&[Rule]]) {
        for it in self.all.iter().filter(|it| it.is_in(hosts)) {
            let fault = rules.concat().into_iter().find(|(holds, _)| holds(it));
            self.refuse.0.extend(fault.map(|(_, why)| format!("{}: {why}", it.reading.name)));
        }
    }

    fn in_state(&self, state: State) -> Vec<String> {
        those(self.all, |it| it.reading.state == state && it.reading.role != Role::Outsider)
    }

    /// The entries of these servers. Raft knows a server by its ID, whatever its address is now.
    fn entries(&self, hosts: &[String]) -> Vec<Member> {
        let Advice { members, are, .. } = self.advice;
        let by_id = |it: &Server| members.iter().find(|entry| it.reading.id.as_ref() == Some(&entry.id));
        let entry = |it: &Server| by_id(it).or(members.iter().find(|entry| entry.address == it.rpc_address)).cloned();
        self.all.iter().filter(|it| it.is_in(hosts) && it.is_in(&are.members)).filter_map(entry).collect()
    }

    /// Refuses a change of servers that no service runs, or that could not be proved with this token.
    pub fn can_change(&mut self, hosts: &[String], with_token: bool) {
        let Self { all, params, advice: Advice { are, newest, .. }, .. } = *self;
        for it in all.iter().filter(|it| it.is_in(hosts)) {
            self.refuse.0.extend(it.in_charge.iter().map(|other| {
                format!(
                    "{}: Nomad runs under {other}, and refloat \
                needs a service of systemd or runit. Run it as one, or do this by hand",
                    it.reading.name
                )
            }));
            self.refuse.0.extend(it.seen.id_error.clone().filter(|_| it.running));
        }
        let has_data = |it: &Server| has_copy(it) || it.is_in(newest.as_slice());
        let knowing = those(all, |it| has_data(it) && it.seen.knows_token == Some(true));
        // without a leader nobody can log in, so such a recovery may begin without a token
        match (&params.token, are.led.is_empty()) {
            _ if !with_token || !all.iter().any(|it| has_data(it) && it.acls) => {}
            (None, is_down) => self.refuse.when(!is_down, "ACLs are on: export a management token as NOMAD_TOKEN"),
            (_, true) => self.refuse.when(
                knowing.is_empty(),
                "no reachable server knows NOMAD_TOKEN; export a management token of this cluster, or unset it",
            ),
            _ => self.refuse.on(minus(newest.as_slice(), &knowing), "NOMAD_TOKEN is no management token there"),
        }
    }

    fn can_start(&mut self) {
        let Self { all, params: Params { named, .. }, advice, .. } = *self;
        self.check(
            named,
            &[
                TO_RUN,
                &[(
                    |it| it.seen.has_peers_json != Some(false),
                    "a recovery may have left \
            raft/peers.json, which Nomad would read; resume or undo that run, or remove the file",
                )],
            ],
        );
        let may_be_empty = |it: &Server| !has_copy(it) || it.has_data.is_none() && all.len() > 1;
        self.refuse.on(
            those(all, |it| it.is_in(named) && it.bootstraps && may_be_empty(it)),
            "with `bootstrap_expect = 1`, an empty server starts a cluster of its own; change that setting first",
        );
        self.refuse.on(both(named, &advice.are.cut), CUT);
    }

    /// Refuses unless Nomad can be stopped on these servers, and the survivors will read peers.json.
    pub fn reads_peers(&mut self, survivors: Vec<String>, to_stop: &[String]) {
        self.check(&survivors, &[TO_RUN, TO_READ_PEERS]);
        self.refuse.on(
            both(to_stop, &self.in_state(State::Hung)),
            "Nomad runs and does not say whether it has a leader; check `nomad_addr`, or stop it there",
        );
        self.targets.awaited = survivors;
    }

    /// Plans a way that gives no server up, and returns its output `more`.
    pub fn mild(&mut self, way: Way, paused: &[String]) -> Json {
        let Self { params: Params { named, .. }, advice: Advice { are, ask, newest, readdress, .. }, .. } = *self;
        let has_leader = !are.led.is_empty() && self.advice.cause("two_leaders").is_empty() && newest.is_some();
        self.refuse.when(
            !has_leader && !matches!(way, Way::Ask | Way::Start | Way::Readdress),
            "Nomad has no leader, or several; `refloat diagnose` says what to do first",
        );
        if matches!(way, Way::Ask | Way::Add | Way::Rejoin) {
            self.can_start();
        }
        match way {
            Way::Start => return self.start(paused),
            Way::Rejoin => return self.rejoin(),
            Way::Remove => return self.remove(),
            Way::Add => self.refuse.on(
                minus(&minus(named, &are.led), &minus(&are.empty, &are.members)),
                "it has data, or Raft still counts it; use nomad/rejoin",
            ),
            Way::Ask => {
                self.targets.to_ask = both(named, &ask.hosts);
                self.targets.paused = if self.targets.to_ask.is_empty() { Vec::new() } else { ask.stop.clone() };
                self.targets.leaderless = if are.led.is_empty() { self.in_state(State::Running) } else { Vec::new() };
            }
            Way::Readdress => {
                self.reads_peers(newest.as_slice().into(), newest.as_slice());
                self.check(newest.as_slice(), &[&[UNPLACED]]);
                self.targets.force.to_back_up = union(&[newest.as_slice(), &readdress.backup]);
            }
            _ => self.targets.awaited.clone_from(&are.led),
        }
        Json::Null
    }

    fn start(&mut self, paused: &[String]) -> Json {
        let Self { params: Params { named, answers, .. }, advice: Advice { are, start, join, newest, .. }, .. } = *self;
        let (stopped, copies) =
            (minus(&both(named, &self.in_state(State::Stopped)), paused), those(self.all, has_copy));
        self.refuse.on(minus(named, &copies), "it has no usable data; nomad/rejoin adds it when there is a leader");
        self.refuse.on(
            union(&[self.advice.cause("two_histories"), &both(named, &are.ahead)]),
            "it may have writes that the others lack, and these would be overwritten; see `refloat diagnose`",
        );
        self.refuse.when(
            union(&[&are.electors, &are.led, &are.unknown, &are.alive]).is_empty() && answers.is_empty(),
            "too few voters have their data and their address; bring more back, or use nomad/quorum-loss",
        );
        self.refuse.when(
            both(named, &join.hosts).len() > 1,
            "several of them are not in Raft, and could elect a leader of their own; use nomad/rejoin",
        );
        if self.refuse.0.is_empty() && (answers.is_empty() || start.hosts.is_empty()) {
            self.refuse.on(
                minus(&stopped, &union(&[&start.hosts, &minus(&join.hosts, &join.loses)])),
                "it is not in Raft at its address; leave it out, and see `refloat diagnose` afterwards",
            );
        }
        let running = minus(&both(&self.in_state(State::Running), &copies), &union(&[&are.cut, &start.stop]));
        let (to, guides) = (&mut self.targets, union(&[&running, &are.led, &start.first]));
        // the leader, else a server that will elect one
        to.guide = guides.into_iter().min_by_key(|it| (!are.led.contains(it), newest.as_ref() != Some(it)));
        (to.to_stop, to.first, to.later) = (start.stop.clone(), start.first.clone(), start.later.clone());
        to.removed = both(&stopped, &join.hosts);
        to.force.to_back_up = union(&[&start.backup, &to.removed]);
        to.awaited = union(&[&minus(named, &union(&[&stopped, &start.stop, paused])), &start.hosts, &to.removed]);
        json!({ "may_split": are.led.is_empty() && !both(&are.silent, &are.members).is_empty() })
    }

    fn rejoin(&mut self) -> Json {
        let Self { all, params: Params { named, force, .. }, advice: Advice { are, start, join, .. }, .. } = *self;
        // only Nomad itself finds some damage
        let failing = those(all, |it| force.discard_data && has_copy(it) && it.is_in(self.advice.cause("crash")));
        let useless = both(named, &union(&[&are.damaged, &are.ahead, &failing, &self.advice.replace.hosts]));
        self.refuse.on(
            those(all, |it| it.is_in(&useless) && !force.discard_data),
            "its data is damaged, or may have \
            writes that the cluster lacks. To move it aside, add `-p discard_data=true`",
        );
        let emptied =
            self.entries(&both(named, &union(&[&useless, &both(&are.empty, &self.in_state(State::Stopped))])));
        // an unknown copy may also overrule the leader
        let leader = self.advice.leader.clone().filter(|_| !both(named, &are.unknown).is_empty());
        self.targets.force.to_back_up =
            both(&union(&[&start.backup, &join.backup]), &union(&[named, leader.as_slice()]));
        self.targets.given_up = both(named, &union(&[&useless, &start.loses, &join.loses]));
        self.targets.to_stop = useless;
        // Nomad soon removes the entry of a server with a new ID, and that of a leader with a new address
        let (mut live, mut down) = (0, Vec::new());
        let running = union(&[&self.in_state(State::Running), &self.in_state(State::Hung)]);
        for Member { id, address, .. } in self.advice.members.iter().filter(|it| it.voter) {
            let own = those(all, |it| it.reading.id.as_ref() == Some(id));
            let there = those(all, |it| it.rpc_address == *address);
            let replacing =
                union(&[&both(&minus(&there, &own), &running), &both(&own, &both(&are.leaders, &are.moved))]);
            let is_down = both(&own, &are.led).is_empty() && both(&there, &are.alive).is_empty();
            down.extend((replacing.is_empty() && is_down).then_some(id));
            live += usize::from(replacing.is_empty() && !is_down);
        }
        let down = if live > down.len() { Vec::new() } else { down };
        json!({ "outside": minus(named, &in_place(all, self.advice)), "emptied": emptied, "in_the_way": down })
    }

    fn remove(&mut self) -> Json {
        let Self { all, params: Params { named, force, .. }, advice: Advice { are, members, newest, .. }, .. } = *self;
        self.refuse.when(
            named.is_empty() && force.unlisted.is_empty(),
            "name the servers in `failed`, or their addresses in `unlisted`",
        );
        self.refuse.on(
            those(all, |it| !it.is_in(&are.silent) && force.unlisted.contains(&it.rpc_address)),
            "an address in `unlisted` belongs to this server of the inventory; name it in `failed`",
        );
        let leaves = |it: &&Member| force.unlisted.contains(&it.address) || self.entries(named).contains(it);
        let (entries, staying): (Vec<_>, Vec<_>) = members.iter().partition(leaves);
        (self.targets.to_stop, self.targets.awaited) = (minus(named, &are.silent), newest.as_slice().into());
        let not_down = minus(&self.targets.to_stop, &self.in_state(State::Stopped));
        json!({ "entries": entries, "voters": staying.iter().filter(|it| it.voter).count(), "not_down": not_down })
    }

    /// Refuses unless a restore is the last way and can succeed. Returns a warning for each copy.
    pub fn restore(&mut self) -> Vec<String> {
        let Self { all, params, advice: Advice { are, .. }, .. } = *self;
        let own = all.iter().filter(|it| !it.is_in(&are.outsiders) && !it.is_in(&are.silent));
        let with_data = those(all, |it| has_copy(it) || it.is_in(&are.damaged));
        self.targets.awaited = own.clone().map(|it| it.reading.name.clone()).collect();
        self.targets.leaderless = minus(&self.targets.awaited, &self.in_state(State::Hung));
        self.refuse.on(
            &are.silent,
            "it cannot be reached, and may have newer data. Bring it back, or put an empty server in its place",
        );
        self.refuse.on(self.advice.cause("unlisted"), "it is in Raft and may still run; add it to the inventory");
        if !params.force.discard_data {
            self.refuse.on(
                &are.led,
                "these are another cluster than the snapshot's, and it has a leader. If they have \
                formed it after they lost their data, add `-p discard_data=true`",
            );
            self.refuse.on(
                minus(&with_data, &are.led),
                "it may have newer data than any snapshot, which nomad/start or \
                nomad/quorum-loss may keep: see `refloat diagnose`. To give it up, add `-p discard_data=true`",
            );
        }
        let is_sick = |it: &Server| it.expired.is_some() || it.reading.unfenceable;
        let rules = [(is_sick as fn(&Server) -> bool, "it needs a repair first; see `refloat diagnose`"), UNPLACED];
        self.check(&self.targets.awaited.clone(), &[TO_RUN, &rules]);
        self.refuse.on(&are.cut, CUT);
        let expects: Vec<&str> = own.filter_map(|it| it.seen.config.expect.as_deref()).filter(|n| *n != "0").collect();
        let elects = (expects.len().clamp(1, 2)..=expects.len()).any(|n| expects.iter().all(|it| it.parse() == Ok(n)));
        self.refuse.when(
            !elects,
            "give all voters the same `bootstrap_expect`, at most their number, and 1 only to a \
            lone server. Otherwise they elect no leader, or several",
        );
        with_data.iter().map(|name| format!("{name} has data that may be newer. It is moved aside.")).collect()
    }
}
