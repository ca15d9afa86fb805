//! Flattens an inventory into one file without secrets, with each host's settings resolved.

use std::cmp::Reverse;
use std::collections::HashMap;
use std::rc::Rc;
use std::sync::Arc;

use indexmap::{IndexMap, IndexSet};
use serde_json::{Value as Json, json};

use refloat_base::privilege::{BecomeMethod, PasswordSource, Privilege};
use refloat_inventory::{ConnectSettings, Host, HostName, Inventory, Via, is_name};
use refloat_report::escape;
use refloat_template::Value;
use refloat_text::{Tree, yaml};

/// A flattened inventory, and lists of its omissions.
#[derive(Debug, Default)]
pub struct PortableInventory {
    pub text: String,
    /// The hosts that have a secret, by the name of the var.
    pub secrets: IndexMap<String, Vec<String>>,
    /// The values of those secrets.
    pub values: Vec<String>,
    /// Vars that no runbook reads, and that may therefore be secrets.
    pub unread: IndexSet<String>,
    /// Notes on the parts of an Ansible inventory that refloat's format cannot express; also at the top of the text.
    pub notes: IndexSet<String>,
}

impl PortableInventory {
    /// `is_secret` returns `None` for a var that no runbook reads. `ssh_config` names a host's ssh config file.
    pub fn new(
        inventory: &Inventory,
        is_secret: impl Fn(&str) -> Option<bool>,
        ssh_config: impl Fn(&Host) -> Option<String>,
    ) -> Self {
        let mut this = Self::default();
        let (hosts, odd): (Vec<&Host>, Vec<&Host>) = inventory.hosts().partition(|host| is_allowed(&host.name));
        for host in odd {
            this.note(&format!("The host {} is left out: its name is invalid here.", host.name));
        }
        let mut last = HashMap::new();
        let mut vars: Maps<'_> =
            hosts.iter().map(|host| (&host.name, this.vars(host, &is_secret, &mut last))).collect();
        let mut connect: Maps<'_> =
            hosts.iter().map(|host| (&host.name, this.connect(host, ssh_config(host)))).collect();
        let all: Vec<&HostName> = vars.keys().copied().collect();
        let all_connect = shared(&mut connect, &all);
        // the controller gets the vars at the top, so no others may stand there
        let controller = inventory.host_or_controller(HostName::CONTROLLER);
        let all_vars = controller.map(|host| this.vars(host, &is_secret, &mut last)).unwrap_or_default();
        for own in vars.values_mut() {
            own.retain(|name, value| all_vars.get(name) != Some(value));
        }
        let (mut largest_first, odd): (Vec<_>, Vec<_>) =
            inventory.groups().partition(|group| is_allowed(&group.name) && inventory.host(&group.name).is_none());
        for group in odd {
            this.note(&format!("The group {} is left out: its name is invalid here, or that of a host.", *group.name));
        }
        let mut groups: Values<'_> = largest_first.iter().map(|group| (group.name.as_str(), Rc::default())).collect();
        largest_first.sort_by_key(|group| Reverse(group.hosts.len()));
        for group in largest_first {
            let members: Vec<&HostName> = group.hosts.iter().filter(|host| is_allowed(host)).collect();
            let [connect, vars] =
                [&mut connect, &mut vars].map(|maps| (members.len() > 1).then(|| shared(maps, &members)).and_then(map));
            let entry = given([("hosts", Some(json!(members))), ("connect", connect), ("vars", vars)]);
            groups[group.name.as_str()] = Rc::new(object(entry));
        }
        let hosts = hosts.iter().zip(vars.into_values()).zip(connect.into_values()).map(|((host, vars), connect)| {
            let address = (host.address != *host.name).then(|| json!(host.address));
            let entry = [("address", address), ("connect", map(connect)), ("vars", map(vars))];
            (host.name.as_str(), Rc::new(object(given(entry))))
        });
        let whole = [
            ("inventory", Some(json!(inventory.name()))),
            ("vars", map(all_vars)),
            ("connect", map(all_connect)),
            ("hosts", map(hosts.collect())),
            ("groups", map(groups)),
        ];
        let comments = this.notes.iter().map(|note| format!("# {note}\n"));
        this.text = comments.chain([yaml::block(&object(given(whole)), 0)]).collect();
        this
    }

    fn note(&mut self, note: &str) {
        self.notes.insert(escape(note).replace('\n', " "));
    }

