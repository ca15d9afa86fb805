//! `source: kubernetes`: pods as hosts, listed and entered with kubectl.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value as Json, json};

use super::error::{Result, SourceError};
use super::notice::NoticePrinter;
use refloat_base::process;
use refloat_controller::{self as controller, program};
use refloat_inventory::MAX_NAMES;
use refloat_report::escape;
use refloat_text::yaml;
use refloat_transport::{ContainerState, PodStatus, is_node_down};

/// Which pods, and how to enter them.
#[derive(Deserialize, Serialize)]
pub struct PodQuery {
    inventory: Option<String>,
    pub(super) context: Option<String>,
    pub(super) namespace: Option<String>,
    selector: String,
    /// The label that tells clusters apart. Pods with several values of it are refused.
    release_label: Option<String>,
    container: Option<String>,
    /// A folder for refloat's records that outlives the container.
    volume: Option<String>,
    /// The expected number of pods in each stateful set.
    replicas: Option<u16>,
    group: Option<String>,
}

/// A cluster and a namespace. A run keeps them, whatever the current context is later.
struct Cluster {
    /// `None` inside a pod.
    context: Option<String>,
    namespace: String,
    /// The options of kubectl that choose the cluster.
    options: Vec<String>,
}

impl Cluster {
    /// The start of a command for people.
    fn command(&self) -> String {
        let options = [option("--context", self.context.as_deref()), option("-n", Some(&self.namespace))].concat();
        format!("kubectl {}", shlex::try_join(options.iter().map(String::as_str)).unwrap_or_default())
    }
}

impl PodQuery {
    pub(super) fn choose_release(&mut self, name: &str) {
        self.selector.extend(self.release_label.as_ref().map(|label| format!(",{label}={name}")));
    }

    /// Asks kubectl. Returns refloat's YAML.
    pub fn list(&self, timeout: Duration, tell: NoticePrinter) -> Result<String> {
        let cluster = self.cluster(timeout)?;
        let namespace = cluster.namespace.as_str();
        let selector = self.selector.as_str();
        let get = |kind: &str, scope: &[&str]| {
            let list = kubectl(&cluster.options, &[&["get", kind, "-l", selector], scope].concat(), timeout)?;
            Result::Ok(list["items"].as_array().cloned().unwrap_or_default())
        };
        let pods = get("pods", &["-n", namespace]).map_err(|why| why.during("cannot list the pods"))?;
        let sets = match get("statefulsets", &["-n", namespace]) {
            Ok(sets) => sets,
            Err(why) if why.to_string().contains("(Forbidden)") => {
                if self.replicas.is_none() {
                    tell(&format!(
                        "warning: lost pods may be missing unless the inventory sets `replicas`: {}",
                        escape(&why.to_string())
                    ));
                }
                Vec::new()
            }
            Err(why) => return Err(why.during("cannot list the StatefulSets")),
        };
        let label = self.release_label.as_deref().unwrap_or_default();
        let releases = pods.iter().chain(&sets).filter_map(|object| object["metadata"]["labels"][label].as_str());
        let releases = Vec::from_iter(releases.collect::<BTreeSet<_>>());
        if releases.len() > 1 {
            return Err(SourceError::Releases(releases.join(", "), label.to_owned()));
        }
        // both only add detail, and only some users may list them
        let claims = get("persistentvolumeclaims", &["-n", namespace]).unwrap_or_else(|why| {
            if sets.iter().any(|set| set["spec"]["volumeClaimTemplates"].get(0).is_some()) {
                tell(&format!(
                    "warning: the claims cannot be listed, so pods that were scaled away look lost: {}",
                    escape(&why.to_string())
                ));
            }
            Vec::new()
        });
        let waits = |pod: &&Json| node_of(pod).is_none() || is_stopped(pod, self.container.as_deref());
        let nodes = pods.iter().find(waits).and_then(|_| kubectl(&cluster.options, &["get", "nodes"], timeout).ok());
        let nodes = nodes.as_ref().and_then(|list| list["items"].as_array()).map_or(&[][..], Vec::as_slice);
        let stopped: Vec<&str> = pods.iter().filter(waits).filter(|pod| has_live_node(pod, nodes)).map(name).collect();
        let hosts = self.hosts(&pods, &sets, &stopped)?;
        let scale = scale_up(&sets, &claims);
        if hosts.is_empty() {
            if let Some(scale) = scale {
                return Err(SourceError::ScaledToZero(format!("{} {scale}", cluster.command())));
            }
            let all = get("pods", &["--all-namespaces"]).unwrap_or_default();
            let others: BTreeSet<&str> = all.iter().filter_map(|pod| pod["metadata"]["namespace"].as_str()).collect();
            let others = Vec::from_iter(others).join(", ");
            let hint = if others.is_empty() { others } else { format!(" (such pods are in: {others})") };
            return Err(SourceError::NoPods { namespace: namespace.to_owned(), selector: selector.to_owned(), hint });
        }
        Ok(yaml::block(&self.inventory(&cluster, &hosts, scale.as_deref()), 0))
    }

