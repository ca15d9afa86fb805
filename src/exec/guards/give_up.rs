//! `give_up_after`: ends a wait that a lost host or an ended service has made pointless.

use std::collections::HashMap;
use std::time::Duration;

use tokio::time::{Instant, sleep};

use crate::stop::{RunStop, StopKind};
use refloat_action::ServiceChange;
use refloat_action::guard::{GuardJudgement, GuardTruth};
use refloat_base::reason::{Reason, ReasonCode};
use refloat_base::task::join_all;

use super::Guards;

/// The interval of looks at started services.
const EVERY: Duration = Duration::from_secs(5);

/// Whether only lost connections keep one of the guards from holding.
pub(super) fn awaits_lost_host(judgements: &[GuardJudgement]) -> bool {
    judgements.iter().filter(|judgement| judgement.verdict != GuardTruth::Holds).any(|judgement| {
        let mut against = judgement.seen.iter().filter(|seen| seen.verdict != GuardTruth::Holds).peekable();
        against.peek().is_some()
            && against.all(|seen| matches!(seen.link, Some(ReasonCode::ConnectionLost | ReasonCode::Unreachable)))
    })
}

impl Guards<'_> {
    /// Remembers a service that a step has started, or forgets one that it has stopped.
    pub(crate) fn note_service(&self, host: &str, change: Option<ServiceChange>) {
        let Some(change) = change else { return };
        let mut services = self.services.lock();
        let key = (host.to_owned(), change.name.clone());
        if change.starts {
            services.insert(key, (change, Instant::now()));
        } else {
            services.shift_remove(&key);
        }
    }

    /// Returns once a started service on one of these hosts has been down for `after`. Without hosts, all count.
    pub(super) async fn service_ends(&self, hosts: &[String], after: Duration) -> RunStop {
        let mut down_since = HashMap::new();
        loop {
            sleep(EVERY).await;
            let mut services = self.services.lock().clone();
            services.retain(|(host, _), _| hosts.is_empty() || hosts.contains(host));
            let began = Instant::now();
            let looks = services.iter().map(|(key, (service, started))| async move {
                Some((key, service.has_ended(self.hosts.link(&key.0)?.look(), started.elapsed()).await?))
            });
            let ended: Vec<_> = join_all(looks).await.into_iter().flatten().collect();
            down_since.retain(|key, _| ended.iter().any(|(other, _)| *other == key));
            for (key, why) in ended {
                if down_since.entry(key.clone()).or_insert(began).elapsed() >= after {
                    let why = Reason::new(ReasonCode::WaitUnmet, format!("{}: {why}", key.0));
                    return RunStop::of(StopKind::Failed, why).on([key.0.as_str()]);
                }
            }
        }
    }
}
