//! The reasons against PostgreSQL's ways.

use crate::postgres::model::ServerHint;
use crate::postgres::words;
use crate::refusal::Refusals;
use refloat_quorum::HostSet;

reasons! {
    /// The runbooks are not made for this setup.
    pub enum OtherManager: rules_out {
        /// Another program, such as Patroni, is in charge.
        Managed { manager: String, managed: HostSet } as Failure =>
            "{} is in charge of PostgreSQL on {managed}, and would work against this run. Recover with it instead; for Patroni, `refloat diagnose` says how",
            manager;
    }
}

reasons! {
    /// A question has failed.
    pub enum UnreadPostgres {
        /// A server cannot be read.
        Server { why: String } as Failure => "{why}";
    }
}

reasons! {
    /// No recovery can begin.
    pub enum CannotChangePostgres {
        /// Another program, such as Patroni, is in charge.
        PartlyManaged { manager: String, managed: HostSet } as Failure =>
            "{}",
            OtherManager::Managed { manager: manager.clone(), managed: managed.clone() };
        /// PostgreSQL refuses its own user.
        Denied { denied: HostSet } as Failure =>
            "PostgreSQL refuses its own user on {denied}. Let that user in by the local socket, in pg_hba.conf or \
             its .pgpass";
        /// No copy can be read.
        NoCopyRead { problems: Refusals } as Failure => "no copy can be read. {}", in_one_line(problems);
        /// No reachable server has usable data.
        NoData as Failure =>
            "no server that can be reached has usable data of a cluster. Bring one back, restore a backup, or set \
             pg_service if PostgreSQL has another unit";
    }
}

reasons! {
    /// A start would fail, or overrule newer data.
    pub enum CannotStartPostgres {
        /// No server needs only a start.
        AllRun as Failure => "nothing is stopped that a start would bring back";
        /// No primary with its data can be reached.
        NoPrimary as Failure =>
            "no primary with its data can be reached, or it is fenced. Bring it back, or run postgres/failover";
        /// Another server may have newer data.
        NewerData { ahead: HostSet, head: HostSet } as Failure =>
            "{ahead} may have newer data than {head}: see `refloat diagnose`";
        /// The disk of the primary is full.
        DiskFull { head: HostSet } as Failure =>
            "the disk of {head} is full. Free some space, but delete nothing in pg_wal";
        /// The disk of the primary is read-only.
        DiskReadOnly { head: HostSet } as Failure =>
            "the disk of {head} is read-only. Check it, and mount it for writing";
        /// A standby streams from an unknown server.
        OtherPrimary { fed: HostSet } as Failure =>
            "{fed} streams from a server that refloat cannot ask, and that may be the primary";
    }
}

reasons! {
    /// Commits must go on as they do.
    pub enum CannotSwitchCommits {
        /// Commits wait for no lost standby.
        NoneIsLost as Failure => "commits wait for no lost standby";
        /// The commits were not released.
        NotReleased { head: HostSet } as Failure => "this runbook has not released the commits of {head}";
        /// No primary answers.
        NoPrimary as Failure => "{NO_PRIMARY}";
        /// Another server may have taken over.
        OtherPrimary { head: HostSet } as Failure =>
            "another server may have taken the place of {head}: see `refloat diagnose`";
        /// Too few synchronous standbys stream.
        TooFew as Failure => "too few synchronous standbys stream, so commits would wait. Bring them back first";
        /// A synchronous standby is only stopped (overrule: force).
        OnlyStopped { stopped: HostSet } as Failure =>
            "{stopped} is only stopped. Run postgres/start, or add force=true";
    }
}

