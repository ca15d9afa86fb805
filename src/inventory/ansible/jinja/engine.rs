//! Sets `minijinja` up as Ansible sets Jinja up. It has only filters and tests that give the same results, so any other is
//! an error.

use std::sync::LazyLock;

use minijinja::syntax::SyntaxConfig;
use minijinja::value::{Rest, ValueKind, ValueOrKwargs};
use minijinja::{Environment, Error, ErrorKind, Output, State, UndefinedBehavior, Value, filters, tests};
use regex::Regex;

use super::objects::{Missing, Names};

/// The work that one text may take, in the engine's own steps. Making 64 bytes counts as one.
const FUEL: u64 = 200_000;

/// The environment variables that `lookup` may read. Any other may be a secret, which would be shown and stored.
const LOGIN: [&str; 3] = ["USER", "LOGNAME", "HOME"];

static ENGINE: LazyLock<Environment<'static>> = LazyLock::new(|| {
    let mut engine = Environment::empty();
    let syntax = SyntaxConfig::builder().trim_blocks(true).keep_trailing_newline(true).build();
    engine.set_syntax(syntax.expect("the usual delimiters"));
    engine.set_undefined_behavior(UndefinedBehavior::Strict);
    engine.set_fuel(Some(FUEL));
    engine.set_formatter(insert);
    add_filters(&mut engine);
    add_tests(&mut engine);
    engine
});

pub(super) fn is_jinja(text: &str) -> bool {
    ["{{", "{%", "{#"].iter().any(|start| text.contains(start))
}

/// The value of a text. An expression that stands alone keeps its type.
pub(super) fn evaluate(text: &str, names: Names) -> Result<Value, Error> {
    static TAG: LazyLock<Regex> = LazyLock::new(|| Regex::new(r"(?s)\{\{.*?\}\}|\{%.*?%\}").expect("a valid pattern"));
    // Ansible reads a backslash in a string otherwise than Jinja does
    if TAG.find_iter(text).any(|tag| tag.as_str().contains('\\')) {
        return Err(ErrorKind::BadEscape.into());
    }
    let names = Value::from_object(names);
    let inside = text.strip_prefix("{{").and_then(|text| text.strip_suffix("}}"));
    // a sign next to the braces trims the text around them
    match inside.filter(|inside| !inside.contains("}}") && inside.trim_matches(['-', '+']) == *inside) {
        Some(expression) => ENGINE.compile_expression(expression)?.eval(names),
        None => ENGINE.render_str(text, names).map(|filled| with_line_ends_of(text, filled).into()),
    }
}

/// A block tag takes the line end after it. At the end of a text, Ansible puts that back.
fn with_line_ends_of(text: &str, filled: String) -> String {
    let line_ends = |text: &str| text.len() - text.trim_end_matches('\n').len();
    let lost = line_ends(text).saturating_sub(line_ends(&filled));
    filled + &"\n".repeat(lost)
}

/// Python writes these with an exponent.
fn is_extreme(value: &Value) -> bool {
    !value.is_integer() && f64::try_from(value.clone()).is_ok_and(|n| n != 0.0 && !(1e-4..1e16).contains(&n.abs()))
}

/// Versions of Ansible differ in how they write anything but a scalar into a text.
fn insert(out: &mut Output, state: &mut State, value: &Value) -> Result<(), Error> {
    let names = Names::of(state);
    match value.kind() {
        _ if Missing::is(value) => return Ok(()),
        // only an `if` without `else` brings this here
        ValueKind::Undefined => return Ok(()),
        ValueKind::Number if is_extreme(value) => return Err(ErrorKind::InvalidOperation.into()),
        ValueKind::String | ValueKind::Number | ValueKind::Bool => {}
        ValueKind::None => return Err(names.refuse("refloat does not insert null into a string")),
        ValueKind::Map => return Err(names.refuse("refloat does not insert a map into a string")),
        _ => return Err(names.refuse("refloat does not insert a list into a string")),
    }
    let text = value.to_string();
    names.resolver.note_inserted(&text);
    Ok(out.write_str(&text)?)
}

