//! Checks that step ids are well-formed and unique.

use indexmap::{IndexMap, IndexSet};

use crate::{Runbook, VarValue};
use refloat_base::diag::Diagnostics;
use refloat_base::span::Span;
use refloat_text as text;

pub(super) fn check(runbook: &Runbook, diags: &Diagnostics) {
    let targets = runbook.targets.values().map(|target| &target.name);
    let params = runbook.params.values().filter(|param| param.limits.kind.is_target()).map(|param| &param.name);
    let picks = runbook.picks().map(|(_, pick)| &pick.name);
    for name in targets.chain(params).chain(picks) {
        let meaning = match name.value.as_str() {
            "all" => "every host",
            "controller" => "this machine",
            _ => continue,
        };
        let message = format!("`{}` is reserved: it means {meaning}", name.value);
        diags.error("reserved-name", name.span, message).help("choose another name");
    }
    var_circles(runbook, diags);

    let mut first: IndexMap<&str, Span> = IndexMap::new();
    for step in runbook.own_steps() {
        let id = &step.id;
        if !text::is_kebab(&id.value) {
            diags
                .error("case", id.span, format!("expected a kebab-case id, found `{}`", id.value))
                .maybe_help(Some(text::slug(&id.value)).filter(|id| !id.is_empty()).map(|id| format!("write `{id}`")));
        }
        if let Some(earlier) = first.get(id.value.as_str()) {
            diags
                .error("same-id", id.span, format!("duplicate step id `{}`", id.value))
                .label("again here")
                .and(*earlier, "first here")
                .help("give one of the steps another id");
        }
        first.entry(&id.value).or_insert(id.span);
    }
}

/// Whether a var is made of itself, by what is written for each.
pub(super) fn is_circle<'a>(name: &str, written: impl Fn(&str) -> Option<&'a VarValue>) -> bool {
    let reads = |name: &str| {
        let mut names = Vec::new();
        if let Some(value) = written(name) {
            value.texts(&mut |text| {
                let vars = text.references().iter().filter_map(|reference| match reference.path.as_slice() {
                    [root, name, ..] if root == "vars" => Some(name.clone()),
                    _ => None,
                });
                names.extend(vars);
            });
        }
        names
    };
    let mut seen: IndexSet<String> = reads(name).into_iter().collect();
    let mut at = 0;
    while let Some(next) = seen.get_index(at).cloned() {
        seen.extend(reads(&next));
        at += 1;
    }
    seen.contains(name)
}

/// Defaults of vars that are made of each other: none of them would ever have a value.
fn var_circles(runbook: &Runbook, diags: &Diagnostics) {
    let default = |name: &str| Some(&runbook.vars.get(name)?.default.as_ref()?.value);
    for (name, var) in &runbook.vars {
        if is_circle(name, default) {
            let message = format!("the default of `{name}` depends on itself");
            diags.error("var-circle", var.name.span, message).help("give one of these vars a plain value");
        }
    }
}
