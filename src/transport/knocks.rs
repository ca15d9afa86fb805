//! Paces connections that are made to an sshd only to see whether it answers.
//!
//! Since OpenSSH 9.8, sshd charges an address a second for each connection without a login and five for a failed login,
//! forgives a second each second, and bans at 15 (`PerSourcePenalties`). A knock waits for its turn rather than reuse an
//! earlier answer, so what it finds is always fresh.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use tokio::time::{Instant, sleep_until};

use super::{HostAddr, Via};
use crate::base::sync::Mutex;

/// So many answered knocks may come at once, and after them one in [`EVERY`].
const BURST: u32 = 4;
const EVERY: Duration = Duration::from_secs(3);

/// The pause between failed logins to a host. With the knocks, that stays below what sshd forgives.
pub(super) const AFTER_FAILED_LOGIN: Duration = Duration::from_secs(10);

/// The pause after a connection that ended before the login.
pub(super) const AFTER_NO_LOGIN: Duration = EVERY;

const SSH_PORT: u16 = 22;

/// When the knocks so far are paid off, by the address that knocks and the one that is knocked at.
pub(super) type Debts = Arc<Mutex<HashMap<(String, String), Instant>>>;

pub(super) struct Knocks {
    source: String,
    ssh_ports: Vec<u16>,
    debts: Debts,
}

impl Knocks {
    pub(super) fn new(host: &HostAddr, debts: &Debts) -> Self {
        let source = if host.connect.via == Via::Local { "127.0.0.1" } else { &host.address };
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

    /// Takes back a knock that no sshd has seen.
    pub(super) fn unanswered(&self, address: &str) {
        if let Some(paid) = self.debts.lock().get_mut(&self.key(address)) {
            *paid -= EVERY;
        }
    }

    /// Counts a knock, or says when there is room for one.
    fn take(&self, address: &str) -> Option<Instant> {
        let (now, mut debts) = (Instant::now(), self.debts.lock());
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
    use crate::transport::Connect;

    #[tokio::test(start_paused = true)]
    async fn only_answered_knocks_at_an_sshd_wait() {
        let connect = Connect { ssh_ports: vec![2222], ..Connect::default() };
        let host = HostAddr { name: "a".to_owned(), address: "a".to_owned(), user: None, port: None, connect };
        for (address, answered, seconds) in
            [("b:22", true, 18), ("[::1]:2222", true, 18), ("b:22", false, 0), ("b:8300", true, 0)]
        {
            let (knocks, begun) = (Knocks::new(&host, &Debts::default()), Instant::now());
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
