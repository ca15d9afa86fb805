//! Carries out an `inspect`, in a run and in a dry run alike.

use indexmap::IndexMap;
use serde_json::{Map, Value as Json};

use crate::position::WalkPosition;
use crate::run::Run;
use crate::stop::{RunStop, StopKind};
use refloat_action::fleet::{Fleet as _, Placement};
use refloat_action::inspect::{InspectStep, LinkAsker, revealed};
use refloat_action::{ControllerOutcome, clip, invalid};
use refloat_base::reason::Reason;
use refloat_base::task::join_all;
use refloat_event::NoteCode;
use refloat_inspect::backups::BackupVars;
use refloat_inspect::host::{Asker, InspectedHost};
use refloat_inspect::system::{InspectionContext, InspectionInput, InspectionOutput, UntestedVersion};
use refloat_inventory::Group;
use refloat_journal::JournalError;
use refloat_plan::HostValues;
use refloat_quorum::WorkingQuorum;
use refloat_runbook::Step;
use refloat_template::{EvalError, Scope as _, ScopeBase, Value};
use refloat_transport::LinkError;

use super::own_machine::OwnMachine;

/// The largest group whose other hosts may be servers that were left out.
const MOST_SERVERS: usize = 32;

/// The values that a runbook gives to an inspection.
pub(crate) struct InspectionArguments {
    /// The hosts, each with its vars.
    pub(crate) hosts: IndexMap<String, Json>,
    way: Option<String>,
    params: Json,
    before: Json,
    context: InspectionContext,
}

/// The result of an inspection.
pub(crate) struct InspectionOutcome {
    pub(crate) outcome: ControllerOutcome,
    /// The answers of each host.
    pub(crate) evidence: Vec<(String, Json)>,
    /// Whether a question went unanswered for want of a password.
    pub(crate) lacks_password: bool,
    pub(crate) quorum: Option<WorkingQuorum>,
}

fn known(value: &Value) -> Result<Json, EvalError> {
    value.gap().map_or_else(|| Ok(revealed(value)), |gap| Err(EvalError::unknown(0..0, gap)))
}

impl InspectionArguments {
    /// Takes the runbook's params and vars whose names the product knows. `subject` is the host of the step.
    pub(crate) fn of(at: &WalkPosition, inspect: &InspectStep, subject: Option<&str>) -> Result<Self, EvalError> {
        let read = |host: Option<&str>, path: [&str; 2]| {
            HostValues::new(&at.scope, host, None).read(ScopeBase::Root, &path).map(|read| read.value).map_err(invalid)
        };
        let book = at.scope.book();
        let mut params = Map::new();
        for name in &inspect.names.params {
            let value = match (inspect.params.get(name), book.params.get(name)) {
                (Some(data), _) => data.value(&HostValues::new(&at.scope, subject, None))?,
                (_, Some(param)) if param.limits.kind.is_target() => read(None, ["targets", name])?,
                (_, Some(_)) => read(None, ["params", name])?,
                _ => continue,
            };
            params.insert(name.clone(), known(&value)?);
        }
        let names = at.scope.resolve(&inspect.servers).map_err(|why| invalid(why.message))?;
        let mut hosts = IndexMap::new();
        for host in names.iter().map(String::as_str).chain(subject) {
            let mut vars = Map::new();
            for (name, var) in book.vars.iter().filter(|(name, _)| inspect.names.vars.contains(name)) {
                let value = read(Some(host), ["vars", name]).and_then(|value| known(&value));
                // a default may be made of what this step finds
                vars.insert(name.clone(), if var.default.is_some() { value.unwrap_or_default() } else { value? });
            }
            if inspect.risks {
                for name in BackupVars::vars(inspect.system.name()) {
                    let written =
                        at.scope.plan().inventory.host_or_controller(host).and_then(|host| host.vars.value(&name));
                    let value = written.map(|tree| Value::as_written(&tree).to_json()).unwrap_or_default();
                    // a template is not worked out, so it gets a value that counts as a mistake
                    vars.insert(name, if value.to_string().contains("{{") { false.into() } else { value });
                }
            }
            hosts.insert(host.to_owned(), vars.into());
        }
        let before = inspect.again.as_ref().map_or(Value::Null, |step| at.scope.outputs(step));
        // a resumed run lacks only the parts that held a secret
        let before = if matches!(before, Value::Map(_)) { revealed(&before) } else { known(&before)? };
        let context = InspectionContext {
            run: at.scope.run().id.clone(),
            subject: subject.map(Into::into),
            risks: inspect.risks,
            copies: inspect.copies,
            ..InspectionContext::default()
        };
        Ok(Self { hosts, way: inspect.way.clone(), params: params.into(), before, context })
    }

    /// The same servers, to be read as a diagnosis does.
    pub(crate) fn for_survey(self) -> Self {
        Self { way: None, ..self }
    }
}

impl Run {
    /// Notes each untested version once, unless a drill in this journal has passed with it. A drill notes all, for its result.
    pub(crate) async fn note_untested(&self, step: &Step, found: &[UntestedVersion]) -> Result<(), JournalError> {
        if found.is_empty() {
            return Ok(());
        }
        let (is_drill, mut known) =
            self.log.with_state(|state| (state.header().drill, state.untested().keys().cloned().collect::<Vec<_>>()));
        if !is_drill {
            known.extend(self.log.drilled_versions().await?);
        }
        let note = |UntestedVersion { name, remark }: &UntestedVersion| {
            NoteCode::Untested { version: name.clone() }.in_step(Some(&step.path), self.redactor().redact(remark))
        };
        self.record(found.iter().filter(|version| !known.contains(&version.name)).map(note).collect::<Vec<_>>()).await
    }

