//! Reads the last line of output of running commands, for a live display. Without one, no host is asked.

use std::convert::Infallible;
use std::time::Duration;

use crate::base::ids::UnitKey;
use crate::base::secret::{MASK, Redacted, Redactor};
use crate::runbook::Step;

use super::attempt::Units;

const EVERY: Duration = Duration::from_secs(1);
const BYTES: usize = 4096;

impl Units<'_> {
    /// Keeps the last line of a unit up to date, until it is dropped.
    pub(super) async fn read_last_lines(&self, step: &Step, host: &str, key: &UnitKey) -> Infallible {
        let activity = self.log.activity();
        if let Some(link) = self.hosts.link(host).filter(|_| !step.sensitive && !activity.is_closed()) {
            let _reader = self.hosts.readers.acquire().await;
            loop {
                tokio::time::sleep(EVERY).await;
                // a host that refuses a second shell is not asked again
                let Ok(tail) = link.tail(key, BYTES).await else { break };
                if let Some(line) = last_line(&tail, self.log.redactor()) {
                    activity.send_modify(|activity| drop(activity.last_lines.insert(*key, line)));
                }
            }
        }
        std::future::pending().await
    }
}

/// The last complete line. An incomplete one could hold a part of a secret, which the redactor would not find.
fn last_line(tail: &[u8], redactor: &Redactor) -> Option<Redacted> {
    const ENDS: [char; 2] = ['\n', '\r'];
    let text = String::from_utf8_lossy(tail);
    // the ellipsis makes the redactor hide a secret that continues on the next line
    let complete = redactor.redact(format!("{}…", text.rsplit_once(ENDS)?.0.trim_end()));
    let lines = complete.as_str().strip_suffix('…')?.split(ENDS);
    let line = lines.skip(usize::from(tail.len() >= BYTES)).last()?;
    // a wrapped secret may start before the tail, or end after it
    let line = if redactor.finds_piece_in(line) { MASK } else { line };
    (!line.is_empty()).then(|| redactor.redact(line))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_part_of_a_secret_is_shown() {
        let redactor = Redactor::default();
        redactor.learn(&"correct-horse".to_owned().into());
        for (tail, line) in [
            ("10%\r20%\r\n\n", Some("20%")),
            ("one\ncorrect-ho", Some("one")),
            ("one\ncorrect-ho\n", Some(MASK)),
            (&format!("rect-horse{}\n", "x".repeat(BYTES)), None),
        ] {
            assert_eq!(last_line(tail.as_bytes(), &redactor).as_ref().map(Redacted::as_str), line);
        }
    }
}
