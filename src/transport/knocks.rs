//! Rate-limits knocks: connections that only check whether an sshd answers.
//!
//! Since OpenSSH 9.8, sshd penalizes an address by one second for each connection without a login and by five for a failed
//! login. The penalty decays in real time, and sshd bans at 15 (`PerSourcePenalties`). A knock waits for its turn instead of
//! reusing an earlier answer, so results are always fresh.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use tokio::time::{Instant, sleep_until};

use super::{HostAddr, TransportKind};
use refloat_base::sync::Mutex;

/// The number of answered knocks allowed in a burst. After that, one is allowed per [`EVERY`].
const BURST: u32 = 4;
const EVERY: Duration = Duration::from_secs(3);

/// The pause between failed logins to a host. Together with knocks, this keeps the penalty below sshd's decay.
pub(super) const AFTER_FAILED_LOGIN: Duration = Duration::from_secs(10);

/// The pause after a connection that ended before the login.
pub(super) const AFTER_NO_LOGIN: Duration = EVERY;

const SSH_PORT: u16 = 22;

/// The time at which past knocks are paid off, by source and target address.
pub(super) type Debts = Arc<Mutex<HashMap<(String, String), Instant>>>;

pub(super) struct Knocks {
    source: String,
    ssh_ports: Vec<u16>,
    debts: Debts,
}

impl Knocks {
    pub(super) fn new(host: &HostAddr, debts: &Debts) -> Self {
        let source = if host.connect.via == TransportKind::Local { "127.0.0.1" } else { &host.address };
        let ssh_ports = host.connect.ssh_ports.iter().copied().chain([SSH_PORT]).collect();
        Self { source: source.to_owned(), ssh_ports, debts: Arc::clone(debts) }
    }

    /// Waits until a connection to `address:port` may be made, and counts it.
    pub(super) async fn turn(&self, address: &str) {
        let port = address.rsplit(':').next().and_then(|port| port.parse().ok());
        if port.is_some_and(|port| self.ssh_ports.contains(&port)) {
            while let Some(due) = self.take(address) {
                sleep_until(due).await;
            }
        }
    }

    /// Refunds a knock that reached no sshd.
    pub(super) fn unanswered(&self, address: &str) {
        if let Some(paid) = self.debts.lock().get_mut(&self.key(address)) {
            *paid -= EVERY;
        }
    }

    /// Counts a knock, or returns the time at which the next one is allowed.
    fn take(&self, address: &str) -> Option<Instant> {
        let now = Instant::now();
        let mut debts = self.debts.lock();
        let paid = debts.entry(self.key(address)).or_insert(now);
        let early = paid.saturating_duration_since(now + EVERY * (BURST - 1));
        if early.is_zero() {
            *paid = now.max(*paid) + EVERY;
        }
        (!early.is_zero()).then(|| now + early)
    }

    fn key(&self, address: &str) -> (String, String) {
        (self.source.clone(), address.to_owned())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ConnectOptions;

    #[tokio::test(start_paused = true)]
    async fn only_answered_knocks_at_an_sshd_wait() {
        let connect = ConnectOptions { ssh_ports: vec![2222], ..ConnectOptions::default() };
        let host = HostAddr { name: "a".to_owned(), address: "a".to_owned(), user: None, port: None, connect };
        for (address, answered, seconds) in
            [("b:22", true, 18), ("[::1]:2222", true, 18), ("b:22", false, 0), ("b:8300", true, 0)]
        {
            let knocks = Knocks::new(&host, &Debts::default());
            let begun = Instant::now();
            for _ in 0..10 {
                knocks.turn(address).await;
                if !answered {
                    knocks.unanswered(address);
                }
            }
            assert_eq!(begun.elapsed().as_secs(), seconds, "{address}");
        }
    }
}
