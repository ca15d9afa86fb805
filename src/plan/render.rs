//! Renders a step for one host: its surroundings, action, one-line summary and watched logs.

use secrecy::SecretString;

use refloat_action::fleet::Placement;
use refloat_action::guard::CountBound;
use refloat_action::transfer::{SourceUser, Transfer, TransferOrigin, TransferRoute};
use refloat_action::{
    Action, ActionContext, PlaceholderPolicy, PreparedAction, StepLogin, clip, invalid, known, seconds,
};
use refloat_base::patience::stretch;
use refloat_base::words::count;
use refloat_inventory::{HostName, Selector};
use refloat_runbook::{GateInput, LogName, Step, StepBody, Sudo, Watch, WatchEntry, WatchPattern};
use refloat_template::{EvalError, Expr, RenderedText, Scope, SketchScope, Text, UnknownReason};
use refloat_transport::LogSource;
use refloat_watch::matcher;

use super::{HostValues, RunScope};

pub(super) fn user(step: &Step, placement: &Placement, scope: &RunScope) -> Option<String> {
    let view = HostValues::new(scope, Some(&placement.subject), None);
    match &step.surroundings.sudo {
        Some(Sudo::User(user)) => user.render(&view).ok().map(|rendered| rendered.text),
        Some(Sudo::No) => None,
        None => default_user(placement, scope),
    }
}

/// The user of a step without `sudo`, from the `become` setting of the host on which it runs.
fn default_user(placement: &Placement, scope: &RunScope) -> Option<String> {
    scope.plan().inventory.host(&placement.executor)?.connect.privilege.default_user().map(str::to_owned)
}

/// The `cwd` of a step, if set and known.
pub(super) fn cwd(step: &Step, placement: &Placement, scope: &RunScope) -> Option<String> {
    let view = HostValues::new(scope, Some(&placement.subject), None);
    let written = step.surroundings.cwd.as_ref()?.render(&view).and_then(known).ok()?;
    Some(below(project_folder(placement, None, scope).as_deref(), written))
}

/// The project's folder, for a step on the controller. A user other than the login and root may be unable to enter it.
pub(super) fn project_folder(placement: &Placement, user: Option<&str>, scope: &RunScope) -> Option<String> {
    let is_ours = placement.executor == HostName::CONTROLLER && user.is_none_or(|user| user == "root");
    if is_ours { scope.run().folder.clone() } else { None }
}

/// Resolves a relative path against `folder`, if given.
pub(super) fn below(folder: Option<&str>, path: String) -> String {
    match folder {
        Some(folder) if !path.starts_with('/') => format!("{folder}/{}", path.trim_start_matches("./")),
        _ => path,
    }
}

/// Renders the surroundings of a step. Templates are evaluated for the subject host; inventory settings come from the
/// executing host.
pub fn surroundings(step: &Step, placement: &Placement, scope: &RunScope) -> Result<StepLogin, EvalError> {
    let view = HostValues::new(scope, Some(&placement.subject), None);
    let text = |text: &Text| known(text.render(&view)?);
    let written = &step.surroundings;
    let user = match &written.sudo {
        Some(Sudo::User(user)) => Some(text(user)?),
        Some(Sudo::No) => None,
        None => default_user(placement, scope),
    };
    let rules = scope.plan().shell_rules;
    let mut login = StepLogin { user, rules, give_up_after: written.give_up_after, ..StepLogin::default() };
    for (name, (template, scope)) in scope.env_of(step) {
        let name = name.to_owned();
        let view = HostValues::new(&scope, Some(&placement.subject), None);
        if let Some(value) = template.render_unless_null(&view)? {
            let selects = value.text.starts_with('/') || value.text.contains("://") || value.text.contains('*');
            let value =
                if selects && step.changes_hosts() { template.render_paths(&view)?.with_whole_paths()? } else { value };
            login.empty.extend(value.only_empty().map(|written| (name.clone(), written.to_owned())));
            login.env.insert(name.clone(), SecretString::from(known(value)?));
        }
    }
    let cwd = written.cwd.as_ref().map(|cwd| known(cwd.render_paths(&view)?.with_whole_paths()?)).transpose()?;
    login.cwd = cwd.map(|cwd| below(project_folder(placement, None, scope).as_deref(), cwd));
    login.folder = project_folder(placement, login.user.as_deref(), scope);
    if let Some(host) = scope.plan().inventory.host(&placement.executor) {
        login.shell.clone_from(&host.connect.shell);
        login.service_manager.clone_from(&host.connect.service_manager);
        login.services.clone_from(&host.connect.services);
    }
    Ok(login)
}

