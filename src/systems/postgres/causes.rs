//! The evidence that only PostgreSQL has.

use std::fmt;

use indexmap::IndexMap;

use crate::cause::Cause;
use crate::postgres::election::{LeaderSign, PromotionBar, PromotionBars};
use crate::postgres::model::{ClosedDatabase, LockQueue, PostgresServer, ServerHint};
use crate::postgres::pause::PatroniResume;
use crate::postgres::refusals::{CannotLead, WayIn};
use crate::postgres::words;
use crate::text::mentions;
use crate::words::some_of;
use refloat_base::words::age;
use refloat_base::words::bytes;
use refloat_quorum::HostSet;

/// The causes that this file declares.
pub const DECLARED: &[&[Cause]] = &[PostgresEvidence::DECLARED];

evidence! {
    /// A finding or a detail.
    pub enum PostgresEvidence(hosts) {
        WaitsForStore { store: Option<String> } as Cause::WAITS_FOR =>
            "Patroni on {hosts} gets no answer from {}, and lets no server lead without it. Recover that first.",
            store.as_deref().unwrap_or("its store");
        LacksStore { store: Option<String>, connected: HostSet } as Cause::WAITS_FOR =>
            "Patroni on {hosts} gets no answer from {}, so no failover can happen there. {}",
            store.as_deref().unwrap_or("its store"),
            if connected.is_empty() {
                "Recover that.".to_owned()
            } else {
                format!("It answers {connected}, so repair the way to it from {hosts}, such as a stopped agent.")
            };
        StoreRefuses { store: Option<String>, error: String } as Cause::WAITS_FOR =>
            "Patroni on {hosts} keeps getting an error from {}: “{error}”. So no server can take the lock there, and \
             no failover can happen. Check Patroni's login and rights in that store, and the store's alarms.",
            store.as_deref().unwrap_or("its store");
        MayPromote { silent: HostSet } as Cause::WAITS_FOR =>
            "Patroni then promotes a standby by itself. So first keep {} powered off or away from clients: with the \
             old members of that store, a second primary can run there.",
            silent;
        IfYouCannot { cause: Cause, way: WayWithoutServer } as *cause => "If you cannot, {}.", way;
        Salvage { reset: HostSet } as Cause::NO_DATA =>
            "Without one, copy the data folder of {} elsewhere. Then remove standby.signal there, start it, and save \
             what pg_resetwal has left with pg_dump.",
            reset;
        Damaged as Cause::DAMAGED =>
            "The data of {hosts} is corrupt. If its files were only moved, put them back. Do not run pg_resetwal: \
             that drops commits which the other servers may have. A failover cannot compare that data, and so needs \
             discard_data=true.";
        /// A container or another program runs PostgreSQL. Recover with its tools; refloat [works through
        /// Patroni](postgres-failover.md#patroni).
        #[cause(MANAGED = "managed", Access)]
        Managed { manager: String } =>
            "{} is in charge of PostgreSQL on {hosts}, so refloat only reads. Make any change with that program. \
             Before it promotes or rebuilds a server, compare the timelines and positions, and copy the data of each \
             server that is ahead.",
            manager;
        UnderPatroni as Cause::MANAGED => "Patroni is in charge of PostgreSQL on {hosts}, so refloat works through it.";
        StopFailsOver { cause: Cause } as *cause =>
            "Before you stop the primary, run `patronictl pause --wait`. Otherwise Patroni promotes a standby, and may \
             drop the commits that it lacks.";
        PatroniIsSilent as Cause::MANAGED =>
            "The API of Patroni on {hosts} does not answer, so it is unknown whether it will elect a primary. Read \
             its log.";
        ElectionUntimed as Cause::MANAGED =>
            "No member has Patroni's lock. refloat cannot tell since when, nor whether one of {hosts} will take it. \
             Read Patroni's log.";
        LockIsHeld { holder: String } as Cause::ELECTION =>
            "{holder} has Patroni's lock and does not lead yet, so Patroni is starting or promoting it. If that lasts \
             over primary_start_timeout, read its log.";
        LockExpires { ttl: Option<u64> } as Cause::ELECTION =>
            "Patroni on {hosts} elects a primary once the lock of the last one has expired. {}", expiry(*ttl);
        PatroniElects { seconds_left: u64 } as Cause::ELECTION =>
            "Patroni's lock is free, and it is about to elect a primary among {hosts}. Wait at most {} for that.",
            age(*seconds_left);
        /// The newest standby [cannot be promoted](postgres-failover.md#what-is-refused) as it is, or Patroni [elects
        /// none](postgres-failover.md#when-patroni-elects-no-primary).
        #[cause(CANNOT_LEAD = "cannot_lead", Postgres)]
        PatroniPassesOver { seconds: Option<u64>, bars: PromotionBars } =>
            "Patroni has had no leader{}, and promotes no standby by itself: {}.",
            seconds.filter(|seconds| *seconds > 0).map(|seconds| format!(" for {}", age(seconds))).unwrap_or_default(),
            listed(bars);
        LockIsRenewed { holder: String, sign: LeaderSign } as Cause::CANNOT_LEAD =>
            "{holder} keeps Patroni's lock, and its PostgreSQL does not answer {hosts}: {sign}. No election comes \
             while it renews that lock, and it may take writes. Repair it, or the way to it. If you power it off \
             instead, the lock expires, and a failover loses the commits that only it has.";
        PatroniWillPassOver { ttl: Option<u64>, bars: PromotionBars } as Cause::CANNOT_LEAD =>
            "Patroni will promote no standby by itself: {}. Diagnose again once the lock of the last primary has \
             expired. {}",
            listed(bars),
            expiry(*ttl);
        ElectionOverdue { seconds: u64, bars: PromotionBars } as Cause::CANNOT_LEAD =>
            "Patroni has had no leader for {}, which is longer than its election takes. {}Its log on {hosts} may say \
             why.",
            age(*seconds),
            if bars.is_empty() { String::new() } else { listed(bars) + ". " };
        NewerIsBarred { bar: PromotionBar, newest: HostSet } as Cause::CANNOT_LEAD =>
            "{hosts} has commits that {newest} lacks, but it {bar}. {}: that keeps them. A failover to {newest} gives \
             them up, and so needs discard_data=true.",
            bar.repair();
        SourceIsLost { source: String } as Cause::PARTITION =>
            "{hosts} leads a standby cluster, and does not stream from {source}. So all its servers fall behind.";
        PatroniEnds { why: String } as Cause::CRASH => "Patroni itself has failed on {hosts}: “{why}”.";
        StrictModeWaits { nosync: HostSet } as Cause::COMMITS_WAIT =>
            "Patroni has synchronous_mode_strict, so commits on {hosts} wait until a standby confirms them. Bring one \
             back{}. Or run `patronictl edit-config -s synchronous_mode_strict=false`: commits are then lost if \
             {hosts} is.",
            if nosync.is_empty() { String::new() } else { format!(", or remove the tag nosync from {nosync}") };
        /// An old primary has [WAL that the archive lacks](postgres-failover.md#a-gap-in-the-archive).
        #[cause(ARCHIVE_GAP = "archive_gap", Postgres)]
        NotArchived { file: String } =>
            "{hosts} was the primary, and has not archived its WAL from {} on. No earlier backup can be replayed past \
             that. Its rejoin keeps those segments.",
            file;
        KeptWal { folder: String } as Cause::ARCHIVE_GAP =>
            "The archive lacks the WAL in {folder} on {hosts}, so no earlier backup can be replayed past it. Run \
             archive_command for each file there, or take a new base backup. Then delete that folder.";
        /// [repmgr's records](postgres-failover.md#repmgr) no longer have the real roles.
        #[cause(REPMGR = "repmgr", Postgres)]
        RepmgrOutdated { repairs: Vec<(String, String)> } =>
            "repmgr's records of {hosts} are outdated, so its next switchover would fail. As the owner of the data, \
             run in this order, and stop if one fails: {}.",
            repairs.iter().map(|(host, command)| format!("on {host}, `{command}`")).collect::<Vec<_>>().join("; ");
        ServerUnread { why: String } as Cause::UNREAD => "{hosts}: {why}.";
        DataUnread { why: String } as Cause::UNREAD =>
            "The data of {hosts} cannot be read, and may be the newest: {why}.";
        RepairIt as Cause::UNREAD => "Repair that.";
        WalUnread { why: String, head: HostSet } as Cause::UNREAD =>
            "{hosts} may have commits that {head} lacks: their WAL cannot be compared ({}). Repair that, or run \
             postgres/rejoin with discard_data=true.",
            why;
        Denied { error: String, way: WayIn } as Cause::NOT_ASKED =>
            "PostgreSQL refuses its own user on {hosts}{}. {}.",
            if error.is_empty() { String::new() } else { format!(": “{error}”") },
            if error.is_empty() || mentions(error, &["pg_hba", "password", "authentication"]) {
                way.to_string()
            } else {
                "Correct what that error names".to_owned()
            };
        /// Split brain: two primaries take writes. [Stop one](on-call.md#there-are-two-leaders).
        #[cause(TWO_PRIMARIES = "two_primaries", Data)]
        TwoPrimaries { newest: Option<String> } =>
            "{hosts} all run as primaries, and {}. Finish the pending fence if a failover has left one, or run \
             postgres/rejoin with discard_data=true for each that must give way.",
            newest.as_ref().map_or("no side has all commits".to_owned(), |name| name.clone() + " is the newest");
        Ahead { head: HostSet } as Cause::NEWER_DATA =>
            "{hosts} may have newer data than the primary. To keep it, stop {head} and diagnose again. To give it \
             up, run postgres/rejoin with discard_data=true.";
        Overwritten as Cause::TWO_HISTORIES =>
            "{hosts} has replayed commits that the primary lost, as after a disk went back in time, and has them \
             only while it runs. Save them with pg_dump, and run postgres/rejoin with discard_data=true.";
        Reset { primary: Box<PostgresServer>, way: WayWithoutServer, head: HostSet } as Cause::TWO_HISTORIES =>
            "pg_resetwal has run on {head}, so it may lack commits of {hosts}, and its data may be inconsistent. It \
             has {}. To keep the data of {hosts}, {}. To keep that of {head}, {}run postgres/rejoin with \
             discard_data=true for each other server.",
            since_reset(primary),
            way,
            if primary.running { "" } else { "start it by hand, and " };
        Forked { sides: Vec<PostgresServer>, head: HostSet } as Cause::TWO_HISTORIES =>
            "The history has forked, and each side has commits of its own: {}. Decide which side stays. Let only \
             its primary run (postgres/start starts {head}), and run postgres/rejoin with discard_data=true for the \
             other side: that sets its data aside.",
            sides.iter().map(side).collect::<Vec<_>>().join("; ");
        Forgotten { head: HostSet } as Cause::TWO_HISTORIES =>
            "{hosts} has WAL that {head} has written anew, as after a disk went back in time. To keep it, stop \
             {head} and run postgres/failover; to give it up, run postgres/rejoin. Both need discard_data=true.";
        Split { newest: HostSet } as Cause::TWO_HISTORIES =>
            "{hosts} has commits that {newest} lacks, as after a reset or a restore. To give them up, run \
             postgres/failover with discard_data=true.";
        /// The WAL that would [show a standby to be merely
        /// behind](postgres-failover.md#a-primary-that-went-back-in-time) is gone.
        #[cause(NOT_COMPARED = "not_compared", Postgres)]
        NotCompared { way: Option<WayWithoutServer>, head: HostSet } =>
            "{hosts} cannot be compared with {head}: the WAL of that time is gone. If {head} was neither reset nor \
             restored since, a new copy by postgres/rejoin is right. Otherwise, to keep the data of {hosts}, save \
             it with pg_dump{}.",
            way.as_ref().map(|way| ", or ".to_owned() + &way.to_string()).unwrap_or_default();
        SilentButConnected { connected: HostSet, head: HostSet } as Cause::SILENT =>
            "{hosts} cannot be reached, but {head} still lists {} as connected. If it does so for over a minute, \
             only SSH fails there.",
            connected;
        Silent { has_primary: bool } as Cause::SILENT =>
            "{hosts} cannot be reached. If you can, bring {} back: that loses nothing{}.",
            if hosts.len() == 1 { "it" } else { "them" },
            if *has_primary { ", unless a failover has left a pending fence there" } else { "" };
        MayBeRewound as Cause::SILENT =>
            "{hosts} cannot be reached. If it was the primary, Patroni may drop the commits that only it has when it \
             returns: to keep them, keep Patroni from starting there, and diagnose again. Bringing a standby back \
             loses nothing.";
        FedByStranger as Cause::UNLISTED =>
            "The server that {hosts} streams from answers, but refloat cannot ask it. Repair SSH there, or add it \
             to the group postgres.";
        Cut { head: HostSet } as Cause::PARTITION =>
            "{hosts} cannot connect to {head}. Repair the network, the firewall or listen_addresses.";
        LockedOut { are_in_line: bool, error: String } as Cause::LOGIN =>
            "The primary does not let {hosts} replicate. If the password has changed or is missing, export \
             POSTGRES_REPLICATION_PASSWORD and run postgres/rejoin for each{}. Otherwise repair pg_hba.conf or TLS. \
             The error: {}",
            if *are_in_line { ": that loses nothing" } else { "" },
            error;
        LoginFails { error: String } as Cause::LOGIN =>
            "The primary refuses the login for replication in the settings of {hosts}. Correct what the error \
             names: {error}";
        NeedsLogin { user: String, error: String } as Cause::LOGIN =>
            "{hosts} has no login for replication yet, and the primary refuses refloat's attempt as {user}. For \
             postgres/rejoin, export POSTGRES_REPLICATION_PASSWORD, or set repl_user. The error: {error}";
        DiskFull as Cause::DISK_FULL =>
            "The disk for the data is full on {hosts}. Free or add space, but delete nothing in pg_wal.";
        /// PostgreSQL's code for `not_mounted`.
        #[cause(UNMOUNTED = "unmounted", Start)]
        NotMounted { path: String } => "{path} is not mounted on {hosts}.";
        MountIt as Cause::UNMOUNTED => "Mount it: that loses nothing.";
        FileDenied { user: String, file: String } as Cause::FILE_ACCESS => "{user} cannot read {file} on {hosts}.";
        DiskReadOnly as Cause::FILE_ACCESS => "The disk for the data is read-only on {hosts}.";
        RepairAccess as Cause::FILE_ACCESS => "Repair the owner, the mode or the volume: that loses nothing.";
        Hangs as Cause::NO_ANSWER =>
            "PostgreSQL hangs on {hosts}: a query gets no answer. If this lasts a minute, stop or kill its \
             processes, and diagnose again.";
        Mute as Cause::NO_ANSWER =>
            "PostgreSQL runs on {hosts}, and does not answer its own user. Its log shows what stops it.";
        Replays { seconds: Option<u64>, segment: String } as Cause::STARTING =>
            "PostgreSQL on {hosts} {}, and its replay has just gone on to the segment {segment}. Wait as long as that \
             advances: a restart would repeat the replay.",
            starting(*seconds);
        HasJustStarted { seconds: u64, seconds_left: u64 } as Cause::STARTING =>
            "PostgreSQL on {hosts} {}. Diagnose again in {}: by then it should answer, or its replay advance.",
            starting(Some(*seconds)),
            age(*seconds_left);
        StartStands { seconds: Option<u64>, segment: Option<String> } as Cause::NO_ANSWER =>
            "PostgreSQL on {hosts} {}, and {}. If that is the same in a minute, read its log: it may lack WAL, or wait \
             for its disk.",
            starting(*seconds),
            segment.as_ref()
                .map_or("replays no WAL".to_owned(), |name| format!("has stayed at the segment {name} for 3 s"));
        CommitsStall as Cause::REQUESTS_HANG =>
            "Commits on {hosts} wait for its disk. Check that; if it stays so, stop PostgreSQL there.";
        WalStalls as Cause::REQUESTS_HANG => "{hosts} waits for its disk, and receives no more WAL. Check that disk.";
        PortClosed as Cause::REQUESTS_FAIL =>
            "PostgreSQL runs on {hosts}, and does not answer at its address. Repair the firewall or \
             listen_addresses, or set pg_address.";
        /// PostgreSQL does not listen on an address that its settings name and its host has.
        #[cause(UNBOUND = "unbound", Clients)]
        Unbound { addresses: Vec<String> } =>
            "PostgreSQL does not listen on {} on {hosts}, as after a start before the network. Its settings are \
             right, so a restart mends that.",
            addresses.join(", ");
        /// PostgreSQL: five sessions have waited over 30 s for a table or a row. Before version 14, the age of their
        /// queries counts.
        #[cause(LOCK_QUEUE = "lock_queue", Clients)]
        LockQueue { queue: LockQueue } =>
            "{} sessions wait for locks on {hosts}, for up to {} s. {}",
            queue.sessions,
            queue.seconds,
            match &queue.blocker {
                Some(blocker) => format!("Most of them wait for {}.", words::session(blocker)),
                None => "No single query can be ended to free them: look at pg_locks and pg_prepared_xacts.".to_owned(),
            };
        /// PostgreSQL: a standby has over 16 MiB of WAL to replay, and its last commit is over a minute old.
        #[cause(LAG = "lag", Clients)]
        Lags { seconds: u64 } =>
            "The replay on {hosts} is {seconds} s behind, so clients read old data there, and a failover takes \
             longer. Check its disk and its CPU.";
        /// Only reserved connections are left, or none.
        #[cause(CONNECTIONS_FULL = "connections_full", Postgres)]
        ConnectionsFull =>
            "All connections for clients are taken on {hosts}, so new ones are refused. End idle sessions, or raise \
             max_connections, on the standbys first.";
        Expired { file: String } as Cause::CERTIFICATE_EXPIRED =>
            "The certificate {}, or one of its chain, has expired on {hosts}, so clients that verify it fail. Renew \
             it, and reload PostgreSQL.",
            file;
        /// Fewer than 100 million transaction IDs are left; below 3 million (1 million before version 14) it is an
        /// outage. Or as few members of multixacts are left.
        #[cause(WRAPAROUND = "wraparound", Postgres)]
        Wraparound { left: i64, reserved: i64, holders: Vec<String> } =>
            "{hosts} has {} transaction IDs left, and takes no writes below {} million. {}Run VACUUM in each \
             database. A failover does not help.",
            left,
            reserved / 1_000_000,
            holders.iter()
                .flat_map(|holder| ["End or drop ", holder, ", once its owner agrees to lose what it holds. "])
                .collect::<String>();
        MembersRunOut { left: i64 } as Cause::WRAPAROUND =>
            "{hosts} has room for about {left} more members of multixacts. Without any, statements fail that lock a \
             row together with another, as foreign keys do. Run VACUUM in each database, with \
             vacuum_multixact_freeze_min_age and vacuum_multixact_freeze_table_age at 0. A failover does not help.";
        /// `archive_command` has failed, or WAL has waited a minute for it.
        #[cause(ARCHIVE_FAILS = "archive_fails", Postgres)]
        ArchiveFails { file: String } =>
            "{hosts} has not archived its WAL from {} on, and keeps it until the disk is full. Repair \
             archive_command: its log has the error.",
            file;
        StartFailed as Cause::CRASH => "The last start failed on {hosts}. Correct what its log names.";
        StartFailedBesidePrimary as Cause::CRASH =>
            "The last start failed on {hosts}. Correct what its log names, or give its data up: a standby's by \
             postgres/rejoin with new_copy=true, the primary's by postgres/failover with discard_data=true.";
        CrashLoop { way: WayWithoutServer } as Cause::CRASH =>
            "PostgreSQL keeps crashing on {hosts}, and ends all sessions each time. Correct what its log names. If \
             you cannot, {}.",
            way;
        CannotLead { obstacle: CannotLead } as Cause::CANNOT_LEAD =>
            "{hosts} is the standby to promote, but {obstacle}.";
        NotInstalled as Cause::NOT_INSTALLED =>
            "{hosts} has no cluster in /etc/postgresql, and no unit that starts PostgreSQL. Make one, or set \
             pg_service.";
        OtherCluster { copies: HostSet } as Cause::OTHER_CLUSTER =>
            "{hosts} has another cluster than {copies}. Name the right one with -p cluster. If it was installed \
             anew, stop it, and run postgres/rejoin with discard_data=true.";
        /// The primary's host has other replicated clusters, which were not read. The state can still be `healthy`.
        #[cause(MORE_CLUSTERS = "more_clusters", Postgres)]
        MoreClusters { unit: String, others: Vec<String> } =>
            "This is only about {}. For {}, add -p cluster.",
            unit,
            others.join(", ");
        NoData as Cause::NO_DATA =>
            "No reachable server has usable data. Is its disk mounted? `refloat copies` lists the copies that \
             earlier recoveries have kept. If the data is gone, restore a backup.";
        /// The primary has not switched to its next synchronous standby yet, or Patroni is strict and has none.
        #[cause(COMMITS_WAIT = "commits_wait", Postgres)]
        CommitsWait =>
            "Commits wait, although enough standbys stream. The primary turns to the next after wal_sender_timeout. \
             If they wait longer, pg_stat_replication shows which standby does not confirm them.";
        /// Commits no longer wait for a synchronous standby.
        #[cause(RELEASED = "released", Postgres)]
        Released { needed: usize, names: Vec<String> } =>
            "Commits do not wait for a standby until {} of {} stream again.",
            needed,
            names.join(", ");
        /// A delayed standby streams again once it has applied the WAL that it has.
        #[cause(DELAYED = "delayed", Postgres)]
        Delayed =>
            "{hosts} receives no WAL until it has applied what it holds back. That takes at most its \
             recovery_min_apply_delay.";
        /// `default_transaction_read_only` is on, or [a database takes no
        /// writes](postgres-failover.md#databases-that-take-no-writes).
        #[cause(READ_ONLY = "read_only", Postgres)]
        ReadOnly => "default_transaction_read_only is on at {hosts}.";
        ClosedDatabases { databases: Vec<ClosedDatabase> } as Cause::READ_ONLY =>
            "Not every database on {hosts} takes writes: {}. Change that with ALTER DATABASE. If it is meant, list \
             the database in the var pg_read_only.",
            some_of(
                &databases.iter().map(|closed| format!("{} has {}", closed.name, closed.setting)).collect::<Vec<_>>()
            );
        /// Replay is paused, perhaps because a setting is lower than the primary's.
        #[cause(PAUSED = "paused", Postgres)]
        PausedForSettings { settings: Vec<String> } =>
            "Replay is paused on {hosts}. It needs the primary's {}: set that, and restart it. \
             pg_wal_replay_resume() would shut it down.",
            settings.join(", ");
        Paused as Cause::PAUSED =>
            "Replay is paused on {hosts}. If that keeps data from a mistake on the primary, save it with pg_dump \
             first. Run pg_wal_replay_resume() to let it go on.";
        /// A query holds up replay, and `max_standby_streaming_delay` allows more than 30 s.
        #[cause(REPLAY_BLOCKED = "replay_blocked", Postgres)]
        ReplayBlocked =>
            "A query holds up the replay on {hosts}, so clients read old data there. End it, or lower \
             max_standby_streaming_delay.";
        /// A slot that nothing reads keeps WAL. The state can still be `healthy`.
        #[cause(IDLE_SLOT = "idle_slot", Postgres)]
        IdleSlots { slots: Vec<String> } =>
            "Nothing reads the slot {} on {hosts}. Such a slot keeps WAL until the disk is full: drop it if no \
             standby or subscriber needs it.",
            slots.join(", ");
        Missing { hints: Vec<ServerHint>, needs_primary: bool } as Cause::MISSING =>
            "{} is none of these servers{}. Add it, also if it is down. If it is gone for good, {}.",
            words::listed(&hints.iter().collect::<Vec<_>>()),
            if *needs_primary { ", and may have the newest commits" } else { ", and does not stream" },
            if *needs_primary { "run postgres/failover with discard_data=true" } else { "remove it there" };
        Alone as Cause::MISSING => "No standby streams from {hosts}. If it should have any, name them too.";
        /// Patroni does not run, so it will not fail over.
        #[cause(MANAGER_STOPPED = "manager_stopped", Postgres)]
        ManagerStopped =>
            "Patroni does not run on {hosts}, so it neither promotes nor demotes PostgreSQL there. A start by hand \
             may promote a standby or rewind this server: postgres/start compares the copies first. If a start has \
             failed, Patroni's log says why.";
        /// Patroni is paused, so it will not fail over. [A resume can lose
        /// commits](postgres-failover.md#while-patroni-is-paused).
        #[cause(MANAGER_PAUSED = "manager_paused", Postgres)]
        ManagerPaused { resume: PatroniResume } =>
            "Patroni is paused, so it neither fails over nor starts PostgreSQL. {resume}";
        /// Only some servers have `synchronous_standby_names`, which a failover does not copy. The state can still be
        /// `healthy`.
        #[cause(ASYNCHRONOUS = "asynchronous", Postgres)]
        PrimaryIsAsynchronous { head: HostSet } =>
            "Commits on {head} wait for no standby, although {hosts} has synchronous_standby_names. If they should \
             wait, set that on {head} too.";
        StandbyIsAsynchronous as Cause::ASYNCHRONOUS =>
            "{hosts} has no synchronous_standby_names, so commits would wait for no standby after a failover. Set \
             it there too.";
    }
}

