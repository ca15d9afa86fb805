//! Reads only the settings, for `vault/server` and `vault/try-write`. A runbook of your own can begin with it.

use super::guards::{self, NeededStorage};
use crate::recovery::{Case, Recovery, only_with};
use crate::refusal::{ListedReason, Refusals};
use crate::system::InspectionRequest;
use crate::vault::server::VaultServers;
use crate::vault::{Vault, settings};

pub struct VaultSettings {
    /// Whether a recovery follows, which refuses some setups.
    pub will_change: bool,
    /// Whether that recovery also refuses any storage but Raft.
    pub needs_raft: bool,
}

impl Recovery for VaultSettings {
    type Product = Vault;
    type Answers = ();
    type Plan = ();

    fn reasons() -> Vec<ListedReason> {
        only_with("will_change", &guards::setup_reasons(NeededStorage::Raft))
    }

    async fn read(&self, request: &InspectionRequest<'_, Vault>) -> (VaultServers, ()) {
        (settings::read(&request.hosts, false).await, ())
    }

    fn plan(&self, case: &Case<'_, Vault>, (): &(), refusals: &mut Refusals) {
        if self.will_change {
            let storage = if self.needs_raft { NeededStorage::Raft } else { NeededStorage::Any };
            guards::setup(case.servers, storage, refusals);
        }
    }
}
