//! `service` for the container of a pod, `pod:CONTAINER`. The API gives its state and takes the orders.

use std::time::Duration;

use super::Change;
use super::manager::{ManagerReport, ServiceRunStatus, WantedServiceState};
use crate::check::{MissingResource, Prediction};
use crate::words::{clip, seconds};
use crate::{ActionError, BuiltInScript, succeed};
use refloat_transport::{
    ContainerState, HostReader, HostWriter, PodContainer, PodError, PodStatus, UnitWork, WorkResult, WorkStart,
};

/// The start of the name of such a service.
pub(crate) const PREFIX: &str = "pod:";

/// Fails unless refloat's records outlive the container: they must be below a mount point other than its root.
const RECORDS_STAY: &str = r#"folder=${HOME%/}
while [ -n "$folder" ] && ! grep -qF " $folder " /proc/self/mounts; do folder=${folder%/*}; done
[ -n "$folder" ] && [ -w "$HOME" ] || {
  echo 'HOME is on no volume, so the records of refloat would go with the container; set `volume` in the inventory' >&2
  exit 1
}
"#;

/// Keeps the state before the first attempt, and prints it.
const KEEP: &str = r#"[ -e "$refloat_kept" ] || echo "$1" >"$refloat_kept"; cat "$refloat_kept""#;

/// Prints the kept state, if there is one.
const KEPT: &str = r#"[ ! -e "$refloat_kept" ] || cat "$refloat_kept""#;

/// The longest pause that the kubelet makes before a start. It does not count against the step's timeout.
const BACK_OFF: Duration = Duration::from_mins(5);

/// The pod of a host, if this service is its container.
pub(crate) fn of<'a>(look: &'a dyn HostReader, service: &str) -> Option<&'a PodContainer> {
    if service.starts_with(PREFIX) { look.pod() } else { None }
}

/// The state of a container as that of a service. It starts with its node unless it is stopped.
pub(crate) fn state(status: &PodStatus) -> ManagerReport {
    let (run, enabled, active) = match status.run() {
        ContainerState::Running => (ServiceRunStatus::Running, true, "running"),
        ContainerState::Stopping => (ServiceRunStatus::Changing, false, "running"),
        ContainerState::Stopped => (ServiceRunStatus::Stopped, false, "waiting"),
        ContainerState::Waiting => (ServiceRunStatus::Changing, true, "waiting"),
    };
    let sub = status.reason().map(str::to_owned);
    ManagerReport { run, enabled: Some(enabled), pid: None, active: Some(active.to_owned()), sub, mask: None }
}

impl Change {
    fn failed(&self, why: impl std::fmt::Display) -> ActionError {
        ActionError::failed(format!("service {}: {}", self.name, clip(&why.to_string())))
    }

    /// The wanted state, if a pod can have it.
    fn for_pod(&self) -> Result<WantedServiceState, ActionError> {
        let is_plain = |wanted: &WantedServiceState| {
            *wanted != WantedServiceState::Reloaded
                && self.masked != Some(true)
                && self.enabled.is_none_or(|enabled| enabled == (*wanted != WantedServiceState::Stopped))
        };
        let why = "a pod can be stopped, started or restarted, and it is enabled exactly while it is not stopped";
        self.state.filter(is_plain).ok_or_else(|| self.failed(why))
    }

    pub(super) async fn check_pod(&self, look: &dyn HostReader, pod: &PodContainer) -> Result<Prediction, ActionError> {
        self.for_pod()?;
        let ask = BuiltInScript::new("pod-records", RECORDS_STAY, &[]).ask(&self.work);
        let (status, rights, records) = tokio::join!(pod.status(), pod.missing_rights(), look.ask(&ask));
        let state = state(&status.map_err(|why| self.failed(why))?);
        let records = records?;
        if !rights.is_empty() {
            let why = format!("to stop and start a pod, your user of Kubernetes needs {}", rights.join(" and "));
            return Ok(Prediction::Blocked(why, MissingResource::Host));
        }
        if records.exit != 0 {
            return crate::blocked(&records);
        }
        Ok(self.predict(&state))
    }

    /// Claims the unit in the pod, then gives the order. Returns the states before and after.
    pub(super) async fn apply_to_pod(
        &self,
        (writer, pod): (&HostWriter<'_>, &PodContainer),
        (like, noted): (&UnitWork, Option<tokio::sync::oneshot::Sender<WorkStart>>),
    ) -> Result<(WorkResult, ManagerReport, ManagerReport), ActionError> {
        let wanted = self.for_pod()?;
        let status = pod.status().await.map_err(|why| self.failed(why))?;
        let word = if matches!(status.run(), ContainerState::Stopping | ContainerState::Stopped) {
            "stopped"
        } else {
            "running"
        };
        let line = format!("{word} {}", status.instance());
        let work = BuiltInScript::new("pod-service", format!("{RECORDS_STAY}{KEEP}"), &[&line]).work(like);
        let done = succeed(writer.run(&work, noted).await?, &work)?;
        // after `resume`, another start means that the restart is done
        let is_same = String::from_utf8_lossy(&done.stdout).trim() == line.trim();
        let stops = wanted == WantedServiceState::Stopped || (wanted == WantedServiceState::Restarted && is_same);
        let after = self.order((writer, pod), stops, wanted != WantedServiceState::Stopped).await?;
        Ok((WorkResult { stdout: Vec::new(), ..done }, state(&status), after))
    }

    pub(super) async fn undo_in_pod(
        &self,
        (writer, pod): (&HostWriter<'_>, &PodContainer),
        like: &UnitWork,
    ) -> Result<(WorkResult, ManagerReport, ManagerReport), ActionError> {
        let before = state(&pod.status().await.map_err(|why| self.failed(why))?);
        let work = BuiltInScript::new("pod-service-undo", KEPT, &[]).work(like);
        let done = succeed(writer.run(&work, None).await?, &work)?;
        let ran = done.stdout.starts_with(b"running");
        let after = self.order((writer, pod), done.stdout.starts_with(b"stopped") || ran && self.repeats, ran).await?;
        Ok((WorkResult { stdout: Vec::new(), ..done }, before, after))
    }

    async fn order(
        &self,
        (writer, pod): (&HostWriter<'_>, &PodContainer),
        stops: bool,
        starts: bool,
    ) -> Result<ManagerReport, ActionError> {
        let orders = async {
            if stops {
                writer.stop_pod(pod, self.kill_after).await?;
            }
            if starts {
                writer.start_pod(pod).await?;
            }
            Ok::<_, PodError>(state(&pod.status().await?))
        };
        let limit =
            Duration::from_secs(super::limit(self.work.timeout)) + if starts { BACK_OFF } else { Duration::ZERO };
        let ended = tokio::select! {
            ended = tokio::time::timeout(limit, orders) => ended,
            () = writer.interrupted() => return Err(self.failed("cancelled; Kubernetes still carries out the order")),
        };
        writer.tell(None);
        let Ok(ended) = ended else {
            let now = pod.status().await.map_or_else(|why| why.to_string(), |status| status.to_string());
            return Err(self.failed(format!("no change within {}; it is: {now}", seconds(limit))));
        };
        ended.map_err(|why| self.failed(why))
    }
}
