//! Scopes for parts: runbooks that another runbook uses.
//!
//! Each part has its own namespace, fixed when its step begins. Its params and `hosts` are evaluated in the caller's namespace,
//! and its targets in its own. Its outputs are evaluated when it ends, for each host of the calling step.

use std::sync::Arc;

use indexmap::IndexMap;

use refloat_base::diag::{Diagnostic, Diagnostics};
use refloat_inventory::{HostName, Selector};
use refloat_runbook::{
    HOSTS, Param, PartArgument, Runbook, Step, TemplateFiles, UseStep, ValueError, ValueType, names_in,
};
use refloat_template::{EvalError, Text, Value};

use super::{HostValues, Plan, RunScope};

#[derive(Debug, thiserror::Error)]
pub enum PartError {
    #[error("param `{name}` of `{runbook}`: {why}")]
    Param { name: String, runbook: String, why: Box<ArgumentError> },
    #[error("target `{name}` of `{runbook}`: {why}")]
    Target { name: String, runbook: String, why: Box<Diagnostic> },
    #[error("output `{name}`: {why}")]
    Output { name: String, why: EvalError },
    #[error("output `{name}` of {host}: {why}")]
    HostOutput { name: String, host: String, why: EvalError },
}

/// An argument does not fit the param of a part.
#[derive(Debug, thiserror::Error)]
pub enum ArgumentError {
    #[error(transparent)]
    Eval(#[from] EvalError),
    #[error(transparent)]
    Value(#[from] ValueError),
    #[error(transparent)]
    Selector(#[from] Diagnostic),
    #[error("{} is not allowed for it", .0.join(", "))]
    NotAllowed(Vec<String>),
    #[error("it cannot be {0} hosts")]
    Count(usize),
}

/// The resolved params and targets of a part.
#[derive(Clone, Debug, Default)]
pub(super) struct Part {
    pub(super) params: IndexMap<String, Value>,
    pub(super) targets: IndexMap<String, Vec<HostName>>,
    /// The hosts of the `use` step, if it sets `hosts` itself.
    about: Vec<String>,
}

impl RunScope {
    /// An offline scope in which every part has begun, as far as its arguments are known.
    pub fn offline_parts(plan: &Arc<Plan>) -> Self {
        let mut scope = Self::offline(Arc::clone(plan));
        for (step, uses, _) in plan.runbook.parts() {
            let before = scope.enter(&scope.part_of(&step.path));
            let hosts = uses.hosts.and(step.hosts.as_ref()).and_then(|hosts| scope.subjects(hosts).ok());
            // the preview reports any error
            let _ = scope.begin(&step.path, hosts);
            scope.enter(&before);
        }
        scope
    }

    /// The same scope, in which these params and targets of the current part are unknown.
    pub(super) fn without(&self, is_unknown: impl Fn(&String) -> bool) -> Self {
        let about = self.given.as_ref().map(|part| part.about.clone()).unwrap_or_default();
        let mut part = Part { params: self.params().clone(), targets: self.static_targets().clone(), about };
        part.targets.retain(|name, _| !is_unknown(name));
        for (_, value) in part.params.iter_mut().filter(|(name, _)| is_unknown(name)) {
            *value = Value::unknown("an outage");
        }
        self.keep_part(&self.part, part);
        self.inside(&self.part)
    }

    /// The current part's runbook, or else the top-level runbook.
    pub fn book(&self) -> &Runbook {
        self.book.as_deref().unwrap_or(&self.plan().runbook)
    }

    /// The current part's targets that are known so far.
    pub fn known_targets(&self) -> IndexMap<String, Vec<HostName>> {
        let picks = self.book().picks().map(|(_, pick)| pick);
        let picked = picks.filter_map(|pick| Some((pick.name.value.clone(), self.target(&pick.name.value)?.ok()?)));
        self.static_targets().clone().into_iter().chain(picked).collect()
    }

    /// A scope inside the part that step `part` uses; `""` is the top-level runbook.
    pub fn inside(&self, part: &str) -> Self {
        let mut inside = self.same();
        inside.enter(part);
        inside
    }

    /// A scope inside the part that contains step `path`.
    pub fn around(&self, path: &str) -> Self {
        self.inside(&self.part_of(path))
    }

    /// Switches to a part's namespace. Returns the previous part.
    pub fn enter(&mut self, part: &str) -> String {
        let plan = Arc::clone(self.plan());
        let used = plan.runbook.parts().find(|(step, ..)| step.path == part);
        self.book = used.map(|(_, _, book)| Arc::clone(book));
        self.given = self.kept_part(part);
        std::mem::replace(&mut self.part, part.to_owned())
    }

    /// The innermost part that contains a step.
    fn part_of(&self, path: &str) -> String {
        let around = self.plan().runbook.parts().filter(|(step, ..)| step.encloses(path));
        around.map(|(step, ..)| step.path.as_str()).max_by_key(|part| part.len()).unwrap_or_default().to_owned()
    }

    /// The variables of a step, each with the scope in which it is written: those of the steps that use its runbook, and its own.
    pub fn env_of<'a>(&'a self, step: &'a Step) -> IndexMap<&'a str, (&'a Text, Self)> {
        let mut all = IndexMap::new();
        if !self.part.is_empty() {
            for (user, _, book) in self.plan().runbook.parts().filter(|(user, ..)| user.encloses(&step.path)) {
                let outside = self.around(&user.path);
                // what one recovery has read of its servers says nothing about those of another
                let has_own_readings = outside.book().inspects() && book.books().any(Runbook::inspects);
                for (name, text) in &user.surroundings.env {
                    if !has_own_readings || names_in(text, "outputs").next().is_none() {
                        all.insert(name.as_str(), (text, outside.same()));
                    }
                }
            }
        }
        all.extend(step.surroundings.env.iter().map(|(name, text)| (name.as_str(), (text, self.same()))));
        all
    }

    /// Prefixes a name with the current part, making it unique across parts.
    pub fn qualified(&self, name: &str) -> String {
        if self.part.is_empty() { name.to_owned() } else { format!("{}/{name}", self.part) }
    }

    /// Fixes the params and targets of a part. `hosts` are those of the `use` step, if it sets them itself.
    /// Before a run, targets that depend on a pick stay unresolved and are not an error.
    pub fn begin(&self, path: &str, hosts: Option<Vec<String>>) -> Result<(), PartError> {
        let plan = Arc::clone(self.plan());
        let Some((_, uses, book)) = plan.runbook.parts().find(|(step, ..)| step.path == path) else { return Ok(()) };
        let mut part = self.around(path).given(path, uses, book, hosts)?;
        let done = self.own_targets(path, book, &mut part);
        self.keep_part(path, part);
        done
    }

    fn given(&self, path: &str, uses: &UseStep, book: &Runbook, hosts: Option<Vec<String>>) -> Result<Part, PartError> {
        let mut part = Part::default();
        let fixed = self.plan().parts.get(path);
        for (name, param) in &book.params {
            let named =
                |why| PartError::Param { name: name.clone(), runbook: book.name.value.clone(), why: Box::new(why) };
            if param.limits.kind.value.is_target() {
                let selector = uses.params.get(name).and_then(|argument| argument.hosts.clone());
                let selector = selector.or_else(|| default_hosts(param));
                if let Some(found) = selector.and_then(|selector| self.settled(&selector).transpose()) {
                    let found = found.map_err(ArgumentError::from).and_then(|found| self.within(param, found));
                    part.targets.insert(name.clone(), found.map_err(named)?);
                }
            } else if let Some(argument) = uses.params.get(name) {
                part.params.insert(name.clone(), self.argument(param, argument).map_err(named)?);
            } else if let Some(value) = fixed.and_then(|fixed| fixed.get(name)) {
                part.params.insert(name.clone(), value.clone());
            }
        }
        if let Some(hosts) = hosts {
            part.targets.insert(HOSTS.to_owned(), hosts.iter().map(|host| host.as_str().into()).collect());
            part.about = hosts;
        }
        Ok(part)
    }

    fn argument(&self, param: &Param, argument: &PartArgument) -> Result<Value, ArgumentError> {
        let value = argument.data.value(&HostValues::new(self, None, None))?;
        if value.gap().is_some() { Ok(value) } else { Ok(param.limits.typed(&value)?) }
    }

    /// Resolves a selector. Returns `None` before a run if it depends on a pick.
    fn settled(&self, selector: &Selector) -> Result<Option<Vec<HostName>>, Diagnostic> {
        match selector.resolve(self) {
            Ok(hosts) => Ok(Some(hosts)),
            Err(_) if self.is_offline() && self.waits_for(selector).is_some() => Ok(None),
            Err(why) => Err(why),
        }
    }

    fn within(&self, param: &Param, hosts: Vec<HostName>) -> Result<Vec<HostName>, ArgumentError> {
        if hosts.is_empty() && param.limits.optional {
            return Ok(hosts);
        }
        if let Some(Ok(allowed)) = param.of.as_ref().map(|of| of.resolve(self)) {
            let strangers: Vec<String> =
                hosts.iter().filter(|host| !allowed.contains(host)).map(HostName::to_string).collect();
            if !strangers.is_empty() {
                return Err(ArgumentError::NotAllowed(strangers));
            }
        }
        #[expect(clippy::cast_precision_loss, reason = "an inventory has far fewer hosts than 2^52")]
        let count = hosts.len() as f64;
        let limits = &param.limits;
        let one = limits.kind.value == ValueType::Host && hosts.len() != 1;
        if one || limits.min.is_some_and(|min| count < min) || limits.max.is_some_and(|max| count > max) {
            return Err(ArgumentError::Count(hosts.len()));
        }
        Ok(hosts)
    }

    /// Resolves the targets that the part declares, in order.
    fn own_targets(&self, path: &str, book: &Runbook, part: &mut Part) -> Result<(), PartError> {
        let mut inside = self.inside(path);
        for (name, target) in &book.targets {
            if part.targets.contains_key(name) {
                continue;
            }
            let named =
                |why| PartError::Target { name: name.clone(), runbook: book.name.value.clone(), why: Box::new(why) };
            // a target may refer to earlier ones
            inside.given = Some(Arc::new(part.clone()));
            if let Some(hosts) = inside.settled(&target.selector).map_err(named)? {
                part.targets.insert(name.clone(), hosts);
            }
        }
        Ok(())
    }

    /// Evaluates the outputs of a finished part and stores them in the caller's scope: once for each host of the step, and
    /// once without a host where possible.
    pub fn end(&self, path: &str, id: &str) -> Result<(), PartError> {
        let inside = self.inside(path);
        let about = inside.given.as_ref().map(|part| part.about.clone()).unwrap_or_default();
        let around = self.around(path);
        for (host, name, value) in inside.outputs_of(&about)? {
            around.output(id, &host, &name, &value);
        }
        Ok(())
    }

    /// The current part's outputs as (host, name, value); the host is `""` for none.
    fn outputs_of(&self, about: &[String]) -> Result<Vec<(String, String, Value)>, PartError> {
        let mut all = Vec::new();
        for (name, expression) in &self.book().outputs {
            let of = |host| expression.eval(&HostValues::new(self, host, None));
            let mut put = |host: &str, value| all.push((host.to_owned(), name.clone(), value));
            for host in about {
                let failed = |why| PartError::HostOutput { name: name.clone(), host: host.clone(), why };
                put(host, of(Some(host)).map_err(failed)?);
            }
            match (about, of(if about.len() == 1 { about.first().map(String::as_str) } else { None })) {
                (_, Ok(value)) => put("", value),
                ([], Err(why)) => return Err(PartError::Output { name: name.clone(), why }),
                // the output exists only per host
                (_, Err(_)) => {}
            }
        }
        Ok(all)
    }

    pub(super) fn params(&self) -> &IndexMap<String, Value> {
        self.given.as_ref().map_or(&self.plan().params, |part| &part.params)
    }

    pub fn static_targets(&self) -> &IndexMap<String, Vec<HostName>> {
        self.given.as_ref().map_or(&self.plan().targets, |part| &part.targets)
    }

    /// Looks up a template file by the name that the author wrote.
    pub fn template(&self, name: &str) -> Option<Arc<str>> {
        self.plan().templates.get(&self.beside(name)).cloned()
    }

    /// Looks up a verbatim file by the name that the author wrote.
    pub fn file(&self, name: &str) -> Option<Arc<[u8]>> {
        self.plan().files.get(&self.beside(name)).cloned()
    }

    fn beside(&self, name: &str) -> String {
        TemplateFiles::name_in(self.book.as_deref(), name)
    }
}

/// The hosts of a param that is not set.
pub(super) fn default_hosts(param: &Param) -> Option<Selector> {
    if param.limits.optional {
        return Some(Selector::nobody(param.name.span));
    }
    // errors were reported when the runbook was loaded
    Selector::decode(param.default.as_ref()?, &Diagnostics::new())
}
