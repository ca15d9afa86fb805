//! Log positions, taken in the same request that starts a step so that no line is missed in between.

use serde::{Deserialize, Serialize};

use super::LinkError;
use super::container::LogCommand;
use super::host_reader::{HostCommand, HostReader};

/// A log on a host.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum LogSource {
    /// A file, by its absolute path.
    File(String),
    /// The journal of a systemd unit.
    Journal(String),
    /// A container's output, read through its engine on the controller.
    Container(LogCommand),
}

/// A position in a log. Earlier lines never count.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct LogCursor {
    pub source: LogSource,
    pub at: LogPosition,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum LogPosition {
    File {
        inode: u64,
        /// The file's size at that moment, which is the offset of the first line that counts.
        size: u64,
        /// `CKSUM:N`: a checksum of the first N bytes, at most 256.
        fingerprint: String,
    },
    /// The file did not exist, so all of it will count.
    Absent,
    /// journald's own cursor; empty when the journal was empty.
    Journal(String),
    /// The container engine's timestamp of the last line; empty if there was none.
    Container(String),
}

/// The current positions of logs, read as `user`. When a step starts, [`super::UnitWork::cursors`] takes them in the same request
/// instead, except that a container's is read on the controller beforehand.
pub async fn cursors(
    look: &dyn HostReader,
    user: Option<&str>,
    sources: &[LogSource],
) -> Result<Vec<LogCursor>, LinkError> {
    if let [source @ LogSource::Container(command)] = sources {
        let at = LogPosition::Container(command.last(look).await?);
        return Ok(vec![LogCursor { source: source.clone(), at }]);
    }
    // an `ask` runs in a subshell of the runner, so it can call the runner's functions
    let script = "_C=$1 _cur=; rf_cursors; printf '%s' \"$_cur\"".to_owned();
    let lines = sources.iter().map(line).collect::<Result<Vec<_>, _>>()?;
    let argv = Some(vec![lines.join("\n")]);
    let answer = look
        .ask(&HostCommand { call: "cursors", script, argv, user: user.map(str::to_owned), ..HostCommand::default() })
        .await?;
    let cursors = parse(sources, &String::from_utf8_lossy(&answer.stdout));
    cursors.ok_or_else(|| LinkError::lost("unexpected reply from the host: no log position"))
}

/// The request line that names a log for the runner.
pub(super) fn line(source: &LogSource) -> Result<String, LinkError> {
    let (kind, text) = match source {
        LogSource::File(path) => ('F', path),
        LogSource::Journal(unit) => ('J', unit),
        LogSource::Container(_) => {
            return Err(LinkError::NotStarted {
                reason: "the log of a container is read at the controller".to_owned(),
            });
        }
    };
    let whole = kind == 'J' || text.starts_with('/');
    if whole && !text.is_empty() && !text.contains(['\n', '\0']) {
        Ok(format!("{kind} {text}"))
    } else {
        Err(LinkError::NotStarted { reason: format!("{text:?} is not an absolute path") })
    }
}

/// Parses the runner's cursors, one line per source.
pub(super) fn parse(sources: &[LogSource], text: &str) -> Option<Vec<LogCursor>> {
    let lines: Vec<&str> = text.lines().collect();
    if lines.len() != sources.len() {
        return None;
    }
    sources
        .iter()
        .zip(lines)
        .map(|(source, line)| Some(LogCursor { source: source.clone(), at: place(line)? }))
        .collect()
}

fn place(line: &str) -> Option<LogPosition> {
    let words: Vec<&str> = line.split(' ').collect();
    match words.as_slice() {
        ["A"] => Some(LogPosition::Absent),
        ["F", inode, size, fingerprint] => Some(LogPosition::File {
            inode: inode.parse().ok()?,
            size: size.parse().ok()?,
            fingerprint: (*fingerprint).to_owned(),
        }),
        ["J", cursor] => Some(LogPosition::Journal((*cursor).to_owned())),
        _ => None,
    }
}
