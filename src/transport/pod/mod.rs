//! A pod as a host: the kubelet is its service manager, and refloat asks it through the API, with kubectl.
//!
//! Kubernetes cannot stop one container. So a stop gives the container an image name that is not valid, and a start gives
//! it the old one back. The pod keeps its address and its volumes. A container that does not run has no shell, so an
//! ephemeral container with the same image, user, variables and volumes stands in for it.

mod orders;
mod status;

use std::time::Duration;

use serde_json::{Value, json};
use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::TcpStream;
use tokio::process::Child;
use tokio::time::{Instant, sleep, timeout};

use super::LinkError;
use super::entry::Entry;
use refloat_base::process;

pub use status::{ContainerState, PodStatus};

/// The time limit of one call of kubectl.
const CALL: Duration = Duration::from_secs(20);
/// The time that a container may take to start, once the kubelet has its image.
const START: Duration = Duration::from_secs(30);
const POLL: Duration = Duration::from_millis(500);

/// The container of a pod that a host's command enters.
#[derive(Clone, Debug)]
pub struct PodContainer(Entry);

/// The API gave no answer, or refused.
#[derive(Clone, Debug, thiserror::Error)]
#[error("{0}")]
pub struct PodError(String);

impl PodContainer {
    /// The pod that a command such as `kubectl exec -i NAME --` enters.
    pub(super) fn entered_by(command: &[String]) -> Option<Self> {
        Entry::parse(command).ok().filter(Entry::is_pod).map(Self)
    }

    pub async fn status(&self) -> Result<PodStatus, PodError> {
        let pod = self.json(&["get", "pod", &self.0.name, "--show-managed-fields"]).await?;
        PodStatus::of(pod, self.0.container.as_deref())
    }

    /// The last lines of the container's latest start, also if that has ended.
    pub async fn log(&self, status: &PodStatus) -> Result<String, PodError> {
        self.kubectl(&["logs", &self.0.name, "-c", status.container(), "--tail=200"], "").await
    }

    /// The rights that a stop and a start need, and that the user lacks.
    pub async fn missing_rights(&self) -> Vec<String> {
        let pod = format!("pods/{}", self.0.name);
        let mut missing = Vec::new();
        for (verb, part) in [("patch", ""), ("update", "ephemeralcontainers")] {
            let words = ["auth", "can-i", verb, &pod, &format!("--subresource={part}")];
            if self.kubectl(&words, "").await.is_err_and(|PodError(said)| said == "no" || said.starts_with("no - ")) {
                missing.push(format!("`{verb}` on `{}`", format!("pods/{part}").trim_end_matches('/')));
            }
        }
        missing
    }

    /// Opens a link by `open`: to the container while it runs, and else to its stand-in.
    pub(super) async fn enter<T, F: Future<Output = Result<T, LinkError>>>(
        &self,
        own: &[String],
        open: impl Fn(Vec<String>) -> F,
    ) -> Result<T, LinkError> {
        let unreachable = |PodError(reason)| LinkError::Unreachable { reason };
        let mut status = match self.status().await {
            Ok(status) => status,
            Err(error) if error.0.contains("(NotFound)") => return Err(unreachable(error)),
            // `exec` says best what is wrong
            Err(_) => return open(own.to_vec()).await,
        };
        self.check_node(&status).await.map_err(unreachable)?;
        let end = Instant::now() + START;
        while status.is_starting() && Instant::now() < end {
            sleep(POLL).await;
            status = self.status().await.map_err(unreachable)?;
        }
        if status.run() == ContainerState::Running {
            let error = match open(own.to_vec()).await {
                Ok(link) => return Ok(link),
                Err(error) => error,
            };
            let was = status.instance().to_owned();
            status = self.status().await.map_err(unreachable)?;
            if status.run() == ContainerState::Running && status.instance() == was {
                return Err(status.explain(error));
            }
        }
        let stand_in = self.stand_in(&status).await;
        let why = |error| unreachable(PodError(format!("{status}, and its volume cannot be read: {error}")));
        open(self.0.entering(&stand_in.map_err(why)?)).await
    }

    /// Fails for a pod that has no node, or whose node is down. Only some users may read nodes.
    async fn check_node(&self, status: &PodStatus) -> Result<(), PodError> {
        let Some(name) = status.node() else { return Err(PodError(status.to_string())) };
        if !status.is_ready() && self.json(&["get", "node", name]).await.is_ok_and(|node| is_down(&node)) {
            return Err(PodError(format!("its node {name} is not ready")));
        }
        Ok(())
    }

