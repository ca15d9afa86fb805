//! `diagnose`: when to propose a runbook as a recovery, and with which params. Does no I/O.

use indexmap::IndexMap;
use schemars::JsonSchema;
use serde::Deserialize;

use super::model::{RiskLevel, Runbook};
use super::params::{Param, ValueType, as_typed};
use refloat_template::{DataTemplate, EvalError, Expr, Plain, ReadError, Scope, ScopeBase, ScopeValue, Text, Value};
use refloat_text::{OneOrMany, Sp, Tree};

/// The name under which a proposal reads the outputs of its survey.
pub(super) const FOUND: &str = "found";

/// The loss of a destructive recovery whose proposal has no `loses`.
const NOT_STATED: &str = "unknown; the runbook is destructive, and its loss is not stated";

/// A case in which `refloat diagnose` recommends this runbook.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[schemars(rename = "proposal", deny_unknown_fields)]
pub struct Proposal {
    /// The read-only runbook whose outputs are `found`.
    pub survey: Sp<String>,
    /// How much harm the recovery can do; milder ones are recommended first.
    pub rank: RecoveryRank,
    /// Conditions that must all hold.
    #[serde(default)]
    pub when: OneOrMany<Expr>,
    /// Values for the params of this runbook.
    #[serde(default)]
    pub params: IndexMap<Sp<String>, Tree>,
    /// What the recovery does, in one sentence.
    pub does: Text<Plain>,
    /// The data that it may lose; empty if none. If this is missing, a destructive proposal says that no loss is stated.
    pub loses: Option<Text<Plain>>,
    /// An expression for the hosts whose writes it may lose.
    pub loses_hosts: Option<Expr>,
    /// Why the runbook cannot apply to this system, so that a check of several runbooks leaves it out; empty if it can.
    pub left_out: Option<Text<Plain>>,
}

/// The kinds of recovery, mildest first.
#[derive(Clone, Copy, Debug, Deserialize, PartialEq, Eq, PartialOrd, Ord, JsonSchema)]
#[serde(rename_all = "lowercase")]
#[schemars(rename = "rank")]
pub enum RecoveryRank {
    /// Start what is stopped.
    Start,
    /// Let a member join again.
    Rejoin,
    /// Replace or remove a member.
    Replace,
    /// Force a quorum.
    Force,
    /// Restore a backup.
    Restore,
    /// Start anew without the data. It is listed after a restore that lacks only the name of its backup.
    Reset,
}

/// A proposal that fits.
#[derive(Debug)]
pub struct FittingProposal {
    /// The params, as `-p` takes them.
    pub params: Vec<(String, String)>,
    /// The params that have no value and need one, without secrets.
    pub lacks: Vec<String>,
    pub does: String,
    pub loses: Option<String>,
    pub loses_hosts: Vec<String>,
}

/// Why a proposal cannot be judged.
#[derive(Debug, thiserror::Error)]
pub enum ProposalError {
    #[error(transparent)]
    Eval(#[from] EvalError),
    #[error("`{0}` is {1}, not true or false")]
    Condition(String, &'static str),
    #[error("param `{0}` cannot be {1}")]
    Param(String, &'static str),
}

impl Proposal {
    /// Judges the proposal by the outputs of its survey. `given` sets the params of its runbook for
    /// which it finds no value.
    pub fn evaluate(
        &self,
        found: &Value,
        book: &Runbook,
        given: &[(String, String)],
    ) -> Result<Option<FittingProposal>, ProposalError> {
        let scope = Found(found);
        let declared = &book.params;
        if !self.holds(&scope)? {
            return Ok(None);
        }
        let mut params: IndexMap<String, String> =
            given.iter().filter(|(name, _)| declared.contains_key(name)).cloned().collect();
        for (name, tree) in &self.params {
            let value = DataTemplate::as_written(tree).known(&scope)?;
            if value.is_null() {
                continue;
            }
            let text = argument(&value).ok_or_else(|| ProposalError::Param(name.value.clone(), value.kind()))?;
            let default = declared.get(&name.value).and_then(|param| param.default.as_ref());
            if default.and_then(|tree| argument(&Value::as_written(tree))).as_ref() == Some(&text) {
                params.shift_remove(&name.value);
            } else {
                params.insert(name.value.clone(), text);
            }
        }
        let does = scope.sentence(Some(&self.does))?.unwrap_or_default();
        let loses_hosts = self.loses_hosts.as_ref().map_or(Ok(Vec::new()), |hosts| hosts.host_names(&scope))?;
        let loses = match &self.loses {
            None if !loses_hosts.is_empty() => Some(format!("writes that only {} may have", loses_hosts.join(", "))),
            None if book.risk.value == RiskLevel::Destructive => Some(NOT_STATED.to_owned()),
            written => scope.sentence(written.as_ref())?,
        };
        let is_needed = |param: &Param| {
            param.default.is_none()
                && !param.limits.optional
                && !param.is_given_elsewhere()
                && param.limits.kind.value != ValueType::Secret
        };
        let lacks = declared.iter().filter(|(name, param)| is_needed(param) && !params.contains_key(*name));
        let lacks = lacks.map(|(name, _)| name.clone()).collect();
        Ok(Some(FittingProposal { params: params.into_iter().collect(), lacks, does, loses, loses_hosts }))
    }

    /// Why its runbook cannot apply to the surveyed system. None if it can, or if that is not known.
    pub fn why_left_out(&self, found: &Value) -> Option<String> {
        Found(found).sentence(self.left_out.as_ref()).ok()?
    }

    /// One false condition decides, even if another one is unknown.
    fn holds(&self, scope: &Found<'_>) -> Result<bool, ProposalError> {
        let mut result = Ok(true);
        for condition in &self.when {
            let error: ProposalError = match condition.eval(scope) {
                Ok(Value::Bool(true)) => continue,
                Ok(Value::Bool(false)) => return Ok(false),
                Ok(Value::Unknown(gap)) => EvalError::unknown(0..0, &gap).into(),
                Ok(other) => ProposalError::Condition(condition.source().value.clone(), other.kind()),
                Err(error) => error.into(),
            };
            result = result.and(Err(error));
        }
        result
    }
}

/// A value as `-p` takes it.
fn argument(value: &Value) -> Option<String> {
    match value {
        Value::List(_) | Value::Map(_) if !value.holds_secret() => Some(as_typed(value)),
        other => other.to_text(),
    }
}

/// The outputs of a survey.
struct Found<'a>(&'a Value);

impl Found<'_> {
    /// A text on one line; None if it is absent or empty.
    fn sentence(&self, text: Option<&Text<Plain>>) -> Result<Option<String>, EvalError> {
        let rendered = text.map(|text| text.render_unless_null(self)).transpose()?.flatten().unwrap_or_default();
        Ok(Some(rendered.text.split_whitespace().collect::<Vec<_>>().join(" ")).filter(|text| !text.is_empty()))
    }
}

impl Scope for Found<'_> {
    fn read(&self, base: ScopeBase<'_>, path: &[&str]) -> Result<ScopeValue, ReadError> {
        match (base, path) {
            (ScopeBase::Root, [FOUND, ..]) => Ok(ScopeValue::new(self.0.clone(), 1)),
            _ => Err(ReadError::Missing { path: path.join("."), known: vec![FOUND.to_owned()] }),
        }
    }
}
