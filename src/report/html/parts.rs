//! The small parts that sections share.

use maud::{Markup, html};

use crate::escape::escape_lines;
use refloat_view::{NamedText, StatusMark};

/// Text from outside. It cannot become markup, and characters that hide or reorder text are spelled out.
pub fn text(text: &str) -> Markup {
    html! { (escape_lines(text).join("\n")) }
}

/// The same for a text that may start with a time in RFC 3339, which pages show in the reader's zone.
pub fn timed(words: &str) -> Markup {
    let (first, rest) = words.split_at(words.find(' ').unwrap_or(words.len()));
    match first.parse::<jiff::Timestamp>() {
        Ok(at) => html! { time datetime=(first) { (at.strftime("%Y-%m-%d %H:%M:%S UTC").to_string()) } (text(rest)) },
        Err(_) => text(words),
    }
}

/// The class that gives an element the colours of a mark.
pub fn tone(mark: StatusMark) -> &'static str {
    match mark {
        StatusMark::Good => "good",
        StatusMark::Bad => "bad",
        StatusMark::Doubt => "doubt",
        StatusMark::Ask | StatusMark::Start => "active",
        StatusMark::Skip | StatusMark::Fact => "quiet",
    }
}

/// An outcome as colour, symbol and words.
pub fn badge(mark: StatusMark, words: &str) -> Markup {
    html! { span.badge.(tone(mark)) { i aria-hidden="true" { (mark.symbol()) } " " span { (text(words)) } } }
}

/// A section with a heading.
pub fn section(id: &str, title: &str, body: &Markup) -> Markup {
    html! { @if !body.0.is_empty() { section id=(id) { h2 { (title) } (body) } } }
}

/// Names and their values.
pub fn pairs(all: &[NamedText]) -> Markup {
    html! {
        @if !all.is_empty() {
            dl.pairs { @for one in all { dt { (text(&one.name)) } dd { code { (text(&one.words)) } } } }
        }
    }
}

/// The first `most` of a long list, and the others folded.
pub fn folded<T>(all: &[T], most: usize, show: impl Fn(&[T]) -> Markup) -> Markup {
    let (first, rest) = all.split_at(if all.len() > most + 2 { most } else { all.len() });
    html! {
        @if !first.is_empty() { (show(first)) }
        @if !rest.is_empty() { details.more { summary { (rest.len()) " more" } (show(rest)) } }
    }
}
