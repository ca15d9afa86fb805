//! Reads tables with blanks between their cells. A word belongs to the column that it stands in. If a wide cell has pushed
//! the others aside, or the table is not lined up at all, the words are counted.

use std::ops::Range;

use refloat_template::Value;

use super::columns::{self, Column};
use super::words::{MEASURES, Measure, Word, Words, is_tight};
use super::{Frame, Line, Table, Unread};

#[derive(Clone, PartialEq, Eq)]
enum Cell {
    Empty,
    /// These words of its row.
    Words(Range<usize>),
    /// It may have words of its neighbour.
    Unclear,
}

/// A table by one measure of its characters.
struct Layout<'a> {
    columns: Vec<Column>,
    lines: Vec<Line<'a>>,
    rows: Vec<Words>,
    /// The cells of each row that is lined up.
    aligned: Vec<Option<Vec<Cell>>>,
    /// Whether single blanks divide all cells, as in the output of `echo`.
    is_echoed: bool,
}

pub(super) fn read(frame: &Frame<'_>) -> Result<Table, Unread> {
    let lines: Vec<Line<'_>> = frame.body.iter().filter(|line| !line.is_blank()).copied().collect();
    let head: Vec<&str> = frame.head.split_whitespace().collect();
    let is_head = |line: &&Line<'_>| {
        let mut words = line.text.split_whitespace();
        head.len() > 1 && if line.is_apart { words.next() == Some(head[0]) } else { words.eq(head.iter().copied()) }
    };
    if let Some(line) = lines.iter().find(is_head) {
        return Err(Unread::Another(line.number));
    }
    let mut layout = Layout::of(frame, &lines, MEASURES[0]);
    for measure in &MEASURES[1..] {
        if layout.shifted() > 0 && !lines.iter().all(|line| line.text.is_ascii()) || !frame.head.is_ascii() {
            layout = std::cmp::min_by_key(layout, Layout::of(frame, &lines, *measure), Layout::shifted);
        }
    }
    if frame.ruler.is_some() || frame.count.is_some() {
        return layout.table();
    }
    let Some(raw) = raw_rows(frame.head, &lines) else {
        let table = layout.table()?;
        refuse_wrapped(&table, &layout.lines)?;
        return Ok(table);
    };
    // a script may have padded its cells, but not so that they miss their headings
    if layout.shifted() > 0 && !layout.is_echoed {
        return Ok(Table { names: head.into_iter().map(str::to_owned).collect(), short_names: Vec::new(), rows: raw });
    }
    let mut table = layout.table()?;
    doubt_differences(&mut table, &raw, &lines);
    Ok(table)
}

