//! `params` and `vars`: typed values. A param has one value per run, a var one per host.

use std::str::FromStr as _;
use std::sync::Arc;

use regex::Regex;
use schemars::JsonSchema;
use serde::Deserialize;

use super::log::{LogError, LogName};
use super::secret::SecretFrom;
use refloat_base::diag::{Diagnostic, Diagnostics};
use refloat_base::named_secrets::looks_secret;
use refloat_base::span::{SourceId, Span};
use refloat_inventory::Selector;
use refloat_template::{AnyText, DataTemplate, Value};
use refloat_text::{self as text, Dur, Node, ScalarError, Size, Sp, Tree};

/// The words before the `values` of a list.
const SEVERAL: &str = "one or more of";

/// Why a value does not fit its param or var.
#[derive(Debug, thiserror::Error)]
pub enum ValueError {
    #[error("expected {expected}, found {}", shown(found))]
    Type { expected: &'static str, found: Value },
    #[error("expected one of {}, found {}", all_shown(allowed), shown(found))]
    NotListed { allowed: Vec<Value>, found: Value },
    #[error("expected {SEVERAL} {}, found {}", all_shown(allowed), shown(found))]
    ItemNotListed { allowed: Vec<Value>, found: Value },
    #[error("expected {min} or more, found {found}")]
    TooSmall { min: f64, found: f64 },
    #[error("expected {max} or less, found {found}")]
    TooLarge { max: f64, found: f64 },
    #[error("`{found}` does not match /{pattern}/")]
    NoMatch { pattern: String, found: String },
    #[error("a secret needs at least 4 characters; a shorter one cannot be masked")]
    ShortSecret,
    #[error("expected a string")]
    SecretType,
    #[error(transparent)]
    Scalar(#[from] ScalarError),
    #[error(transparent)]
    Log(#[from] LogError),
}

/// The type of a param or var.
#[derive(Clone, Copy, Debug, Deserialize, PartialEq, Eq, JsonSchema)]
#[serde(rename_all = "lowercase")]
#[schemars(rename = "value-type")]
pub enum ValueType {
    /// A string.
    String,
    /// An integer.
    Int,
    /// A number.
    Float,
    /// `true` or `false`.
    Bool,
    /// A duration such as `30s` or `5m`.
    Duration,
    /// A size such as `10MiB`.
    Size,
    /// An absolute path.
    Path,
    /// A list of strings, or of maps.
    List,
    /// A map.
    Map,
    /// A secret; never shown or stored.
    Secret,
    /// One host; it becomes a target.
    Host,
    /// Hosts; they become a target.
    Hosts,
    /// A log: a path, `journal:UNIT` or `container:`.
    Log,
}

impl ValueType {
    pub const ALL: &[Self] = &[
        Self::String,
        Self::Int,
        Self::Float,
        Self::Bool,
        Self::Duration,
        Self::Size,
        Self::Path,
        Self::List,
        Self::Map,
        Self::Secret,
        Self::Host,
        Self::Hosts,
        Self::Log,
    ];

    /// The word that authors write.
    pub fn word(self) -> &'static str {
        match self {
            Self::String => "string",
            Self::Int => "int",
            Self::Float => "float",
            Self::Bool => "bool",
            Self::Duration => "duration",
            Self::Size => "size",
            Self::Path => "path",
            Self::List => "list",
            Self::Map => "map",
            Self::Secret => "secret",
            Self::Host => "host",
            Self::Hosts => "hosts",
            Self::Log => "log",
        }
    }

    /// Whether it is a target rather than a value.
    pub fn is_target(self) -> bool {
        matches!(self, Self::Host | Self::Hosts)
    }
}

/// Constraints on the value of a param or var.
#[derive(Clone, Debug)]
pub struct ValueLimits {
    pub kind: Sp<ValueType>,
    /// The closed list of values. Those of a list are lists themselves, and a value joins any of them.
    pub values: Option<Vec<Value>>,
    /// The smallest number, or the fewest hosts.
    pub min: Option<f64>,
    /// The largest number, or the most hosts.
    pub max: Option<f64>,
    pub pattern: Option<Regex>,
    /// Whether it may be missing; it is null then.
    pub optional: bool,
}

/// A value for the whole run.
#[derive(Clone, Debug)]
pub struct Param {
    pub name: Sp<String>,
    pub limits: ValueLimits,
    /// When nobody gives one. For targets, a selector's text.
    pub default: Option<Tree>,
    /// The superset of hosts.
    pub of: Option<Selector>,
    /// The variable of the environment that gives it when the command line does not.
    pub env: Option<String>,
    /// Fallback source of a secret.
    pub from: Option<SecretFrom>,
    pub description: Option<String>,
    pub example: Option<String>,
}

/// A value of each host.
#[derive(Clone, Debug)]
pub struct Var {
    pub name: Sp<String>,
    pub limits: ValueLimits,
    /// When the inventory gives none; a text may use `host`, other vars and what steps found.
    pub default: Option<Sp<VarValue>>,
    /// The variable of the environment that gives it when the inventory does not.
    pub env: Option<String>,
    /// Fallback source of a secret.
    pub from: Option<SecretFrom>,
}

/// The value of a var in a runbook or an inventory.
#[derive(Clone, Debug)]
pub enum VarValue {
    /// With expressions in it: worked out for each host when it is read.
    Data(DataTemplate),
    /// A value.
    Value(Value),
}

impl VarValue {
    pub fn new(tree: &Tree) -> Self {
        if has_braces(tree) { Self::Data(DataTemplate::as_written(tree)) } else { Self::Value(Value::as_written(tree)) }
    }

    /// Its texts, for the reference check.
    pub fn texts<'a>(&'a self, visit: &mut dyn FnMut(&'a dyn AnyText)) {
        if let Self::Data(data) = self {
            data.texts(visit);
        }
    }
}

/// Whether a text in it has expressions.
pub(super) fn has_braces(tree: &Tree) -> bool {
    match &tree.value {
        Node::Str(text) => text.contains("{{"),
        Node::List(items) => items.iter().any(has_braces),
        Node::Map(entries) => entries.iter().any(|(_, value)| has_braces(value)),
        _ => false,
    }
}

/// What a value may be.
#[derive(Deserialize, JsonSchema)]
#[schemars(rename = "limits", deny_unknown_fields)]
pub(super) struct Fields {
    /// The type.
    r#type: Sp<ValueType>,
    /// The default value.
    default: Option<Tree>,
    /// The allowed values; of a list, the allowed items.
    values: Option<Sp<Vec<Tree>>>,
    /// The smallest number, or the fewest hosts.
    min: Option<Sp<f64>>,
    /// The largest number, or the most hosts.
    max: Option<Sp<f64>>,
    /// A regular expression that the whole string must match.
    pattern: Option<Sp<String>>,
    /// Whether it may be missing; it is null then.
    optional: Option<Sp<bool>>,
    /// The allowed hosts.
    #[schemars(with = "Option<refloat_inventory::Selector>")]
    of: Option<Tree>,
    /// An environment variable with the value.
    env: Option<String>,
    /// Where to read a secret: `{ env: NAME }`, `{ file: PATH }` or `{ command: … }`.
    from: Option<Tree>,
    /// A description.
    description: Option<String>,
    /// An example value.
    example: Option<Tree>,
}

fn limits(fields: &Fields, diags: &Diagnostics) -> ValueLimits {
    let pattern = fields.pattern.as_ref().and_then(|text| {
        let regex = refloat_template::pattern(&format!("^(?:{})$", text.value));
        regex.map_err(|why| diags.error("bad-regex", text.span, why.to_string())).ok()
    });
    let optional = fields.optional.is_some_and(|optional| optional.value);
    if let (Some(at), Some(default), true) = (fields.optional, &fields.default, optional)
        // an expression may come to null
        && !matches!(&default.value, Node::Str(text) if text.contains("{{"))
    {
        diags
            .error("optional", at.span, "`optional` has no effect beside `default`")
            .and(default.span, "the default")
            .help("remove one of them");
    }
    bounds(fields, diags);
    let number = |bound: &Option<Sp<f64>>| bound.as_ref().map(|bound| bound.value);
    let min = number(&fields.min);
    let max = number(&fields.max);
    let mut limits = ValueLimits { kind: fields.r#type, values: None, min, max, pattern, optional };
    if let Some(values) = &fields.values {
        limits.list(&values.value, diags);
    }
    limits
}

/// Refuses limits that have no effect on a value of this type: their author relies on them.
fn bounds(fields: &Fields, diags: &Diagnostics) {
    let kind = &fields.r#type;
    if kind.span.is_nowhere() {
        return;
    }
    let refuse = |key: &str, at: Span, help: &str| {
        let message = format!("`{key}` cannot be used with the type `{}`", kind.value.word());
        diags.error("not-on-this", at, message).and(kind.span, "declared here").help(help);
    };
    let counted = matches!(kind.value, ValueType::Int | ValueType::Float | ValueType::Size | ValueType::Hosts);
    for (key, bound) in [("min", &fields.min), ("max", &fields.max)] {
        if let (Some(bound), false) = (bound, counted) {
            refuse(key, bound.span, "only `int`, `float`, `size` and `hosts` have it; use `pattern` for strings");
        }
    }
    let text = matches!(
        kind.value,
        ValueType::String | ValueType::Path | ValueType::Secret | ValueType::Duration | ValueType::Log
    );
    if let (Some(pattern), false) = (&fields.pattern, text) {
        refuse("pattern", pattern.span, "only strings have it; use `min` and `max`, or `values`");
    }
    if let (Some(values), true) = (&fields.values, kind.value.is_target()) {
        refuse("values", values.span, "use `of:` with the allowed hosts");
    }
    if let (Some(min), Some(max)) = (&fields.min, &fields.max)
        && min.value > max.value
    {
        diags
            .error("out-of-range", max.span, format!("`max` is {}, less than `min`", max.value))
            .and(min.span, "`min` is here")
            .help("swap them");
    }
}

/// Whether it is written as a map; a bare word is often meant as the type.
fn is_map(name: &Sp<String>, tree: &Tree, diags: &Diagnostics) -> bool {
    if matches!(tree.value, Node::Map(_) | Node::Null) {
        return true;
    }
    let help = match &tree.value {
        Node::Str(word) if ["string", "int", "float", "bool", "path", "list", "map"].contains(&word.as_str()) => {
            format!("write `{}: {{ type: {word} }}`", name.value)
        }
        _ => format!("write `{}: {{ type: string, default: … }}`", name.value),
    };
    let message = format!("expected `{{ type: … }}`, found {}", tree.value.kind());
    diags.error("wrong-type", tree.span, message).help(help);
    false
}

/// The default of a param is a plain value.
fn no_template(default: &Tree, diags: &Diagnostics) {
    let is_template = |tree: &Tree| tree.text().is_some() && has_braces(tree);
    let wrong = match &default.value {
        // braces in a list of maps are text
        Node::List(items) => items.iter().any(is_template),
        _ => has_braces(default),
    };
    if wrong {
        let message = "the default of a param cannot have templates";
        let help = "build the value where it is used, or with a `set` step";
        diags.error("wrong-value", default.span, message).help(help);
    }
}

/// A runbook is stored with each of its runs, so no secret can be in it.
fn no_secret_default(fields: &Fields, limits: &ValueLimits, help: &str, diags: &Diagnostics) {
    if let Some(Sp { value: Node::Str(text), span }) = &fields.default
        && limits.kind.value == ValueType::Secret
        && !text.contains("{{")
    {
        let message = "a secret cannot be written in the runbook";
        diags.error("secret-default", *span, message).help(help);
    }
}

impl Param {
    pub(super) fn decode(name: Sp<String>, tree: &Tree, diags: &Diagnostics) -> Option<Self> {
        if !is_map(&name, tree, diags) {
            return None;
        }
        let fields: Fields = text::decode(tree, diags)?;
        let limits = limits(&fields, diags);
        if limits.kind.value == ValueType::Log {
            diags
                .error("param-type", limits.kind.span, "a param cannot have the type `log`")
                .help("declare it under `vars`");
        }
        let from = fields.from.as_ref().and_then(|from| SecretFrom::decode(from, &limits.kind, diags));
        no_secret_default(&fields, &limits, "read it with `env` or `from`", diags);
        match &fields.default {
            Some(default) if limits.kind.is_target() => {
                Selector::decode(default, diags);
            }
            Some(default) => {
                no_template(default, diags);
                limits.typed_or_say(default, diags);
                limits.check_written_path(default, diags);
            }
            None => {}
        }
        let of = match &fields.of {
            Some(tree) if limits.kind.is_target() => Some(Selector::decode_anyway(tree, diags)),
            Some(tree) => {
                diags
                    .error("param-of", tree.span, "`of` can only be used with the type `host` or `hosts`")
                    .help("set `type: hosts`, or list the allowed values as `values:`");
                None
            }
            None => None,
        };
        let example = example(&fields, &limits, diags);
        let Fields { default, env, description, .. } = fields;
        Some(Self { name, limits, default, of, env, from, description, example })
    }

    /// Whether the value may come from `env` or `from`.
    pub fn is_given_elsewhere(&self) -> bool {
        self.env.is_some() || self.from.is_some()
    }
}

/// An example is a value that could be given, as one would type it.
fn example(fields: &Fields, limits: &ValueLimits, diags: &Diagnostics) -> Option<String> {
    let tree = fields.example.as_ref()?;
    match (&tree.value, limits.kind.is_target()) {
        (Node::Str(text), true) => Some(text.clone()),
        (_, true) => {
            diags.error("wrong-value", tree.span, "expected a selector such as `web`");
            None
        }
        (_, false) => match limits.typed_or_say(tree, diags)? {
            Value::Str(text) => Some(text.to_string()),
            Value::Secret(_) => None,
            other => Some(other.to_json().to_string()),
        },
    }
}

impl Var {
    pub(super) fn decode(name: Sp<String>, tree: &Tree, diags: &Diagnostics) -> Option<Self> {
        if !is_map(&name, tree, diags) {
            return None;
        }
        let fields: Fields = text::decode(tree, diags)?;
        let limits = limits(&fields, diags);
        if limits.kind.is_target() {
            diags
                .error("var-type", limits.kind.span, "a var cannot have the type `host` or `hosts`")
                .help("declare it under `params` or `targets`");
        }
        // of a var it is for those who read the runbook only, and is checked all the same
        let _ = example(&fields, &limits, diags);
        let from = fields.from.as_ref().and_then(|from| SecretFrom::decode(from, &limits.kind, diags));
        no_secret_default(&fields, &limits, "read it with `env` or `from`, or set it in the inventory", diags);
        if let Some(of) = &fields.of {
            diags
                .error("param-of", of.span, "`of` cannot be used on a var")
                .help("list the allowed values as `values:`");
        }
        let default = match &fields.default {
            None => None,
            Some(tree) if has_braces(tree) => Some(Sp::new(VarValue::new(tree), tree.span)),
            Some(tree) => limits.typed_or_say(tree, diags).map(|value| Sp::new(VarValue::Value(value), tree.span)),
        };
        if let Some(tree) = &fields.default {
            limits.check_written_path(tree, diags);
        }
        Some(Self { name, limits, default, env: fields.env, from })
    }

    /// The default's text, for the reference check.
    pub fn texts<'a>(&'a self, visit: &mut dyn FnMut(&'a dyn AnyText)) {
        self.default.iter().for_each(|default| default.value.texts(visit));
    }
}

impl ValueLimits {
    /// Reports a written value of the type `path` or `log` that only a shell would understand.
    pub(crate) fn check_written_path(&self, tree: &Tree, diags: &Diagnostics) {
        if let (ValueType::Path | ValueType::Log, Node::Str(text)) = (self.kind.value, &tree.value)
            && text.starts_with(['/', '{'])
        {
            refloat_action::check_written_path(&Sp::new(text.clone(), tree.span), diags);
        }
    }

    /// A value of an inventory in the form of this type: there, `yes` and `1` are booleans too.
    pub fn converted(&self, tree: &Tree) -> Tree {
        let boolean =
            if self.kind.value == ValueType::Bool { tree.text().and_then(text::yaml11::boolean) } else { None };
        boolean.map_or_else(|| tree.clone(), |value| Tree::new(value.into(), tree.span))
    }

    /// Sets its `values`; a mistake is recorded.
    pub(super) fn list(&mut self, values: &[Tree], diags: &Diagnostics) {
        let typed = |tree: &Tree| match &tree.value {
            Node::Literal(_) if self.is_list() => Some(vec![Value::as_written(tree)].into()),
            _ => self.typed_or_say(tree, diags),
        };
        let typed: Vec<_> = values.iter().map(typed).collect();
        self.values = typed.into_iter().collect();
    }

    pub fn is_list(&self) -> bool {
        self.kind.value == ValueType::List
    }

    /// The value of a node, of this type and within the limits; a mistake is recorded.
    pub fn typed_or_say(&self, tree: &Tree, diags: &Diagnostics) -> Option<Value> {
        match self.typed(&Value::as_written(tree)) {
            Ok(value) => {
                self.refuse_secrets(&value, diags);
                Some(value)
            }
            Err(why) => {
                let null = tree.value == Node::Null && tree.span.start < tree.span.end;
                let help = null.then_some("YAML reads this word as null; quote it to make it a string");
                let wrong =
                    Diagnostic::error("wrong-value", tree.span, why.to_string()).and(self.kind.span, "declared here");
                diags.push(wrong.maybe_help(help));
                None
            }
        }
    }

    /// A map or a list is stored with each run as a whole, so no secret can be in it. The error does not point at the
    /// value, which would show it.
    pub fn refuse_secrets(&self, value: &Value, diags: &Diagnostics) {
        if let Some(key) = secret_key(value) {
            let kind = if self.kind.value == ValueType::Map { "map" } else { "list" };
            let message = format!("`{key}` looks like a secret, and a {kind} is stored with the run");
            let wrong = Diagnostic::error("wrong-value", self.kind.span, message)
                .label(format!("the value of this {kind} has that key"))
                .help("move it to a param or var of its own, with `type: secret`");
            diags.push_slip(wrong);
        }
    }

    /// A value, of this type and within the limits. Text is understood where it has a form of its own, since the
    /// command line and the inventory have nothing else.
    pub fn typed(&self, value: &Value) -> Result<Value, ValueError> {
        if self.optional && value.is_null() {
            return Ok(Value::Null);
        }
        // YAML takes a bare number for one; a name or a version may well be digits
        let text = match value {
            Value::Str(_) | Value::Int(_) | Value::Float(_) | Value::Spelled(_) | Value::Bool(_) => value.to_text(),
            _ => None,
        };
        let wrong = || ValueError::Type { expected: self.wanted(), found: value.clone() };
        let typed = match self.kind.value {
            ValueType::Log => {
                let text = text.ok_or_else(wrong)?;
                text.parse::<LogName>()?;
                Value::from(text)
            }
            ValueType::String | ValueType::Host | ValueType::Hosts => Value::from(text.ok_or_else(wrong)?),
            ValueType::Path => Value::from(text.filter(|path| path.starts_with('/')).ok_or_else(wrong)?),
            ValueType::Int => match (value, text.as_deref().and_then(text::whole)) {
                (Value::Int(_), _) => value.clone(),
                (Value::Str(_) | Value::Spelled(_), Some(n)) => Value::Int(n),
                _ => return Err(wrong()),
            },
            ValueType::Float => match (value, text) {
                _ if value.is_number() => value.clone(),
                (Value::Str(_), Some(text)) => match (text.parse::<f64>(), text::whole(&text)) {
                    (Ok(n), _) => Value::float(n, &text),
                    (_, Some(n)) => Value::Int(n),
                    _ => return Err(wrong()),
                },
                _ => return Err(wrong()),
            },
            ValueType::Bool => match (value, text.as_deref()) {
                (Value::Bool(_), _) => value.clone(),
                (_, Some("true" | "True" | "TRUE")) => Value::Bool(true),
                (_, Some("false" | "False" | "FALSE")) => Value::Bool(false),
                _ => return Err(wrong()),
            },
            ValueType::Duration => {
                let text = text.ok_or_else(wrong)?;
                Dur::from_str(&text)?;
                Value::from(text)
            }
            ValueType::Size => match (value, &text) {
                (Value::Int(_), _) => value.clone(),
                (_, Some(text)) => match (Size::from_str(text), text::whole(text)) {
                    (Ok(Size(bytes)), _) => Value::Int(bytes.into()),
                    (_, Some(bytes)) => Value::Int(bytes),
                    (Err(error), _) => return Err(error.into()),
                },
                _ => return Err(wrong()),
            },
            ValueType::List => match value {
                Value::List(_) => value.clone(),
                Value::Str(text) => items(text).ok_or_else(wrong)?,
                _ => return Err(wrong()),
            },
            ValueType::Map => match value {
                Value::Map(_) => value.clone(),
                Value::Str(text) if text.trim().is_empty() => Value::Map(Arc::default()),
                Value::Str(text) => document(text).filter(|map| matches!(map, Value::Map(_))).ok_or_else(wrong)?,
                _ => return Err(wrong()),
            },
            ValueType::Secret => match (value, text) {
                (Value::Secret(_), _) => value.clone(),
                (_, Some(text)) if text.len() >= 4 => Value::secret(text),
                (_, Some(_)) => return Err(ValueError::ShortSecret),
                _ => return Err(ValueError::SecretType),
            },
        };
        match (&self.values, typed.as_list()) {
            (Some(values), Some(items)) if !values.contains(&typed) => {
                // a text with commas may be one item
                chosen(items, values).or_else(|why| chosen(std::slice::from_ref(value), values).map_err(|_| why))
            }
            _ => self.within(&typed).map(|()| typed),
        }
    }

    /// Describes the accepted values.
    pub fn in_words(&self) -> String {
        match &self.values {
            None => self.wanted().to_owned(),
            Some(values) => self.among(&values.iter().map(as_typed).collect::<Vec<_>>().join(", ")),
        }
    }

    /// Describes a choice from these values.
    pub(super) fn among(&self, values: &str) -> String {
        format!("{} {values}", if self.is_list() { SEVERAL } else { "one of" })
    }

    fn wanted(&self) -> &'static str {
        match self.kind.value {
            ValueType::String | ValueType::Secret => "a string",
            ValueType::Host | ValueType::Hosts => "a selector",
            ValueType::Log => "a path, `journal:UNIT` or `container:`",
            ValueType::Path => "an absolute path",
            ValueType::Int => "a whole number",
            ValueType::Float => "a number",
            ValueType::Bool => "true or false",
            ValueType::Duration => "a duration such as `30s`",
            ValueType::Size => "a size such as `10MiB`",
            ValueType::List => "a list",
            ValueType::Map => "a map such as `{ name: value }`",
        }
    }

    fn within(&self, value: &Value) -> Result<(), ValueError> {
        if let Some(values) = &self.values
            && !values.contains(value)
        {
            return Err(ValueError::NotListed { allowed: values.clone(), found: value.clone() });
        }
        let number = match value.unspelled() {
            #[expect(clippy::cast_precision_loss, reason = "limits are small numbers")]
            Value::Int(n) => Some(n as f64),
            Value::Float(n) => Some(n),
            _ => None,
        };
        if let (Some(n), Some(min)) = (number, self.min)
            && (n < min || n.is_nan())
        {
            return Err(ValueError::TooSmall { min, found: n });
        }
        if let (Some(n), Some(max)) = (number, self.max)
            && (n > max || n.is_nan())
        {
            return Err(ValueError::TooLarge { max, found: n });
        }
        if let (Some(pattern), Some(text)) = (&self.pattern, value.as_str())
            && !pattern.is_match(text)
        {
            return Err(ValueError::NoMatch { pattern: pattern.to_string(), found: text.to_owned() });
        }
        Ok(())
    }
}

/// The items of a list as `values` has them, each once. So a typed `7` becomes the number that is listed.
fn chosen(items: &[Value], values: &[Value]) -> Result<Value, ValueError> {
    let listed = || values.iter().filter_map(|value| if let [item] = value.as_list()? { Some(item) } else { None });
    let mut all = Vec::new();
    for item in items {
        let Some(own) = listed().find(|own| as_typed(own) == as_typed(item)) else {
            return Err(ValueError::ItemNotListed { allowed: values.to_vec(), found: item.clone() });
        };
        if !all.contains(own) {
            all.push(own.clone());
        }
    }
    Ok(all.into())
}

/// One answer of several choices of a list, each as it is typed.
pub fn joined<'a>(choices: impl IntoIterator<Item = &'a str>) -> String {
    let items = |choice: &str| items(choice).as_ref().and_then(Value::as_list).unwrap_or_default().to_vec();
    as_typed(&choices.into_iter().flat_map(items).collect())
}

/// The list that a text stands for.
fn items(text: &str) -> Option<Value> {
    match text.trim() {
        // nothing is no item
        "" => Some(Vec::new().into()),
        _ if is_document(text) => document(text).filter(|list| list.as_list().is_some()),
        _ => Some(text.split(',').map(|item| Value::str(item.trim())).collect()),
    }
}

/// A key, at any depth, whose name suggests a secret and whose value is written out.
fn secret_key(value: &Value) -> Option<&str> {
    let is_written = |value: &Value| value.as_str().is_some_and(|text| !text.is_empty() && !text.contains("{{"));
    match value {
        Value::List(items) => items.iter().find_map(secret_key),
        Value::Map(entries) => entries.iter().find_map(|(key, value)| {
            if looks_secret(key) && is_written(value) { Some(key.as_str()) } else { secret_key(value) }
        }),
        _ => None,
    }
}

/// Whether a list is typed as JSON, or as YAML with maps. Anything else is items with commas, such as `[::1]:80,[::2]:80`.
fn is_document(text: &str) -> bool {
    let inside = text.trim_start().strip_prefix('[');
    inside.is_some_and(|inside| {
        inside.trim_start().starts_with('{') || serde_json::from_str::<serde_json::Value>(text).is_ok()
    })
}

/// The value of a text in YAML or JSON.
fn document(text: &str) -> Option<Value> {
    let diags = Diagnostics::new();
    let tree = text::parse(SourceId::default(), text, &diags)?;
    // decoding finds duplicate keys
    text::decode::<Tree>(&tree, &diags);
    (!diags.has_errors()).then(|| Value::as_written(&tree))
}

/// A value as a user types it.
pub fn as_typed(value: &Value) -> String {
    let is_word = |item: &Value| item.to_text().is_some_and(|text| !text.contains(',') && text == text.trim());
    match value {
        Value::List(items) if items.iter().all(is_word) => items.iter().map(as_typed).collect::<Vec<_>>().join(","),
        other => other.to_text().unwrap_or_else(|| other.to_json().to_string()),
    }
}

fn all_shown(values: &[Value]) -> String {
    let one = |value: &Value| if value.as_list().is_some() { format!("`{}`", as_typed(value)) } else { shown(value) };
    values.iter().map(one).collect::<Vec<_>>().join(", ")
}

fn shown(value: &Value) -> String {
    match value {
        Value::Str(text) => format!("`{text}`"),
        Value::Spelled(number) => format!("`{}`", number.written()),
        Value::Int(_) | Value::Float(_) | Value::Bool(_) => format!("`{}`", value.to_json()),
        other => other.kind().to_owned(),
    }
}

#[cfg(test)]
mod tests;
