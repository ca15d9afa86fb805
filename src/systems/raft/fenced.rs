//! Finds the copies that a fence has set aside. If the survivors are lost too, one of those may be newer than any backup.

use serde_json::{Value as Json, json};

use super::node::{Node, Product};
use crate::facts::LogState;
use crate::facts::raft::RaftLog;
use crate::quorum::Position;
use crate::systems::host::{Answer, Host, NoAnswer, Printed, Script};
use crate::systems::words::Messages;

/// The IDs of runs sort by time, so the last line is the latest.
const LIST: Script = Script { name: "fenced.sh", text: r#"ls -d -- "$1".fenced-* 2>/dev/null || true"# };
/// The keys of the probe `raft_log` that name a copy's files.
const FILES: [&str; 2] = ["path", "state_file"];

/// The last entry of a server's latest sound copy, and the ending of its files. `keys` are those of the log in use.
pub(super) async fn read(host: &Host<'_>, keys: &Json) -> Answer<Option<(Position, String)>> {
    let Some(path) = keys["path"].as_str() else { return Ok(None) };
    let listed = host.script(LIST, &[path]).await.and_then(Printed::text)?;
    for ending in listed.lines().rev().filter_map(|line| line.strip_prefix(path)) {
        let [file, state_file] = FILES.map(|key| keys[key].as_str().map(|file| format!("{file}{ending}")));
        let log: RaftLog = host.fact(json!({ "raft_log": { "path": file, "state_file": state_file } })).await;
        match (log.state, log.term, log.index) {
            (LogState::Read, Some(term), Some(index)) => {
                return Ok(Some((Position { term, index }, ending.to_owned())));
            }
            (LogState::Empty | LogState::Damaged, ..) => {}
            _ => return Err(NoAnswer::Unknown(format!("{path}{ending}: {}", log.error.unwrap_or_default()))),
        }
    }
    Ok(None)
}

/// Names the newest such copy in place of the cause `no_data`. That one gets the searches that failed.
pub(super) fn add(all: &mut Messages, Product { name, restore, .. }: &Product, nodes: &[Node]) {
    let copies = nodes.iter().filter_map(|it| Some((it.fenced.as_ref()?, it)));
    let Some(((Position { index, .. }, ending), it)) = copies.max_by_key(|((last, ending), _)| (ending, last)) else {
        if let Some(sentence) = all.0.get_mut("no_data").filter(|it| !it.is_empty()) {
            sentence.extend(nodes.iter().filter_map(|it| Some(format!(" {}: {}.", it.name, it.uncompared.as_ref()?))));
        }
        return;
    };
    let files = FILES
        .iter()
        .filter_map(|key| it.raft_log[key].as_str())
        .map(|file| format!("{file}{ending} in place of {file}"));
    let sentence = format!(
        "No data in use is sound, but {} has a sound copy up to index {index} that a fence has set aside. To go on with \
         it, stop {name} there, put {}, enable its service, and diagnose again. If your backup is newer, \
         restore that with {restore}.",
        it.name,
        files.collect::<Vec<_>>().join(" and ")
    );
    all.when("rolled_back", true, sentence);
    all.when("no_data", true, "");
}
