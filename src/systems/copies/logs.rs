//! Reads the kept copies of a cluster with Raft, and the log of its leader to compare them with.

use super::history::{self, CopyHistory, HistorySinceCopy, KeptHistory};
use super::{CopyForm, CopyListing, CopyStanding, DataCopy, LogEnd, SetAside};
use crate::fact::EtcdLogAt;
use crate::host::{HostAnswer, InspectedHost, NoAnswer};
use crate::raft::compare::LogAt;
use crate::system::InspectionContext;
use refloat_base::task::join_all;
use refloat_quorum::{ServerReading, ServerRole};

/// A longer log no longer has its first entry, so it is not read for that.
const YOUNG: u64 = 100_000;

/// A server, as its survey has read it.
pub struct CopySite<'a> {
    pub host: &'a InspectedHost<'a>,
    pub data_dir: &'a str,
    pub reading: &'a ServerReading,
    pub log: LogAt,
}

impl CopySite<'_> {
    fn is_member(&self) -> bool {
        self.reading.role != ServerRole::Outsider && self.reading.leader.is_some()
    }

    fn leads(&self) -> bool {
        self.is_member() && [&self.reading.address, &self.reading.id].contains(&&self.reading.leader)
    }
}

/// A server of this cluster whose copies were listed.
struct Listed<'a>(&'a CopySite<'a>, &'a CopyListing);

/// The listing of each site. Only `context.copies` reads every copy.
pub async fn read(
    sites: &[CopySite<'_>],
    kept: Option<KeptHistory>,
    context: &InspectionContext,
) -> Vec<Option<HostAnswer<CopyListing>>> {
    let lists = sites.iter().map(|site| super::of_server(site.host, site.data_dir, context.copies));
    let mut all = join_all(lists.collect::<Vec<_>>()).await;
    let before = all.clone();
    let own = sites.iter().zip(&before).filter(|(site, _)| site.reading.role != ServerRole::Outsider);
    let listed: Vec<Listed<'_>> =
        own.filter_map(|(site, list)| Some(Listed(site, list.as_ref()?.as_ref().ok()?))).collect();
    let leads = |server: &&Listed<'_>| server.0.leads();
    let leaders: Vec<_> = listed.iter().filter(leads).collect();
    let leader = if let [only] = leaders[..] { Some(only) } else { None };

    let has_all =
        sites.iter().filter(|site| site.is_member()).all(|site| listed.iter().any(|own| std::ptr::eq(own.0, site)));
    let suspects =
        leader.filter(|leader| has_all && leader.may_be_new()).map(|_| suspects(&listed)).unwrap_or_default();
    let is_wanted = |copy: &&DataCopy| context.copies || suspects.contains(&copy.run.as_str());
    let wanted: Vec<_> =
        listed.iter().flat_map(|server| server.1.copies.iter().filter(is_wanted).map(|own| (server.0, own))).collect();
    if wanted.is_empty() {
        return all;
    }
    // a log only grows, so the leader's comes last
    let logs = join_all(wanted.iter().map(|(site, copy)| of_copy(site.host, copy)).collect::<Vec<_>>()).await;
    let live = match leader {
        Some(Listed(site, _)) => of_log(site.host, &site.log).await,
        None => Err(NoAnswer::Unknown("no server leads".to_owned())),
    };
    let copies: Vec<_> = wanted.iter().map(|pair| pair.1).zip(logs).collect();
    let kept = kept.map(|kept| {
        let is_in_use = live.as_ref().is_ok_and(|live| goes_on_from(&kept.run, live, &listed));
        KeptHistory { is_replaced: kept.is_replaced || !is_in_use, ..kept }
    });

    for (site, list) in sites.iter().zip(&mut all) {
        let Some(Ok(list)) = list else { continue };
        if let Some(leader) = leader.filter(|leader| std::ptr::eq(leader.0, site)) {
            list.end = if context.copies { site.reading.log.index.map(LogEnd::Index) } else { None };
            list.empty_start = suspects.iter().find_map(|run| empty_start(run, &copies, leader, &live));
        }
        if context.copies {
            for copy in &mut list.copies {
                // Vault's database is a part of the log beside it
                let is_its_log = |own: &DataCopy| {
                    own.path == copy.path
                        || matches!(&own.form, CopyForm::Raft(at) if at.state_file.as_ref() == Some(&copy.path))
                };
                let log = copies
                    .iter()
                    .filter(|pair| pair.0.host == copy.host && is_its_log(pair.0))
                    .find_map(|pair| pair.1.as_ref());
                judge(copy, log, &listed, live.as_ref().ok(), kept.as_ref());
            }
        }
    }
    all
}

async fn of_log(host: &InspectedHost<'_>, at: &LogAt) -> HostAnswer<CopyHistory> {
    let host = host.within(120);
    let (history, error) = match at {
        LogAt::Raft(at) => {
            let log = host.fact(at.tail()).await.log;
            (CopyHistory::of_raft(&log), log.error)
        }
        LogAt::Etcd(at) => {
            let log = host.fact(at.clone()).await;
            (CopyHistory::of_etcd(&log), log.error)
        }
    };
    history.ok_or_else(|| NoAnswer::Unknown(error.unwrap_or("its log cannot be read".to_owned())))
}

async fn of_copy(host: &InspectedHost<'_>, copy: &DataCopy) -> Option<CopyHistory> {
    let at = match &copy.form {
        CopyForm::Archive(last) => return Some(CopyHistory::ending(*last)),
        CopyForm::Raft(at) => Some(LogAt::Raft(at.clone())),
        CopyForm::Etcd => Some(LogAt::Etcd(EtcdLogAt { path: copy.path.clone(), wal: String::new() })),
        _ => None,
    };
    of_log(host, &at?).await.ok()
}

impl Listed<'_> {
    /// Whether it has never taken or got a snapshot. Vault keeps none.
    fn lacks_snapshot(&self) -> bool {
        self.1.store.snapshots == Some(0) && !matches!(&self.0.log, LogAt::Raft(at) if at.state_file.is_some())
    }

    /// Whether its log may go back to the first entry.
    fn may_be_new(&self) -> bool {
        let has_snapshot = matches!(self.0.log, LogAt::Etcd(_)) && self.1.store.snapshots > Some(0);
        self.lacks_snapshot() || !has_snapshot && self.0.reading.log.index < Some(YOUNG)
    }
}