    /// The namespaces that have such pods, or a stateful set without any: of all, or only this one.
    pub(super) fn namespaces(&self, only: Option<&str>, timeout: Duration) -> Result<BTreeSet<String>> {
        let options = self.cluster(timeout)?.options;
        let scope = only.map_or("--all-namespaces".to_owned(), |name| format!("--namespace={name}"));
        let get = |kinds: &str| kubectl(&options, &["get", kinds, "-l", &self.selector, &scope], timeout);
        let list = match get("pods,statefulsets") {
            Err(why) if why.to_string().contains("(Forbidden)") => get("pods"),
            list => list,
        };
        let task = if only.is_some() { "cannot list the pods" } else { "cannot list the pods without --namespace" };
        let list = list.map_err(|why| why.during(task))?;
        let all = list["items"].as_array().into_iter().flatten();
        Ok(all.filter_map(|object| Some(object["metadata"]["namespace"].as_str()?.to_owned())).collect())
    }

    fn cluster(&self, timeout: Duration) -> Result<Cluster> {
        if process::find("kubectl", &controller::path()).is_none() {
            return Err(SourceError::NoKubectl);
        }
        let named = option("--context", self.context.as_deref());
        let config = match kubectl(&named, &["config", "view", "--minify"], timeout) {
            Ok(config) => config,
            Err(_) if named.is_empty() && controller::var("KUBERNETES_SERVICE_HOST").is_some() => Json::Null,
            Err(why) => return Err(SourceError::NoContext(Box::new(why))),
        };
        let context = &config["contexts"][0];
        let cluster = &config["clusters"][0]["cluster"];
        let namespace = self.namespace.as_deref().or(context["context"]["namespace"].as_str()).unwrap_or("default");
        let options = [
            option("--context", context["name"].as_str()),
            option("--server", cluster["server"].as_str()),
            option("--tls-server-name", cluster["tls-server-name"].as_str()),
        ];
        let context = context["name"].as_str().map(str::to_owned);
        Ok(Cluster { context, namespace: namespace.to_owned(), options: options.concat() })
    }

    /// The listed pods, and those that their stateful sets lack: the API forgets pods that were lost with their nodes.
    fn hosts(&self, pods: &[Json], sets: &[Json], stopped: &[&str]) -> Result<Map<String, Json>> {
        fn set_of(pod: &str) -> Option<&str> {
            pod.rsplit_once('-').filter(|(_, ordinal)| ordinal.parse::<u16>().is_ok()).map(|(set, _)| set)
        }
        let mut addresses: BTreeMap<String, Option<&str>> =
            pods.iter().map(|pod| (name(pod).to_owned(), pod["status"]["podIP"].as_str())).collect();
        let unlisted = pods.iter().filter_map(|pod| set_of(name(pod))).map(|set| (set, &Json::Null));
        let specs: BTreeMap<&str, &Json> = unlisted.chain(sets.iter().map(|set| (name(set), &set["spec"]))).collect();
        for (set, spec) in &specs {
            let first = spec["ordinals"]["start"].as_u64().unwrap_or(0);
            let replicas = self.replicas.map(u64::from).or(spec["replicas"].as_u64()).unwrap_or(0);
            if replicas > MAX_NAMES {
                return Err(SourceError::TooManyReplicas((*set).to_owned(), replicas));
            }
            for ordinal in first..first.saturating_add(replicas) {
                addresses.entry(format!("{set}-{ordinal}")).or_default();
            }
        }
        let hosts = addresses.iter().map(|(pod, address)| {
            let template = set_of(pod).and_then(|set| specs.get(set)?["volumeClaimTemplates"].get(0));
            let claim = template.map(|template| format!("{}-{pod}", name(template))).unwrap_or_default();
            let state = if stopped.contains(&pod.as_str()) { "stopped" } else { "listed" };
            let unplaced = unplaced(pods.iter().find(|candidate| name(candidate) == pod));
            let mut vars = json!({ "claim": claim, "pod_state": state });
            if let Some(why) = unplaced {
                vars["no_node"] = why.into();
            }
            (pod.clone(), json!({ "address": address.unwrap_or(pod), "vars": vars }))
        });
        Ok(hosts.collect())
    }

