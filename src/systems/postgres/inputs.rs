//! The promised inputs of the step `inspect`: PostgreSQL's ways, params and vars. [`recovery`] gives each way its own.

use serde::{Deserialize, Serialize};

use super::Postgres;
use super::recovery::cancel_query::PostgresCancel;
use super::recovery::failover::{PostgresFailover, StandbyChoice};
use super::recovery::fence::{PostgresFence, PostgresReturned};
use super::recovery::look::{PostgresMembers, PostgresRead};
use super::recovery::patroni_failover::PatroniFailover;
use super::recovery::patroni_rejoin::PatroniRejoin;
use super::recovery::patroni_start::PatroniStart;
use super::recovery::promotion::{PostgresPromote, PostgresPromoted};
use super::recovery::rejoin::{PostgresRejoin, RejoinParams};
use super::recovery::restart::PostgresRestart;
use super::recovery::start::PostgresStart;
use super::recovery::synchronous::PostgresSynchronous;
use crate::recovery::AnyRecovery;
use refloat_quorum::HostSet;

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum PostgresWay {
    /// Reads the servers, and compares nothing. It refuses if a question to a host fails.
    Read,
    /// Finds the other servers.
    Members,
    /// Starts stopped servers.
    Start,
    /// Restarts the servers that do not listen on an address of their settings.
    Restart,
    /// Ends the query behind which others wait on the primary. With `pid`, it must be of that process.
    Cancel,
    /// Changes whether commits wait for a standby.
    Synchronous,
    /// Makes a server a standby again.
    Rejoin,
    /// Chooses the standby to promote. The runbook itself must ask whether a primary runs.
    Failover,
    /// With `again`: refuses if the standby has less by now, another has more, or the old primary answers.
    Promote,
    /// With `again`: refuses if the new primary cannot be read, or lacks WAL that it had when it was chosen.
    Promoted,
    /// With `again`, in a duty: refuses if the returned server may be the only primary, or have the best copy.
    Fence,
    /// Finds out whether a failover has given up the primaries `server`, for a fence by another run.
    Returned,
    /// Starts Patroni where it is stopped, and in a pause PostgreSQL, first on the primary.
    PatroniStart,
    /// Chooses the standby that Patroni is told to promote. The runbook itself must ask whether a primary runs.
    PatroniFailover,
    /// Sets the data of `server` aside, so that Patroni gives it a new copy.
    PatroniRejoin,
}

pub const WAYS: &[(&str, PostgresWay)] = &[
    ("read", PostgresWay::Read),
    ("members", PostgresWay::Members),
    ("start", PostgresWay::Start),
    ("restart", PostgresWay::Restart),
    ("cancel", PostgresWay::Cancel),
    ("synchronous", PostgresWay::Synchronous),
    ("rejoin", PostgresWay::Rejoin),
    ("failover", PostgresWay::Failover),
    ("promote", PostgresWay::Promote),
    ("promoted", PostgresWay::Promoted),
    ("fence", PostgresWay::Fence),
    ("returned", PostgresWay::Returned),
    ("patroni_start", PostgresWay::PatroniStart),
    ("patroni_failover", PostgresWay::PatroniFailover),
    ("patroni_rejoin", PostgresWay::PatroniRejoin),
];

pub(super) fn recovery(way: PostgresWay, params: &PostgresParams) -> Box<dyn AnyRecovery<Postgres>> {
    let &PostgresParams { discard_data, new_copy, skip_settings_check, required, force, pid, .. } = params;
    let choice = StandbyChoice { primary: params.primary.clone(), discard_data };
    let rejoin = RejoinParams {
        server: params.server.clone(),
        new_copy,
        discard_data,
        safety_copy: params.safety_copy.unwrap_or(true),
        copy_to: params.copy_to.clone(),
    };
    match way {
        PostgresWay::Read => Box::new(PostgresRead),
        PostgresWay::Members => Box::new(PostgresMembers),
        PostgresWay::Start => Box::new(PostgresStart),
        PostgresWay::Restart => Box::new(PostgresRestart { skip_settings_check }),
        PostgresWay::Cancel => Box::new(PostgresCancel { pid }),
        PostgresWay::Synchronous => Box::new(PostgresSynchronous { required, force }),
        PostgresWay::Rejoin => Box::new(PostgresRejoin { params: rejoin, conninfo: params.conninfo.clone() }),
        PostgresWay::Failover => Box::new(PostgresFailover { choice, skip_settings_check }),
        PostgresWay::Promote => Box::new(PostgresPromote),
        PostgresWay::Promoted => Box::new(PostgresPromoted),
        PostgresWay::Fence => Box::new(PostgresFence),
        PostgresWay::Returned => Box::new(PostgresReturned { servers: params.server.clone() }),
        PostgresWay::PatroniStart => Box::new(PatroniStart),
        PostgresWay::PatroniFailover => Box::new(PatroniFailover { choice }),
        PostgresWay::PatroniRejoin => Box::new(PatroniRejoin { params: rejoin }),
    }
}

#[derive(Default, Serialize, Deserialize)]
#[serde(default)]
#[expect(clippy::struct_excessive_bools, reason = "the params of the runbooks")]
pub struct PostgresParams {
    pub cluster: Option<String>,
    pub primary: HostSet,
    pub server: HostSet,
    pub password: Option<String>,
    pub conninfo: Option<String>,
    pub discard_data: bool,
    pub new_copy: bool,
    pub skip_settings_check: bool,
    pub safety_copy: Option<bool>,
    pub copy_to: Option<String>,
    pub required: bool,
    pub force: bool,
    pub pid: Option<u32>,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct PostgresVars {
    pub pg_service: Option<String>,
    pub pg_address: Option<String>,
    pub pg_port: Option<u16>,
    pub pg_log: Option<String>,
    pub pg_read_only: Option<Vec<String>>,
    pub repl_user: Option<String>,
}