    /// The other hosts of the runbook's group, or else of the smallest group with all these servers.
    async fn left_out(&self, at: &WalkPosition, servers: &IndexMap<String, Json>) -> IndexMap<String, Vec<String>> {
        let inventory = &self.plan.inventory;
        let has_all = |group: &&Group| servers.keys().all(|name| group.hosts.iter().any(|host| *host == **name));
        let is_usual =
            |group: &Group| at.scope.book().applies_to.iter().any(|applies| applies.group.as_str() == group.name.value);
        let groups = inventory.groups().filter(|group| group.hosts.len() <= MOST_SERVERS).filter(has_all);
        let group = groups.min_by_key(|group| (!is_usual(group), group.hosts.len()));
        let mut others = Vec::new();
        for name in group.map_or(&[][..], |group| &group.hosts) {
            if servers.contains_key(name.as_str()) {
                continue;
            }
            let Some(host) = inventory.host(name) else { continue };
            others.push(async move {
                let found = self.hosts.destination(Some(host)).await.names().await;
                (name.to_string(), [host.names(), found].concat())
            });
        }
        join_all(others).await.into_iter().collect()
    }

    pub(crate) async fn inspect(
        &self,
        at: &WalkPosition,
        inspect: &InspectStep,
        step: &Step,
        given: InspectionArguments,
    ) -> Result<InspectionOutcome, RunStop> {
        let fleet = self.guards().surface(at, step);
        let mut all = Vec::new();
        let others = self.left_out(at, &given.hosts).await;
        let is_check = given.way.is_some() && !self.driver.changes_hosts();
        let context = InspectionContext { others, is_check, ..given.context };
        for (name, vars) in given.hosts {
            let login =
                fleet.login(&Placement::at(&name)).map_err(|why| RunStop::bad_expression(format!("{name}: {why}")))?;
            let services = login.services.clone();
            let asker = fleet
                .link(&name)
                .ok()
                .map(|link| LinkAsker::new(link, login, step.id.span, self.hosts.transport.memory()));
            all.push((fleet.address(&name).0, name, asker, (vars, services)));
        }
        let neighbour = all.iter().find_map(|(_, name, ..)| fleet.link(name).ok());
        let neighbour = neighbour.as_ref().map(|link| link.look());
        let mut hosts = Vec::new();
        for (address, name, asker, (vars, services)) in &all {
            let mut host = InspectedHost::new(name, address, asker.as_ref().map(|asker| asker as &dyn Asker));
            let fleet = &fleet;
            host.services.clone_from(services);
            hosts.push(async move {
                // any other host tells its own addresses
                if !host.is_up() {
                    host.destination = fleet.destination(name).await.names_by(neighbour).await;
                }
                (host, vars.clone())
            });
        }
        let controller = OwnMachine { run: self, span: step.id.span };
        let input = InspectionInput {
            hosts: join_all(hosts).await,
            controller: Some(&controller),
            way: given.way.as_deref(),
            params: given.params,
            before: given.before,
            context,
        };
        let found = self.cancel.unless_stopped(inspect.system.inspect(input)).await?;
        let InspectionOutput { outputs, needs, untested, quorum, .. } = found.map_err(|why| {
            RunStop::bad_expression(format!("`inspect` cannot use a param, a var or an earlier output: {why}"))
        })?;
        let mut evidence = Vec::new();
        let mut failed = IndexMap::new();
        let mut kind = StopKind::Unreachable;
        let silent = all.iter().filter(|(.., asker, _)| asker.is_none()).map(|(_, name, ..)| name.clone()).collect();
        let lacks_password = all.iter().any(|(.., asker, _)| asker.as_ref().is_some_and(LinkAsker::lacks_password));
        for (_, name, asker, _) in all {
            match asker.map(|asker| asker.finish()) {
                Some(Ok(answers)) => evidence.push((name, answers.into())),
                Some(Err(error)) => {
                    if !matches!(error, LinkError::Lost { .. } | LinkError::Unreachable { .. }) {
                        kind = StopKind::Failed;
                    }
                    failed.insert(name, error.reason());
                }
                None => failed.extend(needs.contains(&name).then(|| (name.clone(), self.hosts.why_not(&name, &[])))),
            }
        }
        if let Some(why) = Reason::join(failed.iter().map(|(host, why)| why.clone().prefixed(host))) {
            // one reason names all silent servers, so that they make one alert
            let unreachable = if failed.values().all(|why| why.unreachable.is_empty()) { Vec::new() } else { silent };
            return Err(RunStop::of(kind, Reason { unreachable, ..why }).on(failed.keys()));
        }
        let summary = clip(outputs["summary"].as_str().filter(|text| !text.is_empty()).unwrap_or("reads the servers"));
        let outputs = inspect
            .names
            .cluster
            .keys()
            .into_iter()
            .map(|name| (name.to_owned(), Value::from_json(&outputs[name])))
            .collect();
        let outcome = ControllerOutcome { summary, outputs, untested, ..ControllerOutcome::default() };
        Ok(InspectionOutcome { outcome, evidence, lacks_password, quorum })
    }
}
