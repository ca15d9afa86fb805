//! Abbreviates lists of hosts: `web-[01:20] and 3 more`.

use refloat_base::words::and_more;
use unicode_width::UnicodeWidthStr as _;

/// The names in order, with ranges as in selectors. Those that do not fit into `width` are counted.
pub fn host_list(hosts: impl IntoIterator<Item = impl AsRef<str>>, width: usize) -> String {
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
    let more = |left: usize| if left == 0 { String::new() } else { format!(" {}", and_more(left)) };
    let mut list = String::new();
    let mut left = names.len();
    for (part, count) in parts {
        if !list.is_empty() {
            if list.width() + 2 + part.width() + more(left - count).len() > width {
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
        let own = if host.starts_with(digit) { host } else { host.split_once('.').map_or(host, |(own, _)| own) };
        let (numbered, after) = host.split_at(own.rfind(digit).map_or(host.len(), |at| at + 1));
        let (before, digits) = numbered.split_at(numbered.trim_end_matches(digit).len());
        Self { before, after, number: digits.parse().ok(), digits }
    }

    fn precedes(&self, next: &Self) -> bool {
        let following = self.number.map(|number| format!("{:01$}", u64::from(number) + 1, self.digits.len()));
        (self.before, self.after, following.as_deref()) == (next.before, next.after, Some(next.digits))
    }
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
    }
}
