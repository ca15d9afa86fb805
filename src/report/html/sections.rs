//! The sections about a run as a whole.

use maud::{Markup, html};

use super::markdown;
use super::parts::{badge, folded, pairs, section, text, timed, tone};
use refloat_base::clock::Timestamp;
use refloat_view::{EventView, HostState, NamedText, RunKind, RunView, StatusMark};

/// The run's title, runbook and start time.
pub fn heading(view: &RunView) -> Markup {
    let (day, time) = day_and_time(view.started);
    html! {
        header #heading {
            p.meta {
                b { "refloat" } " · " (view.kind.title()) " of " (text(&view.runbook)) " · "
                time datetime=(view.started.rfc3339()) { (day) " " (time) " UTC" }
            }
            h1 { (text(view.heading())) }
            @for reason in view.facts.iter().filter(|fact| fact.name == "reason") { p.meta { (text(&reason.words)) } }
        }
    }
}

/// The verdict, the key figures and the remaining work.
pub fn summary(view: &RunView) -> Markup {
    let aftermath = view.aftermath();
    let owes = view.owes;
    let (mark, ending) = match view.mark {
        StatusMark::Good if owes => (StatusMark::Doubt, {
            let open = view.hosts.iter().filter(|row| row.state == HostState::Duty && row.outcome == "open");
            format!("{}, but {}", view.ending(), crate::PendingDuties::of(open.map(|row| &row.step)).clause())
        }),
        mark => (mark, view.ending()),
    };
    html! {
        section.card #summary {
            @for warning in &view.warnings { p.banner.doubt { b { "Warning: " } (text(warning)) } }
            div.banner.(tone(mark)) {
                h2 { (badge(mark, &ending)) }
                @if !view.why.is_empty() { p.lines { (text(&view.why)) } }
            }
            dl.figures { @for one in &view.figures { div { dt { (one.name) } dd { (text(&one.words)) } } } }
            @if !aftermath.is_empty() {
                dl.pairs { @for (label, lines) in &aftermath { dt { (label) } dd { (folded(lines, 5, list)) } } }
            }
        }
    }
}

/// The events that are not routine.
pub fn timeline(view: &RunView) -> Markup {
    let body = folded(&view.timeline, 60, |some| events(some, view.started));
    html! { @if !body.0.is_empty() { section #timeline { h2 { "Timeline (" span.zone { "UTC" } ")" } (body) } } }
}

/// The actions of people.
pub fn people(view: &RunView) -> Markup {
    section("people", "Who did what", &folded(&view.people, 30, |some| events(some, view.started)))
}

/// The observations of log watches and guards.
pub fn evidence(view: &RunView) -> Markup {
    let body = folded(&view.step_evidence, 30, |steps| {
        html! { dl.pairs { @for one in steps { dt { (text(&one.step)) } dd { (folded(&one.lines, 4, list)) } } } }
    });
    section("evidence", "Evidence", &body)
}

/// The params and the inventory.
pub fn inputs(view: &RunView) -> Markup {
    let vars = view.inventory.iter().any(|host| !host.vars.is_empty());
    let hosts = folded(&view.inventory, 10, |hosts| {
        html! {
            table.inventory {
                thead { tr { th { "Host" } th { "Address" } th { "Groups" } @if vars { th { "Vars" } } } }
                tbody {
                    @for host in hosts {
                        tr {
                            th scope="row" { (text(&host.name)) }
                            td { code { (text(&host.address)) } }
                            td { (text(&host.groups.join(", "))) }
                            @if vars {
                                td { @for var in &host.vars { div { code { (text(&var.name)) "=" (text(&var.words)) } } } }
                            }
                        }
                    }
                }
            }
        }
    });
    section("inputs", "Params and inventory", &html! { (pairs(&view.params)) (hosts) })
}

/// Room for the notes of a postmortem.
pub fn notes(view: &RunView) -> Markup {
    let body = html! {
        @if view.kind != RunKind::Check {
            p.meta.screen {
                "This file does not save what you type: print it to PDF. To keep a note with the run: "
                code { "refloat note " (view.run) " 'TEXT'" }
            }
            div.notes {
                @for title in ["Impact", "Cause", "Follow-up"] {
                    div {
                        h3 { (title) }
                        div contenteditable="true" spellcheck="false" role="textbox" aria-multiline="true" aria-label=(title) {}
                    }
                }
            }
        }
    };
    section("notes", "Notes", &body)
}

/// The run's ID, facts and journal head.
pub fn record(view: &RunView) -> Markup {
    let mut facts = vec![NamedText::new("run", &view.run)];
    facts.extend_from_slice(&view.facts);
    facts.extend(view.exit.map(|exit| NamedText::new("exit code", exit.to_string())));
    facts.extend(view.journal.iter().map(|journal| NamedText::new("journal", journal)));
    let value = |NamedText { name, words }: &NamedText| match name.as_str() {
        "started" => timed(words),
        // they start with a time of day
        "then" | "vote" => text(&words.replacen("Z ", " UTC ", 1)),
        _ => text(words),
    };
    section(
        "record",
        "Record",
        &html! { dl.pairs { @for one in &facts { dt { (text(&one.name)) } dd { code { (value(one)) } } } } },
    )
}

fn list(lines: &[String]) -> Markup {
    html! { ul.plain { @for line in lines { li { code { (text(line)) } } } } }
}

/// Events of another day than the start have their date.
fn events(events: &[EventView], started: Timestamp) -> Markup {
    let (first_day, _) = day_and_time(started);
    html! {
        ol.events {
            @for event in events {
                @let (day, time) = day_and_time(event.at);
                li {
                    time datetime=(event.at.rfc3339()) { @if day != first_day { (day) " " } (time) } " "
                    (badge(event.mark, ""))
                    div {
                        @if !event.step.is_empty() { b { (text(&event.step)) } " " }
                        @if !event.host.is_empty() { span.host { (text(&event.host)) } " " }
                        (words(event))
                    }
                }
                "\n"
            }
        }
    }
}

fn words(event: &EventView) -> Markup {
    let more = event.more.join("\n");
    html! {
        @if event.markdown.is_empty() {
            (text(&event.what))
            @if !event.more.is_empty() { p.meta { code { (text(&more)) } } }
        } @else if event.mark == StatusMark::Ask {
            // a question begins in the first line
            (markdown::message(&format!("{}\n{more}", event.what), &event.markdown))
        } @else {
            (text(&event.what))
            (markdown::message(&more, &event.markdown))
        }
    }
}

fn day_and_time(at: Timestamp) -> (String, String) {
    let full = at.rfc3339();
    let mut parts = full.split(['T', '.']).map(str::to_owned);
    (parts.next().unwrap_or_default(), parts.next().unwrap_or_default())
}
