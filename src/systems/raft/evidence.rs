//! The evidence that the products with Raft share.

use std::fmt;

use crate::cause::Cause;
use crate::examine::LoadingProgress;
use crate::raft::agreement::Disagreement;
use crate::raft::census::ServerShortfall;
use crate::raft::entries::EntryDifference;
use crate::raft::refusals::IncompleteInventory;
use crate::raft::{ProductNames, hints};
use refloat_base::words::age;
use refloat_base::words::bytes;
use refloat_facts::ReadLimit;
use refloat_quorum::HostSet;

/// The causes that this file declares.
pub const DECLARED: &[&[Cause]] = &[
    GeneralEvidence::DECLARED,
    RaftEvidence::DECLARED,
    UnstableEvidence::DECLARED,
    WaitEvidence::DECLARED,
    DisagreementEvidence::DECLARED,
    WayOn::DECLARED,
];

evidence! {
    /// A cause of the advice about which no more is known.
    pub enum GeneralEvidence(hosts) {
        /// Split brain: two parts of the cluster take writes. [Stop one](on-call.md#there-are-two-leaders).
        #[cause(TWO_LEADERS = "two_leaders", Data)]
        TwoLeaders { product: &'static ProductNames } =>
            "Both {} lead and take writes. Decide which side keeps its data by what clients have written there, and \
             not by its index. Back both up, and stop {product} on the other. Keep it stopped, with its data, and \
             diagnose again.",
            hosts.join(" and ");
        /// The host is unreachable over SSH. Bring it back if you can.
        #[cause(SILENT = "silent", Network)]
        Silent =>
            "{hosts} cannot be reached. If you can, bring {} back: that loses nothing.",
            if hosts.len() == 1 { "it" } else { "them" };
        /// Two servers do not reach each other, in one direction or both.
        #[cause(PARTITION = "partition", Network)]
        Partition =>
            "{hosts} and the other servers do not reach each other on the Raft port. Repair the network or the \
             firewall.";
        /// The volume of the data is not mounted, or the folder is a link to nothing.
        #[cause(NOT_MOUNTED = "not_mounted", Start)]
        NotMounted { product: &'static ProductNames } =>
            "The data volume is not mounted on {hosts}, and may have the newest data. Stop {product} there if it \
             runs, and mount it.";
        /// The server's user cannot read its data, or the volume is read-only.
        #[cause(FILE_ACCESS = "file_access", Start)]
        FileAccess { product: &'static ProductNames } =>
            "{product} cannot use its files on {hosts}. Repair their owner, mode or volume: that loses nothing.";
        /// Less than 1 MiB or 10 inodes are free. PostgreSQL needs 16 MiB, Consul's `raft/wal` one segment, and an etcd
        /// member that must join 150 MiB. After a crash for lack of space, any server needs 64 MiB.
        #[cause(DISK_FULL = "disk_full", Start)]
        DiskFull { product: &'static ProductNames } =>
            "The disk for {product}'s data is full on {hosts}. Free some space, but delete nothing in its folder.";
        /// A certificate of the chain has expired.
        #[cause(CERTIFICATE_EXPIRED = "certificate_expired", Start)]
        CertificateExpired { product: &'static ProductNames } =>
            "A certificate has expired on {hosts}. Renew it, and restart {product} there.";
        /// Peers refuse a certificate for its issuer, chain or name. For etcd also: it has expired, or lacks the name
        /// that clients use.
        #[cause(CERTIFICATE = "certificate", Start)]
        Certificate { product: &'static ProductNames } =>
            "TLS between {hosts} and the other servers fails. Correct the certificate or the CA file, and restart \
             {product} there.";
        /// Peers cannot use a server's address: it is loopback, or another server has it too. No recovery writes it
        /// into Raft. For Consul and Nomad also: it is unknown, or cannot be corrected yet.
        #[cause(ADDRESS = "address", Network)]
        Address { product: &'static ProductNames } =>
            "The other servers cannot use the address of {hosts}. Correct it in the settings, and restart {product} \
             there.";
        /// Two servers have the same ID or different gossip keys, or new ones differ in `bootstrap_expect`. For Consul
        /// also: the only server has data of Raft protocol 2. For Nomad also: the settings cannot be read.
        /// For Nomad and Vault also: the newest copy lacks its own server's ID.
        #[cause(SETTINGS = "settings", Start)]
        Settings { product: &'static ProductNames } =>
            "The settings of {hosts} do not fit those of the other servers. Correct them, and restart {product} \
             there.";
        /// The last start ended with another error, which the diagnosis quotes. The cause stays until the settings or
        /// the data change. Also: the server [keeps being restarted](diagnose.md#a-sick-server).
        #[cause(CRASH = "crash", Start)]
        Crash { product: &'static ProductNames } =>
            "{product} ends with an error on {hosts}. Correct what its log names, and start it.";
        /// The host has no such server.
        #[cause(NOT_INSTALLED = "not_installed", Start)]
        NotInstalled { product: &'static ProductNames } =>
            "{product} is not installed on {hosts}, or has no service there. Install and configure it, and do not \
             start it. Another supervisor needs `connect.services`.";
        /// A `raft/peers.json` would be read at the next start, or Vault's restore has not ended. Resume or undo that
        /// run.
        #[cause(INTERRUPTED = "interrupted", Start)]
        Interrupted =>
            "A raft/peers.json waits on {hosts}, and counts at the next start. If your own run left it, resume or undo \
             that: `refloat runs`. Otherwise remove it.";
        /// The process runs, and its API does not answer.
        #[cause(NO_ANSWER = "no_answer", Serving)]
        NoAnswer { product: &'static ProductNames } =>
            "{product} runs on {hosts} and does not answer. Check the address of its API, or restart it.";
        /// A read does not end, the server waits for its disk, or Consul's log is behind and does not grow.
        #[cause(REQUESTS_HANG = "requests_hang", Serving)]
        RequestsHang => "Requests to {hosts} get no answer.";
        /// A read fails, or the server does not answer at its address. Also: Nomad cannot decrypt its keyring; no audit
        /// device of Vault can write.
        #[cause(REQUESTS_FAIL = "requests_fail", Serving)]
        RequestsFail => "Requests to {hosts} fail. Read the log there.";
        /// A request that verifies health could not be made: Consul's default token is invalid, etcd gives no hash or
        /// alarms, or PostgreSQL refuses its own user.
        #[cause(NOT_ASKED = "not_asked", Access)]
        NotAsked =>
            "refloat could not send a client's request to {hosts}, so it cannot tell whether clients are served.";
        /// Servers follow one leader, and [their data differs](safety.md#copies-that-differ). Also: a follower is ahead
        /// of its leader, or has other members.
        #[cause(DIVERGED = "diverged", Data)]
        Diverged { product: &'static ProductNames } =>
            "The data of {hosts} differs from that of the others, so answers depend on the server. Compare what \
             each answers, and decide which is right. Replace the other with {} and discard_data=true, which sets \
             its data aside.",
            product.rejoin;
        /// A server outside the cluster may have writes that the cluster lacks.
        #[cause(NEWER_DATA = "newer_data", Data)]
        NewerData { product: &'static ProductNames } =>
            "{hosts} may have writes that the cluster lacks, and must not start with them. To give them up, run {} \
             with discard_data=true.",
            product.rejoin;
        /// Each of two copies may have writes that the other lacks. Decide which one stays.
        #[cause(TWO_HISTORIES = "two_histories", Data)]
        TwoHistories { product: &'static ProductNames, newest: String } =>
            "{hosts} and {newest} have different histories, as after a recovery without a fence. Decide whose data \
             stays, and name the others as `lost` of {}.",
            product.force;
        /// The newest copy is corrupt, though [its snapshot may be intact](safety.md#starting-from-a-snapshot). For
        /// PostgreSQL: any copy is corrupt. For etcd also: a member serves, but its files are gone or corrupt.
        /// For Nomad and Vault also: the proposed recovery sets a corrupt copy aside.
        #[cause(DAMAGED = "damaged", Data)]
        Damaged { product: &'static ProductNames, has_other_copy: bool } =>
            "The data of {hosts} is corrupt, and is the newest. Repair it: a snapshot beside a corrupt log may be \
             sound. Or give it up: run {}.",
            if *has_other_copy { format!("{} with discard_data=true", product.force) } else { product.restore.into() };
        /// A survivor has lost writes since a forced quorum. [Restore](restore.md) that run's backup, or delete
        /// `DATA_DIR.last-entry.json` to give them up. Also: the only data left is a copy that an earlier run set
        /// aside. Restore that copy, unless you have a newer backup. Also: the cluster [has started
        /// empty](safety.md#a-cluster-that-has-started-empty) beside such a copy, or [is not the saved
        /// one](diagnose.md#servers-must-agree).
        #[cause(ROLLED_BACK = "rolled_back", Data)]
        RolledBack =>
            "{hosts} has lost writes since a recovery read its data. That run may have kept them beside the data, \
             there as *.before-RUN or elsewhere as *.fenced-RUN. `refloat copies` shows the index of each: stop the \
             server, move its present data aside, and put the newest copy back. To give them up, delete \
             *.last-entry.json beside the data folder.";
        /// `DATA_DIR.last-entry.json` cannot be read.
        #[cause(UNREAD_NOTE = "unread_note", Data)]
        UnreadNote =>
            "The file *.last-entry.json beside the data folder of {hosts} cannot be read, so a disk that has gone \
             back in time would not show. Repair that file. If you cannot, check that no copy in *.before-RUN or \
             *.fenced-RUN is newer than the data in use. Then delete only *.last-entry.json.";
        /// A member that the inventory lacks may still run.
        #[cause(UNLISTED = "unlisted", Network)]
        Unlisted =>
            "{hosts} is in Raft and may still run, but the inventory lacks it. Add it to the group of servers.";
        /// A [copy](safety.md#copies) cannot be read, and may be the newest.
        #[cause(UNREAD = "unread", Data)]
        Unread { why: String } =>
            "The Raft log of {hosts} cannot be read, and may be the newest: {why}. Repair that if you can.";
        ReadingEnded { limit: ReadLimit, why: String } as Cause::UNREAD =>
            "refloat did not finish reading the Raft log of {hosts}, which may be the newest ({why}). That is no sign \
             of damage. {}",
            match limit {
                ReadLimit::Time => "Diagnose again with more time, such as `--patience 5`.",
                ReadLimit::Size => "Once the server runs, it reports its log itself.",
            };
        FolderGuessed { product: &'static ProductNames } as Cause::UNREAD =>
            "refloat finds no {product} on {hosts}, so it only guessed the data folder, and the data may be elsewhere. \
             Start its supervisor, or describe the service in the inventory, under `connect.services`.";
        /// No reachable server has usable data. Check the mounts, and then restore a backup.
        #[cause(NO_DATA = "no_data", Data)]
        NoData { product: &'static ProductNames } =>
            "No reachable server has usable data. Is its disk mounted? `refloat copies` lists the copies that \
             earlier recoveries have kept. If the data is gone, restore a backup with {}.",
            product.restore;
        /// A follower has no vote yet. The diagnosis says [how long to wait](diagnose.md#how-long-to-wait).
        #[cause(CATCHING_UP = "catching_up", Serving)]
        CatchingUp => "The leader has not yet given a vote to {hosts} at the current address.";
        /// A leader should come by itself. The diagnosis says [how long to wait](diagnose.md#how-long-to-wait).
        #[cause(ELECTION = "election", Serving)]
        Election => "Enough servers run to elect a leader, so an election may be under way.";
        FewFollow as Cause::ELECTION => "Too few voters follow the leader, so an election may be under way.";
    }
}

evidence! {
    /// A finding with evidence of its own.
    pub enum RaftEvidence(hosts) {
        NeverFenced { product: &'static ProductNames, run: String } as Cause::OPEN_FENCE =>
            "Run {run} has given up {hosts}, but never fenced the old data, which may be in use again. If \
             the fence refuses because the old servers have taken over, check that the writes since that run are \
             there, and keep them: {}/fence-returned with `-p keep=true`.",
            product.force.split('/').next().unwrap_or_default();
        OldSideLeads { due: HostSet } as Cause::TWO_LEADERS =>
            "Both {} lead and take writes. A recovery has given up {due}: fence that side, and keep it away from the \
             other and from clients until then.",
            hosts.join(" and ");
        SilentButAnswers { product: &'static ProductNames, answering: HostSet, in_pods: bool } as Cause::SILENT =>
            "{hosts} cannot be reached, but {product} answers on {answering}. If it has just booted, diagnose again; \
             otherwise repair {} there.",
            if *in_pods { "`kubectl exec`" } else { "SSH" };
        OwnRequestFails { error: String, places: &'static str } as Cause::NOT_ASKED =>
            "refloat's own request to {hosts} fails at TLS, which shows no fault of the server: “{}”. Check {places}.",
            refloat_base::words::shorten(error, 240);
        SilentAndUntried as Cause::SILENT => "{hosts} cannot be reached.";
        SilentFormerMember as Cause::SILENT =>
            "{hosts} cannot be reached. With data from before a recovery, a server may lead a second cluster: if a \
             recovery has left a pending fence for it, finish that as soon as it is back.";
        PortUntried { product: &'static ProductNames, untried: HostSet, why: String } as Cause::SILENT =>
            "{product} may still run on {untried}, whose port could not be tried: {why}.";
        NoNode { host: String, why: String } as Cause::SILENT => "{host} has no node: {why}.";
        /// A [pod](containers.md#stop-and-start) does not run, and still has its volume.
        #[cause(POD_STOPPED = "pod_stopped", Network)]
        PodStopped =>
            "The container of {hosts} does not run, and its volume cannot be read. That volume is not lost, so its \
             data may be the newest. Mend it: `kubectl describe pod` and `kubectl logs` say why it does not start.";
        /// A [pod](containers.md#stop-and-start) was scaled away, and still has its volume.
        #[cause(SCALED_DOWN = "scaled_down", Network)]
        ScaledDown { command: String } =>
            "The StatefulSet was scaled down, and Raft still counts the other servers. Their claims are there, so \
             scaling up loses nothing: `{command}`";
        /// The cluster has members that refloat [has not asked](diagnose.md#start-from-a-host).
        #[cause(UNASKED = "unasked", Network)]
        Unasked =>
            "Raft also has {hosts}, which the inventory lacks, so refloat has not asked there and cannot fence. If \
             these servers still exist, add them and diagnose again: they may work without the others, or have \
             newer data.";
        LeftOut { reason: IncompleteInventory } as Cause::UNASKED => "{reason}.";
        /// There are [fewer servers than there should be](diagnose.md#missing-servers), or a PostgreSQL primary [lacks
        /// a standby](postgres-failover.md#finding-the-servers).
        #[cause(MISSING = "missing", Network)]
        Missing { shortfall: ServerShortfall } => "{shortfall}";
        FailsOnData { product: &'static ProductNames } as Cause::CRASH =>
            "{product} ends at each start on {hosts}. A new copy may mend that.";
        OutOfMemory { product: &'static ProductNames } as Cause::CRASH =>
            "{product} was killed on {hosts} for lack of memory. Raise its memory limit, or give it a larger host.";
        /// The server is still loading its snapshot or log. [Wait](on-call.md#it-has-been-loading-for-ten-minutes),
        /// since a restart would begin that again.
        #[cause(STARTING = "starting", Serving)]
        Starting { product: &'static ProductNames, loading: LoadingProgress } =>
            "{product} is starting on {hosts}, and has read {} of {} of {}.",
            bytes(loading.read_bytes),
            bytes(loading.size_bytes),
            loading.file;
        WaitForStart as Cause::STARTING => "Wait as long as it reads on: a restart would begin that anew.";
        /// Its API answers 429 to this host, and may serve others.
        #[cause(OVERLOADED = "overloaded", Serving)]
        Overloaded { product: &'static ProductNames } =>
            "{product} on {hosts} turns requests away for their number, and may serve other clients. Find the \
             client that sends so many, or raise the limit.";
        /// Its API answers with an error. If all servers do, that is an outage.
        #[cause(ERROR_REPLY = "error_reply", Serving)]
        ErrorReply { product: &'static ProductNames } =>
            "{product} runs on {hosts}, and answers with an error.";
        /// Consul, Nomad: the start fails on a [file that the product can recreate](diagnose.md#corrupt-files). A
        /// recovery moves it aside.
        #[cause(BROKEN_FILE = "broken_file", Start)]
        BrokenFile { product: &'static ProductNames, files: Vec<String> } =>
            "{product} does not start on {hosts} with the corrupt file {}. It makes a new one if that is moved \
             aside. Its Raft data is not at fault.",
            files.join(" and ");
        OtherVersion { host: String, own: String, usual: String } as Cause::CRASH =>
            "{host} has version {own}, and the others {usual}. If an upgrade has failed, go back to that.";
        UnequalExpectations { product: &'static ProductNames, values: Vec<(String, usize)> } as Cause::SETTINGS =>
            "The servers form no cluster, since their `bootstrap_expect` differs: {}. Give all the same value, and \
             restart {product} where it changes.",
            values.iter().map(|(host, count)| format!("{count} on {host}")).collect::<Vec<_>>().join(", ");
        DataDiffers { snapshot: &'static str } as Cause::DIVERGED =>
            "The data of {hosts} differs from that of the others at the same index, so answers depend on the \
             server. Before any restart, run `{snapshot} save -stale FILE` on each server. Decide which is right, \
             and give its file to all with `{snapshot} restore FILE`: writes that only the others have are lost.";
        EntriesDiffer { difference: EntryDifference } as Cause::TWO_HISTORIES => "{difference}";
        SoundSnapshot { product: &'static ProductNames, server: String, index: u64 } as Cause::DAMAGED =>
            "The data of {hosts} is corrupt, but {server} has a sound snapshot up to index {index}, and no copy \
             that was read is newer. {} can start from it, and later writes are lost. If you have a later backup, \
             use {}.",
            product.force,
            product.restore;
        FailsWithPeers { product: &'static ProductNames } as Cause::DAMAGED =>
            "{product} on {hosts} has failed on its own Raft log, which is corrupt, so a resume would fail again. Stop \
             its service there, take the forced quorum back, and diagnose again.";
        SearchFailed { host: String, why: String } as Cause::NO_DATA => "{host}: {why}.";
        FencedCopy { product: &'static ProductNames, index: u64, files: Vec<String>, ending: String } as Cause::ROLLED_BACK =>
            "No data in use is sound, but {hosts} has a sound copy up to index {index} from an earlier recovery. To go \
             on with it, stop {product} there, and copy its data folder elsewhere. Then put {}, likewise any \
             node-id{ending}, enable its service, and diagnose again. If your own backup is newer, restore that with \
             {}.",
            files.iter().map(|file| format!("{file}{ending} in place of {file}")).collect::<Vec<_>>().join(" and "),
            product.restore;
        KeptBackup { product: &'static ProductNames, file: String, data_dir: String } as Cause::ROLLED_BACK =>
            "No data in use is sound, but {hosts} has a backup of its data from an earlier recovery. To go on with \
             it, stop {product} there, and copy {data_dir} elsewhere. Then put the files of {file} in place of those \
             in {data_dir}, enable its service, and diagnose again. If your own backup is newer, restore that with {}.",
            product.restore;
    }
}

evidence! {
    /// The reason for a param that overrules a guard.
    pub enum OverruledEvidence(hosts) {
        OtherId { product: &'static ProductNames, ids: Vec<(String, String, String)> } as Cause::SETTINGS =>
            "The node ID is not the one in the Raft log: {}. If it was changed by mistake, set it back and restart \
             {product} there: that loses nothing. With the new ID, {} needs allow_outsider=true.",
            ids.iter().map(|(host, own, old)| format!("{host} has `{own}` for `{old}`")).collect::<Vec<_>>().join("; "),
            product.force;
        NoMember { product: &'static ProductNames } as Cause::SETTINGS =>
            "{hosts} has the newest copy, and its Raft log does not list it, as after a leave or a removal. So {} \
             needs allow_outsider=true.",
            product.force;
        Corrupt as Cause::DAMAGED =>
            "The data of {hosts} is corrupt, so a recovery needs discard_data=true. That sets the data aside.";
        Alone as Cause::OTHER_CLUSTER =>
            "The Raft log of {hosts} is that of a cluster of one, as after a wrong peers.json. So a rejoin needs \
             discard_data=true. That sets the data aside.";
    }
}

evidence! {
    /// A trouble that comes and goes.
    pub enum UnstableEvidence(hosts) {
        /// Only etcd: five writes in two minutes have waited over a second, the last within a minute.
        #[cause(SLOW_DISK = "slow_disk", Clients)]
        SlowDisk =>
            "Writes on {hosts} keep waiting over a second for the disk, so clients wait and leaders change. Find \
             what else uses that disk, or move the data to a faster one.";
        /// The servers have won four elections in two minutes, the last within a minute.
        #[cause(FLAPPING = "flapping", Clients)]
        Flapping { elections: usize } =>
            "The leader keeps changing, and requests fail each time: {hosts} won {elections} elections in two \
             minutes.";
        LateHeartbeats { late: HostSet } as Cause::FLAPPING =>
            "Heartbeats are late by the log of {late}: check the network, the CPU and the disks of the servers.";
    }
}

evidence! {
    /// The reason to wait, and the end of that.
    pub enum WaitEvidence(hosts) {
        ElectionEnds { seconds_left: u64 } as Cause::ELECTION => "That should end within {seconds_left} s.";
        Untimed { limit: u64 } as Cause::ELECTION =>
            "refloat cannot tell since when. If it lasts another {limit} s, waiting will not help: read the logs.";
        NoLeader { product: &'static ProductNames, seconds: u64, limit: u64 } as Cause::NOT_SERVING =>
            "{product} has run on {hosts} with no leader for {}. An election takes less than {limit} s, so waiting \
             will not help. Correct what the log names. If it names nothing, restart one of them with \
             {}/rolling-restart and `-p only=HOST`.",
            age(*seconds),
            product.force.split('/').next().unwrap_or_default();
        DoesNotFollow { product: &'static ProductNames, seconds: u64 } as Cause::NOT_SERVING =>
            "{product} has run on {hosts} for {} without following the leader. Unless its log shows a transfer that \
             gets on, waiting will not help: correct what it names.",
            age(*seconds);
        Behind { host: String, entries: u64 } as Cause::CATCHING_UP =>
            "The log of {host} is behind by {entries}. Wait only while that number falls, and then read its log.";
        JustStarted { host: String, age: u64, seconds_left: u64 } as Cause::CATCHING_UP =>
            "{host} started {age} s ago, and should vote within {seconds_left} s.";
        CaughtUp { host: String, limit: u64 } as Cause::CATCHING_UP =>
            "{host} has all entries. Unless it has joined in the last {limit} s, waiting will not help: read the log \
             of the leader.";
        NoSign { host: String, limit: u64 } as Cause::CATCHING_UP =>
            "refloat cannot tell whether {host} gets on. If it lasts another {limit} s, waiting will not help: read \
             its log.";
        DiskHangs { blocked: HostSet } as Cause::REQUESTS_HANG => "The disk of {blocked} hangs: check it.";
        StopLeader { product: &'static ProductNames, leader: String } as Cause::REQUESTS_HANG =>
            "{leader} leads, and the others are a majority. If this lasts, stop {product} there so that another \
             server leads.";
    }
}

evidence! {
    /// A difference between the servers, or from the saved inventory.
    pub enum DisagreementEvidence(hosts) {
        Contradicts { how: Disagreement } as Cause::DIVERGED => "{hosts} {how}.";
        CompareFirst as Cause::DIVERGED =>
            "Keep clients from writing, and restart nothing. Back up each server, compare what they hold, and decide \
             whose data stays.";
        Unrelated { sides: Vec<HostSet> } as Cause::OTHER_CLUSTER =>
            "Each of these clusters has its own leader, and they have no member in common: {}. Diagnose one at a \
             time, as with `-p servers={}`, and give each its own group. It is a split brain only if they were once \
             one cluster.",
            sides.iter().map(HostSet::to_string).collect::<Vec<_>>().join("; "),
            sides.first().map(|side| side.join(",")).unwrap_or_default();
        NewerFolder { product: &'static ProductNames, path: String, in_use: String, index: u64, last: u64 }
            as Cause::ROLLED_BACK =>
            "{product} uses {in_use} on {hosts}, and its cluster is at index {last}. The inventory names {path}, which \
             has data up to index {index}. Keep both, and check the data folder in its settings. If the change is \
             meant, correct `data` in the inventory.";
        NewIds { product: &'static ProductNames } as Cause::ROLLED_BACK =>
            "No server has the ID that the inventory has saved, so {product} may have started empty on {hosts}. Check \
             its data, its data folder and its volumes. If the change is meant, correct `known_as` in the inventory.";
    }
}

impl fmt::Display for Disagreement {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Ahead { applied, leader, last } => write!(
                f,
                "has applied entries up to index {applied}, and the log of its leader {leader} ends at {last}: two \
                 clusters have merged, or the leader has lost data"
            ),
            Self::Members { own, leader, usual } => {
                write!(f, "has the members {own} in Raft, and its leader {leader} has {usual}")
            }
        }
    }
}

evidence! {
    /// A detail on another way on.
    pub enum WayOn(hosts) {
        EmptyVolume { cause: Cause } as *cause =>
            "If the volume is lost, keep the server stopped, since it would vote without its data. Then mount an empty \
             one and diagnose again.";
        LargerVolume as Cause::DISK_FULL => "If you cannot, move that folder to a larger volume.";
        OneSide as Cause::PARTITION =>
            "If you cannot, shut down the hosts of one side and diagnose again. Let the side with a leader run, or \
             else the one with the highest index, and keep the disks of the other.";
        NoMajority as Cause::DIVERGED => "No majority agrees, so the leader's data may be the wrong one.";
        Rejoin { cause: Cause, product: &'static ProductNames } as *cause =>
            "If its data is beyond repair, copy the leader's data: run {} with discard_data=true.",
            product.rejoin;
        Force { cause: Cause, product: &'static ProductNames } as *cause =>
            "If its data is beyond repair, name the host as `lost` of {}, with discard_data=true.",
            product.force;
        Restore { cause: Cause, product: &'static ProductNames } as *cause =>
            "If its data is beyond repair, restore a backup with {}.",
            product.restore;
        NoSignOfDamage as Cause::CRASH => "Nothing shows that its data is corrupt.";
        NewHost { cause: Cause } as *cause =>
            "No other sound copy was read. If the host is beyond repair, move its data to a new one.";
        KeepOverruled { cause: Cause, product: &'static ProductNames, led: HostSet } as *cause =>
            "To keep them instead, and give up the writes that only the working cluster has, close any pending fence, \
             stop {product} on {led}, move the Raft data aside there, and diagnose again.";
        KeepHistory { server: String, index: u64, lost: HostSet, has_left: bool } as Cause::TWO_HISTORIES =>
            "To keep {server}, at index {index}: `-p lost={} -p discard_data=true`{}.",
            lost.join(","),
            if *has_left { " and `-p allow_outsider=true`" } else { "" };
        NextCopy { product: &'static ProductNames, server: String, index: u64, lost: HostSet } as Cause::DAMAGED =>
            "To go on from the next sound copy, that of {server} at index {index}, run {} with `-p lost={} -p \
             discard_data=true`.",
            product.force,
            lost.join(",");
        FromSnapshot { product: &'static ProductNames, server: String, index: u64, lost: HostSet } as Cause::DAMAGED =>
            "To start from the sound snapshot of {server} at index {index}, run {} with `-p lost={} -p \
             discard_data=true`.",
            product.force,
            lost.join(",");
    }
}

impl fmt::Display for ServerShortfall {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { system, join_list, host, source, expected, count, suspects } = self;
        let var = format!("{system}_expected_servers");
        let setting = format!("correct that on each server, or set `{var}: {count}` in the inventory");
        let (by, way) = match source {
            hints::HintKind::Inventory => (format!("`{var}`"), "lower that var".to_owned()),
            hints::HintKind::Size => (format!("`bootstrap_expect` on {host}"), setting),
            hints::HintKind::JoinList => (format!("`{join_list}` on {host}"), setting),
            hints::HintKind::Gossip => {
                ("gossip".to_owned(), format!("use `force-leave -prune`, or set `{var}: {count}` in the inventory"))
            }
        };
        let look = if suspects.is_empty() { String::new() } else { format!(" Look for {suspects}.") };
        write!(
            f,
            "By {by} there should be {expected} servers, and refloat knows {count}.{look} Name all servers, also \
             those that are down, and diagnose again. If the cluster is meant to be smaller, {way}."
        )
    }
}

impl fmt::Display for EntryDifference {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { entry, sides, files } = self;
        let usual = &sides[0];
        let odd: HostSet = sides[1..].iter().flatten().collect();
        let files = files.join(" and ");
        let choice = if usual.len() > sides[1].len() {
            format!("Unless the disks of {usual} were restored, the wrong copy is that of {odd}.")
        } else {
            "Bring another server back to tell which is right, or decide yourself.".to_owned()
        };
        write!(
            f,
            "On {odd}, {entry} differs from that on {usual}: a disk has corrupted it, or has gone back in time. \
             {choice} Stop the server with the wrong copy, move {files} aside there, and diagnose again. Writes \
             that only it has are lost."
        )
    }
}
