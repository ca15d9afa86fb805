//! List helpers: `len first last range keys values sort unique in join minus union subset same_set min max sum`, and slices.

use std::cmp::Ordering;
use std::collections::HashSet;

use super::{Cx, Fault, has, list_arg, order, text_arg};
use crate::limits::MAX_RANGE;
use crate::order::{looks_like_number, natural};
use crate::value::Value;

pub(super) fn len(_: &Cx<'_>, args: &[Value]) -> Result<Value, Fault> {
    match &args[0] {
        Value::List(l) => Ok(l.len().into()),
        Value::Map(m) => Ok(m.len().into()),
        Value::Str(s) => Ok(s.chars().count().into()),
        _ => Err(Fault::Argument(0, "a list, a map or a string")),
    }
}

pub(super) fn first(_: &Cx<'_>, args: &[Value]) -> Result<Value, Fault> {
    Ok(list_arg(args, 0)?.first().cloned().unwrap_or(Value::Null))
}

pub(super) fn last(_: &Cx<'_>, args: &[Value]) -> Result<Value, Fault> {
    Ok(list_arg(args, 0)?.last().cloned().unwrap_or(Value::Null))
}

fn int_arg(args: &[Value], position: usize) -> Result<i128, Fault> {
    args[position].as_int().ok_or(Fault::Argument(position, "a whole number"))
}

/// From 0, or from the first of two numbers, up to the last one, which is left out.
pub(super) fn range(_: &Cx<'_>, args: &[Value]) -> Result<Value, Fault> {
    let (from, to) = if args.len() == 1 { (0, int_arg(args, 0)?) } else { (int_arg(args, 0)?, int_arg(args, 1)?) };
    if to.saturating_sub(from) > i128::try_from(MAX_RANGE).unwrap_or(i128::MAX) {
        return Err(Fault::Bad(format!("more than {MAX_RANGE} numbers")));
    }
    Ok((from..to).map(Value::Int).collect())
}

/// A part of a list or a text, without its end. Negative positions count from the end, and none is out of range.
pub(super) fn slice(_: &Cx<'_>, args: &[Value]) -> Result<Value, Fault> {
    let from = int_arg(args, 1)?;
    let to = int_arg(args, 2)?;
    let part = |len: usize| {
        let place = |n: i128| {
            let far = usize::try_from(n.unsigned_abs()).map_or(len, |far| far.min(len));
            if n < 0 { len - far } else { far }
        };
        place(from)..place(to).max(place(from))
    };
    match &args[0] {
        Value::List(list) => Ok(list[part(list.len())].to_vec().into()),
        Value::Str(text) => {
            let part = part(text.chars().count());
            Ok(text.chars().take(part.end).skip(part.start).collect::<String>().into())
        }
        _ => Err(Fault::Argument(0, "a list or a string")),
    }
}

pub(super) fn keys(_: &Cx<'_>, args: &[Value]) -> Result<Value, Fault> {
    let Value::Map(map) = &args[0] else { return Err(Fault::Argument(0, "a map")) };
    Ok(map.keys().map(|key| Value::str(key.as_str())).collect())
}

pub(super) fn values(_: &Cx<'_>, args: &[Value]) -> Result<Value, Fault> {
    let Value::Map(map) = &args[0] else { return Err(Fault::Argument(0, "a map")) };
    Ok(map.values().cloned().collect())
}

/// The entries of all maps. A later map overrules an earlier one.
pub(super) fn merge(_: &Cx<'_>, args: &[Value]) -> Result<Value, Fault> {
    let mut entries = Vec::new();
    for (position, arg) in args.iter().enumerate() {
        let Value::Map(map) = arg else { return Err(Fault::Argument(position, "a map")) };
        entries.extend(map.iter().map(|(key, value)| (key.clone(), value.clone())));
    }
    Ok(Value::map(entries))
}

