//! Reports what refloat cannot use of an Ansible inventory, as far as a runbook needs it.

use std::collections::{HashMap, HashSet};

use crate::base::diag::Diagnostic;
use crate::inventory::Host;
use crate::runbook::{Runbook, ValueType, Var};
use crate::text::{Node, Scalar, Tree};

const UNSUPPORTED: &str = "inventory-unsupported";

/// What stands in the way of connecting to these hosts in one run.
pub fn connections<'a>(hosts: impl Iterator<Item = &'a Host>) -> Vec<Diagnostic> {
    let (mut found, mut machines) = (Vec::new(), HashMap::new());
    for host in hosts {
        let Host { name, details, .. } = host;
        found.extend(details.unusable.iter().map(|why| {
            Diagnostic::error(UNSUPPORTED, why.span, format!("cannot connect to `{name}`: {}", why.value))
                .help("leave the host out, or set its `connect` in a second inventory in refloat's format")
        }));
        found.extend(details.ignored.iter().map(|why| Diagnostic::warning("inventory-ignored", why.span, &why.value)));
        if let Some(other) = machines.insert(details.same_as.as_ref().unwrap_or(name), host) {
            let message = format!("`{}` and `{name}` are the same machine", other.name);
            let error = Diagnostic::error("same-machine", host.span, message).and(other.span, "the other host");
            found.push(error.help("a run can use only one of them"));
        }
    }
    once_for_each_place(found)
}

/// The vars of a runbook that these hosts have and refloat cannot use. `is_given`: it has a value from the environment.
pub fn vars<'a>(
    book: &Runbook,
    hosts: impl Iterator<Item = &'a Host>,
    is_given: impl Fn(&str) -> bool,
) -> Vec<Diagnostic> {
    let of_host = |host| book.vars.values().map(move |var| (host, var));
    let found = hosts
        .flat_map(of_host)
        .filter(|(host, var): &(&Host, _)| host.vars.contains_key(&*var.name) || !is_given(&var.name));
    once_for_each_place(found.filter_map(|(host, declared)| var(host, declared)))
}

fn var(host: &Host, var: &Var) -> Option<Diagnostic> {
    let (name, details) = (&var.name.value, &host.details);
    let cannot = |span, why: &str| {
        Diagnostic::error(UNSUPPORTED, span, format!("cannot use `{name}` of `{}`: {why}", host.name))
    };
    if let Some(value) = host.vars.get(name) {
        if matches!(var.limits.kind.value, ValueType::Int | ValueType::Float | ValueType::Size) && is_octal(value) {
            return Some(
                cannot(value.span, "Ansible reads it as an octal number").help("write it without a leading zero"),
            );
        }
        let is_exposed = details.passwords.contains(name) && var.limits.kind.value != ValueType::Secret;
        return is_exposed.then(|| cannot(value.span, "it contains a password").help("declare it with `type: secret`"));
    }
    let help = match &var.env {
        Some(variable) => format!("export its value as {}", variable.as_str()),
        None => format!("add a second inventory (-i FILE) with `vars: {{ {name}: VALUE }}`"),
    };
    if let Some(why) = details.unresolved.get(name) {
        let written = details.written.iter().rev().find_map(|vars| vars.get(name))?.span;
        let error = cannot(written, why).help(help);
        return Some(if written == why.span { error } else { error.and(why.span, "because of this") });
    }
    let message = format!("cannot tell whether this encrypted file sets vars of the runbook, such as `{name}`");
    Some(
        Diagnostic::warning("inventory-ignored", *details.encrypted.last()?, message)
            .help(format!("if it does, {help}")),
    )
}

/// Whether a number such as `010` has another value in Ansible than here.
fn is_octal(value: &Tree) -> bool {
    let Node::Literal(literal) = &value.value else { return false };
    matches!((literal.scalar(), literal.written().parse::<i128>()), (Scalar::Int(there), Ok(here)) if there != here)
}

/// One line may be about thousands of hosts.
pub fn once_for_each_place(found: impl IntoIterator<Item = Diagnostic>) -> Vec<Diagnostic> {
    let mut seen = HashSet::new();
    found.into_iter().filter(|finding| seen.insert((finding.span, finding.code))).collect()
}
