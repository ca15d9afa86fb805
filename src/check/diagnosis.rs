//! Runs surveys and plans the recoveries that they lead to, for `diagnose` and `check`.

use std::path::{Path, PathBuf};
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use super::planned::PlanningScope;
use super::survey_words::SurveyWords;
use refloat_base::clock::{Clock as _, SystemClock};
use refloat_base::diag::{Diagnostic, Diagnostics, Severity};
use refloat_base::health::Health;
use refloat_base::reason::{Reason, ReasonCode};
use refloat_base::span::Sources;
use refloat_base::task::join_all;
use refloat_exec::{self as exec, CancelLevel, CancelSignal, SurveyResult};
use refloat_inventory::Inventory;
use refloat_project::{self as project, PlanInputs, RecoveryRunbook, SourcedPlan, Survey};
use refloat_report as report;
use refloat_runbook::{FittingProposal, Param, RecoveryRank, ValueType};
use refloat_template::Value;
use refloat_transport::Transport;
use refloat_transport::hasty::HastyTransport;
use refloat_view::{CauseView, CommandLine, DiagnosisView, DutyView, Recommendation, SurveyFindings};

/// The longest reading after which a recovery gets a head start. A slower one would share a slow link with the run.
const QUICK_READING: Duration = Duration::from_secs(5);

/// The hosts and params of a diagnosis. The inventory is read once for all plans.
pub struct Diagnoser<'a> {
    pub inventory: Inventory,
    /// The files that the inventory was read from.
    pub sources: Sources,
    pub scope: PlanningScope<'a>,
}

/// The result of surveys.
pub struct Diagnosis {
    /// The findings of each survey.
    pub findings: Vec<SurveyFindings>,
    /// The recoveries that fit, by survey: each after those that it waits for, and of each the mildest first.
    pub fits: Vec<FittingRecovery>,
    /// Those that fit and lack a param, and a reset after them; each with the position of its survey.
    needs_input: Vec<(usize, Rc<RecoveryRunbook>, FittingProposal)>,
    /// For each survey, the secret params that it or a recovery needs.
    pub secrets: Vec<Vec<String>>,
    /// The files of the runbooks that cannot apply to these systems, each with the reason.
    pub misfits: Vec<(PathBuf, String)>,
    /// The output `fences` of each survey.
    pub(super) fences: Vec<super::duties::Fences>,
    /// The origin of each survey's sentences.
    pub(super) words: Vec<SurveyWords>,
    /// The readings of each survey.
    pub readings: Vec<Vec<serde_json::Value>>,
    pub warnings: Vec<String>,
}

/// Reasons why a diagnosis cannot start.
#[derive(Debug, thiserror::Error)]
pub enum NoSurvey {
    #[error("no runbook of `{0}` has the key `diagnose`; list all with `refloat runbooks`")]
    InArea(String),
    #[error("no survey or recovery has a param `{0}`")]
    WithParam(String),
    /// Has a line for each survey, with the reason.
    #[error(
        "no survey applies to this inventory{0}\nName the servers, such as: refloat diagnose consul -i INVENTORY -p servers=GROUP"
    )]
    Applies(String),
}

/// The surveys of a diagnosis.
pub enum ChosenSurveys {
    /// They apply to the inventory.
    Applying(Vec<Survey>),
    /// None applies, and these can find their servers. The error is for the case that they find none.
    Searching(Vec<Survey>, NoSurvey),
}

