//! The names of a product and its runbooks.

use std::fmt;

#[derive(Debug)]
pub struct ProductNames {
    pub name: &'static str,
    /// The runbook that starts stopped servers, and its param for them.
    pub start: (&'static str, &'static str),
    pub rejoin: &'static str,
    pub force: &'static str,
    pub restore: &'static str,
    /// The param of that restore for the backup.
    pub backup: &'static str,
    /// Whether it gives a kept copy to a leader. Otherwise it stops all servers, and needs `discard_data` for that.
    pub restores_online: bool,
    /// A sentence on how to get at the Raft state, with a space before it; or nothing.
    pub to_compare: &'static str,
}

impl fmt::Display for ProductNames {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name)
    }
}
