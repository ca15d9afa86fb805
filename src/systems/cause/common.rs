//! The evidence that every product may have.

use crate::cause::Cause;
use crate::copies::DataCopy;
use crate::peer_comparison::PeerDifference;
use crate::raft::ProductNames;
use crate::refusal::Refusals;
use refloat_base::words::age;
use refloat_base::words::shorten;
use refloat_quorum::HostSet;

/// The causes that this file declares.
pub const DECLARED: &[&[Cause]] = &[SHARED_CAUSES, CommonEvidence::DECLARED];

// Each product has its own evidence for these.
causes! {
    SHARED_CAUSES:
    /// Consul: a client agent knows no server or fails a read, or all clients have failed. Nomad: no client is ready
    /// and eligible.
    #[cause(CLIENTS = "clients", Clients)]
    /// A server refuses the given token; etcd needs [a password](etcd.md#tls-and-users); PostgreSQL's primary refuses
    /// a standby.
    #[cause(LOGIN = "login", Access)]
    /// The group has a server of another datacenter or region without a leader, two clusters with no member in common,
    /// or a PostgreSQL with another system identifier. For Consul also: requests to another datacenter fail.
    #[cause(OTHER_CLUSTER = "other_cluster", Data)]
    /// A server votes although its fence is still open.
    #[cause(OPEN_FENCE = "open_fence", NoSurvey)]
    /// Consul has been off for so long that it refuses to start. A recovery mends that.
    #[cause(TOO_OLD = "too_old", NoSurvey)]
    /// Another service must recover first: Vault's Consul, the Vault that wraps Nomad's keyring, or Patroni's store.
    /// For Consul: its primary datacenter, ACL replication or the CA of its mesh fails.
    #[cause(WAITS_FOR = "waits_for", Serving)]
}

evidence! {
    /// A refused recovery, what an earlier one has left, and a server's own words.
    pub enum CommonEvidence(hosts) {
        /// The recovery that the cluster needs [would be refused](inspect.md#verdicts). The diagnosis gives its reason.
        #[cause(REFUSED = "refused", Access)]
        Refused { runbook: &'static str, refusals: Refusals } =>
            "{runbook} is needed, and would be refused: {}. After a repair, diagnose again.",
            refusals.iter().map(ToString::to_string).collect::<Vec<_>>().join(". Also, ");
        StartedEmpty { product: &'static str, copy: Box<DataCopy>, raft: Option<&'static ProductNames> }
            as Cause::ROLLED_BACK =>
            "{product} has started empty since run {} set its data aside, and serves without that data. It is in \
             {}:{}{}. {} To go on without it, move the copies of that run to another folder on {hosts}.",
            copy.run,
            copy.host,
            copy.path,
            copy.end.as_ref().map(|end| format!(", up to {end}")).unwrap_or_default(),
            bring_back(copy, *raft);
        StillBlocked { due: HostSet } as Cause::PARTITION =>
            "{hosts} and the other servers do not reach each other. Leave that so until you have fenced {due}, which a \
             recovery has given up.";
        Unblock as Cause::PARTITION =>
            "{hosts} and the other servers do not reach each other. The fence of {hosts} is done, so you can remove \
             the block there now.";
        Away as Cause::SILENT => "{hosts} cannot be reached.";
        KeepAway { sentence: String } as Cause::SILENT => "{sentence}";
        /// A server runs and does not serve, or [an election is overdue](diagnose.md#how-long-to-wait), and no other
        /// cause explains that. The diagnosis quotes its log.
        #[cause(NOT_SERVING = "not_serving", Serving)]
        NotServing => "{hosts} runs and does not serve.";
        CheckFails { cause: Cause, part: &'static str, error: String } as *cause =>
            "The check of {part} fails on {hosts}: “{}”.",
            shorten(error, WIDTH);
        CheckIsEmpty { cause: Cause, part: &'static str, wanted: &'static str } as *cause =>
            "In the check of {part}, the answer of {hosts} lacks {wanted}.";
        LoginRefused { secret: &'static str, error: String } as Cause::LOGIN =>
            "{hosts} refuses the {secret} that refloat was given: “{}”. If that {secret} is right, clients are refused \
             too.",
            shorten(error, WIDTH);
        RequestSays { cause: Cause, host: String, line: String } as *cause =>
            "A request to {host} says: “{}”.",
            shorten(line, WIDTH);
        LogSays { cause: Cause, host: String, line: String } as *cause =>
            "The log of {host} says: “{}”.",
            both_ends(line);
        LoggedMeanwhile { cause: Cause, line: String } as *cause => "Meanwhile it logged: “{}”.", shorten(line, WIDTH);
        Differs { cause: Cause, host: String, differences: Vec<PeerDifference> } as *cause =>
            "{host} differs from the servers that work: {}.",
            differences.iter().map(ToString::to_string).collect::<Vec<_>>().join("; ");
        Paused { cause: Cause, host: String } as *cause =>
            "The process on {host} is stopped by a signal or a debugger; `kill -CONT` lets it go on.";
        OutOfFiles { cause: Cause, host: String, limit: u64 } as *cause =>
            "{host} has reached its limit of {limit} open files. Raise it, as with `LimitNOFILE` in its unit: a \
             restart alone helps only for a while.";
        Changed { cause: Cause, host: String, files: Vec<(String, u64)>, is_unread: bool } as *cause =>
            "Changed on {host}{}: {}.",
            if *is_unread { ", and not restarted since" } else { "" },
            files.iter().map(|(file, seconds)| format!("{file}, {} ago", age(*seconds))).collect::<Vec<_>>().join("; ");
    }
}

/// Only the products with Raft have a runbook for that.
fn bring_back(DataCopy { host, path, .. }: &DataCopy, raft: Option<&ProductNames>) -> String {
    let Some(ProductNames { restore: runbook, backup: param, restores_online, .. }) = raft else {
        return "To get it back, stop every server, put that copy in the place of the data there, and diagnose again."
            .to_owned();
    };
    let path = shlex::try_quote(path).unwrap_or_default();
    let stops = if *restores_online { "" } else { " -p discard_data=true" };
    format!("Restore a backup, or that copy: run {runbook} with `-p {param}_host={host} -p {param}={path}{stops}`.")
}

/// Shortens a line in its middle, since the innermost error comes last. A remark has the whole line.
fn both_ends(line: &str) -> String {
    let end = if line.chars().count() > WIDTH { line.char_indices().rev().nth(WIDTH / 3 - 1) } else { None };
    end.map_or(line.to_owned(), |(at, _)| shorten(line, WIDTH - WIDTH / 3) + &line[at..])
}

/// The most characters of a quote.
const WIDTH: usize = 240;
