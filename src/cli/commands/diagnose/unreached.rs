//! Explains why hosts have no connection.

use refloat_base::task::join_all;
use refloat_transport::destination::SshDestination;
use refloat_transport::shared::SharedLinks;
use refloat_transport::{self as transport, LinkError};

/// Whether the host has answered, and refloat cannot log in.
pub(super) fn is_shut_out(error: &LinkError) -> bool {
    matches!(error, LinkError::Auth { .. } | LinkError::HostKey { .. } | LinkError::Unfit { .. })
}

/// A line for each host whose connection has failed with such an error, with the way on.
pub(super) fn no_login(links: &SharedLinks, such: impl Fn(&LinkError) -> bool) -> Vec<String> {
    let failed = links.failures().into_iter().filter(|(_, error)| such(error));
    let line = |(host, error): (transport::HostAddr, LinkError)| {
        let help = transport::help(&error, &host).map(|help| format!(" {help}")).unwrap_or_default();
        let said = error.to_string();
        format!("{}: {}.{help}", host.name, said.split_whitespace().collect::<Vec<_>>().join(" ").trim_end_matches('.'))
    };
    failed.map(line).collect()
}

/// Says so if the silent hosts are behind a jump host through which none has answered.
pub(super) async fn dead_jump_host(links: &SharedLinks) -> Option<String> {
    let jumps = |hosts: Vec<transport::HostAddr>| {
        join_all(hosts.into_iter().take(32).map(|host| async { (SshDestination::of(&host).await.jump, host) }))
    };
    let silent = jumps(
        links.failures().into_iter().filter(|failure| !is_shut_out(&failure.1)).map(|failure| failure.0).collect(),
    )
    .await;
    let jump = silent.iter().find_map(|(jump, _)| jump.as_ref())?;
    let works =
        jumps(links.reached()).await.iter().any(|(own, host)| own.as_ref() == Some(jump) || host.address == *jump);
    let behind: Vec<&str> =
        silent.iter().filter(|entry| entry.0.as_ref() == Some(jump)).map(|entry| &*entry.1.name).collect();
    (!works).then(|| {
        format!("no host behind the jump host {jump} answers. If that is down, {} may still run", behind.join(", "))
    })
}
