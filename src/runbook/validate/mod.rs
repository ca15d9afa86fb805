//! Checks that need the whole runbook: ids and their order, references, selectors, and the hosts of each step. Opens no
//! connection and renders nothing.

mod advice;
mod diagnose;
mod ends;
mod env_values;
mod guards;
mod hooks;
mod host_vars;
mod ids;
mod kinds;
mod labels;
mod lints;
mod names;
mod nulls;
mod parallel;
mod results;
mod scripts;
mod secret_names;
mod selectors;
mod settings;
mod shells;
mod symptoms;
mod texts;
mod tolerance;
mod undo;
mod uses;
mod values;

use std::sync::Arc;

use indexmap::IndexMap;

use refloat_base::diag::{Diagnostic, Diagnostics};
use refloat_base::nearest::nearest;
use refloat_base::span::{SourceId, Sources};
use refloat_inventory::{HostName, Inventory, Selector};

use super::model::{Runbook, Step, StepBody, UseStep};
use super::surroundings::Sudo;
use super::uses::HOSTS;
pub use diagnose::validate_survey;
use labels::Foreign;
pub use names::outputs_of_hosts;
use names::{Answer, Known, Loop, NameScope, Wrong};
use refloat_text::Sp;
use texts::Texts;

/// The files beside a runbook that were found, by the names that authors write.
#[derive(Clone, Debug, Default)]
pub struct TemplateFiles {
    /// The templates.
    pub texts: IndexMap<String, SourceId>,
    /// The files that are sent as they are.
    pub files: IndexMap<String, Arc<[u8]>>,
}

impl TemplateFiles {
    /// None at all.
    pub fn new() -> Self {
        Self::default()
    }

    /// The name under which what lies beside a runbook is kept: parts may lie in other folders.
    pub fn name_in(part: Option<&Runbook>, name: &str) -> String {
        part.map_or_else(|| name.to_owned(), |part| format!("{}:{name}", part.name.value))
    }
}

/// Checks a runbook as a whole. With an inventory, selectors are resolved as well.
pub fn validate(
    runbook: &Runbook,
    sources: &Sources,
    templates: &TemplateFiles,
    inventory: Option<&Inventory>,
    diags: &Diagnostics,
) {
    let of_hosts = runbook.targets.contains_key(HOSTS) || runbook.params.contains_key(HOSTS);
    let bare = (!runbook.hooks.is_empty()).then(|| hooks::check_apart(runbook, sources, templates, inventory, diags));
    let usage = Usage { part: None, of_hosts, foreign: Foreign::of(runbook) };
    whole(bare.as_ref().unwrap_or(runbook), usage, sources, templates, inventory, diags);
}

/// The way in which a runbook is used.
struct Usage<'a> {
    /// The runbook, when it is a part of another.
    part: Option<&'a Runbook>,
    /// Whether its outputs may be those of each host.
    of_hosts: bool,
    foreign: Foreign,
}

impl<'a> Usage<'a> {
    fn of(uses: &UseStep, book: &'a Runbook, outside: &Foreign) -> Self {
        Self { part: Some(book), of_hosts: uses.hosts.is_some(), foreign: outside.passed(uses, book) }
    }
}

