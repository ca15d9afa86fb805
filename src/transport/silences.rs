//! Shortens repeated waits for silent ports within a run, and the diagnosis that starts it.
//!
//! An answer takes milliseconds; only silence takes seconds. So every check connects anew and reuses no result, but a port
//! that was just silent for the full timeout may get a short one. A short check does not extend that period.

use std::collections::HashMap;
use std::convert::Infallible;
use std::time::Duration;

use tokio::time::{Instant, sleep_until};

use super::error::LinkError;
use super::host_reader::{DialResult, HostReader, PortStatus};
use refloat_base::sync::Mutex;
use refloat_base::task::join_all;

/// The timeout after which a port counts as silent.
pub const PATIENCE: Duration = Duration::from_secs(2);

/// The timeout for a port that was recently silent for the full timeout.
const SHORT: Duration = Duration::from_millis(300);

/// How long after its start a full check allows short ones.
const VALID_FOR: Duration = Duration::from_secs(10);

/// The longest watch of silent ports while a question is open.
const WATCH_FOR: Duration = Duration::from_mins(5);

/// The timeout policy of a port check.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PortPatience {
    /// The full timeout for every port.
    Full,
    /// A short timeout for recently silent ports.
    Shared,
}

/// The ports that full checks have found silent.
#[derive(Debug, Default)]
pub struct SilentPorts(Mutex<Known>);

#[derive(Debug, Default)]
struct Known {
    /// By vantage and address.
    silent: HashMap<(String, String), Silence>,
    /// The time of the operator's last answer. Checks that began earlier, in another branch, are not recorded.
    forgotten: Option<Instant>,
}

/// A full check that got no answer.
#[derive(Clone, Copy, Debug)]
struct Silence {
    began: Instant,
    /// Whether another host answered the vantage afterwards.
    witnessed: bool,
}

/// The result of checking ports from a vantage.
pub struct PortSurvey {
    /// By address.
    pub ports: HashMap<String, PortStatus>,
    /// Another host that answered the vantage afterwards.
    pub witness: Option<String>,
}

impl SilentPorts {
    /// Makes the next check of every port a full one. Called when the operator has answered a question.
    pub fn forget(&self) {
        *self.0.lock() = Known { silent: HashMap::new(), forgotten: Some(Instant::now()) };
    }

