//! Comparison helpers: `eq ne gt gte lt lte version`.

use std::cmp::Ordering;
use std::sync::Arc;

use super::{Cx, Fault, text_arg};
use crate::value::Value;
use crate::version::Version;

/// The answer, or why there is none.
pub(super) fn answer(known: Option<bool>, args: &[Value]) -> Value {
    let unknown = || args.iter().find_map(Value::gap).map_or(Value::Null, |gap| Value::Unknown(gap.clone()));
    known.map_or_else(unknown, Value::Bool)
}

pub(super) fn eq(cx: &Cx<'_>, args: &[Value]) -> Result<Value, Fault> {
    let [a, b] = cx.pair(args);
    Ok(answer(a.equals(&b)?, args))
}

pub(super) fn ne(cx: &Cx<'_>, args: &[Value]) -> Result<Value, Fault> {
    let [a, b] = cx.pair(args);
    Ok(answer(a.equals(&b)?.map(|equal| !equal), args))
}

pub(super) fn ordered(cx: &Cx<'_>, args: &[Value], holds: fn(Ordering) -> bool) -> Result<Value, Fault> {
    let args = &cx.pair(args);
    Ok(answer(args[0].compare(&args[1])?.map(holds), args))
}

pub(super) fn version(_: &Cx<'_>, args: &[Value]) -> Result<Value, Fault> {
    // YAML and JSON take a version with one dot for a number
    let text = if args[0].is_number() { args[0].to_text().unwrap_or_default() } else { text_arg(args, 0)?.to_owned() };
    Version::parse(&text)
        .map(|v| Value::Version(Arc::new(v)))
        .ok_or_else(|| Fault::Bad(format!("expected a version such as 1.17.2, found `{text}`")))
}
