//! The pieces of sentences and tables that all products use. Words are made last, and nothing reads them back.

use refloat_base::words::{list_few, shorten};

/// Says that a part of a server was not compared, with the first line of the reason.
pub fn uncompared(part: &str, why: impl std::fmt::Display) -> String {
    format!("{part} not compared: {}", shorten(why.to_string().lines().next().unwrap_or_default(), 120))
}

/// Lists the first few names, and counts the others.
pub fn some_of(names: &[String]) -> String {
    list_few(names, 5)
}

/// Lines with columns that are as wide as their widest cell.
pub fn table<const N: usize>(head: [&str; N], rows: impl Iterator<Item = [String; N]>) -> String {
    let rows: Vec<[String; N]> = std::iter::once(head.map(Into::into)).chain(rows).collect();
    let width = |n: usize| rows.iter().map(|row| row[n].chars().count()).max().unwrap_or(0);
    let cells = |row: &[String; N]| (0..N).map(|n| format!("{:1$}", row[n], width(n))).collect::<Vec<_>>().join("  ");
    rows.iter().map(|row| cells(row).trim_end().to_owned() + "\n").collect()
}

pub fn or(text: Option<&String>, other: &str) -> String {
    text.map_or(other, String::as_str).to_owned()
}
