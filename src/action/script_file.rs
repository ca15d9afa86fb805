//! Scripts, beside the runbook or inline. The first line selects the interpreter, as it would on the host. A script is
//! sent within the request, so nothing stays on the host and nothing there needs to be executable.

use std::sync::Arc;

use crate::words::invalid;
use refloat_base::diag::Diagnostics;
use refloat_base::words::last_segment;
use refloat_template::EvalError;
use refloat_text::{self as text, Sp};
use refloat_transport::HostCommand;

/// The size limit of a script, which must fit, quoted, in one environment string on the host.
pub const MAX_SCRIPT_FILE: usize = 100_000;

/// A script, ready to be sent.
#[derive(Debug, PartialEq, Eq)]
pub struct ScriptFile {
    /// For a shell script, the `#!` line is replaced by a command that sets its flags.
    pub text: String,
    /// `None` for the default shell.
    pub shell: Option<String>,
    /// The interpreter and its options, if it is not a shell.
    pub interpreter: Option<Vec<String>>,
}

#[derive(Clone, Debug)]
pub enum ScriptSource {
    /// Beside the runbook, by this name.
    File(Sp<String>),
    /// In the runbook. It is not a template: values reach it as arguments, variables or stdin.
    Inline(Sp<String>),
}

impl ScriptSource {
    pub fn name(&self) -> Option<&Sp<String>> {
        if let Self::File(name) = self { Some(name) } else { None }
    }

    /// Loads the script; `files` reads files beside the runbook.
    pub fn load(&self, files: impl FnOnce(&str) -> Option<Arc<[u8]>>) -> Result<ScriptFile, EvalError> {
        let script = match self {
            Self::Inline(text) => ScriptFile::of(text.as_bytes()),
            Self::File(name) => {
                ScriptFile::of(&files(name).ok_or_else(|| invalid(format!("there is no file `{}`", name.value)))?)
            }
        };
        script.map_err(|unfit| invalid(format!("{} {}", self.words(), unfit.why)))
    }

    /// Its name in messages.
    pub fn words(&self) -> String {
        self.name().map_or_else(|| "the script".to_owned(), |name| format!("`{}`", name.value))
    }

    /// Its file name, or the program of its `#!` line.
    pub fn label(&self) -> &str {
        match self {
            Self::File(name) => name,
            Self::Inline(text) => Shebang::of(text).map_or("", |shebang| shebang.program().0),
        }
    }
}

/// The start of the shell wrapper for a script in another language.
const HELD: &str = "refloat_script=";

/// The rest of that wrapper, after `refloat_name`. Not every interpreter reads a pipe, so the script gets a private
/// file while it runs. The file is never executed, so it may be on a `noexec` file system.
const LAUNCH: &str = r#"
for refloat_dir in "${TMPDIR:-/tmp}" /dev/shm /var/tmp "${HOME:-/}" ''; do
  [ -n "$refloat_dir" ] || { echo "no room for the script in /tmp, /dev/shm, /var/tmp or the home" >&2; exit 126; }
  refloat_dir=$(mktemp -d "$refloat_dir/refloat-script.XXXXXX" 2>/dev/null) || continue
  trap 'rm -rf -- "$refloat_dir"' EXIT
  trap 'exit 143' TERM HUP INT
  if printf %s "$refloat_script" 2>/dev/null >"$refloat_dir/$refloat_name"; then break; fi
  rm -rf -- "$refloat_dir"
done
"#;

/// The prefix of a first line that names the script's file.
pub(super) const NAMED: &str = "# refloat: ";

/// The text of the script in another language that a wrapper holds.
pub(super) fn held(wrapper: &str) -> String {
    wrapper.split_once(HELD).and_then(|(_, rest)| shlex::Shlex::new(rest).next()).unwrap_or_default()
}

/// A command as a user would type it: its text or script name, then its arguments. Simulated hosts match commands by this.
pub fn typed<'a>(script: &str, words: impl IntoIterator<Item = &'a str>) -> String {
    let first = script.lines().next().and_then(|line| line.strip_prefix(NAMED));
    let words = words.into_iter().map(|word| shlex::try_quote(word).unwrap_or_default());
    let held = script.strip_prefix(HELD).and_then(|rest| shlex::Shlex::new(rest).next());
    let parts = std::iter::once(first.unwrap_or(held.as_deref().unwrap_or(script).trim()).into()).chain(words);
    parts.filter(|part| !part.is_empty()).collect::<Vec<_>>().join(" ")
}

