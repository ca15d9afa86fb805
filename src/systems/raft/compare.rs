//! Compares the servers with each other: their IDs, addresses, gossip keys, certificates and last entries.

use sha2::{Digest as _, Sha256};

use super::agreement::Disagreement;
use super::saved::SavedServer;
use super::{entries, fenced};
use crate::address::ip;
use crate::cause::Cause;
use crate::copies::CopyListing;
use crate::examine;
use crate::fact::{EtcdLogAt, RaftLogAt};
use crate::host::{HostAnswer, InspectedHost, ReadOnlyScript, ScriptOutput, ask_if};
use crate::peer_comparison::ServerTraits;
use crate::raft::refusals::CannotEnter;
use crate::refusal::Refusals;
use crate::tls::{CertificateName, ServerTls};
use crate::trouble::ServerTrouble;
use crate::words::uncompared;
use refloat_base::address::HostPort;
use refloat_base::task::join_all;
use refloat_facts::raft::RaftLog;
use refloat_quorum::{LogKind, ProcessState, ServerReading, ServerRole, ServingState};

/// Prints the start of the SHA-256 of each key in a keyring, and nothing without that file.
const KEYS: ReadOnlyScript = ReadOnlyScript {
    name: "keys.sh",
    text: r#"[ -e "$1" ] || exit 0; keys=$(tr -c A-Za-z0-9+/= ' ' <"$1"); for key in $keys; do sum=$(printf %s "$key" | sha256sum); printf '%.8s\n' "$sum"; done"#,
};

/// The settings and errors of a server that its reading lacks.
#[derive(Clone, Debug, Default)]
pub struct ServerProfile {
    /// The address at which it listens for its peers, if that is set apart from the one that it advertises.
    pub listens: Option<String>,
    /// The file of its gossip keys, and the [`digest`] of the key that counts without that file.
    pub keyring: Option<(String, String)>,
    /// The files with which it talks to its peers, and the name that they verify.
    pub cert: Option<String>,
    pub ca: Option<String>,
    pub name: CertificateName,
    pub trouble: ServerTrouble,
    pub traits: ServerTraits,
    /// The version of its program.
    pub version: Option<String>,
    /// Its `bootstrap_expect`.
    pub expects: Option<usize>,
    pub log: Option<LogAt>,
    /// The start of the names of its backups.
    pub copies_at: String,
    /// The copies that runs have kept on its host.
    pub copies: Option<HostAnswer<CopyListing>>,
    /// Its address for gossip.
    pub gossip: Option<String>,
    /// `None` for the default of its product.
    pub election_timeout_seconds: Option<u64>,
    /// Only a survey looks for these two.
    pub disagreement: Option<Disagreement>,
    pub saved: SavedServer,
}

#[derive(Clone, Debug)]
pub enum LogAt {
    Raft(RaftLogAt),
    Etcd(EtcdLogAt),
}

impl ServerProfile {
    /// The version of the others, if they agree on one and it has another.
    pub(super) fn other_version<'a>(&self, others: impl Iterator<Item = &'a Self>) -> Option<String> {
        let versions = crate::text::distinct(others.filter_map(|other| other.version.as_ref()));
        let [version] = &versions[..] else { return None };
        self.version.as_ref().is_some_and(|own| own != version).then(|| version.clone())
    }

    /// Its log, unless that has checksums of its own.
    pub(super) fn raft_log(&self) -> Option<&RaftLogAt> {
        if let Some(LogAt::Raft(at)) = &self.log { Some(at) } else { None }
    }
}

/// The values by which its peers know and accept a server.
#[derive(Clone, Debug, Default)]
pub struct PeerCredentials {
    pub id: Option<String>,
    /// The digests of its keys. It sends with the first. Empty if they are unknown.
    pub keys: Vec<String>,
    pub tls: ServerTls,
    /// The first of these that could not be read, and why.
    pub uncompared: Option<String>,
}

pub fn digest(key: Option<&str>) -> String {
    let sum = Sha256::digest(key.unwrap_or_default());
    format!("{:08x}", u32::from_be_bytes([sum[0], sum[1], sum[2], sum[3]]))
}

async fn read(host: &InspectedHost<'_>, reading: &ServerReading, profile: &ServerProfile) -> PeerCredentials {
    let keys = async {
        let (file, setting) = profile.keyring.as_ref()?;
        let listed = host.script(KEYS, &[file]).await.and_then(ScriptOutput::text);
        Some(listed.map(|listed| if listed.is_empty() { setting } else { &listed }.lines().map(Into::into).collect()))
    };
    let [own, ca] = [&profile.cert, &profile.ca].map(|file| examine::certificate(host, file.as_deref()));
    let (keys, own, ca) = tokio::join!(keys, own, ca);
    let of_keys = keys.iter().find_map(|key| Some(uncompared("gossip keys", key.as_ref().err()?)));
    let of_files =
        own.iter().chain(&ca).find_map(|certificate| Some(uncompared("certificate", certificate.error.as_ref()?)));
    let tls =
        ServerTls { own: own.unwrap_or_default(), trusted: ca.unwrap_or_default().chain, name: profile.name.clone() };
    PeerCredentials {
        id: reading.id.clone(),
        keys: keys.and_then(Result::ok).unwrap_or_default(),
        tls,
        uncompared: of_keys.or(of_files),
    }
}

