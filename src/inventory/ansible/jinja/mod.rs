//! Evaluates the Jinja of a var, as far as the inventory alone decides it. Anything else gives no value, only the reason and
//! the place.

mod engine;
mod objects;
mod resolver;

use std::path::Path;
use std::sync::Arc;

use self::resolver::{Failure, Origin, Resolver, Trace, worst};
use super::scope::{AnsibleScope, Written};
use crate::var::{HostVar, InVault};
use crate::vault::{DecryptionNeed, VaultError};
use refloat_base::sync::Mutex;
use refloat_text::{Node, Sp, Tree};

/// A written value, resolved for a host.
pub(super) struct Resolved {
    pub(super) var: HostVar,
    /// The vars that it was made of. `None`: it depends on more than those, such as the name of the host.
    pub(super) reads: Option<Vec<(String, Written)>>,
    /// The decrypted texts that it was made of.
    pub(super) pieces: Vec<String>,
}

impl Resolved {
    /// As the value of a var, whose name and layer may make it a secret.
    pub(super) fn named(&self, scope: &AnsibleScope, name: &str, written: &Written) -> HostVar {
        let mut var = self.var.clone();
        var.secrecy = var.secrecy.max(scope.passwords.of_name(name));
        var.vault = var.vault.max(in_vault(written));
        if written.is_decrypted {
            // the reason may quote it
            var.value = var.value.map_err(|why| why.map(|_| NOT_EVALUATED.to_owned()));
        }
        if let Some(file) = &written.rival {
            var.value = Err(Sp::new(set_elsewhere(name, file), var.written.span));
        }
        var
    }
}

fn set_elsewhere(name: &str, file: &Path) -> String {
    format!("{} sets `{name}` too, and refloat runs no plays or roles", file.display())
}

/// What ansible-core 2.22 prints instead of a text that it takes for a secret.
pub(crate) const REDACTED: &str = "$REDACTED$";

const NOT_EVALUATED: &str = "refloat does not evaluate this Jinja";
const TOO_LARGE: &str = "it refers to itself, or is too large";

/// Without a need, nothing is decrypted, and nothing fails.
pub(super) fn resolve(
    scope: &Arc<AnsibleScope>,
    host: &str,
    tree: &Arc<Tree>,
    need: Option<DecryptionNeed>,
) -> Result<Resolved, VaultError> {
    let resolver = Resolver { scope: Arc::clone(scope), need, trace: Arc::new(Mutex::new(Trace::new())) };
    let result = resolver.tree(&Origin { host: host.to_owned(), name: String::new(), is_decrypted: false }, tree);
    let Trace { failure, gaps, has_decrypted, secrecy, vault, reads, pieces, .. } =
        std::mem::replace(&mut *resolver.trace.lock(), Trace::new());
    let not_evaluated = || Sp::new(NOT_EVALUATED.to_owned(), tree.span);
    let value = match (failure, worst(gaps), result) {
        (Some(Failure::Vault(error)), ..) => return Err(error),
        (None, None, Ok(mut value)) => {
            escape(&mut value).map(|()| if value == **tree { Arc::clone(tree) } else { Arc::new(value) })
        }
        // the reason may quote decrypted text
        _ if has_decrypted => Err(not_evaluated()),
        (Some(Failure::TooLarge(span)), ..) => Err(Sp::new(TOO_LARGE.to_owned(), span)),
        (None, Some(gap), _) => Err(gap.why),
        (None, None, Err(_)) => Err(not_evaluated()),
    };
    Ok(Resolved { var: HostVar { written: Arc::clone(tree), value, vault, secrecy }, reads, pieces })
}

fn in_vault(written: &Written) -> InVault {
    if written.is_decrypted { InVault::Yes } else { written.closed.map_or(InVault::No, InVault::Maybe) }
}

/// Braces that are left are text, and must not become an expression of refloat.
fn escape(tree: &mut Tree) -> Result<(), Sp<String>> {
    match &mut tree.value {
        Node::Str(text) if text.contains("\\{{") || text.contains("{{{{") => {
            return Err(Sp::new("refloat cannot keep these braces as text".to_owned(), tree.span));
        }
        Node::Str(text) if text.contains("{{") => *text = text.replace("{{", "\\{{"),
        Node::List(items) => items.iter_mut().try_for_each(escape)?,
        Node::Map(entries) => entries.iter_mut().try_for_each(|(_, value)| escape(value))?,
        _ => {}
    }
    Ok(())
}
