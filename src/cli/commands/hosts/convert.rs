//! `refloat hosts --convert`: converts any inventory to one file in refloat's format.

use std::collections::{BTreeSet, HashMap, HashSet};
use std::sync::Arc;

use super::values;
use crate::commands::bundle::inventory::PortableInventory;
use refloat_base::span::Sources;
use refloat_inventory::Inventory;
use refloat_report::escape;
use refloat_template::Value;
use refloat_text::{Tree, is_snake};

/// The text of the file. Comments at its top list everything that could not be converted.
pub fn text(inventory: &Inventory, sources: &Sources) -> String {
    let mut secrets = HashSet::new();
    let mut notes = BTreeSet::new();
    let mut last = HashMap::new();
    for host in inventory.hosts() {
        notes.extend(values::notes(host).map(|(why, span)| (span, why.to_owned())));
        for (name, var) in host.vars.iter() {
            let tree = var.value.as_ref().unwrap_or(&var.written);
            let is_hidden = values::is_hidden(host, name, &var);
            let is_last = |(last, was_hidden): (Arc<Tree>, bool)| Arc::ptr_eq(&last, tree) && was_hidden == is_hidden;
            // most values are those of the host before
            if var.value.is_ok() && last.insert(name, (Arc::clone(tree), is_hidden)).is_some_and(is_last) {
                continue;
            }
            let value = Value::from_tree(tree).to_json();
            let why = if is_hidden || values::without_secrets(value.clone()) != value {
                secrets.insert(name);
                "it may be a secret"
            } else if let Err(why) = &var.value {
                why
            } else if is_snake(name) {
                continue;
            } else {
                "the name is not snake_case"
            };
            notes.insert((var.written.span, format!("`{name}`: {why}")));
        }
    }
    let is_secret = |name: &str| (is_snake(name) && !name.starts_with("ansible_")).then(|| secrets.contains(name));
    let portable = PortableInventory::new(inventory, is_secret, |host| {
        host.connect.ssh_config.as_ref().map(|file| file.display().to_string())
    });
    let notes = notes.into_iter().map(|(span, why)| format!("{}: {why}", values::origin(span, sources)));
    let comments = notes.map(|note| format!("# Not converted: {}\n", escape(&note).replace('\n', " ")));
    comments.chain([portable.text]).collect()
}
