//! Derives a host's address and `connect` keys from its `ansible_*` vars.

use std::sync::Arc;

use indexmap::IndexMap;

use super::config::comment_in;
use super::scope::HostScope;
use crate::connect::check_user;
use crate::layers::Words;
use crate::model::is_address;
use crate::var::{HostVar, InVault};
use crate::vault::DecryptionNeed;
use refloat_base::diag::Diagnostics;
use refloat_base::privilege::{BecomeMethod, PasswordDecryptor, is_user};
use refloat_base::secret::SecretError;
use refloat_base::span::Span;
use refloat_text::{Node, Sp, Tree, yaml11};

/// Vars that change how Ansible connects and have no effect here, without `ansible_`.
const IGNORED: [(&[&str], &str); 4] = [
    (&["ssh_timeout", "ssh_retries"], "refloat has its own timeouts and retries"),
    (&["password", "ssh_pass", "ssh_password"], "refloat logs in with keys only"),
    (&["ssh_executable"], "refloat runs the `ssh` in your PATH"),
    (
        &["become_exe", "become_flags", "sudo_exe", "sudo_flags", "su_exe", "su_flags", "doas_exe", "doas_flags"],
        "refloat runs sudo, doas or su with its own options",
    ),
];

/// The settings that decide where a step runs and as whom, with their vars.
pub const LOGIN_VARS: [(&str, &[&str]); 10] = [
    ("address", ADDRESS_VARS),
    ("port", &["ansible_ssh_port", "ansible_port"]),
    ("user", &["ansible_ssh_user", "ansible_user"]),
    ("via", &["ansible_connection"]),
    (
        "identity",
        &["ansible_ssh_private_key_file", "ansible_private_key_file", "ansible_ssh_private_key", "ansible_private_key"],
    ),
    ("ssh_options", &["ansible_ssh_args", "ansible_ssh_common_args", "ansible_ssh_extra_args"]),
    (
        "command",
        &[
            "ansible_docker_host",
            "ansible_podman_host",
            "ansible_kubectl_pod",
            "ansible_kubectl_context",
            "ansible_kubectl_namespace",
            "ansible_kubectl_kubeconfig",
        ],
    ),
    ("become", &["ansible_become"]),
    ("become_user", &["ansible_become_user"]),
    ("become_method", &["ansible_become_method"]),
];

pub const ADDRESS_VARS: &[&str] = &["ansible_ssh_host", "ansible_host"];

#[derive(Default)]
pub struct AnsibleConnection {
    /// The keys of `connect`, and `address`.
    pub(crate) settings: IndexMap<String, Words>,
    /// Why a key has no value although the host needs one.
    pub unusable: IndexMap<&'static str, Sp<String>>,
    pub ignored: Vec<Sp<String>>,
    /// Decrypts the password for `become`, if Ansible Vault may have it.
    pub password: Option<PasswordDecryptor>,
}

impl AnsibleConnection {
    pub fn new(vars: &HostScope) -> Self {
        let host = &vars.host;
        let mut reader = Reader { vars, found: Self::default() };
        let kind = reader.text("via", &["connection"]);
        match kind.as_ref().map(|kind| (plugin(kind), kind.span)) {
            None => reader.ssh(),
            Some(("ssh" | "smart" | "paramiko" | "paramiko_ssh", span)) => {
                reader.put("via", ["ssh"], span);
                reader.ssh();
            }
            Some(("local", span)) => reader.put("via", ["local"], span),
            Some((program @ ("docker" | "podman"), span)) => reader.container(program, host, span),
            Some(("kubectl", span)) => reader.pod(host, span),
            Some((other, span)) => reader.refuse("via", format!("the connection `{other}` is not supported"), span),
        }
        reader.checked("address", &["ssh_host", "host"], is_address);
        reader.checked("shell", &["shell_executable"], is_address);
        reader.privilege();
        for (names, why) in IGNORED {
            if let Some((name, var)) = reader.first(names) {
                reader.found.ignored.push(Sp::new(format!("`{name}` is ignored: {why}"), place(&var)));
            }
        }
        reader.found
    }
}

/// The name of a plugin without its collection.
fn plugin(name: &str) -> &str {
    name.rsplit('.').next().unwrap_or(name)
}

fn place(var: &HostVar) -> Span {
    var.value.as_ref().map_or_else(|why| why.span, |tree| tree.span)
}

/// In its methods, `key` is the setting that is being read, and `names` are the spellings of one var without `ansible_`,
/// first the one that wins in Ansible.
struct Reader<'a> {
    vars: &'a HostScope,
    found: AnsibleConnection,
}

