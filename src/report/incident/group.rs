//! Finds the diagnoses and runs that belong to one incident, and its times without service. Pure.

use std::collections::HashSet;
use std::time::Duration;

use refloat_base::clock::Timestamp;
use refloat_base::health::{Health, area, service};
use refloat_event::RunMode;
use refloat_journal::{ListedRun, PastDiagnosis, places};

/// The time without news after which new trouble is a new incident.
const QUIET: Duration = Duration::from_hours(24);
/// The time within which a second outage belongs to one that ended without a run.
const FLAPPING: Duration = Duration::from_mins(3);
/// The time after a run within which a diagnosis is its closing one.
const CLOSING: Duration = Duration::from_mins(3);

#[derive(Clone, Debug, PartialEq)]
pub enum IncidentEntry {
    Diagnosis(PastDiagnosis),
    Run(Box<ListedRun>),
}

impl IncidentEntry {
    pub(super) fn at(&self) -> Timestamp {
        match self {
            Self::Diagnosis(one) => one.at,
            Self::Run(run) => run.opened,
        }
    }

    /// Whether it begins an incident, unless one is open.
    pub(super) fn is_trouble(&self) -> bool {
        match self {
            Self::Diagnosis(one) => one.state != Health::Healthy,
            Self::Run(run) => run.had_symptom,
        }
    }

    fn places(&self) -> Vec<String> {
        match self {
            Self::Diagnosis(one) => one.places.clone(),
            Self::Run(run) => places(&run.inventory),
        }
    }
}

/// The diagnoses in their order. If a run starts during a survey, good news may be its work, and counts from the survey's end.
pub(super) fn dated(mut all: Vec<PastDiagnosis>, rows: &[ListedRun]) -> Vec<PastDiagnosis> {
    let runs: Vec<&ListedRun> = rows.iter().filter(|row| row.mode == RunMode::Run).collect();
    for one in all.iter_mut().filter(|one| matches!(one.state, Health::Healthy | Health::Degraded)) {
        let Some(ended) = one.ended else { continue };
        let is_here = |run: &ListedRun| places(&run.inventory).iter().any(|place| one.places.contains(place));
        if runs.iter().any(|run| (one.at..=ended).contains(&run.opened) && is_here(run)) {
            one.at = ended;
        }
    }
    all.sort_by_key(|one| one.at);
    all
}

/// From the first trouble until each troubled cluster is healthy again, and each symptom is gone. A run outside of that stands alone.
#[derive(Debug, Default)]
pub struct Incident {
    pub entries: Vec<IncidentEntry>,
    /// The last diagnosis of each cluster that is still in trouble.
    pub troubled: Vec<PastDiagnosis>,
    /// The runs that have found their symptom, and that no diagnosis has followed yet.
    symptoms: Vec<SymptomRun>,
    /// The time of its last news.
    last: Timestamp,
}

#[derive(Debug)]
struct SymptomRun {
    run: ListedRun,
    /// Whether its symptom may still be there, and no survey watches it.
    is_open: bool,
}

impl SymptomRun {
    fn is_in_area_of(&self, one: &PastDiagnosis) -> bool {
        area(&self.run.runbook) == area(&one.survey)
    }

    /// Whether a diagnosis says what it has left.
    fn is_followed_by(&self, one: &PastDiagnosis) -> bool {
        if self.is_open { self.is_in_area_of(one) } else { one.at.since(self.run.ended()) <= CLOSING }
    }
}

/// A time in which a service took no writes.
#[derive(Debug, PartialEq, Eq)]
pub struct WriteOutage {
    pub service: String,
    /// The first diagnosis that found it.
    pub found: Timestamp,
    /// The end of the run that recovered it, or else the first diagnosis that found it over.
    pub over: Option<Timestamp>,
    pub by_run: bool,
    /// The last diagnosis that found it, if a later one has ended it.
    pub last_found: Option<Timestamp>,
}

impl Incident {
    /// The incident that has `anchor`, which is one of `all`.
    pub fn around(anchor: &IncidentEntry, mut all: Vec<IncidentEntry>) -> Self {
        // a diagnosis that has saved its hosts as an inventory links the two
        let mut here: HashSet<String> = anchor.places().into_iter().collect();
        let mut known = 0;
        while std::mem::replace(&mut known, here.len()) < here.len() {
            let linked =
                all.iter().map(IncidentEntry::places).filter(|own| own.iter().any(|place| here.contains(place)));
            let linked: Vec<String> = linked.flatten().collect();
            here.extend(linked);
        }
        all.retain(|entry| entry == anchor || entry.places().iter().any(|place| here.contains(place)));
        all.sort_by_key(IncidentEntry::at);
        let mut incident = Self::default();
        let mut has_anchor = false;
        for entry in all {
            if incident.ends_before(&entry) {
                if has_anchor {
                    break;
                }
                incident = Self::default();
            }
            has_anchor |= entry == *anchor;
            incident.add(entry);
        }
        incident
    }

