//! Follows a simulated log, and sends what the follower on a real host would send.

use std::sync::Arc;
use std::time::Duration;

use tokio::time::{Instant, sleep_until};

use super::SimulatedHosts;
use refloat_base::BoxFuture;
use refloat_transport::{BulkStream, CommandAnswer, LinkError, LogSource};

/// The longest time between two reports that the log is readable.
const TICK: Duration = Duration::from_millis(500);

/// A log from a position on.
pub(super) struct Followed {
    pub(super) hosts: Arc<SimulatedHosts>,
    pub(super) host: String,
    pub(super) log: LogSource,
    pub(super) mark: String,
    /// Bytes of a file, entries of a journal.
    pub(super) at: usize,
    pub(super) begun: bool,
}

impl Followed {
    /// New content in the follower's format, and when to look again.
    fn more(&mut self) -> Result<(Vec<u8>, Instant), LinkError> {
        let uptime = self.hosts.uptime().as_millis();
        let mut host = self.hosts.get(&self.host)?;
        let next = host.write_logs();
        let mark = &self.mark;
        let mut bytes = Vec::new();
        match &self.log {
            LogSource::File(path) => {
                if !std::mem::replace(&mut self.begun, true) {
                    bytes.extend(format!("\n{mark} at 1 {}\n", self.at).bytes());
                }
                let content = host.machine.files.read(path).unwrap_or_default();
                bytes.extend_from_slice(content.get(self.at..).unwrap_or_default());
                self.at = content.len();
            }
            LogSource::Journal(unit) => {
                let entries = host.journal.get(unit).map_or(&[][..], Vec::as_slice);
                for (n, line) in entries.iter().enumerate().skip(self.at) {
                    let entry = serde_json::json!({ "__CURSOR": format!("s={}", n + 1), "MESSAGE": line });
                    bytes.extend(format!("{entry}\n").bytes());
                }
                self.at = entries.len();
            }
            LogSource::Container(_) => {
                return Err(LinkError::NotStarted { reason: "logs of containers are not simulated".to_owned() });
            }
        }
        bytes.extend(format!("\n{mark} ok {} 0:0 {uptime}\n", self.at).bytes());
        let tick = Instant::now() + TICK;
        Ok((bytes, next.map_or(tick, |next| next.min(tick))))
    }
}

/// A log, and when to look again.
pub(super) struct Following(pub(super) Followed, pub(super) Instant);

impl BulkStream for Following {
    fn next(&mut self) -> BoxFuture<'_, Result<Vec<u8>, LinkError>> {
        Box::pin(async move {
            sleep_until(self.1).await;
            let (bytes, again) = self.0.more()?;
            self.1 = again;
            Ok(bytes)
        })
    }

    fn end(self: Box<Self>) -> BoxFuture<'static, Result<CommandAnswer, LinkError>> {
        Box::pin(std::future::ready(Ok(CommandAnswer::default())))
    }
}

/// A response that is complete from the start.
pub(super) struct Whole(pub(super) Option<Vec<u8>>, pub(super) CommandAnswer);

impl BulkStream for Whole {
    fn next(&mut self) -> BoxFuture<'_, Result<Vec<u8>, LinkError>> {
        Box::pin(std::future::ready(Ok(self.0.take().unwrap_or_default())))
    }

    fn end(self: Box<Self>) -> BoxFuture<'static, Result<CommandAnswer, LinkError>> {
        Box::pin(std::future::ready(Ok(self.1)))
    }
}