fn whole(
    runbook: &Runbook,
    Usage { part, of_hosts, foreign }: Usage<'_>,
    sources: &Sources,
    templates: &TemplateFiles,
    inventory: Option<&Inventory>,
    diags: &Diagnostics,
) {
    let mut check = Check {
        known: Known::new(runbook),
        texts: Texts { foreign, ..Texts::new(sources, diags) },
        selectors: inventory.map(|inventory| selectors::Selectors::new(runbook, inventory, sources, diags)),
        templates,
        part,
        hosts_have_sh: inventory.is_none_or(scripts::has_sh),
        diags,
    };
    ids::check(runbook, diags);
    check.head(runbook);
    for step in &runbook.steps {
        check.step(step);
    }
    runbook.settings.iter().for_each(|setting| check.setting(setting));
    // a default may be what a step reads; a drill has the vars of its runbook, and not those steps
    if !runbook.of_drill {
        for var in runbook.vars.values() {
            var.texts(&mut |text| check.texts.check(text, &check.known, &NameScope::host()));
        }
    }
    if let Some(inventory) = inventory {
        check.host_vars(inventory);
    }
    let place = if of_hosts { NameScope::host() } else { NameScope::once() };
    for expression in runbook.outputs.values() {
        check.texts.check(expression, &check.known, &place);
    }
    check.shells(runbook);
    diagnose::check(runbook, &check.texts);
    advice::check(runbook, diags);
    undo::check(runbook, diags);
    parallel::check(&runbook.steps, diags);
    lints::check(runbook, part.is_some(), sources, diags);
    secret_names::check(runbook, diags);
    nulls::check(runbook, sources, diags);
    symptoms::check(runbook, diags);
    for step in runbook.own_steps() {
        if let StepBody::Use(uses @ UseStep { book: Some(book), .. }) = &step.body {
            whole(book, Usage::of(uses, book, &check.texts.foreign), sources, templates, inventory, diags);
        }
    }
}

struct Check<'a> {
    known: Known<'a>,
    texts: Texts<'a>,
    selectors: Option<selectors::Selectors<'a>>,
    templates: &'a TemplateFiles,
    /// The runbook, when it is a part of another.
    part: Option<&'a Runbook>,
    /// Whether a command that names no shell may get a plain sh.
    hosts_have_sh: bool,
    diags: &'a Diagnostics,
}

