//! Formats unmet conditions, as in "expected a leader, found none".
//!
//! The expected part is stable between polls; the found part is only for people.

const FOUND: &str = ", found ";

pub fn unmet(expected: &str, found: &str) -> String {
    format!("expected {expected}{FOUND}{found}")
}

/// Strips the found part from a reason, and closes a bracket that this leaves open.
pub fn lasting(reason: &str) -> String {
    let reason = reason.split_once(" (found ").map_or(reason, |(message, _)| message);
    let Some((expected, _)) = reason.split_once(FOUND) else { return reason.to_owned() };
    let is_open = expected.matches('(').count() > expected.matches(')').count();
    format!("{expected}{}", if is_open { ")" } else { "" })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_was_found_does_not_last() {
        let told = unmet("version alpha", "beta: it says (so)");
        assert_eq!(told, "expected version alpha, found beta: it says (so)");
        assert_eq!(lasting(&told), "expected version alpha");
        assert_eq!(lasting(&format!("wrong (old) version ({told})")), "wrong (old) version (expected version alpha)");
        assert_eq!(lasting("too few voters (found 1 on a)"), "too few voters");
        assert_eq!(lasting("no room in /srv"), "no room in /srv");
    }
}
