//! Converts a Markdown page to a runbook: prose becomes its description and notes, commands become `manual` steps, and their
//! placeholders params or questions.
//!
//! The runbook is valid, keeps every word of the page, and runs nothing. The page is split, never rendered, so unrecognised
//! markup stays as written.

mod commands;
mod head;
mod html;
mod markup;
mod outline;
mod params;
mod reading;
mod rst;
mod steps;
mod write;

use refloat_text::{MAX_BYTES, Size};

pub use commands::is_script;
pub use markup::Markup;

/// Bytes of a page.
pub const MAX_PAGE: usize = 1 << 20;
/// Steps that one page becomes.
pub const MAX_STEPS: usize = 2000;
/// Different placeholders of a page.
pub const MAX_PARAMS: usize = 500;

/// A runbook that is made of a page.
#[derive(Debug, Default)]
pub struct RunbookDraft {
    /// The text of its file.
    pub yaml: String,
    /// The number of its steps, without groups.
    pub steps: usize,
    /// The number of steps that are commands.
    pub commands: usize,
    /// The number of commands that can become a `look`.
    pub looks: usize,
    /// The names of its params.
    pub params: Vec<String>,
    /// Whether its prose has the tags of a site generator.
    pub has_template_code: bool,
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
pub fn draft(name: &str, page: &str, hosts: Option<&str>) -> Result<RunbookDraft, PageError> {
    if page.len() > MAX_PAGE {
        return Err(PageError::TooLarge);
    }
    let page = html::as_markdown(&page.replace('\r', "\n"));
    let (head, sections) = head::split(outline::read(&page));
    // three blocks may be one step
    if sections.iter().map(|section| section.blocks.len().max(1)).sum::<usize>() > 3 * MAX_STEPS + 1 {
        return Err(PageError::TooManySteps);
    }
    let mut params = params::Params::of(&page);
    let steps = steps::of(&sections, &mut params);
    let leaves = steps::leaves(&steps);
    match leaves.len() {
        0 => return Err(PageError::Empty),
        all if all > MAX_STEPS => return Err(PageError::TooManySteps),
        _ if params.len() > MAX_PARAMS => return Err(PageError::TooManyParams),
        _ => {}
    }
    let yaml = write::runbook(name, &head, &params, &steps, hosts);
    if yaml.len() > MAX_BYTES {
        return Err(PageError::RunbookTooLarge);
    }
    let commands = || leaves.iter().filter_map(|step| step.command());
    let prose = sections.iter().flat_map(|section| &section.blocks).filter_map(outline::Block::prose);
    Ok(RunbookDraft {
        yaml,
        steps: leaves.len(),
        commands: commands().count(),
        looks: commands().filter(|command| command.kind == steps::Kind::Look).count(),
        params: params.given().map(|param| param.name.clone()).collect(),
        has_template_code: prose.chain([head.description.as_str()]).any(markup::has_template_code),
    })
}
