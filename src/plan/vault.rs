//! Decrypts the files and values of Ansible Vault that may decide a runbook's vars, or how its hosts are reached.

use refloat_base::diag::Diagnostic;
use refloat_inventory::{DecryptionNeed, Host, InVault};
use refloat_runbook::{Runbook, ValueType, Var};

/// Decrypts the runbook's vars on a host. A var that stays in doubt loses its value, with the reason. `is_given` says
/// whether a var is set by the environment.
pub(super) fn decrypt(book: &Runbook, host: &mut Host, is_built_in: bool, is_given: impl Fn(&str) -> bool) {
    for (name, var) in &book.vars {
        if var.limits.kind.value == ValueType::Secret {
            host.vars.note_passwords_in(name);
        }
        let Some(mut need) = need(host, var, is_given(name)) else { continue };
        // a built-in runbook asks the host for what the inventory does not say, and nobody needs a password for that
        if is_built_in && host.vars.get(name).is_none() {
            need = DecryptionNeed::Wanted;
        }
        // a failure surfaces later, as the reason why the var has no value
        let _ = host.vars.decrypt(name, need);
    }
}

/// Whether a var needs decrypting. Only a secret may take its value from the vault, but any var may be overridden there.
pub(super) fn need(host: &Host, var: &Var, is_given: bool) -> Option<DecryptionNeed> {
    let vault = host.vars.vault(&var.name);
    let has_value = host.vars.value(&var.name).is_some();
    let is_refused_anyway = vault == InVault::Yes && var.limits.kind.value != ValueType::Secret;
    if vault == InVault::No || is_refused_anyway || is_given && !has_value {
        return None;
    }
    Some(DecryptionNeed::Required)
}

/// Refuses a host that an encrypted file has Ansible reach in another way: those settings cannot be kept secret.
///
/// Without a password, only the host's own file counts, since that may hold its address. A file of a group is no place for
/// one, and nearly every project has such a file.
pub(super) fn connection(host: &Host) -> Option<Diagnostic> {
    let refusal = |place, message: String, key: &str| {
        let setting =
            if key == "address" { "address: VALUE".to_owned() } else { format!("connect: {{ {key}: VALUE }}") };
        Diagnostic::error("inventory-unsupported", place, format!("cannot connect to `{}`: {message}", host.name))
            .help(format!("add a second inventory (-i FILE) with `hosts: {{ {}: {{ {setting} }} }}`", host.name))
    };
    for (key, names) in &host.details.login_vars {
        let own_file = if *key == "address" { host.vars.file_that_may_set_address() } else { None };
        let need = if own_file.is_some() { DecryptionNeed::Required } else { DecryptionNeed::Wanted };
        for name in *names {
            match (host.vars.changed_by_vault(name, need), own_file) {
                (Ok(Some(file)), _) => {
                    return Some(refusal(
                        file,
                        format!("this encrypted file sets `{name}`, which cannot be kept secret"),
                        key,
                    ));
                }
                (Err(why), Some(file)) => {
                    return Some(refusal(file, format!("this encrypted file may set its address, and {why}"), key));
                }
                (Ok(None) | Err(_), _) => {}
            }
        }
    }
    None
}
