//! The promised inputs of the step `inspect`: Nomad's ways, params and vars. [`recovery`] gives each way its own.

use serde::{Deserialize, Serialize};

use super::Nomad;
use super::recovery::add_servers::NomadAdd;
use super::recovery::checks::{NomadProof, NomadSettings};
use super::recovery::fence::{NomadFence, NomadReturned};
use super::recovery::force_quorum::NomadForce;
use super::recovery::new_address::NomadReaddress;
use super::recovery::rejoin::NomadRejoin;
use super::recovery::remove_servers::NomadRemove;
use super::recovery::restore::{NomadBackup, NomadRestore};
use super::recovery::rolling_restart::NomadRestart;
use super::recovery::start::{NomadAsk, NomadStart};
use crate::raft::{PodVars, force};
use crate::recovery::AnyRecovery;
use refloat_quorum::{HostSet, LogReading};

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum NomadWay {
    /// Reads only the settings. All servers must be of one region, unless `mixed` is set.
    Settings,
    /// Requires one leader.
    Proof,
    /// Chooses the `named` servers whose logs only a start can show.
    Ask,
    /// With `again` after `ask`: orders a start, if that is enough.
    Start,
    /// Adds the `named` servers, which must be new. It needs a leader.
    Add,
    /// Lets the `named` servers come back, with or without their data. It needs a leader.
    Rejoin,
    /// Restarts the servers `only`, or all. In a step on a server, it is about that one.
    Restart,
    /// Takes the `named` servers out of Raft. It needs a leader.
    Remove,
    /// Gives the only voter its new address.
    Readdress,
    /// Forces a quorum.
    Force,
    /// Judges a lost server that is back.
    Fence,
    /// Finds the servers `lost` in the note of the last forced quorum, for a fence by another run.
    Returned,
    /// Restores a snapshot or a kept copy.
    Restore,
}

pub const WAYS: &[(&str, NomadWay)] = &[
    ("settings", NomadWay::Settings),
    ("proof", NomadWay::Proof),
    ("ask", NomadWay::Ask),
    ("start", NomadWay::Start),
    ("add", NomadWay::Add),
    ("rejoin", NomadWay::Rejoin),
    ("restart", NomadWay::Restart),
    ("remove", NomadWay::Remove),
    ("readdress", NomadWay::Readdress),
    ("force", NomadWay::Force),
    ("fence", NomadWay::Fence),
    ("returned", NomadWay::Returned),
    ("restore", NomadWay::Restore),
];

pub(super) fn recovery(way: NomadWay, params: &NomadParams) -> Box<dyn AnyRecovery<Nomad>> {
    let NomadParams { mixed, named, only, answers, snapshot, saved, without_keys, beside_leader, force, .. } =
        params.clone();
    let discard_data = force.discard_data;
    match way {
        NomadWay::Settings => Box::new(NomadSettings { mixed }),
        NomadWay::Proof => Box::new(NomadProof),
        NomadWay::Ask => Box::new(NomadAsk { named }),
        NomadWay::Start => Box::new(NomadStart { named, answers, copy: force.copy }),
        NomadWay::Add => Box::new(NomadAdd { new: named }),
        NomadWay::Rejoin => Box::new(NomadRejoin { returning: named, discard_data, copy: force.copy }),
        NomadWay::Restart => Box::new(NomadRestart { only }),
        NomadWay::Remove => Box::new(NomadRemove { failed: named, unlisted: force.unlisted }),
        NomadWay::Readdress => Box::new(NomadReaddress { copy: force.copy }),
        NomadWay::Force => Box::new(NomadForce { params: force }),
        NomadWay::Fence => Box::new(NomadFence),
        NomadWay::Returned => Box::new(NomadReturned { lost: force.lost }),
        NomadWay::Restore => Box::new(NomadRestore { snapshot, saved, without_keys, beside_leader, discard_data }),
    }
}

#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(default)]
#[expect(clippy::struct_excessive_bools, reason = "the params of the runbooks")]
pub struct NomadParams {
    pub mixed: bool,
    pub token: Option<String>,
    /// The servers to start, add, rejoin or remove.
    pub named: HostSet,
    pub only: HostSet,
    /// The name and the log of each server that was started alone.
    pub answers: Vec<(String, LogReading)>,
    pub snapshot: String,
    /// The output of snapshot.sh for that file.
    pub saved: NomadBackup,
    pub without_keys: bool,
    /// Whether to stop a server although it seems unable to start again.
    pub skip_settings_check: bool,
    /// Whether a restore may replace the data of a cluster that has a leader.
    pub beside_leader: bool,
    #[serde(flatten)]
    pub force: force::ForceParams,
}

#[derive(Default, Serialize, Deserialize)]
pub struct NomadVars {
    pub nomad_service: Option<String>,
    pub nomad_expected_servers: Option<usize>,
    pub nomad_addr: Option<String>,
    pub nomad_address: Option<String>,
    #[serde(flatten)]
    pub pod: PodVars,
}
