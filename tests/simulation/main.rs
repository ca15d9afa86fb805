//! Holds the executor to the rules of a run. From a seed, `story` makes a runbook with accidents, `stage` plays it on simulated
//! hosts, and `judge` says whether what happened there keeps the rules.
//!
//! `mended` has the shortest story of each fault that was found.

mod campaign;
mod judge;
mod shrink;
mod stage;
mod story;

use std::fs;
use std::path::{Path, PathBuf};

use campaign::{Campaign, Trial, describe, shortest, try_story};
use story::Story;

const FIXED_SEEDS: u64 = 100;

fn read_story(file: &Path) -> Story {
    let text = fs::read_to_string(file).unwrap_or_else(|error| panic!("{}: {error}", file.display()));
    let json = serde_yaml_ng::from_str(&text).unwrap_or_else(|error| panic!("{}: {error}", file.display()));
    serde_json::from_value(json).unwrap_or_else(|error| panic!("{}: {error}", file.display()))
}

fn stories_in(folder: &str) -> impl Iterator<Item = PathBuf> {
    let entries = fs::read_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join(folder)).into_iter().flatten();
    entries.map(|entry| entry.expect("a file").path())
}

fn assert_keeps_the_rules(file: &Path) {
    let story = read_story(file);
    match try_story(&story) {
        Trial::Kept(_) => {}
        Trial::Invalid(why) => panic!("{}: {why}", file.display()),
        Trial::Broken(violation, history) => panic!("{}\n{}", file.display(), describe(&story, &violation, &history)),
    }
}

/// Shrinks the first story of each charge, and saves it for a replay.
fn assert_no_rule_is_broken(campaign: &Campaign) {
    for (charge, seeds) in &campaign.found {
        let story = shortest(&story::generate(seeds[0]), *charge);
        if let Trial::Broken(violation, history) = try_story(&story) {
            println!("\nSeed {}, {}", seeds[0], describe(&story, &violation, &history));
        }
        let file = Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("story-{}.yaml", seeds[0]));
        let text = serde_yaml_ng::to_string(&serde_json::to_value(&story).expect("JSON")).expect("YAML");
        fs::write(&file, format!("# {charge}\n{text}")).expect("a file");
        println!("To play it again: make simulate STORY={}", file.display());
    }
    assert!(campaign.found.is_empty(), "rules are broken in {} ways", campaign.found.len());
}

#[test]
fn fixed_seeds_break_no_rule() {
    let campaign = Campaign::run(0..FIXED_SEEDS, 1, |_| ());
    println!("{campaign}");
    assert!(campaign.played > FIXED_SEEDS * 9 / 10, "`validate` refuses too many of the runbooks");
    assert_eq!(campaign.rules.len(), 12, "a rule has had no case to decide");
    assert_no_rule_is_broken(&campaign);
}

#[test]
fn mended_faults_stay_mended() {
    let played = stories_in("mended").inspect(|file| assert_keeps_the_rules(file)).count();
    assert!(played > 0);
}

#[test]
#[ignore = "a search: make simulate"]
fn search() {
    let setting = |name: &str| std::env::var(name).ok().filter(|value| !value.is_empty());
    if let Some(file) = setting("STORY") {
        return assert_keeps_the_rules(&Path::new(env!("CARGO_MANIFEST_DIR")).join("../..").join(file));
    }
    let number = |name: &str| setting(name).and_then(|value| value.parse::<u64>().ok());
    let count = number("N").expect("N, the number of stories");
    let first = number("SEED").expect("SEED, a number");
    println!("Seeds {first} to {}", first + count - 1);
    let threads = std::thread::available_parallelism().map_or(1, usize::from);
    let campaign = Campaign::run(first..first + count, threads, |campaign| {
        if campaign.tried().is_multiple_of(1000) {
            let broken: usize = campaign.found.values().map(Vec::len).sum();
            println!("{} of {count} tried, {broken} have broken a rule", campaign.tried());
        }
    });
    println!("{campaign}");
    assert_no_rule_is_broken(&campaign);
}
