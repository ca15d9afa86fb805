//! Starts and unseals servers, for `vault/unseal`, in an order that lets the newest data win.

use super::guards::{self, NeededStorage};
use super::{VaultLogs, advise, among, hosts, read_servers, safety_copies};
use crate::proposal;
use crate::raft::refusals::NoRoom;
use crate::raft::safety_copy::{self, DataSizes, SafetyCopies, SafetyCopyParams};
use crate::raft::those;
use crate::recovery::{Case, Recovery, only_with};
use crate::refusal::{ListedReason, Refusals};
use crate::system::InspectionRequest;
use crate::vault::Vault;
use crate::vault::server::{VaultServer, VaultServers};
use crate::vault::state::is_alive;
use refloat_quorum::{Advice, HostSet};

pub struct VaultUnseal {
    /// The servers to unseal; all if it is empty.
    pub only: HostSet,
    pub copy: SafetyCopyParams,
}

#[derive(Default)]
pub struct VaultUnsealPlan {
    pub advice: Advice,
    pub needless: Refusals,
    /// Whether Vault answers on a host that SSH does not reach.
    pub may_be_led: bool,
    pub targets: VaultUnsealTargets,
    pub safety_copies: SafetyCopies,
}

#[derive(Default)]
pub struct VaultUnsealTargets {
    /// The servers to unseal.
    pub waking: HostSet,
    /// Those of them that wait for an active server.
    pub later: HostSet,
    /// The servers that stay sealed.
    pub left: HostSet,
    /// The members whose copy is unknown.
    pub unread: HostSet,
    /// The servers of which one will be active.
    pub may_lead: HostSet,
    pub to_stop: HostSet,
    pub to_back_up: HostSet,
}

impl Recovery for VaultUnseal {
    type Product = Vault;
    type Answers = DataSizes;
    type Plan = VaultUnsealPlan;

    fn reasons() -> Vec<ListedReason> {
        [CannotUnsealVault::ALL, &only_with("safety_copy", NoRoom::ALL), &guards::setup_reasons(NeededStorage::Any)]
            .concat()
    }

    async fn read(&self, request: &InspectionRequest<'_, Vault>) -> (VaultServers, DataSizes) {
        let servers = read_servers(request, VaultLogs::Always).await;
        let sizes = safety_copy::read(&hosts(request), &servers, &self.copy, false).await;
        (servers, sizes)
    }

    fn plan(&self, case: &Case<'_, Vault>, sizes: &DataSizes, refusals: &mut Refusals) -> VaultUnsealPlan {
        let servers = case.servers;
        let advice = advise(case);
        guards::setup(servers, NeededStorage::Any, refusals);
        if !refusals.is_empty() {
            let needless = proposal::unjudged(advice.state, refusals);
            return VaultUnsealPlan { advice, needless, ..VaultUnsealPlan::default() };
        }
        let closed = those(servers, |server| server.is_up && !server.own.unsealed && self.is_about(server));
        let targets = targets(servers, &advice, &closed);
        let mut needless = Refusals::default();
        if closed.is_empty() {
            needless.add(CannotUnsealVault::NotNeeded);
        } else {
            self.check(servers, &advice, &closed, &targets, refusals);
        }
        let safety_copies = safety_copies(case, sizes, &self.copy, &targets.to_back_up, &[], refusals);
        let may_be_led = servers.iter().any(|server| is_alive(server, servers));
        VaultUnsealPlan { advice, needless, may_be_led, targets, safety_copies }
    }
}

/// `closed` has the stopped or sealed servers that the run is about.
fn targets(servers: &[VaultServer], Advice { are, start, .. }: &Advice, closed: &HostSet) -> VaultUnsealTargets {
    let waking = among(servers, &start.hosts, |server| !server.is_in(&are.empty));
    VaultUnsealTargets {
        // if none must be first, the first of the others tells whether the keys fit
        later: start.later.iter().skip(start.first.is_empty().into()).cloned().collect(),
        left: closed.without(&waking),
        unread: are.members.without(&are.read.union(&are.empty)),
        may_lead: unsealed_after(servers, &waking).without(&start.stop).without(&are.stale),
        to_stop: start.stop.clone(),
        to_back_up: start.backup.clone(),
        waking,
    }
}

fn unsealed_after(servers: &[VaultServer], waking: &HostSet) -> HostSet {
    those(servers, |server| server.own.unsealed || server.is_in(waking))
}

impl VaultUnseal {
    fn is_about(&self, server: &VaultServer) -> bool {
        self.only.is_empty() || server.is_in(&self.only)
    }

    fn check(
        &self,
        servers: &[VaultServer],
        Advice { are, members, majority, .. }: &Advice,
        closed: &HostSet,
        VaultUnsealTargets { waking, left, .. }: &VaultUnsealTargets,
        refusals: &mut Refusals,
    ) {
        // those that were named, or all if nothing else is left
        let left = left.only_if(!self.only.is_empty() || waking.is_empty());
        refusals.on(among(servers, &are.stale, |server| server.own.active), CannotUnsealVault::StaleIsActive);
        refusals.on(left.intersection(&are.stale), CannotUnsealVault::Stale);
        guards::each(servers, &left, refusals, |server| {
            server.own.seal_trouble.clone().map(|trouble| CannotUnsealVault::Seal { trouble })
        });
        let would_run = |server: &VaultServer| server.is_in(closed) || server.own.unsealed || is_alive(server, servers);
        let votes = among(servers, &are.voters, would_run).len();
        let needs_election = are.leaders.is_empty() && !members.is_empty();
        refusals.when(needs_election && votes < *majority, CannotUnsealVault::TooFew { majority: *majority });

        refusals.when(refusals.is_empty() && !left.is_empty(), CannotUnsealVault::DoesNotHelp { list: left });
        if unsealed_after(servers, waking).len() > 1 {
            refusals.on(among(servers, waking, VaultServer::may_share_without_lock), CannotUnsealVault::NoLock);
        }
        if members.len() != 1 {
            refusals.on(among(servers, waking, VaultServer::is_pending), CannotUnsealVault::PeersFile);
        }
    }
}

reasons! {
    /// Unsealing would give no leader, or the wrong one.
    pub enum CannotUnsealVault {
        /// Two servers could write to one storage that has no lock.
        NoLock as SplitBrain =>
            "its storage lacks `ha_enabled`, so two unsealed servers could overwrite each other's data. Unseal only \
             one, with `-p only=HOST`";
        /// No reachable server is stopped or sealed.
        NotNeeded as WrongTarget => "no reachable server is stopped or sealed";
        /// A server with old data is active.
        StaleIsActive as DataLoss => "active with old data, and would overwrite that of the others; stop Vault there";
        /// The cluster has gone on without a server.
        Stale as DataLoss =>
            "the cluster has gone on without them. Unsealed, they could elect a leader of their own and overwrite \
             its data. Finish the pending fences, and add them again with vault/rejoin";
        /// A peers.json waits to be read.
        PeersFile as DataLoss => "a raft/peers.json would force a quorum; `refloat diagnose` says what to do";
        /// The service of the seal does not work.
        Seal { trouble: String } as Failure => "{trouble}. Repair that first";
        /// Too few voters would run.
        TooFew { majority: usize } as Failure =>
            "an election needs {majority} voters, and these are too few. Bring others back, or run `refloat \
             diagnose` for the params of vault/quorum-loss";
        /// A server needs more than its keys.
        DoesNotHelp { list: HostSet } as WrongTarget =>
            "unsealing does not help {list}, which lacks its data, its place in the cluster, or something else; \
             `refloat diagnose` says what";
    }
}
