//! The evidence that only Nomad has.

use crate::cause::Cause;
use crate::words::some_of;

/// The causes that this file declares.
pub const DECLARED: &[&[Cause]] = &[NomadEvidence::DECLARED, NomadWorkEvidence::DECLARED];

evidence! {
    /// A finding or a detail.
    pub enum NomadEvidence(hosts) {
        Partition { rpc: String, gossip: String } as Cause::PARTITION =>
            "{hosts} and the other servers do not reach each other. Repair the network or the firewall: Nomad needs \
             the ports {rpc} for RPC and {gossip} for gossip, with TCP and UDP.";
        FileError { host: String, why: String } as Cause::FILE_ACCESS => "On {host}, {why}.";
        SettingsUnread { why: String } as Cause::SETTINGS => "The settings of {hosts} cannot all be read: {why}.";
        CorrectSettings as Cause::SETTINGS => "If that is a mistake, correct it before Nomad starts again.";
        NotInstalled as Cause::NOT_INSTALLED =>
            "No service runs a Nomad server on {hosts}. Install and configure one, or set `nomad_service` in the \
             inventory.";
        /// A container or another program runs Nomad. Recover with its tools.
        #[cause(IN_CHARGE = "in_charge", Access)]
        InCharge { other: String } => "Nomad runs under {other} on {hosts}.";
        NeedsService as Cause::IN_CHARGE => "The recoveries need a service of systemd or runit.";
        /// Nomad: `NOMAD_TOKEN` is missing or refused.
        #[cause(TOKEN = "token", Access)]
        TokenRefused =>
            "Nomad refuses NOMAD_TOKEN. Export a management token. If all servers have lost their data, the tokens \
             are gone too: restore a snapshot with nomad/snapshot-restore.";
        NoToken as Cause::TOKEN => "Nomad has ACLs on. Export a management token as NOMAD_TOKEN.";
        /// Nomad: an empty server has `bootstrap_expect = 1`, and would start its own cluster.
        #[cause(BOOTSTRAPS = "bootstraps", Start)]
        Bootstraps =>
            "{hosts} has no data that can be read and `bootstrap_expect = 1`, so Nomad would start a cluster of its \
             own. Change that setting.";
        LeaderMoved as Cause::ADDRESS =>
            "Raft has the leader at an old address. Nomad corrects that once it has three servers.";
        AddressUnread as Cause::ADDRESS =>
            "Nomad's settings do not give the address of {hosts}. Set the var `nomad_address`.";
        WaitsForVault as Cause::WAITS_FOR =>
            "Nomad cannot decrypt its keyring, which Vault wraps. Unseal or recover Vault first.";
        ApiClosed as Cause::REQUESTS_FAIL =>
            "No other server reaches the API at {hosts}, so clients may not either. Repair the firewall; if it is \
             meant so, set `nomad_addr` in the inventory.";
        NoKeyring as Cause::REQUESTS_FAIL =>
            "Nomad cannot decrypt its keyring, so variables and workload identities fail. Repair the service that \
             its `keyring` block names, or put the files of server/keystore back.";
        OtherRegion as Cause::OTHER_CLUSTER =>
            "{hosts} knows no leader, and is of another region. To look at that one, name its servers with `-p \
             servers=`.";
    }
}

evidence! {
    /// A fault of clients or jobs, as the leader reports it.
    pub enum NomadWorkEvidence(hosts) {
        NoClients as Cause::CLIENTS =>
            "No client takes work. `nomad node status` shows whether they are down, or were drained and left \
             ineligible. A client must reach the RPC port of the servers.";
        /// Nomad: a service job has lost a whole group of tasks, which can no longer be scheduled.
        #[cause(JOBS = "jobs", Clients)]
        Stranded { jobs: Vec<String> } =>
            "These jobs do not run, and find no place: {}. `nomad job status JOB` says why.",
            some_of(jobs);
    }
}
