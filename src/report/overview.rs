//! Lays a runbook out for a terminal: in full if it is short, and else by stage.

use super::escape::escape_lines;
use super::procedure::{ProcedureSection, plan_sections, procedure_sections};
use super::runbook::{WIDTH, details_text, paragraphs, runbook_head, text_line, wrapped};
use super::style::columns;
use refloat_view::{ProcedureView, RunbookView, StepLine};

/// Two screens, without the command line, the line that names the file, and the next prompt.
const ROWS: usize = 45;
/// The indent of a command.
const COMMAND: &str = "      ";

/// The whole text, if it fits two screens.
fn short_text(view: &RunbookView) -> Option<String> {
    let whole = runbook_head(view) + &details_text(view);
    (whole.lines().map(|line| columns(line).div_ceil(WIDTH).max(1)).sum::<usize>() <= ROWS).then_some(whole)
}

/// All of it. A long runbook begins with its procedure.
pub fn runbook_text(view: &RunbookView) -> String {
    short_text(view).unwrap_or_else(|| {
        runbook_head(view) + &sections_text(&procedure_sections(&view.procedure), true) + &details_text(view)
    })
}

/// The whole text if it is short. Otherwise the purpose, the required params and the procedure.
pub fn runbook_overview(view: &RunbookView) -> String {
    short_text(view).unwrap_or_else(|| {
        let mut out = String::new();
        let title = view.title.as_ref().map(|title| format!(": {title}")).unwrap_or_default();
        wrapped(&mut out, &format!("{} ({}){title}", view.runbook, view.risk), "", "  ");
        for words in view.description.iter().flat_map(|text| paragraphs(text)) {
            out.push('\n');
            wrapped(&mut out, &words, "  ", "  ");
        }
        out.push('\n');
        for param in view.values.iter().filter(|param| view.required.contains(&param.name)) {
            let about = param.words.split_once("required. ").map_or(&*param.words, |(_, about)| about);
            wrapped(&mut out, &format!("Needs -p {}: {about}", param.name), "", "  ");
        }
        out.push_str("--full adds every param, condition and undo, and cuts no script.\n");
        out + &sections_text(&procedure_sections(&view.procedure), true)
    })
}

/// The stages of a plan after an empty line. Its commands are exact, so they are not wrapped.
pub fn stages_text(procedure: &ProcedureView) -> String {
    sections_text(&plan_sections(procedure), false)
}

fn sections_text(sections: &[ProcedureSection], wraps_commands: bool) -> String {
    let mut out = String::new();
    for (title, lines) in sections {
        out.push('\n');
        if !title.is_empty() {
            wrapped(&mut out, title, "", "  ");
        }
        for line in lines {
            match line {
                StepLine::Say(words) if title.is_empty() => wrapped(&mut out, words, "", "  "),
                StepLine::Say(words) => wrapped(&mut out, words, "  ", "    "),
                StepLine::Text(text) if wraps_commands => text.lines().for_each(|line| command_line(&mut out, line)),
                StepLine::Text(_) | StepLine::Point(_) => text_line(&mut out, line, "  "),
            }
        }
    }
    out
}

/// A line of a script, which goes on further to the right if it is too long.
fn command_line(out: &mut String, line: &str) {
    let exact = format!("{COMMAND}{}\n", escape_lines(line).concat());
    // a break would drop blanks from a string, or turn the end of a comment into code
    let is_fragile = line.trim().contains("  ") || line.trim().contains(" # ");
    if is_fragile || columns(exact.trim_end()) <= WIDTH {
        return out.push_str(&exact);
    }
    let indent = COMMAND.to_owned() + &" ".repeat(line.len() - line.trim_start().len());
    let next = if line.trim_start().starts_with("# ") { "# " } else { "    " };
    wrapped(out, line, &indent, &format!("{indent}{next}"));
}
