//! Warns of what Ansible reads from the working folder. refloat does not, so that `-i` means the same in any folder.

use std::path::{Path, PathBuf};

use crate::base::diag::Diagnostic;
use crate::inventory::model::{Inventory, Via};
use crate::inventory::source_files::skipped;
use crate::text::{self, yaml11};

/// Keys of `ansible.cfg`, each with its key in `connect` and the var that replaces it.
const SETTINGS: [(&str, &str, &str); 8] = [
    ("remote_user", "user", "ansible_user"),
    ("remote_port", "port", "ansible_port"),
    ("private_key_file", "identity", "ansible_ssh_private_key_file"),
    ("ssh_args", "ssh_options", "ansible_ssh_args"),
    ("ssh_common_args", "ssh_options", "ansible_ssh_common_args"),
    ("become", "become", "ansible_become"),
    ("become_user", "become_user", "ansible_become_user"),
    ("become_method", "become_method", "ansible_become_method"),
];

/// `folders` are those whose vars were read.
pub fn unread(inventory: &Inventory, folders: &[PathBuf]) -> Vec<Diagnostic> {
    let vars = ["group_vars", "host_vars"].into_iter().filter_map(|name| unread_vars(Path::new(name), folders));
    vars.chain(unread_settings(inventory)).collect()
}

fn unread_vars(vars: &Path, folders: &[PathBuf]) -> Option<Diagnostic> {
    let real = vars.canonicalize().ok()?;
    let is_read = folders.iter().any(|folder| folder.join(vars).canonicalize().is_ok_and(|read| read == real));
    (!is_read).then(|| {
        skipped(vars, "it is in the working folder, not beside the inventory")
            .help("to read it, run `echo '[all]' >vars.ini` and add `-i vars.ini` after the inventory")
    })
}

fn unread_settings(inventory: &Inventory) -> Option<Diagnostic> {
    let file = Path::new("ansible.cfg");
    let text = text::read(file).ok()?;
    let entries = text.lines().filter_map(|line| line.split_once(['=', ':']));
    let set = entries.filter(|(key, value)| matters(key.trim(), value.trim()));
    let is_missing = |setting: &str| {
        inventory
            .hosts()
            .filter(|host| host.connect.via == Via::Ssh)
            .any(|host| !host.details.settings.contains_key(setting) && host.connect.ssh_config.is_none())
    };
    let (keys, vars): (Vec<&str>, Vec<&str>) = set
        .filter_map(|(key, _)| {
            SETTINGS.into_iter().find(|(name, setting, _)| *name == key.trim() && is_missing(setting))
        })
        .map(|(key, _, var)| (key, var))
        .unzip();
    (!keys.is_empty()).then(|| {
        skipped(file, &format!("refloat does not use its {}", keys.join(", ")))
            .help(format!("set {} in the inventory", vars.join(", ")))
    })
}

/// Whether a value is more than a default or the tuning of ssh.
fn matters(key: &str, value: &str) -> bool {
    match (key, value) {
        ("ssh_args" | "ssh_common_args", _) => ["-F", "-J", "Proxy"].iter().any(|word| value.contains(word)),
        ("become", _) => yaml11::boolean(value) != Some(false),
        ("remote_port", "22") | ("become_user", "root") | ("become_method", "sudo") | (_, "") => false,
        _ => true,
    }
}
