//! Streams the lines of a log from a cursor, over a channel of its own.
//!
//! Follows a file through renames, copy-and-truncate, compressed rotation, and late creation. Data counts only after the host has
//! confirmed that the file was still the same, so lines come in order and once. Lines that may have been lost are always reported
//! as a [`super::FollowedItem::Gap`].
//!
//! Limits: these go unnoticed: a file that was empty at the cursor, then copied and truncated before the follower began; a file
//! rewritten with the same first and last bytes up to the read position; a rotated file with the number and the first 256 bytes
//! of one from before the cursor. A container's line does not count as written yet if its engine takes over half a second to
//! deliver it.
//!
//! journalctl follows the journal, and the engine's own command follows a container's log on the controller. If that command
//! exits, the follower reports why and reads nothing until it is restarted.

use std::time::Duration;

use refloat_base::ids;
use refloat_transport::{BulkStream, HostCommand, Link, LinkError, LogCursor, LogSource, log::LogPosition};

use super::lines::{FollowedItem, Lines};

const FOLLOW: &str = include_str!("assets/follow.sh");
const JOURNAL: &str = include_str!("assets/journal.sh");
const CONTAINER: &str = include_str!("assets/container.sh");

/// The time that an ended follower gets to report its error.
const LAST_WORDS: Duration = Duration::from_secs(5);

/// A log that is being followed. Dropped, it ends on the host.
pub struct LogFollower {
    bulk: Box<dyn BulkStream>,
    lines: Lines,
}

impl LogFollower {
    /// Follows a log from a cursor on, as a user that may read it.
    pub async fn start(link: &dyn Link, user: Option<&str>, cursor: &LogCursor) -> Result<Self, LinkError> {
        let mark = ids::nonce();
        let words = |words: &[&str]| Some(words.iter().map(|word| (*word).to_owned()).collect::<Vec<_>>());
        let (call, script, argv) = match (&cursor.source, &cursor.at) {
            (LogSource::File(path), LogPosition::File { inode, size, fingerprint }) => {
                let (sum, len) = fingerprint.split_once(':').unwrap_or((fingerprint, "0"));
                ("follow", FOLLOW, words(&[path, &mark, &inode.to_string(), &size.to_string(), sum, len]))
            }
            (LogSource::File(path), _) => ("follow", FOLLOW, words(&[path, &mark, "0", "0", "0", "0"])),
            (LogSource::Journal(unit), at) => {
                let from = if let LogPosition::Journal(cursor) = at { cursor.as_str() } else { "" };
                ("follow-journal", JOURNAL, words(&[unit, &mark, from]))
            }
            (LogSource::Container(command), at) => {
                let from = if let LogPosition::Container(timestamp) = at { timestamp.as_str() } else { "" };
                ("follow-container", CONTAINER, Some(command.argv(&mark, from)))
            }
        };
        let script = script.to_owned();
        let ask = HostCommand { call, script, argv, user: user.map(str::to_owned), ..HostCommand::default() };
        Ok(Self { bulk: link.bulk(&ask).await?, lines: Lines::new(&mark, cursor.clone()) })
    }

    /// The next line or gap. Cancel-safe. An error means that nothing more is coming; [`LogFollower::cursor`] is where to
    /// go on over another link.
    pub async fn next(&mut self) -> Result<FollowedItem, LinkError> {
        loop {
            if let Some(next) = self.lines.ready.pop_front() {
                return Ok(next);
            }
            let bytes = self.bulk.next().await?;
            if bytes.is_empty() {
                return Err(LinkError::Lost { reason: "the log follower on the host has ended".to_owned() });
            }
            self.lines.feed(&bytes);
        }
    }

    /// Why the stream ended, after [`LogFollower::next`] has failed with `error`. Includes the last line of stderr, if any.
    pub async fn why(self, error: LinkError) -> String {
        match tokio::time::timeout(LAST_WORDS, self.bulk.end()).await {
            Ok(Ok(answer)) => {
                let said = String::from_utf8_lossy(&answer.stderr);
                let last = said.lines().rfind(|line| !line.trim().is_empty()).map(|line| format!(": {}", line.trim()));
                format!("the log follower ended with {}{}", answer.exit, last.unwrap_or_default())
            }
            _ => error.to_string(),
        }
    }

    /// Whether nothing more is coming because it is to be started again, and not because the link was lost.
    pub fn has_ended(&self) -> bool {
        self.lines.ended
    }

    /// The place behind the last line that was confirmed. All lines before it must have been taken by
    /// [`LogFollower::next`].
    pub fn cursor(&self) -> LogCursor {
        self.lines.cursor.clone()
    }
}
