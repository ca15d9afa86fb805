//! The command line, by verb.

mod attach;
mod built_in;
mod bundle;
mod cancel;
mod check;
mod diagnose;
pub mod duty;
pub mod help;
mod hosts;
mod include;
mod logs;
mod new;
mod new_from_page;
mod next;
mod params;
mod plan;
mod readiness;
mod report;
mod resume;
mod run;
mod runs;
mod screen;
mod show;
mod test;
mod undo;
mod validate;
mod why;
