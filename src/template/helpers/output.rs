//! Output helpers: `words json sql url url_path raw`. `words` and `raw` depend on their position: the context pass handles them
//! before evaluation, and rejects them anywhere else.

use super::{Cx, Fault, list_arg, text_arg};
use crate::value::Value;
use refloat_base::percent;

pub(super) fn words(_: &Cx<'_>, args: &[Value]) -> Result<Value, Fault> {
    list_arg(args, 0).map(|_| args[0].clone())
}

#[expect(clippy::unnecessary_wraps, reason = "every helper has the same type")]
pub(super) fn raw(_: &Cx<'_>, args: &[Value]) -> Result<Value, Fault> {
    Ok(args[0].clone())
}

#[expect(clippy::unnecessary_wraps, reason = "every helper has the same type")]
pub(super) fn json(_: &Cx<'_>, args: &[Value]) -> Result<Value, Fault> {
    Ok(crate::document::json_line(&args[0]).into())
}

/// A literal of standard SQL. A text with a backslash is written so that the setting of
/// `standard_conforming_strings` does not matter.
pub(super) fn sql(_: &Cx<'_>, args: &[Value]) -> Result<Value, Fault> {
    Ok(match &args[0] {
        Value::Null => "null".into(),
        Value::Bool(b) => b.to_string().into(),
        n @ (Value::Int(_) | Value::Float(_)) => n.to_text().unwrap_or_default().into(),
        Value::Spelled(number) => crate::document::decimal(number).into(),
        Value::Str(s) | Value::Host(s) if s.contains('\0') => {
            return Err(Fault::Bad(format!(
                "SQL strings cannot have a NUL character; this one has it at byte {}",
                s.find('\0').unwrap_or(0)
            )));
        }
        Value::Str(s) | Value::Host(s) => {
            let quoted = s.replace('\'', "''");
            if s.contains('\\') {
                // The blank keeps `E` apart from a word before it.
                format!(" E'{}'", quoted.replace('\\', "\\\\")).into()
            } else {
                format!("'{quoted}'").into()
            }
        }
        _ => return Err(Fault::Argument(0, "a string, a number, a boolean or null")),
    })
}

pub(super) fn url(_: &Cx<'_>, args: &[Value]) -> Result<Value, Fault> {
    match &args[0] {
        Value::Int(_) | Value::Float(_) | Value::Spelled(_) | Value::Host(_) => {
            Ok(percent::encode(&args[0].to_text().unwrap_or_default()).into())
        }
        _ => Ok(percent::encode(text_arg(args, 0)?).into()),
    }
}

/// Several segments of a URL's path: each is encoded, and the `/` between them stay.
pub(super) fn url_path(_: &Cx<'_>, args: &[Value]) -> Result<Value, Fault> {
    let segments = text_arg(args, 0)?.split('/');
    if segments.clone().any(|segment| matches!(segment, "." | "..")) {
        return Err(Fault::Bad("`.` and `..` in a path lead to another folder".to_owned()));
    }
    Ok(segments.map(percent::encode).collect::<Vec<_>>().join("/").into())
}
