//! Connects from a host that forwards nothing and has no HTTP client that fits: through its nc or bash, or by the port
//! forward of a pod. Each connection costs a process, so the host's own client goes first.

use std::time::Duration;

use tokio::io::{AsyncRead, AsyncWrite};
use tokio::sync::OnceCell;

use super::channel::{Channel, Opener};
use super::host_reader::{DialResult, HostCommand, HostReader, PortStatus};
use super::{LinkError, PodContainer, quote};

const TOOLS: &str = r#"for name in curl nc bash; do ! command -v $name >/dev/null || echo "$name"; done"#;
/// Each takes a host, a port and seconds, and ends with its input.
const BY_NC: &str = r#"exec nc -w "$3" "$1" "$2""#;
const BY_BASH: &str = r#"exec bash -c 'exec 3<>"/dev/tcp/$1/$2" || exit; cat <&3 & cat >&3; kill $!' refloat "$@""#;
/// Ends with 1 if nothing listens on a port. A port forward would tell that only after the request.
const LISTENS: &str =
    r#"[ -r /proc/net/tcp ] || exit 2; cat /proc/net/tcp* | grep -q ":$(printf %04X "$1") 0*:0000 0A""#;

#[derive(Default)]
pub(super) struct Tunnels {
    pub pod: Option<PodContainer>,
    tools: OnceCell<String>,
}

impl Tunnels {
    /// See [`HostReader::tunnel`].
    pub async fn open(
        &self,
        (host, opener): (&dyn HostReader, &dyn Opener),
        address: &str,
        tls: bool,
        timeout: Duration,
    ) -> Result<Option<DialResult>, LinkError> {
        let tools = self.tools.get_or_try_init(|| async {
            match host.ask(&HostCommand { call: "clients", ..HostCommand::script(TOOLS) }).await {
                Ok(answer) if answer.exit == 0 && !answer.timed_out => {
                    Ok(String::from_utf8_lossy(&answer.stdout).into_owned())
                }
                failed => Err(failed),
            }
        });
        let tools = match tools.await {
            Ok(tools) => tools,
            // the host's own client may still work, and the next request searches again
            Err(failed) => return failed.map(|_| None),
        };
        let (name, port) = address.rsplit_once(':').unwrap_or((address, ""));
        let name = name.trim_matches(['[', ']']);
        let script = match (tools.lines().next(), &self.pod) {
            (Some("nc"), _) if tls && !name.starts_with('-') => BY_NC,
            (Some("bash"), _) if tls => BY_BASH,
            (None, Some(pod)) if matches!(name, "127.0.0.1" | "::1" | "localhost") => {
                return forward(host, pod, port).await.map(Some);
            }
            _ => return Ok(None),
        };
        Ok(Some(match host.port(address, timeout).await? {
            PortStatus::Open => {
                let seconds = (timeout.as_secs() + 1).to_string();
                let words = [script, "refloat", name, port, &seconds].map(quote::word).join(" ");
                let Channel { input, output, errors, guard } = opener.open(format!("exec /bin/sh -c {words}")).await?;
                held(tokio::io::join(output, input), (errors, guard))
            }
            PortStatus::Refused => DialResult::Refused,
            PortStatus::Silent => DialResult::Silent,
            PortStatus::Unasked(why) => DialResult::Failed(why),
        }))
    }
}

async fn forward(host: &dyn HostReader, pod: &PodContainer, port: &str) -> Result<DialResult, LinkError> {
    let listens = HostCommand { call: "listens", argv: Some(vec![port.to_owned()]), ..HostCommand::script(LISTENS) };
    if host.ask(&listens).await?.exit == 1 {
        return Ok(DialResult::Refused);
    }
    Ok(match pod.forward(port).await {
        Ok((stream, kubectl)) => held(stream, kubectl),
        Err(why) => DialResult::Forbidden(format!("its port cannot be forwarded ({why})")),
    })
}

/// A connection on which no write fails. It keeps its process until either end is done.
pub(super) fn held(far: impl AsyncRead + AsyncWrite + Send + 'static, process: impl Send + 'static) -> DialResult {
    let (ours, near) = tokio::io::duplex(1 << 16);
    tokio::spawn(async move {
        let (mut answers, mut to_far) = tokio::io::split(far);
        let (mut requests, mut to_near) = tokio::io::split(near);
        let send = async {
            // a server that has stopped reading may still say why
            let _ = tokio::io::copy(&mut requests, &mut to_far).await;
            tokio::io::copy(&mut requests, &mut tokio::io::sink()).await
        };
        tokio::select! {
            _ = send => {}
            _ = tokio::io::copy(&mut answers, &mut to_near) => {}
        }
        drop(process);
    });
    DialResult::Open(Box::new(ours))
}

#[cfg(test)]
mod tests {
    use super::super::host_reader::CommandAnswer;
    use super::*;
    use refloat_base::BoxFuture;

    impl Opener for CommandAnswer {
        fn open(&self, _: String) -> BoxFuture<'_, Result<Channel, LinkError>> {
            Box::pin(std::future::pending())
        }

        fn dial<'a>(&'a self, address: &'a str, timeout: Duration) -> BoxFuture<'a, Result<DialResult, LinkError>> {
            HostReader::dial(self, address, timeout)
        }

        fn close(&self) -> BoxFuture<'_, ()> {
            Box::pin(async {})
        }
    }

    impl HostReader for CommandAnswer {
        fn ask<'a>(&'a self, _: &'a HostCommand) -> BoxFuture<'a, Result<Self, LinkError>> {
            Box::pin(async { Ok(self.clone()) })
        }

        fn dial<'a>(&'a self, _: &'a str, _: Duration) -> BoxFuture<'a, Result<DialResult, LinkError>> {
            Box::pin(async { Ok(DialResult::Refused) })
        }
    }

    #[tokio::test]
    async fn failed_search_is_repeated() {
        let late = CommandAnswer { timed_out: true, ..CommandAnswer::default() };
        let tunnels = Tunnels::default();
        for host in [late, CommandAnswer { stdout: b"curl".to_vec(), ..CommandAnswer::default() }] {
            assert!(tunnels.open((&host, &host), "127.0.0.1:1", true, Duration::ZERO).await.unwrap().is_none());
        }
        assert_eq!(tunnels.tools.get().unwrap(), "curl");
    }
}