impl PromotionBar {
    /// The way to lift it.
    pub fn repair(self) -> &'static str {
        match self {
            Self::NoWatchdog => "Repair that",
            _ => "Remove that tag from its settings, and reload Patroni there",
        }
    }
}

impl fmt::Display for PromotionBar {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match *self {
            Self::NoFailover => f.write_str("has the tag nofailover, or a failover_priority of 0"),
            Self::NoWatchdog => f.write_str("cannot use the watchdog that its Patroni requires"),
            Self::NotSynchronous => f.write_str("is no synchronous standby, so it may lack confirmed commits"),
            Self::Lags { bytes: lag, maximum } => {
                write!(f, "lags by {}, and maximum_lag_on_failover is {}", bytes(lag), bytes(maximum))
            }
        }
    }
}

impl fmt::Display for LeaderSign {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match *self {
            Self::ApiAnswers => f.write_str("only its Patroni does"),
            Self::Outlasts { seconds, ttl } => {
                write!(f, "that has lasted {}, and it has renewed the lock in the last {}", age(seconds), age(ttl))
            }
        }
    }
}

/// Names each bar once, with its standbys.
fn listed(bars: &PromotionBars) -> String {
    let mut alike: IndexMap<String, HostSet> = IndexMap::new();
    for (name, bar) in bars {
        alike.entry(bar.to_string()).or_default().insert(name.clone());
    }
    let each = |names: &HostSet| if names.len() > 1 { "each of " } else { "" };
    alike.iter().map(|(bar, names)| format!("{}{names} {bar}", each(names))).collect::<Vec<_>>().join("; ")
}

