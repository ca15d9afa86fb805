//! Folds texts that differ only in their host: `web-[01:20]: exit 1`.

use indexmap::{IndexMap, IndexSet};

use refloat_event::RunState;
use refloat_view::host_list;

/// Stands for the name of each host in a text about several.
const HOST: &str = "<host>";
/// Up to so many hosts, or lines about hosts, need no folding.
pub(super) const FEW: usize = 5;
/// The most columns of a list of hosts inside a sentence.
pub(super) const LIST: usize = 40;

fn separates(c: char) -> bool {
    !c.is_alphanumeric() && !"-_.".contains(c)
}

/// The text with a placeholder for the name of a host.
pub(super) fn without_host(text: &str, host: &str) -> String {
    let words = text.split_inclusive(separates);
    words
        .flat_map(
            |word| if word.trim_end_matches(separates) == host { [HOST, &word[host.len()..]] } else { [word, ""] },
        )
        .collect()
}

/// The host that a text starts with, as in `web-01: exit 1`, and the rest.
pub(super) fn about<'a>(text: &'a str, state: &RunState) -> Option<(&'a str, &'a str)> {
    text.split_once(": ").filter(|(host, _)| state.hosts().contains_key(*host))
}

/// One text for those that differ only in their host. Commands stay as they are.
pub(super) fn similar(texts: &[String], state: &RunState) -> Vec<String> {
    let mut groups: IndexMap<String, (&str, IndexSet<&str>)> = IndexMap::new();
    for text in texts {
        let host = text.split(separates).find(|word| state.hosts().contains_key(*word));
        let host = if text.contains("refloat ") { None } else { host };
        let pattern = host.map_or_else(|| text.clone(), |host| without_host(text, host));
        groups.entry(pattern).or_insert_with(|| (text, IndexSet::new())).1.extend(host);
    }
    let folded = groups.into_iter().map(|(pattern, (text, hosts))| match hosts.len() {
        0 | 1 => with_ranges(text, state, LIST),
        _ => pattern.replacen(HOST, &host_list(hosts, LIST), 1),
    });
    folded.collect()
}

/// A reason of the form `a: why; b: why`, with one text for each cause.
pub(super) fn causes(reason: &str, state: &RunState) -> Vec<String> {
    let mut causes: Vec<String> = Vec::new();
    for clause in reason.split("; ") {
        match causes.last_mut() {
            Some(cause) if about(clause, state).is_none() => cause.extend(["; ", clause]),
            _ => causes.push(clause.to_owned()),
        }
    }
    similar(&causes, state)
}

/// The text with ranges for its long lists of hosts.
pub(super) fn with_ranges(text: &str, state: &RunState, width: usize) -> String {
    let words: Vec<(&str, &str)> = text
        .split(' ')
        .map(|word| word.split_at(word.trim_end_matches(|c: char| !c.is_alphanumeric()).len()))
        .collect();
    let is_host = |name: &str| state.hosts().contains_key(name);
    let lists = words.chunk_by(|(one, after), (next, _)| *after == "," && is_host(one) && is_host(next));
    let lists = lists.map(|list| match list {
        [.., (_, after)] if list.len() > FEW => host_list(list.iter().map(|(name, _)| name), width) + after,
        few => few.iter().map(|(name, after)| format!("{name}{after}")).collect::<Vec<_>>().join(" "),
    });
    lists.collect::<Vec<_>>().join(" ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_whole_name_is_replaced() {
        assert_eq!(without_host("w-1: no w-10", "w-1"), "<host>: no w-10");
    }
}
