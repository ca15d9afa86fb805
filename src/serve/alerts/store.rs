//! Stores alerts as documents in the journal. Ended ones and findings are of other kinds, so that the board reads little.

use std::time::Duration;

use jiff::Timestamp;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use super::record::AlertRecord;
use crate::app::App;
use crate::jobs::{ALERT_FINDINGS, ENDED_ALERTS, OPEN_ALERTS, now};
use refloat_journal::{Journal, JournalError};
use refloat_view::AlertFindings;

/// The alerts of one project.
pub struct AlertStore<'a> {
    journal: &'a Journal,
    open: String,
    ended: String,
    findings: String,
}

impl<'a> AlertStore<'a> {
    pub fn of(app: &'a App) -> Self {
        let [open, ended, findings] = [OPEN_ALERTS, ENDED_ALERTS, ALERT_FINDINGS].map(|what| app.jobs.kind(what));
        Self { journal: &app.journal, open, ended, findings }
    }

    /// Those that are not archived.
    pub async fn open(&self) -> Result<Vec<AlertRecord>, JournalError> {
        self.all(&self.open, now()).await
    }

    async fn all(&self, kind: &str, now: Timestamp) -> Result<Vec<AlertRecord>, JournalError> {
        let all = self.journal.documents(kind).await?.into_iter();
        Ok(all.filter_map(|(_, json)| decode::<AlertRecord>(json)).map(|record| record.at(now)).collect())
    }

    pub async fn get(&self, id: &str) -> Result<Option<AlertRecord>, JournalError> {
        let stored = match self.journal.get(&self.open, id).await? {
            None => self.journal.get(&self.ended, id).await?,
            open => open,
        };
        Ok(stored.and_then(decode::<AlertRecord>).map(|record| record.at(now())))
    }

    /// Replaces a record that is not archived, also if another controller writes it. `None` leaves it as it is.
    async fn replace(
        &self,
        id: &str,
        next: impl Fn(Option<AlertRecord>) -> Option<AlertRecord>,
    ) -> Result<(), JournalError> {
        loop {
            let stored = self.journal.get(&self.open, id).await?;
            let record = stored.clone().and_then(decode::<AlertRecord>).map(|record| record.at(now()));
            let next = next(record).map(|record| json!(record));
            if next.is_none()
                || next == stored
                || self.journal.swap(&self.open, id, stored.as_ref(), next.as_ref()).await?
            {
                return Ok(());
            }
        }
    }

    /// Stores a firing alert. It is durable when this returns.
    pub async fn fire(&self, new: &AlertRecord) -> Result<(), JournalError> {
        self.replace(&new.alert.id, |stored| Some(AlertRecord::fire(stored, new))).await
    }

    /// Edits a record, unless it is archived.
    pub async fn change(&self, id: &str, edit: impl Fn(&mut AlertRecord)) -> Result<(), JournalError> {
        self.replace(id, |mut stored| {
            edit(stored.as_mut()?);
            stored
        })
        .await
    }

    pub async fn findings(&self, id: &str) -> Result<Option<AlertFindings>, JournalError> {
        Ok(self.journal.get(&self.findings, id).await?.and_then(decode))
    }

    pub async fn put_findings(&self, id: &str, findings: &AlertFindings) -> Result<(), JournalError> {
        self.journal.put(&self.findings, id, &json!(findings)).await
    }

    /// Moves an alert that has ended, unless it fires again.
    pub async fn archive(&self, id: &str) -> Result<(), JournalError> {
        let stored = self.journal.get(&self.open, id).await?;
        let record = stored.clone().and_then(decode::<AlertRecord>).map(|record| record.at(now()));
        if let Some(record) = record.filter(|record| !record.alert.is_firing()) {
            self.journal.put(&self.ended, id, &json!(record)).await?;
            self.journal.swap(&self.open, id, stored.as_ref(), None).await?;
        }
        Ok(())
    }

    /// Removes the alerts that ended longer ago than `keep`.
    pub async fn prune(&self, keep: Duration) -> Result<(), JournalError> {
        let now = now();
        for AlertRecord { alert, .. } in self.all(&self.ended, now).await? {
            if Duration::try_from(now.duration_since(alert.updated)).is_ok_and(|age| age > keep) {
                if self.journal.get(&self.open, &alert.id).await?.is_none() {
                    self.journal.remove(&self.findings, &alert.id).await?;
                }
                self.journal.remove(&self.ended, &alert.id).await?;
            }
        }
        Ok(())
    }
}

fn decode<T: DeserializeOwned>(json: Value) -> Option<T> {
    serde_json::from_value(json).ok()
}
