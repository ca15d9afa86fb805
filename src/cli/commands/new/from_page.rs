//! `refloat new --from`: converts a Markdown page to a runbook of `manual` steps.

use std::path::{Path, PathBuf};

use super::editor;
use crate::args::{Common, Output};
use crate::commands::schema::SchemaOf;
use crate::ui::{files, print, welcome};
use refloat_base::exit::Exit;
use refloat_base::words::count;
use refloat_runbook::page::{self, Draft, PageError};
use refloat_text as text;

pub(super) fn run(name: &str, path: &Path, hosts: Option<&str>, common: &Common) -> Result<Exit, Exit> {
    let refuse = |why: &dyn std::fmt::Display| {
        print::error(format!("{}: {why}; nothing was written", path.display()));
        Exit::Text
    };
    // UTF-16 takes twice the room
    if path.metadata().is_ok_and(|file| file.len() > 2 * page::MAX_PAGE as u64 + 2) {
        return Err(refuse(&PageError::TooLarge));
    }
    let markdown = text::read(path).map_err(|error| refuse(&error))?;
    let draft = page::draft(name, &markdown, hosts).map_err(|error| refuse(&error))?;
    let file = PathBuf::from(format!("runbooks/{name}.yaml"));
    files::create(&[(file.clone(), editor::with_schema(&file, SchemaOf::Runbook, &draft.yaml))])?;
    editor::write_schemas(&[SchemaOf::Runbook]);
    match common.output {
        Output::Json => print::json(&serde_json::json!({ "runbook": name, "files": [file] })),
        Output::Text => print_next_steps(name, &file, &draft, hosts.is_some()),
    }
    Ok(Exit::Ok)
}

fn print_next_steps(name: &str, file: &Path, draft: &Draft, has_hosts: bool) {
    let (steps, params) = (count(draft.steps, "manual step"), count(draft.params.len(), "param"));
    outln!("wrote {}: {steps}, {} with commands; {params}", file.display(), draft.commands);
    outln!("\nIt runs nothing yet: refloat shows each step, and waits until you have done it.");
    if draft.commands > 0 {
        let and_hosts = if has_hosts { "" } else { ", and add `hosts:`" };
        outln!("To automate a step that is marked `# command`: review it, change `manual` to `run`{and_hosts}.");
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
