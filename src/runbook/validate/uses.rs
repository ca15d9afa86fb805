//! Checks `use` steps: the part gets the inputs it needs, and stays within the declarations of the calling runbook.

use crate::{HOSTS, Runbook, Step, UseStep, names_in};
use refloat_base::nearest::nearest;
use refloat_template::{DataTemplate, Text};

use super::Check;
use super::names::NameScope;

impl Check<'_> {
    pub(super) fn uses(&self, uses: &UseStep) {
        // values are those of the run: a part is used once, whatever hosts the step is about
        let once = NameScope::once();
        for argument in uses.params.values() {
            match &argument.hosts {
                Some(selector) => {
                    if let Some(selectors) = &self.selectors {
                        selectors.check(selector);
                    }
                }
                None => argument.data.texts(&mut |text| {
                    self.texts.check(text, &self.known, &once);
                    self.texts.one_word(text, &self.known);
                }),
            }
        }
        let Some(book) = &uses.book else { return };
        self.arguments(uses, book);
        self.setting_arguments(uses, book);
        let own = self.known.runbook();
        if book.risk.value > own.risk.value && !book.risk.span.is_nowhere() && !own.risk.span.is_nowhere() {
            let message = format!(
                "`{}` is {}, but this runbook is {}",
                book.name.value,
                book.risk.value.word(),
                own.risk.value.word()
            );
            self.diags
                .error("risk", uses.runbook.span, message)
                .and(own.risk.span, "declared here")
                .help(format!("write `risk: {}`", book.risk.value.word()));
        }
    }

    /// Checks the variables that a used runbook gets from its caller. None may be overruled there, or lead a recovery elsewhere.
    pub(super) fn passed_env(&self, step: &Step, uses: &UseStep) {
        for text in step.surroundings.env.values() {
            self.texts.check(text, &self.known, &NameScope::host());
        }
        let Some(book) = &uses.book else { return };
        let inside = book.all_steps();
        let systems: Vec<_> = inside.iter().filter_map(|inner| Some(inner.inspection()?.system)).collect();
        // each of two recoveries reads the settings of its own servers
        if !systems.is_empty() && self.known.runbook().inspects() {
            return;
        }
        for (name, text) in &step.surroundings.env {
            let overrules = |own: &&Text| {
                let is_passed = names_in(*own, "params").any(|param| uses.params.contains_key(param));
                own.source().value != text.source().value && !is_passed
            };
            let leads_elsewhere = systems.iter().any(|system| system.chooses_cluster(name));
            // a recovery has its own way to its programs and logins
            let is_harmless = !systems.is_empty() && (name == "PATH" || is_login(name));
            let own = inside.iter().filter_map(|inner| inner.surroundings.env.get(name)).find(overrules);
            let used = &book.name.value;
            let message = match own {
                _ if is_harmless => continue,
                _ if leads_elsewhere => format!("`{name}` could send `{used}` to another cluster than it has read"),
                Some(_) => format!("`{used}` has its own value for `{name}`"),
                None => continue,
            };
            self.diags
                .warning("env-conflict", text.source().span, message)
                .and(uses.runbook.span, "it gets the `env` of this step")
                .help(
                    "set the variable only on your own steps, and choose by a param or the hosts of the used runbook",
                );
        }
    }

    fn arguments(&self, uses: &UseStep, book: &Runbook) {
        let broken = |name: &str| book.broken.sections.contains("params") || book.broken.params.contains(name);
        for (name, argument) in &uses.params {
            let Some(param) = book.params.get(name) else {
                if !broken(name) {
                    let near = nearest(name, book.params.keys().map(String::as_str));
                    let known: Vec<&str> = book.params.keys().map(String::as_str).collect();
                    let help = match near {
                        Some(near) => format!("did you mean `{near}`?"),
                        None if known.is_empty() => "it has no params".to_owned(),
                        None => format!("available: {}", known.join(", ")),
                    };
                    let message = format!("runbook `{}` has no param `{name}`", book.name.value);
                    self.diags.error("unknown-param", argument.name, message).help(help);
                }
                continue;
            };
            if argument.hosts.is_none() && is_literal(&argument.data) {
                param.limits.typed_or_say(&argument.tree, self.diags);
            }
            param.limits.check_written_path(&argument.tree, self.diags);
        }
        if let (Some(at), false) = (uses.hosts, book.takes_hosts()) {
            let message = format!("runbook `{}` has no target `{HOSTS}`", book.name.value);
            let help = "declare `hosts` under `params` of the used runbook, or remove `hosts` here";
            self.diags.error("no-target", at, message).and(book.name.span, "this runbook").help(help);
        }
        for (name, param) in &book.params {
            let given = uses.params.contains_key(name) || (name == HOSTS && uses.hosts.is_some());
            // a value of the environment is looked for when the plan is made
            let elsewhere = param.default.is_some() || param.limits.optional || param.is_given_elsewhere();
            if !given && !elsewhere {
                let what = param.description.as_ref().map(|text| format!(": {text}")).unwrap_or_default();
                let message = format!("param `{name}` of `{}` has no value{what}", book.name.value);
                self.diags
                    .error("missing-param", uses.runbook.span, message)
                    .and(param.name.span, "declared here")
                    .help(format!("write `params: {{ {name}: … }}` below `use`"));
            }
        }
    }
}

/// Whether the value is known now.
fn is_literal(data: &DataTemplate) -> bool {
    let mut literal = true;
    data.texts(&mut |text| literal &= !text.source().value.contains("{{"));
    literal
}

fn is_login(variable: &str) -> bool {
    variable.ends_with("TOKEN") || variable.ends_with("PASSWORD")
}
