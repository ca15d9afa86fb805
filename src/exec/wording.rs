//! Questions as other versions word them. A process that takes a run over finds an answer by its question, so whoever
//! rewords a question adds a row here: then a run that was interrupted before an update keeps its answers.

use std::sync::LazyLock;

use regex::Regex;

use crate::base::secret::Redacted;

/// Two wordings of the same, the first as a pattern. They are replaced one after the other, in both questions.
const REWORDED: &[(&str, &str)] = &[
    ("Shall this be done", "Run this step"),
    ("It cannot be left out: ", "It cannot be skipped: "),
    (r" reads what it finds\.", " reads its outputs."),
    (r" batches done\. Go on with ", " batches done. Continue with "),
    ("This is put back, the newest first:", "This is undone, newest first:"),
    ("What these did stays, `undo: none` says so: ", "Not undone (`undo: none`): "),
    ("Nobody knows whether these have ended; what still runs ", "Outcome unknown; what still runs "),
    ("This may have been done already, and is done again: ", "May be undone already, and is undone again: "),
    ("Nothing is put back on ", "Nothing is undone on "),
    ("Nothing is undone any more once a log has said ", "Point of no return: the log line "),
    (r"Nothing is undone any more once this is so \(", "Point of no return ("),
    (r" \(chosen at `", " (picked at `"),
    (": no /", ": delete /"),
    // guards
    ("nobody of (.+?) gets an answer from (.+?) on port ", "$2 do not answer $1 on port "),
    (" is another on each of ", " is different on each of "),
    (" as far as in ", " that are also in "),
    ("the answer of ", "the response of "),
    (r"the room at ([^:\n]+?) is there", "the free space at $1 can be read"),
    ("the room at ", "the free space at "),
    (" ends well", " succeeds"),
    (" is there", " exists"),
    (" is a good one", " has status 2xx"),
    (" and says `", " and matches `"),
    (" failed and ", " failed, tolerated "),
    (" may: ", ": "),
];

static PATTERNS: LazyLock<Vec<(Regex, &str)>> = LazyLock::new(|| {
    let pattern = |(before, now): &(&str, &'static str)| (Regex::new(before).expect("the tests use it"), *now);
    REWORDED.iter().map(pattern).collect()
});

/// Whether two questions are the same, whichever versions asked them.
pub(super) fn same_question(one: &Redacted, other: &Redacted) -> bool {
    one == other || as_now(one) == as_now(other)
}

fn as_now(question: &Redacted) -> String {
    PATTERNS.iter().fold(question.to_string(), |text, (before, now)| before.replace_all(&text, *now).into_owned())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::secret::Redactor;

    #[test]
    fn an_answer_is_found_by_the_wording_of_an_earlier_version() {
        let same =
            |one: &'static str, other: &'static str| same_question(&Redacted::fixed(one), &Redacted::fixed(other));
        assert!(same("Shall this be done (item 2)?\na: reload", "Run this step (item 2)?\na: reload"));
        assert!(same("Go on with all?", "Go on with all?"));
        assert!(!same("Shall this be done?\na: reload", "Run this step?\na: restart"));
        for (before, now) in [
            ("the file `/a` can be read and says `x`", "the file `/a` can be read and matches `x`"),
            ("the room at `/srv` is there", "the free space at `/srv` can be read"),
            ("the room at `/srv` is there and says `x`", "the free space at `/srv` can be read and matches `x`"),
            ("the room at `/srv`: `result.free > 5`", "the free space at `/srv`: `result.free > 5`"),
            ("`x` is another on each of a as far as in b", "`x` is different on each of a that are also in b"),
            (
                "nobody of this machine gets an answer from lost and old on port 80 or port 81",
                "lost and old do not answer this machine on port 80 or port 81",
            ),
        ] {
            let asked = |start: &str, guard: &str| Redactor::default().redact(format!("Sure?\n{start} (s): {guard}."));
            let before = asked("Nothing is undone any more once this is so", before);
            assert!(same_question(&before, &asked("Point of no return", now)), "{before}");
        }
    }
}
