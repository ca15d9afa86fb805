//! Finds the servers of each system among hosts that are in none of its groups, by the runbooks `AREA/members`.

use std::collections::BTreeSet;
use std::net::IpAddr;
use std::sync::Arc;

use serde::Deserialize;

use super::aliases::Aliases;
use super::clusters::{FoundCluster, FoundMember, FoundServer, FoundService, clusters, merge_twins, remove_used};
use super::diagnosis::{Diagnoser, failure, read, read_early};
use refloat_base::task::join_all;
use refloat_exec::{self as exec, CancelSignal};
use refloat_inventory::{self as inventory, Host, HostName};
use refloat_plan as plan;
use refloat_project::Survey;
use refloat_transport::Transport;
use refloat_transport::destination::SshDestination;
use refloat_transport::hasty::HastyTransport;

/// The most hosts that are searched.
const MOST: usize = 200;

/// The servers of one system.
pub struct FoundSystem {
    /// The position of its survey.
    pub survey: usize,
    /// The hosts of the inventory that are its members.
    pub hosts: Vec<String>,
    /// The hosts with its clients, if the search began there.
    pub clients: Vec<String>,
    /// Its other members, each as ssh would know it.
    pub missing: Vec<String>,
    /// Whether only a hint names some of those.
    pub is_hinted: bool,
    /// The number of servers that there should be.
    pub expected: usize,
    /// Each host with a name, address or ID by which the cluster knows it.
    pub known_as: Vec<(String, String)>,
    /// The hosts on which it runs, each with its service.
    pub services: Vec<(String, FoundService)>,
    /// Whether a server has told all members.
    pub is_complete: bool,
    /// Why the members may be incomplete all the same.
    pub caveat: Option<String>,
}

impl FoundSystem {
    /// Whether it may have members that nobody has named.
    pub fn is_short(&self) -> bool {
        !self.is_complete || self.hosts.len() + self.missing.len() < self.expected
    }
}

/// The systems that were found, and why others may be missing.
#[derive(Default)]
pub struct SearchResult {
    pub systems: Vec<FoundSystem>,
    pub failures: Vec<String>,
    /// The hosts that are another name of an earlier one.
    pub twins: Vec<String>,
    /// The hosts that gave no answer, and may have a server.
    pub silent: BTreeSet<String>,
}

#[derive(Debug, thiserror::Error)]
#[error("{}", self.words("diagnose"))]
pub enum SearchError {
    TooMany(usize),
    Several { area: String, params: Vec<String> },
}

impl SearchError {
    /// The error, with the way on by this verb.
    pub(super) fn words(&self, verb: &str) -> String {
        match self {
            Self::TooMany(hosts) => format!(
                "refloat searches at most {MOST} hosts for servers, and this inventory has {hosts}\n\
                 Name the servers, such as: refloat {verb} consul -i INVENTORY -p servers=GROUP"
            ),
            Self::Several { area, params } => {
                let commands = params.iter().map(|param| format!("  refloat {verb} {area} -i INVENTORY -p {param}"));
                let first = format!("these hosts have {} clusters of {area}; {verb} one of them:", params.len());
                [first].into_iter().chain(commands).collect::<Vec<_>>().join("\n")
            }
        }
    }
}

/// The outputs of a runbook `AREA/members`.
#[derive(Default, Deserialize)]
struct Outputs {
    servers: Vec<FoundServer>,
    /// The hosts that were asked, and have no server.
    #[serde(default)]
    without: Vec<String>,
    #[serde(default)]
    clients: Vec<Client>,
    caveat: Option<String>,
}

/// A host with a client, and the servers that it knows.
#[derive(Deserialize)]
struct Client {
    host: String,
    servers: Vec<FoundMember>,
}

/// The hosts that a person has named for a search.
#[derive(Clone, Copy)]
pub enum SearchStart<'a> {
    /// All hosts of an inventory. The search logs in nowhere else.
    Inventory,
    /// All but these, which the search has added. If none of them has a server, their clients lead on.
    List { added: &'a [String] },
}

/// A member that is on no host with a server.
struct Absent {
    survey: usize,
    member: FoundMember,
    is_hint: bool,
    /// Its name for ssh, and the addresses to which that leads.
    ssh_name: String,
    destination: Vec<String>,
    /// Why it may have an alias that was not found.
    doubt: Option<String>,
}

