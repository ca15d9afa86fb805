//! Compares each output that a runbook reads with the truth.

use refloat_quorum::{Advice, QuorumHealth, QuorumRefusal, QuorumWay};

use super::judge::{ModelVerdict, require};
use super::log::{ModelConfig, NAMES, ServerBits, each, has, those};
use super::readings::{OUTSIDER, number, set};
use super::world::ModelWorld;

fn within(some: ServerBits, all: ServerBits) -> bool {
    some & !all == 0
}

impl ModelWorld {
    /// The servers whose sound copy a reading shows.
    fn shown(&self) -> ServerBits {
        self.with_data() & self.reachable() & !self.unread() & !self.damaged
    }

    /// The servers that answer and name a leader.
    fn naming(&self) -> ServerBits {
        those(self.answering(), |server| self.leaders[server].is_some())
    }

    /// The copies of which a reading shows that Raft would prefer them to this one.
    fn newer_than(&self, kept: usize) -> ServerBits {
        let told = self.with_data() & self.reachable() & !self.unread() & !self.torn;
        those(told, |server| self.log(server).last() > self.log(kept).last())
    }
}

/// Checks the outputs that say what is. `lost` are the servers that a person has given up.
pub fn facts(world: &ModelWorld, advice: &Advice, lost: ServerBits) -> ModelVerdict {
    kinds(world, advice)?;
    leaders(world, advice, lost)?;
    configuration(world, advice, lost)?;
    require(advice.table.len() == world.all.count_ones() as usize + 1, "the table lacks a host")?;
    for row in advice.table.iter().filter(|row| row.server != NAMES[OUTSIDER]) {
        let is = |set| has(set, number(&row.server));
        let seen = is(world.reachable()).then_some((is(world.up), is(world.claiming() & world.answering())));
        require(row.reachable == seen.is_some() && row.running.zip(row.leader) == seen, "the table is wrong")?;
    }
    for (name, way) in advice.ways() {
        let named = set(&way.loses) | set(&way.silent) | if name == "start" { set(&advice.ask.hosts) } else { 0 };
        require(set(&advice.at_risk[name]) == named & world.all, "`at_risk` is wrong")?;
        require(set(&way.hosts) == set(&way.first) | set(&way.later), "`hosts` is not `first` and `later`")?;
        require(within(set(&way.backup), world.reachable()), "a silent host is to be backed up")?;
        require(within(set(&way.gives_up), set(&way.loses) & set(&way.backup)), "a copy is given up unannounced")?;
        let is_told = |host: &String| way.warning.split([' ', ',']).any(|word| word == host);
        require(way.loses.iter().chain(&way.silent).all(is_told), "a warning lacks a host")?;
    }
    force(world, advice, lost)
}

fn kinds(world: &ModelWorld, advice: &Advice) -> ModelVerdict {
    let are = &advice.are;
    let seen = world.reachable() & !world.unread();
    let able = world.reachable() & !world.hung & !world.blocked & !world.full;
    for (found, truth, rule) in [
        (&are.outsiders, 1 << OUTSIDER, "`are.outsiders` is wrong"),
        (&are.silent, world.silent, "`are.silent` is wrong"),
        (&are.alive, world.silent & world.up & world.in_sight(), "`are.alive` is wrong"),
        (&are.operable, able, "`are.able` is wrong"),
        (&are.read, world.shown(), "`are.read` is wrong"),
        (&are.empty, seen & !world.with_data(), "`are.empty` is wrong"),
        (&are.damaged, seen & world.damaged, "`are.damaged` is wrong"),
        (&are.unknown, world.unread(), "`are.unknown` is wrong"),
        (&are.leaders, world.claiming() & world.answering(), "`are.leaders` is wrong"),
        (&advice.causes["silent"], world.silent, "the cause `silent` is wrong"),
        (&advice.causes["disk_full"], world.full & world.reachable(), "the cause `disk_full` is wrong"),
        (&advice.causes["crash"], world.blocked & world.reachable(), "the cause `crash` is wrong"),
        (&advice.causes["partition"], set(&are.partitioned), "the cause `partition` is wrong"),
    ] {
        require(set(found) == truth, rule)?;
    }
    for (code, truth, rule) in [
        ("no_answer", world.hung, "a server that answers is called hung"),
        ("unread", world.unread(), "a copy that was read is called unread"),
        ("damaged", world.damaged, "a sound copy is called damaged"),
        ("newer_data", set(&are.ahead), "`newer_data` names a copy that is not ahead"),
        ("two_histories", set(&are.ahead), "`two_histories` names a copy that is not ahead"),
    ] {
        require(within(set(&advice.causes[code]), truth), rule)?;
    }
    require(are.partitioned.is_empty() || world.far | world.deaf != 0, "a sound network is called cut")
}

fn leaders(world: &ModelWorld, advice: &Advice, lost: ServerBits) -> ModelVerdict {
    let led = set(&advice.are.with_leader);
    let working = set(&advice.are.working);
    require(within(led, world.naming() & !lost), "a server without a leader is called led")?;
    require(within(working, led), "a server without a leader is called working")?;
    let leader = advice.leader.as_deref().map(number);
    require(leader.is_none_or(|leader| has(world.claiming() & world.reachable(), leader)), "`leader` does not lead")?;
    // a leader that cannot be asked or read may have a majority, or not
    let is_open = world.silent | world.hung | world.stalled | world.unread() | world.deaf | lost == 0;
    let only_leader = if world.claiming().is_power_of_two() { world.leader() } else { None };
    let Some(true_leader) = only_leader else {
        return require(
            !advice.leads || !is_open || advice.state == QuorumHealth::Outage,
            "`leads` holds, and no writes are taken",
        );
    };
    let sound = world.followers(true_leader) & world.storing();
    let in_place = !(world.log(true_leader).config.moved ^ world.moved) & world.log(true_leader).config.voters;
    require(!is_open || advice.leads && leader == Some(true_leader), "a working leader is not named")?;
    require(!is_open || within(sound, led) && within(sound & in_place, working), "a working server is not called so")
}

