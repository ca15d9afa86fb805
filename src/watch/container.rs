//! Parses the lines of a container's log, each of which begins with the engine's timestamp. Pure.

use jiff::Timestamp;

/// A line of the engine's output.
pub(super) enum Line {
    /// The container wrote it.
    New { timestamp: String, text: String },
    /// It precedes the cursor. Engines repeat the line at the cursor, or all lines of its second.
    Old,
    /// It has no timestamp, so it is the engine's own message.
    Engine(String),
}

pub(super) fn line(line: &[u8], from: &mut Option<Timestamp>) -> Line {
    let line = String::from_utf8_lossy(line);
    let (timestamp, text) = line.split_once(' ').unwrap_or((&line, ""));
    let Ok(moment) = timestamp.parse::<Timestamp>() else { return Line::Engine(line.into_owned()) };
    if from.is_some_and(|from| moment <= from) {
        return Line::Old;
    }
    // after the first new line all lines count, even if the clock is set back
    *from = None;
    Line::New { timestamp: timestamp.to_owned(), text: text.to_owned() }
}

/// Why lines may be missing, if the timestamp of the oldest line shows that the line at the cursor is gone.
pub(super) fn gone(oldest: &str, from: Option<Timestamp>) -> Option<String> {
    let later = from.is_some_and(|from| oldest.parse().is_ok_and(|oldest: Timestamp| oldest > from));
    later.then(|| "the container's log no longer has the place where it was left".to_owned())
}

#[cfg(test)]
mod tests {
    use super::super::lines::Lines;
    use crate::FollowedItem;
    use refloat_transport::{LogCommand, LogCursor, LogSource, log::LogPosition};

    #[test]
    fn lines_count_from_their_timestamp_on() {
        let command = LogCommand::beside(&["podman", "exec", "-i", "web"].map(str::to_owned)).expect("a command");
        let at = |second: u32| LogPosition::Container(format!("2026-01-01T00:00:0{second}.5Z"));
        let mut lines = Lines::new("MARK", LogCursor { source: LogSource::Container(command), at: at(2) });
        lines.feed(b"\nMARK oldest 2026-01-01T00:00:02.5Z\n2026-01-01T00:00:02.1Z old\n2026-01-01T00:00:02.5Z same\n");
        lines.feed(b"2026-01-01T01:00:03.5+01:00 new\n2026-01-01T00:00:01.5Z by a clock that was set back\n");
        lines.feed(b"Error: no such container\n\nMARK ok 0 0:0 7\n\nMARK end\n");
        let text = |text: &str| FollowedItem::Line { text: text.to_owned(), offset: None };
        let blind = FollowedItem::Blind { why: "Error: no such container".to_owned() };
        let seen = FollowedItem::Seen { uptime: std::time::Duration::from_millis(7) };
        let all: Vec<FollowedItem> = lines.ready.drain(..).collect();
        assert_eq!(all, [text("new"), text("by a clock that was set back"), blind, seen]);
        assert_eq!(lines.cursor.at, at(1));
        assert!(lines.ended);
        let mut lines = Lines::new("MARK", lines.cursor);
        lines.feed(b"\nMARK oldest 2026-01-01T00:00:04.5Z\n");
        assert!(matches!(lines.ready.make_contiguous(), [FollowedItem::Gap { .. }]));
    }
}
