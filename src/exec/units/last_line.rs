//! Reads the last output lines of running commands, for a live display or a server. Without a display, no host is asked.

use std::convert::Infallible;
use std::time::Duration;

use refloat_base::ids::UnitKey;
use refloat_base::secret::{MASK, Redacted, Redactor};
use refloat_runbook::Step;
use refloat_transport::OutputTail;

use super::Units;

const EVERY: Duration = Duration::from_secs(1);
const BYTES: usize = 8 << 10;
const ENDS: [char; 2] = ['\n', '\r'];

impl Units<'_> {
    /// Keeps the last lines of a unit up to date, until it is dropped.
    pub(crate) async fn read_last_lines(&self, step: &Step, host: &str, key: &UnitKey) -> Infallible {
        let activity = self.log.activity();
        if let Some(link) = self.hosts.link(host)
            && !step.sensitive
            && !activity.is_closed()
        {
            let _reader = self.hosts.readers.acquire().await;
            let mut known = OutputTail::default();
            loop {
                tokio::time::sleep(EVERY).await;
                // a host that refuses a second shell is not asked again
                let Ok(tail) = link.tail(key, BYTES).await else { break };
                if tail == known || tail == OutputTail::default() {
                    continue;
                }
                let streams = [&tail.stdout, &tail.stderr].map(|bytes| last_lines(bytes, self.log.redactor()));
                let line = streams[usize::from(tail.stderr_is_newer)].as_str().lines().last();
                let line = line.map(|line| self.log.redactor().redact(line));
                activity.send_modify(|activity| {
                    activity.last_lines.extend(line.map(|line| (*key, line)));
                    activity.tails.insert(*key, streams);
                });
                known = tail;
            }
        }
        std::future::pending().await
    }
}

/// The lines of a tail, as a terminal would show them. An incomplete line could hold a part of a secret, which the
/// redactor would not find.
fn last_lines(tail: &[u8], redactor: &Redactor) -> Redacted {
    let text = String::from_utf8_lossy(tail);
    let complete = if redactor.is_empty() { &*text } else { text.rsplit_once(ENDS).map_or("", |(lines, _)| lines) };
    // the ellipsis makes the redactor hide a secret that continues on the next line
    let masked = redactor.redact(format!("{}…", complete.trim_end()));
    let mut masked = masked.as_str().strip_suffix('…').unwrap_or_default();
    if tail.len() >= BYTES {
        masked = masked.split_once(ENDS).map_or("", |(_, rest)| rest);
    }
    let lines = masked.lines().map(|line| line.rsplit('\r').find(|part| !part.is_empty()).unwrap_or_default());
    // a wrapped secret may start before the tail, or end after it
    let lines = lines.map(|line| if !redactor.is_empty() && redactor.finds_piece_in(line) { MASK } else { line });
    redactor.redact(refloat_base::secret::masked_lines(&lines.collect::<Vec<_>>().join("\n")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_part_of_a_secret_is_shown() {
        let redactor = Redactor::default();
        redactor.learn(&"correct-horse".to_owned().into());
        for (tail, lines) in [
            ("10%\r20%\r\n\n", "20%"),
            ("one\nit is correct-horse\r\nthree\n", "one\nit is [secret]\nthree"),
            ("one\ncorrect-ho", "one"),
            ("one\ncorrect-ho\n", "one\n[secret]"),
            (&format!("rect-horse{}\n", "x".repeat(BYTES)), ""),
            (&format!("{}\nrect-horse\ntwo\n", "x".repeat(BYTES)), "[secret]\ntwo"),
        ] {
            assert_eq!(last_lines(tail.as_bytes(), &redactor).as_str(), lines);
        }
    }

    #[test]
    fn without_secrets_an_open_line_is_shown() {
        assert_eq!(last_lines(b"one\ncopying...", &Redactor::default()).as_str(), "one\ncopying...");
    }
}
