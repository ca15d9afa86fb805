//! Edits a key of TOML, and keeps the comments and the layout.

use serde_json::Value as Json;
use toml_edit::{DocumentMut, InlineTable, Item, Table, Value};

use super::dialect::is_scalar;
use super::model::{EditRefusal, KeyPath, NewValue};

/// Sets the key to `value`, or deletes it. `end` is the line ending of the file.
pub fn entry(
    bytes: &[u8],
    end: &str,
    section: Option<&str>,
    key: &KeyPath,
    value: Option<&NewValue>,
) -> Result<Vec<u8>, EditRefusal> {
    let invalid = |why: String| EditRefusal::Invalid { syntax: "TOML", why };
    let text = str::from_utf8(bytes).map_err(|_| invalid("it is not UTF-8".to_owned()))?;
    let mut document: DocumentMut = text.parse().map_err(|error: toml_edit::TomlError| {
        // omit the parser's message, which quotes the file
        let line = bytes.iter().take(error.span().map_or(0, |span| span.start)).filter(|byte| **byte == b'\n');
        invalid(format!("line {} has a mistake; use `line` and `matches`", line.count() + 1))
    })?;
    let saved = |printed: &str| {
        let printed = printed.replace("\r\n", "\n").replace('\n', end);
        if text.is_empty() || text.ends_with('\n') { printed } else { printed.trim_end_matches(end).to_owned() }
    };
    let before = document.to_string();
    if saved(&before) != text {
        return Err(EditRefusal::Entangled(key.parts.join(".")));
    }
    let above = match section {
        Some(section) => section.split('.').map(|name| name.trim_matches('"').to_owned()).collect(),
        None => table_of(document.as_table(), key, value.is_some())?,
    };
    put(document.as_item_mut(), &[above, key.parts.clone()].concat(), key, value)?;
    let after = document.to_string();
    Ok(saved(&if value.is_none() { with_comments(&before, &after) } else { after }).into_bytes())
}

/// The table of a bare name without `section`: as in other files, the only one that has it.
fn table_of(top: &Table, key: &KeyPath, adds: bool) -> Result<Vec<String>, EditRefusal> {
    fn tables<'a>(table: &'a Table, path: &[String], all: &mut Vec<(Vec<String>, &'a Table)>) {
        for (name, item) in table {
            let path = [path, &[name.to_owned()]].concat();
            let items = item.as_array_of_tables().into_iter().flatten();
            for table in item.as_table().filter(|table| !table.is_dotted()).into_iter().chain(items) {
                all.extend((!table.is_implicit()).then(|| (path.clone(), table)));
                tables(table, &path, all);
            }
        }
    }
    let ([name], true) = (key.parts.as_slice(), key.dotted) else { return Ok(Vec::new()) };
    let mut all = Vec::new();
    tables(top, &[], &mut all);
    if top.contains_key(name) || all.is_empty() {
        return Ok(Vec::new());
    }
    if all.iter().any(|(_, table)| table.contains_key(name)) {
        all.retain(|(_, table)| table.contains_key(name));
    } else if !adds || !top.get_values().is_empty() {
        return Ok(Vec::new());
    }
    if let [(path, _)] = all.as_slice() { Ok(path.clone()) } else { Err(EditRefusal::WhichSection) }
}

