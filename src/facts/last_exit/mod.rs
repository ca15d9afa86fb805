//! Why a service last ended: the status that its supervisor has kept, and the last lines of that start.

mod decide;
mod ending;
mod fact;
mod groups;
mod look;
mod recent;
mod record;
mod supervisor;
#[cfg(test)]
mod tests;
mod time;

pub use fact::{ErrorGroup, LastExit, Leaderless, LoggedLine};
pub use groups::own_message;
use look::Look;
pub use record::without_secrets;
use supervisor::State;

use super::{FactHost, ReadFailure};

const COLLECT: &str = concat!(include_str!("../runsvdirs.sh"), include_str!("collect.sh"));

/// The most looks at a service that has just started, a second apart.
const LOOKS: usize = 25;

/// Reads the last end of a service. `log` is a file or `journal:UNIT`; by default the supervisor's.
pub async fn read(host: &dyn FactHost, service: &str, log: Option<&str>) -> LastExit {
    let fact = watch(host, service, log.unwrap_or_default()).await;
    fact.unwrap_or_else(|why| LastExit { error: Some(format!("{service}: {why}")), ..LastExit::default() })
}

/// Looks until the answer is clear: only time tells a new process that works from one in a crash loop.
async fn watch(host: &dyn FactHost, service: &str, log: &str) -> Result<LastExit, ReadFailure> {
    let mut restarts = 0;
    let mut before = None;
    for round in 0..LOOKS {
        let mut look = Look::parse(&host.run(COLLECT, &[service, log, if round == 0 { "0" } else { "1" }]).await?)?;
        let pod = if service.starts_with("pod:") { host.pod(true).await.transpose()? } else { None };
        if let Some(pod) = &pod {
            look.add(pod);
        }
        let state = supervisor::state(&look)?;
        if let State::Started(since) | State::Pausing(since) = state {
            // the start that follows a pause belongs to the same restart
            let run = (look.field("NRestarts").to_owned(), if look.field("kind") == "runit" { since } else { 0 });
            let pausing = matches!(state, State::Pausing(_));
            let earlier = before.replace((run.clone(), pausing));
            restarts += usize::from(earlier.is_some_and(|(was, paused)| was != run && (pausing || !paused)));
        }
        if let Some(fact) = decide::decide(&look, &state, restarts) {
            let place = pod.map(|pod| format!(" ({})", pod.words)).unwrap_or_default();
            return Ok(LastExit {
                reason: fact.reason.as_ref().map(|reason| format!("{reason}{place}")),
                errors: recent::errors(&look),
                groups: groups::of(&look),
                latest: recent::latest(&look),
                restarts: recent::restarts(&look, &state),
                elections: recent::ages(&look, &recent::ELECTED),
                slow_writes: recent::ages(&look, &recent::SLOW_WRITE),
                leaderless: recent::leaderless(&look),
                memory_limit: recent::memory_limit(&look),
                start_limit: recent::start_limit(&look),
                ..fact
            });
        }
    }
    Err(ReadFailure("it neither ends nor keeps running".into()))
}
