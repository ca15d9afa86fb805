//! Watches with `until`, where guards decide the result. Log lines are only evidence, except that a forbidden line fails the
//! watch.

use std::collections::HashMap;
use std::time::Duration;

use tokio::time::Instant;

use crate::position::WalkPosition;
use crate::run::Run;
use crate::stop::{Halt, RunStop, StopKind};
use refloat_base::reason::ReasonCode;
use refloat_journal::JournalError;
use refloat_runbook::{Step, Wait};
use refloat_watch::FollowedItem;

use super::Active;

/// Timeout for reading the lines that were logged before the guards held.
const LAG: Duration = Duration::from_secs(3);

/// Polls needed to be sure that a log is read up to now: the first may have started earlier.
const LOOKS: u8 = 2;

impl Active {
    /// Waits until the guards hold. Fails at once on a forbidden line.
    pub(super) async fn beside_guards(
        &mut self,
        run: &Run,
        at: &WalkPosition,
        step: &Step,
        until: &Wait,
        hosts: &[String],
    ) -> Result<(), Halt> {
        let judgements = {
            let guards = run.guards();
            let holds = guards.wait_until(at, until, step, hosts);
            tokio::pin!(holds);
            loop {
                tokio::select! {
                    judgements = &mut holds => break judgements,
                    Some((host, message)) = self.lines.recv() => {
                        self.take(run, step, &host, message).await?;
                        self.said_never()?;
                    }
                }
            }
        };
        if matches!(&judgements, Err(Halt::Stop(stop)) if stop.kind == StopKind::Cancelled) {
            return judgements.map(|_| ());
        }
        // read the logs after a failure too, since they may explain it
        self.catch_up(run, step).await?;
        self.said_never()?;
        run.guards().note_silent(&judgements?);
        for line in self.matcher.unseen_lines() {
            run.note(Some(step), format!("not seen in the log: {line}")).await?;
        }
        Ok(())
    }

    fn said_never(&self) -> Result<(), Halt> {
        let Some((_, found)) = self.matcher.never().next() else { return Ok(()) };
        Err(RunStop::new(StopKind::Failed, ReasonCode::LogForbidden, format!("{}: {}", found.host, found.forbidden()))
            .into())
    }

    /// Reads until every readable log is caught up to this moment.
    async fn catch_up(&mut self, run: &Run, step: &Step) -> Result<(), JournalError> {
        if self.matcher.open().is_none() && !self.matcher.forbids() {
            return Ok(());
        }
        let deadline = Instant::now() + LAG;
        let readable = self.hosts.iter().filter(|host| !self.blind.contains_key(*host));
        let mut behind: HashMap<String, u8> = readable.map(|host| (host.clone(), LOOKS)).collect();
        while !behind.is_empty() {
            let next = tokio::time::timeout_at(deadline, self.lines.recv()).await;
            let Ok(Some((host, message))) = next else { break };
            match &message {
                FollowedItem::Seen { .. } => {
                    behind.get_mut(&host).into_iter().for_each(|left| *left = left.saturating_sub(1));
                }
                FollowedItem::Blind { .. } => behind.retain(|name, _| *name != host),
                FollowedItem::Line { .. } | FollowedItem::Gap { .. } => {}
            }
            behind.retain(|_, left| *left > 0);
            self.take(run, step, &host, message).await?;
        }
        Ok(())
    }
}
