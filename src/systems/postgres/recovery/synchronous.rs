//! Changes whether commits wait for a synchronous standby, for `postgres/synchronous`.

use super::guards::{self, PlanIfInCharge};
use crate::postgres::Postgres;
use crate::postgres::advice::view::PostgresView;
use crate::postgres::model::PostgresServer;
use crate::postgres::read::{PostgresReader, ReadingPace};
use crate::postgres::refusals::NO_PRIMARY;
use crate::recovery::{Case, Recovery};
use crate::refusal::{ListedReason, Refusals};
use crate::system::InspectionRequest;
use refloat_quorum::HostSet;

pub struct PostgresSynchronous {
    /// Whether commits are to wait again. Otherwise they are released.
    pub required: bool,
    /// Whether to release them although a start would bring the standby back.
    pub force: bool,
}

pub struct PostgresSynchronousPlan {
    pub needless: Refusals,
}

impl Recovery for PostgresSynchronous {
    type Product = Postgres;
    type Answers = ();
    type Plan = PlanIfInCharge<PostgresSynchronousPlan>;

    fn reasons() -> Vec<ListedReason> {
        [CannotSwitchCommits::ALL, &guards::reasons_without_manager()].concat()
    }

    async fn read(&self, request: &InspectionRequest<'_, Postgres>) -> (Vec<PostgresServer>, ()) {
        (PostgresReader::new(request, ReadingPace::Recovery).compared().await, ())
    }

    fn plan(&self, case: &Case<'_, Postgres>, (): &(), refusals: &mut Refusals) -> Self::Plan {
        guards::without_manager(case, refusals, |view, refusals| self.decide(view, refusals))
    }
}

impl PostgresSynchronous {
    fn decide(&self, view: &PostgresView<'_>, refusals: &mut Refusals) -> PostgresSynchronousPlan {
        let PostgresView { head, stopped, .. } = view;
        let primary = head.one();
        let leads = primary.answers && view.writers.0.len() == 1 && !view.ahead.some();
        let mut needless = Refusals::default();
        refusals.when(!primary.answers, CannotSwitchCommits::NoPrimary);
        refusals.when(primary.answers && !leads, CannotSwitchCommits::OtherPrimary { head: head.names() });
        if self.required {
            needless.when(leads && !primary.released, CannotSwitchCommits::NotReleased { head: head.names() });
            refusals.when(view.short, CannotSwitchCommits::TooFew);
        } else {
            needless.when(leads && (!view.short || primary.released), CannotSwitchCommits::NoneIsLost);
            let start_helps = view.short && stopped.any(|server| primary.confirming([&server.standby_name]) > 0);
            refusals.when(start_helps && !self.force, CannotSwitchCommits::OnlyStopped { stopped: stopped.names() });
        }
        PostgresSynchronousPlan { needless }
    }
}

reasons! {
    /// Commits must go on as they do.
    pub enum CannotSwitchCommits {
        /// Commits wait for no lost standby.
        NoneIsLost as WrongTarget => "commits wait for no lost standby";
        /// Commits are to wait again, and this runbook has not released them.
        NotReleased { head: HostSet } as WrongTarget => "this runbook has not released the commits of {head}";
        /// No primary answers.
        NoPrimary as Failure => "{NO_PRIMARY}";
        /// Another server may have taken over as the primary.
        OtherPrimary { head: HostSet } as SplitBrain =>
            "another server may have taken the place of {head}: see `refloat diagnose`";
        /// Commits are to wait again, and too few synchronous standbys stream.
        TooFew as Outage => "too few synchronous standbys stream, so commits would wait. Bring them back first";
        /// A synchronous standby is only stopped (overrule: force).
        OnlyStopped { stopped: HostSet } as WrongTarget =>
            "{stopped} is only stopped. Run postgres/start, or add force=true";
    }
}
