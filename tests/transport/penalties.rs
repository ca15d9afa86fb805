//! An sshd that bans clients for unauthenticated connections or failed logins never bans refloat.

use std::fs;
use std::sync::Arc;
use std::time::Duration;

use refloat::base::ids::RunId;
use refloat::transport::reconnecting::ReconnectingTransport;
use refloat::transport::ssh::{SshTransport, TransportOptions};
use refloat::transport::{HostCommand, Link, Transport as _};

use crate::actions::Bench;
use crate::support::closed;
use crate::support::sshd::Sshd;

#[track_caller]
fn not_banned(sshd: &Sshd, charged_for: &str) {
    let log = fs::read_to_string(sshd.path("sshd.log")).expect("a log");
    assert!(log.contains(charged_for), "{log}");
    assert!(!log.contains("activating") && !log.contains("drop connection"), "{log}");
}

/// Each wait would knock about forty times.
#[test]
#[ignore = "needs a download"]
fn waits_earn_no_ban() {
    let (_socket, port) = closed(0);
    let guards = [
        format!("down: {{ hosts: gone, ports: [ {port} ], from: [ controller ] }}"),
        format!("down: {{ hosts: gone, ports: [ {port} ], from: [ a ] }}"),
        "up: { hosts: b, ports: [ PORT ], from: [ controller, a ] }".to_owned(),
        "every: { hosts: a, port: PORT }".to_owned(),
    ];
    let wait = |guard: &str, more: &str| {
        let Some(sshd) = Sshd::penalising(&format!("ListenAddress 127.0.0.3\n{more}")) else { return };
        let bench = Bench::new();
        let config = sshd.path("ssh_config");
        let at = |address: &str, port: u16| format!("{{ address: {address}, port: {port} }}");
        let a = at("127.0.0.1", sshd.port);
        let b = at("127.0.0.3", sshd.port);
        let gone = at("127.0.0.2", port);
        let hosts = format!("{{ a: {a}, b: {b}, gone: {gone} }}");
        let inventory = format!("inventory: ssh\nconnect: {{ ssh_config: '{}' }}\nhosts: {hosts}\n", config.display());
        fs::write(bench.beside("inventory.yaml"), inventory).expect("a file");
        let guard = guard.replace("PORT", &sshd.port.to_string());
        bench
            .run(&format!("  - {{ id: w, wait: {{ within: 60s, every: 50ms, hold: 2s, until: {{ {guard} }} }} }}\n"))
            .well(&["ok"]);
        not_banned(&sshd, "without attempting authentication");
    };
    std::thread::scope(|scope| {
        for guard in &guards {
            scope.spawn(|| wait(guard, ""));
        }
        scope.spawn(|| wait(&guards[1], "AllowTcpForwarding no"));
    });
}

async fn link(sshd: &Sshd) -> Arc<dyn Link> {
    let options = TransportOptions::new(RunId::generate(), sshd.dir.path().to_owned());
    let transport = ReconnectingTransport::new(Arc::new(SshTransport::new(options).expect("a control folder")));
    transport.connect(&sshd.host()).await.expect("a link")
}

/// Asks ten times a second, as a wait would, until four seconds after sshd has charged a login.
async fn keep_asking(link: &dyn Link, charged: impl FnMut() -> bool) {
    let ask = HostCommand::script("true");
    let mut ticks = tokio::time::interval(Duration::from_millis(100));
    let asking = async {
        loop {
            ticks.tick().await;
            assert!(link.bulk(&ask).await.is_err());
        }
    };
    tokio::pin!(asking);
    tokio::select! {
        () = &mut asking => {}
        () = super::until("sshd charges a login", charged) => {}
    }
    assert!(tokio::time::timeout(Duration::from_secs(4), asking).await.is_err());
}

#[tokio::test]
#[ignore = "needs a download"]
async fn repeated_logins_earn_no_ban() {
    let refused = async |more: &str, file: &str, charged_for: &str| {
        let Some(mut sshd) = Sshd::penalising(more) else { return };
        let link = link(&sshd).await;
        fs::write(sshd.path(file), "").expect("a file");
        if more.is_empty() {
            sshd.kill();
            sshd.again();
        }
        let log = sshd.path("sshd.log");
        keep_asking(&*link, || fs::read_to_string(&log).is_ok_and(|log| log.contains(charged_for))).await;
        not_banned(&sshd, charged_for);
    };
    tokio::join!(
        refused("", "authorized", "failed authentication"),
        refused("", "known", "without attempting authentication"),
        // each further session needs a login
        refused("MaxSessions 1", "authorized", "failed authentication"),
    );
}