pub fn is_peer(reading: &ServerReading) -> bool {
    reading.state != ProcessState::Silent && reading.role != ServerRole::Outsider
}

fn serves(reading: &ServerReading) -> bool {
    reading.serves == Some(ServingState::Ok)
}

/// Whether a server runs and does not serve, or has crashed. Only then are the traits of the servers read.
pub fn is_sick(reading: &ServerReading) -> bool {
    is_peer(reading)
        && !serves(reading)
        && (reading.state != ProcessState::Stopped || reading.has_obstacle(Cause::CRASH))
}

/// Adds the obstacles to the readings. Only a survey of a cluster with a fault compares credentials: a setup that
/// refloat misreads must not keep a person from a recovery.
pub async fn check(hosts: &[InspectedHost<'_>], servers: Vec<(&mut ServerReading, ServerProfile)>, is_survey: bool) {
    let (mut readings, profiles): (Vec<ServerReading>, Vec<ServerProfile>) =
        servers.iter().map(|(reading, profile)| ((**reading).clone(), profile.clone())).unzip();
    let peers: Vec<bool> = readings.iter().filter(|reading| is_peer(reading)).map(serves).collect();
    let is_wanted = is_survey && peers.len() > 1 && peers.contains(&false);
    super::latest::reread(hosts, &mut readings, &profiles).await;
    let asked = (0..hosts.len())
        .map(|n| ask_if(is_wanted && is_peer(&readings[n]), read(&hosts[n], &readings[n], &profiles[n])));
    let is_copy = |reading: &ServerReading| is_peer(reading) && reading.log.state == Some(LogKind::Read);
    let may_elect = readings.iter().all(|reading| !is_peer(reading) || reading.leader.is_none())
        && readings.iter().filter(|reading| is_copy(reading)).count() > 1;
    let logs = hosts.iter().zip(&readings).zip(&profiles).map(|((host, reading), profile)| async move {
        if !may_elect || !is_copy(reading) {
            return RaftLog::default();
        }
        let Some(at) = profile.raft_log() else { return RaftLog::default() };
        // a disk may hang, and a recovery reads the log again
        host.within(if is_survey { 10 } else { 120 }).fact(at.tail()).await.log
    });
    let (found, logs) = tokio::join!(join_all(asked.collect::<Vec<_>>()), join_all(logs.collect::<Vec<_>>()));
    compare(&mut readings, &profiles, &found.into_iter().map(Option::unwrap_or_default).collect::<Vec<_>>());
    entries::mark(&mut readings, &logs);
    let is_bare = |reading: &ServerReading| {
        !is_peer(reading) || matches!(reading.log.state, Some(LogKind::Empty | LogKind::Damaged))
    };
    if is_survey && readings.iter().all(is_bare) {
        for ((host, reading), profile) in hosts.iter().zip(&mut readings).zip(&profiles) {
            let host = host.within(if reading.log.index > Some(0) { 60 } else { 10 });
            match ask_if(is_peer(reading) && host.is_up(), fenced::read(&host, profile, &reading.log)).await.transpose()
            {
                Ok(found) => reading.fenced = found.flatten(),
                Err(why) => reading.uncompared = Some(uncompared("fenced copies", why)),
            }
        }
    }
    servers.into_iter().zip(readings).for_each(|((old, _), new)| *old = new);
}

fn is_local(place: &str) -> bool {
    let host = HostPort::split(place).host;
    host == "localhost" || ip(host).is_some_and(|ip| ip.is_loopback() || ip.is_unspecified())
}

/// Whether some log has it with its ID at its address.
fn is_listed(reading: &ServerReading, all: &[ServerReading]) -> bool {
    let mut members = all.iter().flat_map(|reading| &reading.log.servers);
    members.any(|member| reading.id.as_ref() == Some(&member.id) && reading.address.as_ref() == Some(&member.address))
}

/// Whether another server has its address, and no less right to it.
fn shares_address(reading: &ServerReading, all: &[ServerReading]) -> bool {
    let mut twins =
        all.iter().filter(|other| *other != reading && is_peer(other) && own_address(other) == own_address(reading));
    twins.any(|twin| is_listed(twin, all) || !is_listed(reading, all))
}

fn own_address(reading: &ServerReading) -> Option<&String> {
    if reading.address_guessed { None } else { reading.address.as_ref() }
}

/// Why no peer can use its address. Servers on one machine may all have loopback addresses.
fn address_fault(reading: &ServerReading, profile: &ServerProfile, all: &[ServerReading]) -> Option<String> {
    let own = own_address(reading)?;
    let others =
        all.iter().filter(|other| *other != reading && other.role != ServerRole::Outsider).filter_map(own_address);
    let members = reading.log.servers.iter().filter(|member| reading.id.as_ref() != Some(&member.id));
    let is_spread = others.chain(members.map(|member| &member.address)).any(|place| !is_local(place));
    let listens = profile.listens.as_deref().and_then(ip).filter(|ip| ip.is_loopback() && is_spread);
    // a proxy may listen in its place
    let is_refused =
        all.iter().any(|other| other.ports.refused.contains(own)) && reading.state != ProcessState::Stopped;
    if is_local(own) && is_spread {
        Some(format!("it advertises {own}, which only its own host reaches"))
    } else if shares_address(reading, all) {
        Some(format!("it advertises {own}, as another server does"))
    } else if is_refused {
        listens.map(|ip| format!("it advertises {own}, and listens only on {ip}"))
    } else {
        None
    }
}

/// Whether its keys do not fit those of a server that has at least as many others on its side.
fn has_other_key(own: &PeerCredentials, all: &[PeerCredentials]) -> bool {
    let known = || all.iter().map(|credentials| &credentials.keys[..]).filter(|keys| !keys.is_empty());
    let fit = |one: &[String], other: &[String]| one.contains(&other[0]) && other.contains(&one[0]);
    let side = |keys: &[String]| known().filter(|other| fit(keys, other)).count();
    !own.keys.is_empty() && known().any(|other| !fit(&own.keys, other) && side(other) >= side(&own.keys))
}

/// The pure part of [`check`]. All lists have the same order.
pub fn compare(readings: &mut [ServerReading], profiles: &[ServerProfile], found: &[PeerCredentials]) {
    let all = &readings.to_vec();
    let tls = found.iter().map(|credentials| credentials.tls.clone()).collect::<Vec<_>>();
    let is_led = all
        .iter()
        .any(|reading| is_peer(reading) && reading.leader.is_some() && reading.serves.is_none_or(|_| serves(reading)));
    let mut unusable = Vec::new();
    for ((reading, profile), own) in
        readings.iter_mut().zip(profiles).zip(found).filter(|((reading, _), _)| is_peer(reading))
    {
        reading.uncompared.clone_from(&own.uncompared);
        let has_crashed = reading.has_obstacle(Cause::CRASH);
        if reading.obstacle.is_some() && !has_crashed {
            continue;
        }
        // another version may fail on sound data
        let serving = all.iter().zip(profiles).filter(|(other, _)| serves(other)).map(|(_, profile)| profile);
        let is_like_them = profile.other_version(serving).is_none();
        // Raft may have given the ID to the copy, so both are named
        let twin = if found.iter().filter(|other| other.id == own.id).count() > 1 { own.id.as_ref() } else { None };
        let keyring = profile.keyring.as_ref().map_or("its keyring", |(file, _)| file);
        let faults = [
            (Cause::ADDRESS, address_fault(reading, profile, all)),
            (
                Cause::SETTINGS,
                twin.map(|id| format!("another server has the same ID, {id}; change it on the one that copied it")),
            ),
            (
                Cause::SETTINGS,
                has_other_key(own, found)
                    .then(|| format!("its gossip key differs; copy {keyring} from a sound server")),
            ),
            (Cause::CERTIFICATE, if serves(reading) { None } else { own.tls.fault(&tls) }),
        ];
        if let Some((code, why)) = faults.into_iter().find_map(|(code, why)| Some((code, why?)))
            && !has_crashed
        {
            if code == Cause::ADDRESS {
                unusable.extend(reading.address.clone());
            }
            reading.serves = reading.serves.or((code == Cause::CERTIFICATE).then_some(ServingState::Refused));
            reading.obstacle = Some(code.into());
            reading.why = Some(why);
        } else if has_crashed
            && is_led
            && profile.trouble.is_of_data
            && is_like_them
            && reading.log.state == Some(LogKind::Read)
        {
            // nobody can repair that, and the leader has a new copy
            reading.obstacle = None;
            reading.log.state = Some(LogKind::Damaged);
            reading.log.servers = Vec::new();
            reading.fails_on_data = true;
            reading.why = reading.why.take().map(|error| format!("it does not start on its data: {error}"));
        } else if profile.trouble.has_gap
            && reading.state == ProcessState::Running
            && !serves(reading)
            && reading.leader.is_none()
        {
            // it wins each election, and steps down at its first entry
            reading.log.state = Some(LogKind::Damaged);
            reading.log.servers = Vec::new();
            reading.why = Some("its log has lost entries that it has applied, and takes no more".to_owned());
        }
    }
    // the network is not to blame for these
    for ServerReading { ports, .. } in readings {
        ports.silent.retain(|place| !unusable.contains(place));
        ports.refused.retain(|place| !unusable.contains(place));
    }
}

/// The reasons why these servers must not get into Raft.
pub fn refusals<'a>(readings: impl Iterator<Item = &'a ServerReading>, among: &[String]) -> Refusals {
    let mut all = Refusals::default();
    for reading in readings.filter(|reading| among.contains(&reading.name) && reading.has_obstacle(Cause::ADDRESS)) {
        all.of_host(&reading.name, Some(CannotEnter::Address { why: reading.why.clone().unwrap_or_default() }));
    }
    all
}
