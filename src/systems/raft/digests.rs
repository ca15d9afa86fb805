//! Compares the data that running servers hold, also while clients write.
//!
//! A digest covers the records that were last written up to an index which all servers have applied. Later writes only
//! take records out of that set. So a digest that is the same before and after its server has applied some index is that
//! of the data at this index, and must be the same on all servers.

use std::collections::BTreeSet;

use futures_util::future::try_join_all;

use super::RaftServer;
use super::read::RaftStats;
use crate::host::{HostAnswer, InspectedHost, NoAnswer, ReadOnlyScript, ScriptOutput};
use crate::words::uncompared;
use refloat_base::BoxFuture;
use refloat_base::task::join_all;
use refloat_quorum::{ServerReading, ServerRole, ServingState};

/// A server counts an entry as applied a moment before its data shows it.
const SETTLE: ReadOnlyScript = ReadOnlyScript { name: "settle.sh", text: "sleep 1" };

/// The questions of a product.
pub struct DigestQuestions {
    /// The command for [`RaftStats::ask`].
    pub stats: &'static str,
    /// Gives the digest up to an index, from the server's own data.
    pub up_to: for<'a> fn(&'a InspectedHost<'a>, u64) -> BoxFuture<'a, HostAnswer<String>>,
}

type Found<'a> = Vec<(&'a InspectedHost<'a>, String)>;

fn differ(found: &Found<'_>) -> bool {
    found.iter().map(|(_, digest)| digest).collect::<BTreeSet<_>>().len() > 1
}

impl DigestQuestions {
    pub async fn compare_servers<D>(&self, hosts: &[InspectedHost<'_>], servers: &mut [RaftServer<D>]) {
        let mut readings: Vec<_> = servers.iter().map(|server| server.reading.clone()).collect();
        self.compare(hosts, &mut readings).await;
        servers.iter_mut().zip(readings).for_each(|(server, reading)| server.reading = reading);
    }

    /// Gives the servers marks, if their data is shown to differ. `hosts` and `readings` have the same order.
    pub async fn compare(&self, hosts: &[InspectedHost<'_>], readings: &mut [ServerReading]) {
        let serves =
            |reading: &ServerReading| reading.role != ServerRole::Outsider && reading.serves == Some(ServingState::Ok);
        let mut serving: Vec<_> = hosts.iter().zip(&mut *readings).filter(|(_, reading)| serves(reading)).collect();
        let are_one = serving.len() > 1 && serving.iter().all(|(_, reading)| reading.leader == serving[0].1.leader);
        if !are_one {
            return;
        }
        let Some(common) = serving.iter().filter_map(|(_, reading)| reading.log.applied).min() else {
            return;
        };
        let digests = join_all(serving.iter().map(|(host, _)| (self.up_to)(host, common)).collect::<Vec<_>>()).await;
        let mut found = Found::new();
        for ((host, reading), digest) in serving.iter_mut().zip(digests) {
            match digest {
                Ok(digest) => found.push((host, digest)),
                Err(why) => reading.uncompared = Some(uncompared("data", why)),
            }
        }
        if !differ(&found) {
            return;
        }
        let (index, found) = match self.confirm(found, common).await {
            Ok(confirmed) => confirmed,
            Err(why) => {
                let remark = uncompared("data", format!("it seemed to differ, and a second reading failed: {why}"));
                return serving.iter_mut().for_each(|(_, reading)| reading.why = Some(remark.clone()));
            }
        };
        for (host, reading) in &mut serving {
            if found.iter().all(|(other, _)| other.name != host.name) {
                reading.uncompared.get_or_insert(uncompared("data", "it is behind the others, or keeps changing"));
            }
        }
        if !differ(&found) {
            return;
        }
        for reading in readings {
            let own = found.iter().find(|(host, _)| host.name == reading.name);
            // a mark is stored with the run, and a digest may give a short secret away
            let alike = own.and_then(|(_, own)| found.iter().find(|(_, other)| other == own));
            reading.marks.extend(alike.map(|(host, _)| (format!("data at {index}"), host.name.into())));
        }
    }

    /// The digests that still hold once their servers have applied one index, and that index.
    async fn confirm<'a>(&self, found: Found<'a>, common: u64) -> HostAnswer<(u64, Found<'a>)> {
        let found = self.unchanged(found, common).await?;
        if !differ(&found) {
            return Ok((common, found));
        }
        let latest = self.applied(&found, false).await?.into_iter().fold(0, u64::max);
        let applied = self.applied(&found, true).await?;
        let found =
            found.into_iter().zip(applied).filter(|(_, own)| *own >= latest).map(|(digest, _)| digest).collect();
        Ok((latest, self.unchanged(found, common).await?))
    }

    async fn unchanged<'a>(&self, before: Found<'a>, index: u64) -> HostAnswer<Found<'a>> {
        let now = try_join_all(before.iter().map(|(host, _)| (self.up_to)(host, index)).collect::<Vec<_>>()).await?;
        Ok(before.into_iter().zip(now).filter(|((_, old), new)| new == old).map(|(digest, _)| digest).collect())
    }

    async fn applied(&self, found: &Found<'_>, settled: bool) -> HostAnswer<Vec<u64>> {
        let each = found.iter().map(|(host, _)| async move {
            if settled {
                host.script(SETTLE, &[]).await.and_then(ScriptOutput::text)?;
            }
            let applied = RaftStats::ask(host, self.stats).await?.applied;
            applied.ok_or_else(|| NoAnswer::Unknown(format!("{} tells no applied index", host.name)))
        });
        try_join_all(each.collect::<Vec<_>>()).await
    }
}
