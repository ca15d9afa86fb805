//! Validates the subjects of probes: literals before the run, and templates before the host is asked. An invalid
//! subject is an error even with `optional`.

use crate::words::invalid;
use refloat_base::diag::Diagnostics;
use refloat_http as http;
use refloat_template::{EvalError, InContext, Plain, Text};
use refloat_text::{self as text, Tree};

#[derive(Debug, thiserror::Error)]
pub(super) enum InvalidSubject {
    #[error("`{0}` is not an absolute path")]
    Path(String),
    #[error("`{0}` is not a name")]
    Name(String),
    #[error("`{0}` is not a port: expected a number from 1 to 65535, or ADDRESS:PORT")]
    Port(String),
    #[error("`{0}` is not a URL: expected `http://` or `https://` and a host")]
    Url(String),
}

/// Validates a rendered subject.
pub(super) type Fits = fn(&str) -> Result<(), InvalidSubject>;

fn is_path(text: &str) -> Result<(), InvalidSubject> {
    if text.starts_with('/') { Ok(()) } else { Err(InvalidSubject::Path(text.to_owned())) }
}

/// Rejects a blank name, which would never match.
pub(super) fn is_name(text: &str) -> Result<(), InvalidSubject> {
    if text.trim().is_empty() { Err(InvalidSubject::Name(text.to_owned())) } else { Ok(()) }
}

pub(super) fn is_port(text: &str) -> Result<(), InvalidSubject> {
    let (address, port) = text.rsplit_once(':').map_or((None, text), |(address, port)| (Some(address), port));
    let right = port.parse::<u16>().is_ok_and(|port| port != 0) && port.bytes().all(|b| b.is_ascii_digit());
    if right && address != Some("") { Ok(()) } else { Err(InvalidSubject::Port(text.to_owned())) }
}

pub(super) fn is_url(text: &str) -> Result<(), InvalidSubject> {
    if http::is_url(text) { Ok(()) } else { Err(InvalidSubject::Url(text.to_owned())) }
}

pub(super) fn path(text: String) -> Result<String, EvalError> {
    checked(text, is_path)
}

pub(super) fn name(text: String) -> Result<String, EvalError> {
    checked(text, is_name)
}

pub(crate) fn port(text: String) -> Result<String, EvalError> {
    checked(text, is_port)
}

fn checked(text: String, fits: Fits) -> Result<String, EvalError> {
    fits(&text).map_err(invalid)?;
    Ok(text)
}

/// Decodes a port: a bare number on the host itself, or `address:port`.
pub(crate) fn decode_port(tree: &Tree, diags: &Diagnostics) -> Option<Text<Plain>> {
    let text = text::decode(tree, diags)?;
    literal(&text, is_port, diags);
    Some(text)
}

/// Reports an invalid literal subject.
pub(super) fn literal<C: InContext>(text: &Text<C>, fits: Fits, diags: &Diagnostics) {
    let written = text.is_literal() && !text.source().span.is_nowhere();
    if let (true, Err(why)) = (written, fits(text.source())) {
        diags.error("wrong-value", text.source().span, why.to_string());
    }
}
