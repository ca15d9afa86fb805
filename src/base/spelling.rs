//! Finds secrets in encoded text: escaped for JSON, a shell, a URL or HTML, as base64 or hex, coloured, or wrapped over several lines.
//!
//! Programs escape differently, so the text is decoded: it is searched as it is, and again for each [`Spelling`] whose escape
//! character it contains. Line breaks and indentation are ignored in forms of at least [`WRAPPED`] characters.
//! Limits: compressed or encrypted text and nested escapes are not decoded.

use std::ops::Range;

use aho_corasick::{AhoCorasick, AhoCorasickKind};
use base64::prelude::{BASE64_STANDARD, Engine as _};

/// The minimum length of a form that is matched across lines.
const WRAPPED: usize = 8;

/// The minimum length at which one line of a secret is a secret by itself.
const LINE: usize = 8;

/// The byte that begins a colour code.
const ESCAPE: u8 = 0x1b;

/// Finds texts however they are spelled.
#[derive(Debug)]
pub(super) struct Finder(AhoCorasick);

impl Finder {
    /// Finds these forms ([`forms_of`]).
    pub(super) fn new(forms: impl IntoIterator<Item = impl AsRef<[u8]>>) -> Self {
        // it is built anew after each secret, and the default, a DFA, takes far longer to build than a run saves by it
        let finder = AhoCorasick::builder().kind(Some(AhoCorasickKind::ContiguousNFA)).build(forms);
        Self(finder.expect("secrets are far shorter than what a search can hold"))
    }

    /// The ranges of all matches, in order and without overlaps.
    pub(super) fn find(&self, text: &[u8]) -> Vec<Range<usize>> {
        let mut found = Vec::new();
        for spelling in Spelling::ALL.into_iter().filter(|spelling| spelling.may_be_in(text)) {
            let read = Read::of(text, spelling);
            for one in self.0.find_overlapping_iter(&read.bytes) {
                let range = read.place(text, spelling, one.range());
                if one.len() >= WRAPPED || !text[range.clone()].contains(&b'\n') {
                    found.push(range);
                }
            }
        }
        found.sort_by_key(|range| range.start);
        found.dedup_by(|next, last| {
            let is_part = next.start < last.end;
            last.end = if is_part { last.end.max(next.end) } else { last.end };
            is_part
        });
        found
    }
}

/// A scheme for escaping special characters.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Spelling {
    /// No escapes.
    Plain,
    /// `%2F`, and a space as `+`.
    Percent,
    /// `&amp;`, `&#39;`.
    Entity,
    /// `\"`, `\u0022`.
    Backslash,
    /// `'\''` between the quotes of a shell.
    Quoted,
    /// Colour codes between the characters, as `grep --color` puts them around a match.
    Coloured,
}

impl Spelling {
    const ALL: [Self; 6] = [Self::Plain, Self::Percent, Self::Entity, Self::Backslash, Self::Quoted, Self::Coloured];

    fn may_be_in(self, text: &[u8]) -> bool {
        match self {
            Self::Plain => true,
            Self::Percent => text.iter().any(|byte| matches!(byte, b'%' | b'+')),
            Self::Entity => text.contains(&b'&'),
            Self::Backslash => text.contains(&b'\\'),
            Self::Coloured => text.contains(&ESCAPE),
            Self::Quoted => text.windows(4).any(|four| four == b"'\\''"),
        }
    }

