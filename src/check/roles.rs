//! Plans the rehearsed outage on other hosts, until each host has had each role.
//!
//! Only a position, such as `servers[-1]`, stands for any host of its group. A name in `rehearse` means that host.

use std::collections::HashSet;

use refloat_base::diag::{Diagnostics, Severity};
use refloat_base::reason::Reason;
use refloat_base::span::Sources;
use refloat_exec::Rehearsal;
use refloat_inventory::{HostName, Selector};
use refloat_plan::{self as plan, Plan};
use refloat_project::{self as project, PlanInputs};

/// The largest group whose hosts take turns. Each turn is a dry run.
const MOST: usize = 9;

/// A rehearsed param, as positions in a group.
struct Role {
    param: String,
    group: Vec<HostName>,
    positions: Vec<usize>,
}

impl Role {
    fn all(plan: &Plan, rehearsed: &[String]) -> Vec<Self> {
        let role = |(name, value): (&refloat_text::Sp<String>, _)| {
            if !rehearsed.contains(&name.value) {
                return None;
            }
            let hosts = plan.targets.get(&name.value)?;
            let selector = Selector::decode(value, &Diagnostics::new())?;
            let base = selector.positions_in()?;
            let group = plan.targets.get(base).cloned().or_else(|| plan::named_hosts(base, &plan.inventory))?;
            let positions = hosts
                .iter()
                .map(|host| group.iter().position(|member_name| member_name == host))
                .collect::<Option<_>>()?;
            (group.len() <= MOST).then(|| Self { param: name.value.clone(), group, positions })
        };
        plan.runbook.rehearse.iter().filter_map(role).collect()
    }

    fn hosts(&self, shift: usize) -> Vec<&str> {
        let has = |at: usize| self.positions.iter().any(|own| (own + shift) % self.group.len() == at);
        self.group.iter().enumerate().filter(|(at, _)| has(*at)).map(|(_, host)| host.as_str()).collect()
    }
}

/// The fewest further shifts after which each host was both inside and outside of each role.
fn shifts(roles: &[Role]) -> Vec<usize> {
    let cast = |shift: usize| -> HashSet<(&str, &str, bool)> {
        let all = roles.iter().flat_map(|role| {
            let inside = role.hosts(shift);
            role.group.iter().map(move |host| (role.param.as_str(), host.as_str(), inside.contains(&host.as_str())))
        });
        all.collect()
    };
    let mut seen = cast(0);
    let mut chosen = Vec::new();
    loop {
        let news = (1..MOST).rev().map(|shift| (cast(shift).difference(&seen).count(), shift));
        let Some((1.., shift)) = news.max_by_key(|(news, _)| *news) else { return chosen };
        seen.extend(cast(shift));
        chosen.push(shift);
    }
}

/// The other rehearsals of a plan that was made of `inputs` and `sources`.
pub(super) fn rehearsals(
    plan: &Plan,
    rehearsed: &[String],
    inputs: PlanInputs<'_>,
    sources: &mut Sources,
) -> Vec<Rehearsal> {
    let roles = Role::all(plan, rehearsed);
    let rehearsal = |shift: usize| {
        let own: Vec<_> = roles.iter().map(|role| (role.param.clone(), role.hosts(shift).join(","))).collect();
        let words: Vec<_> = own.iter().map(|(name, hosts)| format!("{name}={hosts}")).collect();
        let params = [inputs.params, &own].concat();
        let diags = Diagnostics::new();
        let made =
            project::plan_for(Some(plan.inventory.clone()), PlanInputs { params: &params, ..inputs }, sources, &diags);
        let error = diags.into_sorted().into_iter().find(|finding| finding.severity == Severity::Error);
        let plan = match error {
            Some(error) => Err(Reason { text: error.message.clone(), ..error.reason(sources) }),
            None => Ok(made?.plan),
        };
        Some(Rehearsal { params: words.join(" "), plan })
    };
    shifts(&roles).into_iter().filter_map(rehearsal).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn turns(size: usize, positions: &[usize]) -> Vec<String> {
        let group = (1..=size).map(|n| HostName::from(n.to_string())).collect();
        let roles = [Role { param: "lost".to_owned(), group, positions: positions.to_vec() }];
        shifts(&roles).into_iter().map(|shift| roles[0].hosts(shift).concat()).collect()
    }

    #[test]
    fn each_host_gets_each_role() {
        assert_eq!(turns(3, &[1, 2]), ["13", "12"]);
        assert_eq!(turns(3, &[2]), ["1", "2"]);
        assert_eq!(turns(5, &[3, 4]), ["12", "23"]);
    }

    #[test]
    fn role_of_all_or_none_needs_no_turn() {
        assert!(turns(1, &[0]).is_empty() && turns(3, &[0, 1, 2]).is_empty() && turns(3, &[]).is_empty());
    }
}
