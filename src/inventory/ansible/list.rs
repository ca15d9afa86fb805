//! The JSON that `ansible-inventory --list` and inventory scripts print.

use std::collections::HashSet;

use super::data::{AnsibleData, entries, expected};
use super::jinja::REDACTED;
use refloat_base::diag::Diagnostic;
use refloat_text::yaml11::UNSAFE;
use refloat_text::{Node, Sp, Tree};

pub fn read(tree: &Tree, data: &mut AnsibleData) -> Result<(), Diagnostic> {
    refuse_masked_names(tree)?;
    let mut listed = HashSet::new();
    for (group, body) in entries(tree)?.iter().filter(|(name, _)| name.value != "_meta") {
        data.group(group);
        let (hosts, vars) = match (&body.value, ["hosts", "vars", "children"].map(|key| body.get(key))) {
            // the oldest form: a host with its vars, in a group of its name
            (Node::Map(_), [None, None, None]) => (vec![group.clone()], Some(body)),
            (Node::Map(_), [hosts, vars, _]) => (names(hosts)?, vars),
            _ => (names(Some(body))?, None),
        };
        for host in hosts {
            data.add_host(group, &host, None);
            listed.insert(host.value);
        }
        if let Some(vars) = vars {
            data.set(group, entries(vars)?)?;
        }
        for child in names(body.get("children"))? {
            data.add_child(group, &child)?;
        }
    }
    let Some(hosts) = tree.get("_meta").and_then(|meta| meta.get("hostvars")) else { return Ok(()) };
    let mut hosts = entries(hosts)?.iter().filter(|(host, _)| listed.contains(&host.value));
    hosts.try_for_each(|(host, vars)| data.set(host, entries(vars)?))
}

/// A masked name of a group, a host or a var would leave the true one unset.
fn refuse_masked_names(tree: &Tree) -> Result<(), Diagnostic> {
    let mut found: Vec<Sp<String>> = Vec::new();
    for (group, body) in tree.entries() {
        found.push(group.clone());
        found.extend(["hosts", "children"].iter().flat_map(|key| names(body.get(key)).unwrap_or_default()));
        let of_hosts = body.get("hostvars").map_or(&[][..], Tree::entries).iter().map(|(_, vars)| vars);
        found.extend(of_hosts.chain(body.get("vars")).flat_map(Tree::entries).map(|(name, _)| name.clone()));
    }
    let Some(masked) = found.iter().find(|name| name.contains(REDACTED)) else { return Ok(()) };
    let error = Diagnostic::error("inventory-unsupported", masked.span, "Ansible has masked a part of this name");
    Err(error.help("let `ansible-inventory` write with `--output FILE`, which masks nothing"))
}

fn names(list: Option<&Tree>) -> Result<Vec<Sp<String>>, Diagnostic> {
    let Some(list) = list else { return Ok(Vec::new()) };
    let Node::List(items) = &list.value else { return Err(expected("a list of names", list)) };
    let name = |item: &Tree| {
        let name = item.get(UNSAFE).unwrap_or(item).text().ok_or_else(|| expected("a name", item))?;
        Ok(Sp::new(name.to_owned(), item.span))
    };
    items.iter().map(name).collect()
}
