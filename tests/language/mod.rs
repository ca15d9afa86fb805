//! The runbook language: parsers, diagnostics and schemas. No test here needs a host.

mod any_text;
mod contract;
mod corpus;
mod expressions;
mod mistakes;
mod page;
mod schema;
mod shells;
mod slips;
mod spellings;
mod tables;
