//! The products together with their runbooks and the manual. Their own tests are in `src/systems/tests`.

mod backups;
mod causes;
mod fences;
mod loading;
mod manual;
mod questions;
mod rechecks;
mod recommended;
#[path = "../../src/systems/tests/recording.rs"]
#[expect(dead_code, reason = "only the crate's own tests change a recording")]
mod recording;
mod risks;
mod safety_copy;
mod shells;
mod sizes;

const ANSWERS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/src/systems/tests/answers");
