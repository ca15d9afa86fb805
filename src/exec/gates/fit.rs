//! Shortens a question that would scroll off a screen of 80 by 24.

/// The room beside the heading, the indent and the prompt.
const ROWS: usize = 18;
const COLUMNS: usize = 72;

/// The message, [`merged`] if it is too long otherwise.
pub(super) fn fitted(message: String, is_host: impl Fn(&str) -> bool) -> String {
    if message.lines().map(|line| line.chars().count().div_ceil(COLUMNS).max(1)).sum::<usize>() <= ROWS {
        return message;
    }
    merged(&message, is_host)
}

/// Drops empty lines, and says a sentence once for all the hosts that it is said of in a row.
pub(super) fn merged(message: &str, is_host: impl Fn(&str) -> bool) -> String {
    let lines = message.lines().filter(|line| !line.trim().is_empty());
    let lines: Vec<_> = lines.map(|line| (line, line.split_once(' ').filter(|(host, _)| is_host(host)))).collect();
    let alike = lines.chunk_by(|(_, one), (_, next)| one.zip(*next).is_some_and(|(one, next)| one.1 == next.1));
    let folded = alike.map(|lines| match lines {
        [(_, Some((_, rest))), _, ..] => {
            let hosts: Vec<&str> = lines.iter().filter_map(|(_, about)| Some((*about)?.0)).collect();
            format!("Each of {} {rest}", hosts.join(", "))
        }
        _ => lines[0].0.to_owned(),
    });
    folded.collect::<Vec<_>>().join("\n")
}
