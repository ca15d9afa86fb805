//! Checks ports from a host: by forwarding over its connection or, where that is forbidden, with a script on the host.

use std::collections::HashMap;
use std::time::Duration;

use futures_util::StreamExt as _;
use futures_util::stream::{self, Stream};

use super::LinkError;
use super::host_reader::{CommandAnswer, DialResult, HostCommand, HostReader, PortStatus};
use refloat_base::BoxFuture;
use refloat_base::address::with_port;
use refloat_base::sync::Mutex;

/// The maximum number of ports checked concurrently from one host.
const AT_ONCE: usize = 32;

/// The script that checks ports on the host itself.
const ASK: &str = include_str!("assets/ports.sh");

impl dyn HostReader + '_ {
    /// A connection for a request: a forwarded one, or else a tunnel.
    pub async fn connection(&self, address: &str, tls: bool, timeout: Duration) -> Result<DialResult, LinkError> {
        match self.dial(address, timeout).await? {
            forbidden @ DialResult::Forbidden(_) => Ok(self.tunnel(address, tls, timeout).await?.unwrap_or(forbidden)),
            // a failed write must not hide the alert of a server that refuses us
            DialResult::Open(stream) if tls => Ok(super::tunnel::held(stream, ())),
            dialed => Ok(dialed),
        }
    }

    /// The state of a port as seen from the host.
    pub async fn port(&self, address: &str, patience: Duration) -> Result<PortStatus, LinkError> {
        let all = self.ports(&[address.to_owned()], patience).await?;
        Ok(all.into_iter().next().unwrap_or(PortStatus::Silent))
    }

    /// The states of `address:port` pairs as seen from the host, in the same order.
    pub async fn ports(&self, addresses: &[String], patience: Duration) -> Result<Vec<PortStatus>, LinkError> {
        let dials = addresses.iter().enumerate().map(|(n, address)| -> BoxFuture<'_, _> {
            Box::pin(async move { (n, self.dial(address, patience).await) })
        });
        let mut dialed: Vec<_> = at_once(dials.collect()).collect().await;
        dialed.sort_by_key(|(n, _)| *n);
        let mut states = Vec::new();
        let mut forbidden = Vec::new();
        for (n, dialed) in dialed {
            states.push(match dialed? {
                DialResult::Open(_) => PortStatus::Open,
                DialResult::Refused => PortStatus::Refused,
                DialResult::Silent => PortStatus::Silent,
                DialResult::Failed(why) => PortStatus::Unasked(why),
                DialResult::Forbidden(why) => {
                    forbidden.push(n);
                    PortStatus::Unasked(why)
                }
            });
        }
        for some in forbidden.chunks(AT_ONCE) {
            let places = some.iter().map(|&n| addresses[n].as_str()).collect::<Vec<_>>();
            let seen = self.ports_there(&places, patience).await?;
            for (&n, seen) in some.iter().zip(seen) {
                match (&mut states[n], seen) {
                    (PortStatus::Unasked(why), None) => {
                        *why = format!(
                            "{why}, and the host has no bash, nc or curl to check with: install one, or permit forwarding"
                        );
                    }
                    (state, Some(seen)) => *state = seen,
                    _ => {}
                }
            }
        }
        Ok(states)
    }

    /// Checks ports with a script on the host. `None` means that the host has no program to check with.
    async fn ports_there(&self, addresses: &[&str], patience: Duration) -> Result<Vec<Option<PortStatus>>, LinkError> {
        let words = addresses.iter().flat_map(|address| {
            let (host, port) = address.rsplit_once(':').unwrap_or((address, ""));
            [host.trim_matches(['[', ']']).to_owned(), port.to_owned()]
        });
        let ask = HostCommand {
            call: "ports",
            script: ASK.to_owned(),
            argv: Some(words.collect()),
            timeout: patience,
            ..HostCommand::default()
        };
        Ok(read(addresses.len(), &self.ask(&ask).await?))
    }
}

/// The addresses that a command checks; empty unless it is the port script.
pub(super) fn asked(ask: &HostCommand) -> Vec<String> {
    let words: &[String] = if ask.call == "ports" { ask.argv.as_deref().unwrap_or_default() } else { &[] };
    words.chunks(2).map(|pair| with_port(&pair[0], pair.get(1).map_or("", String::as_str))).collect()
}

/// The port states in the answer to the port script.
pub(super) fn told(ask: &HostCommand, answer: &CommandAnswer) -> Vec<(String, PortStatus)> {
    let places = asked(ask);
    let states = if places.is_empty() { Vec::new() } else { read(places.len(), answer) };
    let unasked = || PortStatus::Unasked("the host has no program to check with".to_owned());
    places.into_iter().zip(states).map(|(place, state)| (place, state.unwrap_or_else(unasked))).collect()
}

