//! Ends the query behind which others wait on the primary, for `postgres/cancel-query`.
//!
//! No manager minds that, so it also works under Patroni.

use crate::postgres::model::{BlockingSession, PostgresServer};
use crate::postgres::read::{PostgresReader, ReadingPace};
use crate::postgres::words;
use crate::postgres::{Postgres, survey};
use crate::recovery::{Case, Recovery};
use crate::refusal::{ListedReason, Refusals};
use crate::system::InspectionRequest;

pub struct PostgresCancel {
    /// The process that the person means.
    pub pid: Option<u32>,
}

pub struct PostgresCancelPlan {
    pub needless: Refusals,
    pub question: String,
    pub blocker: BlockingSession,
}

impl Recovery for PostgresCancel {
    type Product = Postgres;
    type Answers = ();
    type Plan = PostgresCancelPlan;

    fn reasons() -> Vec<ListedReason> {
        CannotCancelQuery::ALL.to_vec()
    }

    async fn read(&self, request: &InspectionRequest<'_, Postgres>) -> (Vec<PostgresServer>, ()) {
        (PostgresReader::new(request, ReadingPace::Recovery).compared().await, ())
    }

    fn plan(&self, case: &Case<'_, Postgres>, (): &(), refusals: &mut Refusals) -> Self::Plan {
        let blocker = survey::blocker(&super::view(case));
        let question = blocker.map(words::session).unwrap_or_default();
        let mut needless = Refusals::default();
        needless.when(blocker.is_none(), CannotCancelQuery::NoBlocker);
        let is_other = blocker.zip(self.pid).is_some_and(|(session, pid)| session.pid != pid);
        refusals.when(is_other, CannotCancelQuery::OtherBlocker { now: question.clone() });
        PostgresCancelPlan { needless, question, blocker: blocker.cloned().unwrap_or_default() }
    }
}

reasons! {
    /// There is no such query to end.
    pub enum CannotCancelQuery {
        /// No client holds others up on the primary.
        NoBlocker as WrongTarget => "no client holds others up on the primary";
        /// Another process than `pid` holds the others up.
        OtherBlocker { now: String } as WrongTarget => "the sessions now wait for {now}. Run `refloat diagnose` again";
    }
}