fn starting(seconds: Option<u64>) -> String {
    seconds.map_or("is recovering from a crash".to_owned(), |seconds| format!("has been starting for {}", age(seconds)))
}

fn expiry(ttl: Option<u64>) -> String {
    let ttl = ttl.map_or("Patroni's ttl".to_owned(), age);
    format!("If that takes over {ttl}, the Patroni of that server still runs and renews it, and no election comes.")
}

impl fmt::Display for PatroniResume {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Promotes { newer } => write!(
                f,
                "Do not resume it yet: it may promote a standby{}. First run postgres/start, or if the primary is \
                 lost, postgres/failover: both compare the copies.",
                if newer.is_empty() { String::new() } else { format!(", and drop the commits that only {newer} has") }
            ),
            Self::Demotes { writers } => write!(
                f,
                "Do not resume it yet: {writers} is not shown to have its lock, and may be demoted and rewound. Check \
                 that Patroni runs there and that its API answers, and diagnose again."
            ),
            Self::Rewinds { leader, others } => write!(
                f,
                "Do not resume it yet: {leader} has its lock, so it may rewind {others}, and drop the commits that \
                 are only there. First run postgres/rejoin for the side that must give way: that keeps a copy."
            ),
            Self::MayRewind { leader, others } => write!(
                f,
                "{leader} has its lock, but {others} cannot be compared with it. After a resume, Patroni may drop the \
                 commits that are only there. Unless that data is gone for good, first bring it back or set it \
                 aside, and diagnose again."
            ),
            Self::LosesNothing { leader } => write!(
                f,
                "{leader} has its lock, and no other server has commits of its own. So if the pause is no longer \
                 needed, `patronictl resume` loses nothing now."
            ),
        }
    }
}

