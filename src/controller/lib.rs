//! The machine that refloat runs on: its environment, users, files and programs.

pub mod files;
pub mod git;
pub mod login;
pub mod program;
pub mod project;
pub mod secrets;
pub mod trust;
pub mod vault;

mod env;

pub use env::{
    BadTimeout, SERVED_FOR, cache, connect_timeout, environment, home, local_link, name, operator, path, served_for,
    ssh_options, user_state, var, vars,
};
