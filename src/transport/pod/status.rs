//! The state of a pod's container, read from the pod's object; pure.

use std::fmt;

use serde_json::{Value, json};

use super::{LinkError, PodError};

/// The end of the image name of a stopped container. No valid name has it, so the kubelet asks no registry.
pub(super) const STOPPED: &str = "#stopped-by-refloat";

/// The start of the name of a stand-in.
const STAND_IN: &str = "refloat-";

/// A stand-in ends within ten minutes after its last runner.
const IDLE: &str = "trap exit TERM; while sleep 600 & wait $!; grep -qs 'refloa[t]' /proc/[0-9]*/cmdline; do :; done";

/// The state of a container.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ContainerState {
    Running,
    /// It was told to stop, and still runs.
    Stopping,
    /// It was stopped, and stays so until it is started or its pod is made anew.
    Stopped,
    /// The kubelet is about to start it, perhaps after a pause.
    Waiting,
}

/// A pod, and one of its containers.
#[derive(Clone, Debug)]
pub struct PodStatus {
    pod: Value,
    index: usize,
}

fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

impl PodStatus {
    /// Chooses the container as kubectl does, if none is named.
    pub fn of(pod: Value, container: Option<&str>) -> Result<Self, PodError> {
        let name = container.or(pod["metadata"]["annotations"]["kubectl.kubernetes.io/default-container"].as_str());
        let index =
            items(&pod["spec"]["containers"]).position(|container| name.is_none_or(|name| container["name"] == name));
        let index = index.ok_or_else(|| PodError(format!("the pod has no container {}", name.unwrap_or_default())))?;
        Ok(Self { pod, index })
    }

    /// The container's entry in the pod's `spec`.
    pub fn spec(&self) -> &Value {
        &self.pod["spec"]["containers"][self.index]
    }

    /// The time at which its image was last set, as by a stop or a start.
    pub fn ordered(&self) -> Option<&str> {
        let own = format!("k:{}", json!({ "name": self.container() }));
        let sets_image = |manager: &&Value| manager["fieldsV1"]["f:spec"]["f:containers"][&own]["f:image"].is_object();
        items(&self.pod["metadata"]["managedFields"])
            .filter(sets_image)
            .filter_map(|manager| manager["time"].as_str())
            .max()
    }

    /// Its entry in the pod's `status`; null before the kubelet has reported it.
    pub fn state(&self) -> &Value {
        let all = &self.pod["status"]["containerStatuses"];
        items(all).find(|container| container["name"] == self.spec()["name"]).unwrap_or(&Value::Null)
    }

    pub fn container(&self) -> &str {
        text(&self.spec()["name"])
    }

    pub fn run(&self) -> ContainerState {
        match (self.state()["state"]["running"].is_object(), text(&self.spec()["image"]).ends_with(STOPPED)) {
            (true, false) => ContainerState::Running,
            (true, true) => ContainerState::Stopping,
            (false, true) => ContainerState::Stopped,
            (false, false) => ContainerState::Waiting,
        }
    }

    /// The ID of the container's latest start.
    pub fn instance(&self) -> &str {
        text(&self.state()["containerID"])
    }

    /// The kubelet's word for why it does not run, such as `CrashLoopBackOff`.
    pub fn reason(&self) -> Option<&str> {
        ["waiting", "terminated"].iter().find_map(|state| self.state()["state"][state]["reason"].as_str())
    }

    pub fn node(&self) -> Option<&str> {
        self.pod["spec"]["nodeName"].as_str()
    }

    /// The end of its latest start that has one; null if it has never ended.
    pub fn end(&self) -> &Value {
        let now = &self.state()["state"]["terminated"];
        if now.is_object() { now } else { &self.state()["lastState"]["terminated"] }
    }

    pub(super) fn index(&self) -> usize {
        self.index
    }

    pub(super) fn uid(&self) -> &str {
        text(&self.pod["metadata"]["uid"])
    }

    pub(super) fn namespace(&self) -> &str {
        text(&self.pod["metadata"]["namespace"])
    }

    /// The image that it runs when it is not stopped.
    pub(super) fn image(&self) -> &str {
        text(&self.spec()["image"]).trim_end_matches(STOPPED)
    }