/// Renders an action for a placement.
pub fn prepare(
    action: &dyn Action,
    step: &Step,
    placement: &Placement,
    scope: &RunScope,
    holes: PlaceholderPolicy,
) -> Result<Box<dyn PreparedAction>, EvalError> {
    let login = surroundings(step, placement, scope)?;
    ready(action, step, Some(placement), &login, scope, holes)
}

/// The source hosts of a transfer at a placement. A run requires exactly one.
pub(super) fn sources(transfer: &Transfer, placement: &Placement, scope: &RunScope) -> Result<Vec<String>, EvalError> {
    match &transfer.host {
        TransferOrigin::Receiver => Ok(vec![placement.executor.clone()]),
        TransferOrigin::Subject => Ok(vec![placement.subject.clone()]),
        TransferOrigin::Named(selector) => match scope.waits_for(selector) {
            Some(step) => Err(EvalError::unknown(0..0, &UnknownReason::Until(step.into()))),
            None => scope.resolve(selector).map_err(|why| invalid(why.message)),
        },
    }
}

/// The user that reads a transfer's source; `None` means the login user. `placement` must be on the source host.
pub(super) fn source_user(
    transfer: &Transfer,
    step: &Step,
    placement: &Placement,
    scope: &RunScope,
) -> Result<Option<String>, EvalError> {
    match &transfer.user {
        SourceUser::Step => Ok(user(step, placement, scope)),
        SourceUser::Login => Ok(None),
        SourceUser::Other(user) => {
            known(user.render(&HostValues::new(scope, Some(&placement.subject), None))?).map(Some)
        }
    }
}

fn route(
    transfer: &Transfer,
    step: &Step,
    placement: &Placement,
    scope: &RunScope,
    holes: PlaceholderPolicy,
) -> Result<TransferRoute, EvalError> {
    let written = || transfer.selector().map(Selector::text).unwrap_or_default();
    let source = match sources(transfer, placement, scope).map(<[String; 1]>::try_from) {
        Ok(Ok([one])) => one,
        Ok(Err(hosts)) => {
            let found = if hosts.is_empty() { "none".to_owned() } else { hosts.join(", ") };
            return Err(invalid(format!("`from_host: {}` must be one host, found {found}", written())));
        }
        Err(error) if holes == PlaceholderPolicy::Anywhere && error.waits_for().is_some() => written(),
        Err(error) => return Err(error),
    };
    let there = Placement { subject: placement.subject.clone(), executor: source };
    Ok(TransferRoute {
        source_user: source_user(transfer, step, &there, scope)?,
        subject: there.subject,
        source: there.executor,
        receiver: placement.executor.clone(),
        project: scope.run().folder.clone(),
        timeout_is_set: step.surroundings.timeout.is_some(),
        no_undo: !step.undo.has_auto(),
    })
}

fn ready(
    action: &dyn Action,
    step: &Step,
    placement: Option<&Placement>,
    login: &StepLogin,
    scope: &RunScope,
    holes: PlaceholderPolicy,
) -> Result<Box<dyn PreparedAction>, EvalError> {
    let nowhere = Placement::at("");
    let route = action.transfer().map(|transfer| route(transfer, step, placement.unwrap_or(&nowhere), scope, holes));
    action.prepare(&ActionContext {
        is_sensitive: step.sensitive,
        is_final: matches!(step.undo, refloat_runbook::UndoStrategy::None),
        route: route.transpose()?.unwrap_or_default(),
        scope: &HostValues::new(scope, placement.map(|placement| placement.subject.as_str()), None),
        login,
        timeout: step.surroundings.timeout(),
        idle_timeout: step.surroundings.idle_timeout.map(stretch),
        run: &scope.run().id,
        template: &|name: &str| scope.template(name),
        files: &|name: &str| scope.file(name),
        holes,
        start_follows: placement.is_some_and(|placement| start_follows(action, step, &placement.subject, scope)),
    })
}

/// Whether a later step of the runbook may start the service of this action on a host.
fn start_follows(action: &dyn Action, step: &Step, host: &str, scope: &RunScope) -> bool {
    let Some(service) = action.as_service() else { return false };
    let may_run_here = |other: &Step| {
        let hosts = other.hosts.as_ref().filter(|hosts| scope.waits_for(hosts).is_none());
        hosts.and_then(|hosts| scope.subjects(hosts).ok()).is_none_or(|all| all.iter().any(|subject| subject == host))
    };
    let later = scope.book().own_steps().into_iter().skip_while(|other| other.path != step.path).skip(1);
    service.is_started_by(later.filter_map(|other| match &other.body {
        StepBody::Action(action) => {
            if may_run_here(other) {
                action.as_service()
            } else {
                None
            }
        }
        _ => None,
    }))
}

