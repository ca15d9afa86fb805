//! Compares the data that running servers hold, also while clients write.
//!
//! A digest covers the records that were last written up to an index which all servers have applied. Later writes only
//! take records out of that set. So a digest that is the same before and after its server has applied some index is that
//! of the data at this index, and must be the same on all servers.

use std::collections::BTreeSet;

use futures_util::future::join_all;

use super::read::Stats;
use crate::base::BoxFuture;
use crate::quorum::{Reading, Role, Serves};
use crate::systems::host::{Answer, Host, Printed, Script};

/// A server counts an entry as applied a moment before its data shows it.
const SETTLE: Script = Script { name: "settle.sh", text: "sleep 1" };

/// The questions of a product.
pub struct Digests {
    /// The command for [`Stats::ask`].
    pub stats: &'static str,
    /// Gives the digest up to an index, from the server's own data.
    pub up_to: for<'a> fn(&'a Host<'a>, u64) -> BoxFuture<'a, Answer<String>>,
}

type Found<'a> = Vec<(&'a Host<'a>, String)>;

fn differing(found: Found<'_>) -> Option<Found<'_>> {
    (found.iter().map(|(_, digest)| digest).collect::<BTreeSet<_>>().len() > 1).then_some(found)
}

impl Digests {
    /// Gives the servers marks, if their data is shown to differ. `hosts` and `readings` have the same order.
    pub async fn compare(&self, hosts: &[Host<'_>], readings: &mut [Reading]) {
        let Some((index, found)) = self.differences(hosts, readings).await else { return };
        for reading in readings {
            let own = found.iter().find(|(host, _)| host.name == reading.name);
            // a mark is stored with the run, and a digest may give a short secret away
            let alike = own.and_then(|(_, own)| found.iter().find(|(_, other)| other == own));
            reading.marks.extend(alike.map(|(host, _)| (format!("data at {index}"), host.name.into())));
        }
    }

    async fn differences<'a>(&self, hosts: &'a [Host<'a>], readings: &[Reading]) -> Option<(u64, Found<'a>)> {
        let serves = |it: &Reading| it.role != Role::Outsider && it.serves == Some(Serves::Ok);
        let serving: Vec<_> = hosts.iter().zip(readings).filter(|(_, it)| serves(it)).collect();
        let are_one = serving.len() > 1 && serving.iter().all(|(_, it)| it.leader == serving[0].1.leader);
        let common = serving.iter().filter_map(|(_, it)| it.log.applied).min().filter(|_| are_one)?;
        let hosts: Vec<_> = serving.iter().map(|(host, _)| *host).collect();
        let found = differing(self.ask(hosts, common).await)?;
        let found = differing(self.unchanged(found, common).await)?;
        let latest = self.applied(&found, false).await.into_iter().collect::<Option<Vec<_>>>()?.into_iter().max()?;
        let applied = self.applied(&found, true).await;
        let found = found.into_iter().zip(applied).filter(|(_, own)| *own >= Some(latest)).map(|(it, _)| it).collect();
        Some((latest, differing(self.unchanged(found, common).await)?))
    }

    async fn ask<'a>(&self, hosts: Vec<&'a Host<'a>>, index: u64) -> Found<'a> {
        let digests = join_all(hosts.iter().map(|host| (self.up_to)(host, index)).collect::<Vec<_>>()).await;
        hosts.into_iter().zip(digests).filter_map(|(host, digest)| Some((host, digest.ok()?))).collect()
    }

    async fn unchanged<'a>(&self, before: Found<'a>, index: u64) -> Found<'a> {
        let hosts = before.iter().map(|(host, _)| *host).collect();
        let mut now = self.ask(hosts, index).await;
        now.retain(|(host, digest)| before.iter().any(|(same, old)| same.name == host.name && old == digest));
        now
    }

    async fn applied(&self, found: &Found<'_>, settled: bool) -> Vec<Option<u64>> {
        let each = found.iter().map(|(host, _)| async move {
            if settled {
                host.script(SETTLE, &[]).await.and_then(Printed::text).ok()?;
            }
            Stats::ask(host, self.stats).await.ok()?.applied
        });
        join_all(each.collect::<Vec<_>>()).await
    }
}
