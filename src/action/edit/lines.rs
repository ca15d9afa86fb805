//! The lines and sections of a file, and edits of whole lines.

use std::ops::Range;
use std::sync::LazyLock;

use regex::bytes::Regex;

use super::dialect::pattern;
use super::model::{EditRefusal, FileDialect};

/// `[name]`, with an optional comment.
static HEADING: LazyLock<Regex> = LazyLock::new(|| pattern(r"^\s*\[+\s*([^\]]*?)\s*\]+\s*(?:[#;].*)?$"));

/// The start of a block of OpenSSH, which runs until the next one.
static BLOCK: LazyLock<Regex> = LazyLock::new(|| pattern(r"^\s*((?i:match|host)[ \t]+[^#]*?)\s*(?:#.*)?$"));

/// The lines of a file, and the subset that an edit may change.
pub struct EditableLines<'a> {
    pub text: &'a [u8],
    /// The line ending for new lines.
    end: &'a str,
    dialect: FileDialect,
    pub section: Option<&'a str>,
    /// Each line without its ending.
    all: Vec<Range<usize>>,
    /// The index and the name of each heading.
    pub headings: Vec<(usize, String)>,
    /// The indices of the section's lines, including its heading. Without a section: of all lines but OpenSSH's exceptions.
    pub within: Vec<usize>,
}

impl<'a> EditableLines<'a> {
    pub fn new(
        text: &'a [u8],
        end: &'a str,
        dialect: FileDialect,
        section: Option<&'a str>,
    ) -> Result<Self, EditRefusal> {
        let is_ssh = dialect == FileDialect::Ssh;
        match section {
            Some(_) if !dialect.has_sections() => return Err(EditRefusal::NoSections),
            Some(section) if is_ssh && !BLOCK.is_match(section.as_bytes()) => return Err(EditRefusal::NoBlock),
            _ => {}
        }
        let words = |name: &str| name.split_whitespace().collect::<Vec<_>>().join(" ");
        let is_inside = |name: &str| match section.map(words) {
            Some(section) if dialect == FileDialect::Mysql => name.eq_ignore_ascii_case(&section),
            // the names of users and hosts keep their case
            Some(section) if is_ssh => keywords(name) == keywords(&section),
            Some(section) => name == section,
            None => !is_ssh || !keywords(name).starts_with("match ") || keywords(name) == "match all",
        };
        let mut lines = Self { text, end, dialect, section, all: Vec::new(), headings: Vec::new(), within: Vec::new() };
        let mut at = 0;
        let mut inside = section.is_none();
        for (n, whole) in text.split_inclusive(|byte| *byte == b'\n').enumerate() {
            let line = whole.strip_suffix(b"\n").unwrap_or(whole);
            // also on a last line without its end, which a line after it would complete
            let line = line.strip_suffix(b"\r").unwrap_or(line);
            if let Some(heading) = if is_ssh { &BLOCK } else { &HEADING }.captures(line)
                && dialect.has_sections()
            {
                let name = words(&String::from_utf8_lossy(&heading[1]));
                inside = is_inside(&name);
                lines.headings.push((n, name));
            }
            lines.within.extend(inside.then_some(n));
            lines.all.push(at..at + line.len());
            at += whole.len();
        }
        Ok(lines)
    }

    pub fn count(&self) -> usize {
        self.all.len()
    }

