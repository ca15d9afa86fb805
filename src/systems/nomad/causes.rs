//! The evidence that only Nomad has.

use crate::cause::Cause;
use crate::words::some_of;
use refloat_base::words::age;
use refloat_base::words::shorten;
use refloat_quorum::HostSet;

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
        /// Nomad: `NOMAD_TOKEN` is refused, or is missing while Nomad is not healthy.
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
             ineligible.";
        NameAClient as Cause::CLIENTS => "To have a client examined, add its host to `-p servers=`.";
        ClientLost { status: String } as Cause::CLIENTS =>
            "The Nomad client on {hosts} runs, and the servers count it as {status}.";
        ClientCutOff { host: String, places: HostSet } as Cause::CLIENTS => "{host} does not reach {places}.";
        ClientEnds { error: String } as Cause::CLIENTS =>
            "The Nomad client on {hosts} ends with an error: “{}”.",
            shorten(error, 240);
        BrokerPaused as Cause::JOBS =>
            "The evaluation broker is paused, so Nomad neither places nor replaces any job. To end that, run `nomad \
             operator scheduler set-config -pause-eval-broker=false`.";
        RejectsJobs as Cause::JOBS =>
            "Nomad rejects new jobs, unless they come with a management token. To end that, run `nomad operator \
             scheduler set-config -reject-job-registration=false`.";
        NoScheduler { types: Vec<String> } as Cause::JOBS =>
            "No server schedules jobs of the type {}. Correct `enabled_schedulers` or `num_schedulers`.",
            types.join(" or ");
        Unevaluated { jobs: Vec<String>, seconds: u64 } as Cause::JOBS =>
            "Evaluations of {} have been pending for up to {}. `nomad eval list -status pending` shows them.",
            some_of(jobs),
            age(*seconds);
        SetupFails { jobs: Vec<String>, nodes: Vec<String> } as Cause::JOBS =>
            "These jobs do not run, since their clients could not set them up: {}. It last failed on {}. \
             `nomad alloc status` says why.",
            some_of(jobs),
            some_of(nodes);
        /// Nomad: a service job has lost a whole group of tasks, which can no longer be scheduled or set up. Also: the
        /// scheduler is paused, rejects jobs or lacks their type, or an evaluation has been pending for a minute.
        #[cause(JOBS = "jobs", Clients)]
        Stranded { jobs: Vec<String> } =>
            "These jobs do not run, and find no place: {}. `nomad job status JOB` says why.",
            some_of(jobs);
    }
}
