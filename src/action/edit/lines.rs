//! Edits line-based files: a whole line, or the value in a line such as `key = value`.

use std::ops::Range;
use std::sync::LazyLock;

use regex::bytes::Regex;

use super::model::Refusal;

/// `[name]`, with an optional comment.
static HEADING: LazyLock<Regex> = LazyLock::new(|| pattern(r"^\s*\[+\s*([^\]]*?)\s*\]+\s*(?:[#;].*)?$"));

/// Any setting, for its indentation, separator and final semicolon.
static SETTING: LazyLock<Regex> =
    LazyLock::new(|| pattern(r"^([ \t]*)(?:export +)?\w[\w.\-/]*([ \t]*[=:][ \t]*|[ \t]+)"));

/// The separator after a key.
static SEPARATOR: LazyLock<Regex> = LazyLock::new(|| pattern(r"^(?:[ \t]*=[ \t]*|[ \t]*:[ \t]+|[ \t]*:$|[ \t]+|$)"));

/// The rest of a key of several words, as in `max connections = 5`.
static MORE_WORDS: LazyLock<Regex> = LazyLock::new(|| pattern(r"^[ \t]+\w[\w ]* = "));

/// A quoted value, followed by at most a comment.
static QUOTED: LazyLock<Regex> = LazyLock::new(|| pattern(r#"^("(?:[^"\\]|\\.)*"|'(?:[^']|'')*')[ \t]*(?:[#;].*)?$"#));

static COMMENT: LazyLock<Regex> = LazyLock::new(|| pattern(r"[ \t]+[#;]"));

/// The start of a block that runs until the next block, as in SSH configuration.
static BLOCK: LazyLock<Regex> = LazyLock::new(|| pattern(r"^(?:[ \t]*(?:Match|Host)|(?i:match|host))[ \t]+[^=:\s]"));

/// A value in which a shell expands nothing.
static INERT: LazyLock<Regex> = LazyLock::new(|| pattern(r"^(?:[^$`]*|'[^']*')$"));

/// Compiles a pattern that matches bytes of any encoding.
fn pattern(text: &str) -> Regex {
    Regex::new(&format!("(?s-u){text}")).expect("the patterns of this file are valid")
}

/// The lines of a file, and the subset that an edit may change.
struct Lines<'a> {
    text: &'a [u8],
    /// The line ending for new lines.
    end: &'a str,
    section: Option<&'a str>,
    /// Each line without its ending.
    all: Vec<Range<usize>>,
    /// The indices of the section's lines, including its heading; without a section, of all lines.
    within: Vec<usize>,
}

impl<'a> Lines<'a> {
    fn new(text: &'a [u8], end: &'a str, section: Option<&'a str>) -> Self {
        let (mut all, mut within, mut at, mut inside) = (Vec::new(), Vec::new(), 0, section.is_none());
        for (n, whole) in text.split_inclusive(|byte| *byte == b'\n').enumerate() {
            let line = whole.strip_suffix(b"\n").unwrap_or(whole);
            // also on a last line without its end, which a line after it would complete
            let line = line.strip_suffix(b"\r").unwrap_or(line);
            if let Some((section, heading)) = section.and_then(|section| Some((section, HEADING.captures(line)?))) {
                inside = heading[1] == *section.as_bytes();
            }
            within.extend(inside.then_some(n));
            all.push(at..at + line.len());
            at += whole.len();
        }
        Self { text, end, section, all, within }
    }

    fn get(&self, n: usize) -> &'a [u8] {
        &self.text[self.all[n].clone()]
    }

    fn indent(&self, n: usize) -> &'a [u8] {
        let line = self.get(n);
        &line[..line.len() - line.trim_ascii_start().len()]
    }

    fn has_content(&self, n: usize) -> bool {
        !matches!(self.get(n).trim_ascii().first(), None | Some(b'#' | b';'))
    }

    /// Whether the next line with content is indented further, which continues a value in an INI file.
    fn hangs(&self, n: usize) -> bool {
        let next = (n + 1..self.all.len()).find(|n| self.has_content(*n)).filter(|n| !HEADING.is_match(self.get(*n)));
        next.and_then(|next| self.indent(next).strip_prefix(self.indent(n))).is_some_and(|more| !more.is_empty())
    }

    /// Finds the only matching line. Fails if several match.
    fn find(&self, wanted: impl Fn(&[u8]) -> bool) -> Result<Option<usize>, Refusal> {
        match self.within.iter().copied().filter(|n| wanted(self.get(*n))).collect::<Vec<_>>()[..] {
            [] => Ok(None),
            [n] => Ok(Some(n)),
            ref several => Err(Refusal::Several(several.iter().map(|n| n + 1).collect())),
        }
    }

    fn splice(&self, range: Range<usize>, with: &[u8]) -> Vec<u8> {
        [&self.text[..range.start], with, &self.text[range.end..]].concat()
    }

    fn replace(&self, n: usize, line: &[u8]) -> Vec<u8> {
        self.splice(self.all[n].clone(), line)
    }

    /// Deletes a line. A file without a final line ending stays without one.
    fn delete(&self, n: usize) -> Vec<u8> {
        let Range { start, end } = self.all[n];
        let range = match self.all.get(n + 1) {
            Some(next) => start..next.start,
            None if end == self.text.len() && n > 0 => self.all[n - 1].end..end,
            None => start..self.text.len(),
        };
        self.splice(range, b"")
    }

    /// Appends a line to the file, or after the last setting of the section. Adds the section if it is missing.
    fn append(&self, line: &[u8]) -> Vec<u8> {
        let end = self.end.as_bytes();
        let counts = |n: &&usize| self.section.is_none() || self.has_content(**n);
        let (after, new) = match (self.within.iter().rfind(counts), self.section) {
            (Some(n), _) => (self.all.get(*n), line.to_vec()),
            (None, None) => (None, line.to_vec()),
            (None, Some(section)) => {
                let gap: &[u8] = if self.all.last().is_none_or(Range::is_empty) { b"" } else { end };
                (self.all.last(), [gap, format!("[{section}]").as_bytes(), end, line].concat())
            }
        };
        match after {
            Some(after) => self.splice(after.end..after.end, &[end, &new[..]].concat()),
            None => [&new[..], end].concat(),
        }
    }

    /// Adds a setting before the first block, so that it applies globally.
    fn add(&self, line: &[u8]) -> Vec<u8> {
        match self.all.iter().find(|range| self.section.is_none() && BLOCK.is_match(&self.text[(*range).clone()])) {
            Some(block) => self.splice(block.start..block.start, &[line, self.end.as_bytes()].concat()),
            None => self.append(line),
        }
    }

    /// The indentation, separator and terminator for a new setting, copied from the last setting, preferably of the
    /// same section. Prefers the least indented line, since deeper ones may be part of a value.
    fn style(&self) -> [&'a [u8]; 3] {
        let settings = self.within.iter().rev().copied().filter(|n| SETTING.is_match(self.get(*n)));
        let nearest = settings.min_by_key(|n| self.indent(*n).len()).into_iter().chain((0..self.all.len()).rev());
        let found = nearest.map(|n| self.get(n)).find_map(|line| Some((line, SETTING.captures(line)?)));
        let Some((line, found)) = found else { return [b"", if self.section.is_some() { b" = " } else { b"=" }, b""] };
        let [indent, between] = [1, 2].map(|n| found.get(n).map_or(&[][..], |part| part.as_bytes()));
        let separator: &[u8] = match between.trim_ascii() {
            b"" => b" ",
            b":" => b": ",
            _ if between.len() > 1 => b" = ",
            _ => b"=",
        };
        let is_statement = separator == b" " && line.trim_ascii_end().ends_with(b";");
        [if self.section.is_some() { indent } else { b"" }, separator, if is_statement { b";" } else { b"" }]
    }
}

