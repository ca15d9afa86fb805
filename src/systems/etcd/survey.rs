//! Gets the advice, and gives the causes that only etcd has and the params that its survey proposes.

use serde_json::{Value as Json, json};

use super::model::{Params, Server, Targets, those};
use super::state::anchor;
use crate::raft::{Node, Product, causes};
use crate::words::{Messages, both, minus, union};
use refloat_quorum::{self as quorum, Advice, Copies, Health, MovedVotes, Rebuild, Refusal, Role, Row, State};

const PRODUCT: Product = Product {
    name: "etcd",
    start: ("etcd/start-members", "servers"),
    rejoin: "etcd/replace-member",
    force: "etcd/quorum-loss-restore",
    restore: "etcd/backup-restore",
    to_compare: "",
};
pub(super) const RENEW: &str = "Renew it, or set `client_url`, `etcd_ca`, `etcd_cert` or `etcd_key` in the inventory";

/// The advice, with the groups that the survey and all ways share.
pub(super) struct Survey<'a> {
    pub all: &'a [Server],
    pub params: &'a Params,
    pub cluster: quorum::Cluster,
    pub advice: Advice,
    pub copies: Copies,
    pub targets: Targets,
    /// The members that serve, the voters with their data, and the hosts whose disk and network let them take part.
    pub led: Vec<String>,
    pub holders: Vec<String>,
    pub able: Vec<String>,
}

impl Server {
    pub(super) fn has_alarm(&self, name: &str) -> bool {
        self.is_known() && self.live.works && self.live.alarms.iter().any(|alarm| alarm == name)
    }

    pub(super) fn is_over_quota(&self) -> bool {
        let is_filled = u64::try_from(self.own.quota).is_ok_and(|quota| self.live.db_size >= quota);
        self.has_alarm("NOSPACE") || self.is_known() && self.live.works && is_filled
    }

    pub(super) fn is_unmanaged(&self) -> bool {
        self.own.problem.is_some() && self.reading.role != Role::Outsider
    }
}

fn nodes(all: &[Server]) -> Vec<Node> {
    all.iter().map(|it| Node { reading: it.reading.clone(), gaps: it.gaps.clone(), ..Node::default() }).collect()
}

impl<'a> Survey<'a> {
    pub fn of(all: &'a [Server], params: &'a Params) -> Self {
        let (known, any) = (those(all, Server::is_known), |holds: fn(&Server) -> bool| all.iter().any(holds));
        let (led, mut cluster) = (those(all, |it| it.is_known() && it.live.works), PRODUCT.cluster(&nodes(all)));
        cluster.moved_votes = MovedVotes::WithUnmoved;
        let chosen = anchor(all, params).filter(|it| it.is_in(&params.history) || it.live.works);
        cluster.history = chosen.map(|it| it.reading.name.clone());
        let quota =
            any(Server::is_over_quota).then(|| "The database has reached its quota, so etcd takes no writes.".into());
        cluster.alarm =
            quota.or(any(|it| it.has_alarm("CORRUPT")).then(|| "An alarm keeps etcd from taking writes.".into()));
        let closed = all.iter().filter(|it| it.is_in(&led) && !it.is_learner()).map(|it| it.live.closed).min();
        let unproven =
            those(all, |it| closed == Some(true) && it.live.closed || it.reading.marks.contains_key("hashed"));
        cluster.concerns.insert("not_asked".into(), unproven);
        let listed = all.iter().filter_map(|it| Some((it.reading.name.clone(), it.own.entry.clone()?.id))).collect();
        let (with_database, left_out) = (those(all, |it| it.own.disk.db != Some(false)), params.lost.clone());
        let (advice, copies) =
            (quorum::advise(&cluster), quorum::copies(&cluster, &Rebuild { listed, with_database, left_out }));
        let Advice { are, start, join, readdress, newest, .. } = &advice;
        let able = minus(&known, &union(&[advice.cause("file_access"), &those(all, |it| it.condition.full), &are.cut]));
        let able = minus(&able, advice.cause("address"));
        let (intact, best, silent) = (copies.intact.clone(), newest.clone(), are.silent.clone());
        let (learners, moved) =
            (both(&intact, &those(all, Server::is_learner)), both(&intact, &those(all, |it| it.moved)));
        let (holders, electors) = (minus(&intact, &learners), union(&[&are.electors, &start.first]));
        let placed = union(&[&join.hosts, &readdress.hosts, &those(all, |it| it.reading.state == State::Running)]);
        let returning = both(&able, &union(&[&start.hosts, &both(&moved, &placed)]));
        let ranks = [&both(&led, &holders), &electors, &holders, &minus(&holders, &moved), best.as_slice()];
        let guide = known.iter().rev().max_by_key(|name| ranks.map(|rank: &[String]| rank.contains(name))).cloned();
        let targets = Targets { best, guide, silent, known, intact, learners, returning, moved, ..Targets::default() };
        Self { all, params, cluster, advice, copies, targets, led, holders, able }
    }

