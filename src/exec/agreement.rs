//! Compares what the hosts of one step would write, before any of them does.

use std::collections::HashMap;

use crate::stop::{Halt, RunStop, StopKind};
use refloat_action::PreparedAction;
use refloat_action::check::normal;
use refloat_action::fleet::Placement;
use refloat_base::reason::{Reason, ReasonCode};

/// Refuses contents that should be identical and are not, and hosts that would overwrite each other.
pub(crate) fn agree<'a>(ready: impl Iterator<Item = (&'a Placement, &'a dyn PreparedAction)>) -> Result<(), Halt> {
    let ready: Vec<_> = ready.collect();
    match difference(&ready).or_else(|| collision(&ready)) {
        Some(why) => Err(RunStop::of(StopKind::Refused, why).into()),
        None => Ok(()),
    }
}

/// Enforces `identical: true`.
fn difference(ready: &[(&Placement, &dyn PreparedAction)]) -> Option<Reason<String>> {
    let mut digests = ready.iter().filter_map(|(placement, ready)| Some((placement, ready.identical()?)));
    let (first, wanted) = digests.next()?;
    let (other, digest) = digests.find(|(_, digest)| *digest != wanted)?;
    let wanted = wanted.short();
    let digest = digest.short();
    let why = format!("the content must be identical on all hosts: {first} would get {wanted}, {other} {digest}");
    Some(Reason::new(ReasonCode::NotIdentical, why))
}

/// Finds two hosts that would write different things to one path at the same time, by `run_on`.
pub(crate) fn collision(ready: &[(&Placement, &dyn PreparedAction)]) -> Option<Reason<String>> {
    let mut writers = HashMap::new();
    ready.iter().find_map(|(placement, ready)| {
        let path = normal(&ready.writes()?);
let on = &placement.executor;
        let (first, other) = writers.insert((on, path.clone()), (&placement.subject, ready))?;
        let why = format!(
            "{first} and {} would write {path} on {on} at the same time; give each its own path with `{{{{host.name}}}}`, or \
             let them take turns with `rolling: 1`",
            placement.subject
        );
        (other.body() != ready.body()).then(|| Reason::new(ReasonCode::ActionBlocked, why))
    })
}
