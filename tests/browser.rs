//! Pages in real Chromium. Screenshots go to `target/tmp/screenshots`.

pub mod harness;
mod pages;
mod report;
