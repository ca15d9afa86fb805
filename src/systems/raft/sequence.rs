//! The sequence in which the servers of Consul, Nomad and Vault are read, once their settings are known.

use futures_util::future::join_all;

use super::census::Hinting;
use super::compare::LogAt;
use super::{RaftServer, RaftServers, Status, census, compare, read, those};
use crate::cause::Cause;
use crate::examine;
use crate::examine::{Api, Ending, Observed, Subject};
use crate::host::{Host, ask_if};
use crate::system::Request;
use crate::text::distinct;
use crate::traits::Traits;
use crate::trouble::{self, Reply};
use refloat_facts::LogState;
use refloat_facts::settings::Settings;
use refloat_quorum::{Reading, Role, Serves, State};

/// The steps in which a product differs from the others, in their order.
pub trait RaftProduct: Hinting {
    type Details: Clone + Default + Send + Sync;
    /// The product's own questions that a survey or a recovery wants asked.
    type Depth: Copy + Send + Sync;

    /// Asks the API of a server.
    fn status(host: &Host<'_>, it: &mut Server<Self>) -> impl Future<Output = Status> + Send;

    /// Describes it for the examination.
    fn subject(it: &Server<Self>) -> Subject;

    fn settings(it: &Server<Self>) -> &Settings;

    /// Asks the product's own questions. The host is up, and its signs are read.
    fn ask_more(
        host: &Host<'_>,
        it: &mut Server<Self>,
        all: &[Server<Self>],
        depth: Self::Depth,
    ) -> impl Future<Output = ()> + Send;

    /// Adds what only the product can tell to the input of the examination.
    fn observe(it: &Server<Self>, all: &[Server<Self>], usual: Observed) -> Observed;

    /// Completes the reading of a server.
    fn complete(it: &mut Server<Self>, all: &[Server<Self>]);

    /// Asks the questions that depend on the readings of all servers.
    fn relate(_hosts: &[Host<'_>], _all: &mut [Server<Self>], _depth: Self::Depth) -> impl Future<Output = ()> + Send {
        std::future::ready(())
    }

    /// Compares the data that the servers hold, in a survey.
    fn compare_data(
        _hosts: &[Host<'_>],
        _all: &mut [Server<Self>],
        _params: &Self::Params,
    ) -> impl Future<Output = ()> + Send {
        std::future::ready(())
    }
}

type Server<P> = RaftServer<<P as RaftProduct>::Details>;

/// Gives each server its reading. `hosts` have the variables of the product's client.
pub async fn read<P: RaftProduct>(
    request: &Request<'_, P>,
    hosts: &[Host<'_>],
    servers: &mut RaftServers<P::Details>,
    depth: P::Depth,
) {
    let is_survey = request.way.is_none();
    let known = servers.to_vec();
    let each = hosts.iter().zip(servers.iter_mut()).map(|(host, it)| ask::<P>(host, it, &known, depth));
    join_all(each.collect::<Vec<_>>()).await;

    let known = servers.to_vec();
    servers.iter_mut().for_each(|it| assess::<P>(it, &known));
    let members: Vec<_> = servers.iter().flat_map(|it| it.log.servers.clone()).collect();
    servers.place_silent(hosts, &members);
    for it in servers.iter_mut().filter(|it| !it.is_up) {
        it.reading.address = Some(it.rpc_address.clone());
    }

    let oldest_term = servers.iter().filter(|it| it.log.index > Some(0)).filter_map(|it| it.log.term).min();
    join_all(
        hosts.iter().zip(servers.iter_mut()).map(|(host, it)| read_terms(host, it, oldest_term)).collect::<Vec<_>>(),
    )
    .await;
    P::relate(hosts, servers, depth).await;
    spread_hangs(servers);
    // one that is silent may serve others, and one that answers with an error does not
    for it in servers.iter_mut().filter(|it| it.state == State::Hung && it.profile.trouble.reply == Some(Reply::Error))
    {
        it.reading.serves = Some(Serves::Refused);
    }

    if is_survey && servers.iter().any(|it| compare::is_sick(it)) {
        let peers = hosts.iter().zip(servers.iter_mut()).filter(|(_, it)| compare::is_peer(it));
        join_all(peers.map(|(host, it)| look_closer::<P>(host, it)).collect::<Vec<_>>()).await;
    }
    let profiles = servers.iter_mut().map(|it| (&mut it.reading, it.profile.clone())).collect();
    compare::check(hosts, profiles, is_survey).await;
    let readings: Vec<_> = servers.iter().map(|it| it.reading.clone()).collect();
    let compared = ask_if(is_survey, P::compare_data(hosts, servers, &request.params));
    let (gaps, _) = tokio::join!(census::gaps(request, hosts, readings.iter().collect()), compared);
    servers.gaps = gaps;
}

async fn ask<P: RaftProduct>(host: &Host<'_>, it: &mut Server<P>, all: &[Server<P>], depth: P::Depth) {
    let peers = format!("{}/peers.json", it.raft_dir);
    let copies = it.copies_at();
    let (status, peers, noted) = tokio::join!(P::status(host, it), host.path(&peers), read::note(host, &copies));
    it.reading.noted = noted;
    it.signs = examine::signs(host, &P::subject(it), status.api).await;
    // a server may answer between two crashes
    it.status = if it.signs.api == Api::Answers { status } else { Status::default() };
    if it.status.stats.is_none() {
        it.read_disk(host).await;
    }
    it.has_peers_json = it.disk.pending.filter(|waits| *waits).or(peers.ok().map(|file| file.exists));
    it.profile.copies_at = copies;
    it.profile.log = Some(LogAt::Raft(it.log_at()));
    it.profile.trouble = it.signs.trouble(it.profile.trouble.request.take(), it.profile.trouble.reply);
    if host.is_up() {
        P::ask_more(host, it, all, depth).await;
    }
}

/// Reads the traits of a server, and what it has logged during a request that failed beside a leader.
async fn look_closer<P: RaftProduct>(host: &Host<'_>, it: &mut Server<P>) {
    let (subject, profile) = (P::subject(it), &it.profile);
    let files = [profile.cert.as_deref(), profile.ca.as_deref()];
    let has_failed = profile.trouble.request.is_some() && it.leader.is_some();
    let (traits, meanwhile) = tokio::join!(
        Traits::read(host, &subject, Some(P::settings(it)), &files),
        ask_if(has_failed, trouble::logged_since(host, &subject, it.signs.exit.as_ref()))
    );
    it.profile.traits = traits;
    it.profile.trouble.meanwhile = meanwhile.flatten();
}

/// The state of a copy, and why it is damaged or unknown. The figures of a running server count more than its files.
fn copy<D>(it: &RaftServer<D>) -> (LogState, Option<String>) {
    let unknown = |why: String| (LogState::Unknown, Some(distinct([why].iter().chain(&it.settings_error)).join("; ")));
    match it.disk.state {
        _ if let Some(stats) = &it.status.stats => (stats.state(), None),
        LogState::Unknown => unknown(it.disk.error.clone().unwrap_or_default()),
        LogState::Damaged => (LogState::Damaged, it.disk.damage.clone()),
        // snapshots without a log are not all that the server had
        LogState::Read if it.disk.store.is_none() => (LogState::Damaged, Some("its Raft log is missing".to_owned())),
        LogState::Empty if it.has_data.is_none() => {
            unknown(format!("{} has no data, and may not be its data folder", it.data_dir))
        }
        _ if it.has_peers_json == Some(true) => {
            unknown("a peers.json replaces its configuration at the next start".to_owned())
        }
        state => (state, None),
    }
}

/// Examines a server, and makes its reading. Pure.
fn assess<P: RaftProduct>(it: &mut Server<P>, all: &[Server<P>]) {
    let (copy, copy_why) = copy(it);
    let usual = Observed {
        copy,
        copy_why,
        expired: it.expired.clone(),
        interrupted: it.has_peers_json == Some(true),
        ..Observed::default()
    };
    let observed = P::observe(it, all, usual);
    it.profile.trouble.names_store = matches!(observed.ending, Ending::Damage | Ending::Storage);
    let condition = examine::examine(&P::subject(it), &it.signs, &observed);
    it.reading = Reading {
        id: it.node_id.clone().filter(|id| !id.is_empty()),
        address: Some(it.rpc_address.clone()),
        address_guessed: it.own_rpc_address.is_none(),
        leader: it.status.leader.clone().filter(|at| !at.is_empty()),
        log: read::log(condition.copy, it.status.stats.as_ref(), &it.disk),
        noted: it.noted,
        ..condition.reading(&it.name)
    };
    it.cause = condition.cause;
    it.unknowns.extend(condition.unknowns);
    P::complete(it, all);
}

/// Reads where the terms of a running server's log begin, if another copy ends in an earlier term.
async fn read_terms<D>(host: &Host<'_>, it: &mut RaftServer<D>, oldest_term: Option<u64>) {
    if !it.has_read_disk && it.role != Role::Outsider && oldest_term.is_some() && oldest_term < it.log.term {
        it.reading.log.terms = read::terms(&host.fact(it.log_at()).await.terms);
    }
}

/// Marks requests as hung where no write ends, since the disks of the leader or of too many voters hang. Reads come
/// from memory, so they do not show that.
fn spread_hangs<D>(servers: &mut [RaftServer<D>]) {
    let led = servers.iter().filter(|it| it.leader.is_some());
    let (stuck, sound): (Vec<_>, Vec<_>) = led.partition(|it| it.log_stalls || it.cause == Some(Cause::REQUESTS_HANG));
    let hung = those(servers, |it| {
        let voters = it.log.servers.iter().filter(|member| member.voter);
        let storing = voters.clone().filter(|voter| sound.iter().any(|it| it.address.as_ref() == Some(&voter.address)));
        let is_held = stuck.iter().any(|other| other.name == it.name || other.address == it.leader);
        it.serves.is_some() && !stuck.is_empty() && (is_held || storing.count() <= voters.count() / 2)
    });
    for it in servers.iter_mut().filter(|it| it.is_in(&hung)) {
        it.reading.serves = Some(Serves::Hung);
    }
}
