//! Checks `terminal: true`: a person has the command's input and output, and it runs at most once.

use refloat_action::InvokedProgram;
use refloat_base::diag::Diagnostics;
use refloat_text::{self as text, Tree};

use super::model::{Step, StepBody};

const NO_OUTPUT: &str = "refloat does not see the output; read the result with a later `gather` or `verify`";
const AT_MOST_ONCE: &str = "remove it: a command at a terminal runs at most once";

/// The keys of a step that cannot stand beside it, each with the help.
const STEP_KEYS: [(&str, &str); 8] = [
    ("parse", NO_OUTPUT),
    ("show", NO_OUTPUT),
    ("outputs", NO_OUTPUT),
    ("idle_timeout", "use `timeout`: refloat does not see the output"),
    ("sensitive", "remove it: nothing that is typed or shown is stored"),
    ("watch", "make `watch` a step of its own after this one, with `since`"),
    ("parallel", "remove it: a terminal serves one host at a time"),
    ("retry", AT_MOST_ONCE),
];

/// The same for the keys of its `run`.
const RUN_KEYS: [(&str, &str); 3] = [
    ("stdin", "the person types the input; pass a secret by `env`"),
    ("idempotent", AT_MOST_ONCE),
    ("ends_connection", "restart the host in a step of its own"),
];

pub(super) fn check(step: &Step, tree: &Tree, diags: &Diagnostics) {
    if !step.flow.terminal {
        return;
    }
    let Some(span) = text::key_span(tree, "terminal") else { return };
    let (StepBody::Action(action), Some(run)) = (&step.body, tree.get("run")) else {
        let message = format!("`terminal` cannot be used with `{}`", step.body.key());
        diags.error("not-on-this", span, message).help("set it on a `run` step");
        return;
    };
    let own = STEP_KEYS.iter().map(|entry| (tree, entry)).chain(RUN_KEYS.iter().map(|entry| (run, entry)));
    for (at, key, help) in own.filter_map(|(map, (key, help))| Some((text::key_span(map, key)?, key, *help))) {
        diags.error("not-together", at, format!("`{key}` cannot be used with `terminal`")).help(help);
    }
    if action.invoked().is_some_and(|invoked| matches!(invoked.program, InvokedProgram::Script(_))) {
        diags
            .error("not-together", span, "a script cannot be used with `terminal`")
            .help("write a command that a person could copy; `file` can put a script on the host first");
    }
    if step.is_undone_by_itself() {
        diags.error("not-together", span, "`undo: again` cannot be used with `terminal`").help(AT_MOST_ONCE);
    }
}
