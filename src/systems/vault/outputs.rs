//! The outputs of Vault.

use serde::{Serialize, Serializer};
use serde_json::{Value as Json, json};

use crate::cause::Cause;
use crate::findings::Findings;
use crate::outputs::{CauseMessages, merged};
use crate::proposal::JudgedProposals;
use crate::raft::safety_copy::SafetyCopies;
use crate::raft::{fence, force};
use crate::refusal::Refusals;
use crate::vault::server::{VaultDetails, VaultServer};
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