reasons! {
    /// A failover would fail, or lose more than it must.
    pub enum CannotFailOver {
        /// The primary still answers a standby.
        PrimaryAnswers { fed: HostSet } as Failure => "the server that {fed} streams from still answers";
        /// No standby with data can be reached.
        NoStandby as Failure =>
            "no standby with data can be reached. Bring one back, or start the primary with postgres/start";
        /// `primary` names a standby.
        NamedStandby { named: HostSet } as Failure =>
            "{named} is a standby. `refloat diagnose` says which server was the primary";
        /// The servers are two clusters.
        TwoClusters { foreign: HostSet, copies: HostSet } as Failure =>
            "{foreign} and {copies} are two clusters. Give each an inventory of its own";
        /// A synchronous standby is not named (overrule: discard_data).
        MissingStandby { hints: Vec<ServerHint>, newest: HostSet } as Failure =>
            "{} may have confirmed commits that {newest} lacks. Add it to the servers, also if it is down, or go on \
             without it with discard_data=true",
            words::listed(&hints.iter().collect::<Vec<_>>());
        /// The stopped primary has more commits (overrule: discard_data).
        PrimaryIsNewer { newer: HostSet } as Failure =>
            "{newer} has commits that no standby has. Start it with postgres/start, or give them up with \
             discard_data=true";
        /// pg_resetwal has run on a server (overrule: discard_data).
        Reset { reset: HostSet, newest: HostSet } as Failure =>
            "{reset} and {newest} cannot be compared after pg_resetwal. To give up what only {reset} has, add \
             discard_data=true";
        /// A server has commits of another history (overrule: discard_data).
        OtherHistory { split: HostSet, newest: HostSet } as Failure =>
            "{split} has commits that {newest} lacks, as after a disk went back in time. Give them up with \
             discard_data=true";
        /// A standby has commits only in its memory (overrule: discard_data).
        Overwritten { overwritten: HostSet } as Failure =>
            "{overwritten} has replayed commits that its WAL no longer has. Save them with pg_dump while it runs, \
             and add discard_data=true";
        /// A damaged copy may be the newest (overrule: discard_data).
        Damaged { damaged: HostSet } as Failure =>
            "the data of {damaged} is corrupt, and may be the newest. Repair it, or give it up with \
             discard_data=true";
        /// An unreadable copy may be the newest (overrule: discard_data).
        Unread { errors: Vec<String>, unknown: HostSet } as Failure =>
            "the data of {unknown} cannot be read, and may be the newest: {}. Repair that, or give it up with \
             discard_data=true",
            errors.join("; ");
        /// The newest standby needs a repair before it can lead.
        Obstacle { obstacle: CannotLead, newest: HostSet } as Failure =>
            "{newest} has the newest data, but {}", obstacle;
        /// A standby that may become the newest cannot lead.
        Unfit { obstacle: CannotLead, name: String } as Failure =>
            "{name} may become the newest standby, but {}", obstacle;
    }
}

reasons! {
    /// A standby cannot be promoted as it is.
    pub enum CannotLead {
        /// Its disk is full.
        DiskFull as Failure => "its disk is full. Free some space there";
        /// Its disk is read-only.
        DiskReadOnly as Failure => "its disk is read-only. Check it, and mount it for writing";
        /// It hangs.
        Hangs as Failure => "it hangs. Stop it";
        /// Its WAL is damaged.
        WalDamaged as Failure => "its WAL is corrupt. Start the primary";
        /// Its WAL was overwritten.
        WalOverwritten as Failure => "its WAL was overwritten. Save its data with pg_dump, and stop it";
        /// Its limits are lower than the primary's.
        TooLow { settings: Vec<String> } as Failure =>
            "it needs the primary's {}. Set that, and restart it", settings.join(", ");
        /// It has default_transaction_read_only on.
        ReadOnly as Failure => "it has default_transaction_read_only on. Turn that off";
        /// It listens only on localhost.
        LocalOnly as Failure =>
            "it listens only on localhost. Set listen_addresses and restart it, or set pg_address if that is meant";
    }
}