fn add_filters(engine: &mut Environment<'static>) {
    engine.add_filter("default", default);
    engine.add_filter("d", default);
    engine.add_filter("ternary", ternary);
    for (name, filter) in [
        ("abs", Value::from_function(filters::abs)),
        ("bool", Value::from_function(boolean)),
        ("count", Value::from_function(filters::length)),
        ("extract", Value::from_function(extract)),
        ("first", Value::from_function(filters::first)),
        ("float", Value::from_function(filters::float)),
        ("int", Value::from_function(filters::int)),
        ("join", Value::from_function(filters::join)),
        ("last", Value::from_function(filters::last)),
        ("length", Value::from_function(filters::length)),
        ("list", Value::from_function(filters::list)),
        ("lower", Value::from_function(filters::lower)),
        ("map", Value::from_function(filters::map)),
        ("max", Value::from_function(filters::max)),
        ("min", Value::from_function(filters::min)),
        ("reject", Value::from_function(filters::reject)),
        ("rejectattr", Value::from_function(filters::rejectattr)),
        ("replace", Value::from_function(filters::replace)),
        ("select", Value::from_function(filters::select)),
        ("selectattr", Value::from_function(filters::selectattr)),
        ("sort", Value::from_function(filters::sort)),
        ("split", Value::from_function(filters::split)),
        ("string", Value::from_function(filters::string)),
        ("sum", Value::from_function(filters::sum)),
        ("trim", Value::from_function(filters::trim)),
        ("unique", Value::from_function(filters::unique)),
        ("upper", Value::from_function(filters::upper)),
    ] {
        engine.add_filter(name, move |state: &mut State, input: Value, more: Rest<ValueOrKwargs>| {
            if Missing::is(&input) {
                return Ok(input);
            }
            let result = filter.call(state, &[std::slice::from_ref(&input), &more.into_values()].concat())?;
            Names::of(state).resolver.note_derived(&input, &result);
            Ok::<_, Error>(result)
        });
    }
}

fn add_tests(engine: &mut Environment<'static>) {
    engine.add_test("defined", |value: &Value| !Missing::is_undefined(value));
    engine.add_test("undefined", Missing::is_undefined);
    engine.add_test("none", tests::is_none);
    engine.add_test("string", tests::is_string);
    engine.add_test("mapping", tests::is_mapping);
    engine.add_test("in", tests::is_in);
    for name in ["eq", "equalto", "=="] {
        engine.add_test(name, tests::is_eq);
    }
    for name in ["ne", "!="] {
        engine.add_test(name, tests::is_ne);
    }
}

fn default(value: Value, fallback: Value, also_if_false: Option<Value>) -> Value {
    if Missing::is_undefined(&value) || (also_if_false.is_some_and(|flag| flag.is_true()) && !value.is_true()) {
        return fallback;
    }
    Missing::discard(&fallback);
    value
}

fn ternary(condition: &Value, yes: Value, no: Value) -> Result<Value, Error> {
    if condition.is_undefined() {
        return Err(ErrorKind::UndefinedError.into());
    }
    let (chosen, other) = if condition.is_true() { (yes, no) } else { (no, yes) };
    Missing::discard(&other);
    Ok(chosen)
}

/// Ansible's `bool`. What it takes for false without knowing the word is an error here.
fn boolean(value: &Value) -> Result<bool, Error> {
    match value.to_string().to_lowercase().as_str() {
        "true" | "yes" | "on" | "1" => Ok(true),
        "false" | "no" | "off" | "0" => Ok(false),
        _ => Err(ErrorKind::InvalidOperation.into()),
    }
}

/// `container[key]`, and then one further key, or a list of them.
fn extract(key: &Value, container: &Value, more: Option<Value>) -> Result<Value, Error> {
    let keys = match more {
        Some(keys) if keys.kind() == ValueKind::Seq => keys.try_iter()?.collect(),
        more => Vec::from_iter(more),
    };
    keys.iter().try_fold(container.get_item(key)?, |found, key| found.get_item(key))
}

pub(super) fn lookup(state: &State, arguments: Rest<ValueOrKwargs>) -> Value {
    let names = Names::of(state);
    let arguments = arguments.into_values();
    match arguments.iter().map(Value::as_str).collect::<Vec<_>>()[..] {
        [Some("env" | "ansible.builtin.env"), Some(name)] if LOGIN.contains(&name) => {
            (names.resolver.scope.project.env.var)(name).unwrap_or_default().into()
        }
        _ => names.not_evaluated(),
    }
}