/// Replaces the line that `find` matches with `line`, or deletes it.
pub fn line(
    text: &[u8],
    end: &str,
    section: Option<&str>,
    line: Option<&str>,
    find: &regex::Regex,
) -> Result<Vec<u8>, Refusal> {
    let lines = Lines::new(text, end, section);
    let is_it = |old: &[u8]| line.is_some_and(|line| line.as_bytes() == old);
    // lines that are already correct never count as ambiguous matches
    let matches = |old: &[u8]| find.is_match(&String::from_utf8_lossy(old));
    let all = || lines.within.iter().map(|n| lines.get(*n));
    if all().any(is_it) && all().all(|old| is_it(old) || !matches(old)) {
        return Ok(text.to_vec());
    }
    Ok(match (lines.find(matches)?, line) {
        (Some(n), Some(line)) => lines.replace(n, line.as_bytes()),
        (Some(n), None) => lines.delete(n),
        (None, Some(line)) => lines.append(line.as_bytes()),
        (None, None) => text.to_vec(),
    })
}

/// Sets `key` to `value`, or deletes its line.
pub fn setting(
    text: &[u8],
    end: &str,
    section: Option<&str>,
    key: &str,
    value: Option<&str>,
) -> Result<Vec<u8>, Refusal> {
    let lines = Lines::new(text, end, section);
    let found = lines.find(|line| Setting::of(line, key).is_some())?;
    let old = found.and_then(|n| Setting::of(lines.get(n), key));
    if let Some((n, old)) = found.zip(old.as_ref())
        && (old.continues() || (!old.is_directive() && lines.hangs(n)))
    {
        return Err(Refusal::Continued(n + 1));
    }
    let Some(value) = value else { return Ok(found.map_or_else(|| text.to_vec(), |n| lines.delete(n))) };
    let [indent, separator, tail] = lines.style();
    let head = [indent, key.as_bytes()].concat();
    let new = old.unwrap_or(Setting { head: &head, separator, value: b"", tail }).with(key, value, separator)?;
    Ok(found.map_or_else(|| lines.add(&new), |n| lines.replace(n, &new)))
}

