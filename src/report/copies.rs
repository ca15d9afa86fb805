//! The table of `refloat copies`.

use super::escape::escape;
use super::style::{DIM, TerminalStyle, columns, pad, wrap};
use super::wrapping::wrap_lines;
use refloat_base::words::bytes;
use refloat_view::{KeptCopies, KeptCopy};

const HEAD: [&str; 7] = ["host", "date", "size", "last index", "own writes", "run", "path"];
const FOLLOWED: &str = "A copy marked `followed` has followed the new leader before its fence: it has that leader's data and \
    index, and its own last writes are gone.";

/// Each service's copies. No cell is cut, since a person passes it on.
pub fn copies_text(all: &[KeptCopies], look: TerminalStyle) -> String {
    let mut lines = Vec::new();
    for KeptCopies { service, copies, live, unread } in all {
        let service = escape(service);
        if copies.is_empty() && unread.is_empty() {
            lines.push(format!("{service} has no kept copies."));
        } else if !copies.is_empty() {
            lines.push(format!("The kept copies of {service}:"));
            lines.extend(table(copies, look));
            lines.extend(live.iter().map(|live| escape(&live.summary)));
            lines.extend(copies.iter().find(|copy| copy.followed).into_iter().flat_map(|_| wrap(FOLLOWED, look.width)));
            lines.push(look.paint(DIM, "`refloat copies --help` says how to restore or delete one."));
        }
        lines.extend(unread.iter().map(|why| format!("{service} may have more copies: {}", escape(why))));
    }
    wrap_lines(&(lines.join("\n") + "\n"), look.width)
}

fn table(copies: &[KeptCopy], look: TerminalStyle) -> Vec<String> {
    let or_dash = |text: Option<String>| text.unwrap_or("-".to_owned());
    let cells = |KeptCopy { host, path, date, size_bytes, index, lsn, run, may_have_writes, followed }: &KeptCopy| {
        let size = or_dash(size_bytes.map(bytes));
        let index = or_dash(index.map(|index| index.to_string()).or(lsn.clone()));
        let writes = match may_have_writes {
            _ if *followed => "followed",
            Some(false) => "no",
            _ => "maybe",
        };
        [host, date, &size, &index, writes, run, path].map(escape)
    };
    let rows: Vec<[String; 7]> = std::iter::once(HEAD.map(Into::into)).chain(copies.iter().map(cells)).collect();
    let width = |n: usize| rows.iter().map(|row| columns(&row[n])).max().unwrap_or(0);
    let widths: Vec<usize> = (0..HEAD.len()).map(width).collect();
    let line = |row: &[String]| {
        let padded: String = row.iter().zip(&widths).map(|(cell, width)| pad(cell, width + 2)).collect();
        format!("  {}", padded.trim_end())
    };
    let mut lines: Vec<String> = rows.iter().map(|row| line(row)).collect();
    if lines.iter().any(|line| columns(line) > look.width) {
        // the path goes below its row, and so does the run unless the path names it
        lines = vec![line(&rows[0][..5])];
        for [facts @ .., run, path] in &rows[1..] {
            lines.extend([line(facts), format!("    {path}")]);
            lines.extend((!path.contains(run.as_str())).then(|| format!("    run {run}")));
        }
    }
    lines[0] = look.paint(DIM, &lines[0]);
    lines
}
