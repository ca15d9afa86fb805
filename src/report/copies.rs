//! The table of `refloat copies`.

use super::escape::escape;
use super::style::{DIM, Look, columns, pad};
use refloat_base::words::bytes;
use refloat_view::{KeptCopies, KeptCopy};

const HEAD: [&str; 6] = ["host", "date", "size", "last index", "run", "path"];

/// Each service's copies. No cell is cut, since a person passes it on.
pub fn copies_text(all: &[KeptCopies], look: Look) -> String {
    let mut lines = Vec::new();
    for KeptCopies { service, copies, unread } in all {
        let service = escape(service);
        if copies.is_empty() && unread.is_empty() {
            lines.push(format!("{service} has no kept copies."));
        } else if !copies.is_empty() {
            lines.push(format!("The kept copies of {service}:"));
            lines.extend(table(copies, look));
            lines.push(look.paint(DIM, "`refloat copies --help` says how to restore or delete one."));
        }
        lines.extend(unread.iter().map(|why| format!("{service} may have more copies: {}", escape(why))));
    }
    lines.join("\n") + "\n"
}

fn table(copies: &[KeptCopy], look: Look) -> Vec<String> {
    let or_dash = |text: Option<String>| text.unwrap_or("-".to_owned());
    let cells = |KeptCopy { host, path, date, size_bytes, index, run }: &KeptCopy| {
        let (size, index) = (or_dash(size_bytes.map(bytes)), or_dash(index.map(|it| it.to_string())));
        [host, date, &size, &index, run, path].map(|cell| escape(cell))
    };
    let rows: Vec<[String; 6]> = std::iter::once(HEAD.map(Into::into)).chain(copies.iter().map(cells)).collect();
    let width = |n: usize| rows.iter().map(|row| columns(&row[n])).max().unwrap_or(0);
    let widths: Vec<usize> = (0..HEAD.len()).map(width).collect();
    let line = |row: &[String; 6]| {
        let padded: String = row.iter().zip(&widths).map(|(cell, width)| pad(cell, width + 2)).collect();
        format!("  {}", padded.trim_end())
    };
    let mut lines: Vec<String> = rows.iter().map(line).collect();
    lines[0] = look.paint(DIM, &lines[0]);
    lines
}
