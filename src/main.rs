//! The program. It holds the built-in files, the manual and the version, so a change to those does not rebuild the library.

use std::process::ExitCode;

use include_dir::{Dir, include_dir};
use refloat::text::built_in;

static RUNBOOKS: Dir<'_> = include_dir!("$CARGO_MANIFEST_DIR/runbooks");
static TEMPLATES: Dir<'_> = include_dir!("$CARGO_MANIFEST_DIR/templates");
static FROZEN: Dir<'_> = include_dir!("$CARGO_MANIFEST_DIR/frozen");
static MANUAL: Dir<'_> = include_dir!("$CARGO_MANIFEST_DIR/docs");

fn main() -> ExitCode {
    built_in::install(&RUNBOOKS, &TEMPLATES);
    built_in::install_frozen(&FROZEN);
    refloat::cli::main(env!("REFLOAT_VERSION"), &MANUAL)
}