    /// Decodes the escape at the start of a text, if any: its length and its character.
    fn escape(self, text: &[u8]) -> Option<(usize, char)> {
        match (self, text) {
            (Self::Percent, [b'+', ..]) => Some((1, ' ')),
            (Self::Percent, [b'%', ..]) => Some((3, char::from(u8::try_from(code(text.get(1..3)?, 16)?).ok()?))),
            (Self::Entity, [b'&', rest @ ..]) => {
                let end = rest.iter().take(10).position(|byte| *byte == b';')?;
                let meant = match &rest[..end] {
                    b"amp" => '&',
                    b"lt" => '<',
                    b"gt" => '>',
                    b"quot" => '"',
                    b"apos" => '\'',
                    [b'#', b'x' | b'X', digits @ ..] => char::from_u32(code(digits, 16)?)?,
                    [b'#', digits @ ..] => char::from_u32(code(digits, 10)?)?,
                    _ => return None,
                };
                Some((end + 2, meant))
            }
            (Self::Coloured, [ESCAPE, b'(', b'B', ..]) => Some((3, '\0')),
            (Self::Coloured, [ESCAPE, b'[', rest @ ..]) => {
                let end = rest.iter().position(|byte| !byte.is_ascii_digit() && !b";:".contains(byte))?;
                b"mK".contains(&rest[end]).then_some((end + 3, '\0'))
            }
            (Self::Quoted, [b'\'', b'\\', b'\'', b'\'', ..]) => Some((4, '\'')),
            (Self::Backslash, [b'\\', b'u', ..]) => Some((6, char::from_u32(code(text.get(2..6)?, 16)?)?)),
            (Self::Backslash, [b'\\', b'x', ..]) => Some((4, char::from_u32(code(text.get(2..4)?, 16)?)?)),
            (Self::Backslash, [b'\\', escaped, ..]) if escaped.is_ascii() => {
                let meant = match escaped {
                    b'n' => '\n',
                    b'r' => '\r',
                    b't' => '\t',
                    other => char::from(*other),
                };
                Some((2, meant))
            }
            _ => None,
        }
    }
}

fn code(digits: &[u8], base: u32) -> Option<u32> {
    u32::from_str_radix(std::str::from_utf8(digits).ok()?, base).ok()
}

/// A text without escapes and line breaks, mapped to its original offsets.
#[derive(Default)]
struct Read {
    bytes: Vec<u8>,
    /// Pairs of decoded and original offsets; between two pairs, both advance in step.
    places: Vec<(usize, usize)>,
}

impl Read {
    fn of(text: &[u8], spelling: Spelling) -> Self {
        let mut read = Self::default();
        let mut at = 0;
        let mut is_new_line = false;
        while at < text.len() {
            let (length, meant) =
                spelling.escape(&text[at..]).map_or((1, None), |(length, meant)| (length, Some(meant)));
            let byte = meant.map_or(text[at], |meant| u8::try_from(meant).unwrap_or(0));
            let is_break = matches!(byte, b'\n' | b'\r');
            let is_indent = is_new_line && matches!(byte, b' ' | b'\t');
            match meant {
                _ if is_break || is_indent => {}
                Some(_) if spelling == Spelling::Coloured => {}
                // a byte of a character that UTF-8 spreads over several
                Some(_) if spelling == Spelling::Percent => read.push(at, &[byte]),
                Some(meant) => read.push(at, meant.encode_utf8(&mut [0; 4]).as_bytes()),
                None => read.push(at, &[byte]),
            }
            is_new_line = is_break || is_indent;
            at += length;
        }
        read
    }

    fn push(&mut self, at: usize, bytes: &[u8]) {
        for byte in bytes {
            let next = self.places.last().map(|(from, place)| place + self.bytes.len() - from);
            if next != Some(at) {
                self.places.push((self.bytes.len(), at));
            }
            self.bytes.push(*byte);
        }
    }

    /// Maps a decoded range to the original text, including the whole escape of its last byte.
    fn place(&self, text: &[u8], spelling: Spelling, range: Range<usize>) -> Range<usize> {
        let of = |byte: usize| {
            let (from, place) = self.places[self.places.partition_point(|(from, _)| *from <= byte) - 1];
            place + byte - from
        };
        let last = of(range.end - 1);
        of(range.start)..last + spelling.escape(&text[last..]).map_or(1, |(length, _)| length)
    }
}

/// A text without the escapes of a spelling, and without line breaks.
pub(super) fn plain(text: &str, spelling: Spelling) -> String {
    String::from_utf8_lossy(&Read::of(text.as_bytes(), spelling).bytes).into_owned()
}

/// The encodings of a secret, apart from escapes and line breaks. A multi-line secret is seldom shown whole, so each long
/// line counts as a secret too.
pub(super) fn forms_of(secret: &str) -> Vec<String> {
    let lines = secret.lines().map(str::trim).filter(|line| line.len() >= LINE && *line != secret);
    let mut forms: Vec<String> = lines.chain([secret]).flat_map(forms_of_one).filter(|form| !form.is_empty()).collect();
    forms.sort();
    forms.dedup();
    forms
}

