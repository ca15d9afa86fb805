//! Which values of Ansible Vault a runbook needs. Only those are decrypted.

use crate::base::diag::Diagnostic;
use crate::inventory::{Host, InVault, Need, VaultError, Via};
use crate::runbook::{Runbook, ValueType, Var};

/// Decrypts what the vars of a runbook need on a host. Returns findings on files that stay encrypted. `is_given`: the var has a
/// value from the environment.
pub(super) fn decrypt(book: &Runbook, host: &mut Host, is_given: impl Fn(&str) -> bool) -> Vec<Diagnostic> {
    let mut findings = Vec::new();
    for (name, var) in &book.vars {
        let Some(need) = need(host, var, is_given(name)) else { continue };
        if let (Err(why), InVault::Maybe(file)) = (host.vars.decrypt(name, need), host.vars.vault(name)) {
            let message = format!("cannot tell whether this encrypted file sets the secret `{name}`");
            // with a wrong password Ansible stops, too
            let finding = match why {
                VaultError::NoPassword | VaultError::NotInstalled => {
                    Diagnostic::warning("inventory-ignored", file, message)
                }
                VaultError::Failed(_) | VaultError::NotVars => {
                    Diagnostic::error("inventory-unsupported", file, message)
                }
            };
            findings.push(finding.help(why.to_string()));
        }
    }
    findings
}

/// Replaces the clear values that the opened files show to be wrong. It comes after [`decrypt`] for all hosts, which share
/// files. Returns a warning if they have another address, port or user: those cannot be kept secret.
pub(super) fn correct(book: &Runbook, host: &mut Host, is_given: impl Fn(&str) -> bool) -> Option<Diagnostic> {
    for name in book.vars.keys().filter(|name| !is_given(name)) {
        if host.vars.overridden(name).is_some() {
            // a failure shows as the reason why it has no value
            let _ = host.vars.decrypt(name, Need::Required);
        }
    }
    host.details.login_vars.iter().filter(|_| host.connect.via == Via::Ssh).find_map(|name| {
        let place = host.vars.overridden(name)?.written.span;
        let message = format!("an encrypted file changes `{name}` of `{}`, which refloat does not follow", host.name);
        let help = "set the host's `connect` in a second inventory in refloat's format";
        Some(Diagnostic::warning("inventory-ignored", place, message).help(help))
    })
}

/// How much a var needs what is still encrypted. Only a secret can have a value from there.
pub(super) fn need(host: &Host, var: &Var, is_given: bool) -> Option<Need> {
    let vault = Some(host.vars.vault(&var.name)).filter(|vault| *vault != InVault::No)?;
    let is_secret = var.limits.kind.value == ValueType::Secret;
    match host.vars.get(&var.name).map(|found| found.value.is_ok()) {
        // an encrypted file may override it
        Some(true) => is_secret.then_some(Need::Wanted),
        _ if is_given => None,
        // if no encrypted file has what it refers to, its `default` counts
        Some(false) => (is_secret || vault != InVault::Yes).then_some(Need::Required),
        None if var.default.is_some() || var.limits.optional => is_secret.then_some(Need::Wanted),
        None => is_secret.then_some(Need::Required),
    }
}
