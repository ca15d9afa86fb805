//! The built-in recoveries need nothing but a POSIX shell.

use std::fs;
use std::path::Path;

use refloat::action::{InvokedProgram, ShellRules};
use refloat::base::diag::Diagnostics;
use refloat::base::span::Sources;
use refloat::project;
use refloat::runbook::StepBody;
use refloat::template::ShellScript;

const SYSTEMS: [&str; 6] = ["consul", "etcd", "nomad", "postgres", "raft", "vault"];
const ADVICE: &str = "would need bash beside dash: write it without a pipe, or add `# plain sh: REASON`";

#[test]
fn no_command_needs_pipefail() {
    refloat::register();
    let mut count = 0;
    for entry in project::built_in().filter(|entry| SYSTEMS.iter().any(|system| entry.name().starts_with(system))) {
        let loaded = project::runbook(&entry.file, None, &mut Sources::default(), &Diagnostics::default());
        let book = loaded.expect("a runbook").runbook;
        for step in book.all_steps() {
            let actions = std::iter::once(step).chain(step.undo.steps()).filter_map(|one| match &one.body {
                StepBody::Action(action) => action.invoked(),
                _ => None,
            });
            let probes = step
                .probes()
                .into_iter()
                .filter(|probe| !probe.in_look)
                .filter_map(refloat::action::probe::Probe::invoked);
            for command in actions.chain(probes).filter(|one| matches!(one.program, InvokedProgram::Inline(_))) {
                let shell = command.shell_of_pipe(ShellRules::Strict, "sh", |_| None);
                assert_eq!(shell, None, "`{}` of {} {ADVICE}", step.path, entry.name());
                count += 1;
            }
        }
    }
    assert!(count > 100, "{count}");
}

#[test]
fn no_script_needs_pipefail() {
    for system in SYSTEMS {
        let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("runbooks").join(system).join("scripts");
        for file in fs::read_dir(folder).expect("scripts").flatten() {
            let text = fs::read_to_string(file.path()).expect("a script");
            let is_strict = ShellRules::Strict.for_text(&text) == ShellRules::Strict;
            assert!(!is_strict || !ShellScript::new(&text).needs_pipefail(), "{} {ADVICE}", file.path().display());
        }
    }
}
