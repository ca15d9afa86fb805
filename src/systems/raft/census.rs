//! Counts the machines of a cluster: reads the hints of its servers, and finds those that were not asked.

use serde::Deserialize;

use super::hints::{GossipStanding, HintKind, MemberHints, joins};
use crate::address::ip;
use crate::host::{InspectedHost, ReadOnlyScript, ScriptOutput, ask_if};
use crate::members::KnownMember;
use crate::raft::refusals::IncompleteInventory;
use crate::settings::{DeclaredSettings, SettingSources};
use crate::system::{InspectionContext, InspectionRequest, System};
use refloat_base::address::HostPort;
use refloat_base::task::join_all;
use refloat_facts::settings::FoundSettings;
use refloat_quorum::{self as quorum, HostSet, ProcessState, ServerReading, ServerRole};

/// Prints lines of a name and one of its addresses. DNS may be part of the outage.
const LOOKUP: ReadOnlyScript = ReadOnlyScript {
    name: "lookup.sh",
    text: r#"for name; do timeout 1 getent ahosts "$name" | awk -v name="$name" '!seen[$1]++ { print name, $1 }' & done; wait"#,
};

/// The hints of a product.
pub trait HintSources: System {
    /// The name of its join list, for people.
    const JOIN_LIST: &'static str;

    /// The places of its settings, with the list `joins` and maybe the key `size`.
    fn sources(vars: &Self::Vars) -> SettingSources;

    /// The var `PRODUCT_expected_servers`.
    fn given(vars: &Self::Vars) -> Option<usize>;