fn forms_of_one(secret: &str) -> Vec<String> {
    let mut forms = vec![plain(secret, Spelling::Plain)];
    // inside longer data, the secret may start at any offset of a three-byte group
    for before in 0..3 {
        let standard = inside_base64(secret.as_bytes(), before);
        forms.push(standard.replace('+', "-").replace('/', "_"));
        forms.push(standard);
    }
    let hex = |digit: fn(u8) -> String| secret.bytes().map(digit).collect::<String>();
    forms.extend([hex(|byte| format!("{byte:02x}")), hex(|byte| format!("{byte:02X}"))]);
    forms
}

/// The base64 characters of `bytes` that do not depend on their neighbours, at offset `before` in a group.
fn inside_base64(bytes: &[u8], before: usize) -> String {
    let group = [&[0; 2][..before], bytes].concat();
    BASE64_STANDARD.encode(&group)[(8 * before).div_ceil(6)..8 * group.len() / 6].to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn found(secret: &str, text: &str) -> Vec<String> {
        let places = Finder::new(forms_of(secret)).find(text.as_bytes());
        places.into_iter().map(|place| text[place].to_owned()).collect()
    }

    #[test]
    fn a_secret_is_found_in_every_spelling_and_nothing_around_it() {
        let secret = "it's a/\"pass\" & wörd+\\";
        for text in [
            "it's a/\"pass\" & wörd+\\",
            r#"it'\''s a/"pass" & wörd+\"#,
            "it%27s%20a%2F%22pass%22%20%26%20w%C3%B6rd%2B%5C",
            "it%27s+a%2f%22pass%22+%26+w%c3%b6rd%2b%5c",
            r#"it's a/\"pass\" & wörd+\\"#,
            r#"it's a\/\"pass\" \u0026 w\u00f6rd+\\"#,
            r#"it\'s\ a/\"pass\"\ \&\ wörd+\\"#,
            "it&#39;s a/&quot;pass&quot; &amp; wörd+\\",
            "it&#x27;s a/&#34;pass&#34; &amp; w&#246;rd+\\",
            "it's \u{1b}[01;31m\u{1b}[Ka/\u{1b}(B\u{1b}[m\"pass\" & wörd+\\",
            "it's a/\"pa\r\n    ss\" & wörd+\\",
        ] {
            assert_eq!(found(secret, &format!("<{text}>\n")), [text], "{text}");
        }
    }

    #[test]
    fn base64_is_found_wherever_the_secret_begins_and_however_it_is_wrapped() {
        let secret = "tok_0123456789abcdefghijABCDEFGHIJklmnop?>~qrstuvwxyzKLMNOPQRSTUVWXYZ42";
        for before in ["", "a", "ab", "abc", "password: "] {
            for columns in [usize::MAX, 64, 76] {
                let text = BASE64_STANDARD.encode(format!("{before}{secret}\nmore"));
                let lines: Vec<String> = text
                    .as_bytes()
                    .chunks(columns.min(text.len()))
                    .map(|line| String::from_utf8_lossy(line).into())
                    .collect();
                for text in [lines.join("\n"), lines.join("\r\n"), lines.join("\\n"), lines.join("\n  ")] {
                    for text in [text.clone(), text.replace('+', "-").replace('/', "_")] {
                        let found = found(secret, &text);
                        // the first and the last byte may be matched only in part
                        assert!(found.len() == 1 && found[0].len() * 3 / 4 >= secret.len() - 2, "{found:?} in {text}");
                    }
                }
            }
        }
        assert_eq!(found("hunter22", "68756e7465723232 68756E7465723232").len(), 2);
    }

    #[test]
    fn short_texts_are_not_found_over_lines() {
        assert_eq!(found("1234", "12\n34\n1234\n"), ["1234"]);
        assert_eq!(found("12345678", "1234\n5678"), ["1234\n5678"]);
    }

    #[test]
    fn places_that_touch_are_two_and_those_that_overlap_are_one() {
        assert_eq!(found("abab", "abababab abab"), ["abababab", "abab"]);
        assert_eq!(found("secret-1", "secret-1secret-1").len(), 2);
    }
}
