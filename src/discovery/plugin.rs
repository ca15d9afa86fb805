//! The configuration of an Ansible inventory plugin, which the installed `ansible-inventory` carries out.

use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::time::Duration;

use serde_json::{Map, Value as Json};

use super::error::{Result, SourceError};
use super::notice::NoticePrinter;
use refloat_base::digest::Digest;
use refloat_base::process;
use refloat_controller::{self as controller, program};
use refloat_inventory::Inventory;
use refloat_report::escape;

/// Variables that choose the account or region that one configuration lists.
pub const ACCOUNT: [&str; 9] = [
    "AWS_PROFILE",
    "AWS_DEFAULT_PROFILE",
    "AWS_REGION",
    "AWS_DEFAULT_REGION",
    "AZURE_PROFILE",
    "AZURE_SUBSCRIPTION_ID",
    "GCP_SERVICE_ACCOUNT_FILE",
    "OS_CLOUD",
    "OS_PROJECT_NAME",
];

const PROGRAM: &str = "ansible-inventory";

/// Asks the plugin, after the sources that it builds on. Returns Ansible's JSON.
pub fn list(config: &Path, inputs: &[PathBuf], timeout: Duration, tell: NoticePrinter) -> Result<String> {
    if process::find(PROGRAM, &controller::path()).is_none() {
        return Err(SourceError::NoAnsible);
    }
    let mut command = process::blocking(PROGRAM);
    let sources: Vec<&Path> = inputs.iter().map(PathBuf::as_path).chain([config]).collect();
    for source in &sources {
        command.arg("-i").arg(source);
    }
    let no_password = tempfile::NamedTempFile::new()?;
    // Ansible masks a password wherever it occurs in a message, so this one is no word
    std::fs::write(&no_password, Digest::of(no_password.path().to_string_lossy().as_bytes()).to_string())?;
    command.envs(settings_above(&sources, no_password.path()));
    // `--export` leaves the vars of groups with their groups, so that `group_vars` can override them
    // since 2.22, Ansible masks secrets in what it prints, also inside names, but not in what it writes to `--output`
    command.args(["--list", "--export", "--output", "/dev/stdout"]).envs([
        // without it, a plugin that fails gives exit code 0 and the hosts that it has found so far
        ("ANSIBLE_INVENTORY_ANY_UNPARSED_IS_FAILED", "true"),
        ("ANSIBLE_DEPRECATION_WARNINGS", "false"),
        ("ANSIBLE_FORCE_COLOR", "false"),
        ("ANSIBLE_VERBOSITY", "0"),
    ]);
    if !refloat_text::read(config).is_ok_and(|text| text.contains("use_vars_plugins")) {
        // refloat reads `group_vars` itself: they stay current, and vaults are not decrypted into the cache
        command.env("ANSIBLE_VARS_ENABLED", ",");
    }
    let finished = program::run(&mut command, timeout)?;
    let messages = messages(&finished.stderr);
    if !finished.status.success() {
        return Err(SourceError::PluginFailed(finished.status, cause(&messages)));
    }
    let list: Map<String, Json> =
        serde_json::from_slice(&finished.stdout).map_err(|error| SourceError::NotAnObject(PROGRAM, error))?;
    // some plugins only warn when their API fails
    if !messages.is_empty() && list.values().all(|group| group["hosts"][0].is_null()) {
        return Err(SourceError::PluginEmpty(cause(&messages)));
    }
    for message in messages {
        tell(&format!("warning: {PROGRAM}: {}", escape(&message)));
    }
    Ok(format!("{:#}\n", Json::from(list)))
}

/// The variables that name an `ansible.cfg` above the inventory, where Ansible does not look. Its Vault password may be missing,
/// or a program that the user did not ask to run, so `no_password` stands in for it.
fn settings_above(sources: &[&Path], no_password: &Path) -> Vec<(&'static str, OsString)> {
    let config = |sources: &[&Path]| Inventory::ansible_config(sources, &controller::environment());
    let Some(above) = config(sources).filter(|above| Some(above) != config(&[]).as_ref()) else { return Vec::new() };
    let unset = ["ANSIBLE_VAULT_PASSWORD_FILE", "ANSIBLE_VAULT_IDENTITY_LIST"].into_iter();
    let passwords = unset.filter(|name| controller::var(name).is_none()).map(|name| (name, no_password.into()));
    passwords.chain([("ANSIBLE_CONFIG", above.into()), ("ANSIBLE_ASK_VAULT_PASS", "false".into())]).collect()
}

/// Ansible's warnings and errors, each on one line.
fn messages(stderr: &str) -> Vec<String> {
    let parts =
        stderr.split("[WARNING]:").flat_map(|part| part.split("[ERROR]:")).flat_map(|part| part.split("ERROR!"));
    let lines = parts.map(|part| part.trim_start_matches([' ', '*']).split_whitespace().collect::<Vec<_>>().join(" "));
    lines.filter(|line| !line.is_empty()).collect()
}

/// Why the plugin failed. Ansible tries its other formats on the file too, and their errors only mislead.
fn cause(messages: &[String]) -> String {
    let noise = ["with script plugin", "with yaml plugin", "with ini plugin", "Completely failed to parse"];
    let is_noise = |message: &str| noise.iter().any(|noise| message.replace('\'', "").contains(noise));
    let causes: Vec<&str> = messages.iter().map(String::as_str).filter(|message| !is_noise(message)).collect();
    if causes.is_empty() { messages.join("; ") } else { causes.join("; ") }
}
