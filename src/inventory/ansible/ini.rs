//! Ansible's INI. No message quotes a word of a host's line, which may be part of a password.

use std::collections::HashSet;

use super::data::{ALL, AnsibleData, UNGROUPED};
use super::python;
use refloat_base::diag::{Diagnostic, Diagnostics};
use refloat_base::nearest::nearest;
use refloat_base::span::{SourceId, Span};
use refloat_text::{MAX_FINDINGS, Sp, Tree};

/// Whether a text starts with a section or with a host, or has a section.
pub fn recognises(text: &str) -> bool {
    let is_host = |line| host(line).is_ok_and(|(name, _)| name.starts_with(|c: char| c.is_alphanumeric() || c == '['));
    let mut lines = lines(SourceId(0), text).peekable();
    lines.peek().copied().is_some_and(is_host) || lines.any(|line| section(line.value).is_some())
}

/// Whether a text has settings where hosts would be, as the configuration of an inventory script has.
pub fn is_configuration(text: &str) -> bool {
    let lines = lines(SourceId(0), text).map(|line| line.value);
    let first = lines.take_while(|line| !line.contains(":vars]")).find(|line| section(line).is_none());
    first.and_then(|line| line.split_once('=')).is_some_and(|(key, _)| !key.trim().contains(char::is_whitespace))
}

pub fn read(source: SourceId, text: &str, data: &mut AnsibleData, diags: &Diagnostics) {
    let sections = lines(source, text).filter_map(|line| section(line.value));
    let declared = sections.filter(|(_, kind)| *kind != "vars").map(|(name, _)| name).chain([ALL, UNGROUPED]);
    let known = declared.map(str::to_owned).chain(data.groups.keys().cloned()).collect();
    let group = Sp::new(UNGROUPED.to_owned(), Span::new(source, 0..0));
    let mut reader = Reader { data, known, group, kind: "hosts" };
    for error in lines(source, text).filter_map(|line| reader.line(line).err()).take(MAX_FINDINGS) {
        diags.push(error);
    }
}

struct Reader<'a> {
    data: &'a mut AnsibleData,
    /// The groups of this file and of earlier sources.
    known: HashSet<String>,
    group: Sp<String>,
    kind: &'a str,
}

impl<'a> Reader<'a> {
    fn line(&mut self, line: Sp<&'a str>) -> Result<(), Diagnostic> {
        let wrong = |what: &str| expected(what, line.span);
        if let Some((name, kind)) = section(line.value) {
            (self.group, self.kind) = (Sp::new(name.to_owned(), line.span), kind);
            self.data.group(&self.group);
            return match kind {
                "hosts" | "children" | "vars" => self.check_known(&self.group),
                _ => Err(wrong("`[GROUP]`, `[GROUP:children]` or `[GROUP:vars]`")),
            };
        }
        match self.kind {
            _ if line.starts_with('[') && line.ends_with(']') => {
                Err(wrong("a section without spaces, such as `[web]`"))
            }
            "hosts" => host(line).and_then(|(pattern, vars)| self.data.add_hosts(&self.group, &pattern, &vars)),
            "vars" => {
                let (name, value) = line.split_once('=').ok_or_else(|| wrong("`name=value`"))?;
                let var = (Sp::new(name.trim().to_owned(), line.span), python::value(value.trim(), line.span));
                self.data.set(&self.group, &[var])
            }
            "children" => {
                let (name, rest) = line.split_once(char::is_whitespace).unwrap_or((line.value, ""));
                if !is_blank(rest) || name.contains([':', ']', '=']) {
                    return Err(wrong("the name of a group"));
                }
                let child = Sp::new(name.to_owned(), line.span);
                self.check_known(&child)?;
                self.data.add_child(&self.group, &child)
            }
            // its section was reported
            _ => Ok(()),
        }
    }

    fn check_known(&self, group: &Sp<String>) -> Result<(), Diagnostic> {
        let name = &group.value;
        if self.known.contains(name) {
            return Ok(());
        }
        let near = nearest(name, self.data.groups.keys().filter(|name| self.known.contains(*name)).map(String::as_str));
        let help = near.map_or_else(|| format!("add a section `[{name}]`"), |near| format!("did you mean `{near}`?"));
        Err(Diagnostic::error("unknown-group", group.span, format!("there is no group `{name}`")).help(help))
    }
}

/// The trimmed lines that are neither empty nor comments.
fn lines(source: SourceId, text: &str) -> impl Iterator<Item = Sp<&str>> {
    let placed = text.split_inclusive('\n').scan(0, move |end, line| {
        *end += line.len();
        let start = *end - line.trim_start().len();
        Some(Sp::new(line.trim(), Span::new(source, start..start + line.trim().len())))
    });
    placed.filter(|line| !line.is_empty() && !line.starts_with(['#', ';']))
}

fn is_blank(rest: &str) -> bool {
    matches!(rest.trim_start().chars().next(), None | Some('#'))
}

/// The group and the kind of a section's heading.
fn section(line: &str) -> Option<(&str, &str)> {
    let (inside, rest) = line.strip_prefix('[')?.split_once(']')?;
    let (name, kind) = inside.split_once(':').unwrap_or((inside, "hosts"));
    (is_blank(rest) && !name.is_empty() && !inside.contains(char::is_whitespace)).then_some((name, kind))
}

type HostLine = (Sp<String>, Vec<(Sp<String>, Tree)>);

fn host(line: Sp<&str>) -> Result<HostLine, Diagnostic> {
    let mut words = words(line).ok_or_else(|| expected("a closing quote", line.span))?.into_iter();
    let is_host = |word: &Sp<String>| !word.is_empty() && !word.ends_with(':') && !word.contains('=');
    let no_host = || expected("a host", line.span).help("the vars of a group go below `[GROUP:vars]`");
    let pattern = words.next().filter(is_host).ok_or_else(no_host)?;
    let var = |word: Sp<String>| match word.split_once('=') {
        Some((name, value)) => Ok((Sp::new(name.to_owned(), word.span), python::value(value, word.span))),
        None => Err(expected("`name=value`", word.span).help("quote a value that has spaces")),
    };
    Ok((pattern, words.map(var).collect::<Result<_, _>>()?))
}

/// Splits a line as Python's `shlex` does: unlike in a shell, `#` starts a comment within a word too.
fn words(line: Sp<&str>) -> Option<Vec<Sp<String>>> {
    let mut words = Vec::new();
    let mut rest = line.value;
    let position = |rest: &str| line.span.end as usize - rest.len();
    while !is_blank(rest) {
        let mut chars = rest.chars();
        let mut word = String::new();
        let mut quote = None;
        while quote.is_some() || !matches!(chars.clone().next(), None | Some(' ' | '\t' | '#')) {
            match (chars.next()?, quote) {
                (c @ ('"' | '\''), None) => quote = Some(c),
                (c, Some(open)) if c == open => quote = None,
                ('\\', None) => word.push(chars.next()?),
                ('\\', Some('"')) if chars.as_str().starts_with(['"', '\\']) => word.push(chars.next()?),
                (c, _) => word.push(c),
            }
        }
        words.push(Sp::new(word, Span::new(line.span.source, position(rest)..position(chars.as_str()))));
        rest = chars.as_str().trim_start();
    }
    Some(words)
}

fn expected(what: &str, span: Span) -> Diagnostic {
    Diagnostic::error("invalid-value", span, format!("expected {what}"))
}
