//! Compares the variables and jobs of the servers, by the index at which each was written.

use serde::Deserialize;

use super::model::NomadServer;
use super::state::INFO;
use crate::host::{HostAnswer, InspectedHost, NoAnswer};
use crate::raft::digests::DigestQuestions;
use refloat_base::BoxFuture;

/// A longer list would take too long, and burden the server.
const PAGE: usize = 1000;

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Record {
    #[serde(rename = "ID", alias = "Path")]
    id: String,
    /// The last write of a job itself. Its other index also follows its status.
    job_modify_index: Option<u64>,
    modify_index: u64,
}

async fn list(host: &InspectedHost<'_>, kind: &str, index: u64) -> HostAnswer<String> {
    let path = format!("/v1/{kind}?stale&namespace=*&per_page={PAGE}");
    let all: Vec<Record> = host.secretly().within(3).get("nomad", &path).await?.json()?;
    if all.len() >= PAGE {
        return Err(NoAnswer::Unknown(format!("there are too many {kind}")));
    }
    let written = all.iter().map(|record| (record.job_modify_index.unwrap_or(record.modify_index), &record.id));
    Ok(format!("{:?}", written.filter(|(at, _)| *at <= index).collect::<std::collections::BTreeSet<_>>()))
}

fn up_to<'a>(host: &'a InspectedHost<'a>, index: u64) -> BoxFuture<'a, HostAnswer<String>> {
    Box::pin(async move { Ok(list(host, "vars", index).await? + &list(host, "jobs", index).await?) })
}

pub(super) async fn compare(hosts: &[InspectedHost<'_>], all: &mut [NomadServer]) {
    DigestQuestions { stats: INFO, up_to }.compare_servers(hosts, all).await;
}
