//! The guards that several recoveries share. Each refuses for the reasons of one enum, or of the list beside it.

use super::among;
use crate::raft::refusals::CannotEnter;
use crate::raft::{compare, those};
use crate::refusal::{ListedReason, RefusalReason, Refusals};
use crate::vault::refusals::{
    CannotGiveUpVault, CannotRestartVault, UnsupportedVault, VaultLacksRaft, VaultNeedsRepair, VaultSealMigrates,
    VaultWouldLead,
};
use crate::vault::server::{VaultServer, VaultServers};
use crate::vault::state::is_alive;
use refloat_quorum::{Advice, HostSet};

/// The storage that a recovery works with.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum NeededStorage {
    Any,
    Raft,
}

/// The reasons of [`setup`].
pub(super) fn setup_reasons(storage: NeededStorage) -> Vec<ListedReason> {
    let of_storage = if storage == NeededStorage::Raft { VaultLacksRaft::ALL } else { &[] };
    [UnsupportedVault::ALL, of_storage, VaultSealMigrates::ALL].concat()
}

/// Refuses a setup that the runbooks are not made for.
pub(super) fn setup(servers: &VaultServers, storage: NeededStorage, refusals: &mut Refusals) {
    let up = servers.reachable();
    let owner = servers.iter().find_map(|server| server.own.foreign).unwrap_or_default();
    refusals.on(among(servers, &up, |server| server.own.foreign.is_some()), UnsupportedVault::Foreign { owner });
    if storage == NeededStorage::Raft {
        refusals.on(among(servers, &up, VaultServer::stores_elsewhere), VaultLacksRaft::OtherStorage);
    }
    let migrating = among(servers, &up, VaultServer::migrates_seal);
    refusals.on(migrating, VaultSealMigrates::Seal);
}

/// The reasons of [`restart`].
pub(super) fn restart_reasons() -> Vec<ListedReason> {
    [CannotRestartVault::ALL, VaultNeedsRepair::ALL].concat()
}

/// Refuses unless these servers would start again and take keys.
pub(super) fn restart(servers: &VaultServers, names: &HostSet, refusals: &mut Refusals) {
    let up = names.intersection(&servers.reachable());
    refusals.on(among(servers, &up, |server| server.own.manager.is_none()), CannotRestartVault::NoService);
    each(servers, &up, refusals, |server| {
        server.volume.unmounted.clone().map(|path| VaultNeedsRepair::NotMounted { path })
    });
    each(servers, &up, refusals, |server| {
        let trouble = server.own.unusable.clone().or(server.own.seal_trouble.clone());
        trouble.map(|trouble| VaultNeedsRepair::WouldFail { trouble })
    });
    each(servers, &up, refusals, |server| {
        server.own.settings_trouble.clone().map(|trouble| CannotRestartVault::SettingsUnread { trouble })
    });
    each(servers, &up, refusals, |server| {
        server.own.refusal.clone().map(|trouble| VaultNeedsRepair::ApiRefuses { trouble })
    });
}

/// The reasons of [`start_empty`].
pub(super) fn start_empty_reasons() -> Vec<ListedReason> {
    [CannotEnter::ALL, VaultWouldLead::ALL].concat()
}

/// Refuses unless these servers can start without data, and get into Raft.
pub(super) fn start_empty(servers: &[VaultServer], names: &[String], refusals: &mut Refusals) {
    refusals.append(&compare::refusals(servers.iter().map(|server| &server.reading), names));
    let initializing = among(servers, names, |server| !server.own.config.initializers.is_empty());
    refusals.on(initializing, VaultWouldLead::Initializes);
}

/// Refuses unless the lost servers are down or can be fenced.
pub(super) fn give_up(servers: &[VaultServer], lost: &[String], advice: &Advice, refusals: &mut Refusals) {
    let alive = those(servers, |server| is_alive(server, servers) || server.is_in(&advice.are.alive));
    refusals.on(alive, CannotGiveUpVault::Alive);
    each(servers, lost, refusals, |server| {
        server.volume.unmounted.clone().map(|path| CannotGiveUpVault::NotMounted { path })
    });
    let unmanaged = among(servers, lost, |server| server.running && server.own.manager.is_none());
    refusals.on(unmanaged, CannotGiveUpVault::NoService);
}

/// Refuses for each of these servers that has a reason.
pub(super) fn each<R: RefusalReason>(
    servers: &[VaultServer],
    names: &[String],
    refusals: &mut Refusals,
    reason: impl Fn(&VaultServer) -> Option<R>,
) {
    for server in servers.iter().filter(|server| server.is_in(names)) {
        refusals.of_host(&server.name, reason(server));
    }
}
