//! The progress of a server that turns clients away while it replays WAL.

use super::ask::{REPLAY, ScriptLines, ask};
use crate::host::InspectedHost;
use crate::postgres::model::{PostgresServer, PostgresStartProgress};

pub async fn progress(
    host: &InspectedHost<'_>,
    server: &PostgresServer,
    files: &ScriptLines,
) -> Option<PostgresStartProgress> {
    let is_rejecting = server.running && !(server.answers || server.hung || server.crowded || server.denied);
    // the status `standby` means that hot_standby is off, so no replay ends in an answer
    let is_first_start = files.has("status", "starting");
    let is_after_crash = files.has("status", "ready") && !files.has("has", "standby.signal");
    if !is_rejecting || !is_first_start && !is_after_crash {
        return None;
    }
    let process: String = files.get("startup")?;
    let said = ask(host, server, REPLAY, &[&process]).await.ok()?;
    Some(PostgresStartProgress {
        seconds: if is_first_start { files.seconds_since("started") } else { None },
        segment: said.get("last"),
        // a standby that lacks WAL goes back to ask its other sources
        advances: said.text("last") > said.text("first"),
    })
}