    /// Awaits a person's answer, and repeats the full checks of the silent ports meanwhile. Only those that have stayed silent
    /// until the answer may then get short checks.
    pub async fn watch_during<'a, T>(
        &self,
        reader: impl Fn(&str) -> Option<&'a dyn HostReader>,
        answer: impl Future<Output = T>,
    ) -> T {
        let asked = Instant::now();
        let answer = tokio::select! {
            biased;
            answer = answer => answer,
            never = self.watch(reader) => match never {},
        };
        // the first check is still under way; or one has ended, and the next is
        let is_first = asked.elapsed() < PATIENCE;
        let mut known = self.0.lock();
        known.silent.retain(|_, silence| is_first || silence.began.elapsed() <= 2 * PATIENCE + SHORT);
        known.forgotten = Some(Instant::now());
        answer
    }

    /// Repeats the full checks of the silent ports, for [`WATCH_FOR`].
    pub(super) async fn watch<'a>(&self, reader: impl Fn(&str) -> Option<&'a dyn HostReader>) -> Infallible {
        let end = Instant::now() + WATCH_FOR;
        while Instant::now() < end {
            let began = Instant::now();
            let places: Vec<(String, String)> = self.0.lock().silent.keys().cloned().collect();
            join_all(places.into_iter().map(|place| self.renew(reader(&place.0), place))).await;
            sleep_until(began + PATIENCE).await;
        }
        std::future::pending().await
    }

    async fn renew(&self, reader: Option<&dyn HostReader>, place: (String, String)) {
        let began = Instant::now();
        if let Some(reader) = reader
            && matches!(reader.dial(&place.1, PATIENCE).await, Ok(DialResult::Silent))
        {
            self.0.lock().silent.entry(place).and_modify(|silence| silence.began = began);
        } else {
            self.0.lock().silent.remove(&place);
        }
    }

    /// Checks all ports concurrently, and only then finds a witness: an answer from before a network failure proves nothing.
    pub async fn look<F: Future<Output = Option<String>>>(
        &self,
        vantage: &str,
        reader: &dyn HostReader,
        addresses: &[String],
        mut patience: PortPatience,
        find_witness: impl Fn() -> F,
    ) -> Result<PortSurvey, LinkError> {
        loop {
            let began = Instant::now();
            let mut short = Vec::new();
            let mut full = Vec::new();
            let mut was_blind = false;
            for address in addresses {
                match self.recent(vantage, address) {
                    Some(silence) if patience == PortPatience::Shared => {
                        was_blind |= !silence.witnessed;
                        short.push(address.clone());
                    }
                    _ => full.push(address.clone()),
                }
            }
            tracing::debug!(%vantage, "looking at ports: {} full, {} short", full.len(), short.len());
            let (of_short, of_full) = futures_util::join!(reader.ports(&short, SHORT), reader.ports(&full, PATIENCE));
            let ports = short.iter().chain(&full).cloned().zip([of_short?, of_full?].concat()).collect();
            let look = PortSurvey { ports, witness: find_witness().await };
            if !was_blind || look.witness.is_none() {
                self.note(vantage, began, &full, &look);
                return Ok(look);
            }
            // the vantage has a witness now, but the earlier silence may have been its own network's fault
            patience = PortPatience::Full;
        }
    }

    fn recent(&self, vantage: &str, address: &str) -> Option<Silence> {
        let silence = self.0.lock().silent.get(&(vantage.to_owned(), address.to_owned())).copied();
        silence.filter(|silence| silence.began.elapsed() <= VALID_FOR)
    }

    fn note(&self, vantage: &str, began: Instant, full: &[String], look: &PortSurvey) {
        let mut known = self.0.lock();
        let is_current = known.forgotten.is_none_or(|forgotten| forgotten <= began);
        for (address, port) in &look.ports {
            let key = (vantage.to_owned(), address.clone());
            if *port != PortStatus::Silent {
                known.silent.remove(&key);
            } else if is_current && full.contains(address) {
                known.silent.insert(key, Silence { began, witnessed: look.witness.is_some() });
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicBool, Ordering::Relaxed};

    use super::*;
    use crate::{CommandAnswer, HostCommand};
    use refloat_base::BoxFuture;

    /// A host whose ports are silent until it is back, and then refuse.
    #[derive(Default)]
    struct Dead {
        is_back: AtomicBool,
        /// Whether no other host answers the vantage either.
        is_alone: AtomicBool,
        timeouts: Mutex<Vec<Duration>>,
        silences: SilentPorts,
    }

    impl HostReader for Dead {
        fn ask<'a>(&'a self, _: &'a HostCommand) -> BoxFuture<'a, Result<CommandAnswer, LinkError>> {
            unreachable!("ports are dialed")
        }

        fn dial<'a>(&'a self, _: &'a str, timeout: Duration) -> BoxFuture<'a, Result<DialResult, LinkError>> {
            self.timeouts.lock().push(timeout);
            Box::pin(async move {
                if self.is_back.load(Relaxed) {
                    return Ok(DialResult::Refused);
                }
                tokio::time::sleep(timeout).await;
                Ok(DialResult::Silent)
            })
        }
    }

    impl Dead {
        /// The result of one check, and the timeout that it used.
        async fn look(&self, vantage: &str, address: &str, patience: PortPatience) -> (PortStatus, Duration) {
            let witness = || std::future::ready((!self.is_alone.load(Relaxed)).then(|| "other".to_owned()));
            let addresses = [address.to_owned()];
            let look = self.silences.look(vantage, self, &addresses, patience, witness).await.expect("a link");
            let timeout = self.timeouts.lock().drain(..).max().expect("every look connects");
            (look.ports[address].clone(), timeout)
        }

        async fn shared(&self) -> (PortStatus, Duration) {
            self.look("a", "dead:1", PortPatience::Shared).await
        }
    }

    #[tokio::test(start_paused = true)]
    async fn only_the_same_look_is_short() {
        let dead = Dead::default();
        assert_eq!(dead.shared().await, (PortStatus::Silent, PATIENCE));
        assert_eq!(dead.shared().await, (PortStatus::Silent, SHORT));
        assert_eq!(dead.look("b", "dead:1", PortPatience::Shared).await.1, PATIENCE);
        assert_eq!(dead.look("a", "dead:2", PortPatience::Shared).await.1, PATIENCE);
        assert_eq!(dead.look("a", "dead:1", PortPatience::Full).await.1, PATIENCE);
    }

    #[tokio::test(start_paused = true)]
    async fn short_looks_renew_nothing() {
        let dead = Dead::default();
        for expected in [PATIENCE, SHORT, PATIENCE] {
            assert_eq!(dead.shared().await.1, expected);
            tokio::time::advance(VALID_FOR / 2).await;
        }
    }

    #[tokio::test(start_paused = true)]
    async fn short_look_sees_a_return() {
        let dead = Dead::default();
        dead.shared().await;
        dead.is_back.store(true, Relaxed);
        assert_eq!(dead.shared().await, (PortStatus::Refused, SHORT));
        assert_eq!(dead.shared().await, (PortStatus::Refused, PATIENCE));
    }

    #[tokio::test(start_paused = true)]
    async fn blind_look_proves_nothing_later() {
        let dead = Dead::default();
        for (is_alone, expected) in [(true, PATIENCE), (true, SHORT), (false, PATIENCE), (false, SHORT)] {
            dead.is_alone.store(is_alone, Relaxed);
            assert_eq!(dead.shared().await.1, expected);
        }
    }

    #[tokio::test(start_paused = true)]
    async fn silence_is_watched_during_a_question() {
        for (minutes, returns, expected) in [(1, false, SHORT), (1, true, PATIENCE), (10, false, PATIENCE)] {
            let dead = Dead::default();
            dead.shared().await;
            let person = async {
                dead.is_back.store(returns, Relaxed);
                tokio::time::sleep(Duration::from_mins(minutes)).await;
                dead.is_back.store(false, Relaxed);
            };
            dead.silences.watch_during(|_| Some(&dead as &dyn HostReader), person).await;
            dead.timeouts.lock().clear();
            assert_eq!(dead.shared().await.1, expected, "{minutes} {returns}");
        }
    }

    #[tokio::test(start_paused = true)]
    async fn quick_answer_keeps_the_silence() {
        let dead = Dead::default();
        dead.shared().await;
        tokio::time::advance(2 * PATIENCE).await;
        dead.silences.watch_during(|_| Some(&dead as &dyn HostReader), tokio::time::sleep(SHORT)).await;
        dead.timeouts.lock().clear();
        assert_eq!(dead.shared().await.1, SHORT);
    }

    #[tokio::test(start_paused = true)]
    async fn answer_outdates_running_look() {
        let dead = Dead::default();
        let answer = async {
            tokio::time::sleep(SHORT).await;
            dead.silences.forget();
        };
        tokio::join!(dead.shared(), answer);
        assert_eq!(dead.shared().await.1, PATIENCE);
    }
}