/// The rows of a table in which each single blank ends a cell, as from `findmnt -r`, if a cell is empty then.
fn raw_rows(head: &str, lines: &[Line<'_>]) -> Option<Vec<Vec<Value>>> {
    let count = head.split_whitespace().count();
    let cell = |text: &str| if text.is_empty() { Value::Null } else { Value::str(text) };
    let rows: Vec<Vec<Value>> = lines.iter().map(|line| line.text.split(' ').map(cell).collect()).collect();
    let fits = head.split(' ').count() == count && rows.iter().all(|row| row.len() == count);
    (fits && rows.iter().flatten().any(Value::is_null)).then_some(rows)
}

/// Makes the cells unknown on which the places of the words and the count of the blanks disagree.
fn doubt_differences(table: &mut Table, raw: &[Vec<Value>], lines: &[Line<'_>]) {
    for ((row, raw), line) in table.rows.iter_mut().zip(raw).zip(lines) {
        for (cell, _) in row.iter_mut().zip(raw).filter(|(cell, raw)| **cell != **raw) {
            *cell = Value::unasked(format!("line {} of the table does not show which cell is empty", line.number));
        }
    }
}

/// Refuses a line that lacks its first cell and most others, as when lsblk lists a second mount point.
fn refuse_wrapped(table: &Table, lines: &[Line<'_>]) -> Result<(), Unread> {
    for (pair, line) in table.rows.windows(2).zip(lines.iter().skip(1)) {
        let above = &pair[0];
        let row = &pair[1];
        let filled: Vec<usize> = (0..row.len()).filter(|at| !row[*at].is_null()).collect();
        if row[0].is_null() && 2 * filled.len() <= row.len() && filled.iter().all(|at| !above[*at].is_null()) {
            return Err(Unread::Wrapped(line.number));
        }
    }
    Ok(())
}

impl<'a> Layout<'a> {
    fn of(frame: &Frame<'_>, lines: &[Line<'a>], measure: Measure) -> Self {
        let head = columns::head(frame.head, measure);
        let (lines, rows) = unwrapped(&head, lines, measure);
        let ruled = frame.ruler.and_then(|ruler| columns::of_ruler(&head, &Words::of(ruler, measure)));
        let is_echo = |row: &Words| is_tight(&row.all) && !row.text.starts_with(' ');
        let is_echoed = ruled.is_none()
            && is_tight(&head.all)
            && !frame.head.starts_with(' ')
            && (!frame.head.contains(char::is_uppercase) || rows.iter().all(is_echo));
        // headings with single blanks do not promise that anything is lined up
        let counts = |cells: &Vec<Cell>| !is_tight(&head.all) || cells.iter().any(|cell| *cell != Cell::Unclear);
        let align = |columns: &[Column]| -> Vec<_> {
            let has_places = !is_echoed && !head.has_tab();
            rows.iter().map(|row| has_places.then(|| aligned(columns, row))?.filter(counts)).collect()
        };
        let mut columns = ruled.unwrap_or_else(|| columns::of_rows(&head, &rows));
        let has_word_for_each = rows.iter().all(|row| row.all.len() == head.all.len());
        let is_loose = is_tight(&head.all) && frame.ruler.is_none() || align(&columns).contains(&None);
        if is_echoed || has_word_for_each && is_loose && !columns::is_padded(&head, &rows) {
            columns = columns::of_words(&head);
        }
        Self { aligned: align(&columns), columns, lines, rows, is_echoed }
    }

    /// The number of rows that are not lined up.
    fn shifted(&self) -> usize {
        self.aligned.iter().filter(|cells| cells.is_none()).count()
    }

    fn table(&self) -> Result<Table, Unread> {
        let is_word = |cell: &Cell| matches!(cell, Cell::Words(words) if words.len() == 1);
        let has_only_words = self.columns.iter().all(|column| !column.is_joined)
            && self.aligned.iter().flatten().all(|cells| cells.iter().rev().skip(1).all(is_word));
        let may_end_early = self.is_echoed
            && (self.rows.iter().any(|row| row.all.len() == self.columns.len())
                || self.columns.iter().all(|column| !column.name.contains(char::is_uppercase)));
        let mut rows = Vec::new();
        for ((line, row), aligned) in self.lines.iter().zip(&self.rows).zip(&self.aligned) {
            let cells = aligned.clone().or_else(|| self.counted(row, has_only_words, may_end_early));
            // a text after an empty line is often a footer
            let is_footer = |cells: &[Cell]| {
                let is_odd = aligned.is_none() && self.aligned[0].is_some();
                line.is_apart && !rows.is_empty() && (is_odd || cells.contains(&Cell::Empty))
            };
            let cells = cells.filter(|cells| !is_footer(cells) && cells.iter().any(|cell| *cell != Cell::Unclear));
            let cells = cells.ok_or(Unread::Misfit(line.number, self.columns.len()))?;
            let value = |(cell, column): (Cell, &Column)| match cell {
                Cell::Empty => Value::Null,
                Cell::Words(words) => Value::str(row.text(words)),
                Cell::Unclear => Value::unasked(format!(
                    "line {} of the table does not show which words belong to `{}`",
                    line.number, column.name
                )),
            };
            rows.push(cells.into_iter().zip(&self.columns).map(value).collect());
        }
        let names = self.columns.iter().map(|column| column.name.clone()).collect();
        Ok(Table { names, short_names: self.short_names(), rows })
    }

    /// The first word of each heading that has several, and also the last if the cells end below it.
    fn short_names(&self) -> Vec<(String, usize)> {
        let mut all = Vec::new();
        for (at, column) in self.columns.iter().enumerate().filter(|(_, column)| !column.may_be_several) {
            let Some((first, rest)) = column.name.split_once(' ') else { continue };
            let is_to_the_right =
                |(row, cells): (&Words, &Option<Vec<Cell>>)| match cells.as_ref().map(|cells| &cells[at]) {
                    Some(Cell::Words(words)) => row.place(words.clone()).start != column.place.start,
                    _ => false,
                };
            let last =
                if self.rows.iter().zip(&self.aligned).any(is_to_the_right) { rest.rsplit(' ').next() } else { None };
            all.extend(std::iter::once(first).chain(last).map(|name| (name.to_owned(), at)));
        }
        all
    }

    /// The cells of a row that is not lined up: a word for each column, and the rest for the last.
    fn counted(&self, row: &Words, has_only_words: bool, may_end_early: bool) -> Option<Vec<Cell>> {
        let words = &row.all;
        let last = self.columns.last()?;
        let count = self.columns.len();
        let word = |at: usize| if at < words.len() { Cell::Words(at..at + 1) } else { Cell::Empty };
        let mut cells: Vec<Cell> = (0..count).map(word).collect();
        let Some(rest) = words.get(count - 1) else {
            let is_inside = |(word, column): (&Word, &Column)| {
                let is_centred = column.place.start < word.place.start && word.place.end < column.place.end;
                is_centred || word.place.start == column.place.start || word.place.end == column.place.end
            };
            // an empty cell in the middle would have left a gap
            let is_start = if self.is_echoed {
                may_end_early && is_tight(words)
            } else {
                words.iter().zip(&self.columns).all(is_inside)
            };
            return (is_start && !row.has_tab()).then_some(cells);
        };
        let is_pushed = |(at, column): (usize, &Column)| {
            words[at].is_below(&column.place)
                || at > 0 && is_tight(&words[at - 1..=at]) && words[at].place.start >= column.place.start
        };
        let is_near = self.columns[..count - 1].iter().enumerate().all(is_pushed);
        if words.len() == count {
            let is_even = is_tight(words) || words.windows(2).all(|pair| !is_tight(pair));
            return (has_only_words || is_near || is_even).then_some(cells);
        }
        // `name[4]` stands for four cells
        if last.name.ends_with(']') {
            return Some(cells);
        }
        let begins_last =
            is_near && rest.place.start >= last.place.start || has_only_words && rest.place.start == last.place.start;
        cells[count - 1] = Cell::Words(count - 1..words.len());
        (!last.is_joined && (count == 1 || begins_last && !self.is_echoed)).then_some(cells)
    }
}

/// The rows and their first lines. Some versions of df give a long name of a file system a line of its own.
fn unwrapped<'a>(head: &Words, lines: &[Line<'a>], measure: Measure) -> (Vec<Line<'a>>, Vec<Words>) {
    let first = if head.all.len() > 1 && head.text(0..1) == "Filesystem" { head.all.first() } else { None };
    let mut starts = Vec::new();
    let mut rows = Vec::<Words>::new();
    for line in lines {
        let mut row = Words::of(line.text, measure);
        let goes_on = first.filter(|first| row.all[0].place.start > first.place.end);
        match (goes_on, rows.pop_if(|before| goes_on.is_some() && before.all.len() == 1)) {
            (Some(first), Some(name)) => row.prepend(name.text(0..1), first.place.clone()),
            _ => starts.push(*line),
        }
        rows.push(row);
    }
    (starts, rows)
}

