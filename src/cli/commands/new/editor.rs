//! Sets up completion and checks in editors: a schema in the project, and a first line that points to it.

use std::fs;
use std::path::Path;

use clap::ValueEnum as _;

use crate::commands::schema::{SchemaOf, schema};
use crate::ui::print;

/// The folder of the schemas, below `runbooks`.
const FOLDER: &str = ".schemas";

fn name(of: SchemaOf) -> String {
    format!("{}.json", of.to_possible_value().map(|value| value.get_name().to_owned()).unwrap_or_default())
}

/// The text of a file below `runbooks`, with the line that names its schema.
pub fn with_schema(file: &Path, of: SchemaOf, text: &str) -> Vec<u8> {
    let below = file.strip_prefix(refloat_project::root()).unwrap_or(file);
    let up = "../".repeat(below.components().count().saturating_sub(2));
    format!("# yaml-language-server: $schema={up}{FOLDER}/{}\n{text}", name(of)).into_bytes()
}

/// Writes the schemas of this version. The runbook works without them, so a failure is only a warning.
pub fn write_schemas(kinds: &[SchemaOf]) {
    let folder = refloat_project::runbooks_folder().join(FOLDER);
    let write = |of: &SchemaOf| fs::write(folder.join(name(*of)), format!("{}\n", schema(*of)));
    if let Err(error) = fs::create_dir_all(&folder).and_then(|()| kinds.iter().try_for_each(write)) {
        print::warnings(&[format!("cannot write the schemas for editors to {}: {error}", folder.display())]);
    }
}