    fn condition(&self, kind: &str) -> &Value {
        items(&self.pod["status"]["conditions"]).find(|condition| condition["type"] == kind).unwrap_or(&Value::Null)
    }

    pub(super) fn is_ready(&self) -> bool {
        self.condition("Ready")["status"] == "True"
    }

    /// Whether its first start is under way.
    pub(super) fn is_starting(&self) -> bool {
        let is_usual = matches!(self.reason(), None | Some("ContainerCreating" | "PodInitializing"));
        self.run() == ContainerState::Waiting && self.end().is_null() && is_usual
    }

    fn ephemeral(&self, name: &str) -> &Value {
        let all = &self.pod["status"]["ephemeralContainerStatuses"];
        &items(all).find(|container| container["name"] == name).unwrap_or(&Value::Null)["state"]
    }

    /// Whether this ephemeral container runs.
    pub(super) fn runs(&self, name: &str) -> bool {
        self.ephemeral(name)["running"].is_object()
    }

    fn stand_ins(&self) -> impl Iterator<Item = &str> {
        let start = format!("{STAND_IN}{}-", self.index);
        let names = items(&self.pod["spec"]["ephemeralContainers"]).map(|container| text(&container["name"]));
        names.filter(move |name| name.starts_with(&start))
    }

    /// The newest stand-in, unless it has ended. The kubelet starts an ephemeral container only once.
    pub(super) fn stand_in(&self) -> Option<&str> {
        self.stand_ins().last().filter(|name| self.ephemeral(name)["terminated"].is_null())
    }

    /// The name of a new stand-in, and the pod with it.
    pub(super) fn with_stand_in(&self) -> Result<(String, Value), PodError> {
        if self.run() == ContainerState::Waiting && self.end().is_null() {
            return Err(PodError("the container has never started".to_owned()));
        }
        // an ephemeral container can mount only whole volumes
        let is_whole = |mount: &&Value| ["subPath", "subPathExpr"].iter().all(|key| text(&mount[key]).is_empty());
        let (mounts, parts): (Vec<_>, Vec<_>) = items(&self.spec()["volumeMounts"]).partition(is_whole);
        let is_claim = |mount: &&Value| {
            let mut volumes = items(&self.pod["spec"]["volumes"]);
            volumes.any(|volume| {
                volume["name"] == mount["name"] && ["configMap", "secret"].iter().all(|kind| volume[kind].is_null())
            })
        };
        if let Some(mount) = parts.into_iter().find(is_claim) {
            return Err(PodError(format!("{} is mounted with `subPath`", text(&mount["mountPath"]))));
        }
        let name = format!("{STAND_IN}{}-{}", self.index, self.stand_ins().count() + 1);
        let policy = if self.spec()["imagePullPolicy"] == "Never" { "Never" } else { "IfNotPresent" };
        let mut new = json!({
            "name": name, "image": self.image(), "imagePullPolicy": policy, "command": ["/bin/sh", "-c", IDLE],
            "volumeMounts": mounts,
        });
        for key in ["env", "envFrom", "securityContext", "workingDir"] {
            new[key] = self.spec()[key].clone();
        }
        let mut pod = self.pod.clone();
        pod["spec"]["ephemeralContainers"] =
            items(&self.pod["spec"]["ephemeralContainers"]).cloned().chain([new]).collect();
        // the kubelet updates the status all the time
        pod["metadata"]["resourceVersion"] = Value::Null;
        Ok((name, pod))
    }

    /// Names the node as the cause if the API cannot reach it. Kubernetes takes almost a minute to notice that.
    pub(super) fn explain(&self, error: LinkError) -> LinkError {
        match error {
            LinkError::Channel { reason }
                if reason.contains("error dialing backend") || reason.starts_with("no answer") =>
            {
                LinkError::Unreachable {
                    reason: format!("its node {} does not answer", self.node().unwrap_or_default()),
                }
            }
            error => error,
        }
    }
}

