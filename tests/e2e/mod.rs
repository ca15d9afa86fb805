//! Long tests: labs, real Consul, drills, kills and mutants.

mod alerts;
mod controllers;
mod crash;
mod drifts;
mod drill;
mod first_check;
mod lab;
mod machines;
mod mutants;
mod needs;
mod recovery;
mod scale;
mod scripts;
mod tutorial;
