//! Checks that settings are known at plan time and come from params of the right type.

use super::Check;
use super::names::NameScope;
use crate::settings::{Measure, ParamSetting, params_in};
use crate::{Runbook, UseStep, ValueType};
use refloat_template::AnyText;

impl Check<'_> {
    pub(super) fn setting(&self, setting: &ParamSetting) {
        let ParamSetting { key, text, measure, .. } = setting;
        if !self.is_early(text, &format!("`{key}`")) {
            return;
        }
        self.texts.check(text, &self.known, &NameScope::once());
        let inside = text.source().trim().trim_start_matches("{{").trim_end_matches("}}").trim();
        for param in setting.params().into_iter().filter_map(|name| self.known.runbook().params.get(name)) {
            let name = &param.name.value;
            let kind = param.limits.kind;
            let (types, help) = types(*measure);
            let is_whole = inside.strip_prefix("params.") == Some(name);
            if kind.value == ValueType::Secret || (is_whole && !types.contains(&kind.value)) {
                let message = format!("`{key}` cannot be set by a param of type `{}`", kind.value.word());
                self.diags.error("wrong-kind", setting.span(), message).and(kind.span, "declared here").help(help);
            }
        }
    }

    /// The arguments of a `use` that decide settings of its runbook.
    pub(super) fn setting_arguments(&self, uses: &UseStep, book: &Runbook) {
        for (name, argument) in book.setting_params().into_iter().filter_map(|name| uses.params.get_key_value(name)) {
            let what = format!("`{name}` sets a duration or count of `{}`, so it", book.name.value);
            argument.data.texts(&mut |text| {
                self.is_early(text, &what);
            });
        }
    }

    /// Whether a text reads only params. Anything else is reported.
    fn is_early(&self, text: &dyn AnyText, what: &str) -> bool {
        let is_early = params_in(text).all(|param| param.is_some());
        if !is_early {
            self.diags
                .error("unknown-name", text.source().span, format!("{what} can only read params"))
                .label("must be known when the plan is made")
                .help("declare a param, and write `\"{{params.NAME}}\"`");
        }
        is_early
    }
}

/// The types of params that can be the whole of a setting, and what to write instead of another.
fn types(measure: Measure) -> (&'static [ValueType], &'static str) {
    use ValueType::{Duration, Float, Int, List, String};
    match measure {
        Measure::Duration => {
            (&[Duration, String], "declare it with `type: duration`, or add a unit to a number: `\"{{params.NAME}}s\"`")
        }
        Measure::Count => (&[Int, String], "declare it with `type: int`, or `type: string` for a percentage"),
        Measure::Batches => {
            (&[Int, String, List], "declare it with `type: int`, `type: string` for a percentage, or `type: list`")
        }
        Measure::Factor => (&[Int, Float], "declare it with `type: float`"),
    }
}
