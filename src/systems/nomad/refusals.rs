//! The reasons against Nomad's ways.

use crate::host::NoAnswer;

reasons! {
    /// The token would not do.
    pub enum UnfitNomadToken: lacks_login {
        /// ACLs are on, and there is no token.
        Missing as Failure => "ACLs are on: export a management token as NOMAD_TOKEN";
        /// No server knows the token.
        Unknown as Failure =>
            "no reachable server knows NOMAD_TOKEN; export a management token of this cluster, or unset it";
        /// The token is no management token.
        NoManagement as Failure => "NOMAD_TOKEN is no management token there";
    }
}

reasons! {
    /// A server would start another cluster.
    pub enum CannotJoinNomad {
        /// An empty server would elect itself.
        Bootstraps as Failure =>
            "with `bootstrap_expect = 1`, an empty server starts a cluster of its own; change that setting first";
        /// A peers.json may wait to be read.
        PeersFile as Failure =>
            "a recovery may have left raft/peers.json, which Nomad would read; resume or undo that run, or remove \
             the file";
    }
}

reasons! {
    /// A server would not stop, or not start with peers.json.
    pub enum CannotRestartNomad {
        /// Nomad runs, and does not say whether it has a leader.
        NoAnswer as Failure =>
            "Nomad runs and does not say whether it has a leader; check `nomad_addr`, or stop it there";
        /// The settings of a survivor cannot be read.
        SettingsUnread as Failure => "its settings cannot be read, so it may not start again";
        /// A survivor has no usable data or no node-id.
        NoData as Failure => "a survivor has no usable data or no node-id; name it in `lost`";
        /// A survivor lacks peers.info, and would ignore peers.json.
        NoPeersInfo as Failure =>
            "raft/peers.info was not found, so Nomad would delete peers.json unread; start Nomad there once";
    }
}

reasons! {
    /// The way needs a working cluster.
    pub enum NoNomadLeader {
        /// There is no leader, or several.
        NotOne as Failure => "Nomad has no leader, or several; `refloat diagnose` says what to do first";
    }
}

reasons! {
    /// A server is not new.
    pub enum CannotAddNomad {
        /// A new server has data, or Raft still counts it.
        IsKnown as Failure => "it has data, or Raft still counts it; use nomad/rejoin";
    }
}

reasons! {
    /// A start would give no leader, or the wrong one.
    pub enum CannotStartNomad {
        /// A server has no usable data.
        NoData as Failure => "it has no usable data; nomad/rejoin adds it when there is a leader";
        /// A server may have writes that the others lack.
        NewerData as Failure =>
            "it may have writes that the others lack, and these would be overwritten; see `refloat diagnose`";
        /// Too few voters have their data and their address.
        TooFew as Failure =>
            "too few voters have their data and their address; bring more back, or use nomad/quorum-loss";
        /// Several servers outside Raft could elect their own leader.
        Strays as Failure => "several of them are not in Raft, and could elect a leader of their own; use nomad/rejoin";
        /// Raft does not have a server at its address.
        NoMember as Failure => "it is not in Raft at its address; leave it out, and see `refloat diagnose` afterwards";
    }
}

reasons! {
    /// A server cannot come back as it is.
    pub enum CannotRejoinNomad {
        /// Its data is damaged, or may be newer (overrule: discard_data).
        UselessData as Failure =>
            "its data is corrupt, or may have writes that the cluster lacks. To move it aside, add `-p \
             discard_data=true`";
    }
}

reasons! {
    /// The servers to remove are not clear.
    pub enum CannotRemoveNomad {
        /// No server is named.
        Unnamed as Failure => "name the servers in `failed`, or their addresses in `unlisted`";
        /// An address in `unlisted` is that of a known server.
        IsListed as Failure => "an address in `unlisted` belongs to this server of the inventory; name it in `failed`";
    }
}

