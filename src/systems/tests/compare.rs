//! The comparison of servers with each other, on a table of cases.

use refloat_facts::certificate::{Certificate, ChainCertificate};
use refloat_facts::last_exit::LastExit;
use refloat_quorum::{LogKind, LogReading, ProcessState, RaftMember, ServerReading, ServingState};
use refloat_systems::raft::compare::{PeerCredentials, ServerProfile, compare, digest, refusals};
use refloat_systems::tls::{CertificateName, ServerTls, expiry};
use refloat_systems::trouble::ServerTrouble;

struct Case {
    readings: [ServerReading; 3],
    profiles: [ServerProfile; 3],
    found: [PeerCredentials; 3],
}

fn link(subject: &str, issuer: &str) -> ChainCertificate {
    let [key_id, issuer_key_id] = [subject, issuer].map(|name| Some(format!("key of {name}")));
    ChainCertificate {
        subject: subject.into(),
        issuer: issuer.into(),
        key_id,
        issuer_key_id,
        ..ChainCertificate::default()
    }
}

fn certificate() -> Certificate {
    let chain = vec![link("own", "middle"), link("middle", "root")];
    Certificate { names: Some(vec!["*.dc1.consul".into()]), chain, ..Certificate::default() }
}

/// Compares three running servers without a leader, which fit each other before the change.
fn compared(change: impl Fn(&mut Case)) -> [ServerReading; 3] {
    let members = [0, 1, 2].map(|n| RaftMember { id: n.to_string(), address: format!("10.0.0.{n}:1"), voter: true });
    let readings = members.clone().map(|RaftMember { id, address, .. }| ServerReading {
        name: id.clone(),
        state: ProcessState::Running,
        id: Some(id),
        address: Some(address),
        log: LogReading { state: Some(LogKind::Read), servers: members.to_vec(), ..LogReading::default() },
        ..ServerReading::default()
    });
    let name = CertificateName::Required("server.dc1.consul".into());
    let tls = ServerTls { own: certificate(), trusted: vec![link("root", "root")], name };
    let found = [0, 1, 2].map(|n| PeerCredentials {
        id: Some(n.to_string()),
        keys: vec!["a".into()],
        tls: tls.clone(),
        uncompared: None,
    });
    let mut case = Case { readings, profiles: Default::default(), found };
    change(&mut case);
    compare(&mut case.readings, &case.profiles, &case.found);
    case.readings
}

fn obstacles(change: impl Fn(&mut Case)) -> String {
    compared(change).map(|reading| reading.obstacle.unwrap_or("-".into())).join(" ")
}

#[test]
fn unusable_address_is_refused() {
    for address in ["127.0.0.1:1", "[::1]:1", "localhost:1", "0.0.0.0:1", "10.0.0.0:1"] {
        assert_eq!(obstacles(|cluster| cluster.readings[2].address = Some(address.into())), "- - address", "{address}");
    }
    let all = compared(|cluster| {
        cluster.readings.iter_mut().for_each(|reading| reading.address = Some("127.0.0.1:1".into()));
    });
    assert_eq!(refusals(all.iter(), &["0".into(), "2".into()]).len(), 2);
}

#[test]
fn one_machine_may_use_loopback() {
    let local = |reading: &mut ServerReading| {
        (reading.address, reading.log) = (Some(format!("127.0.0.1:{}", reading.name)), LogReading::default());
    };
    assert_eq!(obstacles(|cluster| cluster.readings.iter_mut().for_each(local)), "- - -");
}

#[test]
fn local_listener_is_no_partition() {
    assert_eq!(obstacles(|cluster| cluster.profiles[2].listens = Some("127.0.0.1".into())), "- - -", "a proxy answers");
    let [first, _, last] = compared(|cluster| {
        cluster.profiles[2].listens = Some("127.0.0.1".into());
        cluster.readings[0].ports.refused.push("10.0.0.2:1".into());
    });
    assert_eq!((last.obstacle.as_deref(), first.ports.refused.len()), (Some("address"), 0));
}

