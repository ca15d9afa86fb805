//! Type-checks templates and expressions by evaluating them on sample values.
//!
//! Only type errors are reported, since they hold for every value of the type; errors that depend on the value are left to the
//! run. A value with several possible types is unknown, as is any value derived from it.

use std::collections::HashMap;
use std::ops::Range;

use crate::gate::{ANSWER, GateInput};
use crate::model::{Step, StepBody};
use crate::params::ValueType;
use refloat_action::probe::{ParseFormat, Probe, ProbeKind as Probed};
use refloat_template::{
    AnyText, EvalError, EvalErrorKind, ReadError, Reference, Scope, ScopeBase, ScopeValue, TypeMismatch, Value,
};

use super::names::{Known, NameScope};

/// The host name used in samples.
const SOME_HOST: &str = "a-host";

/// Which of two samples: an expression may go another way with each.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Which {
    Some,
    None,
}

/// A kind whose values expressions can be tried out with.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Sort {
    Text,
    Int,
    Float,
    Bool,
    Texts,
    Ints,
    /// A list of anything.
    Items,
    Secret,
}

impl Sort {
    fn sample(self, which: Which) -> Value {
        let some = which == Which::Some;
        let (text, int) = if some { ("1", 1) } else { ("", 0) };
        match self {
            Self::Text => Value::str(text),
            Self::Int => Value::Int(int),
            Self::Float => Value::Float(if some { 1.5 } else { 0.0 }),
            Self::Bool => Value::Bool(some),
            Self::Secret => Value::secret(text),
            Self::Texts if some => vec![Value::str(text)].into(),
            Self::Ints if some => vec![Value::Int(int)].into(),
            Self::Items if some => vec![Value::unknown("it is known")].into(),
            Self::Texts | Self::Ints | Self::Items => Vec::new().into(),
        }
    }

    fn of_kind(kind: ValueType) -> Option<Self> {
        Some(match kind {
            ValueType::String | ValueType::Duration | ValueType::Size | ValueType::Path | ValueType::Log => Self::Text,
            ValueType::Secret => Self::Secret,
            ValueType::Int => Self::Int,
            ValueType::Float => Self::Float,
            ValueType::Bool => Self::Bool,
            ValueType::List => Self::Items,
            ValueType::Map | ValueType::Host | ValueType::Hosts => return None,
        })
    }

    fn of_parse(parse: Option<&ParseFormat>) -> Option<Self> {
        Some(match parse {
            None | Some(ParseFormat::Text) => Self::Text,
            Some(ParseFormat::Int) => Self::Int,
            Some(ParseFormat::Float) => Self::Float,
            Some(ParseFormat::Bool) => Self::Bool,
            Some(ParseFormat::Lines) => Self::Texts,
            Some(_) => return None,
        })
    }

    fn of_value(value: &Value) -> Option<Self> {
        Some(match value {
            Value::Str(_) => Self::Text,
            Value::Int(_) => Self::Int,
            Value::Float(_) => Self::Float,
            Value::Spelled(_) => return Self::of_value(&value.unspelled()),
            Value::Bool(_) => Self::Bool,
            Value::Secret(_) => Self::Secret,
            _ => return None,
        })
    }

    /// Of a field of a result, wherever it has that name.
    fn of_field(name: &str, parse: Option<&ParseFormat>) -> Option<Self> {
        Some(match name {
            "exit"
            | "size_bytes"
            | "age_seconds"
            | "status"
            | "pid"
            | "count"
            | "free_bytes"
            | "free_percent"
            | "free_inodes_percent" => Self::Int,
            "stdout" | "stderr" | "kind" | "mode" | "owner" | "group" | "target" | "sha256" | "state" | "error"
            | "active_state" | "sub_state" | "type" | "user" => Self::Text,
            "exists" | "open" | "enabled" | "changed" => Self::Bool,
            "pids" => Self::Ints,
            "value" | "body" => return Self::of_parse(parse),
            _ => return None,
        })
    }
}

/// The kinds of the outputs of steps, by step and name.
#[derive(Default)]
pub(super) struct Outputs(HashMap<(String, String), Sort>);

impl Outputs {
    /// The output types of a step. `each`: in a loop, where outputs become lists.
    pub(super) fn of(step: &Step, each: bool, known: &Known<'_>) -> Self {
        let mut all = HashMap::new();
        if each {
            return Self(all);
        }
        let mut put = |name: &str, sort: Option<Sort>| {
            if let Some(sort) = sort
                && !step.outputs.contains_key(name)
            {
                all.insert((step.id.value.clone(), name.to_owned()), sort);
            }
        };
        match &step.body {
            StepBody::Action(action) => {
                for name in action.outputs() {
                    // a text of the answer beside the value that `parse` makes of it
                    let parse = if *name == "value" { step.parse.as_ref() } else { None };
                    put(name, Sort::of_field(name, parse));
                }
            }
            StepBody::Gather(probes) => {
                for (name, probe) in probes {
                    let main = if probe.value.is_none() { probe.kind.main_field() } else { None };
                    put(name, main.and_then(|field| Sort::of_field(field, probe.parse.as_ref())));
                }
            }
            StepBody::Gate(gate) => {
                if let GateInput::Answer { limits, .. } = &gate.wants {
                    put(ANSWER, Sort::of_kind(limits.kind.value));
                }
            }
            StepBody::Controller(action) => {
                let place = NameScope::host();
                let said =
                    [Which::Some, Which::None].map(|which| action.render(&Samples { known, place: &place, which }));
                if let [Ok(some), Ok(none)] = said {
                    for (name, value) in &some.outputs {
                        let sort = Sort::of_value(value);
                        put(name, if none.outputs.get(name).and_then(Sort::of_value) == sort { sort } else { None });
                    }
                }
            }
            _ => {}
        }
        Self(all)
    }

