//! Finds a test and its runbook.

use std::cell::OnceCell;
use std::path::{Path, PathBuf};

use super::prepare::{check, prepare};
use super::{PreparedCase, TestCase, TestFile};
use refloat_base::diag::Diagnostics;
use refloat_base::span::{SourceId, Sources};
use refloat_project::{self as project, FileKind};
use refloat_runbook::{Runbook, TemplateFiles};

/// A test, and the source of its runbook.
pub struct LoadedTest {
    /// The test.
    pub test: TestFile,
    /// The file; empty for a test made from a run.
    pub path: PathBuf,
    runbook: SourceId,
    runbook_path: PathBuf,
    /// The runbook and the files that it uses, read once for all cases.
    linked: OnceCell<Option<(Runbook, TemplateFiles)>>,
}

/// Reads a test and finds its runbook. `None` if it cannot be parsed.
pub fn load_test(path: &Path, sources: &mut Sources, diags: &Diagnostics) -> Option<LoadedTest> {
    let named = project::find(path, ".test.yaml");
    // a runbook stands for its test
    let path = if FileKind::of(&named) == FileKind::Test {
        named
    } else {
        project::companion(&named, "test.yaml").unwrap_or(named)
    };
    let source = project::read(&path, sources, diags)?;
    let test = TestFile::parse(source, sources, diags)?;
    let runbook_path = project::find_runbook(&path, &test.runbook, "the test", diags)?;
    let runbook = project::read(&runbook_path, sources, diags)?;
    Some(LoadedTest { test, path, runbook, runbook_path, linked: OnceCell::new() })
}

/// Parses a test that is not in a file.
pub fn load_test_text(
    (name, text): (String, &str),
    runbook_path: &Path,
    sources: &mut Sources,
    diags: &Diagnostics,
) -> Option<LoadedTest> {
    let source = sources.add(name, text);
    let test = TestFile::parse(source, sources, diags)?;
    let runbook = project::read(runbook_path, sources, diags)?;
    Some(LoadedTest {
        test,
        path: PathBuf::new(),
        runbook,
        runbook_path: runbook_path.to_owned(),
        linked: OnceCell::new(),
    })
}

impl LoadedTest {
    /// Prepares a case.
    pub fn prepare(&self, case: &TestCase, sources: &mut Sources, diags: &Diagnostics) -> Option<PreparedCase> {
        prepare(&self.test, case, self.linked(sources, diags)?, sources, diags)
    }

    /// Reports the mistakes of all cases.
    pub fn check(&self, sources: &mut Sources, diags: &Diagnostics) {
        for case in &self.test.cases {
            let Some(linked) = self.linked(sources, diags) else { return };
            check(&self.test, case, linked, sources, diags);
        }
    }

    fn linked(&self, sources: &mut Sources, diags: &Diagnostics) -> Option<&(Runbook, TemplateFiles)> {
        let link = || {
            let mut book = project::parse(self.runbook, sources, diags)?;
            let templates = project::complete(&self.runbook_path, &mut book, &mut Vec::new(), sources, diags);
            Some((book, templates))
        };
        self.linked.get_or_init(link).as_ref()
    }
}
