//! Resolves params: from the command line, else the environment, else the default.

use std::sync::Arc;

use indexmap::IndexMap;

use refloat_base::diag::{Diagnostic, Diagnostics};
use refloat_base::nearest::nearest;
use refloat_base::secret::MASK;
use refloat_base::span::{Sources, Span};
use refloat_inventory::{Host, HostName, Inventory, NameMeaning, Selector, SelectorNames};
use refloat_runbook::{Param, Runbook, Var, VarValue};
use refloat_template::Value;
use refloat_text::{Node, Tree};

use super::OperatorInputs;
use super::external_values::external_value;

#[derive(Debug, Default)]
pub(super) struct Resolved {
    pub(super) params: IndexMap<String, Value>,
    pub(super) targets: IndexMap<String, Vec<HostName>>,
    pub(super) awaited: Vec<String>,
}

impl Resolved {
    /// The values of the params that are not awaited.
    pub(super) fn known(&self) -> IndexMap<String, Value> {
        let mut known = self.params.clone();
        known.retain(|name, _| !self.awaited.contains(name));
        known
    }

    fn await_param(&mut self, param: &Param, inventory: &Inventory) {
        let name = &param.name.value;
        match &param.of {
            _ if !param.limits.kind.is_target() => drop(self.params.insert(name.clone(), Value::unknown(until(name)))),
            Some(of) => drop(self.targets.insert(name.clone(), self.candidates(of, inventory))),
            None => drop(self.targets.insert(name.clone(), inventory.all_hosts())),
        }
        self.awaited.push(name.clone());
    }

    fn awaits(&self, selector: &Selector) -> bool {
        selector.names().iter().any(|name| self.awaited.contains(&name.value))
    }

    /// All hosts that a selector may come to mean. `validate` has reported one that does not resolve.
    fn candidates(&self, selector: &Selector, inventory: &Inventory) -> Vec<HostName> {
        let is_awaited = |name: &str| self.awaited.iter().any(|own| own == name);
        selector.candidates(&Static { inventory, targets: &self.targets }, &is_awaited).unwrap_or_default()
    }
}

/// The moment at which an awaited param becomes known.
pub(super) fn until(name: &str) -> String {
    format!("`{name}` is given")
}

impl super::Plan {
    /// Whether a value is unknown until this moment because its param is awaited.
    pub fn awaits(&self, moment: &str) -> bool {
        self.awaited.iter().any(|name| until(name) == moment)
    }
}

/// A supplied param value, with the span of its name.
pub(super) struct GivenValue {
    value: Tree,
    name: Span,
    /// Formats a param name in the syntax that supplied it, for help messages.
    how: fn(&str) -> String,
}

/// Registers each `-p` value as a source, so that diagnostics can point into it.
pub(super) fn place(given: &OperatorInputs<'_>, sources: &mut Sources) -> IndexMap<String, GivenValue> {
    let written = given.written.iter().flat_map(|(params, _)| *params).map(|(name, value)| {
        (name.value.clone(), GivenValue { value: value.clone(), name: name.span, how: |name| format!("`{name}`") })
    });
    let mut all: IndexMap<String, GivenValue> = written.collect();
    for (name, text) in given.params {
        let source = sources.add(format!("-p {name}"), text.as_str());
        let span = Span::new(source, 0..text.len());
        let value = Tree::new(Node::Str(text.clone()), span);
        all.insert(name.clone(), GivenValue { value, name: span, how: |name| format!("`-p {name}=…`") });
    }
    all
}

/// A value that was copied from a page or a report may have lost a part. A test has such values, and reaches no host.
fn refuse_masks(values: &IndexMap<String, GivenValue>, given: &OperatorInputs<'_>, diags: &Diagnostics) {
    for (name, _) in given.params.iter().filter(|(_, text)| text.contains(MASK)) {
        let message = format!("the value of `{name}` has `{MASK}` in it, which stands for a hidden text");
        diags.push(
            Diagnostic::placeless("wrong-value", message)
                .help(format!("give the real value with {}", (values[name].how)(name))),
        );
    }
}

