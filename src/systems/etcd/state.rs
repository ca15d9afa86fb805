//! Asks each member how it is doing, finds its place in the cluster, and makes its reading.

use super::inputs::{EtcdParams, EtcdVars};
use super::model::{EtcdClient, EtcdServer, EtcdServers, EtcdStatus, SPARE_FOLDER, address, those};
use super::{Etcd, gateway, given_up, settings};
use crate::address::place;
use crate::cause::Cause;
use crate::checks::ReadingResult;
use crate::copies::logs::{self, CopySite};
use crate::etcd::refusals::EtcdProblem;
use crate::examine::{self, ApiState, ExitMeaning, ProductObservations};
use crate::host::{HostAnswer, InspectedHost, ReadOnlyScript, ScriptOutput, ask_if};
use crate::peer_comparison::ServerTraits;
use crate::raft::compare::LogAt;
use crate::raft::read::{kind, try_ports};
use crate::raft::{census, compare, read, saved};
use crate::system::{InspectionContext, InspectionRequest};
use crate::text::{distinct, mentions};
use crate::tls::{CertificateName, ServerTls};
use refloat_base::address::HostPort;
use refloat_base::task::join_all;
use refloat_facts::LogState;
use refloat_facts::etcd::{EtcdLog, WalMember};
use refloat_quorum::{self as quorum, HostSet, LogReading, ORIGIN, ServerReading, ServerRole, ServingState};