#[derive(Debug, PartialEq, Eq)]
pub struct UnfitScript {
    /// The problem, as a phrase that follows the file name.
    pub why: String,
    pub help: &'static str,
}

impl ScriptFile {
    /// Makes `command` run this script. With `signed`, the first line has the file name, for simulated hosts.
    pub fn put_into(self, command: &mut HostCommand, source: &ScriptSource, signed: bool) -> Result<(), EvalError> {
        let name = if signed || self.interpreter.is_some() { source.name() } else { None };
        let first = name.map(|name| format!("{NAMED}{}\n", name.value)).unwrap_or_default();
        let Some(words) = self.interpreter else {
            command.script = first + &self.text;
            command.shell = self.shell.or(command.shell.take());
            return Ok(());
        };
        // some interpreters depend on the file extension
        let file = source.name().map_or("script", |name| last_segment(name));
        let [text, file] = [self.text.trim_start(), file].map(shlex::try_quote);
        let text = text.map_err(invalid)?;
        let file = file.map_err(invalid)?;
        let program = shlex::try_join(words.iter().map(String::as_str)).map_err(invalid)?;
        command.script = format!(
            "{first}{HELD}{text}\nrefloat_name={file}{LAUNCH}{program} \"$refloat_dir/$refloat_name\" \"$@\"\n"
        );
        command.shell = None;
        Ok(())
    }

    /// The program that a host needs for it, besides `sh`.
    pub fn program(&self) -> Option<&str> {
        let interpreter = self.interpreter.as_ref().and(Shebang::of(&self.text));
        interpreter.map(|shebang| shebang.program().0).or(self.shell.as_deref())
    }

    /// Reports an unusable script at the place where the runbook names it.
    pub fn inspect(name: &Sp<String>, content: &[u8], diags: &Diagnostics) {
        if let Err(unfit) = Self::of(content) {
            let message = format!("`{}` {}", name.value, unfit.why);
            diags.error("script", name.span, message).help(unfit.help);
        }
    }

    /// Validates a script, and parses its `#!` line.
    pub fn of(content: &[u8]) -> Result<Self, UnfitScript> {
        let text = text::from_bytes(content).map_err(|why| UnfitScript {
            why: format!("cannot be read: {why}"),
            help: "send a binary with `file: { upload: … }`, then run it there",
        })?;
        if text.len() > MAX_SCRIPT_FILE {
            return Err(UnfitScript {
                why: format!("is larger than {MAX_SCRIPT_FILE} bytes"),
                help: "send it with `file: { upload: … }`, then run it there",
            });
        }
        if text.trim().is_empty() {
            return Err(UnfitScript { why: "is empty".to_owned(), help: "write the script" });
        }
        let Some(shebang) = Shebang::of(&text) else { return Ok(Self { text, shell: None, interpreter: None }) };
        if let Some(words) = shebang.interpreter() {
            let interpreter = Some(words.into_iter().map(str::to_owned).collect());
            return Ok(Self { text, shell: None, interpreter });
        }
        let Some((shell, flags)) = shebang.shell() else {
            return Err(UnfitScript {
                why: format!("begins with `#!{}`, which is not supported", shebang.0),
                help: "name a program there; set the options of a shell with `set` on the next line",
            });
        };
        let rest = text.trim_start().split_once('\n').map_or("", |(_, rest)| rest);
        let set = if flags.is_empty() { ":".to_owned() } else { format!("set -{flags}") };
        Ok(Self { text: format!("{set}\n{rest}"), shell: shell.map(str::to_owned), interpreter: None })
    }
}

fn is_shell(program: &str) -> bool {
    matches!(last_segment(program), "sh" | "bash" | "dash" | "ash" | "ksh" | "mksh" | "zsh")
}

/// Whether a text is the wrapper of a script in another language, to which shell behaviour such as `-e` does not apply.
pub(super) fn is_launch(text: &str) -> bool {
    text.contains(LAUNCH)
}