/// The cells of a row in which each begins or ends where its heading does.
fn aligned(columns: &[Column], row: &Words) -> Option<Vec<Cell>> {
    if row.has_tab() {
        return None;
    }
    let mut owned: Vec<Option<Range<usize>>> = vec![None; columns.len()];
    for (at, word) in row.all.iter().enumerate() {
        let mut above = columns.iter().zip(&mut owned).filter(|(column, _)| word.is_below(&column.place));
        match (above.next(), above.next()) {
            (Some((_, words)), None) => words.get_or_insert(at..at).end = at + 1,
            (Some(_), Some(_)) => return None,
            (None, _) => {}
        }
    }
    let mut unclear = vec![false; columns.len()];
    for right in 0..=columns.len() {
        let left = right.checked_sub(1);
        let from = left.map_or(0, |left| columns[left].place.end);
        let to = columns.get(right).map_or(usize::MAX, |column| column.place.start);
        let between = row.all.partition_point(|word| word.place.start < from)
            ..row.all.partition_point(|word| word.place.end <= to);
        if between.is_empty() {
            continue;
        }
        let place = |at: usize| Some((row.place(owned.get(at)?.clone()?), &columns[at].place));
        let grows_right = left.and_then(place).is_some_and(|(cell, column)| cell.start == column.start);
        let grows_left = place(right).is_some_and(|(cell, column)| cell.end == column.end);
        // a cell as wide as its heading may be aligned either way
        let is_exact = place(right).is_some_and(|(cell, column)| cell == *column);
        let skips_left = left.is_some_and(|left| owned[left].is_none());
        match owner(&row.all, &between, grows_right, grows_left)? {
            Owner::Left => owned[left?].as_mut()?.end = between.end,
            Owner::Right if skips_left => return None,
            Owner::Right if !is_exact => owned[right].as_mut()?.start = between.start,
            Owner::Right | Owner::Either => unclear[left?..=right].fill(true),
        }
    }
    // the cells of a row with single blanks may just not be padded
    let may_be_counted = row.all.len() == columns.len() && owned.contains(&None);
    if may_be_counted && unclear.contains(&true) {
        return None;
    }
    let may_be_shifted = may_be_counted && is_tight(&row.all);
    let cell = |(at, column): (usize, &Column)| {
        let Some(words) = owned[at].clone() else {
            return Some(if may_be_shifted { Cell::Unclear } else { Cell::Empty });
        };
        let place = row.place(words.clone());
        let gap = row.all[words.clone()].windows(2).find(|pair| !is_tight(pair));
        let hides_column = column.is_joined && gap.is_some_and(|pair| pair[0].place.end < column.place.end);
        if unclear[at] || may_be_shifted || hides_column {
            return Some(Cell::Unclear);
        }
        let is_lined_up = place.start == column.place.start || place.end == column.place.end;
        let may_be_two = gap.is_some() && (may_be_counted || owned.get(at + 1) == Some(&None));
        (is_lined_up && !may_be_two).then_some(Cell::Words(words))
    };
    columns.iter().enumerate().map(cell).collect()
}

/// The cell that gets the words between two headings.
enum Owner {
    Left,
    Right,
    Either,
}

/// A cell that begins with its heading grows to the right, and one that ends with it to the left.
fn owner(words: &[Word], between: &Range<usize>, grows_right: bool, grows_left: bool) -> Option<Owner> {
    let touches_left = between.start > 0 && is_tight(&words[between.start - 1..between.end]);
    let touches_right = words.get(between.start..=between.end).is_some_and(is_tight);
    match (touches_left, touches_right) {
        (true, false) => grows_right.then_some(Owner::Left),
        (false, true) => grows_left.then_some(Owner::Right),
        _ if between.start == 0 => None,
        _ => match (grows_right, grows_left) {
            (true, true) => Some(Owner::Either),
            (true, false) => Some(Owner::Left),
            (false, true) => Some(Owner::Right),
            (false, false) => None,
        },
    }
}