/// Parses the script's output for `count` ports. A port without a line was silent until the timeout.
fn read(count: usize, answer: &CommandAnswer) -> Vec<Option<PortStatus>> {
    let mut states = vec![Some(PortStatus::Silent); count];
    for line in String::from_utf8_lossy(&answer.stdout).lines() {
        let (n, said) = line.split_once(' ').unwrap_or((line, ""));
        let Some(state) = n.parse().ok().and_then(|n: usize| states.get_mut(n)) else { continue };
        *state = match (said.trim(), DialResult::of(said.trim())) {
            ("none", _) => None,
            ("open", _) => Some(PortStatus::Open),
            (_, DialResult::Refused) => Some(PortStatus::Refused),
            (_, DialResult::Silent) => Some(PortStatus::Silent),
            (said, _) => Some(PortStatus::Unasked(plain(said).to_owned())),
        };
    }
    states
}

/// Strips the shell's name and line number from an error message.
fn plain(said: &str) -> &str {
    let said = said.split(" refloat: ").next().unwrap_or(said);
    let said = said.strip_prefix("refloat: ").unwrap_or(said);
    said.strip_prefix("line 1: ").unwrap_or(said)
}

/// Runs checks concurrently, yielding results as they complete.
fn at_once<T>(looks: Vec<BoxFuture<'_, T>>) -> impl Stream<Item = T> + Unpin {
    stream::iter(looks).buffer_unordered(AT_ONCE)
}

/// The addresses to which a server refuses to forward. Cached for the life of the connection, since the refusal is permanent
/// and each attempt adds a line to the server's log.
#[derive(Default)]
pub(super) struct Forbidden(Mutex<HashMap<String, String>>);

impl Forbidden {
    /// The cached reason for refusing this address, if any.
    pub(super) fn why(&self, address: &str) -> Option<String> {
        self.0.lock().get(address).cloned()
    }

    /// Caches the result of a dial if it was forbidden.
    pub(super) fn learn(&self, address: &str, dialed: &DialResult) {
        if let DialResult::Forbidden(why) = dialed {
            self.0.lock().insert(address.to_owned(), why.clone());
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;
    use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};

    use tokio::sync::Barrier;

    use super::*;

    /// No check completes until 32 have started, so lower concurrency would hang.
    #[tokio::test]
    async fn silence_is_waited_for_all_at_once_and_of_so_many() {
        let barrier = &Barrier::new(32);
        let asking = &AtomicUsize::new(0);
        let most = &AtomicUsize::new(0);
        let looks = (0..64).map(|n| -> BoxFuture<'_, _> {
            Box::pin(async move {
                most.fetch_max(asking.fetch_add(1, Relaxed) + 1, Relaxed);
                barrier.wait().await;
                asking.fetch_sub(1, Relaxed);
                n
            })
        });
        let answers = at_once(looks.collect()).collect::<BTreeSet<_>>();
        let answers = tokio::time::timeout(Duration::from_mins(1), answers).await;
        assert_eq!((answers, most.load(Relaxed)), (Ok((0..64).collect()), 32));
    }

    /// Messages from bash, OpenBSD's nc, busybox's nc and curl.
    #[test]
    fn what_the_host_says() {
        let unasked = |why: &str| Some(PortStatus::Unasked(why.to_owned()));
        for (said, state) in [
            ("open", Some(PortStatus::Open)),
            ("none", None),
            (
                "refloat: connect: Connection refused refloat: line 1: /dev/tcp/127.0.0.1/1: Connection refused",
                Some(PortStatus::Refused),
            ),
            (
                "refloat: line 1: nowhere: Name or service not known refloat: line 1: /dev/tcp/nowhere/5: Invalid argument",
                unasked("nowhere: Name or service not known"),
            ),
            (
                "* connect to 127.0.0.1 port 1 failed: Connection refused * Closing connection 0",
                Some(PortStatus::Refused),
            ),
            ("nc: connect to 127.0.0.1 port 1 (tcp) failed: Connection refused", Some(PortStatus::Refused)),
            ("nc: can't connect to remote host (10.0.0.1): No route to host", Some(PortStatus::Silent)),
            ("nc: 10.0.0.1 (10.0.0.1:1): Host is unreachable", Some(PortStatus::Silent)),
            ("nc: bad address 'nowhere'", unasked("nc: bad address 'nowhere'")),
        ] {
            let answer = CommandAnswer { stdout: format!("1 {said} \n").into_bytes(), ..CommandAnswer::default() };
            assert_eq!(read(2, &answer), [Some(PortStatus::Silent), state], "{said}");
        }
    }
}
