//! The vars of each host in Ansible's order of precedence, and what refloat makes of them.

use std::collections::HashMap;
use std::sync::Arc;

use indexmap::IndexMap;

use super::connection::Connection;
use super::data::{ALL, Data};
use super::jinja::{Resolved, Scope};
use super::var_files::VarFiles;
use crate::inventory::model::{Details, Vars};
use crate::inventory::passwords::{Passwords, Secrecy};
use crate::text::{Node, Sp, Tree};

/// A host with all of its groups, those of refloat's own files too.
pub struct Member<'a> {
    pub name: &'a str,
    pub groups: Vec<String>,
}

#[derive(Default)]
pub struct Imported {
    pub vars: Vars,
    pub connection: Connection,
    pub details: Details,
}

/// One result for each member. `depths` has the length of the longest chain of parents of each group.
pub fn import(data: &Data, files: &[VarFiles], members: &[Member<'_>], depths: &HashMap<&str, usize>) -> Vec<Imported> {
    let in_files = files.iter().flat_map(|files| files.groups.values().chain(files.hosts.values())).flatten();
    let inline = data.groups.values().map(|group| &*group.vars).chain(data.hosts.values().map(|host| &*host.vars));
    let passwords = Passwords::among(inline.chain(in_files.map(|file| &*file.vars)).flatten());
    let hosts = members.iter().map(|host| (host.name, (layers(data, files, host, depths), &host.groups[..])));
    let scope = Scope { data, hosts: hosts.collect(), passwords: &passwords };
    members.iter().map(|member| host(&scope, member.name)).collect()
}

/// From the weakest to the strongest: groups in the sources, `group_vars/all`, other `group_vars`, the host in the
/// sources, `host_vars`.
fn layers(data: &Data, files: &[VarFiles], host: &Member<'_>, depths: &HashMap<&str, usize>) -> Details {
    let mut groups: Vec<&str> = host.groups.iter().map(String::as_str).collect();
    groups.sort_by_key(|name| (depths[name], data.groups.get(*name).and_then(|g| g.priority).unwrap_or(1), *name));
    let of_all = files.iter().filter_map(|files| files.groups.get(ALL));
    let of_others = files.iter().flat_map(|files| groups.iter().filter_map(|name| files.groups.get(*name)));
    let of_groups = of_all.chain(of_others).flatten();
    let of_host = files.iter().filter_map(|files| files.hosts.get(host.name)).flatten();
    let written = ([ALL].iter().chain(&groups).filter_map(|name| Some(&data.groups.get(*name)?.vars)))
        .chain(of_groups.clone().map(|file| &file.vars))
        .chain(data.hosts.get(host.name).map(|host| &host.vars))
        .chain(of_host.clone().map(|file| &file.vars));
    Details {
        written: written.filter(|vars| !vars.is_empty()).map(Arc::clone).collect(),
        encrypted: of_groups.chain(of_host).filter_map(|file| file.encrypted).collect(),
        ..Details::default()
    }
}

fn host(scope: &Scope<'_>, name: &str) -> Imported {
    let layers = &scope.hosts[name].0;
    let mut details = layers.clone();
    let mut resolved: IndexMap<&str, Resolved> = IndexMap::new();
    for (var, tree) in layers.merged() {
        let (value, secrecy) = scope.resolve(name, var, tree);
        details.passwords.extend((secrecy == Secrecy::Password).then(|| var.to_owned()));
        details.hidden.extend((secrecy == Secrecy::Likely).then(|| var.to_owned()));
        resolved.insert(var, value);
    }
    let connection = Connection::new(name, &resolved, &details.passwords);
    let mut vars = Vars::new();
    for (var, value) in resolved {
        match value.and_then(|mut tree| escape(&mut tree).map(|()| tree)) {
            Ok(tree) => drop(vars.insert(var.to_owned(), tree)),
            Err(why) => drop(details.unresolved.insert(var.to_owned(), why)),
        }
    }
    Imported { vars, connection, details }
}

/// Braces that are left are text, and must not become an expression of refloat.
fn escape(tree: &mut Tree) -> Result<(), Sp<String>> {
    match &mut tree.value {
        Node::Str(text) if text.contains("\\{{") || text.contains("{{{{") => {
            return Err(Sp::new("refloat cannot keep these braces as text".to_owned(), tree.span));
        }
        Node::Str(text) if text.contains("{{") => *text = text.replace("{{", "\\{{"),
        Node::List(items) => items.iter_mut().try_for_each(escape)?,
        Node::Map(entries) => entries.iter_mut().try_for_each(|(_, value)| escape(value))?,
        _ => {}
    }
    Ok(())
}
