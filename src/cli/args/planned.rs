//! Prints the findings of a plan.

use super::{CommonArgs, load};
use crate::ui::print;
use refloat_base::exit::Exit;
use refloat_check::{PlanAttempt, PlannedRunbook};

/// Prints the findings of an attempt, and returns its plan.
pub fn take(attempt: PlanAttempt, common: &CommonArgs) -> Result<PlannedRunbook, Exit> {
    print::findings_of_a_plan(&attempt.sources, &attempt.findings, common);
    attempt.planned.map_err(|_| Exit::Text)
}

/// The same, and says which file it is from if a user might expect another.
pub fn show(attempt: PlanAttempt, common: &CommonArgs) -> Result<PlannedRunbook, Exit> {
    let planned = take(attempt, common)?;
    load::tell_which(&planned.files[0], &planned.plan.runbook.name.value, common);
    Ok(planned)
}
