//! The reasons that several of Vault's recoveries share. Each has its own in its module.

reasons! {
    /// The runbooks are not made for this setup.
    pub enum UnsupportedVault: rules_out {
        /// A container runtime is in charge of Vault.
        Foreign { owner: &'static str } as WrongTarget =>
            "{owner} is in charge of Vault; these runbooks need it as a service of the host, or an inventory of its \
             pods such as vault/pods";
    }
}

reasons! {
    /// The recovery is made for Raft storage.
    pub enum VaultLacksRaft: rules_out {
        /// Vault has another storage.
        OtherStorage as WrongTarget => "Vault does not use Raft storage; recover its storage, and then unseal it";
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
    /// A server is not shown to start again.
    pub enum CannotRestartVault {
        /// No service runs Vault.
        NoService as Failure =>
            "no service runs Vault here, so refloat cannot stop and start it. Install one, stop a Vault that was \
             started by hand, or set `vault_service` in the inventory";
        /// The settings of a server cannot be read.
        SettingsUnread { trouble: String } as NoEvidence =>
            "{trouble}, so Vault may not start again. Repair its settings, or set `vault_data_dir` in the inventory";
    }
}

reasons! {
    /// A server has a fault that a person must mend before it starts or takes keys.
    pub enum VaultNeedsRepair {
        /// A data volume is not mounted.
        NotMounted { path: String } as Outage =>
            "{path} is not mounted; mount it, or take it out of fstab if it is gone";
        /// Vault cannot use its files or its seal.
        WouldFail { trouble: String } as Outage => "{trouble}, so Vault would not start again. Repair that first";
        /// The API refuses requests from its own host.
        ApiRefuses { trouble: String } as Outage =>
            "{trouble}; its API refuses its own host, so it would take no keys";
    }
}

reasons! {
    /// A server must not start empty.
    pub enum VaultWouldLead {
        /// An empty server would initialize itself.
        Initializes as SplitBrain =>
            "its settings have an `initialize` block, so without data it would start a cluster of its own; take \
             that block out";
    }
}

reasons! {
    /// A lost server may go on.
    pub enum CannotGiveUpVault {
        /// Vault may run on a host that SSH does not reach.
        Alive as SplitBrain =>
            "Vault answers or may, and SSH does not reach it; repair SSH there, and run `refloat diagnose`";
        /// A lost server runs outside a service.
        NoService as SplitBrain => "Vault runs outside a service, so it cannot be fenced; stop it there";
        /// The volume of a lost server is not mounted.
        NotMounted { path: String } as DataLoss =>
            "{path} is not mounted, so its data can be neither compared nor fenced; mount it, or take it out of \
             fstab if it is gone";
    }
}
