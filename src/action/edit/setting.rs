//! Edits the value in a line such as `key = value`.

use std::sync::LazyLock;

use regex::bytes::Regex;

use super::dialect::{ValueSlot, is_scalar, pattern};
use super::lines::EditableLines;
use super::model::{EditRefusal, FileDialect, NewText, SettingAssignment};
use super::shell::ShellFileLayout;
use super::syntax;

/// Any setting, for its indentation, separator and value.
static SETTING: LazyLock<Regex> =
    LazyLock::new(|| pattern(r"^([ \t]*)(?:export +)?\w[\w.\-/]*([ \t]*[=:][ \t]*|[ \t]+)(\S*)"));

/// The separator after a key.
static SEPARATOR: LazyLock<Regex> = LazyLock::new(|| pattern(r"^(?:[ \t]*=[ \t]*|[ \t]*:[ \t]+|[ \t]*:$|[ \t]+|$)"));

/// The words that may stand before the name of a shell variable.
static DECLARED: LazyLock<Regex> = LazyLock::new(|| pattern(r"^(?:export|readonly|declare(?: +-\w+)?) +"));

/// The prefix of an option that MySQL need not know.
static LOOSE: LazyLock<Regex> = LazyLock::new(|| pattern(r"^loose[-_]"));

/// The rest of a key of several words, as in `max connections = 5`.
static MORE_WORDS: LazyLock<Regex> = LazyLock::new(|| pattern(r"^[ \t]+\w[\w ]* = "));

