//! The form that every recovery has. Each is one module in `NAME/recovery`, with its params, answers, plan and refusals.
//!
//! ```text
//! NAME/inputs                  NAME/recovery/*                   NAME/outputs
//! a way and the flat params →  Recovery: read → answers → plan → the flat outputs
//! ```
//!
//! The flat params and outputs are promised, and only those two files of a product know them all.

use refloat_base::BoxFuture;

use crate::refusal::{ListedReason, RefusalReason, Refusals};
use crate::system::{Inspection, InspectionContext, InspectionRequest, System};

/// A product with recoveries.
pub trait Recoverable: System {
    /// The readings of all servers.
    type Servers: Send + Sync;
}

/// A recovery, or the part of one that a step `inspect` judges. The type holds its own params.
pub trait Recovery: Send + Sync + 'static {
    type Product: Recoverable;
    /// The answers that only its run asks for. A survey judges it with the default.
    type Answers: Default + Send + Sync;
    /// Its targets, and the values that its runbook needs.
    type Plan: Promised<Self::Product>;

    /// All reasons for which it may be refused. `refloat show` lists them, and a test provokes each.
    fn reasons() -> Vec<ListedReason>;

    /// Asks the hosts, and changes nothing.
    fn read(
        &self,
        request: &InspectionRequest<'_, Self::Product>,
    ) -> impl Future<Output = (<Self::Product as Recoverable>::Servers, Self::Answers)> + Send;

    /// Decides. Pure.
    fn plan(&self, case: &Case<'_, Self::Product>, answers: &Self::Answers, refusals: &mut Refusals) -> Self::Plan;
}

/// The servers as they were read, and the inspection that has read them.
pub struct Case<'a, P: Recoverable> {
    pub servers: &'a P::Servers,
    /// The flat params, for the guards that all recoveries of the product share.
    pub params: &'a P::Params,
    /// The outputs of the inspection that `again` names; otherwise empty.
    pub earlier: &'a P::Earlier,
    pub context: &'a InspectionContext,
}

/// A plan that has a place in the promised outputs. `NAME/outputs.rs` implements it for each.
pub trait Promised<P: System> {
    fn write(self, outputs: &mut Inspection<P>);
}

/// The plan of a way that only refuses.
impl<P: System> Promised<P> for () {
    fn write(self, _: &mut Inspection<P>) {}
}

/// Any recovery of a product.
pub trait AnyRecovery<P: Recoverable>: Send + Sync {
    fn reasons(&self) -> Vec<ListedReason>;

    fn read<'a>(self: Box<Self>, request: &'a InspectionRequest<'_, P>) -> BoxFuture<'a, (P::Servers, Answered<P>)>;

    /// Takes it without the answers of its run, as a survey does.
    fn unasked(self: Box<Self>) -> Answered<P>;
}

/// A recovery with its answers.
pub struct Answered<P: Recoverable>(Box<Planner<P>>);

type Planner<P> = dyn FnOnce(&Case<'_, P>, &mut Inspection<P>) + Send + Sync;

impl<P: Recoverable> Answered<P> {
    fn new<R: Recovery<Product = P>>(recovery: R, answers: R::Answers) -> Self {
        Self(Box::new(move |case, outputs| recovery.plan(case, &answers, &mut outputs.refusals).write(outputs)))
    }

    /// Adds its plan and its refusals to the outputs that every way has.
    pub fn plan(self, case: &Case<'_, P>, mut outputs: Inspection<P>) -> Inspection<P> {
        self.0(case, &mut outputs);
        outputs
    }
}

impl<R: Recovery> AnyRecovery<R::Product> for R {
    fn reasons(&self) -> Vec<ListedReason> {
        R::reasons()
    }

    fn read<'a>(
        self: Box<Self>,
        request: &'a InspectionRequest<'_, R::Product>,
    ) -> BoxFuture<'a, (<R::Product as Recoverable>::Servers, Answered<R::Product>)> {
        Box::pin(async move {
            let (servers, answers) = Recovery::read(&*self, request).await;
            (servers, Answered::new(*self, answers))
        })
    }

    fn unasked(self: Box<Self>) -> Answered<R::Product> {
        Answered::new(*self, R::Answers::default())
    }
}

/// Marks reasons that only a runbook with this param can meet.
pub fn only_with(param: &'static str, reasons: &[ListedReason]) -> Vec<ListedReason> {
    reasons.iter().map(|reason| ListedReason { param: Some(param), ..*reason }).collect()
}

/// Leaves out the reasons of a shared guard that a recovery cannot meet.
pub fn except(reasons: &[ListedReason], ruled_out: &[impl RefusalReason]) -> Vec<ListedReason> {
    reasons.iter().filter(|listed| ruled_out.iter().all(|reason| reason.listed() != **listed)).copied().collect()
}
