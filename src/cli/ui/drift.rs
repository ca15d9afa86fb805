//! Warns if the files of a resumed run have changed. The run keeps its original plan.

use std::path::Path;

use crate::args::{CommonArgs, OutputFormat, load};
use refloat_base::diag::Diagnostics;
use refloat_base::secret::{Redacted, Redactor};
use refloat_base::span::Sources;
use refloat_discovery::{self as discovery, RefreshPolicy};
use refloat_event::{RunHeader, RunOrigin};
use refloat_plan::{self as plan, CurrentSources, Drift, Plan};
use refloat_report::escape;
use refloat_text::{self as text, built_in};

/// The first file of an origin that is missing or cannot be read.
pub fn missing(origin: &RunOrigin) -> Option<&str> {
    let all = std::iter::once(&origin.runbook).chain(&origin.inventory).map(Redacted::as_str);
    // opening a pipe may block
    let is_here = |file: &Path| file.metadata().is_ok_and(|meta| meta.is_file() || meta.is_dir());
    let can_be_read = |file: &Path| is_here(file) && std::fs::File::open(file).is_ok();
    let needs_no_file = |file: &Path| built_in::get(file).is_some() || discovery::is_inline(file);
    all.into_iter().find(|file| !needs_no_file(Path::new(file)) && !can_be_read(Path::new(file)))
}

/// A difference as text: its subject, and its lines below.
pub fn shown(drift: &Drift) -> String {
    let lines = drift.lines.iter().map(|line| format!("    {}\n", escape(line)));
    std::iter::once(format!("  {}\n", escape(&drift.what))).chain(lines).collect()
}

/// Prints how the files differ from the plan of the run.
pub fn tell(plan: &Plan, header: &RunHeader, redactor: &Redactor, common: &CommonArgs) {
    let (OutputFormat::Text, Some(origin)) = (common.output, &header.origin) else { return };
    let runbook = origin.runbook.as_str();
    let inventory: Vec<&str> = origin.inventory.iter().map(Redacted::as_str).collect();
    let (None, Ok(text)) = (missing(origin), text::read(Path::new(runbook))) else {
        let missing = escape(missing(origin).unwrap_or(runbook));
        outln!("Cannot read {missing}; the run continues with its original plan.");
        return;
    };
    let mut sources = Sources::default();
    let diags = Diagnostics::new();
    let known = load::inventory(&inventory, RefreshPolicy::Now, &mut sources, &diags);
    let loaded = load::runbook(Path::new(runbook), known.as_ref(), &mut sources, &diags);
    let now = CurrentSources {
        text: &text,
        runbook: loaded.as_ref().map(|loaded| (&loaded.runbook, &loaded.templates)),
        inventory: known.as_ref(),
    };
    let drift = plan::drift(plan, now, &sources);
    if drift.is_empty() {
        return;
    }
    outln!("The files have changed since the run started. It continues with its original plan, without these changes:");
    for one in drift {
        let lines = one.lines.into_iter().map(|line| redactor.redact(line).to_string()).collect();
        out!("{}", shown(&Drift { lines, ..one }));
    }
    let subject = escape(&[&[runbook], &inventory[..]].concat().join(" -i "));
    outln!("To apply the changes, start a new run: refloat run {subject} …\n");
}
