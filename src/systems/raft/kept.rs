//! Gives the servers their kept copies, and finds a cluster that has started empty beside one, or in another folder.

use super::compare::LogAt;
use super::{ProductNames, RaftServer, given_up, saved};
use crate::cause::common::CommonEvidence;
use crate::copies::logs::{self, CopySite};
use crate::copies::{CopyListing, SetAside};
use crate::findings::Findings;
use crate::host::{HostAnswer, InspectedHost};
use crate::system::InspectionContext;

/// Reads them once the servers and the note of the last forced quorum are read.
pub async fn read<D: Send + Sync>(
    hosts: &[InspectedHost<'_>],
    servers: &mut [RaftServer<D>],
    context: &InspectionContext,
) {
    let sites = hosts.iter().zip(&*servers).map(|(host, server)| CopySite {
        host,
        data_dir: &server.data_dir,
        reading: &server.reading,
        log: LogAt::Raft(server.log_at()),
    });
    let sites: Vec<_> = sites.collect();
    let all = logs::read(&sites, given_up::kept(servers), context).await;
    for (server, copies) in servers.iter_mut().zip(all) {
        server.profile.copies = copies;
    }
}

fn empty_starts<D>(servers: &[RaftServer<D>]) -> impl Iterator<Item = &HostAnswer<SetAside>> {
    let listings = servers.iter().filter_map(|server| server.profile.copies.as_ref()?.as_ref().ok());
    listings.filter_map(|CopyListing { empty_start, .. }| empty_start.as_ref())
}

/// The part of a survey that looks for such a start, and whether it was checked.
pub fn checked<D>(servers: &[RaftServer<D>]) -> (&'static str, bool) {
    ("the data that a run has set aside", empty_starts(servers).all(Result::is_ok))
}

pub fn findings<D>(product: &'static ProductNames, servers: &[RaftServer<D>], found: &mut Findings) {
    saved::findings(product, servers, found);
    for SetAside { copy, hosts } in empty_starts(servers).flatten() {
        found.add(
            hosts,
            CommonEvidence::StartedEmpty { product: product.name, copy: copy.clone(), raft: Some(product) },
        );
    }
}
