//! Finds a division of whole numbers whose fraction the expression needs, as in `lost / all < 0.1`.

use std::ops::Range;

use super::ast::{Ex, ExKind};
use super::problem::TemplateProblem;
use super::value::Value;

/// The warning about a call of `helper` with these arguments.
pub(super) fn warning(helper: &str, args: &[Ex]) -> Option<TemplateProblem> {
    let is_fraction = |ex: &Ex| matches!(ex.literal(), Some(Value::Float(_) | Value::Spelled(_)));
    let division = match (helper, args) {
        ("float" | "round", [of, ..]) => whole_division(of),
        ("eq" | "ne" | "gt" | "gte" | "lt" | "lte" | "add" | "sub", _) if args.iter().any(is_fraction) => {
            args.iter().find_map(whole_division)
        }
        // `a / 4 * 4` rounds down on purpose, and `a / 100 * 80` loses little
        ("mul", [a, b]) => [(a, b), (b, a)].into_iter().find_map(|(share, factor)| {
            let ExKind::Call(call) = &whole_division(share)?.kind else { return None };
            let is_share = call.args[1].literal().is_none() && factor.literal().is_some();
            (is_share || is_fraction(factor)).then_some(share)
        }),
        _ => None,
    }?;
    Some(dropped_fraction(division.range.clone()))
}

pub(super) fn dropped_fraction(division: Range<usize>) -> TemplateProblem {
    TemplateProblem::warning("whole-division", division, "`/` of two whole numbers drops the fraction")
        .label("2 / 5 is 0")
        .help("write `float(a) / b`")
}

/// The expression, if it is a division that nothing shows to have a fraction.
pub(super) fn whole_division(ex: &Ex) -> Option<&Ex> {
    (ex.helper() == Some("div") && !has_fraction(ex)).then_some(ex)
}

fn has_fraction(ex: &Ex) -> bool {
    match &ex.kind {
        ExKind::Literal(value) => matches!(value, Value::Float(_) | Value::Spelled(_)),
        ExKind::Path(_) => false,
        ExKind::Call(call) => {
            call.helper.name == "float"
                || !matches!(call.helper.name, "int" | "len") && call.args.iter().any(has_fraction)
        }
    }
}