    /// Asks a running server for the members of its gossip.
    fn gossip(_client: &InspectedHost<'_>) -> impl Future<Output = Vec<(KnownMember, GossipStanding)>> + Send {
        std::future::ready(Vec::new())
    }
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Values {
    joins: Vec<String>,
    size: String,
}

impl DeclaredSettings for Values {}

/// Reads the hints in the settings. They are asked apart from the others, since a start script often works a join list out.
pub(super) async fn read<S: HintSources>(host: &InspectedHost<'_>, vars: &S::Vars) -> (FoundSettings, MemberHints) {
    let (found, values) = host.settings::<Values>(&S::sources(vars)).await;
    let mut own: Vec<String> = found.addresses.iter().map(|address| address.ip.clone()).collect();
    own.push(found.hostname.clone().unwrap_or(host.name.into()));
    let size = values.size.parse().unwrap_or(0);
    let joins = joins(&values.joins);
    (found, MemberHints { given: S::given(vars), size, joins, own, ..MemberHints::default() })
}

/// Looks host names up, so that no machine counts twice.
pub(super) async fn resolve(host: &InspectedHost<'_>, hints: &mut MemberHints, known: &[KnownMember]) {
    let names = hints.joins.iter().chain(known).map(|member| HostPort::parse(&member.address).host);
    let names: indexmap::IndexSet<&str> = names.filter(|name| ip(name).is_none() && !name.is_empty()).collect();
    let names: Vec<&str> = names.into_iter().collect();
    let text = ask_if(!names.is_empty(), host.script(LOOKUP, &names))
        .await
        .and_then(|answer| answer.and_then(ScriptOutput::text).ok());
    for (name, ip) in text.iter().flat_map(|text| text.lines()).filter_map(|line| line.split_once(' ')) {
        hints.resolved.entry(name.into()).or_default().push(ip.into());
    }
}

/// The evidence that there should be more servers.
#[derive(Clone, Debug)]
pub struct ServerShortfall {
    pub system: &'static str,
    pub join_list: &'static str,
    /// The server with that hint.
    pub host: String,
    pub source: HintKind,
    pub expected: usize,
    pub count: usize,
    pub suspects: HostSet,
}

/// The servers that an inspection has not seen.
#[derive(Clone, Debug, Default)]
pub struct UnseenServers {
    pub missing: Option<ServerShortfall>,
    /// The voters that the inventory has, and `servers` lacks.
    pub left_out: HostSet,
    /// Whether no advice can be given without those.
    pub halts: bool,
    /// Whether a server's join list or gossip has a server that follows another leader. They are meant to be one cluster.
    pub links_leaders: bool,
}

impl UnseenServers {
    /// The reason against a new quorum without the servers that were left out.
    pub fn refusal(&self) -> Option<IncompleteInventory> {
        (!self.left_out.is_empty()).then(|| IncompleteInventory::LeftOut { voters: self.left_out.clone() })
    }
}

fn own<'a>(readings: &'a [&'a ServerReading]) -> impl Iterator<Item = &'a ServerReading> + Clone {
    readings.iter().copied().filter(|reading| reading.role != ServerRole::Outsider)
}

/// Reads the servers' hints: why there should be more servers than the hosts and Raft have, and who belongs together.
async fn by_hints<S: HintSources>(
    request: &InspectionRequest<'_, S>,
    clients: &[InspectedHost<'_>],
    readings: &[&ServerReading],
) -> UnseenServers {
    let of_host = |reading: &ServerReading| KnownMember {
        id: reading.id.clone(),
        name: Some(reading.name.clone()),
        address: reading.address.clone().unwrap_or_default(),
    };
    let of_raft = |member: &quorum::RaftMember| KnownMember {
        id: Some(member.id.clone()),
        name: None,
        address: member.address.clone(),
    };
    let known = &own(readings)
        .map(of_host)
        .chain(own(readings).flat_map(|reading| &reading.log.servers).map(of_raft))
        .collect::<Vec<_>>();
    let count = own(readings).map(|reading| reading.log.servers.len()).fold(own(readings).count(), usize::max);
    let mut asked = Vec::new();
    let mut teller = None;
    for (((host, vars), client), reading) in request.hosts.iter().zip(clients).zip(readings) {
        if reading.role == ServerRole::Outsider || !host.is_up() {
            continue;
        }
        // one server tells the gossip, which may have thousands of clients
        teller = teller
            .or((reading.state == ProcessState::Running && reading.leader.is_some()).then_some((client, reading)));
        asked.push(async move {
            let (_, mut hints) = read::<S>(host, vars).await;
            hints.own.extend(reading.address.clone());
            ask_if(hints.expected(known, count).0 > count, resolve(host, &mut hints, known)).await;
            (*reading, hints)
        });
    }
    let (all, gossip) = tokio::join!(join_all(asked), async { Some(S::gossip(teller?.0).await) });
    let gossip = MemberHints { gossip: gossip.unwrap_or_default(), ..MemberHints::default() };
    let has_other_side = |reading: &ServerReading, hints: &MemberHints| {
        let is_apart = |other: &&ServerReading| {
            reading.leader.is_some() && other.leader.is_some() && other.leader != reading.leader
        };
        own(readings).filter(is_apart).any(|other| hints.has(&of_host(other)))
    };
    let links_leaders = all.iter().any(|(reading, hints)| has_other_side(reading, hints))
        || teller.is_some_and(|(_, reading)| has_other_side(reading, &gossip));
    let all = all.into_iter().map(|(reading, hints)| (reading, MemberHints { gossip: gossip.gossip.clone(), ..hints }));
    let most = all.rev().max_by_key(|(_, hints)| hints.expected(known, count));
    let missing = most.and_then(|(reading, hints)| shortfall::<S>(&reading.name, &hints, known, count));
    UnseenServers { missing, links_leaders, ..UnseenServers::default() }
}

fn shortfall<S: HintSources>(
    host: &str,
    hints: &MemberHints,
    known: &[KnownMember],
    count: usize,
) -> Option<ServerShortfall> {
    let (expected, source) = hints.expected(known, count);
    let suspects =
        hints.suspects(known, usize::MAX).into_iter().map(|suspect| suspect.name.unwrap_or(suspect.address)).collect();
    (expected > count).then(|| ServerShortfall {
        system: S::NAME,
        join_list: S::JOIN_LIST,
        host: host.to_owned(),
        source,
        expected,
        count,
        suspects,
    })
}

/// The hosts of the inventory that vote in Raft, and are not among the servers.
fn left_out(context: &InspectionContext, readings: &[&ServerReading]) -> HostSet {
    let is_here = |member: &quorum::RaftMember| {
        readings
            .iter()
            .any(|reading| reading.id.as_ref() == Some(&member.id) || reading.address.as_ref() == Some(&member.address))
    };
    let newest = own(readings)
        .filter(|reading| !reading.log.servers.is_empty())
        .max_by_key(|reading| (reading.log.term, reading.log.index));
    let away = newest.iter().flat_map(|reading| &reading.log.servers).filter(|member| member.voter && !is_here(member));
    let is_away =
        |name: &String| away.clone().any(|member| member.id == *name || HostPort::parse(&member.address).host == name);
    context.others.iter().filter(|(_, names)| names.iter().any(is_away)).map(|(host, _)| host.clone()).collect()
}

/// Finds the servers that an inspection has not seen. Only a survey asks the hosts for that.
pub async fn gaps<S: HintSources>(
    request: &InspectionRequest<'_, S>,
    clients: &[InspectedHost<'_>],
    readings: Vec<&ServerReading>,
) -> UnseenServers {
    let is_survey = request.way.is_none();
    let left_out = left_out(&request.context, &readings);
    let halts = is_survey && !left_out.is_empty() && own(&readings).all(|reading| reading.leader.is_none());
    let hinted = ask_if(is_survey, by_hints(request, clients, &readings)).await.unwrap_or_default();
    UnseenServers { left_out, halts, ..hinted }
}