/// A quoted value, followed by at most a comment.
static QUOTED: LazyLock<Regex> = LazyLock::new(|| pattern(r#"^("(?:[^"\\]|\\.)*"|'(?:[^']|'')*')[ \t]*(?:[#;].*)?$"#));

/// Quoted text, escapes and a comment, in a line of a shell.
static INERT: LazyLock<Regex> = LazyLock::new(|| pattern(r#""(?:[^"\\]|\\.)*"|'[^']*'|\\.|(?:^|[ \t])#.*"#));

/// An assignment that follows something else in its line.
static FURTHER: LazyLock<Regex> = LazyLock::new(|| pattern(r"(?:=\S*|;|&&)[ \t]+(?:export +)?\w+=|;\w+="));

/// A line that tells nothing about the separator of its file: an include, or the start of a block.
static NO_MODEL: LazyLock<Regex> = LazyLock::new(|| pattern(r"^\s*(?i:include\w*|import|source)\s|^[^=]*\{"));

/// The sign between the key and the value of a line: `=`, `:` or a blank. `None` if the line is no setting.
fn sign(line: &[u8]) -> Option<u8> {
    let between = SETTING.captures(line)?.get(2)?;
    Some(match between.as_bytes() {
        // the colon of `bind ::1` belongs to the value
        [b' ' | b'\t', .., b':'] => b' ',
        _ if MORE_WORDS.is_match(&line[between.start()..]) => b'=',
        written => written.trim_ascii().first().copied().unwrap_or(b' '),
    })
}

/// The first word of a value that has more. Redis has two names for replicas.
fn class(value: &str) -> Option<&str> {
    let word = value.split_once([' ', '\t'])?.0;
    word.starts_with(char::is_alphabetic).then_some(if word == "slave" { "replica" } else { word })
}

/// Sets a key, or deletes its line.
pub fn assign(text: &[u8], end: &str, wanted: &SettingAssignment) -> Result<Vec<u8>, EditRefusal> {
    let lines = EditableLines::new(text, end, wanted.dialect, wanted.section.as_deref())?;
    let file = SettingLines::new(&lines, wanted);
    wanted.value.iter().try_for_each(|value| file.check_class(value))?;
    let found = lines.find(|n| file.at(n).is_some())?;
    file.check(found)?;
    if found.is_none() && file.dialect.is_generic() {
        file.check_missing(wanted.value.is_some())?;
    }
    match (found.zip(found.and_then(|n| file.at(n))), &wanted.value) {
        (None, None) => Ok(text.to_vec()),
        (Some((n, _)), None) => Ok(lines.delete(n)),
        (Some((n, old)), Some(value)) => Ok(lines.replace(n, &file.with(&old, value)?)),
        (None, Some(value)) => {
            let [indent, separator, tail] = file.style();
            let head = [indent, if file.exports_all() { b"export " } else { b"" }, wanted.key.as_bytes()].concat();
            let added = file.add(&file.with(&SettingLine { head: &head, separator, value: b"", tail }, value)?)?;
            if file.is_mixed(separator) { Err(EditRefusal::Mixed) } else { Ok(added) }
        }
    }
}

/// The lines of a file, read for one key.
pub struct SettingLines<'a> {
    lines: &'a EditableLines<'a>,
    key: &'a str,
    dialect: FileDialect,
    /// Empty unless a shell reads the file.
    script: ShellFileLayout,
}

impl<'a> SettingLines<'a> {
    pub fn new(lines: &'a EditableLines<'a>, wanted: &'a SettingAssignment) -> Self {
        let mut file = Self { lines, key: &wanted.key, dialect: wanted.dialect, script: ShellFileLayout::default() };
        // the name `redis.conf` may also be that of a service's variables
        if matches!(file.dialect, FileDialect::Unknown | FileDialect::Redis)
            && lines.headings.is_empty()
            && file.is_variable()
        {
            file.dialect = FileDialect::Shell;
        }
        if file.dialect == FileDialect::Shell || file.dialect == FileDialect::Unknown && syntax::is_shell(lines.text) {
            file.script = ShellFileLayout::of((0..lines.count()).map(|n| lines.get(n)));
        }
        file
    }

    /// Whether the key is written as shells have their variables: exported, or in upper case before a bare `=`.
    fn is_variable(&self) -> bool {
        let is_upper = self.key.bytes().all(|byte| byte.is_ascii_uppercase() || byte.is_ascii_digit() || byte == b'_');
        match self.lines.within.iter().find_map(|n| self.at(*n)) {
            Some(old) => old.separator == b"=" && (is_upper || DECLARED.is_match(old.head.trim_ascii_start())),
            None => is_upper && (self.style()[1] == b"=" || syntax::is_shell(self.lines.text)),
        }
    }

    /// Whether the file has variables of a shell, and exports each of them.
    fn exports_all(&self) -> bool {
        let mut all =
            (0..self.lines.count()).map(|n| self.lines.get(n)).filter(|line| sign(line) == Some(b'=')).peekable();
        self.dialect == FileDialect::Shell
            && all.peek().is_some()
            && all.all(|line| line.trim_ascii().starts_with(b"export "))
    }

    /// The setting in a line, if it is that of the key.
    pub fn at(&self, n: usize) -> Option<SettingLine<'a>> {
        let joins =
            !matches!(self.dialect, FileDialect::Ssh | FileDialect::Postgresql | FileDialect::Mysql | FileDialect::Php);
        let is_continuation = joins && n > 0 && self.lines.has_content(n - 1) && self.lines.get(n - 1).ends_with(b"\\");
        if is_continuation || self.script.is_text(n) {
            return None;
        }
        SettingLine::of(self.lines.get(n), self.key, self.dialect)
    }

    /// Whether a line gives the key another value.
    pub fn differs(&self, n: usize, value: &NewText) -> bool {
        self.at(n).is_some_and(|old| self.with(&old, value).ok().as_deref() != Some(self.lines.get(n)))
    }

    /// Refuses an edit that another line may overrule, or that would change more than the key.
    fn check(&self, found: Option<usize>) -> Result<(), EditRefusal> {
        let lines = self.lines;
        let key = self.key;
        let spellings = match self.dialect {
            dialect if dialect.is_generic() => vec![key.to_owned()],
            FileDialect::Mysql => ["skip-", "disable-", "enable-"].map(|prefix| format!("{prefix}{key}")).into(),
            _ => Vec::new(),
        };
        let assigns = pattern(&format!(r"(?:^|[ \t;]){}=", regex::escape(key)));
        for &n in &lines.within {
            let line = lines.get(n);
            if Some(n) != found && spellings.iter().any(|key| SettingLine::of(line, key, FileDialect::Mysql).is_some())
            {
                return Err(EditRefusal::Spelling(n + 1));
            }
            if (self.dialect.is_generic() || self.dialect == FileDialect::Shell) && assigns.is_match(line) {
                let code = INERT.replace_all(line, &b"x"[..]);
                if lines.has_content(n) && assigns.is_match(&code) && FURTHER.is_match(&code) {
                    return Err(EditRefusal::Shared(n + 1));
                }
            }
        }
        let Some((n, old)) = found.zip(found.and_then(|n| self.at(n))) else { return Ok(()) };
        let may_hang = (self.dialect.is_generic() || self.dialect == FileDialect::Plain) && !old.is_directive();
        let next = (n + 1..lines.count()).find(|n| lines.has_content(*n));
        let has_items = old.value.is_empty() && next.is_some_and(|n| lines.get(n).trim_ascii().starts_with(b"- "));
        let hangs = may_hang && (lines.hangs(n) || has_items);
        if old.continues(self.dialect) || hangs { Err(EditRefusal::Continued(n + 1)) } else { Ok(()) }
    }

    /// Refuses a value for one class while the key has a line for another.
    fn check_class(&self, new: &NewText) -> Result<(), EditRefusal> {
        if !self.dialect.has_classes(self.key) {
            return Ok(());
        }
        let Some(word) = class(&new.text) else { return Ok(()) };
        let is_other = |old: SettingLine<'_>| class(&String::from_utf8_lossy(old.value)).is_some_and(|old| old != word);
        if !self.lines.within.iter().filter_map(|n| self.at(*n)).any(is_other) {
            return Ok(());
        }
        Err(EditRefusal::Class { key: self.key.to_owned(), word: if new.is_secret { "NAME" } else { word }.to_owned() })
    }

    /// Refuses a key that no line has, if the file may have it in another syntax or cannot take a line for it.
    fn check_missing(&self, adds: bool) -> Result<(), EditRefusal> {
        let text = self.lines.text;
        let would_nest = self.key.contains('.') && (self.dialect == FileDialect::Hcl || syntax::only_nests(text));
        if syntax::is_json(text) || adds && syntax::is_document(text) {
            Err(EditRefusal::Document)
        } else if syntax::has_parent(text, self.key) || adds && would_nest {
            Err(EditRefusal::Nested)
        } else {
            Ok(())
        }
    }

    /// Whether the file gives reason to doubt the separator of a new setting.
    fn is_mixed(&self, separator: &[u8]) -> bool {
        let lines = self.lines;
        if !self.dialect.is_generic() {
            return false;
        }
        if self.dialect == FileDialect::Unknown && lines.headings.is_empty() && syntax::is_shell(lines.text) {
            return separator != b"=";
        }
        // an INI file may have both signs
        let kind = |sign: u8| if sign == b':' && !lines.headings.is_empty() { b'=' } else { sign };
        let own = kind(separator.trim_ascii().first().copied().unwrap_or(b' '));
        let settings = || lines.within.iter().copied().filter(|n| SETTING.is_match(lines.get(*n)));
        let least = settings().map(|n| lines.indent(n).len()).min();
        let continues = |n: usize| n > 0 && lines.get(n - 1).ends_with(b"\\");
        let models = settings().filter(|n| Some(lines.indent(*n).len()) == least && !continues(*n));
        let mut signs = models.map(|n| lines.get(n)).filter(|line| !NO_MODEL.is_match(line)).filter_map(sign);
        self.dialect == FileDialect::Hcl && own != b'=' || signs.any(|sign| kind(sign) != own)
    }

    /// Adds a missing setting. Without a `section`, it goes only where no section or block could be meant instead.
    fn add(&self, line: &[u8]) -> Result<Vec<u8>, EditRefusal> {
        let lines = self.lines;
        let content = |below: usize| (0..below).filter(move |n| lines.has_content(*n));
        match lines.headings.as_slice() {
            _ if self.script.ends_early => Err(EditRefusal::Unreached),
            _ if lines.section.is_some() => Ok(lines.append(line)),
            [(first, _), ..] if self.dialect == FileDialect::Ssh => Ok(lines.insert(*first, line)),
            [(first, name), others @ ..] => match content(*first).rfind(|n| SETTING.is_match(lines.get(*n))) {
                Some(_) => Ok(lines.insert(content(*first).next_back().map_or(0, |last| last + 1), line)),
                None if others.iter().all(|(_, other)| other == name) => Ok(lines.append(line)),
                None => Err(EditRefusal::WhichSection),
            },
            [] => {
                let mut backwards = content(lines.count()).rev();
                let is_closing =
                    |n: usize| matches!(lines.get(n).trim_ascii(), b"}" | b"};") && self.style()[1] == b" ";
                let is_inner = backwards.next().is_some_and(|last| !lines.indent(last).is_empty() || is_closing(last));
                let is_block = is_inner && backwards.any(|n| lines.indent(n).is_empty());
                if is_block && self.dialect.is_generic() { Err(EditRefusal::InBlock) } else { Ok(lines.append(line)) }
            }
        }
    }

    /// The indentation, separator and terminator for a new setting, copied from the last setting, preferably of the
    /// same section. Prefers the least indented line, since deeper ones may be part of a value.
    fn style(&self) -> [&'a [u8]; 3] {
        let lines = self.lines;
        if self.dialect == FileDialect::Ssh {
            return [if lines.section.is_some() { b"    " } else { b"" }, b" ", b""];
        }
        let settings = lines.within.iter().rev().copied().filter(|n| SETTING.is_match(lines.get(*n)));
        let nearest = settings.min_by_key(|n| lines.indent(*n).len()).into_iter().chain((0..lines.count()).rev());
        let found = nearest.map(|n| lines.get(n)).find_map(|line| Some((line, SETTING.captures(line)?)));
        let usual = self.dialect.separator().unwrap_or(if lines.section.is_some() { b" = " } else { b"=" });
        let Some((line, found)) = found else { return [b"", usual, b""] };
        let [indent, between] = [1, 2].map(|n| found.get(n).map_or(&[][..], |part| part.as_bytes()));
        let separator: &[u8] = match sign(line) {
            Some(b'=') if self.dialect != FileDialect::Shell && between != b"=" => b" = ",
            Some(b'=') => b"=",
            _ if self.dialect.separator().is_some() => usual,
            Some(b':') => b": ",
            _ => b" ",
        };
        let is_statement = separator == b" " && line.trim_ascii_end().ends_with(b";");
        [if lines.section.is_some() { indent } else { b"" }, separator, if is_statement { b";" } else { b"" }]
    }

    /// Whether the file has strings, and all of them have quotes.
    fn quotes_strings(&self) -> bool {
        let values = (0..self.lines.count()).filter_map(|n| SETTING.captures(self.lines.get(n)));
        let values = values.filter(|found| found[2].contains(&b'=')).map(|found| found[3].to_vec());
        // the first string of a list counts too
        let values = values.map(|value| if value.starts_with(b"[\"") { value[1..].to_vec() } else { value });
        let is_string = |value: &Vec<u8>| !is_scalar(value) && !matches!(value.first(), None | Some(b'[' | b'{'));
        let mut strings = values.filter(is_string).peekable();
        strings.peek().is_some() && strings.all(|value| matches!(value[0], b'"' | b'\''))
    }

    /// The line with another value.
    fn with(&self, old: &SettingLine<'_>, new: &NewText) -> Result<Vec<u8>, EditRefusal> {
        let separator = match old.separator {
            b"" if !new.text.is_empty() => self.style()[1],
            b":" => b": ",
            own => own,
        };
        let quote = (self.dialect.has_quotes() && QUOTED.is_match(old.value)).then(|| char::from(old.value[0]));
        let inside = if quote.is_some() { &old.value[1..old.value.len() - 1] } else { old.value };
        let is_inert = |byte: &u8| !b"$`\\\"'#;".contains(byte) && (quote.is_some() || *byte != b' ');
        if inside == new.text.as_bytes() && inside.iter().all(is_inert) && !inside.is_empty() {
            return Ok([old.head, old.separator, old.value, old.tail].concat());
        }
        let loses_items = match self.dialect {
            FileDialect::Shell => old.value.starts_with(b"("),
            dialect if dialect.is_generic() => {
                syntax::is_collection(old.separator, old.value) && old.value.first() != new.text.as_bytes().first()
            }
            _ => false,
        };
        if loses_items {
            return Err(EditRefusal::Collection);
        }
        let is_ini = !self.lines.headings.is_empty();
        let quotes_strings = self.quotes_strings();
        let written =
            self.dialect.spell(new, &ValueSlot { key: self.key, separator, quote, is_ini, quotes_strings })?;
        // OpenSSH takes a comment for a part of a command
        let is_command = self.dialect == FileDialect::Ssh && self.key.to_ascii_lowercase().ends_with("command");
        let line = [old.head, separator, written.as_bytes(), if is_command { b"" } else { old.tail }].concat();
        let back = SettingLine::of(&line, self.key, self.dialect);
        let is_whole = back.is_some_and(|back| back.value == written.as_bytes() && !back.continues(self.dialect));
        if is_whole { Ok(line) } else { Err(EditRefusal::Unquotable) }
    }
}

/// A parsed setting line.
pub struct SettingLine<'a> {
    /// Up to the end of the key.
    head: &'a [u8],
    separator: &'a [u8],
    /// With its quotes.
    pub value: &'a [u8],
    /// Blanks, a final semicolon and a comment.
    tail: &'a [u8],
}

impl<'a> SettingLine<'a> {
    pub fn of(line: &'a [u8], key: &str, dialect: FileDialect) -> Option<Self> {
        let after_key = |text: &'a [u8]| {
            let (name, rest) = text.split_at_checked(key.len())?;
            name.iter().zip(key.bytes()).all(|(a, b)| dialect.equates(*a, b)).then_some(rest)
        };
        let start = line.trim_ascii_start();
        let prefix = if dialect == FileDialect::Mysql { &LOOSE } else { &DECLARED }.find(start);
        let rest = prefix.and_then(|prefix| after_key(&start[prefix.end()..])).or_else(|| after_key(start));
        let rest = rest.filter(|rest| dialect == FileDialect::Ssh || !MORE_WORDS.is_match(rest))?;
        let head = &line[..line.len() - rest.len()];
        let (mut separator, mut behind) = rest.split_at(SEPARATOR.find(rest)?.end());
        if dialect == FileDialect::Shell && !separator.starts_with(b"=") {
            return None;
        }
        let is_sign = |byte: &u8| dialect.comments().contains(byte);
        // where the format is unknown, `#fff` may be a value
        let is_spaced = !dialect.is_generic() || behind.get(1).is_none_or(u8::is_ascii_whitespace);
        if behind.first().is_some_and(is_sign) && separator.last().is_some_and(u8::is_ascii_whitespace) && is_spaced {
            (separator, behind) = rest.split_at(separator.trim_ascii_end().len());
        }
        let length = if dialect.has_quotes() { QUOTED.captures(behind) } else { None };
        let length = length.map_or_else(
            || {
                let comment = behind.windows(2).position(|pair| pair[0].is_ascii_whitespace() && is_sign(&pair[1]));
                let value = behind[..comment.unwrap_or(behind.len())].trim_ascii_end();
                let is_statement = dialect.is_generic() && separator.trim_ascii().is_empty();
                value.len() - usize::from(is_statement && value.ends_with(b";"))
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

    /// Whether the line ends with a backslash, or inside quotes or brackets, where the format reads on after that.
    fn continues(&self, dialect: FileDialect) -> bool {
        let rest = self.value.get(1..).unwrap_or_default();
        match (dialect, self.value.first()) {
            (FileDialect::Ssh | FileDialect::Postgresql | FileDialect::Mysql, _) => false,
            (FileDialect::Plain | FileDialect::Properties | FileDialect::Systemd, _) => self.value.ends_with(b"\\"),
            (_, Some(quote @ (b'"' | b'\''))) if dialect.is_generic() && rest.starts_with(&[*quote; 2]) => {
                rest.len() < 5 || !rest.ends_with(&[*quote; 3])
            }
            (_, Some(quote @ (b'"' | b'\''))) if !rest.contains(quote) => true,
            (_, Some(b'[')) if !rest.contains(&b']') => true,
            (_, Some(b'(')) if !rest.contains(&b')') => true,
            (_, Some(b'{')) if !rest.contains(&b'}') => true,
            _ => self.value.ends_with(b"\\"),
        }
    }
}
