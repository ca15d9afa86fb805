//! Resolves values that the operator does not type: from the environment, from files and programs of the controller, and
//! from the defaults of parts.

use indexmap::IndexMap;

use refloat_base::diag::Diagnostics;
use refloat_runbook::{Param, Runbook, SecretFrom, ValueLimits, ValueType, Var};
use refloat_template::Value;
use refloat_text::{Node, Sp, Tree};

use super::OperatorInputs;

/// Resolves the params of parts that their `use` step does not set.
pub(super) fn of_parts(
    runbook: &Runbook,
    given: &OperatorInputs<'_>,
    diags: &Diagnostics,
) -> IndexMap<String, IndexMap<String, Value>> {
    let mut parts = IndexMap::new();
    for (step, uses, book) in runbook.parts() {
        let mut values = IndexMap::new();
        let open = |(name, param): &(&String, &Param)| {
            !param.limits.kind.value.is_target() && !uses.params.contains_key(*name)
        };
        for (name, param) in book.params.iter().filter(open) {
            let default = || param.limits.typed_or_say(param.default.as_ref()?, diags);
            match external_value(param, given, diags).or_else(default) {
                Some(value) => drop(values.insert(name.clone(), value)),
                None if param.default.is_some() => {}
                None if param.limits.optional => drop(values.insert(name.clone(), Value::Null)),
                None => {
                    let message = format!("param `{name}` of `{}` has no value", book.name.value);
                    let mut help = format!("write `params: {{ {name}: … }}` below `use`");
                    if let Some(variable) = &param.env {
                        help = format!("{help}, or set {variable}");
                    }
                    diags
                        .error("missing-param", uses.runbook.span, message)
                        .and(param.name.span, "declared here")
                        .help(help);
                }
            }
        }
        parts.insert(step.path.clone(), values);
    }
    parts
}

/// Reads a param from its `env` variable, or else from its `from`.
pub(super) fn external_value(param: &Param, given: &OperatorInputs<'_>, diags: &Diagnostics) -> Option<Value> {
    let from_env = || (given.env)(param.env.as_ref()?).filter(|text| !text.is_empty());
    match from_env() {
        // an empty variable counts as unset, as in most programs
        Some(text) => Some(said(text, &param.limits, &param.name, diags)),
        None => secret(param.from.as_ref()?, &param.limits, &param.name, given, diags),
    }
}

/// Fetches a secret from its source. Returns a placeholder if the lookup is deferred.
fn secret(
    from: &SecretFrom,
    limits: &ValueLimits,
    name: &Sp<String>,
    given: &OperatorInputs<'_>,
    diags: &Diagnostics,
) -> Option<Value> {
    let text = match from {
        SecretFrom::Env(variable) => (given.env)(variable).filter(|text| !text.is_empty())?,
        other => match (given.secrets)(other) {
            Ok(Some(text)) => text,
            Ok(None) => return Some(Value::secret("not asked before the run".to_owned())),
            Err(why) => {
                let message = format!("cannot get the secret `{}`: {why}", name.value);
                diags.error("no-secret", name.span, message);
                // already reported
                return Some(Value::Null);
            }
        },
    };
    Some(said(text, limits, name, diags))
}

/// Converts text to the declared type. Reports errors to `diags` and returns null for them.
fn said(text: String, limits: &ValueLimits, name: &Sp<String>, diags: &Diagnostics) -> Value {
    limits.typed_or_say(&Tree::new(Node::Str(text), name.span), diags).unwrap_or(Value::Null)
}

/// Resolves the vars with `env` or `from`, for hosts that have no value in the inventory. With `secrets`, resolves only
/// secret vars, since a stored plan has the others.
pub(super) fn of_vars(
    book: &Runbook,
    secrets: bool,
    given: &OperatorInputs<'_>,
    diags: &Diagnostics,
) -> Vec<(VarName, Value)> {
    let from = |(name, var): (&String, &Var)| {
        let value = match var.env.as_deref().and_then(given.env).filter(|text| !text.is_empty()) {
            Some(text) => said(text, &var.limits, &var.name, diags),
            None => secret(var.from.as_ref()?, &var.limits, &var.name, given, diags)?,
        };
        Some(((book.name.value.clone(), name.clone()), value))
    };
    let wanted = |(_, var): &(&String, &Var)| !secrets || var.limits.kind.value == ValueType::Secret;
    book.vars.iter().filter(wanted).filter_map(from).collect()
}

/// Runbook name and var name.
pub(super) type VarName = (String, String);
