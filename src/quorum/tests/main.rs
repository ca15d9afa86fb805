//! A model of Raft that checks `refloat_quorum::advise`, and shares no code with it. `docs/how-it-is-tested.md` describes it.

mod checker;
mod clusters;
mod examples;
mod floors;
mod judge;
mod log;
mod outputs;
mod pasts;
mod person;
mod raft;
mod readings;
mod runbooks;
mod world;

use std::sync::Mutex;

use checker::ModelChecker;
use clusters::ModelLimits;

/// Chooses the samples: 1 in the gate, and the date in `make nightly`.
fn seed() -> u64 {
    std::env::var("REFLOAT_SEED").map_or(1, |text| text.parse().expect("REFLOAT_SEED is a number"))
}

#[test]
fn advice_holds_on_small_clusters() {
    let mut checker = ModelChecker::in_turn(seed());
    for (size, faults) in [(1, 1), (2, 0), (3, 0)] {
        clusters::every(size, ModelLimits { faults, complications: faults }, |_| true, &mut |world| {
            checker.check(world);
        });
    }
    checker.finish("up to 3 servers without faults");
}

#[test]
fn advice_holds_with_each_refusal() {
    let mut checker = ModelChecker::default();
    for condition in 0..clusters::CONDITIONS.len() {
        clusters::with_condition(condition, &mut |world| checker.check_forces(&world));
    }
    clusters::every(2, ModelLimits { faults: 0, complications: 0 }, |_| true, &mut |world| {
        checker.check_forces(&world);
    });
    checker.finish("each condition, with any servers lost");
    checker.count_refusals();
}

#[test]
fn advice_holds_on_sampled_clusters() {
    let seed = seed();
    let mut checker = ModelChecker::in_turn(seed);
    for (size, count) in [(2, 300), (3, 900), (4, 100), (5, 100)] {
        clusters::sample(size, count, seed, &mut |world| checker.check(world));
    }
    checker.finish("a sample of 2 to 5 servers");
}

/// A piece of `quorums.sh`: `REFLOAT_PIECE=4:2:1` is every cluster of four servers with at most two faults, of which one may be
/// a complication.
#[test]
#[ignore = "needs an optimized build: quorums.sh"]
fn campaign_of_quorums() {
    let piece = std::env::var("REFLOAT_PIECE").unwrap_or_else(|_| "2:0:0".to_owned());
    let numbers: Vec<usize> = piece.split(':').map(|number| number.parse().expect("a number")).collect();
    let [size @ 1..=5, faults, complications] = numbers[..] else { panic!("a piece is SERVERS:FAULTS:COMPLICATIONS") };
    let turn = (size > 2 && std::env::var_os("REFLOAT_ALL_GUARDS").is_none()).then(seed);
    let taken = Mutex::new(std::collections::HashSet::new());
    let work = || {
        let mut checker = turn.map_or_else(ModelChecker::default, ModelChecker::in_turn);
        let takes = |past| taken.lock().expect("no panic").insert(past);
        clusters::every(size, ModelLimits { faults, complications }, takes, &mut |world| checker.check(world));
        checker.finish(&piece);
    };
    std::thread::scope(|scope| {
        for _ in 0..std::thread::available_parallelism().map_or(1, usize::from) {
            scope.spawn(work);
        }
    });
}
