//! The result of the reasoning. Servers are given by their names.

use std::collections::BTreeMap;

use serde::Serialize;

use super::host_set::HostSet;
use super::reading::RaftMember;

/// A cause that a caller knows. The codes are open, since a runbook may name its own obstacles.
pub trait CauseCode: Copy {
    fn code(self) -> &'static str;
}

/// The servers that each cause is about, by its code.
pub(super) type Causes = BTreeMap<String, HostSet>;

#[derive(Clone, Debug, Default, Serialize)]
pub struct Advice {
    /// `healthy`, `degraded`, `outage` or `unknown`.
    pub state: QuorumHealth,
    /// The state in a sentence or two.
    pub summary: String,
    /// Whether there is one leader, with enough voters to commit.
    pub leads: bool,
    /// Whether that leader is shown to serve its clients, whatever else is unknown.
    pub serves: bool,
    /// The leader, if there is one and it can be reached.
    pub leader: Option<String>,
    /// The server whose configuration counts: the leader, or else the one with the newest copy.
    pub newest: Option<String>,
    /// The number of voters that an election needs.
    pub majority: usize,
    /// The members of the configuration that counts.
    pub members: Vec<RaftMember>,
    /// The members that are no host of the readings, and do not answer.
    pub gone: Vec<RaftMember>,
    /// The servers that a forced quorum keeps.
    pub survivors: HostSet,
    /// The servers that it fences; never outsiders or observers.
    pub lost: HostSet,
    /// The servers, sorted into groups.
    pub are: ServerGroups,
    /// A row for each server, for the output `hosts` of a survey.
    pub table: Vec<SurveyRow>,
    /// The hosts of each cause and each obstacle, by its code. The part `raft/causes` has the messages.
    pub causes: Causes,
    /// The name of the mildest way that is advised.
    pub next: Option<&'static str>,
    /// Start each server alone, read its last entry, and stop it again.
    pub ask: QuorumWay,
    /// Start members with their data.
    pub start: QuorumWay,
    /// Give the only voter its new address.
    pub readdress: QuorumWay,
    /// Add servers to the working cluster, one at a time.
    pub join: QuorumWay,
    /// Move their data aside, and add them again.
    pub replace: QuorumWay,
    /// Take members out of the configuration.
    pub remove: QuorumWay,
    /// Make the survivors the whole cluster, and fence the lost servers.
    pub force: QuorumWay,
    /// Restore a backup.
    pub restore: QuorumWay,
    /// Whether no reachable server has a copy to go on with.
    #[serde(skip)]
    pub lacks_copies: bool,
    /// The advice for a duty.
    pub fence: LateFence,
    /// The hosts whose writes each way may lose, by its name.
    pub at_risk: BTreeMap<&'static str, HostSet>,
}

/// The names of the ways, mildest first.
pub const WAYS: [&str; 8] = ["ask", "readdress", "start", "join", "replace", "remove", "force", "restore"];

/// The servers on which a cluster with a leader rests.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WorkingQuorum {
    pub servers: HostSet,
    /// How many of them it needs.
    pub needed: usize,
}

impl WorkingQuorum {
    /// Those of these servers without which the cluster would stop; none if it can spare them all.
    pub fn cannot_spare(&self, stopped: &[String]) -> HostSet {
        self.servers.intersection(stopped).only_if(self.servers.without(stopped).len() < self.needed)
    }
}

impl Advice {
    pub fn working_quorum(&self) -> Option<WorkingQuorum> {
        let servers = self.are.working.intersection(&self.are.voters);
        self.leads.then_some(WorkingQuorum { servers, needed: self.majority })
    }

    /// The servers that a cause is about.
    pub fn cause(&self, cause: impl CauseCode) -> &HostSet {
        static NONE: HostSet = HostSet::new();
        self.causes.get(cause.code()).unwrap_or(&NONE)
    }

