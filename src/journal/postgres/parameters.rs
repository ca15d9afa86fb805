//! The parameters of a connection, from a URL and the environment, as libpq reads them.
//!
//! No message repeats a value: in a URL that lacks percent-encoding, any part may be the password.

use refloat_base::percent;
use std::collections::BTreeMap;

/// The environment, by name.
pub type LibpqVariables<'a> = &'a dyn Fn(&str) -> Option<String>;

/// Why a URL is refused.
#[derive(Debug, PartialEq, thiserror::Error)]
pub enum StoreUrlError {
    #[error("expected postgres://USER:PASSWORD@HOST:PORT/DATABASE, with special characters percent-encoded")]
    Malformed,
    #[error("unknown parameter{}; available: {}", quoted(.0.as_deref()), available())]
    Unknown(Option<String>),
    #[error("{name} is not supported{}", only(.accepted))]
    Unsupported { name: String, accepted: &'static [&'static str] },
    #[error("{name} {problem}")]
    Invalid { name: String, problem: &'static str },
    #[error("{name} sets `{setting}`, which refloat sets itself; leave it out")]
    Replaced { name: String, setting: &'static str },
}

fn quoted(name: Option<&str>) -> String {
    name.map(|name| format!(" `{name}`")).unwrap_or_default()
}

fn available() -> String {
    SUPPORTED.map(|(name, _)| name).join(", ")
}

fn only(accepted: &[&str]) -> String {
    if accepted.is_empty() { "; leave it out".to_owned() } else { format!(", except as {}", accepted.join(" or ")) }
}

/// Each with its environment variable.
const SUPPORTED: [(&str, &str); 15] = [
    ("host", "PGHOST"),
    ("hostaddr", "PGHOSTADDR"),
    ("port", "PGPORT"),
    ("dbname", "PGDATABASE"),
    ("user", "PGUSER"),
    ("password", "PGPASSWORD"),
    ("passfile", "PGPASSFILE"),
    ("connect_timeout", "PGCONNECT_TIMEOUT"),
    ("options", "PGOPTIONS"),
    ("application_name", "PGAPPNAME"),
    ("fallback_application_name", ""),
    ("sslmode", "PGSSLMODE"),
    ("sslrootcert", "PGSSLROOTCERT"),
    ("sslcert", "PGSSLCERT"),
    ("sslkey", "PGSSLKEY"),
];

/// libpq's other parameters, their variables, and the values that match refloat's fixed behaviour.
const OTHERS: [(&str, &str, &[&str]); 28] = [
    ("target_session_attrs", "PGTARGETSESSIONATTRS", &["any", "read-write", "primary"]),
    ("load_balance_hosts", "PGLOADBALANCEHOSTS", &["disable"]),
    ("channel_binding", "PGCHANNELBINDING", &["disable", "prefer"]),
    ("gssencmode", "PGGSSENCMODE", &["disable", "prefer"]),
    ("client_encoding", "", &["UTF8", "utf8", "UTF-8", "utf-8"]),
    ("sslnegotiation", "PGSSLNEGOTIATION", &["postgres"]),
    ("sslcompression", "", &["0"]),
    ("sslsni", "PGSSLSNI", &["1"]),
    ("sslcertmode", "PGSSLCERTMODE", &["allow"]),
    ("ssl_min_protocol_version", "PGSSLMINPROTOCOLVERSION", &["TLSv1", "TLSv1.1", "TLSv1.2"]),
    ("ssl_max_protocol_version", "PGSSLMAXPROTOCOLVERSION", &["TLSv1.3"]),
    ("requiressl", "PGREQUIRESSL", &["0"]),
    ("sslpassword", "", &[]),
    ("sslcrl", "PGSSLCRL", &[]),
    ("sslcrldir", "PGSSLCRLDIR", &[]),
    ("sslkeylogfile", "", &[]),
    ("requirepeer", "PGREQUIREPEER", &[]),
    ("require_auth", "PGREQUIREAUTH", &[]),
    ("service", "PGSERVICE", &[]),
    ("replication", "", &["false", "off", "no", "0"]),
    ("keepalives", "", &["0"]),
    ("keepalives_idle", "", &[]),
    ("keepalives_interval", "", &[]),
    ("keepalives_count", "", &[]),
    ("tcp_user_timeout", "", &["0"]),
    ("krbsrvname", "", &[]),
    ("gsslib", "", &[]),
    ("gssdelegation", "", &["0"]),
];

/// Each value, with the name of its source for messages.
pub struct ConnectionParameters(BTreeMap<&'static str, (String, String)>);

impl ConnectionParameters {
    /// Reads a URL; missing parameters come from the environment.
    pub fn read(url: &str, variables: LibpqVariables<'_>) -> Result<Self, StoreUrlError> {
        let known = || SUPPORTED.into_iter().chain(OTHERS.map(|(name, variable, _)| (name, variable)));
        let set = known().filter(|(_, variable)| !variable.is_empty());
        let set = set.filter_map(|(name, variable)| Some((name, (variables(variable)?, variable.to_owned()))));
        let mut all = Self(set.collect());
        let mut after_password = false;
        for (key, value) in pairs(url.trim())? {
            let (key, value) = if key == "ssl" && value == "true" {
                ("sslmode".to_owned(), "require".to_owned())
            } else {
                (key, value)
            };
            let Some((name, _)) = known().find(|(name, _)| *name == key) else {
                let is_word = key.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"_-".contains(&byte));
                return Err(StoreUrlError::Unknown(if is_word && !after_password { Some(key) } else { None }));
            };
            after_password = name == "password" && url.contains("password=");
            all.0.insert(name, (value, format!("`{name}`")));
        }
        for (name, _, accepted) in OTHERS {
            if all.get(name).is_some_and(|value| !accepted.contains(&value)) {
                return Err(StoreUrlError::Unsupported { name: all.source(name), accepted });
            }
        }
        Ok(all)
    }

    /// An empty value stands for the default.
    pub fn get(&self, name: &str) -> Option<&str> {
        self.0.get(name).map(|(value, _)| value.as_str()).filter(|value| !value.is_empty())
    }

    /// Whether it is given, and has no value.
    pub fn is_empty(&self, name: &str) -> bool {
        self.0.get(name).is_some_and(|(value, _)| value.is_empty())
    }

    pub fn invalid(&self, name: &str, problem: &'static str) -> StoreUrlError {
        StoreUrlError::Invalid { name: self.source(name), problem }
    }

    pub fn replaced(&self, setting: &'static str) -> StoreUrlError {
        StoreUrlError::Replaced { name: self.source("options"), setting }
    }

    fn source(&self, name: &str) -> String {
        self.0.get(name).map_or_else(|| format!("`{name}`"), |(_, source)| source.clone())
    }
}

/// The parts of a URL as parameters, in order. Unlike in a browser, `+` and `#` stand for themselves.
fn pairs(url: &str) -> Result<Vec<(String, String)>, StoreUrlError> {
    let rest = url.strip_prefix("postgres://").or_else(|| url.strip_prefix("postgresql://"));
    let rest = rest.ok_or(StoreUrlError::Malformed)?;
    let (login, rest) = rest.split_once('@').filter(|(login, _)| !login.contains('/')).unwrap_or(("", rest));
    let (user, password) = login.split_once(':').unwrap_or((login, ""));
    let (place, query) = rest.split_once('?').unwrap_or((rest, ""));
    let (servers, database) = place.split_once('/').unwrap_or((place, ""));
    if place.contains('@') || user.contains('?') {
        return Err(StoreUrlError::Malformed);
    }
    let servers: Option<(Vec<&str>, Vec<&str>)> = servers.split(',').map(host_and_port).collect();
    let (hosts, ports) =
        servers.map(|(hosts, ports)| (hosts.join(","), ports.join(","))).ok_or(StoreUrlError::Malformed)?;
    let parts = [
        ("user", user),
        ("password", password),
        ("host", hosts.as_str()),
        ("port", ports.as_str()),
        ("dbname", database),
    ];
    let parts = parts.into_iter().filter(|(_, value)| !value.is_empty()).map(Some);
    let query = query.split_terminator('&').map(|pair| pair.split_once('='));
    let decoded = parts.chain(query).map(|pair| Some((decode(pair?.0)?, decode(pair?.1)?)));
    decoded.collect::<Option<_>>().ok_or(StoreUrlError::Malformed)
}

fn host_and_port(server: &str) -> Option<(&str, &str)> {
    let (host, port) = match server.strip_prefix('[') {
        Some(rest) => rest.split_once("]:").or_else(|| Some((rest.strip_suffix(']')?, "")))?,
        None => server.split_once(':').unwrap_or((server, "")),
    };
    port.bytes().all(|byte| byte.is_ascii_digit()).then_some((host, port))
}

/// As libpq, it refuses a lone `%` and a null byte. A password with either would else be sent in another form.
fn decode(text: &str) -> Option<String> {
    let is_whole = |piece: &str| piece.bytes().take(2).filter(u8::is_ascii_hexdigit).count() == 2;
    let decoded = percent::decode(text);
    (text.split('%').skip(1).all(is_whole) && !decoded.contains(['\0', char::REPLACEMENT_CHARACTER])).then_some(decoded)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(url: &str) -> Result<ConnectionParameters, StoreUrlError> {
        ConnectionParameters::read(url, &|name| (name == "PGUSER").then(|| "olga".to_owned()))
    }

    #[test]
    fn reads_urls_as_libpq() {
        for (url, name, value) in [
            ("postgres://a:p?w#+%40@h/d", "password", Some("p?w#+@")),
            ("postgres:///d?password=a+b%20c&", "password", Some("a+b c")),
            ("postgresql://a:1,[::1],[::2]:3/d", "host", Some("a,::1,::2")),
            ("postgresql://a:1,[::1],[::2]:3/d", "port", Some("1,,3")),
            ("postgres://%2Frun%2Fpg/d", "host", Some("/run/pg")),
            ("postgres://a/d?host=b&host=c", "host", Some("c")),
            ("postgres://a/d?ssl=true", "sslmode", Some("require")),
            ("postgres://a/d?user=ana@example", "user", Some("ana@example")),
            ("postgres://", "user", Some("olga")),
            ("postgres://?user=", "user", None),
        ] {
            assert_eq!(read(url).unwrap().get(name), value, "{url}");
        }
    }

    #[test]
    fn refusals_name_the_parameter_and_no_value() {
        for (url, words) in [
            ("postgres://h/d?sslcrl=secret", "`sslcrl` is not supported; leave it out"),
            (
                "postgres://h/d?channel_binding=require",
                "`channel_binding` is not supported, except as disable or prefer",
            ),
            ("postgres://h/d?target_session_attrs=standby", "`target_session_attrs` is not"),
            ("postgres://a:secret@h/d?pasword=secret", "unknown parameter `pasword`;"),
            ("postgres://h/d?password=a&secret=b", "unknown parameter;"),
            ("postgres://h/d?secret", "percent-encoded"),
            ("postgres://a:b@secret@h/d", "percent-encoded"),
            ("postgres://a:secret/b@h/d", "percent-encoded"),
            ("postgres://a:secret%@h/d", "percent-encoded"),
            ("host=h password=secret", "expected postgres://"),
        ] {
            let message = read(url).err().unwrap().to_string();
            assert!(message.contains(words) && !message.contains("secret"), "{url}: {message}");
        }
        let by_variable =
            ConnectionParameters::read("postgres://h/d", &|name| (name == "PGSERVICE").then(|| "a".to_owned()));
        assert_eq!(by_variable.err().unwrap().to_string(), "PGSERVICE is not supported; leave it out");
    }
}