#[test]
fn copied_id_names_both() {
    assert_eq!(obstacles(|cluster| cluster.found[1].id = Some("2".into())), "- settings settings");
}

#[test]
fn other_key_blames_the_minority() {
    let with = |keys: [&'static str; 3]| {
        obstacles(|cluster| (0..3).for_each(|n| cluster.found[n].keys = keys[n].chars().map(Into::into).collect()))
    };
    assert_eq!(with(["a", "b", "a"]), "- settings -");
    assert_eq!(with(["a", "b", ""]), "settings settings -");
    assert_eq!(with(["ab", "ba", "ab"]), "- - -", "a rotation is under way");
    assert_eq!(digest(Some("abc")), "ba7816bf", "as sha256sum prints it");
}

#[test]
fn certificates_as_peers_verify_them() {
    type Fault = fn(&mut ServerTls);
    let faults: [(Fault, &str); 6] = [
        (
            |tls| {
                (tls.own.valid, tls.own.expired, tls.own.not_before) = (Some(false), Some(false), Some("2040".into()));
            },
            "not valid before 2040",
        ),
        (|tls| tls.own.chain.truncate(1), "the issuer middle is not trusted"),
        (|tls| tls.own.chain[1].issuer_key_id = Some("another".into()), "the issuer root is not trusted"),
        (|tls| tls.own.chain[1].expired = true, "middle expired"),
        (|tls| tls.own.names = Some(vec!["other".into()]), "lacks the name server.dc1.consul"),
        (|tls| tls.trusted = vec![link("old", "old")], "its CA file refuses"),
    ];
    for (fault, words) in faults {
        let [first, second, _] = compared(|cluster| fault(&mut cluster.found[1].tls));
        assert!(first.obstacle.is_none() && second.why.unwrap().contains(words), "{words}");
    }
    assert_eq!(obstacles(|cluster| cluster.found[1].tls.own = Certificate::default()), "- - -", "unread");
}

#[test]
fn likely_name_needs_a_server_that_has_it() {
    let named = |count: usize| {
        obstacles(|cluster| (0..count).for_each(|n| cluster.found[n].tls.name = CertificateName::Likely("lb".into())))
    };
    assert_eq!([named(1), named(3)], ["certificate - -", "- - -"]);
}

#[test]
fn expiry_follows_the_chain() {
    let mut found = certificate();
    found.chain[1].expired = true;
    assert!(expiry(&found).unwrap().contains("intermediate certificate, middle"));
    found.chain.push(link("middle", "root"));
    assert_eq!(expiry(&found), None, "it was renewed");
    let chain = vec![ChainCertificate { expired: true, ..link("old", "old") }, link("new", "new")];
    assert_eq!(expiry(&Certificate { expired: Some(true), chain, ..found }), None, "a bundle");
}

#[test]
fn panic_beside_a_leader_gets_a_new_copy() {
    let copy = |serves| {
        let [.., last] = compared(|cluster| {
            (cluster.readings[0].leader, cluster.readings[0].serves) = (Some("0".into()), Some(serves));
            (cluster.readings[2].obstacle, cluster.profiles[2].trouble.is_of_data) = (Some("crash".into()), true);
        });
        last.log.state.unwrap()
    };
    assert_eq!([copy(ServingState::Ok), copy(ServingState::Hung)], [LogKind::Damaged, LogKind::Read]);
}

#[test]
fn log_that_takes_no_entry_is_damaged() {
    let errors = ["nothing new to snapshot", "non-monotonic log entries: tried to append index 63 after 60"];
    let trouble = ServerTrouble::of(Some(&LastExit { errors: errors.map(Into::into).into(), ..LastExit::default() }));
    assert_eq!(trouble.log.as_deref(), Some(errors[1]));
    let copy = |serves| {
        compared(|cluster| (cluster.readings[0].serves, cluster.profiles[0].trouble) = (serves, trouble.clone()))[0]
            .log
            .state
    };
    assert_eq!([copy(None), copy(Some(ServingState::Ok))], [Some(LogKind::Damaged), Some(LogKind::Read)]);
}
