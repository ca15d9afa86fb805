//! Reduces an outage that fails to the fewest faults.

use super::outage::Outage;

/// The smallest outage for which `fails` holds, as far as `tries` calls of it can tell.
pub fn reduce(mut outage: Outage, tries: usize, mut fails: impl FnMut(&Outage) -> bool) -> Outage {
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

/// The outages with one condition or fault less, then those with one host less in a fault.
fn smaller(outage: &Outage) -> Vec<Outage> {
    let mut all = Vec::new();
    if outage.condition.is_some() {
        all.push(Outage { condition: None, ..outage.clone() });
    }
    if outage.during.is_some() {
        all.push(Outage { during: None, ..outage.clone() });
    }
    for at in 0..outage.before.len() {
        let mut next = outage.clone();
        next.before.remove(at);
        all.push(next);
    }
    for (at, hit) in outage.before.iter().enumerate().filter(|(_, hit)| hit.hosts.len() > 1) {
        for host in 0..hit.hosts.len() {
            let mut next = outage.clone();
            next.before[at].hosts.remove(host);
            all.push(next);
        }
    }
    all
}

#[cfg(test)]
mod tests {
    use super::super::file::Random;
    use super::super::outage::Kind;
    use super::*;

    const WORDS: &str = "three: stop h-1; reboot h-2; kill h-2 h-3; restart h-1; @1 reboot h-1";

    /// The reduced outage, and how many tries it took. An outage fails if it stops h-1 and kills h-3.
    fn reduced(tries: usize) -> (String, usize) {
        let mut calls = 0;
        let outage = reduce(Random::example().outage(WORDS).unwrap(), tries, |outage| {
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
}
