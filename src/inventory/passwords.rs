//! Finds the passwords in Ansible's files, so that they are neither shown nor stored.

use std::collections::{HashMap, HashSet};
use std::ops::Range;
use std::sync::LazyLock;

use regex::Regex;

use refloat_base::named_secrets::looks_secret;
use refloat_base::span::{SourceId, Sources, Span};
use refloat_text::{Node, Tree};

/// Whether Ansible logs in or becomes a user with this var.
fn is_password(name: &str) -> bool {
    name.starts_with("ansible_") && looks_secret(name)
}

/// Ansible's passwords, and the vars that they are made of.
#[derive(Default)]
pub(super) struct Passwords {
    names: HashSet<String>,
    /// The spans of their values: an alias repeats a value under another name.
    places: HashSet<Span>,
}

impl Passwords {
    pub(super) fn among<'a>(vars: impl Iterator<Item = (&'a String, &'a Tree)>) -> Self {
        let mut by_name: HashMap<&str, Vec<&Tree>> = HashMap::new();
        for (name, tree) in vars {
            by_name.entry(name).or_default().push(tree);
        }
        let mut found = Self::default();
        let mut names: Vec<&str> = by_name.keys().copied().filter(|name| is_password(name)).collect();
        while let Some(name) = names.pop() {
            found.names.insert(name.to_owned());
            let mut trees = by_name.remove(name).unwrap_or_default();
            while let Some(tree) = trees.pop() {
                found.places.insert(tree.span);
                match &tree.value {
                    Node::Str(text) => names.extend(references(text)),
                    Node::List(items) => trees.extend(items),
                    Node::Map(entries) => trees.extend(entries.iter().map(|(_, value)| value)),
                    _ => {}
                }
            }
        }
        found
    }

    pub(super) fn of_name(&self, name: &str) -> Secrecy {
        match name {
            _ if self.names.contains(name) => Secrecy::Password,
            _ if looks_secret(name) => Secrecy::Likely,
            _ => Secrecy::None,
        }
    }

    pub(super) fn at(&self, span: Span) -> Secrecy {
        if self.places.contains(&span) { Secrecy::Password } else { Secrecy::None }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Secrecy {
    None,
    /// By its name.
    Likely,
    /// One of Ansible's passwords, or made by Jinja of a text that is named like one.
    Password,
}

/// The vars whose values a template may insert. Keys, filters and the arguments of lookups only choose a value.
fn references(text: &str) -> impl Iterator<Item = &str> {
    static NAME: LazyLock<Regex> = LazyLock::new(|| {
        let of_a_host = r#"hostvars(?:\.\w+|\[(?:[^\[\]]|\[[^\]]*\])*\])[.\['"]+(\w+)"#;
        let skipped = r#"lookup\([^)]*\)|'[^']*'|"[^"]*"|[.|\[]\s*\w+"#;
        Regex::new(&format!(r"{of_a_host}|{skipped}|(\w+)")).expect("a valid pattern")
    });
    let expressions = text.split("{{").skip(1).filter_map(|rest| rest.split("}}").next());
    let statements = text.split("{%").skip(1).filter_map(|rest| rest.split("%}").next());
    let sources = statements.filter_map(|statement| match statement.trim_matches(['-', '+', ' ']).split_once(' ')? {
        ("set", rest) => Some(rest.split_once('=')?.1),
        ("for", rest) => Some(rest.split_once(" in ")?.1),
        _ => None,
    });
    let found = expressions.chain(sources).flat_map(|expression| NAME.captures_iter(expression));
    found.filter_map(|found| Some(found.get(1).or(found.get(2))?.as_str()))
}

/// Masks secrets in the texts that diagnostics quote. It goes by lines, since a file may have errors of syntax and
/// passwords in comments.
pub(super) fn mask(files: &[SourceId], sources: &mut Sources) {
    static KEY: LazyLock<Regex> =
        LazyLock::new(|| Regex::new(r#"(?-u)&([\w-]+)|([\w-]+)(?:["']?[ \t]*[:=]|[ \t])"#).expect("a valid pattern"));
    let texts: Vec<_> = files.iter().map(|file| sources.get(*file).clone()).collect();
    // the start of the values of each key and anchor
    let mut starts: HashMap<&str, Vec<(usize, Range<usize>)>> = HashMap::new();
    for (file, source) in texts.iter().enumerate() {
        for key in KEY.find_iter(&source.text) {
            let name = key.as_str().trim_matches(['&', '"', '\'', ' ', '\t', ':', '=']);
            starts.entry(name).or_default().push((file, key.range()));
        }
    }
    let mut masked: HashMap<usize, Vec<u8>> = HashMap::new();
    let mut names: Vec<&str> = starts.keys().copied().filter(|name| looks_secret(name)).collect();
    while let Some(name) = names.pop() {
        for (file, key) in starts.remove(name).unwrap_or_default() {
            let source = &texts[file];
            let bytes = masked.entry(file).or_insert_with(|| source.text.as_bytes().to_vec());
            if bytes[key.start] == b'*' {
                continue;
            }
            let line = source.line_start(source.line(key.start));
            let value = key.end..line + block_length(&source.text[line..]);
            let text = &source.text[value.clone()];
            names.extend(references(text));
            let is_end = |c: char| c.is_whitespace() || ",]}".contains(c);
            names.extend(text.split('*').skip(1).filter_map(|alias| alias.split(is_end).next()));
            let start = value.end - text.trim_start().len();
            bytes[start..value.end].iter_mut().filter(|byte| **byte != b'\n').for_each(|byte| *byte = b'*');
        }
    }
    for (file, bytes) in masked {
        sources.mask(files[file], String::from_utf8_lossy(&bytes).into());
    }
}

/// The length of the first line and of those that continue it.
fn block_length(text: &str) -> usize {
    let indent = |line: &str| line.len() - line.trim_start().len();
    let mut lines = text.split_inclusive('\n');
    let first = lines.next().unwrap_or_default();
    let continues = |line: &&str| {
        line.trim().is_empty() || indent(line) + usize::from(line.trim_start().starts_with("- ")) > indent(first)
    };
    first.len() + lines.take_while(continues).map(str::len).sum::<usize>()
}
