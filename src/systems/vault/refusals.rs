//! The reasons against Vault's ways.

use refloat_quorum::HostSet;

reasons! {
    /// The runbooks are not made for this setup.
    pub enum UnsupportedVault: rules_out {
        /// A container runtime is in charge of Vault.
        Foreign { owner: &'static str } as Failure =>
            "{owner} is in charge of Vault; these runbooks need it as a service of the host, or an inventory of its \
             pods such as vault/pods";
        /// Vault has another storage.
        OtherStorage as Failure => "Vault does not use Raft storage; recover its storage, and then unseal it";
    }
}

reasons! {
    /// The seal is changing.
    pub enum VaultSealMigrates {
        /// A seal migration is under way.
        Seal as Failure => "a seal migration is under way; finish it with `vault operator unseal -migrate`";
    }
}

reasons! {
    /// A server would not start again, or take no keys.
    pub enum CannotRestartVault {
        /// No service runs Vault.
        NoService as Failure =>
            "no service runs Vault here, so refloat cannot stop and start it. Install one, stop a Vault that was \
             started by hand, or set `vault_service` in the inventory";
        /// A data volume is not mounted.
        NotMounted { path: String } as Failure =>
            "{path} is not mounted; mount it, or take it out of fstab if it is gone";
        /// Vault cannot use its files or its seal.
        WouldFail { trouble: String } as Failure => "{trouble}, so Vault would not start again. Repair that first";
        /// The settings of a server cannot be read.
        SettingsUnread { trouble: String } as Failure =>
            "{trouble}, so Vault may not start again. Repair its settings, or set `vault_data_dir` in the inventory";
        /// The API refuses requests from its own host.
        ApiRefuses { trouble: String } as Failure =>
            "{trouble}; its API refuses its own host, so it would take no keys";
    }
}

reasons! {
    /// A server must not start empty.
    pub enum VaultWouldLead {
        /// An empty server would initialize itself.
        Initializes as Failure =>
            "its settings have an `initialize` block, so without data it would start a cluster of its own; take \
             that block out";
    }
}

reasons! {
    /// A lost server may go on.
    pub enum CannotGiveUpVault {
        /// Vault may run on a host that SSH does not reach.
        Alive as Failure =>
            "Vault answers or may, and SSH does not reach it; repair SSH there, and run `refloat diagnose`";
        /// A lost server runs outside a service.
        NoService as Failure => "Vault runs outside a service, so it cannot be fenced; stop it there";
        /// The volume of a lost server is not mounted.
        NotMounted { path: String } as Failure =>
            "{path} is not mounted, so its data can be neither compared nor fenced; mount it, or take it out of \
             fstab if it is gone";
    }
}

reasons! {
    /// A survivor has nothing to start from.
    pub enum CannotForceVault {
        /// The log of a survivor cannot be read.
        Unread { trouble: String } as Failure =>
            "{trouble}, so this survivor has no Raft data that can be read. Repair it, or else name it in `lost`";
    }
}

reasons! {
    /// Unsealing would give no leader, or the wrong one.
    pub enum CannotUnsealVault {
        /// Two servers could write to one storage that has no lock.
        NoLock as Failure =>
            "its storage lacks `ha_enabled`, so two unsealed servers could overwrite each other's data. Unseal only \
             one, with `-p only=HOST`";
        /// No reachable server is stopped or sealed.
        NotNeeded as Failure => "no reachable server is stopped or sealed";
        /// A server with old data is active.
        StaleIsActive as Failure => "active with old data, and would overwrite that of the others; stop Vault there";
        /// The cluster has gone on without a server.
        Stale as Failure =>
            "the cluster has gone on without them. Unsealed, they could elect a leader of their own and overwrite \
             its data. Finish the open duties, and add them again with vault/rejoin";
        /// A peers.json waits to be read.
        PeersFile as Failure => "a raft/peers.json would force a quorum; `refloat diagnose` says what to do";
        /// The service of the seal does not work.
        Seal { trouble: String } as Failure => "{trouble}. Repair that first";
        /// Too few voters would run.
        TooFew { majority: usize } as Failure =>
            "an election needs {majority} voters, and these are too few. Bring others back, or run `refloat \
             diagnose` for the params of vault/quorum-loss";
        /// A server needs more than its keys.
        DoesNotHelp { list: HostSet } as Failure =>
            "unsealing does not help {list}, which lacks its data, its place in the cluster, or something else; \
             `refloat diagnose` says what";
    }
}

reasons! {
    /// No address must change.
    pub enum VaultNeedsNoMove {
        /// No lone voter has a new address.
        NotMoved as Failure =>
            "no server is the only voter, at a new address and able to start. vault/rejoin moves one of several, \
             and `refloat diagnose` says what keeps one from starting";
    }
}

reasons! {
    /// A milder way would do.
    pub enum VaultNeedsNoJoin {
        /// The server is a member with its data (overrule: discard_data).
        InPlace { sound: HostSet } as Failure =>
            "{sound} is a member and has its data, so vault/unseal is enough if it is stopped or sealed. To give up \
             that data, add `-p discard_data=true`";
    }
}

reasons! {
    /// A server cannot join.
    pub enum CannotRejoinVault {
        /// There is no active server, or several.
        NoLeader as Failure =>
            "they need exactly one active server, whose Raft data can be read; see `refloat diagnose`";
        /// The cluster needs these servers for its quorum.
        Quorum as Failure =>
            "without them the cluster would lose its quorum; repair the other servers first, or name fewer";
        /// A server is cut off, or its disk is full.
        CutOrFull as Failure => "it does not reach the active server, or its disk is full; repair that first";
        /// A server in `joining` cannot be reached.
        Silent as Failure => "a server in `joining` cannot be reached";
        /// Its data may be newer (overrule: discard_data).
        MayBeNewer as Failure =>
            "its data cannot be read, or may be newer than the cluster's, or is of another cluster. Find out which \
             one is right. To give it up, add `-p discard_data=true`";
        /// Another server has its node ID.
        SameId as Failure => "another server has the same node ID, and would be replaced; give this one its own";
    }
}

reasons! {
    /// A server must stay in Raft.
    pub enum CannotRemoveVault {
        /// Raft has no such ID.
        UnknownId { known: Vec<String> } as Failure => "the node IDs in Raft are {}", known.join(", ");
        /// The server is there with its data.
        HasData as Failure => "it is there with its data; `refloat diagnose` says how to bring it back";
        /// The server still answers.
        Answers as Failure => "one of them still answers; add it to the inventory, or stop it";
        /// There is no active server, or several.
        NoLeader as Failure => "this needs exactly one active server; see `refloat diagnose`";
    }
}

reasons! {
    /// A restore would fail, or lose more than it must.
    pub enum CannotRestoreVault {
        /// A host is of another cluster.
        Outsider as Failure => "no server of this cluster; name only the others in `servers`";
        /// A server may have newer data (overrule: discard_data).
        HasData { usable: HostSet } as Failure =>
            "{usable} may have newer data than the snapshot, which vault/unseal or vault/quorum-loss would keep: \
             see `refloat diagnose`. To give it up, add `-p discard_data=true`";
        /// A server is active, and the restore cannot go through it (overrule: discard_data).
        IsActive as Failure =>
            "a server is active. It takes a snapshot with a token in VAULT_TOKEN that may use sys/storage/raft. \
             Without one, and for a kept copy, add `-p discard_data=true`, which stops all servers and moves their \
             data aside";
        /// All servers are named as lost.
        NoServer as Failure => "no server is left: take one out of `lost`";
        /// A server cannot be reached (overrule: lost).
        Silent { all: HostSet } as Failure =>
            "it cannot be reached, and may have newer data than the snapshot. If it is gone for good, add `-p \
             lost={}`",
            all.join(",");
        /// The data of a lost server is not found.
        OutOfReach { trouble: String } as Failure => "{trouble}, so its data is out of reach, and cannot be fenced";
    }
}

reasons! {
    /// A fence can only stop the server.
    pub enum VaultDataOutOfReach {
        /// The data of the returned server is not found.
        Data { why: String } as Failure =>
            "Vault is stopped, but its data may lie elsewhere: {why}. Repair that and try this duty again, or move \
             vault.db and raft aside and close it";
    }
}