reasons! {
    /// A restore would fail, or lose more than it must.
    pub enum CannotRestoreNomad {
        /// A server cannot be reached.
        Silent as Failure =>
            "it cannot be reached, and may have newer data. Bring it back, or put an empty server in its place";
        /// A member that the inventory lacks may still run.
        Unlisted as Failure => "it is in Raft and may still run; add it to the inventory";
        /// The servers have a leader, through which the restore cannot go (overrule: discard_data).
        HasLeader as Failure =>
            "it has a leader, which takes a snapshot only with a management token in NOMAD_TOKEN. To stop all \
             servers instead and move their data aside, add `-p discard_data=true`";
        /// A server may have newer data (overrule: discard_data).
        HasData as Failure =>
            "it may have newer data than any snapshot, which nomad/start or nomad/quorum-loss may keep: see \
             `refloat diagnose`. To give it up, add `-p discard_data=true`";
        /// `bootstrap_expect` would give no leader, or several.
        NoElection as Failure =>
            "give all voters the same `bootstrap_expect`, at most their number, and 1 only to a lone server. \
             Otherwise they elect no leader, or several";
        /// A certificate has expired, or a disk takes no writes.
        NeedsRepair as Failure => "it needs a repair first; see `refloat diagnose`";
        /// Keys and earlier copies cannot be listed.
        FilesUnknown { why: NoAnswer } as Failure => "cannot look for keys and copies: {why}";
        /// The snapshot is missing, damaged or of another product.
        NoSnapshot { snapshot: String, why: String } as Failure =>
            "{snapshot} {why}: check `snapshot` and `snapshot_host`";
        /// The snapshot has no root keys (overrule: without_keys).
        NoKeys as Failure =>
            "the snapshot has no root keys, so no variable can be read. Take one that was saved without `-redact`; \
             for one from before Nomad 1.9, put the files of server/keystore back. To do without, add `-p \
             without_keys=true`";
        /// The snapshot lacks the management token.
        TokenNotInIt as Failure =>
            "ACLs are on: export a management token that is in the snapshot as NOMAD_TOKEN. If you have none and \
             the snapshot has its keys, unset it";
    }
}

reasons! {
    /// A server could not run.
    pub enum CannotRunNomad {
        /// A server that must run cannot be reached.
        Silent as Failure => "it cannot be reached, and may have newer data; bring it back first";
        /// A server is of another region.
        OtherRegion as Failure => "it is of another region";
        /// The settings of a server cannot be read.
        SettingsUnread as Failure => "its settings cannot be read; see `refloat diagnose`";
        /// No service runs a Nomad server.
        NoService as Failure => "no service runs a Nomad server; configure one, or set `nomad_service`";
        /// A data volume is not mounted.
        NotMounted as Failure => "the volume for Nomad's data is not mounted; mount it first";
        /// A data disk is full.
        DiskFull as Failure => "the disk for Nomad's data is full; free some space first";
        /// Nomad cannot use its files.
        FileAccess as Failure => "Nomad cannot use its files; correct their owner, or the mount";
    }
}

reasons! {
    /// A server cannot be written into Raft.
    pub enum UnplacedNomad {
        /// The settings of a server do not give its address.
        NoAddress as Failure => "its settings do not give its address; set `nomad_address` in the inventory";
    }
}

reasons! {
    /// The network is cut.
    pub enum NomadPartition {
        /// The servers do not reach each other.
        Cut as Failure => "these and the other servers do not reach each other; repair the network first";
    }
}

reasons! {
    /// The servers are not one cluster.
    pub enum WrongRegion {
        /// The servers are of several regions.
        Mixed as Failure => "these servers are in several regions; name those of one: `-p servers=GROUP`";
    }
}

reasons! {
    /// refloat cannot stop and start this Nomad.
    pub enum UnsupportedNomad: rules_out {
        /// Nomad runs in a container.
        Container as Failure => "Nomad runs under a container, {NEEDS_SERVICE}";
    }
}

reasons! {
    /// A server must stay as it is.
    pub enum CannotChangeNomad {
        /// Nomad runs outside systemd and runit.
        NoService { other: String } as Failure => "Nomad runs under {other}, {NEEDS_SERVICE}";
        /// A node-id cannot be read.
        IdUnknown { why: String } as Failure => "its node-id is unknown: {why}";
    }
}

reasons! {
    /// A returned server cannot be taken out of Raft.
    pub enum CannotLeaveNomad {
        /// The members of the recovered cluster cannot be read.
        MembersUnread as Failure => "the members of the recovered cluster cannot be read; try again";
        /// The settings of the returned server cannot be read.
        SettingsUnread { host: String, why: String } as Failure =>
            "The settings of {host} cannot all be read: {why}. Correct that, or fence it by hand and close the duty";
    }
}

const NEEDS_SERVICE: &str = "and refloat needs a service of systemd or runit. Run it as one, or do this by hand";
