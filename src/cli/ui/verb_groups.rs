//! The verbs in `refloat --help`, grouped by task.

use std::fmt::Write as _;

use clap::Command;

/// Every verb, once.
const GROUPS: [(&str, &[&str]); 6] = [
    ("In an incident", &["diagnose", "alert", "run", "runbooks", "show", "check", "plan", "hosts"]),
    ("During a run", &["attach", "approve", "note", "cancel"]),
    ("After a run", &["resume", "undo", "duty", "copies", "report", "why", "runs"]),
    ("Stay ready", &["readiness", "drill", "notify", "serve", "bundle"]),
    ("Write runbooks", &["new", "validate", "test", "lab", "actions", "schema"]),
    ("Set up this machine", &["doctor", "completions", "man"]),
];

/// The command with a help that lists its verbs in groups. Scripts read the verbs from `Commands:` to the next empty line,
/// each after two spaces, so no empty line parts the groups.
pub fn grouped(command: Command) -> Command {
    let header = *command.get_styles().get_header();
    let literal = *command.get_styles().get_literal();
    let wide = command.get_subcommands().map(|verb| verb.get_name().len()).max().unwrap_or_default();
    let mut help = format!("{{about-with-newline}}\n{{usage-heading}} {{usage}}\n\n{header}Commands:{header:#}\n");
    for (task, names) in GROUPS {
        let _ = writeln!(help, " {header}{task}:{header:#}");
        for verb in names.iter().filter_map(|name| command.find_subcommand(name)) {
            let about = verb.get_about().map(ToString::to_string).unwrap_or_default();
            let _ = writeln!(help, "  {literal}{:wide$}{literal:#}  {about}", verb.get_name());
        }
    }
    let _ = write!(help, "\n{header}Options:{header:#}\n{{options}}{{after-help}}");
    command.help_template(help)
}
