//! The first check of a healthy kit is green and fits one screen, also if an installer has named its group.

use refloat::lab::{Kit, LabSpec};

use crate::support::controller::Controller;
use crate::support::lab::{TestLab, machine, systemd};
use crate::support::{tier, until};

/// The usual groups, and their names in popular Ansible roles.
const GROUPS: [(&str, &str); 5] = [
    ("consul_servers", "consul_instances"),
    ("etcd", "etcd_cluster"),
    ("nomad_servers", "nomad_instances"),
    ("postgres", "postgres_cluster"),
    ("vault_servers", "vault_raft_servers"),
];

fn is_green(kit: &str) {
    let kit = kit.replace('_', "-");
    let system = kit.split('-').next().expect("a name");
    let missing = Kit::built_in(&kit).missing(&machine());
    if !systemd() || !tier(system, if missing.is_empty() { Ok(()) } else { Err(format!("{missing:?}")) }) {
        return;
    }
    let lab = TestLab::up(LabSpec::built_in(&kit, 3));
    let env = lab
        .env()
        .expect("the kit's variables")
        .iter()
        .fold(Controller::at(&lab).env("REFLOAT_EVENTS", ""), |env, (name, value)| env.env(name, value));
    let usual = std::fs::read_to_string(lab.inventory_path()).expect("an inventory");
    let renamed =
        GROUPS.iter().fold(usual, |text, (old, new)| text.replace(&format!("\n  {old}:\n"), &format!("\n  {new}:\n")));
    let installers = lab.dir().join("installer.yaml");
    std::fs::write(&installers, renamed).expect("a file");
    until("a healthy cluster", || env.refloat(&["diagnose", "-i", &env.inventory()]).success());
    for inventory in [env.inventory(), installers.display().to_string()] {
        let said = env.refloat(&["check", "-i", &inventory]);
        said.is(0, &format!("{system}: healthy"));
        assert!(said.out.lines().count() <= 24, "{said:?}");
    }
}

macro_rules! kits {
    ($($kit:ident)*) => {$(
        #[test]
        #[ignore = "needs a lab"]
        fn $kit() {
            is_green(stringify!($kit));
        }
    )*};
}

kits! {
    consul consul_custom consul_default_timing consul_protocol_2 consul_secure
    etcd etcd_custom etcd_debian etcd_secure
    nomad nomad_custom nomad_flags nomad_secure
    postgres postgres_delayed postgres_pgdg postgres_secure postgres_synchronous
    vault vault_custom vault_json vault_names vault_operator vault_transit vault_wal
}