fn first_placement(step: &Step, host: &str, scope: &RunScope) -> Placement {
    let elsewhere = step.flow.run_on.as_ref().and_then(|on| scope.resolve(on).ok()?.into_iter().next());
    Placement { subject: host.to_owned(), executor: elsewhere.unwrap_or_else(|| host.to_owned()) }
}

/// The full text of an action on a host, with placeholders for unknown values.
pub(super) fn in_full(action: &dyn Action, step: &Step, host: Option<&str>, scope: &RunScope) -> String {
    let placement = host.map(|host| first_placement(step, host, scope));
    if let Ok(ready) =
        ready(action, step, placement.as_ref(), &StepLogin::default(), scope, PlaceholderPolicy::Anywhere)
    {
        return ready.in_full();
    }
    sketch(action, step, Some(&HostValues::new(scope, host, None)))
}

/// An action in a few words, with placeholders for the values that `scope` does not know.
pub fn sketch(action: &dyn Action, step: &Step, scope: Option<&dyn Scope>) -> String {
    sketch_of(&action.brief(), action, step, scope)
}

/// Like [`sketch`], with another template in place of the action's own.
pub(super) fn sketch_of(brief: &str, action: &dyn Action, step: &Step, scope: Option<&dyn Scope>) -> String {
    let item = step.flow.for_each.as_ref().and_then(Expr::placeholder);
    SketchScope { scope, item: item.as_deref() }.of(brief) + &context(action, step, scope)
}

/// Like [`sketch`], but a command is exactly as the host gets it.
pub(super) fn for_review(action: &dyn Action, step: &Step, host: Option<&str>, scope: &RunScope) -> String {
    let view = HostValues::new(scope, host, None);
    let placement = host.map(|host| first_placement(step, host, scope));
    match action
        .invoked()
        .map(|_| ready(action, step, placement.as_ref(), &StepLogin::default(), scope, PlaceholderPolicy::Anywhere))
    {
        Some(Ok(ready)) => ready.in_full().trim_end().to_owned() + &context(action, step, Some(&view)),
        _ => sketch(action, step, Some(&view)),
    }
}

/// The folder and the input of a command.
fn context(action: &dyn Action, step: &Step, scope: Option<&dyn Scope>) -> String {
    let Some(invoked) = action.invoked() else { return String::new() };
    let sketch = SketchScope { scope: if step.sensitive { None } else { scope }, item: None };
    let all = [("in", step.surroundings.cwd.as_ref()), ("input:", invoked.stdin)];
    let labelled = |label: &str, text: &str| match text.lines().count() {
        0 | 1 => format!(" ({label} {text})"),
        _ => format!("\n({label}\n  {})", text.replace('\n', "\n  ")),
    };
    all.map(|(label, text)| text.map(|text| labelled(label, sketch.of(text.source()).trim_end())).unwrap_or_default())
        .concat()
}

/// Formats the cwd, environment and stdin of a command. Text with a secret has only placeholders.
pub(super) fn sent_along(action: &dyn Action, step: &Step, host: Option<&str>, scope: &RunScope) -> Option<String> {
    let stdin = action.invoked()?.stdin;
    let line = |(label, text, scope): (String, &Text, RunScope)| {
        let shown = match text.render_unless_null(&HostValues::new(&scope, host, None)) {
            Ok(None) => return None,
            Ok(Some(open @ RenderedText { secret: false, .. })) if !step.sensitive => open.sketched().text,
            _ => SketchScope::default().of(text.source()),
        };
        Some(label + shown.trim_end())
    };
    let cwd = step.surroundings.cwd.iter().map(|text| ("cwd: ".to_owned(), text, scope.same()));
    let env = scope.env_of(step).into_iter().map(|(name, (text, scope))| (format!("env: {name}="), text, scope));
    let stdin = stdin.map(|text| ("stdin: ".to_owned(), text, scope.same()));
    let lines: Vec<String> = cwd.chain(env).chain(stdin).filter_map(line).collect();
    (!lines.is_empty()).then(|| lines.join("\n"))
}

