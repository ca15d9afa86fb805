//! The one integration binary: what needs real processes, real sshd, real hosts.

mod actions;
mod addition;
mod ansible;
mod architecture;
mod author;
mod check;
mod conformance;
mod corpus;
mod counts;
mod crash;
mod drill;
mod lab;
mod language;
mod limits;
mod privilege;
mod recovery;
mod scale;
mod schema;
mod sources;
mod stored;
mod support;
mod talk;
mod template;
mod transport;
mod watch;
mod words;
