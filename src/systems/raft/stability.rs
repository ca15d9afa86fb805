//! Troubles that no single reading shows: leaders that keep changing, disks that are slow again and again, and followers
//! that contradict their leader.

use super::compare::ServerProfile;
use crate::cause::Cause;
use crate::cause::common::CommonEvidence;
use crate::findings::Findings;
use crate::raft::evidence::{DisagreementEvidence, UnstableEvidence};
use refloat_quorum::HostSet;

/// The elections within two minutes that make a cluster unstable. A restart of each of three servers has fewer.
const ELECTIONS: usize = 4;
/// The slow writes within two minutes that make a disk slow.
const SLOW_WRITES: usize = 5;
/// The seconds after the last such event at which a trouble is over.
const CALM: u64 = 60;

fn goes_on(ages: &[u64], count: usize) -> bool {
    ages.len() >= count && ages.iter().any(|age| *age < CALM)
}

pub fn findings<'a>(servers: impl Iterator<Item = (&'a String, &'a ServerProfile)>) -> Findings {
    let mut found = Findings::default();
    let mut winners = HostSet::new();
    let mut slow = HostSet::new();
    let mut elections = Vec::new();
    let mut late = HostSet::new();
    let mut quote = None;
    for (name, ServerProfile { trouble, disagreement, .. }) in servers {
        if let Some(how) = disagreement.clone() {
            found.add([name.clone()], DisagreementEvidence::Contradicts { how });
            found.add_detail(DisagreementEvidence::CompareFirst);
        }
        elections.extend(&trouble.elections);
        if !trouble.elections.is_empty() {
            winners.insert(name.clone());
            quote = quote.or(trouble.log.clone().map(|line| (name.clone(), line)));
        }
        if trouble.misses_heartbeats {
            late.insert(name.clone());
        }
        if goes_on(&trouble.slow_writes, SLOW_WRITES) {
            slow.insert(name.clone());
        }
    }
    found.add(slow, UnstableEvidence::SlowDisk);
    found.add(
        winners.only_if(goes_on(&elections, ELECTIONS)),
        UnstableEvidence::Flapping { elections: elections.len() },
    );
    if let Some((host, line)) = quote {
        found.add_detail(CommonEvidence::LogSays { cause: Cause::FLAPPING, host, line });
    }
    if !late.is_empty() {
        found.add_detail(UnstableEvidence::LateHeartbeats { late });
    }
    found
}
