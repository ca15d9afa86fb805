//! The terminal: output, help, questions and signals.

#[macro_use]
pub mod print;

pub mod drift;
pub mod execute;
pub mod files;
pub mod help_text;
pub mod hidden_input;
pub mod last_runs;
pub mod lend;
pub mod limits;
pub mod live_output;
pub mod logging;
pub mod operator;
pub mod passwords;
pub mod plan_text;
pub mod progress;
pub mod signals;
pub mod space;
pub mod terminal;
pub mod usual_time;
pub mod vault;
pub mod verb_groups;
pub mod welcome;