    pub fn named(&self, names: &[String]) -> Vec<&'a Server> {
        self.all.iter().filter(|it| it.is_in(names)).collect()
    }

    pub fn among(&self, names: &[String], holds: impl Fn(&Server) -> bool) -> Vec<String> {
        both(&those(self.all, holds), names)
    }

    /// Whether there is a leader, or a start gives one.
    pub fn elects(&self) -> bool {
        let Advice { leads, are, start, readdress, .. } = &self.advice;
        *leads || !union(&[&are.electors, &start.hosts, &readdress.hosts]).is_empty()
    }

    /// The copies that were removed and do not know it, unless their logs are shown to end before that.
    /// `--force-new-cluster` appends its removals within the old term, where the others may have writes.
    pub fn dropped(&self) -> Vec<String> {
        let kept = self.named(self.advice.newest.as_slice()).pop().map(|it| &it.own.disk.removed);
        let removal = |id: &String| Some(kept?.get(id)?.index);
        self.among(&self.copies.broken, |it| {
            let own = it.members().iter().find(|own| it.own.disk.member.as_ref() == Some(&own.id));
            let first = it.members().iter().filter_map(|member| removal(&member.id)).min();
            it.is_copy() && own.is_some_and(|own| removal(&own.id).is_none() || first <= it.own.disk.index)
        })
    }

    /// The members that want another login. Without a leader, etcd cannot check one.
    pub fn locked(&self) -> Vec<String> {
        let has_login = |it: &Server| self.params.password.is_some() || it.own.client["cert_user"] == "root";
        let has_users = |it: &Server| it.live.closed || it.own.disk.auth == Some(true);
        self.among(&self.copies.intact, |it| it.live.denied || !it.live.works && has_users(it) && !has_login(it))
    }

    /// Says how to start from the database of a damaged copy, if no other copy has as much.
    fn way_from_database(&self) -> Option<String> {
        let (index, it) = self.all.iter().rev().filter_map(|it| Some((it.floor()?, it))).max_by_key(|it| it.0)?;
        let (name, folder) = (&it.reading.name, &it.own.data_dir);
        let file = shlex::try_quote(&format!("{folder}/member/snap/db")).ok()?.into_owned();
        self.all.iter().filter(|it| it.is_copy()).all(|it| it.own.disk.index < Some(index)).then(|| {
            format!(
                "To start from the sound database of {name} at index {index}, stop the service there, and run {} with \
                 `-p backup_host={name} -p backup={file} -p skip_hash_check=true -p discard_data=true`. Later writes \
                 are lost.",
                PRODUCT.restore
            )
        })
    }

    pub fn messages(&self) -> Messages {
        let Self { all, advice, copies: Copies { intact, foreign, .. }, led, .. } = self;
        let nodes = nodes(all);
        let (mut say, are) = (causes::messages(&PRODUCT, &nodes, advice), &advice.are);
        let unmanaged = those(all, |it| it.is_unmanaged() && advice.state != Health::Healthy);
        let why = self.named(&unmanaged).iter().find_map(|it| it.own.problem.clone()).unwrap_or_default();
        say.say("not_managed", unmanaged, format!("refloat leaves etcd alone on HOSTS: {why}."));
        if let Some(Server { subject, .. }) = self.named(advice.cause("file_access")).first() {
            let file = subject.volume.denied.as_deref().unwrap_or("its volume");
            let way = format!("Mount the volume for writing, and give the files to the user {}.", subject.user);
            say.say("file_access", advice.cause("file_access"), format!("etcd cannot use {file} on HOSTS. {way}"));
        }
        let why = "HOSTS cannot be reached. Bringing a member back loses nothing, unless a recovery has left an open \
            duty there. Take one that is gone for good out of the inventory, and diagnose again.";
        say.say("silent", self.among(&are.silent, |_| advice.leads && are.alive.is_empty()), why);
        say.say("certificate", advice.cause("certificate"), format!("A certificate does not work on HOSTS. {RENEW}."));
        let way = format!("export the password of {} as ETCDCTL_PASSWORD", self.params.user);
        say.say("login", self.locked(), format!("Authentication is on. For a recovery, {way}."));
        say.when("crash", both(advice.cause("crash"), &are.unknown).is_empty(), ""); // unless it gets new data anyway
        let why = "etcd has ended with an error on HOSTS. Correct what its log names, and run etcd/start-members.";
        say.say("crash", self.among(intact, |it| it.condition.crash.is_some() && !it.condition.full), why);
        let why = "Requests to HOSTS fail, on the host or from the other members. Check its log, its \
            `advertise-client-urls`, and the firewall for that port.";
        say.say("requests_fail", advice.cause("requests_fail"), why);
        let rest = "have different histories, and each may have writes that the other lacks. Finish any open duty. \
            Otherwise decide whose data stays, and stop etcd on the other side. Then run etcd/replace-member if there \
            is a leader, or else etcd/quorum-loss-restore, with `-p history=HOST -p discard_data=true`.";
        say.say("two_histories", foreign, format!("HOSTS and {} {rest}", advice.newest.as_deref().unwrap_or_default()));
        say.when("diverged", !foreign.is_empty(), "");
        if let Some(way) = self.way_from_database() {
            say.append("damaged", &way);
        }
        let why = "etcd serves on HOSTS, but its files are gone or damaged, so it will not start again. Run `etcdctl \
            snapshot save` now. Then run etcd/replace-member with `-p discard_data=true` for one member at a time.";
        say.say("damaged", both(led, advice.cause("damaged")), why);
        let why = "HOSTS tells no alarms without a login, or `etcdctl endpoint hashkv` fails there. So its data may \
            differ from the others'.";
        say.say("not_asked", both(led, advice.cause("not_asked")), why);
        let revision = all.iter().filter(|it| it.has_alarm("CORRUPT")).map(|it| it.live.revision).min();
        let why = "etcd has raised the alarm CORRUPT. `etcdctl alarm list` may name no member (ID 0), so compare them \
            with `etcdctl endpoint hashkv --cluster --rev=REV`. Replace the one that differs from the majority, with \
            etcd/replace-member and `discard_data=true`, and run `etcdctl alarm disarm`.";
        say.when("corrupt", revision.is_some(), why.replace("REV", &revision.unwrap_or(0).to_string()));
        let waits =
            |it: &Server| it.reading.state == State::Running && self.elects() && self.targets.returning.is_empty();
        let why = "etcd runs on HOSTS and does not serve yet. If this lasts, read its log, and check `client_url`.";
        say.say("election", self.among(&minus(&both(intact, &self.able), led), waits), why);
        let troubles: Vec<_> = all.iter().map(|it| (&it.reading, &it.profile.trouble)).collect();
        causes::complete(&mut say, &PRODUCT, advice, &troubles);
        say
    }

    fn row(&self, it: &Server, row: &Row) -> Json {
        let why = match &row.why {
            _ if it.is_in(&self.copies.foreign) && !it.condition.full => "another history",
            _ if it.is_in(self.advice.cause("no_answer")) => "it does not answer",
            _ if it.is_in(&self.copies.broken) && it.is_copy() => "removed from the cluster",
            why => why,
        };
        let is_asked = row.reachable && it.own.problem.is_none() || it.subject.running;
        json!({
            "member": row.server, "reachable": row.reachable, "running": is_asked.then_some(it.subject.running),
            "voter": row.voter, "leader": row.leader.filter(|_| is_asked && !it.live.closed),
            "index": it.own.disk.index.filter(|index| *index > 0), "why": why,
        })
    }

    /// Proposes nothing that the guards of every way refuse.
    pub fn proposals(&self) -> Json {
        let Self { all, advice, copies: Copies { broken, rivals, doubtful, .. }, targets, led, able, .. } = self;
        let Advice { are, start, join, readdress, force, gone, .. } = advice;
        let clear = union(&[&those(all, Server::is_unmanaged), rivals, advice.cause("certificate")]).is_empty();
        // a silent host may be a member that is gone, at an address that is not known
        let is_sure = gone.is_empty() || self.among(&are.silent, |it| it.own.entry.is_none()).is_empty();
        let (leads, here) = (clear && advice.leads, union(&[&both(led, &self.holders), broken, &are.alive]));
        // etcd adds no member while another is away, and takes only one learner
        let away = union(&[&minus(&those(all, |it| it.own.entry.is_some()), &here), advice.cause("unlisted")]);
        let lacks_vote =
            |it: &Server| leads && it.live.works && (it.reading.role == Role::Server || !broken.is_empty());
        let warnings = minus(&[start, join, readdress].map(|way| way.warning.clone()), &[String::new()]);
        let at_risk = union(&[&advice.replace.loses, &self.dropped()]);
        let doubt = if advice.replace.loses.is_empty() { ", if somebody has used force-new-cluster" } else { "" };
        let loses = format!("writes that only {} may have{doubt}", at_risk.join(", "));
        json!({
            "replace_loses": if at_risk.is_empty() { "" } else { &loses }, "replace_risks": at_risk,
            "hosts": all.iter().zip(&advice.table).map(|(it, row)| self.row(it, row)).collect::<Json>(),
            "over_quota": clear && all.iter().any(Server::is_over_quota), "start_loses": warnings.join(", and "),
            "returning": self.among(&targets.returning, |_| clear && self.elects()),
            "learners": self.among(&targets.learners, lacks_vote), "best": advice.newest.as_slice(),
            "replace": self.among(&minus(&both(broken, able), &are.ahead), |_| leads && is_sure && away.is_empty()),
            "gone": gone.iter().filter(|_| leads && is_sure).map(|it| &it.id).collect::<Vec<_>>(),
            "force": clear && force.refused.is_none(), "split": force.refused == Some(Refusal::Partition),
            "no_data": clear && !advice.restore.hosts.is_empty(), "able": able, "doubtful": doubtful,
            "lost": Some(minus(&targets.known, able)).filter(|lost| !lost.is_empty()),
        })
    }
}
