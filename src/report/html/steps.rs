//! The steps of a run: over time with their output, and against their hosts.

use maud::{Markup, html};

use super::markdown;
use super::parts::{badge, folded, section, text, tone};
use crate::shown::shown_lines;
use crate::style::took;
use refloat_view::{
    HostColumn, HostState, OutputView, ResultView, RunPeriod, RunView, ShownView, StageRun, StatusMark, StepRun,
    TextKind, host_list,
};

/// The width of the time axis, in its own units.
const AXIS: u64 = 1000;

/// The width of the shortest bar.
const THINNEST: u64 = 6;

/// The most columns of hosts that fit on a sheet of paper.
const COLUMNS: usize = 6;

/// Each step with a bar for its time, and its results folded below. A stage folds its steps. The first failures are unfolded.
pub fn steps(view: &RunView) -> Markup {
    linked_steps(view, &|_| html! {})
}

/// The same, with a `link` below each result that has output.
pub fn linked_steps(view: &RunView, link: &dyn Fn(&ResultView) -> Markup) -> Markup {
    let whole = view.steps.iter().flat_map(|step| &step.periods).map(|period| period.to).max().unwrap_or(0).max(1);
    let failed = view.steps.iter().enumerate().filter(|(_, step)| step.mark == StatusMark::Bad);
    let unfolded: Vec<usize> = failed.map(|(n, _)| n).take(3).collect();
    let rows = |stage: &StageRun<'_>| {
        html! {
            @for (n, step) in (stage.first..).zip(stage.steps) {
                details.step open[unfolded.contains(&n)] {
                    summary {
                        span.name { b { (text(&step.step)) } " " span.meta { (text(&step.title)) } } " "
                        (badge(step.mark, &step.outcome)) " "
                        (bar(step.mark, &step.periods, whole))
                        span.took { (step.millis().map(took).unwrap_or_default()) }
                    }
                    div id={ "step-" (n) } {
                        @if let Some(why) = &step.why { p.meta { (markdown::inline(why)) } }
                        @if let Some(reason) = &step.reason { p.lines { (text(reason)) } }
                        (folded(&step.results, 5, |results| html! { @for one in results { (result(step, one, link)) "\n" } }))
                    }
                }
            }
        }
    };
    let body = html! {
        @for stage in &view.stages() {
            @if stage.title.is_empty() { (rows(stage)) } @else {
                @let (mark, outcome) = stage.outcome();
                details.step.stage open[mark == StatusMark::Bad] data-key=(stage.first) {
                    summary {
                        span.name { b { (text(stage.title)) } } " "
                        (badge(mark, &outcome)) " "
                        (bar(mark, stage.period().as_slice(), whole))
                        span.took { (stage.millis().map(took).unwrap_or_default()) }
                    }
                    div { (rows(stage)) }
                }
            }
        }
    };
    section("steps", "Steps", &body)
}

fn bar(mark: StatusMark, periods: &[RunPeriod], whole: u64) -> Markup {
    let scaled = |millis: u64| millis.saturating_mul(AXIS - THINNEST) / whole;
    let mut bars: Vec<_> = periods.iter().map(|period| (scaled(period.from), scaled(period.to))).collect();
    bars.dedup();
    html! {
        svg.bar.(tone(mark)) height="10" viewBox={ "0 0 " (AXIS) " 1" } preserveAspectRatio="none" aria-hidden="true" {
            @for (from, to) in bars { rect x=(from) width=((to - from).max(THINNEST)) height="1" {} }
        }
    }
}

fn result(step: &StepRun, result: &ResultView, link: &dyn Fn(&ResultView) -> Markup) -> Markup {
    html! {
        div.result data-key=[result.hosts.first().map(|host| text(host))] {
            div.who {
                (badge(result.mark, &result.outcome)) " "
                (names(&result.hosts, 6)) " "
                @if result.step != step.step { span.meta { (text(&result.step)) } " " }
                @if let Some(millis) = result.millis { span.took { (took(millis)) } }
            }
            @if !result.what.is_empty() {
                @match result.text {
                    TextKind::Words => p.lines { (text(&result.what)) },
                    TextKind::Command => p { code { (text(&result.what)) } },
                    TextKind::Diff => (diff(&result.what)),
                }
            }
            @for one in &result.outputs { (output(one, result.state == HostState::Failed && !result.retried)) }
            @if !result.outputs.is_empty() { (link(result)) }
        }
    }
}

/// Many hosts are folded, and can still be searched for.
pub fn names(hosts: &[String], most: usize) -> Markup {
    /// The columns of a usual name.
    const NAME: usize = 12;
    html! {
        @if hosts.len() > most {
            details.names { summary { (text(&host_list(hosts, most * NAME))) } (text(&hosts.join(", "))) }
        } @else {
            span { (text(&hosts.join(", "))) }
        }
    }
}

/// The texts that steps show.
pub fn shown(texts: &[ShownView]) -> Markup {
    let body = folded(texts, 20, |all| {
        html! {
            @for one in all {
                div.result {
                    div.who { b { (text(&one.step)) } " " (names(&one.hosts, 6)) " " span.meta.failed[one.failed] { (text(&one.label())) } }
                    @if one.diff { (diff(&one.text)) } @else if !one.text.is_empty() { pre tabindex="0" { samp { (shown_lines(&one.text).join("\n")) } } }
                }
            }
        }
    });
    section("output", "Output", &body)
}

fn diff(diff: &str) -> Markup {
    html! {
        pre {
            @for line in diff.lines() {
                @match line.chars().next() {
                    Some('+') => ins.good { (text(line)) "\n" },
                    Some('-') => del.bad { (text(line)) "\n" },
                    _ => { (text(line)) "\n" },
                }
            }
        }
    }
}

fn output(output: &OutputView, unfolded: bool) -> Markup {
    html! {
        details.output open[unfolded] {
            summary {
                (output.stream) " · " (output.bytes) @if output.bytes == 1 { " byte" } @else { " bytes" }
                @if let Some(note) = output.note { " · " (note) }
            }
            @if !output.text.is_empty() { pre tabindex="0" { samp { (text(&output.text)) } } }
        }
    }
}

/// The outcome of each step on each host.
pub fn matrix(view: &RunView) -> Markup {
    let tables = |columns: &[HostColumn]| html! { @for some in columns.chunks(COLUMNS) { (table(&view.steps, some)) } };
    section("hosts", "Hosts × steps", &folded(&view.matrix, 2 * COLUMNS, tables))
}

fn table(steps: &[StepRun], columns: &[HostColumn]) -> Markup {
    let rows = steps.iter().enumerate().filter(|(n, _)| columns.iter().any(|column| column.cells[*n].is_some()));
    html! {
        div.scroll tabindex="0" {
            table.matrix {
                thead { tr { th scope="col" { "Step" } @for column in columns { th scope="col" { (names(&column.hosts, 2)) } } } }
                tbody {
                    @for (n, step) in rows {
                        tr {
                            th scope="row" { a href={ "#step-" (n) } { (text(&step.step)) } }
                            @for column in columns {
                                @match &column.cells[n] {
                                    Some(cell) => td.(tone(cell.mark)) { (badge(cell.mark, &cell.outcome)) },
                                    None => td {},
                                }
                            }
                        }
                        "\n"
                    }
                }
            }
        }
    }
}
