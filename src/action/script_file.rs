//! A script that lies beside the runbook: a shell text. Its first line says which shell reads it, as it would on the host.
//! It travels within the request, so nothing is left on the host and nothing there needs to be executable.

use crate::action::words::invalid;
use crate::base::diag::Diagnostics;
use crate::base::words::last_segment;
use crate::template::EvalError;
use crate::text::{self, Sp};

/// The largest script: it travels in one environment string of the host, in quotes.
pub const MAX_SCRIPT_FILE: usize = 100_000;

/// A script, ready to be sent.
#[derive(Debug, PartialEq, Eq)]
pub struct ScriptFile {
    /// The text. In its first line the flags of the interpreter have become commands.
    pub text: String,
    /// The shell; `None`: the one that all steps have.
    pub shell: Option<String>,
}

/// What a script that is sent begins with when it names its file.
const NAMED: &str = "# refloat: ";

/// A command as one would type it: its text or its words, of a script that names its file that name. By this simulated
/// hosts know it.
#[must_use]
pub fn typed<'a>(script: &str, words: impl IntoIterator<Item = &'a str>) -> String {
    let first = script.lines().next().and_then(|line| line.strip_prefix(NAMED));
    let words = words.into_iter().map(|word| shlex::try_quote(word).unwrap_or_default());
    let parts = std::iter::once(first.unwrap_or(script.trim()).into()).chain(words);
    parts.filter(|part| !part.is_empty()).collect::<Vec<_>>().join(" ")
}

#[derive(Debug, PartialEq, Eq)]
pub struct Unfit {
    /// What is wrong, behind the name of the file.
    pub why: String,
    pub help: &'static str,
}

impl ScriptFile {
    /// The same; the error names the file.
    pub fn named(name: &str, content: &[u8]) -> Result<Self, EvalError> {
        Self::of(content).map_err(|unfit| invalid(format!("`{name}` {}", unfit.why)))
    }

    /// The text, with the file's name in its first line: whoever finds it on a host knows what it is.
    #[must_use]
    pub fn signed(&self, name: &str) -> String {
        format!("{NAMED}{name}\n{}", self.text)
    }

    /// Says where a runbook names it that it cannot be one.
    pub fn inspect(name: &Sp<String>, content: &[u8], diags: &Diagnostics) {
        if let Err(unfit) = Self::of(content) {
            let message = format!("`{}` {}", name.value, unfit.why);
            diags.error("script", name.span, message).help(unfit.help);
        }
    }

    /// Reads the first line.
    pub fn of(content: &[u8]) -> Result<Self, Unfit> {
        let text = text::from_bytes(content).map_err(|why| Unfit {
            why: format!("cannot be read: {why}"),
            help: "send a binary with `file: { upload: … }`, then run it there",
        })?;
        if text.len() > MAX_SCRIPT_FILE {
            return Err(Unfit {
                why: format!("is larger than {MAX_SCRIPT_FILE} bytes"),
                help: "send it with `file: { upload: … }`, then run it there",
            });
        }
        if text.trim().is_empty() {
            return Err(Unfit { why: "is empty".to_owned(), help: "write the script" });
        }
        let Some(shebang) = Shebang::of(&text) else { return Ok(Self { text, shell: None }) };
        let Some((shell, flags)) = shebang.shell() else {
            return Err(Unfit {
                why: format!("is for `{}`, which is not a shell", shebang.0),
                help: "send it with `file: { upload: …, mode: \"0755\" }`, then run it there",
            });
        };
        let rest = text.trim_start().split_once('\n').map_or("", |(_, rest)| rest);
        let set = if flags.is_empty() { ":".to_owned() } else { format!("set -{flags}") };
        Ok(Self { text: format!("{set}\n{rest}"), shell: shell.map(str::to_owned) })
    }
}

/// What follows the `#!` at the start of a script.
#[derive(Clone, Copy, Debug)]
pub struct Shebang<'a>(pub &'a str);

impl<'a> Shebang<'a> {
    /// That of a script, if it has one.
    #[must_use]
    pub fn of(script: &'a str) -> Option<Self> {
        script.trim_start().lines().next()?.strip_prefix("#!").map(|line| Self(line.trim()))
    }

    /// Its program, and the words after that.
    #[must_use]
    pub fn program(self) -> (&'a str, Vec<&'a str>) {
        let mut words = self.0.split_whitespace();
        let first = words.next().unwrap_or_default();
        let program = if last_segment(first) == "env" { words.next().unwrap_or_default() } else { first };
        (program, words.collect())
    }

    /// If it names a shell: that shell, unless it is the one that all steps have, and the letters of its flags.
    #[must_use]
    pub fn shell(self) -> Option<(Option<&'a str>, &'a str)> {
        let (program, words) = self.program();
        let flags = match words[..] {
            [] => "",
            [flags] => flags.strip_prefix('-').filter(|flags| flags.bytes().all(|b| b"euxvfaC".contains(&b)))?,
            _ => return None,
        };
        let is_shell = matches!(last_segment(program), "sh" | "bash" | "dash" | "ash" | "ksh" | "mksh" | "zsh");
        is_shell.then(|| ((last_segment(program) != "sh").then_some(program), flags))
    }

    /// The shell that a script asks for, if it is not the one that all steps have.
    #[must_use]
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
    fn what_no_shell_reads_is_refused() {
        let long = "x".repeat(MAX_SCRIPT_FILE + 1);
        for text in [
            "#!/usr/bin/python3\n",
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
