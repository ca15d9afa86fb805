//! Finds the nearest known name for "did you mean" hints.

use strsim::osa_distance;

/// The most names to compare with an unknown one: a file with thousands of names may have thousands of errors.
const COMPARED: usize = 200;

/// The known name that is nearest to `wrong`, if one is near enough to be meant.
pub fn nearest<'a>(wrong: &str, known: impl IntoIterator<Item = &'a str>) -> Option<&'a str> {
    let (length, letters) = shape(wrong);
    // a cheap filter: the lengths or the sets of letters differ too much
    let may_be_meant = |name: &&str| {
        let (other, others) = shape(name);
        let most = slips(length.min(other));
        length.abs_diff(other) <= most && (letters ^ others).count_ones() as usize <= 2 * most
    };
    known
        .into_iter()
        .filter(may_be_meant)
        .take(COMPARED)
        .map(|name| (osa_distance(wrong, name), name))
        .filter(|(d, name)| *d <= slips(name.chars().count().min(length)))
        .min_by_key(|(d, _)| *d)
        .map(|(_, name)| name)
}

/// Like [`nearest`], but the digits must match: another number means another host, not a typo.
pub fn nearest_host<'a>(wrong: &str, known: impl IntoIterator<Item = &'a str>) -> Option<&'a str> {
    let numbers = |name: &str| name.chars().filter(char::is_ascii_digit).collect::<String>();
    let number = numbers(wrong);
    nearest(wrong, known.into_iter().filter(|name| numbers(name) == number))
}

/// The length of a word and a bit set of its letters; letters may share a bit.
fn shape(word: &str) -> (usize, u64) {
    word.chars().fold((0, 0), |(length, letters), c| (length + 1, letters | 1 << (u32::from(c) % 64)))
}

/// The number of typos allowed in a word of this length. A single letter gets none: it is equally near to all others.
fn slips(length: usize) -> usize {
    if length < 2 { 0 } else { 1 + length / 5 }
}

/// The help line that names the [`nearest`].
pub fn suggest<'a>(wrong: &str, known: impl IntoIterator<Item = &'a str>) -> Option<String> {
    nearest(wrong, known).map(|near| format!("did you mean `{near}`?"))
}

#[cfg(test)]
mod tests {
    use super::{nearest, nearest_host};

    #[test]
    fn a_slip_is_found_and_a_stranger_is_not() {
        let known = ["hosts", "service", "timeout", "file"];
        assert_eq!(nearest("host", known), Some("hosts"));
        assert_eq!(nearest("timeuot", known), Some("timeout"));
        assert_eq!(nearest("servcie", known), Some("service"));
        assert_eq!(nearest("colour", known), None);
        assert_eq!(nearest("a", ["b", "x"]), None);
        assert_eq!(nearest("code", ["body"]), None, "half of a short word is another word");
    }

    #[test]
    fn another_host_of_a_series_is_never_meant() {
        let known = ["consul-server-0", "consul-server-10", "web"];
        assert_eq!(nearest_host("consul-server-1", known), None);
        assert_eq!(nearest_host("consul-server", known), None);
        assert_eq!(nearest_host("consul-sevrer-10", known), Some("consul-server-10"));
        assert_eq!(nearest_host("wbe", known), Some("web"));
    }

    #[test]
    fn what_is_not_compared_could_not_have_been_meant() {
        let known: Vec<String> = (0..3000).map(|n| format!("quite-another-{n}")).chain(["hosts".to_owned()]).collect();
        assert_eq!(nearest("hsots", known.iter().map(String::as_str)), Some("hosts"));
        for (wrong, right) in [("éà", "éá"), ("ab", "ba"), ("stpo", "stop"), ("lost-quorun", "lost-quorum")] {
            assert_eq!(nearest(wrong, [right]), Some(right));
        }
    }
}
