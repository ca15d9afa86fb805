//! Decodes a runbook again once its params have values, to resolve its settings and those of its parts.

use std::sync::Arc;

use indexmap::{IndexMap, IndexSet};

use super::model::{PartArgument, Runbook, StepBody};
use super::params::Param;
use super::settings::{OnlyParams, ParamSetting, ParamValues, params_in};
use super::{link, parse};
use refloat_base::diag::{Diagnostic, Diagnostics, Severity};
use refloat_base::span::Sources;
use refloat_template::Value;

impl Runbook {
    /// The same runbook with the settings that these params give. `parts`: the params of parts that no `use` sets, by the
    /// path of its step. A param that is in neither has its default. A value that does not fit is reported.
    pub fn with_params(
        self,
        params: &ParamValues,
        parts: &IndexMap<String, ParamValues>,
        sources: &Sources,
        diags: &Diagnostics,
    ) -> Self {
        self.bound(params, parts, sources, diags).unwrap_or(self)
    }

    /// The same, or `None` if the runbook stays as it is.
    pub fn bound(
        &self,
        params: &ParamValues,
        parts: &IndexMap<String, ParamValues>,
        sources: &Sources,
        diags: &Diagnostics,
    ) -> Option<Self> {
        if diags.has_errors() || self.books().all(|book| book.settings.is_empty()) {
            return None;
        }
        let unset = self.params.iter().filter_map(|(name, param)| Some((name.clone(), unset_value(param)?)));
        let params: ParamValues = unset.chain(params.clone()).collect();
        // all else was reported when it was first read
        let again = Diagnostics::new();
        again.tolerate_slips();
        let book = self.decode_again("", &params, parts, sources, &again)?;
        let settings: Vec<&ParamSetting> = book.books().flat_map(|book| &book.settings).collect();
        for error in again.into_sorted().into_iter().filter(|found| found.severity == Severity::Error) {
            diags.push(with_cause(error, &settings));
        }
        Some(book)
    }

    /// The params that decide a setting, here or in a part. They must be known when the plan is made.
    pub fn setting_params(&self) -> IndexSet<&str> {
        let mut names: IndexSet<&str> = self.settings.iter().flat_map(ParamSetting::params).collect();
        for step in self.own_steps() {
            let StepBody::Use(uses) = &step.body else { continue };
            let needed = uses.book.iter().flat_map(|book| book.setting_params());
            for argument in needed.filter_map(|name| uses.params.get(name)) {
                argument.data.texts(&mut |text| names.extend(params_in(text).flatten()));
            }
        }
        names
    }

    /// Decodes it with these params, and each of its parts with what follows from them.
    fn decode_again(
        &self,
        path: &str,
        params: &ParamValues,
        parts: &IndexMap<String, ParamValues>,
        sources: &Sources,
        diags: &Diagnostics,
    ) -> Option<Self> {
        if self.books().all(|book| book.settings.is_empty()) {
            return Some(self.clone());
        }
        // the steps of a drill have no tree of their own, but may use runbooks
        let mut book = if self.of_drill {
            self.clone()
        } else {
            let mut book = parse::decode(Arc::clone(&self.tree), self.included.clone(), path, params, sources, diags)?;
            book.copy_hooks(self);
            book
        };
        link::put_in(&mut book.steps, diags, &mut |_, path| {
            let (_, uses, part) = self.parts().find(|(step, ..)| step.path == path)?;
            let value = |name: &str| {
                let param = part.params.get(name)?;
                match uses.params.get(name) {
                    Some(argument) => argument_value(argument, param, params, diags),
                    None => parts.get(path).and_then(|own| own.get(name)).cloned().or_else(|| unset_value(param)),
                }
            };
            let given = part.setting_params().into_iter().filter_map(|name| Some((name.to_owned(), value(name)?)));
            part.decode_again(path, &given.collect(), parts, sources, diags)
        });
        Some(book)
    }
}

/// The value of a param that nobody sets.
fn unset_value(param: &Param) -> Option<Value> {
    let default = param.default.as_ref().map_or(Value::Null, Value::as_written);
    param.limits.typed(&default).ok()
}

/// The value that `use` passes to a param, if the caller's params are known.
fn argument_value(argument: &PartArgument, param: &Param, around: &ParamValues, diags: &Diagnostics) -> Option<Value> {
    let around = OnlyParams(around);
    let mut is_known = true;
    argument.data.texts(&mut |text| is_known &= around.decide(text));
    let wrong = |why: &dyn std::fmt::Display| {
        let message = format!("param `{}`: {why}", param.name.value);
        diags.error("wrong-value", argument.tree.span, message).and(param.name.span, "declared here");
    };
    let value = is_known.then(|| argument.data.value(&around))?.map_err(|why| wrong(&why)).ok()?;
    param.limits.typed(&value).map_err(|why| wrong(&why)).ok()
}

/// Names the params of the settings that an error points to. Without any, it is due to the nearest one.
fn with_cause(error: Diagnostic, settings: &[&ParamSetting]) -> Diagnostic {
    let places = || error.span.iter().chain(error.others.iter().map(|(span, _)| span));
    let mut causes: Vec<_> = settings.iter().filter(|setting| places().any(|at| *at == setting.span())).collect();
    // an error about an argument of `use` names its param already
    if causes.is_empty() && error.others.is_empty() {
        let same_file = |setting: &&&ParamSetting| error.span.is_some_and(|at| at.source == setting.span().source);
        let distance = |setting: &&&ParamSetting| error.span.map(|at| at.start.abs_diff(setting.span().start));
        causes.extend(settings.iter().filter(same_file).min_by_key(distance));
    }
    let names = causes.iter().flat_map(|cause| cause.params()).map(|name| format!("`{name}`"));
    let names = Vec::from_iter(names.collect::<IndexSet<_>>()).join(" and ");
    if names.is_empty() {
        return error;
    }
    let message = format!("param {names}: {}", error.message);
    Diagnostic { message, ..error }.help(format!("give {names} another value"))
}
