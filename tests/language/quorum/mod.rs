//! A model of Raft that checks `refloat::quorum::advise`, and shares no code with it. `docs/quorum.md` describes it.
//!
//! `make quorums` builds this folder without the rest of the tests, so it uses nothing of them but the seed.

mod checker;
mod clusters;
mod examples;
mod judge;
mod log;
mod pasts;
mod person;
mod raft;
mod readings;
mod runbooks;
mod world;

use crate::support::seed;
use checker::Checker;

#[test]
fn advice_holds_on_small_clusters() {
    let mut checker = Checker::in_turn(seed());
    for (size, complications) in [(1, 1), (2, 0), (3, 0)] {
        clusters::every(size, complications, &mut |world| checker.check(world));
    }
    checker.finish("up to 3 servers");
}

#[test]
fn advice_holds_on_sampled_clusters() {
    let seed = seed();
    let mut checker = Checker::in_turn(seed);
    for (size, count) in [(2, 300), (3, 900), (4, 100), (5, 100)] {
        clusters::sample(size, count, seed, &mut |world| checker.check(world));
    }
    checker.finish("a sample of 2 to 5 servers");
}

/// A piece of `make quorums`: `REFLOAT_PIECE=4:1` is every cluster of four servers with at most one complication.
#[test]
#[ignore = "takes minutes: make quorums"]
fn campaign_of_quorums() {
    let piece = std::env::var("REFLOAT_PIECE").unwrap_or_else(|_| "2:0".to_owned());
    let numbers: Vec<usize> = piece.split(':').map(|it| it.parse().expect("a number")).collect();
    let [size @ 1..=5, complications] = numbers[..] else { panic!("REFLOAT_PIECE is SERVERS:COMPLICATIONS") };
    let mut checker = if size > 3 { Checker::in_turn(seed()) } else { Checker::default() };
    clusters::every(size, complications, &mut |world| checker.check(world));
    checker.finish(&piece);
}