/// The surveys of an area for the inventory, and warnings about runbooks that cannot take part.
pub fn applicable(area: Option<&str>, diagnoser: &Diagnoser<'_>) -> (Result<ChosenSurveys, NoSurvey>, Vec<String>) {
    let params = diagnoser.scope.params;
    let (surveys, warnings) = project::surveys(match area {
        Some(area) => project::area(area),
        // a param may be of any area
        None if !params.is_empty() => project::catalog(),
        None => project::catalog_for(|survey| project::unmet(survey, &diagnoser.inventory, &[]).is_none()),
    });
    if let (Some(area), true) = (area, surveys.is_empty()) {
        return (Err(NoSurvey::InArea(area.to_owned())), warnings);
    }
    if let Some((name, _)) = params.iter().find(|(name, _)| !surveys.iter().any(|survey| survey.has_param(name))) {
        return (Err(NoSurvey::WithParam(name.clone())), warnings);
    }
    let mut applying = Vec::new();
    let mut searching = Vec::new();
    let mut unmet = Vec::new();
    for survey in surveys {
        let can_search = survey.finder().is_some();
        // without an area, `-p servers` does not say which system runs there
        let given = if can_search && area.is_none() { &[] } else { &params[..] };
        let Some(why) = survey.unmet(&diagnoser.inventory, given) else {
            applying.push(survey);
            continue;
        };
        unmet.push(format!("\n  {}: {why}", survey.name));
        searching.extend(can_search.then_some(survey));
    }
    let none = NoSurvey::Applies(unmet.concat());
    let chosen = match (applying.is_empty(), searching.is_empty()) {
        (false, _) => Ok(ChosenSurveys::Applying(applying)),
        (true, false) => Ok(ChosenSurveys::Searching(searching, none)),
        (true, true) => Err(none),
    };
    (chosen, warnings)
}

/// Runs read-only runbooks at once.
pub(super) async fn read(
    plans: &[Result<SourcedPlan, Diagnostic>],
    transport: &Arc<dyn Transport>,
    cancel: &CancelSignal,
) -> Vec<SurveyResult> {
    let failed = |why: String| SurveyResult {
        outputs: Value::Null,
        failure: Some(Reason::own(ReasonCode::Invalid, why)),
        readings: Vec::new(),
    };
    let one = async |plan: &Result<SourcedPlan, Diagnostic>| match plan {
        Ok(made) => Box::pin(exec::survey(Arc::clone(&made.plan), Arc::clone(transport), cancel.clone()))
            .await
            .unwrap_or_else(|error| failed(error.to_string())),
        Err(error) => failed(error.message.clone()),
    };
    join_all(plans.iter().map(one)).await
}

/// The same while silent hosts time out. If one of them answers late, everything is read again.
pub(super) async fn read_early(
    plans: &[Result<SourcedPlan, Diagnostic>],
    transport: &Arc<dyn Transport>,
    cancel: &CancelSignal,
) -> Vec<SurveyResult> {
    let hasty = Arc::new(HastyTransport::new(Arc::clone(transport)));
    let early = read(plans, &(Arc::clone(&hasty) as Arc<dyn Transport>), cancel).await;
    if stands(&hasty, &early, cancel).await { early } else { read(plans, transport, cancel).await }
}

/// Waits for the hosts that an early reading has skipped. Returns whether it was right to do so.
async fn stands(hasty: &HastyTransport, early: &[SurveyResult], cancel: &CancelSignal) -> bool {
    // a failure should name the real error of a host
    let has_failed = hasty.has_skipped() && early.iter().any(|one| one.failure.is_some());
    tokio::select! {
        was_right = hasty.was_right() => was_right && !has_failed,
        () = cancel.reached(CancelLevel::NoNewWork) => true,
    }
}

/// The first line of a failure, with the way on.
pub(super) fn failure(surveyed: &SurveyResult) -> Option<String> {
    let reason = surveyed.failure.as_ref()?;
    let line = reason.text.lines().next().unwrap_or_default();
    let lacks_password = reason.code == Some(ReasonCode::PasswordNeeded) && !line.contains("-K");
    Some(format!("{line}{}", if lacks_password { "; add -K to type it" } else { "" }))
}

/// A recovery that fits, and has a plan.
pub struct FittingRecovery {
    /// The position of its survey.
    pub survey: usize,
    survey_name: String,
    pub recovery: Rc<RecoveryRunbook>,
    pub proposed: FittingProposal,
    pub made: SourcedPlan,
}

