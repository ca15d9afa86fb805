//! The reasons that several recoveries of etcd share. Each has its own in its module.

use std::fmt;

use crate::host::NoAnswer;
use crate::raft::safety_copy::MissingRoom;
use crate::refusal::{ListedReason, RefusalReason};
use refloat_quorum::HostSet;

reasons! {
    /// The reason why refloat leaves a member alone.
    #[derive(PartialEq, Eq)]
    pub enum EtcdProblem {
        /// The settings, the volume or the state of a member cannot be read.
        Unread { what: &'static str, why: String } as NoEvidence => "{what} cannot be read: {why}";
        /// The programs of a member cannot be tried.
        ProgramsUnknown { why: NoAnswer } as NoEvidence => "its programs are unknown: {why}";
        /// etcd or etcdctl is not installed.
        NotInstalled { is_static: bool } as Failure =>
            "etcd or etcdctl is not installed{}",
            if *is_static { ", and `ctr` does not find its image: put etcd, etcdctl and etcdutl in PATH" } else { "" };
        /// A member runs in a container.
        Container as WrongTarget => "it runs in a container, or in a pod of a kubelet";
        /// A kubelet also has a manifest for a member.
        StaticPod { file: String } as WrongTarget => "the kubelet runs it as a static pod, from {file}";
        /// A member runs outside systemd and runit.
        OtherSupervisor { keeper: String, pid: u32 } as WrongTarget =>
            "{keeper} is in charge of its process {pid}, and not systemd or runit";
        /// No service starts a member.
        NoService { name: String } as Failure =>
            "it has no service {name} of systemd or runit that starts etcd: install or unmask it, set \
             etcd_service, or give its commands in `connect.services`";
        /// A host has several members.
        SeveralMembers as WrongTarget =>
            "it has several members: name the service of one as etcd_service in the inventory";
        /// The settings of a stopped member are only known at its start.
        ComputedSettings as NoEvidence => "its service works out its settings when it starts: start it, and try again";
        /// The settings have force-new-cluster.
        Forces as SplitBrain =>
            "its settings have force-new-cluster, which splits a cluster at the next start: take that out";
        /// A data volume is not mounted.
        NotMounted { path: String } as DataLoss =>
            "{path} is not mounted, and may have its data: mount it, or take it out of fstab or its mount unit";
        /// A data folder is a link to nothing.
        BrokenLink { path: String } as DataLoss =>
            "{path} is a link to nothing, and may lead to its data: repair it, or delete it if that data is gone";
    }
}

/// The refusal for a member with a problem. `refloat show` lists each problem by itself.
#[derive(Debug)]
pub struct UnmanagedEtcd {
    pub host: String,
    pub why: EtcdProblem,
}

impl fmt::Display for UnmanagedEtcd {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "refloat leaves etcd alone on {}: {}", self.host, self.why)
    }
}

impl RefusalReason for UnmanagedEtcd {
    fn listed(&self) -> ListedReason {
        self.why.listed()
    }
}

reasons! {
    /// The runbooks are not made for this setup.
    pub enum UnsupportedEtcd: rules_out {
        /// All members run in containers.
        Containers { all: HostSet } as WrongTarget => "refloat leaves etcd alone on {all}: {}", EtcdProblem::Container;
    }
}

reasons! {
    /// The login would not do.
    pub enum NoEtcdLogin: lacks_login {
        /// Authentication is on, and the password is missing or wrong.
        Password { user: String } as NoEvidence =>
            "authentication is on: export the password of {user} as ETCDCTL_PASSWORD";
    }
}

reasons! {
    /// No recovery can begin.
    pub enum CannotChangeEtcd {
        /// No member can be reached.
        AllSilent as NoEvidence => "no member can be reached";
        /// A certificate does not work.
        Certificate { host: String, why: String } as Failure => "a certificate fails on {host}: {why}. {RENEW}";
    }
}

reasons! {
    /// The data of a member must not be replaced.
    pub enum CannotOverwriteEtcd {
        /// Data that would be replaced cannot be read.
        Unread { host: String, why: String } as DataLoss =>
            "data that may be the newest cannot be read on {host}: {why}. Repair that. Only if you know that this \
             data is lost, stop etcd there and move its folder `member` aside";
    }
}

reasons! {
    /// A member has no room for new data.
    pub enum EtcdDiskFull {
        /// A disk lacks room for the new data.
        ForData { lack: MissingRoom, is_optional: bool } as Failure =>
            "free some space on the disk of etcd's data: {lack}{}",
            if *is_optional { ". Or leave that member out with `-p lost=…`" } else { "" };
    }
}

pub const DISCARD: &str = "To give it up, add `-p discard_data=true`";
pub const RENEW: &str = "Renew it, or set `client_url`, `etcd_ca`, `etcd_cert` or `etcd_key` in the inventory";
