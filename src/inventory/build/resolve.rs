//! Merges the layers of each host, and finishes the inventory.

use std::collections::HashMap;
use std::sync::Arc;

use indexmap::IndexMap;

use super::{Builder, Draft, GroupDraft};
use crate::ansible::connection::{AnsibleConnection, LOGIN_VARS};
use crate::ansible::scope::{CONTROLLER, HostScope};
use crate::connect;
use crate::layers::{self, Layer, Setting, Words};
use crate::model::{ConnectSettings, Group, Host, HostDetails, HostName, Inventory, Via, is_address, is_name};
use crate::vars::HostVars;
use refloat_base::diag::Diagnostic;
use refloat_base::privilege::{LiteralPassword, PasswordSource};
use refloat_base::span::Span;
use refloat_text::Sp;

impl Builder<'_> {
    /// The name that refloat's own files give.
    pub(crate) fn name(&self) -> Option<String> {
        let mut names: Vec<&str> = self.names.iter().map(|name| name.value.as_str()).collect();
        names.dedup();
        Some(names.join("+")).filter(|name| !name.is_empty())
    }

    /// Finishes the inventory. A missing name is reported at the start of the first text.
    pub(crate) fn finish(mut self, first: Span) -> Inventory {
        self.close_groups();
        let name = self.name().unwrap_or_default();
        if name.is_empty() {
            let at = Span { end: first.start, ..first };
            self.diags.error("missing-key", at, "missing key `inventory`").help("add a name: `inventory: production`");
        }
        self.finish_named(&name)
    }

    pub(crate) fn finish_named(self, name: &str) -> Inventory {
        let host = |(name, draft): (&HostName, _)| (name.clone(), self.host(name, draft));
        let mut hosts: IndexMap<HostName, Host> = self.hosts.iter().map(host).collect();
        self.check_addresses(&hosts);
        find_aliases(&mut hosts);
        let groups = self.groups.iter().map(|(name, draft)| (name.clone(), self.group(name, draft))).collect();
        Inventory { name: name.to_owned(), hosts, groups, controller: Some(self.controller()) }
    }

    /// This machine. It is in no group, so it has the vars at the top, and those of Ansible's `all`.
    fn controller(&self) -> Host {
        let scope = |scope| HostScope { scope: Arc::clone(scope), host: CONTROLLER.to_owned() };
        let ansible = self.ansible.as_ref().map(scope);
        Host {
            name: HostName::controller(),
            span: Span::NOWHERE,
            address: "127.0.0.1".to_owned(),
            user: None,
            port: None,
            connect: ConnectSettings { via: Via::Local, ..ConnectSettings::default() },
            groups: Vec::new(),
            vars: HostVars { defaults: Some(Arc::clone(&self.vars)), ansible, ..HostVars::default() },
            details: HostDetails::default(),
        }
    }

    fn group(&self, name: &str, draft: &GroupDraft) -> Group {
        Group {
            name: Sp::new(name.to_owned(), draft.span),
            hosts: self.hosts.keys().filter(|host| draft.members.contains(*host)).cloned().collect(),
        }
    }

    fn host(&self, name: &HostName, draft: &Draft) -> Host {
        let groups: Vec<&str> = self.groups_of(name).collect();
        let vars = self.vars(name, draft, &groups);
        let mut connection = vars.ansible.as_ref().map(AnsibleConnection::new).unwrap_or_default();
        if let Some(scope) = &self.ansible {
            // `ansible.cfg` is weaker than any file of the inventory
            let is_weak = |words: &Words| scope.project.config.is_origin(words.place());
            connection.settings.retain(|key, words| !(is_weak(words) && self.connect.contains_key(key)));
        }
        let layers = self.layers(&groups, |group| &group.connect);
        let own = self.merged(name, &layers, |key| draft.connect.contains_key(key));
        let own = own.into_iter().chain(&draft.connect).map(|(key, words)| (key.clone(), words.clone()));
        let own: IndexMap<String, Words> = own.collect();
        let beside = self.shorthands(draft);
        if own.contains_key("via") {
            connection.settings.shift_remove("command");
        }
        // a default for all hosts does not make another kind of connection work
        let is_set = |key: &str| {
            own.contains_key(key) || beside.contains_key(key) || key != "via" && self.connect.contains_key(key)
        };
        let unusable = connection.unusable.into_iter().filter(|(key, _)| !is_set(key)).map(|(_, why)| why).collect();
        let login_vars = LOGIN_VARS.into_iter().filter(|(key, _)| !is_set(key)).collect();
        let mut details = HostDetails { unusable, ignored: connection.ignored, login_vars, ..HostDetails::default() };
        let mut settings = draft.base(&self.connect, connection.settings);
        settings.extend(own);
        self.check_settings(&settings);
        if !is_name(name) {
            let why = "a name can have only letters, digits, `-`, `_` and `.`; put the address into `ansible_host`";
            details.unusable.push(Sp::new(why.to_owned(), draft.span));
            settings.clear();
        }

        let address = self.address(name, draft, beside.get("address").or(settings.get("address")));
        let fill = |text: &Sp<String>| self.fill(text, draft, name, &address);
        let mut connect =
            if details.unusable.is_empty() { connect::typed(&settings, fill) } else { ConnectSettings::unusable(name) };
        if let (Some(later), true) = (connection.password, details.unusable.is_empty())
            && let PasswordSource::Literal(literal) =
                connect.privilege.password.get_or_insert_with(|| PasswordSource::Literal(LiteralPassword::default()))
        {
            literal.later = Some(later);
        }
        let user = draft.entry.user.as_ref().map(fill);
        let port = draft.entry.port.map(|port| port.value);
        details.settings = settings.iter().chain(&beside).map(|(key, words)| shown(key, words, fill)).collect();
        if let Some(shown) = details.settings.get_mut("address") {
            shown.value.clone_from(&address);
        }
        if let (Some(PasswordSource::Literal(literal)), Some(shown)) =
            (&connect.privilege.password, details.settings.get_mut("become_password"))
            && literal.later.is_some()
            && literal.exposed().is_none()
        {
            "(decrypted or asked for)".clone_into(&mut shown.value);
        }
        Host {
            name: name.clone(),
            span: draft.span,
            address,
            user: user.or_else(|| connect.user.clone()),
            port: port.or(connect.port),
            connect,
            groups: groups.into_iter().map(str::to_owned).collect(),
            vars,
            details,
        }
    }

    /// The layers of a host. The top of refloat's own files is weaker than Ansible's files for the hosts that those list.
    fn vars(&self, name: &HostName, draft: &Draft, groups: &[&str]) -> HostVars {
        let of_groups = self.layers(groups, |group| &*group.vars);
        if of_groups.len() > 1 {
            // only to find conflicts
            self.merged(name, &of_groups, |key| draft.vars.iter().any(|layer| layer.contains_key(key)));
        }
        // a group has more ancestors than any of its parents
        let mut of_groups: Vec<&GroupDraft> = of_groups.iter().map(|layer| &self.groups[layer.name]).collect();
        of_groups.sort_by_key(|group| group.ancestors.len());
        let top = Some(&self.vars);
        let (defaults, top) = if draft.ansible_name.is_some() { (top, None) } else { (None, top) };
        let layers = top.into_iter().chain(of_groups.iter().map(|group| &group.vars)).chain(&draft.vars);
        let host = draft.ansible_name.as_deref().unwrap_or(name);
        HostVars {
            defaults: defaults.cloned(),
            ansible: self.ansible.as_ref().map(|scope| HostScope { scope: Arc::clone(scope), host: host.to_owned() }),
            layers: layers.filter(|layer| !layer.is_empty()).cloned().collect(),
            ..HostVars::default()
        }
    }

    /// Those of these groups that have values.
    fn layers<'s, T>(
        &'s self,
        groups: &[&'s str],
        values: impl Fn(&GroupDraft) -> &IndexMap<String, T>,
    ) -> Vec<Layer<'s, T>> {
        let drafts = groups.iter().map(|name| (*name, &self.groups[*name]));
        let layers = drafts.map(|(name, draft)| Layer { ancestors: &draft.ancestors, name, settings: values(draft) });
        layers.filter(|layer| !layer.settings.is_empty()).collect()
    }

    /// The values that groups give a host. Conflicts are reported, unless the host has the value itself.
    fn merged<'s, T: Setting>(
        &self,
        host: &HostName,
        layers: &[Layer<'s, T>],
        is_own: impl Fn(&str) -> bool,
    ) -> IndexMap<&'s String, &'s T> {
        layers::merge(layers, is_own, |key, at, by| self.conflict(host, key, at, by))
    }

    /// The settings that a host has beside its `connect`.
    fn shorthands(&self, draft: &Draft) -> IndexMap<String, Words> {
        let entry = &draft.entry;
        connect::check_port(entry.port.as_ref(), self.diags);
        connect::check_user(entry.user.as_ref(), self.diags);
        let port = entry.port.map(|port| port.map(|port| port.to_string()));
        let all = [("address", entry.address.clone()), ("user", entry.user.clone()), ("port", port)];
        all.into_iter().filter_map(|(key, text)| Some((key.to_owned(), Words(text?.map(|text| vec![text]))))).collect()
    }

    fn address(&self, name: &str, draft: &Draft, written: Option<&Words>) -> String {
        let Some(Words(written)) = written else { return draft.ansible_name.as_deref().unwrap_or(name).to_owned() };
        let address = self.fill(&Sp::new(written.concat(), written.span), draft, name, name);
        if !is_address(&address) {
            self.push_once(Diagnostic::error("bad-address", written.span, format!("invalid address `{address}`")));
        }
        address
    }

    fn conflict(&self, host: &HostName, key: &str, at: [Span; 2], [first, second]: [&str; 2]) {
        // once for all hosts that are in both groups
        if !self.conflicts.borrow_mut().insert(at) {
            return;
        }
        let message = format!("`{host}` has two values for `{key}`, from the groups `{first}` and `{second}`");
        self.diags
            .error("group-conflict", at[1], message)
            .label(format!("set by `{second}`"))
            .and(at[0], format!("set by `{first}`"))
            .help("set it on the host, or make one group a child of the other");
    }

    fn check_settings(&self, settings: &IndexMap<String, Words>) {
        let is_exec = settings.get("via").is_some_and(|via| via.0.value == ["exec"]);
        match (is_exec, settings.get("via"), settings.get("command")) {
            (true, Some(via), None) => {
                self.diags.error("missing-key", via.0.span, "`via: exec` needs a `command`");
            }
            (false, _, Some(command)) => {
                let message = "`command` can only be used with `via: exec`";
                self.diags.error("unused-command", command.0.span, message);
            }
            _ => {}
        }
    }

    /// Fills `{{n}}`, and in settings `{{name}}` and `{{address}}`; nothing else can stand in braces here.
    fn fill(&self, text: &Sp<String>, draft: &Draft, name: &str, address: &str) -> String {
        let mut filled = String::with_capacity(text.len());
        let mut rest = text.value.as_str();
        while let Some((before, after)) = rest.split_once("{{") {
            let Some((word, behind)) = after.split_once("}}") else { break };
            filled.push_str(before);
            match (word.trim(), draft.number) {
                ("n", Some(n)) => filled.push_str(&n.to_string()),
                ("n", None) => {
                    let message = "`{{n}}` can only be used with a range of hosts";
                    self.diags.error("no-number", text.span, message).and(draft.span, "the host");
                }
                ("name", _) => filled.push_str(name),
                ("address", _) => filled.push_str(address),
                (other, _) => {
                    let message = format!("unknown name `{{{{{other}}}}}`");
                    self.diags
                        .error("unknown-name", text.span, message)
                        .help("use `{{n}}`, `{{name}}` or `{{address}}`");
                }
            }
            rest = behind;
        }
        filled.push_str(rest);
        filled
    }

    /// The same machine under two names would be stopped twice, or counted twice in a quorum.
    fn check_addresses(&self, hosts: &IndexMap<HostName, Host>) {
        let mut seen: HashMap<Machine, &Host> = HashMap::new();
        for host in hosts.values().filter(|host| self.hosts[&host.name].ansible_name.is_none()) {
            // its command is missing, which was reported
            if host.connect.via == Via::Exec && host.connect.command.is_empty() {
                continue;
            }
            let Some(before) = seen.insert(Machine::of(host), host) else { continue };
            let how = match host.connect.via {
                Via::Local => "both are this machine".to_owned(),
                Via::Exec => "both have the same command".to_owned(),
                Via::Ssh => format!("both have the address {}", host.address),
            };
            let message = format!("`{}` and `{}` are the same machine: {how}", before.name, host.name);
            let place = |host: &Host| self.hosts[&host.name].entry.address.as_ref().map_or(host.span, |a| a.span);
            let found = Diagnostic::error("same-machine", place(host), message);
            self.push_once(if place(before) == place(host) {
                found.help("add `{{n}}` to the address of the range")
            } else {
                found.and(place(before), "the other host")
            });
        }
    }
}

