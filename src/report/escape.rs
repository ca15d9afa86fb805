//! Escapes untrusted text for terminals and markdown. All text from a host, a runbook or a person passes through here.

use std::fmt::Write as _;

use refloat_base::words::is_printable_ascii;

/// The text in one line, with everything that steers a terminal or reorders text made visible: C0 and C1 controls, ESC,
/// bidirectional and invisible characters, line and paragraph separators.
pub fn escape(text: &str) -> String {
    if is_printable_ascii(text) {
        return text.to_owned();
    }
    let mut safe = String::with_capacity(text.len());
    for c in text.chars() {
        match c {
            '\n' => safe.push_str("\\n"),
            '\r' => safe.push_str("\\r"),
            '\t' => safe.push_str("\\t"),
            c if steers(c) => {
                // Writing into a String cannot fail.
                let _ = write!(safe, "\\u{{{:x}}}", u32::from(c));
            }
            c => safe.push(c),
        }
    }
    safe
}

/// The text line by line, each escaped; tabs become spaces, and a final newline gives no empty line.
pub fn escape_lines(text: &str) -> Vec<String> {
    text.lines().map(|line| escape(&line.replace('\t', "    "))).collect()
}

/// A program's output without its colours, and with a line for each state of a progress bar. Other controls stay, to be
/// escaped.
pub fn without_colours(output: &str) -> String {
    let mut pieces = output.split('\u{1b}');
    let mut plain = pieces.next().unwrap_or_default().to_owned();
    for piece in pieces {
        let rest = piece
            .strip_prefix('[')
            .map(|rest| rest.trim_start_matches(|c: char| c.is_ascii_digit() || ";:".contains(c)));
        // `tput sgr0` also chooses the character set
        match rest.and_then(|rest| rest.strip_prefix(['m', 'K'])).or(piece.strip_prefix("(B")) {
            Some(text) => plain.push_str(text),
            None => plain.extend(["\u{1b}", piece]),
        }
    }
    let lines = plain.split('\n').map(|line| line.trim_matches('\r').replace('\r', "\n"));
    lines.collect::<Vec<_>>().join("\n")
}

/// Text from outside as markdown that means only itself.
pub fn in_markdown(text: &str) -> String {
    let mut safe = String::with_capacity(text.len());
    for c in escape(text).chars() {
        match c {
            '<' => safe.push_str("&lt;"),
            '>' => safe.push_str("&gt;"),
            '&' => safe.push_str("&amp;"),
            '\\' | '`' | '*' | '_' | '[' | ']' | '|' | '#' | '!' | '~' => {
                safe.push('\\');
                safe.push(c);
            }
            c => safe.push(c),
        }
    }
    safe
}

/// The same JSON with everything that steers a terminal as `\u` escapes. Such characters occur in strings only.
pub fn inert(json: &str) -> String {
    let mut safe = String::with_capacity(json.len());
    for line in json.split_inclusive('\n') {
        if is_printable_ascii(line.strip_suffix('\n').unwrap_or(line)) {
            safe.push_str(line);
            continue;
        }
        for c in line.chars() {
            if c != '\n' && steers(c) {
                for unit in c.encode_utf16(&mut [0; 2]) {
                    // Writing into a String cannot fail.
                    let _ = write!(safe, "\\u{unit:04x}");
                }
            } else {
                safe.push(c);
            }
        }
    }
    safe
}

/// Whether a character steers a terminal, reorders text or cannot be seen.
pub(super) fn steers(c: char) -> bool {
    c.is_control()
        || matches!(c,
            '\u{ad}' | '\u{61c}' | '\u{180e}' | '\u{200b}'..='\u{200f}' | '\u{2028}'..='\u{202e}'
            | '\u{2060}'..='\u{206f}' | '\u{feff}' | '\u{fff9}'..='\u{fffb}' | '\u{e0000}'..='\u{e007f}')
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn what_steers_a_terminal_is_made_visible_and_the_rest_is_left() {
        let table = [
            ("plain ünïcode 日本 ✓", "plain ünïcode 日本 ✓"),
            ("a\nb\r\tc", "a\\nb\\r\\tc"),
            ("\u{1b}[2J\u{1b}]52;c;aGk=\u{7}", "\\u{1b}[2J\\u{1b}]52;c;aGk=\\u{7}"),
            ("\u{9b}31m", "\\u{9b}31m"),
            ("abc\u{202e}fed", "abc\\u{202e}fed"),
            ("zero\u{200b}width\u{feff}", "zero\\u{200b}width\\u{feff}"),
        ];
        for (text, safe) in table {
            assert_eq!(escape(text), safe);
        }
        assert_eq!(escape_lines("one\n\ttwo\n"), ["one", "    two"]);
    }

    #[test]
    fn colours_are_dropped() {
        for (output, plain) in [
            ("\u{1b}[32mOK\u{1b}[0m \u{1b}[38;5;196mno\u{1b}(B\u{1b}[m\n", "OK no\n"),
            ("\r10%\r\u{1b}[K20%\r\ndone", "10%\n20%\ndone"),
            ("\u{1b}[2J\u{1b}]0;m\u{7}\u{1b}", "\u{1b}[2J\u{1b}]0;m\u{7}\u{1b}"),
        ] {
            assert_eq!(without_colours(output), plain);
        }
    }

    proptest! {
        #[test]
        fn nothing_that_steers_is_left(text in any::<String>()) {
            prop_assert!(!escape(&text).chars().any(steers));
            prop_assert!(!escape_lines(&text).iter().any(|line| line.chars().any(steers)));
        }

        #[test]
        fn inert_json_means_the_same_and_steers_nothing(text in any::<String>()) {
            let json = inert(&serde_json::to_string_pretty(&[&text, "\u{9b}\u{202e}\u{e0041}"]).expect("writes"));
            prop_assert!(!json.chars().any(|c| c != '\n' && steers(c)));
            prop_assert_eq!(&serde_json::from_str::<Vec<String>>(&json).expect("reads")[0], &text);
        }
    }
}