/// Strings are sorted by their letters, and hosts by their names. Unless an order is given, numbers in strings must
/// have that order too.
pub(super) fn sort(_: &Cx<'_>, args: &[Value]) -> Result<Value, Fault> {
    let of_strings = match args.get(1).map(Value::as_str) {
        None | Some(Some("text")) => str::cmp,
        Some(Some("natural")) => natural,
        Some(_) => return Err(Fault::Bad("the order is \"natural\" or \"text\"".to_owned())),
    };
    let by = |a: &Value, b: &Value| match (a, b) {
        (Value::Host(a), Value::Host(b)) | (Value::Str(a), Value::Str(b)) => Ok(of_strings(a, b)),
        _ => order(a, b),
    };
    let mut sorted = list_arg(args, 0)?.to_vec();
    // sorting may panic unless all elements have an order
    for element in &sorted {
        by(element, &sorted[0])?;
    }
    sorted.sort_by(|a, b| by(a, b).unwrap_or(Ordering::Equal));
    let numbers: Vec<&Value> = sorted.iter().filter(|value| value.as_str().is_some_and(looks_like_number)).collect();
    if args.len() == 1 {
        for pair in numbers.windows(2) {
            order(pair[0], pair[1])?;
        }
    }
    Ok(sorted.into())
}

pub(super) fn unique(_: &Cx<'_>, args: &[Value]) -> Result<Value, Fault> {
    distinct(list_arg(args, 0)?).map(Value::from)
}

/// A list whose elements are looked for one after the other: texts, hosts and whole numbers by their hashes.
struct Lookup<'a> {
    list: &'a [Value],
    words: Option<HashSet<Word<'a>>>,
}

/// A hashable value that can only equal values of its own type.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
enum Word<'a> {
    Text(&'a str),
    Host(&'a str),
    Number(i128),
}

impl Word<'_> {
    fn is_like(&self, other: &Self) -> bool {
        std::mem::discriminant(self) == std::mem::discriminant(other)
    }
}

fn word(value: &Value) -> Option<Word<'_>> {
    match value {
        Value::Str(text) => Some(Word::Text(text)),
        Value::Host(name) => Some(Word::Host(name)),
        Value::Int(number) => Some(Word::Number(*number)),
        _ => None,
    }
}

/// The words of a list, when it has nothing else and all are of one kind: only these are compared by their hashes.
fn words<'a>(list: impl IntoIterator<Item = &'a Value>) -> Option<Vec<Word<'a>>> {
    let words = list.into_iter().map(word).collect::<Option<Vec<_>>>()?;
    words.windows(2).all(|pair| pair[0].is_like(&pair[1])).then_some(words)
}

impl<'a> Lookup<'a> {
    fn new(list: &'a [Value]) -> Self {
        Self { list, words: words(list).map(HashSet::from_iter) }
    }

    fn has(&self, value: &Value) -> Result<bool, Fault> {
        match (&self.words, word(value)) {
            (Some(words), Some(word)) if words.iter().next().is_none_or(|any| any.is_like(&word)) => {
                Ok(words.contains(&word))
            }
            _ => has(self.list, value),
        }
    }
}

fn distinct<'a>(elements: impl IntoIterator<Item = &'a Value> + Clone) -> Result<Vec<Value>, Fault> {
    if let Some(words) = words(elements.clone()) {
        let mut seen = HashSet::new();
        let new = elements.into_iter().zip(words).filter(|(_, word)| seen.insert(*word));
        return Ok(new.map(|(element, _)| element.clone()).collect());
    }
    let mut seen: Vec<Value> = Vec::new();
    for element in elements {
        if !has(&seen, element)? {
            seen.push(element.clone());
        }
    }
    Ok(seen)
}

/// Among hosts, a string is the name of one.
pub(super) fn is_in(cx: &Cx<'_>, args: &[Value]) -> Result<Value, Fault> {
    let args = &cx.pair(args);
    let list = list_arg(args, 1)?;
    let element = match (&args[0], list.first()) {
        (Value::Str(name), Some(Value::Host(_))) => Value::Host(name.clone()),
        (other, _) => other.clone(),
    };
    Ok(has(list, &element)?.into())
}

pub(super) fn join(_: &Cx<'_>, args: &[Value]) -> Result<Value, Fault> {
    let separator = if args.len() > 1 { text_arg(args, 1)? } else { ", " };
    let texts = list_arg(args, 0)?
        .iter()
        .enumerate()
        .map(|(i, v)| v.to_text().ok_or_else(|| Fault::Bad(format!("element {i} is {}, not a string", v.kind()))))
        .collect::<Result<Vec<_>, _>>()?;
    Ok(texts.join(separator).into())
}

