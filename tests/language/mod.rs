//! The runbook language: parsers, diagnostics, schemas and templates. No test here needs a host.

mod any_text;
mod contract;
mod corpus;
mod expressions;
mod page;
mod quorum;
mod schema;
mod slips;
pub mod template;