impl Absent {
    /// Takes its name in the cluster if ssh knows it by that, since keys and settings go by names. Otherwise an alias
    /// for its address, or that address.
    async fn of(
        survey: usize,
        member: &FoundMember,
        cluster: &FoundCluster,
        like: Option<&Host>,
        aliases: &Aliases,
    ) -> Self {
        let leads_to = async |name: &String| {
            let mut host = exec::address(&HostName::new(name.as_str()), like);
            host.address.clone_from(name);
            if inventory::is_name(name) { SshDestination::of(&host).await.names().await } else { Vec::new() }
        };
        let mut ssh_name = member.name.as_ref().filter(|name| inventory::is_name(name)).unwrap_or(&member.address);
        let mut destination = leads_to(ssh_name).await;
        if *ssh_name != member.address && !cluster.uses_host_names && !destination.contains(&member.address) {
            (ssh_name, destination) = (&member.address, leads_to(&member.address).await);
        }
        if let Some((alias, names)) = aliases.of(member)
            && *ssh_name == member.address
        {
            ssh_name = alias;
            destination.extend_from_slice(names);
        }
        let unknown =
            if *ssh_name == member.address && aliases.of(member).is_none() { aliases.unknown.as_ref() } else { None };
        let doubt = unknown.map(|why| format!("cannot tell whether ssh has an alias for {ssh_name}: {why}"));
        let is_hint = !cluster.missing.contains(member);
        Self { survey, member: member.clone(), is_hint, ssh_name: ssh_name.clone(), destination, doubt }
    }

    /// The one name of its machine, which another system may know by name where this one has an address.
    fn machine<'a>(&'a self, all: &'a [Self]) -> &'a String {
        let covers = |one: &Self, Self { member: FoundMember { address, .. }, .. }: &Self| {
            [&one.member.address, &one.ssh_name].contains(&address) || one.destination.contains(address)
        };
        let same = all.iter().filter(|other| covers(self, other) || covers(other, self));
        &same.min_by_key(|absent| absent.ssh_name.parse::<IpAddr>().is_ok()).unwrap_or(self).ssh_name
    }
}

