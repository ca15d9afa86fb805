//! A runbook as text, as markdown and as JSON.

use std::fmt::Write as _;

use serde_json::{Value, json};

use super::procedure::procedure_sections;
use super::style::columns;
use super::{escape, escape_lines, in_markdown};
use refloat_view::{NamedText, RunbookView, StepLine, StepView, only};

/// Columns of a line.
pub(super) const WIDTH: usize = 80;

fn named(all: &[NamedText]) -> impl Iterator<Item = StepLine> {
    all.iter().map(|one| StepLine::Point(format!("{}: {}", one.name, one.words)))
}

/// The sections between the header and the steps: each with its title and its lines.
pub fn sections(view: &RunbookView) -> impl Iterator<Item = (&'static str, Vec<StepLine>)> {
    let say = |lines: &[String]| lines.iter().cloned().map(StepLine::Say).collect::<Vec<_>>();
    let mut touched = say(&view.reach_words);
    if !view.reach.looks_at.is_empty() {
        let only = if view.reach.changes.is_empty() { "Reads from" } else { "Only reads from" };
        touched.push(StepLine::Say(format!("{only} {}.", view.reach.looks_at.words())));
    }
    if !view.hosts.is_empty() {
        touched.push(StepLine::Say("Targets:".to_owned()));
        touched.extend(named(&view.hosts));
    }
    let lock = |lock: &String| StepLine::Say(format!("Takes the lock `{lock}`: only one run at a time can hold it."));
    touched.extend(view.locks.iter().map(lock));
    let mut asked: Vec<StepLine> = named(&view.values).collect();
    if !view.people.is_empty() {
        asked.push(StepLine::Say("During the run:".to_owned()));
        asked.extend(named(&view.people));
    }
    if asked.is_empty() {
        asked.push(StepLine::Say("None.".to_owned()));
    }
    let outputs = named(&view.outputs).collect();
    let undo = say(&view.undo);
    let past = say(&view.past);
    let all = [("Hosts", touched), ("Input", asked), ("Undo", undo), ("Outputs", outputs), ("History", past)];
    all.into_iter().filter(|(_, lines)| !lines.is_empty())
}

/// The title, the risk and the description, for a terminal.
pub(super) fn runbook_head(view: &RunbookView) -> String {
    let mut out = String::new();
    let title = view.title.as_deref().unwrap_or(&view.runbook);
    wrapped(&mut out, title, "", "");
    let owner = view.owner.as_ref().map(|owner| format!(", owned by {owner}")).unwrap_or_default();
    wrapped(&mut out, &format!("{}{owner}", view.runbook), "", "");
    wrapped(&mut out, &format!("Risk {}: {}.", view.risk, view.risk_words), "", "");
    if let Some(about) = &view.description {
        out.push('\n');
        for words in paragraphs(about) {
            wrapped(&mut out, &words, "  ", "  ");
        }
    }
    out
}

/// The sections and the steps, for a terminal.
pub(super) fn details_text(view: &RunbookView) -> String {
    let mut out = String::new();
    for (title, lines) in sections(view) {
        let _ = writeln!(out, "\n{title}");
        for line in &lines {
            text_line(&mut out, line, "  ");
        }
    }
    let _ = writeln!(out, "\nSteps");
    for step in &view.steps {
        let indent = "  ".repeat(step.depth() + 1);
        wrapped(&mut out, &heading(step), &indent, &format!("{indent}   "));
        let inner = format!("{indent}   ");
        if let Some(why) = &step.why {
            wrapped(&mut out, &format!("Why: {}", why.trim()), &inner, &inner);
        }
        for line in &step.lines {
            text_line(&mut out, line, &inner);
        }
    }
    out
}

/// Splits a text at blank lines.
pub(super) fn paragraphs(text: &str) -> Vec<String> {
    let blocks = text.split("\n\n").map(|block| block.split_whitespace().collect::<Vec<_>>().join(" "));
    blocks.filter(|block| !block.is_empty()).collect()
}

fn heading(step: &StepView) -> String {
    let (id, title) = step.names();
    format!("{}. [{id}] {title}", step.number).trim_end().to_owned()
}

pub(super) fn text_line(out: &mut String, line: &StepLine, indent: &str) {
    match line {
        StepLine::Say(words) => wrapped(out, words, indent, indent),
        StepLine::Point(words) => wrapped(out, words, &format!("{indent}- "), &format!("{indent}  ")),
        // not wrapped: that would change a command
        StepLine::Text(text) => {
            for line in escape_lines(text) {
                let _ = writeln!(out, "{indent}    {line}");
            }
        }
    }
}

