//! The end of a server's WAL. Only the files tell: a standby that was restarted reports less than it has.

use super::ask::{LIVE, ScriptLines, WAL, ask};
use crate::host::{HostAnswer, InspectedHost};
use crate::postgres::model::{PostgresRole, PostgresServer, TimelineFork};
use crate::text::mentions;

/// The reason why a copy is damaged or unknown.
pub type CopyFlaw = Option<(PostgresRole, String)>;

fn hex(digits: Option<&str>) -> Option<u64> {
    u32::from_str_radix(digits?, 16).ok().map(u64::from)
}

fn position(lsn: &str) -> Option<u64> {
    Some(hex(lsn.split('/').next())? << 32 | hex(lsn.split('/').nth(1))?)
}

fn lsn(position: u64) -> String {
    format!("{:X}/{:X}", position >> 32, position & 0xFFFF_FFFF)
}

/// The position, the mark and the time of a record.
fn record(dump: &ScriptLines, key: &str) -> Option<(u64, String, String)> {
    let line = dump.text(key);
    let at = position(line.split_once("lsn: ")?.1.split(',').next()?)?;
    let mark = crc::Crc::<u32>::new(&crc::CRC_32_CKSUM).checksum(line.trim().as_bytes());
    Some((at, mark.to_string(), line.split_once("desc: ").unwrap_or_default().1.to_owned()))
}

/// Takes the end of a dump that begins at `start`. If it has no commit, one is assumed just before it.
fn take(server: &mut PostgresServer, dump: &ScriptLines, start: u64) -> Option<()> {
    (server.last_record, server.mark, _) = record(dump, "record").filter(|last| last.0 >= server.last_record)?;
    let assumed = (start.saturating_sub(1), String::new(), String::new());
    (server.last_commit, server.commit_mark, server.committed) = record(dump, "commit").unwrap_or(assumed);
    server.committed = server.committed.split(['.', 'U']).next()?.trim().to_owned();
    Some(())
}

async fn dump(
    host: &InspectedHost<'_>,
    server: &PostgresServer,
    from: u64,
    to: Option<u64>,
) -> HostAnswer<ScriptLines> {
    let args = ["-t", &server.timeline.to_string(), "-s", &lsn(from), "-e", &lsn(to.unwrap_or(0))];
    ask(host, server, WAL, &args[..if to.is_some() { 6 } else { 4 }]).await
}