impl Reader<'_> {
    fn ssh(&mut self) {
        self.checked("port", &["ssh_port", "port"], |port| port.parse::<u16>().is_ok_and(|port| port > 0));
        self.checked("user", &["ssh_user", "user"], |user| {
            let diags = Diagnostics::new();
            check_user(Some(&Sp::new(user.to_owned(), Span::default())), &diags);
            !diags.has_errors()
        });
        if let Some(file) = self.text("identity", &["ssh_private_key_file", "private_key_file"]) {
            let comment = comment_in(&file).map(|why| Sp::new(format!("the key file: {why}"), file.span));
            self.found.ignored.extend(comment);
            self.put("identity", [self.absolute(&file)], file.span);
        }
        if let Some((name, var)) = self.first(&["ssh_private_key", "private_key"]) {
            let why = format!("`{name}` is not supported; put the key into a file, and name that as `identity`");
            self.refuse("identity", why, place(&var));
        }
        let key = "ssh_options";
        let mut options = self.words(key, "ssh_args");
        if let Some(off) = self.flag(key, &["ssh_host_key_checking", "host_key_checking"]).filter(|on| !on.value) {
            options.push(off.map(|_| "-oStrictHostKeyChecking=no".to_owned()));
        }
        let provider = self.text(key, &["ssh_pkcs11_provider"]);
        options.extend(provider.map(|file| file.map(|file| format!("-oPKCS11Provider={file}"))));
        options.extend(self.words(key, "ssh_common_args"));
        options.extend(self.words(key, "ssh_extra_args"));
        // host keys are always checked, so no host could be reached with this option
        while let Some(at) = options.iter().position(|word| discards_host_keys(word)) {
            let has_flag = at > 0 && options[at - 1].value == "-o";
            options.drain(at - usize::from(has_flag)..=at);
        }
        // as `ssh_config`, the file is found from any folder, and its owner is checked
        let is_file = |pair: &[Sp<String>]| pair[0].value == "-F" && !["none", "/dev/null"].contains(&pair[1].as_str());
        if let Some(at) = options.windows(2).rposition(is_file) {
            self.put("ssh_config", [self.absolute(&options[at + 1])], options[at].span);
            options.drain(at..at + 2);
        }
        if let Some(last) = options.last() {
            self.put(key, options.iter().map(|word| word.as_str()), last.span);
        }
    }

    fn container(&mut self, program: &str, host: &str, span: Span) {
        let mut command = vec![program.to_owned()];
        command.extend(self.words("command", &format!("{program}_extra_args")).into_iter().map(|word| word.value));
        command.extend(["exec", "-i"].map(str::to_owned));
        command.extend(self.option("--user", &[&format!("{program}_user"), "user"]));
        command.push(self.target(&[&format!("{program}_host"), "host"], host));
        self.put("via", ["exec"], span);
        self.put("command", command, span);
    }

    fn pod(&mut self, host: &str, span: Span) {
        let mut command = vec!["kubectl".to_owned()];
        command.extend(self.option("--kubeconfig", &["kubectl_config", "kubectl_kubeconfig"]));
        command.extend(self.option("--context", &["kubectl_context"]));
        command.extend(self.option("--server", &["kubectl_server", "kubectl_host"]));
        command.extend(self.option("--namespace", &["kubectl_namespace"]));
        command.extend(self.words("command", "kubectl_extra_args").into_iter().map(|word| word.value));
        command.extend(["exec".to_owned(), "-i".to_owned(), self.target(&["kubectl_pod", "host"], host)]);
        command.extend(self.option("--container", &["kubectl_container"]));
        command.push("--".to_owned());
        self.put("via", ["exec"], span);
        self.put("command", command, span);
        let logins = ["kubectl_token", "kubectl_api_key", "kubectl_password", "kubectl_client_key", "kubectl_key_file"];
        if let Some((name, var)) = self.first(&logins) {
            self.refuse("command", format!("`{name}` is not supported; put the login into a kubeconfig"), place(&var));
        }
    }

    fn privilege(&mut self) {
        let on = self.flag("become", &["become", "sudo", "su"]);
        if let Some(on) = &on {
            self.put("become", [on.to_string()], on.span);
        }
        let su = self.flag("become", &["su"]).filter(|on| on.value).map(|on| on.map(|_| "su".to_owned()));
        let written = self.text("become_method", &["become_method"]).or(su);
        let method = written.as_ref().map_or("sudo", |name| plugin(name));
        match (&written, BecomeMethod::parse(method)) {
            (Some(name), Some(_)) => self.put("become_method", [method], name.span),
            // a default that nothing turns on
            (Some(name), None) if self.vars.scope.is_configured(name.span) && !on.is_some_and(|on| on.value) => {}
            (Some(name), None) => {
                self.refuse("become_method", format!("the become method `{method}` is not supported"), name.span);
            }
            (None, _) => {}
        }
        self.checked("become_user", &[&format!("{method}_user"), "become_user"], is_user);
        let names = [&format!("{method}_pass"), "become_pass", "become_password", &format!("{method}_password")];
        self.password(&names);
    }

    /// A password that cannot be read is prompted for.
    fn password(&mut self, names: &[&str]) {
        let found = self.first(names).map(|(_, var)| var);
        if let Some(var) = &found {
            let text = var.value.as_deref().ok().and_then(password);
            self.put("become_password", std::iter::once("literal".to_owned()).chain(text), place(var));
        }
        if found.map_or_else(|| self.vars.encrypted_files().next().is_some(), |var| var.vault != InVault::No) {
            let vars = self.vars.clone();
            let names = names.iter().map(|name| format!("ansible_{name}"));
            let names: Vec<String> = names.collect();
            self.found.password = Some(PasswordDecryptor(Arc::new(move || {
                for name in &names {
                    let (var, _) = vars.decrypted(name, DecryptionNeed::Wanted).map_err(std::io::Error::other)?;
                    if let Some(text) = var.and_then(|var| password(var.value.as_deref().ok()?)) {
                        return Ok(text);
                    }
                }
                Err(SecretError::Unset("ansible_become_password".to_owned()))
            })));
        }
    }

    /// Any spelling in the inventory wins over `ansible.cfg`.
    fn first(&self, names: &[&str]) -> Option<(String, HostVar)> {
        let HostScope { scope, host } = self.vars;
        let is_empty = |tree: &Tree| tree.value == Node::Null || tree.text() == Some("");
        let names = || names.iter().map(|name| format!("ansible_{name}"));
        let written = names().filter_map(|name| self.vars.var(&name).map(|var| (name, var)));
        let configured =
            names().filter_map(|name| scope.configured(host, &name).map(|tree| (name, HostVar::plain(tree))));
        let written: Vec<_> = written.collect();
        // an empty value in the inventory turns a setting off
        let all = if written.is_empty() { configured.collect() } else { written };
        all.into_iter().find(|(_, var)| !var.value.as_deref().is_ok_and(is_empty))
    }

    fn valid(&mut self, key: &'static str, names: &[&str], is_valid: impl Fn(&str) -> bool) -> Option<Sp<String>> {
        let (name, var) = self.first(names)?;
        let why = match var.value.as_ref().map(|tree| tree.text()) {
            Ok(_) if matches!(key, "ssh_options" | "command") && var.is_secret() => "it contains a password",
            Ok(Some(text)) if is_valid(text) && !text.contains("{{") => {
                return Some(Sp::new(text.into(), place(&var)));
            }
            Ok(text) => text.and_then(comment_in).unwrap_or("the value is invalid"),
            Err(why) => why,
        };
        self.refuse(key, format!("`{name}`: {why}"), place(&var));
        None
    }

    fn text(&mut self, key: &'static str, names: &[&str]) -> Option<Sp<String>> {
        self.valid(key, names, |_| true)
    }

    fn flag(&mut self, key: &'static str, names: &[&str]) -> Option<Sp<bool>> {
        let text = self.valid(key, names, |text| yaml11::boolean(text).is_some())?;
        Some(Sp::new(yaml11::boolean(&text)?, text.span))
    }

    fn words(&mut self, key: &'static str, name: &str) -> Vec<Sp<String>> {
        let Some(line) = self.valid(key, &[name], |line| shlex::split(line).is_some()) else { return Vec::new() };
        shlex::Shlex::new(&line).map(|word| Sp::new(word, line.span)).collect()
    }

    fn option(&mut self, option: &str, names: &[&str]) -> Vec<String> {
        self.text("command", names).map(|text| vec![option.to_owned(), text.value]).unwrap_or_default()
    }

    /// The name of the container or pod.
    fn target(&mut self, names: &[&str], host: &str) -> String {
        self.valid("command", names, is_address).map_or_else(|| host.to_owned(), |name| name.value)
    }

    fn checked(&mut self, key: &'static str, names: &[&str], is_valid: impl Fn(&str) -> bool) {
        if let Some(text) = self.valid(key, names, is_valid) {
            self.put(key, [text.value], text.span);
        }
    }

    /// Ansible reads a relative path from the working folder, which for Ansible is the project's.
    fn absolute(&self, path: &str) -> String {
        let in_project = Some(self.vars.scope.project.root.join(path)).filter(|file| file.exists());
        let whole = std::path::absolute(in_project.unwrap_or_else(|| path.into()));
        let whole = if path.starts_with('~') { None } else { whole.ok() };
        whole.map_or_else(|| path.to_owned(), |path| path.display().to_string())
    }

    fn put(&mut self, key: &str, words: impl IntoIterator<Item: Into<String>>, span: Span) {
        self.found.settings.insert(key.to_owned(), Words(Sp::new(words.into_iter().map(Into::into).collect(), span)));
    }

    fn refuse(&mut self, key: &'static str, why: String, span: Span) {
        self.found.unusable.insert(key, Sp::new(why, span));
    }
}

fn discards_host_keys(option: &str) -> bool {
    option.trim_start_matches("-o").replace([' ', '='], "").eq_ignore_ascii_case("UserKnownHostsFile/dev/null")
}

/// A value as a password: its braces are no expression.
fn password(value: &Tree) -> Option<String> {
    value.text().filter(|text| !text.is_empty()).map(|text| text.replace("\\{{", "{{"))
}