impl Draft {
    /// The values at the top of refloat's own files, and Ansible's. Those of Ansible win for the hosts that it lists.
    fn base<T: Clone>(&self, top: &IndexMap<String, T>, ansible: IndexMap<String, T>) -> IndexMap<String, T> {
        let (mut weak, strong) =
            if self.ansible_name.is_some() { (top.clone(), ansible) } else { (ansible, top.clone()) };
        weak.extend(strong);
        weak
    }
}

/// A setting for people.
fn shown(key: &str, Words(words): &Words, fill: impl Fn(&Sp<String>) -> String) -> (String, Sp<String>) {
    let text = match (key, words.first().map(String::as_str)) {
        ("become_password", Some("literal")) if words.len() == 1 => "(asked for)".to_owned(),
        ("become_password", _) => "(hidden)".to_owned(),
        _ => words.iter().map(|word| fill(&Sp::new(word.clone(), words.span))).collect::<Vec<_>>().join(" "),
    };
    (key.to_owned(), Sp::new(text, words.span))
}

/// The identity of a machine, equal for all its names. Behind different jump hosts, one address may be two machines.
#[derive(PartialEq, Eq, Hash)]
enum Machine {
    Local,
    Exec(Vec<String>),
    Ssh { address: String, port: u16, jumps: Vec<String> },
}

impl Machine {
    fn of(host: &Host) -> Self {
        match host.connect.via {
            Via::Local => Self::Local,
            Via::Exec => Self::Exec(host.connect.command.clone()),
            Via::Ssh => {
                let is_jump = |word: &String| word.starts_with("-J") || word.to_ascii_lowercase().contains("proxy");
                let jumps = host.connect.ssh_options.iter().skip_while(|word| !is_jump(word)).cloned().collect();
                Self::Ssh { address: host.address.to_ascii_lowercase(), port: host.port.unwrap_or(22), jumps }
            }
        }
    }
}

fn find_aliases(hosts: &mut IndexMap<HostName, Host>) {
    let mut seen = HashMap::new();
    for host in hosts.values_mut() {
        let first = seen.entry(Machine::of(host)).or_insert_with(|| host.name.clone());
        host.details.same_as = (*first != host.name).then(|| first.clone());
    }
}
