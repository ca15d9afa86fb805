//! State shared by the guard and the login handlers.

use std::net::IpAddr;

use tokio_util::sync::CancellationToken;

use super::cookies::Cookies;
use super::rate::RateLimiter;
use super::site::Site;
use super::{secrets, sessions};
use crate::caller::Caller;
use crate::problem::HttpProblem;
use refloat_journal::Journal;

pub struct AccessState {
    pub site: Site,
    pub journal: Journal,
    pub stopping: CancellationToken,
    pub requests: RateLimiter<String>,
    /// Counted separately, so that anonymous clients cannot crowd out logged-in users.
    pub anonymous_requests: RateLimiter<IpAddr>,
    pub failed_logins: RateLimiter<IpAddr>,
}

/// The other end of a connection.
#[derive(Clone, Copy)]
pub struct PeerAddress(pub IpAddr);

/// The sender of a request, logged in or not.
#[derive(Clone)]
pub struct Visitor {
    pub address: IpAddr,
    pub cookies: Cookies,
}

impl AccessState {
    pub fn new(site: Site, journal: Journal, stopping: CancellationToken) -> Self {
        Self {
            requests: RateLimiter::new(site.limits.requests_per_minute()),
            anonymous_requests: RateLimiter::new(site.limits.requests_per_minute()),
            failed_logins: RateLimiter::new(site.limits.failed_logins_per_minute()),
            site,
            journal,
            stopping,
        }
    }

    /// The caller of the visitor's session, if the session is valid.
    pub async fn logged_in(&self, visitor: &Visitor) -> Result<Option<Caller>, HttpProblem> {
        let Some(secret) = &visitor.cookies.session.value else { return Ok(None) };
        let login = sessions::find(&self.journal, secret, self.site.limits.session()).await.map_err(no_journal)?;
        let caller = login.and_then(|login| self.site.people().by_login(&login).ok());
        Ok(caller.map(|caller| Caller { csrf: secrets::csrf(secret), ..caller }))
    }
}

/// Hides the journal's location from anonymous clients.
pub fn no_journal(error: impl std::fmt::Display) -> HttpProblem {
    tracing::warn!("cannot check a login: {error}");
    HttpProblem::unavailable("the journal is unavailable, so logins cannot be checked; see the server's log")
}