/// The room that a new WAL needs.
pub(super) const WAL_BYTES: u64 = 150 << 20;
const STATE: ReadOnlyScript = ReadOnlyScript { name: "state.sh", text: include_str!("state.sh") };
const LOOKUP: ReadOnlyScript = ReadOnlyScript { name: "getent ahosts", text: r#"getent ahosts "$1" | cut -d' ' -f1"# };
const HELP: &str = r#""$(command -v etcdutl || echo etcdctl)" snapshot restore --help 2>&1 || true"#;
/// After a consistent read, a member has every revision that another had before.
const HASH: &str = r#"etcdctl get refloat/canary >/dev/null || exit 0
etcdctl --command-timeout 40s endpoint hashkv --rev "$REVISION" -w json 2>&1 | sed -nE \
  -e 's/.*"hash":([0-9]*)(,"compact_revision":(-?[0-9]*))?.*/current=yes since\3=\1/p' \
  -e 's/.*future revision.*/current=no/p; s/.*been compacted.*/current=yes/p' | grep . || echo hashed=no"#;
const DAMAGE: &str = "crc mismatch|invalid database|checksum error|find database snapshot|freepages|invalid page|\
    already freed|file size too small|error: fault|tocommit|fault address|failed to unmarshal|assertion failed";

/// The errors of a corrupt WAL. offline.sh has them too.
const WAL_DAMAGE: [&str; 3] = ["crc mismatch", "max entry size limit exceeded", "proto: "];
/// Prints the error with which a replay has failed on the WAL, unless that has changed since.
const REPLAY_FAILED: ReadOnlyScript = ReadOnlyScript {
    name: "replay-failed.sh",
    text: r#"note=$1/refloat-replay-failed
[ ! -f "$note" ] || [ -n "$(find -H "${2:-$1/member/wal}" -name '*.wal' -newer "$note")" ] || head -c 400 "$note""#,
};

/// The readings that only some inspections need.
#[derive(Clone, Copy)]
#[expect(clippy::struct_excessive_bools, reason = "each is a reading of its own")]
pub(super) struct EtcdChecks {
    /// The log of each member, also of one that runs.
    pub logs: bool,
    /// The notes of the last recovery.
    pub notes: bool,
    /// The help of the program that restores a snapshot.
    pub restore_program: bool,
    /// The room in the spare folder, also without `copy_to`.
    pub spare_room: bool,
    /// The signs that only explain a fault: certificates, kept copies, and how a sick member differs from its peers.
    pub causes: bool,
    /// Whether an older error is no obstacle. A person may have mended it where no reading shows it.
    pub forgives_old_errors: bool,
}

impl EtcdChecks {
    pub const WITH_LOGS: Self = Self { logs: true, ..Self::NONE };
    pub const FOR_SURVEY: Self = Self { notes: true, causes: true, ..Self::NONE };
    pub const NONE: Self = Self {
        logs: false,
        notes: false,
        restore_program: false,
        spare_room: false,
        causes: false,
        forgives_old_errors: false,
    };
}

impl EtcdServer {
    pub fn is_in(&self, names: &[String]) -> bool {
        names.contains(&self.reading.name)
    }

    /// Whether it is of this cluster, and its answers count.
    pub(super) fn is_known(&self) -> bool {
        self.signs.reachable
            && self.reading.role != ServerRole::Outsider
            && (self.own.problem.is_none() || self.live.works)
    }

    pub fn is_copy(&self) -> bool {
        self.is_known() && self.condition.copy == LogState::Read
    }

    /// The index up to which the sound database beside a damaged WAL has the data.
    pub(super) fn floor(&self) -> Option<u64> {
        if self.own.disk.state == LogState::Damaged && !self.live.works { self.own.disk.applied } else { None }
    }

    pub(super) fn is_learner(&self) -> bool {
        self.own.entry.as_ref().is_some_and(|entry| entry.learner)
    }

    pub(super) fn members(&self) -> &[WalMember] {
        if self.live.members.is_empty() {
            self.own.disk.members.as_ref().unwrap_or(&self.live.members)
        } else {
            &self.live.members
        }
    }

    fn voters(&self) -> Vec<&String> {
        self.members().iter().filter(|member| !member.learner).map(|member| &member.id).collect()
    }

    fn has_url_of(&self, member: &WalMember) -> bool {
        self.own.peer_url.split(',').any(|url| member.urls.first().is_some_and(|first| first == url))
    }

    pub(super) fn client<'a>(
        &self,
        host: &InspectedHost<'a>,
        EtcdParams { user, password, .. }: &EtcdParams,
    ) -> InspectedHost<'a> {
        let EtcdClient { url, ca, cert, key, .. } = &self.own.client;
        let [url, ca, cert, key] = [url, ca, cert, key].map(Option::as_deref);
        let user = password.as_ref().map(|_| user.as_str());
        let password = password.as_deref();
        host.with_env(&[("PATH", self.own.settings.path.as_deref()), ("ETCDCTL_API", Some("3"))])
            .with_env(&[("ETCDCTL_ENDPOINTS", url), ("ETCDCTL_USER", user), ("ETCDCTL_PASSWORD", password)])
            .with_env(&[("ETCDCTL_CACERT", ca), ("ETCDCTL_CERT", cert), ("ETCDCTL_KEY", key)])
            .with_env(&[("ETCDCTL_INSECURE_SKIP_TLS_VERIFY", ca.is_none().then_some("true"))])
    }

    /// An answer without which refloat must leave the host alone.
    fn needed<T: Default>(&mut self, what: &'static str, answer: HostAnswer<T>) -> T {
        let why = answer.as_ref().err().map(|why| EtcdProblem::Unread { what, why: why.to_string() });
        self.own.problem = self.own.problem.take().or(why);
        answer.unwrap_or_default()
    }

    fn can_be_asked(&self) -> bool {
        self.own.problem.is_none() && self.signs.reachable || self.subject.running
    }

    /// Asks its process. A survey reads the files of one that runs only later, if it needs them.
    async fn look(&mut self, host: &InspectedHost<'_>, checks: EtcdChecks) {
        self.signs.reachable = host.is_up();
        if self.can_be_asked() {
            let process = async {
                let folders = [("DATA_DIR", Some(&*self.own.data_dir)), ("WAL_DIR", Some(&*self.own.wal_dir))];
                let running = self.subject.running.to_string();
                let live = host.with_env(&folders).within(120).script(STATE, &[&running, &self.own.listens]).await;
                let live = live.and_then(ScriptOutput::json::<EtcdStatus>);
                let api =
                    if live.as_ref().is_ok_and(|status| status.answers) { ApiState::Answers } else { ApiState::Silent };
                (live, examine::signs(host, &self.subject, api).await)
            };
            // without a leader, a member takes seconds to answer
            let log = ask_if(checks.logs || !self.subject.running, self.read_log(host));
            let ((live, signs), log) = tokio::join!(process, log);
            self.live = self.needed("its state", live);
            self.signs = signs;
            self.has_read_log = log.is_some();
            self.own.disk = log.unwrap_or_default();
            if self.own.disk.skimmed && self.own.disk.state == LogState::Read && !self.live.works {
                self.heed_failed_start(host).await;
            }
        }
    }

    /// Takes etcd's word for damage in the part of its WAL that was not read. Its database may still be sound.
    async fn heed_failed_start(&mut self, host: &InspectedHost<'_>) {
        let noted = host.script(REPLAY_FAILED, &[&self.own.data_dir, &self.own.wal_dir]).await;
        let noted = noted.and_then(ScriptOutput::text).ok().filter(|error| !error.trim().is_empty());
        let failure = self.signs.failure().filter(|error| mentions(error, &WAL_DAMAGE));
        if let Some(error) = noted.as_deref().or(failure) {
            let damage = Some(format!("etcd cannot read its WAL: {}", error.trim()));
            let disk = std::mem::take(&mut self.own.disk);
            self.own.disk = EtcdLog {
                state: LogState::Damaged,
                damage,
                term: None,
                index: None,
                terms: Vec::new(),
                takeover: None,
                ..disk
            };
        }
    }

    async fn read_log(&self, host: &InspectedHost<'_>) -> EtcdLog {
        host.within(300).fact(self.own.log_at()).await
    }

    /// Its copy, as its API describes it.
    fn told_log(&self, members: Vec<WalMember>) -> EtcdLog {
        let EtcdStatus { cluster, member, term, index, db_size, .. } = self.live;
        EtcdLog {
            state: LogState::Read,
            cluster: Some(format!("{cluster:x}")),
            member: Some(format!("{member:x}")),
            term: Some(term),
            index: Some(index),
            members: Some(members),
            db: Some(true),
            started: Some(true),
            db_size: Some(db_size),
            ..EtcdLog::default()
        }
    }

    /// Asks what depends on the answers of all members, and examines it.
    async fn look_closer(
        &mut self,
        host: &InspectedHost<'_>,
        params: &EtcdParams,
        checks: EtcdChecks,
        company: Company,
    ) {
        if self.can_be_asked() && !self.has_read_log {
            let members = match company {
                Company::Agrees => Some(self.live.members.clone()),
                Company::Alone => gateway::members(host, &self.own.client).await,
                Company::Other => None,
            };
            self.has_read_log = members.is_none();
            self.own.disk = match members {
                Some(members) => self.told_log(members),
                None => self.read_log(host).await,
            };
        }
        if checks.causes && self.live.works && self.own.advertised.starts_with("https:") {
            let name = CertificateName::Likely(HostPort::split(&address(&self.own.advertised)).host.to_owned());
            let own = examine::certificate(host, self.config.cert_file.as_deref()).await.unwrap_or_default();
            self.client_tls = ServerTls { own, trusted: Vec::new(), name };
        }
        if self.is_known() && checks.restore_program {
            let help = host.script(ReadOnlyScript { name: "snapshot restore --help", text: HELP }, &[]).await;
            self.restore_help = Some(self.needed("its program for a restore", help.and_then(ScriptOutput::text)));
        }
        if self.is_known() && (checks.spare_room || params.copy_to.is_some()) {
            let spare = examine::volume(host, params.copy_to.as_deref().unwrap_or(SPARE_FOLDER), None).await;
            let is_missing = params.copy_to.is_some() && spare.exists == Some(false);
            self.spare_bytes =
                Some(if !is_missing && spare.writable != Some(false) { spare.free_bytes.unwrap_or(0) } else { 0 });
        }
        self.examine(checks, false);
    }

    /// After `etcdctl member update`, the settings often keep an old URL. The cluster's counts if it leads here.
    async fn locate(&mut self, host: &InspectedHost<'_>) {
        let own: Vec<String> = self.own.peer_url.split(',').map(str::to_owned).collect();
        let listed =
            self.own.entry.clone().map(|entry| entry.urls).filter(|urls| !urls.is_empty()).unwrap_or(own.clone());
        if self.is_known() && HostSet::of(&own).intersection(&listed).len() < own.len().max(listed.len()) {
            let at = address(&listed[0]);
            let scheme = listed[0].split(':').next().unwrap_or_default();
            let HostPort { host: name, port } = HostPort::split(&at);
            let ips = self.needed("its address", host.script(LOOKUP, &[name]).await.and_then(ScriptOutput::text));
            let listens = |ip| self.own.listens.split(',').any(|url| url == format!("{scheme}://{}", place(ip, port)));
            let has = |ip: &str| self.own.settings.addresses.iter().any(|own| own == ip);
            let mut here = ips.lines().filter(|ip| ip.starts_with("127.") || has(ip));
            self.moved = !here.any(|ip| [ip, "0.0.0.0", "::", name].into_iter().any(listens));
        }
        self.own.urls = if self.moved { own } else { listed };
        self.own.address = address(&self.own.urls[0]);
    }

    async fn compare(&mut self, host: &InspectedHost<'_>, places: &[String], revision: u64) {
        let host = host.with_env(&[("REVISION", Some(&revision.to_string()))]);
        let hash =
            ask_if(self.live.works && revision > 0, host.script(ReadOnlyScript { name: "hashkv", text: HASH }, &[]));
        let (hash, ports) = tokio::join!(hash, try_ports(&host, "3", places));
        let hash =
            hash.map(|answer| answer.and_then(ScriptOutput::text).unwrap_or("hashed=no".into())).unwrap_or_default();
        let marks = hash.split_whitespace().filter_map(|mark| mark.split_once('='));
        self.reading.marks = marks.map(|(name, mark)| (name.to_owned(), mark.into())).collect();
        self.reading.ports = self.needed("the ports of the others", ports);
    }

    /// Whether it runs and does not answer, and no certificate but its own expired one is to blame.
    fn is_mute(&self) -> bool {
        self.subject.running && !self.live.answers && (!self.live.barred || self.own.expired.is_some())
    }

    /// `is_shut` says that no other member reaches its client port.
    fn examine(&mut self, checks: EtcdChecks, is_shut: bool) {
        let Self { own, live, .. } = &*self;
        let mut subject = self.subject.clone();
        let mut signs = self.signs.clone();
        let disk = &own.disk;
        let error = self.signs.failure().unwrap_or_default();
        let ending = match signs.exit.as_ref().and_then(|exit| exit.age_seconds) {
            // etcd reads more of its database than refloat. Data that never ran is not to blame
            _ if disk.started == Some(true) && DAMAGE.split('|').any(|sign| error.contains(sign)) => {
                ExitMeaning::Damage
            }
            _ if mentions(error, &["already been bootstrapped", "not a directory"]) => ExitMeaning::ReadAnew,
            None | Some(20..) if checks.forgives_old_errors => ExitMeaning::ReadAnew,
            _ => ExitMeaning::Storage,
        };
        let copy = match ending {
            _ if !self.is_known() => LogState::Unknown,
            _ if live.works => LogState::Read,
            ExitMeaning::Damage => LogState::Damaged,
            _ => disk.state,
        };
        let is_spent = |copy| matches!(copy, LogState::Empty | LogState::Damaged);
        subject.needs_bytes = if is_spent(copy) { WAL_BYTES } else { 1 << 20 };
        // files that a recovery moves aside need not be readable
        signs.denied =
            Some(Ok(if copy == LogState::Read && !live.works { subject.volume.denied.clone() } else { None }));
        if !self.is_known() {
            subject.running = true;
            signs.exit = None; // nothing shows that it does not vote
        } else if self.is_mute() && error.is_empty() {
            // without a leader, a member that has just started answers only on its peer port
            let api = if live.frozen && copy == LogState::Read { ApiState::Silent } else { ApiState::Answers };
            signs.api = if self.reading.ports.refused.contains(&own.address) { ApiState::Idle } else { api };
        }
        let problem = if live.works && own.settings.kept { None } else { own.problem.clone() };
        let barred = own.expired.clone().or(live.barred.then(|| live.why.clone()));
        let setup =
            problem.map(|why| (Cause::NOT_MANAGED, why.to_string())).or(barred.map(|why| (Cause::CERTIFICATE, why)));
        let copy_why = disk.error.clone().or((disk.fenced == Some(true)).then(|| "fenced".into()));
        let copy_why = copy_why.or(disk.damage.clone()).or((ending == ExitMeaning::Damage).then(|| error.to_owned()));
        let copy_why = copy_why.or((disk.skimmed && !live.works).then(|| read::SKIMMED.into()));
        let is_bare = live.works && own.problem.is_none() && is_spent(disk.state);
        let setup = setup.or(is_bare.then(|| (Cause::DAMAGED, copy_why.clone().unwrap_or("no data".into()))));
        let other = is_shut.then(|| (Cause::REQUESTS_FAIL, "the others do not reach its client port".into()));
        let observed = ProductObservations { copy, copy_why, ending, setup, other, ..ProductObservations::default() };
        self.condition = examine::examine(&subject, &signs, &observed);
    }

    /// A read that fails before the login is a finding of the advice. A learner serves none.
    fn judge_read(&self, params: &EtcdParams) -> ReadingResult {
        let EtcdStatus { denied, refusal, .. } = &self.live;
        match (denied, &params.password) {
            _ if !self.serves() || self.is_learner() => ReadingResult::NotMade,
            (true, None) => ReadingResult::NeedsToken,
            (true, Some(_)) => ReadingResult::LoginRefused(refusal.clone()),
            _ if !refusal.is_empty() => ReadingResult::Refused(refusal.clone()),
            _ => ReadingResult::Served,
        }
    }

    fn leader(&self, all: &[Self]) -> Option<String> {
        let mut led = all.iter().filter(|server| server.serves() && !server.live.leader.is_empty());
        // without a login it may not tell; then it has the leader of its fellow voters
        if self.live.works && self.live.closed {
            let told = led.find(|server| server.voters() == self.voters()).map(|server| server.live.leader.clone());
            return told.or((!self.is_learner()).then(|| "unnamed".into()));
        }
        // a member whose disk hangs does not learn of a new leader
        let witness = led.find(|server| {
            self.live.serves == Some(ServingState::Hung) && server.own.disk.cluster == self.own.disk.cluster
        });
        Some(witness.unwrap_or(self).live.leader.clone()).filter(|id| !id.is_empty())
    }

    fn to_reading(&self, all: &[Self]) -> ServerReading {
        let Self { own, live: EtcdStatus { works, serves, .. }, condition, reading: so_far, .. } = self;
        let disk = &own.disk;
        let mut reading = condition.reading(&so_far.name);
        let member = |WalMember { id, urls, learner, .. }| quorum::RaftMember {
            id,
            address: address(&urls.join(",")),
            voter: !learner,
        };
        let state = Some(kind(condition.copy));
        let servers = self.members().iter().cloned().map(member).collect();
        reading.log = LogReading {
            state,
            applied: disk.commit.max(self.floor()),
            servers,
            term: disk.term,
            index: disk.index,
            snapshot: disk.snapshot,
            terms: read::terms(&disk.terms),
            floor: None,
        };
        let on_disk = if self.is_copy() { disk.member.clone() } else { None };
        reading.id = on_disk.or(own.entry.clone().map(|entry| entry.id));
        reading.address = Some(own.address.clone());
        reading.leader = self.leader(all);
        reading.serves = *serves;
        reading.ports = so_far.ports.clone();
        reading.marks = so_far.marks.clone();
        reading.why = if so_far.role == ServerRole::Outsider {
            None
        } else {
            own.problem.as_ref().map(EtcdProblem::to_string).or(reading.why)
        };
        // beside three or five voters, one more vote would make up for no further failure
        let voters = those(all, |other| other.reading.role != ServerRole::Outsider && !other.is_learner()).len();
        reading.role =
            if self.is_learner() && [3, 5, 7].contains(&voters) { ServerRole::Observer } else { so_far.role };
        if *works {
            reading.obstacle = condition.cause.map(Into::into);
            reading.full = false; // its open WAL has room
        }
        if self.is_copy() {
            reading.marks.extend(disk.marks.iter().map(|(name, mark)| (name.clone(), mark.as_str().into())));
            reading.marks.extend(disk.cluster.as_ref().map(|id| (format!("{ORIGIN}cluster"), id.as_str().into())));
            reading.marks.extend(
                disk.mark_at.zip(disk.mark.as_ref()).map(|(at, mark)| (format!("{ORIGIN}{at}"), mark.as_str().into())),
            );
            let voters = Some(self.voters()).filter(|all| *works && !all.is_empty());
            reading.marks.extend(voters.map(|all| (format!("{ORIGIN}voters"), all.into_iter().cloned().collect())));
        }
        reading
    }

    async fn read_traits(&mut self, host: &InspectedHost<'_>) {
        let files = [&self.profile.cert, &self.profile.ca, &self.config.cert_file].map(Option::as_deref);
        self.profile.traits = ServerTraits::read(host, &self.subject, Some(&self.found), &files).await;
    }

    async fn read_saved(&mut self, host: &InspectedHost<'_>) {
        let own = &self.own;
        let log = LogAt::Etcd(self.own.log_at());
        self.profile.saved = saved::read(host, &own.service, &own.data_dir, &self.reading, log).await;
    }

    fn complete_profile(&mut self) {
        let Self { own, profile, signs, live, config, .. } = self;
        let listens = HostPort::split(&address(&own.listens)).host.replace("localhost", "127.0.0.1");
        profile.listens = (!own.listens.contains(',')).then_some(listens);
        profile.log = Some(LogAt::Etcd(own.log_at()));
        profile.cert.take_if(|_| !own.urls[0].starts_with("https:"));
        profile.name = CertificateName::Likely(HostPort::split(&own.address).host.to_owned());
        profile.trouble = signs.trouble(Some(live.why.clone()).filter(|why| !why.is_empty()), None);
        profile.version.clone_from(&own.settings.version);
        let milliseconds = config.election_timeout.as_ref().and_then(|text| text.parse::<u64>().ok());
        profile.election_timeout_seconds = milliseconds.map(|timeout| timeout.div_ceil(1000));
    }

    /// Whether it is a proxy, or a member of another cluster that shares no host with a larger one.
    fn is_outsider(&self, host: &InspectedHost<'_>, all: &[Self]) -> bool {
        if self.own.settings.proxy {
            return all.iter().flat_map(Self::members).all(|member| member.name != host.name && !is_on(member, host));
        }
        let shares_id =
            |one: &Self, other: &Self| one.own.disk.cluster.is_some() && one.own.disk.cluster == other.own.disk.cluster;
        let kin = |one: &Self| {
            those(all, |other| shares_id(one, other) || one.members().iter().any(|member| other.has_url_of(member)))
        };
        let own = kin(self);
        self.members().len() > 1
            && all.iter().map(kin).any(|other| other.len() > own.len() && own.intersection(&other).is_empty())
    }
}