impl Diagnoser<'_> {
    /// Runs all surveys at once. While silent hosts time out, it plans the recoveries, and gives the first a head start.
    pub async fn diagnose(
        &mut self,
        surveys: &[Survey],
        transport: Arc<dyn Transport>,
        cancel: &CancelSignal,
    ) -> Diagnosis {
        let params: Vec<_> = surveys.iter().map(|survey| survey.params(self.scope.params)).collect();
        let plans: Vec<_> =
            surveys.iter().zip(&params).map(|(one, params)| self.plan(&one.listed.file, params)).collect();
        let hasty = Arc::new(HastyTransport::new(Arc::clone(&transport)));
        let clock = SystemClock::default();
        let early = read(&plans, &(Arc::clone(&hasty) as Arc<dyn Transport>), cancel).await;
        let diagnosis = self.conclude(surveys, &params, &plans, &early);
        let has_time = transport.silences().is_some() && clock.elapsed() < QUICK_READING;
        if let Some(fit) = diagnosis.fits.first()
            && has_time
        {
            let plan = Arc::clone(&fit.made.plan);
            Box::pin(exec::find_silences(plan, Arc::clone(&transport), hasty.reached(), cancel.clone())).await;
        }
        if stands(&hasty, &early, cancel).await {
            return diagnosis;
        }
        self.conclude(surveys, &params, &plans, &read(&plans, &transport, cancel).await)
    }

    /// Plans the recoveries that fit the readings.
    fn conclude(
        &mut self,
        surveys: &[Survey],
        params: &[Vec<(String, String)>],
        plans: &[Result<SourcedPlan, Diagnostic>],
        read: &[SurveyResult],
    ) -> Diagnosis {
        let mut findings = Vec::new();
        let mut proposals = Vec::new();
        let mut misfits = Vec::new();
        for (index, (survey, surveyed)) in surveys.iter().zip(read).enumerate() {
            let mut found = survey.findings(&surveyed.outputs, failure(surveyed).as_deref());
            found.risks = super::risks::read(survey, &found, &surveyed.outputs, &self.inventory);
            misfits.extend(survey.proposals.iter().filter_map(|(recovery, position)| {
                Some((recovery.file.clone(), recovery.book.diagnose[*position].why_left_out(&surveyed.outputs)?))
            }));
            if matches!(found.state, Health::Degraded | Health::Outage) {
                proposals.extend(survey.proposals.iter().map(|(recovery, position)| (recovery, *position, index)));
            }
            findings.push(found);
        }
        proposals.sort_by_key(|(recovery, position, _)| {
            (recovery.book.diagnose[*position].rank, recovery.book.name.value.clone(), *position)
        });
        let mut fits = Vec::new();
        let mut warnings = Vec::new();
        let mut needs_input: Vec<(usize, Rc<RecoveryRunbook>, FittingProposal)> = Vec::new();
        let mut secrets: Vec<_> = read.iter().map(|surveyed| Survey::needs(&surveyed.outputs)).collect();
        for (recovery, position, survey) in proposals {
            let book = &recovery.book;
            let waits = book.diagnose[position].rank == RecoveryRank::Reset
                && needs_input.iter().any(|(own, ..)| *own == survey);
            let mut warn = |why: String| warnings.push(format!("cannot recommend {}: {why}", book.name.value));
            match book.diagnose[position].evaluate(&read[survey].outputs, book, &params[survey]) {
                Ok(None) => {}
                Ok(Some(proposed)) if waits || !proposed.lacks.is_empty() => {
                    needs_input.push((survey, Rc::clone(recovery), proposed));
                }
                Ok(Some(proposed)) => match self.plan(&recovery.file, &proposed.params) {
                    Ok(made) => {
                        let survey_name = surveys[survey].name.clone();
                        let recovery = Rc::clone(recovery);
                        fits.push(FittingRecovery { survey, survey_name, recovery, proposed, made });
                    }
                    Err(error) => {
                        let is_required =
                            |param: &&Param| !param.limits.optional && param.limits.kind.value == ValueType::Secret;
                        let required = book.params.values().filter(is_required).map(|param| param.name.value.clone());
                        secrets[survey]
                            .extend(required.filter(|name| proposed.params.iter().all(|param| param.0 != *name)));
                        warn(error.message);
                    }
                },
                Err(error) => warn(error.to_string()),
            }
        }
        // services that need not wait keep the order of their mildest recoveries
        let order: Vec<usize> = fits.iter().map(|fit| fit.survey).collect();
        fits.sort_by_cached_key(|fit| {
            (findings[fit.survey].turn(&findings), order.iter().position(|survey| *survey == fit.survey))
        });
        let words = plans.iter().zip(read).map(|(made, one)| {
            SurveyWords::new(made.as_ref().ok().map(|made| Arc::clone(&made.plan)), one.failure.clone())
        });
        Diagnosis {
            words: words.collect(),
            findings,
            fits,
            needs_input,
            secrets,
            misfits,
            fences: read.iter().map(|one| super::duties::Fences::of(&one.outputs)).collect(),
            readings: read.iter().map(|one| one.readings.clone()).collect(),
            warnings,
        }
    }

    /// Plans a runbook with those params that it has, or returns its first error.
    pub(super) fn plan(&mut self, file: &Path, params: &[(String, String)]) -> Result<SourcedPlan, Diagnostic> {
        let inputs = PlanInputs { params, shared: true, ..self.scope.inputs(file) };
        let diags = Diagnostics::new();
        let made = project::plan_for(Some(self.inventory.clone()), inputs, &mut self.sources, &diags);
        match diags.into_sorted().into_iter().find(|finding| finding.severity == Severity::Error) {
            Some(error) => Err(error),
            None => made.ok_or_else(|| Diagnostic::placeless("no-runbook", "it has no plan")),
        }
    }
}

