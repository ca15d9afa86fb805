//! Restores stored plans, with the secrets of this command line.

use std::sync::Arc;

use super::CommonArgs;
use super::host_secrets::HostSecrets;
use crate::ui::print;
use refloat_base::diag::Diagnostics;
use refloat_base::digest::Digest;
use refloat_base::exit::Exit;
use refloat_base::secret::Redacted;
use refloat_base::span::Sources;
use refloat_controller::{self as controller, secrets};
use refloat_event::{RunOrigin, RunState};
use refloat_plan::{self as plan, OperatorInputs, Plan, StoredPlan};
use refloat_report::escape;

/// Restores a stored plan, and prints the findings. The secrets of hosts that `params` lack come from the inventory of
/// the origin.
pub fn restore(
    stored: &[u8],
    digest: Digest,
    origin: Option<&RunOrigin>,
    params: &[(String, String)],
    common: &CommonArgs,
) -> Result<Arc<Plan>, Exit> {
    let mut of_hosts = HostSecrets::new(origin);
    let mut params = params.to_vec();
    if let Ok(stored) = serde_json::from_slice::<StoredPlan>(stored) {
        of_hosts.add_to(&mut params, &stored);
    }
    let mut sources = Sources::default();
    let diags = Diagnostics::new();
    let given = OperatorInputs {
        params: &params,
        written: None,
        limit: None,
        dry: false,
        env: &controller::var,
        secrets: &secrets::read,
    };
    let plan = plan::restore(stored, digest, &given, &mut sources, &diags);
    print::findings_of_a_plan(&sources, &diags.into_sorted(), common);
    let mut plan = plan.ok_or(Exit::Text)?;
    of_hosts.give_to(&mut plan.inventory);
    Ok(Arc::new(plan))
}

/// Restores the plan of a run. Refuses a `-p` with another value than the run has, since it would not count.
pub fn restore_run(
    stored: &[u8],
    run: &RunState,
    params: &[(String, String)],
    common: &CommonArgs,
) -> Result<Arc<Plan>, Exit> {
    let plan = restore(stored, run.header().plan, run.header().origin.as_ref(), params, common)?;
    let first = run.header().origin.iter().flat_map(|origin| &origin.params).map(Redacted::as_str);
    let first: Vec<&str> = first.collect();
    for (name, text) in params.iter().filter(|(name, text)| !first.contains(&format!("{name}={text}").as_str())) {
        if !plan::keeps_param(&plan, name, text) {
            let name = escape(name);
            let run = &run.header().run;
            print::error(format!(
                "run {run} keeps the params with which it started, so `-p {name}=…` would not count; leave it out, or start a new run with it"
            ));
            return Err(Exit::Usage);
        }
    }
    Ok(plan)
}
