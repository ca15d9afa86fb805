//! The evidence that only Consul has.

use crate::cause::Cause;

evidence! {
    /// A finding or a remark.
    pub enum Found(hosts) {
        NoForwarding { leader: Option<String> } as Cause::NoForwarding =>
            "Requests to {hosts} do not reach the leader. If this lasts, run `consul join {}` there.",
            leader.as_deref().unwrap_or("LEADER");
        NotMounted { points: Vec<String> } as Cause::NotMounted =>
            "The volume for Consul's data is not mounted on {hosts}, and may have the newest data. Stop Consul \
             there if it runs, and mount {}.",
            points.join(", ");
        EmptyId { host: String, data_dir: String, id: String } as Cause::Crash =>
            "On {host}, {data_dir}/node-id is empty. Write its ID in Raft, {id}, into that file.";
        IgnoresWal as Cause::LogStore =>
            "Consul would ignore the log in raft/wal on {hosts}, and start without its last writes. Set \
             `raft_logstore.backend` to \"wal\" there.";
        AddressUnread as Cause::Address =>
            "The address of {hosts} cannot be read while Consul is stopped. Start it there, or set `consul_address` \
             in the inventory.";
        LogStalls as Cause::RequestsHang =>
            "The Raft log of {hosts} is behind, and has not grown for 8 seconds. Check the disk there.";
        DiskHangs as Cause::RequestsHang =>
            "Consul has waited for its disk for 5 seconds on {hosts}. Check that disk. If the other servers are a \
             majority, stop Consul there.";
        OtherDatacenter { site: String } as Cause::OtherCluster =>
            "{hosts} knows no leader, and is of another datacenter. To look at that one, add `-p \
             datacenter={site}`.";
    }
}
