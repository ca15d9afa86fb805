//! Finds the copies that earlier runs have set aside. If the data in use is lost, one of those may be newer than any backup.

use serde_json::json;

use super::compare::Profile;
use super::node::{Node, Product};
use crate::host::{Answer, Host, NoAnswer, Printed, Script};
use crate::words::Messages;
use refloat_facts::LogState;
use refloat_facts::raft::RaftLog;
use refloat_quorum::{Aside, Position};

/// Lists the logs that were moved aside, and the backups. It takes the log in use and `copies_at`, and fails if the
/// folder of either cannot be read.
const LIST: Script = Script {
    name: "fenced.sh",
    text: r#"for file; do [ ! -e "${file%/*}/" ] || ls "${file%/*}/" >/dev/null || exit; done
ls -d -- "$1".fenced-* "$1".failed-* "$1".old-* "$1".useless-* "$1".replaced-* "$2".before-* \
  "$2"/refloat.before-* 2>/dev/null || true"#,
};
/// The keys of the probe `raft_log` that name a copy's files.
const FILES: [&str; 2] = ["path", "state_file"];

/// The IDs of runs sort by time.
fn run_of(file: &str) -> &str {
    file.trim_end_matches(".tar.gz").rsplit('-').next().unwrap_or_default()
}

/// A server's latest copy that is not shown to be useless.
pub(super) async fn read(
    host: &Host<'_>,
    Profile { raft_log: keys, copies_at, .. }: &Profile,
) -> Answer<Option<Aside>> {
    let Some(path) = keys["path"].as_str() else { return Ok(None) };
    let listed = host.script(LIST, &[path, copies_at]).await.and_then(Printed::text)?;
    // any other ending is that of an unfinished backup
    let mut files: Vec<&str> = listed.lines().filter(|file| !run_of(file).contains('.')).collect();
    files.sort_by_key(|file| run_of(file));
    for file in files.into_iter().rev() {
        let Some(ending) = file.strip_prefix(path) else { return Ok(Some(Aside { file: file.into(), last: None })) };
        let state_file = keys["state_file"].as_str().map(|name| format!("{name}{ending}"));
        let log: RaftLog = host.fact(json!({ "raft_log": { "path": file, "state_file": state_file } })).await;
        match (log.state, log.term.zip(log.index)) {
            (LogState::Read, Some((term, index))) => {
                return Ok(Some(Aside { file: file.into(), last: Some(Position { term, index }) }));
            }
            (LogState::Empty | LogState::Damaged, _) => {}
            _ => return Err(NoAnswer::Unknown(format!("{file}: {}", log.error.unwrap_or_default()))),
        }
    }
    Ok(None)
}

/// Names the newest such copy in place of the cause `no_data`. That one gets the searches that failed.
pub(super) fn add(all: &mut Messages, Product { name, restore, .. }: &Product, nodes: &[Node]) {
    let copies = nodes.iter().filter_map(|it| Some((it.fenced.as_ref()?, it)));
    // a run backs up the copy that it keeps
    let newest = copies.max_by_key(|(copy, _)| (run_of(&copy.file), copy.last.is_none(), copy.last));
    let Some((Aside { file, last }, it)) = newest else {
        for (host, why) in nodes.iter().filter_map(|it| Some((&it.name, it.uncompared.as_ref()?))) {
            all.append("no_data", &format!("{host}: {why}."));
        }
        return;
    };
    let (copy, way) = if let Some(Position { index, .. }) = last {
        let ending = file.strip_prefix(it.raft_log["path"].as_str().unwrap_or_default()).unwrap_or_default();
        let used = FILES.iter().filter_map(|key| it.raft_log[key].as_str());
        let moves: Vec<String> = used.map(|file| format!("{file}{ending} in place of {file}")).collect();
        (format!("a sound copy up to index {index}"), moves.join(" and ") + &format!(", likewise any node-id{ending}"))
    } else {
        ("a backup of its data".to_owned(), format!("the files of {file} in place of those in {}", it.data_dir))
    };
    let sentence = format!(
        "No data in use is sound, but {} has {copy} from an earlier recovery. To go on with it, stop {name} there, put \
         {way}, enable its service, and diagnose again. If your own backup is newer, restore that with {restore}.",
        it.name
    );
    all.when("rolled_back", true, sentence);
    all.when("no_data", true, "");
}
