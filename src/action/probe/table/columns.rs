//! Finds the columns of a table with blanks between its cells.
//!
//! Two blanks always end a heading. One blank may be part of it, as in kubectl's `NOMINATED NODE`, or end it, as in the
//! `PID TTY` of ps. The rows decide.

use std::ops::Range;

use super::words::{Measure, Word, Words, is_tight};

/// The last heading of df. Its cells are often too short to show that it is one.
const MOUNTED_ON: &str = "Mounted on";

pub(super) struct Column {
    pub name: String,
    /// The place of its heading, or of its part of the ruler.
    pub place: Range<usize>,
    /// Whether only the rows suggest that its words are one heading.
    pub is_joined: bool,
    /// Whether the rows would also fit a column for each of its words.
    pub may_be_several: bool,
}

impl Column {
    fn of(head: &Words, words: Range<usize>) -> Self {
        let name = head.text(words.clone()).to_owned();
        let is_joined = words.len() > 1;
        Self { name, place: head.place(words), is_joined, may_be_several: false }
    }
}

/// The words of the headings, without the `#` of a comment.
pub(super) fn head(line: &str, measure: Measure) -> Words {
    let names = line.trim_start_matches(['#', ' ']);
    let mut head = Words::of(&(" ".repeat(line.len() - names.len()) + names), measure);
    let last = head.all.len().saturating_sub(2)..head.all.len();
    if last.len() == 2 && head.text(last.clone()) == MOUNTED_ON {
        let bytes = head.all[last.start].bytes.start..head.all[last.end - 1].bytes.end;
        head.all[last.start] = Word { bytes, place: head.place(last.clone()) };
        head.all.pop();
    }
    head
}

/// A column for each word.
pub(super) fn of_words(head: &Words) -> Vec<Column> {
    (0..head.all.len()).map(|at| Column::of(head, at..at + 1)).collect()
}

/// A column for each part of the ruler, if its parts are below the headings.
pub(super) fn of_ruler(head: &Words, ruler: &Words) -> Option<Vec<Column>> {
    let mut next = 0;
    let column = |part: &Word| {
        let words = next..next + head.all[next..].iter().take_while(|word| word.is_below(&part.place)).count();
        next = words.end;
        (!words.is_empty()).then(|| Column { place: part.place.clone(), is_joined: false, ..Column::of(head, words) })
    };
    let columns: Vec<Column> = ruler.all.iter().map(column).collect::<Option<_>>()?;
    (columns.len() > 1 && next == head.all.len()).then_some(columns)
}

/// What a row shows below two words of the headings with one blank between them.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Sign {
    /// One cell, or nothing.
    None,
    /// Two words with one blank, the second lined up with its heading. One cell may look so by chance.
    Weak,
    /// Two words with several blanks.
    Strong,
}

fn sign(left: &Word, right: &Word, row: &Words) -> Sign {
    match row.all.windows(2).find(|pair| pair[0].is_below(&left.place) && pair[1].is_below(&right.place)) {
        Some([first, _]) if first.is_below(&right.place) => Sign::None,
        Some([first, second]) if first.gap_to(second) > 1 => Sign::Strong,
        Some([_, second]) if second.place.start == right.place.start || second.place.end == right.place.end => {
            Sign::Weak
        }
        _ => Sign::None,
    }
}

/// Whether each cell begins where its heading does, after two blanks or more. Programs written in Go print that.
pub(super) fn is_padded(head: &Words, rows: &[Words]) -> bool {
    let apart = head.all.windows(2).filter(|pair| !is_tight(pair)).map(|pair| pair[1].place.start);
    let starts: Vec<usize> = head.all.first().map(|first| first.place.start).into_iter().chain(apart).collect();
    let fits = |row: &Words| {
        let keeps = |(at, start): (usize, &usize)| {
            let first = row.all.iter().find(|word| word.place.end + 2 > *start);
            first.is_none_or(|word| {
                word.place.start == *start || starts.get(at + 1).is_some_and(|next| word.place.start >= *next)
            })
        };
        !row.has_tab() && starts.iter().enumerate().all(keeps)
    };
    starts.len() > 1 && rows.iter().all(fits)
}

/// The columns that the rows suggest.
pub(super) fn of_rows(head: &Words, rows: &[Words]) -> Vec<Column> {
    let is_padded = is_padded(head, rows);
    let signs = |pair: &[Word]| -> Vec<Sign> {
        if is_tight(pair) { rows.iter().map(|row| sign(&pair[0], &pair[1], row)).collect() } else { Vec::new() }
    };
    let signs: Vec<Vec<Sign>> = head.all.windows(2).map(signs).collect();
    // df, ps and lsblk put a single blank between columns
    let is_narrow = signs.iter().flatten().any(|sign| *sign == Sign::Strong || *sign == Sign::Weak && !is_padded);
    if !is_narrow && is_tight(&head.all) {
        return of_words(head);
    }
    let is_always_split = |at: usize| signs[at].iter().all(|sign| *sign != Sign::None);
    let ends = |at: usize| match head.all.get(at..at + 2) {
        Some(pair) if is_tight(pair) && is_narrow => {
            let is_in_capitals = !head.text(at..at + 2).contains(char::is_lowercase);
            is_in_capitals || signs[at].iter().any(|sign| *sign != Sign::None)
        }
        Some(pair) if is_tight(pair) => is_always_split(at) && is_tight(&head.all[at..]),
        _ => true,
    };
    let mut columns = Vec::new();
    let mut first = 0;
    for last in (0..head.all.len()).filter(|at| ends(*at)) {
        let may_be_several = (first..last).any(is_always_split);
        columns.push(Column { may_be_several, ..Column::of(head, first..last + 1) });
        first = last + 1;
    }
    columns
}
