//! The evidence that only etcd has.

use crate::cause::Cause;
use crate::etcd::refusals::{EtcdProblem, RENEW};

/// The causes that this file declares.
pub const DECLARED: &[&[Cause]] = &[EtcdEvidence::DECLARED];

evidence! {
    /// A finding or a detail.
    pub enum EtcdEvidence(hosts) {
        /// A container or another program runs etcd. Recover with its tools. Also: its settings or volume cannot be
        /// read.
        #[cause(NOT_MANAGED = "not_managed", Access)]
        NotManaged { why: EtcdProblem } => "refloat leaves etcd alone on {hosts}: {why}.";
        FileAccess { file: Option<String>, user: String } as Cause::FILE_ACCESS =>
            "etcd cannot use {} on {hosts}. Mount the volume for writing, and give the files to the user {user}.",
            file.as_deref().unwrap_or("its volume");
        SilentBesideLeader as Cause::SILENT =>
            "{hosts} cannot be reached. Bringing a member back loses nothing, unless a recovery has left a \
             pending fence there. Take one that is gone for good out of the inventory, and diagnose again.";
        Certificate as Cause::CERTIFICATE => "A certificate does not work on {hosts}. {RENEW}.";
        NoLogin { user: String } as Cause::LOGIN =>
            "Authentication is on. For a recovery, export the password of {user} as ETCDCTL_PASSWORD.";
        Crash as Cause::CRASH =>
            "etcd has ended with an error on {hosts}. Correct what its log names, and run etcd/start-members.";
        RequestsFail as Cause::REQUESTS_FAIL =>
            "Requests to {hosts} fail, on the host or from the other members. Check its log, its \
             `advertise-client-urls`, and the firewall for that port.";
        TwoHistories { newest: String } as Cause::TWO_HISTORIES =>
            "{hosts} and {newest} have different histories, and each may have writes that the other lacks. Finish \
             any pending fence. Otherwise compare what clients have written to each, and decide whose data stays. Stop \
             etcd on the other side, and keep its data. Then run etcd/replace-member if there is a leader, or else \
             etcd/quorum-loss-restore, with `-p history=HOST -p discard_data=true`.";
        SetUpApart { ids: Vec<String> } as Cause::SETTINGS =>
            "{hosts} were set up as different clusters, with the IDs {}, so they ignore each other. Give all the same \
             `initial-cluster` and `initial-cluster-token`. They have no data yet: stop them, move their data folders \
             aside, and start them.",
            ids.join(", ");
        FromDatabase { name: String, index: u64, file: String } as Cause::DAMAGED =>
            "To start from the sound database of {name} at index {index}, stop the service there, and run \
             etcd/backup-restore with `-p backup_host={name} -p backup={file} -p skip_hash_check=true -p \
             discard_data=true`. Later writes are lost.";
        WalGoesFurther { host: String, index: u64, last: u64 } as Cause::NO_DATA =>
            "The database of {host} is sound up to index {index}, and its WAL goes on to {last}. To keep those \
             writes too, first try this: back the data up, move the files member/snap/*.snap that are newer than \
             the database aside, and start etcd.";
        ClientsRefuse { why: String } as Cause::CERTIFICATE =>
            "Clients cannot verify {hosts}: {why}. Replace its `cert-file`.";
        ServesWithoutFiles as Cause::DAMAGED =>
            "etcd serves on {hosts}, but its files are gone or corrupt, so it will not start again. Run `etcdctl \
             snapshot save` now. Then run etcd/replace-member with `-p discard_data=true` for one member at a time.";
        NotCompared as Cause::NOT_ASKED =>
            "{hosts} tells no alarms without a login, or `etcdctl endpoint hashkv` fails there. So its data may \
             differ from the others'.";
        /// etcd has the alarm CORRUPT. Compare the members with `etcdctl endpoint hashkv`.
        #[cause(CORRUPT = "corrupt", Data)]
        Corrupt { revision: u64 } =>
            "etcd has raised the alarm CORRUPT. `etcdctl alarm list` may name no member (ID 0), so compare them \
             with `etcdctl endpoint hashkv --cluster --rev={revision}`. Replace the one that differs from the \
             majority, with etcd/replace-member and `discard_data=true`, and run `etcdctl alarm disarm`.";
        NotServingYet as Cause::ELECTION => "etcd runs on {hosts} and does not serve yet.";
        CheckUrl as Cause::ELECTION => "It does not answer clients, and its log shows no election: check `client_url`.";
        Learner as Cause::CATCHING_UP =>
            "{hosts} is a learner, and gets no vote by itself. etcd/start-members with `-p promote=true` gives it one.";
        NotInPlace as Cause::CATCHING_UP =>
            "The cluster does not list {hosts} as a voter at the current address. Compare its peer URL with `etcdctl \
             member list`.";
    }
}
