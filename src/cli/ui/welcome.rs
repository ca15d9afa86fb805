//! The output of `refloat` without a verb: suggested commands, ready to paste in this folder.

use std::path::Path;

use refloat_base::diag::Diagnostics;
use refloat_project::{self as project, FileKind};
use refloat_report::escape;

/// The text for this folder.
pub fn text() -> String {
    let mut own = project::files_of(FileKind::Runbook, &[], &Diagnostics::new());
    own.retain(|file| file.starts_with(project::runbooks_folder()));
    let (head, next) = match own.first() {
        None => ("With time to spare:".to_owned(), first()),
        Some(file) => (format!("{} in runbooks/. Next:", count(own.len())), with(file)),
    };
    format!(
        "refloat recovers clusters by runbooks, over plain SSH.\n\nIn an outage: refloat diagnose HOST\n\n{head}\n\n{}\n\
         Is this machine ready? refloat doctor. All commands: refloat --help\n",
        commands(&next)
    )
}

type Command = (String, &'static str);

/// Formats commands with aligned descriptions.
pub fn commands(all: &[Command]) -> String {
    let wide = all.iter().map(|(command, _)| command.chars().count()).max().unwrap_or_default();
    let lines: Vec<String> = all.iter().map(|(command, what)| format!("  {command:wide$}   {what}\n")).collect();
    lines.concat()
}

fn count(runbooks: usize) -> String {
    if runbooks == 1 { "1 runbook".to_owned() } else { format!("{runbooks} runbooks") }
}

/// In a folder without runbooks.
fn first() -> Vec<Command> {
    [
        ("refloat drill consul/quorum-loss --variant main", "watch it recover a real Consul cluster on this machine"),
        ("refloat runbooks", "list the built-in runbooks, and everyday examples to copy"),
        ("refloat new web/restart", "write your own, with a test and a drill"),
    ]
    .map(|(command, what)| (command.to_owned(), what))
    .into()
}

/// In a folder with runbooks, with `file` as the example.
fn with(file: &Path) -> Vec<Command> {
    let name = file.strip_prefix(project::runbooks_folder()).unwrap_or(file).with_extension("");
    let has = |ending: &str| project::find(&name, ending).exists();
    let inventory = ["inventory.yaml", "inventory"].into_iter().find(|file| Path::new(file).exists());
    let inventory = inventory.unwrap_or("INVENTORY");
    let tested = has(".test.yaml");
    let drilled = has(".drill.yaml");
    let name = escape(&name.display().to_string());
    let mut all = vec![("refloat validate".to_owned(), "find mistakes, offline")];
    all.extend(tested.then(|| (format!("refloat test {name}"), "try it on simulated hosts, offline")));
    all.extend(drilled.then(|| (format!("refloat drill {name}"), "break and recover real hosts on this machine")));
    all.push((format!("refloat check {name} -i {inventory}"), "ask your hosts if it would work now; changes nothing"));
    all.push((format!("refloat run {name} -i {inventory}"), "recover"));
    all
}
