//! The names of a product and its runbooks.

use std::fmt;

#[derive(Debug)]
pub struct Product {
    pub name: &'static str,
    /// The runbook that starts stopped servers, and its param for them.
    pub start: (&'static str, &'static str),
    pub rejoin: &'static str,
    pub force: &'static str,
    pub restore: &'static str,
    /// A sentence on how to get at the Raft state, with a space before it; or nothing.
    pub to_compare: &'static str,
}

impl fmt::Display for Product {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name)
    }
}
