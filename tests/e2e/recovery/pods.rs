//! Recoveries in containers, on a real Kubernetes and a real podman. `make pods` runs more outages in pods.

use refloat::lab::{Kit, is_root};

use crate::support::lab::{consul_program, machine};
use crate::support::{Capture as _, TestEnv, tier};

/// An environment for labs of a kit with containers, if this machine can run them.
fn for_kit(kit: &str, name: &str) -> Option<TestEnv> {
    let missing = Kit::built_in(kit).missing(&machine());
    let can = if is_root() && missing.is_empty() { Ok(()) } else { Err(format!("not root, or {missing:?}")) };
    let consul = consul_program();
    (tier(name, can) && tier("consul", consul.as_ref().map(drop).map_err(Clone::clone))).then(|| {
        let env = TestEnv::in_repository().with_home().with_state().with_control();
        env.with_var("REFLOAT_CONSUL", consul.expect("a program")).with_var("REFLOAT_BIN", TestEnv::bin())
    })
}

#[test]
#[ignore = "needs Kubernetes or podman"]
fn pods_recover_from_lost_volumes() {
    let Some(env) = for_kit("consul-pods", "kubernetes") else { return };
    let script = ["tests/scripts/pods.sh", "healthy", "missing_rights", "stop_undone", "volumes_lost"];
    let said = env.program("bash", &script).capture();
    assert_eq!(said.code, Some(0), "{}\n{}", said.out, said.err);
}

#[test]
#[ignore = "needs Kubernetes or podman"]
fn podman_recovers_from_quorum_loss() {
    let Some(env) = for_kit("consul-podman", "podman") else { return };
    env.ends(0, "drill runbooks/consul/tests/quorum-loss-podman.drill.yaml");
}
