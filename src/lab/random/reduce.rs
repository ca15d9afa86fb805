//! Reduces an outage that fails to the fewest faults.

use super::act::{How, Interruption, Move};
use super::outage::{GeneratedOutage, Hit};

/// The smallest outage for which `fails` holds, as far as `tries` calls of it can tell.
pub fn reduce(
    mut outage: GeneratedOutage,
    tries: usize,
    mut fails: impl FnMut(&GeneratedOutage) -> bool,
) -> GeneratedOutage {
    let mut tried = Vec::new();
    while tried.len() < tries {
        let Some(next) = smaller(&outage).into_iter().find(|next| !tried.contains(next)) else { break };
        if fails(&next) {
            outage.clone_from(&next);
        }
        tried.push(next);
    }
    outage
}

/// The outages with an act less, then those with one condition or fault less, then those with one host less in a fault.
fn smaller(outage: &GeneratedOutage) -> Vec<GeneratedOutage> {
    let same = || outage.clone();
    let mut all = vec![
        GeneratedOutage { again: Vec::new(), ..same() },
        GeneratedOutage { chore: None, interruption: None, ..same() },
        GeneratedOutage { interruption: None, ..same() },
        GeneratedOutage { condition: None, ..same() },
        GeneratedOutage { during: None, ..same() },
    ];
    let interrupted = |interruption| GeneratedOutage { interruption: Some(interruption), ..same() };
    for cut in [without_one, with_fewer_hosts] {
        all.extend(cut(&outage.before).into_iter().map(|before| GeneratedOutage { before, ..same() }));
        all.extend(cut(&outage.again).into_iter().map(|again| GeneratedOutage { again, ..same() }));
    }
    if let Some(interruption) = &outage.interruption {
        let mut moves = without_one(&interruption.meanwhile);
        for (at, one) in interruption.meanwhile.iter().enumerate() {
            let Move::Hit(hit) = one else { continue };
            moves.extend(fewer_hosts(hit).map(|hit| replaced(&interruption.meanwhile, at, Move::Hit(hit))));
        }
        all.extend(moves.into_iter().map(|meanwhile| interrupted(Interruption { meanwhile, ..interruption.clone() })));
        all.push(interrupted(Interruption { how: How::CtrlC, ..interruption.clone() }));
    }
    all.retain(|next| next != outage);
    // stable, so the cuts of each size keep their order
    all.sort_by_key(|next| parts(next) == parts(outage));
    all
}

/// The number of things that happen in an outage.
fn parts(outage: &GeneratedOutage) -> usize {
    let second =
        outage.interruption.as_ref().map_or(0, |interruption| 1 + interruption.meanwhile.len()) + outage.again.len();
    let options = [outage.condition.is_some(), outage.during.is_some(), outage.chore.is_some()];
    outage.before.len() + second + options.into_iter().filter(|is| *is).count()
}

fn without_one<T: Clone>(items: &[T]) -> Vec<Vec<T>> {
    (0..items.len()).map(|at| [&items[..at], &items[at + 1..]].concat()).collect()
}

fn replaced<T: Clone>(items: &[T], at: usize, item: T) -> Vec<T> {
    [&items[..at], &[item], &items[at + 1..]].concat()
}

fn fewer_hosts(hit: &Hit) -> impl Iterator<Item = Hit> {
    without_one(&hit.hosts).into_iter().filter(|hosts| !hosts.is_empty()).map(|hosts| Hit { hosts, ..hit.clone() })
}

fn with_fewer_hosts(hits: &[Hit]) -> Vec<Vec<Hit>> {
    hits.iter().enumerate().flat_map(|(at, hit)| fewer_hosts(hit).map(move |hit| replaced(hits, at, hit))).collect()
}

#[cfg(test)]
mod tests {
    use super::super::file::RandomSettings;
    use super::super::outage::Kind;
    use super::*;

    const WORDS: &str = "three: stop h-1; reboot h-2; kill h-2 h-3; restart h-1; @1 reboot h-1";

    /// The reduced outage, and how many tries it took. An outage fails if it stops h-1 and kills h-3.
    fn reduced(tries: usize) -> (String, usize) {
        let mut calls = 0;
        let outage = reduce(RandomSettings::example().outage(WORDS).unwrap(), tries, |outage| {
            calls += 1;
            let has = |kind: Kind, host: &str| {
                outage.before.iter().any(|hit| hit.kind == kind && hit.hosts.iter().any(|name| name == host))
            };
            has(Kind::Stop, "h-1") && has(Kind::Kill, "h-3")
        });
        (outage.to_string(), calls)
    }

    #[test]
    fn only_needed_faults_stay() {
        assert_eq!(reduced(100).0, "three: stop h-1; kill h-3");
    }

    #[test]
    fn tries_are_bounded() {
        assert_eq!(reduced(0), (WORDS.to_owned(), 0));
        assert_eq!(reduced(3), ("three: stop h-1; kill h-2 h-3; restart h-1".to_owned(), 3));
    }

    #[test]
    fn second_act_is_reduced_too() {
        let words = "three: destroy h-3; delete-copies; @0 kill-refloat; repair; stop h-1 h-2; resume; \
                     then: kill h-1 h-2; reboot h-3";
        let reduced = |tries, needed: &[&str]| {
            let fails = |outage: &GeneratedOutage| needed.iter().all(|words| outage.to_string().contains(words));
            reduce(RandomSettings::example().outage(words).unwrap(), tries, fails).to_string()
        };
        assert_eq!(reduced(2, &["destroy"]), "three: destroy h-3");
        assert_eq!(reduced(99, &["delete", "h-2; resume"]), "three: delete-copies; @0 ctrl-c; stop h-2; resume");
        assert_eq!(reduced(99, &["then: kill h-1"]), "three: then: kill h-1");
    }
}
