//! Privilege escalation settings: the `become` keys of an inventory.

use std::fmt;
use std::sync::Arc;

use schemars::JsonSchema;
use secrecy::{ExposeSecret as _, SecretString};
use serde::{Deserialize, Serialize};

use super::process::SecretVariable;
use super::secret::SecretError;

/// The `become` settings of one host.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Privilege {
    /// `become`: steps without `sudo` run as [`Self::user`].
    pub by_default: bool,
    /// `become_user`; none: root.
    pub user: Option<String>,
    pub method: BecomeMethod,
    /// `become_password`; none: asked for, if the host wants one.
    pub password: Option<PasswordSource>,
}

impl Privilege {
    pub fn is_default(&self) -> bool {
        *self == Self::default()
    }

    /// The user of steps without `sudo`; none: the login.
    pub fn default_user(&self) -> Option<&str> {
        self.by_default.then(|| self.user.as_deref().unwrap_or("root"))
    }
}

/// Whether this can be the name of a user, or a user's number.
pub fn is_user(name: &str) -> bool {
    let first = name.bytes().next().is_some_and(|b| b.is_ascii_alphanumeric() || b == b'_');
    first && name.bytes().all(|b| b.is_ascii_alphanumeric() || b"_.@+-".contains(&b))
}

/// The program that runs steps as another user.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[schemars(rename = "become-method")]
pub enum BecomeMethod {
    /// `sudo`.
    #[default]
    Sudo,
    /// `doas`.
    Doas,
    /// `su`.
    Su,
}

impl BecomeMethod {
    /// The name of the program.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Sudo => "sudo",
            Self::Doas => "doas",
            Self::Su => "su",
        }
    }

    pub fn parse(name: &str) -> Option<Self> {
        [Self::Sudo, Self::Doas, Self::Su].into_iter().find(|method| method.name() == name)
    }
}

impl fmt::Display for BecomeMethod {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

/// The source of a password on the controller.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum PasswordSource {
    /// An environment variable.
    Env(SecretVariable),
    /// A file; the path starts with `/` or `~/`.
    File(String),
    /// The output of a program.
    Command(Vec<String>),
    /// The inventory itself, as with `ansible_become_password`.
    Literal(LiteralPassword),
}

/// A password that is written in an inventory. It is never serialised or printed.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct LiteralPassword {
    /// None in a stored plan, and where the inventory has it encrypted, or in a form that refloat cannot read.
    #[serde(skip)]
    text: Option<SecretString>,
    #[serde(skip)]
    pub later: Option<PasswordDecryptor>,
}

/// Decrypts a password. It is called only when a host wants one.
#[derive(Clone)]
pub struct PasswordDecryptor(pub Arc<dyn Fn() -> Result<String, SecretError> + Send + Sync>);

impl fmt::Debug for PasswordDecryptor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Later")
    }
}

impl LiteralPassword {
    /// The password itself.
    pub fn exposed(&self) -> Option<&str> {
        self.text.as_ref().map(SecretString::expose_secret)
    }

    /// The password, decrypted if need be: an encrypted file may override the one that is written.
    pub fn read(&self) -> Result<String, SecretError> {
        let decrypted = self.later.as_ref().map_or(Err(SecretError::Withheld), |PasswordDecryptor(decrypt)| decrypt());
        decrypted.or_else(|error| self.exposed().map(str::to_owned).ok_or(error))
    }
}

impl From<&str> for LiteralPassword {
    fn from(text: &str) -> Self {
        Self { text: Some(text.into()), later: None }
    }
}

impl PartialEq for LiteralPassword {
    fn eq(&self, other: &Self) -> bool {
        let later = |one: &Self| one.later.as_ref().map(|PasswordDecryptor(decrypt)| Arc::as_ptr(decrypt).cast::<()>());
        self.exposed() == other.exposed() && later(self) == later(other)
    }
}

impl Eq for LiteralPassword {}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_user_cannot_become_an_option_or_a_command() {
        assert!(is_user("consul"));
        for bad in ["", "-i", "a b", "a'b", "a;b", "#0", "a\nb"] {
            assert!(!is_user(bad), "{bad:?}");
        }
    }

    #[test]
    fn a_literal_is_neither_stored_nor_printed() {
        let password = PasswordSource::Literal("hunter2".into());
        let stored = serde_json::to_string(&password).expect("JSON");
        assert!(!format!("{stored} {password:?}").contains("hunter2"));
        assert_eq!(
            serde_json::from_str::<PasswordSource>(&stored).ok(),
            Some(PasswordSource::Literal(LiteralPassword::default()))
        );
    }
}