pub(super) fn minus(cx: &Cx<'_>, args: &[Value]) -> Result<Value, Fault> {
    let pair = cx.pair(args);
    let all = list_arg(args, 0)?;
    let without = Lookup::new(list_arg(&pair, 1)?);
    let mut kept = Vec::new();
    for (element, compared) in all.iter().zip(list_arg(&pair, 0)?) {
        if !without.has(compared)? {
            kept.push(element.clone());
        }
    }
    Ok(kept.into())
}

pub(super) fn union(_: &Cx<'_>, args: &[Value]) -> Result<Value, Fault> {
    let lists = (0..args.len()).map(|i| list_arg(args, i)).collect::<Result<Vec<_>, _>>()?;
    distinct(lists.into_iter().flatten()).map(Value::from)
}

fn within(part: &[Value], all: &[Value]) -> Result<bool, Fault> {
    let all = Lookup::new(all);
    for element in part {
        if !all.has(element)? {
            return Ok(false);
        }
    }
    Ok(true)
}

pub(super) fn subset(cx: &Cx<'_>, args: &[Value]) -> Result<Value, Fault> {
    let args = &cx.pair(args);
    Ok(within(list_arg(args, 0)?, list_arg(args, 1)?)?.into())
}

pub(super) fn same_set(cx: &Cx<'_>, args: &[Value]) -> Result<Value, Fault> {
    let args = &cx.pair(args);
    let a = list_arg(args, 0)?;
    let b = list_arg(args, 1)?;
    Ok((within(a, b)? && within(b, a)?).into())
}

/// Of a list, or of several arguments.
fn extreme(args: &[Value], wanted: Ordering) -> Result<Value, Fault> {
    let mut best = Value::Null;
    for element in if args.len() > 1 { args } else { list_arg(args, 0)? } {
        let against = if best.is_null() { element } else { &best };
        if order(element, against)? == wanted || best.is_null() {
            best = element.clone();
        }
    }
    Ok(best)
}

/// Null for an empty list.
pub(super) fn min(_: &Cx<'_>, args: &[Value]) -> Result<Value, Fault> {
    extreme(args, Ordering::Less)
}

/// Null for an empty list.
pub(super) fn max(_: &Cx<'_>, args: &[Value]) -> Result<Value, Fault> {
    extreme(args, Ordering::Greater)
}

pub(super) fn sum(cx: &Cx<'_>, args: &[Value]) -> Result<Value, Fault> {
    let mut total = Value::Int(0);
    for (i, element) in list_arg(args, 0)?.iter().enumerate() {
        if !element.is_number() {
            return Err(Fault::Bad(format!("element {i} is {}, not a number", element.kind())));
        }
        total = super::numbers::add(cx, &[total, element.clone()])?;
    }
    Ok(total)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn values() -> impl Strategy<Value = Vec<Value>> {
        let text = || prop::sample::select(vec!["a", "b", "c", ""]);
        let any = prop_oneof![
            text().prop_map(Value::str),
            text().prop_map(Value::host),
            (0..3).prop_map(Value::from),
            Just(Value::Null),
        ];
        prop_oneof![
            prop::collection::vec(text().prop_map(Value::str), 0..6),
            prop::collection::vec(text().prop_map(Value::host), 0..6),
            prop::collection::vec(any, 0..4),
        ]
    }

    proptest! {
        /// Hashes only spare comparisons: the answers, and what cannot be compared, are the same.
        #[test]
        fn what_is_looked_up_is_what_comparing_finds(list in values(), other in values()) {
            let lookup = Lookup::new(&list);
            for value in &other {
                prop_assert_eq!(lookup.has(value).ok(), has(&list, value).ok(), "{:?} in {:?}", value, list);
            }
            let mut seen: Vec<Value> = Vec::new();
            let compared = list.iter().try_for_each(|value| {
                if !has(&seen, value)? {
                    seen.push(value.clone());
                }
                Ok::<(), Fault>(())
            });
            prop_assert_eq!(distinct(&list).ok(), compared.ok().map(|()| seen));
        }
    }
}
