//! Validation and message helpers for actions, probes and guards.

use std::fmt::Display;

use refloat_base::diag::Diagnostics;
pub use refloat_base::words::{clip, seconds};
use refloat_template::{EvalError, EvalErrorKind, Plain, RenderedText, Text};
use refloat_text::Sp;
use refloat_transport::CommandAnswer;

/// The output of a host as one short line for a message. It is masked while its lines are still apart.
pub fn quote(output: &str) -> String {
    clip(&refloat_base::secret::masked_lines(output))
}

/// The rendered text. Fails if it contains an unknown value.
pub fn known(rendered: RenderedText) -> Result<String, EvalError> {
    match rendered.unknown.first() {
        None => Ok(rendered.text),
        Some(hole) => Err(EvalError::unknown(hole.range.clone(), &hole.gap)),
    }
}

/// Like [`known`], but also rejects secrets. For text that is visible on a host: command lines, paths and names.
pub fn visible(rendered: RenderedText) -> Result<String, EvalError> {
    if rendered.secret {
        return Err(invalid(
            "a secret on a command line is visible to everybody on the host; pass it by `env` or `stdin`".to_owned(),
        ));
    }
    known(rendered)
}

/// The error for a value that renders, but is invalid for its purpose.
pub fn invalid(reason: impl Display) -> EvalError {
    EvalError::new(0..0, EvalErrorKind::Convert { reason: reason.to_string() })
}

/// Reports paths that start with neither `/` nor a value, and so cannot be absolute, and those that need a shell.
pub fn absolute<'a>(paths: impl IntoIterator<Item = &'a Text<Plain>>, diags: &Diagnostics) {
    for path in paths {
        if is_relative(path) {
            let Sp { value, span } = path.source();
            diags
                .error("relative-path", *span, format!("`{value}` is not an absolute path"))
                .help("write the full path, starting with `/`");
        } else {
            crate::check_written_path(path.source(), diags);
        }
    }
}

/// Whether a path starts with neither `/` nor a value.
pub fn is_relative(path: &Text<Plain>) -> bool {
    let open = path.insertions().first().is_some_and(|value| value.start == 0);
    !open && !path.source().value.starts_with('/') && path.problems().is_empty()
}

/// Reports invalid literal user and group names.
pub fn owners<'a>(names: impl IntoIterator<Item = &'a Text<Plain>>, diags: &Diagnostics) {
    for name in names {
        let Sp { value, span } = name.source();
        if name.is_literal() && !refloat_base::privilege::is_user(value) {
            let message = format!("`{value}` is not the name of a user or group");
            diags.error("wrong-value", *span, message);
        }
    }
}

/// Checks that a rendered path is absolute, and that no value escapes the written folder with `..`.
pub fn whole_path(path: String, written: &str) -> Result<String, EvalError> {
    let leaves = |path: &str| path.split('/').any(|part| part == "..");
    if !path.starts_with('/') || path.contains('\0') {
        return Err(invalid(format!("`{path}` is not an absolute path")));
    }
    if leaves(&path) && !leaves(written) {
        return Err(invalid(format!("a value leads out of its folder: `{path}`")));
    }
    Ok(path)
}

/// Validates the name or path of a shell: one word that does not look like an option.
pub fn shell_name(name: String) -> Result<String, EvalError> {
    if name.is_empty() || name.starts_with('-') || name.contains(|c: char| c.is_whitespace() || c.is_control()) {
        return Err(invalid(format!("invalid shell name `{name}`")));
    }
    Ok(name)
}

/// Explains an exit code. A shell reports a signal as 128 plus its number.
pub fn exit_words(code: i32) -> String {
    match code {
        126 => "126 (found, but cannot be executed)".to_owned(),
        127 => "127 (no such command on the host)".to_owned(),
        129..=159 => format!("{code} (128+{}, probably a signal)", code - 128),
        _ => code.to_string(),
    }
}

/// The message for a failed script about a path, from its stderr if there is any.
pub fn refusal(answer: &CommandAnswer, path: &str) -> String {
    if answer.timed_out {
        return format!("{path}: no answer in time");
    }
    let said = String::from_utf8_lossy(&answer.stderr);
    match said.trim() {
        "" => format!("{path}: exit {}", answer.exit),
        text => quote(text),
    }
}
