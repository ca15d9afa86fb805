//! Collects the evidence of a run: matched log lines and the observations of guards.

use std::collections::{HashMap, HashSet};

use indexmap::{IndexMap, IndexSet};

use refloat_event::{Event, EventKind, GuardVerdict};
use refloat_view::StepEvidence;

/// A step, one of its guards, and the host.
type Guard = (String, String, Option<String>);

/// Log lines, and the last word of each guard.
#[derive(Clone, Debug, Default)]
pub(super) struct Evidence {
    /// Each with its step.
    logs: Vec<(String, String)>,
    /// The number of the event, the verdict, and the observation.
    guards: HashMap<Guard, (u64, GuardVerdict, String)>,
}

impl Evidence {
    pub(super) fn event(&mut self, event: &Event) {
        if let EventKind::LogMatched { step, host, line, .. } = &event.kind {
            let line = &super::masked::masked_line(line);
            self.logs.push((step.clone(), format!("{host}: {line}")));
        } else if let EventKind::GuardJudged { step, guard, host, verdict, seen, values, .. } = &event.kind {
            let seen = values.as_ref().unwrap_or(seen);
            let key = (step.clone(), guard.as_str().to_owned(), host.clone());
            self.guards.insert(key, (event.seq, *verdict, seen.as_str().to_owned()));
        }
    }

    /// The steps and hosts whose guards all held, while those of another host did not.
    pub(super) fn blameless(&self) -> HashSet<(&str, &str)> {
        let places = |held: bool| {
            let guards =
                self.guards.iter().filter(move |(_, (_, verdict, _))| (*verdict == GuardVerdict::Holds) == held);
            guards.filter_map(|((step, _, host), _)| Some((step.as_str(), host.as_deref()?)))
        };
        let failed: HashSet<_> = places(false).collect();
        let steps: HashSet<_> = failed.iter().map(|(step, _)| *step).collect();
        places(true).filter(|place| steps.contains(place.0) && !failed.contains(place)).collect()
    }

    /// The lines of evidence, each after its step, the last ones first to be kept.
    pub(super) fn lines(&self) -> Vec<(String, String)> {
        let mut lines = self.logs.clone();
        let mut known: HashSet<String> = lines.iter().map(|(_, line)| line.clone()).collect();
        lines.extend(self.held().filter(|(_, line)| known.insert(line.clone())));
        lines
    }

    /// The same for each step.
    pub(super) fn by_step(&self) -> Vec<StepEvidence> {
        let mut steps: IndexMap<String, IndexSet<String>> = IndexMap::new();
        for (step, line) in self.held().chain(self.logs.iter().cloned()) {
            steps.entry(step).or_default().insert(line);
        }
        steps.into_iter().map(|(step, lines)| StepEvidence { step, lines: Vec::from_iter(lines) }).collect()
    }

    /// The observations of the guards that held, with their steps, in the order of their last evaluation.
    fn held(&self) -> impl Iterator<Item = (String, String)> {
        let mut guards: Vec<_> = self.guards.iter().collect();
        // guards without hosts, and those of older versions, have no useful observation
        guards.retain(|(_, (_, verdict, seen))| {
            *verdict == GuardVerdict::Holds && !["", "true", "no hosts"].contains(&seen.as_str())
        });
        guards.sort_unstable_by_key(|(_, (seq, ..))| *seq);
        guards.into_iter().map(|((step, _, host), (_, _, seen))| {
            (step.clone(), host.as_ref().map_or_else(|| seen.clone(), |host| format!("{host}: {seen}")))
        })
    }
}
