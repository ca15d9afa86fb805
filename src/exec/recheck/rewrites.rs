//! Finds the files that a step writes from an earlier reading of them. Such a reading is old at once: whatever a colleague has
//! added to the file since would be lost.

use refloat_action::probe::ProbeKind;
use refloat_plan::HostValues;
use refloat_runbook::{Step, StepBody};

use super::Recheck;
use super::grounds::is_repeatable;

impl Recheck<'_> {
    pub(super) fn find_rewritten(&self) -> Vec<String> {
        let step = self.step;
        let (StepBody::Action(action), true) = (&step.body, step.writes_files()) else { return Vec::new() };
        let sources = self.sources_of_change(step, &[]);
        let mut paths: Vec<String> = sources.into_iter().flat_map(|source| self.files_read_by(source)).collect();
        if !paths.is_empty() {
            let placements = self.at.placements(step, self.hosts).unwrap_or_default();
            let ready = self.at.prepare(&**action, step, &placements).unwrap_or_default();
            let written: Vec<String> = ready.iter().filter_map(|ready| ready.writes()).collect();
            paths.retain(|path| written.contains(path));
        }
        paths
    }

    /// Whether a reading is of a file that the step writes from it.
    pub(super) fn is_rewritten(&self, reading: &Step) -> bool {
        !self.rewritten.is_empty() && self.files_read_by(reading).iter().any(|path| self.rewritten.contains(path))
    }

    fn files_read_by(&self, step: &Step) -> Vec<String> {
        let (StepBody::Gather(probes), true) = (&step.body, is_repeatable(step)) else { return Vec::new() };
        let scope = self.at.scope.around(&step.path);
        let paths = probes.values().filter_map(|probe| match &probe.kind {
            ProbeKind::Read(path) => Some(path),
            _ => None,
        });
        let paths = paths.flat_map(|path| self.hosts.iter().map(move |host| (path, host)));
        paths
            .filter_map(|(path, host)| Some(path.render(&HostValues::new(&scope, Some(host), None)).ok()?.text))
            .collect()
    }
}
