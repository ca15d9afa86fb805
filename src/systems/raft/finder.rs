//! The way `members`: finds the servers of a product among any hosts, and the machines that each of them knows.

use std::marker::PhantomData;

use serde::Serialize;
use serde_json::json;

use super::census::{self, HintSources};
use super::hints::{GossipStanding, MemberHints};
use crate::address::{ip, place};
use crate::host::{InspectedHost, ReadOnlyScript, ScriptOutput, ask_if};
use crate::members::{KnownMember, MembersEntry, RunningService, machine};
use crate::refusal::ListedReason;
use crate::system::{AnySystem, Inspection, InspectionInput, InspectionOutput, InspectionRequest, System, SystemNames};
use crate::text::distinct;
use refloat_base::BoxFuture;
use refloat_base::address::HostPort;
use refloat_base::task::join_all;
use refloat_facts::launch::Launch;
use refloat_facts::raft::RaftLog;

/// The most clients that are asked for their servers.
const ASKED_CLIENTS: usize = 3;
const WAY: &str = "members";
const NAMES: ReadOnlyScript = ReadOnlyScript { name: "names.sh", text: include_str!("names.sh") };

/// The account of one server.
#[derive(Default)]
pub struct ServerAccount {
    pub id: Option<String>,
    /// Its address for Raft.
    pub address: String,
    /// Its Raft configuration.
    pub members: Vec<KnownMember>,
    pub gossip: Vec<(KnownMember, GossipStanding)>,
    /// The path of Serf's snapshot, and the ending of the names of this cluster in it.
    pub snapshot: Option<(String, String)>,
    /// Its data folder, if it has one on the host.
    pub data: Option<String>,
    /// See [`MembersEntry::uses`].
    pub uses: Vec<String>,
}

pub trait MemberFinder: HintSources {
    /// Reads a host that has the program. `None` if that is only a client.
    fn tell(
        host: &(InspectedHost<'_>, Self::Vars),
        params: &Self::Params,
    ) -> impl Future<Output = Option<ServerAccount>> + Send;

    /// The servers that a client knows, beside those of its join list.
    fn servers_of(
        _client: &(InspectedHost<'_>, Self::Vars),
        _params: &Self::Params,
    ) -> impl Future<Output = Vec<KnownMember>> + Send {
        std::future::ready(Vec::new())
    }
}

pub fn configuration(log: &RaftLog) -> Vec<KnownMember> {
    log.servers
        .iter()
        .flatten()
        .map(|peer| KnownMember { id: Some(peer.id.clone()), name: None, address: peer.address.clone() })
        .collect()
}

/// Takes the names that Serf has saved, which need neither a running server nor a token.
async fn read_names(
    host: &InspectedHost<'_>,
    (file, ending): &(String, String),
    members: &mut [KnownMember],
    hints: &mut MemberHints,
) {
    let listed = hints.joins.iter().map(|member| place(&member.address, "0"));
    let places = members.iter().map(|member| member.address.clone()).chain(listed).collect::<Vec<_>>().join(" ");
    let table = host.script(NAMES, &[file, &places]).await.and_then(ScriptOutput::text).unwrap_or_default();
    for (at, name) in table.lines().skip(1).filter_map(|line| line.split_once(' ')) {
        // the members of its Raft are of its region, whatever its settings say now
        let short = if ending.is_empty() { name } else { name.rsplit_once('.').map_or(name, |(short, _)| short) };
        for member in members
            .iter_mut()
            .chain(&mut hints.joins)
            .filter(|member| HostPort::parse(&member.address).host == HostPort::parse(at).host)
        {
            member.name = Some(name.strip_suffix(ending).unwrap_or(short).to_owned());
        }
        let foreign = KnownMember { address: at.into(), ..KnownMember::default() };
        hints.gossip.extend((!name.ends_with(ending)).then_some((foreign, GossipStanding::Foreign)));
    }
}

async fn entry<S: MemberFinder>(
    own: &(InspectedHost<'_>, S::Vars),
    params: &S::Params,
    launch: Launch,
    mut hints: MemberHints,
) -> Option<MembersEntry> {
    let host = &own.0;
    let (told, machine) = tokio::join!(S::tell(own, params), machine(host));
    let ServerAccount { id, address, mut members, gossip, snapshot, data, uses } = told?;
    let name = if launch.pid.is_some() && launch.is_service() && launch.container.is_none() {
        launch.service.clone()
    } else {
        None
    };
    let service = name.map(|name| RunningService { name, program: launch.program, data });
    hints.own = distinct([address].iter().chain(&hints.own));
    hints.gossip = gossip;
    let count = members.len().max(1);
    let partial = members.is_empty();
    ask_if(partial || hints.expected(&members, count).0 > count, census::resolve(host, &mut hints, &members)).await;
    // a name may mean something only on the servers
    let by_ip = |member: &KnownMember| match hints.places(member)[..] {
        [name, at] if ip(name).is_none() => {
            KnownMember { id: None, name: member.name.clone().or(Some(name.into())), address: at.into() }
        }
        _ => member.clone(),
    };
    hints.joins = hints.joins.iter().map(by_ip).collect();
    if let Some(snapshot) = &snapshot {
        read_names(host, snapshot, &mut members, &mut hints).await;
    }
    // Serf writes its snapshot late
    for member in members.iter_mut().filter(|member| member.name.is_none()) {
        let there = hints.gossip.iter().filter(|(known, _)| known.address == HostPort::parse(&member.address).host);
        member.name = there.max_by_key(|(known, _)| known.id == member.id).and_then(|(known, _)| known.name.clone());
    }
    let (expected, _) = hints.expected(&members, count);
    let suspects = hints.suspects(&members, if partial { usize::MAX } else { expected.saturating_sub(count) });
    Some(MembersEntry {
        host: host.name.into(),
        id,
        machine,
        addresses: hints.own,
        members,
        hints: suspects,
        expected,
        partial,
        uses,
        service,
    })
}

#[derive(Default, Serialize)]
struct Found {
    servers: Vec<MembersEntry>,
    /// The hosts that are shown to have no server.
    without: Vec<String>,
    /// Those of them that have a client.
    clients: Vec<Client>,
}

#[derive(Serialize)]
struct Client {
    host: String,
    /// The servers that it knows. Only the first few clients are asked, and only if no server was found.
    servers: Vec<KnownMember>,
}

struct Search<S>(PhantomData<S>);

impl<S: MemberFinder> System for Search<S> {
    const NAME: &'static str = S::NAME;
    const VARIABLES: &'static [&'static str] = S::VARIABLES;
    const WAYS: &'static [(&'static str, ())] = &[(WAY, ())];

