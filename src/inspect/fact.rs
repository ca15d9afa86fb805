//! The questions for [`refloat_facts`]. Each has the type of its result.

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use refloat_facts::certificate::Certificate;
use refloat_facts::etcd::EtcdLog;
use refloat_facts::last_exit::LastExit;
use refloat_facts::launch::Launch;
use refloat_facts::raft::RaftLog;
use refloat_facts::volume::Volume;

/// A question whose fields are the keys of a probe.
pub trait Fact: Serialize {
    const PROBE: &'static str;
    type Result: DeserializeOwned + Default;
}

#[derive(Clone, Debug, Serialize)]
pub struct VolumeOf<'a> {
    pub path: &'a str,
    /// The user who must be able to read all files there.
    pub user: Option<&'a str>,
}

impl Fact for VolumeOf<'_> {
    const PROBE: &'static str = "volume";
    type Result = Volume;
}

/// The certificate in a file.
#[derive(Clone, Debug, Serialize)]
pub struct CertificateIn<'a>(pub &'a str);

impl Fact for CertificateIn<'_> {
    const PROBE: &'static str = "certificate";
    type Result = Certificate;
}

/// The certificate that a port serves.
#[derive(Clone, Debug, Serialize)]
pub struct CertificateAt<'a> {
    pub port: &'a str,
}

impl Fact for CertificateAt<'_> {
    const PROBE: &'static str = "certificate";
    type Result = Certificate;
}

#[derive(Clone, Debug, Serialize)]
pub struct LastExitOf<'a> {
    pub service: &'a str,
    pub log: Option<&'a str>,
}

impl Fact for LastExitOf<'_> {
    const PROBE: &'static str = "last_exit";
    type Result = LastExit;
}

#[derive(Clone, Debug, Serialize)]
pub struct LaunchOf<'a> {
    pub program: &'a [&'a str],
}

impl Fact for LaunchOf<'_> {
    const PROBE: &'static str = "launch";
    type Result = Launch;
}

#[derive(Clone, Debug, Serialize)]
pub struct EtcdLogAt {
    pub path: String,
    pub wal: String,
}

impl Fact for EtcdLogAt {
    const PROBE: &'static str = "etcd_log";
    type Result = EtcdLog;
}

#[derive(Clone, Debug, Serialize)]
pub struct RaftLogAt {
    pub path: String,
    /// The database that takes the place of snapshots.
    pub state_file: Option<String>,
}

impl Fact for RaftLogAt {
    const PROBE: &'static str = "raft_log";
    type Result = DiskLog;
}

/// The last entries of a Raft log.
#[derive(Clone, Debug, Serialize)]
pub struct RaftTailAt<'a> {
    #[serde(flatten)]
    log: &'a RaftLogAt,
    checksums: bool,
    tail: bool,
}

impl Fact for RaftTailAt<'_> {
    const PROBE: &'static str = "raft_log";
    type Result = DiskLog;
}

/// The entries that a state file has applied.
#[derive(Clone, Debug, Serialize)]
pub struct RaftAppliedAt<'a> {
    #[serde(flatten)]
    log: &'a RaftLogAt,
    applied: bool,
}

impl Fact for RaftAppliedAt<'_> {
    const PROBE: &'static str = "raft_log";
    type Result = DiskLog;
}

impl RaftLogAt {
    /// The question for its state file alone.
    pub fn applied(&self) -> RaftAppliedAt<'_> {
        RaftAppliedAt { log: self, applied: true }
    }

    /// The question for its last entries, with their checksums.
    pub fn tail(&self) -> RaftTailAt<'_> {
        RaftTailAt { log: self, checksums: true, tail: true }
    }

    /// The files and folders of the copy.
    pub fn files(&self) -> Vec<String> {
        std::iter::once(&self.path).chain(&self.state_file).cloned().collect()
    }
}

/// A Raft log on a disk.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct DiskLog {
    #[serde(flatten)]
    pub log: RaftLog,
    /// The volume that may have the real log, if it is not mounted.
    pub unmounted: Option<String>,
}

impl std::ops::Deref for DiskLog {
    type Target = RaftLog;

    fn deref(&self) -> &RaftLog {
        &self.log
    }
}
