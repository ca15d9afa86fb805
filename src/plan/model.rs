//! Inputs and plan of a run.

use std::sync::{Arc, Mutex};

use indexmap::IndexMap;

use refloat_action::ShellRules;
use refloat_base::digest::Digest;
use refloat_base::secret::{Redactor, SecretError};
use refloat_base::span::Span;
use refloat_inventory::{HostName, Inventory};
use refloat_runbook::{Runbook, SecretFrom};
use refloat_template::Value;
use refloat_text::{Sp, Tree};

use super::limit::HostLimit;

/// Fetches a secret from its `from` source. `Ok(None)` defers the lookup, when the caller must not start programs.
pub type SecretFetcher<'a> = dyn Fn(&SecretFrom) -> Result<Option<String>, SecretError> + 'a;

/// The operator's inputs for a run.
pub struct OperatorInputs<'a> {
    /// `-p name=value`, each name once. For a restored plan only its secrets, with those of hosts as `HOST/NAME`.
    pub params: &'a [(String, String)],
    /// A drill's `params:`, and the span at which to report a missing param.
    pub written: Option<(&'a IndexMap<Sp<String>, Tree>, Span)>,
    /// `--limit`. A restored plan keeps its own.
    pub limit: Option<&'a str>,
    /// Whether the plan is for a dry run. There, a runbook with `alert` may lack params.
    pub dry: bool,
    /// Reads an environment variable.
    pub env: &'a dyn Fn(&str) -> Option<String>,
    /// Reads a secret from a file or a program.
    pub secrets: &'a SecretFetcher<'a>,
}

/// The plan of a run: fixed at the start, stored with the run, and never rebuilt.
#[derive(Debug)]
pub struct Plan {
    pub runbook: Runbook,
    /// The runbook's file; `None` for a restored plan.
    pub file: Option<String>,
    pub inventory: Inventory,
    /// The values of params other than targets.
    pub params: IndexMap<String, Value>,
    /// The params of parts that their `use` step does not set, by that step's path.
    pub parts: IndexMap<String, IndexMap<String, Value>>,
    /// Vars from outside the inventory, by runbook name and var name.
    pub vars: IndexMap<(String, String), Value>,
    /// Named values of a drill. Only the drill's own steps read them, but all runs mask their secrets. Not stored.
    pub of_drill: IndexMap<String, Value>,
    /// The static targets, including params of type `host` or `hosts`.
    pub targets: IndexMap<String, Vec<HostName>>,
    /// The params that a dry run lacks until an alert fires, and the targets that follow from them. Such a value is unknown,
    /// and such a target has all hosts that it may come to mean. Not stored.
    pub awaited: Vec<String>,
    /// The hosts that steps may be about.
    pub limit: HostLimit,
    /// The template files, by the names that the author wrote.
    pub templates: IndexMap<String, Arc<str>>,
    /// Files that are sent verbatim, keyed like `templates`.
    pub files: IndexMap<String, Arc<[u8]>>,
    /// The rules by which its commands run.
    pub shell_rules: ShellRules,
    /// The serialized form.
    pub stored: Vec<u8>,
    /// The digest that identifies the plan.
    pub digest: Digest,
    /// The redactors that know the plan's secrets. Each also learns every value derived from a secret.
    pub(super) redactors: Mutex<Vec<Redactor>>,
    /// Collected on first use, since most runs have no message to fill.
    pub(super) open_words: std::sync::OnceLock<refloat_base::open_words::OpenWords>,
}
