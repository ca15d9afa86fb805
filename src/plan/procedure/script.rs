//! Says what a script file does, by its own comments.

use std::sync::Arc;

use indexmap::IndexMap;

use refloat_action::{InvokedProgram, ScriptSource};
use refloat_runbook::{Runbook, Step, StepBody, TemplateFiles};

/// The most sentences that are shown of the comment at the top of a file.
const SENTENCES: usize = 4;

/// The files beside a runbook, by [`TemplateFiles::name_in`].
pub type ScriptFiles = IndexMap<String, Arc<[u8]>>;

/// The comment of the script file that a step runs.
pub fn script_comment(book: &Runbook, step: &Step, files: &ScriptFiles) -> Option<String> {
    let StepBody::Action(action) = &step.body else { return None };
    let InvokedProgram::Script(ScriptSource::File(name)) = action.invoked()?.program else { return None };
    let used = book.parts().filter(|(outer, ..)| outer.encloses(&step.path)).last();
    let text = String::from_utf8_lossy(files.get(&TemplateFiles::name_in(used.map(|(.., book)| &**book), name))?);
    let verb = action.argv().first().and_then(|verb| of_verb(&text, verb.source()));
    verb.or_else(|| of_file(&text))
}

/// The comment above the function `VERB` or `do_VERB`, or above the case `VERB)`.
fn of_verb(script: &str, verb: &str) -> Option<String> {
    let lines: Vec<&str> = script.lines().map(str::trim).collect();
    let begins = |line: &&str| {
        let rest = line.strip_prefix("do_").unwrap_or(line).strip_prefix(verb);
        rest.is_some_and(|rest| rest.starts_with("()") || rest.starts_with(')'))
    };
    let before = &lines[..lines.iter().position(begins)?];
    let first = before.iter().rposition(|line| !line.starts_with('#')).map_or(0, |code| code + 1);
    prose(before[first..].iter().copied())
}

/// The first sentences of the comment at the top.
fn of_file(script: &str) -> Option<String> {
    let all = prose(script.lines().take_while(|line| line.starts_with('#')))?;
    Some(all.split_inclusive(". ").take(SENTENCES).collect::<String>().trim_end().to_owned())
}

/// Joins the lines of a comment, without those for programs.
fn prose<'a>(lines: impl Iterator<Item = &'a str>) -> Option<String> {
    let is_for_program = |line: &str| ["#!", "# shellcheck ", "# -*-"].iter().any(|start| line.starts_with(start));
    let lines = lines.filter(|line| !is_for_program(line)).map(|line| line.trim_start_matches('#'));
    let words: Vec<&str> = lines.flat_map(str::split_whitespace).collect();
    (!words.is_empty()).then(|| words.join(" "))
}
