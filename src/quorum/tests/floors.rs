//! The start from a snapshot: clusters of the model in which some logs are damaged, each beside a sound snapshot.

use refloat_quorum::{ClusterReading, SnapshotFloor, advise};

use super::clusters::{self, ModelLimits};
use super::judge::{ModelVerdict, choice, require, spares_others};
use super::log::{ModelLog, each, has, subsets};
use super::readings::{members, number, set};
use super::world::ModelWorld;

/// Checks the advice if each snapshot lacks so many writes. Counts the starts from one.
fn check(world: &ModelWorld, lag: usize, starts: &mut usize) -> ModelVerdict {
    let floor = |server| if lag == 0 { Some(world.log(server)) } else { world.log(server).writes().nth(lag) };
    let told =
        |log: ModelLog| SnapshotFloor { term: log.term, index: log.index, servers: members(log.config), since: 0 };
    let mut cluster = ClusterReading { starts_from_snapshot: true, ..world.read() };
    for reading in cluster.servers.iter_mut().filter(|reading| has(world.torn & !world.unread(), number(&reading.name)))
    {
        reading.log.floor = floor(number(&reading.name)).map(told);
        reading.log.applied = reading.log.floor.as_ref().map(|floor| floor.index);
    }
    let advice = advise(&cluster);
    let way = &advice.force;
    let readable = world.with_data() & world.reachable() & !world.unread();
    let Some(first) = way.hosts.first().map(|name| number(name)) else { return Ok(()) };
    let kept = if way.from_snapshot.is_some() {
        floor(first)
    } else {
        advice.newest.as_ref().map(|name| world.log(number(name)))
    };
    let kept = kept.ok_or("nothing is kept")?;
    let mut sound = each(readable & world.torn)
        .filter_map(floor)
        .chain(each(readable & !world.damaged).map(|server| world.log(server)));
    require(!sound.any(|log| log.holds(kept) && log.index > kept.index), "a better copy or snapshot is given up")?;
    let Some(start) = &way.from_snapshot else { return Ok(()) };
    *starts += 1;
    spares_others(world, &advice)?;
    choice(world, "snapshot", way, 0)?;
    require(world.writers() & world.in_sight() == 0, "a working cluster is interrupted")?;
    let unfenced = world.all & !world.observers & !set(&advice.lost) | set(&way.hosts);
    require(unfenced == 1 << first, "a server that forgot its votes meets old members")?;
    require(each(world.with_data()).all(|server| world.log(server).term < start.term), "a term is used twice")?;
    for write in
        each(world.with_data()).flat_map(|server| world.log(server).writes()).filter(|write| !kept.holds(*write))
    {
        let holders = world.holding(write);
        // no reading tells two entries of one term and index apart
        let has_twin = kept.writes().any(|own| own.last() == write.last());
        require(holders & set(&way.loses) != 0 || has_twin, "a write is lost without a word")?;
        require(holders & readable == 0 || holders & set(&way.backup) != 0, "a write is lost without a backup")?;
    }
    Ok(())
}

#[test]
fn advice_holds_with_snapshots() {
    let mut starts = 0;
    let mut visit = |world: ModelWorld| {
        for torn in subsets(world.with_data() & world.reachable() & !world.up) {
            let world = ModelWorld { torn: world.torn | torn, damaged: world.damaged | torn, ..world };
            for lag in [0, 1] {
                assert_eq!(check(&world, lag, &mut starts), Ok(()), "snapshots lack {lag} writes in {world}");
            }
        }
    };
    for (size, faults) in [(1, 1), (2, 1), (3, 0)] {
        clusters::every(size, ModelLimits { faults, complications: faults }, |_| true, &mut visit);
    }
    for size in 3..=5 {
        clusters::sample(size, 1000, 1, &mut visit);
    }
    assert!(starts > 1000, "{starts}");
}
