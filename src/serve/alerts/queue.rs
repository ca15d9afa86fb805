//! Decides which alerts are accepted, and which are looked at first. Pure.

use std::collections::{HashMap, HashSet};

use super::record::AlertRecord;

/// The most records of firing alerts.
pub const MAX_FIRING: usize = 5_000;

/// The most looks at once. They leave the controller to diagnoses and runs.
pub fn slots(has_urgent_job: bool) -> usize {
    if has_urgent_job { 1 } else { 4 }
}

/// Splits received alerts into those that are stored, and the number of those for which there is no room.
pub fn admit(open: &[AlertRecord], mut received: Vec<AlertRecord>) -> (Vec<AlertRecord>, usize) {
    let mut firing: HashSet<String> =
        open.iter().filter(|record| record.alert.is_firing()).map(|record| record.alert.id.clone()).collect();
    let count = received.len();
    received.retain(|new| {
        firing.contains(&new.alert.id) || (firing.len() < MAX_FIRING && firing.insert(new.alert.id.clone()))
    });
    let refused = count - received.len();
    (received, refused)
}

/// The IDs of the alerts that wait. First looks come first, and the storm of one runbook delays no other.
pub fn waiting(open: &[AlertRecord]) -> Vec<String> {
    let mut all: Vec<_> = open.iter().map(|record| &record.alert).filter(|alert| alert.queued.is_some()).collect();
    let mut counts: HashMap<&str, usize> = HashMap::new();
    for alert in &all {
        *counts.entry(&alert.runbook).or_default() += 1;
    }
    all.sort_by_key(|alert| (alert.looked.is_some(), counts[alert.runbook.as_str()], alert.queued));
    all.into_iter().map(|alert| alert.id.clone()).collect()
}

#[cfg(test)]
mod tests {
    use super::super::record::AlertState;
    use super::super::record::tests::{looked, minute, record};
    use super::*;
    use refloat_view::AlertVerdict;

    #[test]
    fn full_queue_refuses_only_new_alerts() {
        let numbered = |number: usize| record(&number.to_string(), "a/b", "prod", 0);
        let mut open: Vec<AlertRecord> = (0..MAX_FIRING).map(numbered).collect();
        open[0].end(AlertState::Resolved, minute(1));
        let [new, more, known] = [MAX_FIRING, MAX_FIRING + 1, 7].map(numbered);
        assert_eq!(admit(&open, vec![new.clone(), more, known.clone()]), (vec![new, known], 1));
    }

    #[test]
    fn single_alert_passes_a_storm() {
        let mut repeated = looked(record("d", "c/d", "prod", 0), AlertVerdict::Present);
        let done = looked(record("e", "c/d", "prod", 0), AlertVerdict::Present);
        repeated.alert.queued = Some(minute(0));
        let open = [
            repeated,
            record("a", "a/b", "prod", 2),
            record("b", "a/b", "prod", 1),
            record("c", "b/c", "prod", 3),
            done,
        ];
        assert_eq!(waiting(&open), [3, 2, 1, 0].map(|at| open[at].alert.id.clone()));
    }
}