    /// The ways with their names, mildest first.
    pub fn ways(&self) -> [(&'static str, &QuorumWay); 8] {
        let Self { ask, readdress, start, join, replace, remove, force, restore, .. } = self;
        let ways = [ask, readdress, start, join, replace, remove, force, restore];
        std::array::from_fn(|n| (WAYS[n], ways[n]))
    }
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum QuorumHealth {
    Healthy,
    Degraded,
    Outage,
    #[default]
    Unknown,
}

/// A way on. In order: stop `stop`, back up `backup`, act on `first` together, wait for a leader that commits, and act on
/// each of `later`.
#[derive(Clone, Debug, Default, Serialize)]
pub struct QuorumWay {
    /// `first` and `later`. Empty if this way is not advised.
    pub hosts: HostSet,
    /// The servers to stop beforehand.
    pub stop: HostSet,
    /// The copies that may be overruled.
    pub backup: HostSet,
    /// The servers to act on together. If the copies differ, they are so few that only the newest can win.
    pub first: HostSet,
    /// The servers to act on one by one, once a leader commits.
    pub later: HostSet,
    /// The servers that may have acknowledged writes which the cluster will lack.
    pub loses: HostSet,
    /// Those of them that can be reached and are newer, of another history, or unknown. A run needs `discard_data` for
    /// them.
    pub gives_up: HostSet,
    /// The servers that an election leaves out, since they cannot be reached or read. They may have the last writes if other disks went back in time.
    pub silent: HostSet,
    /// `loses` and `silent` in words; empty if nothing is lost.
    pub warning: String,
    /// Why a quorum is not forced.
    pub refused: Option<QuorumRefusal>,
    /// The `server`, `index` and `term` if a forced quorum starts from a snapshot. Only `inspect` advises that.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub from_snapshot: Option<FromSnapshot>,
}

/// The survivor of a forced quorum that gives up its corrupt log.
#[derive(Clone, Debug, Serialize)]
pub struct FromSnapshot {
    pub server: String,
    /// The last entry that it keeps.
    pub index: u64,
    /// The term that its new log must begin with.
    pub term: u64,
}

/// Why a quorum is not forced, or a lost server is not fenced.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum QuorumRefusal {
    /// A survivor knows a leader.
    Leader,
    /// The survivors have no leader, so a lost server may have the best copy.
    NoLeader,
    /// The cluster needs a lost server for its quorum.
    Needed,
    /// No survivor has a copy that was read.
    NoData,
    /// A copy cannot be read.
    Unread,
    /// Each of two copies may have writes that the other lacks.
    TwoHistories,
    /// A server that cannot be asked may still vote.
    MayRun,
    /// A milder way gives a leader.
    Milder,
    /// A person must mend a server first.
    Obstacle,
    /// The servers could elect a leader if they reached each other.
    Partition,
    /// The newest copy is corrupt.
    Damaged,
    /// A survivor with older data could win.
    OlderMayWin,
}

/// The late fence of lost servers that have returned.
#[derive(Clone, Debug, Default, Serialize)]
pub struct LateFence {
    /// The servers to fence.
    pub hosts: HostSet,
    /// Those that have, or may have, entries beyond the copy that the recovery kept.
    pub loses: HostSet,
    /// Of these, the ones with an entry that the kept copy has with another content.
    pub differ: HostSet,
    /// The possible loss, in words.
    pub warning: String,
    /// The reason not to fence: `no_leader` or `needed`.
    pub refused: Option<QuorumRefusal>,
}

/// The servers, sorted by what they are.
#[derive(Clone, Debug, Default, Serialize)]
pub struct ServerGroups {
    /// Client agents, and servers of other clusters.
    pub outsiders: HostSet,
    /// Servers that SSH does not reach.
    pub silent: HostSet,
    /// Unreachable servers whose Raft port answers.
    pub alive: HostSet,
    /// Servers without an obstacle.
    #[serde(rename = "able")]
    pub operable: HostSet,
    /// Servers that a partition cuts off.
    #[serde(rename = "cut")]
    pub partitioned: HostSet,
    /// Servers whose last entry is known.
    pub read: HostSet,
    /// Servers without an entry.
    pub empty: HostSet,
    /// Servers with a corrupt copy.
    pub damaged: HostSet,
    /// Servers whose copy cannot be read.
    pub unknown: HostSet,
    /// Servers outside the cluster that are newer, or of another history.
    pub ahead: HostSet,
    /// Servers that a fellow member has dropped in a later configuration. No way is advised while one of them leads.
    pub stale: HostSet,
    /// Servers in the configuration.
    pub members: HostSet,
    /// Members with a vote.
    pub voters: HostSet,
    /// Members with a new address.
    pub moved: HostSet,
    /// Servers that lead.
    pub leaders: HostSet,
    /// Servers that know a leader.
    #[serde(rename = "led")]
    pub with_leader: HostSet,
    /// Servers that know a leader, have not moved, and have their vote.
    pub working: HostSet,
    /// Servers that elect a leader once all of them run.
    pub electors: HostSet,
}

/// A line of a survey's table. `None` is not known.
#[derive(Clone, Debug, Serialize)]
pub struct SurveyRow {
    pub server: String,
    pub reachable: bool,
    pub running: Option<bool>,
    pub voter: Option<bool>,
    pub leader: Option<bool>,
    pub index: Option<u64>,
    pub why: String,
}

/// The words for what is lost with these servers.
pub(super) fn warning(loses: &[String]) -> String {
    if loses.is_empty() { String::new() } else { format!("writes that only {} may have", loses.join(", ")) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cluster_spares_only_what_its_majority_allows() {
        let needed = |working: &str, stopped: &str| {
            let quorum = WorkingQuorum { servers: HostSet::of(working.split(' ')), needed: 2 };
            quorum.cannot_spare(&HostSet::of(stopped.split(' '))).join(" ")
        };
        let rows =
            [("a b c", "c", ""), ("a b c", "b c", "b c"), ("b c", "c", "c"), ("b c", "a", ""), ("b c", "a c", "c")];
        for (working, stopped, expected) in rows {
            assert_eq!(needed(working, stopped), expected, "{working} without {stopped}");
        }
    }
}
