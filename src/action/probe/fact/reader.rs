//! Lets the readers of facts run scripts on a host, all within one deadline.

use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use tokio::time::Instant;

use crate::login::{BuiltInScript, StepLogin};
use crate::words::{clip, seconds};
use refloat_base::BoxFuture;
use refloat_base::service::ServiceDescriptions;
use refloat_base::words::bytes;
use refloat_facts::{FactHost, PodFacts, ReadFailure, ReadLimit};
use refloat_transport::{ContainerState, HostCommand, HostReader, LinkError};

/// The bytes from which a host that runs out of time is slow, and not silent.
const PROGRESS: usize = 1 << 20;

pub(super) struct Reader<'a> {
    pub look: &'a dyn HostReader,
    login: &'a StepLogin,
    timeout: Duration,
    deadline: Instant,
    received_bytes: AtomicUsize,
    /// The failure of the link. It fails the probe, whatever the reader makes of it.
    lost: Mutex<Option<LinkError>>,
}

impl<'a> Reader<'a> {
    pub fn new(look: &'a dyn HostReader, login: &'a StepLogin, timeout: Duration) -> Self {
        Self {
            look,
            login,
            timeout,
            deadline: Instant::now() + timeout,
            received_bytes: AtomicUsize::new(0),
            lost: Mutex::new(None),
        }
    }

    pub fn left(&self) -> Duration {
        self.deadline.saturating_duration_since(Instant::now())
    }

    /// Fails if the link has failed.
    pub fn finish(self) -> Result<(), LinkError> {
        self.lost.into_inner().unwrap_or_else(PoisonError::into_inner).map_or(Ok(()), Err)
    }
}

impl FactHost for Reader<'_> {
    fn services(&self) -> ServiceDescriptions {
        self.login.services.clone()
    }

    fn pod(&self, with_log: bool) -> BoxFuture<'_, Option<Result<PodFacts, ReadFailure>>> {
        Box::pin(async move {
            let pod = self.look.pod()?;
            let status = match pod.status().await {
                Ok(status) => status,
                Err(why) => return Some(Err(ReadFailure(why.to_string()))),
            };
            let log = if with_log {
                pod.log(&status).await.map_err(|why| ReadFailure(why.to_string()))
            } else {
                Ok(String::new())
            };
            Some(Ok(PodFacts {
                spec: status.spec().clone(),
                status: status.state().clone(),
                end: status.end().clone(),
                ordered: status.ordered().map(Into::into),
                is_running: matches!(status.run(), ContainerState::Running | ContainerState::Stopping),
                words: status.to_string(),
                log,
            }))
        })
    }

    fn run<'a>(&'a self, script: &'a str, args: &'a [&'a str]) -> BoxFuture<'a, Result<Vec<u8>, ReadFailure>> {
        Box::pin(async move {
            let late = || late(self.received_bytes.load(Relaxed), self.timeout);
            let lost = || self.lost.lock().unwrap_or_else(PoisonError::into_inner);
            if self.left().is_zero() || lost().is_some() {
                return Err(late());
            }
            let timeout = self.left().max(Duration::from_secs(1));
            let like = HostCommand { secret: true, shell: None, cwd: None, ..self.login.command(timeout) };
            let ask = BuiltInScript::new("fact", format!("export LC_ALL=C\n{script}"), args).ask(&like);
            let answer = self.look.ask(&ask).await.map_err(|error| ReadFailure(lost().insert(error).to_string()))?;
            self.received_bytes.fetch_add(answer.stdout.len(), Relaxed);
            match answer.exit {
                _ if answer.timed_out => Err(late()),
                0 if answer.cut_stdout => Err(ReadFailure("the host sent more than 16 MiB".to_owned())),
                0 => Ok(answer.stdout),
                exit => Err(ReadFailure(match String::from_utf8_lossy(&answer.stderr).trim() {
                    "" => format!("the script that reads it ended with exit code {exit}"),
                    said => clip(said),
                })),
            }
        })
    }
}

fn late(received_bytes: usize, timeout: Duration) -> ReadFailure {
    if received_bytes < PROGRESS {
        return ReadFailure(format!("no answer within {}", seconds(timeout)));
    }
    ReadLimit::Time.failure(&format!("only {} came within {}", bytes(received_bytes as u64), seconds(timeout)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_progress_makes_a_host_slow() {
        let limit = |received_bytes| ReadLimit::of(&late(received_bytes, Duration::from_mins(2)).0);
        assert_eq!([limit(300), limit(140 << 20)], [None, Some(ReadLimit::Time)]);
    }
}
