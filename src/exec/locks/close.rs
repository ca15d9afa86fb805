//! Closes the record of a run on a host for a person, who needs no journal of that run.

use crate::host_record::UnfinishedRun;
use refloat_base::ids::RunId;
use refloat_transport::{ClaimCleanup, Link, LinkError, LockResult, LockTicket};

/// A person's request to close the record of a run.
pub struct CloseRequest<'a> {
    pub run: &'a RunId,
    /// The ID with which the links were made.
    pub own: &'a RunId,
    /// The person and their machine.
    pub by: &'a str,
    pub reason: &'a str,
}

impl CloseRequest<'_> {
    /// Closes the record, frees the run's lock, and ends the link. Returns how many steps of the run still execute there;
    /// `None` if the host has neither.
    pub async fn on(&self, link: &dyn Link) -> Result<Option<u64>, LinkError> {
        let closed = self.close(link).await;
        link.finish(ClaimCleanup::Remove).await;
        closed
    }

    async fn close(&self, link: &dyn Link) -> Result<Option<u64>, LinkError> {
        let root = link.become_user("root").await.inspect(|()| link.share_lock());
        let locks = link.locks().await?;
        let run = self.run.as_str();
        let mut found = None;
        if locks.holders.iter().any(|holder| holder.run == run) {
            let ticket = LockTicket { token: format!("{}.1", self.own), owner: self.by.into(), over: Some(run.into()) };
            found = Some(match link.lock(&ticket).await? {
                LockResult::Held(holder) => return Err(LinkError::NotStarted { reason: holder.to_string() }),
                LockResult::Over { running, .. } => running,
                LockResult::Taken => 0,
            });
        }
        for kept in locks.records.iter().filter(|record| record.run == run && UnfinishedRun::parse(record).is_open()) {
            let closed = Some(format!("closed by {}: {}", self.by, self.reason));
            link.leave_record(
                Some(kept),
                &UnfinishedRun { closed, paused: Vec::new(), ..UnfinishedRun::parse(kept) }.text(),
            )
            .await?;
            found.get_or_insert(0);
        }
        // only root sees a record
        if found.is_none() { root.map(|()| None) } else { Ok(found) }
    }
}
