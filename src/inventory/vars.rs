//! The vars of a host. It holds no values, only the layers that it shares with other hosts, and looks a var up when it is
//! read. So memory grows with the files, and not with hosts times vars.

use std::fmt;
use std::sync::Arc;

use indexmap::{IndexMap, IndexSet};

use super::ansible::scope::HostScope;
use super::var::{HostVar, InVault, Layer};
use super::vault::{DecryptionNeed, VaultError};
use refloat_base::span::Span;
use refloat_text::{Node, Sp, Tree};

#[derive(Clone, Default)]
pub struct HostVars {
    /// Layers in refloat's format that only supply vars missing from Ansible's files.
    pub(super) defaults: Option<Arc<Layer>>,
    pub(super) ansible: Option<HostScope>,
    /// The other layers in refloat's format, from the weakest to the strongest.
    pub(super) layers: Vec<Arc<Layer>>,
    /// The results of [`Self::decrypt`]. `None`: no encrypted file sets it.
    pub(super) decrypted: IndexMap<String, Option<HostVar>>,
    pub(super) pieces: Vec<String>,
}

impl HostVars {
    /// A var, with or without a value. It decrypts nothing.
    pub fn get(&self, name: &str) -> Option<HostVar> {
        if let Some(var) = self.decrypted.get(name) {
            return var.clone();
        }
        if let Some(tree) = self.layers.iter().rev().find_map(|layer| layer.get(name)) {
            return Some(HostVar::plain(tree));
        }
        let default = self.defaults.as_ref().and_then(|layer| layer.get(name)).map(HostVar::plain);
        match (self.ansible.as_ref().and_then(|scope| scope.var(name)), default) {
            (Some(HostVar { value: Err(_), secrecy, .. }), Some(default)) => Some(HostVar { secrecy, ..default }),
            (var, default) => var.or(default),
        }
    }

    /// The value of a var, if it has one.
    pub fn value(&self, name: &str) -> Option<Arc<Tree>> {
        self.get(name)?.value.ok()
    }

    /// All vars, those of weaker layers first.
    pub fn iter(&self) -> impl Iterator<Item = (&str, HostVar)> {
        let ansible = self.ansible.iter().flat_map(HostScope::plain_layers);
        let layers = ansible.chain(&self.defaults).chain(&self.layers);
        let names: IndexSet<&String> = layers.flat_map(|layer| layer.keys()).chain(self.decrypted.keys()).collect();
        names.into_iter().filter_map(|name| Some((name.as_str(), self.get(name)?)))
    }

    /// The first lines of the encrypted files, which may set any var.
    pub fn encrypted_files(&self) -> impl Iterator<Item = Span> {
        self.ansible.iter().flat_map(HostScope::encrypted_files)
    }

    /// Whether a var, known or not, still needs decrypting.
    pub fn vault(&self, name: &str) -> InVault {
        match self.ansible {
            Some(_) if !self.decrypted.contains_key(name) => match self.get(name) {
                Some(var) => var.vault,
                None => self.encrypted_files().last().map_or(InVault::No, InVault::Maybe),
            },
            _ => InVault::No,
        }
    }

    /// A var with the encrypted files that were opened for others, if they change its value.
    pub fn overridden(&self, name: &str) -> Option<HostVar> {
        let scope = self.ansible.as_ref().filter(|_| matches!(self.vault(name), InVault::Maybe(_)))?;
        let var = scope.decrypted(name, DecryptionNeed::IfOpen).ok()?.0.filter(|var| var.vault == InVault::Yes)?;
        let is_same = self.value(name).zip(var.value.as_ref().ok()).is_some_and(|(clear, value)| {
            clear == *value || clear.text().is_some_and(|text| value.text() == Some(text))
        });
        (!is_same).then_some(var)
    }

    /// Decrypts the parts of a var. If that fails for a required var, the error becomes the reason why it has no value.
    pub fn decrypt(&mut self, name: &str, need: DecryptionNeed) -> Result<(), VaultError> {
        let Some(scope) = &self.ansible else { return Ok(()) };
        let var = match scope.decrypted(name, need) {
            Ok((var, pieces)) => {
                self.pieces.extend(pieces);
                var
            }
            Err(error) => {
                if need == DecryptionNeed::Required {
                    self.decrypted.insert(name.to_owned(), self.undecrypted(name, &error));
                }
                return Err(error);
            }
        };
        self.decrypted.insert(name.to_owned(), var);
        Ok(())
    }

    fn undecrypted(&self, name: &str, error: &VaultError) -> Option<HostVar> {
        let var = self.get(name).or_else(|| {
            let file = self.encrypted_files().last()?;
            let why = Sp::new("it may be in this file, which is encrypted with Ansible Vault".to_owned(), file);
            Some(HostVar {
                value: Err(why),
                vault: InVault::Maybe(file),
                ..HostVar::plain(&Arc::new(Tree::new(Node::Null, file)))
            })
        })?;
        Some(HostVar { value: var.value.map_err(|why| why.map(|why| format!("{why}, and {error}"))), ..var })
    }

    /// The decrypted texts that were inserted into longer values. They are secrets by themselves.
    pub fn pieces(&self) -> &[String] {
        &self.pieces
    }

    /// Takes over the pieces of the same host in another inventory.
    pub fn learn_pieces(&mut self, other: &Self) {
        self.pieces.extend_from_slice(&other.pieces);
    }
}

impl FromIterator<(String, Arc<Tree>)> for HostVars {
    fn from_iter<I: IntoIterator<Item = (String, Arc<Tree>)>>(vars: I) -> Self {
        Self { layers: vec![Arc::new(vars.into_iter().collect())], ..Self::default() }
    }
}

impl PartialEq for HostVars {
    fn eq(&self, other: &Self) -> bool {
        self.iter().map(|(name, var)| (name, var.value)).eq(other.iter().map(|(name, var)| (name, var.value)))
    }
}

/// Only the names, since a value may be a secret.
impl fmt::Debug for HostVars {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.iter().map(|(name, _)| name)).finish()
    }
}