pub(super) fn resolve(
    runbook: &Runbook,
    inventory: &Inventory,
    values: &IndexMap<String, GivenValue>,
    given: &OperatorInputs<'_>,
    diags: &Diagnostics,
) -> Resolved {
    for (name, value) in values {
        if !runbook.params.contains_key(name) {
            let near = nearest(name, runbook.params.keys().map(String::as_str));
            let known: Vec<&str> = runbook.params.keys().map(String::as_str).collect();
            let help = near.map_or_else(
                || format!("its params are: {}", known.join(", ")),
                |near| format!("did you mean {}?", (value.how)(near)),
            );
            let message = format!("runbook `{}` has no param `{name}`", runbook.name.value);
            diags.error("unknown-param", value.name, message).help(help);
        }
    }
    refuse_masks(values, given, diags);
    let mut resolved = Resolved::default();
    for (name, param) in &runbook.params {
        let written = values.get(name).map(|given| given.value.clone());
        if written.is_none()
            && !param.limits.kind.is_target()
            && let Some(value) = external_value(param, given, diags)
        {
            resolved.params.insert(name.clone(), value);
            continue;
        }
        let from_env = || {
            let text = (given.env)(param.env.as_ref()?).filter(|text| !text.is_empty())?;
            Some(Tree::new(Node::Str(text), param.name.span))
        };
        let tree = match (written.or_else(from_env), &param.default) {
            (Some(tree), _) => tree,
            (None, Some(default)) => default.clone(),
            (None, None) if param.limits.optional && param.limits.kind.is_target() => {
                resolved.targets.insert(name.clone(), Vec::new());
                continue;
            }
            (None, None) if param.limits.optional => {
                resolved.params.insert(name.clone(), Value::Null);
                continue;
            }
            (None, None) if given.dry && runbook.alert.is_some() && !param.is_given_elsewhere() => {
                resolved.await_param(param, inventory);
                continue;
            }
            (None, None) => {
                diags.push(missing(param, given));
                continue;
            }
        };
        if param.limits.kind.is_target() {
            if let Some(group) = missing_group(name, runbook, inventory)
                && !values.contains_key(name)
            {
                let message = format!("the inventory has no group `{group}`");
                diags.error("unknown-hosts", tree.span, message).help(format!(
                    "name the hosts with `-p {name}=GROUP` or `-p {name}=HOST,HOST`; `refloat diagnose` finds them"
                ));
            } else if let Some(hosts) = hosts_of(param, &tree, runbook, inventory, &resolved, diags) {
                resolved.targets.insert(name.clone(), hosts);
            }
        } else if let Some(value) = param.limits.typed_or_say(&tree, diags) {
            resolved.params.insert(name.clone(), value);
        }
    }
    for (name, target) in &runbook.targets {
        if resolved.awaits(&target.selector) {
            resolved.targets.insert(name.clone(), resolved.candidates(&target.selector, inventory));
            resolved.awaited.push(name.clone());
        } else if let Some(hosts) = hosts(&target.selector, runbook, inventory, &resolved, diags) {
            resolved.targets.insert(name.clone(), hosts);
        }
    }
    resolved
}

/// The group of `applies_to` that is the default of a param, if the inventory lacks it.
fn missing_group<'a>(param: &str, runbook: &'a Runbook, inventory: &Inventory) -> Option<&'a str> {
    let needed = runbook.applies_to.iter().find(|needed| needed.param(&runbook.params) == Some(param))?;
    (needed.group != "all" && inventory.look_up(&needed.group).is_empty()).then_some(&needed.group)
}

/// Resolves a selector. Reports errors, except those caused by a param or target that has already failed.
fn hosts(
    selector: &Selector,
    runbook: &Runbook,
    inventory: &Inventory,
    resolved: &Resolved,
    diags: &Diagnostics,
) -> Option<Vec<HostName>> {
    let is_target = |name: &String| {
        runbook.targets.contains_key(name)
            || runbook.params.get(name).is_some_and(|param| param.limits.kind.value.is_target())
    };
    let is_lost = |name: &String| is_target(name) && !resolved.targets.contains_key(name);
    match selector.resolve(&Static { inventory, targets: &resolved.targets }) {
        Ok(hosts) => Some(hosts),
        Err(_) if diags.has_errors() && selector.names().iter().any(|name| is_lost(&name.value)) => None,
        Err(diagnostic) => {
            diags.push(diagnostic);
            None
        }
    }
}

fn missing(param: &Param, given: &OperatorInputs<'_>) -> Diagnostic {
    let what = param.description.as_ref().map(|text| format!(": {text}")).unwrap_or_default();
    let message = format!("param `{}` has no value{what}", param.name.value);
    if let Some((_, place)) = given.written {
        return Diagnostic::error("missing-param", place, message).help("write it below `params:`");
    }
    let mut help = format!("set it: -p {}={}", param.name.value, param.example.as_deref().unwrap_or("…"));
    if let Some(variable) = &param.env {
        help = format!("{help}, or set {variable}");
    }
    Diagnostic::error("missing-param", param.name.span, message).help(help)
}

/// Converts a JSON list of hosts, as sent by param files and the API, to comma-separated text. Other text is unchanged.
pub fn listed(text: &str) -> String {
    serde_json::from_str::<Vec<String>>(text).map_or_else(|_| text.to_owned(), |names| names.join(","))
}