impl Diagnoser<'_> {
    /// Searches the hosts for the systems of these surveys. Without `waits`, a slow host counts only if the others name it.
    /// A cluster on none but the added hosts is meant only if a client has led to it.
    pub async fn search(
        &mut self,
        surveys: &[Survey],
        transport: Arc<dyn Transport>,
        waits: bool,
        start: SearchStart<'_>,
        cancel: &CancelSignal,
    ) -> Result<SearchResult, SearchError> {
        let mut plans = Vec::new();
        let mut searched = Vec::new();
        for survey in surveys {
            let (_, param) = survey.servers().unwrap_or_default();
            let among = self.scope.params.iter().find(|(name, _)| name == param).map_or("all", |(_, hosts)| hosts);
            let hosts = plan::named_hosts(among, &self.inventory).unwrap_or_default();
            if hosts.len() > MOST {
                return Err(SearchError::TooMany(hosts.len()));
            }
            let params: Vec<_> =
                self.scope.params.iter().cloned().chain([("hosts".to_owned(), among.to_owned())]).collect();
            plans.push(self.plan(&survey.finder().unwrap_or_default(), &params));
            searched.push((param, hosts));
        }
        let read = if waits {
            read_early(&plans, &transport, cancel).await
        } else {
            read(&plans, &(Arc::new(HastyTransport::new(Arc::clone(&transport))) as Arc<dyn Transport>), cancel).await
        };
        let mut found = SearchResult::default();
        let mut chosen = Vec::new();
        let mut absent = Vec::new();
        let added = if let SearchStart::List { added } = start { added } else { &[] };
        let all: Vec<_> =
            read.iter().map(|surveyed| serde_json::from_value::<Outputs>(surveyed.outputs.to_json())).collect();
        let is_from_clients = matches!(start, SearchStart::List { .. })
            && all.iter().flatten().flat_map(|outputs| &outputs.servers).all(|server| added.contains(&server.host));
        for (survey, ((surveyed, outputs), (param, among))) in read.iter().zip(all).zip(searched).enumerate() {
            let unusable =
                || Some(format!("cannot use the members of {}: {}", surveys[survey].name, outputs.as_ref().err()?));
            found.failures.extend(failure(surveyed).or_else(unusable).filter(|why| !found.failures.contains(why)));
            let Outputs { mut servers, mut without, mut clients, caveat } = outputs.unwrap_or_default();
            clients.retain(|client| is_from_clients && !added.contains(&client.host));
            let has_answered =
                |name: &String| without.contains(name) || servers.iter().any(|server| server.host == *name);
            found.silent.extend(among.iter().map(ToString::to_string).filter(|name| !has_answered(name)));
            found.twins.extend(merge_twins(&mut servers));
            without.extend(remove_used(&mut servers));
            let mut all = clusters(&servers);
            all.retain(|one| !clients.is_empty() || !one.hosts.iter().all(|host| added.contains(host)));
            if all.len() > 1 {
                let area = surveys[survey].name.trim_end_matches("/survey").to_owned();
                let params = all.iter().map(|one| format!("{param}={}", one.hosts.join(","))).collect();
                return Err(SearchError::Several { area, params });
            }
            let named: Vec<FoundMember> = clients.iter().flat_map(|client| client.servers.clone()).collect();
            let clients: Vec<String> = clients.into_iter().map(|client| client.host).collect();
            if let Some(cluster) = all.pop().or_else(|| FoundCluster::named_by_clients(&named)) {
                let like = cluster.hosts.iter().chain(&clients).next();
                absent.extend(self.absent(survey, &cluster, like, &*transport).await);
                let FoundCluster { hosts, expected, known_as, is_complete, .. } = cluster;
                let missing = Vec::new();
                let is_hinted = false;
                let own = servers.iter().filter(|server| hosts.contains(&server.host));
                let services = own.filter_map(|server| Some((server.host.clone(), server.service.clone()?))).collect();
                chosen.push((
                    FoundSystem {
                        survey,
                        hosts,
                        clients,
                        missing,
                        is_hinted,
                        expected,
                        known_as,
                        services,
                        is_complete,
                        caveat,
                    },
                    among,
                    without,
                ));
            }
        }
        found.failures.extend(absent.iter().find_map(|absent| absent.doubt.clone()));
        for (mut system, mut among, without) in chosen {
            among.retain(|name| !system.hosts.iter().chain(&found.twins).any(|host| *name == **host));
            self.place(&mut system, &absent, &among, &without).await;
            found.systems.push(system);
        }
        Ok(found)
    }

    /// The members of a cluster on none of its hosts, as ssh would know them beside the host `like`.
    async fn absent(
        &self,
        survey: usize,
        cluster: &FoundCluster,
        like: Option<&String>,
        transport: &dyn Transport,
    ) -> Vec<Absent> {
        let members: Vec<&FoundMember> = cluster.missing.iter().chain(&cluster.hinted).collect();
        let like = like.and_then(|name| self.inventory.host(name));
        let mut aliases = Aliases::default();
        if !members.is_empty()
            && let Some(host) = like.map(|host| exec::address(&host.name, Some(host)))
        {
            let link = transport.connect(&host).await.ok();
            aliases = Aliases::near(&host, link.as_ref().map(|link| link.look())).await;
        }
        join_all(members.into_iter().map(|member| Absent::of(survey, member, cluster, like, &aliases))).await
    }

    /// Looks for the absent members among the hosts on which no server was found, such as silent ones.
    async fn place(&self, system: &mut FoundSystem, absent: &[Absent], among: &[HostName], without: &[String]) {
        let own: Vec<&Absent> = absent.iter().filter(|absent| absent.survey == system.survey).collect();
        let others: Vec<_> = if own.is_empty() {
            Vec::new()
        } else {
            among.iter().filter_map(|name| self.inventory.host(name)).collect()
        };
        let others = join_all(others.into_iter().map(|host| async {
            let found = SshDestination::of(&exec::address(&host.name, Some(host))).await.names().await;
            (host.name.to_string(), [host.names(), found].concat())
        }))
        .await;
        for lacking in own {
            let machine = lacking.machine(absent);
            let names = lacking.member.names();
            let by_name = others.iter().find(|(host, _)| host == machine);
            match by_name.or_else(|| others.iter().find(|(_, known)| names.iter().any(|name| known.contains(name)))) {
                // a join list may also name a load balancer or a client
                Some((host, _)) if lacking.is_hint && without.contains(host) => {}
                Some((host, _)) => {
                    system.known_as.extend(names.into_iter().map(|name| (host.clone(), name)));
                    system.hosts.extend((!system.hosts.contains(host)).then(|| host.clone()));
                }
                None if system.missing.contains(machine) || system.hosts.contains(machine) => {}
                None => {
                    system.is_hinted |= lacking.is_hint;
                    system.missing.push(machine.clone());
                }
            }
        }
    }
}
