//! Restores stored plans, with the secrets of this command line.

use std::sync::Arc;

use super::Common;
use crate::base::diag::Diagnostics;
use crate::base::digest::Digest;
use crate::base::exit::Exit;
use crate::base::secret::Redacted;
use crate::base::span::Sources;
use crate::cli::ui::print;
use crate::controller::{self, secrets};
use crate::event::RunState;
use crate::plan::{self, Given, Plan};
use crate::report::escape;

/// Restores a stored plan, and prints the findings.
pub fn restore(stored: &[u8], digest: Digest, params: &[(String, String)], common: &Common) -> Result<Arc<Plan>, Exit> {
    let (mut sources, diags) = (Sources::default(), Diagnostics::new());
    let given = Given { params, written: None, limit: None, env: &controller::var, secrets: &secrets::read };
    let plan = plan::restore(stored, digest, &given, &mut sources, &diags);
    print::findings_of_a_plan(&sources, &diags.into_sorted(), common);
    plan.map(Arc::new).ok_or(Exit::Text)
}

/// Restores the plan of a run. Refuses a `-p` with another value than the run has, since it would not count.
pub fn restore_run(
    stored: &[u8],
    run: &RunState,
    params: &[(String, String)],
    common: &Common,
) -> Result<Arc<Plan>, Exit> {
    let plan = restore(stored, run.header().plan, params, common)?;
    let first = run.header().origin.iter().flat_map(|origin| &origin.params).map(Redacted::as_str);
    let first: Vec<&str> = first.collect();
    for (name, text) in params.iter().filter(|(name, text)| !first.contains(&format!("{name}={text}").as_str())) {
        if !plan::keeps_param(&plan, name, text) {
            let (name, run) = (escape(name), &run.header().run);
            print::error(format!(
                "run {run} keeps the params with which it started, so `-p {name}=…` would not count; leave it out, or start a new run with it"
            ));
            return Err(Exit::Usage);
        }
    }
    Ok(plan)
}
