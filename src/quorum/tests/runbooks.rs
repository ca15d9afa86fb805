//! Follows a way as a runbook would, through every order of starts and every election.

use refloat_quorum::{Advice, QuorumWay};

use super::log::{ModelConfig, ModelLog, ServerBits, each, has};
use super::readings::{number, set};
use super::world::ModelWorld;

/// Every state that a way can end in.
pub fn follow(mut world: ModelWorld, name: &str, way: &QuorumWay, advice: &Advice) -> Vec<ModelWorld> {
    let first = set(&way.first);
    world.stop(set(&way.stop));
    match name {
        "force" | "readdress" => {
            world.wipe(if name == "force" { set(&advice.lost) & world.reachable() } else { 0 });
            world.stop(first);
            for server in each(first) {
                world.logs[server] = world.logs[server].map(|log| log.force(world.config_of(first)));
            }
        }
        "restore" => {
            world.wipe(first);
            let backup = ModelLog::found(world.config_of(first), Some(9));
            each(first).for_each(|server| world.logs[server] = Some(backup));
        }
        _ => {}
    }
    let mut worlds = if name == "ask" { vec![world.replicate()] } else { start_together(world, first) };
    for server in way.later.iter().map(|name| number(name)) {
        worlds = distinct(worlds.into_iter().flat_map(|world| act(world, name, server)));
    }
    distinct(
        worlds
            .into_iter()
            .map(|world| ModelWorld { history: if world.led() == 0 { world.history } else { None }, ..world }),
    )
}

fn distinct(worlds: impl Iterator<Item = ModelWorld>) -> Vec<ModelWorld> {
    worlds.fold(Vec::new(), |mut found, world| {
        found.extend((!found.contains(&world)).then_some(world));
        found
    })
}

/// Starts servers in every order, with any election between two starts, and waits.
pub fn start_together(world: ModelWorld, servers: ServerBits) -> Vec<ModelWorld> {
    let mut states = vec![(world, servers & !world.up)];
    let mut ends = Vec::new();
    let mut done = 0;
    while let Some(&(world, left)) = states.get(done) {
        done += 1;
        if left == 0 {
            ends.extend(world.wait());
            continue;
        }
        let mut meanwhile = Vec::new();
        world.unfold(&mut meanwhile);
        for (mut next, server) in meanwhile.into_iter().flat_map(|world| each(left).map(move |server| (world, server)))
        {
            next.start(server);
            let state = (next, left & !(1 << server));
            states.extend((!states.contains(&state)).then_some(state));
        }
    }
    distinct(ends.into_iter())
}

/// Acts on one server of `later`. All but `ask` need a leader that commits.
fn act(mut world: ModelWorld, name: &str, server: usize) -> Vec<ModelWorld> {
    let bit = 1 << server;
    if name == "ask" {
        let stopped = |mut world: ModelWorld| {
            world.hidden &= !(bit & world.up);
            world.stop(bit);
            world.replicate()
        };
        return start_together(world, bit).into_iter().map(stopped).collect();
    }
    let Some(leader) = world.leader() else { return vec![world] };
    match name {
        "remove" => {
            world.reconfigure(leader, world.log(leader).config.without(bit));
            world.wait()
        }
        "join" | "replace" => {
            world.wipe(if name == "replace" { bit } else { 0 });
            start_together(world, bit).into_iter().flat_map(|world| world.add(bit).wait()).collect()
        }
        _ => start_together(world, bit),
    }
}

impl ModelWorld {
    /// The leader that takes writes from clients of the hosts that can be reached.
    pub fn leader(&self) -> Option<usize> {
        each(self.writers()).find(|server| self.followers(*server) & self.answering() != 0)
    }

    fn config_of(&self, voters: ServerBits) -> ModelConfig {
        ModelConfig { moved: self.moved & voters, ..ModelConfig::of(voters) }
    }

    /// Lists the servers that the leader reaches at their address, with the vote that they are meant to have.
    pub fn add(mut self, servers: ServerBits) -> Self {
        let Some(leader) = self.leader() else { return self };
        let servers = servers & self.side(leader) & self.storing();
        let rest = self.log(leader).config.without(servers);
        let keeps_vote = !self.observers | self.log(leader).config.voters;
        let config = ModelConfig {
            members: rest.members | servers,
            voters: rest.voters | servers & keeps_vote,
            moved: rest.moved | servers & self.moved,
        };
        if has(config.voters, leader) {
            self.reconfigure(leader, config);
        }
        self
    }
}
