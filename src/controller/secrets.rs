//! Reads secrets from the environment, a file or a command on this machine.

use super::env::{home, var};
use super::program;
use refloat_base::secret::SecretError;
use refloat_runbook::SecretFrom;
use refloat_text as text;

pub fn read(from: &SecretFrom) -> Result<Option<String>, SecretError> {
    let bytes = match from {
        SecretFrom::Env(name) => return Ok(var(name)),
        SecretFrom::File(path) => file(path)?,
        SecretFrom::Command(words) => program::output(words)?,
    };
    let text = text::from_bytes(&bytes).map_err(std::io::Error::other)?;
    let text = text.strip_suffix('\n').unwrap_or(&text);
    if text.is_empty() { Err(SecretError::Empty) } else { Ok(Some(text.to_owned())) }
}

fn file(path: &str) -> Result<Vec<u8>, SecretError> {
    let file = match path.strip_prefix("~/") {
        Some(rest) => home().ok_or(SecretError::NoHome)?.join(rest),
        None => path.into(),
    };
    std::fs::read(&file).map_err(|error| SecretError::File { path: file, error })
}
