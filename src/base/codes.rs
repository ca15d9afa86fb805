//! The table of diagnostic codes.
//!
//! Debug builds panic on an unlisted code, and `tests/language/corpus.rs` requires an invalid file for each listed one.

use super::diag::Severity;

/// What a finding means for its file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CodeClass {
    /// The file cannot be used.
    Error,
    /// A run would do something else than is written. It is an error, unless the author allows it or the plan is already stored.
    Mistake,
    /// A matter of style, or a mistake that fails loudly anyway.
    Warning,
}

/// A kind of finding.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DiagnosticCode {
    /// Kebab-case, stable: the name to search for, and to allow a finding by.
    pub name: &'static str,
    pub class: CodeClass,
    /// The explanation, in one line.
    pub meaning: &'static str,
}

impl DiagnosticCode {
    /// The severity in a file that does not allow it.
    pub fn severity(&self) -> Severity {
        match self.class {
            CodeClass::Error | CodeClass::Mistake => Severity::Error,
            CodeClass::Warning => Severity::Warning,
        }
    }

    pub fn can_be_allowed(&self) -> bool {
        self.class != CodeClass::Error
    }
}

pub fn find(name: &str) -> Option<&'static DiagnosticCode> {
    CODES.binary_search_by(|code| code.name.cmp(name)).ok().map(|at| &CODES[at])
}

pub fn is_mistake(name: &str) -> bool {
    find(name).is_some_and(|code| code.class == CodeClass::Mistake)
}

/// The names that `allow(…)` takes.
pub fn allowable() -> impl Iterator<Item = &'static str> {
    CODES.iter().filter(|code| code.can_be_allowed()).map(|code| code.name)
}

const fn error(name: &'static str, meaning: &'static str) -> DiagnosticCode {
    DiagnosticCode { name, class: CodeClass::Error, meaning }
}

/// It is reported as a warning is: [`Diagnostics::push`](super::diag::Diagnostics::push) makes it an error.
const fn mistake(name: &'static str, meaning: &'static str) -> DiagnosticCode {
    DiagnosticCode { name, class: CodeClass::Mistake, meaning }
}

const fn warning(name: &'static str, meaning: &'static str) -> DiagnosticCode {
    DiagnosticCode { name, class: CodeClass::Warning, meaning }
}