fn is_on(member: &WalMember, host: &InspectedHost<'_>) -> bool {
    host.is_called(HostPort::split(&address(&member.urls.join(","))).host) || host.known_as.contains(&member.id)
}

/// The members that were asked. Only among others does a decision need their logs.
#[derive(Clone, Copy)]
enum Company {
    /// Each serves with the same leader.
    Agrees,
    /// There is one, which answers and has no leader.
    Alone,
    Other,
}

impl Company {
    fn of(all: &[EtcdServer]) -> Self {
        let asked: Vec<&EtcdStatus> =
            all.iter().filter(|server| server.can_be_asked()).map(|server| &server.live).collect();
        let is_led = |status: &EtcdStatus| status.works && !status.members.is_empty();
        let agrees = |status: &&EtcdStatus| {
            is_led(status) && (status.cluster, &status.leader) == (asked[0].cluster, &asked[0].leader)
        };
        match asked[..] {
            _ if !asked.iter().all(|status| status.has_files && status.index > 0) => Self::Other,
            _ if asked.iter().all(agrees) => Self::Agrees,
            [only] if only.leader.is_empty() && all.iter().filter(|server| server.signs.reachable).count() == 1 => {
                Self::Alone
            }
            _ => Self::Other,
        }
    }
}

/// The copy in whose list of members the hosts are looked up.
pub(super) fn anchor<'a>(all: &'a [EtcdServer], params: &EtcdParams) -> Option<&'a EtcdServer> {
    let rank = |server: &&EtcdServer| {
        (server.is_in(&params.history), server.live.members.len(), server.own.disk.term, server.own.disk.index)
    };
    all.iter().filter(|server| server.is_copy()).rev().max_by_key(rank)
}

