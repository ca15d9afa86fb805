//! Provokes each refusal that `refloat show` lists for a way, and no other.

pub mod consul;
pub mod etcd;
pub mod nomad;
pub mod postgres;
pub mod vault;

use std::collections::BTreeSet;

use serde_json::Value as Json;

use super::recording::Recording;

/// A cluster with a fault, and the params of a run. Every way of its product is tried on it.
pub type Scene = (Recording, Json);

/// Fails unless the scenes provoke exactly the reasons that each way lists.
fn assert_lists_are_exact(product: &str, scenes: &[Scene]) {
    let system = refloat_systems::all().iter().find(|system| system.name() == product).unwrap();
    let mut wrong = Vec::new();
    for way in system.names().ways {
        let mut provoked = BTreeSet::new();
        for (recording, params) in scenes {
            let output = recording.output(Some(way), params.clone());
            provoked.extend(output.refusals.iter().chain(&*output.deferred).map(|own| own.reason.listed().summary));
        }
        let listed: BTreeSet<_> = system.reasons(way).iter().map(|reason| reason.summary).collect();
        wrong.extend(listed.difference(&provoked).map(|reason| format!("{way}: no scene provokes: {reason}")));
        wrong.extend(provoked.difference(&listed).map(|reason| format!("{way}: not listed: {reason}")));
    }
    assert!(wrong.is_empty(), "\n{}", wrong.join("\n"));
}
