//! Reads pairs and tables from the output of programs. A line that cannot be accounted for is an error.

use std::ops::Range;

use refloat_template::Value;

/// A line that cannot be accounted for, by its number.
#[derive(Debug, thiserror::Error)]
pub(super) enum Unread {
    #[error("line {0} has no `=`, `:` or tab after its key")]
    NoSeparator(usize),
    #[error("line {0} does not fit the {1} columns of the first")]
    Misfit(usize, usize),
}

/// `key = value`, `key: value` or `key<TAB>value` in each line. Comments, `[headings]` and rules say nothing.
pub(super) fn pairs(text: &str) -> Result<Value, Unread> {
    let says_nothing = |line: &str| {
        line.starts_with(['#', ';'])
            || line.starts_with('[') && line.ends_with(']')
            || !line.contains(char::is_alphanumeric)
    };
    let mut all = Vec::new();
    for (n, line) in (1..).zip(text.lines()) {
        match pair(line.trim_start()) {
            Some((key, value)) => all.push((key, Value::str(value))),
            None if says_nothing(line.trim()) => {}
            None => return Err(Unread::NoSeparator(n)),
        }
    }
    Ok(Value::map(all))
}

fn pair(line: &str) -> Option<(&str, &str)> {
    let (key, rest) = line.split_at(line.find(['=', ':', '\t'])?);
    // tabs may only line up the signs
    let aligned = rest.trim_start().strip_prefix(['=', ':']);
    let value = aligned.filter(|value| !rest.starts_with('\t') || !value.starts_with(':'));
    Some((key.trim(), value.unwrap_or(rest).trim())).filter(|(key, _)| !key.is_empty())
}

/// A list of maps; the first line names the columns.
pub(super) fn table(text: &str) -> Result<Value, Unread> {
    let mut lines = (1..).zip(text.lines()).filter(|(_, line)| !line.trim().is_empty());
    let Some((_, head)) = lines.next() else { return Ok(Value::from(Vec::new())) };
    let names = head.trim_start_matches(['#', ' ']);
    let head = " ".repeat(head.len() - names.len()) + names;
    let columns = words(&head);
    let by_tabs: Vec<&str> = names.split('\t').map(str::trim).collect();
    let has_tabs = by_tabs.len() > 1 && !by_tabs.contains(&"");
    let names = if has_tabs { by_tabs } else { columns.iter().map(|column| column.text).collect() };
    let row = |(n, line): (usize, &str)| {
        let tabbed = Some(line.split('\t').map(|cell| Some(cell.trim())).collect::<Vec<_>>());
        let cells = match tabbed.filter(|cells| has_tabs && cells.len() == names.len()) {
            None if columns.len() == names.len() => cells(&columns, line),
            cells => cells,
        };
        let cells = cells.ok_or(Unread::Misfit(n, names.len()))?;
        Ok(Value::map(names.iter().zip(cells).map(|(name, cell)| (*name, cell.map_or(Value::Null, Value::str)))))
    };
    lines.map(row).collect()
}

struct Word<'a> {
    text: &'a str,
    /// Its bytes in the line.
    bytes: Range<usize>,
    /// Its characters in the line.
    place: Range<usize>,
}

fn words(line: &str) -> Vec<Word<'_>> {
    let (mut all, mut byte, mut column) = (Vec::new(), 0, 0);
    for piece in line.split_inclusive(char::is_whitespace) {
        let text = piece.trim_end();
        if !text.is_empty() {
            all.push(Word { text, bytes: byte..byte + text.len(), place: column..column + text.chars().count() });
        }
        (byte, column) = (byte + piece.len(), column + piece.chars().count());
    }
    all
}

