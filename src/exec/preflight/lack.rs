//! Finds what steps lack on their hosts, and whether an earlier step may provide it. Pure.

use std::collections::HashMap;

use refloat_action::check::{EffectReach, MissingResource, Prediction};
use refloat_base::reason::Reason;
use refloat_plan::{NeedKind, PlacedStep};

use super::changes::{PredictedChange, PredictedChanges};
use super::requirements::{UnmetRequirements, missing};

/// An obstacle to a step on a host.
pub(crate) struct StepObstacle<'a> {
    pub(crate) of: &'a PlacedStep<'a>,
    pub(crate) why: Reason<String>,
    /// The missing resource, if a step could provide it.
    pub(crate) missing: Option<MissingResource<'a>>,
    pub(crate) unless: EarlierRemedy,
    /// An earlier command that could provide it without a sign.
    pub(crate) opaque: Option<String>,
}

/// Whether an earlier step may remove an obstacle.
pub(crate) enum EarlierRemedy {
    No,
    /// This step may remove it as a side effect.
    Perhaps(String),
    /// An earlier step names the missing path.
    Expected,
}

/// Judges the earlier changes that may provide something that is missing at these paths.
fn unless<'a>(providing: impl Iterator<Item = &'a PredictedChange>, at: &[String]) -> EarlierRemedy {
    let mut all = providing.peekable();
    match all.peek().copied() {
        None => EarlierRemedy::No,
        Some(_) if all.any(|change| change.makes.names(at)) => EarlierRemedy::Expected,
        Some(last) => EarlierRemedy::Perhaps(last.step.clone()),
    }
}

/// The answers of the hosts.
pub(crate) struct PreflightAnswers<'a> {
    pub(crate) unmet: &'a UnmetRequirements,
    /// The predictions of actions, by their index.
    pub(crate) verdicts: HashMap<usize, Prediction>,
    /// Whether a step runs as root.
    pub(crate) is_root: &'a dyn Fn(&PlacedStep<'_>) -> bool,
}

/// The obstacles of these steps, each with the index of its step.
pub(crate) fn lacks<'a>(
    coming: &'a [PlacedStep<'a>],
    mut answers: PreflightAnswers<'_>,
) -> Vec<(usize, StepObstacle<'a>)> {
    let mut before = PredictedChanges::default();
    let mut all = Vec::new();
    for (n, of) in coming.iter().enumerate() {
        let path = of.step.path.as_str();
        let on = of.placement.executor.as_str();
        let own = of.action.as_ref().map(|action| action.makes()).unwrap_or_default();
        let mut found = |why, missing: Option<MissingResource<'a>>, unless| {
            let opaque =
                missing.and_then(|missing| before.opaque(on, missing)).filter(|step| *step != path).map(str::to_owned);
            all.push((n, StepObstacle { of, why, missing, unless, opaque }));
        };
        let unmet = answers.unmet.get(&(path.to_owned(), on.to_owned()));
        let unmet = |need: &'a NeedKind| {
            let why = unmet?.get(need)?;
            Some((missing(need, why), why.clone()))
        };
        for (missing, why) in of.needs.iter().filter_map(unmet) {
            let at = if let Some(MissingResource::Path(path)) = missing { vec![path.to_owned()] } else { Vec::new() };
            // a step that runs here for several hosts does not install its own program
            let is_other = |change: &&PredictedChange| {
                change.step != path || !of.is_own() || !matches!(missing, Some(MissingResource::Program(_)))
            };
            found(
                why,
                missing,
                missing
                    .map_or(EarlierRemedy::No, |missing| unless(before.providing(on, missing).filter(is_other), &at)),
            );
        }
        if let Some(why) = of.unsendable.clone() {
            found(why, None, EarlierRemedy::No);
        }
        if let Some(why) = before.removal(on, &own, &of.only_if)
            && of.is_own()
        {
            found(why, None, EarlierRemedy::No);
        } else if let Some(Prediction::Blocked(why, missing)) = answers.verdicts.remove(&n) {
            let at = if let EffectReach::Paths(paths) = &own.reach { paths.clone() } else { Vec::new() };
            let mut mended = unless(before.mending(on, missing, &own), &at);
            // an earlier step may create the source, or change its size
            if let (EarlierRemedy::No, MissingResource::Source | MissingResource::Room, Some(source)) =
                (&mended, missing, of.action.as_ref().and_then(|action| action.source()))
            {
                mended = unless(before.feeding(source), std::slice::from_ref(&source.path));
            }
            found(own.blocked(missing, why), Some(missing), mended);
        }
        if !of.reads {
            let step = path.to_owned();
            let perhaps = !of.certain || !of.unless.is_empty();
            let root = (answers.is_root)(of);
            let only_if = of.only_if.clone();
            let makes = if of.action.is_some() { own } else { of.unrendered() };
            before.add(
                &of.placement,
                &PredictedChange { step, makes, perhaps, only_if, root, ..PredictedChange::default() },
            );
        }
    }
    all
}
