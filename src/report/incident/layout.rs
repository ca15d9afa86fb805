//! An incident as text, Markdown and HTML.

use maud::{Markup, html};

use crate::escape::{escape, in_markdown};
use crate::html as parts;
use crate::runbook::spans;
use crate::style::{TerminalStyle, wrap};
use refloat_view::IncidentView;

const COPIES: &str = "Kept copies";
const STILL_THERE: &str = "`refloat copies` lists those that are still there.";

fn copies(view: &IncidentView) -> impl Iterator<Item = String> {
    view.copies.iter().map(|copy| format!("{}:{}", copy.host, copy.path))
}

pub fn title(view: &IncidentView) -> String {
    let of = if view.services.is_empty() { String::new() } else { format!(" of {}", view.services.join(", ")) };
    format!("Incident{of}, {}", day(&view.began))
}

fn day(time: &str) -> &str {
    time.get(..10).unwrap_or(time)
}

fn hour(time: &str) -> &str {
    time.get(11..19).unwrap_or(time)
}

pub fn text(view: &IncidentView, look: TerminalStyle) -> String {
    const INDENT: usize = 12;
    let mut lines = vec![escape(&title(view))];
    let summary = view.summary.iter().flat_map(|words| wrap(&escape(words), look.width.saturating_sub(2)));
    lines.extend(summary.map(|line| format!("  {line}")));
    for events in view.timeline.chunk_by(|one, next| day(&one.at) == day(&next.at)) {
        lines.push(format!("\n{} (UTC)", day(&events[0].at)));
        for event in events {
            let mut lead = format!("{}  {} ", hour(&event.at), look.symbol(event.mark));
            for words in std::iter::once(&event.what).chain(&event.more) {
                for line in wrap(&escape(words), look.width.saturating_sub(INDENT)) {
                    lines.push(std::mem::replace(&mut lead, " ".repeat(INDENT)) + &line);
                }
            }
        }
    }
    if !view.copies.is_empty() {
        lines.push(format!("\n{COPIES}"));
        lines.extend(copies(view).chain([STILL_THERE.into()]).map(|line| format!("  {}", escape(&line))));
    }
    lines.join("\n") + "\n"
}

pub fn markdown(view: &IncidentView) -> String {
    let mut lines = vec![format!("# {}\n", in_markdown(&title(view)))];
    lines.extend(view.summary.iter().map(|words| format!("- {}", spans(words))));
    lines.push("\n## Timeline (UTC)\n".to_owned());
    for event in &view.timeline {
        lines.push(format!(
            "- {} {} {} {}",
            day(&event.at),
            hour(&event.at),
            event.mark.symbol(),
            in_markdown(&event.what)
        ));
        lines.extend(event.more.iter().map(|words| format!("  - {}", spans(words))));
    }
    if !view.copies.is_empty() {
        lines.push(format!("\n## {COPIES}\n\n{STILL_THERE}\n"));
        lines.extend(copies(view).map(|place| format!("- {}", in_markdown(&place))));
    }
    lines.join("\n") + "\n"
}

pub fn html(view: &IncidentView) -> Markup {
    parts::file(&title(view), &html! { h1 { (parts::text(&title(view))) } (body(view, |_| html! {})) })
}

/// The content of a file or a page, below its title. `link` follows the start of each run.
pub fn body(view: &IncidentView, link: impl Fn(&str) -> Markup) -> Markup {
    let timeline = html! {
        (super::chart::chart(view))
        dl.pairs {
            @for event in &view.timeline {
                dt { (parts::timed(&event.at)) }
                dd {
                    (parts::badge(event.mark, event.kind)) " " (parts::text(&event.what))
                    @if let Some(run) = event.run.as_ref() && event.state == "started" { (link(run)) }
                    @for words in &event.more { p.meta { (parts::text(words)) } }
                }
            }
        }
    };
    let kept = html! {
        ul { @for place in copies(view) { li { (parts::text(&place)) } } }
        p.meta { (parts::text(STILL_THERE)) }
    };
    html! {
        @for words in &view.summary { p { (parts::text(words)) } }
        (parts::section("timeline", "Timeline", &timeline))
        @if !view.copies.is_empty() { (parts::section("copies", COPIES, &kept)) }
    }
}
