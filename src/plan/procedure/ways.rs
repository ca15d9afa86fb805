//! Finds alternatives: two groups with titles, of which one has the condition `X` and the other `not X`. Every step
//! with one of those conditions belongs to that way.

use super::NestedStep;
use refloat_runbook::{Runbook, StepBody};
use refloat_template::Expr;
use refloat_view::WayView;

pub(super) struct ConditionalWay<'a> {
    pub view: WayView,
    pub condition: &'a Expr,
    book: &'a Runbook,
}

impl ConditionalWay<'_> {
    pub(super) fn has_condition(&self, condition: &Expr) -> bool {
        condition.words() == self.condition.words()
    }
}

/// Both ways of each pair.
pub(super) fn forks<'a>(steps: &[NestedStep<'a>]) -> Vec<ConditionalWay<'a>> {
    let groups =
        steps.iter().filter_map(|nested| match (&nested.step.body, &nested.step.title, &nested.step.when[..]) {
            (StepBody::Group(_) | StepBody::Use(_), Some(title), [condition]) => Some((nested, title, condition)),
            _ => None,
        });
    let groups: Vec<_> = groups.collect();
    let mut ways = Vec::new();
    for (at, (nested, title, condition)) in groups.iter().enumerate() {
        let opposite = groups.iter().position(|(other, _, its)| are_opposite((nested, condition), (other, its)));
        ways.extend(opposite.map(|other| ConditionalWay {
            view: WayView {
                number: if at < other { 1 } else { 2 },
                title: (*title).clone(),
                other: groups[other].1.clone(),
                is_by_host: nested.step.hosts.is_some(),
            },
            condition,
            book: nested.book,
        }));
    }
    ways
}

/// The outermost way that a step is on.
pub(super) fn way_of<'w, 'a>(
    nested: &NestedStep<'_>,
    ways: &'w [ConditionalWay<'a>],
) -> Option<&'w ConditionalWay<'a>> {
    nested.around.iter().find_map(|outer| {
        let is_own = |way: &&ConditionalWay<'_>| way.book.own_steps().iter().any(|step| step.path == outer.path);
        ways.iter().filter(|way| outer.when.iter().any(|condition| way.has_condition(condition))).find(is_own)
    })
}

/// Whether the own conditions of two steps exclude each other.
pub(super) fn exclude(one: &NestedStep<'_>, other: &NestedStep<'_>) -> bool {
    one.step.when.iter().any(|own| other.step.when.iter().any(|its| are_opposite((one, own), (other, its))))
}

/// A used runbook has names of its own.
fn are_opposite(one: (&NestedStep<'_>, &Expr), other: (&NestedStep<'_>, &Expr)) -> bool {
    std::ptr::eq(one.0.book, other.0.book) && one.1.is_opposite_of(other.1)
}
