//! The reasons that the products with Raft share.

use crate::host::NoAnswer;
use crate::raft::ProductNames;
use crate::raft::questions::FENCE;
use crate::raft::safety_copy::MissingRoom;
use crate::risks::words::RiskEvidence;
use refloat_quorum::HostSet;

reasons! {
    /// A milder way would do.
    pub enum NeedsNoForce {
        /// A server still knows a leader.
        HasLeader as WrongTarget => "there is still a leader";
        /// The survivors are a majority, and need no forced quorum.
        Majority { product: &'static ProductNames } as WrongTarget =>
            "the survivors are a majority of the voters, so they need no peers.json: start those that are stopped \
             with {}, or find out why they do not reach each other",
            product.start.0;
    }
}

reasons! {
    /// A forced quorum would fail, or lose more than it must.
    pub enum CannotForce {
        /// A lost server in reach may have newer data (overrule: discard_data).
        LostIsNewer { product: &'static ProductNames, newer: HostSet } as DataLoss =>
            "{newer} can be reached, and may have newer data than the survivors. To keep it, take them out of \
             `lost`, or start them if they are stopped: `refloat run {} -p {}={}`.{} To give up that data, add `-p \
             discard_data=true`",
            product.start.0,
            product.start.1,
            newer.join(":"),
            product.to_compare;
        /// Survivors with older data could win the election.
        OlderMayWin { newest: String } as DataLoss =>
            "survivors with older data could elect one of their own, and the newest writes would be lost; {newest} \
             has those, so name the older ones in `lost`";
        /// The survivors have different histories.
        TwoHistories { others: HostSet, newest: String } as DataLoss =>
            "{others} and {newest} have different histories; decide whose data stays, and name the others in `lost`";
        /// The log of a survivor cannot be read.
        Unread { product: &'static ProductNames } as NoEvidence =>
            "the Raft log of a survivor cannot be read, so it cannot be compared: start {product} there, or see \
             `refloat diagnose`.{}",
            product.to_compare;
        /// The log of a survivor is empty or damaged.
        NoLog as DataLoss =>
            "a survivor's Raft log is empty or corrupt, so there is nothing to recover from; name it in `lost`";
        /// The survivor has only a snapshot to start from (overrule: discard_data).
        DamagedLog { index: u64 } as DataLoss =>
            "its Raft log is corrupt. To start from its snapshot at index {index} and give up all later writes, add \
             `-p discard_data=true`";
        /// The survivor's snapshot cannot be read again.
        SnapshotUnread as NoEvidence => "its snapshot could not be read a second time; run this again";
        /// A server needs a repair, or may still run.
        NeedsRepair as SplitBrain =>
            "a server must be repaired first, or may still run and cannot be asked; see `refloat diagnose`";
        /// A lost server answers, and cannot be fenced.
        LostAnswers as SplitBrain => "a lost server still answers, and cannot be fenced";
        /// A server in `unlisted` answers.
        UnlistedAnswers as SplitBrain =>
            "a server in `unlisted` still answers, and cannot be fenced; add it to the inventory, or stop it";
        /// Raft has a voter that the inventory lacks (overrule: unlisted).
        UnknownVoter { gone: HostSet } as SplitBrain =>
            "the Raft configuration has a server that is not in the inventory: {}. If it is gone, name that address \
             in `unlisted`. Otherwise add it to `servers`; if it is there under another address, that host lacks \
             this `rpc_address`",
            gone;
        /// A lost pod is only stopped (overrule: discard_data).
        PodStopped as DataLoss =>
            "a pod in `lost` is only stopped: its node works, and its volume cannot be read. Mend it; `refloat \
             diagnose` says what is wrong. To give up its data, add `-p discard_data=true`";
        /// The StatefulSet is only scaled down (overrule: discard_data).
        ScaledDown { command: String } as DataLoss =>
            "the StatefulSet was scaled down, and the claims of its other servers are still there. Scale it up, \
             which loses nothing: `{command}`. To give up their data, add `-p discard_data=true`";
        /// All servers are named as lost.
        NoSurvivor as WrongTarget => "no server survives: take one out of `lost`";
        /// One of the servers is not meant to vote.
        NotVoting { voting: HostSet } as WrongTarget =>
            "not meant to vote in this cluster, so name only the others: `-p servers={}`",
            voting.join(":");
        /// Two survivors have the same ID.
        SameId as Failure => "two survivors have the same node-id";
        /// No survivor shows its Raft configuration.
        NoConfiguration { product: &'static ProductNames } as NoEvidence =>
            "no survivor could show its Raft configuration; start {} on one of them and run this again, but first \
             remove raft/peers.json there if an interrupted run left one",
            product;
        /// The survivors have different Raft configurations.
        OtherConfiguration { newest: String } as DataLoss =>
            "the survivors have different Raft configurations; {newest} has the newest data, so name those that \
             differ from it in `lost`";
        /// Raft lacks a survivor's ID or address (overrule: allow_outsider).
        NoMember as WrongTarget =>
            "a survivor is not in the Raft configuration with this node-id and this rpc_address; give it its old \
             ones back, or name it in `lost`. If it had left and is the only one with data, add `-p \
             allow_outsider=true`";
    }
}

reasons! {
    /// The servers are not shown to be those that a forced quorum has given up.
    pub enum NotGivenUp {
        /// No server has the note of a forced quorum.
        NoNote as WrongTarget =>
            "no server has the note of a forced quorum. One of an earlier version left none: finish its pending fence \
             where it was started, or see `refloat diagnose`";
        /// That note cannot be read.
        Unread { host: String, why: String } as NoEvidence =>
            "cannot read the note of the forced quorum on {host}: {why}. To give a server's data up without it, \
             let it rejoin with `-p discard_data=true`";
        /// A server has another ID, has no old data, or has been fenced.
        Another as WrongTarget =>
            "the last forced quorum has not given up its ID, or it has been fenced or has joined since";
        /// No survivor knows a leader.
        NoSurvivor as DataLoss => "no survivor of that recovery knows a leader; see `refloat diagnose`";
    }
}

reasons! {
    /// A restart would make things worse.
    pub enum CannotRoll {
        /// The other voters are too few for a quorum.
        Quorum as Outage =>
            "the other servers that work are no majority, so a restart would stop the cluster; repair those first";
        /// A host is no server of this cluster.
        Outsider as WrongTarget => "it is no server of this cluster";
        /// A server cannot be reached.
        Silent as NoEvidence => "it cannot be reached; name the servers to restart with `-p only=`";
        /// A server is stopped.
        Stopped { product: &'static ProductNames } as WrongTarget => "it is stopped; start it with {}", product.start.0;
        /// A server is starting.
        Starting as Outage => "it is starting, and a restart would begin that anew";
        /// The files of a server are gone or unusable, or its disk is full.
        NoFiles as Outage => "it could not start from its files; see `refloat diagnose`";
        /// A peers.json waits to be read.
        PeersFile as DataLoss =>
            "a raft/peers.json waits, and the restart would force a quorum; see `refloat diagnose`";
        /// There are two leaders.
        TwoLeaders as SplitBrain => "there are two leaders; see `refloat diagnose`";
    }
}

/// The way on for a person who knows better than the check of the settings.
const SKIP_CHECK: &str = "add `-p skip_settings_check=true`";

reasons! {
    /// A server that the way stops would not start again.
    pub enum WouldNotStart {
        /// The settings of a server are invalid, or name a file that is gone (overrule: skip_settings_check).
        Obstacle { found: RiskEvidence } as Outage =>
            "it would not start again. {} Correct that; if you know that it starts, {SKIP_CHECK}", found.message();
        /// The settings of a server cannot be checked (overrule: skip_settings_check).
        Unanswered { why: NoAnswer } as NoEvidence =>
            "cannot tell whether it would start again: {why}. If you know that it does, {SKIP_CHECK}";
    }
}

reasons! {
    /// The servers cannot be restarted one by one.
    pub enum NeverRolls: rules_out {
        /// The cluster has fewer than three voters.
        TooFew { voters: usize } as Outage =>
            "a restart stops a cluster of {voters}; if you accept that, restart it by hand";
        /// The servers are pods.
        InPods as WrongTarget =>
            "it is a pod; if each has its data on a persistent volume, delete the pods one by one, the leader last, \
             and wait each time until `refloat diagnose` says healthy";
    }
}

reasons! {
    /// The run would not see all servers.
    pub enum IncompleteInventory {
        /// `servers` leaves out a voter that the inventory has.
        LeftOut { voters: HostSet } as DataLoss =>
            "Raft also has {voters}, which the inventory has and `servers` leaves out. The newest data may be \
             there: name all servers, also those that are down";
    }
}

reasons! {
    /// A server must not get into Raft.
    pub enum CannotEnter {
        /// A server advertises an address that its peers cannot use.
        Address { why: String } as Failure => "{why}; correct its settings first";
    }
}

reasons! {
    /// Another server could overrun a restored one.
    pub enum StrangerMayJoin {
        /// A join list names another machine that may run.
        InJoinList as DataLoss =>
            "a join list names it, and it is not shown to be down. Add it to the servers and see `refloat \
             diagnose`, or {FENCE}. If it is no server, take it out of that list";
    }
}

reasons! {
    /// A disk is too full.
    pub enum NoRoom {
        /// A data disk lacks room for the recovery.
        ToRecover { product: &'static ProductNames, folder: String, lack: MissingRoom } as Failure =>
            "not enough disk space in {folder} for {product} to recover: {lack}";
        /// A disk lacks room for the backup (see copy_to, safety_copy).
        ForBackup { folder: String, lack: Option<MissingRoom> } as DataLoss =>
            "not enough disk space for the backup in {folder}{}",
            lack.map(other_places).unwrap_or_default();
        /// The folder for the backup cannot be used.
        UnfitFolder { folder: String, why: String } as DataLoss =>
            "{folder} {why}, so it cannot take the backup. Name another with `-p copy_to=FOLDER`";
        /// The room on a disk cannot be read.
        Unknown { why: NoAnswer } as NoEvidence => "cannot tell whether the backup has room: {why}";
    }
}

reasons! {
    /// The cluster cannot do without a returned server.
    pub enum NeedsItsVote {
        /// The survivors have no leader, so the returned server may have the best copy.
        NoLeader as DataLoss =>
            "the survivors have no leader, so this server may have the best copy of the data; recover the cluster \
             first";
        /// The returned server leads the survivors.
        Leads as Outage =>
            "it leads the survivors, so the old servers have taken over; see `refloat diagnose`, and close the \
             pending fence";
        /// The cluster needs the returned server for its quorum.
        Quorum as Outage =>
            "without it the cluster would lose its quorum; repair or remove the unhealthy servers first. If the old \
             servers have taken over, see `refloat diagnose`, and close the pending fence";
        /// Too few of the other voters are healthy.
        Unhealthy as Outage =>
            "without it the cluster would lose its quorum; repair or remove the unhealthy servers first";
        /// The health of the other voters cannot be read.
        HealthUnknown { why: NoAnswer } as NoEvidence => "cannot tell whether the other voters are healthy: {why}";
    }
}

reasons! {
    /// A fence could hit the wrong server or the wrong data.
    pub enum CannotFence {
        /// The step is not on a lost server.
        NoSubject as WrongUse => "`require: fence` belongs in a step on the lost servers";
        /// It is unknown whether the returned server has joined anew.
        JoinUnknown { why: String } as NoEvidence => "cannot tell whether it has joined anew: {why}";
        /// The returned host is no voter of this cluster.
        Outsider as WrongTarget =>
            "it is a client, a read replica or a server of another cluster, and needs no fence; close the pending \
             fence";
        /// The volume with its old data is not mounted.
        NotMounted { product: &'static ProductNames } as Failure =>
            "the volume with its old data is not mounted; stop {product} there, mount it, and try the pending fence \
             again";
        /// The log of the survivor cannot be read.
        SurvivorUnread as DataLoss =>
            "the survivor has no Raft data that can be read, so this server may have the best copy; run `refloat \
             diagnose`";
        /// The cluster counts the returned server as it did before the recovery.
        StillCounted as WrongTarget =>
            "the cluster counts this server, and the survivor's log does not show that it has joined anew. If that \
             log cannot be read, try again. Otherwise the recovery did not take place or was overrun: see `refloat \
             diagnose`, and close the pending fence";
    }
}

reasons! {
    /// A fence would be wrong for a product that adds only servers without data.
    pub enum RecoveryOverrun {
        /// The survivor still has the old Raft configuration.
        OldConfiguration as DataLoss =>
            "the survivor still has the old Raft configuration, which counts this server; run `refloat diagnose`, \
             and close the pending fence if the old cluster is to stay. If that has taken over a survivor which had \
             recovered, the survivor's data may mix both histories: let it rejoin with discard_data=true";
    }
}

fn other_places(lack: MissingRoom) -> String {
    format!(
        ": {lack}. Name a folder on another disk with `-p copy_to=FOLDER`, or do without a backup with `-p \
         safety_copy=false`"
    )
}