/// Wraps words into lines; a word that is too long gets its own line.
pub(super) fn wrapped(out: &mut String, words: &str, first: &str, rest: &str) {
    let mut line = first.to_owned();
    let mut empty = true;
    for word in words.split_whitespace().map(escape) {
        if !empty && columns(&line) + 1 + columns(&word) > WIDTH {
            let _ = writeln!(out, "{line}");
            rest.clone_into(&mut line);
            empty = true;
        }
        if !empty {
            line.push(' ');
        }
        line.push_str(&word);
        empty = false;
    }
    let _ = writeln!(out, "{}", line.trim_end());
}

/// For programs.
pub fn runbook_json(view: &RunbookView) -> Value {
    let mut document = json!(view);
    let steps = view.steps.iter().map(|step| only(step, &["number", "step", "title", "why", "lines"]));
    document["steps"] = steps.collect();
    document
}

/// As Markdown, in which the text of the author is escaped.
pub fn runbook_markdown(view: &RunbookView) -> String {
    let mut out = String::new();
    let title = view.title.as_deref().unwrap_or(&view.runbook);
    let _ = writeln!(out, "# {}\n", in_markdown(title));
    let owner = view.owner.as_ref().map(|owner| format!(", owned by {}", in_markdown(owner)));
    let _ = writeln!(out, "{}{}\n", in_markdown(&view.runbook), owner.unwrap_or_default());
    let _ = writeln!(out, "**Risk {}**: {}.", view.risk, view.risk_words);
    if let Some(about) = &view.description {
        let paragraphs: Vec<String> = paragraphs(about).iter().map(|words| spans(words)).collect();
        let _ = writeln!(out, "\n{}", paragraphs.join("\n\n"));
    }
    let _ = writeln!(out, "\n## Procedure");
    for (title, lines) in procedure_sections(&view.procedure) {
        if !title.is_empty() {
            let _ = writeln!(out, "\n### {}", in_markdown(&title));
        }
        out.push('\n');
        markdown_lines(&mut out, &lines);
    }
    for (title, lines) in sections(view) {
        let _ = writeln!(out, "\n## {title}\n");
        markdown_lines(&mut out, &lines);
    }
    let _ = writeln!(out, "\n## Steps");
    for step in &view.steps {
        let _ = writeln!(out, "\n### {}\n", in_markdown(&heading(step)));
        if let Some(why) = &step.why {
            let _ = writeln!(out, "*Why:* {}\n", in_markdown(why.trim()));
        }
        markdown_lines(&mut out, &step.lines);
    }
    out
}

fn markdown_lines(out: &mut String, lines: &[StepLine]) {
    let mut before: Option<&StepLine> = None;
    for line in lines {
        let listed = |line: &StepLine| matches!(line, StepLine::Point(_));
        if before.is_some_and(|before| !(listed(before) && listed(line))) {
            out.push('\n');
        }
        match line {
            StepLine::Say(words) => {
                let _ = writeln!(out, "{}", spans(words));
            }
            StepLine::Point(words) => {
                let _ = writeln!(out, "- {}", spans(words));
            }
            StepLine::Text(text) => {
                // longer than any in the text
                let fence = "`".repeat(text.split(|c| c != '`').map(str::len).max().unwrap_or(0).max(2) + 1);
                let _ = writeln!(out, "{fence}\n{}\n{fence}", escape_lines(text).join("\n"));
            }
        }
        before = Some(line);
    }
}

/// Escapes a sentence, but keeps the code between backticks if these are paired.
pub(super) fn spans(words: &str) -> String {
    let parts: Vec<&str> = words.split('`').collect();
    if parts.len().is_multiple_of(2) {
        return in_markdown(words);
    }
    let spans = parts.iter().enumerate().map(|(at, part)| match at % 2 {
        0 => in_markdown(part),
        _ => format!("`{}`", escape(&part.split_whitespace().collect::<Vec<_>>().join(" "))),
    });
    spans.collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lines_fit_and_words_stay_whole() {
        let mut out = String::new();
        let long = "x".repeat(120);
        wrapped(&mut out, &format!("{} {long} end", "word ".repeat(30)), "- ", "  ");
        let lines: Vec<&str> = out.lines().collect();
        assert!(lines.iter().all(|line| line.chars().count() <= WIDTH || line.trim() == long), "{out}");
        assert_eq!(out.matches("word").count(), 30);
        assert!(lines[0].starts_with("- word") && lines[1].starts_with("  word"), "{out}");
    }

    #[test]
    fn what_an_author_writes_is_no_markup() {
        assert_eq!(spans("a `b*c` d*e"), "a `b*c` d\\*e");
        assert_eq!(spans("a ` b*c"), "a \\` b\\*c");
        let mut out = String::new();
        markdown_lines(&mut out, &[StepLine::Text("```\n# no".to_owned())]);
        assert_eq!(out, "````\n```\n# no\n````\n");
    }
}
