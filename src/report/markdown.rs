//! A run as Markdown, short enough for a ticket: one row for each stage or step, and details only of failures.

use super::escape::{escape_lines, in_markdown};
use super::fold::LIST;
use super::run::{event_words, when};
use super::shown::shown_lines;
use super::style::took;
use refloat_view::{HostState, NamedText, ResultView, RunView, ShownView, StageRun, StatusMark, StepRun, host_list};

/// The most entries of a list, and the most lines of an output.
const MOST: usize = 20;

/// The draft of a postmortem. Text from outside can neither become markup nor leave its cell.
pub fn markdown(view: &RunView) -> String {
    let named = |all: &[NamedText]| list(all.iter().map(|NamedText { name, words }| format!("{name}: {words}")));
    let exit = view.exit.map(|exit| format!(" (exit {exit})")).unwrap_or_default();
    let why = view.why.lines().map(str::to_owned).chain(view.warnings.iter().map(|text| format!("warning: {text}")));
    let left = view
        .aftermath()
        .into_iter()
        .flat_map(|(label, lines)| few(&lines).into_iter().map(move |line| format!("{label}: {line}")));
    let mut blocks = vec![
        format!("# {}", in_markdown(view.heading())),
        format!("**{}{exit}**", in_markdown(&view.ending())),
        list(why.chain(left)),
        format!("{} `{}` of {}", view.kind.title(), view.run, in_markdown(&view.runbook)),
        named(&view.facts),
    ];
    let rows: String = view.stages().iter().map(rows).collect();
    let results = view.steps.iter().flat_map(|step| &step.results);
    let failures: Vec<String> = results.filter(|result| result.state == HostState::Failed).map(failure).collect();
    let sections = [
        ("Params", named(&view.params)),
        ("Steps", format!("| step | hosts | outcome | took |\n|---|---|---|---|{rows}")),
        ("Failures", few(&failures).join("\n\n")),
        ("Output", view.shown.iter().map(shown).collect::<Vec<_>>().join("\n\n")),
        ("Evidence", list(few(&view.evidence))),
        ("Timeline", list(view.timeline.iter().map(|event| format!("{} {}", when(event), event_words(event))))),
    ];
    blocks.extend(
        sections.iter().filter(|(_, text)| !text.is_empty()).map(|(title, text)| format!("## {title}\n\n{text}")),
    );
    blocks.extend(view.journal.iter().map(|journal| format!("Journal {journal}")));
    blocks.retain(|block| !block.is_empty());
    blocks.join("\n\n") + "\n"
}

fn list(lines: impl IntoIterator<Item = String>) -> String {
    lines.into_iter().map(|line| format!("- {}", in_markdown(line.trim()))).collect::<Vec<_>>().join("\n")
}

/// The beginning and the end of a long list.
fn few(all: &[String]) -> Vec<String> {
    if all.len() <= MOST {
        return all.to_vec();
    }
    let gap = format!("… {} more in the HTML report", all.len() - MOST);
    [&all[..MOST / 2], &[gap], &all[all.len() - MOST / 2..]].concat()
}

/// A stage, and below it the steps that have changed a host or need a look.
fn rows(stage: &StageRun<'_>) -> String {
    if stage.title.is_empty() {
        return stage.steps.iter().map(row).collect();
    }
    let (mark, outcome) = stage.outcome();
    let time = stage.millis().map(took).unwrap_or_default();
    let head =
        format!("\n| **{}** | | {} {} | {time} |", in_markdown(stage.title), mark.symbol(), in_markdown(&outcome));
    let matters =
        |step: &&StepRun| matches!(step.mark, StatusMark::Bad | StatusMark::Doubt) || step.outcome.contains("changed");
    std::iter::once(head).chain(stage.steps.iter().filter(matters).map(row)).collect()
}

fn row(step: &StepRun) -> String {
    let cells = [
        if step.title.is_empty() { step.step.clone() } else { format!("{}: {}", step.step, step.title) },
        host_list(step.results.iter().flat_map(|result| &result.hosts), LIST),
        if step.mark == StatusMark::Fact {
            step.outcome.clone()
        } else {
            format!("{} {}", step.mark.symbol(), step.outcome)
        },
        step.millis().map(took).unwrap_or_default(),
    ];
    format!("\n| {} |", cells.map(|cell| in_markdown(&cell)).join(" | "))
}

/// A step's shown text, indented like a failure.
fn shown(one: &ShownView) -> String {
    format!("**{}**\n\n    {}", in_markdown(&one.heading()), shown_lines(&one.text).join("\n    "))
}

/// A failed result and the end of its output. The block is indented, since output could close a fence.
fn failure(result: &ResultView) -> String {
    let on =
        if result.hosts.is_empty() { String::new() } else { format!(" on {}", host_list(&result.hosts, 10 * LIST)) };
    let mut lines = escape_lines(&result.what);
    for output in &result.outputs {
        let all = escape_lines(&output.text);
        lines.push(format!("--- {}{}", if all.len() > MOST { "end of " } else { "" }, output.stream));
        lines.extend_from_slice(&all[all.len().saturating_sub(MOST)..]);
    }
    format!("**{}**: {}\n\n    {}", in_markdown(&format!("{}{on}", result.step)), result.outcome, lines.join("\n    "))
}
