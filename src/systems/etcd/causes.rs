//! The evidence that only etcd has.

use crate::cause::Cause;
use crate::etcd::refusals::{Problem, RENEW};

evidence! {
    /// A finding or a remark.
    pub enum Found(hosts) {
        NotManaged { why: Problem } as Cause::NotManaged => "refloat leaves etcd alone on {hosts}: {why}.";
        FileAccess { file: Option<String>, user: String } as Cause::FileAccess =>
            "etcd cannot use {} on {hosts}. Mount the volume for writing, and give the files to the user {user}.",
            file.as_deref().unwrap_or("its volume");
        SilentBesideLeader as Cause::Silent =>
            "{hosts} cannot be reached. Bringing a member back loses nothing, unless a recovery has left an open \
             duty there. Take one that is gone for good out of the inventory, and diagnose again.";
        Certificate as Cause::Certificate => "A certificate does not work on {hosts}. {RENEW}.";
        NoLogin { user: String } as Cause::Login =>
            "Authentication is on. For a recovery, export the password of {user} as ETCDCTL_PASSWORD.";
        Crash as Cause::Crash =>
            "etcd has ended with an error on {hosts}. Correct what its log names, and run etcd/start-members.";
        RequestsFail as Cause::RequestsFail =>
            "Requests to {hosts} fail, on the host or from the other members. Check its log, its \
             `advertise-client-urls`, and the firewall for that port.";
        TwoHistories { newest: String } as Cause::TwoHistories =>
            "{hosts} and {newest} have different histories, and each may have writes that the other lacks. Finish \
             any open duty. Otherwise compare what clients have written to each, and decide whose data stays. Stop \
             etcd on the other side, and keep its data. Then run etcd/replace-member if there is a leader, or else etcd/quorum-loss-restore, \
             with `-p history=HOST -p discard_data=true`.";
        FromDatabase { name: String, index: u64, file: String } as Cause::Damaged =>
            "To start from the sound database of {name} at index {index}, stop the service there, and run \
             etcd/backup-restore with `-p backup_host={name} -p backup={file} -p skip_hash_check=true -p \
             discard_data=true`. Later writes are lost.";
        WalGoesFurther { host: String, index: u64, last: u64 } as Cause::NoData =>
            "The database of {host} is sound up to index {index}, and its WAL goes on to {last}. To keep those \
             writes too, first try this: back the data up, move the files member/snap/*.snap that are newer than \
             the database aside, and start etcd.";
        ClientsRefuse { why: String } as Cause::Certificate =>
            "Clients cannot verify {hosts}: {why}. Replace its `cert-file`.";
        ServesWithoutFiles as Cause::Damaged =>
            "etcd serves on {hosts}, but its files are gone or corrupt, so it will not start again. Run `etcdctl \
             snapshot save` now. Then run etcd/replace-member with `-p discard_data=true` for one member at a time.";
        NotCompared as Cause::NotAsked =>
            "{hosts} tells no alarms without a login, or `etcdctl endpoint hashkv` fails there. So its data may \
             differ from the others'.";
        Corrupt { revision: u64 } as Cause::Corrupt =>
            "etcd has raised the alarm CORRUPT. `etcdctl alarm list` may name no member (ID 0), so compare them \
             with `etcdctl endpoint hashkv --cluster --rev={revision}`. Replace the one that differs from the \
             majority, with etcd/replace-member and `discard_data=true`, and run `etcdctl alarm disarm`.";
        NotServingYet as Cause::Election =>
            "etcd runs on {hosts} and does not serve yet. If this lasts, read its log, and check `client_url`.";
    }
}