/// The hosts that the value of a param names, if it is a valid selector or a list of them.
pub fn named_hosts(text: &str, inventory: &Inventory) -> Option<Vec<HostName>> {
    let parts =
        listed(text).split(',').map(|part| Tree::new(Node::Str(part.trim().to_owned()), Span::NOWHERE)).collect();
    let selector = Selector::decode(&Tree::new(Node::List(parts), Span::NOWHERE), &Diagnostics::new())?;
    selector.resolve(inventory).ok()
}

fn hosts_of(
    param: &Param,
    tree: &Tree,
    runbook: &Runbook,
    inventory: &Inventory,
    resolved: &Resolved,
    diags: &Diagnostics,
) -> Option<Vec<HostName>> {
    let text = match &tree.value {
        Node::Str(text) if listed(text) != *text => {
            let tree = Tree::new(Node::Str(listed(text)), tree.span);
            return hosts_of(param, &tree, runbook, inventory, resolved, diags);
        }
        // command-line values may be comma-separated lists
        Node::Str(text) if text.contains(',') => {
            // a `-p` value is its own source, so each element gets an exact span
            let exact = (tree.span.end - tree.span.start) as usize == text.len();
            let mut at = tree.span.start as usize;
            let mut parts = Vec::new();
            for part in text.split(',') {
                let start = at + part.len() - part.trim_start().len();
                let end = start + part.trim().len();
                let span = if exact { Span::new(tree.span.source, start..end) } else { tree.span };
                parts.push(Tree::new(Node::Str(part.trim().to_owned()), span));
                at += part.len() + 1;
            }
            Tree::new(Node::List(parts), tree.span)
        }
        _ => tree.clone(),
    };
    let resolve = |selector: &Selector| hosts(selector, runbook, inventory, resolved, diags);
    let hosts = if text.value.text().is_some_and(|text| text.trim().is_empty()) {
        // an empty string means no hosts
        Vec::new()
    } else {
        resolve(&Selector::decode(&text, diags)?)?
    };
    if hosts.is_empty() && param.limits.optional {
        return Some(hosts);
    }
    let wrong = |message: String| {
        diags.error("wrong-hosts", tree.span, message).and(param.name.span, "declared here");
    };
    if let Some(of) = &param.of {
        let allowed = resolve(of)?;
        let strangers: Vec<&str> = hosts.iter().filter(|h| !allowed.contains(h)).map(HostName::as_str).collect();
        if !strangers.is_empty() {
            wrong(format!("{} is not allowed for `{}`", strangers.join(", "), param.name.value));
            return None;
        }
    }
    #[expect(clippy::cast_precision_loss, reason = "an inventory has far fewer hosts than 2^52")]
    let count = hosts.len() as f64;
    if param.limits.kind.value == refloat_runbook::ValueType::Host && hosts.len() != 1 {
        wrong(format!("`{}` takes one host, found {}", param.name.value, hosts.len()));
        return None;
    }
    if param.limits.min.is_some_and(|min| count < min) || param.limits.max.is_some_and(|max| count > max) {
        wrong(format!("`{}` cannot be {} hosts", param.name.value, hosts.len()));
        return None;
    }
    Some(hosts)
}

/// Name lookup before any pick.
pub(super) struct Static<'a> {
    pub(super) inventory: &'a Inventory,
    pub(super) targets: &'a IndexMap<String, Vec<HostName>>,
}

impl SelectorNames for Static<'_> {
    fn look_up(&self, name: &str) -> Vec<NameMeaning> {
        let target = self.targets.get(name).map(|hosts| NameMeaning { kind: "target", hosts: hosts.clone() });
        target.map_or_else(|| self.inventory.look_up(name), |target| vec![target])
    }

    fn known(&self) -> Vec<String> {
        self.targets.keys().cloned().chain(self.inventory.known()).collect()
    }

    fn all_hosts(&self) -> Vec<HostName> {
        self.inventory.all_hosts()
    }
}

/// Checks the inventory's values of declared vars, for the hosts that a plan may touch.
pub(super) fn check_vars(runbook: &Runbook, hosts: &[&Host], diags: &Diagnostics) {
    for (name, Var { limits, .. }) in &runbook.vars {
        let found = hosts.iter().filter_map(|host| host.vars.get(name));
        let mut last = None;
        // the message would quote a password
        for tree in found.filter(|var| !var.is_secret()).filter_map(|var| var.value.ok()) {
            // consecutive hosts usually share the value
            if last.replace(Arc::clone(&tree)).is_some_and(|last| Arc::ptr_eq(&last, &tree)) {
                continue;
            }
            // a value with expressions is type-checked when it is read
            match VarValue::new(&tree) {
                VarValue::Value(_) => drop(limits.typed_or_say(&limits.converted(&tree), diags)),
                VarValue::Data(_) => limits.refuse_secrets(&Value::as_written(&tree), diags),
            }
        }
    }
}
