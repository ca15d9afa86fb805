//! Helpers that follow a path into maps, lists and hosts: `get pluck find where`.

use super::{Cx, Fault, list_arg, optional, text_arg};
use crate::error::{EvalError, EvalErrorKind as Kind};
use crate::scope::{ReadError, instead_of};
use crate::value::Value;

/// The result of following a path in one item.
enum Field {
    There(Value),
    /// The item is null, or something on the way is.
    BehindNull,
    Missing(EvalError),
}

impl Field {
    fn of(found: Result<Value, EvalError>) -> Result<Self, Fault> {
        match found {
            Ok(value) => Ok(Self::There(value)),
            Err(error) => match &*error.kind {
                Kind::NoFields { kind: "null", .. } => Ok(Self::BehindNull),
                Kind::Key(_) | Kind::Read(ReadError::Missing { .. }) | Kind::NoElement { .. } => {
                    Ok(Self::Missing(error))
                }
                _ => Err(error.into()),
            },
        }
    }

    /// The name that is missing, and the names that are there instead.
    fn missing(&self) -> Option<(&str, &[String])> {
        let Self::Missing(error) = self else { return None };
        let (Kind::Key(missing) | Kind::Read(missing)) = &*error.kind else { return None };
        let ReadError::Missing { path, known } = missing else { return None };
        Some((path.rsplit('.').next().unwrap_or(path), known))
    }

    fn or_null(self) -> Value {
        if let Self::There(value) = self { value } else { Value::Null }
    }
}

/// Follows a path in a map, a list or a host. Null and missing keys yield null, so this reads optional values. A key that
/// exists in another spelling does not count as missing.
pub(super) fn get(cx: &Cx<'_>, args: &[Value]) -> Result<Value, Fault> {
    if !matches!(args[0], Value::Null | Value::Map(_) | Value::List(_) | Value::Host(_)) {
        return Err(Fault::Argument(0, "a map"));
    }
    let (path, is_optional) = optional(text_arg(args, 1)?);
    let found = (cx.walk)(&args[0], path);
    if is_optional { Field::of(found).map(Field::or_null) } else { or_null(found, path) }
}

/// The value found at a path, or null if it is missing and not misspelled.
pub(crate) fn or_null(found: Result<Value, EvalError>, path: &str) -> Result<Value, Fault> {
    let field = Field::of(found)?;
    if let Some((name, known)) = field.missing()
        && let Some(meant) = known.iter().find(|key| is_misspelling(name, key))
    {
        let reason = format!("there is no `{name}`; did you mean `{meant}`? If not, write `get(…, \"{path}?\")`");
        return Err(Fault::Bad(reason));
    }
    Ok(field.or_null())
}

/// Whether two names differ only in case and separators, in two swapped letters, or in one letter of a longer name. Another
/// first letter, digit or plural makes another name: `grpc_port`, `ipv6`, `services`.
fn is_misspelling(name: &str, key: &str) -> bool {
    let letters = |name: &str| name.to_lowercase().chars().filter(|c| !matches!(c, '_' | '-')).collect::<Vec<_>>();
    let name = letters(name);
    let key = letters(key);
    let same = name.iter().zip(&key).take_while(|(a, b)| a == b).count();
    let one = &name[same..];
    let other = &key[same..];
    if [one, other].iter().any(|rest| rest.first().is_some_and(|letter| !letter.is_alphabetic())) {
        return false;
    }
    match (one, other) {
        ([], []) => true,
        ([a, b, rest @ ..], [c, d, other @ ..]) if (a, b, rest) == (d, c, other) => name.len() > 3,
        ([], ['s']) | (['s'], []) => false,
        _ if same == 0 || name.len().max(key.len()) < 5 => false,
        _ => one.get(1..) == Some(other) || other.get(1..) == Some(one) || one.get(1..) == other.get(1..),
    }
}

/// The field of each item, null where an item lacks it. That none of them has it is a mistake.
fn column(cx: &Cx<'_>, args: &[Value]) -> Result<Vec<Value>, Fault> {
    let (path, is_optional) = optional(text_arg(args, 1)?);
    let fields =
        list_arg(args, 0)?.iter().map(|item| Field::of((cx.walk)(item, path))).collect::<Result<Vec<_>, _>>()?;
    let is_lacked = fields.iter().any(|field| matches!(field, Field::Missing(_)));
    if is_optional || !is_lacked || fields.iter().any(|field| matches!(field, Field::There(_))) {
        return Ok(fields.into_iter().map(Field::or_null).collect());
    }
    let name = fields.iter().find_map(Field::missing).map_or(path, |(name, _)| name);
    let beside = fields.iter().filter_map(Field::missing).filter(|(other, _)| *other == name);
    let known: indexmap::IndexSet<&String> = beside.flat_map(|(_, known)| known).collect();
    let instead = instead_of(name, &known.into_iter().cloned().collect::<Vec<_>>());
    Err(Fault::Bad(format!("no item has `{path}`{instead} (if all may lack it, write \"{path}?\")")))
}

/// Every item must have the field, unless it is optional.
pub(super) fn pluck(cx: &Cx<'_>, args: &[Value]) -> Result<Value, Fault> {
    let (path, false) = optional(text_arg(args, 1)?) else { return column(cx, args).map(Value::from) };
    list_arg(args, 0)?.iter().map(|item| (cx.walk)(item, path).map_err(Fault::from)).collect()
}

/// For each item whether its field equals the value: a boolean, or unknown.
fn marks(cx: &Cx<'_>, args: &[Value]) -> Result<Vec<Value>, Fault> {
    let mark = |field: Value| {
        let (field, wanted) = cx.compared((0, &field), (2, &args[2]));
        Ok(super::compare::answer(field.equals(&wanted)?, &[field, wanted]))
    };
    column(cx, args)?.into_iter().map(mark).collect()
}

/// The first item that matches, else null. An unknown one before it makes the answer unknown.
pub(super) fn find(cx: &Cx<'_>, args: &[Value]) -> Result<Value, Fault> {
    let mut marked = marks(cx, args)?.into_iter().zip(list_arg(args, 0)?);
    Ok(match marked.find(|(mark, _)| mark.as_bool() != Some(false)) {
        None => Value::Null,
        Some((Value::Bool(_), item)) => item.clone(),
        Some((unknown, _)) => unknown,
    })
}

pub(super) fn filter(cx: &Cx<'_>, args: &[Value]) -> Result<Value, Fault> {
    let marks = marks(cx, args)?;
    if let Some(unknown) = marks.iter().find(|mark| mark.as_bool().is_none()) {
        return Ok(unknown.clone());
    }
    let kept = list_arg(args, 0)?.iter().zip(&marks).filter(|(_, mark)| mark.as_bool() == Some(true));
    Ok(kept.map(|(item, _)| item.clone()).collect())
}