    fn ends_before(&self, entry: &IncidentEntry) -> bool {
        let is_no_worse = matches!(entry, IncidentEntry::Diagnosis(one) if one.state == Health::Healthy
            || self.troubled.iter().any(|last| last.is_same_cluster(one) && one.state < Health::Outage));
        let is_closing =
            matches!(entry, IncidentEntry::Diagnosis(one) if self.symptoms.iter().any(|run| run.is_followed_by(one)));
        self.is_over() && !is_closing && !self.flaps_with(entry) || entry.at().since(self.last) > QUIET && !is_no_worse
    }

    fn is_over(&self) -> bool {
        self.troubled.is_empty() && self.symptoms.iter().all(|run| !run.is_open)
    }

    fn add_symptom(&mut self, run: &ListedRun) {
        self.symptoms.retain(|earlier| !run.ends_symptom_of(&earlier.run));
        self.symptoms.extend(run.had_symptom.then(|| SymptomRun { run: run.clone(), is_open: !run.has_cured() }));
    }

    /// Leaves to a survey what it watches. Returns whether this is the closing diagnosis of a run.
    fn close_symptoms(&mut self, one: &PastDiagnosis) -> bool {
        let closed = self
            .symptoms
            .extract_if(.., |symptom| symptom.is_followed_by(one) && one.at >= symptom.run.ended())
            .count();
        for run in &mut self.symptoms {
            run.is_open &= !run.is_in_area_of(one);
        }
        closed > 0
    }

    /// Whether this is the return of an outage that has just ended by itself.
    fn flaps_with(&self, entry: &IncidentEntry) -> bool {
        let IncidentEntry::Diagnosis(new) = entry else { return false };
        let was_down = |entry: &IncidentEntry| match entry {
            IncidentEntry::Diagnosis(old) => old.state == Health::Outage && old.is_same_cluster(new),
            IncidentEntry::Run(_) => false,
        };
        new.state == Health::Outage
            && new.at.since(self.last) <= FLAPPING
            && self.entries.iter().any(was_down)
            && self.entries.iter().all(|entry| matches!(entry, IncidentEntry::Diagnosis(_)))
    }

    fn add(&mut self, entry: IncidentEntry) {
        let last = match &entry {
            IncidentEntry::Run(run) => {
                self.add_symptom(run);
                run.updated
            }
            IncidentEntry::Diagnosis(one) => {
                let is_closing = self.close_symptoms(one);
                let before = self.troubled.extract_if(.., |last| last.is_same_cluster(one)).last();
                self.troubled.extend((one.state != Health::Healthy).then(|| one.clone()));
                let is_same = |last: PastDiagnosis| (last.state, &last.summary) == (one.state, &one.summary);
                // after a run, it is news that nothing has changed
                let follows_run = matches!(self.entries.last(), Some(IncidentEntry::Run(_)));
                if !is_closing && before.map_or(one.state == Health::Healthy, |last| is_same(last) && !follows_run) {
                    return;
                }
                one.at
            }
        };
        self.last = self.last.max(last);
        self.entries.push(entry);
    }

    pub fn outages(&self) -> Vec<WriteOutage> {
        let mut open = Vec::<(&PastDiagnosis, WriteOutage)>::new();
        let mut all = Vec::new();
        for entry in &self.entries {
            match entry {
                IncidentEntry::Run(run) if run.has_succeeded() && !run.untouched => {
                    let is_its =
                        |outage: &&mut WriteOutage| run.runbook.split('/').next() == outage.service.split('/').next();
                    for outage in open.iter_mut().map(|pair| &mut pair.1).filter(is_its).filter(|outage| !outage.by_run)
                    {
                        (outage.over, outage.by_run) = (Some(run.ended()), true);
                    }
                }
                IncidentEntry::Run(_) => {}
                IncidentEntry::Diagnosis(one) => {
                    match (open.iter().position(|pair| pair.0.is_same_cluster(one)), one.state) {
                        // an outage after a recovery is another one
                        (at, Health::Outage)
                            if at.is_none_or(|at| open[at].1.over.is_some_and(|over| over <= one.at)) =>
                        {
                            all.extend(at.map(|at| open.remove(at).1));
                            let service = service(&one.survey).to_owned();
                            open.push((
                                one,
                                WriteOutage { service, found: one.at, over: None, by_run: false, last_found: None },
                            ));
                        }
                        (Some(at), Health::Healthy | Health::Degraded) => {
                            let (_, outage) = open.remove(at);
                            // a reading may have found it down after that run
                            let over = outage.over.filter(|over| one.before.is_none_or(|down| down <= *over));
                            let by_run = over.is_some();
                            let last_found = if over.is_none() { one.before } else { None };
                            all.push(WriteOutage { over: over.or(Some(one.at)), by_run, last_found, ..outage });
                        }
                        _ => {}
                    }
                }
            }
        }
        all.extend(open.into_iter().map(|(_, outage)| outage));
        all.sort_by_key(|outage| outage.found);
        all
    }
}
