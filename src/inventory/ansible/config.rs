//! The settings of Ansible that count here: from its environment variables, else from `ansible.cfg`.

use std::path::{Path, PathBuf};
use std::sync::{Arc, LazyLock};

use regex::{Captures, Regex};

use super::cfg::Cfg;
use crate::folder::unreadable;
use crate::reader::ReaderEnvironment;
use crate::var::Layer;
use refloat_base::diag::Diagnostics;
use refloat_base::span::{SourceId, Sources, Span};
use refloat_text::{self as text, Node, Sp, Tree, yaml11};

/// The variable without `ANSIBLE_`, the section and the key.
type Setting = (&'static str, &'static str, &'static str);

const USUAL_ROLES: &str = "~/.ansible/roles:/usr/share/ansible/roles:/etc/ansible/roles";

const BECOME: &str = "privilege_escalation";

/// The settings of connections, each with the var that overrides it, without `ansible_`.
const CONNECTION: [(Setting, &str); 13] = [
    (("TRANSPORT", "defaults", "transport"), "connection"),
    (("REMOTE_USER", "defaults", "remote_user"), "user"),
    (("REMOTE_PORT", "defaults", "remote_port"), "port"),
    (("PRIVATE_KEY_FILE", "defaults", "private_key_file"), "private_key_file"),
    (("SSH_ARGS", "ssh_connection", "ssh_args"), "ssh_args"),
    (("SSH_COMMON_ARGS", "ssh_connection", "ssh_common_args"), "ssh_common_args"),
    (("SSH_EXTRA_ARGS", "ssh_connection", "ssh_extra_args"), "ssh_extra_args"),
    (("BECOME", BECOME, "become"), "become"),
    (("BECOME_USER", BECOME, "become_user"), "become_user"),
    (("BECOME_METHOD", BECOME, "become_method"), "become_method"),
    (("SUDO_USER", "sudo_become_plugin", "user"), "sudo_user"),
    (("SU_USER", "su_become_plugin", "user"), "su_user"),
    (("DOAS_USER", "doas_become_plugin", "user"), "doas_user"),
];

#[derive(Default)]
pub struct AnsibleConfig {
    pub file: Option<PathBuf>,
    pub source: Option<SourceId>,
    pub inventory: Vec<Sp<PathBuf>>,
    pub(super) playbook_dir: Option<PathBuf>,
    /// The folders of roles, besides those beside a playbook.
    pub(super) roles_path: Vec<PathBuf>,
    /// As vars, which are weaker than all of the inventory's.
    pub(super) connection: Layer,
    /// Whether a map is merged with that of a weaker layer.
    pub(super) merges: bool,
    pub(super) vault_password_file: Option<PathBuf>,
    pub(super) vault_identities: Vec<PathBuf>,
    ignored_endings: Vec<String>,
    ignored_names: Vec<Regex>,
}

impl AnsibleConfig {
    /// Reads the first of these files that can be opened.
    pub(super) fn read(files: &[PathBuf], env: &ReaderEnvironment, sources: &mut Sources, diags: &Diagnostics) -> Self {
        let file = files.iter().find(|file| file.is_file() && std::fs::File::open(file).is_ok());
        let text = file.and_then(|file| {
            // Ansible takes any byte, such as Latin-1 in a comment
            let lossy = |error: std::io::Error| -> std::io::Result<String> {
                let bytes = std::fs::read(file).ok().filter(|bytes| !bytes.contains(&0)).ok_or(error)?;
                Ok(String::from_utf8_lossy(&bytes).replace("\r\n", "\n"))
            };
            let text = text::read(file).or_else(lossy).map_err(|error| diags.push(unreadable(file, &error))).ok()?;
            Some((sources.add(file.display().to_string(), text.as_str()), text))
        });
        let cfg = text.as_ref().map(|(source, text)| Cfg::parse(*source, text, diags)).unwrap_or_default();
        let folder = file.and_then(|file| file.parent()).unwrap_or(Path::new(""));
        let mut settings = Settings { cfg, folder, env, sources };
        let inventory = settings.get(("INVENTORY", "defaults", "inventory"));
        let inventory = (inventory.iter())
            .flat_map(|(list, folder)| items(list).map(|item| Sp::new(path(item, folder, env), list.span)));
        let endings = [
            ("INVENTORY_IGNORE", "inventory", "ignore_extensions"),
            ("INVENTORY_IGNORE", "defaults", "inventory_ignore_extensions"),
        ];
        let names = [
            ("INVENTORY_IGNORE_REGEX", "inventory", "ignore_patterns"),
            ("INVENTORY_IGNORE_REGEX", "defaults", "inventory_ignore_patterns"),
        ];
        let identities = settings.list(&[("VAULT_IDENTITY_LIST", "defaults", "vault_identity_list")]);
        let file_of = |id: &String| path(id.split_once('@').map_or(id, |(_, file)| file), Path::new(""), env);
        let (roles, roles_start) = match settings.get(("ROLES_PATH", "defaults", "roles_path")) {
            Some((list, start)) => (list.value, start),
            None => (USUAL_ROLES.to_owned(), Path::new("")),
        };
        Self {
            roles_path: roles.split(':').map(|item| path(item, roles_start, env)).collect(),
            file: file.cloned(),
            source: text.map(|(source, _)| source),
            inventory: inventory.collect(),
            playbook_dir: settings.path(("PLAYBOOK_DIR", "defaults", "playbook_dir")),
            connection: settings.connection(diags),
            merges: settings.list(&[("HASH_BEHAVIOUR", "defaults", "hash_behaviour")]) == ["merge"],
            vault_password_file: settings.path(("VAULT_PASSWORD_FILE", "defaults", "vault_password_file")),
            vault_identities: identities.iter().map(file_of).collect(),
            ignored_endings: settings.list(&endings),
            ignored_names: settings.list(&names).iter().filter_map(|name| Regex::new(name).ok()).collect(),
        }
    }

    /// Whether a file or folder in a folder of sources is to be skipped.
    pub fn ignores(&self, path: &Path) -> bool {
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        self.ignored_endings.iter().any(|ending| name.ends_with(ending))
            || self.ignored_names.iter().any(|pattern| pattern.is_match(&name))
    }

    /// Whether a setting of a host comes from here.
    pub fn is_origin(&self, span: Span) -> bool {
        self.connection.values().any(|value| value.span == span)
    }
}

struct Settings<'a> {
    cfg: Cfg,
    folder: &'a Path,
    env: &'a ReaderEnvironment,
    sources: &'a mut Sources,
}

