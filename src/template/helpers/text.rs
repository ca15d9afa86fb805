//! String helpers:
//! `concat lower upper trim replace pad snake split starts_with ends_with contains matches sha256 base64 basename dirname ip`.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;

use super::{Cx, Fault, has, list_arg, text_arg};
use crate::ast::Origin;
use crate::limits::MAX_WIDTH;
use crate::unknown_reason::UnknownReason;
use crate::value::{Value, without_newline};
use refloat_base::digest::Digest;

pub(super) fn concat(_: &Cx<'_>, args: &[Value]) -> Result<Value, Fault> {
    let part = |(i, v): (usize, &Value)| v.to_text().ok_or(Fault::Argument(i, "a string or a number"));
    args.iter().enumerate().map(part).collect::<Result<String, _>>().map(Value::from)
}

pub(super) fn lower(_: &Cx<'_>, args: &[Value]) -> Result<Value, Fault> {
    Ok(text_arg(args, 0)?.to_lowercase().into())
}

pub(super) fn upper(_: &Cx<'_>, args: &[Value]) -> Result<Value, Fault> {
    Ok(text_arg(args, 0)?.to_uppercase().into())
}

pub(super) fn trim(_: &Cx<'_>, args: &[Value]) -> Result<Value, Fault> {
    Ok(text_arg(args, 0)?.trim().into())
}

pub(super) fn replace(_: &Cx<'_>, args: &[Value]) -> Result<Value, Fault> {
    let all = text_arg(args, 0)?;
    let from = text_arg(args, 1)?;
    let to = text_arg(args, 2)?;
    if from.is_empty() {
        return Err(Fault::Bad("the string to replace is empty".to_owned()));
    }
    Ok(all.replace(from, to).into())
}

/// Pads with trailing spaces, for columns. A longer value stays whole and gets one space.
pub(super) fn pad(_: &Cx<'_>, args: &[Value]) -> Result<Value, Fault> {
    let text = args[0].to_text().ok_or(Fault::Argument(0, "a string or a number"))?;
    let width = args[1].as_int().ok_or(Fault::Argument(1, "a whole number"))?;
    let width = usize::try_from(width.max(0)).unwrap_or(usize::MAX);
    if width > MAX_WIDTH {
        return Err(Fault::Bad(format!("the width is more than {MAX_WIDTH}")));
    }
    let blanks = width.saturating_sub(text.chars().count()).max(1);
    Ok((text + &" ".repeat(blanks)).into())
}

/// `Web-01.example` becomes `web_01_example`: a name that SQL, shells and variables take.
pub(super) fn snake(_: &Cx<'_>, args: &[Value]) -> Result<Value, Fault> {
    let words = text_arg(args, 0)?.split(|c: char| !c.is_alphanumeric()).filter(|w| !w.is_empty());
    Ok(words.map(str::to_lowercase).collect::<Vec<_>>().join("_").into())
}

pub(super) fn split(_: &Cx<'_>, args: &[Value]) -> Result<Value, Fault> {
    let all = text_arg(args, 0)?;
    let separator = text_arg(args, 1)?;
    if separator.is_empty() {
        return Err(Fault::Bad("the separator is empty".to_owned()));
    }
    Ok(if all.is_empty() { Value::from(Vec::new()) } else { all.split(separator).map(Value::from).collect() })
}

/// The second argument of a search. An empty one is found in every text.
fn needle(args: &[Value]) -> Result<&str, Fault> {
    match text_arg(args, 1)? {
        "" => Err(Fault::Bad("the string to look for is empty; if it may be, write `empty(…) or …`".to_owned())),
        needle => Ok(needle),
    }
}

pub(super) fn starts_with(_: &Cx<'_>, args: &[Value]) -> Result<Value, Fault> {
    Ok(text_arg(args, 0)?.starts_with(needle(args)?).into())
}

/// Except in a literal, the ending may also stand before the final newline.
pub(super) fn ends_with(cx: &Cx<'_>, args: &[Value]) -> Result<Value, Fault> {
    let all = text_arg(args, 0)?;
    let ending = needle(args)?;
    Ok((all.ends_with(ending) || (cx.origin)(0) != Origin::Literal && without_newline(all).ends_with(ending)).into())
}

