//! A set of hosts.

use std::fmt;

use serde::{Deserialize, Serialize};

/// The names or addresses of hosts, each once, in the order in which they were added.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "Vec<String>")]
pub struct HostSet(Vec<String>);

impl HostSet {
    pub const fn new() -> Self {
        Self(Vec::new())
    }

    pub fn of(hosts: impl IntoIterator<Item = impl Into<String>>) -> Self {
        let mut all = Self::new();
        hosts.into_iter().for_each(|host| all.insert(host.into()));
        all
    }

    pub fn insert(&mut self, host: String) {
        if !self.contains(&host) {
            self.0.push(host);
        }
    }

    pub fn union(&self, others: &[String]) -> Self {
        Self::of(self.iter().chain(others))
    }

    /// The difference.
    pub fn without(&self, others: &[String]) -> Self {
        self.iter().filter(|host| !others.contains(host)).collect()
    }

    pub fn intersection(&self, others: &[String]) -> Self {
        self.iter().filter(|host| others.contains(host)).collect()
    }

    pub fn overlaps(&self, others: &[String]) -> bool {
        self.iter().any(|host| others.contains(host))
    }

    /// These hosts if a condition holds, and otherwise none.
    pub fn only_if(&self, holds: bool) -> Self {
        if holds { self.clone() } else { Self::new() }
    }
}

impl std::ops::Deref for HostSet {
    type Target = [String];

    fn deref(&self) -> &[String] {
        &self.0
    }
}

impl AsRef<[String]> for HostSet {
    fn as_ref(&self) -> &[String] {
        self
    }
}

impl From<Vec<String>> for HostSet {
    fn from(hosts: Vec<String>) -> Self {
        Self::of(hosts)
    }
}

impl<T: Into<String>> FromIterator<T> for HostSet {
    fn from_iter<I: IntoIterator<Item = T>>(hosts: I) -> Self {
        Self::of(hosts)
    }
}

impl<'a> IntoIterator for &'a HostSet {
    type Item = &'a String;
    type IntoIter = std::slice::Iter<'a, String>;

    fn into_iter(self) -> Self::IntoIter {
        self.0.iter()
    }
}

impl<const N: usize> PartialEq<[&str; N]> for HostSet {
    fn eq(&self, other: &[&str; N]) -> bool {
        self.0 == other
    }
}

/// A list with commas.
impl fmt::Display for HostSet {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.join(", "))
    }
}
