//! A command line, as Go's `flag` package reads it.

use super::query::SettingsQuery;
use crate::launch::UNRESOLVED;

/// The flags of a command line that a query asks for.
#[derive(Debug, Default)]
pub(super) struct Flags<'a> {
    /// Names without dashes and their values, in order.
    given: Vec<(&'a str, &'a str)>,
    /// Whether a word that only a start can work out stands where a flag could.
    pub has_gap: bool,
}

impl<'a> Flags<'a> {
    pub fn parse(args: &'a [String], query: &SettingsQuery) -> Self {
        let switches: Vec<&str> = query.switches.values().flatten().filter_map(|source| name(source)).collect();
        let others = [&query.keys, &query.paths, &query.lists].into_iter().flat_map(|keys| keys.values().flatten());
        let others: Vec<&str> =
            others.chain(&query.files).chain(&query.inline).filter_map(|one| name(one)?.split(' ').next()).collect();
        let mut flags = Self::default();
        let mut words = args.iter().map(String::as_str).peekable();
        while let Some(word) = words.next().filter(|word| *word != "--") {
            flags.has_gap |= word.split('=').next().is_some_and(|start| start.contains(UNRESOLVED));
            let Some(flag) = name(word) else { continue };
            match flag.split_once('=') {
                Some(pair) => flags.given.push(pair),
                None if switches.contains(&flag) => flags.given.push((flag, "true")),
                None if others.contains(&flag) => flags.given.push((flag, words.next().unwrap_or_default())),
                // An unknown flag may be a switch, so it takes no word that looks like a flag.
                None => _ = words.next_if(|next| !next.starts_with('-')),
            }
        }
        flags
    }

    /// The values of the flags among these sources, each with its source, in the order of the command line.
    pub fn of<'s>(&self, sources: &'s [String]) -> Vec<(&'s str, &'a str)> {
        let matching = |source: &'s String, (flag, value): (&str, &'a str)| match name(source)?.split_once(' ') {
            // `-c name` stands for `-c name=value`
            Some((own, key)) => (own == flag).then_some((source.as_str(), value.strip_prefix(key)?.strip_prefix('=')?)),
            None => (name(source) == Some(flag)).then_some((source.as_str(), value)),
        };
        self.given.iter().filter_map(|&given| sources.iter().find_map(|source| matching(source, given))).collect()
    }
}

/// A flag without its one or two dashes; `None` for any other word.
fn name(word: &str) -> Option<&str> {
    word.strip_prefix("--").or_else(|| word.strip_prefix('-'))
}