/// The way on without a server that cannot be repaired.
#[derive(Debug)]
pub enum WayWithoutServer {
    LeaveOut(String),
    ByHand,
    NewDisk(String),
    Replace(String),
    MoveData(String),
    FailOver(String),
    Overrule { name: String, runs: bool },
    CutPower(String),
}

impl fmt::Display for WayWithoutServer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::LeaveOut(name) => write!(f, "leave {name} out with -p servers"),
            Self::ByHand => write!(f, "go on by hand: refloat changes no cluster that it cannot read"),
            Self::NewDisk(name) => {
                write!(f, "give {name} a sound disk, and run postgres/rejoin with discard_data=true")
            }
            Self::Replace(name) => write!(f, "replace {name}, keep its old disk, and run postgres/rejoin"),
            Self::MoveData(name) => write!(f, "move the data of {name} to a sound host, or restore a backup"),
            Self::FailOver(name) => {
                write!(f, "keep PostgreSQL stopped on {name}, and run postgres/failover with primary={name}")
            }
            Self::CutPower(name) => {
                write!(f, "cut the power of {name}, and diagnose again: postgres/failover then goes on without it")
            }
            Self::Overrule { name, runs } => {
                if *runs {
                    write!(f, "stop PostgreSQL on {name} and ")?;
                }
                write!(f, "run postgres/failover with primary={name} and discard_data=true")
            }
        }
    }
}

fn side(PostgresServer { name, timeline, committed, .. }: &PostgresServer) -> String {
    let last = if committed.is_empty() { String::new() } else { format!(", last at {committed} UTC") };
    format!("{name} on timeline {timeline}{last}")
}

fn since_reset(server: &PostgresServer) -> String {
    match &*server.committed {
        "" if server.last_commit < server.reset_at => "taken no commit since".to_owned(),
        "" => "written more since".to_owned(),
        time => format!("taken commits since, the last at {time} UTC"),
    }
}
