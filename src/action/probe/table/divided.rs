//! Reads tables with a sign between their cells: a tab, as from `mariadb --batch`, or a bar, as from psql.

use refloat_template::Value;

use super::words::{MEASURES, Measure, width};
use super::{Frame, Line, Table, Unread};

pub(super) const BARS: [char; 2] = ['|', '│'];

/// The signs by which psql says that a cell goes on in the next line.
const GOES_ON: [char; 2] = ['+', '↵'];

/// The headings, if single tabs divide them.
pub(super) fn tabbed_names(head: &str) -> Option<Vec<String>> {
    let names: Vec<String> = head.trim_start_matches(['#', ' ']).split('\t').map(|name| name.trim().into()).collect();
    (names.len() > 1 && names.iter().all(|name| !name.is_empty())).then_some(names)
}

pub(super) fn by_tabs(names: Vec<String>, frame: &Frame<'_>) -> Result<Table, Unread> {
    let row = |line: &Line<'_>| {
        let mut cells: Vec<&str> = line.text.split('\t').map(str::trim).collect();
        if cells.len() == 1 {
            cells = line.text.split_whitespace().collect();
        } else if cells.len() > names.len() {
            // further tabs only line up the cells
            cells.retain(|cell| !cell.is_empty());
        }
        let fits = cells.len() == names.len();
        fits.then(|| cells.into_iter().map(Value::str).collect()).ok_or(Unread::Misfit(line.number, names.len()))
    };
    let is_row = |line: &&Line<'_>| !line.is_blank() || line.text.split('\t').count() == names.len();
    let rows = frame.body.iter().filter(is_row).map(row).collect::<Result<_, _>>()?;
    Ok(Table { names, short_names: Vec::new(), rows })
}

pub(super) fn by_bars(frame: &Frame<'_>) -> Result<Table, Unread> {
    let head: Vec<&str> = frame.head.split(BARS).collect();
    let is_boxed = head.len() > 2 && head[0].trim().is_empty() && head[head.len() - 1].trim().is_empty();
    let inside = usize::from(is_boxed)..head.len() - usize::from(is_boxed);
    let names: Vec<String> = head[inside.clone()].iter().map(|name| name.trim().to_owned()).collect();
    let is_padded = frame.ruler.is_some() && head[inside.clone()].iter().all(|name| name.ends_with(' '));

    let mut rows = Vec::<Vec<String>>::new();
    let mut open = vec![false; names.len()];
    for line in frame.body.iter().filter(|line| !line.is_blank() || head.len() == 1) {
        let pieces = pieces(line.text, &head, frame).ok_or(Unread::Misfit(line.number, names.len()))?;
        let is_new = !open.contains(&true);
        // a footer counts the rows, and without a ruler nothing is laid out to a width
        if is_new
            && frame.count.is_none()
            && frame.ruler.is_some()
            && let Some(above) = rows.last_mut()
        {
            let cells = &pieces[inside.clone()];
            match kind_of(cells, above, &names) {
                LineKind::Row => {}
                LineKind::Unclear => return Err(Unread::Wrapped(line.number)),
                LineKind::Rest => {
                    for (cell, rest) in above.iter_mut().zip(cells).filter(|(_, rest)| !rest.trim().is_empty()) {
                        cell.extend([" ", rest.trim()]);
                    }
                    continue;
                }
            }
        }
        let mut row = if is_new { vec![String::new(); names.len()] } else { rows.pop().unwrap_or_default() };
        // the last cell has no padding, so its sign is told from its text by its place
        let is_full = is_boxed || frame.ruler.is_some_and(|ruler| width(line.text) >= width(ruler));
        for (at, piece) in pieces[inside.clone()].iter().enumerate() {
            let cut = if is_padded && (is_full || at + 1 < names.len()) { piece.strip_suffix(GOES_ON) } else { None };
            let text = cut.unwrap_or(piece).trim_end();
            if open[at] {
                row[at].extend(["\n", text.strip_prefix(' ').unwrap_or(text)]);
            } else if is_new {
                text.trim_start().clone_into(&mut row[at]);
            } else if !text.is_empty() {
                return Err(Unread::Misfit(line.number, names.len()));
            }
            open[at] = cut.is_some();
        }
        rows.push(row);
    }
    let rows = rows.into_iter().map(|row| row.into_iter().map(Value::from).collect()).collect();
    Ok(Table { names, short_names: Vec::new(), rows })
}

enum LineKind {
    Row,
    /// The rest of cells of the row above.
    Rest,
    Unclear,
}

/// Tells a row from the rest of wrapped cells, which no sign marks. `cells` have their padding.
fn kind_of(cells: &[&str], above: &[String], names: &[String]) -> LineKind {
    /// Programs wrap no narrower column.
    const WRAPS_FROM: usize = 20;
    let filled: Vec<usize> = (0..cells.len()).filter(|at| !cells[*at].trim().is_empty()).collect();
    let is_sparse = 2 * filled.len() <= cells.len();
    let goes_on = filled.iter().all(|at| !above[*at].is_empty());
    if filled.first() == Some(&0) {
        let first_word = cells[0].split_whitespace().next().unwrap_or_default();
        let room = width(cells[0]).saturating_sub(2);
        let had_no_room = room >= WRAPS_FROM && width(&above[0]) + 1 + width(first_word) > room;
        return if is_sparse && goes_on && had_no_room { LineKind::Unclear } else { LineKind::Row };
    }
    // Go's tablewriter, as in etcdctl, prints headings in capitals, and wraps cells at blanks
    let wraps = !names.iter().any(|name| name.contains(char::is_lowercase));
    match (goes_on && !filled.is_empty(), is_sparse && wraps) {
        (false, _) => LineKind::Row,
        (true, true) => LineKind::Rest,
        (true, false) => LineKind::Unclear,
    }
}

/// The texts between the bars of a line. If a cell has a bar itself, only those below the bars of the headings count.
fn pieces<'a>(line: &'a str, head: &[&str], frame: &Frame<'_>) -> Option<Vec<&'a str>> {
    let all: Vec<&str> = line.split(BARS).collect();
    if all.len() == head.len() {
        return Some(all);
    }
    let below = |measure: &Measure| {
        let mut pieces = Vec::new();
        let mut rest = line;
        for name in &head[..head.len() - 1] {
            let (at, bar) = rest.match_indices(BARS).find(|(at, _)| measure(&rest[..*at]) == measure(name))?;
            pieces.push(&rest[..at]);
            rest = &rest[at + bar.len()..];
        }
        pieces.push(rest);
        Some(pieces)
    };
    if frame.ruler.is_some() || head.len() == 1 { MEASURES.iter().find_map(below) } else { None }
}