/// The members whose data in use is older than the copies of a run. One of them has carried the history on.
fn witnesses<'a>(run: &str, listed: &'a [Listed<'a>]) -> Vec<&'a ServerReading> {
    let made = |server: &Listed<'_>| server.1.copies.iter().filter(|copy| copy.run == run).map(|copy| copy.made).min();
    let first = listed.iter().filter_map(made).min();
    let is_older = |server: &&Listed<'_>| {
        let was_emptied = server.1.copies.iter().any(|copy| copy.run == run && copy.was_moved() && copy.has_log());
        !was_emptied && server.1.store.since.zip(made(server).or(first)).is_some_and(|(since, made)| since < made)
    };
    listed.iter().filter(|server| server.0.is_member()).filter(is_older).map(|server| server.0.reading).collect()
}

/// Whether the data in use comes from the forced quorum of this run. Its note does not show that, since it may outlast a wipe.
fn goes_on_from(run: &str, live: &CopyHistory, listed: &[Listed<'_>]) -> bool {
    // etcd's recovery makes the data of each member anew
    let is_etcd = listed.iter().any(|server| matches!(server.0.log, LogAt::Etcd(_)));
    !live.is_whole && (is_etcd || !witnesses(run, listed).is_empty())
}

/// The runs that have set a log aside, and after which every member has begun anew. The latest comes first.
fn suspects<'a>(listed: &'a [Listed<'a>]) -> Vec<&'a str> {
    let logs = listed.iter().flat_map(|server| &server.1.copies).filter(|copy| copy.has_log() && !copy.is_scrap());
    // rejoins, one after the other, also leave no member with its old data
    let latest = logs.clone().map(|copy| &copy.run).max();
    let mut runs: Vec<&str> =
        logs.filter(|copy| copy.is_of_restore() || Some(&copy.run) == latest).map(|copy| copy.run.as_str()).collect();
    runs.sort_unstable_by(|one, other| other.cmp(one));
    runs.dedup();
    runs.retain(|run| witnesses(run, listed).is_empty());
    runs
}

/// The data of a suspect, if the cluster has neither gone on with it nor got a backup.
fn empty_start(
    run: &str,
    copies: &[(&DataCopy, Option<CopyHistory>)],
    leader: &Listed<'_>,
    live: &HostAnswer<CopyHistory>,
) -> Option<HostAnswer<SetAside>> {
    let has_data = |log: &Option<CopyHistory>| log.as_ref().is_none_or(|log| log.last.index > 0);
    let own =
        copies.iter().filter(|(copy, log)| copy.run == run && copy.has_log() && !copy.is_scrap() && has_data(log));
    let (best, log) = own.clone().rev().max_by_key(|(_, log)| log.as_ref().map(|log| log.last))?;
    match live {
        Ok(live) if own.clone().flat_map(|pair| &pair.1).any(|log| log.is_part_of(live)) => return None,
        _ if leader.lacks_snapshot() => {}
        Ok(live) if live.is_whole => {}
        Ok(_) => return None,
        Err(why) => return Some(Err(why.clone())),
    }
    let copy = Box::new(DataCopy { end: log.as_ref().map(|log| LogEnd::Index(log.last.index)), ..(*best).clone() });
    Some(Ok(SetAside { copy, hosts: own.map(|(copy, _)| &copy.host).collect() }))
}

fn judge(
    copy: &mut DataCopy,
    log: Option<&CopyHistory>,
    listed: &[Listed<'_>],
    live: Option<&CopyHistory>,
    kept: Option<&KeptHistory>,
) {
    let all = listed.iter().flat_map(|server| &server.1.copies);
    let restored = all.filter(|copy| copy.is_of_restore()).map(|copy| &copy.run).max();
    let was_restored = restored >= Some(&copy.run) || copy.kind == "undone";
    let Some(log) = log else {
        if was_restored && copy.standing == CopyStanding::Unknown {
            copy.standing = CopyStanding::Replaced;
        }
        return;
    };
    let witnesses: Vec<String> = witnesses(&copy.run, listed).iter().filter_map(|witness| witness.id.clone()).collect();
    // a restore of an earlier version has left the note of the old history
    let kept = kept.filter(|kept| restored < Some(&kept.run));
    copy.end = Some(LogEnd::Index(log.last.index));
    copy.standing = history::standing(
        log,
        copy.kind == "fenced",
        &HistorySinceCopy { live, kept, witnesses: &witnesses, was_restored },
    );
}
