//! The interface through which the caller decrypts Ansible Vault. refloat has no cipher of its own.

use std::path::PathBuf;

/// Gives the clear text of an encrypted value or file.
pub type VaultDecryptor = fn(&AnsibleVault, &str, DecryptionNeed) -> Result<String, VaultError>;

/// The settings with which `ansible-vault` finds the passwords of a project.
#[derive(Clone, Debug, Default)]
pub struct AnsibleVault {
    /// The folder in which Ansible would be started.
    pub folder: PathBuf,
    pub config: Option<PathBuf>,
    pub password_file: Option<PathBuf>,
    /// The files of `vault_identity_list`.
    pub identities: Vec<PathBuf>,
}

/// The need for a value, which decides whether to decrypt and prompt.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DecryptionNeed {
    /// The work can go on without it, so there is no password prompt.
    Wanted,
    Required,
}

/// Why there is no clear text. It never holds any of it.
#[derive(Clone, Debug, thiserror::Error)]
pub enum VaultError {
    #[error("no Vault password is set: name its file in ANSIBLE_VAULT_PASSWORD_FILE")]
    NoPassword,
    #[error("ansible-vault is not installed: install ansible-core")]
    NotInstalled,
    #[error("ansible-vault cannot decrypt it: {0}")]
    Failed(String),
    #[error("the decrypted file is not a YAML map: correct it with `ansible-vault edit`")]
    NotVars,
}
