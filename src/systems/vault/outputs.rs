//! The promised outputs and targets of Vault. They are flat, so each plan writes its own part of them.

use serde::{Serialize, Serializer};
use serde_json::{Value as Json, json};

use super::recovery::fence::{VaultFencePlan, VaultReturnedPlan};
use super::recovery::force_quorum::VaultForcePlan;
use super::recovery::new_address::VaultMovePlan;
use super::recovery::rejoin::VaultRejoinPlan;
use super::recovery::remove_servers::VaultRemovePlan;
use super::recovery::restore::VaultRestorePlan;
use super::recovery::rolling_restart::VaultRestartPlan;
use super::recovery::unseal::VaultUnsealPlan;
use super::server::{VaultDetails, VaultServer, VaultServers};
use super::{Vault, words};
use crate::cause::Cause;
use crate::findings::Findings;
use crate::outputs::{CauseMessages, merged};
use crate::proposal::JudgedProposals;
use crate::raft::safety_copy::SafetyCopies;
use crate::raft::{fence, force, restart, seed};
use crate::recovery::Promised;
use crate::refusal::Refusals;
use crate::system::Inspection;
use refloat_quorum::{self as quorum, Advice, HostSet};

/// The causes beside those of Raft, in the order in which they are shown.
const CAUSES: &[Cause] =
    &[Cause::UNSUPPORTED, Cause::WAITS_FOR, Cause::STALE, Cause::SEAL, Cause::API_REFUSES, Cause::MOVED];

pub fn messages(found: &Findings) -> CauseMessages {
    CauseMessages::of(found, &[crate::outputs::RAFT_CAUSES, CAUSES], super::causes::DECLARED)
}

/// The outputs of a server.
#[derive(Default)]
pub struct VaultServerOutputs(pub VaultServer);

impl Serialize for VaultServerOutputs {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        let Self(server) = self;
        let VaultServer { own: own @ VaultDetails { vars, near, copy, settings, .. }, disk, .. } = server;
        let (ids, peers): (Vec<_>, Vec<_>) = copy.servers.iter().map(|member| (&member.id, &member.address)).unzip();
        let raft = json!({
            "from": "disk",
            "term": disk.term,
            "index": disk.index,
            "since": disk.since.unwrap_or(0),
            "servers": disk.servers.clone().unwrap_or_default(),
            "leader": if own.active { &server.rpc_address } else { "" },
        });
        let more = json!({
            "age": server.age_seconds.unwrap_or(0),
            "running": settings.launch.running.unwrap_or(own.raw_status.is_some()),
            "has_service": server.running || own.manager.is_some() || settings.launch.found != Some(false),
            "data_dir_given": vars.vault_data_dir.is_some(),
            "settings_files": server.settings_paths,
            "raft_files": server.log_at().files(),
            "raft": server.raft().map(|_| raft),
            "copy": merged(copy, json!({ "error": own.copy_error, "terms": (!ids.is_empty()).then_some(&copy.terms) })),
            "damage": server.has_data.and(disk.damage.as_ref()),
            "pending": server.is_pending(),
            "ids": ids,
            "peers": peers,
            "unmounted": server.volume.unmounted,
            "disk_full": server.volume.full == Some(true),
            "observer": own.config.observer,
            "unsupported": server.unsupported(),
            "committed": own.committed,
            "client_place": server.client_place(),
            "join_addr": server.join_addr(),
            "forwarded_for": near.forwarded_for(),
            "snapshot_limits": near.snapshot_limits(),
            "redacted": near.redact_addresses == Some(true),
            "known_as": [Some(&server.rpc_address), server.own_rpc_address.as_ref().or(server.node_id.as_ref())],
            "is_openbao": server.is_openbao(),
            "ca": vars.vault_ca,
            "tls_server_name": vars.vault_tls_server_name,
        });
        merged(server, more).serialize(to)
    }
}

