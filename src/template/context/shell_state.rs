//! What a script leaves in its shell, and what it expects there: variables, and the working folder.

use std::ops::Range;

use super::options::{Options, inner_script, unwrapped};
use super::shell::{Item, Lexer};
use super::shell_script::{End, ShellScript, Simple, is_among};
use super::word::ShellWord;

/// Lookahead limit for a name or a sum, in characters.
const REACH: usize = 120;

/// A name at a place in a script.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NameMention {
    pub name: String,
    pub range: Range<usize>,
}

/// A variable that a script reads.
#[derive(Debug)]
pub(super) struct Expansion {
    variable: NameMention,
    /// Whether the script allows for it to be unset, as in `${X:-}`.
    has_default: bool,
}

#[derive(Clone, Debug, Default)]
pub struct ShellState {
    /// The variables that it sets.
    pub sets: Vec<NameMention>,
    /// The names that it exports, or sets for one command.
    pub passes_on: Vec<String>,
    /// The variables that it reads, and has not set.
    pub needs: Vec<NameMention>,
    /// Its first `.`, `source` or `eval`, which may set any variable.
    pub loads: Option<NameMention>,
    /// Its first `cd`.
    pub enters: Option<NameMention>,
    /// Its last command, if that only changes the shell: `cd`, `umask`, `source`, or an `export` that no program gets.
    pub ends_with: Option<NameMention>,
    /// The programs that it calls, as they are written.
    pub programs: Vec<NameMention>,
}

fn is_letter(c: char) -> bool {
    c.is_ascii_alphanumeric() || c == '_'
}

/// The name of a variable at the start of a text.
fn name_in(text: &str) -> Option<&str> {
    let name = &text[..text.find(|c| !is_letter(c)).unwrap_or(text.len())];
    name.starts_with(|c: char| !c.is_ascii_digit()).then_some(name)
}

impl Lexer {
    /// Keeps the variables that a `$` at this place reads.
    pub(super) fn expansion(&mut self) {
        if self.items.get(self.at) != Some(&Item::Char('$')) {
            return;
        }
        let next = self.ahead(REACH);
        let start = self.place();
        let places = &self.places[self.at..];
        let mut keep = |name: &str, length: usize, has_default: bool| {
            let variable = NameMention { name: name.to_owned(), range: start..places[length - 1] + 1 };
            self.expansions.push(Expansion { variable, has_default });
        };
        if let Some((sum, _)) = next.strip_prefix("$((").and_then(|rest| rest.split_once("))")) {
            // the words of a command are no variables
            let sum = sum.split_once("$(").map_or(sum, |(before, _)| before);
            let names = sum.split(|c| !is_letter(c)).filter_map(name_in);
            names.for_each(|name| keep(name, 3, sum.contains(['{', '='])));
            return;
        }
        let inner = ["${#", "${", "$"].iter().find_map(|sign| next.strip_prefix(sign)).unwrap_or_default();
        let Some(name) = name_in(inner) else { return };
        let behind = if next.starts_with("${") { Some(&inner[name.len()..]) } else { None };
        let behind = behind.unwrap_or_default();
        let length = next.len() - inner.len() + name.len() + usize::from(behind.starts_with('}'));
        keep(name, length, behind.trim_start_matches(':').starts_with(['-', '=', '+']));
    }
}

/// The words by which a command sets variables for the rest of its script.
fn assignments(command: &Simple) -> Vec<&ShellWord> {
    let Some((name, words)) = command.call().split_first() else { return command.words.iter().collect() };
    let named = |with_value| Options::of(words, with_value).rest().iter().collect();
    match name.text.as_str() {
        "declare" | "export" | "local" | "readonly" | "typeset" | "unset" => named(""),
        "mapfile" | "read" | "readarray" => named("-N -d -n -p -t -u"),
        "for" | "select" => words.iter().take(1).collect(),
        "getopts" => words.iter().skip(1).take(1).collect(),
        "printf" if words.first().is_some_and(|word| word.text == "-v") => words.iter().skip(1).take(1).collect(),
        // `X+=1` and `X[0]=1` of bash
        text if text.contains('=') => vec![name],
        _ => Vec::new(),
    }
}

impl ShellScript {
    pub fn state(&self) -> ShellState {
        let mut state = ShellState::default();
        // each variable with the place from which it has its value
        let mut known = Vec::<(&str, usize)>::new();
        let mut reads = Vec::new();
        for command in &self.commands {
            let mention = |word: &ShellWord, name: &str| NameMention { name: name.to_owned(), range: self.place(word) };
            for word in assignments(command) {
                let Some(name) = name_in(&word.text) else { continue };
                let is_export = command.name() == "export";
                state.passes_on.extend(is_export.then(|| name.to_owned()));
                // `export X` alone gives it no value
                if !is_export || word.is_assignment() {
                    known.push((
                        name,
                        if command.call().is_empty() { word.at + word.text.len() } else { command.next_at },
                    ));
                    state.sets.extend((command.name() != "unset").then(|| mention(word, name)));
                }
            }
            let (words, before) = unwrapped(&command.words);
            let Some(program) = words.first() else { continue };
            let own: Vec<&str> =
                before.iter().filter(|word| word.is_assignment()).filter_map(|word| name_in(&word.text)).collect();
            state.passes_on.extend(own.iter().map(|name| (*name).to_owned()));
            if let Some(inner) = inner_script(words).filter(|inner| inner.len() < self.source.len()) {
                let needs =
                    Self::new(inner).state().needs.into_iter().filter(|need| !own.contains(&need.name.as_str()));
                reads.extend(needs.map(|variable| mention(program, &variable.name)));
            }
            let called = mention(program, &program.text);
            match program.text.as_str() {
                "." | "eval" | "source" => _ = state.loads.get_or_insert_with(|| called.clone()),
                "cd" | "pushd" => _ = state.enters.get_or_insert_with(|| called.clone()),
                _ => {}
            }
            state.programs.push(called);
        }
        // `cd /srv || exit 1` ends with `cd`
        let last = self.commands.iter().rfind(|command| !is_among("echo exit ls pwd true", command.name()));
        let changes_shell = |last: &&Simple| {
            let loads = last.name() == "eval" && last.call().get(1).is_some_and(|word| word.text == "$()");
            let only_exports =
                self.commands.iter().all(|command| command.is_asked || is_among(" echo export", command.name()));
            let exports = last.name() == "export" && only_exports;
            !last.is_asked
                && last.end != End::Close
                && (loads || exports || is_among(". cd pushd source umask", last.name()))
        };
        state.ends_with = last.filter(changes_shell).map(|last| {
            let program = &last.call()[0];
            NameMention { name: program.text.clone(), range: self.place(program) }
        });

        // in a loop or a function, a later line may run first
        let jumps = self.commands.iter().any(|command| command.name() == "done" || command.end == End::Open);
        let expects_none = |name: &str| {
            self.expansions.iter().any(|expansion| expansion.has_default && expansion.variable.name == name)
        };
        reads.extend(self.expansions.iter().map(|expansion| expansion.variable.clone()));
        for read in reads {
            let is_set = known.iter().any(|(name, from)| *name == read.name && (jumps || *from <= read.range.start));
            if !is_set && !expects_none(&read.name) && state.needs.iter().all(|other| other.name != read.name) {
                state.needs.push(read);
            }
        }
        state
    }
}