    /// A host that cannot be used stays in its groups, since a quorum counts it.
    fn connect(&mut self, host: &Host, ssh_config: Option<String>) -> Values<'static> {
        let alias = host.details.same_as.as_ref().map(|first| format!("it is the same machine as {first}"));
        let Some(why) = alias.or_else(|| Some(host.details.unusable.first()?.value.clone())) else {
            return settings(host, ssh_config);
        };
        self.note(&format!("The host {} is listed, but cannot be reached: {why}.", host.name));
        settings(&Host { connect: ConnectSettings::unusable(&host.name), ..host.clone() }, None)
    }

    /// `last` caches the last value of each var, which the next host usually shares.
    fn vars<'a>(
        &mut self,
        host: &'a Host,
        is_secret: &impl Fn(&str) -> Option<bool>,
        last: &mut HashMap<&'a str, (Arc<Tree>, Rc<Json>)>,
    ) -> Values<'a> {
        let mut kept = Values::new();
        for (name, var) in host.vars.iter() {
            match (is_secret(name).map(|secret| secret || var.value.is_ok() && var.is_secret()), var.value) {
                (Some(false), Ok(tree)) => {
                    if !last.get(name).is_some_and(|(known, _)| Arc::ptr_eq(known, &tree)) {
                        let json = Rc::new(Value::as_written(&tree).to_json());
                        last.insert(name, (tree, json));
                    }
                    kept.insert(name, Rc::clone(&last[name].1));
                }
                // an unknown name stops a runbook that would otherwise use its default
                (Some(false), Err(_)) => {
                    kept.insert(name, Rc::new(json!("{{not_converted}}")));
                    self.note("Replace each {{not_converted}} in the inventory that a runbook needs: it was Jinja or encrypted.");
                }
                (Some(true), value) => {
                    let hosts = self.secrets.entry(name.to_owned()).or_default();
                    if !host.name.is_controller() {
                        hosts.push(host.name.to_string());
                    }
                    self.values.extend(value.ok().and_then(|tree| Value::as_written(&tree).to_text()));
                }
                (None, Ok(_)) => drop(self.unread.insert(name.to_owned())),
                (None, Err(_)) => {}
            }
        }
        if host.vars.encrypted_files().next().is_some() {
            self.note("The vars in files that are encrypted with Ansible Vault are left out.");
        }
        kept
    }
}

/// The `connect` settings of a host.
fn settings(host: &Host, ssh_config: Option<String>) -> Values<'static> {
    let connect = &host.connect;
    let Privilege { by_default, user, method, password } = &connect.privilege;
    // as one string, which is split into the same words again
    let command = shlex::try_join(connect.command.iter().map(String::as_str)).unwrap_or_default();
    let options = shlex::try_join(connect.ssh_options.iter().map(String::as_str)).unwrap_or_default();
    given([
        ("via", (connect.via != Via::Ssh).then(|| json!(connect.via))),
        ("command", (!command.is_empty()).then(|| json!(command))),
        ("user", host.user.as_ref().map(|user| json!(user))),
        ("port", host.port.map(|port| json!(port))),
        ("ssh_config", ssh_config.map(Json::from)),
        ("identity", connect.identity.as_ref().map(|file| json!(file))),
        ("ssh_options", (!options.is_empty()).then(|| json!(options))),
        ("service_manager", connect.service_manager.as_ref().map(|manager| json!(manager))),
        ("services", (!connect.services.is_empty()).then(|| json!(connect.services))),
        ("path", connect.path.as_ref().map(|path| json!(path))),
        ("shell", connect.shell.as_ref().map(|shell| json!(shell))),
        ("drill", connect.drill.then(|| json!(true))),
        ("become", by_default.then(|| json!(true))),
        ("become_user", user.as_ref().map(|user| json!(user))),
        ("become_method", (*method != BecomeMethod::Sudo).then(|| json!(method))),
        ("become_password", password.as_ref().filter(|p| !matches!(p, PasswordSource::Literal(_))).map(|p| json!(p))),
    ])
}

/// The entries that have a value.
fn given<const N: usize>(entries: [(&str, Option<Json>); N]) -> Values<'_> {
    entries.into_iter().filter_map(|(name, value)| Some((name, Rc::new(value?)))).collect()
}

fn object(values: Values<'_>) -> Json {
    values.into_iter().map(|(name, value)| (name, Rc::unwrap_or_clone(value))).collect()
}

/// `None` for an empty map.
fn map(values: Values<'_>) -> Option<Json> {
    (!values.is_empty()).then(|| object(values))
}

