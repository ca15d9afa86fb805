//! Reads and writes plan files, which an operator can keep, review, share and run.
//! A file has the stored plan, its origin, and digests that reveal edits.
//!
//! ```text
//! { "refloat_plan": 1, "version": "…", "plan": "the name of the plan",
//!   "origin": { "runbook": "/…", "inventory": ["/…"] }, "params": {…}, "env": {…},
//!   "stored": { the plan, as it is kept with a run }, "sum": "the digest of all this" }
//! ```

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::stored::VERSIONS;
use super::{Plan, StoredPlan};
use refloat_base::digest::Digest;
use refloat_event::RunOrigin;
use refloat_runbook::{Runbook, SecretFrom, ValueType};

/// The version of the file format.
const FORM: u64 = 1;

/// The key that marks a plan file and holds its format version.
const TITLE: &str = "refloat_plan";

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PlanFile {
    refloat_plan: u64,
    /// The version of refloat that made it.
    pub version: String,
    /// The plan's digest.
    pub plan: Digest,
    /// The plan's source files.
    pub origin: RunOrigin,
    /// The supplied params, without secrets.
    pub params: BTreeMap<String, String>,
    /// The environment variables that the runbook reads, including unset ones, without secrets.
    pub env: BTreeMap<String, Option<String>>,
    pub stored: StoredPlan,
    sum: Digest,
}

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum PlanFileError {
    #[error("not a plan of refloat, or truncated")]
    Other,
    #[error(
        "refloat {version} wrote it in a format that this version cannot read; make the plan again with this version, or run it with refloat {version}"
    )]
    Form { version: String },
    #[error("it was edited or is corrupt: its digest does not match; make the plan again")]
    Damaged,
}

impl PlanFile {
    /// Omits secret params and variables.
    pub fn new(
        plan: &Plan,
        origin: RunOrigin,
        given: &[(String, String)],
        env: &dyn Fn(&str) -> Option<String>,
        version: &str,
    ) -> Self {
        let open =
            |name: &String| plan.runbook.params.get(name).is_some_and(|p| p.limits.kind.value != ValueType::Secret);
        let params = given.iter().filter(|(name, _)| open(name)).cloned().collect();
        let env = variables(&plan.runbook).into_iter().map(|name| (name.to_owned(), env(name))).collect();
        let mut this = Self {
            refloat_plan: FORM,
            version: version.to_owned(),
            plan: plan.digest,
            origin,
            params,
            env,
            stored: plan.kept(),
            sum: Digest::of(""),
        };
        this.sum = this.digest();
        this
    }

    /// Serializes the file.
    ///
    /// # Panics
    /// Never: strings, numbers and maps of them always serialize.
    pub fn bytes(&self) -> Vec<u8> {
        let mut bytes = serde_json::to_vec_pretty(self).expect("texts, numbers and maps of them are JSON");
        bytes.push(b'\n');
        bytes
    }

    /// Whether the bytes are a plan file, even a damaged one or one in another format.
    pub fn is_one(bytes: &[u8]) -> bool {
        !matches!(Self::read(bytes), Err(PlanFileError::Other))
    }

    /// Parses an untrusted file and verifies its digests.
    pub fn read(bytes: &[u8]) -> Result<Self, PlanFileError> {
        let written: serde_json::Value = serde_json::from_slice(bytes).map_err(|_| PlanFileError::Other)?;
        let form = written.get(TITLE).and_then(serde_json::Value::as_u64).ok_or(PlanFileError::Other)?;
        let stored = written.pointer("/stored/version").and_then(serde_json::Value::as_u64);
        if form != FORM || stored.is_some_and(|stored| !VERSIONS.map(u64::from).contains(&stored)) {
            let version = written.get("version").and_then(serde_json::Value::as_str).unwrap_or("of another version");
            return Err(PlanFileError::Form { version: version.to_owned() });
        }
        let this: Self = serde_json::from_value(written.clone()).map_err(|_| PlanFileError::Damaged)?;
        // a round trip detects added keys, which deserializing ignores
        let whole = serde_json::to_value(&this).is_ok_and(|again| again == written);
        if whole && this.sum == this.digest() && this.plan == this.stored.name() {
            Ok(this)
        } else {
            Err(PlanFileError::Damaged)
        }
    }

    fn digest(&self) -> Digest {
        Digest::of(Self { sum: self.plan, ..self.clone() }.bytes())
    }
}

/// The environment variables that a runbook reads, except any that supplies a secret.
fn variables(runbook: &Runbook) -> Vec<&str> {
    let params = runbook.books().flat_map(|book| book.params.values().map(|p| (&p.limits, &p.env, &p.from)));
    let vars = runbook.books().flat_map(|book| book.vars.values().map(|v| (&v.limits, &v.env, &v.from)));
    let mut open = Vec::new();
    let mut secret = Vec::new();
    for (limits, env, from) in params.chain(vars) {
        let into = if limits.kind.value == ValueType::Secret { &mut secret } else { &mut open };
        into.extend(env.as_deref());
        if let Some(SecretFrom::Env(name)) = from {
            secret.push(name);
        }
    }
    open.retain(|name| !secret.contains(name));
    open
}
