//! One var of a host, and the layers that it is looked up in.

use std::sync::Arc;

use indexmap::IndexMap;

use super::passwords::Secrecy;
use refloat_base::span::Span;
use refloat_text::{Sp, Tree};

/// The vars that one group, host or file sets. All hosts that get them share it.
pub(super) type Layer = IndexMap<String, Arc<Tree>>;

#[derive(Clone, Debug)]
pub struct HostVar {
    /// Before references are resolved.
    pub written: Arc<Tree>,
    /// Its value, or why it has none: Ansible Vault, or Jinja.
    pub value: Result<Arc<Tree>, Sp<String>>,
    pub vault: InVault,
    pub(super) secrecy: Secrecy,
}

/// Whether a value depends on Ansible Vault.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum InVault {
    #[default]
    No,
    /// This encrypted file may change it.
    Maybe(Span),
    /// It is made of something encrypted.
    Yes,
}

impl HostVar {
    /// A value that needs no resolving.
    pub(super) fn plain(tree: &Arc<Tree>) -> Self {
        Self { written: Arc::clone(tree), value: Ok(Arc::clone(tree)), vault: InVault::No, secrecy: Secrecy::None }
    }

    /// Whether it contains one of Ansible's passwords, or something encrypted.
    pub fn is_secret(&self) -> bool {
        self.secrecy == Secrecy::Password || self.vault == InVault::Yes
    }

    /// Whether the written value may be a secret: a password, or a var whose name suggests one.
    pub fn may_be_secret(&self) -> bool {
        self.secrecy != Secrecy::None
    }
}
