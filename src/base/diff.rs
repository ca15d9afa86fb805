//! Line diffs of two texts.

use std::fmt::Write as _;

use similar::{Algorithm, capture_diff_slices, group_diff_ops};

/// Lines of context around a change.
const AROUND: usize = 3;

/// The most lines that are shown.
const SHOWN: usize = 400;

/// Marks removed lines with `-` and added lines with `+`. Empty if the texts are equal.
pub fn diff(before: &str, after: &str) -> String {
    // keep the line ends, so that a missing final newline counts as a change
    let [old, new] = [before, after].map(|text| text.split_inclusive('\n').collect::<Vec<_>>());
    let mut out = String::new();
    let mut left = SHOWN;
    let hunks = group_diff_ops(capture_diff_slices(Algorithm::Myers, &old, &new), AROUND);
    for (n, hunk) in hunks.iter().enumerate() {
        for (at, change) in hunk.iter().flat_map(|op| op.iter_changes(&old, &new)).enumerate() {
            if left == 0 {
                out.push_str("… and more\n");
                return out;
            }
            left -= 1;
            if n > 0 && at == 0 {
                out.push_str("…\n");
            }
            let line = change.value();
            let end = if line.ends_with('\n') { "" } else { " (no line end)\n" };
            let _ = write!(out, "{}{line}{end}", change.tag());
        }
    }
    out
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_difference_has_a_few_lines_around_it() {
        let before = "a\nb\nc\nd\ne\nf\ng\nh\ni\nj\n";
        assert_eq!(diff(before, before), "");
        assert_eq!(diff(before, &before.replace("e\n", "E\nE2\n")), " b\n c\n d\n-e\n+E\n+E2\n f\n g\n h\n");
        assert_eq!(diff("", "x\n"), "+x\n");
        assert_eq!(diff("x\n", "x"), "-x\n+x (no line end)\n");
        let far = before.replace("a\n", "A\n").replace("j\n", "J\n");
        assert_eq!(diff(before, &far), "-a\n+A\n b\n c\n d\n…\n g\n h\n i\n-j\n+J\n");
    }

    #[test]
    fn of_a_long_difference_the_begin_is_shown() {
        let text = diff("", &"x\n".repeat(SHOWN + 1));
        assert_eq!((text.lines().count(), text.lines().last()), (SHOWN + 1, Some("… and more")));
        assert!(!diff("", &"x\n".repeat(SHOWN)).contains('…'));
    }
}
