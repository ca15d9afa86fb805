//! Parses URLs into request targets.

use hyper::Uri;

use refloat_base::address::with_port;
use refloat_base::percent;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RequestTarget {
    /// Whether it is `https`.
    pub tls: bool,
    /// The host; the name that its certificate must be for.
    pub name: String,
    pub port: u16,
    /// The `Host` header.
    pub host: String,
    /// Path and query.
    pub path: String,
    /// `user:password`, if the URL has them.
    pub login: Option<String>,
}

impl RequestTarget {
    /// `None`: the URL cannot be requested.
    pub fn parse(url: &str) -> Option<Self> {
        let uri: Uri = url.parse().ok()?;
        let (tls, usual) = match uri.scheme_str()? {
            "http" => (false, 80),
            "https" => (true, 443),
            _ => return None,
        };
        let authority = uri.authority()?;
        // an invalid port must not fall back to the default
        let place = authority.as_str().rsplit('@').next().unwrap_or_default();
        let written = place.rsplit_once(':').is_some_and(|(_, port)| !port.ends_with(']'));
        if authority.host().is_empty() || written && authority.port_u16().is_none_or(|port| port == 0) {
            return None;
        }
        let name = authority.host().trim_matches(['[', ']']).to_owned();
        let path = uri.path_and_query().map_or_else(|| "/".to_owned(), ToString::to_string);
        let login = authority.as_str().rsplit_once('@').map(|(login, _)| {
            let (user, password) = login.split_once(':').unwrap_or((login, ""));
            percent::decode(&format!("{user}:{password}"))
        });
        Some(Self { tls, name, port: authority.port_u16().unwrap_or(usual), host: place.to_owned(), path, login })
    }

    /// `host:port`.
    pub fn address(&self) -> String {
        with_port(&self.name, self.port)
    }

    /// The URL, with another name for the same host.
    pub fn url(&self, name: &str) -> String {
        format!("{}://{}{}", if self.tls { "https" } else { "http" }, with_port(name, self.port), self.path)
    }
}

/// Whether a request can be sent to a URL.
pub fn is_url(url: &str) -> bool {
    RequestTarget::parse(url).is_some()
}

#[cfg(test)]
mod tests {
    use super::RequestTarget;

    #[test]
    fn urls() {
        let target = |url: &str| RequestTarget::parse(url).unwrap_or_else(|| panic!("{url}"));
        for (url, address, host, path) in [
            (
                "http://127.0.0.1:8500/v1/status/leader?stale",
                "127.0.0.1:8500",
                "127.0.0.1:8500",
                "/v1/status/leader?stale",
            ),
            ("http://h", "h:80", "h", "/"),
            ("https://h/", "h:443", "h", "/"),
            ("http://[fd00::1]:8500/", "[fd00::1]:8500", "[fd00::1]:8500", "/"),
            ("http://[fd00::1]/", "[fd00::1]:80", "[fd00::1]", "/"),
            ("http://a:b@h/x", "h:80", "h", "/x"),
        ] {
            let target = target(url);
            assert_eq!((&*target.address(), &*target.host, &*target.path), (address, host, path), "{url}");
        }
        assert_eq!(target("https://[fd00::1]:1/a").url("n"), "https://n:1/a");
        for wrong in ["ftp://h/", "h", "http:///x", "http://h:99999/", "http://h:0/", "http://h:/", "/v1/x"] {
            assert!(RequestTarget::parse(wrong).is_none(), "{wrong}");
        }
    }
}
