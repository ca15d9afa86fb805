//! `--save`: a diagnosis with what was read from the hosts, for somebody who can help.

use std::fs::OpenOptions;
use std::io::Write as _;
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::Path;

use serde_json::{Map, json};

use crate::ui::files;
use refloat_base::clock::{Clock as _, SystemClock};
use refloat_base::exit::Exit;
use refloat_check::Diagnosis;
use refloat_report::escape;
use refloat_transport::shared::SharedLinks;
use refloat_view::DiagnosisView;

/// Writes a new file that only its owner can read.
pub fn save(file: &Path, view: &DiagnosisView, diagnosis: &Diagnosis, links: &SharedLinks) -> Result<(), Exit> {
    let surveys = diagnosis.findings.iter().map(|found| found.survey.clone());
    let readings: Map<_, _> = surveys.zip(diagnosis.readings.iter().map(|all| json!(all))).collect();
    let failed = links.failures().into_iter().map(|(host, error)| (host.name, json!(error.to_string())));
    let document = json!({
        "version": env!("CARGO_PKG_VERSION"),
        "at": SystemClock::default().now().rfc3339(),
        "diagnosis": view,
        "warnings": diagnosis.warnings,
        "unreachable": failed.collect::<Map<_, _>>(),
        "readings": readings,
    });
    let new = OpenOptions::new().write(true).create_new(true).mode(0o600).open(file);
    new.and_then(|mut new| new.write_all(format!("{document:#}\n").as_bytes()))
        .map_err(|error| files::not_written(file, &error))?;
    errln!("Saved the evidence as {}. It has names, addresses and log lines.", escape(&file.display().to_string()));
    Ok(())
}
