//! The guards and the targets of each recovery. Each gives the outputs `needless` and `plan`.

use serde_json::{Value as Json, json};

use super::model::{Params, Server, Setup, Targets, address, those};
use super::state::WAL_BYTES;
use super::survey::{RENEW, Survey};
use crate::host::typed;
use crate::raft::compare;
use crate::raft::fence;
use crate::raft::safety_copy::fits;
use crate::system::{Context, Refusals};
use crate::words::{both, minus, union};
use refloat_facts::LogState;
use refloat_facts::etcd::Member;
use refloat_quorum::{self as quorum, Advice, Copies, Role, State};

type Plan = (Option<String>, Json);

const DISCARD: &str = "To give it up, add `-p discard_data=true`";

/// The value of `MEMBERS` for offline.sh.
fn initial_cluster(fresh: &[&Server], others: &[&Member]) -> String {
    let all = fresh.iter().map(|it| (&it.own.name, &it.own.urls)).chain(others.iter().map(|it| (&it.id, &it.urls)));
    all.map(|(name, urls)| format!("{name}={}", urls.join(","))).collect::<Vec<_>>().join(" ")
}

fn misses(from: &[&Server], to: &[&Server]) -> bool {
    from.iter().any(|it| to.iter().any(|other| it.reading.ports.silent.contains(&other.own.address)))
}

