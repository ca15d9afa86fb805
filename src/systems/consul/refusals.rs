//! The reasons against several recoveries of Consul. Each recovery declares the rest itself.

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
    }
}

reasons! {
    /// The servers are not those that a person has named.
    pub enum OtherDatacenter {
        /// The servers are not in `datacenter`.
        NotAsNamed { named: String, sites: Vec<String> } as WrongTarget =>
            "these servers are not in datacenter {named}, but in {}: use another inventory, or leave out `-p \
             datacenter`",
            sites.join(" and ");
    }
}

reasons! {
    /// The data is not that which a person means.
    pub enum WrongData {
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
        /// No server knows the token.
        Unknown as Failure =>
            "no reachable server knows `token`: export a management token of this cluster as CONSUL_HTTP_TOKEN. If \
             their data is gone, so are their tokens: see consul/snapshot-restore, or configure it as \
             acl.tokens.initial_management";
    }
}

reasons! {
    /// The token would fail in the middle of the run.
    pub enum WeakConsulToken: lacks_login {
        /// The token may not write.
        Denied { rights: Vec<String> } as Failure =>
            "`token` lacks {}: export a management token as CONSUL_HTTP_TOKEN, or give it the policy in `refloat \
             help consul`",
            crate::words::some_of(rights);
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

pub(super) const NO_LEADER: &str = "the other servers have no leader: start those that are stopped and have their data with \
    consul/rejoin-after-leave; if most are lost for good, see consul/quorum-loss";
