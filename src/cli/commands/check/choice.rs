//! Chooses the runbooks of a check, and prints what is wrong with them or has changed about the choice.

use std::path::PathBuf;
use std::sync::Arc;

use super::CheckArgs;
use crate::args::{CommonArgs, OutputFormat, planned};
use crate::runtime::OrExit as _;
use crate::ui::print;
use crate::ui::progress::ProgressLine;
use crate::ui::signals::CancelHandle;
use refloat_base::exit::Exit;
use refloat_base::span::Sources;
use refloat_check::{
    self as check, CheckCoverage, CheckOccasion, CheckTable, PlanAttempt, RunbookPlans, RunbookSelector,
    StandInServers, UngroupedRunbooks,
};
use refloat_journal::Journal;
use refloat_report::readiness;
use refloat_transport::shared::SharedLinks;

pub(super) struct Choice<'a> {
    args: &'a CheckArgs,
    common: &'a CommonArgs,
    selector: RunbookSelector<'a>,
    ungrouped: UngroupedRunbooks,
}

impl<'a> Choice<'a> {
    pub(super) fn new(args: &'a CheckArgs, common: &'a CommonArgs) -> Self {
        let selector = RunbookSelector::new(&args.runbooks, args.scope(), common.caller.occasion());
        Self { args, common, selector, ungrouped: UngroupedRunbooks::default() }
    }

    /// Plans the runbooks for which no host must be asked.
    pub(super) fn plans(&mut self, table: &mut CheckTable) -> Result<RunbookPlans, Exit> {
        let selection = self
            .selector
            .select(table)
            .map_err(|findings| print::findings(&Sources::default(), &findings, self.common))?;
        self.ungrouped = selection.ungrouped;
        let plans = self.shown(selection.attempts, self.ungrouped.len());
        match selection.unknown_param {
            None => Ok(plans),
            Some(name) => Err(format!("none of these runbooks has a param `{name}`")).or_exit(Exit::Usage),
        }
    }

    /// Prints the findings of plans that come beside so many `others`.
    fn shown(&self, attempts: Vec<(PathBuf, PlanAttempt)>, others: usize) -> RunbookPlans {
        let for_people = self.common.for_people();
        let show =
            if self.args.shows_steps(attempts.len() + others, self.common) { planned::show } else { planned::take };
        attempts.into_iter().map(|(file, attempt)| (file, show(attempt, &for_people))).collect()
    }

    /// Adds the runbooks whose servers it finds, runs the surveys, and compares the choice with that of the last time.
    pub(super) async fn complete(
        mut self,
        (plans, table): (&mut RunbookPlans, &mut CheckTable),
        journal: Option<&Journal>,
        transport: &Arc<SharedLinks>,
        handle: &CancelHandle,
    ) {
        let args = self.args;
        let occasion = self.common.caller.occasion();
        let mut coverage = self.coverage(journal, table).await;
        let mut earlier = coverage.as_ref().map(CheckCoverage::names).unwrap_or_default();
        if let Some(journal) = journal {
            let applied = readiness::applied(journal, table.inventory(), &[]).await;
            earlier.extend(applied.inspect_err(|error| print::failure(error)).unwrap_or_default());
        }
        let found = self.search(&earlier, transport, handle).await;
        let attempts = self.selector.select_found(std::mem::take(&mut self.ungrouped), &found, table);
        plans.extend(self.shown(attempts, plans.len()));
        // a search that was cancelled has found too little
        let journal_of_choice = if handle.is_cancelled() { None } else { journal };
        if let Some(journal) = journal_of_choice {
            let lapsed = table.no_longer_applying(journal, plans, &found).await;
            tell_of_missing(&lapsed.inspect_err(|error| print::failure(error)).unwrap_or_default());
        }
        let named = (&args.runbooks[..], occasion);
        let scope = (args.scope(), &found);
        print::warnings(&check::apply_surveys((plans, table), named, scope, journal, transport, &handle.cancel).await);
        if let Some((journal, coverage)) = journal_of_choice.zip(coverage.as_mut()) {
            let dropped = table.no_longer_checked(coverage, plans);
            tell_of_missing(&dropped.missing);
            let left_out = dropped.left_out.iter().map(|(name, why)| format!("{name} is no longer checked: {why}"));
            print::warnings(&left_out.collect::<Vec<_>>());
            if let Err(error) = coverage.write(journal).await {
                print::failure(&error);
            }
        }
        if args.runbooks.is_empty() && check::has_own() {
            table.hide_built_in();
        }
    }

    /// The runbooks that the same command has checked before, if it chooses them by itself.
    async fn coverage(&self, journal: Option<&Journal>, table: &CheckTable) -> Option<CheckCoverage> {
        let chooses = self.common.caller.occasion() == CheckOccasion::Typed
            && self.args.limit.is_none()
            && !self.args.is_of_one();
        let journal = journal?;
        if !chooses || !self.selector.knows_hosts() {
            return None;
        }
        let coverage =
            CheckCoverage::read(journal, &self.args.runbooks, table.inventory(), self.args.scope().params).await;
        coverage.inspect_err(|error| print::failure(error)).ok()
    }

    async fn search(
        &mut self,
        earlier: &[String],
        transport: &Arc<SharedLinks>,
        handle: &CancelHandle,
    ) -> StandInServers {
        let is_shown = !self.ungrouped.is_empty() && self.common.output == OutputFormat::Text;
        let progress = is_shown.then(|| ProgressLine::show("Looking for servers"));
        let (found, warnings) =
            self.ungrouped.search(self.args.scope(), earlier, transport.clone(), &handle.cancel).await;
        progress.into_iter().for_each(ProgressLine::erase);
        print::warnings(&warnings);
        found
    }
}

fn tell_of_missing(runbooks: &[(String, String)]) {
    for (name, why) in runbooks {
        print::error(format!("{name} {why}; if that is intended: refloat readiness --forget {name}"));
    }
}