/// Whether only one space is between all words.
fn is_tight(words: &[Word<'_>]) -> bool {
    words.windows(2).all(|pair| pair[0].place.end + 1 == pair[1].place.start)
}

/// The cells of a row between blanks; `None` if it is not certain which word belongs to which column.
fn cells<'a>(columns: &[Word<'_>], line: &'a str) -> Option<Vec<Option<&'a str>>> {
    let words = words(line);
    let last = columns.last()?;
    if let Some(cells) = aligned(columns, &words, line).filter(|_| !is_tight(columns) && !line.contains('\t')) {
        return Some(cells);
    }
    let mut cells: Vec<_> = (0..columns.len()).map(|n| words.get(n).map(|word| word.text)).collect();
    match words.get(columns.len() - 1) {
        _ if words.len() == columns.len() => {}
        // an empty cell in the middle would have left a gap
        None if is_tight(&words) && !line.contains('\t') => {}
        // `name[4]` stands for four cells
        Some(_) if last.text.ends_with(']') => {}
        Some(word) if columns.len() == 1 || !is_tight(columns) && word.place.start == last.place.start => {
            cells[columns.len() - 1] = Some(line[word.bytes.start..].trim_end());
        }
        _ => return None,
    }
    Some(cells)
}

/// The cells of a row in which each begins or ends where its name does.
fn aligned<'a>(columns: &[Word<'_>], words: &[Word<'a>], line: &'a str) -> Option<Vec<Option<&'a str>>> {
    let (mut cells, mut next) = (vec![None::<Range<usize>>; columns.len()], 0);
    for (n, word) in words.iter().enumerate() {
        let is_its = |column: &Word<'_>| column.place.start == word.place.start || column.place.end == word.place.end;
        if let Some(ahead) = columns[next..].iter().position(is_its) {
            cells[next + ahead] = Some(word.bytes.clone());
            next += ahead + 1;
            continue;
        }
        // a further word of a cell must end before the next name that stands apart
        let own = next.checked_sub(1)?;
        let apart = columns[own..].windows(2).find(|pair| !is_tight(pair)).map(|pair| pair[1].place.start);
        if apart.is_some_and(|apart| word.place.end >= apart) || next < columns.len() && !is_tight(&words[n - 1..=n]) {
            return None;
        }
        cells[own].as_mut()?.end = word.bytes.end;
    }
    Some(cells.into_iter().map(|cell| Some(&line[cell?])).collect())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn pairs_account_for_each_line() {
        let text = "# Server\n[main]\nstate\tPrimary\nurl\thttp://a\nnone\t\nip\t::1\nlag\t= 3\n---\na: b\tc\n";
        let all = json!({ "state": "Primary", "url": "http://a", "none": "", "ip": "::1", "lag": "3", "a": "b\tc" });
        assert_eq!(pairs(text).expect("pairs").to_json(), all);
        assert_eq!(
            pairs("a=1\nstate Primary\n").expect_err("no sign").to_string(),
            "line 2 has no `=`, `:` or tab after its key"
        );
    }

    #[test]
    fn cells_stay_in_their_columns() {
        for (text, row) in [
            ("Id\tUser name\tdb\tCommand\n7\tsystem user\t\tQuery", json!(["7", "system user", "", "Query"])),
            (
                "ID   USER         DB    STATE\n7    system user        Query",
                json!(["7", "system user", null, "Query"]),
            ),
            ("  PID  RSS COMMAND\n    7 1234 sleep  1 2", json!(["7", "1234", "sleep  1 2"])),
            ("PID   RSS  TTY  COMMAND\n7   1234567 a   sleep 1", json!(["7", "1234567", "a", "sleep 1"])),
            (
                "Node  Commit Index  Trails Leader By\na     12            0 commits",
                json!(["a", "12", null, "0 commits", null, null]),
            ),
            ("name ip port\na 10.0.0.1", json!(["a", "10.0.0.1", null])),
            ("# name idle[2]\nweb 1 2", json!(["web", "1"])),
        ] {
            let rows = table(text).unwrap_or_else(|why| panic!("{text}: {why}")).to_json();
            let cells: Vec<_> = rows[0].as_object().expect("a row").values().cloned().collect();
            assert_eq!(json!(cells), row, "{text}");
        }
    }

    #[test]
    fn a_row_that_may_have_shifted_is_an_error() {
        for text in ["a b c\n1 2 3 4", "a b c\n1  3", "a\tb\tc\n1\t3", "     used  free\nMem:    1     2"] {
            assert_eq!(table(text).ok().map(|rows| rows.to_json()), None, "{text}");
        }
    }
}