impl Check<'_> {
    fn head(&mut self, runbook: &Runbook) {
        for lock in &runbook.lock {
            self.texts.check(lock, &self.known, &NameScope::once());
        }
        if let Some(selectors) = &mut self.selectors {
            selectors.head(runbook);
            self.known.sizes = selectors.sizes(runbook);
        }
    }

    fn step(&mut self, step: &Step) {
        let around = std::mem::replace(&mut self.texts.reader, step.path.clone());
        let place = match step.hosts.as_ref().map(Selector::single_name) {
            Some(Some(HostName::CONTROLLER)) => NameScope::controller(),
            Some(_) => NameScope::host(),
            None => NameScope::nowhere(),
        };
        if let Some(selectors) = &self.selectors {
            let servers = step.inspection().map(|inspect| &inspect.servers);
            step.hosts.iter().chain(&step.flow.run_on).chain(servers).for_each(|selector| selectors.check(selector));
        }
        // the list itself is not yet of an item
        step.flow.for_each.iter().for_each(|e| self.texts.items(e, &self.known, &place));
        let outside = self.known.each(Loop::of(step));
        self.whom(step);
        self.transfers(step);
        self.around(step);
        self.still(self.known.runbook(), step);
        // these are of each host that anything is asked of, also in a step that is about none; a part takes only `env`
        if let StepBody::Use(uses) = &step.body {
            self.passed_env(step, uses);
        } else {
            step.surroundings.texts(&mut |text| self.texts.check(text, &self.known, &NameScope::host()));
        }
        self.labels_around(step);
        self.unexpanded_env(step);
        step.when.iter().for_each(|e| self.texts.truth(e, &self.known, &place));
        self.guards(&step.done_when, &place);
        match &step.body {
            StepBody::Group(members) if step.flow.parallel_steps => self.branches(members),
            body => self.body(body, &place),
        }
        step.besides.iter().for_each(|body| self.body(body, &place));
        step.flow.always.iter().for_each(|member| self.step(member));
        step.progress().into_iter().for_each(|probe| self.probe(probe, &NameScope::host()));
        if let Some(watch) = &step.watch {
            watch.texts(&mut |text| self.texts.check(text, &self.known, &place));
            watch.until.iter().for_each(|wait| self.guards(&wait.until, &place));
            if let (Some(selectors), Some(hosts)) = (&self.selectors, &watch.hosts) {
                selectors.check(hosts);
            }
        }
        let with_result = match &step.body {
            StepBody::Action(action) if step.besides.is_empty() => place.after_action(&**action, step.parse.as_ref()),
            _ => place.with_result(Answer::Any),
        };
        step.outputs.values().for_each(|e| self.texts.check(e, &self.known, &with_result));
        self.guards(&step.verify, &place);
        let size = self.size(step);
        self.end(step, size);
        self.known.add_step(step, size);
        // these come after the step, and may use what the step found
        self.guards(step.flow.until(), &place);
        self.undo_list(step, &place);
        self.guards(&step.no_return, &place);
        self.guards(&step.backed_up, &place);
        self.known.leave_each(outside);
        self.texts.reader = around;
    }

    /// No label chooses the user of a step, or a variable that programs obey.
    fn labels_around(&self, step: &Step) {
        if let Some(Sudo::User(user)) = &step.surroundings.sudo {
            self.texts.not_foreign(user, labels::USER);
        }
        for (name, text) in &step.surroundings.env {
            // a value with `://` has been judged as a URL
            if let Some(sink) = labels::sink_of_variable(name)
                && !text.source().contains("://")
            {
                self.texts.not_foreign(text, sink);
            }
        }
    }

    /// The number of a step's hosts, where the inventory alone decides.
    fn size(&self, step: &Step) -> Option<usize> {
        self.selectors.as_ref()?.size(step.hosts.as_ref()?, &self.known.sizes)
    }

    /// Steps that run at the same time: none knows what another finds.
    fn branches(&mut self, members: &[Step]) {
        for member in members {
            self.known.set_beside(member, true);
        }
        for member in members {
            self.known.set_beside(member, false);
            self.step(member);
            self.known.set_beside(member, true);
        }
        for member in members {
            self.known.set_beside(member, false);
        }
    }

    fn body(&mut self, body: &StepBody, place: &NameScope) {
        match body {
            StepBody::Action(action) => {
                action.texts(&mut |text| self.texts.check(text, &self.known, place));
                action.argv().iter().for_each(|word| self.texts.check_word(word, &self.known));
                match action.invoked() {
                    Some(invoked) => self.command(invoked),
                    // a body may have many lines
                    None if action.key() == "http" => {}
                    None => action.texts(&mut |text| self.texts.one_word(text, &self.known)),
                }
                if let Some((source, compiled)) = action.inline() {
                    self.texts.check_compiled(source, compiled, &self.known, place);
                }
                for (name, context) in action.templates() {
                    match self.templates.texts.get(&TemplateFiles::name_in(self.part, &name.value)) {
                        Some(source) => self.texts.check_file(*source, context, &self.known, place),
                        None => self.diags.push(
                            Diagnostic::error(
                                "no-template",
                                name.span,
                                format!("there is no template `{}`", name.value),
                            )
                            .help("templates are in the folder `templates` beside `runbooks`"),
                        ),
                    }
                }
                for name in action.files() {
                    self.file(name).into_iter().for_each(|content| action.inspect(name, &content, self.diags));
                }
            }
            StepBody::Gather(probes) => probes.values().for_each(|probe| self.probe(probe, place)),
            StepBody::Pick(picks) => {
                for pick in picks {
                    if let Some(selectors) = &mut self.selectors {
                        selectors.pick(pick);
                    }
                    pick.texts(&mut |text| self.texts.check(text, &self.known, &NameScope::host()));
                    self.known.add_pick(pick);
                }
            }
            StepBody::Judge(_, guards) => self.guards(guards, place),
            StepBody::Wait(wait) => self.guards(&wait.until, place),
            // with the step, as every watch
            StepBody::Watch => {}
            // one person is asked once, whatever hosts the step is about
            StepBody::Gate(gate) => {
                gate.loses.iter().for_each(|hosts| self.texts.check(hosts, &self.known, place));
                let place = if gate.list().is_some() { NameScope::choices() } else { NameScope::once() };
                gate.texts(&mut |text| self.texts.check(text, &self.known, &place));
                gate.list().into_iter().for_each(|list| self.texts.list(list, &self.known, &place));
            }
            StepBody::Controller(action) => action.texts(&mut |text| self.texts.check(text, &self.known, place)),
            StepBody::Use(uses) => self.uses(uses),
            StepBody::Group(members) => members.iter().for_each(|member| self.step(member)),
        }
    }

    /// Returns the content of a file beside the runbook, or reports it as missing.
    fn file(&self, name: &Sp<String>) -> Option<Arc<[u8]>> {
        let content = self.templates.files.get(&TemplateFiles::name_in(self.part, &name.value)).cloned();
        if content.is_none() {
            let message = format!("there is no file `{}`", name.value);
            let help = "use a path below the folder of the runbook or `scripts` there, without `..`; `copy` with `from_host: controller` sends any other file";
            self.diags.error("no-file", name.span, message).help(help);
        }
        content
    }

    /// A file comes from one host, and only the controller has relative paths.
    fn transfers(&self, step: &Step) {
        let on_hosts = step.transferred().filter(|(_, on_controller)| !on_controller);
        for (path, _) in on_hosts.filter(|(path, _)| refloat_action::is_relative(path)) {
            let Sp { value, span } = path.source();
            self.diags.error("relative-path", *span, format!("`{value}` is not an absolute path")).help(
                "write the full path; for a file of the project, set `from_host: controller` or `hosts: controller`",
            );
        }
        let Some(selectors) = &self.selectors else { return };
        for source in std::iter::once(step).chain(step.undo.steps()).filter_map(Step::source_host) {
            selectors.check(source);
            if let Some(size) = selectors.size(source, &self.known.sizes).filter(|size| *size > 1) {
                let message = format!("expected one host, found {size} in `{}`", source.text());
                self.diags.error("wrong-value", source.span(), message).help(
                    "choose one, as in `web[0]`; to fetch from each of `hosts`, write `from_host: \"{{host.name}}\"` \
                     and `run_on: controller`",
                );
            }
        }
    }

    /// A step that touches hosts must have `hosts`.
    fn whom(&self, step: &Step) {
        if step.touches_hosts() && step.hosts.is_none() {
            self.diags
                .error("no-hosts", step.id.span, format!("step `{}` needs `hosts`", step.id.value))
                .help("add `hosts:` with a target, a group or a host; `hosts: controller` is this machine");
        }
        if !step.done_when.is_empty() && !step.outputs.is_empty() {
            self.diags
                .error("done-and-outputs", step.id.span, "`outputs` cannot be used with `done_when`")
                .help("a skipped step has no outputs; read the values with a `gather` step");
        }
        if step.watch.is_some() && !matches!(step.body, StepBody::Action(_) | StepBody::Watch) {
            self.diags
                .error(
                    "watch-without-action",
                    step.id.span,
                    format!("`watch` cannot be used with `{}`", step.body.key()),
                )
                .help("make it a step of its own, with `since:` and the id of an earlier step");
        }
        self.since(self.known.runbook(), step);
    }

    fn since(&self, runbook: &Runbook, step: &Step) {
        let Some(watch) = &step.watch else { return };
        let error = match (&watch.since, &step.body) {
            (None, StepBody::Watch) => Diagnostic::error("missing-key", watch.span, "missing key `since`")
                .label("needs `since`")
                .help("name an earlier step: lines count from its start"),
            (Some(since), StepBody::Action(_)) => {
                Diagnostic::error("since-beside-action", since.span, "`since` cannot be used with an action")
                    .help("remove it: lines count from the start of the action")
            }
            (Some(since), StepBody::Watch) if self.known.is_beside(&since.value) => {
                Wrong::beside(&since.value).at(since.span)
            }
            (Some(since), StepBody::Watch) if self.known.ids().any(|id| id == since.value) => return,
            (Some(since), StepBody::Watch) if runbook.step(&since.value).is_some() => {
                let message = format!("step `{}` runs later", since.value);
                Diagnostic::error("later-step", since.span, message).help("name an earlier step")
            }
            (Some(since), StepBody::Watch) => {
                let near = nearest(&since.value, self.known.ids());
                let message = format!("there is no earlier step `{}`", since.value);
                Diagnostic::error("unknown-step", since.span, message)
                    .maybe_help(near.map(|near| format!("did you mean `{near}`?")))
            }
            _ => return,
        };
        self.diags.push(error);
    }
}

#[cfg(test)]
mod tests;