#[derive(Default, Serialize)]
pub struct VaultOutputs {
    #[serde(flatten)]
    pub advice: Advice,
    pub messages: CauseMessages,
    pub survey: Option<VaultSurvey>,
    pub ways: JudgedProposals,
    pub overview: String,
    /// Why the way does not fit the outage; otherwise empty.
    pub needless: Refusals,
    /// The servers whose writes a join gives up.
    pub loses: HostSet,
    /// The number of keys that unseal Vault.
    pub threshold: Option<u32>,
    /// Whether Vault answers on a host that SSH does not reach.
    pub may_be_led: bool,
    pub forced: force::ForcedOutput,
    /// The `folder`, `archive` and contents (`holds`) of each safety copy, by host.
    pub safety_copies: SafetyCopies,
    pub late: fence::LateFenceOutput,
}

/// The state in Vault's words, and the params and losses of the proposed runbooks.
#[derive(Default, Serialize)]
pub struct VaultSurvey {
    pub summary: String,
    pub hosts: Vec<Json>,
    pub waits_for: Vec<&'static str>,
    pub leads: bool,
    pub to_unseal: HostSet,
    pub to_rejoin: HostSet,
    pub rejoin_loses: String,
    pub outsiders: HostSet,
    pub voting: Option<HostSet>,
    pub missing: HostSet,
    pub outsider: bool,
    pub to_restart: HostSet,
    pub fences: crate::raft::given_up::FencesOutput,
}

/// A line of the survey's table.
pub fn row(server: &VaultServer, row: &quorum::SurveyRow) -> Json {
    json!({
        "server": row.server,
        "reachable": row.reachable,
        "running": row.running.map(|_| server.running),
        "sealed": server.own.seal_status.sealed,
        "voter": row.voter,
        "active": row.reachable.then_some(server.own.active),
        "index": server.raft().map(|log| log.index),
        "why": row.why,
    })
}

#[derive(Default, Serialize)]
pub struct VaultTargets {
    /// The reachable servers.
    pub up: HostSet,
    /// The servers to unseal; for `remove`, the active server.
    pub waking: HostSet,
    /// Those of them that wait for an active server.
    pub later: HostSet,
    /// The servers that stay sealed.
    pub left: HostSet,
    /// The members whose copy is unknown.
    pub unread: HostSet,
    /// The servers to stop before a start.
    pub to_stop: HostSet,
    /// The servers of which one will be active.
    pub may_lead: HostSet,
    /// The servers that do not get the snapshot in a restore.
    pub others: HostSet,
    /// The server to join.
    pub contact: Option<String>,
    #[serde(flatten)]
    pub restore: seed::RestoreTargets,
    #[serde(flatten)]
    pub force: force::ForceTargets,
    #[serde(flatten)]
    pub restart: restart::RestartTargets,
}

/// The outputs that a survey and every way have.
pub(super) fn common(servers: &VaultServers) -> Inspection<Vault> {
    let threshold = servers.iter().find_map(|server| server.own.seal_status.t.filter(|keys| *keys > 0));
    Inspection {
        cluster: VaultOutputs { overview: words::overview(servers), threshold, ..VaultOutputs::default() },
        targets: VaultTargets { up: servers.reachable(), ..VaultTargets::default() },
        ..Inspection::default()
    }
}

/// Writes the output `needless`, for which the next step of the runbook refuses.
fn write_needless(needless: Refusals, outputs: &mut Inspection<Vault>) {
    outputs.deferred.append(&needless);
    outputs.cluster.needless = needless;
}

impl Promised<Vault> for VaultUnsealPlan {
    fn write(self, outputs: &mut Inspection<Vault>) {
        write_needless(self.needless, outputs);
        outputs.cluster.advice = self.advice;
        outputs.cluster.may_be_led = self.may_be_led;
        outputs.cluster.safety_copies = self.safety_copies;
        outputs.targets.waking = self.targets.waking;
        outputs.targets.later = self.targets.later;
        outputs.targets.left = self.targets.left;
        outputs.targets.unread = self.targets.unread;
        outputs.targets.may_lead = self.targets.may_lead;
        outputs.targets.to_stop = self.targets.to_stop;
        outputs.targets.force.to_back_up = self.targets.to_back_up;
    }
}