pub async fn read(
    host: &InspectedHost<'_>,
    server: &mut PostgresServer,
    control: &ScriptLines,
    live: &ScriptLines,
) -> HostAnswer<CopyFlaw> {
    let all = ask(host, server, WAL, &[]).await?;
    let size = control.get("Bytes per WAL segment").unwrap_or(16 << 20);
    let start = |segment: &str| Some((hex(segment.get(8..16))? << 32) + hex(segment.get(16..24))? * size);
    // an empty folder behind a link may be the mount point of a missing disk
    let without = if all.has("emptied", "yes") { PostgresRole::Damaged } else { PostgresRole::Unknown };
    let mut flaw = (without, all.get("error").unwrap_or(format!("{}/pg_wal has no WAL", server.data)));
    for scan in all.0.split("scan=").skip(1).map(|scan| ScriptLines(scan.to_owned())) {
        // pg_waldump also fails where the WAL ends, or a segment is gone. After any other failure, more may follow.
        let ends = ["error in WAL record", "valid record", "segment size", ": read ", "No such file", "not find file"];
        if let Some(error) = scan.get::<String>("error").filter(|error| !mentions(error, &ends)) {
            flaw = (PostgresRole::Unknown, error);
            break;
        }
        flaw = (PostgresRole::Damaged, "its WAL has no valid record".to_owned());
        if take(server, &scan, start(&scan.0).unwrap_or(0)).is_some() {
            server.timeline = hex(scan.0.get(..8)).unwrap_or(0);
        }
    }
    if server.timeline == 0 {
        return Ok(Some(flaw));
    }
    let fork = |(parent, at): (&str, &str)| Some(TimelineFork { timeline: parent.parse().ok()?, at: position(at)? });
    server.forks = all.all("fork").iter().filter_map(|line| fork(line.split_once(char::is_whitespace)?)).collect();
    server.oldest = start(&all.text("oldest")).unwrap_or(0);
    server.system = control.text("Database system identifier");
    // Only initdb, in the first segment, and pg_resetwal write a record without a predecessor.
    let first =
        record(&all, "first").filter(|first| first.0 >= 2 * size && all.text("first").contains("prev 0/00000000,"));
    server.reset_at = first.map_or(0, |first| first.0);
    if server.reset_at == server.last_record && control.has("has", "standby.signal") {
        return Ok(Some((
            PostgresRole::Damaged,
            "pg_resetwal has run on it, so it cannot start as a standby".to_owned(),
        )));
    }
    server.rewindable =
        control.has("wal_log_hints setting", "on") || control.get("Data page checksum version") > Some(0);
    // Damage in WAL that is no longer needed hides the records after it. These positions show that there are some.
    let [redo, needed] =
        ["Latest checkpoint's REDO location", "Minimum recovery ending location"].map(|key| control.text(key));
    let [redo, needed, reached] = [redo, needed, live.text("reached")].map(|at| position(&at).unwrap_or(0));
    if redo > server.last_record {
        let since = dump(host, server, redo, None).await?;
        take(server, &since, redo);
    }
    let end = if reached == 0 && server.role == PostgresRole::Standby { needed } else { reached };
    let error = if end > server.last_record {
        dump(host, server, server.last_record, Some(end)).await?.text("error")
    } else {
        String::new()
    };
    if reached == 0 && !error.is_empty() {
        server.needs_wal = needed;
    } else if error.contains("error in WAL record") {
        server.last_record = reached - 1;
        server.last_commit = reached - 1;
        server.mark = format!("unread: {error}");
        (server.committed, server.commit_mark) = Default::default();
    }
    server.lsn = Some(lsn(server.last_record));
    // A primary that went back in time streams each segment from its start. Then no record begins where the standby
    // has got to, or a later commit stands before that.
    if server.role == PostgresRole::Standby && reached > 0 {
        let (before, at) = tokio::join!(
            dump(host, server, (reached - 1) / size.max(1) * size, Some(reached)),
            mark(host, server, reached)
        );
        let is_torn = at? == "none" && !reached.is_multiple_of(control.get("WAL block size").unwrap_or(8192));
        if is_torn
            || record(&before?, "ended").zip(live.get::<String>("applied")).is_some_and(|(last, time)| last.2 > time)
        {
            let now = ask(host, server, LIVE, &[]).await?;
            server.overwritten = ["reached", "applied"].iter().all(|key| now.text(key) == live.text(key));
        }
    }
    Ok(None)
}

/// Whether the checkpoint at which it would start is shown to be gone. Its log says so too, but in any language.
pub async fn lacks_checkpoint(host: &InspectedHost<'_>, server: &PostgresServer, control: &ScriptLines) -> bool {
    let at = position(&control.text("Latest checkpoint location"));
    // a base backup starts elsewhere, and a standby may fetch the record
    if control.has("has", "backup_label") || server.role != PostgresRole::Primary {
        return false;
    }
    let Some(at) = at else {
        return false;
    };
    let gone = ["valid record", "error in WAL record", "could not find file"];
    mark(host, server, at).await.is_ok_and(|mark| mark == "none" || mentions(&mark, &gone))
}

/// The mark of the record at a position. The segment in which a timeline ends may be left only under a later one.
pub async fn mark(host: &InspectedHost<'_>, server: &PostgresServer, at: u64) -> HostAnswer<String> {
    let known = [(server.last_record, &server.mark), (server.last_commit, &server.commit_mark)];
    if let Some((_, mark)) = known.into_iter().find(|known| known.0 == at && !known.1.is_empty()) {
        return Ok(mark.clone());
    }
    let mut said = ScriptLines::default();
    for line in server.forks.iter().filter(|fork| fork.at > at).map(|fork| fork.timeline).chain([server.timeline]) {
        said = ask(host, server, WAL, &["-n", "1", "-s", &lsn(at), "-t", &line.to_string()]).await?;
        if !said.0.contains("could not find file") {
            break;
        }
    }
    let found = record(&said, "record").map(|(begins, mark, _)| if begins == at { mark } else { "none".to_owned() });
    Ok(found.unwrap_or(format!("unread: {}", said.text("error"))))
}
