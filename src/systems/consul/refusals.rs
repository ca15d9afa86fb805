//! The reasons against Consul's ways.

use crate::host::NoAnswer;
use crate::raft::entries::EntryDifference;
use refloat_quorum::HostSet;

reasons! {
    /// The servers are not those that a person means.
    pub enum WrongDatacenter {
        /// The servers are of several datacenters.
        Mixed { sites: Vec<String> } as WrongTarget =>
            "these are servers of datacenter {}; name those of one of them: `-p servers=GROUP`",
            sites.join(" and ");
        /// A server is in another datacenter than the inventory says.
        NotAsInInventory as WrongTarget =>
            "the server is in another datacenter than `consul_datacenter` in the inventory says: correct or remove \
             that var";
        /// The servers are not in `datacenter`.
        NotAsNamed { named: String, sites: Vec<String> } as WrongTarget =>
            "these servers are not in datacenter {named}, but in {}: use another inventory, or leave out `-p \
             datacenter`",
            sites.join(" and ");
        /// No server has `canary_key`.
        NoCanary { key: String } as WrongTarget =>
            "no reachable server has the key {key}: correct `canary_key`, or leave it out";
    }
}

reasons! {
    /// The token would not do.
    pub enum UnfitConsulToken: lacks_login {
        /// ACLs are on, and there is no token.
        Missing as Failure => "ACLs are on: export a management token as CONSUL_HTTP_TOKEN";
        /// The token is the agent's recovery token.
        CannotWrite as Failure =>
            "`token` is the agent's recovery token, which cannot write: export it as CONSUL_RECOVERY_TOKEN, and a \
             management token as CONSUL_HTTP_TOKEN";
        /// The token may not write.
        Denied { rights: Vec<&'static str> } as Failure =>
            "`token` lacks {}: export a management token as CONSUL_HTTP_TOKEN",
            rights.join(" and ");
        /// No server knows the token.
        Unknown as Failure =>
            "no reachable server knows `token`: export a management token of this cluster as CONSUL_HTTP_TOKEN. If \
             their data is gone, so are their tokens: see consul/snapshot-restore, or configure it as \
             acl.tokens.initial_management";
    }
}

reasons! {
    /// A server may be of any cluster.
    pub enum NoDatacenter: lacks_login {
        /// A server does not tell its datacenter.
        NotTold as NoEvidence =>
            "it does not report its datacenter: with ACLs, check `token`; or set `consul_datacenter` in the \
             inventory";
    }
}

reasons! {
    /// Gossip cannot be read.
    pub enum GossipUnread: lacks_login {
        /// Consul lists no members.
        NotListed as NoEvidence => "Consul lists no members, not even itself: `token` may not read nodes";
        /// Consul lists no members.
        NotCompared { guide: String } as NoEvidence =>
            "its address cannot be compared, since {} lists no members: check `token`",
            guide;
    }
}

reasons! {
    /// The step lacks its input.
    pub enum NoEarlierReading {
        /// No earlier inspection has read a server.
        Earlier as WrongUse => "no earlier inspection has read it";
    }
}

reasons! {
    /// A server may still serve.
    pub enum MuteConsul {
        /// Consul runs, and does not say whether it has a leader.
        NoAnswer as NoEvidence =>
            "Consul runs but does not say whether it has a leader: check `http_addr`, or stop it there";
    }
}

reasons! {
    /// A host must stay as it is.
    pub enum CannotChangeConsul {
        /// A host is a client, or of another datacenter.
        Outsider { what: String } as WrongTarget => "it is {what}, and no server here: leave it out";
        /// A data volume is not mounted.
        NotMounted as DataLoss =>
            "the volume for its data is not mounted: mount it first, or take it out of /etc/fstab if it is gone";
    }
}

reasons! {
    /// A server must not start empty.
    pub enum ConsulWouldLead {
        /// An empty server would elect itself.
        Bootstraps as SplitBrain =>
            "without data it would elect itself and start a second cluster: remove `bootstrap` or `bootstrap_expect \
             = 1` from its configuration";
    }
}

reasons! {
    /// New servers cannot join.
    pub enum CannotAddConsul {
        /// The other servers have no leader.
        NoLeader as SplitBrain => "new servers could form a cluster of their own, since {NO_LEADER}";
        /// A new server has no Consul, or an older one.
        OldVersion as Failure =>
            "a new server has no Consul, or an older version of Consul than the cluster, whose data it may not read";
    }
}

reasons! {
    /// A server cannot be taken out of Raft.
    pub enum CannotRemoveConsul {
        /// The other servers have no leader.
        NoLeader as Failure => "only a leader can remove a server, and {NO_LEADER}";
        /// Raft may have the server at another address.
        OtherAddress { strangers: HostSet } as WrongTarget =>
            "Raft has no server at this address, but has {strangers}, which the inventory lacks: if that is the \
             failed one, set its `rpc_address` in the inventory, or name it in `unlisted`";
    }
}

reasons! {
    /// A restore would fail, or lose more than it must.
    pub enum CannotRestoreConsul {
        /// A server may have newer data (overrule: data_is_useless).
        HasData as DataLoss =>
            "a server still has data, or its folder is not known; that data may be newer than the snapshot: start \
             the servers with consul/rejoin-after-leave, or first try consul/quorum-loss. If the data is certain to \
             be unusable, add `-p data_is_useless=true`";
        /// The servers have a leader, and `beside_leader` is false.
        HasLeader as WrongTarget => "there is still a leader. To replace its data, leave out `-p beside_leader=false`";
        /// The servers follow several leaders (overrule: data_is_useless).
        TwoLeaders as SplitBrain =>
            "the servers follow different leaders: see `refloat diagnose`. To stop all of them and move their data \
             aside, add `-p data_is_useless=true`";
        /// The leader does not accept the token for a snapshot (overrule: data_is_useless).
        Barred as Failure =>
            "the leader takes no snapshot with this token: export a management token that it and the snapshot both \
             have as CONSUL_HTTP_TOKEN. If there is none, add `-p data_is_useless=true`, which stops all servers and \
             moves their data aside";
        /// The data of a running server is not found.
        NoFolder as NoEvidence => "Consul runs, but its data was not found: set `data_dir: …` in the inventory";
        /// A server cannot be reached, and none leads.
        Unreachable as DataLoss =>
            "it cannot be reached, and its data could overrule the snapshot: bring the host back, or replace it";
        /// Consul is not installed.
        NotInstalled as Failure => "`consul version` fails: install Consul there";
        /// The settings expect more servers than are named.
        ExpectsMore as DataLoss =>
            "its settings expect more servers, whose data the snapshot would replace: name all servers in \
             `servers`, correct `bootstrap_expect`, or see consul/failed-server-rejoin";
    }
}

reasons! {
    /// A server would not stop, or not start with peers.json.
    pub enum CannotForceConsul {
        /// A Consul runs outside its service.
        Unmanaged as SplitBrain => "a Consul runs outside the service manager, so `stop` would not stop it";
        /// A survivor lacks peers.info, and would ignore peers.json.
        NoPeersInfo as Failure => "peers.info is missing, so Consul would delete peers.json without reading it";
        /// Its processes or its peers.info cannot be checked.
        Unknown { what: &'static str, why: NoAnswer } as NoEvidence => "cannot tell whether {what}: {why}";
        /// A survivor has no Raft log.
        NoStore as Failure => "a survivor has neither raft.db nor raft/wal";
        /// The survivors use different Raft protocols.
        OtherProtocol { protocol: u8 } as Failure =>
            "a survivor does not use Raft protocol {protocol}, which decides the format of peers.json";
        /// A Raft address has the gossip port.
        GossipPort as Failure => "peers.json needs the port of server RPC, found the gossip port 8301";
        /// A survivor has no valid node-id.
        NoId as Failure =>
            "a survivor has no valid node-id, so Raft would not know it; write the ID that Raft has for it into that \
             file, or name it in `lost`";
        /// A survivor has another address than the inventory says.
        OtherAddress as Failure =>
            "Consul has another address than the inventory says; remove `rpc_address` and `consul_address` there";
        /// Consul cannot start with the data of a survivor.
        Damaged as Failure =>
            "Consul cannot start with the data of a survivor; name it in `lost`, and add `-p discard_data=true`";
    }
}

reasons! {
    /// A start would give no leader, or the wrong one.
    pub enum CannotStartConsul {
        /// The logs differ in an entry.
        EntriesDiffer { difference: EntryDifference } as DataLoss => "{difference}";
        /// A server has no data.
        NoData as WrongTarget =>
            "a server has no data: see consul/add-servers if it is new, else consul/failed-server-rejoin";
        /// A server needs a repair, or may have writes that the cluster lacks.
        NeedsRepair as DataLoss =>
            "a server needs a repair, may have writes that the cluster lacks, or could lead a second one: see \
             `refloat diagnose`";
        /// The other servers no longer count these.
        NoMembers as DataLoss =>
            "the remaining servers have no leader and no longer count these, whose data may be from before a \
             recovery: start the servers that they count, or see consul/quorum-loss";
        /// Another stopped server has data, and is not named.
        AnotherIsStopped as DataLoss =>
            "there is no leader, and another server with data is stopped: name it in `left` too";
        /// Too few servers would run to elect a leader.
        TooFew as Failure =>
            "even with these, too few servers run to elect a leader: bring more of them back, or see \
             consul/quorum-loss";
    }
}

reasons! {
    /// A server cannot come back.
    pub enum CannotRejoinConsul {
        /// The other servers have no leader.
        NoLeader as DataLoss => "{NO_LEADER}";
        /// The others know the server at another address.
        OtherAddress as Failure =>
            "the other servers know this server under another address: give it that address back, or first remove \
             it with consul/failed-server-remove";
        /// It may have writes that the cluster lacks (overrule: discard_data).
        NewerData as DataLoss =>
            "a server may have writes that the cluster lacks: to give them up, add `-p discard_data=true`";
    }
}

const NO_LEADER: &str = "the other servers have no leader: start those that are stopped and have their data with \
    consul/rejoin-after-leave; if most are lost for good, see consul/quorum-loss";

reasons! {
    /// An agent cannot be joined.
    pub enum CannotJoinAgents {
        /// No server knows a leader.
        NoLeader as Failure => "no server knows a leader. Recover the servers first: see `refloat diagnose`";
        /// An agent does not run.
        Stopped as Failure => "Consul does not run there. Start it";
        /// A host is no client agent of this datacenter.
        NoClient as WrongTarget =>
            "it is no client agent of this datacenter. For a server, run consul/rejoin-after-leave";
        /// An agent follows a leader that is none of the servers.
        OtherCluster as SplitBrain =>
            "its leader is none of these servers, and a join would merge two clusters. Leave it out";
    }
}
