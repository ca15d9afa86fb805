//! The reasons against etcd's ways.

use crate::host::NoAnswer;
use crate::raft::refusals::NoRoom;
use crate::raft::safety_copy::MissingRoom;
use refloat_quorum::HostSet;

reasons! {
    /// The reason why refloat leaves a member alone.
    #[derive(PartialEq, Eq)]
    pub enum EtcdProblem {
        /// The settings, the volume or the state of a member cannot be read.
        Unread { what: &'static str, why: String } as Failure => "{what} cannot be read: {why}";
        /// Its programs cannot be tried.
        ProgramsUnknown { why: NoAnswer } as Failure => "its programs are unknown: {why}";
        /// etcd or etcdctl is not installed.
        NotInstalled { is_static: bool } as Failure =>
            "etcd or etcdctl is not installed{}",
            if *is_static { ", and `ctr` does not find its image: put etcd, etcdctl and etcdutl in PATH" } else { "" };
        /// A member runs in a container.
        Container as Failure => "it runs in a container, or in a pod of a kubelet";
        /// A kubelet also has a manifest for it.
        StaticPod { file: String } as Failure => "the kubelet runs it as a static pod, from {file}";
        /// A member runs outside systemd and runit.
        OtherSupervisor { keeper: String, pid: u32 } as Failure =>
            "{keeper} is in charge of its process {pid}, and not systemd or runit";
        /// No service starts a member.
        NoService { name: String } as Failure =>
            "it has no service {name} of systemd or runit that starts etcd: install or unmask it, set \
             etcd_service, or give its commands in `connect.services`";
        /// A host has several members.
        SeveralMembers as Failure => "it has several members: name the service of one as etcd_service in the inventory";
        /// The settings of a stopped member are only known at its start.
        ComputedSettings as Failure => "its service works out its settings when it starts: start it, and try again";
        /// The settings have force-new-cluster.
        Forces as Failure =>
            "its settings have force-new-cluster, which splits a cluster at the next start: take that out";
        /// A data volume is not mounted.
        NotMounted { path: String } as Failure =>
            "{path} is not mounted, and may have its data: mount it, or take it out of fstab or its mount unit";
        /// A data folder is a link to nothing.
        BrokenLink { path: String } as Failure =>
            "{path} is a link to nothing, and may lead to its data: repair it, or delete it if that data is gone";
    }
}

reasons! {
    /// The runbooks are not made for this setup.
    pub enum UnsupportedEtcd: rules_out {
        /// A member runs in a container.
        Containers { all: HostSet } as Failure => "refloat leaves etcd alone on {all}: {}", EtcdProblem::Container;
    }
}

reasons! {
    /// The login would not do.
    pub enum NoEtcdLogin: lacks_login {
        /// Authentication is on, and the password is missing or wrong.
        Password { user: String } as Failure =>
            "authentication is on: export the password of {user} as ETCDCTL_PASSWORD";
    }
}

reasons! {
    /// No recovery can begin.
    pub enum CannotChangeEtcd {
        /// No member can be reached.
        AllSilent as Failure => "no member can be reached";
        /// Data that would be replaced cannot be read.
        Unread { host: String, why: String } as Failure =>
            "data that may be the newest cannot be read on {host}: {why}. Repair that. Only if you know that this \
             data is lost, stop etcd there and move its folder `member` aside";
        /// A certificate does not work.
        Certificate { host: String, why: String } as Failure => "a certificate fails on {host}: {why}. {RENEW}";
        /// refloat must leave a member alone, for its setup or its files.
        NotManaged { host: String, why: EtcdProblem } as Failure => "refloat leaves etcd alone on {host}: {why}";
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

reasons! {
    /// A start would give no leader, or the wrong one.
    pub enum CannotStartEtcd {
        /// No member is stopped or has moved.
        NotNeeded as Failure => "no member that could serve is stopped or has moved; see `refloat diagnose`";
        /// The members have different histories.
        TwoHistories as Failure => "these and the others have different histories: see `refloat diagnose`";
        /// Too few members would run to elect a leader.
        TooFew as Failure =>
            "too few members have their data and reach each other to elect a leader: see `refloat diagnose`, and \
             etcd/quorum-loss-restore";
        /// The stopped members need a repair.
        NeedsRepair as Failure => "the members that are stopped must be repaired first: see `refloat diagnose`";
        /// A member that has moved is not at its new URL.
        NotAtItsUrl as Failure =>
            "it is neither at the URL that the cluster has, nor at its `initial-advertise-peer-urls`: correct that \
             setting, or set `peer_url` in the inventory";
        /// A disk lacks room for the backup (see copy_to, safety_copy).
        NoRoom { folder: String, lack: MissingRoom } as Failure =>
            "{}", NoRoom::ForBackup { folder: folder.clone(), lack: Some(*lack) };
    }
}

reasons! {
    /// A member cannot be replaced.
    pub enum CannotReplaceEtcd {
        /// No member is named.
        Unnamed as Failure => "name the host that joins with `-p member=…`";
        /// The member has usable or newer data (overrule: discard_data).
        HasData { name: String } as Failure =>
            "{name} has usable or newer data: see etcd/start-members and `refloat diagnose`. {DISCARD}";
        /// The host cannot be reached, or is of another cluster.
        Silent as Failure => "it cannot be reached, is none of `servers`, or belongs to another cluster";
        /// No other member has a leader.
        NoLeader as Failure => "no other member has a leader: see etcd/start-members, then etcd/quorum-loss-restore";
        /// `remove` names no member.
        NoMember as Failure => "`remove` names no member: see `etcdctl member list`";
        /// A member in `remove` still runs.
        StillRuns as Failure => "a member in `remove` still runs: stop it first";
        /// The cluster already has a learner.
        HasLearner as Failure =>
            "etcd takes one learner at a time: give this one its vote with etcd/start-members first";
        /// Another member is away.
        AnotherIsAway as Failure =>
            "etcd adds no member while another is away: bring it back, or name it with `-p remove=…` if it is gone \
             for good";
        /// The host does not reach the other members.
        Cut as Failure => "it misses other members: repair the network";
    }
}

reasons! {
    /// Space cannot be freed.
    pub enum CannotCompactEtcd {
        /// No member has reached its quota.
        NotNeeded as Failure => "no member with a leader has reached its quota";
        /// There is no leader, or several clusters.
        NoLeader as Failure => "there is no leader, or more than one cluster: see `refloat diagnose`";
        /// etcd also has the alarm CORRUPT.
        Corrupt as Failure =>
            "etcd has also raised the alarm CORRUPT, which would be lifted too: replace that member first";
        /// A disk lacks room for a second copy of the database.
        NoRoom as Failure => "a member writes a second copy of its database: free some space on its disk";
    }
}

reasons! {
    /// The hosts cannot form a new cluster.
    pub enum CannotFormEtcd {
        /// All hosts are named as lost.
        NoHost as Failure => "no host is left for a new cluster";
        /// Members have the same name or peer URL.
        Twins as Failure =>
            "members have the same name or peer URL; correct their settings, or set `peer_url` in the inventory";
        /// etcd may run on a host that SSH does not reach.
        Alive as Failure => "etcd may run: repair SSH there, or stop the machine";
        /// A member that the inventory lacks may run.
        Unlisted as Failure => "this member may run, and the inventory lacks it; add it";
        /// A host has no program that restores a snapshot.
        NoProgram { unable: HostSet } as Failure =>
            "no program can restore a snapshot on {unable}: install `etcdutl` beside `etcd`. It comes with each \
             release of etcd";
        /// The hosts do not reach each other.
        Cut { names: HostSet } as Failure =>
            "not all of {names} reach each other: repair the network, or leave some out with `-p lost=…`";
    }
}

reasons! {
    /// A restore would lose more than it must.
    pub enum CannotRestoreEtcd {
        /// A member may have newer data (overrule: discard_data).
        HasData { newer: HostSet } as Failure =>
            "{newer} may have newer data than any backup: see `refloat diagnose`. {DISCARD}";
    }
}

reasons! {
    /// A new cluster of the newest copy would fail, or lose more than it must.
    pub enum CannotForceEtcd {
        /// No reachable member has usable data.
        NoData as Failure => "no member that can be reached has usable data: see etcd/backup-restore";
        /// A majority has its data, and needs only a start.
        Majority as Failure =>
            "a majority has its data, so nothing need be lost: see etcd/start-members, and `refloat diagnose`";
        /// Some members serve as another cluster (overrule: history).
        TwoClusters as Failure => "they serve as another cluster: say whose data stays, with `-p history=…`";
        /// Damaged or foreign data may be newer (overrule: discard_data).
        NewerData { newer: HostSet, name: String } as Failure =>
            "{newer} may have writes that {name} lacks, in corrupt or foreign data. {DISCARD}";
        /// No disk has room for a copy of the data (see copy_to).
        NoRoom { name: String, folder: String, lack: MissingRoom } as Failure =>
            "free some space on {name} for a copy of etcd's data, beside it or in {folder}: {lack}. Or name another \
             folder with `-p copy_to=FOLDER`";
    }
}

reasons! {
    /// A fence could hit the wrong member.
    pub enum CannotFenceEtcd {
        /// The step is not on an old member.
        NoSubject as Failure => "`require: fence` belongs in a step on the old members, with `servers: guide`";
        /// The host is a member of the new cluster.
        IsNew as Failure => "a member of the new cluster needs no fence";
        /// The ID of the new cluster cannot be read.
        IdUnread as Failure => "the ID of the new cluster cannot be read: see `refloat diagnose`";
        /// The returned host has the data of an unknown cluster.
        Stranger as Failure =>
            "it has the data of a cluster that refloat does not know. If it is an old member, stop etcd there by \
             hand. Then close the duty";
        /// The returned member cannot be read.
        Unread { name: String, why: String } as Failure => "stop etcd on {name} by hand, and close the duty: {why}";
    }
}

const DISCARD: &str = "To give it up, add `-p discard_data=true`";
pub const RENEW: &str = "Renew it, or set `client_url`, `etcd_ca`, `etcd_cert` or `etcd_key` in the inventory";
