//! `check --textfile` and `--junit`: files for monitoring and continuous integration.

use std::path::PathBuf;

use clap::Args;

use crate::runtime::OrExit as _;
use crate::ui::print;
use refloat_base::exit::Exit;
use refloat_controller as controller;
use refloat_journal::{Journal, ListFilter, ListedRun, Settlements};
use refloat_report::{self as report, CheckedBook};
use refloat_view::ReadinessRow;

/// The files to write.
#[derive(Args, Debug)]
pub struct ExportArgs {
    /// Write metrics for the textfile collector of Prometheus.
    #[arg(long, value_name = "FILE")]
    textfile: Option<PathBuf>,
    #[arg(long, value_name = "FILE", help = "Write the results as JUnit XML")]
    junit: Option<PathBuf>,
}

impl ExportArgs {
    /// Whether there is a file to write.
    pub fn is_set(&self) -> bool {
        self.textfile.is_some() || self.junit.is_some()
    }

    /// The runs that the metrics tell of; none if they are not wanted, or cannot be read.
    pub async fn runs(&self, journal: Option<&Journal>) -> Option<(Vec<ListedRun>, Settlements)> {
        let (Some(_), Some(journal)) = (&self.textfile, journal) else { return None };
        let runs = journal.list(&ListFilter::real_runs()).await.map_err(|error| print::failure(&error)).ok()?;
        let settlements = journal.settlements(&runs, |run| run.inventory.clone()).await;
        Some((runs, settlements.map_err(|error| print::failure(&error)).ok()?))
    }

    /// Writes the files. If one cannot be written, the command fails.
    pub fn write(
        &self,
        books: &[CheckedBook<'_>],
        rows: &[ReadinessRow],
        runs: Option<&(Vec<ListedRun>, Settlements)>,
    ) -> Result<(), Exit> {
        for (path, text) in
            [(&self.textfile, report::prometheus(books, rows, runs)), (&self.junit, report::junit(books))]
        {
            let Some(path) = path else { continue };
            // collectors run as other users
            let written = controller::files::replace(path, text.as_bytes(), 0o644);
            written.map_err(|error| format!("cannot write {}: {error}", path.display())).or_exit(Exit::Unreachable)?;
        }
        Ok(())
    }
}
