//! Lays a value out for people: a list of texts as lines, rows as a table, and other data as JSON.

use indexmap::IndexSet;
use serde_json::Value as Json;
use unicode_width::UnicodeWidthStr as _;

/// The most characters of a list or map that still make a cell.
const NESTED: usize = 200;

/// The most columns of a table.
const COLUMNS: usize = 50;

/// The widest cell to which the others of its column are padded.
const PADDED: usize = 80;

pub(super) fn written(data: &Json) -> String {
    let laid_out = data.as_array().and_then(|items| match items.as_slice() {
        [] => Some("(no rows)".to_owned()),
        items => lines(items).or_else(|| Some(aligned(&rows(items)?))),
    });
    laid_out.unwrap_or_else(|| format!("{data:#}"))
}

fn lines(items: &[Json]) -> Option<String> {
    let lines: Option<Vec<&str>> = items.iter().map(|item| item.as_str().filter(|line| !line.contains('\n'))).collect();
    Some(lines?.join("\n"))
}

/// The cells of a list of lists, or of a list of maps below their keys.
fn rows(items: &[Json]) -> Option<Vec<Vec<String>>> {
    if items.iter().all(Json::is_array) {
        return items.iter().map(|row| row.as_array()?.iter().map(cell).collect()).collect();
    }
    let maps: Vec<_> = items.iter().map(Json::as_object).collect::<Option<_>>()?;
    let names: IndexSet<&String> = maps.iter().flat_map(|row| row.keys()).collect();
    if names.is_empty() || names.len() > COLUMNS {
        return None;
    }
    // `parse: table` also has a column under a word of its heading
    let repeats = |name: &String, long: &String| {
        long != name
            && long.split(' ').any(|word| word == name)
            && maps.iter().all(|row| row.get(name) == row.get(long))
    };
    let is_short = |at: usize| names.iter().take(at).any(|long| repeats(names[at], long));
    let names: Vec<&String> = (0..names.len()).filter(|at| !is_short(*at)).map(|at| names[at]).collect();
    let heading = Some(names.iter().map(|name| one_line(name)).collect());
    let body =
        maps.iter().map(|row| names.iter().map(|name| row.get(*name).map_or(Some(String::new()), cell)).collect());
    std::iter::once(heading).chain(body).collect()
}

/// `None` if the value is too large for a table.
fn cell(value: &Json) -> Option<String> {
    match value {
        Json::String(text) => Some(one_line(text)),
        other => Some(other.to_string()).filter(|text| text.len() <= NESTED),
    }
}

fn one_line(text: &str) -> String {
    text.replace("\r\n", " ").replace(['\n', '\r', '\t'], " ")
}

fn aligned(rows: &[Vec<String>]) -> String {
    let mut widths: Vec<usize> = Vec::new();
    for row in rows {
        widths.resize(widths.len().max(row.len()), 0);
        for (width, cell) in widths.iter_mut().zip(row) {
            *width = cell.width().min(PADDED).max(*width);
        }
    }
    let line = |row: &Vec<String>| {
        let padded = |(cell, width): (&String, &usize)| cell.clone() + &" ".repeat(width.saturating_sub(cell.width()));
        row.iter().zip(&widths).map(padded).collect::<Vec<_>>().join("  ").trim_end().to_owned()
    };
    rows.iter().map(line).collect::<Vec<_>>().join("\n")
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::written;

    #[test]
    fn a_list_of_strings_is_shown_as_lines() {
        assert_eq!(written(&json!(["a \"b\"", "c"])), "a \"b\"\nc");
        for data in [json!(["a", 1]), json!(["a\nb"]), json!({ "a": "b" }), json!([{}])] {
            assert_eq!(written(&data), format!("{data:#}"));
        }
    }

    #[test]
    fn rows_are_a_table() {
        assert_eq!(written(&json!([])), "(no rows)");
        let maps = json!([{ "id": 7, "query": "select\n1" }, { "id": 1234, "user": "ä", "query": null }]);
        assert_eq!(written(&maps), "id    query     user\n7     select 1\n1234  null      ä");
        assert_eq!(written(&json!([["ä", 1], ["web-1", [2]]])), "ä      1\nweb-1  [2]");
    }

    #[test]
    fn deep_rows_stay_json() {
        let data = json!([{ "spec": { "image": "x".repeat(300) } }]);
        assert_eq!(written(&data), format!("{data:#}"));
    }
}
