//! The session cookie and the login cookie.

use std::time::Duration;

use axum::http::header::{COOKIE, HOST, SET_COOKIE};
use axum::http::{HeaderMap, HeaderName};

use super::site::Site;

#[derive(Clone)]
pub struct Cookies {
    pub session: Cookie,
    /// Binds a login form, or a visit to the provider, to one browser.
    pub login: Cookie,
}

#[derive(Clone)]
pub struct Cookie {
    name: String,
    secure: bool,
    path: String,
    /// The value that the browser sent.
    pub value: Option<String>,
}

impl Cookies {
    pub fn read(site: &Site, headers: &HeaderMap) -> Self {
        let secure = site.is_https();
        // the other programs of a shared host do not get the cookie
        let path = Some(site.mount.path()).filter(|path| !path.is_empty()).unwrap_or("/");
        let prefix = match (secure, path) {
            // a sibling domain cannot set such a cookie, but it can have no other path
            (true, "/") => "__Host-",
            (true, _) => "__Secure-",
            (false, _) => "",
        };
        // cookies ignore ports, and two tunnels to localhost must not log each other out
        let port = headers.get(HOST).and_then(|host| host.to_str().ok()?.rsplit_once(':')?.1.parse::<u16>().ok());
        let suffix = if site.accepts_links() { port.map(|port| format!("-{port}")) } else { None };
        let suffix = suffix.unwrap_or_default();
        let lines: Vec<_> =
            headers.get_all(COOKIE).iter().map(|line| String::from_utf8_lossy(line.as_bytes())).collect();
        let cookie = |purpose: &str| {
            let name = format!("{prefix}refloat-{purpose}{suffix}");
            let mut all =
                lines.iter().flat_map(|line| line.split(';')).filter_map(|pair| pair.trim_ascii().split_once('='));
            let is_ours = |value: &str| value.len() == 64 && value.bytes().all(|byte| byte.is_ascii_hexdigit());
            let value = all.find(|(own, value)| *own == name && is_ours(value)).map(|(_, value)| value.to_owned());
            Cookie { name, secure, path: path.to_owned(), value }
        };
        Self { session: cookie("session"), login: cookie("login") }
    }
}

impl Cookie {
    /// The header that sets it. `Lax`, because people arrive by links in notifications, and from the provider.
    pub fn set(&self, value: &str, lasts: Duration) -> [(HeaderName, String); 1] {
        let name = &self.name;
        let seconds = lasts.as_secs();
        let secure = if self.secure { "; Secure" } else { "" };
        [(SET_COOKIE, format!("{name}={value}; Path={}; Max-Age={seconds}; HttpOnly; SameSite=Lax{secure}", self.path))]
    }
}
