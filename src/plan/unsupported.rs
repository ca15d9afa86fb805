//! Reports unsupported features of an Ansible inventory, where a runbook depends on them.

use std::collections::{HashMap, HashSet};

use super::vault;
use refloat_base::diag::Diagnostic;
use refloat_base::span::{Sources, Span};
use refloat_inventory::{Host, InVault, PlayVar};
use refloat_runbook::{Runbook, ValueType, Var, VarValue};
use refloat_text::{self as text, Node, Scalar, Tree};

const UNSUPPORTED: &str = "inventory-unsupported";

/// Reports the problems with connecting to these hosts in one run.
pub fn connections<'a>(hosts: impl Iterator<Item = &'a Host>) -> Vec<Diagnostic> {
    let mut found = Vec::new();
    let mut machines = HashMap::new();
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

/// Reports the runbook's vars that are unusable on these hosts. `is_given` says whether a var is set by the environment.
pub fn vars<'a>(
    book: &Runbook,
    hosts: impl Iterator<Item = &'a Host>,
    is_built_in: bool,
    is_given: impl Fn(&str) -> bool,
) -> Vec<Diagnostic> {
    let of_host = |host| book.vars.values().map(move |var| (host, var));
    let found = hosts.flat_map(of_host).filter_map(|(host, one)| var(host, one, is_built_in, is_given(&one.name)));
    once_for_each_place(found)
}

/// Why a var is unusable on a host. One that still awaits decryption is not judged.
pub(super) fn var(host: &Host, var: &Var, is_built_in: bool, is_given: bool) -> Option<Diagnostic> {
    const AS_SECRET: &str = "declare it with `type: secret`";
    let name = &var.name.value;
    let is_secret = var.limits.kind.value == ValueType::Secret;
    let cannot = |span, why: &str| {
        Diagnostic::error(UNSUPPORTED, span, format!("cannot use `{name}` of `{}`: {why}", host.name))
    };
    let supply = || match &var.env {
        Some(variable) => format!("export its value as {}", variable.as_str()),
        None => format!("add a second inventory (-i FILE) with `vars: {{ {name}: VALUE }}`"),
    };
    let Some(found) = host.vars.get(name) else {
        if is_given || is_built_in {
            return None;
        }
        let other = host.vars.set_by_plays(name).into_iter().find(|set| !is_default(set, var))?;
        let why = format!("the inventory lacks it, and Ansible takes it from {}", other.file.display());
        return Some(cannot(var.name.span, &why).help(format!("set it in the inventory, or {}", supply())));
    };
    if vault::need(host, var, is_given).is_some() {
        return None;
    }
    // an encrypted file overrides the top of a second inventory, but not its hosts and groups
    let overrule = || {
        if host.name.is_controller() {
            return "move it to a file that is not encrypted".to_owned();
        }
        format!(
            "add a second inventory (-i FILE) with `groups: {{ settled: {{ hosts: \"*\", vars: {{ {name}: VALUE }} }} }}`"
        )
    };
    let written = found.written.span;
    let is_encrypted = found.vault == InVault::Yes;
    match &found.value {
        Ok(_) if found.is_secret() && is_secret => None,
        Ok(value) if is_encrypted => Some(
            cannot(value.span, "it is encrypted with Ansible Vault").help(format!("{AS_SECRET}, or {}", overrule())),
        ),
        Ok(value) if found.is_secret() => Some(cannot(value.span, "it contains a password").help(AS_SECRET)),
        Ok(value) => {
            let is_number = matches!(var.limits.kind.value, ValueType::Int | ValueType::Float | ValueType::Size);
            let help = "write it without a leading zero";
            (is_number && is_octal(value)).then(|| cannot(value.span, "Ansible reads it as an octal number").help(help))
        }
        Err(_) if is_given => None,
        Err(why) => {
            let help = match found.vault {
                InVault::No => supply(),
                InVault::Yes if !is_secret => format!("{AS_SECRET}, or {}", supply()),
                InVault::Maybe(_) if var.env.is_none() => format!("check the Vault password, or {}", overrule()),
                _ => format!("check the Vault password, or {}", supply()),
            };
            let error = cannot(written, why).help(help);
            Some(if written == why.span { error } else { error.and(why.span, "because of this") })
        }
    }
}

/// Whether a play or a role gives a var the value that it has anyway.
fn is_default(set: &PlayVar, var: &Var) -> bool {
    match var.default.as_ref().map(|default| &default.value) {
        Some(VarValue::Value(value)) => set.is(&text::from_json(&value.to_json(), Span::NOWHERE)),
        Some(VarValue::Data(_)) => false,
        None => var.limits.optional && set.is_empty(),
    }
}

/// Whether a runbook is one of refloat's own.
pub fn is_built_in(book: &Runbook, sources: &Sources) -> bool {
    sources.get(book.name.span.source).name.starts_with(text::built_in::ROOT)
}

/// Whether a number such as `010` has another value in Ansible than here.
fn is_octal(value: &Tree) -> bool {
    let Node::Literal(literal) = &value.value else { return false };
    matches!((literal.scalar(), literal.written().parse::<i128>()), (Scalar::Int(there), Ok(here)) if there != here)
}

/// Keeps one diagnostic per span and code, since one line may affect thousands of hosts.
pub fn once_for_each_place(found: impl IntoIterator<Item = Diagnostic>) -> Vec<Diagnostic> {
    let mut seen = HashSet::new();
    found.into_iter().filter(|finding| seen.insert((finding.span, finding.code))).collect()
}