fn configuration(world: &ModelWorld, advice: &Advice, lost: ServerBits) -> ModelVerdict {
    let are = &advice.are;
    let led = set(&advice.are.with_leader);
    let copies = world.shown() & !lost;
    let Some(newest) = advice.newest.as_deref().map(number) else {
        require(led != 0 || copies == 0, "no copy is called the newest")?;
        return require(advice.members.is_empty() && are.members.is_empty(), "there are members without a copy");
    };
    require(has(copies, newest), "`newest` has no copy in use")?;
    let is_chosen = led != 0 || world.history.is_some();
    require(is_chosen || world.newer_than(newest) & copies == 0, "`newest` is not the newest")?;
    require(
        advice
            .leader
            .as_deref()
            .map(number)
            .is_none_or(|server| server == newest || !has(copies & world.answering(), server)),
        "the leader is not `newest`",
    )?;
    let ModelConfig { members, voters, moved } = world.log(newest).config;
    let of = |all: &[refloat_quorum::RaftMember], voters_only: bool| {
        all.iter()
            .filter(|member| member.voter || !voters_only)
            .fold(0, |set, member| set | 1 << number(&member.address))
    };
    require((of(&advice.members, false), of(&advice.members, true)) == (members, voters), "`members` is wrong")?;
    require(of(&advice.gone, false) == members & !world.all, "`gone` is wrong")?;
    require(advice.majority == voters.count_ones() as usize / 2 + 1, "`majority` is wrong")?;
    // a silent host is known only by its address
    let known = world.reachable() | world.all & !(moved ^ world.moved);
    require((set(&are.members), set(&are.voters)) == (members & known, voters & known), "`are.members` is wrong")?;
    require(set(&are.moved) == members & world.reachable() & (moved ^ world.moved), "`are.moved` is wrong")?;
    require(within(world.newer_than(newest) & !led & !lost, set(&are.ahead)), "a newer copy is not called ahead")?;
    require(
        those(set(&are.ahead), |server| world.logs[server] == world.logs[newest]) == 0,
        "an equal copy is called ahead",
    )?;
    let electors = ModelWorld { up: set(&are.electors), stalled: 0, leaders: [None; 5], ..*world };
    require(electors.up == 0 || electors.must_win() != 0, "`are.electors` elect nobody")
}

fn force(world: &ModelWorld, advice: &Advice, lost: ServerBits) -> ModelVerdict {
    let QuorumWay { hosts, gives_up, refused, .. } = &advice.force;
    let survivors = set(&advice.survivors);
    let kept = world.all & !lost;
    require(hosts.is_empty() == refused.is_some(), "a force has hosts and a refusal, or neither")?;
    require(refused.is_some() || set(hosts) == survivors, "a force has other hosts than the survivors")?;
    require(survivors & set(&advice.lost) == 0, "a survivor is lost")?;
    require(within(world.all & !world.observers, survivors | set(&advice.lost)), "a server is neither kept nor lost")?;
    let newest = advice.newest.as_deref().map(number);
    let newer = newest.map_or(0, |newest| world.newer_than(newest));
    require(within(newer | world.unread(), set(gives_up)), "a newer or unknown copy is not in `gives_up`")?;
    let older =
        |newest| those(survivors & world.with_data(), |server| world.log(server).last() < world.log(newest).last());
    let copies = world.with_data() & world.reachable();
    let is_true = match refused {
        None => true,
        Some(QuorumRefusal::Leader) => world.naming() & kept != 0,
        Some(QuorumRefusal::NoData) => survivors == 0 || !within(survivors, world.shown()),
        Some(QuorumRefusal::Unread) => world.unread() & kept != 0,
        Some(QuorumRefusal::TwoHistories) => {
            each(copies).any(|server| world.logs[server] != newest.and_then(|server| world.logs[server]))
        }
        Some(QuorumRefusal::MayRun) => world.hung | world.silent & world.up != 0,
        Some(QuorumRefusal::Milder) => advice.next.is_some() || !advice.are.electors.is_empty(),
        Some(QuorumRefusal::Obstacle) => {
            let config = newest.map(|server| (server, world.log(server).config));
            // a majority needs no force, but its start waits for a server that hangs or cannot be read
            let waits =
                world.hung | world.unread() != 0 && config.is_some_and(|(_, config)| config.is_quorum(copies & kept));
            world.blocked | world.full != 0 || waits || config.is_some_and(|(own, config)| config.voters == 1 << own)
        }
        Some(QuorumRefusal::Partition) => world.far | world.deaf != 0,
        Some(QuorumRefusal::Damaged) => world.damaged & kept != 0,
        Some(QuorumRefusal::OlderMayWin) => {
            newest.is_some_and(|server| ModelConfig::of(survivors).is_quorum(older(server)))
        }
        Some(QuorumRefusal::NoLeader | QuorumRefusal::Needed) => false,
    };
    require(is_true, "a force is refused for a false reason")
}
