//! Decides whether a snapshot will do, and says what its restore gives up.

use serde_json::{Value as Json, json};

use super::model::{Params, Server, those};
use super::ways::Plan;
use crate::host::{Answer, Host, Printed, Script, ask_if};
use crate::raft::seed::{Joins, Seed};
use crate::system::Context;

const LEFT: Script = Script {
    name: "left.sh",
    text: r#"ls -d "$1"/keystore/*.nks.json "$1"/raft.*-* "$1".before-* "$1"/refloat.before-* 2>/dev/null || true"#,
};

/// A server's keys and earlier copies, and whether its log is shown to be of another cluster than the snapshot.
pub(super) type Left = (Answer<String>, bool);

pub(super) async fn read(host: &Host<'_>, it: &Server, params: &Params) -> Left {
    let id = params.saved["cluster"].as_str().unwrap_or_default();
    let (leads, grep) = (it.reading.leader == it.reading.address, ["grep", "-rqaF", "-e", id, &it.raft_dir]);
    let found = ask_if(leads && !id.is_empty(), host.within(600).program(&grep)).await;
    (
        host.script(LEFT, &[&it.data_dir]).await.and_then(Printed::text),
        matches!(found, Some(Ok(Printed { exit: 1, .. }))),
    )
}

pub(super) fn judge(plan: &mut Plan<'_>, left: &[Left], joins: &Joins, context: &Context) -> Json {
    let (mut lines, mut has_keystore, mut new) = (plan.restore(), false, Vec::new());
    let Plan { all, params: Params { snapshot, saved, token, without_keys, .. }, advice, targets, refuse } = plan;
    for (it, (files, is_new)) in all.iter().zip(left).filter(|(it, _)| it.is_in(&targets.awaited)) {
        let name = &it.reading.name;
        refuse.0.extend(files.as_ref().err().map(|why| format!("{name}: cannot look for keys and copies: {why}")));
        for file in files.iter().flat_map(|it| it.lines()) {
            let is_key = file.ends_with(".nks.json");
            has_keystore |= is_key;
            lines.extend((!is_key).then(|| format!("{name} has {file} from an earlier recovery, which may be newer.")));
        }
        new.extend(is_new.then(|| name.clone()));
    }
    // servers that have all lost their data form a new cluster by themselves
    if !new.is_empty() && new == advice.are.leaders {
        targets.leaderless.clear();
        lines.push("Nomad has a leader now, of another cluster than the snapshot's. That cluster is stopped.".into());
    }
    let list = |json: &Json, key: &str| -> Vec<String> {
        json.as_array().into_iter().flatten().filter_map(|it| Some(it.pointer(key)?.as_str()?.into())).collect()
    };
    let servers = list(&saved["meta"]["Configuration"]["Servers"], "/Address");
    let wrappers = list(&saved["providers"], "");
    if those(all, |it| it.is_in(&targets.awaited) && servers.contains(&it.rpc_address)).is_empty() {
        lines.push(format!("It was taken on other servers: {}. Check that it is of this region.", servers.join(", ")));
    }
    // before Nomad 1.9, they are only in the keystore
    let keys_lost = saved["keys"] == "redacted" || saved["keys"] == "absent" && !has_keystore;
    if keys_lost {
        lines.push("The root keys are gone: no old variable can be read, and workloads need new identities.".into());
    } else if !wrappers.is_empty() && !wrappers.contains(&"aead".into()) {
        lines.push(format!("Its root keys need {}, with the `keyring` block of that time.", wrappers.join(", ")));
    }
    let index = saved["meta"]["Index"].as_u64().unwrap_or(0);
    refuse.when(
        index == 0 && snapshot != "/dev/null",
        format!("{snapshot} is missing, damaged or no snapshot: check `snapshot` and `snapshot_host`"),
    );
    refuse.when(
        keys_lost && !*without_keys,
        "the snapshot has no root keys, so no variable can be read. Take one \
        that was saved without `-redact`; for one from before Nomad 1.9, put the files of server/keystore back. To do \
        without, add `-p without_keys=true`",
    );
    let needs_token = all.iter().any(|it| it.is_in(&targets.awaited) && it.acls) && (token.is_some() || keys_lost);
    refuse.when(
        index > 0 && needs_token && saved["token"] != "management",
        "ACLs are on: export a management token \
        that is in the snapshot as NOMAD_TOKEN. If you have none and the snapshot has its keys, unset it",
    );
    // its ID ends with the milliseconds since 1970
    let millis = saved["meta"]["ID"].as_str().and_then(|id| id.rsplit('-').next()?.parse::<u64>().ok()).unwrap_or(0);
    targets.following.clear();
    targets.scout = targets.awaited.iter().find(|name| Some(*name) != targets.guide.as_ref()).cloned();
    let founder = all.iter().find(|it| it.is_in(targets.guide.as_slice()));
    let seed =
        founder.map(|it| Seed::of(it.reading.id.as_deref(), &it.rpc_address, 3, joins, context)).unwrap_or_default();
    let warnings = seed.left_out.clone() + &lines.join("\n");
    json!({ "index": index, "saved_at": millis / 1000, "keys_lost": keys_lost, "warnings": warnings, "seed": seed })
}
