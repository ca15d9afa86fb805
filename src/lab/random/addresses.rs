//! Gives the lab's hosts their names in what refloat says. Without an inventory, it may know a host only by its address.

use std::sync::LazyLock;

use indexmap::IndexMap;
use regex::{Captures, Regex};

static ADDRESS: LazyLock<Regex> = LazyLock::new(|| Regex::new(r"\b\d+(\.\d+){3}\b").expect("a valid pattern"));

/// The host that last had each address.
#[derive(Default)]
pub(super) struct Addresses(IndexMap<String, String>);

impl Addresses {
    pub(super) fn learn(&mut self, address: &impl ToString, host: &str) {
        self.0.insert(address.to_string(), host.to_owned());
    }

    /// A text with names in the place of addresses.
    pub(super) fn named(&self, text: &str) -> String {
        let name = |found: &Captures<'_>| self.0.get(&found[0]).map_or(&found[0], String::as_str).to_owned();
        ADDRESS.replace_all(text, name).into_owned()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_whole_addresses_get_names() {
        let mut addresses = Addresses::default();
        addresses.learn(&"10.0.0.1", "db-1");
        assert_eq!(addresses.named("10.0.0.1:5432, 10.0.0.11 and 10.0.0.1."), "db-1:5432, 10.0.0.11 and db-1.");
    }
}