/// Whether refloat's format allows this name for a host or a group.
fn is_allowed(name: &str) -> bool {
    is_name(name) && !["all", HostName::CONTROLLER].contains(&name)
}

/// Values by name. Hosts share equal ones.
type Values<'a> = IndexMap<&'a str, Rc<Json>>;

/// The vars or the settings of each host.
type Maps<'a> = IndexMap<&'a HostName, Values<'a>>;

/// Removes and returns the entries that all of these hosts share.
fn shared<'a>(maps: &mut Maps<'a>, hosts: &[&'a HostName]) -> Values<'a> {
    let mut shared = hosts.first().map(|host| maps[host].clone()).unwrap_or_default();
    shared.retain(|name, value| hosts.iter().all(|host| maps[host].get(name) == Some(value)));
    for host in hosts {
        maps[host].retain(|name, _| !shared.contains_key(name));
    }
    shared
}

#[cfg(test)]
mod tests {
    use std::path::PathBuf;

    use super::*;
    use refloat_base::diag::Diagnostics;
    use refloat_base::span::Sources;

    const WRITTEN: &str = r#"
inventory: production
vars: { version: 1.10, data_dir: "/srv/{{host.name}}", token: s3cret, rack: 7 }
connect: { user: ops }
hosts:
  db-[1:2]: { address: "10.0.0.{{n}}", port: 2222 }
  pod: { connect: { via: exec, command: podman exec -i 'a b' }, vars: { data_dir: "no" } }
groups: { all_db: { children: db }, db: { hosts: "db-*", vars: { slots: [ 1, "2" ] } }, spare: {} }
"#;

    fn load(text: &str) -> Inventory {
        let mut sources = Sources::default();
        let diags = Diagnostics::new();
        let source = sources.add("i.yaml", text);
        let inventory = Inventory::from_sources(&[(source, PathBuf::from("/i"))], &sources, &diags);
        assert!(!diags.has_errors(), "{:?}\n{text}", diags.into_sorted());
        inventory.expect("an inventory")
    }

    fn portable(inventory: &Inventory) -> PortableInventory {
        let is_secret = |name: &str| (name != "rack").then_some(name == "token");
        PortableInventory::new(inventory, is_secret, |host| (host.connect.via == Via::Ssh).then(|| "config".to_owned()))
    }

    #[test]
    fn it_is_read_back_as_it_was_but_for_secrets_and_what_nobody_reads() {
        let before = load(WRITTEN);
        let written = portable(&before);
        assert_eq!(written.secrets["token"], ["db-1", "db-2", "pod"]);
        assert_eq!(written.values, ["s3cret"; 4]);
        assert_eq!(Vec::from_iter(&written.unread), ["rack"]);
        assert!(!written.text.contains("s3cret") && !written.text.contains("rack"), "{}", written.text);
        let after = load(&written.text);
        assert_eq!(after.name(), "production");
        for (before, after) in before.hosts().zip(after.hosts()) {
            let way = |host: &Host| {
                let connect = host.connect.clone();
                (host.name.clone(), host.address.clone(), host.user.clone(), host.port, connect.via, connect.command)
            };
            assert_eq!(way(after), way(before), "{}", written.text);
            let vars = |host: &Host| -> IndexMap<String, Json> {
                let kept = host.vars.iter().filter(|(name, _)| !["token", "rack"].contains(name));
                kept.map(|(name, var)| (name.to_owned(), Value::as_written(&var.written).to_json())).collect()
            };
            assert_eq!(vars(after), vars(before), "{}", written.text);
        }
        let of_controller = after.host_or_controller("controller").and_then(|host| host.vars.value("data_dir"));
        assert_eq!(of_controller.as_deref().and_then(|tree| tree.text()), Some("/srv/{{host.name}}"));
        let members = |inventory: &Inventory| -> Vec<_> {
            inventory.groups().map(|group| (group.name.value.clone(), group.hosts.clone())).collect()
        };
        assert_eq!(members(&after), members(&before), "{}", written.text);
        assert_eq!(after.host("db-1").and_then(|host| host.connect.ssh_config.clone()), Some("/i/config".into()));
    }

    #[test]
    fn what_all_hosts_have_stands_once() {
        let text = portable(&load(WRITTEN)).text;
        assert_eq!((text.matches("1.10").count(), text.matches("user: ops").count()), (1, 1), "{text}");
    }
}
