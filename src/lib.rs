//! Refloat: a declarative runbook engine.
//!
//! A YAML runbook says what recovery means, step by step. This crate reads it ([`text`], [`runbook`]), resolves it
//! against an inventory ([`inventory`], [`plan`]), executes it over plain SSH ([`transport`], [`exec`]), and keeps every
//! decision in a durable journal ([`event`], [`journal`]) from which all output is made ([`view`], [`report`]).
//!
//! The modules are layers: `docs/architecture.md` has the picture of which may import which, and a test holds it.

pub mod action;
pub mod base;
pub mod check;
pub mod cli;
pub mod controller;
pub mod discovery;
pub mod event;
pub mod exec;
pub mod facts;
pub mod http;
pub mod inventory;
pub mod journal;
pub mod lab;
pub mod notify;
pub mod plan;
pub mod project;
pub mod quorum;
pub mod report;
pub mod runbook;
pub mod serve;
pub mod systems;
pub mod template;
pub mod text;
pub mod transport;
pub mod view;
pub mod watch;
