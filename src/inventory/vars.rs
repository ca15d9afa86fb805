//! The vars of a host. It holds no values, only the layers that it shares with other hosts, and looks a var up when it is
//! read. So memory grows with the files, and not with hosts times vars.

use std::fmt;
use std::sync::Arc;

use indexmap::{IndexMap, IndexSet};

use super::ansible::connection::ADDRESS_VARS;
use super::ansible::playbooks::PlayVar;
use super::ansible::scope::HostScope;
use super::layers::Setting as _;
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

    /// The values that plays and roles give a var which the inventory lacks.
    pub fn set_by_plays(&self, name: &str) -> Vec<&PlayVar> {
        self.ansible.iter().flat_map(|vars| vars.scope.instead_of_unset(&vars.host, name)).collect()
    }

    /// The encrypted file that gives one of Ansible's own vars another value than it has in the clear.
    pub fn changed_by_vault(&self, name: &str, need: DecryptionNeed) -> Result<Option<Span>, VaultError> {
        let Some(scope) = &self.ansible else { return Ok(None) };
        let clear = scope.var(name);
        let may_change = match &clear {
            Some(var) => var.value.is_ok() && var.vault != InVault::No,
            None => self.encrypted_files().next().is_some(),
        };
        if !may_change {
            return Ok(None);
        }
        let (var, _) = scope.decrypted(name, need)?;
        Ok(var.filter(|var| !clear.is_some_and(|clear| has_same_value(&clear, var))).map(|var| var.written.span))
    }

    /// The host's own encrypted file, if that may set its address.
    pub fn file_that_may_set_address(&self) -> Option<Span> {
        self.ansible.as_ref()?.closed_host_file(ADDRESS_VARS)
    }

    /// Decrypts the parts of a var. If that fails for a required var, the error becomes the reason why it has no value.
    pub fn decrypt(&mut self, name: &str, need: DecryptionNeed) -> Result<(), VaultError> {
        let Some(scope) = &self.ansible else { return Ok(()) };
        let var = match scope.decrypted(name, need) {
            Ok((var, pieces)) => match (scope.var(name), var) {
                // what stands in the clear too is no secret
                (Some(clear), Some(var)) if has_same_value(&clear, &var) => {
                    Some(HostVar { vault: InVault::No, ..clear })
                }
                (_, var) => {
                    self.pieces.extend(pieces);
                    var
                }
            },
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
            Some(HostVar { vault: InVault::Maybe(file), ..HostVar::plain(&Arc::new(Tree::new(Node::Null, file))) })
        })?;
        let why = match (&var.value, var.vault) {
            (Err(why), _) => why.clone(),
            (Ok(_), InVault::Maybe(file)) => {
                Sp::new("it may be in this file, which is encrypted with Ansible Vault".to_owned(), file)
            }
            (Ok(_), _) => return Some(var),
        };
        Some(HostVar { value: Err(why.map(|why| format!("{why}, and {error}"))), ..var })
    }

    /// Adds the passwords of which Jinja makes a var to the pieces, also where nothing is encrypted.
    pub fn note_passwords_in(&mut self, name: &str) {
        self.pieces.extend(self.ansible.iter().flat_map(|scope| scope.passwords_in(name)));
    }

    /// The passwords and decrypted texts that were inserted into longer values. They are secrets by themselves.
    pub fn pieces(&self) -> &[String] {
        &self.pieces
    }

    /// Takes over the pieces of the same host in another inventory.
    pub fn learn_pieces(&mut self, other: &Self) {
        self.pieces.extend_from_slice(&other.pieces);
    }
}

fn has_same_value(one: &HostVar, other: &HostVar) -> bool {
    let (Ok(one), Ok(other)) = (&one.value, &other.value) else { return false };
    one.same(other) || one.text().is_some_and(|text| other.text() == Some(text))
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
