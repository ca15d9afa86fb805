//! Describes a runbook: a summary, with the details folded.

use maud::{Markup, html};

use super::parts::prose;
use refloat_base::words::count;
use refloat_report::html::{markdown, section, text};
use refloat_report::{procedure_sections, runbook_sections};
use refloat_view::{RunbookView, StepLine, StepView, is_group};

/// Its purpose, its length and its irreversible steps.
pub(super) fn summary(view: &RunbookView) -> Markup {
    let about = markdown::blocks(view.description.as_deref().unwrap_or_default());
    let mut size = vec![count(counted(&view.steps), "step")];
    size.extend((!view.people.is_empty()).then(|| count(view.people.len(), "question")));
    let for_good = view.reach.for_good_words.len();
    size.extend((for_good > 0).then(|| format!("{} that cannot be undone", count(for_good, "change"))));
    size.extend((!view.reach.no_return_words.is_empty()).then(|| "a point of no return".to_owned()));
    let body = html! {
        @if let Some(first) = about.first() { div.markdown { (first) } }
        p.meta { (size.join(" · ")) }
        @if about.len() > 1 { details.more { summary { "More" } div.markdown { @for block in &about[1..] { (block) } } } }
    };
    section("about", "Summary", &body)
}

/// Its stages, what leaves the hosts, its refusals and its late steps.
pub(super) fn procedure(view: &RunbookView) -> Markup {
    let body = html! {
        @for (title, all) in procedure_sections(&view.procedure) {
            @if title.is_empty() { (lines(&all)) }
            @else { details.fold { summary { (prose(&title)) } div { (lines(&all)) } } }
        }
    };
    section("procedure", "Procedure", &body)
}

/// Its hosts, params, undo and outputs.
pub(super) fn details(view: &RunbookView) -> Markup {
    let body = html! { @for (title, all) in runbook_sections(view) { details.fold { summary { (title) } div { (lines(&all)) } } } };
    section("details", "What it changes and needs", &body)
}

/// One line for each outermost step, with the numbers that a run gives them.
pub(super) fn steps(view: &RunbookView) -> Markup {
    let mut done = 0;
    let outermost = view.steps.chunk_by(|_, next| next.depth() > 0).map(|steps| {
        let first = done + 1;
        done += counted(steps);
        (if done > first { format!("{first}–{done}") } else { first.to_string() }, steps)
    });
    let body = html! {
        @for (numbers, steps) in outermost {
            details.fold {
                summary { span.meta { (numbers) } " " (name(&steps[0])) }
                div {
                    (work(&steps[0]))
                    @for inner in &steps[1..] { p.member { (name(inner)) } (work(inner)) }
                }
            }
        }
    };
    section("steps", "Steps", &body)
}

fn counted(steps: &[StepView]) -> usize {
    steps.iter().filter(|step| !is_group(step.action)).count()
}

fn name(step: &StepView) -> Markup {
    let (id, title) = step.names();
    html! { b { (text(id)) } " " (prose(title)) }
}

fn work(step: &StepView) -> Markup {
    html! { div.meta { @if let Some(why) = &step.why { p { "Why: " (markdown::inline(why)) } } (lines(&step.lines)) } }
}

fn lines(all: &[StepLine]) -> Markup {
    html! {
        @for line in all {
            @match line {
                StepLine::Say(words) => p { (prose(words)) },
                StepLine::Point(words) => p.point { (prose(words)) },
                StepLine::Text(words) => pre { (text(words)) },
            }
        }
    }
}
