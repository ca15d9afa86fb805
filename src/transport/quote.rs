//! Quotes values and builds scripts. This is the only place where values become shell text.

use std::fmt::Write as _;

use secrecy::ExposeSecret as _;

use super::LinkError;
use super::host_reader::HostCommand;

/// The maximum script size. A script travels in one environment string, which Linux limits to 128 KiB.
pub const MAX_SCRIPT: usize = 120_000;
/// The maximum size of stdin.
pub const MAX_STDIN: usize = 4 << 20;

/// Quotes a text as one word.
pub fn word(text: &str) -> String {
    format!("'{}'", text.replace('\'', r"'\''"))
}

/// Quotes the value of an assignment in one line, for a runner.
pub(super) fn value(text: &str) -> String {
    word(text).replace('\n', "'$_nl'")
}

/// Encodes bytes for `printf %b`. The result is one line of printable ASCII, so it does not depend on how a shell handles
/// binary data.
pub(super) fn percent_b(bytes: &[u8]) -> String {
    let mut out = String::with_capacity(bytes.len() + bytes.len() / 8);
    for &byte in bytes {
        match byte {
            b'\\' => out.push_str("\\\\"),
            b'\n' => out.push_str("\\n"),
            b' '..=b'~' if byte != b'\'' => out.push(char::from(byte)),
            _ => {
                let _ = write!(out, "\\0{byte:03o}");
            }
        }
    }
    out
}

/// Makes `echo` in built-in scripts print names and paths verbatim; some shells' `echo` interprets backslashes.
const ECHO: &str = "echo() { printf '%s\\n' \"$*\"; }\n";

/// The runner sets that variable.
const LOGIN_UMASK: &str = r#"umask "$refloat_umask"; umask go-w; "#;

impl HostCommand {
    /// The reason why the command cannot be sent to any host, such as its size.
    pub fn unsendable(&self) -> Option<String> {
        match self.text("").and_then(|_| stdin(&self.stdin)) {
            Err(LinkError::NotStarted { reason }) => Some(reason),
            _ => None,
        }
    }

    /// Renders the command as one script for `/bin/sh -e`, with `before` in front of its own script.
    pub(super) fn text(&self, before: &str) -> Result<String, LinkError> {
        let echo = if self.call.is_empty() || self.script.is_empty() { "" } else { ECHO };
        let script = [echo, before, self.rewritten.as_ref().unwrap_or(&self.script)].concat();
        let mut text = String::from(if self.has_login_umask { LOGIN_UMASK } else { "" });
        for (name, value) in &self.env {
            if !is_name(name) {
                return Err(refused(format!("{name:?} is not the name of a variable")));
            }
            let _ = writeln!(text, "export {name}={}", word(value.expose_secret()));
        }
        if let Some(cwd) = &self.cwd {
            let _ = writeln!(text, "cd -- {} || exit 126", word(cwd));
        }
        let words = self.argv.as_deref().unwrap_or_default().iter().map(|arg| word(arg)).collect::<Vec<_>>().join(" ");
        match (&*script, &self.shell) {
            ("", _) if words.is_empty() => {}
            ("", _) => {
                let _ = write!(text, "exec {words}");
            }
            (script, None) => {
                if !words.is_empty() {
                    let _ = writeln!(text, "set -- {words}");
                }
                text.push_str(script);
            }
            (script, Some(shell)) => {
                let _ = write!(
                    text,
                    "REFLOAT_S={}; export REFLOAT_S; exec {} -ec 'eval \"unset REFLOAT_S\n$REFLOAT_S\"' refloat {words}",
                    word(script),
                    word(shell)
                );
            }
        }
        if text.contains('\0') {
            return Err(refused("a script, argument, variable or folder holds a NUL byte".to_owned()));
        }
        if text.len() > MAX_SCRIPT {
            return Err(refused(format!("a script of {} bytes; the limit is {MAX_SCRIPT}", text.len())));
        }
        Ok(text)
    }
}

/// Encodes stdin for the wire.
pub(super) fn stdin(bytes: &[u8]) -> Result<String, LinkError> {
    if bytes.len() > MAX_STDIN {
        return Err(refused(format!("{} bytes of standard input; the limit is {MAX_STDIN}", bytes.len())));
    }
    Ok(percent_b(bytes))
}

fn refused(reason: String) -> LinkError {
    LinkError::NotStarted { reason }
}

fn is_name(name: &str) -> bool {
    !name.is_empty()
        && !name.starts_with(|c: char| c.is_ascii_digit())
        && name.bytes().all(|b| b.is_ascii_alphanumeric() || b == b'_')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn printf_gets_back_what_was_put_in() {
        assert_eq!(percent_b(b"a b\\c\n\0\x810"), "a b\\\\c\\n\\0000\\02010");
    }

    #[test]
    fn a_value_is_one_word() {
        assert_eq!(word("it's; $(rm)"), r"'it'\''s; $(rm)'");
    }

    #[test]
    fn what_cannot_be_sent_is_refused_before_it_is_sent() {
        assert_eq!(HostCommand::script("true").text("").expect("plain"), "true");
        for bad in [
            HostCommand { env: vec![("A B".to_owned(), "x".into())], ..HostCommand::script("true") },
            HostCommand { cwd: Some("a\0b".to_owned()), ..HostCommand::script("true") },
            HostCommand::script("x".repeat(MAX_SCRIPT + 1)),
        ] {
            assert!(matches!(bad.text(""), Err(LinkError::NotStarted { .. })));
        }
    }
}
