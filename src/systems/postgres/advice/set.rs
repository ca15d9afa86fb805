//! Sets of servers.

use std::fmt;
use std::sync::LazyLock;

use crate::postgres::model::PostgresServer;
use refloat_quorum::HostSet;

#[derive(Clone, Default)]
pub struct ServerSet<'a>(pub Vec<&'a PostgresServer>);

impl<'a> ServerSet<'a> {
    pub fn of(servers: &'a [PostgresServer]) -> Self {
        Self(servers.iter().collect())
    }

    pub fn that(&self, holds: impl Fn(&PostgresServer) -> bool) -> Self {
        Self(self.0.iter().copied().filter(|server| holds(server)).collect())
    }

    pub fn but(&self, others: &[&Self]) -> Self {
        self.that(|server| !others.iter().any(|other| other.has(server)))
    }

    pub fn and(&self, others: &[&Self]) -> Self {
        others.iter().fold(self.clone(), |all, other| Self([&all.0[..], &other.but(&[&all]).0].concat()))
    }

    /// The first of the highest.
    pub fn best<K: Ord>(&self, rank: impl Fn(&PostgresServer) -> K) -> Self {
        Self(self.0.iter().copied().rev().max_by_key(|server| rank(server)).into_iter().collect())
    }

    pub fn any(&self, holds: impl Fn(&PostgresServer) -> bool) -> bool {
        self.0.iter().any(|server| holds(server))
    }

    pub fn has(&self, server: &PostgresServer) -> bool {
        self.any(|own| std::ptr::eq(own, server))
    }

    pub fn some(&self) -> bool {
        !self.0.is_empty()
    }

    /// The first, or else a server of which nothing holds.
    pub fn one(&self) -> &'a PostgresServer {
        static NOBODY: LazyLock<PostgresServer> = LazyLock::new(PostgresServer::default);
        self.0.first().copied().unwrap_or(&NOBODY)
    }

    pub fn each<T>(&self, of: impl Fn(&PostgresServer) -> T) -> Vec<T> {
        self.0.iter().map(|server| of(server)).collect()
    }

    pub fn names(&self) -> HostSet {
        self.0.iter().map(|server| &server.name).collect()
    }

    pub fn first_name(&self) -> Option<String> {
        self.0.first().map(|server| server.name.clone())
    }
}

impl fmt::Display for ServerSet<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.names().join(", "))
    }
}
