//! Summarises a runbook on two screens of 80 by 24.

use super::escape::escape;
use super::runbook::{WIDTH, paragraphs, runbook_head, runbook_text};
use super::style::{columns, cut, wrap};
use crate::view::{Named, RunbookView, StepView};

/// Two screens, without the command line, the line that names the file, and the next prompt.
const ROWS: usize = 45;
/// The most rows of one sentence about changes, or of one param.
const SENTENCE: usize = 3;
/// If space is short, adjacent read-only steps share a line, and then guards do too.
const READS: [&str; 4] = ["pick", "set", "gather", "note"];
const GUARDS: [&str; 3] = ["symptom", "require", "wait"];

/// The whole text if it fits. Otherwise the purpose, the changes, the params and a line for each step.
pub fn runbook_overview(view: &RunbookView) -> String {
    let whole = runbook_text(view);
    if whole.lines().map(rows).sum::<usize>() <= ROWS {
        return whole;
    }
    let mut lines: Vec<String> = runbook_head(view).lines().map(str::to_owned).collect();
    let sentences = |all: &[String]| all.iter().flat_map(|words| sentence(words)).collect::<Vec<_>>();
    let sections =
        [("Changes", sentences(&view.reach_words)), ("Input", input(view)), ("History", sentences(&view.past))];
    for (title, section) in sections {
        if !section.is_empty() {
            lines.extend([String::new(), title.to_owned()]);
            lines.extend(section);
        }
    }
    lines.extend([String::new(), "Steps".to_owned()]);
    let used = lines.iter().map(|line| rows(line)).sum::<usize>() + 2;
    lines.extend(steps(&view.steps, ROWS.saturating_sub(used)));
    format!("{}\n\nAdd --full for every param, guard and command.\n", lines.join("\n"))
}

fn rows(line: &str) -> usize {
    columns(line).div_ceil(WIDTH).max(1)
}

/// A sentence in a few indented rows.
fn sentence(words: &str) -> Vec<String> {
    let mut lines = wrap(&escape(&paragraphs(words).join(" ")), WIDTH - 4);
    let rest = lines.split_off(lines.len().min(SENTENCE) - 1).join(" ");
    lines.push(cut(&rest, WIDTH - 4));
    lines.iter().enumerate().map(|(row, line)| format!("{}{line}", if row == 0 { "  " } else { "    " })).collect()
}

/// The required params in words, and the others by name.
fn input(view: &RunbookView) -> Vec<String> {
    let (required, optional): (Vec<&Named>, Vec<&Named>) =
        view.values.iter().partition(|param| view.required.contains(&param.name));
    let optional: Vec<&str> = optional.iter().map(|param| param.name.as_str()).collect();
    let optional = (!optional.is_empty()).then(|| format!("Optional: {}.", optional.join(", ")));
    let required = required.iter().map(|param| format!("{}: {}", param.name, param.words));
    required.chain(optional).flat_map(|words| sentence(&words)).collect()
}

/// The outermost steps in at most `room` lines.
fn steps(all: &[StepView], room: usize) -> Vec<String> {
    let outer: Vec<&StepView> = all.iter().filter(|step| step.depth() == 0).collect();
    let mut runs: Vec<&[&StepView]> = outer.chunks(1).collect();
    for folded in [READS.to_vec(), [&READS[..], &GUARDS[..]].concat()] {
        if runs.len() > room {
            runs = outer.chunk_by(|one, next| folded.contains(&one.action) && folded.contains(&next.action)).collect();
        }
    }
    // the last line takes all that are left
    runs.truncate(room.saturating_sub(1));
    let rest = &outer[runs.iter().map(|run| run.len()).sum::<usize>()..];
    runs.extend((!rest.is_empty()).then_some(rest));
    runs.iter().map(|run| line(run, all)).collect()
}

/// One step by its title, or several by their IDs.
fn line(run: &[&StepView], all: &[StepView]) -> String {
    let ids = |steps: &[&StepView]| steps.iter().map(|step| step.names().0).collect::<Vec<_>>().join(", ");
    let text = match run {
        [first, .., last] => format!("{}-{}. {}", first.number, last.number, ids(run)),
        [step] => {
            let inside = format!("{}.", step.number);
            let members: Vec<&StepView> =
                all.iter().filter(|member| member.depth() == 1 && member.number.starts_with(&inside)).collect();
            let (id, title) = step.names();
            let what = match title {
                "" if members.is_empty() => step.action.to_owned(),
                "" => ids(&members),
                title => title.to_owned(),
            };
            format!("{}. [{id}] {what}", step.number)
        }
        [] => String::new(),
    };
    cut(&format!("  {}", escape(&text)), WIDTH)
}
