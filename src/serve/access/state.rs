//! State shared by the guard and the login handlers.

use std::net::IpAddr;

use tokio_util::sync::CancellationToken;

use super::cookies::Cookies;
use super::rate::Rate;
use super::site::Site;
use super::{secrets, sessions};
use crate::caller::Caller;
use crate::problem::Problem;
use refloat_journal::Journal;

pub struct Access {
    pub site: Site,
    pub journal: Journal,
    pub stopping: CancellationToken,
    pub requests: Rate<String>,
    /// Counted separately, so that anonymous clients cannot crowd out logged-in users.
    pub anonymous_requests: Rate<IpAddr>,
    pub failed_logins: Rate<IpAddr>,
}

/// The other end of a connection.
#[derive(Clone, Copy)]
pub struct Peer(pub IpAddr);

/// The sender of a request, logged in or not.
#[derive(Clone)]
pub struct Visitor {
    pub address: IpAddr,
    pub cookies: Cookies,
}

impl Access {
    pub fn new(site: Site, journal: Journal, stopping: CancellationToken) -> Self {
        Self {
            requests: Rate::new(site.limits.requests_per_minute()),
            anonymous_requests: Rate::new(site.limits.requests_per_minute()),
            failed_logins: Rate::new(site.limits.failed_logins_per_minute()),
            site,
            journal,
            stopping,
        }
    }

    /// The caller of the visitor's session, if the session is valid.
    pub async fn logged_in(&self, visitor: &Visitor) -> Result<Option<Caller>, Problem> {
        let Some(secret) = &visitor.cookies.session.value else { return Ok(None) };
        let login = sessions::find(&self.journal, secret, self.site.limits.session()).await.map_err(no_journal)?;
        let caller = login.and_then(|login| self.site.people().by_login(&login).ok());
        Ok(caller.map(|caller| Caller { csrf: secrets::csrf(secret), ..caller }))
    }
}

/// Hides the journal's location from anonymous clients.
pub fn no_journal(error: impl std::fmt::Display) -> Problem {
    tracing::warn!("cannot check a login: {error}");
    Problem::unavailable("the journal is unavailable, so logins cannot be checked; see the server's log")
}