pub const CODES: &[DiagnosticCode] = &[
    warning("advice-not-followed", "a runbook changes hosts after a `quorum` step, and has no step `follow`"),
    error("allow-without-reason", "a warning is allowed without a reason"),
    mistake("always-holds", "a guard with `optional` has no condition"),
    error("ambiguous-name", "a name is both a host and a group"),
    error("approvers", "the approvers of a gate are invalid"),
    error("around-nothing", "`done_when`, `still` or `verify` is set on a step that changes nothing"),
    error("ask-type", "`ask` does not support this type"),
    error("ask-values", "`ask` has no values to choose from"),
    error("bad-address", "the address of a host is invalid"),
    error("bad-command", "the command of `connect` is invalid"),
    error("bad-glob", "a pattern of names is invalid"),
    error("bad-name", "the name of a host or group is invalid"),
    error("bad-range", "a range of names or positions is invalid"),
    error("bad-regex", "a regular expression is invalid"),
    error("bad-selector", "a selector is invalid"),
    error("bash-syntax", "a command for sh has syntax of bash"),
    error("block-in-shell", "a shell command has a block such as `#if`"),
    error("body-unquoted", "a value in the body of a request is not escaped"),
    error("braces-in-expression", "an expression has braces"),
    error("branches-differ", "the branches of a block end in different places, such as inside a quote"),
    error("case", "an id is not kebab-case, or a name is not snake_case"),
    warning("continue-after-no", "a gate has `on_failure: continue`, but a no ends the run"),
    warning("copy-is-old", "the built-in runbook has changed since it was copied"),
    warning("cron-seconds", "a schedule has more than five fields, so the first is seconds"),
    error("cut-by-comment", "a `#` cuts a value short"),
    warning("destructive-unguarded", "a destructive runbook changes hosts without a confirmation"),
    error("done-and-outputs", "`outputs` and `done_when` are used together"),
    error("duplicate-host", "a host is defined twice"),
    error("duplicate-key", "a key is defined twice"),
    warning("empty-group", "a change or a gate has only an empty group, so a run would be refused"),
    error("empty-text", "the file is empty"),
    error("empty-value", "a key that limits or checks a step has no value"),
    mistake("env-conflict", "a used runbook has its own value for a variable of its caller's `env`"),
    error("env-name", "the name of an environment variable is invalid"),
    warning(
        "escapes-approval",
        "one person can start a destructive runbook on hosts that a rule of `approvals` protects",
    ),
    mistake("final-newline", "output is inserted with its final newline"),
    error("for-each-inside", "a `for_each` or `repeat` is inside another one"),
    error("foreign-label", "a label of an alert fills a secret, or chooses code or the host of a request"),
    error("from", "`from` does not say where a secret comes from"),
    error("group-circle", "a group contains itself"),
    error("group-conflict", "two groups set different values for one host"),
    mistake("group-in-line", "the `line` of an edit refers to a group of `matches`, and is written as it is"),
    warning("guard-on-all", "a guard in a batch asks all the hosts of its group"),
    error("helper-arguments", "a function has the wrong number or types of arguments"),
    mistake("hidden-exit-code", "a pipe is given to another shell, which hides its failures"),
    error("home-path", "a path starts with `~`"),
    error("include", "a part is missing, or cannot be included there"),
    warning("index-in-name", "an index stands in an expression of the prefix form, where it may be a part of the name"),
    error("infix-expression", "an expression has an operator of another language, or mixes the two forms"),
    error("invalid-value", "a value has an invalid format"),
    warning("inventory-ignored", "a part of an inventory has no effect"),
    error("inventory-unreadable", "the inventory cannot be read"),
    error("inventory-unsupported", "a runbook needs a part of an inventory that refloat cannot use"),
    warning("irreversible-unguarded", "a destructive runbook has no guard before a change that cannot be undone"),
    mistake("items-before-batches", "`for_each` beside `rolling` takes each item through all batches"),
    error("jinja-block", "a block of Jinja reads a value of the runbook"),
    mistake("jinja-text", "a text has a block of Jinja, which is not evaluated"),
    error("joined-lines", "YAML joins two commands into one line"),
    error("kinds-differ", "values of two types are compared"),
    error("lab", "the definition of a lab is invalid"),
    warning("late-unguarded", "a duty of a destructive runbook changes a host without looking first"),
    error("later-step", "a step is used before it has run"),
    error("limit", "the runbook cannot run with this --limit"),
    error("list-field", "a field of one host is read from a list of hosts"),
    mistake("lost-line-break", "a backslash no longer ends its line, or is missing there"),
    mistake("lost-shell-state", "a command relies on a variable or folder that only the shell of an earlier one has"),
    mistake("maybe-joined", "YAML joins lines that may be two commands"),
    warning("maybe-null", "a value may be null where a string is needed"),
    error("missing-key", "a required key is missing"),
    error("missing-param", "a param or var has no value"),
    error("name", "the name of a runbook or drill is invalid"),
    warning("needs-approval-rule", "a server lists destructive built-in runbooks, but does not start them"),
    error("needs-host", "a value of a host is read without a host"),
    warning("needs-terminal", "a command needs a terminal, and has none"),
    error("nested-interpreter", "a value is inserted into code of another interpreter"),
    warning("never-ends", "a command runs until it is stopped"),
    error("never-equal", "a value is compared with a string that it never has"),
    mistake("never-outcome", "an outcome is compared with one that its step cannot have"),
    mistake("never-runs", "a step follows an `end` that has no condition"),
    error("no-action", "a step has no action"),
    error("no-amount", "`count` has no amount"),
    mistake("no-break-space", "an invisible character is read as a part of a key or value"),
    error("no-case", "a test has no cases"),
    error("no-command", "there is no command, or more than one"),
    error("no-content", "a file has no content"),
    error("no-drill", "no drill was found"),
    error("no-effect", "a key has no effect here"),
    error("no-entry", "a watch has no lines"),
    error("no-env", "an expression reads the environment"),
    error("no-fault", "a fault breaks nothing"),
    error("no-file", "a file beside the runbook is missing"),
    error("no-guard", "a guard is empty"),
    error("no-hosts", "a step has no hosts"),
    error("no-item", "`item` is used without `for_each`, or `index` outside a loop"),
    error("no-line", "an entry of a watch has no line"),
    error("no-match", "no host matches a pattern"),
    error("no-number", "`{{n}}` is used for a host without a range"),
    error("no-outcome", "the outcome of a group is read"),
    error("no-ports", "a guard about ports has no ports"),
    error("no-probe", "a probe asks nothing"),
    error("no-question", "an answer is given to a step that asks nothing"),
    warning("no-recovery", "a server has no recovery for a system that it should watch, or that has a hook"),
    error("no-result", "`result` is used where there is none"),
    error("no-runbook", "no runbook was found"),
    error("no-secret", "a secret cannot be read"),
    error("no-settle", "an expected line needs `settle`"),
    error("no-state", "a service or `permissions` has nothing to set"),
    error("no-such-fault", "a lab does not support this fault"),
    error("no-such-position", "a list of hosts is too short"),
    error("no-target", "the used runbook has no target `hosts`"),
    error("no-template", "a template is missing"),
    error("no-test", "no test was found"),
    error("no-undo", "a step cannot be undone"),
    error("not-a-runbook", "the file is not a runbook"),
    error("not-in-the-lab", "a drill uses a host that is not in its lab"),
    error("not-on-group", "a key cannot be used on a group"),
    error("not-on-this", "a key cannot be used here"),
    error("not-parallel", "a step cannot run at the same time as others"),
    mistake("not-passed-on", "a key of a group does not apply to a used runbook"),
    error("not-renderable", "a template fails with these values"),
    error("not-snake-case", "the name of a var is not snake_case"),
    error("not-together", "two keys cannot be used together"),
    error("not-yet", "this version does not support a key"),
    error("nothing-here", "a list or map is empty"),
    error("nothing-set", "`set` has no values"),
    error("only-in-check", "a drill expects something that only `check` reports"),
    error("only-on-group", "a key can only be used on a group"),
    error("optional", "`optional` cannot be used here"),
    error("out-of-range", "a number is too small or too large"),
    error("output-helper-inside", "`raw` or `words` is inside another function"),
    error("param-of", "`of` is used for a value that is not a host"),
    error("param-type", "a param cannot have this type"),
    mistake("pasted-character", "a command has a curly quote, a long dash or an invisible character"),
    mistake("pasted-fence", "a command has a fence of Markdown"),
    mistake("pasted-output", "a command has lines of output"),
    mistake("pasted-placeholder", "a command has a placeholder such as `<name>`"),
    mistake("pasted-prompt", "a command begins with a prompt"),
    error("path-not-literal", "the path argument of a function is not a quoted string"),
    mistake("plain-secret", "a param, var or question is named like a secret, and is not declared as one"),
    error("probe-changes", "a probe would change something"),
    warning("raw-value", "a value is inserted without escaping"),
    error("relative-path", "a path is not absolute"),
    error("reserved-name", "a name is reserved"),
    error("retry-once", "a retry could apply a step twice"),
    warning("reversible-no-undo", "a step of a reversible runbook has no `undo`"),
    error("risk", "a step changes more than the `risk` of the runbook allows"),
    warning("runbooks-unreadable", "a server cannot read the folder `runbooks`, or one in it"),
    error("same-id", "two steps have the same id"),
    error("same-machine", "two hosts are the same machine"),
    error("same-variant", "two variants of a drill, or two cases of a test, have the same name"),
    error("script", "a script cannot be run"),
    error("secret-default", "a secret is written in the runbook"),
    error("secret-in-command", "a secret is in a command line, where other users of the host can read it"),
    error("secret-in-drill", "a drill passes a secret to a place that would show or store it"),
    mistake("secret-shown", "a step that reads a secret is not `sensitive`"),
    warning("setting-ignored", "a setting of a channel or a schedule has no effect"),
    mistake("shared-by-when", "an output is shared with all hosts if just one passes a `when`"),
    error("shell-syntax", "a shell command has a syntax error"),
    error("since-beside-action", "`since` is used with an action"),
    mistake("slash-encoded", "a `/` in a value is encoded in the path of a URL"),
    error("still-no-guard", "`still` names a step without guards"),
    mistake("still-old-outputs", "`still` names a step that does not check the hosts again"),
    mistake("stops-early", "a script that `-e` ends halfway would count as done"),
    error("stored-plan", "this version cannot read the stored plan"),
    warning("sudo-in-run", "a command uses `sudo`"),
    error("sudo-method", "`method` is not `sudo`"),
    mistake("symptom-unproved", "a symptom cannot be asked again after the last step"),
    error("target-param", "a param of hosts is used as a value"),
    error("template-syntax", "a template has a syntax error"),
    error("text-too-large", "a file is too large or too deeply nested"),
    mistake("tolerated-then-lost", "a host whose failure was tolerated gets a change that cannot be undone"),
    error("too-many-mistakes", "a file has too many errors to show"),
    error("two-actions", "a step has two actions"),
    error("two-amounts", "two amounts are given"),
    error("two-contents", "a file has two contents"),
    error("two-faults", "one entry has two faults"),
    error("two-guards", "one entry has two guards"),
    error("two-meanings", "a name is already in use"),
    error("two-probes", "one entry has two probes"),
    error("two-rankings", "`highest` and `lowest` are both given"),
    error("two-times", "a fault has both `before` and `after`"),
    mistake("undo-too-early", "an undo restarts a service before its files are restored"),
    mistake("undo-unread", "an undo restores a file without restarting its service"),
    mistake("undo-without-auto", "an `undo` list leaves out the automatic undo of its step"),
    mistake("unexpanded-env", "a value of `env` has `$NAME` or `~`, which no shell expands there"),
    mistake("unexpanded-path", "a path has a wildcard or a variable of the shell, which nothing expands"),
    error("unknown-block", "a block helper does not exist"),
    error("unknown-group", "a group does not exist"),
    error("unknown-helper", "a function does not exist"),
    error("unknown-host", "a host does not exist"),
    error("unknown-hosts", "a target, group or host does not exist"),
    error("unknown-key", "a key does not exist"),
    error("unknown-kit", "a lab kit does not exist"),
    error("unknown-name", "a name does not exist"),
    error("unknown-param", "a param does not exist"),
    error("unknown-parse", "a value of `parse` does not exist"),
    error("unknown-step", "a step does not exist"),
    error("unknown-value", "a value is not one of those allowed"),
    error("unknown-warning", "an allowed warning does not exist"),
    error("unquoted-template", "a value that starts with `{{` is not quoted"),
    error("unreadable", "a file cannot be read"),
    error("unsafe-place", "a value cannot be escaped safely here"),
    error("unused-command", "`command` is used without `via: exec`"),
    error("use-circle", "a runbook uses itself"),
    mistake("use-ignores-hosts", "a used runbook changes more hosts than its group has"),
    error("var-circle", "a var depends on itself"),
    error("var-type", "a var cannot have this type"),
    error("watch-without-action", "`watch` is used with a step that is not an action"),
    error("which-host", "a value that each host has is read without a host"),
    mistake("whole-division", "a division of whole numbers drops a fraction that is needed"),
    error("words-glued", "`words` is joined to other text"),
    error("words-outside-shell", "`words` is used outside a shell command"),
    error("wrong-hosts", "the given hosts do not fit the param"),
    error("wrong-kind", "an expression has a value of the wrong type"),
    error("wrong-scope", "a name is read in the wrong scope"),
    error("wrong-type", "a value has the wrong type"),
    error("wrong-undo", "an `undo` list has an entry that cannot undo anything"),
    error("wrong-value", "a value is not allowed here"),
    error("yaml-sign", "a value starts with a special character of YAML"),
    error("yaml-syntax", "the file is not valid YAML"),
    error("yaml-tab", "a line is indented with a tab"),
];

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn codes_are_in_order_unique_and_explained() {
        assert!(CODES.is_sorted_by(|one, two| one.name < two.name));
        for code in CODES {
            assert!(code.name.bytes().all(|b| b.is_ascii_lowercase() || b == b'-'), "{}", code.name);
            assert!(code.meaning.len() > 10 && !code.meaning.ends_with('.'), "{}", code.name);
            assert_eq!(find(code.name), Some(code));
        }
        assert_eq!(find("unknown-kex"), None);
    }
}
