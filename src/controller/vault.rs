//! Decrypts with the installed `ansible-vault`. Only the encrypted text touches the disk.

use std::error::Error;
use std::io::Write as _;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};

use secrecy::{ExposeSecret as _, SecretString};

use super::{env, program, trust};
use refloat_base::process;
use refloat_inventory::{AnsibleVault, VaultError};

const PROGRAM: &str = "ansible-vault";

pub fn require_program() -> Result<(), VaultError> {
    process::find(PROGRAM, &env::path()).map(drop).ok_or(VaultError::NotInstalled)
}

/// The clear text, by a typed password or else by those of the project.
pub fn decrypt(vault: &AnsibleVault, text: &str, typed: Option<&SecretString>) -> Result<String, VaultError> {
    run(vault, text, typed).map_err(|error| VaultError::Failed(error.to_string()))
}

fn run(vault: &AnsibleVault, text: &str, typed: Option<&SecretString>) -> Result<String, Box<dyn Error>> {
    // these decide which programs Ansible runs for a password
    let is_program = |file: &&PathBuf| file.metadata().is_ok_and(|meta| meta.permissions().mode() & 0o111 != 0);
    let programs = vault.password_file.iter().chain(&vault.identities).filter(is_program);
    let files: Vec<PathBuf> = programs.chain(&vault.config).cloned().collect();
    trust::check(&files, "refloat does not run ansible-vault with it")?;
    let folder = tempfile::tempdir()?;
    let file = folder.path().join("value");
    std::fs::write(&file, text)?;
    let mut command = process::blocking(PROGRAM);
    command.args(["decrypt", "--output", "-"]).arg(&file).current_dir(&vault.folder);
    command.env("ANSIBLE_LOCAL_TEMP", folder.path()).envs([
        ("ANSIBLE_ASK_VAULT_PASS", "false"),
        ("ANSIBLE_DEBUG", "false"),
        ("ANSIBLE_DEPRECATION_WARNINGS", "false"),
        ("ANSIBLE_FORCE_COLOR", "false"),
        ("ANSIBLE_VERBOSITY", "0"),
        // Ansible starts in no other encoding
        ("LC_ALL", "C.UTF-8"),
    ]);
    command.envs(vault.config.iter().map(|file| ("ANSIBLE_CONFIG", file)));
    command.envs(vault.password_file.iter().map(|file| ("ANSIBLE_VAULT_PASSWORD_FILE", file)));
    if let Some(password) = typed {
        // a line of a terminal fits into a pipe, and Ansible runs a password file that is a program
        let (reader, mut writer) = std::io::pipe()?;
        writer.write_all(password.expose_secret().as_bytes())?;
        command.args(["--vault-password-file", "/bin/cat"]).stdin(reader);
    }
    let finished = program::run(&mut command, program::TIMEOUT)?;
    if !finished.status.success() {
        return Err(cause(&finished.stderr, &file).into());
    }
    String::from_utf8(finished.stdout).map_err(|_| "the value is not UTF-8".into())
}

/// Ansible's last error, on one line, without the temporary file.
fn cause(stderr: &str, file: &Path) -> String {
    let error = ["[ERROR]:", "ERROR!"].iter().find_map(|mark| Some(stderr.rsplit_once(mark)?.1));
    let first = error.unwrap_or(stderr).split("\n\n").next().unwrap_or_default();
    let line = first.split_whitespace().collect::<Vec<_>>().join(" ");
    // the output of a password script may contain the password
    let line = match line.split_once(" returned non-zero") {
        Some((script, _)) => format!("{script} failed; run it yourself to see why"),
        None => line,
    };
    ["on", "for"].iter().fold(line, |line, word| line.replace(&format!(" {word} {}", file.display()), ""))
}
