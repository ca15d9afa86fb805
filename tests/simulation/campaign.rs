//! Plays the stories of many seeds, and sums up what they have reached and found.

use std::collections::BTreeMap;
use std::fmt;
use std::ops::Range;
use std::sync::atomic::{AtomicU64, Ordering};

use refloat_base::sync::Mutex;

use crate::judge::{self, Charge, Reached, Rule, Violation};
use crate::shrink::shrink;
use crate::stage::{self, history::History};
use crate::story::{self, Story, yaml};

pub enum Trial {
    /// refloat does not accept the runbook, for this reason.
    Invalid(String),
    Kept(Reached),
    Broken(Violation, History),
}

/// The futures of a debug build are large.
const STACK: usize = 32 << 20;

const MOST_WALKS: usize = 20_000;
/// Each story that still fails uses all its walks, and there are hundreds while one shrinks.
const MOST_WALKS_TO_SHRINK: usize = 500;

pub fn try_story(story: &Story) -> Trial {
    try_within(story, MOST_WALKS)
}

fn try_within(story: &Story, most_walks: usize) -> Trial {
    let played = std::thread::scope(|scope| {
        let thread = std::thread::Builder::new().stack_size(STACK).spawn_scoped(scope, || stage::play(story));
        thread.expect("a thread").join().expect("a stage that does not panic")
    });
    match played {
        Err(why) => Trial::Invalid(why),
        Ok(history) => match judge::judge(story, &history, most_walks) {
            Ok(reached) => Trial::Kept(reached),
            Err(violation) => Trial::Broken(violation, history),
        },
    }
}

#[derive(Default)]
pub struct Campaign {
    pub played: u64,
    /// The runbooks that `validate` has refused, by the code of its error.
    pub invalid: BTreeMap<String, u64>,
    pub constructs: BTreeMap<&'static str, u64>,
    pub rules: BTreeMap<Rule, u64>,
    /// The seeds that have broken a rule.
    pub found: BTreeMap<Charge, Vec<u64>>,
}

impl Campaign {
    /// `on_progress` is called after each story.
    pub fn run(seeds: Range<u64>, threads: usize, on_progress: impl Fn(&Self) + Sync) -> Self {
        let next = AtomicU64::new(seeds.start);
        let campaign = Mutex::new(Self::default());
        let work = || {
            while let Some(seed) = Some(next.fetch_add(1, Ordering::Relaxed)).filter(|seed| seeds.contains(seed)) {
                let story = story::generate(seed);
                let trial = try_story(&story);
                let mut campaign = campaign.lock();
                campaign.add(seed, trial);
                on_progress(&campaign);
            }
        };
        std::thread::scope(|scope| (0..threads).for_each(|_| drop(scope.spawn(work))));
        std::mem::take(&mut *campaign.lock())
    }

    pub fn tried(&self) -> u64 {
        self.played + self.invalid.values().sum::<u64>()
    }

    fn add(&mut self, seed: u64, trial: Trial) {
        self.played += u64::from(!matches!(trial, Trial::Invalid(_)));
        match trial {
            Trial::Invalid(why) => {
                *self.invalid.entry(why.split(':').next().unwrap_or_default().to_owned()).or_default() += 1;
            }
            Trial::Kept(Reached { constructs, rules }) => {
                for construct in constructs {
                    *self.constructs.entry(construct).or_default() += 1;
                }
                for rule in rules {
                    *self.rules.entry(rule).or_default() += 1;
                }
            }
            Trial::Broken(violation, _) => {
                println!("Seed {seed} breaks {}", violation.charge);
                self.found.entry(violation.charge).or_default().push(seed);
            }
        }
    }
}

impl fmt::Display for Campaign {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "{} stories were played. Those that kept the rules have reached:", self.played)?;
        for (construct, count) in &self.constructs {
            writeln!(f, "{count:8}  {construct}")?;
        }
        for (rule, count) in &self.rules {
            writeln!(f, "{count:8}  rule {}", *rule as u8)?;
        }
        writeln!(f, "Not played, since `validate` refuses them:")?;
        for (why, count) in &self.invalid {
            writeln!(f, "{count:8}  {why}")?;
        }
        writeln!(f, "Broken rules:{}", if self.found.is_empty() { " none" } else { "" })?;
        for (charge, seeds) in &self.found {
            writeln!(f, "{:8}  {charge}; seeds {:?}", seeds.len(), &seeds[..seeds.len().min(5)])?;
        }
        Ok(())
    }
}

/// The shortest story with the same charge.
pub fn shortest(story: &Story, charge: Charge) -> Story {
    let fails_within = |story: &Story, walks| matches!(try_within(story, walks), Trial::Broken(violation, _) if violation.charge == charge);
    let quick = shrink(story, |story| fails_within(story, MOST_WALKS_TO_SHRINK));
    if fails_within(&quick, MOST_WALKS) { quick } else { shrink(story, |story| fails_within(story, MOST_WALKS)) }
}

/// The runbook of a story, and what has happened in it.
pub fn describe(story: &Story, violation: &Violation, history: &History) -> String {
    let runbooks: Vec<String> = yaml::runbooks(&story.book).into_iter().map(|(_, text)| text).collect();
    format!(
        "{}: {}\n\n{}\nAt the start: {:?}\n{history}",
        violation.charge,
        violation.detail,
        runbooks.join("---\n"),
        story.start
    )
}
