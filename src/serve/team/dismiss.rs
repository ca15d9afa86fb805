//! Takes from the board what would not end on its own: alerts, alarms, and clusters that are gone.

use std::time::Duration;

use super::acts::AuditEntry;
use crate::alerts::AlertStore;
use crate::app::App;
use crate::caller::{AccessRole, AccessScope, Caller};
use crate::problem::HttpProblem;
use refloat_journal::LockName;

impl App {
    /// Dismisses the entry of the board with this ID. It comes back if its cause does.
    pub async fn dismiss_entry(&self, caller: &Caller, id: &str) -> Result<(), HttpProblem> {
        if let Some(record) = AlertStore::of(self).get(id).await? {
            return self.dismiss_alert(caller, &record.alert).await;
        }
        let board = self.board(&Caller::reader()).await?;
        if let Some(alerts) = board.alerts.iter().find(|one| one.id == id) {
            let work = async {
                alerts
                    .runbooks
                    .iter()
                    .try_for_each(|name| caller.require(AccessRole::Run, &AccessScope::on(name, &alerts.inventory)))?;
                self.jobs.dismiss_alerts(id).await
            };
            return AuditEntry::new(&caller.name, "dismiss alert", &alerts.runbooks)
                .on(&alerts.inventory)
                .perform(&self.journal, work)
                .await;
        }
        if let Some(cluster) = board
            .clusters
            .iter()
            .find(|one| one.id == id && one.reading.as_ref().is_some_and(|reading| reading.is_gone))
        {
            let work = async {
                caller.require(AccessRole::Run, &cluster.scope())?;
                // a survey that is under way would bring it back
                let _lock = loop {
                    match self.journal.try_lock(LockName::Survey(id), "").await? {
                        Some(lock) => break lock,
                        None => tokio::time::sleep(Duration::from_millis(100)).await,
                    }
                };
                for sources in self.folder.recorded_as(&cluster.inventory) {
                    self.journal.remove_reading(&cluster.survey, &sources).await?;
                }
                if let Some(listing) = self.listings.lock().get_mut(&cluster.inventory) {
                    listing.applicable.surveys.retain(|survey| *survey != cluster.survey);
                }
                Ok(())
            };
            let act = AuditEntry::new(&caller.name, "forget cluster", std::slice::from_ref(&cluster.survey));
            return act.on(&cluster.inventory).perform(&self.journal, work).await;
        }
        let alarm = board.alarms.iter().find(|one| one.id == id && one.dismissible);
        let alarm =
            alarm.ok_or_else(|| HttpProblem::not_found("the board has nothing with this ID that can be dismissed"))?;
        let work = async {
            caller.require(AccessRole::Run, &AccessScope::everywhere())?;
            match alarm.about.channel.as_ref().zip(self.channels.current()) {
                Some((channel, notifier)) => Ok(notifier.clear(&self.journal, channel).await?),
                None => self.change_strays(|all| all.retain(|one| one.id != id)).await,
            }
        };
        AuditEntry::new(&caller.name, "dismiss alarm", &[]).perform(&self.journal, work).await
    }
}
