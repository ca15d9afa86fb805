//! `source: consul`: the servers in Consul's catalog, failed ones included. No request needs a leader.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::time::Duration;

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value as Json, json};
use tokio::runtime::Builder;

use super::error::{Result, SourceError};
use super::notice::NoticePrinter;
use refloat_action::{StepLogin, reach};
use refloat_base::percent;
use refloat_controller as controller;
use refloat_inventory::host_name;
use refloat_transport::HostReader;

/// Which Consul to ask. Token and TLS come from the variables that `consul` itself reads.
#[derive(Deserialize, Serialize)]
pub struct ConsulCatalog {
    inventory: Option<String>,
    address: Option<String>,
    datacenter: Option<String>,
    group: Option<String>,
}

/// A node of the catalog, or a member of the gossip pool.
#[derive(Deserialize)]
struct Node {
    #[serde(rename = "Node", alias = "Name")]
    name: String,
    #[serde(rename = "Address", alias = "Addr")]
    address: String,
}

impl ConsulCatalog {
    /// The address of the API, unless it is Consul's default.
    pub fn address(&self) -> Option<String> {
        self.address.clone().or_else(|| controller::var("CONSUL_HTTP_ADDR"))
    }

    /// Asks Consul. Returns refloat's format, as JSON; `last` is the previous answer.
    pub fn list(&self, last: Option<&str>, timeout: Duration, tell: NoticePrinter) -> Result<String> {
        let login = StepLogin {
            env: self.address().map(|address| ("CONSUL_HTTP_ADDR".to_owned(), address.into())).into_iter().collect(),
            // the variables may name files by relative paths
            cwd: std::path::absolute(".").ok().map(|folder| folder.display().to_string()),
            ..StepLogin::default()
        };
        let runtime = Builder::new_current_thread().enable_all().build();
        let servers = runtime?.block_on(async {
            let link = controller::local_link().await.map_err(std::io::Error::other)?;
            self.servers(&Api { look: link.look(), login, timeout }, last, tell).await
        });
        self.inventory(servers?)
    }

    async fn servers(&self, api: &Api<'_>, last: Option<&str>, tell: NoticePrinter) -> Result<Vec<Node>> {
        let datacenter =
            self.datacenter.as_ref().map(|name| format!("&dc={}", percent::encode(name))).unwrap_or_default();
        let why = match api.get(&format!("/v1/catalog/service/consul?stale{datacenter}")).await {
            Err(why) if why.to_string().contains("No cluster leader") => why,
            answer => return answer,
        };
        // A server that has seen no leader since it started refuses even stale reads. It still knows its Raft peers.
        if let Some(datacenter) = &self.datacenter
            && api.get::<Json>("/v1/agent/self").await?["Config"]["Datacenter"] != **datacenter
        {
            return Err(why);
        }
        let peers: Vec<SocketAddr> = api.get("/v1/status/peers").await?;
        if peers.is_empty() {
            return Err(why);
        }
        let members: Vec<Node> = api.get("/v1/agent/members").await.unwrap_or_default();
        tell("warning: Consul has no leader and does not serve its catalog; using its Raft peers");
        let known = last.map(nodes).unwrap_or_default().into_iter().chain(members);
        let names: BTreeMap<String, String> = known.map(|node| (node.address, node.name)).collect();
        let addresses = peers.iter().map(|peer| peer.ip().to_string());
        Ok(addresses.map(|address| Node { name: names.get(&address).unwrap_or(&address).clone(), address }).collect())
    }

    fn inventory(&self, mut servers: Vec<Node>) -> Result<String> {
        if servers.is_empty() {
            return Err(SourceError::NoServers);
        }
        servers.sort_by(|a, b| a.name.cmp(&b.name));
        let mut hosts = Map::new();
        for Node { name, address } in servers {
            let host = host_name(&name);
            let mut entry = json!({ "address": address });
            if host != name {
                entry["vars"] = json!({ "node_name": name.replace("{{", "\\{{") });
            }
            if hosts.insert(host.clone(), entry).is_some() {
                return Err(SourceError::SameName(host));
            }
        }
        let group = json!({ "hosts": hosts.keys().collect::<Vec<_>>() });
        let inventory = json!({
            "inventory": self.inventory.as_deref().unwrap_or("consul"),
            "hosts": hosts,
            "groups": { self.group.as_deref().unwrap_or("consul_servers"): group },
        });
        Ok(format!("{inventory:#}\n"))
    }
}

/// The servers of an earlier answer.
fn nodes(inventory: &str) -> Vec<Node> {
    let inventory: Json = serde_json::from_str(inventory).unwrap_or_default();
    let node = |(host, entry): (&String, &Json)| {
        let name = entry["vars"]["node_name"].as_str().unwrap_or(host).replace("\\{{", "{{");
        Some(Node { name, address: entry["address"].as_str()?.to_owned() })
    };
    inventory["hosts"].as_object().into_iter().flatten().filter_map(node).collect()
}

struct Api<'a> {
    look: &'a dyn HostReader,
    login: StepLogin,
    timeout: Duration,
}

impl Api<'_> {
    async fn get<T: DeserializeOwned>(&self, path: &str) -> Result<T> {
        let answer = reach::get("consul", path, self.look, &self.login, self.timeout)
            .await
            .map_err(|why| SourceError::ConsulUnreachable(why.to_string()))?;
        let is_filtered =
            answer.headers.iter().any(|(name, is)| name == "x-consul-results-filtered-by-acls" && is == "true");
        let reason: String = answer.body.trim().chars().take(200).collect();
        match answer.status {
            200 if is_filtered => Err(SourceError::HiddenServers),
            200 => {
                serde_json::from_str(&answer.body).map_err(|error| SourceError::ConsulAnswer(path.to_owned(), error))
            }
            403 => Err(SourceError::ConsulForbidden(reason)),
            status => Err(SourceError::ConsulStatus(status, reason)),
        }
    }
}
