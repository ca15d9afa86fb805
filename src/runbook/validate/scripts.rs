//! Checks that the shell will run a script as written: its `#!` line, bash syntax, lines folded by YAML, and copy-paste
//! artifacts.

use std::ops::Range;
use std::sync::LazyLock;

use regex::Regex;

use refloat_action::{InvokedCommand, InvokedProgram, ScriptFile, ScriptSource, Shebang, ShellRules};
use refloat_base::diag::Diagnostic;
use refloat_base::span::Span;
use refloat_base::words::last_segment;
use refloat_inventory::Inventory;
use refloat_template::{ShellScript, TemplateProblem, Text, leftovers_of_argument};
use refloat_text::{self as text, Sp};
use refloat_transport::MAX_SCRIPT;

use super::{Check, TemplateFiles, labels, values};

/// A value of the runbook in braces. Other braces are those of the script's own language.
static VALUE: LazyLock<Regex> = LazyLock::new(|| {
    let names = r"(?:params|vars|outputs|outcomes|targets|host|run)\.\w";
    Regex::new(&format!(r#"\{{\{{(?:[^{{}}"']*\b{names}[^{{}}]*|\s*(?:item|index)\b[\w.]*\s*)\}}\}}"#))
        .expect("it is valid")
});

fn is_sh(shell: &str) -> bool {
    matches!(last_segment(shell), "sh" | "dash")
}

/// Whether a host has no `connect.shell` that understands more than sh.
pub(super) fn has_sh(inventory: &Inventory) -> bool {
    inventory.hosts().next().is_none() || inventory.hosts().any(|host| host.connect.shell.as_deref().is_none_or(is_sh))
}

impl Check<'_> {
    pub(super) fn command(&self, invoked: InvokedCommand<'_>) {
        let shell = invoked.shell.map(|shell| shell.source().as_str());
        self.length(&invoked.program);
        for (span, problem) in invoked.typed_values_in_code() {
            if let Some(left) = values::judged(&problem, &self.known) {
                self.diags.push(left.locate(|_| span));
            }
        }
        match invoked.program {
            InvokedProgram::Inline(text) => self.inline(text.source(), shell, invoked.ok_codes),
            InvokedProgram::Script(source) => self.script(source, invoked.shell.map(Text::source), invoked.ok_codes),
            InvokedProgram::Argv(words) => {
                words.iter().take(1).for_each(|program| self.texts.not_foreign(program, labels::PROGRAM));
                self.pasted_arguments(words);
                self.given_to_sh(words, invoked.stdin);
            }
        }
    }

    fn pasted_arguments(&self, words: &[Text]) {
        let program = words.first().map_or("", |word| last_segment(word.source()));
        for word in words.iter().map(Text::source).filter(|word| !word.span.is_nowhere()) {
            self.report(word, leftovers_of_argument(word, program));
        }
    }

    /// Refuses a command that is too long before any value is inserted.
    fn length(&self, program: &InvokedProgram<'_>) {
        let texts = match program {
            InvokedProgram::Inline(text) => vec![(text.source(), text.insertions())],
            InvokedProgram::Argv(words) => words.iter().map(|word| (word.source(), word.insertions())).collect(),
            InvokedProgram::Script(_) => return,
        };
        let written =
            texts.iter().map(|(text, inserted)| text.len().saturating_sub(inserted.iter().map(Range::len).sum()));
        let bytes: usize = written.sum();
        if let Some((first, _)) = texts.first()
            && bytes > MAX_SCRIPT
        {
            let at = self.texts.locate(first, 0..first.chars().next().map_or(0, char::len_utf8));
            self.diags
                .error("script", at, format!("the command has {bytes} bytes; the limit is {MAX_SCRIPT}"))
                .help("pass its data as `stdin`, or write it to the host with `file`");
        }
    }

    fn report(&self, source: &Sp<String>, problems: impl IntoIterator<Item = TemplateProblem>) {
        for problem in problems {
            self.diags.push(problem.locate(|range| self.texts.locate(source, range)));
        }
    }

    /// Finds bash syntax that the script's shell does not support.
    fn bash_syntax(&self, script: &ShellScript, shell: Option<&str>) -> Vec<TemplateProblem> {
        if !shell.map_or(self.hosts_have_sh, is_sh) {
            return Vec::new();
        }
        let is_set = |name: &str| {
            let steps = self.known.runbook().own_steps();
            steps.iter().any(|step| step.surroundings.env.contains_key(name))
        };
        script.bash_syntax(&is_set)
    }

    fn inline(&self, source: &Sp<String>, shell: Option<&str>, ok_codes: &[i32]) {
        if source.span.is_nowhere() || self.diags.has_errors_within(source.span) {
            return;
        }
        let script = ShellScript::of_template(source);
        if Shebang::of(source).is_none_or(|shebang| shebang.shell().is_some()) {
            self.report(source, script.leftovers());
        }
        let whole = &self.texts.sources.get(source.span.source).text;
        self.report(source, script.joined(&text::folds(whole, source.span, source)));
        if self.diags.has_errors_within(source.span) {
            return;
        }
        if script.is_empty() {
            let error = Diagnostic::error("no-command", source.span, "the command is empty, or only a comment");
            return self.diags.push(error.help("write the command; `true` does nothing"));
        }
        if let Some(problem) = shebang(source, shell) {
            return self.report(source, [problem]);
        }
        self.report(source, self.bash_syntax(&script, shell.or(Shebang::shell_of(source))));
        self.stops_early(&script, ok_codes, source.span);
    }

    fn stops_early(&self, script: &ShellScript, ok_codes: &[i32], span: Span) {
        if ok_codes.contains(&1) && script.may_stop_early() && script.calls("set").all(|words| words != ["+e"]) {
            let message = "`-e` ends this script at the first command that fails, and exit code 1 counts as success";
            let help = "remove 1 from `ok_codes`, and write `|| [ $? = 1 ]` after the command that may give it";
            self.diags.warning("stops-early", span, message).help(help);
        }
    }

    fn script(&self, source: &ScriptSource, shell: Option<&Sp<String>>, ok_codes: &[i32]) {
        let (ScriptSource::File(written) | ScriptSource::Inline(written)) = source;
        if let ScriptSource::Inline(text) = source {
            self.inline_script(text);
        }
        let read = |name: &str| self.templates.files.get(&TemplateFiles::name_in(self.part, name)).cloned();
        let Ok(file) = source.load(read) else { return };
        if file.interpreter.is_some() {
            if let Some(shell) = shell {
                let message =
                    format!("{} is for `{}`, not for a shell", source.words(), file.program().unwrap_or_default());
                self.diags.error("script", shell.span, message).help("remove `shell`");
            }
            return;
        }
        let shell = shell.map(|shell| shell.as_str()).or(file.shell.as_deref());
        let script = ShellScript::new(&file.text);
        if ShellRules::Strict.for_text(&file.text) == ShellRules::Strict {
            self.stops_early(&script, ok_codes, written.span);
        }
        let leftovers = script.leftovers().into_iter().map(|found| match found.code {
            "pasted-placeholder" => found.help("pass the value by `args` or `env`, and read it from there"),
            _ => found,
        });
        // one correction mends all syntax of bash
        for first in self.bash_syntax(&script, shell).into_iter().take(1).chain(leftovers) {
            let line = file.text.bytes().take(first.range.start).filter(|byte| *byte == b'\n').count() + 1;
            let message = format!("{}, line {line}: {}", source.words(), first.message);
            self.diags.push(TemplateProblem { message, ..first }.locate(|_| written.span));
        }
    }

    /// A script in place is sent as it is written.
    fn inline_script(&self, text: &Sp<String>) {
        if let Err(unfit) = ScriptFile::of(text.as_bytes()) {
            self.diags.error("script", text.span, format!("the script {}", unfit.why)).help(unfit.help);
        } else if !text.trim().contains('\n') {
            let help = "begin it with `|`, so that YAML keeps its lines";
            self.diags.error("no-command", text.span, "the script has only its `#!` line").help(help);
        }
        let help = "pass it by `args`, `env` or `stdin`, and read it from there";
        let message = "a value cannot be inserted into a script";
        self.report(
            text,
            VALUE
                .find_iter(text)
                .map(|found| TemplateProblem::error("nested-interpreter", found.range(), message).help(help)),
        );
    }

    /// `[ sh, -c, TEXT ]`, and `[ sh ]` with `stdin`.
    fn given_to_sh(&self, words: &[Text], stdin: Option<&Text>) {
        let Some((shell, arguments)) = words.split_first() else { return };
        let is_c = |word: &Text| word.source().starts_with('-') && word.source().ends_with('c');
        let text = match arguments.iter().position(is_c) {
            Some(option) => arguments.get(option + 1),
            None => {
                if arguments.iter().all(|word| word.source().starts_with('-')) {
                    stdin
                } else {
                    None
                }
            }
        };
        let Some(text) = text.map(Text::source).filter(|text| !text.span.is_nowhere()) else { return };
        let script = ShellScript::of_template(text);
        if is_sh(shell.source()) || last_segment(shell.source()) == "bash" {
            self.report(text, script.leftovers());
        }
        let problems = self.bash_syntax(&script, Some(shell.source()));
        self.report(text, problems.into_iter().map(|problem| problem.help("write `bash` instead of `sh`")));
    }
}

/// Why the `#!` line of a text cannot be obeyed. `shell` is the key of that name.
fn shebang(text: &str, shell: Option<&str>) -> Option<TemplateProblem> {
    let shebang = Shebang::of(text)?;
    let start = text.len() - text.trim_start().len();
    let line: Range<usize> = start..start + text[start..].lines().next()?.len();
    let error =
        |message: String, help: String| Some(TemplateProblem::error("script", line.clone(), message).help(help));
    match (shebang.shell(), shell) {
        (None, _) => error(
            format!("`#!{}` is not supported", shebang.0),
            "write `#!/bin/bash`, and set its options with `set` on the next line".to_owned(),
        ),
        (Some((_, flags)), _) if flags.contains(|flag| flag != 'e') => error(
            "options on the `#!` line have no effect here".to_owned(),
            format!("remove them, and write `set -{flags}` on the next line"),
        ),
        (Some((Some(named), _)), Some(shell)) if last_segment(named) != last_segment(shell) => {
            error(format!("the text asks for `{named}`, but `shell` is `{shell}`"), "remove one of them".to_owned())
        }
        _ => None,
    }
}