pub(super) async fn read(request: &InspectionRequest<'_, Etcd>, checks: EtcdChecks) -> EtcdServers {
    let InspectionRequest { hosts, params, context, .. } = request;
    let mut all = settings::read_all(request).await;
    read_members(hosts, &mut all, params, checks).await;
    let hosts: Vec<_> = hosts.iter().map(|(host, _)| host.clone()).collect();
    if checks.notes {
        given_up::read(&hosts, &mut all).await;
    }
    if checks.causes || context.risks || context.copies {
        read_copies(&hosts, &mut all, context).await;
    }
    if checks.causes {
        join_all(all.iter_mut().zip(&hosts).map(|(server, host)| server.read_saved(host))).await;
    }
    let gaps = census::gaps(request, &hosts, all.iter().map(|server| &server.reading).collect()).await;
    EtcdServers { all, gaps }
}

async fn read_copies(hosts: &[InspectedHost<'_>], all: &mut [EtcdServer], context: &InspectionContext) {
    let sites = hosts.iter().zip(&*all).map(|(host, server)| CopySite {
        host,
        data_dir: &server.own.data_dir,
        reading: &server.reading,
        log: LogAt::Etcd(server.own.log_at()),
    });
    let sites: Vec<_> = sites.collect();
    let listed = logs::read(&sites, given_up::kept(all), context).await;
    for (server, copies) in all.iter_mut().zip(listed) {
        server.profile.copies = copies;
    }
}

async fn read_members(
    hosts: &[(InspectedHost<'_>, EtcdVars)],
    all: &mut [EtcdServer],
    params: &EtcdParams,
    checks: EtcdChecks,
) {
    let hosts: Vec<InspectedHost<'_>> =
        all.iter().zip(hosts).map(|(server, (host, _))| server.client(host, params)).collect();
    join_all(all.iter_mut().zip(&hosts).map(|(server, host)| server.look(host, checks))).await;
    let company = Company::of(all);
    join_all(all.iter_mut().zip(&hosts).map(|(server, host)| server.look_closer(host, params, checks, company))).await;
    for (n, host) in hosts.iter().enumerate() {
        all[n].reading.role = if all[n].is_outsider(host, all) { ServerRole::Outsider } else { ServerRole::Server };
    }
    let members = anchor(all, params).map(|server| server.members().to_vec()).unwrap_or_default();
    // etcd knows a member by its ID, whatever its address is now
    let is = |server: &EtcdServer, member: &WalMember| {
        server.is_copy() && server.own.disk.member.as_ref() == Some(&member.id)
    };
    let free: Vec<WalMember> =
        members.iter().filter(|member| !all.iter().any(|server| is(server, member))).cloned().collect();
    for (server, host) in all.iter_mut().zip(&hosts).filter(|(server, _)| server.reading.role != ServerRole::Outsider) {
        let by_url = free.iter().find(|member| server.has_url_of(member) || !host.is_up() && is_on(member, host));
        let by_name = free.iter().find(|member| member.name == server.own.name);
        server.own.entry = members.iter().find(|member| is(server, member)).or(by_name).or(by_url).cloned();
    }
    join_all(all.iter_mut().zip(&hosts).map(|(server, host)| server.locate(host))).await;
    let led = those(all, EtcdServer::serves);
    let peers = all
        .iter()
        .filter(|server| server.reading.role != ServerRole::Outsider)
        .map(|server| server.own.address.clone());
    let clients = all.iter().filter(|server| server.is_in(&led)).map(|server| address(&server.own.advertised));
    let unclaimed = free.iter().map(|member| address(&member.urls.join(",")));
    let places = distinct(peers.chain(clients).chain(unclaimed));
    let revision = all.iter().filter(|server| server.is_known()).map(|server| server.live.revision).max().unwrap_or(0);
    let away = all.iter().filter(|server| !server.signs.reachable).map(|server| server.own.address.clone());
    let callers: Vec<_> = hosts.iter().map(|host| read::expecting_silence(host, away.clone())).collect();
    let known = all.iter_mut().zip(&callers).filter(|(server, _)| server.is_known());
    join_all(known.map(|(server, host)| server.compare(host, &places, revision))).await;
    for n in 0..all.len() {
        let port = address(&all[n].own.advertised);
        let others = all.iter().filter(|server| server.reading != all[n].reading);
        let tried = others.filter(|server| server.is_in(&led)).map(|server| &server.reading.ports);
        let is_shut =
            tried.map(|ports| ports.silent.contains(&port) || ports.refused.contains(&port)).min() == Some(true);
        all[n].examine(checks, is_shut && all[n].live.works);
        all[n].reading = all[n].to_reading(all);
        all[n].read = all[n].judge_read(params);
        all[n].complete_profile();
    }
    if checks.causes && all.iter().any(|server| compare::is_sick(&server.reading)) {
        let peers = all.iter_mut().zip(&hosts).filter(|(server, _)| server.is_known());
        join_all(peers.map(|(server, host)| server.read_traits(host))).await;
    }
    let profiles = all.iter_mut().map(|server| (&mut server.reading, server.profile.clone())).collect();
    compare::check(&hosts, profiles, checks.causes).await;
}
