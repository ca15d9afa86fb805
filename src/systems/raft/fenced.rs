//! Finds the copies that earlier runs have set aside. If the data in use is lost, one of those may be newer than any backup.

use super::causes::RaftFindings;
use super::compare::ServerProfile;
use crate::cause::Cause;
use crate::fact::RaftLogAt;
use crate::host::{HostAnswer, InspectedHost, NoAnswer, ReadOnlyScript, ScriptOutput};
use crate::raft::evidence::RaftEvidence;
use refloat_facts::LogState;
use refloat_quorum::{LogKind, LogReading, RaftPosition, SetAsideLog};

/// Lists the logs that were moved aside, and the backups. It takes the log in use and `copies_at`, and fails if the
/// folder of either cannot be read.
const LIST: ReadOnlyScript = ReadOnlyScript {
    name: "fenced.sh",
    text: r#"for file; do [ ! -e "${file%/*}/" ] || ls "${file%/*}/" >/dev/null || exit; done
ls -d -- "$1".fenced-* "$1".failed-* "$1".old-* "$1".useless-* "$1".replaced-* "$2".before-* \
  "$2"/refloat.before-* 2>/dev/null || true"#,
};

/// The IDs of runs sort by time.
fn run_of(file: &str) -> &str {
    file.trim_end_matches(".tar.gz").rsplit('-').next().unwrap_or_default()
}

/// Whether a backup has the long log on which a start has failed. No reading shows that damage in either.
async fn has_same_log(host: &InspectedHost<'_>, backup: &str, at: &RaftLogAt, failed: &LogReading) -> bool {
    if failed.state != Some(LogKind::Damaged) || failed.index.is_none() || backup.ends_with(".tar.gz") {
        return false;
    }
    let inside = |path: &String| format!("{backup}/{}", path.rsplit('/').next().unwrap_or_default());
    let log = host.fact(RaftLogAt { path: inside(&at.path), state_file: at.state_file.as_ref().map(inside) }).await.log;
    log.skimmed && (log.term, log.index) == (failed.term, failed.index)
}

/// A server's latest copy that is not shown to be useless. `in_use` is the log that it has now.
pub(super) async fn read(
    host: &InspectedHost<'_>,
    profile: &ServerProfile,
    in_use: &LogReading,
) -> HostAnswer<Option<SetAsideLog>> {
    let Some(at @ RaftLogAt { path, state_file }) = profile.raft_log() else { return Ok(None) };
    let listed = host.script(LIST, &[path, &profile.copies_at]).await.and_then(ScriptOutput::text)?;
    // any other ending is that of an unfinished backup
    let mut files: Vec<&str> = listed.lines().filter(|file| !run_of(file).contains('.')).collect();
    files.sort_by_key(|file| run_of(file));
    for file in files.into_iter().rev() {
        let Some(ending) = file.strip_prefix(path) else {
            if has_same_log(host, file, at, in_use).await {
                continue;
            }
            return Ok(Some(SetAsideLog { file: file.into(), last: None }));
        };
        let state_file = state_file.as_ref().map(|name| format!("{name}{ending}"));
        let log = host.fact(RaftLogAt { path: file.into(), state_file }).await.log;
        match (log.state, log.term.zip(log.index)) {
            (LogState::Read, Some((term, index))) => {
                return Ok(Some(SetAsideLog { file: file.into(), last: Some(RaftPosition { term, index }) }));
            }
            (LogState::Empty | LogState::Damaged, _) => {}
            _ => return Err(NoAnswer::Unknown(format!("{file}: {}", log.error.unwrap_or_default()))),
        }
    }
    Ok(None)
}

/// Names the newest such copy in place of the cause `no_data`. That one gets the searches that failed.
pub(super) fn add<D>(causes: &mut RaftFindings<'_, D>) {
    let RaftFindings { product, servers, advice, .. } = *causes;
    let copies = servers.iter().filter_map(|server| Some((server.fenced.as_ref()?, server)));
    // a run backs up the copy that it keeps
    let Some((copy, server)) = copies.max_by_key(|(copy, _)| (run_of(&copy.file), copy.last.is_none(), copy.last))
    else {
        for (host, why) in servers.iter().filter_map(|server| Some((server.name.clone(), server.uncompared.clone()?))) {
            causes.add_detail(RaftEvidence::SearchFailed { host, why });
        }
        return;
    };
    let evidence = match copy.last {
        Some(RaftPosition { index, .. }) => {
            let ending = copy.file.strip_prefix(&server.raft_dir).unwrap_or_default().to_owned();
            RaftEvidence::FencedCopy { product, index, files: server.log_at().files(), ending }
        }
        None => RaftEvidence::KeptBackup { product, file: copy.file.clone(), data_dir: server.data_dir.clone() },
    };
    causes.add([server.name.clone()], evidence);
    causes.explain(Cause::NO_DATA, advice.cause(Cause::NO_DATA));
}
