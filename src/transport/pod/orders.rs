//! Stops and starts the container of a pod. Only a [`HostWriter`](crate::HostWriter) gives these orders.

use std::time::Duration;

use tokio::time::{Instant, sleep};

use super::status::STOPPED;
use super::{ContainerState, POLL, PodContainer, PodError};
use crate::Link;

/// Kills the processes of the container in which it runs, and none of another container of the pod.
const KILL: &str = r#"for p in /proc/[0-9]*; do
  [ "${p#/proc/}" = $$ ] || ! [ "$p/ns/mnt" -ef /proc/self/ns/mnt ] || kill -KILL "${p#/proc/}"
done"#;

/// The time for which a started container must keep running. The kubelet reports an end about a second late.
const STAYS: Duration = Duration::from_secs(2);

impl PodContainer {
    /// Stops the container, and moves the link to its stand-in. A pod without a stand-in stays as it is.
    pub(crate) async fn stop(&self, link: &dyn Link, kill_after: Option<Duration>) -> Result<(), PodError> {
        let mut status = self.status().await?;
        if status.run() == ContainerState::Stopped {
            return Ok(());
        }
        self.stand_in(&status).await?;
        self.set_image(&status, &format!("{}{STOPPED}", status.image())).await?;
        let uid = status.uid().to_owned();
        let mut due = kill_after.map(|after| Instant::now() + after);
        link.reenter().await.map_err(|error| PodError(error.to_string()))?;
        // the kubelet may have started it once more before it saw the order
        let mut looks = 0;
        while looks < 2 {
            status = self.status().await?;
            if status.uid() != uid {
                return Err(PodError("the pod was made anew while it stopped".to_owned()));
            }
            looks = if status.run() == ContainerState::Stopped { looks + 1 } else { 0 };
            if looks == 0 && due.take_if(|due| Instant::now() >= *due).is_some() {
                // the call ends with the container, so only the status tells
                let _ = self
                    .kubectl(&["exec", &self.0.name, "-c", status.container(), "--", "/bin/sh", "-c", KILL], "")
                    .await;
            }
            sleep(POLL).await;
        }
        Ok(())
    }

    /// Starts the container, waits until it stays up, and moves the link to it. `tell` gets the reason of a long wait.
    pub(crate) async fn start(&self, link: &dyn Link, tell: impl Fn(Option<&str>)) -> Result<(), PodError> {
        let mut status = self.status().await?;
        if matches!(status.run(), ContainerState::Stopping | ContainerState::Stopped) {
            self.set_image(&status, status.image()).await?;
        }
        let ending = (status.run() == ContainerState::Stopping).then(|| status.instance().to_owned());
        let end = status.end()["containerID"].clone();
        let mut seen = None::<(String, Instant)>;
        loop {
            status = self.status().await?;
            let last = &status.end()["containerID"];
            if status.run() == ContainerState::Running && ending.as_deref() != Some(status.instance()) {
                tell(None);
                seen.take_if(|(instance, _)| instance != status.instance());
                if seen.get_or_insert_with(|| (status.instance().to_owned(), Instant::now())).1.elapsed() >= STAYS {
                    return link.reenter().await.map_err(|error| PodError(error.to_string()));
                }
            } else if last.is_string() && *last != end && last.as_str() != ending.as_deref() {
                let log = self.log(&status).await.unwrap_or_default();
                let line = log.lines().rfind(|line| !line.trim().is_empty()).map(|line| format!(": {}", line.trim()));
                let code = &status.end()["exitCode"];
                return Err(PodError(format!("it ended by itself with the code {code}{}", line.unwrap_or_default())));
            } else if status.reason() == Some("CrashLoopBackOff") {
                tell(Some("Kubernetes waits up to 5 minutes before it starts a container that has ended before"));
            }
            sleep(POLL).await;
        }
    }
}
