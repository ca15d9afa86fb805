//! The sequence in which the servers of Consul, Nomad and Vault are read, once their settings are known.

use super::census::HintSources;
use super::compare::LogAt;
use super::{ApiStatus, RaftServer, RaftServers, agreement, census, compare, read, saved, those, waiting};
use crate::cause::Cause;
use crate::examine;
use crate::examine::{ApiState, ExaminedServer, ExitMeaning, ProductObservations};
use crate::host::{InspectedHost, ask_if};
use crate::peer_comparison::ServerTraits;
use crate::system::InspectionRequest;
use crate::text::distinct;
use crate::trouble::{self, FailedReply};
use refloat_base::task::join_all;
use refloat_facts::LogState;
use refloat_facts::settings::FoundSettings;
use refloat_quorum::{ProcessState, RecoveryNote, ServerReading, ServerRole, ServingState};

/// The steps in which a product differs from the others, in their order.
pub trait RaftProduct: HintSources {
    type Details: Clone + Default + Send + Sync;
    /// The product's own questions that a survey or a recovery wants asked.
    type Depth: Copy + Send + Sync;

    /// Asks the API of a server.
    fn status(host: &InspectedHost<'_>, server: &mut Server<Self>) -> impl Future<Output = ApiStatus> + Send;

    /// Describes it for the examination.
    fn subject(server: &Server<Self>) -> ExaminedServer;

    fn settings(server: &Server<Self>) -> &FoundSettings;

    /// Asks the product's own questions. The host is up, and its signs are read.
    fn ask_more(
        host: &InspectedHost<'_>,
        server: &mut Server<Self>,
        all: &[Server<Self>],
        depth: Self::Depth,
    ) -> impl Future<Output = ()> + Send;

    /// Adds what only the product can tell to the input of the examination.
    fn observe(server: &Server<Self>, all: &[Server<Self>], usual: ProductObservations) -> ProductObservations;

    /// Completes the reading of a server.
    fn complete(server: &mut Server<Self>, all: &[Server<Self>]);

    /// Asks the questions that depend on the readings of all servers.
    fn relate(
        _hosts: &[InspectedHost<'_>],
        _all: &mut [Server<Self>],
        _depth: Self::Depth,
    ) -> impl Future<Output = ()> + Send {
        std::future::ready(())
    }

    /// Compares the data that the servers hold, in a survey.
    fn compare_data(
        _hosts: &[InspectedHost<'_>],
        _all: &mut [Server<Self>],
        _params: &Self::Params,
    ) -> impl Future<Output = ()> + Send {
        std::future::ready(())
    }
}

type Server<P> = RaftServer<<P as RaftProduct>::Details>;

/// Gives each server its reading. `hosts` have the variables of the product's client.
pub async fn read<P: RaftProduct>(
    request: &InspectionRequest<'_, P>,
    hosts: &[InspectedHost<'_>],
    servers: &mut RaftServers<P::Details>,
    depth: P::Depth,
) {
    let is_survey = request.way.is_none();
    let known = servers.to_vec();
    let each = hosts.iter().zip(servers.iter_mut()).map(|(host, server)| ask::<P>(host, server, &known, depth));
    join_all(each.collect::<Vec<_>>()).await;

    let known = servers.to_vec();
    servers.iter_mut().for_each(|server| assess::<P>(server, &known));
    let members: Vec<_> = servers.iter().flat_map(|server| server.log.servers.clone()).collect();
    servers.place_silent(hosts, &members);
    for server in servers.iter_mut().filter(|server| !server.is_up) {
        server.reading.address = Some(server.rpc_address.clone());
    }

    let oldest_term =
        servers.iter().filter(|server| server.log.index > Some(0)).filter_map(|server| server.log.term).min();
    join_all(
        hosts
            .iter()
            .zip(servers.iter_mut())
            .map(|(host, server)| read_terms(host, server, oldest_term))
            .collect::<Vec<_>>(),
    )
    .await;
    P::relate(hosts, servers, depth).await;
    spread_hangs(servers);
    // one that is silent may serve others, and one that answers with an error does not
    for server in servers
        .iter_mut()
        .filter(|server| server.state == ProcessState::Hung && server.profile.trouble.reply == Some(FailedReply::Error))
    {
        server.reading.serves = Some(ServingState::Refused);
    }

    if is_survey && servers.iter().any(|server| compare::is_sick(server)) {
        let peers = hosts.iter().zip(servers.iter_mut()).filter(|(_, server)| compare::is_peer(server));
        join_all(peers.map(|(host, server)| look_closer::<P>(host, server)).collect::<Vec<_>>()).await;
    }
    let profiles = servers.iter_mut().map(|server| (&mut server.reading, server.profile.clone())).collect();
    compare::check(hosts, profiles, is_survey).await;
    let readings: Vec<_> = servers.iter().map(|server| server.reading.clone()).collect();
    let compared = ask_if(is_survey, Box::pin(compare_servers::<P>(hosts, servers, &request.params)));
    let (gaps, _) = tokio::join!(census::gaps(request, hosts, readings.iter().collect()), compared);
    servers.gaps = gaps;
}

/// Compares the servers with each other, and with the saved inventory.
async fn compare_servers<P: RaftProduct>(
    hosts: &[InspectedHost<'_>],
    servers: &mut RaftServers<P::Details>,
    params: &P::Params,
) {
    agreement::check::<P>(hosts, servers).await;
    let saved = hosts.iter().zip(servers.iter_mut()).map(|(host, server)| read_saved(host, server));
    join_all(saved.collect::<Vec<_>>()).await;
    P::compare_data(hosts, servers, params).await;
}

async fn ask<P: RaftProduct>(host: &InspectedHost<'_>, server: &mut Server<P>, all: &[Server<P>], depth: P::Depth) {
    let peers = format!("{}/peers.json", server.raft_dir);
    let copies = server.copies_at();
    let (status, peers, noted) = tokio::join!(P::status(host, server), host.path(&peers), read::note(host, &copies));
    server.reading.noted = noted;
    server.signs = examine::signs(host, &P::subject(server), status.api).await;
    // a server may answer between two crashes
    server.status = if server.signs.api == ApiState::Answers { status } else { ApiStatus::default() };
    if server.status.stats.is_none() {
        server.read_disk(host).await;
    }
    server.has_peers_json = server.disk.pending.filter(|waits| *waits).or(peers.ok().map(|file| file.exists));
    server.profile.copies_at = copies;
    server.profile.election_timeout_seconds = waiting::timeout(&P::settings(server).outline);
    server.profile.log = Some(LogAt::Raft(server.log_at()));
    server.profile.trouble = server.signs.trouble(server.profile.trouble.request.take(), server.profile.trouble.reply);
    if host.is_up() {
        P::ask_more(host, server, all, depth).await;
    }
}

async fn read_saved<D>(host: &InspectedHost<'_>, server: &mut RaftServer<D>) {
    let log = LogAt::Raft(server.log_at());
    server.profile.saved = saved::read(host, &server.service, &server.data_dir, &server.reading, log).await;
}

/// Reads the traits of a server, and what it has logged during a request that failed beside a leader.
async fn look_closer<P: RaftProduct>(host: &InspectedHost<'_>, server: &mut Server<P>) {
    let subject = P::subject(server);
    let profile = &server.profile;
    let files = [profile.cert.as_deref(), profile.ca.as_deref()];
    let has_failed = profile.trouble.request.is_some() && server.leader.is_some();
    let (traits, meanwhile) = tokio::join!(
        ServerTraits::read(host, &subject, Some(P::settings(server)), &files),
        ask_if(has_failed, trouble::logged_since(host, &subject, server.signs.exit.as_ref()))
    );
    server.profile.traits = traits;
    server.profile.trouble.meanwhile = meanwhile.flatten();
}

/// The state of a copy, and why it is damaged or unknown. The figures of a running server count more than its files.
fn copy<D>(server: &RaftServer<D>) -> (LogState, Option<String>) {
    let unknown =
        |why: String| (LogState::Unknown, Some(distinct([why].iter().chain(&server.settings_error)).join("; ")));
    match server.disk.state {
        _ if let Some(stats) = &server.status.stats => (stats.state(), None),
        LogState::Unknown => unknown(server.disk.error.clone().unwrap_or_default()),
        LogState::Damaged => (LogState::Damaged, server.disk.damage.clone()),
        // snapshots without a log are not all that the server had
        LogState::Read if server.disk.store.is_none() => {
            (LogState::Damaged, Some("its Raft log is missing".to_owned()))
        }
        LogState::Empty if server.has_data.is_none() => {
            unknown(format!("{} has no data, and may not be its data folder", server.data_dir))
        }
        _ if server.has_peers_json == Some(true) => {
            unknown("a peers.json replaces its configuration at the next start".to_owned())
        }
        LogState::Read if server.disk.skimmed => (LogState::Read, Some(read::SKIMMED.to_owned())),
        state => (state, None),
    }
}

/// Whether the note is of a run whose start has found damage in this long log. Its disk has not gone back then, and no
/// better copy was set aside unless a server was fenced.
fn is_of_failed_start<D>(note: RecoveryNote, server: &RaftServer<D>, copy: LogState, all: &[RaftServer<D>]) -> bool {
    let disk = &server.disk;
    let is_its_end =
        matches!(note, RecoveryNote::Entry(last) if (disk.term, disk.index) == (Some(last.term), Some(last.index)));
    let has_failed = disk.skimmed && disk.state == LogState::Read && copy == LogState::Damaged;
    has_failed && is_its_end && all.iter().all(|other| other.disk.state != LogState::Empty)
}

/// Examines a server, and makes its reading. Pure.
fn assess<P: RaftProduct>(server: &mut Server<P>, all: &[Server<P>]) {
    let (copy, copy_why) = copy(server);
    let usual = ProductObservations {
        copy,
        copy_why,
        expired: server.expired.clone(),
        interrupted: server.has_peers_json == Some(true),
        ..ProductObservations::default()
    };
    let observed = P::observe(server, all, usual);
    server.profile.trouble.names_store = matches!(observed.ending, ExitMeaning::Damage | ExitMeaning::Storage);
    let condition = examine::examine(&P::subject(server), &server.signs, &observed);
    server.reading = ServerReading {
        id: server.node_id.clone().filter(|id| !id.is_empty()),
        address: Some(server.rpc_address.clone()),
        address_guessed: server.own_rpc_address.is_none(),
        leader: server.status.leader.clone().filter(|at| !at.is_empty()),
        log: read::log(condition.copy, server.status.stats.as_ref(), &server.disk),
        noted: server.noted.filter(|note| !is_of_failed_start(*note, server, condition.copy, all)),
        ..condition.reading(&server.name)
    };
    server.cause = condition.cause;
    server.unknowns.extend(condition.unknowns);
    P::complete(server, all);
}

/// Reads where the terms of a running server's log begin, if another copy ends in an earlier term.
async fn read_terms<D>(host: &InspectedHost<'_>, server: &mut RaftServer<D>, oldest_term: Option<u64>) {
    if !server.has_read_disk
        && server.role != ServerRole::Outsider
        && oldest_term.is_some()
        && oldest_term < server.log.term
    {
        server.reading.log.terms = read::terms(&host.fact(server.log_at()).await.terms);
    }
}

/// Marks requests as hung where no write ends, since the disks of the leader or of too many voters hang. Reads come
/// from memory, so they do not show that.
fn spread_hangs<D>(servers: &mut [RaftServer<D>]) {
    let led = servers.iter().filter(|server| server.leader.is_some());
    let (stuck, sound): (Vec<_>, Vec<_>) =
        led.partition(|server| server.log_stalls || server.cause == Some(Cause::REQUESTS_HANG));
    let hung = those(servers, |server| {
        let voters = server.log.servers.iter().filter(|member| member.voter);
        let storing =
            voters.clone().filter(|voter| sound.iter().any(|server| server.address.as_ref() == Some(&voter.address)));
        let is_held = stuck.iter().any(|other| other.name == server.name || other.address == server.leader);
        server.serves.is_some() && !stuck.is_empty() && (is_held || storing.count() <= voters.count() / 2)
    });
    for server in servers.iter_mut().filter(|server| server.is_in(&hung)) {
        server.reading.serves = Some(ServingState::Hung);
    }
}
