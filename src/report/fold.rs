//! Says once what holds for many hosts: `web-[01:20]: exit 1`.

use indexmap::{IndexMap, IndexSet};

use super::style::columns;
use crate::event::RunState;

/// Stands for the name of each host in a text about several.
const HOST: &str = "<host>";
/// Up to so many hosts, or lines about hosts, need no folding.
pub(super) const FEW: usize = 5;
/// The most columns of a list of hosts inside a sentence.
pub(super) const LIST: usize = 40;

/// The names in order, with ranges as in selectors. Those that do not fit into `width` are counted.
pub(super) fn host_list(hosts: impl IntoIterator<Item = impl AsRef<str>>, width: usize) -> String {
    let hosts: Vec<_> = hosts.into_iter().collect();
    let mut names: Vec<Name> = hosts.iter().map(|host| Name::of(host.as_ref())).collect();
    names.sort_unstable();
    names.dedup();
    let parts = names.chunk_by(Name::precedes).flat_map(|range| match range {
        [first, _, .., last] => {
            vec![(format!("{}[{}:{}]{}", first.before, first.digits, last.digits, first.after), range.len())]
        }
        few => few.iter().map(|name| ([name.before, name.digits, name.after].concat(), 1)).collect(),
    });
    let more = |left: usize| if left == 0 { String::new() } else { format!(" and {left} more") };
    let (mut list, mut left) = (String::new(), names.len());
    for (part, count) in parts {
        if !list.is_empty() {
            if columns(&list) + 2 + columns(&part) + more(left - count).len() > width {
                break;
            }
            list.push_str(", ");
        }
        list.push_str(&part);
        left -= count;
    }
    list + &more(left)
}

/// A host's name around its number.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Name<'a> {
    before: &'a str,
    after: &'a str,
    number: Option<u32>,
    digits: &'a str,
}

impl<'a> Name<'a> {
    /// The number is the last one before the domain, or the last one of an address.
    fn of(host: &'a str) -> Self {
        let digit = |c: char| c.is_ascii_digit();
        let own = host.split_once('.').filter(|_| !host.starts_with(digit)).map_or(host, |(own, _)| own);
        let (numbered, after) = host.split_at(own.rfind(digit).map_or(host.len(), |at| at + 1));
        let (before, digits) = numbered.split_at(numbered.trim_end_matches(digit).len());
        Self { before, after, number: digits.parse().ok(), digits }
    }

    fn precedes(&self, next: &Self) -> bool {
        let following = self.number.map(|number| format!("{:01$}", u64::from(number) + 1, self.digits.len()));
        (self.before, self.after, following.as_deref()) == (next.before, next.after, Some(next.digits))
    }
}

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
        let host = host.filter(|_| !text.contains("refloat "));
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
        match causes.last_mut().filter(|_| about(clause, state).is_none()) {
            Some(cause) => cause.extend(["; ", clause]),
            None => causes.push(clause.to_owned()),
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
    fn a_range_has_only_hosts_of_the_list() {
        for (hosts, list) in [
            ("w-10 w-9 w-8 w-12", "w-[8:10], w-12"),
            ("w-01 w-2 w-03 db", "db, w-01, w-2, w-03"),
            ("a1.dc1 a2.dc1 a3.dc1 a4.dc2", "a[1:3].dc1, a4.dc2"),
            ("10.0.0.1 10.0.0.2 10.0.0.3", "10.0.0.[1:3]"),
            ("alder birch cedar elm fir oak", "alder, birch and 4 more"),
        ] {
            assert_eq!(host_list(hosts.split(' '), 24), list);
        }
        assert_eq!(host_list((1..=500).map(|n| format!("w-{n:03}")), 24), "w-[001:500]");
        assert_eq!(without_host("w-1: no w-10", "w-1"), "<host>: no w-10");
    }
}