impl Survey<'_> {
    /// The guards of every recovery. It may replace the data of `overwritten`.
    pub fn check_hosts(&self, overwritten: &[String], refuse: &mut Refusals) {
        refuse.when(self.targets.silent.len() == self.all.len(), "no member can be reached");
        for it in self.all {
            let why = format!("{}: {}", it.reading.name, it.reading.why.as_deref().unwrap_or_default());
            let is_unread = it.own.disk.state == LogState::Unknown && it.condition.copy != LogState::Damaged;
            refuse.when(it.is_unmanaged(), format!("refloat leaves etcd alone on {why}"));
            let way = "Only if you know that this data is lost, stop etcd there and move its folder `member` aside";
            let unread = format!("data that may be the newest cannot be read on {why}. Repair that. {way}");
            refuse.when(is_unread && it.is_known() && it.is_in(overwritten), unread);
            refuse.when(it.is_in(self.advice.cause("certificate")), format!("a certificate fails on {why}. {RENEW}"));
        }
        let entering = minus(overwritten, &self.params.lost);
        refuse.0.extend(compare::refusals(self.all.iter().map(|it| &it.reading), &entering));
        let user = &self.params.user;
        refuse.on(self.locked(), format!("authentication is on: export the password of {user} as ETCDCTL_PASSWORD"));
    }

    pub fn start(&mut self, refuse: &mut Refusals) -> Plan {
        let Self { advice: Advice { start, join, readdress, .. }, targets, copies, able, .. } = &*self;
        let (returning, guide) = (&targets.returning, self.named(targets.guide.as_slice()));
        let promoted = self.among(&both(&targets.learners, able), |_| self.params.promote);
        let is_idle = returning.is_empty() && promoted.is_empty();
        let stopped = self.among(&copies.intact, |it| !it.subject.running);
        refuse.on(&copies.rivals, "these and the others have different histories: see `refloat diagnose`");
        let why = "too few members have their data and reach each other to elect a leader: see `refloat diagnose`, and \
            etcd/quorum-loss-restore";
        refuse.when(!self.elects(), why);
        let why = "the members that are stopped must be repaired first: see `refloat diagnose`";
        refuse.when(is_idle && self.elects() && !stopped.is_empty(), why);
        let is_astray = |Server { own: Setup { listens, urls, address, .. }, live, .. }: &Server| {
            !listens.contains(urls[0].split_inclusive("//").next().unwrap_or_default())
                || self.all.len() > 1 && (address.starts_with("localhost") || address.starts_with("127."))
                || live.works && !guide.iter().any(|it| it.reading.ports.open.contains(address))
        };
        let why = "it is neither at the URL that the cluster has, nor at its `initial-advertise-peer-urls`: correct \
            that setting, or set `peer_url` in the inventory";
        refuse.on(self.among(&both(&targets.moved, returning), is_astray), why);
        let awake = self.among(&both(&self.holders, able), |it| it.reading.state == State::Running);
        let to = &mut Targets { moved: both(&targets.moved, returning), ..targets.clone() };
        to.serving = union(&[&minus(returning, &targets.learners), &promoted, &awake]);
        to.first = union(&[&start.first, &both(&targets.moved, &readdress.hosts)]);
        to.to_back_up = both(&to.known, &union(&[&start.backup, &readdress.backup, &both(&join.backup, returning)]));
        to.given_up = both(&to.to_back_up, &union(&[&join.loses, &readdress.loses]));
        (to.learners, to.to_stop) = (promoted, union(&[&copies.broken, &start.stop]));
        self.require_room_for_backups(refuse);
        self.targets = std::mem::take(to);
        let needless = "no member that could serve is stopped or has moved; see `refloat diagnose`";
        ((is_idle && stopped.is_empty()).then(|| needless.into()), Json::Null)
    }

    pub fn replace(&mut self, refuse: &mut Refusals) -> Plan {
        let (Params { member, remove, discard_data, .. }, Copies { broken, foreign, .. }) = (self.params, &self.copies);
        let Advice { are, leads, force, join, replace, newest, .. } = &self.advice;
        let (fresh, staying) = (both(member, &self.targets.known), minus(&both(&self.led, &self.holders), member));
        let to_stop = union(&[&fresh, broken]); // each broken member would keep etcd from adding one
        let ids = |hosts| self.named(hosts).iter().filter_map(|it| Some(it.own.entry.clone()?.id)).collect::<Vec<_>>();
        let (leaving, running) = (union(&[&ids(&to_stop), remove]), union(&[&ids(&staying), &ids(&are.alive)]));
        let members = self.named(newest.as_slice()).into_iter().flat_map(Server::members);
        let (old, kept): (Vec<&Member>, _) =
            members.partition(|it| leaving.contains(&it.id) || remove.contains(&it.name));
        refuse.on(minus(member, &fresh), "it cannot be reached, is none of `servers`, or belongs to another cluster");
        let why = "no other member has a leader: see etcd/start-members, then etcd/quorum-loss-restore";
        refuse.when(staying.is_empty(), why);
        let is_misspelt = |word: &String| !old.iter().any(|it| [&it.id, &it.name].contains(&word));
        refuse.when(remove.iter().any(is_misspelt), "`remove` names no member: see `etcdctl member list`");
        let answers = |it: &Member| self.advice.cause("unlisted").contains(&address(&it.urls.join(",")));
        let runs = old.iter().any(|it| running.contains(&it.id) || answers(it));
        refuse.when(runs, "a member in `remove` still runs: stop it first");
        let stays = |it: &Server| !member.is_empty() && !old.iter().any(|old| it.own.entry.as_ref() == Some(old));
        let why = "etcd takes one learner at a time: give this one its vote with etcd/start-members first";
        refuse.on(self.among(&self.targets.learners, stays), why);
        let why = "etcd adds no member while another is away: bring it back, or name it with `-p remove=…` if it is \
            gone for good";
        refuse.when(!member.is_empty() && kept.iter().any(|it| !running.contains(&it.id)), why);
        let (new, others) = (self.named(&fresh), self.named(&staying));
        refuse.when(misses(&new, &others) || misses(&others, &new), "it misses other members: repair the network");
        let needs =
            WAL_BYTES + 2 * self.named(&self.targets.known).iter().fold(0, |most, it| it.live.db_size.max(most));
        self.require_room(&fresh, needs, "", refuse);
        let usable = self.among(&fresh, |it| !discard_data && (!it.is_in(broken) || *leads && it.is_in(&are.ahead)));
        let way = format!("has usable or newer data: see etcd/start-members and `refloat diagnose`. {DISCARD}");
        let unnamed = union(&[member, remove]).is_empty().then(|| "name the host that joins with `-p member=…`".into());
        let dropped = self.dropped();
        let (voters, to) = (those(self.all, |it| it.reading.role == Role::Server), &mut self.targets);
        to.guide = to.guide.take().filter(|it| staying.contains(it)).or(staying.first().cloned());
        to.given_up = both(&fresh, &union(&[foreign, &force.gives_up, &join.loses, &replace.loses, &dropped]));
        (to.serving, to.fresh, to.to_stop) = (both(&voters, &union(&[&fresh, to.guide.as_slice()])), fresh, to_stop);
        let plan = json!({ "removed": old, "members": initial_cluster(&new, &kept) });
        (unnamed.or(usable.first().map(|name| format!("{name} {way}"))), plan)
    }

    pub fn compact(&mut self, refuse: &mut Refusals) -> Plan {
        let (working, is_one) = (both(&self.led, &self.copies.intact), self.copies.foreign.is_empty());
        let why = "there is no leader, or more than one cluster: see `refloat diagnose`";
        refuse.when(!self.advice.leads || !is_one, why);
        let why = "etcd has also raised the alarm CORRUPT, which would be lifted too: replace that member first";
        refuse.on(self.among(&working, |it| it.has_alarm("CORRUPT")), why);
        let why = "a member writes a second copy of its database: free some space on its disk";
        refuse.on(self.among(&working, |it| it.own.free_bytes <= it.live.db_size), why);
        (self.targets.serving, self.targets.working) =
            (minus(&both(&working, &self.holders), &self.targets.moved), working);
        let needless = "no member with a leader has reached its quota";
        ((!self.all.iter().any(Server::is_over_quota)).then(|| needless.into()), Json::Null)
    }

    fn require_room(&self, hosts: &[String], bytes: u64, other_way: &str, refuse: &mut Refusals) {
        for it in self.named(hosts) {
            if let Err(lack) = fits(bytes >> 10, it.own.free_bytes >> 10) {
                refuse.0.push(format!(
                    "{}: free some space on the disk of etcd's data: {lack}{other_way}",
                    it.reading.name
                ));
            }
        }
    }

    fn require_room_for_backups(&self, refuse: &mut Refusals) {
        for it in self.named(&self.targets.to_back_up).into_iter().filter(|_| self.params.safety_copy == Some(true)) {
            let own = (&it.own.data_dir, it.own.free_bytes);
            let (folder, free) = self.params.copy_to.as_ref().map_or(own, |folder| (folder, it.spare_bytes));
            if let Err(lack) = fits(it.own.disk.size.unwrap_or(0) >> 10, free >> 10) {
                refuse.0.push(format!("{}: {}", it.reading.name, lack.of_backup(folder)));
            }
        }
    }

    /// Chooses the hosts of a new cluster, and refuses unless they can form one.
    fn new_cluster(&mut self, refuse: &mut Refusals) -> Json {
        let names = minus(&self.targets.known, &self.params.lost);
        let (fresh, Advice { are, .. }) = (self.named(&names), &self.advice);
        refuse.when(names.is_empty(), "no host is left for a new cluster");
        // etcdctl 3.6 cannot restore, but shows some help all the same
        let unable = self.among(&names, |it| !it.restore_help.contains("--data-dir")).join(", ");
        let rest = "install `etcdutl` beside `etcd`. It comes with each release of etcd";
        refuse.when(!unable.is_empty(), format!("no program can restore a snapshot on {unable}: {rest}"));
        let rest = "reach each other: repair the network, or leave some out with `-p lost=…`";
        refuse.when(misses(&fresh, &fresh), format!("not all of {} {rest}", names.join(", ")));
        let twins =
            |own: &Setup| fresh.iter().filter(|it| it.own.name == own.name || it.own.address == own.address).count();
        let why = "members have the same name or peer URL; correct their settings, or set `peer_url` in the inventory";
        refuse.on(self.among(&names, |it| twins(&it.own) > 1), why);
        refuse.on(&are.alive, "etcd may run: repair SSH there, or stop the machine");
        refuse.on(self.advice.cause("unlisted"), "this member may run, and the inventory lacks it; add it");
        let is_partial = names.len() + are.outsiders.len() < self.all.len();
        let next = is_partial.then_some("not all hosts are members: `refloat diagnose` says how to add them again");
        let (bumps, to) = (fresh.iter().all(|it| it.restore_help.contains("--bump-revision")), &mut self.targets);
        to.guide = to.guide.take().filter(|it| names.contains(it)).or(names.first().cloned());
        (to.serving, to.working, to.fresh) = (names.clone(), names.clone(), names);
        json!({ "members": initial_cluster(&fresh, &[]), "bumps": bumps, "next": next, "kept": null })
    }

    pub fn restore(&mut self, refuse: &mut Refusals) -> Plan {
        self.targets.given_up = union(&[&those(self.all, Server::is_copy), &self.copies.doubtful]);
        let newer = Some(self.targets.given_up.join(", ")).filter(|it| !it.is_empty() && !self.params.discard_data);
        let why = format!(" may have newer data than any backup: see `refloat diagnose`. {DISCARD}");
        (newer.map(|hosts| hosts + &why), self.new_cluster(refuse))
    }

    pub fn force(&mut self, run: &str, refuse: &mut Refusals) -> Plan {
        let (mut plan, Copies { foreign, doubtful, suffice, .. }) = (self.new_cluster(refuse), &self.copies);
        let Some(Server { own: best, reading, spare_bytes, .. }) = self.named(self.advice.newest.as_slice()).pop()
        else {
            refuse.when(true, "no member that can be reached has usable data: see etcd/backup-restore");
            return (None, plan);
        };
        let (name, newer) = (&reading.name, union(&[doubtful, foreign]));
        let why = "a majority has its data, so nothing need be lost: see etcd/start-members, and `refloat diagnose`";
        refuse.when(*suffice && both(&self.holders, &self.led).is_empty(), why);
        let why = "they serve as another cluster: say whose data stays, with `-p history=…`";
        refuse.on(self.among(foreign, |it| it.live.works && self.params.history.is_empty()), why);
        let why = format!(" may have writes that {name} lacks, in damaged or foreign data. {DISCARD}");
        refuse.when(!self.params.discard_data && !newer.is_empty(), newer.join(", ") + &why);
        let [each, copy] = [2 * best.disk.db_size.unwrap_or(0), best.disk.size.unwrap_or(0)].map(|it| it + WAL_BYTES);
        self.require_room(&self.targets.fresh, each, ". Or leave that member out with `-p lost=…`", refuse);
        let is_inside = self.params.copy_to.is_none() && best.free_bytes > copy;
        let (folder, free) =
            if is_inside { (&*best.data_dir, best.free_bytes) } else { (self.params.spare_folder(), *spare_bytes) };
        if let Err(lack) = fits(copy >> 10, free >> 10) {
            refuse.0.push(format!(
                "free some space on {name} for a copy of etcd's data, beside it or in {folder}: {lack}. Or name another \
                 folder with `-p copy_to=FOLDER`"
            ));
        }
        plan["work"] = json!(format!("{folder}/salvage-{run}"));
        plan["kept"] = json!({ "term": best.disk.term, "index": best.disk.index, "mark": best.disk.mark });
        let spent = self.among(&self.copies.broken, |it| !it.is_copy() && it.own.disk.fenced != Some(true));
        self.targets.given_up = union(&[&self.advice.force.loses, &newer, &spent]);
        plan["spent"] = json!(spent);
        (None, plan)
    }

    /// Decides on an old member, which was read together with one of the new cluster.
    pub fn fence(&mut self, Context { subject, before, .. }: &Context, refuse: &mut Refusals) -> Plan {
        let ([guide, .., Server { own: Setup { problem, disk, .. }, reading, .. }], Some(name)) = (self.all, subject)
        else {
            refuse.when(true, "`require: fence` belongs in a step on the old members, with `servers: guide`");
            return Plan::default();
        };
        refuse.when(reading.name != *name, "a member of the new cluster needs no fence");
        let unread = problem.as_ref().or(disk.error.as_ref());
        refuse.0.extend(unread.map(|why| format!("stop etcd on {name} by hand, and close the duty: {why}")));
        let why = "the ID of the new cluster cannot be read: see `refloat diagnose`";
        refuse.when(guide.own.disk.cluster.is_none(), why);
        let known: Vec<String> = typed(before["targets"]["known"].clone()).unwrap_or_default();
        let due = disk.cluster != guide.own.disk.cluster;
        // the question of the recovery has covered the copies that it could read
        if due && !known.contains(name) {
            let lists = |url: &Json| disk.members.iter().flatten().any(|it| it.urls.iter().any(|own| url == own));
            let is_kin = |it: &Json| it["disk"]["cluster"] == json!(disk.cluster) || lists(&it["urls"][0]);
            let why = "it has the data of a cluster that refloat does not know. If it is an old member, stop etcd \
                there by hand. Then close the duty";
            refuse.when(disk.state == LogState::Read && !known.iter().any(|it| is_kin(&before["each"][it])), why);
            let (cluster, kept) = (&mut self.cluster, &before["plan"]["kept"]);
            (cluster.lost, cluster.recovered_at) = (Some(vec![name.clone()]), typed(kept.clone()).ok());
            cluster.recovered_marks.insert("first".into(), kept["mark"].clone());
            cluster.servers[self.all.len() - 1].marks.insert("first".into(), json!(disk.mark));
            self.advice = quorum::advise(cluster);
            refuse.0.extend(fence::refusal(&self.advice, name).map(str::to_owned));
        }
        (None, json!({ "due": due }))
    }
}
