//! Tracks the address changes that a drill's faults cause, so that the run and `verify` find the hosts.

use crate::{Fault, LabEndpoint, LabError, LabSpec, address};

use super::fault::FaultTime;

/// The texts of a lab's inventory.
pub(super) struct Inventories {
    /// At the start of the run.
    pub(super) at_run: String,
    /// After all faults.
    pub(super) at_end: String,
}

/// Gives each [`Fault::NewAddress`] its address, and follows the moves in the inventory.
pub(super) fn settle(
    spec: &LabSpec,
    mut places: Vec<LabEndpoint>,
    inventory: &str,
    faults: &mut [(FaultTime, String, Vec<Fault>)],
) -> Result<Inventories, LabError> {
    let mut text = inventory.to_owned();
    let mut follow = |first: bool| -> Result<String, LabError> {
        let due = faults.iter_mut().filter(|(when, ..)| (*when == FaultTime::First) == first);
        for fault in due.flat_map(|(_, _, faults)| faults) {
            let Fault::NewAddress { host, address: wish } = fault else { continue };
            let Some(index) = places.iter().position(|place| place.name == *host) else { continue };
            let new = address::choose(spec, &places, &places[index], *wish)?;
            text = address::in_inventory(&text, places[index].address, new);
            places[index].address = new;
            *wish = Some(new);
        }
        Ok(text.clone())
    };
    Ok(Inventories { at_run: follow(true)?, at_end: follow(false)? })
}
