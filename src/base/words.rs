//! Formats counts, sizes, durations and shortened text for messages.

use std::time::Duration;

/// Joins a text into one line, short enough to embed in a message.
pub fn clip(text: &str) -> String {
    const WIDTH: usize = 160;
    let lines = text.split('\n').map(|line| said(line.trim())).filter(|line| !line.is_empty());
    // a client such as etcdctl logs each attempt in JSON before it names the error
    let (logged, plain): (Vec<&str>, Vec<&str>) = lines.partition(|line| line.starts_with(r#"{"level":"warn""#));
    shorten(&if plain.is_empty() { logged } else { plain }.join(" / "), WIDTH)
}

/// At most `width` characters; a longer line ends with `…`.
pub fn shorten(line: &str, width: usize) -> String {
    if line.chars().count() <= width { line.to_owned() } else { line.chars().take(width - 1).chain(['…']).collect() }
}

/// Whether a text is printable ASCII, which needs no escape and takes one column for each byte.
pub fn is_printable_ascii(text: &str) -> bool {
    text.bytes().all(|byte| matches!(byte, b' '..=b'~'))
}

/// Whether a line of advice names a refloat command, and so needs a terminal.
pub fn needs_terminal(advice: &str) -> bool {
    let verbs = ["resume", "undo", "duty", "report", "attach", "check"];
    advice.contains("--takeover") || verbs.iter().any(|verb| advice.contains(&format!("refloat {verb}")))
}

/// `1 host`, `2 hosts`.
pub fn count(count: usize, noun: &str) -> String {
    format!("{count} {noun}{}", if count == 1 { "" } else { "s" })
}

/// The end of a list that leaves some out.
pub fn and_more(left_out: usize) -> String {
    format!("and {left_out} more")
}

/// The first items, and a last one that counts the others, if there are any.
pub fn first_few(all: impl IntoIterator<Item = impl ToString>, most: usize) -> Vec<String> {
    let mut all = all.into_iter();
    let mut shown: Vec<String> = all.by_ref().take(most).map(|item| item.to_string()).collect();
    match all.count() {
        0 => {}
        left_out => shown.push(and_more(left_out)),
    }
    shown
}

/// `a, b`, or `a, b and 3 more`.
pub fn list_few(all: impl IntoIterator<Item = impl ToString>, most: usize) -> String {
    let mut shown = first_few(all, most);
    let more = shown.split_off(most.min(shown.len()));
    [vec![shown.join(", ")], more].concat().join(" ")
}

/// A rough age: `90 s`, `3 h`, `12 days`.
pub fn age(seconds: u64) -> String {
    match seconds {
        ..120 => format!("{seconds} s"),
        120..7200 => format!("{} min", seconds / 60),
        7200..172_800 => format!("{} h", seconds / 3600),
        _ => format!("{} days", seconds / 86_400),
    }
}

/// The numbers at the start of a version, for a comparison: 1, 20 and 3 of `1.20.3+ent`.
pub fn version_numbers(version: &str) -> Vec<u32> {
    version
        .trim_start_matches('v')
        .split(|c: char| !c.is_ascii_digit())
        .take(3)
        .map_while(|number| number.parse().ok())
        .collect()
}

/// Whether a text has the name of a host as a word of its own.
pub fn names(text: &str, host: &str) -> bool {
    let is_of_name = |c: char| c.is_alphanumeric() || "-_.".contains(c);
    text.match_indices(host).any(|(at, _)| {
        let after = &text[at + host.len()..];
        !text[..at].ends_with(is_of_name) && !after.strip_prefix('.').unwrap_or(after).starts_with(is_of_name)
    })
}

/// The end of a path after its last `/`: the name of a file, or the ID of a step.
pub fn last_segment(path: &str) -> &str {
    path.rsplit('/').next().unwrap_or(path)
}

/// Strips the script name and line number from a shell's error: they refer to refloat's wrapper.
fn said(line: &str) -> &str {
    let Some(mut rest) = line.strip_prefix("refloat: ") else { return line };
    while let Some((place, more)) = rest.split_once(": ") {
        let number = place.strip_prefix("line ").unwrap_or(place);
        if place != "eval" && !number.bytes().all(|b| b.is_ascii_digit()) {
            break;
        }
        rest = more;
    }
    rest
}

/// A size in words: `12 bytes`, `1.5 GiB`.
pub fn bytes(size: u64) -> String {
    let units = [("TiB", 40), ("GiB", 30), ("MiB", 20), ("KiB", 10)];
    let Some((unit, shift)) = units.into_iter().find(|(_, shift)| size >> shift > 0) else {
        return format!("{size} byte{}", if size == 1 { "" } else { "s" });
    };
    let tenths = (u128::from(size) * 10) >> shift;
    format!("{}.{} {unit}", tenths / 10, tenths % 10)
}

/// A duration in words: `10s`, `1.5s`, `2m`, `12h`.
pub fn seconds(duration: Duration) -> String {
    let millis = duration.as_millis();
    if millis.is_multiple_of(3_600_000) && millis > 0 {
        format!("{}h", millis / 3_600_000)
    } else {
        without_hours(duration)
    }
}

/// A duration whose largest unit is the minute: `720m`.
pub fn without_hours(duration: Duration) -> String {
    let millis = duration.as_millis();
    if millis.is_multiple_of(60_000) && millis > 0 {
        format!("{}m", millis / 60_000)
    } else if millis > 120_000 {
        format!("{}m{}s", millis / 60_000, millis % 60_000 / 1000)
    } else if millis.is_multiple_of(1000) {
        format!("{}s", millis / 1000)
    } else if millis < 1000 {
        format!("{millis}ms")
    } else {
        format!("{:.1}s", duration.as_secs_f64())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn whole_hours_are_said_in_hours() {
        assert_eq!([0, 90, 720].map(|minutes| seconds(Duration::from_secs(minutes * 60))), ["0s", "90m", "12h"]);
    }

    #[test]
    fn a_shell_is_heard_without_the_names_that_are_ours() {
        for (shell, text) in [
            ("dash", "refloat: 2: eval: jqq: not found\n"),
            ("bash", "refloat: line 4: jqq: not found"),
            ("busybox", "refloat: eval: line 2: jqq: not found"),
            ("a program of that name", "jqq: not found"),
        ] {
            assert_eq!(clip(text), "jqq: not found", "{shell}");
        }
        assert_eq!(clip("refloat: jqq: 3: no"), "jqq: 3: no");
    }
}
