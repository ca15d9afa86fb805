//! The sections of a run's page that are the same for everybody.

use maud::{Markup, html};

use super::live::Section;
use super::parts::{moment, runbook_link};
use super::run_output;
use refloat_base::clock::{Clock as _, SystemClock};
use refloat_event::{Event, EventKind, RunActivity};
use refloat_journal::RunStatus;
use refloat_report::html::{self as report, badge, names, text};
use refloat_report::{RunReport, progress as progress_of};
use refloat_view::{DownloadView, RunProgress, RunView, StatusMark};

/// The sections that change only with a run's events.
pub(super) struct Sections {
    pub heading: Markup,
    pub summary: Section,
    pub work: [Section; 3],
    pub downloads: Vec<DownloadView>,
    pub notes: Section,
    pub record: [Section; 5],
}

impl Sections {
    pub fn of(view: &RunView, run: &RunReport<'_>, inventory: Option<&str>) -> Self {
        let header = run.state.header();
        let summary = html! { @if !is_running(run) || !view.warnings.is_empty() { (report::summary(view)) } };
        // a procedure shows its stages, and the rest on demand
        let detail = |id, title: &str, body: Markup| {
            let is_folded = header.has_stages() && !body.0.is_empty();
            Section::new(
                id,
                &if is_folded {
                    html! { details.fold.detail { summary { (title) } (body) } }
                } else {
                    body
                },
            )
        };
        Self {
            heading: html! {
                p.meta {
                    (view.kind.title()) " of " (runbook_link(&view.runbook))
                    @if let Some(inventory) = inventory { " on " b { (text(inventory)) } }
                    " by " (text(&header.operator)) " · " (moment(view.started.into()))
                    @if let Some(commit) = &header.commit {
                        " · commit " code { (text(&format!("{:.10}", commit.id))) }
                        @if !commit.changed.is_empty() { " with uncommitted changes" }
                    }
                }
                h1 { (text(view.heading())) }
                @if let Some(reason) = &header.reason { p.meta { (text(reason.as_str())) } }
            },
            summary: Section::new("summary", &summary),
            work: [
                Section::new("steps", &report::linked_steps(view, &|result| run_output::whole(&view.run, result))),
                detail("output", "Output", report::shown(&view.shown)),
                detail("hosts", "Hosts × steps", report::matrix(view)),
            ],
            downloads: run.downloads().into_iter().map(|(file, _)| file).collect(),
            notes: Section::new("notes", &notes(run.events)),
            record: [
                detail("timeline", "Timeline", report::timeline(view)),
                detail("evidence", "Evidence", report::evidence(view)),
                detail("people", "Who did what", report::people(view)),
                detail("inputs", "Params and inventory", report::inputs(view)),
                detail("record", "Record", report::record(view)),
            ],
        }
    }

    /// All but the summary.
    pub fn all(&self) -> impl Iterator<Item = &Section> {
        std::iter::once(&self.notes).chain(&self.work).chain(&self.record)
    }
}

/// Stands for the summary of a run whose controller has stopped, while a server is going to resume it.
pub(super) fn takeover() -> Section {
    let body = html! {
        section.card #takeover {
            div.banner.active {
                h2 { (badge(StatusMark::Start, "A controller takes over")) }
                p {
                    "The process of this run has stopped, and a server resumes the run by itself, usually within a minute. "
                    "Running steps continue on their hosts, and no finished step runs again."
                }
            }
        }
    };
    Section::new("summary", &body)
}

pub(super) fn is_running(run: &RunReport<'_>) -> bool {
    run.status == RunStatus::Alive && run.state.closed().is_none()
}

fn notes(events: &[Event]) -> Markup {
    let all = html! {
        @for event in events {
            @if let EventKind::Noted { by: Some(by), text: words, .. } = &event.kind {
                div.note {
                    p { b { (text(by)) } " " span.meta { (moment(event.at.into())) } }
                    p.lines { (text(words.as_str())) }
                }
            }
        }
    };
    html! { @if all.0.is_empty() { p.meta { "No notes yet. Notes stay with the run and its report." } } @else { (all) } }
}

/// Empty unless the run is in progress.
pub(super) fn progress(run: &RunReport<'_>) -> Section {
    let now = SystemClock::default().now();
    Section::new(
        "progress",
        &html! { @if is_running(run) { (panel(&progress_of(run.state, &RunActivity::default(), now))) } },
    )
}

fn panel(now: &RunProgress) -> Markup {
    html! {
        section.card #progress {
            div.banner.active.meter {
                h2 { (badge(StatusMark::Start, &now.place())) }
                progress aria-label="Steps done" max=(now.steps) value=(now.step.saturating_sub(1)) {}
                span.took { (stopwatch(now.millis)) }
            }
            dl.pairs {
                @if let Some(last) = now.done.last() { dt { "done" } dd.meta { (text(last)) } }
                @for step in &now.running {
                    dt { (step.state) }
                    dd data-key=(text(&step.step)) {
                        b { (text(&step.title)) } " " span.took { (stopwatch(step.millis)) }
                        @for group in &step.hosts {
                            div.who data-key=(group.state) {
                                (badge(group.mark, &format!("{} {}", group.hosts.len(), group.state))) " "
                                (names(&group.hosts, 8))
                            }
                            @for one in group.lines.iter().take(3) { p { code { (text(&one.host)) ": " (text(&one.line)) } } }
                        }
                    }
                }
                @if let Some(next) = &now.next { dt { "next" } dd.meta { (text(next)) } }
            }
        }
    }
}

/// In whole seconds, so that a run that waits causes few updates.
fn stopwatch(millis: u64) -> String {
    match millis / 1000 {
        seconds @ 0..60 => format!("{seconds} s"),
        _ => refloat_report::took(millis),
    }
}
