//! The reasons and words that several of PostgreSQL's recoveries share. Each module of `recovery` has its own.

use crate::refusal::Refusals;

pub(super) const NO_PRIMARY: &str = "no primary answers. Run postgres/start or postgres/failover first";

pub(super) fn in_one_line(all: &Refusals) -> String {
    all.iter().map(ToString::to_string).collect::<Vec<_>>().join("; ")
}

reasons! {
    /// A question has failed.
    pub enum UnreadPostgres {
        /// A server cannot be read.
        Server { why: String } as Failure => "{why}";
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
