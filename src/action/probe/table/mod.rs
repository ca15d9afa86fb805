//! Reads the tables that programs print. A cell that may be another column's is unknown, and a line that may be no row is
//! an error.
//!
//! This file finds the headings, rulers and footer. `headings` makes sure of the first, `divided` reads cells between tabs
//! or bars, and `spaced` between blanks.

mod columns;
mod divided;
mod headings;
mod spaced;
mod words;

use std::sync::LazyLock;

use indexmap::IndexMap;
use regex::Regex;

use refloat_template::Value;

use divided::BARS;

/// Why a text is no table.
#[derive(Debug, thiserror::Error)]
pub(super) enum Unread {
    #[error("line {0} does not fit the {1} columns of the headings")]
    Misfit(usize, usize),
    #[error(
        "line {0} reads like a message or a title, not like headings; drop a title with `tail -n +2`, and begin your own headings with `#`"
    )]
    NoHeadings(usize),
    #[error(
        "line {0} may be a row, or the rest of a wrapped cell; put a column first that is never empty, or use JSON"
    )]
    Wrapped(usize),
    #[error("line {0} begins another table")]
    Another(usize),
    #[error("it has {found} rows, and its last line counts {said}")]
    Count { found: usize, said: usize },
    #[error("it has a line for each field, and no headings")]
    Records,
}

#[derive(Clone, Copy)]
struct Line<'a> {
    number: usize,
    text: &'a str,
    /// Whether an empty line comes before it.
    is_apart: bool,
}

impl Line<'_> {
    fn is_blank(&self) -> bool {
        self.text.trim().is_empty()
    }

    fn is_ruler(&self) -> bool {
        let draws = |c: char| "-=+|: \t".contains(c) || ('─'..='╿').contains(&c);
        self.text.chars().all(draws) && ["--", "==", "──", "══", "|-"].iter().any(|dashes| self.text.contains(dashes))
    }

    fn has_bars(&self) -> bool {
        self.text.contains(BARS) && !self.is_ruler()
    }
}

/// The lines of a table, by their purpose.
struct Frame<'a> {
    head: &'a str,
    /// The number of its line.
    head_number: usize,
    /// The line below the headings.
    ruler: Option<&'a str>,
    /// The rows, and lines of blanks.
    body: Vec<Line<'a>>,
    /// The number of rows that the footer states.
    count: Option<usize>,
}

impl<'a> Frame<'a> {
    fn of(text: &'a str) -> Option<Self> {
        static FOOTER: LazyLock<Regex> = LazyLock::new(|| {
            Regex::new(r"^(?:\(([0-9]+) \p{L}+\)|([0-9]+) rows? in set\b.*)$").expect("a valid pattern")
        });
        let mut lines = Vec::new();
        let mut is_apart = false;
        for (number, text) in (1..).zip(text.lines()) {
            let line = Line { number, text, is_apart };
            is_apart = line.is_blank();
            lines.extend((!text.is_empty()).then_some(line));
        }
        let last = lines.iter().rposition(|line| !line.is_blank())?;
        let footer = FOOTER.captures(lines[last].text.trim());
        let count = footer.and_then(|found| found.get(1).or(found.get(2))?.as_str().parse().ok());
        if count.is_some() {
            lines.truncate(last);
        }
        let first = lines.iter().position(|line| !line.is_blank() && !line.is_ruler())?;
        // psql puts a title above some tables
        let has_joints = |line: &Line<'_>| line.is_ruler() && line.text.contains(['+', '┼', '╪']);
        let barred = lines.iter().position(Line::has_bars).filter(|at| lines.get(at + 1).is_some_and(has_joints));
        let at = barred.unwrap_or(first);
        let ruler = lines.get(at + 1).filter(|line| line.is_ruler()).map(|line| line.text);
        let mut body = lines.split_off(at + 1 + usize::from(ruler.is_some()));
        let is_border = |line: &Line<'_>| line.is_ruler() && line.text.starts_with(['+', '├', '└', '╰', '╘']);
        body.retain(|line| ruler.is_none() || ruler != Some(line.text) && !is_border(line));
        Some(Self { head: lines[at].text, head_number: lines[at].number, ruler, body, count })
    }

    /// Whether it has bars, or is the table of a database with one column.
    fn is_barred(&self) -> bool {
        self.head.contains(BARS) || self.count.is_some() && self.ruler.is_none_or(|ruler| !ruler.contains(' '))
    }
}

/// The headings, and the cells below them.
struct Table {
    names: Vec<String>,
    /// Further names of columns, with the position of each: single words of a heading that has several.
    short_names: Vec<(String, usize)>,
    rows: Vec<Vec<Value>>,
}

impl Table {
    fn into_value(self) -> Value {
        let Self { names, short_names, rows } = self;
        let is_unique = |(short, at): &&(String, usize)| {
            let has_word = |(other, name): (usize, &String)| other != *at && name.split(' ').next() == Some(short);
            !names.iter().enumerate().any(has_word)
                && short_names.iter().all(|(other, column)| other != short || column == at)
        };
        let short_names: Vec<_> = short_names.iter().filter(is_unique).collect();
        let row = |cells: Vec<Value>| {
            let mut row = IndexMap::new();
            for (name, cell) in names.iter().zip(&cells) {
                let own = row.entry(name).or_insert_with(|| cell.clone());
                if own != cell {
                    *own = Value::unasked(format!("several columns are named `{name}`"));
                }
            }
            row.extend(short_names.iter().map(|(short, at)| (short, cells[*at].clone())));
            Value::map(row)
        };
        rows.into_iter().map(row).collect()
    }
}

/// A list of maps, with the headings as keys.
pub(super) fn table(text: &str) -> Result<Value, Unread> {
    if ["-[ RECORD ", "─[ RECORD ", "*****"].iter().any(|start| text.trim_start().starts_with(start)) {
        return Err(Unread::Records);
    }
    let Some(frame) = Frame::of(text) else { return Ok(Value::from(Vec::new())) };
    headings::check(&frame)?;
    let table = match divided::tabbed_names(frame.head) {
        Some(names) => divided::by_tabs(names, &frame)?,
        None if frame.is_barred() => divided::by_bars(&frame)?,
        None => spaced::read(&frame)?,
    };
    match frame.count {
        Some(said) if said != table.rows.len() => Err(Unread::Count { found: table.rows.len(), said }),
        _ => Ok(table.into_value()),
    }
}
