//! `retention` in `serve.yaml`: how long history is kept. A server and `refloat runs --prune` apply it in the same way.

use std::time::Duration;

use schemars::JsonSchema;
use serde::Deserialize;

use refloat_base::clock::{Timestamp, millis};
use refloat_base::diag::{Diagnostic, Diagnostics};
use refloat_event::RunMode;
use refloat_journal::{Journal, JournalError, ListFilter};
use refloat_text::{Age, Dur, Sp};

/// The prefix of the document kinds of acts; the month follows. Their keys begin with their time in milliseconds.
const ACTS: &str = "acts ";

/// Retention times for the whole journal. History without a time here is kept for ever.
#[derive(Clone, Copy, Debug, Default, Deserialize, JsonSchema)]
#[schemars(deny_unknown_fields)]
pub struct Retention {
    /// Time to keep checks, such as `7d`. Checks that the board shows stay.
    checks: Option<Age>,
    /// Time to keep drills. The last result of each stays.
    drills: Option<Sp<Age>>,
    /// Time to keep runs after their last event, such as `18mo` or `5y`. Open runs, and runs with open duties, stay.
    runs: Option<Sp<Age>>,
    /// Time to keep the audit log of acts.
    acts: Option<Sp<Age>>,
}

/// The kind and key of a stored act.
pub struct OldAct(String, String);

impl Retention {
    /// Refuses minutes: `6m`, meant as six months, would delete the history at once.
    pub fn validate(&self, diags: &Diagnostics) {
        for time in [self.drills, self.runs, self.acts].into_iter().flatten() {
            let Age { length: Dur(length), is_minutes } = time.value;
            if is_minutes || (Duration::from_mins(1)..Duration::from_hours(1)).contains(&length) {
                let error = Diagnostic::error("wrong-value", time.span, "this deletes history after minutes");
                diags.push(
                    error.help("`m` means minutes; for months write `mo`, as in `6mo`, and for a test less than `60s`"),
                );
            }
        }
    }

    fn checks(&self) -> Option<Dur> {
        self.checks.map(|time| time.length)
    }

    fn drills(&self) -> Option<Dur> {
        self.drills.map(|time| time.value.length)
    }

    fn runs(&self) -> Option<Dur> {
        self.runs.map(|time| time.value.length)
    }

    fn acts(&self) -> Option<Dur> {
        self.acts.map(|time| time.value.length)
    }

    /// None if everything is kept.
    pub fn shortest(&self) -> Option<Duration> {
        [self.checks(), self.drills(), self.runs(), self.acts()].into_iter().flatten().min().map(Duration::from)
    }

    /// A filter for the old runs of each kind, within `chosen`.
    pub fn filters(&self, chosen: &ListFilter, now: Timestamp) -> Vec<ListFilter> {
        let kinds = [
            (self.runs(), RunMode::Run, false),
            (self.drills(), RunMode::Run, true),
            (self.checks(), RunMode::Check, false),
        ];
        let filter = |(kept, mode, drill): (Option<Dur>, RunMode, bool)| {
            let drill = (mode == RunMode::Run).then_some(drill);
            let is_chosen = chosen.mode.is_none_or(|only| only == mode)
                && chosen.drill.zip(drill).is_none_or(|(only, drill)| only == drill);
            let until = Some(before(now, kept?));
            is_chosen.then(|| ListFilter { mode: Some(mode), drill, until, ..chosen.clone() })
        };
        kinds.into_iter().filter_map(filter).collect()
    }

    pub async fn old_acts(&self, journal: &Journal, now: Timestamp) -> Result<Vec<OldAct>, JournalError> {
        let Some(until) = self.acts().map(|kept| before(now, kept)) else { return Ok(Vec::new()) };
        let last = format!("{ACTS}{:.7}", until.rfc3339());
        let is_old =
            |key: &str| key.split(' ').next().and_then(|at| at.parse().ok()).is_some_and(|at: i64| at < until.0);
        let mut old = Vec::new();
        for kind in journal.kinds(ACTS).await?.into_iter().filter(|kind| *kind <= last) {
            let keys = journal.documents(&kind).await?.into_iter().map(|(key, _)| key);
            old.extend(keys.filter(|key| is_old(key)).map(|key| OldAct(kind.clone(), key)));
        }
        Ok(old)
    }
}

fn before(now: Timestamp, kept: Dur) -> Timestamp {
    Timestamp(now.0.saturating_sub_unsigned(millis(kept.0)).max(0))
}

pub async fn delete_acts(journal: &Journal, old: &[OldAct]) -> Result<(), JournalError> {
    for OldAct(kind, key) in old {
        journal.remove(kind, key).await?;
    }
    Ok(())
}