    pub fn get(&self, n: usize) -> &'a [u8] {
        &self.text[self.all[n].clone()]
    }

    pub fn indent(&self, n: usize) -> &'a [u8] {
        let line = self.get(n);
        &line[..line.len() - line.trim_ascii_start().len()]
    }

    pub fn has_content(&self, n: usize) -> bool {
        !matches!(self.get(n).trim_ascii().first(), None | Some(b'#' | b';'))
    }

    /// Whether the next line with content is indented further, which continues a value in an INI file.
    pub fn hangs(&self, n: usize) -> bool {
        let next = (n + 1..self.all.len()).find(|n| self.has_content(*n)).filter(|n| !HEADING.is_match(self.get(*n)));
        next.and_then(|next| self.indent(next).strip_prefix(self.indent(n))).is_some_and(|more| !more.is_empty())
    }

    /// Finds the only matching line. Fails if several match.
    pub fn find(&self, wanted: impl Fn(usize) -> bool) -> Result<Option<usize>, EditRefusal> {
        match self.within.iter().copied().filter(|n| wanted(*n)).collect::<Vec<_>>()[..] {
            [] => Ok(None),
            [n] => Ok(Some(n)),
            ref several => Err(EditRefusal::Several(several.iter().map(|n| n + 1).collect())),
        }
    }

    fn splice(&self, range: Range<usize>, with: &[u8]) -> Vec<u8> {
        [&self.text[..range.start], with, &self.text[range.end..]].concat()
    }

    pub fn replace(&self, n: usize, line: &[u8]) -> Vec<u8> {
        self.splice(self.all[n].clone(), line)
    }

    /// Deletes a line. A file without a final line ending stays without one.
    pub fn delete(&self, n: usize) -> Vec<u8> {
        let Range { start, end } = self.all[n];
        let range = match self.all.get(n + 1) {
            Some(next) => start..next.start,
            None if end == self.text.len() && n > 0 => self.all[n - 1].end..end,
            None => start..self.text.len(),
        };
        self.splice(range, b"")
    }

    /// Puts a line before the one at `n`.
    pub fn insert(&self, n: usize, line: &[u8]) -> Vec<u8> {
        self.splice(self.all[n].start..self.all[n].start, &[line, self.end.as_bytes()].concat())
    }

    /// Appends a line to the file, or after the last setting of the section. Adds the section if it is missing.
    pub fn append(&self, line: &[u8]) -> Vec<u8> {
        let end = self.end.as_bytes();
        let (after, new) = match (self.within.iter().rfind(|n| self.has_content(**n)), self.section) {
            (_, None) => (self.all.last(), line.to_vec()),
            (Some(n), Some(_)) => (self.all.get(*n), line.to_vec()),
            (None, Some(section)) => {
                let gap: &[u8] = if self.all.last().is_none_or(Range::is_empty) { b"" } else { end };
                let heading =
                    if self.dialect == FileDialect::Ssh { section.to_owned() } else { format!("[{section}]") };
                (self.all.last(), [gap, heading.as_bytes(), end, line].concat())
            }
        };
        match after {
            Some(after) => self.splice(after.end..after.end, &[end, &new[..]].concat()),
            None => [&new[..], end].concat(),
        }
    }
}

/// The head of a block of OpenSSH, with its keywords in lower case.
fn keywords(head: &str) -> String {
    let is_match = head.to_ascii_lowercase().starts_with("match");
    let word = |(n, word): (usize, &str)| {
        if n == 0 || is_match && n % 2 == 1 { word.to_ascii_lowercase() } else { word.to_owned() }
    };
    head.split(' ').enumerate().map(word).collect::<Vec<_>>().join(" ")
}

/// Refuses a directive for all that would land in the `Match` block at the end of a file of OpenSSH.
pub fn stays_outside(lines: &EditableLines<'_>, line: &str) -> Result<(), EditRefusal> {
    let is_directive = line.starts_with(|c: char| c.is_ascii_alphabetic()) && !BLOCK.is_match(line.as_bytes());
    match lines.headings.last() {
        Some((n, block)) if is_directive && !lines.within.contains(n) => Err(EditRefusal::InMatch(block.clone())),
        _ => Ok(()),
    }
}

/// Replaces the line that `find` matches with `line`, or deletes it.
pub fn line(lines: &EditableLines<'_>, line: Option<&str>, find: &regex::Regex) -> Result<Vec<u8>, EditRefusal> {
    let is_it = |n: &usize| line.is_some_and(|line| line.as_bytes() == lines.get(*n));
    // lines that are already correct never count as ambiguous matches
    let matches = |n: usize| find.is_match(&String::from_utf8_lossy(lines.get(n)));
    if lines.within.iter().any(is_it) && lines.within.iter().all(|n| is_it(n) || !matches(*n)) {
        return Ok(lines.text.to_vec());
    }
    Ok(match (lines.find(matches)?, line) {
        (Some(n), Some(line)) => lines.replace(n, line.as_bytes()),
        (Some(n), None) => lines.delete(n),
        (None, Some(line)) => lines.append(line.as_bytes()),
        (None, None) => lines.text.to_vec(),
    })
}