reasons! {
    /// The choice of the standby no longer holds.
    pub enum CannotPromote {
        /// The standbys cannot be compared again.
        Unread { problems: Refusals } as Failure => "the standbys cannot be compared again. {}", in_one_line(problems);
        /// The standby has less WAL than when it was chosen.
        HasLess { name: String } as Failure =>
            "{name} has less WAL than when it was chosen. Run `refloat diagnose` again";
        /// Another standby has received more by now.
        AnotherIsNewer as Failure => "another standby has received more by now. Run postgres/failover again";
        /// The old primary answers again.
        PrimaryIsBack as Failure => "the old primary answers again";
    }
}

reasons! {
    /// A promotion has lost more than was agreed.
    pub enum PromotionFellShort {
        /// The new primary has left the old timeline too early.
        Wal { name: String, position: String } as Failure =>
            "{name} was promoted before it had replayed its WAL up to {position}, as with a recovery target or a \
             corrupt record. Keep clients away from it, and copy its pg_wal now, which may still have those commits. \
             Then see `refloat diagnose`";
    }
}

reasons! {
    /// The step lacks its input.
    pub enum NoFailover {
        /// No earlier inspection has chosen a standby.
        Earlier as Failure => "`again` must name an inspection that has required `failover`";
    }
}

reasons! {
    /// A fence could hit the wrong server.
    pub enum CannotFencePrimary {
        /// The returned server cannot be read.
        Unread { why: String } as Failure => "it cannot be read now: {}", why;
        /// Another program is in charge of it.
        NotManaged as Failure =>
            "it cannot be read, or another program is in charge of it. Stop it by hand, and close the duty";
        /// It has another cluster.
        OtherCluster as Failure =>
            "refloat finds another cluster there. If it also has the old one, stop that by hand. Close the duty";
        /// It was promoted after this failover.
        PromotedLater as Failure => "it was promoted after this failover. Close the duty";
        /// No promoted copy can be reached.
        MayBeBest as Failure =>
            "no promoted copy can be reached, so this server may have the best one. See `refloat diagnose`";
        /// It was promoted too, and may be the only primary.
        PromotedToo as Failure => "it was promoted too, and may be the only primary. See `refloat diagnose`";
        /// It has taken writes, and no other primary runs.
        OnlyPrimary as Failure => "it has taken writes, and is the only primary that runs. See `refloat diagnose`";
    }
}

reasons! {
    /// A server cannot become a standby.
    pub enum CannotRejoinPostgres {
        /// The server is the only primary.
        OnlyPrimary { name: String } as Failure => "{name} is the only primary";
        /// It already follows the primary (overrule: new_copy).
        Follows { name: String } as Failure => "{name} follows the primary";
        /// It cannot be reached, or has no cluster.
        NoCluster { name: String } as Failure =>
            "{name} cannot be reached, or has no cluster: make one with pg_createcluster";
        /// Its volume is not mounted.
        NotMounted { unmounted: String } as Failure =>
            "{unmounted} is not mounted. Mount it, or take it out of /etc/fstab";
        /// Its data cannot be read (overrule: discard_data).
        Unread { name: String, unread: String } as Failure =>
            "the data of {name} cannot be read: {unread}. Repair that, or set it aside with discard_data=true";
        /// Its WAL cannot be compared (overrule: discard_data).
        NotCompared { why: String, name: String, head: HostSet } as Failure =>
            "{name} may have commits that {head} lacks: their WAL cannot be compared ({}). Repair that, or set its \
             data aside with discard_data=true",
            why;
        /// No primary answers.
        NoPrimary as Failure => "{NO_PRIMARY}";
        /// It is a primary, newer, or of another cluster (overrule: discard_data).
        HasOwnData { name: String, head: HostSet } as Failure =>
            "{name} runs as a primary, has newer data than {head}, or has another cluster. To set its data aside, \
             add discard_data=true";
        /// Another server may have newer data (overrule: discard_data).
        NewerData { ahead: HostSet, head: HostSet } as Failure =>
            "{ahead} may have newer data than {head}: see `refloat diagnose`";
        /// Its disk or that of the primary is full.
        DiskFull { name: String, head: HostSet } as Failure =>
            "the disk of {name} or of {head} is full. Free some space first";
        /// Its disk is read-only.
        DiskReadOnly { name: String } as Failure =>
            "the disk of {name} is read-only. Check it, and mount it for writing";
        /// It lacks pg_basebackup.
        NoProgram { name: String } as Failure => "{name} lacks pg_basebackup. Install it beside its program postgres";
    }
}

