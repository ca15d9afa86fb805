//! Lays out rows in columns that fit a width. Pure.

use indexmap::IndexMap;
use unicode_width::UnicodeWidthStr as _;

use refloat_report::{cut, escape};

const GAP: &str = "  ";
/// Names are cut only after all other columns have shrunk to this width.
const NARROW: usize = 5;

/// The way in which a column shrinks.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum ColumnFit {
    /// Cut last.
    Name,
    /// Keeps this width while another column can shrink.
    Cut(usize),
    /// `FILE:LINE`. The file moves into a line above its rows.
    Origin,
    /// The last column, which wraps onto further lines.
    Folded,
}

/// The first row has the headings.
pub fn table(columns: &[ColumnFit], rows: &[Vec<String>], width: usize) -> String {
    let mut cells: Vec<Vec<String>> = rows.iter().map(|row| row.iter().map(|cell| escape(cell)).collect()).collect();
    let mut files = vec![String::new(); cells.len()];
    let origin = columns.iter().position(|column| *column == ColumnFit::Origin);
    if let Some(at) = origin
        && total(&widest(&cells)) > width
    {
        "line".clone_into(&mut cells[0][at]);
        for (row, file) in cells.iter_mut().zip(&mut files).skip(1) {
            let (name, line) = row[at].rsplit_once(':').unwrap_or((&row[at], ""));
            (*file, row[at]) = (format!("from {}:", if name.is_empty() { "elsewhere" } else { name }), line.to_owned());
        }
    }
    let widths = fitted(columns, widest(&cells), width);
    let mut parts: IndexMap<String, String> = IndexMap::new();
    for (row, file) in cells.iter().zip(files) {
        parts.entry(file).or_default().push_str(&lines(columns, row, &widths));
    }
    let above = |file: &str| if file.is_empty() { String::new() } else { folded(file, width).join("\n") + "\n" };
    parts.iter().map(|(file, rows)| above(file) + rows).collect()
}

fn lines(columns: &[ColumnFit], row: &[String], widths: &[usize]) -> String {
    let (Some((end, row)), Some(room)) = (row.split_last(), widths.last()) else { return String::new() };
    let padded = |(cell, width): (&String, &usize)| {
        let cell = cut(cell, *width);
        format!("{cell}{}{GAP}", " ".repeat(width.saturating_sub(cell.width())))
    };
    let mut text = String::new();
    let mut start = row.iter().zip(widths).map(padded).collect::<String>();
    let lines = if columns.ends_with(&[ColumnFit::Folded]) { folded(end, *room) } else { vec![cut(end, *room)] };
    for line in lines {
        text.extend([(start.clone() + &line).trim_end(), "\n"]);
        start = " ".repeat(start.width());
    }
    text
}

fn widest(cells: &[Vec<String>]) -> Vec<usize> {
    (0..cells[0].len()).map(|at| cells.iter().map(|row| row[at].width()).max().unwrap_or_default()).collect()
}

fn total(widths: &[usize]) -> usize {
    widths.iter().sum::<usize>() + GAP.len() * (widths.len() - 1)
}

/// Shrinks the columns to fit `width`: by priority, and the widest first.
fn fitted(columns: &[ColumnFit], widths: Vec<usize>, width: usize) -> Vec<usize> {
    let mut widths: Vec<usize> = widths.into_iter().map(|wide| wide.min(width)).collect();
    let floor = |at: usize| match columns[at] {
        ColumnFit::Name => width * 2 / 3,
        ColumnFit::Cut(floor) => floor,
        ColumnFit::Origin => NARROW,
        ColumnFit::Folded => width / 3,
    };
    while total(&widths) > width {
        let rank = |at: &usize| {
            let wide = widths[*at];
            (wide > floor(*at), columns[*at] != ColumnFit::Name && wide > NARROW, wide)
        };
        let Some(at) = (0..widths.len()).filter(|at| widths[*at] > 1).max_by_key(rank) else { break };
        widths[at] -= 1;
    }
    widths
}

/// Lines of a width, broken after a space where there is one.
fn folded(mut text: &str, width: usize) -> Vec<String> {
    let mut lines = Vec::new();
    loop {
        let mut ends = text.char_indices().map(|(at, c)| at + c.len_utf8());
        let first = ends.next().unwrap_or_default();
        let mut used = text[..first].width();
        let fits = |end: &usize| {
            used += text[text.floor_char_boundary(end - 1)..*end].width();
            used <= width
        };
        let end = ends.take_while(fits).last().unwrap_or(first);
        let end = if end < text.len() { text[..end].rfind(' ').map_or(end, |space| space + 1) } else { end };
        lines.push(text[..end].to_owned());
        text = &text[end..];
        if text.is_empty() {
            return lines;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const COLUMNS: [ColumnFit; 4] = [ColumnFit::Name, ColumnFit::Cut(8), ColumnFit::Origin, ColumnFit::Folded];

    fn rows() -> Vec<Vec<String>> {
        let rows = [
            ["host", "groups", "from", "value"],
            ["db-1.example.org", "db, europe, production", "inventories/production/hosts:123", "one two 三四五 six"],
        ];
        rows.iter().map(|row| row.map(str::to_owned).to_vec()).collect()
    }

    #[test]
    fn no_line_is_wider_than_the_terminal() {
        for (width, last) in (16..100).flat_map(|width| [(width, ColumnFit::Cut(8)), (width, ColumnFit::Folded)]) {
            let text = table(&[&COLUMNS[..3], &[last]].concat(), &rows(), width);
            assert!(text.lines().all(|line| line.width() <= width), "{width}\n{text}");
        }
    }

    #[test]
    fn names_origins_and_a_folded_column_lose_nothing() {
        let expected = [
            "host              groups    line  value",
            "from inventories/production/hosts:",
            "db-1.example.org  db, eur…  123   one two",
            "                                  三四五 six\n",
        ];
        assert_eq!(table(&COLUMNS, &rows(), 47), expected.join("\n"));
        let whole = "db, europe, production  inventories/production/hosts:123  one two 三四五 six\n";
        assert!(table(&COLUMNS, &rows(), usize::MAX).ends_with(whole));
    }
}
