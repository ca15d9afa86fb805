//! The hosts and credentials of a PostgreSQL store.

use std::fmt;
use std::net::IpAddr;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::time::Duration;

use sqlx::postgres::PgConnectOptions;

use super::parameters::{ConnectionParameters, LibpqVariables, StoreUrlError};
use super::schema;
use super::tls::StoreTls;
use crate::error::JournalError;
use refloat_base::percent::encode;

/// For each host, unless `connect_timeout` is set.
const CONNECT: Duration = Duration::from_secs(5);

/// The folders in which builds of libpq look for a server's socket.
const SOCKET_FOLDERS: [&str; 2] = ["/var/run/postgresql", "/tmp"];

/// A store. It is displayed without user and password.
pub struct StoreAddress {
    /// At least one.
    pub hosts: Vec<StoreHost>,
    pub timeout: Duration,
    pub tls: StoreTls,
    user: String,
    database: String,
    password: Option<String>,
    passfile: Option<PathBuf>,
    application: String,
    options: Option<String>,
}

/// One of the servers that may have the store.
pub struct StoreHost {
    /// A name, an address, or the folder of a socket.
    pub name: String,
    /// The address to connect to, without a name lookup.
    pub address: Option<IpAddr>,
    pub port: u16,
}

impl StoreHost {
    pub fn socket(&self) -> Option<PathBuf> {
        let is_folder = self.address.is_none() && self.name.starts_with('/');
        is_folder.then(|| Path::new(&self.name).join(format!(".s.PGSQL.{}", self.port)))
    }
}

impl StoreAddress {
    pub fn parse(url: &str) -> Result<Self, JournalError> {
        Self::read(url, &|name| std::env::var(name).ok())
            .map_err(|why| JournalError::InvalidStore { why: why.to_string() })
    }

    fn read(url: &str, variables: LibpqVariables<'_>) -> Result<Self, StoreUrlError> {
        let all = ConnectionParameters::read(url, variables)?;
        let owned = |name| all.get(name).map(str::to_owned);
        let user = owned("user").unwrap_or_else(|| PgConnectOptions::new_without_pgpass().get_username().to_owned());
        let timeout = match all.get("connect_timeout").map(|seconds| seconds.trim().parse::<i32>()) {
            None => CONNECT,
            Some(Ok(seconds @ 1..)) => Duration::from_secs(seconds.max(2).unsigned_abs().into()),
            Some(Ok(_)) => Duration::MAX,
            Some(Err(_)) => return Err(all.invalid("connect_timeout", "must be a number of seconds")),
        };
        // sqlx would send both
        if variables("PGOPTIONS").is_some_and(|set| set != all.get("options").unwrap_or_default() && !set.is_empty()) {
            return Err(all.invalid("options", "cannot replace PGOPTIONS; set only one of them"));
        }
        if let Some(name) = all.get("options").and_then(schema::replaced_setting) {
            return Err(all.replaced(name));
        }
        let hosts = hosts(&all)?;
        let application = all.get("application_name").or(all.get("fallback_application_name"));
        Ok(Self {
            tls: StoreTls::read(&all, variables, hosts.iter().any(|host| host.socket().is_none()))?,
            hosts,
            timeout,
            database: owned("dbname").unwrap_or_else(|| user.clone()),
            user,
            password: owned("password"),
            passfile: all
                .get("passfile")
                .map(PathBuf::from)
                .or_else(|| Some(Path::new(&variables("HOME")?).join(".pgpass"))),
            application: application.unwrap_or("refloat").to_owned(),
            options: owned("options"),
        })
    }

    /// A URL without a place, which logs in at the first of some hosts that has a password.
    pub fn login(&self, hosts: &[StoreHost]) -> String {
        let password = self.password.clone().or_else(|| hosts.iter().find_map(|host| self.stored_password(host)));
        let user = encode(&self.user);
        let database = encode(&self.database);
        let application = encode(&self.application);
        let options = self.options.as_ref().map(|options| format!("&options={}", encode(options))).unwrap_or_default();
        let password = encode(&password.unwrap_or_default());
        format!(
            "postgres:///?user={user}&dbname={database}&application_name={application}&password={password}{options}"
        )
    }

    /// From the password file.
    fn stored_password(&self, host: &StoreHost) -> Option<String> {
        let file = self.passfile.as_ref()?;
        if std::fs::metadata(file).ok()?.permissions().mode() & 0o077 != 0 {
            tracing::warn!("{} is not used, since others have access to it; chmod 600", file.display());
            return None;
        }
        let text = std::fs::read(file).ok()?;
        let port = host.port.to_string();
        let find = |name: &str| password_in(&String::from_utf8_lossy(&text), [name, &port, &self.database, &self.user]);
        find(&host.name).or_else(|| host.socket().and_then(|_| find("localhost")))
    }
}

