//! Decides whether a snapshot will do, and says what its restore gives up.

use serde::{Deserialize, Serialize};

use super::model::{NomadParams, NomadServer};
use super::ways::Plan;
use crate::host::{HostAnswer, InspectedHost, ReadOnlyScript, ScriptOutput, ask_if};
use crate::nomad::outputs::NomadRestoreOutputs;
use crate::nomad::refusals::CannotRestoreNomad;
use crate::nomad::words::NomadRestoreWarning;
use crate::raft::seed::{JoinLists, RestoreSeed};
use crate::raft::snapshot::SnapshotMeta;
use crate::system::InspectionContext;
use refloat_quorum::{Advice, HostSet};

const LEFT: ReadOnlyScript = ReadOnlyScript {
    name: "left.sh",
    text: r#"ls -d "$1"/keystore/*.nks.json "$1"/raft.*-* "$1".before-* "$1"/refloat.before-* 2>/dev/null || true"#,
};

/// The output of snapshot.sh.
#[derive(Default, Serialize, Deserialize)]
#[serde(default)]
pub struct NomadBackup {
    /// Why it cannot be restored.
    error: Option<String>,
    /// Empty for a kept copy.
    meta: SnapshotMeta,
    is_copy: bool,
    cluster: String,
    keys: RootKeys,
    /// The kinds of service that wrap those keys.
    providers: Vec<String>,
    token: TokenKind,
}

#[derive(Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
enum RootKeys {
    Redacted,
    Absent,
    #[default]
    #[serde(other)]
    Other,
}

#[derive(Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
enum TokenKind {
    Management,
    #[default]
    #[serde(other)]
    Other,
}

/// The remains of a cluster on a server.
pub struct NomadRemains {
    /// Its keys and earlier copies, a line each.
    files: HostAnswer<String>,
    /// Whether its log is shown to be of another cluster than the snapshot.
    is_new: bool,
    /// Whether it leads, and accepts the token for a snapshot.
    takes_snapshot: bool,
}

pub(super) async fn read(host: &InspectedHost<'_>, it: &NomadServer, params: &NomadParams) -> NomadRemains {
    let id = &params.saved.cluster;
    let leads = it.reading.leader == it.reading.address;
    let grep = ["grep", "-rqaF", "-e", id, &it.raft_dir];
    let found = ask_if(leads && !id.is_empty(), host.within(600).program(&grep)).await;
    // only a management token may read this
    let peers = ask_if(leads && params.beside_leader, host.get("nomad", "/v1/operator/raft/configuration")).await;
    NomadRemains {
        takes_snapshot: peers.is_some_and(|it| it.is_ok_and(|it| it.status == 200)),
        files: host.script(LEFT, &[&it.data_dir]).await.and_then(ScriptOutput::text),
        is_new: matches!(found, Some(Ok(ScriptOutput { exit: 1, .. }))),
    }
}

/// The only leader, if the restore goes through it.
pub(super) fn leading<'a>(all: &'a [NomadServer], left: &[NomadRemains], advice: &Advice) -> Option<&'a String> {
    let (it, _) =
        all.iter().zip(left).find(|(it, left)| left.takes_snapshot && *advice.are.leaders == [it.name.clone()])?;
    Some(&it.name)
}

/// `with_data` are the servers whose data is moved aside.
pub(super) fn judge(
    plan: &mut Plan<'_>,
    with_data: &HostSet,
    left: &[NomadRemains],
    joins: &JoinLists,
    context: &InspectionContext,
) -> NomadRestoreOutputs {
    let Plan { all, params: NomadParams { snapshot, saved, token, without_keys, .. }, advice, targets, refuse } = plan;
    let mut warnings: Vec<_> = with_data.iter().map(|name| NomadRestoreWarning::HasData(name)).collect();
    let mut has_keystore = false;
    let mut new = HostSet::new();
    for (it, NomadRemains { files, is_new, .. }) in all.iter().zip(left).filter(|(it, _)| it.is_in(&targets.awaited)) {
        refuse.of_host(&it.name, files.clone().err().map(|why| CannotRestoreNomad::FilesUnknown { why }));
        for file in files.iter().flat_map(|it| it.lines()) {
            if file.ends_with(".nks.json") {
                has_keystore = true;
            } else if file != snapshot.trim_end_matches('/') {
                warnings.push(NomadRestoreWarning::HasCopy(&it.name, file));
            }
        }
        if *is_new {
            new.insert(it.name.clone());
        }
    }
    // servers that have all lost their data form a new cluster by themselves
    if !new.is_empty() && new == advice.are.leaders {
        targets.restore.leaderless = HostSet::new();
        warnings.push(NomadRestoreWarning::NewCluster);
    }
    // before Nomad 1.9, they are only in the keystore
    let keys_lost = saved.keys == RootKeys::Redacted || saved.keys == RootKeys::Absent && !has_keystore;
    if keys_lost {
        warnings.push(NomadRestoreWarning::NoKeys);
    } else if !saved.providers.is_empty() && !saved.providers.contains(&"aead".into()) {
        warnings.push(NomadRestoreWarning::WrappedKeys(&saved.providers));
    }

    let index = saved.meta.index;
    let is_read = saved.error.is_none() && (index > 0 || saved.is_copy);
    let why = saved.error.clone().unwrap_or("is missing, corrupt or no snapshot".into());
    refuse
        .when(!is_read && snapshot != "/dev/null", CannotRestoreNomad::NoSnapshot { snapshot: snapshot.clone(), why });
    refuse.when(is_read && keys_lost && !*without_keys, CannotRestoreNomad::NoKeys);
    let needs_token = all.iter().any(|it| it.is_in(&targets.awaited) && it.own.acls) && (token.is_some() || keys_lost);
    refuse.when(is_read && needs_token && saved.token != TokenKind::Management, CannotRestoreNomad::TokenNotInIt);

    targets.following = targets.following.without(&targets.restore.emptied);
    targets.scout = targets.restore.emptied.without(targets.guide.as_slice()).first().cloned();
    let founder = all.named(targets.guide.as_ref()).filter(|it| it.is_in(&targets.restore.emptied));
    targets.founder = founder.map(|it| it.name.clone());
    let seed =
        founder.map(|it| RestoreSeed::of(it.id.as_deref(), &it.rpc_address, 3, joins, context)).unwrap_or_default();
    let warnings =
        seed.left_out.clone() + &warnings.iter().map(NomadRestoreWarning::line).collect::<Vec<_>>().join("\n");
    NomadRestoreOutputs { index, saved_at: saved.meta.saved_at().unwrap_or(0), keys_lost, warnings, seed }
}
