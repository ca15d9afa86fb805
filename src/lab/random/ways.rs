//! Reads the ways on that refloat prints when a run has stopped.

/// A command that goes on with a stopped run, and overrules nothing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Way {
    Resume,
    Retry,
    Undo,
}

impl Way {
    pub(super) fn args(self, run: &str) -> Vec<String> {
        let words: &[&str] = match self {
            Self::Resume => &["resume", run],
            Self::Retry => &["resume", run, "--retry-failed"],
            Self::Undo => &["undo", run],
        };
        words.iter().map(|word| (*word).to_owned()).collect()
    }

    /// The ways in these lines, best first, up to one that says to diagnose.
    pub(super) fn printed(lines: &[String], run: &str) -> Vec<Self> {
        let commands = lines.iter().flat_map(|line| line.split("refloat ").skip(1));
        let way = |command: &str| {
            let command = command.split([',', ';', '`']).next()?.trim_end_matches(['.', ' ']);
            let words: Vec<&str> = command.split_whitespace().collect();
            let is_it = |args: Vec<String>| {
                let has_option = words.iter().skip(args.len()).any(|word| word.starts_with('-'));
                words.iter().take(args.len()).eq(&args) && !has_option
            };
            [Self::Resume, Self::Retry, Self::Undo].into_iter().find(|way| is_it(way.args(run)))
        };
        commands.take_while(|command| !command.starts_with("diagnose")).filter_map(way).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn printed(lines: &[&str]) -> Vec<Way> {
        Way::printed(&lines.iter().map(|line| (*line).to_owned()).collect::<Vec<_>>(), "r1")
    }

    #[test]
    fn ways_keep_their_order() {
        let lines = ["fix it, then: refloat resume r1 --retry-failed", "or `refloat undo r1`, then refloat resume r1."];
        assert_eq!(printed(&lines), [Way::Retry, Way::Undo, Way::Resume]);
    }

    #[test]
    fn person_overrules_nothing() {
        let lines = [
            "to go on anyway: refloat resume r1 --skip safe",
            "refloat resume r1 --retry-failed --skip pause",
            "if it did: refloat resume r1 --mark stop@a=ok",
            "to free it: refloat undo r1 --discard",
            "refloat resume r2",
        ];
        assert_eq!(printed(&lines), []);
    }

    #[test]
    fn diagnosis_comes_before_later_ways() {
        assert_eq!(printed(&["refloat undo r1, then refloat diagnose", "refloat resume r1"]), [Way::Undo]);
    }
}