    type Way = ();
    type Params = S::Params;
    type Vars = S::Vars;
    type Earlier = serde::de::IgnoredAny;
    type Read = Found;
    type Server = S::Server;
    type Cluster = Found;
    type Targets = S::Targets;

    async fn read(InspectionRequest { hosts, params, .. }: &InspectionRequest<'_, Self>) -> Found {
        let mut asked = Vec::new();
        let mut found = Found::default();
        for own in hosts {
            asked.push(async move {
                // with a named user, a host that refuses sudo does not fail the search of all others
                let (settings, hints) = census::read::<S>(&own.0.as_user("root"), &own.1).await;
                let joins = hints.joins.clone();
                Some((
                    own,
                    ask_if(settings.launch.found?, entry::<S>(own, params, settings.launch, hints)).await,
                    joins,
                ))
            });
        }
        let mut clients = Vec::new();
        for (own, entry, joins) in join_all(asked).await.into_iter().flatten() {
            if let Some(Some(entry)) = entry {
                found.servers.push(entry);
                continue;
            }
            found.without.push(own.0.name.to_owned());
            clients.extend(entry.map(|_| (own, joins)));
        }
        for (n, (own, joins)) in clients.into_iter().enumerate() {
            let known = ask_if(found.servers.is_empty() && n < ASKED_CLIENTS, S::servers_of(own, params)).await;
            let servers = known.map(|known| if known.is_empty() { joins } else { known }).unwrap_or_default();
            found.clients.push(Client { host: own.0.name.to_owned(), servers });
        }
        // if nothing was found, such a refusal is the reason, and fails the step
        for (host, _) in hosts {
            ask_if(found.servers.is_empty() && !found.without.iter().any(|name| name == host.name), machine(host))
                .await;
        }
        found
    }

    fn judge(request: &InspectionRequest<'_, Self>, cluster: Found) -> Inspection<Self> {
        let servers = request.hosts.iter().map(|_| S::Server::default()).collect();
        Inspection { servers, cluster, ..Inspection::default() }
    }

    fn reasons((): ()) -> Vec<ListedReason> {
        Vec::new()
    }

    fn examples() -> (Vec<S::Server>, Vec<Found>) {
        Default::default()
    }
}

/// A product with the way `members`, and its outputs `servers`, `without` and `clients`.
pub struct WithMembers<S>(pub S);

impl<S: MemberFinder> AnySystem for WithMembers<S> {
    fn name(&self) -> &'static str {
        S::NAME
    }

    fn names(&self) -> SystemNames {
        let mut names = self.0.names();
        names.ways.push(WAY);
        names.cluster.learn(&json!(Found::default()));
        names
    }

    fn chooses_cluster(&self, variable: &str) -> bool {
        self.0.chooses_cluster(variable)
    }

    fn reasons(&self, way: &str) -> Vec<ListedReason> {
        AnySystem::reasons(&self.0, way)
    }

    fn inspect<'a>(&self, input: InspectionInput<'a>) -> BoxFuture<'a, Result<InspectionOutput, serde_json::Error>> {
        if input.way == Some(WAY) { Search::<S>(PhantomData).inspect(input) } else { self.0.inspect(input) }
    }
}
