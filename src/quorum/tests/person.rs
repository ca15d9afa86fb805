//! A person who mends the causes that the advice names, and nothing else.

use refloat_quorum::Advice;

use super::log::{ServerBits, each, those};
use super::readings::set;
use super::world::ModelWorld;

/// The causes that a person turns to, in this order.
const CAUSES: [&str; 15] = [
    "crash",
    "disk_full",
    "no_answer",
    "partition",
    "unread",
    "two_leaders",
    "two_histories",
    "newer_data",
    "damaged",
    "requests_hang",
    "diverged",
    "catching_up",
    "election",
    "requests_fail",
    "silent",
];

/// The first cause whose remedy changes something, with the states that it can lead to.
pub fn mend(world: ModelWorld, advice: &Advice) -> Option<(&'static str, Vec<ModelWorld>)> {
    CAUSES.into_iter().find_map(|code| {
        let hosts = set(advice.causes.get(code)?);
        let mended = if hosts == 0 { Vec::new() } else { remedies(world, code, hosts) };
        let is_wait = matches!(code, "catching_up" | "election" | "requests_hang" | "requests_fail");
        let ends: Vec<_> =
            mended.into_iter().filter(|next| is_wait || *next != world).flat_map(ModelWorld::wait).collect();
        (!ends.is_empty() && !ends.contains(&world)).then_some((code, ends))
    })
}

fn remedies(mut world: ModelWorld, code: &str, hosts: ServerBits) -> Vec<ModelWorld> {
    match code {
        "crash" => {
            // the reason of a crash shows whether the copy is damaged
            world.hidden &= !(hosts & world.damaged);
            world.blocked &= !hosts;
        }
        "disk_full" => world.full &= !hosts,
        "no_answer" => world.stop(hosts & world.hung),
        "partition" => (world.far, world.deaf) = (0, 0),
        "unread" => world.hidden &= !hosts,
        "two_leaders" => {
            let without = |leader| {
                // both sides are read before one is stopped
                let mut world = ModelWorld { hidden: 0, ..world };
                world.stop(those(world.all, |server| world.leaders[server] == Some(leader)));
                world
            };
            return each(hosts).map(without).collect();
        }
        "two_histories" if world.history.is_none() => {
            let copies = world.with_data() & world.reachable() & !world.damaged & !world.unread();
            return each(copies).map(|server| ModelWorld { history: Some(server), ..world }).collect();
        }
        "two_histories" | "newer_data" | "damaged" | "diverged" => world.wipe(hosts),
        "requests_hang" => world.stalled = 0,
        "catching_up" => world = world.add(hosts),
        "silent" => world.silent &= !hosts,
        _ => {}
    }
    vec![world]
}
