//! Addresses, lists of names, and the sentences of causes.

use std::net::IpAddr;

use indexmap::IndexMap;
use serde::Serialize;

use refloat_base::words::shorten;

/// `HOST:PORT`, with brackets around an IPv6 address.
pub fn place(host: &str, port: &str) -> String {
    if host.contains(':') && !host.starts_with('[') { format!("[{host}]:{port}") } else { format!("{host}:{port}") }
}

/// The host, without brackets, and the port of a place.
pub fn split_place(place: &str) -> (&str, &str) {
    let (host, port) = place.rsplit_once(':').unwrap_or((place, ""));
    (host.trim_matches(['[', ']']), port)
}

pub fn ip(text: &str) -> Option<IpAddr> {
    text.trim().trim_matches(['[', ']']).parse().ok()
}

/// The names of all lists, each once.
pub fn union(lists: &[&[String]]) -> Vec<String> {
    lists.concat().into_iter().collect::<indexmap::IndexSet<_>>().into_iter().collect()
}

pub fn minus(names: &[String], others: &[String]) -> Vec<String> {
    names.iter().filter(|name| !others.contains(name)).cloned().collect()
}

pub fn both(names: &[String], others: &[String]) -> Vec<String> {
    names.iter().filter(|name| others.contains(name)).cloned().collect()
}

pub fn mentions(text: &str, any: &[&str]) -> bool {
    any.iter().any(|words| text.contains(words))
}

/// Says that a part of a server was not compared, with the first line of the reason.
pub fn uncompared(part: &str, why: impl std::fmt::Display) -> String {
    format!("{part} not compared: {}", shorten(why.to_string().lines().next().unwrap_or_default(), 120))
}

/// The sentence of each cause by its code, in the order in which they are shown. It is empty if the cause is absent.
#[derive(Clone, Debug, Default, Serialize)]
pub struct Messages(pub IndexMap<&'static str, String>);

impl Messages {
    /// Declares a code. If there are hosts, this replaces its sentence; `HOSTS` stands for their names.
    pub fn say(&mut self, code: &'static str, hosts: impl AsRef<[String]>, sentence: impl AsRef<str>) {
        self.when(code, !hosts.as_ref().is_empty(), sentence.as_ref().replace("HOSTS", &hosts.as_ref().join(", ")));
    }

    pub fn when(&mut self, code: &'static str, holds: bool, sentence: impl Into<String>) {
        let known = self.0.entry(code).or_default();
        if holds {
            *known = sentence.into();
        }
    }

    /// Adds a sentence to a cause that is present.
    pub fn append(&mut self, code: &str, sentence: &str) {
        if let Some(known) = self.0.get_mut(code).filter(|known| !known.is_empty()) {
            *known = format!("{known} {sentence}");
        }
    }
}

/// Lines with columns that are as wide as their widest cell.
pub fn table<const N: usize>(head: [&str; N], rows: impl Iterator<Item = [String; N]>) -> String {
    let rows: Vec<[String; N]> = std::iter::once(head.map(Into::into)).chain(rows).collect();
    let width = |n: usize| rows.iter().map(|row| row[n].chars().count()).max().unwrap_or(0);
    let cells = |row: &[String; N]| (0..N).map(|n| format!("{:1$}", row[n], width(n))).collect::<Vec<_>>().join("  ");
    rows.iter().map(|row| cells(row).trim_end().to_owned() + "\n").collect()
}
