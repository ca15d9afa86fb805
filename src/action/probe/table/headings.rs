//! Tells headings from an error message or a title. Programs print those where headings would stand, often with exit code 0.

use super::{Frame, Unread};

/// Words of sentences and of the usual errors, which no line of headings with single blanks consists of.
const PROSE: &str = "an are be been can cannot could did does has have is may must no not please the this too was were \
    will you your bad denied empty err error exception expired fail failed failure fatal forbidden found illegal invalid \
    missing none nothing null refused required timeout unable unauthenticated unauthorized unavailable unexpected \
    unknown unreachable warning";

/// Usual headings in small letters, as Elasticsearch and scripts print them.
const NAMES: &str = "action address age alias count date description group health host hostname id index ip item job \
    key name namespace node owner path pid pod port role service shard size state status table tag time type user \
    uuid value version";

/// Refuses a table whose first line is something else than headings.
pub(super) fn check(frame: &Frame<'_>) -> Result<(), Unread> {
    let rows: Vec<&str> = frame.body.iter().filter(|line| !line.is_blank()).map(|line| line.text).collect();
    let is_divided = frame.is_barred() || frame.head.contains('\t');
    // a database names its columns after any expression
    let is_proved = frame.count.is_some() || frame.ruler.is_some() || is_divided && !rows.is_empty();
    let words = words(frame.head);
    let is_marked = is_divided || frame.head.starts_with('#');
    let is_text = !words.iter().all(|word| may_be_heading(word))
        || !is_marked && is_tight(frame.head) && is_sentence(&words)
        || !is_marked && rows.is_empty() && is_message(&words, is_tight(frame.head));
    if !is_proved && is_text || !is_divided && is_title(frame.head, &rows) {
        return Err(Unread::NoHeadings(frame.head_number));
    }
    Ok(())
}

/// The words of a line, without the `#` of a comment and the second word of df's `Mounted on`.
fn words(line: &str) -> Vec<&str> {
    line.trim_start_matches(['#', ' ']).trim_end().trim_end_matches("Mounted on").split_whitespace().collect()
}

fn is_tight(line: &str) -> bool {
    !line.trim().contains("  ")
}

/// Whether a word is neither markup, nor the end of a clause, nor a number or a time.
fn may_be_heading(word: &str) -> bool {
    let is_number = word.contains(|c: char| c.is_ascii_digit()) && !word.contains(char::is_alphabetic);
    !is_number
        && !word.contains(['{', '}', '"', '\'', '`', '<', '>', '='])
        && !word.starts_with('[')
        && !word.starts_with("--")
        && !word.ends_with([':', ',', ';', '.', '!', '?'])
}

/// As `Kernel IP routing table`: a capital, and later a word without one. Or the `total 20K` of ls.
fn is_sentence(words: &[&str]) -> bool {
    match words {
        ["total", size] => size.starts_with(|c: char| c.is_ascii_digit()),
        [first, ..] => first.starts_with(char::is_uppercase) && words.iter().any(is_small),
        [] => false,
    }
}

fn is_small(word: &&str) -> bool {
    let letters = word.trim_matches(['(', ')']);
    !letters.is_empty() && letters.chars().all(char::is_lowercase)
}

/// Whether a line without rows below it may be a message.
fn is_message(words: &[&str], is_tight: bool) -> bool {
    let is_among = |list: &str, word: &str| list.split(' ').any(|listed| listed.eq_ignore_ascii_case(word));
    if !is_tight {
        return words.iter().any(|word| is_small(word) && is_among(PROSE, word));
    }
    let is_capitalized = |word: &&str| word.starts_with(char::is_uppercase) && word.contains(char::is_lowercase);
    let is_name = |word: &&str| word.contains(['_', '.']) || is_among(NAMES, word);
    words.iter().any(|word| is_among(PROSE, word) || is_capitalized(word))
        || words.iter().any(is_small) && !words.iter().any(is_name)
}

/// Whether the first row looks more like headings than the line above it does.
fn is_title(head: &str, rows: &[&str]) -> bool {
    let is_headings = |line: &str| {
        let is_name = |word: &&str| may_be_heading(word) && !word.starts_with(char::is_lowercase);
        !is_tight(line) && words(line).iter().all(is_name)
    };
    let Some((first, rest)) = rows.split_first() else { return false };
    let is_unlike_the_rest = head.contains(char::is_lowercase) && !rest.iter().all(|row| is_headings(row));
    is_tight(head) && is_headings(first) && (is_unlike_the_rest || words(first).len() > head.split_whitespace().count())
}
