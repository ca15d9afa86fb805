//! Checks of several runbooks, and diagnoses. Both return data and print nothing.
//!
//! A check goes [`RunbookSelector`] → [`UngroupedRunbooks`] → [`apply_surveys`] → [`RunbookChecker`], once for each runbook → [`CheckTable`] → [`round`], for alerts.
//! A diagnosis goes [`applicable`] → [`Diagnoser::search`], without groups → [`Diagnoser::diagnose`].

mod alert_rules;
mod alerts;
mod aliases;
mod by_hand;
mod checked;
mod checker;
mod clusters;
mod copies;
mod coverage;
mod diagnosis;
mod duties;
mod failed;
mod files;
mod first_looks;
mod hooks;
mod invalid;
mod members;
mod next;
mod open_runs;
mod past;
mod planned;
mod readings;
mod risks;
mod roles;
mod select;
mod since_last;
mod survey_words;
mod surveys;
mod table;
mod ungrouped;

pub use alert_rules::{AlertingRules, RulesError};
pub use alerts::{early_round, is_busy, round, urgent};
pub use by_hand::ByHand;
pub use checked::{CheckedRunbook, document, exit, unique_names, untested, worst};
pub use checker::{RunbookChecker, StartedCheck};
pub use copies::copies_runbook;
pub use coverage::CheckCoverage;
pub use diagnosis::{ChosenSurveys, Diagnoser, Diagnosis, FittingRecovery, NoSurvey, applicable};
pub use duties::{duties, has_inventory, name_open_fences};
pub use failed::failed_run;
pub use files::{has_own, is_one, runbooks};
pub use first_looks::AlertPlan;
pub use hooks::NotifyHook;
pub use invalid::InvalidRunbooks;
pub use members::{FoundSystem, SearchError, SearchResult, SearchStart};
pub use next::{OfferedChange, first_of_each, gist, offers, order};
pub use open_runs::open_runs;
pub use past::DiagnosisHistory;
pub use planned::{PlanAttempt, PlannedRunbook, PlanningScope, origin};
pub use risks::risk_exit;
pub use select::{CheckOccasion, RunbookPlans, RunbookSelection, RunbookSelector};
pub use since_last::SinceLast;
pub use surveys::apply_surveys;
pub use table::{CheckTable, DroppedRunbooks};
pub use ungrouped::{StandInServers, UngroupedRunbooks};
