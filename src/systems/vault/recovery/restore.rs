//! Restores a snapshot or a kept copy, for `vault/snapshot-restore`.
//!
//! With a token, a snapshot goes through the only active server. Otherwise all servers stop and their data is moved
//! aside; one of them founds the cluster anew, and the others follow. [`super::fence`] deals with the lost servers that
//! come back.

use indexmap::IndexMap;

use super::guards::{self, NeededStorage};
use super::{VaultLogs, advise, among, read_servers_and_note};
use crate::address::place;
use crate::host::ReadOnlyScript;
use crate::raft::given_up::{self, GivenUpNote};
use crate::raft::refusals::WouldNotStart;
use crate::raft::seed::RestoreTargets;
use crate::raft::those;
use crate::recovery::{Case, Recovery};
use crate::refusal::{ListedReason, Refusals};
use crate::system::InspectionRequest;
use crate::vault::refusals::CannotGiveUpVault;
use crate::vault::server::{VaultServer, VaultServers};
use crate::vault::{Vault, risks};
use refloat_base::address::HostPort;
use refloat_quorum::{Advice, HostSet};

/// A snapshot is an archive that begins with meta.json.
const IS_COPY: ReadOnlyScript =
    ReadOnlyScript { name: "is-copy.sh", text: r#"[ -d "$1" ] || [ "$(gzip -dc <"$1" | head -c 9)" != meta.json ]"# };

pub struct VaultRestore {
    /// The path of the snapshot or the kept copy.
    pub snapshot: String,
    /// The host that has it; empty for the controller.
    pub snapshot_host: HostSet,
    /// The servers that stay out, and are fenced.
    pub lost: HostSet,
    pub has_token: bool,
    /// Whether it may replace the data of a cluster that has an active server.
    pub beside_leader: bool,
    /// Whether data is moved aside that may be newer.
    pub discard_data: bool,
}

#[derive(Default)]
pub struct VaultRestoreAnswers {
    /// Whether the source is a kept copy, which no running Vault takes.
    is_copy: bool,
    /// The reasons why a server would not start again.
    against_start: Refusals,
}

pub struct VaultRestorePlan {
    pub advice: Advice,
    pub targets: RestoreTargets,
    /// The note of the last forced quorum, as it is afterwards.
    pub note: GivenUpNote,
    /// `None` if the restore goes through the active server.
    pub founding: Option<VaultFounding>,
}

/// The start of a cluster from emptied servers.
pub struct VaultFounding {
    /// The server that gets the snapshot; `None` if all are lost.
    pub founder: Option<String>,
    pub others: HostSet,
    /// The lost servers that can be reached.
    pub fenceable: HostSet,
    /// The Raft port of each server as the controller can try it, by name.
    pub ports: IndexMap<String, String>,
}

impl Recovery for VaultRestore {
    type Product = Vault;
    type Answers = VaultRestoreAnswers;
    type Plan = VaultRestorePlan;

    fn reasons() -> Vec<ListedReason> {
        [
            CannotRestoreVault::ALL,
            CannotGiveUpVault::ALL,
            &guards::restart_reasons(),
            &guards::start_empty_reasons(),
            WouldNotStart::ALL,
            &guards::setup_reasons(NeededStorage::Raft),
        ]
        .concat()
    }

    async fn read(&self, request: &InspectionRequest<'_, Vault>) -> (VaultServers, VaultRestoreAnswers) {
        let servers = read_servers_and_note(request, VaultLogs::Always).await;
        let mut is_copy = false;
        for (host, _) in &request.hosts {
            if self.has_token && self.snapshot_host.iter().any(|name| name == host.name) {
                is_copy = host.script(IS_COPY, &[&self.snapshot]).await.is_ok_and(|output| output.exit == 0);
            }
        }
        let against_start = risks::can_stop(request, &servers, None).await;
        (servers, VaultRestoreAnswers { is_copy, against_start })
    }

    fn plan(&self, case: &Case<'_, Vault>, answers: &VaultRestoreAnswers, refusals: &mut Refusals) -> VaultRestorePlan {
        let servers = case.servers;
        let advice = advise(case);
        guards::setup(servers, NeededStorage::Raft, refusals);
        refusals.on(&advice.are.outsiders, CannotRestoreVault::Outsider);
        let active = those(servers, |server| self.beside_leader && server.own.active && !server.own.restoring);
        let (targets, founding) = match &active[..] {
            [leader] if self.has_token && !answers.is_copy && self.lost.is_empty() => {
                let unsealed = those(servers, |server| server.own.unsealed);
                guards::restart(servers, &unsealed, refusals);
                (RestoreTargets::through(leader, unsealed), None)
            }
            _ => {
                let is_led = !active.is_empty();
                let restored = servers.names().without(&self.lost);
                self.check_data(servers, &advice, is_led, refusals);
                guards::give_up(servers, &self.lost, &advice, refusals);
                guards::restart(servers, &restored, refusals);
                guards::start_empty(servers, &restored, refusals);
                refusals.when(restored.is_empty(), CannotRestoreVault::NoServer);
                let founding = self.founding(servers, &restored);
                (RestoreTargets { restored, ..RestoreTargets::emptying(servers.reachable(), is_led) }, Some(founding))
            }
        };
        refusals.append(&answers.against_start.among(&targets.restored));
        VaultRestorePlan { advice, note: given_up::after_restore(servers, &targets.restored), targets, founding }
    }
}

impl VaultRestore {
    /// Refuses to empty the servers while one may have better data than the snapshot, or data that no fence finds.
    fn check_data(&self, servers: &VaultServers, Advice { are, .. }: &Advice, is_led: bool, refusals: &mut Refusals) {
        if !self.discard_data {
            let ruined = among(servers, &are.damaged, |server| server.reading.log.floor.is_none());
            let usable = servers.reachable().without(&are.empty.union(&ruined));
            refusals.when(is_led, CannotRestoreVault::IsActive);
            refusals.when(!is_led && !usable.is_empty(), CannotRestoreVault::HasData { usable });
        }
        refusals.on(are.silent.without(&self.lost), CannotRestoreVault::Silent { all: self.lost.union(&are.silent) });
        guards::each(servers, &self.lost, refusals, |server| {
            let trouble = if server.has_data == Some(false) { None } else { server.own.settings_trouble.clone() };
            trouble.map(|trouble| CannotRestoreVault::OutOfReach { trouble })
        });
    }

    fn founding(&self, servers: &VaultServers, restored: &HostSet) -> VaultFounding {
        // a kept copy starts on its own host
        let rank = |server: &&VaultServer| (server.own.config.observer, !server.is_in(&self.snapshot_host));
        let founder =
            servers.iter().filter(|server| server.is_in(restored)).min_by_key(rank).map(|server| server.name.clone());
        VaultFounding {
            others: restored.without(founder.as_slice()),
            founder,
            fenceable: self.lost.intersection(&servers.reachable()),
            ports: servers.iter().map(|server| (server.name.clone(), raft_port(server))).collect(),
        }
    }
}

fn raft_port(server: &VaultServer) -> String {
    place(HostPort::split(&server.own.api_places[0]).host, HostPort::split(&server.rpc_address).port)
}

reasons! {
    /// A restore would fail, or lose more than it must.
    pub enum CannotRestoreVault {
        /// A host is of another cluster.
        Outsider as WrongTarget => "no server of this cluster; name only the others in `servers`";
        /// A server may have newer data (overrule: discard_data).
        HasData { usable: HostSet } as DataLoss =>
            "{usable} may have newer data than the snapshot, which vault/unseal or vault/quorum-loss would keep: \
             see `refloat diagnose`. To give it up, add `-p discard_data=true`";
        /// A server is active, and the restore cannot go through it (overrule: discard_data).
        IsActive as DataLoss =>
            "a server is active. It takes a snapshot with a token in VAULT_TOKEN that may use sys/storage/raft. \
             Without one, and for a kept copy, add `-p discard_data=true`, which stops all servers and moves their \
             data aside";
        /// All servers are named as lost.
        NoServer as WrongTarget => "no server is left: take one out of `lost`";
        /// A server cannot be reached (overrule: lost).
        Silent { all: HostSet } as DataLoss =>
            "it cannot be reached, and may have newer data than the snapshot. If it is gone for good, add `-p \
             lost={}`",
            all.join(",");
        /// The data of a lost server is not found.
        OutOfReach { trouble: String } as SplitBrain => "{trouble}, so its data is out of reach, and cannot be fenced";
    }
}