fn hosts(all: &ConnectionParameters) -> Result<Vec<StoreHost>, StoreUrlError> {
    let list = |name| all.get(name).map(|text| text.split(',').collect::<Vec<_>>()).unwrap_or_default();
    let names = list("host");
    let addresses = list("hostaddr");
    let ports = list("port");
    let count = names.len().max(addresses.len()).max(1);
    if !names.is_empty() && !addresses.is_empty() && names.len() != addresses.len() {
        return Err(all.invalid("hostaddr", "must have one address for each host"));
    }
    if ports.len() > 1 && ports.len() != count {
        return Err(all.invalid("port", "must be one port, or one for each host"));
    }
    let host = |index: usize| {
        let nth =
            |list: &[&str], index: usize| list.get(index).filter(|one| !one.is_empty()).map(|one| (*one).to_owned());
        let port = nth(&ports, if ports.len() == 1 { 0 } else { index }).map_or(Ok(5432), |port| port.parse::<u16>());
        let port = port
            .ok()
            .filter(|port| *port > 0)
            .ok_or_else(|| all.invalid("port", "must be a number from 1 to 65535"))?;
        let address = nth(&addresses, index).map(|address| address.parse::<IpAddr>()).transpose();
        let address = address.map_err(|_| all.invalid("hostaddr", "must be an IP address"))?;
        let name = nth(&names, index).or(nth(&addresses, index)).unwrap_or_else(|| default_host(port));
        if name.starts_with('@') {
            return Err(all.invalid("host", "names an abstract socket, which is not supported"));
        }
        Ok(StoreHost { name, address, port })
    };
    (0..count).map(host).collect()
}

fn default_host(port: u16) -> String {
    let has_socket = |folder: &&str| Path::new(folder).join(format!(".s.PGSQL.{port}")).exists();
    SOCKET_FOLDERS.into_iter().find(has_socket).unwrap_or("localhost").to_owned()
}

/// The password of the first line of a password file that matches host, port, database and user.
fn password_in(text: &str, wanted: [&str; 4]) -> Option<String> {
    text.lines().filter(|line| !line.starts_with('#')).find_map(|line| {
        let mut fields = vec![String::new()];
        let mut chars = line.chars();
        while let Some(next) = chars.next() {
            match next {
                ':' => fields.push(String::new()),
                '\\' => fields.last_mut()?.push(chars.next().unwrap_or(next)),
                _ => fields.last_mut()?.push(next),
            }
        }
        let matches = wanted.iter().zip(&fields).all(|(wanted, field)| field == "*" || field == wanted);
        if matches { fields.into_iter().nth(4) } else { None }
    })
}

impl fmt::Display for StoreHost {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { name, port, .. } = self;
        if name.contains(':') { write!(f, "[{name}]:{port}") } else { write!(f, "{name}:{port}") }
    }
}

impl fmt::Display for StoreAddress {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let hosts: Vec<String> = self.hosts.iter().map(StoreHost::to_string).collect();
        write!(f, "postgres://{}/{}", hosts.join(","), self.database)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(url: &str) -> String {
        StoreAddress::read(url, &|_| None).map_or_else(|why| why.to_string(), |address| address.to_string())
    }

    #[test]
    fn pairs_hosts_with_ports() {
        for (url, read_as) in [
            ("postgres://u:secret@a,[::1]:6432/d", "postgres://a:5432,[::1]:6432/d"),
            ("postgres://u@/?host=a,b&port=7", "postgres://a:7,b:7/u"),
            ("postgres:///d?hostaddr=127.0.0.2", "postgres://127.0.0.2:5432/d"),
            ("postgres://a,b,c/d?port=1,2", "`port` must be one port, or one for each host"),
            ("postgres://a,b/d?hostaddr=::1", "`hostaddr` must have one address for each host"),
            ("postgres://a:0/d", "`port` must be a number from 1 to 65535"),
            ("postgres://a/d?connect_timeout=5s", "`connect_timeout` must be a number of seconds"),
        ] {
            assert_eq!(read(url), read_as);
        }
    }

    #[test]
    fn weak_or_missing_authorities_are_refused() {
        for (query, words) in [
            ("sslmode=verify-ca", "needs `sslrootcert`"),
            ("sslmode=require&sslrootcert=system", "must be verify-full"),
            ("sslmode=require&sslrootcert=/no/such/file", "`sslrootcert` names no file"),
            ("sslmode=on", "must be one of"),
        ] {
            assert!(read(&format!("postgres://a/d?{query}")).contains(words), "{query}");
        }
    }

    #[test]
    fn what_libpq_would_read_otherwise_is_refused() {
        for (query, why) in [
            ("options=-csearch_path%3Dteam", "sets `search_path`"),
            ("options=--statement-timeout%3D1", "sets `statement_timeout`"),
            ("sslmode=", "`sslmode` is empty"),
            ("sslmode=disable&sslrootcert=system", "must be verify-full"),
        ] {
            let refused =
                StoreAddress::read(&format!("postgres://h/d?{query}"), &|_| None).err().map(|error| error.to_string());
            assert!(refused.as_ref().is_some_and(|text| text.contains(why)), "{query}: {refused:?}");
        }
    }

    #[test]
    fn options_have_one_source() {
        let read = |url: &str| StoreAddress::read(url, &|name| (name == "PGOPTIONS").then(|| "-c a=b".to_owned()));
        assert!(read("postgres://h/d").is_ok() && read("postgres://h/d?options=").is_err());
    }

    #[test]
    fn first_matching_line_has_the_password() {
        let file = "#h:1:d:u:comment\nh:1:d\nother:*:*:*:no\n\\:\\:1:*:d:u:a\\:b\\\\\r\n*:1:*:u:any\n";
        assert_eq!(password_in(file, ["::1", "1", "d", "u"]).as_deref(), Some("a:b\\"));
        assert_eq!(password_in(file, ["h", "1", "d", "u"]).as_deref(), Some("any"));
        assert_eq!(password_in(file, ["h", "2", "d", "u"]), None);
    }
}