    /// The name of a stand-in that runs. Adds one to the pod if there is none.
    async fn stand_in(&self, status: &PodStatus) -> Result<String, PodError> {
        let name = if let Some(name) = status.stand_in() {
            name.to_owned()
        } else {
            let (name, pod) = status.with_stand_in()?;
            let path = format!("/api/v1/namespaces/{}/pods/{}/ephemeralcontainers", status.namespace(), self.0.name);
            // another process may have added one just now
            if let Err(error) = self.kubectl(&["replace", "--raw", &path, "-f", "-"], &pod.to_string()).await {
                self.status().await?.stand_in().filter(|other| *other == name).ok_or(error)?;
            }
            name
        };
        let end = Instant::now() + START;
        let mut status = status.clone();
        while !status.runs(&name) {
            if Instant::now() >= end {
                return Err(PodError(format!("the container {name} has not started within {}s", START.as_secs())));
            }
            sleep(POLL).await;
            status = self.status().await?;
        }
        Ok(name)
    }

    async fn set_image(&self, status: &PodStatus, image: &str) -> Result<(), PodError> {
        let patch = json!([
            { "op": "test", "path": "/metadata/uid", "value": status.uid() },
            { "op": "replace", "path": format!("/spec/containers/{}/image", status.index()), "value": image },
        ]);
        self.kubectl(&["patch", "pod", &self.0.name, "--type=json", "-p", &patch.to_string()], "").await.map(drop)
    }

    async fn json(&self, words: &[&str]) -> Result<Value, PodError> {
        let said = self.kubectl(&[words, &["-o", "json"]].concat(), "").await?;
        serde_json::from_str(&said).map_err(|error| PodError(format!("kubectl printed no JSON: {error}")))
    }

    /// Connects to a port on the pod's loopback. The connection ends with the process.
    pub(super) async fn forward(&self, port: &str) -> Result<(TcpStream, Child), PodError> {
        let mut child = self.spawn(&["port-forward", "--address=127.0.0.1", &self.0.name, &format!(":{port}")])?;
        let mut line = String::new();
        let failed = |error: std::io::Error| PodError(error.to_string());
        if let Some(stdout) = &mut child.stdout {
            let read = timeout(CALL, BufReader::new(stdout).read_line(&mut line)).await;
            read.map_err(|late| failed(late.into()))?.map_err(failed)?;
        }
        // Forwarding from 127.0.0.1:43210 -> 8200
        if let Some(near) = line.split(' ').find(|word| word.starts_with("127.0.0.1:")) {
            return Ok((TcpStream::connect(near).await.map_err(failed)?, child));
        }
        let _ = child.start_kill();
        let said = child.wait_with_output().await.map_err(failed)?.stderr;
        Err(PodError(String::from_utf8_lossy(&said).trim().lines().last().unwrap_or("kubectl failed").to_owned()))
    }

    fn spawn(&self, words: &[&str]) -> Result<Child, PodError> {
        let Entry { engine, place, .. } = &self.0;
        let (verb, rest) = words.split_at(words.iter().position(|word| *word == "--").unwrap_or(words.len()));
        let mut command = process::piped(&engine[0]);
        let child = command.args(&engine[1..]).args(verb).args(place).args(rest).process_group(0).spawn();
        child.map_err(|error| PodError(format!("cannot run {}: {error}", engine[0])))
    }

    async fn kubectl(&self, words: &[&str], input: &str) -> Result<String, PodError> {
        let mut child = self.spawn(words)?;
        let stdin = child.stdin.take();
        let write = async move {
            if let Some(mut stdin) = stdin {
                // its exit code tells if it has not read this
                let _ = stdin.write_all(input.as_bytes()).await;
            }
        };
        let late = |_| PodError(format!("`kubectl {}` gave no answer within {}s", words[0], CALL.as_secs()));
        let ((), output) =
            timeout(CALL, async { tokio::join!(write, child.wait_with_output()) }).await.map_err(late)?;
        let output = output.map_err(|error| PodError(format!("cannot read from kubectl: {error}")))?;
        let [out, err] = [&output.stdout, &output.stderr].map(|bytes| String::from_utf8_lossy(bytes));
        if output.status.success() {
            return Ok(out.into_owned());
        }
        Err(PodError(out.lines().next().or(err.trim().lines().last()).unwrap_or("kubectl failed").to_owned()))
    }
}

/// Whether the API knows that a node does not work.
pub fn is_down(node: &Value) -> bool {
    let mut conditions = node["status"]["conditions"].as_array().into_iter().flatten();
    conditions.any(|condition| condition["type"] == "Ready" && condition["status"] != "True")
}
