//! A unit of systemd, from `systemctl show` and `systemctl cat`.

use indexmap::IndexMap;
use regex::Regex;

use super::expand::is_name;
use super::model::is_shell;

const SIGNALS: &str = "HUP INT QUIT ILL TRAP ABRT BUS FPE KILL USR1 SEGV USR2 PIPE ALRM TERM";
/// The bytes that variables may add to a command.
const MAX_BYTES: usize = 4 << 20;

#[derive(Clone, Copy)]
pub(super) struct Unit<'a> {
    pub shown: &'a str,
    /// Its files, which alone have the quotes of a command.
    pub text: &'a str,
}

impl<'a> Unit<'a> {
    pub fn all(self, key: &'a str) -> impl Iterator<Item = &'a str> {
        self.shown
            .lines()
            .filter_map(move |line| line.strip_prefix(key)?.strip_prefix('='))
            .filter(|value| !value.is_empty())
    }

    pub fn get(self, key: &'a str) -> Option<&'a str> {
        self.all(key).next()
    }

    pub fn name(self) -> Option<&'a str> {
        self.get("Id")?.strip_suffix(".service")
    }

    pub fn signal(self) -> Option<String> {
        let signal = self.get("KillSignal")?;
        let name = signal.parse::<usize>().ok().and_then(|number| SIGNALS.split(' ').nth(number.checked_sub(1)?));
        Some(name.unwrap_or(signal.trim_start_matches("SIG")).into())
    }

    /// The commands of a key: the path of each, and its words with spaces between them.
    pub fn commands(self, key: &str) -> Vec<(&'a str, &'a str)> {
        let command = |text: &'a str| text.split_once(" ; ignore_errors=")?.0.split_once(" ; argv[]=");
        self.shown.split(&format!("{key}={{ path=")).skip(1).filter_map(command).collect()
    }

    /// The words of each `ExecStart`, before variables are filled in, and whether its quotes are known.
    pub fn starts(self) -> Vec<(Vec<String>, bool)> {
        let written = self.written("ExecStart");
        let start = |(path, line): (&str, &str)| {
            let exact = written.iter().rev().find_map(|text| aligned(text, line));
            let is_exact = exact.is_some() || !written.iter().any(|text| text.contains(['"', '\'']));
            let count = if is_shell(path) && line.split(' ').nth(1) == Some("-c") { 3 } else { usize::MAX };
            let mut words = exact.unwrap_or_else(|| line.splitn(count, ' ').map(Into::into).collect());
            words.splice(..words.len().min(1), [path.to_owned()]);
            (words, is_exact)
        };
        self.commands("ExecStart").into_iter().map(start).collect()
    }

    /// The file that gets its errors or its output.
    pub fn log_file(self) -> Option<String> {
        let file = |key| {
            let (kind, path) =
                self.written(key).pop()?.split_once(':').map(|(kind, path)| (kind.to_owned(), path.to_owned()))?;
            ["file", "append", "truncate"].contains(&kind.as_str()).then_some(path)
        };
        let name = self.name()?;
        let (prefix, instance) = name.split_once('@').unwrap_or((name, ""));
        let path = file("StandardError").or_else(|| file("StandardOutput"))?;
        let filled = |part: &str| {
            part.replace("%N", name).replace("%p", prefix).replace("%i", instance).replace("%L", "/var/log")
        };
        Some(path.split("%%").map(filled).collect::<Vec<_>>().join("%"))
    }

    /// Each path that it sees, with the path of the host that is mounted there.
    pub fn binds(self) -> Vec<(String, String)> {
        let bind = |text: String| {
            let mut paths = text.trim_start_matches('-').split(':');
            let outer = paths.next()?;
            Some((paths.next().unwrap_or(outer).to_owned(), outer.to_owned()))
        };
        self.all("BindPaths").chain(self.all("BindReadOnlyPaths")).flat_map(split).filter_map(bind).collect()
    }

    /// The values of a key in its files.
    fn written(self, key: &str) -> Vec<String> {
        let lines = self.text.lines().map(str::trim).filter(|line| !line.starts_with(['#', ';']));
        let text = lines.collect::<Vec<_>>().join("\n").replace("\\\n", " ");
        let pairs = text.lines().filter_map(|line| line.split_once('='));
        pairs.filter(|(name, _)| name.trim() == key).map(|(_, value)| value.trim().into()).collect()
    }
}

/// Cuts the line that systemd shows into the words of the line that was written. Specifiers such as `%H` fit anything.
fn aligned(written: &str, shown: &str) -> Option<Vec<String>> {
    let specifier = Regex::new("%.").ok()?;
    let words = split(written.trim_start_matches(['-', ':', '+', '!']));
    let patterns = words
        .iter()
        .skip(usize::from(written.starts_with('@')))
        .map(|word| format!("({})", specifier.split(word).map(regex::escape).collect::<Vec<_>>().join(".*?")));
    let found = Regex::new(&format!("(?s)^{}$", patterns.collect::<Vec<_>>().join(" "))).ok()?.captures(shown)?;
    Some(found.iter().skip(1).flatten().map(|word| word.as_str().into()).collect())
}

/// Splits words as systemd does, with quotes and the escapes of C.
pub(super) fn split(text: &str) -> Vec<String> {
    let mut words = Vec::new();
    let mut word = None::<String>;
    let mut quote = None;
    let mut chars = text.chars();
    while let Some(c) = chars.next() {
        if quote.is_none() && c.is_ascii_whitespace() {
            words.extend(word.take());
            continue;
        }
        let word = word.get_or_insert_default();
        match c {
            '"' | '\'' if quote.is_none() => quote = Some(c),
            _ if quote == Some(c) => quote = None,
            '\\' => word.extend(chars.next().and_then(|c| match c {
                'n' => Some('\n'),
                't' => Some('\t'),
                's' => Some(' '),
                'x' => u8::from_str_radix(&chars.by_ref().take(2).collect::<String>(), 16).ok().map(char::from),
                _ => Some(c),
            })),
            _ => word.push(c),
        }
    }
    words.extend(word);
    words
}

/// Fills in variables: `$NAME` as a word of its own gives words, and `${NAME}` gives text. `None` if that is too much.
pub(super) fn filled(words: &[String], env: &IndexMap<String, String>) -> Option<Vec<String>> {
    let mut left = MAX_BYTES;
    let mut value = |name: &str| {
        let value = env.get(name).map_or("", String::as_str);
        left = left.checked_sub(value.len())?;
        Some(value)
    };
    let mut all = Vec::new();
    for word in words {
        if let Some(name) = word.strip_prefix('$').filter(|name| is_name(name)) {
            all.extend(split(value(name)?));
            continue;
        }
        let mut text = String::new();
        let mut rest = word.as_str();
        while let Some((before, after)) = rest.split_once('$') {
            let variable =
                after.strip_prefix('{').and_then(|rest| rest.split_once('}')).filter(|(name, _)| is_name(name));
            text.push_str(before);
            text.push_str(variable.map_or(Some("$"), |(name, _)| value(name))?);
            rest = variable.map_or(after.strip_prefix('$').unwrap_or(after), |(_, rest)| rest);
        }
        all.push(text + rest);
    }
    Some(all)
}

/// The variables of an `EnvironmentFile`, which is no shell script: nothing is filled in, and spaces need no quotes.
pub(super) fn variables(text: &str) -> Vec<(String, String)> {
    let text = text.replace("\r\n", "\n");
    let mut all = Vec::new();
    let mut rest = text.as_str();
    while !rest.is_empty() {
        let (line, after) = rest.split_once('\n').unwrap_or((rest, ""));
        let Some((name, _)) = line.split_once('=').filter(|(name, _)| is_name(name.trim())) else {
            rest = after;
            continue;
        };
        let mut chars = rest[name.len() + 1..].chars();
        let mut value = String::new();
        let mut quote = None;
        let mut is_bare = false;
        let mut kept = 0;
        while let Some(c) = chars.next() {
            match (c, quote) {
                ('\n', None) => break,
                (' ' | '\t', None) => {
                    value.extend(is_bare.then_some(c));
                    continue;
                }
                ('"' | '\'', None) if !is_bare => quote = Some(c),
                _ if quote == Some(c) => quote = None,
                ('\\', None | Some('"')) => match chars.next() {
                    Some('\n') | None => {}
                    Some(c) if quote.is_none() || "\"\\`$".contains(c) => value.push(c),
                    Some(c) => value.extend(['\\', c]),
                },
                _ => {
                    is_bare |= quote.is_none();
                    value.push(c);
                }
            }
            kept = value.len();
        }
        value.truncate(kept);
        all.push((name.trim().into(), value));
        rest = chars.as_str();
    }
    all
}
