//! `--fail-on-risk`, for `diagnose` and `check`.

use clap::Args;

use super::CommonArgs;
use crate::ui::print;
use refloat_base::exit::Exit;
use refloat_base::health::Health;
use refloat_base::risk::Risks;
use refloat_report::escape;
use refloat_view::{ReadinessView, diagnoses};

#[derive(Args, Debug, Default)]
pub struct RiskArgs {
    /// Exit with 1 if a risk is open, or could not be checked.
    #[arg(long)]
    pub fail_on_risk: bool,
}

impl RiskArgs {
    /// The exit code of a check. A server shows the mistakes on its pages, and its job must not fail for them.
    pub fn of_check(&self, exit: Exit, table: &ReadinessView, common: &CommonArgs) -> Exit {
        let surveys = diagnoses(&table.runbooks).into_iter().map(|(_, found)| (found.state, &*found.risks));
        if common.caller.job().is_some() { exit } else { self.judge(exit, surveys) }
    }

    /// Prints the mistakes in the risks of these surveys. Returns `exit`, unless that is 0 and the risks call for another.
    pub fn judge<'a>(&self, exit: Exit, surveys: impl IntoIterator<Item = (Health, &'a Risks)>) -> Exit {
        let surveys: Vec<_> = surveys.into_iter().collect();
        for error in surveys.iter().flat_map(|(_, risks)| &risks.errors) {
            print::error(escape(error));
        }
        if self.fail_on_risk && surveys.is_empty() {
            print::error(
                "--fail-on-risk: no survey has run; check a recovery without --limit, --plan and its own params",
            );
        }
        if exit == Exit::Ok { refloat_check::risk_exit(surveys, self.fail_on_risk) } else { exit }
    }
}
