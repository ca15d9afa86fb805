//! Reads the host secrets that a stored plan lacks from its inventory.

use std::path::PathBuf;
use std::sync::{Arc, LazyLock};

use super::load;
use crate::ui::print;
use refloat_base::diag::Diagnostics;
use refloat_base::privilege::{PasswordDecryptor, PasswordSource};
use refloat_base::secret::SecretError;
use refloat_base::span::Sources;
use refloat_controller as controller;
use refloat_discovery::RefreshPolicy;
use refloat_event::RunOrigin;
use refloat_inventory::{DecryptionNeed, HostVars, InVault, Inventory};
use refloat_plan::StoredPlan;
use refloat_report::escape;

type Load = Box<dyn FnOnce() -> Option<Inventory> + Send>;

pub struct HostSecrets {
    /// The current inventory, loaded only if a secret is missing.
    inventory: Arc<LazyLock<Option<Inventory>, Load>>,
    /// The hosts whose vars were read.
    read: Vec<(String, HostVars)>,
}

impl HostSecrets {
    pub fn new(origin: Option<&RunOrigin>) -> Self {
        let paths: Vec<String> = origin.iter().flat_map(|origin| &origin.inventory).map(ToString::to_string).collect();
        // its findings are reported when the plan is compared with its files
        let then: Vec<PathBuf> =
            origin.iter().flat_map(|origin| &origin.vars).map(|path| path.as_str().into()).collect();
        let load = move || {
            if Inventory::vars_folders(&paths, &controller::environment()) != then {
                let place = then.last().map_or_else(|| "no folder".to_owned(), |path| escape(&path.to_string_lossy()));
                print::error(format!(
                    "the secrets of hosts are not read again: the plan has its vars from {place}, and here others count; \
                     start refloat in the folder where the plan was made"
                ));
                return None;
            }
            load::inventory(&paths, RefreshPolicy::Now, &mut Sources::default(), &Diagnostics::new())
        };
        Self { inventory: Arc::new(LazyLock::new(Box::new(load))), read: Vec::new() }
    }

    /// Adds the secret vars that are not given yet, as `HOST/NAME`. Prints why one cannot be decrypted.
    pub fn add_to(&mut self, params: &mut Vec<(String, String)>, stored: &StoredPlan) {
        let given: Vec<String> = params.iter().map(|(name, _)| name.clone()).collect();
        let mut failure = None;
        for (host, kept) in &stored.hosts {
            let missing: Vec<_> = kept.secrets().filter(|name| !given.contains(&format!("{host}/{name}"))).collect();
            let now = if missing.is_empty() { None } else { (**self.inventory).as_ref() };
            let Some(mut vars) = now.and_then(|now| Some(now.host_or_controller(host)?.vars.clone())) else { continue };
            for name in missing {
                // a clear-text value is no substitute: the run may have used another value
                if vars.vault(name) != InVault::No
                    && let Err(why) = vars.decrypt(name, DecryptionNeed::Required)
                {
                    failure.get_or_insert(why);
                    continue;
                }
                let text = vars.value(name).and_then(|tree| tree.text().map(str::to_owned));
                params.extend(text.map(|text| (format!("{host}/{name}"), text)));
            }
            self.read.push((host.clone(), vars));
        }
        if let Some(why) = failure {
            print::error(format!("cannot read a secret from Ansible Vault: {why}"));
        }
    }

    /// Lets the hosts of the restored plan decrypt their passwords for `become`, and know the pieces of their secrets.
    pub fn give_to(self, restored: &mut Inventory) {
        let mut read = self.read.iter().peekable();
        for host in restored.with_controller_mut() {
            // both are in the order of the stored plan
            if let Some((_, vars)) = read.next_if(|(name, _)| host.name == name.as_str()) {
                host.vars.learn_pieces(vars);
            }
            let Some(PasswordSource::Literal(literal)) = &mut host.connect.privilege.password else { continue };
            let inventory = Arc::clone(&self.inventory);
            let name = host.name.clone();
            literal.later = Some(PasswordDecryptor(Arc::new(move || {
                let now = (**inventory).as_ref().and_then(|now| now.host(&name)?.connect.privilege.password.as_ref());
                match now {
                    Some(PasswordSource::Literal(now)) if now.later.is_some() => now.read(),
                    _ => Err(SecretError::Withheld),
                }
            })));
        }
    }
}
