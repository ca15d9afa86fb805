//! Reports unsupported features of an Ansible inventory, where a runbook depends on them.

use std::collections::{HashMap, HashSet};

use super::vault;
use refloat_base::diag::Diagnostic;
use refloat_inventory::{Host, InVault};
use refloat_runbook::{Runbook, ValueType, Var};
use refloat_text::{Node, Scalar, Tree};

const UNSUPPORTED: &str = "inventory-unsupported";

/// Reports the problems with connecting to these hosts in one run.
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

/// Reports the runbook's vars that are unusable on these hosts. `is_given` says whether a var is set by the environment.
pub fn vars<'a>(
    book: &Runbook,
    hosts: impl Iterator<Item = &'a Host>,
    is_given: impl Fn(&str) -> bool,
) -> Vec<Diagnostic> {
    let of_host = |host| book.vars.values().map(move |var| (host, var));
    // skip vars that still await decryption
    let open = |(host, var): &(&Host, &Var)| vault::need(host, var, is_given(&var.name)).is_none();
    let found = hosts.flat_map(of_host).filter(open).filter_map(|(host, one)| var(host, one, is_given(&one.name)));
    once_for_each_place(found)
}

fn var(host: &Host, var: &Var, is_given: bool) -> Option<Diagnostic> {
    const AS_SECRET: &str = "declare it with `type: secret`";
    let (name, is_secret) = (&var.name.value, var.limits.kind.value == ValueType::Secret);
    let cannot = |span, why: &str| {
        Diagnostic::error(UNSUPPORTED, span, format!("cannot use `{name}` of `{}`: {why}", host.name))
    };
    let supply = || match &var.env {
        Some(variable) => format!("export its value as {}", variable.as_str()),
        None => format!("add a second inventory (-i FILE) with `vars: {{ {name}: VALUE }}`"),
    };
    let Some(found) = host.vars.get(name) else {
        let (InVault::Maybe(file), false) = (host.vars.vault(name), is_given) else { return None };
        let message = format!("cannot tell whether this encrypted file sets vars of the runbook, such as `{name}`");
        let help = format!("if it does, {AS_SECRET}, or {}", supply());
        return Some(Diagnostic::warning("inventory-ignored", file, message).help(help));
    };
    let (written, is_encrypted) = (found.written.span, found.vault == InVault::Yes);
    match &found.value {
        Ok(value) if found.is_secret() => {
            let why = if is_encrypted { "it is encrypted with Ansible Vault" } else { "it contains a password" };
            (!is_secret).then(|| cannot(value.span, why).help(AS_SECRET))
        }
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
                _ => format!("check the Vault password, or {}", supply()),
            };
            let error = cannot(written, why).help(help);
            Some(if written == why.span { error } else { error.and(why.span, "because of this") })
        }
    }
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