impl fmt::Display for PodStatus {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Some(node) = self.node() else {
            let why = self.condition("PodScheduled")["message"].as_str().map(|why| format!(": {why}"));
            return write!(f, "the pod has no node{}", why.unwrap_or_default());
        };
        let state = match self.run() {
            ContainerState::Running => "running",
            ContainerState::Stopping => "stopping",
            ContainerState::Stopped => "stopped",
            ContainerState::Waiting => self.reason().unwrap_or("starting"),
        };
        write!(f, "{state} on node {node}")?;
        match self.state()["restartCount"].as_u64() {
            None | Some(0) => Ok(()),
            Some(1) => f.write_str(" after 1 restart"),
            Some(count) => write!(f, " after {count} restarts"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn pod(image: &str, state: &Value) -> Value {
        json!({
            "metadata": { "resourceVersion": "7" },
            "spec": {
                "nodeName": "n1",
                "volumes": [{ "name": "data", "persistentVolumeClaim": {} }, { "name": "settings", "configMap": {} }],
                "containers": [{ "name": "proxy" }, {
                    "name": "db", "image": image, "ports": [{}], "env": [{ "name": "A", "value": "b" }],
                    "volumeMounts": [
                        { "name": "data", "mountPath": "/data" },
                        { "name": "settings", "mountPath": "/etc/db.hcl", "subPath": "db.hcl" },
                    ],
                }],
            },
            "status": { "containerStatuses": [{
                "name": "db", "restartCount": 4, "state": state, "lastState": { "terminated": { "exitCode": 1 } },
            }] },
        })
    }

    fn looping() -> Value {
        pod("db:1", &json!({ "waiting": { "reason": "CrashLoopBackOff" } }))
    }

    fn status(pod: Value) -> PodStatus {
        PodStatus::of(pod, Some("db")).unwrap()
    }

    #[test]
    fn only_its_own_image_is_an_order() {
        let set = |name: &str, time: &str| {
            let containers = json!({ (format!(r#"k:{{"name":"{name}"}}"#)): { "f:image": {} } });
            json!({ "time": time, "fieldsV1": { "f:spec": { "f:containers": containers } } })
        };
        let mut pod = looping();
        pod["metadata"]["managedFields"] = json!([set("db", "1"), set("proxy", "2"), { "time": "3" }]);
        assert_eq!([status(looping()).ordered(), status(pod).ordered()], [None, Some("1")]);
    }

    #[test]
    fn only_the_mark_means_stopped() {
        let stopped = format!("db:1{STOPPED}");
        let running = json!({ "running": {} });
        assert_eq!(status(looping()).to_string(), "CrashLoopBackOff on node n1 after 4 restarts");
        assert_eq!(status(looping()).run(), ContainerState::Waiting);
        assert_eq!(status(pod("db:1", &running)).run(), ContainerState::Running);
        assert_eq!(status(pod(&stopped, &running)).run(), ContainerState::Stopping);
        assert_eq!(status(pod(&stopped, &json!({ "waiting": {} }))).run(), ContainerState::Stopped);
    }

    #[test]
    fn stand_in_gets_volumes_and_real_image() {
        let (name, changed) = status(pod(&format!("db:1{STOPPED}"), &json!({}))).with_stand_in().unwrap();
        let new = &changed["spec"]["ephemeralContainers"][0];
        assert_eq!((&new["name"], &new["image"], &new["ports"]), (&json!(name), &json!("db:1"), &Value::Null));
        assert_eq!(
            (&new["volumeMounts"], &new["env"][0]["value"]),
            (&json!([{ "name": "data", "mountPath": "/data" }]), &json!("b"))
        );
        assert_eq!(status(changed).stand_in(), Some(name.as_str()));
    }

    #[test]
    fn ended_stand_in_is_replaced() {
        let (first, mut changed) = status(looping()).with_stand_in().unwrap();
        changed["status"]["ephemeralContainerStatuses"] = json!([{ "name": first, "state": { "terminated": {} } }]);
        let status = status(changed);
        assert_eq!(status.stand_in(), None);
        assert_ne!(status.with_stand_in().unwrap().0, first);
    }

    #[test]
    fn data_below_sub_path_is_not_called_empty() {
        let mut pod = looping();
        pod["spec"]["containers"][1]["volumeMounts"][0]["subPath"] = json!("db");
        assert_eq!(status(pod).with_stand_in().unwrap_err().to_string(), "/data is mounted with `subPath`");
    }
}
