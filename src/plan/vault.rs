//! Decrypts only the Ansible Vault values that a runbook needs.

use refloat_base::diag::Diagnostic;
use refloat_inventory::{DecryptionNeed, Host, InVault, VaultError, Via};
use refloat_runbook::{Runbook, ValueType, Var};

/// Decrypts the runbook's vars on a host, and returns diagnostics for files that stay encrypted. `is_given` says whether a
/// var is set by the environment.
pub(super) fn decrypt(book: &Runbook, host: &mut Host, is_given: impl Fn(&str) -> bool) -> Vec<Diagnostic> {
    let mut findings = Vec::new();
    for (name, var) in &book.vars {
        let Some(need) = need(host, var, is_given(name)) else { continue };
        if let (Err(why), InVault::Maybe(file)) = (host.vars.decrypt(name, need), host.vars.vault(name)) {
            let message = format!("cannot tell whether this encrypted file sets the secret `{name}`");
            // Ansible also stops on a wrong password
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

/// Replaces plain values that decrypted files override. Call it after [`decrypt`] has run for all hosts, since they share
/// files. An overridden address, port or user only gives a warning: those cannot be kept secret.
pub(super) fn correct(book: &Runbook, host: &mut Host, is_given: impl Fn(&str) -> bool) -> Option<Diagnostic> {
    for name in book.vars.keys().filter(|name| !is_given(name)) {
        if host.vars.overridden(name).is_some() {
            // a failure surfaces later, as the reason why the var has no value
            let _ = host.vars.decrypt(name, DecryptionNeed::Required);
        }
    }
    host.details.login_vars.iter().filter(|_| host.connect.via == Via::Ssh).find_map(|name| {
        let place = host.vars.overridden(name)?.written.span;
        let message = format!("an encrypted file changes `{name}` of `{}`, which refloat does not follow", host.name);
        let help = "set the host's `connect` in a second inventory in refloat's format";
        Some(Diagnostic::warning("inventory-ignored", place, message).help(help))
    })
}

/// Whether a var requires, wants or can skip decryption. Only a secret may take its value from the vault.
pub(super) fn need(host: &Host, var: &Var, is_given: bool) -> Option<DecryptionNeed> {
    let vault = Some(host.vars.vault(&var.name)).filter(|vault| *vault != InVault::No)?;
    let is_secret = var.limits.kind.value == ValueType::Secret;
    match host.vars.get(&var.name).map(|found| found.value.is_ok()) {
        // an encrypted file may override it
        Some(true) => is_secret.then_some(DecryptionNeed::Wanted),
        _ if is_given => None,
        // if no encrypted file defines the referenced var, its `default` applies
        Some(false) => (is_secret || vault != InVault::Yes).then_some(DecryptionNeed::Required),
        None if var.default.is_some() || var.limits.optional => is_secret.then_some(DecryptionNeed::Wanted),
        None => is_secret.then_some(DecryptionNeed::Required),
    }
}