impl Promised<Vault> for VaultRestartPlan {
    fn write(self, outputs: &mut Inspection<Vault>) {
        write_needless(self.needless, outputs);
        outputs.needs = self.named;
        outputs.cluster.advice = self.advice;
        outputs.targets.waking = self.targets.all();
        outputs.targets.restart = self.targets;
    }
}

impl Promised<Vault> for VaultMovePlan {
    fn write(self, outputs: &mut Inspection<Vault>) {
        write_needless(self.needless, outputs);
        outputs.cluster.advice = self.advice;
        outputs.cluster.safety_copies = self.safety_copies;
        outputs.targets.waking = self.moved;
        outputs.targets.force.to_back_up = self.to_back_up;
    }
}

impl Promised<Vault> for VaultRejoinPlan {
    fn write(self, outputs: &mut Inspection<Vault>) {
        write_needless(self.needless, outputs);
        outputs.cluster.advice = self.advice;
        outputs.cluster.loses = self.loses;
        outputs.targets.waking = self.joining;
        outputs.targets.contact = self.contact;
        outputs.targets.may_lead = self.may_lead;
    }
}

impl Promised<Vault> for VaultRemovePlan {
    fn write(self, outputs: &mut Inspection<Vault>) {
        write_needless(self.needless, outputs);
        outputs.cluster.advice = self.advice;
        outputs.targets.waking = self.active;
    }
}

impl Promised<Vault> for VaultForcePlan {
    fn write(self, outputs: &mut Inspection<Vault>) {
        outputs.needs.clone_from(&self.survivors);
        outputs.deferred.append(&self.forced.needless);
        outputs.cluster.advice = self.advice;
        outputs.cluster.forced = self.forced;
        outputs.cluster.safety_copies = self.safety_copies;
        outputs.targets.waking = self.survivors;
        outputs.targets.force = self.targets;
    }
}

impl Promised<Vault> for VaultRestorePlan {
    fn write(self, outputs: &mut Inspection<Vault>) {
        outputs.cluster.advice = self.advice;
        outputs.cluster.forced.note = self.note;
        if let Some(founding) = self.founding {
            // no copy is kept, so a server that returns may have any later write
            let start = force::LastEntry { term: Some(0), index: 0 };
            outputs.cluster.forced.entries.extend(founding.founder.clone().map(|name| (name, start)));
            outputs.cluster.forced.ports = founding.ports;
            outputs.targets.waking = HostSet::of(&founding.founder);
            outputs.targets.others = founding.others;
            outputs.targets.force.newest = founding.founder;
            outputs.targets.force.fenceable = founding.fenceable;
        } else {
            outputs.targets.waking.clone_from(&self.targets.restored);
            outputs.targets.force.newest.clone_from(&self.targets.leading);
        }
        outputs.targets.restore = self.targets;
    }
}

impl Promised<Vault> for VaultReturnedPlan {
    fn write(self, outputs: &mut Inspection<Vault>) {
        outputs.deferred.append(&self.forced.needless);
        outputs.cluster.advice = self.advice;
        outputs.cluster.forced = self.forced;
        outputs.targets.force = self.targets;
    }
}

impl Promised<Vault> for VaultFencePlan {
    fn write(self, outputs: &mut Inspection<Vault>) {
        outputs.deferred.append(&self.late.hidden);
        outputs.cluster.advice = self.advice;
        outputs.cluster.late = self.late;
    }
}

pub fn examples() -> (Vec<VaultServerOutputs>, Vec<VaultOutputs>) {
    let mut server: VaultServer = crate::outputs::full_server();
    server.own.copy = server.log.clone();
    (
        vec![VaultServerOutputs(server)],
        vec![VaultOutputs {
            advice: crate::outputs::full_advice(),
            survey: Some(VaultSurvey::default()),
            ..VaultOutputs::default()
        }],
    )
}
