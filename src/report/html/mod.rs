//! A run as HTML: one file that needs no script and requests nothing, and its sections for other pages.
//!
//! Each section is a function of the view, has a fixed `id`, and is empty if there is nothing to show. No element has a
//! `style` attribute, so a page's content security policy needs to allow only [`STYLESHEET`].

pub mod markdown;
mod parts;
mod sections;
mod steps;

use base64::Engine as _;
use maud::{DOCTYPE, Markup, PreEscaped, html};
use sha2::{Digest as _, Sha256};

use super::escape::escape;
use refloat_view::RunView;

pub use parts::{badge, pairs, section, text, timed, tone};
pub use sections::{evidence, heading, inputs, notes, people, record, summary, timeline};
pub use steps::{matrix, shown, steps};
pub use {parts::folded, steps::linked_steps, steps::names};

/// The styles of all sections: light, dark, narrow and print.
pub const STYLESHEET: &str = include_str!("style.css");

/// The whole file.
pub fn document(view: &RunView) -> Markup {
    let sections = [
        ("Steps", steps(view)),
        ("Output", shown(&view.shown)),
        ("Hosts", matrix(view)),
        ("Timeline", timeline(view)),
        ("Evidence", evidence(view)),
        ("People", people(view)),
        ("Inputs", inputs(view)),
        ("Notes", notes(view)),
        ("Record", record(view)),
    ];
    let main = html! {
        (heading(view))
        (summary(view))
        nav.contents aria-label="Sections" {
            @for (name, _) in sections.iter().filter(|(_, markup)| !markup.0.is_empty()) {
                a href={ "#" (name.to_lowercase()) } { (name) } " "
            }
        }
        @for (_, markup) in &sections { (markup) "\n" }
    };
    file(&format!("{}: {}", view.runbook, view.ending()), &main)
}

/// A file around the main part of a report.
pub(super) fn file(title: &str, main: &Markup) -> Markup {
    // browsers hash the text after they have normalised its line ends
    let digest = base64::engine::general_purpose::STANDARD.encode(Sha256::digest(STYLESHEET.replace("\r\n", "\n")));
    let policy = format!("default-src 'none'; style-src 'sha256-{digest}'; base-uri 'none'; form-action 'none'");
    html! {
        (DOCTYPE)
        html lang="en" {
            head {
                meta charset="utf-8";
                meta http-equiv="Content-Security-Policy" content=(policy);
                meta name="viewport" content="width=device-width, initial-scale=1";
                title { (escape(title)) }
                style { (PreEscaped(STYLESHEET)) }
            }
            body { main { (main) } }
        }
        "\n"
    }
}
