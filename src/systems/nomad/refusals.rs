//! The reasons that several of Nomad's recoveries share. The others are in the module of their recovery.

reasons! {
    /// The token would not do.
    pub enum UnfitNomadToken: lacks_login {
        /// ACLs are on, and there is no token.
        Missing as NoEvidence => "ACLs are on: export a management token as NOMAD_TOKEN";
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
        Bootstraps as SplitBrain =>
            "with `bootstrap_expect = 1`, an empty server starts a cluster of its own; change that setting first";
        /// A peers.json may wait to be read.
        PeersFile as DataLoss =>
            "a recovery may have left raft/peers.json, which Nomad would read; resume or undo that run, or remove \
             the file";
    }
}

reasons! {
    /// A server would not stop, or not start with peers.json.
    pub enum CannotRestartNomad {
        /// Nomad runs, and does not say whether it has a leader.
        NoAnswer as NoEvidence =>
            "Nomad runs and does not say whether it has a leader; check `nomad_addr`, or stop it there";
        /// The settings of a survivor cannot be read.
        SettingsUnread as NoEvidence => "its settings cannot be read, so it may not start again";
        /// A survivor has no usable data or no node-id.
        NoData as DataLoss => "a survivor has no usable data or no node-id; name it in `lost`";
        /// A survivor lacks peers.info, and would ignore peers.json.
        NoPeersInfo as Failure =>
            "raft/peers.info was not found, so Nomad would delete peers.json unread; start Nomad there once";
    }
}

reasons! {
    /// The way needs a working cluster.
    pub enum NoNomadLeader {
        /// There is no leader, or several.
        NotOne as WrongTarget => "Nomad has no leader, or several; `refloat diagnose` says what to do first";
    }
}

reasons! {
    /// A server could not run.
    pub enum CannotRunNomad {
        /// A server that must run cannot be reached.
        Silent as DataLoss => "it cannot be reached, and may have newer data; bring it back first";
        /// A server is of another region.
        OtherRegion as WrongTarget => "it is of another region";
        /// The settings of a server cannot be read.
        SettingsUnread as NoEvidence => "its settings cannot be read; see `refloat diagnose`";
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
        NoAddress as NoEvidence => "its settings do not give its address; set `nomad_address` in the inventory";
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
    /// refloat cannot stop and start this Nomad.
    pub enum UnsupportedNomad: rules_out {
        /// Nomad runs in a container.
        Container as WrongTarget => "Nomad runs under a container, {NEEDS_SERVICE}";
    }
}

reasons! {
    /// A server must stay as it is.
    pub enum CannotChangeNomad {
        /// Nomad runs outside systemd and runit.
        NoService { other: String } as Failure => "Nomad runs under {other}, {NEEDS_SERVICE}";
        /// A node-id cannot be read.
        IdUnknown { why: String } as NoEvidence => "its node-id is unknown: {why}";
    }
}

const NEEDS_SERVICE: &str = "and refloat needs a service of systemd or runit. Run it as one, or do this by hand";
