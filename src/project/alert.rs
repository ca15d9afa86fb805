//! Makes the plan of a runbook for an alert: its labels fill the params.

use std::net::IpAddr;

use indexmap::IndexMap;

use super::applicable::unmet;
use super::plan::{PlanInputs, SourcedPlan, plan_loaded};
use super::runbook::runbook;
use refloat_base::diag::Diagnostics;
use refloat_base::span::Sources;
use refloat_inventory::{Host, Inventory};
use refloat_runbook::{AlertLabels, LabelError, LabelFault};

/// The plan for an alert.
pub struct FilledPlan {
    pub made: SourcedPlan,
    /// The params that its labels have filled.
    pub params: IndexMap<String, String>,
}

/// Why there is no plan for an alert.
#[derive(Debug, thiserror::Error)]
pub enum UnfilledReason {
    #[error(transparent)]
    Label(#[from] LabelError),
    /// The runbook does not apply to the inventory.
    #[error("{0}")]
    LeftOut(String),
    /// The diagnostics say why.
    #[error("the runbook is invalid")]
    Invalid,
}

/// Fills the params of a runbook from labels. Others without a default stay unknown: `rehearse` is about no real outage.
pub fn plan_for_alert(
    inventory: &Inventory,
    labels: &AlertLabels,
    inputs: PlanInputs<'_>,
    sources: &mut Sources,
    diags: &Diagnostics,
) -> Result<FilledPlan, UnfilledReason> {
    let book = runbook(inputs.runbook, None, sources, diags);
    let book = if diags.has_errors() { None } else { book };
    let book = book.ok_or(UnfilledReason::Invalid)?.runbook;
    let rule = book.alert.as_ref().ok_or(UnfilledReason::Invalid)?;
    if let Some(why) = unmet(&book, inventory, &[]) {
        return Err(UnfilledReason::LeftOut(why));
    }
    let mut params = rule.values(labels)?;
    let mut loaded = runbook(inputs.runbook, Some(inventory), sources, diags).ok_or(UnfilledReason::Invalid)?;
    loaded.runbook.rehearse.clear();
    // hooks surround changes
    loaded.runbook.hooks.clear();
    loaded.runbook.steps.retain(|step| step.hook().is_none());
    let mut plan = |params: &IndexMap<String, String>, awaited: Option<&str>| {
        let mut loaded = loaded.clone();
        if let Some(param) = awaited.and_then(|name| loaded.runbook.params.get_mut(name)) {
            (param.default, param.env, param.limits.optional) = (None, None, false);
        }
        let params: Vec<_> = params.clone().into_iter().collect();
        let inputs = PlanInputs { params: &params, dry: true, ..inputs };
        let found = plan_loaded(loaded, inventory.clone(), inputs, sources, diags);
        if diags.has_errors() { None } else { found }
    };
    // no label is read as a selector: a host is first chosen among those that its param may have
    let is_host = |name: &String| rule.params[name].limits.kind.is_target();
    let mut hosts: IndexMap<String, String> = params.extract_if(.., |name, _| is_host(name)).collect();
    hosts.sort_by_cached_key(|name, _| book.params.get_index_of(name));
    for (param, value) in hosts {
        let open = plan(&params, Some(&param)).ok_or(UnfilledReason::Invalid)?.plan;
        let allowed = open.targets[&param].iter().filter_map(|name| inventory.host(name));
        let host = named_host(&param, &value, &allowed.collect::<Vec<_>>());
        let host = host.map_err(|fault| LabelError { label: rule.params[&param].label.clone(), fault })?;
        params.insert(param, host);
    }
    params.sort_by_cached_key(|name, _| book.params.get_index_of(name));
    Ok(FilledPlan { made: plan(&params, None).ok_or(UnfilledReason::Invalid)?, params })
}

/// The name of the one host that a label means: by its name, or else by an address.
fn named_host(param: &str, value: &str, hosts: &[&Host]) -> Result<String, LabelFault> {
    let wanted = without_port(value);
    let with = |has: &dyn Fn(&Host) -> bool| -> Vec<String> {
        let hosts = hosts.iter().filter(|host| !host.name.is_controller() && has(host));
        hosts.map(|host| host.name.to_string()).collect()
    };
    let mut found = with(&|host| [value, wanted].contains(&host.name.as_str()));
    if found.is_empty() {
        found = with(&|host| host.names().iter().any(|name| is_same(without_port(name), wanted)));
    }
    match found.as_slice() {
        [one] => Ok(one.clone()),
        [] => Err(LabelFault::NoHost { param: param.to_owned(), value: value.to_owned() }),
        _ => Err(LabelFault::SeveralHosts { value: value.to_owned(), hosts: found }),
    }
}

fn without_port(value: &str) -> &str {
    let host = match value.rsplit_once(':') {
        Some((host, port)) if value.parse::<IpAddr>().is_err() && port.parse::<u16>().is_ok() => host,
        _ => value,
    };
    host.strip_prefix('[').and_then(|host| host.strip_suffix(']')).unwrap_or(host)
}

/// Whether two addresses are the same, however they are spelled. No name is resolved.
fn is_same(one: &str, other: &str) -> bool {
    match (one.parse::<IpAddr>(), other.parse::<IpAddr>()) {
        (Ok(one), Ok(other)) => one == other,
        _ => one.trim_end_matches('.').eq_ignore_ascii_case(other.trim_end_matches('.')),
    }
}