impl<'a> Settings<'a> {
    /// A value, and the folder in which its relative paths start.
    fn get(&mut self, (variable, section, key): Setting) -> Option<(Sp<String>, &'a Path)> {
        let variable = format!("ANSIBLE_{variable}");
        let Some(value) = (self.env.var)(&variable) else { return Some((self.cfg.get(section, key)?, self.folder)) };
        let span = Span::new(self.sources.add(format!("${variable}"), value.as_str()), 0..value.len());
        Some((Sp::new(value, span), Path::new("")))
    }

    fn path(&mut self, setting: Setting) -> Option<PathBuf> {
        self.get(setting).map(|(value, folder)| path(&value, folder, self.env))
    }

    /// The items of the first of these settings that is set.
    fn list(&mut self, spellings: &[Setting]) -> Vec<String> {
        let list = spellings.iter().find_map(|setting| self.get(*setting));
        list.iter().flat_map(|(list, _)| items(list)).map(|item| item.trim_matches(['"', '\'']).to_owned()).collect()
    }

    fn connection(&mut self, diags: &Diagnostics) -> Layer {
        let mut vars = Layer::new();
        for (setting, var) in CONNECTION {
            let Some((Sp { mut value, span }, folder)) = self.get(setting) else { continue };
            // ssh expands `~` itself, for the user that runs it
            if var == "private_key_file" && !value.starts_with('~') {
                let file = path(&value, folder, self.env);
                value = std::path::absolute(&file).unwrap_or(file).display().to_string();
            }
            if var == "become" && yaml11::boolean(&value).is_none() {
                let help = "write `true` or `false`, and start a comment with `;`";
                diags.warning("inventory-ignored", span, "this counts as false, as in Ansible").help(help);
                continue;
            }
            vars.insert(format!("ansible_{var}"), Arc::new(Tree::new(Node::Str(value), span)));
        }
        vars
    }
}

/// A hint if a value ends in a comment.
pub fn comment_in(value: &str) -> Option<&'static str> {
    [" #", "\t#", " ;"]
        .iter()
        .any(|start| value.contains(start))
        .then_some("the comment after it is part of the value, as in Ansible; move the comment to a line of its own")
}

fn items(list: &str) -> impl Iterator<Item = &str> {
    list.split(',').map(str::trim).filter(|item| !item.is_empty())
}

/// A path with `~` and variables expanded. A relative one starts in `folder`.
pub(super) fn path(written: &str, folder: &Path, env: &ReaderEnvironment) -> PathBuf {
    static VARIABLE: LazyLock<Regex> = LazyLock::new(|| Regex::new(r"(?-u)\$(\w+|\{\w+\})").expect("a valid pattern"));
    let value = |found: &Captures<'_>| (env.var)(found[1].trim_matches(['{', '}'])).unwrap_or_else(|| found[0].into());
    let text = VARIABLE.replace_all(written, value);
    let written = Path::new(&*text);
    let whole = match (written.strip_prefix("~"), &env.home, written.strip_prefix("{{CWD}}")) {
        (Ok(rest), Some(home), _) => home.join(rest),
        (_, _, Ok(rest)) => rest.to_owned(),
        _ => folder.join(written),
    };
    let short: PathBuf = whole.components().filter(|part| part.as_os_str() != ".").collect();
    if short.as_os_str().is_empty() { ".".into() } else { short }
}