/// A one-line summary of a step on a host.
pub(super) fn what(step: &Step, host: Option<&str>, scope: &RunScope) -> Result<String, EvalError> {
    let view = HostValues::new(scope, host, None);
    Ok(match &step.body {
        StepBody::Action(action) => {
            let placement = host.map(|host| first_placement(step, host, scope));
            ready(&**action, step, placement.as_ref(), &StepLogin::default(), scope, PlaceholderPolicy::No)?.summary()
        }
        StepBody::Controller(_) if let Some(inspect) = step.inspection() => format!("reads {}", inspect.system.name()),
        StepBody::Controller(action) => action.render(&view)?.summary,
        StepBody::Gather(probes) => format!("reads {}", probes.keys().cloned().collect::<Vec<_>>().join(", ")),
        StepBody::Pick(picks) => {
            let names: Vec<&str> = picks.iter().map(|pick| pick.name.value.as_str()).collect();
            format!("picks {}", names.join(", "))
        }
        StepBody::Judge(_, guards) => format!("checks {}", count(guards.len(), "condition")),
        StepBody::Wait(wait) => {
            format!("waits up to {} for {}", seconds(wait.within), count(wait.until.len(), "condition"))
        }
        StepBody::Watch => {
            let watch = step.watch.as_ref();
            let log = watch.map_or("", |watch| &watch.log.source().value);
            format!("watches {log}, within {}", watch.map_or_else(String::new, |w| seconds(w.within)))
        }
        StepBody::Gate(gate) => gate.with_terms(&match &gate.wants {
            GateInput::Consent(Some(text)) => format!("type `{}` to confirm", text.render(&view)?.sketched().text),
            GateInput::Consent(None) => "type `yes` to confirm".to_owned(),
            GateInput::Answer { limits, default, found } => match found.resolve(limits, default.as_ref(), &view) {
                Ok((limits, _)) => format!("answer: {}", limits.in_words()),
                Err(_) => format!("answer: {}", gate.wants.as_written().unwrap_or_default().0),
            },
            GateInput::Deed => {
                let rendered = gate.message.render(&view).map(|rendered| rendered.sketched().text);
                format!(
                    "by hand: {}",
                    clip(&rendered.unwrap_or_else(|_| SketchScope::default().of(gate.message.source())))
                )
            }
        }),
        StepBody::Use(uses) => uses.runbook.value.clone(),
        StepBody::Group(_) => String::new(),
    })
}

/// Explains why a text cannot be rendered. The flag is true if it never can be.
pub(super) fn hole(error: &EvalError, later: bool) -> (String, bool) {
    match error.waits_for() {
        Some(step) => (format!("unknown until `{step}`"), false),
        _ if later => ("for each host, when they are known".to_owned(), false),
        _ => (format!("cannot be rendered: {error}"), true),
    }
}

/// The name and source of the watched log on a host.
pub fn log_of(watch: &Watch, host: &str, scope: &RunScope) -> Result<(String, LogSource), EvalError> {
    let text = watch.log.render(&HostValues::new(scope, Some(host), None)).and_then(known)?;
    let enter = scope.plan().inventory.host(&HostName::new(host)).map(|host| host.connect.command.as_slice());
    let source = text.parse::<LogName>().and_then(|name| name.source(enter.unwrap_or_default()));
    Ok((text, source.map_err(invalid)?))
}

/// Renders the patterns and amounts of a watch for these hosts.
pub fn watch_spec(watch: &Watch, hosts: &[String], scope: &RunScope) -> Result<matcher::WatchSpec, EvalError> {
    // patterns are the same for all hosts, so render them for the first
    let view = HostValues::new(scope, hosts.first().map(String::as_str), None);
    let some = |pattern: String| {
        if pattern.is_empty() { Err(invalid("a line to watch for is empty".to_owned())) } else { Ok(pattern) }
    };
    let text = |text: &Text| some(known(text.render(&view)?)?);
    let entry = |entry: &WatchEntry| {
        let pattern = match &entry.pattern {
            WatchPattern::Line(line) => matcher::LinePattern::Line(text(line)?),
            WatchPattern::Matches(regex) => matcher::LinePattern::Matches(
                refloat_template::pattern(&some(known(regex.render(&view)?)?)?)
                    .map_err(|why| invalid(why.to_string()))?,
            ),
        };
        let revoked_by = entry.revoked_by.as_ref().map(text).transpose()?.map(matcher::LinePattern::Line);
        let amount = match entry.amount {
            None => matcher::MatchCount::Every,
            Some(CountBound::Exactly(n)) => matcher::MatchCount::Exactly(n.of(hosts.len())),
            Some(CountBound::AtLeast(n)) => matcher::MatchCount::AtLeast(n.of_rounded_up(hosts.len())),
            Some(CountBound::AtMost(n)) => matcher::MatchCount::AtMost(n.of(hosts.len())),
        };
        Ok(matcher::LineExpectation { pattern, amount, revoked_by })
    };
    Ok(matcher::WatchSpec {
        expect: watch.expect.iter().map(entry).collect::<Result<_, EvalError>>()?,
        never: watch.never.iter().map(entry).collect::<Result<_, EvalError>>()?,
        settle: watch.settle,
    })
}
