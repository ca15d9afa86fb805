//! Decides when a failure ends: by a later run that does its work, or by a person who dismisses it. The board, the channels,
//! the metrics and prune all ask here. Pure.

use std::collections::{HashMap, HashSet};
use std::hash::Hash;

use serde_json::{Value, json};

use super::listed::ListedRun;
use refloat_base::ids::RunId;

/// The end of a failure.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Settlement {
    /// The newest run that has done its work.
    By(RunId),
    Dismissed,
}

/// The failures that have ended.
#[derive(Debug, Default)]
pub struct Settlements {
    failures: HashMap<RunId, Settlement>,
    /// The runs whose symptom has remained, and is not known to be gone.
    open_symptoms: HashSet<RunId>,
}

impl Settlements {
    /// `inventory` is the same for runs on the same hosts.
    pub(super) fn of<K: Eq + Hash>(
        runs: &[ListedRun],
        dismissed: &HashMap<String, Value>,
        inventory: impl Fn(&ListedRun) -> K,
    ) -> Self {
        let mut newest_first: Vec<&ListedRun> = runs.iter().collect();
        newest_first.sort_by(|one, other| other.run.cmp(&one.run));
        let mut all = HashMap::new();
        let mut successes = HashMap::<_, Vec<&ListedRun>>::new();
        let mut open_symptoms = HashSet::new();
        let mut cures = HashMap::<_, Vec<&ListedRun>>::new();
        for run in newest_first {
            let is_dismissed = || dismissed.get(run.run.as_str()) == Some(&ending(run));
            let cures = cures.entry((&run.runbook, inventory(run))).or_default();
            if run.has_cured() {
                cures.push(run);
            } else if run.has_left_symptom() && !is_dismissed() && !cures.iter().any(|cure| cure.ends_symptom_of(run)) {
                open_symptoms.insert(run.run.clone());
            }
            let later = successes.entry((&run.runbook, inventory(run))).or_default();
            if run.has_succeeded() {
                later.push(run);
            } else if run.has_stopped() {
                // once the symptom has gone by itself, a later run is refused
                let cure = cures.iter().find(|cure| run.has_left_symptom() && cure.ends_symptom_of(run));
                let repair = later.iter().find(|later| later.makes_good(run)).or(cure);
                let repaired = repair.map(|by| Settlement::By(by.run.clone()));
                let dismissed = is_dismissed().then_some(Settlement::Dismissed);
                all.extend(dismissed.or(repaired).map(|how| (run.run.clone(), how)));
            }
        }
        Self { failures: all, open_symptoms }
    }

    pub fn get(&self, run: &RunId) -> Option<&Settlement> {
        self.failures.get(run)
    }

    /// Whether a run has stopped before its work was done, and nothing has settled that.
    pub fn is_open(&self, run: &ListedRun) -> bool {
        run.has_stopped() && !self.failures.contains_key(&run.run)
    }

    /// Whether a run has left its symptom, and neither a later run nor a dismissal has ended that.
    pub fn has_open_symptom(&self, run: &ListedRun) -> bool {
        self.open_symptoms.contains(&run.run)
    }
}

/// Identifies a run's end. Another attempt changes it; a note does not.
pub(super) fn ending(run: &ListedRun) -> Value {
    json!([run.state, run.millis, run.failure])
}

#[cfg(test)]
mod tests {
    use super::*;
    use refloat_base::digest::Digest;

    fn run(id: char, state: &str, params: &str) -> ListedRun {
        let row = json!({
            "run": format!("01kbc3v0q8n5t2w7xj4m9rze6{id}"), "seq": 1, "runbook": "a/b", "mode": "run", "drill": false,
            "partial": false, "inventory": ["i.yaml"], "operator": "ana", "opened": 0, "updated": 1, "millis": 1,
            "state": state, "verdict": state, "undone": false, "duties": [], "params_digest": Digest::of(params),
        });
        serde_json::from_value(row).unwrap()
    }

    #[test]
    fn failure_ends_by_its_own_repair_or_a_dismissal() {
        let failed = run('b', "failed", "db=a");
        let settled = |other: ListedRun, dismissed: Option<&ListedRun>| {
            let dismissed = dismissed.map(|run| (run.run.to_string(), ending(run))).into_iter().collect();
            Settlements::of(&[failed.clone(), other], &dismissed, |run| run.inventory.clone()).get(&failed.run).cloned()
        };
        let repair = run('c', "recovered", "db=a");
        assert_eq!(settled(repair.clone(), None), Some(Settlement::By(repair.run.clone())));
        for other in [
            run('a', "recovered", "db=a"),
            run('c', "recovered", "db=b"),
            ListedRun { partial: true, ..repair.clone() },
            ListedRun { inventory: Vec::new(), ..repair },
        ] {
            assert_eq!(settled(other.clone(), None), None, "{other:?}");
            assert_eq!(settled(other.clone(), Some(&failed)), Some(Settlement::Dismissed));
            assert_eq!(settled(other, Some(&ListedRun { millis: Some(0), ..failed.clone() })), None, "it failed again");
        }
    }
}