reasons! {
    /// The login for replication would not do.
    pub enum NoReplicationLogin: lacks_login {
        /// The primary does not let it replicate.
        Refused { error: String, name: String, head: HostSet } as Failure =>
            "{name} cannot replicate from {head}: {}. Repair the network or pg_hba.conf, set pg_address, or export \
             POSTGRES_REPLICATION_PASSWORD",
            error;
    }
}

const NO_PRIMARY: &str = "no primary answers. Run postgres/start or postgres/failover first";

fn in_one_line(all: &Refusals) -> String {
    all.iter().map(ToString::to_string).collect::<Vec<_>>().join("; ")
}

reasons! {
    /// A restart would not help, or could make a second primary.
    pub enum CannotRestartPostgres {
        /// Each server listens on all its addresses.
        AllListen as Failure => "PostgreSQL listens on all addresses of its settings";
        /// Another server may have taken over.
        OtherPrimary { head: HostSet } as Failure =>
            "another server may have taken the place of {head}: see `refloat diagnose`";
    }
}

reasons! {
    /// There is no such query to end.
    pub enum CannotCancelQuery {
        /// No client holds others up on the primary.
        NoBlocker as Failure => "no client holds others up on the primary";
        /// Another process than `pid` holds them up.
        OtherBlocker { now: String } as Failure => "the sessions now wait for {now}. Run `refloat diagnose` again";
    }
}

reasons! {
    /// A server needs no fence by the note of a failover.
    pub enum NoGivenUpPrimary {
        /// It is no running primary on the timeline that the last failover has ended, or that failover left no note.
        Another as Failure =>
            "it is no running primary that the last failover has given up. To give its data up anyway, run \
             postgres/rejoin with `-p discard_data=true`";
    }
}

reasons! {
    /// The runbook is for another setup.
    pub enum NoPatroni: rules_out {
        /// No server is run by Patroni.
        NotFound as Failure => "Patroni is not in charge of these servers";
    }
}

reasons! {
    /// A recovery through Patroni would fail, or lose data.
    pub enum CannotDrivePatroni {
        /// Some servers are not run by Patroni.
        NotManaged as Failure =>
            "Patroni is not found there, and is in charge of the others; leave it out of `servers`";
        /// Patroni gets no answer from its store.
        NoStore as Failure => "Patroni gets no answer from its store; recover that first";
        /// Patroni runs on each server, and no pause keeps PostgreSQL stopped.
        AllRun as Failure => "Patroni runs on each server, and no pause keeps PostgreSQL stopped";
        /// The primary is not in reach, so Patroni would promote a standby.
        WouldPromote as Failure =>
            "no server in reach was the primary, so Patroni would promote a standby: see postgres/patroni-failover";
        /// Patroni might rewind the server, or promote the wrong one.
        WouldLose as Failure => "a start there could lose commits: see `refloat diagnose`";
        /// Patroni is paused, and another member has its lock.
        Locked { name: String } as Failure =>
            "{name} has Patroni's lock, and may be a primary. Bring it back or add it to the servers. If it is down, \
             the lock expires: diagnose again";
        /// Patroni is about to elect a primary.
        Elects as Failure => "Patroni is about to elect a primary by itself; wait, and diagnose again";
        /// The old primary is stopped, and its Patroni may start it.
        MayStart as Failure => "it was the primary, and its Patroni runs and may start it. Wait, or stop Patroni there";
        /// The Patroni of the primary is stopped.
        NoLock as Failure => "Patroni does not run on the primary: see postgres/patroni-start";
    }
}