    /// Takes in what another step gives.
    pub(super) fn add(&mut self, other: Self) {
        self.0.extend(other.0);
    }
}

pub(super) fn result_of(probe: &Probe) -> HashMap<&'static str, Sort> {
    let parse = |field: &str| match (&probe.kind, field) {
        (Probed::Command(_) | Probed::Read(_), "value") | (Probed::Http(_), "body" | "value") => probe.parse.as_ref(),
        _ => None,
    };
    // any other field of a fact may be null or unknown
    let is_typed = |field: &&&str| !matches!(probe.kind, Probed::Fact(_)) || **field == "state";
    let fields = probe.fields().unwrap_or_default().iter().filter(is_typed);
    fields.filter_map(|field| Some((*field, Sort::of_field(field, parse(field))?))).collect()
}

pub(super) fn result_of_action(
    names: &'static [&'static str],
    parse: Option<&ParseFormat>,
) -> HashMap<&'static str, Sort> {
    let parse = |name: &str| if name == "value" { parse } else { None };
    names.iter().filter_map(|name| Some((*name, Sort::of_field(name, parse(name))?))).collect()
}

/// Samples for every name.
struct Samples<'a> {
    known: &'a Known<'a>,
    place: &'a NameScope,
    which: Which,
}

impl Samples<'_> {
    fn read_at(&self, path: &[&str], shift: usize) -> ScopeValue {
        let unknown = || ScopeValue::new(Value::unknown("it is known"), shift + path.len());
        let sample = |sort: Option<Sort>, used: usize| match sort {
            Some(sort) => ScopeValue::new(sort.sample(self.which), shift + used),
            None => unknown(),
        };
        match path {
            [root @ ("params" | "vars"), name, ..] => sample(self.known.kind(root, name).and_then(Sort::of_kind), 2),
            ["host", rest @ ..] if !rest.is_empty() => self.read_at(rest, shift + 1),
            ["name" | "address", ..] | ["run", "id" | "mode" | "operator", ..] => {
                let used = if path[0] == "run" { 2 } else { 1 };
                sample(Some(Sort::Text), used)
            }
            ["groups", ..] => sample(Some(Sort::Texts), 1),
            ["outcomes", _, ..] => sample(Some(Sort::Text), 2),
            ["outputs", step, name, ..] => {
                let outputs = &self.known.kinds.0;
                sample(outputs.get(&((*step).to_owned(), (*name).to_owned())).copied(), 3)
            }
            ["targets", _, "one", ..] => ScopeValue::new(Value::host(SOME_HOST), shift + 3),
            ["targets", _, ..] if self.which == Which::Some => {
                ScopeValue::new(Value::from(vec![Value::host(SOME_HOST)]), shift + 2)
            }
            ["targets", _, ..] => ScopeValue::new(Value::from(Vec::new()), shift + 2),
            ["result", name, ..] => sample(self.place.sorts.get(name).copied(), 2),
            ["index", ..] => sample(Some(Sort::Int), 1),
            _ => unknown(),
        }
    }
}

impl Scope for Samples<'_> {
    fn read(&self, base: ScopeBase<'_>, path: &[&str]) -> Result<ScopeValue, ReadError> {
        let of_root = matches!(path.first(), Some(&("name" | "address" | "groups")));
        Ok(match base {
            ScopeBase::Root if of_root => ScopeValue::new(Value::unknown("it is known"), path.len()),
            ScopeBase::Root | ScopeBase::Host(_) => self.read_at(path, 0),
        })
    }
}

/// Errors of a template that do not depend on the values, only on their types. Returns a sample of the
/// result, when its type is known.
pub(super) fn try_out(text: &dyn AnyText, known: &Known<'_>, place: &NameScope) -> Result<Option<Value>, EvalError> {
    let mut came_to = None;
    for which in [Which::Some, Which::None] {
        match text.try_out(&Samples { known, place, which }) {
            Ok(value) => came_to = Some(value),
            Err(error) if of_the_kind(&error, text) => return Err(error),
            Err(_) => {}
        }
    }
    Ok(came_to)
}

/// Whether a name is declared or parsed as a number with a fraction.
pub(super) fn is_float(reference: &Reference, known: &Known<'_>, place: &NameScope) -> bool {
    let path: Vec<&str> = reference.path.iter().map(String::as_str).collect();
    let sample = Samples { known, place, which: Which::Some }.read_at(&path, 0);
    matches!(sample.value, Value::Float(_))
}

/// Finds an expression that is null when a list is empty, and returns it as written: `first params.names`.
pub(super) fn null_of_nothing(
    text: &dyn AnyText,
    known: &Known<'_>,
    place: &NameScope,
) -> Option<(Range<usize>, String)> {
    let error = text.try_out(&Samples { known, place, which: Which::None }).err()?;
    match *error.kind {
        EvalErrorKind::Null { written } => Some((error.range, written)),
        _ => None,
    }
}

fn of_the_kind(error: &EvalError, text: &dyn AnyText) -> bool {
    let reads = || {
        text.references().iter().any(|read| error.range.start <= read.range.start && read.range.end <= error.range.end)
    };
    match &*error.kind {
        EvalErrorKind::Compare { mismatch, .. } => {
            mismatch.left != "null" && mismatch.right != "null" && *mismatch != TypeMismatch::DIGITS
        }
        EvalErrorKind::Argument { found, .. } | EvalErrorKind::Block { found, .. } => *found != "null",
        EvalErrorKind::NoFields { kind, .. } | EvalErrorKind::NotText { kind, .. } => *kind != "null",
        EvalErrorKind::BadValue { .. } => !reads(),
        EvalErrorKind::Secret { .. } => true,
        _ => false,
    }
}
