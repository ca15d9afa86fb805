//! The settings that a runbook asks for.

use indexmap::IndexMap;

/// Names of settings, each with its sources, strongest first: `-flag`, `$VARIABLE`, or `a.path.in.files`.
pub type SettingKeys = IndexMap<String, Vec<String>>;

/// The settings to read, and where a product keeps them.
#[derive(Clone, Debug, Default)]
pub struct SettingsQuery {
    /// The flags and variables that name files or folders.
    pub files: Vec<String>,
    /// The files or folders to read if none is named. Missing ones are passed over.
    pub default_files: Vec<String>,
    /// The flags whose value is HCL.
    pub inline: Vec<String>,
    /// Whether a file, if there is one, replaces all flags and variables.
    pub files_only: bool,
    /// Text values.
    pub keys: SettingKeys,
    /// Booleans. Their flags take no separate value.
    pub switches: SettingKeys,
    /// Paths, made absolute and as the host sees them.
    pub paths: SettingKeys,
    /// Lists of text, collected from all sources.
    pub lists: SettingKeys,
    /// Lists of maps, with one map for each block at a path in the files.
    pub blocks: IndexMap<String, BlocksQuery>,
    /// The switch that marks the right server, where several run.
    pub prefer: Option<String>,
}

/// The settings to read from each of several blocks.
#[derive(Clone, Debug, Default)]
pub struct BlocksQuery {
    /// The paths of the blocks. A last part `*` matches each label, and gives it as `label`.
    pub at: Vec<String>,
    pub keys: Vec<String>,
    pub switches: Vec<String>,
    pub paths: Vec<String>,
}
