//! Compares repmgr's records with the real roles. A failover or a rejoin without repmgr leaves them outdated.

use serde::Deserialize;

use super::advice::view::PostgresView;
use super::model::PostgresServer;

/// A row of `repmgr.nodes`.
#[derive(Clone, Debug, Default, Deserialize)]
pub struct RepmgrRecord {
    pub id: u32,
    pub name: String,
    pub kind: String,
    pub active: bool,
    pub upstream: Option<u32>,
    /// The host of its `conninfo`.
    pub host: Option<String>,
    /// The path of its repmgr.conf.
    pub config: String,
    pub database: String,
}

impl RepmgrRecord {
    fn is_of(&self, server: &PostgresServer) -> bool {
        self.host.iter().chain([&self.name]).any(|name| *name == server.name || server.addresses.contains(name))
    }

    fn is_active(&self, kind: &str) -> bool {
        self.active && self.kind == kind
    }

    fn register(&self, kind: &str) -> String {
        format!("repmgr -f {} {kind} register --force", quoted(&self.config))
    }
}

fn quoted(word: &str) -> String {
    shlex::try_quote(word).unwrap_or_default().into_owned()
}

/// The commands that mend the records, in order, each with its host.
pub fn repairs(view: &PostgresView<'_>) -> Vec<(String, String)> {
    of(view.head.one(), &view.following.0)
}

fn of(primary: &PostgresServer, standbys: &[&PostgresServer]) -> Vec<(String, String)> {
    let record = |server: &PostgresServer| primary.repmgr.iter().find(|record| record.is_of(server));
    let Some(own) = record(primary) else { return Vec::new() };
    let mut repairs = Vec::new();
    if primary.repmgr.iter().any(|other| other.id != own.id && other.is_active("primary")) {
        // repmgr registers no primary beside another, and unregisters none that has standbys
        let sql = format!("update repmgr.nodes set active = false where type = 'primary' and node_id <> {}", own.id);
        let command = format!("psql -p {} -d {} -c \"{sql}\"", primary.port, quoted(&own.database));
        repairs.push((primary.name.clone(), command));
    }
    repairs.extend((!own.is_active("primary")).then(|| (primary.name.clone(), own.register("primary"))));
    for (server, theirs) in standbys.iter().filter_map(|server| Some((server, record(server)?))) {
        let is_misplaced = server.streams_from(primary) && theirs.upstream != Some(own.id);
        if is_misplaced || !theirs.is_active("standby") {
            repairs
                .push((server.name.clone(), format!("{} --upstream-node-id={}", theirs.register("standby"), own.id)));
        }
    }
    repairs
}

#[cfg(test)]
mod tests {
    use super::*;

    fn record(id: u32, kind: &str, upstream: Option<u32>) -> RepmgrRecord {
        let name = format!("db-{id}");
        let config = "/etc/my repmgr.conf".into();
        let database = "repmgr".into();
        RepmgrRecord { id, name, kind: kind.into(), active: true, upstream, host: None, config, database }
    }

    fn repairs_of(repmgr: Vec<RepmgrRecord>) -> Vec<String> {
        let addresses = vec!["10.0.0.2".to_owned()];
        let standby = PostgresServer { name: "db-3".into(), upstream: addresses.clone(), ..PostgresServer::default() };
        let primary =
            PostgresServer { name: "db-2".into(), port: 5432, addresses, repmgr, ..PostgresServer::default() };
        of(&primary, &[&standby]).into_iter().map(|(host, command)| format!("{host}: {command}")).collect()
    }

    #[test]
    fn failover_outdates_all_records() {
        let before = vec![record(1, "primary", None), record(2, "standby", Some(1)), record(3, "standby", Some(1))];
        let expected = [
            r#"db-2: psql -p 5432 -d repmgr -c "update repmgr.nodes set active = false where type = 'primary' and node_id <> 2""#,
            "db-2: repmgr -f '/etc/my repmgr.conf' primary register --force",
            "db-3: repmgr -f '/etc/my repmgr.conf' standby register --force --upstream-node-id=2",
        ];
        assert_eq!(repairs_of(before), expected);
    }

    #[test]
    fn mended_records_need_nothing() {
        let old = RepmgrRecord { active: false, ..record(1, "primary", None) };
        assert!(repairs_of(vec![old, record(2, "primary", None), record(3, "standby", Some(2))]).is_empty());
    }
}
