//! Ansible's YAML inventory: groups with `hosts`, `children` and `vars`.

use std::borrow::Cow;

use super::data::{AnsibleData, Entries, entries};
use refloat_base::diag::{Diagnostic, Diagnostics};
use refloat_text::{Node, Sp, Tree};

pub fn read(tree: &Tree, data: &mut AnsibleData, diags: &Diagnostics) -> Result<(), Diagnostic> {
    entries(tree)?.iter().try_for_each(|(name, body)| group(name, body, data, diags))
}

fn group(name: &Sp<String>, body: &Tree, data: &mut AnsibleData, diags: &Diagnostics) -> Result<(), Diagnostic> {
    let ignore = |key: &Sp<String>| {
        let message = format!("`{}` is ignored, as in Ansible", key.value);
        let help = "a group is a map with `hosts`, `children` and `vars`";
        diags.warning("inventory-ignored", key.span, message).help(help);
    };
    let Ok(sections) = entries(body) else {
        ignore(name);
        return Ok(());
    };
    data.group(name);
    for (key, value) in sections {
        match key.as_str() {
            "vars" => data.set(name, entries(value)?)?,
            "hosts" => {
                for (pattern, vars) in names(value)?.iter() {
                    data.add_hosts(name, pattern, entries(vars)?)?;
                }
            }
            "children" => {
                for (child, body) in names(value)?.iter() {
                    group(child, body, data, diags)?;
                    data.add_child(name, child)?;
                }
            }
            _ => ignore(key),
        }
    }
    Ok(())
}

/// A map of names, or one name.
fn names(tree: &Tree) -> Result<Cow<'_, Entries>, Diagnostic> {
    match &tree.value {
        Node::Str(name) => Ok(vec![(Sp::new(name.clone(), tree.span), Tree::new(Node::Null, tree.span))].into()),
        _ => entries(tree).map(Cow::from).map_err(|error| error.help("write each name as a key: `web-1:`")),
    }
}
