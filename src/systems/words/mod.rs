//! The sentences for people. They are made last, and nothing reads them back.

pub mod causes;
pub mod copies;
pub mod keep_away;
pub mod postgres;
pub mod questions;
pub mod refusals;
pub mod risks;
pub mod summaries;
pub mod tables;

use refloat_base::words::shorten;

/// Says that a part of a server was not compared, with the first line of the reason.
pub fn uncompared(part: &str, why: impl std::fmt::Display) -> String {
    format!("{part} not compared: {}", shorten(why.to_string().lines().next().unwrap_or_default(), 120))
}

/// Lists the first few names, and counts the others.
pub fn some_of(names: &[String]) -> String {
    match names.split_at_checked(5) {
        Some((first, rest @ [_, ..])) => format!("{} and {} more", first.join(", "), rest.len()),
        _ => names.join(", "),
    }
}
