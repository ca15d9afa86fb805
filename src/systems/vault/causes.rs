//! The evidence that only Vault has.

use crate::cause::Cause;
use refloat_base::words::age;
use refloat_base::words::shorten;
use refloat_quorum::HostSet;

/// The causes that this file declares.
pub const DECLARED: &[&[Cause]] = &[VaultEvidence::DECLARED];

evidence! {
    /// A finding or a detail.
    pub enum VaultEvidence(hosts) {
        /// Vault has a setup outside [the limits](vault.md#limits).
        #[cause(UNSUPPORTED = "unsupported", Access)]
        Unsupported { setups: Vec<String> } =>
            "On {hosts}, {}. refloat does not recover that.",
            setups.join("; ");
        UnsealByHand { sealed: HostSet } as Cause::UNSUPPORTED =>
            "Run `vault operator unseal` on {}, once for each key.",
            sealed;
        AwaitsMigration as Cause::UNSUPPORTED =>
            "The seal in the settings of {hosts} has changed, so Vault stays sealed until its keys are migrated. Run \
             `vault operator unseal -migrate` there, once for each unseal or recovery key. If that change was a \
             mistake and no server has migrated yet, take it back and restart Vault.";
        Migrates as Cause::UNSUPPORTED =>
            "A seal migration has begun on {hosts}, and ends once such a server is active. When all standbys are \
             unsealed with the new seal, run `vault operator step-down` on the active server.";
        StorageFails { error: String } as Cause::WAITS_FOR =>
            "Vault on {hosts} cannot read its storage, and does not start until it can: “{}”. Repair that storage, or \
             Vault's access to it.",
            shorten(error, 240);
        WaitsForConsul as Cause::WAITS_FOR =>
            "Vault keeps its data in Consul, which shows {hosts} no leader. Recover Consul first. Do not restart \
             Vault: that seals it.";
        NoAgent as Cause::WAITS_FOR =>
            "Vault keeps its data in Consul, and the agent that it uses on {hosts} does not listen. Start Consul \
             there. Do not restart Vault: that seals it.";
        TokenRefused as Cause::ERROR_REPLY =>
            "Consul refuses the token of Vault on {hosts}. Give that token back its policy: `write` on Vault's `path`, \
             on the service and on sessions. A new token needs a restart, which seals Vault.";
        WaitsForLock { holder: Option<String> } as Cause::ELECTION =>
            "Consul works, and Vault on {hosts} waits for its lock there{}. `consul kv get -detailed \
             vault/core/lock` shows the session that holds it.",
            holder.as_ref().map(|host| format!(", which {host} had last")).unwrap_or_default();
        LockStays { seconds: u64, limit: u64 } as Cause::NOT_SERVING =>
            "Vault has had no active server for {}. Consul frees the lock of a lost server within {limit} s, so \
             waiting will not help {hosts}. Correct what its log names. `consul kv get -detailed vault/core/lock` \
             shows the session that holds the lock.",
            age(*seconds);
        StorageIsEmpty { storage: &'static str } as Cause::NO_DATA =>
            "{hosts} finds no data in {storage}. Check the `path` in its settings. If the data is gone, restore a \
             backup of {storage}, but first save what else is there: a restore replaces that too. Do not \
             initialize a Vault that has had data.";
        CheckConsul as Cause::ERROR_REPLY =>
            "It keeps its data in Consul: check that its `path` there still has the data, and that Consul takes \
             its token. Do not restart or initialize Vault until then.";
        RestoreDiscards as Cause::DAMAGED => "That needs discard_data=true, since it sets the sound snapshot aside.";
        MayBeNew as Cause::NO_DATA => "Only if this Vault is new, run `vault operator init`.";
        NameTheFolder as Cause::UNREAD =>
            "`refloat run vault/server` shows what is found, and `vault_data_dir` can name the folder.";
        Restoring as Cause::INTERRUPTED =>
            "A restore has not ended on {hosts}, so Vault there may be empty, with keys that nobody has. Resume or \
             undo that run: `refloat runs`. Or run vault/snapshot-restore again, with discard_data=true.";
        TwoClusters { active: HostSet } as Cause::TWO_LEADERS =>
            "There are two clusters, and {active} can take writes. Finish the pending fences at once. Without any, \
             compare what clients have written to each, and decide whose data stays. Stop Vault on the other side, and \
             keep its data.";
        OldClusterServes { active: HostSet, new: HostSet, old: HostSet } as Cause::TWO_LEADERS =>
            "There are two clusters. The old one serves from {active}, and may have overwritten writes of the \
             recovered one. To keep the old one, close the pending fences, stop Vault on {new}, and move vault.db and \
             raft aside there. To keep the recovered one, stop Vault on {old}.";
        /// Vault: the cluster has dropped this server, so it [must stay sealed](vault.md#servers-that-come-back).
        #[cause(STALE = "stale", Data)]
        Stale => "The cluster has gone on without {hosts}. Do not unseal Vault there.";
        NotComparable as Cause::STALE =>
            "That copy cannot be compared, since a restore counts anew, and may have writes that the cluster lacks. \
             vault/rejoin gives them up.";
        /// Vault: the transit Vault does not answer, is sealed, refuses the token, or does not decrypt the root key.
        /// Any other auto-unseal fails Vault's own test.
        #[cause(SEAL = "seal", Start)]
        Seal { errors: Vec<String> } =>
            "For {hosts}, {}. Repair that, and do not restart Vault until then.",
            errors.join("; ");
        /// Vault's listener refuses its own host, as with `x_forwarded_for_authorized_addrs`.
        #[cause(API_REFUSES = "api_refuses", Access)]
        ApiRefuses { errors: Vec<String> } =>
            "Vault on {hosts} refuses requests from its own host: {}. Allow them, or name another listener in \
             `vault_http_addr`.",
            errors.join("; ");
        NoAnswer as Cause::NO_ANSWER =>
            "Vault runs on {hosts}, and refloat gets no answer. Check the address of its API, and `vault status` \
             there. Restart it only if that hangs too: a restart seals it.";
        Expired as Cause::CERTIFICATE_EXPIRED =>
            "The certificate has expired on {hosts}. Renew it, and reload Vault there.";
        Certificate as Cause::CERTIFICATE =>
            "Clients or joining servers refuse the certificate of {hosts}. Replace it, and reload Vault there.";
        RequestsFail as Cause::REQUESTS_FAIL => "Requests to {hosts} fail.";
        ApiClosed as Cause::REQUESTS_FAIL =>
            "No other server reaches the API at {hosts}, so clients may not either. Repair the firewall.";
        SetupFails { error: String } as Cause::REQUESTS_FAIL => "{hosts} cannot become active: {error}";
        CatchingUp as Cause::CATCHING_UP => "{hosts} does not follow the active server or vote yet.";
        /// The active server has a new address, and the others are too few to take over.
        #[cause(MOVED = "moved", Network)]
        ActiveMoved =>
            "Raft has the active server at an old address. It can join again once the others are a majority.";
    }
}
