//! Reads what a diagnosis needs from the journal, and notes its verdicts there.

use std::error::Error;
use std::path::PathBuf;
use std::time::Duration;

use super::failed::recent;
use refloat_base::clock::{Clock as _, SystemClock, Timestamp};
use refloat_base::health::Health;
use refloat_base::ids::RunId;
use refloat_base::reason::ReasonCode;
use refloat_base::secret::Redactor;
use refloat_discovery as discovery;
use refloat_event::{RunState, RunTakeover, Verdict};
use refloat_journal::{Journal, JournalError, JournalLocation, ListedRun, PastDiagnosis, RunSummary, places};
use refloat_view::SurveyFindings;

/// The timeout of the journal, whose database may be part of the outage.
const TIMEOUT: Duration = Duration::from_secs(5);

#[derive(Default)]
pub struct DiagnosisHistory {
    /// The runs with open duties.
    pub owing: Vec<RunSummary>,
    pub recent: Vec<ListedRun>,
    /// The recent runs that a resume would not help.
    given_up: Vec<RunId>,
    diagnoses: Vec<PastDiagnosis>,
    /// None if the journal could not be read.
    location: Option<JournalLocation>,
}

impl DiagnosisHistory {
    pub async fn read(location: JournalLocation) -> Result<Self, Box<dyn Error>> {
        let empty = Self { location: Some(location.clone()), ..Self::default() };
        in_time(async {
            let journal = match tokio::task::spawn_blocking(move || Journal::read_at(&location)).await? {
                Err(JournalError::NoJournal { .. }) => return Ok(empty),
                journal => journal?,
            };
            let owing = journal.owing(usize::MAX).await?;
            let diagnoses = journal.diagnoses().await?;
            let recent = recent(&journal).await?;
            let mut given_up = Vec::new();
            for run in recent.iter().filter(|run| run.has_stopped() && run.has_failed() && !run.is_cut_off()) {
                given_up.extend(
                    journal
                        .summary(&run.run)
                        .await
                        .is_ok_and(|summary| needs_new_run(&summary.state))
                        .then(|| run.run.clone()),
                );
            }
            Ok(Self { owing, recent, given_up, diagnoses, ..empty })
        })
        .await
    }

    /// The last recent run that has changed these hosts, if it has stopped halfway and a resume may help.
    pub fn halfway(&self, inventory: &[PathBuf]) -> Option<&ListedRun> {
        let own = places_of(inventory);
        // the hosts of the run may have been saved as this inventory
        let linked = self
            .diagnoses
            .iter()
            .map(|diagnosis| &diagnosis.places)
            .filter(|all| all.iter().any(|place| own.contains(place)));
        let here: Vec<&String> = linked.flatten().chain(&own).collect();
        let is_here =
            |run: &&ListedRun| !run.untouched && places(&run.inventory).iter().any(|place| here.contains(&place));
        self.recent
            .iter()
            .filter(is_here)
            .max_by_key(|run| run.opened)
            .filter(|run| run.has_stopped() && !self.given_up.contains(&run.run))
    }

    /// Whether the journal has this run among the recent or owing ones, and it has ended.
    pub fn has_ended(&self, run: &RunId) -> bool {
        let recent = self.recent.iter().filter(|recent| recent.run == *run).map(|recent| recent.verdict);
        let owing = self
            .owing
            .iter()
            .filter(|owing| owing.run() == run)
            .map(|owing| owing.state.closed().map(|(_, end)| end.verdict));
        recent.chain(owing).flatten().any(|verdict| verdict != Verdict::Detached)
    }

    /// Notes the findings that are news. Each of `inventories` has the sources of the same hosts.
    pub async fn note(
        &self,
        all: &[SurveyFindings],
        inventories: &[&[PathBuf]],
        at: Timestamp,
    ) -> Result<(), Box<dyn Error>> {
        let places: Vec<String> = inventories.iter().copied().flat_map(places_of).collect();
        let ended = SystemClock::default().now();
        // a survey that has failed says nothing about the cluster
        let all = all.iter().filter(|found| !found.has_failed()).map(|found| PastDiagnosis {
            at,
            ended: Some(ended),
            survey: found.survey.clone(),
            state: found.state,
            summary: clean(&found.summary),
            causes: found.causes.iter().map(|cause| clean(&cause.message)).collect(),
            places: places.clone(),
            before: None,
            hosts: found.hosts.iter().filter_map(|row| Some(clean(row.values().next()?.as_str()?))).collect(),
        });
        // after a run, it is news that the trouble is still there, or that its symptom has left none
        let last = self.diagnoses.last().map(|last| last.at);
        let follows_run = |diagnosis: &PastDiagnosis| {
            let mut ended = self.recent.iter().filter(|run| run.verdict.is_some() && Some(run.updated) > last);
            ended.any(|run| diagnosis.state != Health::Healthy || run.had_symptom && !run.untouched)
        };
        let news: Vec<_> =
            all.filter(|diagnosis| diagnosis.is_news(&self.diagnoses) || follows_run(diagnosis)).collect();
        if news.is_empty() {
            return Ok(());
        }
        let Some(location) = self.location.clone() else { return Ok(()) };
        in_time(async {
            let journal = tokio::task::spawn_blocking(move || Journal::write_at(&location)).await??;
            Ok(journal.add_diagnoses(&news).await?)
        })
        .await
    }
}

/// Whether a failed run was resumed in vain, has no step left, or can no longer trust what it has read.
fn needs_new_run(state: &RunState) -> bool {
    state.sessions().iter().any(|(_, session)| session.verb == RunTakeover::RESUME)
        || state.lingering().is_some()
        || state.closed().is_some_and(|(_, end)| {
            matches!(end.reason.code, Some(ReasonCode::ServiceStarted | ReasonCode::HandedOver))
        })
}

fn clean(text: &str) -> String {
    Redactor::of_process().redact(text).to_string()
}

fn places_of(inventory: &[PathBuf]) -> Vec<String> {
    places(&inventory.iter().map(|path| clean(&discovery::locate(path).to_string_lossy())).collect::<Vec<_>>())
}

async fn in_time<T>(work: impl Future<Output = Result<T, Box<dyn Error>>>) -> Result<T, Box<dyn Error>> {
    tokio::time::timeout(TIMEOUT, work).await.map_err(|_| "the journal does not answer")?
}
