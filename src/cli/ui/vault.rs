//! Decrypts each Ansible Vault text once, and prompts for the password if none is configured.

use std::collections::BTreeMap;
use std::sync::Mutex;

use secrecy::{ExposeSecret as _, SecretString};

use super::hidden_input;
use crate::runtime;
use refloat_base::digest::Digest;
use refloat_controller::vault;
use refloat_inventory::{AnsibleVault, DecryptionNeed, VaultError};

/// A progress message appears after this many calls of `ansible-vault`.
const FEW: usize = 4;

/// Decrypted texts and the typed password, shared by all runbooks of this process.
struct Known {
    texts: BTreeMap<Digest, Result<SecretString, VaultError>>,
    was_asked: bool,
    typed: Option<SecretString>,
}

static KNOWN: Mutex<Known> = Mutex::new(Known { texts: BTreeMap::new(), was_asked: false, typed: None });

pub fn decrypt(project: &AnsibleVault, text: &str, need: DecryptionNeed) -> Result<String, VaultError> {
    let Known { texts, was_asked, typed } = &mut *KNOWN.lock().unwrap_or_else(std::sync::PoisonError::into_inner);
    vault::require_program()?;
    if project.password_file.is_none() && project.identities.is_empty() {
        if need == DecryptionNeed::Required && !*was_asked && hidden_input::is_possible() {
            (*was_asked, *typed) = (true, ask());
        }
        typed.as_ref().ok_or(VaultError::NoPassword)?;
    }
    // a project may name a password file that not every user has
    if need == DecryptionNeed::Wanted && project.password_file.as_ref().is_some_and(|file| !file.exists()) {
        return Err(VaultError::NoPassword);
    }
    let digest = Digest::of(text);
    if texts.len() == FEW && !texts.contains_key(&digest) {
        errln!("Decrypting with ansible-vault, one file or value at a time…");
    }
    let decrypt = || vault::decrypt(project, text, typed.as_ref()).map(SecretString::from);
    texts.entry(digest).or_insert_with(decrypt).clone().map(|text| text.expose_secret().to_owned())
}

/// Asks on a thread of its own, since this one may be inside an async runtime.
fn ask() -> Option<SecretString> {
    let asking = std::thread::spawn(|| runtime::block_on(hidden_input::line("Ansible Vault password: ")));
    asking.join().ok()?.ok()?.filter(|text| !text.expose_secret().is_empty())
}
