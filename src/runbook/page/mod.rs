//! Converts a Markdown page to a manual runbook: headings become steps, prose and commands `manual` steps, and placeholders
//! params.
//!
//! The runbook is valid, keeps every word of the page, and runs nothing. The page is split, never rendered, so unrecognised
//! markup stays as written.

mod commands;
mod html;
mod outline;
mod params;
mod steps;
mod write;

use refloat_text::{MAX_BYTES, Size};

/// Bytes of a page.
pub const MAX_PAGE: usize = 1 << 20;
/// Steps that one page becomes.
pub const MAX_STEPS: usize = 2000;
/// Different placeholders of a page.
pub const MAX_PARAMS: usize = 500;

/// A runbook that is made of a page.
#[derive(Debug)]
pub struct Draft {
    /// The text of its file.
    pub yaml: String,
    /// The number of its `manual` steps.
    pub steps: usize,
    /// Number of steps that are commands.
    pub commands: usize,
    /// The names of its params.
    pub params: Vec<String>,
}

/// Why a page makes no runbook. The message fits after the name of the file.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub enum PageError {
    #[error("the page is empty")]
    Empty,
    #[error("larger than {}; split the page, or remove embedded images", Size(MAX_PAGE as u64))]
    TooLarge,
    #[error("more than {MAX_STEPS} steps; split the page")]
    TooManySteps,
    #[error("more than {MAX_PARAMS} different placeholders; split the page")]
    TooManyParams,
    #[error("its runbook would be larger than {}; split the page", Size(MAX_BYTES as u64))]
    RunbookTooLarge,
}

/// Makes the runbook `name` of a page. With `hosts`, the steps that are commands are about these.
pub fn draft(name: &str, page: &str, hosts: Option<&str>) -> Result<Draft, PageError> {
    if page.len() > MAX_PAGE {
        return Err(PageError::TooLarge);
    }
    let page = html::as_markdown(&page.replace('\r', "\n"));
    let outline = outline::read(&page);
    let blocks = outline.sections.iter().map(|section| section.blocks.len().max(1));
    // two blocks may be one step
    if blocks.sum::<usize>() > 2 * MAX_STEPS + 1 {
        return Err(PageError::TooManySteps);
    }
    let mut params = params::Params::of(&page);
    let steps = steps::of(&outline, &mut params);
    let (all, commands) = steps::count(&steps);
    match all {
        0 => return Err(PageError::Empty),
        _ if all > MAX_STEPS => return Err(PageError::TooManySteps),
        _ if params.all().len() > MAX_PARAMS => return Err(PageError::TooManyParams),
        _ => {}
    }
    let yaml = write::runbook(name, &outline, params.all(), &steps, hosts);
    if yaml.len() > MAX_BYTES {
        return Err(PageError::RunbookTooLarge);
    }
    Ok(Draft { yaml, steps: all, commands, params: params.all().map(|param| param.name.clone()).collect() })
}
