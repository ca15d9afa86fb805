//! The scripts, and the lines of `KEY=VALUE` that they print.

use crate::host::{HostAnswer, InspectedHost, ReadOnlyScript};
use crate::postgres::model::PostgresServer;

macro_rules! script {
    ($name:literal) => {
        script!($name, include_str!($name))
    };
    ($name:literal, $text:expr) => {
        ReadOnlyScript { name: $name, text: concat!(include_str!("common.sh"), $text) }
    };
}

pub const HOST: ReadOnlyScript = script!("host.sh");
pub const FILES: ReadOnlyScript = script!("files.sh");
pub const LIVE: ReadOnlyScript = script!("live.sh");
pub const REPMGR: ReadOnlyScript = script!("repmgr.sh");
pub const RISKS: ReadOnlyScript = script!("risks.sh");
pub const REPLAY: ReadOnlyScript = script!("replay.sh");
pub const CRASHES: ReadOnlyScript = script!("crashes.sh");
pub const BLOCKED: ReadOnlyScript = ReadOnlyScript { name: "blocked.sh", text: include_str!("../../blocked.sh") };
pub const WAL: ReadOnlyScript = script!("wal.sh");
pub const NAMES: ReadOnlyScript = script!(
    "names.sh",
    r#"for it; do timeout "${LOOKUP_SECONDS:-5}" getent ahosts "$it" | cut -d' ' -f1 | tag "$it" & done; wait"#
);
pub const CONTROL: ReadOnlyScript =
    script!("control-data.sh", r#"as_owner "$PG_BIN/pg_controldata" "$PG_DATA" | sed '/nonce/d; s/: */=/'"#);
pub const KNOCK: ReadOnlyScript = script!("knock.sh");
pub const UNBOUND: ReadOnlyScript = script!("unbound.sh");
pub const LOGIN: ReadOnlyScript = ReadOnlyScript { name: "login.sh", text: include_str!("login.sh") };

#[derive(Default)]
pub struct ScriptLines(pub String);

impl ScriptLines {
    pub fn all(&self, key: &str) -> Vec<String> {
        self.0.lines().filter_map(|line| Some(line.strip_prefix(key)?.strip_prefix('=')?.to_owned())).collect()
    }

    pub fn get<T: std::str::FromStr>(&self, key: &str) -> Option<T> {
        self.all(key).iter().find(|value| !value.is_empty())?.parse().ok()
    }

    pub fn text(&self, key: &str) -> String {
        self.get(key).unwrap_or_default()
    }

    /// The age of a time that the script has printed beside `now`.
    pub fn seconds_since(&self, key: &str) -> Option<u64> {
        self.get::<u64>("now")?.checked_sub(self.get(key)?)
    }

    pub fn has(&self, key: &str, value: &str) -> bool {
        self.all(key).iter().any(|line| line == value)
    }
}

/// Runs a script with the variables that the part `postgres/access` gives to those of the runbooks.
pub async fn ask(
    host: &InspectedHost<'_>,
    server: &PostgresServer,
    script: ReadOnlyScript,
    args: &[&str],
) -> HostAnswer<ScriptLines> {
    let port = (server.port > 0).then(|| server.port.to_string());
    let host = host
        .with_env(&[("PG_UNIT", Some(&server.unit)), ("PG_OWNER", Some(&server.user)), ("PG_DATA", Some(&server.data))])
        .with_env(&[
            ("PG_BIN", server.bin.as_deref()),
            ("PG_HOME", server.home.as_deref()),
            ("PG_CONF", server.conf.as_deref()),
        ])
        .with_env(&[("PG_PORT", port.as_deref()), ("PG_SOCKET", server.socket.as_deref())])
        .with_env(&[("PG_START_CONF", server.start_conf.as_deref())]);
    host.script(script, args).await?.text().map(ScriptLines)
}