pub(super) fn base64(_: &Cx<'_>, args: &[Value]) -> Result<Value, Fault> {
    Ok(STANDARD.encode(text_arg(args, 0)?).into())
}

/// Tests for a substring or a list element. A match in the remainder of a truncated string still counts.
pub(super) fn contains(cx: &Cx<'_>, args: &[Value]) -> Result<Value, Fault> {
    if let (Value::Unknown(UnknownReason::Cut { left, .. }), Value::Str(_)) = (&args[0], &args[1])
        && left.contains(needle(args)?)
    {
        return Ok(true.into());
    }
    if let Some(gap) = args.iter().find_map(Value::gap) {
        return Ok(Value::Unknown(gap.clone()));
    }
    match &args[0] {
        Value::Str(all) => Ok(all.contains(needle(args)?).into()),
        Value::List(_) => {
            let args = &cx.pair(args);
            Ok(has(list_arg(args, 0)?, &args[1])?.into())
        }
        _ => Err(Fault::Argument(0, "a string or a list")),
    }
}

/// Except in a literal, `$` also matches before the final newline.
pub(super) fn matches(cx: &Cx<'_>, args: &[Value]) -> Result<Value, Fault> {
    let all = text_arg(args, 0)?;
    let source = needle(args)?;
    let line = ((cx.origin)(0) != Origin::Literal).then(|| args[0].as_line());
    let is_match = |regex: &regex::Regex| {
        regex.is_match(all) || line.as_ref().and_then(Value::as_str).is_some_and(|line| regex.is_match(line))
    };
    if let Some(regex) = cx.regex {
        return Ok(is_match(regex).into());
    }
    // A pattern that was computed; the crate limits the size of what it compiles.
    let regex = pattern(source).map_err(|why| Fault::Bad(why.to_string()))?;
    Ok(is_match(&regex).into())
}

#[derive(Debug, thiserror::Error)]
pub enum BadPattern {
    #[error("the pattern is empty")]
    Empty,
    #[error("{}", plain_regex_error(.0))]
    Invalid(#[from] regex::Error),
}

/// Compiles a pattern of a runbook. An empty one would match everything. In a string with double quotes, `\b` has become a
/// backspace, and means the edge of a word.
pub fn pattern(source: &str) -> Result<regex::Regex, BadPattern> {
    if source.is_empty() {
        return Err(BadPattern::Empty);
    }
    Ok(regex::Regex::new(&source.replace('\u{8}', r"\b"))?)
}

/// The last line of the crate's report, which says what is wrong.
pub fn plain_regex_error(error: &regex::Error) -> String {
    let report = error.to_string();
    let last = report.lines().last().unwrap_or_default();
    format!("not a regular expression: {}", last.trim_start_matches("error: "))
}

pub(super) fn sha256(_: &Cx<'_>, args: &[Value]) -> Result<Value, Fault> {
    Ok(Digest::of(text_arg(args, 0)?).to_string().into())
}

/// As the program of the name: `/a/b/` gives `b`.
pub(super) fn basename(_: &Cx<'_>, args: &[Value]) -> Result<Value, Fault> {
    let path = text_arg(args, 0)?;
    let trimmed = path.trim_end_matches('/');
    if trimmed.is_empty() {
        return Ok(if path.is_empty() { "" } else { "/" }.into());
    }
    Ok(trimmed.rsplit('/').next().unwrap_or(trimmed).into())
}

/// An IP address in its shortest form, without brackets; null for any other text.
pub(super) fn ip(_: &Cx<'_>, args: &[Value]) -> Result<Value, Fault> {
    let address = text_arg(args, 0)?.trim().trim_matches(['[', ']']).parse::<std::net::IpAddr>();
    Ok(address.map_or(Value::Null, |address| Value::str(address.to_string())))
}

/// As the program of the name: `/a/b/` gives `/a`, `b` gives `.`.
pub(super) fn dirname(_: &Cx<'_>, args: &[Value]) -> Result<Value, Fault> {
    let path = text_arg(args, 0)?;
    let trimmed = path.trim_end_matches('/');
    let folder = match trimmed.rsplit_once('/') {
        None if trimmed.is_empty() && !path.is_empty() => "/",
        None => ".",
        Some((folder, _)) => folder.trim_end_matches('/'),
    };
    Ok(if folder.is_empty() { "/" } else { folder }.into())
}
