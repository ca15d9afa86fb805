//! Collects a bundle's ssh files: the host keys that this machine knows, and configs that point to them.
//!
//! `ssh -G` resolves each host, so aliases, ports and jump hosts count. No connection is made.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::io;
use std::path::{Path, PathBuf};

use refloat_base::process::ProgramError;
use refloat_controller::program;
use refloat_inventory::{Host, Inventory, SshConfig, Via};
use refloat_text as text;

/// The file of the keys, and its folder in the bundle.
pub const KNOWN_HOSTS: &str = "known_hosts";
pub const FOLDER: &str = "inventory";

/// The host keys, and the settings of the inventory for ssh.
#[derive(Debug, Default)]
pub struct BundledSsh {
    keys: BTreeSet<String>,
    /// Caches, by `ssh -G` command line, whether the host's key is known.
    asked: HashMap<Vec<String>, bool>,
    /// The files for `ssh -F` that the inventory names; none: the user's own settings.
    configs: Vec<Option<PathBuf>>,
    /// Hosts of which no key is known: refloat would not connect to them.
    pub unknown: Vec<String>,
}

impl BundledSsh {
    /// Collects the keys and configs of the hosts that are reached by ssh.
    pub fn of(inventory: &Inventory) -> Result<Self, ProgramError> {
        let mut this = Self::default();
        for host in inventory.hosts().filter(|host| host.connect.via == Via::Ssh) {
            let config = host.connect.ssh_config.clone();
            let port = host.port.iter().flat_map(|port| ["-p".to_owned(), port.to_string()]);
            let user = host.user.iter().flat_map(|user| ["-l".to_owned(), user.clone()]);
            let options = port.chain(user).chain(host.connect.ssh_options.clone());
            let to: Vec<String> = options.chain(["--".to_owned(), host.address.clone()]).collect();
            if !this.learn(config.as_deref(), &to)? {
                this.unknown.push(host.name.to_string());
            }
            if !this.configs.contains(&config) {
                this.configs.push(config);
            }
        }
        Ok(this)
    }

    /// Collects the keys of a destination and its jump hosts. Returns whether each has a known key.
    fn learn(&mut self, config: Option<&Path>, to: &[String]) -> Result<bool, ProgramError> {
        let config_words = config.iter().flat_map(|file| ["-F".to_owned(), file.display().to_string()]);
        let words: Vec<String> =
            ["ssh", "-G"].map(str::to_owned).into_iter().chain(config_words).chain(to.iter().cloned()).collect();
        if let Some(is_known) = self.asked.get(&words) {
            return Ok(*is_known);
        }
        // stops the recursion: a jump host may be its own jump host through settings for all hosts
        self.asked.insert(words.clone(), true);
        let settings = String::from_utf8_lossy(&program::output(&words)?).into_owned();
        let of = |key: &str| settings.lines().find_map(|line| line.strip_prefix(key)?.strip_prefix(' '));
        let name = name(of("hostname").unwrap_or_default(), of("port"), of("hostkeyalias"));
        let mut is_known = false;
        for file in ["userknownhostsfile", "globalknownhostsfile"].into_iter().filter_map(of).flat_map(paths) {
            let lookup = ["ssh-keygen", "-F", &name, "-f", &file].map(str::to_owned);
            // it fails if it finds no key
            let found =
                if Path::new(&file).exists() { program::output(&lookup).unwrap_or_default() } else { Vec::new() };
            let found = String::from_utf8_lossy(&found).into_owned();
            let keys = found.lines().filter(|line| !line.is_empty() && !line.starts_with('#'));
            self.keys.extend(keys.inspect(|_| is_known = true).map(str::to_owned));
        }
        for jump in of("proxyjump").into_iter().flat_map(|jumps| jumps.split(',')).filter(|jump| *jump != "none") {
            let url = if jump.starts_with("ssh://") { jump.to_owned() } else { format!("ssh://{jump}") };
            is_known &= self.learn(config, &["--".to_owned(), url])?;
        }
        self.asked.insert(words, is_known);
        Ok(is_known)
    }

    /// The name of a host's settings in the bundle.
    pub fn config_of(&self, host: &Host) -> Option<String> {
        let at = self.configs.iter().position(|config| *config == host.connect.ssh_config)?;
        (host.connect.via == Via::Ssh).then(|| config_name(at))
    }

    /// The names and contents of the files. Configs in `inventories` have their includes inlined, since those define hosts.
    pub fn files(&self, inventories: &BTreeMap<PathBuf, SshConfig>) -> io::Result<Vec<(String, String)>> {
        let keys: String = self.keys.iter().flat_map(|key| [key.as_str(), "\n"]).collect();
        let mut files = vec![(KNOWN_HOSTS.to_owned(), keys)];
        for (at, config) in self.configs.iter().enumerate() {
            let rest = match config {
                Some(file) => {
                    inventories.get(file).map_or_else(|| text::read(file), |config| Ok(config.flattened()))?
                }
                None => OWN.to_owned(),
            };
            files.push((config_name(at), format!("{FIRST}\n{rest}")));
        }
        Ok(files)
    }
}

/// ssh takes the first value of a setting, and looks for a relative file where it is started.
const FIRST: &str = "\
# Start refloat in the folder that holds `inventory`, or ssh does not find the host keys.
GlobalKnownHostsFile inventory/known_hosts /etc/ssh/ssh_known_hosts
";

/// The default configs, which `ssh -F` skips.
const OWN: &str = "Include ~/.ssh/config /etc/ssh/ssh_config\n";

fn config_name(at: usize) -> String {
    if at == 0 { "ssh_config".to_owned() } else { format!("ssh_config_{}", at + 1) }
}

/// The name of a host in `known_hosts`.
fn name(host: &str, port: Option<&str>, alias: Option<&str>) -> String {
    match (alias, port) {
        (Some(alias), _) => alias.to_owned(),
        (None, None | Some("22")) => host.to_owned(),
        (None, Some(port)) => format!("[{host}]:{port}"),
    }
}

/// The absolute paths of a line, which may hold spaces.
fn paths(line: &str) -> Vec<String> {
    let line = line.strip_prefix('/').unwrap_or(line);
    line.split(" /").map(|path| format!("/{path}")).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_host_is_called_as_ssh_calls_it() {
        for (port, alias, is) in [
            (Some("22"), None, "db"),
            (None, None, "db"),
            (Some("24"), None, "[db]:24"),
            (Some("24"), Some("other"), "other"),
        ] {
            assert_eq!(name("db", port, alias), is);
        }
    }

    #[test]
    fn a_path_may_hold_spaces() {
        assert_eq!(paths("/root/a b/known /etc/ssh/known"), ["/root/a b/known", "/etc/ssh/known"]);
    }
}
