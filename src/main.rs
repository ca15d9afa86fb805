//! The program.

use std::process::ExitCode;

use include_dir::{Dir, include_dir};

static MANUAL: Dir<'_> = include_dir!("$CARGO_MANIFEST_DIR/docs");

fn main() -> ExitCode {
    refloat::register();
    refloat::cli::main(env!("REFLOAT_VERSION"), &MANUAL)
}