fn put(item: &mut Item, parts: &[String], key: &KeyPath, new: Option<&NewValue>) -> Result<(), EditRefusal> {
    let [name, rest @ ..] = parts else { return new.map_or(Ok(()), |new| replace(item, new, key)) };
    let kind = item.type_name();
    let is_inline = item.is_inline_table();
    if let Some(table) = item.as_table_like_mut() {
        let whole = parts.join(".");
        let (name, rest) = if key.dotted && table.contains_key(&whole) { (&whole, &[][..]) } else { (name, rest) };
        if new.is_none() && rest.is_empty() {
            table.remove(name);
        } else if let Some(inner) = table.get_mut(name) {
            put(inner, rest, key, new)?;
        } else if new.is_some() {
            if key.dotted && key.has_index() {
                return Err(EditRefusal::Index(key.parts.join(".")));
            }
            let mut implicit = Table::new();
            implicit.set_implicit(true);
            let mut inner = match rest {
                [] => Item::None,
                _ if is_inline => Item::Value(InlineTable::new().into()),
                _ => Item::Table(implicit),
            };
            put(&mut inner, rest, key, new)?;
            table.insert(name, inner);
        }
        return Ok(());
    }
    let nowhere = || EditRefusal::NoSuchPlace {
        key: key.parts.join("."),
        kind: format!("in a TOML {kind}"),
        wanted: name.clone(),
    };
    let (at, rest) = match name.parse::<usize>() {
        Ok(_) if rest.is_empty() && new.is_none() => return Err(EditRefusal::Item(key.parts.join("."))),
        Ok(at) => (at, rest),
        Err(_) if item.as_array_of_tables().is_some_and(|tables| tables.len() == 1) => (0, parts),
        Err(_) => return Err(nowhere()),
    };
    put(item.get_mut(at).ok_or_else(nowhere)?, rest, key, new)
}

/// Replaces a value, which keeps its type where the new text can have that type.
fn replace(item: &mut Item, new: &NewValue, key: &KeyPath) -> Result<(), EditRefusal> {
    if item.is_table() || item.is_array_of_tables() {
        return Err(EditRefusal::Entangled(key.parts.join(".")));
    }
    let old = item.as_value();
    let text = new.text();
    let is_number = |value: &Value| value.is_integer() || value.is_float();
    let is_like = |old: &Value, new: &Value| old.type_name() == new.type_name() || is_number(old) && is_number(new);
    let mut value = match (old, if text.trim() == text { text.parse::<Value>().ok() } else { None }) {
        (Some(Value::String(old)), _) if is_scalar(old.value().as_bytes()) && is_scalar(text.as_bytes()) => text.into(),
        (_, Some(typed)) if !new.is_computed && (new.written.is_some() || text.starts_with(['"', '\'', '['])) => {
            if new.json.is_array() { of_json(&new.json)? } else { typed }
        }
        (Some(old), Some(typed)) if new.json.is_string() && !old.is_str() && is_like(old, &typed) => typed,
        _ => of_json(&new.json)?,
    };
    if let Some(old) = old {
        if old.as_str().is_some() && old.as_str() == value.as_str() {
            return Ok(());
        }
        *value.decor_mut() = old.decor().clone();
    } else {
        value.decor_mut().clear();
    }
    *item = Item::Value(value);
    Ok(())
}

fn of_json(json: &Json) -> Result<Value, EditRefusal> {
    Ok(match json {
        Json::String(text) => text.into(),
        Json::Array(items) => items.iter().map(of_json).collect::<Result<_, _>>()?,
        Json::Object(map) => map.iter().map(|(key, json)| Ok((key, of_json(json)?))).collect::<Result<_, _>>()?,
        // TOML has no null, and no number beyond 64 bits
        other => other.to_string().parse().map_err(|_| EditRefusal::Unquotable)?,
    })
}

/// Puts back the comments above a deleted key, which the library deletes with it.
fn with_comments(before: &str, after: &str) -> String {
    let [old, new] = [before, after].map(|text| text.split_inclusive('\n').collect::<Vec<_>>());
    let tail = old.iter().rev().zip(new.iter().rev()).take_while(|(old, new)| old == new).count();
    let head = new.len() - tail;
    if old.get(..head) != new.get(..head) {
        return after.to_owned();
    }
    let gone = old[head..old.len() - tail].iter();
    let comments = gone.take_while(|line| line.trim().is_empty() || line.trim_start().starts_with('#')).count();
    [&old[..head + comments], &new[head..]].concat().concat()
}
