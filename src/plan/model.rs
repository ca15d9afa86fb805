//! What is given for a run, and what is fixed for it.

use std::sync::{Arc, Mutex};

use indexmap::IndexMap;

use crate::base::digest::Digest;
use crate::base::secret::{Redactor, SecretError};
use crate::base::span::Span;
use crate::inventory::{HostName, Inventory};
use crate::runbook::{Runbook, SecretFrom};
use crate::template::Value;
use crate::text::{Sp, Tree};

use super::limit::Limit;

/// Where secrets come from that nobody gives. `Ok(None)`: it is not asked now, since nothing may be started.
pub type Secrets<'a> = dyn Fn(&SecretFrom) -> Result<Option<String>, SecretError> + 'a;

/// What a person gave for this run.
pub struct Given<'a> {
    /// `-p name=value`, each name once; of a plan that is restored only its secrets, those of hosts as `HOST/NAME`.
    pub params: &'a [(String, String)],
    /// What a text says under `params:`, and where a param that it lacks would be missed: a drill's.
    pub written: Option<(&'a IndexMap<Sp<String>, Tree>, Span)>,
    /// `--limit`; a plan that is restored keeps its own.
    pub limit: Option<&'a str>,
    /// Reads a variable of the environment.
    pub env: &'a dyn Fn(&str) -> Option<String>,
    /// Reads a file or asks a program for a secret.
    pub secrets: &'a Secrets<'a>,
}

/// What a run works on: fixed when it begins, stored with it, never made anew.
#[derive(Debug)]
pub struct Plan {
    pub runbook: Runbook,
    /// The file that it was read from; a restored plan has none.
    pub file: Option<String>,
    pub inventory: Inventory,
    /// The values of the params that are no targets.
    pub params: IndexMap<String, Value>,
    /// The values of a part's params that whoever uses it does not give, by the path of the step that uses it.
    pub parts: IndexMap<String, IndexMap<String, Value>>,
    /// The vars that come from elsewhere than the inventory, by the name of their runbook and their own.
    pub vars: IndexMap<(String, String), Value>,
    /// What a drill gives by name: only its own steps read it, and all runs mask its secrets. It is not stored.
    pub of_drill: IndexMap<String, Value>,
    /// The static targets, params of type host(s) among them.
    pub targets: IndexMap<String, Vec<HostName>>,
    /// The hosts that steps may be about.
    pub limit: Limit,
    /// The template files, by the names that the author wrote.
    pub templates: IndexMap<String, Arc<str>>,
    /// The files that are sent as they are, likewise.
    pub files: IndexMap<String, Arc<[u8]>>,
    /// What is stored, as bytes.
    pub stored: Vec<u8>,
    /// Its digest: the plan's name.
    pub digest: Digest,
    /// The redactors that know its secrets, and are told of each that is made of them.
    pub(super) redactors: Mutex<Vec<Redactor>>,
}
