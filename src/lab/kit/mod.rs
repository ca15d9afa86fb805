//! Kits: the software that the hosts of a lab run besides sshd. A kit is a folder with a `kit.yaml`, scripts and templates.
//!
//! A lab uses it in this order: `programs` are found, `values` are made on this machine, `files` and `services` go to the
//! disks of the hosts, the hosts boot, and `setup` runs on them.

mod check;
mod fields;
mod install;
mod load;
mod model;
mod programs;
mod services;
mod steps;
mod texts;

pub(super) use fields::KitDataFields;
pub use fields::schema;
pub(super) use install::install;
pub use model::Kit;
pub use programs::LabEnvironment;
pub(super) use programs::provide;
pub(super) use services::{runit_service, systemd_unit};
pub(super) use steps::{KitProducts, KitStarter};
