//! Finds the servers of each system among hosts that are in none of its groups, by the runbooks `AREA/members`.

use std::sync::Arc;

use futures_util::future::join_all;
use serde::Deserialize;

use super::clusters::{Cluster, Member, Server, clusters};
use super::diagnosis::{Diagnoser, failure, read, read_early};
use crate::exec::{self, Cancel};
use crate::inventory::{self, Host, HostName};
use crate::plan;
use crate::project::Survey;
use crate::transport::Transport;
use crate::transport::destination::destination;
use crate::transport::hasty::Hasty;

/// The most hosts that are searched.
const MOST: usize = 200;

/// The servers of one system.
pub struct System {
    /// The position of its survey.
    pub survey: usize,
    /// The hosts of the inventory that are its members.
    pub hosts: Vec<String>,
    /// Its other members, each as ssh would know it.
    pub missing: Vec<String>,
    /// Whether a server has told all members.
    pub is_complete: bool,
    /// Why the members may be incomplete all the same.
    pub caveat: Option<String>,
}

/// The systems that were found, and why others may be missing.
pub struct Found {
    pub systems: Vec<System>,
    pub failures: Vec<String>,
}

#[derive(Debug, thiserror::Error)]
pub enum SearchError {
    #[error(
        "refloat searches at most {MOST} hosts for servers, and this inventory has {0}\n\
         Name the servers, such as: refloat diagnose consul -i INVENTORY -p servers=GROUP"
    )]
    TooMany(usize),
    #[error("these hosts have {} clusters of {area}; diagnose one of them:{}", .params.len(), lines(.area, .params))]
    Several { area: String, params: Vec<String> },
}

fn lines(area: &str, params: &[String]) -> String {
    params.iter().flat_map(|param| ["\n  refloat diagnose ", area, " -i INVENTORY -p ", param]).collect()
}

/// The outputs of a runbook `AREA/members`.
#[derive(Default, Deserialize)]
struct Outputs {
    servers: Vec<Server>,
    caveat: Option<String>,
}

impl Diagnoser<'_> {
    /// Searches the hosts for the systems of these surveys. Without `waits`, a slow host counts only if the others name it.
    pub async fn search(
        &mut self,
        surveys: &[Survey],
        transport: Arc<dyn Transport>,
        waits: bool,
        cancel: &Cancel,
    ) -> Result<Found, SearchError> {
        let (mut plans, mut searched) = (Vec::new(), Vec::new());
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
            read(&plans, &(Arc::new(Hasty::new(transport)) as Arc<dyn Transport>), cancel).await
        };
        let mut found = Found { systems: Vec::new(), failures: Vec::new() };
        for (survey, (surveyed, (param, among))) in read.iter().zip(searched).enumerate() {
            let outputs = serde_json::from_value::<Outputs>(surveyed.outputs.to_json());
            let unusable =
                || Some(format!("cannot use the members of {}: {}", surveys[survey].name, outputs.as_ref().err()?));
            found.failures.extend(failure(surveyed).or_else(unusable).filter(|why| !found.failures.contains(why)));
            let Outputs { servers, caveat } = outputs.unwrap_or_default();
            let mut all = clusters(&servers);
            if all.len() > 1 {
                let area = surveys[survey].name.trim_end_matches("/survey").to_owned();
                let params = all.iter().map(|one| format!("{param}={}", one.hosts.join(","))).collect();
                return Err(SearchError::Several { area, params });
            }
            if let Some(cluster) = all.pop() {
                found.systems.push(System { caveat, ..self.place(survey, cluster, &among).await });
            }
        }
        Ok(found)
    }

    /// Looks for the missing members among the hosts on which no server was found, such as silent ones.
    async fn place(&self, survey: usize, cluster: Cluster, among: &[HostName]) -> System {
        let Cluster { mut hosts, mut missing, is_complete, uses_host_names } = cluster;
        let others = among.iter().filter(|name| !hosts.contains(&name.to_string()) && !missing.is_empty());
        let others: Vec<&Host> = others.filter_map(|name| self.inventory.host(name)).collect();
        let known = join_all(others.iter().map(|host| async {
            let mut known = destination(&exec::address(&host.name, Some(host))).await;
            known.extend([host.name.to_string(), host.address.clone()]);
            known
        }));
        for (host, known) in others.iter().zip(known.await) {
            let is_there =
                |member: &Member| known.contains(&member.address) || member.name.as_deref() == Some(&host.name);
            if missing.iter().any(is_there) {
                missing.retain(|member| !is_there(member));
                hosts.push(host.name.to_string());
            }
        }
        let like = self.inventory.host(&hosts[0]);
        let missing = join_all(missing.iter().map(|member| ssh_name(member, like, uses_host_names))).await;
        System { survey, hosts, missing, is_complete, caveat: None }
    }
}

/// The name of a member if ssh knows it by that, since keys and settings go by names. Otherwise its address.
async fn ssh_name(member: &Member, like: Option<&Host>, uses_host_names: bool) -> String {
    let Some(name) = member.name.as_ref().filter(|name| inventory::is_name(name)) else {
        return member.address.clone();
    };
    let mut host = exec::address(&HostName::new(name.as_str()), like);
    host.address.clone_from(name);
    let is_known = uses_host_names || destination(&host).await.contains(&member.address);
    if is_known { name.clone() } else { member.address.clone() }
}