impl FittingRecovery {
    /// The recommendation, with a command for these inventories.
    pub fn recommendation(&self, inventory: &[String]) -> Recommendation {
        recommendation(&self.survey_name, &self.recovery, &self.proposed, inventory)
    }
}

fn recommendation(
    survey: &str,
    recovery: &RecoveryRunbook,
    proposed: &FittingProposal,
    inventory: &[String],
) -> Recommendation {
    let runbook = recovery.argument();
    let mut command = CommandLine::default().with(&["refloat", "run", &runbook]);
    for source in inventory {
        command = command.with(&["-i", source]);
    }
    let mut params = indexmap::IndexMap::new();
    for (name, value) in &proposed.params {
        if recovery.book.params.get(name).is_some_and(|param| param.limits.kind.value == ValueType::Secret) {
            command.withheld.push(format!("-p {name}"));
        } else {
            command = command.with(&["-p", &format!("{name}={value}")]);
            params.insert(name.clone(), value.clone());
        }
    }
    for name in &proposed.lacks {
        command = command.with(&["-p", &format!("{name}={}", name.to_uppercase())]);
    }
    let does = proposed.does.clone();
    let loses = proposed.loses.clone();
    let loses_hosts = proposed.loses_hosts.clone();
    Recommendation { survey: survey.to_owned(), runbook, params, does, loses, loses_hosts, command, failed: None }
}

impl Diagnosis {
    /// All recoveries that fit, in the order of the view.
    pub fn recoveries(&self) -> impl Iterator<Item = (&RecoveryRunbook, &FittingProposal)> {
        let lacking = self.needs_input.iter().map(|(_, recovery, proposed)| (&**recovery, proposed));
        self.fits.iter().map(|fit| (&*fit.recovery, &fit.proposed)).chain(lacking)
    }

    /// Takes back the verdict and the recoveries of a survey that has not seen all servers.
    pub fn doubt(&mut self, survey: usize, summary: String, message: String) {
        self.fits.retain(|fit| fit.survey != survey);
        self.needs_input.retain(|(own, ..)| *own != survey);
        let found = &mut self.findings[survey];
        found.summary = if found.state == Health::Outage { summary } else { format!("{} {summary}", found.summary) };
        found.state = Health::Unknown;
        // these causes speak of the servers that were not seen
        found
            .causes
            .retain(|cause| !["unlisted", "unasked", "missing", "no_data", "silent"].contains(&cause.code.as_str()));
        found.causes.push(CauseView { code: "unasked".to_owned(), message });
    }

    /// The view, with commands for these inventories. Unless all runbooks took part, it cannot say "healthy".
    pub fn view(&self, inventory: &[String], duties: Vec<DutyView>, is_complete: bool) -> DiagnosisView {
        let recommended = self.fits.iter().map(|fit| fit.recommendation(inventory)).collect();
        let mut findings = self.findings.clone();
        findings.sort_by_cached_key(|one| one.turn(&self.findings));
        for found in &mut findings {
            super::duties::name_open_fences(found, &duties);
        }
        let mut view = DiagnosisView::new(findings, duties, recommended);
        for (survey, recovery, proposed) in &self.needs_input {
            view.needs_input.push(recommendation(&self.findings[*survey].survey, recovery, proposed, inventory));
        }
        if !is_complete && view.state == Health::Healthy {
            view.state = Health::Unknown;
            report::INCOMPLETE.clone_into(&mut view.summary);
        }
        view
    }
}
