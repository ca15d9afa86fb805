//! Compares advice, and the ends of following it, with the truth.

use refloat_quorum::{Advice, QuorumHealth, QuorumWay, ServingState};

use super::log::{ModelLog, ServerBits, each, has, those};
use super::readings::{OUTSIDER, set};
use super::world::{ModelWorld, ReadingDetail};

/// The rule that was broken.
pub type ModelVerdict = Result<(), &'static str>;

pub fn require(holds: bool, otherwise: &'static str) -> ModelVerdict {
    if holds { Ok(()) } else { Err(otherwise) }
}

impl ModelWorld {
    /// Whether every server answers, stores, and follows one leader in its place.
    fn is_healthy(&self) -> bool {
        self.leader().is_some_and(|leader| {
            let config = self.log(leader).config;
            self.followers(leader) & self.answering() & self.storing() == self.all
                && self.deaf == 0
                && (config.members, config.voters | self.observers, config.moved) == (self.all, self.all, self.moved)
        })
    }

    /// Whether a majority has its data, and nothing is wrong but servers that are stopped, dead, empty or behind.
    fn is_plain(&self) -> bool {
        let odd = self.hung
            | self.stalled
            | self.full
            | self.far
            | self.deaf
            | self.blocked
            | self.damaged
            | self.hidden
            | self.moved;
        let copies = self.with_data() & self.reachable();
        let is_newest = |newest: ModelLog| {
            let config = newest.config;
            (config.members, config.voters | self.observers) == (self.all, self.all)
                && config.is_quorum(copies)
                && each(copies).all(|server| newest.covers(self.log(server)) && self.log(server).config == config)
        };
        odd | self.silent & self.up == 0 && each(copies & !self.observers).any(|server| is_newest(self.log(server)))
    }
}

/// Checks the state, and whom the ways touch.
pub fn claims(world: &ModelWorld, advice: &Advice) -> ModelVerdict {
    let is_served =
        those(world.answering(), |server| world.serves(server) == ServingState::Ok) != 0 && world.leader().is_some();
    match advice.state {
        QuorumHealth::Healthy => require(world.is_healthy(), "a sick cluster is called healthy")?,
        QuorumHealth::Degraded => require(world.writers() != 0, "a cluster that takes no writes is called degraded")?,
        QuorumHealth::Outage => {
            require(!is_served || world.claiming().count_ones() > 1, "a working cluster is called an outage")?;
        }
        QuorumHealth::Unknown => {
            // no reading tells whether a store on a full disk has room in its file
            require(world.silent | world.hung | world.unread() | world.full != 0, "all was read, and is unknown")?;
        }
    }
    let is_shown = world.is_healthy() && world.unread() == 0;
    require(!is_shown || advice.state == QuorumHealth::Healthy, "a healthy cluster is not called so")?;
    require(!world.is_healthy() || advice.next.is_none(), "a healthy cluster is to be changed")?;
    if world.is_plain() {
        let is_calm = |way: &QuorumWay| way.hosts.is_empty() || way.loses.is_empty();
        require(advice.ways().iter().all(|(_, way)| is_calm(way)), "an intact majority is warned of a loss")?;
        let is_asleep = world.writers() == 0 && world.may_win() == 0 && world.leaders == [None; 5];
        require(!is_asleep || advice.next == Some("start"), "an intact majority is not started")?;
    }
    spares_others(world, advice)
}

pub fn spares_others(world: &ModelWorld, advice: &Advice) -> ModelVerdict {
    let fenced = set(&advice.lost) | set(&advice.fence.hosts);
    let touched = advice.ways().iter().fold(fenced, |all, (_, way)| all | set(&way.hosts) | set(&way.stop));
    require(!has(touched, OUTSIDER), "an outsider is changed")?;
    let has_no_vote = |server| world.logs.iter().flatten().all(|log| !has(log.config.voters, server));
    require(fenced & those(world.observers, has_no_vote) == 0, "an observer is fenced")
}

