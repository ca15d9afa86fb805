//! Which values of Ansible Vault a runbook needs. Only those are decrypted.

use crate::base::diag::Diagnostic;
use crate::inventory::{Host, InVault, Need, VaultError};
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
    // with its file open, a var in the clear is known to be the wrong one
    for name in book.vars.keys().filter(|name| !is_given(name)) {
        if host.vars.overridden(name).is_some() {
            // a failure shows as the reason why it has no value
            let _ = host.vars.decrypt(name, Need::Required);
        }
    }
    findings.extend(other_login(host));
    findings
}

/// A warning if an opened file has another address, port or user than the host. They cannot be kept secret.
fn other_login(host: &Host) -> Option<Diagnostic> {
    let port = host.port.unwrap_or(22).to_string();
    let used = [("host", Some(&host.address)), ("port", Some(&port)), ("user", host.user.as_ref())];
    let spellings =
        used.iter().flat_map(|(key, used)| ["ansible_", "ansible_ssh_"].map(|start| (start.to_owned() + key, used)));
    spellings.into_iter().find_map(|(name, used)| {
        let value = host.vars.overridden(&name).filter(|value| value.text() != used.map(String::as_str))?;
        let message = format!("this encrypted file sets `{name}` of `{}`, which refloat does not use", host.name);
        let help = "set the host's `connect` in a second inventory in refloat's format";
        Some(Diagnostic::warning("inventory-ignored", value.span, message).help(help))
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