/// The text after `#!` at the start of a script.
#[derive(Clone, Copy, Debug)]
pub struct Shebang<'a>(pub &'a str);

impl<'a> Shebang<'a> {
    pub fn of(script: &'a str) -> Option<Self> {
        script.trim_start().lines().next()?.strip_prefix("#!").map(|line| Self(line.trim()))
    }

    /// The program and its arguments, skipping `env`.
    pub fn program(self) -> (&'a str, Vec<&'a str>) {
        let mut words = self.0.split_whitespace();
        let first = words.next().unwrap_or_default();
        let program = if last_segment(first) == "env" {
            words.find(|word| !word.starts_with('-') && !word.contains('=')).unwrap_or_default()
        } else {
            first
        };
        (program, words.collect())
    }

    /// The interpreter's command line, unless it is a POSIX shell.
    pub fn interpreter(self) -> Option<Vec<&'a str>> {
        let program = self.program().0;
        let mut words: Vec<&str> = self.0.split_whitespace().collect();
        if words.len() > 1 && last_segment(words[0]) == "env" {
            words[0] = "env";
            // the words are split already
            if words[1] == "-S" {
                words.remove(1);
            }
        }
        (!program.is_empty() && !is_shell(program)).then_some(words)
    }

    /// For a shell: its name (`None` for `sh`) and the letters of its flags.
    pub fn shell(self) -> Option<(Option<&'a str>, &'a str)> {
        let (program, words) = self.program();
        let flags = match words[..] {
            [] => "",
            [flags] => flags.strip_prefix('-').filter(|flags| flags.bytes().all(|b| b"euxvfaC".contains(&b)))?,
            _ => return None,
        };
        // options and variables of `env` would be lost
        let is_plain = self.0.split_whitespace().take(2).any(|word| word == program);
        (is_shell(program) && is_plain).then(|| ((last_segment(program) != "sh").then_some(program), flags))
    }

    /// The shell of a script's `#!` line, unless it is `sh`.
    pub fn shell_of(script: &'a str) -> Option<&'a str> {
        Self::of(script)?.shell()?.0
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn of(text: &str) -> (Option<String>, String) {
        let script = ScriptFile::of(text.as_bytes()).unwrap_or_else(|unfit| panic!("{text}: {unfit:?}"));
        (script.shell, script.text.lines().next().unwrap_or_default().to_owned())
    }

    #[test]
    fn the_first_line_says_the_shell_and_its_flags() {
        let shell = |name: &str| Some(name.to_owned());
        assert_eq!(of("echo\n"), (None, "echo".to_owned()));
        assert_eq!(of("#!/bin/sh\necho\n"), (None, ":".to_owned()));
        assert_eq!(of("#! /bin/bash -eu\necho\n"), (shell("/bin/bash"), "set -eu".to_owned()));
        assert_eq!(of("#!/usr/bin/env bash\necho\n"), (shell("bash"), ":".to_owned()));
    }

    #[test]
    fn another_language_has_its_interpreter() {
        for (line, words, program) in [
            ("#!/usr/bin/perl -w", "/usr/bin/perl -w", "/usr/bin/perl"),
            ("#!/usr/bin/env python3", "env python3", "python3"),
            ("#!/usr/bin/env -S TZ=UTC python3 -u", "env TZ=UTC python3 -u", "python3"),
        ] {
            let script = ScriptFile::of(format!("{line}\r\n1\r\n").as_bytes()).expect("a script");
            assert_eq!(script.program(), Some(program));
            assert_eq!(script.interpreter.expect("words").join(" "), words);
        }
    }

    #[test]
    fn what_no_program_reads_is_refused() {
        let long = "x".repeat(MAX_SCRIPT_FILE + 1);
        for text in [
            "#!/usr/bin/env\n",
            "#!/usr/bin/env -S bash -e\n",
            "#!/bin/bash -c x\n",
            "#!/bin/sh -i\n",
            "#!\n",
            "",
            " \n",
            &long,
        ] {
            assert!(ScriptFile::of(text.as_bytes()).is_err(), "{text:?}");
        }
        assert!(ScriptFile::of(b"\xff").is_err());
    }
}
