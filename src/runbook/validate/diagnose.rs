//! Checks each `diagnose` proposal against its runbook and its survey.

use crate::diagnose::{FOUND, Proposal};
use crate::model::{RiskLevel, Runbook};
use crate::params::ValueType;
use refloat_base::diag::Diagnostics;
use refloat_base::nearest::suggest;
use refloat_base::span::{Sources, Span};
use refloat_template::{AnyText, DataTemplate, RefBase};
use refloat_text::Node;

use super::texts::Texts;

/// Checks the params and templates of all proposals. A run never needs their surveys, so these are not read.
pub(super) fn check(runbook: &Runbook, texts: &Texts<'_>) {
    let diags = texts.diags;
    for proposal in &runbook.diagnose {
        for (name, tree) in &proposal.params {
            let is_literal = matches!(&tree.value, Node::Literal(_))
                || matches!(&tree.value, Node::Str(text) if !text.contains("{{"));
            match runbook.params.get(&name.value) {
                Some(param) if param.limits.kind.value == ValueType::Secret => {
                    diags
                        .error(
                            "secret-in-command",
                            name.span,
                            format!("a proposal cannot set the secret `{}`", name.value),
                        )
                        .help("its params are printed as a command; read the secret with `env` or `from`");
                }
                Some(param) if is_literal && !param.limits.kind.is_target() => {
                    param.limits.typed_or_say(tree, diags);
                }
                Some(_) => {}
                None if runbook.broken.params.contains(&name.value) || runbook.broken.sections.contains("params") => {}
                None => {
                    diags
                        .error("unknown-param", name.span, format!("there is no param `{}`", name.value))
                        .maybe_help(suggest(&name.value, runbook.params.keys().map(String::as_str)));
                }
            }
        }
        each_text(proposal, &mut |text| {
            for problem in text.problems() {
                diags.push(problem.locate(|range| texts.locate(text.source(), range)));
            }
        });
        for (path, at) in paths(proposal, texts) {
            if let Some(root) = path.first().filter(|root| *root != FOUND) {
                diags
                    .error("unknown-name", at, format!("there is no name `{root}` in a proposal"))
                    .help("a proposal reads only the outputs of its survey, as `found.NAME`");
            }
        }
    }
}

/// Checks that a survey only reads, and has the outputs that a diagnosis and this proposal need.
pub fn validate_survey(proposal: &Proposal, survey: &Runbook, sources: &Sources, diags: &Diagnostics) {
    let name = &proposal.survey;
    if survey.risk.value != RiskLevel::ReadOnly {
        diags
            .error("risk", name.span, format!("the survey `{}` is not read-only", name.value))
            .and(survey.risk.span, "declared here");
    }
    for output in ["state", "summary"].into_iter().filter(|output| !survey.outputs.contains_key(*output)) {
        diags.error("missing-key", name.span, format!("the survey `{}` has no output `{output}`", name.value));
    }
    for (path, at) in paths(proposal, &Texts::new(sources, diags)) {
        if let [root, output, ..] = path.as_slice()
            && root == FOUND
            && !survey.outputs.contains_key(output)
        {
            diags
                .error("unknown-name", at, format!("the survey `{}` has no output `{output}`", name.value))
                .maybe_help(suggest(output, survey.outputs.keys().map(String::as_str)));
        }
    }
}

/// The paths that a proposal reads, each with its place.
fn paths(proposal: &Proposal, texts: &Texts<'_>) -> Vec<(Vec<String>, Span)> {
    let mut all = Vec::new();
    each_text(proposal, &mut |text| {
        for reference in text.references().iter().filter(|reference| reference.base == RefBase::Root) {
            all.push((reference.path.clone(), texts.locate(text.source(), reference.range.clone())));
        }
    });
    all
}

/// Visits the texts and expressions that are written in the file.
fn each_text(proposal: &Proposal, visit: &mut dyn FnMut(&dyn AnyText)) {
    let mut written = |text: &dyn AnyText| {
        if !text.source().span.is_nowhere() {
            visit(text);
        }
    };
    for expression in proposal.when.iter().chain(&proposal.loses_hosts) {
        written(expression);
    }
    for tree in proposal.params.values() {
        DataTemplate::as_written(tree).texts(&mut |text| written(text));
    }
    for text in std::iter::once(&proposal.does).chain(&proposal.loses).chain(&proposal.left_out) {
        written(text);
    }
}
