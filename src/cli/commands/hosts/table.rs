//! Lays out rows in columns that fit a width. Pure.

use unicode_width::UnicodeWidthStr as _;

use crate::report::{cut, escape};

const GAP: &str = "  ";
/// A column stays so wide while another one can give way.
const NARROW: usize = 8;

/// What becomes of a last column that is too wide. The others are cut.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Last {
    Cut,
    /// It goes on in the next lines.
    Folded,
}

pub fn table(rows: &[Vec<String>], width: usize, last: Last) -> String {
    let cells: Vec<Vec<String>> = rows.iter().map(|row| row.iter().map(|cell| escape(cell)).collect()).collect();
    let widest = |at: usize| cells.iter().map(|row| row[at].width()).max().unwrap_or_default().min(width);
    let widths = fitted((0..cells[0].len()).map(widest).collect(), width, last);
    let mut text = String::new();
    for row in &cells {
        let (Some((end, row)), Some(room)) = (row.split_last(), widths.last()) else { continue };
        let padded = |(cell, width): (&String, &usize)| {
            let cell = cut(cell, *width);
            format!("{cell}{}{GAP}", " ".repeat(width.saturating_sub(cell.width())))
        };
        let mut start: String = row.iter().zip(&widths).map(padded).collect();
        let lines = if last == Last::Folded { folded(end, *room) } else { vec![cut(end, *room)] };
        for line in lines {
            text.extend([(start.clone() + &line).trim_end(), "\n"]);
            start = " ".repeat(start.width());
        }
    }
    text
}

/// Narrows the widest columns. The names in the first one, and a folded one, give way last.
fn fitted(mut widths: Vec<usize>, width: usize, last: Last) -> Vec<usize> {
    let count = widths.len();
    let floor = |at: usize| match at {
        0 => width / 2,
        _ if at + 1 == count && last == Last::Folded => width / 3,
        _ => NARROW,
    };
    while widths.iter().sum::<usize>() + GAP.len() * (count - 1) > width {
        let widest = (0..count).filter(|at| widths[*at] > 1).max_by_key(|at| (widths[*at] > floor(*at), widths[*at]));
        let Some(at) = widest else { break };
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
        let end = text[..end].rfind(' ').filter(|_| end < text.len()).map_or(end, |space| space + 1);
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

    fn rows() -> Vec<Vec<String>> {
        let rows = [["host", "groups", "value"], ["db-1.example.org", "db, europe, production", "one two 三四五 six"]];
        rows.iter().map(|row| row.map(str::to_owned).to_vec()).collect()
    }

    #[test]
    fn no_line_is_wider_than_the_terminal() {
        for (width, last) in (12..70).flat_map(|width| [(width, Last::Cut), (width, Last::Folded)]) {
            let text = table(&rows(), width, last);
            assert!(text.lines().all(|line| line.width() <= width), "{width}\n{text}");
        }
    }

    #[test]
    fn names_stay_whole_and_a_folded_column_loses_nothing() {
        let expected = "host              groups    value\n\
                        db-1.example.org  db, eur…  one two\n                            三四五 six\n";
        assert_eq!(table(&rows(), 42, Last::Folded), expected);
        assert!(table(&rows(), usize::MAX, Last::Cut).ends_with("db, europe, production  one two 三四五 six\n"));
    }
}