    fn inventory(&self, cluster: &Cluster, hosts: &Map<String, Json>, scale: Option<&str>) -> Json {
        let program = vec!["kubectl".to_owned()];
        let namespace = option("-n", Some(&cluster.namespace));
        let command = [
            program,
            cluster.options.clone(),
            ["exec", "-i", "{{name}}"].map(str::to_owned).to_vec(),
            namespace,
            option("-c", self.container.as_deref()),
            vec!["--".to_owned()],
            option("env", self.volume.as_ref().map(|volume| format!("HOME={volume}")).as_deref()),
        ];
        let kubectl = cluster.command();
        let scale = scale.map(|scale| format!("{kubectl} {scale}")).unwrap_or_default();
        json!({
            "inventory": self.inventory.as_ref().unwrap_or(&cluster.namespace),
            "hosts": hosts,
            "groups": { self.group.as_deref().unwrap_or("pods"): {
                "hosts": hosts.keys().collect::<Vec<_>>(),
                "vars": { "kubectl": kubectl, "scale_up": scale },
                "connect": { "via": "exec", "command": command.concat() },
            } },
        })
    }
}

fn name(object: &Json) -> &str {
    object["metadata"]["name"].as_str().unwrap_or_default()
}

fn node_of(pod: &Json) -> Option<&str> {
    pod["spec"]["nodeName"].as_str()
}

/// The reason why a pod has no node. The scheduler puts taints in braces, which must not become a template.
fn unplaced(pod: Option<&Json>) -> Option<String> {
    let Some(pod) = pod else { return Some("the pod does not exist".to_owned()) };
    let mut conditions = pod["status"]["conditions"].as_array().into_iter().flatten();
    let said = conditions
        .find(|condition| condition["type"] == "PodScheduled")
        .and_then(|condition| condition["message"].as_str());
    let why = said.and_then(|message| message.split(". ").next()).unwrap_or("it is not scheduled yet");
    node_of(pod).is_none().then(|| why.trim_end_matches('.').replace('{', "(").replace('}', ")"))
}

/// Whether a pod's volume may be on a node that works. A pod without a node may wait for one that is cordoned.
fn has_live_node(pod: &Json, nodes: &[Json]) -> bool {
    match node_of(pod) {
        Some(own) => !nodes.iter().any(|node| name(node) == own && is_node_down(node)),
        None => !nodes.iter().any(is_node_down) && nodes.iter().any(|node| node["spec"]["unschedulable"] == true),
    }
}

/// Whether the kubelet has reported the container, and it does not run.
fn is_stopped(pod: &Json, container: Option<&str>) -> bool {
    let status = PodStatus::of(pod.clone(), container);
    status.is_ok_and(|status| !status.state().is_null() && status.run() != ContainerState::Running)
}

/// The arguments of kubectl that bring back the pods of a stateful set whose claims have outlived a scaling down.
fn scale_up(sets: &[Json], claims: &[Json]) -> Option<String> {
    sets.iter().find_map(|set| {
        let start = format!("{}-{}-", name(set["spec"]["volumeClaimTemplates"].get(0)?), name(set));
        let kept = claims.iter().filter(|claim| claim["metadata"]["deletionTimestamp"].is_null());
        let last: u64 = kept.filter_map(|claim| name(claim).strip_prefix(&start)?.parse().ok()).max()?;
        let replicas = last.checked_sub(set["spec"]["ordinals"]["start"].as_u64().unwrap_or(0))?.saturating_add(1);
        (replicas > set["spec"]["replicas"].as_u64()?)
            .then(|| format!("scale statefulset {} --replicas={replicas}", name(set)))
    })
}

/// An option with its value, or nothing.
fn option(name: &str, value: Option<&str>) -> Vec<String> {
    value.into_iter().flat_map(|value| [name.to_owned(), value.to_owned()]).collect()
}

fn kubectl(options: &[String], arguments: &[&str], timeout: Duration) -> Result<Json> {
    let finished =
        program::run(process::blocking("kubectl").args(options).args(arguments).args(["-o", "json"]), timeout);
    serde_json::from_slice(&finished?.success()?).map_err(SourceError::KubectlOutput)
}