/// A parsed setting line.
struct Setting<'a> {
    /// Up to the end of the key.
    head: &'a [u8],
    separator: &'a [u8],
    /// With its quotes.
    value: &'a [u8],
    /// Blanks, a final semicolon and a comment.
    tail: &'a [u8],
}

impl<'a> Setting<'a> {
    fn of(line: &'a [u8], key: &str) -> Option<Self> {
        let start = line.trim_ascii_start();
        let exported = || start.strip_prefix(b"export ")?.trim_ascii_start().strip_prefix(key.as_bytes());
        let rest = exported().or(start.strip_prefix(key.as_bytes())).filter(|rest| !MORE_WORDS.is_match(rest))?;
        let head = &line[..line.len() - rest.len()];
        let (mut separator, mut behind) = rest.split_at(SEPARATOR.find(rest)?.end());
        if matches!(behind.first(), Some(b'#' | b';')) {
            (separator, behind) = rest.split_at(separator.trim_ascii_end().len());
        }
        let length = QUOTED.captures(behind).map_or_else(
            || {
                let value = behind[..COMMENT.find(behind).map_or(behind.len(), |it| it.start())].trim_ascii_end();
                value.len() - usize::from(separator.trim_ascii().is_empty() && value.ends_with(b";"))
            },
            |quoted| quoted[1].len(),
        );
        let (value, tail) = behind.split_at(length);
        Some(Self { head, separator, value, tail })
    }

    /// Whether only blanks follow the key, as in `key value`.
    fn is_directive(&self) -> bool {
        !self.separator.is_empty() && self.separator.trim_ascii().is_empty()
    }

    /// Whether the line ends with a backslash, or inside quotes or brackets.
    fn continues(&self) -> bool {
        let rest = self.value.get(1..).unwrap_or_default();
        match self.value.first() {
            Some(quote @ (b'"' | b'\'')) if rest.starts_with(&[*quote; 2]) => {
                rest.len() < 5 || !rest.ends_with(&[*quote; 3])
            }
            Some(quote @ (b'"' | b'\'')) if !rest.contains(quote) => true,
            Some(b'[') if !rest.contains(&b']') => true,
            Some(b'(') if !rest.contains(&b')') => true,
            _ => self.value.ends_with(b"\\"),
        }
    }

    /// The line with another value. `usual` is the separator for a key that has none.
    fn with(&self, key: &str, value: &str, usual: &[u8]) -> Result<Vec<u8>, Refusal> {
        let separator = match self.separator {
            b"" if !value.is_empty() => usual,
            b":" => b": ",
            own => own,
        };
        let quote = QUOTED.is_match(self.value).then(|| char::from(self.value[0]));
        if quote.is_some()
            && self.value[1..self.value.len() - 1] == *value.as_bytes()
            && !value.contains(['$', '`', '\\'])
        {
            return Ok([self.head, self.separator, self.value, self.tail].concat());
        }
        let is_variable = separator == b"="
            && (self.head.trim_ascii_start().starts_with(b"export ")
                || key.bytes().all(|byte| byte.is_ascii_uppercase() || byte.is_ascii_digit() || byte == b'_'));
        let written = match quote {
            _ if is_variable => for_a_shell(value, quote),
            Some(quote) if !QUOTED.is_match(value.as_bytes()) => format!("{quote}{value}{quote}"),
            _ => value.to_owned(),
        };
        // a shell may read this file, but escaping would change the value for other readers
        if separator == b"=" && !is_variable && !INERT.is_match(written.as_bytes()) {
            return Err(Refusal::Expanded);
        }
        let line = [self.head, separator, written.as_bytes(), self.tail].concat();
        let is_closed = quote.is_none() || QUOTED.is_match(written.as_bytes());
        let back = Setting::of(&line, key).is_some_and(|back| back.value == written.as_bytes() && !back.continues());
        if back && is_closed { Ok(line) } else { Err(Refusal::Unquotable) }
    }
}

/// Quotes the value of `NAME=value` so that a shell and systemd read it alike.
fn for_a_shell(value: &str, quote: Option<char>) -> String {
    const ACTIVE: [char; 4] = ['"', '\\', '$', '`'];
    let is_word = value.chars().all(|c| c.is_alphanumeric() || "_-.,:/@%+=".contains(c));
    match quote {
        None if is_word => value.to_owned(),
        Some('\'') if !value.contains('\'') => format!("'{value}'"),
        _ => {
            let escaped = value.chars().flat_map(|c| ACTIVE.contains(&c).then_some('\\').into_iter().chain([c]));
            format!("\"{}\"", escaped.collect::<String>())
        }
    }
}
