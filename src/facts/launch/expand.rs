//! The variables of a shell, and the words that it makes with them.

use std::cell::Cell;
use std::collections::BTreeSet;

use indexmap::IndexMap;

use super::model::{UNRESOLVED, base};
use super::syntax::piece;

/// The bytes that the variables of one start may yield in all.
const MAX_BYTES: usize = 4 << 20;
const MAX_DEPTH: usize = 16;
/// Variables that a supervisor or a shell sets by itself.
const AMBIENT: [&str; 7] = ["HOME", "USER", "LOGNAME", "PWD", "RANDOM", "CREDENTIALS_DIRECTORY", "STATE_DIRECTORY"];

#[derive(Debug, Default)]
pub(super) struct Scope {
    pub values: IndexMap<String, String>,
    pub exported: BTreeSet<String>,
    /// `$0`, `$1` and so on.
    pub params: Vec<String>,
    pub hostname: String,
    /// Whether a variable that nothing has set is empty. Otherwise the supervisor may hand it down.
    pub complete: bool,
    pub spent: Cell<usize>,
}

/// Words in the making.
#[derive(Default)]
struct Words {
    all: Vec<String>,
    open: bool,
}

impl Words {
    fn push(&mut self, text: &str) {
        match self.all.last_mut() {
            Some(last) if self.open => last.push_str(text),
            _ => self.all.push(text.into()),
        }
        self.open = true;
    }

    fn split(&mut self, text: &str) {
        for (nth, part) in text.split([' ', '\t', '\n']).enumerate() {
            self.open &= nth == 0;
            if !part.is_empty() {
                self.push(part);
            }
        }
    }
}

pub(super) fn is_name(text: &str) -> bool {
    !text.is_empty() && name_length(text) == text.len() && !text.starts_with(|c: char| c.is_ascii_digit())
}

fn name_length(text: &str) -> usize {
    text.find(|c: char| !c.is_ascii_alphanumeric() && c != '_').unwrap_or(text.len())
}

pub(super) fn assignment(word: &str) -> Option<(&str, &str)> {
    word.split_once('=').filter(|(name, _)| is_name(name.strip_suffix('+').unwrap_or(name)))
}

impl Scope {
    pub fn export(&mut self, name: &str, value: &str) {
        self.values.insert(name.into(), value.into());
        self.exported.insert(name.into());
    }

    pub fn environment(&self) -> IndexMap<String, String> {
        let exported = self.values.iter().filter(|(name, _)| self.exported.contains(*name));
        exported.map(|(name, value)| (name.clone(), value.clone())).collect()
    }

    /// Counts bytes against the limit, and says whether they fit.
    pub fn spend(&self, bytes: usize) -> bool {
        self.spent.set(self.spent.get().saturating_add(bytes));
        self.spent.get() <= MAX_BYTES
    }

    pub fn words(&mut self, raw: &str) -> Vec<String> {
        let mut words = Words::default();
        self.fill(raw, false, true, &mut words, 0);
        words.all
    }

    /// Expands without splitting, as in an assignment.
    pub fn text(&mut self, raw: &str) -> String {
        self.joined(raw, 0)
    }

    fn joined(&mut self, raw: &str, depth: usize) -> String {
        let mut words = Words::default();
        self.fill(raw, false, false, &mut words, depth);
        words.all.join(" ")
    }

    fn fill(&mut self, mut raw: &str, quoted: bool, splits: bool, words: &mut Words, depth: usize) {
        while !raw.is_empty() {
            let mut length = match piece(raw, quoted, 0) {
                Some(length) if depth < MAX_DEPTH && self.spend(1) => length,
                _ => return words.push(&UNRESOLVED.to_string()),
            };
            if length == 1 && raw.starts_with('$') {
                let is_special = raw[1..].starts_with(|c: char| c.is_ascii_digit() || "@*#?$!".contains(c));
                length += if is_special { 1 } else { name_length(&raw[1..]) };
            }
            let (head, rest) = raw.split_at(length);
            raw = rest;
            let inner = |start: usize| head.get(start..length - 1).unwrap_or_default();
            let value = match head.as_bytes() {
                b"\\\n" => continue,
                b"\"$@\"" | b"\"${@}\"" => {
                    for (nth, param) in
                        self.params.iter().skip(1).take_while(|param| self.spend(param.len() + 1)).enumerate()
                    {
                        words.open &= nth == 0;
                        words.push(param);
                    }
                    continue;
                }
                [b'"', _, ..] => {
                    words.push("");
                    self.fill(inner(1), true, false, words, depth + 1);
                    continue;
                }
                [b'$', b'(', ..] => self.output(inner(2), depth),
                [b'`', ..] => self.output(inner(1), depth),
                [b'$', b'{', ..] => self.parameter(inner(2), depth),
                [b'$', _, ..] => self.parameter(&head[1..], depth),
                bytes => {
                    words.push(match bytes {
                        [b'\'', _, ..] => inner(1),
                        [b'\\', next, ..] if !quoted || b"\\\"$`".contains(next) => &head[1..],
                        _ => head,
                    });
                    continue;
                }
            };
            let value = value.filter(|value| self.spend(value.len())).unwrap_or_else(|| UNRESOLVED.into());
            if splits { words.split(&value) } else { words.push(&value) }
        }
    }

    /// The value of `${text}`, if it is known.
    fn parameter(&mut self, text: &str, depth: usize) -> Option<String> {
        if text == "@" || text == "*" {
            return Some(self.params.get(1..)?.join(" "));
        }
        let (name, rest) = text.split_at(name_length(text));
        let value = match name.parse::<usize>() {
            Ok(nth) => self.params.get(nth).cloned(),
            Err(_) => self.values.get(name).cloned().or_else(|| (name == "HOSTNAME").then(|| self.hostname.clone())),
        };
        if name.is_empty() || (value.is_none() && AMBIENT.contains(&name)) {
            return None;
        }
        let set = value.clone().filter(|value| !value.is_empty() || !rest.starts_with(':'));
        let operation = rest.strip_prefix(':').unwrap_or(rest);
        match operation.split_at_checked(1) {
            _ if rest.is_empty() => value.or_else(|| (self.complete || !is_name(name)).then(String::new)),
            Some(("-", other)) => set.or_else(|| Some(self.joined(other, depth + 1))),
            Some(("=", other)) => {
                let value = set.unwrap_or_else(|| self.joined(other, depth + 1));
                self.values.insert(name.into(), value.clone());
                Some(value)
            }
            Some(("+", _)) if set.as_ref().is_some_and(|set| set.contains(UNRESOLVED)) => None,
            Some(("+", other)) => Some(set.map(|_| self.joined(other, depth + 1)).unwrap_or_default()),
            Some(("?", _)) => set,
            Some(("#", "#*/")) => Some(base(&value?).into()),
            Some(("%", "/*")) => Some(value?.rsplit_once('/')?.0.into()),
            _ => None,
        }
    }

    /// The output of a command, if it is known without a start.
    fn output(&mut self, command: &str, depth: usize) -> Option<String> {
        match command.split_whitespace().collect::<Vec<_>>()[..] {
            ["hostname"] | ["uname", "-n"] => Some(self.hostname.clone()),
            ["hostname", "-s"] => self.hostname.split('.').next().map(str::to_owned),
            ["dirname", path] => Some(self.joined(path, depth + 1).rsplit_once('/')?.0.into()),
            _ => None,
        }
    }
}
