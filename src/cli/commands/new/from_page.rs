//! `refloat new --from`: converts a page to a runbook of notes and `manual` steps.

use std::path::{Path, PathBuf};

use super::editor;
use crate::args::{CommonArgs, OutputFormat};
use crate::commands::schema::SchemaOf;
use crate::ui::{files, print, welcome};
use refloat_base::exit::Exit;
use refloat_base::words::count;
use refloat_runbook::page::{self, Markup, PageError, RunbookDraft};
use refloat_text as text;

pub(super) fn run(name: &str, path: &Path, hosts: Option<&str>, common: &CommonArgs) -> Result<Exit, Exit> {
    let refuse = |why: &dyn std::fmt::Display| {
        print::error(format!("{}: {why}; nothing was written", path.display()));
        Exit::Text
    };
    // UTF-16 takes twice the room
    if path.metadata().is_ok_and(|file| file.len() > 2 * page::MAX_PAGE as u64 + 2) {
        return Err(refuse(&PageError::TooLarge));
    }
    let written = text::read(path).map_err(|error| refuse(&error))?;
    let markup = Markup::of(path, &written);
    let markdown = markup.map_or(written.as_str().into(), |markup| markup.to_markdown(&written));
    let draft = page::draft(name, &markdown, hosts).map_err(|error| refuse(&error))?;
    let file = PathBuf::from(format!("runbooks/{name}.yaml"));
    files::create(&[(file.clone(), editor::with_schema(&file, SchemaOf::Runbook, &draft.yaml))])?;
    editor::write_schemas(&[SchemaOf::Runbook]);
    print::warnings(&warnings(path, markup, &draft));
    match common.output {
        OutputFormat::Json => print::json(&serde_json::json!({ "runbook": name, "files": [file] })),
        OutputFormat::Text => print_next_steps(name, &file, &draft, hosts.is_some()),
    }
    Ok(Exit::Ok)
}

/// Names what the page has besides Markdown.
fn warnings(path: &Path, markup: Option<&Markup>, draft: &RunbookDraft) -> Vec<String> {
    let page = path.display();
    let other = markup.map(|markup| {
        let read = if markup.is_known() {
            "only its headings, code and links were converted"
        } else {
            "its headings and commands may be missed"
        };
        let how = markup.pandoc.map(|format| format!(", as with `pandoc -f {format} -t gfm`")).unwrap_or_default();
        format!("{page} is {}, not Markdown: {read}. For a better runbook, convert it first{how}", markup.name)
    });
    let code = format!("{page} has template code, such as ERB or Liquid; it stays in the text as written");
    other.into_iter().chain(draft.has_template_code.then_some(code)).collect()
}

fn print_next_steps(name: &str, file: &Path, draft: &RunbookDraft, has_hosts: bool) {
    let steps = count(draft.steps, "step");
    let params = count(draft.params.len(), "param");
    outln!("wrote {}: {steps}, {} with commands; {params}", file.display(), draft.commands);
    if draft.commands == 0 {
        outln!("\nNo command was found, so it only shows the words of the page.");
    } else {
        outln!("\nIt runs nothing yet: refloat shows each command, and waits for you.");
    }
    if draft.looks > 0 {
        let looks = count(draft.looks, "step");
        outln!("`only reads` marks {looks}: review the command, and change `manual` to `look`.");
        if !has_hosts {
            outln!("It then runs on this machine, unless you change its `hosts`.");
        }
    }
    if draft.commands > draft.looks {
        let and_hosts = if has_hosts { "" } else { ", and add `hosts:`" };
        outln!("To automate a command that may change something: review it, change `manual` to `run`{and_hosts}.");
    }
    outln!("\nNext:\n");
    out!(
        "{}",
        welcome::commands(&[
            (format!("refloat show {name}"), "read it, with the params that it needs"),
            (format!("$EDITOR {}", file.display()), "automate one step after the other"),
            ("refloat validate".to_owned(), "find what the page has left in a command"),
        ])
    );
}
