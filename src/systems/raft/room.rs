//! The disk space that a recovery with peers.json needs: for the backup, and for the snapshot that the server then writes.

use serde_json::{Value as Json, json};

use super::node::Node;
use crate::host::{Answer, Host, NoAnswer, Printed, Script, typed};

/// Prints the KiB of the data folder, and then those of each snapshot in it. A folder that is partly unreadable still has a size.
const SIZES: Script = Script {
    name: "du -sk",
    text: r#"du -sk "$1/" | cut -f1 | grep . || echo 0
du -sk "$1"/raft/snapshots/*/ 2>/dev/null | cut -f1"#,
};

/// The room for peers.json and the first new entries.
const SPARE_KIB: u64 = 1024;

/// The size of the data in KiB, and the refusal if a disk lacks room.
pub(super) async fn room(host: &Host<'_>, node: &Node) -> Answer<(u64, Option<String>)> {
    let said = host.script(SIZES, &[&node.data_dir]).await.and_then(Printed::text)?;
    let sizes: Vec<u64> = said.split_whitespace().map(str::parse).collect::<Result<_, _>>().unwrap_or_default();
    let (&data, snapshots) = sizes.split_first().ok_or_else(|| NoAnswer::Unknown(format!("du said: {said}")))?;
    // the new snapshot also holds what the log has added. Most entries of a log overwrite others
    let log = data.saturating_sub(snapshots.iter().sum());
    let snapshot = data.min(snapshots.iter().max().unwrap_or(&0) + log / 4 + SPARE_KIB);
    let copies = node.pod.copies_at(&node.data_dir);
    // another disk, if the data folder is a mount point
    let beside = copies.rsplit_once('/').map(|(folder, _)| folder).filter(|it| !it.is_empty()).unwrap_or("/");
    for (purpose, folder, needed, remedy) in [
        ("the backup", beside, data, "Make room, or set the var `copies_at` to a path on another disk"),
        ("a new snapshot", &node.data_dir, snapshot, "Make room there"),
    ] {
        let free: u64 = typed(host.probe::<Json>(json!({ "disk": folder })).await?["free_bytes"].take())?;
        if free >> 10 <= needed {
            let figures = format!("it needs {} MiB, and {} MiB are free", needed.div_ceil(1024), free >> 20);
            return Ok((data, Some(format!("not enough disk space for {purpose} in {folder}: {figures}. {remedy}"))));
        }
    }
    Ok((data, None))
}

pub(super) fn lack_of_room(node: &Node, room: &Answer<(u64, Option<String>)>) -> Option<String> {
    match room {
        Ok((_, refusal)) => refusal.as_ref().map(|why| format!("{}: {why}", node.name)),
        Err(why) => Some(format!("{}: cannot tell whether the backup has room: {why}", node.name)),
    }
}
