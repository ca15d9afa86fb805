//! Validation of commands, shared by the `run` action and the `command` probe.

use refloat_base::diag::Diagnostics;
use refloat_base::span::Span;
use refloat_base::words::last_segment;
use refloat_template::{Plain, Shell, TemplateProblem, Text, check_stdin};
use refloat_text::{self as text, Sp, Tree};

use super::script_file::{ScriptSource, Shebang};

/// A command as written in the runbook.
#[derive(Clone, Copy, Debug)]
pub struct InvokedCommand<'a> {
    pub program: InvokedProgram<'a>,
    pub shell: Option<&'a Text<Plain>>,
    pub stdin: Option<&'a Text<Plain>>,
    /// The exit codes that count as success.
    pub ok_codes: &'a [i32],
    /// The paths, programs, services and users that its author says it supplies.
    pub provides: &'a [Text<Plain>],
}

#[derive(Clone, Copy, Debug)]
pub enum InvokedProgram<'a> {
    Inline(&'a Text<Shell>),
    Argv(&'a [Text<Plain>]),
    Script(&'a ScriptSource),
}

impl InvokedCommand<'_> {
    /// The values in its `argv` and `stdin` that an interpreter would parse, unless their types make them harmless.
    /// Decoding knows no types, and reports only the others.
    pub fn typed_values_in_code(&self) -> Vec<(Span, TemplateProblem)> {
        let (argv, words) = match self.program {
            InvokedProgram::Inline(text) => (&[][..], plain_words(text)),
            InvokedProgram::Argv(argv) => (argv, argv.iter().map(|word| word.source().value.clone()).collect()),
            InvokedProgram::Script(_) => return Vec::new(),
        };
        let in_words = refloat_template::check_words(&argv.iter().collect::<Vec<_>>());
        let mut all: Vec<_> = in_words.into_iter().map(|(n, problem)| (argv[n].source().span, problem)).collect();
        if let Some(stdin) = self.stdin {
            all.extend(check_stdin(&words, stdin).into_iter().map(|problem| (stdin.source().span, problem)));
        }
        all.retain(|(_, problem)| problem.unless.is_some());
        all
    }
}

/// Reports an empty `argv`, and expressions in words that another interpreter would parse.
pub fn argv(words: Vec<Text<Plain>>, span: Span, diags: &Diagnostics) -> Vec<Text<Plain>> {
    some(words.first().map_or("", |word| word.source()), span, diags);
    for (n, problem) in refloat_template::check_words(&words.iter().collect::<Vec<_>>()) {
        if problem.unless.is_none() {
            diags.push(problem.locate(|_| words[n].source().span));
        }
    }
    words
}

/// Reports a `shell` beside an `argv`, where it has no effect.
pub fn shell_beside_argv(tree: &Tree, diags: &Diagnostics) {
    if let Some(span) = text::key_span(tree, "shell") {
        diags.error("not-together", span, "`shell` needs `command` or `script`").help("no shell reads an `argv`");
    }
}

/// Reports a map with no command, or more than one.
pub fn no_command(tree: &Tree, diags: &Diagnostics) {
    if !diags.has_errors_within(tree.span) {
        diags
            .error("no-command", tree.span, "expected one command")
            .help("write one of `command: …`, `argv: [program, argument, …]`, `script: a file beside the runbook`");
    }
}

/// Treats a command as an inline script if it is in another language, or has a `#!` line and `args`.
pub fn inline_script(text: &Text<Shell>, has_args: bool) -> Option<ScriptSource> {
    let shebang = Shebang::of(text.source())?;
    (has_args || shebang.interpreter().is_some()).then(|| ScriptSource::Inline(text.source().clone()))
}

/// Reports `args` without a script.
pub fn args_of_script(tree: &Tree, has_script: bool, diags: &Diagnostics) {
    if let (Some(span), false) = (text::key_span(tree, "args"), has_script) {
        diags
            .error("not-together", span, "`args` belongs to `script`")
            .help("write the arguments of a program into its `argv`, or begin a `command` with a `#!` line");
    }
}

/// Splits a simple command into words. Empty for a compound command, where any program may read stdin.
pub fn plain_words(text: &Text<Shell>) -> Vec<String> {
    if text.source().contains(['|', ';', '&', '<', '(', '`']) {
        return Vec::new();
    }
    shlex::split(text.source()).unwrap_or_default()
}

/// Reports values in a `stdin` that an interpreter reads as its program.
pub fn read_as_program(words: &[String], stdin: &Text<Plain>, diags: &Diagnostics) {
    let span = stdin.source().span;
    for problem in check_stdin(words, stdin).into_iter().filter(|problem| problem.unless.is_none()) {
        diags.push(problem.locate(|_| span));
    }
}

/// Reports an empty command, given its text or first word.
pub fn some(text: &str, span: Span, diags: &Diagnostics) {
    if text.trim().is_empty() && !diags.has_errors_within(span) {
        diags.error("no-command", span, "the command is empty");
    }
}

pub fn shell_text(tree: &Tree, diags: &Diagnostics) -> Option<Text<Shell>> {
    let text: Text<Shell> = text::decode(tree, diags)?;
    some(text.source(), tree.span, diags);
    Some(text)
}

/// Reports a known non-POSIX shell. All other shells are assumed to work like `sh -e`.
pub fn posix(shell: Option<&Text<Plain>>, diags: &Diagnostics) {
    const OTHERS: [&str; 10] = ["fish", "csh", "tcsh", "python", "python3", "perl", "ruby", "node", "pwsh", "nu"];
    let Some(Sp { value, span }) = shell.map(Text::source) else { return };
    if OTHERS.contains(&value.rsplit('/').next().unwrap_or_default()) {
        let message = format!("`{value}` is not a POSIX shell");
        let help = format!("remove `shell`, and begin the script with `#!/usr/bin/env {}`", last_segment(value));
        diags.error("wrong-value", *span, message).help(help);
    }
}

/// Reports an empty list of exit codes, and codes out of range.
pub fn check_codes(codes: Option<&Sp<Vec<Sp<i32>>>>, diags: &Diagnostics) {
    let Some(codes) = codes else { return };
    if codes.is_empty() {
        let message = "`ok_codes` is empty, so the step always fails";
        diags.error("wrong-value", codes.span, message).help("write for example `ok_codes: [ 0, 1 ]`");
    }
    for code in codes.iter().filter(|code| !(0..=255).contains(&code.value)) {
        let message = format!("invalid exit code {}: expected 0 to 255", code.value);
        diags.error("wrong-value", code.span, message);
    }
}