/// Checks that a way is needed, and can be followed. `given_up` are the servers that a person has called lost.
pub fn choice(world: &ModelWorld, name: &str, way: &QuorumWay, given_up: ServerBits) -> ModelVerdict {
    require(way.loses.is_empty() || !way.warning.is_empty(), "a loss has no warning")?;
    require(name == "remove" || set(&way.hosts) & world.silent == 0, "a silent host is to be changed")?;
    let intact = world.with_data() & world.reachable() & !world.damaged & !given_up;
    match name {
        "restore" => require(intact == 0, "a backup is restored over a usable copy"),
        "remove" => require(set(&way.hosts) & world.up & world.in_sight() == 0, "a running member is removed"),
        "force" => {
            let is_chosen =
                |server| world.history.is_none_or(|chosen| world.log(server).config == world.log(chosen).config);
            // Raft replaces entries in a log, and does not take back those that a server has applied
            let is_fork = |one: ModelLog, other: ModelLog| !one.covers(other) && !other.covers(one);
            let has_applied_others = |server| {
                world.detail == ReadingDetail::TermsAndCommits
                    && world.history.is_some()
                    && each(set(&way.hosts) & intact).any(|kept| is_fork(world.log(server), world.log(kept)))
            };
            let up = those(intact, |server| is_chosen(server) && !has_applied_others(server));
            let mended = ModelWorld { up, hung: 0, full: 0, stalled: 0, far: 0, deaf: 0, leaders: [None; 5], ..*world };
            let keeps_all =
                |server| each(set(&way.hosts) & intact).all(|kept| world.log(server).covers(world.log(kept)));
            require(those(mended.must_win(), keeps_all) == 0, "a quorum is forced though a start would do")
        }
        _ => Ok(()),
    }
}

/// Checks one end of a way.
pub fn outcome(before: &ModelWorld, after: &ModelWorld, way: &QuorumWay) -> ModelVerdict {
    let had = before.writers() & before.in_sight();
    let has_now = after.writers() & after.in_sight();
    let named = set(&way.loses) | set(&way.silent);
    let sides = has_now & !((before.silent | before.unread()) & named);
    require(sides.count_ones() <= had.count_ones().max(1), "two sides take writes")?;
    require(before.leader().is_none() || after.leader().is_some(), "a working cluster is interrupted")?;
    let is_continued = |log: ModelLog| each(before.writers()).any(|server| log.covers(before.log(server)));
    let new_leaders = those(has_now, |server| !is_continued(after.log(server)));
    for server in each(before.with_data()) {
        for write in before.log(server).writes() {
            let lacking = if has_now & after.holding(write) == 0 { new_leaders } else { 0 };
            let is_erased = after.holding(write) == 0;
            if lacking == 0 && !is_erased {
                break;
            }
            // clients lacked it before, and the backup keeps the damaged copy that had it
            if lacking == 0 && has(before.torn & set(&way.backup), server) {
                continue;
            }
            let winner = each(lacking).next().or(after.leaders[server]).or(after.leader());
            let kept = winner.and_then(|leader| as_read(before, after.log(leader)));
            announced(before, before.holding(write), kept, way)?;
        }
    }
    let overwritten = those(before.torn, |server| after.logs[server] != before.logs[server]);
    require(overwritten & !set(&way.backup) == 0, "a corrupt copy is dropped without a backup")
}

/// The part of a leader's log that was there when the advice was given.
fn as_read(before: &ModelWorld, log: ModelLog) -> Option<ModelLog> {
    log.writes().find(|write| before.holding(*write) != 0)
}

/// Checks that the advice has told of a lost write, which these servers had.
fn announced(world: &ModelWorld, holders: ServerBits, kept: Option<ModelLog>, way: &QuorumWay) -> ModelVerdict {
    let reachable = holders & world.reachable();
    require(reachable == 0 || reachable & set(&way.backup) != 0, "a write is lost without a backup")?;
    let (term, index) = kept.map(ModelLog::last).unwrap_or_default();
    let is_outgrown = |server| world.log(server).term < term && world.log(server).index < index;
    // Raft compares logs by term and index, so nothing else tells a fork from a log that lags
    let has_twin =
        |server| kept.is_some_and(|kept| kept.writes().any(|write| write.last() == world.log(server).last()));
    let outgrown = those(reachable, |server| {
        is_outgrown(server) && (world.detail == ReadingDetail::LastEntry || has_twin(server))
    });
    let named = set(&way.loses) | set(&way.silent);
    require(holders & named | outgrown & set(&way.backup) != 0, "a write is lost without a word")
}
