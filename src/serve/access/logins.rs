//! The current logins. A reload of the settings replaces them all at once.

use std::net::SocketAddr;
use std::sync::Arc;

use tokio::sync::watch;

use super::error::SiteError;
use super::oidc::OidcProvider;
use super::people::AllowedUsers;
use super::validate::{self, DEFAULT_ADDRESS};
use crate::caller::{AccessRole, AccessScope};
use crate::settings::ServeSettings;
use refloat_controller as controller;
use refloat_notify::ChannelContext;

pub struct Logins {
    address: SocketAddr,
    context: ChannelContext,
    people: watch::Sender<Arc<AllowedUsers>>,
}

impl Logins {
    pub(super) fn new(
        settings: &ServeSettings,
        address: SocketAddr,
        context: ChannelContext,
    ) -> Result<Self, SiteError> {
        let people = watch::Sender::new(people(settings, address, &context, true)?);
        Ok(Self { address, context, people })
    }

    /// A reload can turn links off, but never on: they give all roles.
    pub fn replace(&self, settings: &ServeSettings) -> Result<(), SiteError> {
        self.people.send_replace(people(settings, self.address, &self.context, self.people().accepts_links)?);
        Ok(())
    }

    /// Takes away each login and role that an invalid file no longer has, until the next call or [`Self::replace`].
    pub fn limit(&self, invalid: &ServeSettings) {
        self.people.send_replace(Arc::new(self.people().limited_by(invalid)));
    }

    pub(super) fn people(&self) -> Arc<AllowedUsers> {
        Arc::clone(&self.people.borrow())
    }

    pub(super) fn subscribe(&self) -> watch::Receiver<Arc<AllowedUsers>> {
        self.people.subscribe()
    }
}

fn people(
    settings: &ServeSettings,
    address: SocketAddr,
    context: &ChannelContext,
    links: bool,
) -> Result<Arc<AllowedUsers>, SiteError> {
    validate::exposure(settings, address).map_err(SiteError::Exposed)?;
    let provider = settings.oidc.as_ref().map(|oidc| OidcProvider::new(oidc.clone(), context.clone())).transpose()?;
    Ok(Arc::new(AllowedUsers::new(settings, provider, links && validate::allows_links(settings, address))))
}

/// Whether a name is that of a user or a token of the settings.
pub fn is_local(settings: &ServeSettings, name: &str) -> bool {
    AllowedUsers::new(settings, None, false).is_reserved(name)
}

/// Whether the requester of earlier work still has the role. A provider reports groups only at login, so its users keep their
/// roles. `was_local` is the result of [`is_local`] at the time of the request.
pub fn may_still(settings: &ServeSettings, name: &str, was_local: bool, role: AccessRole, scope: &AccessScope) -> bool {
    let people = AllowedUsers::new(settings, None, false);
    let by_link = validate::allows_links(settings, DEFAULT_ADDRESS)
        && (settings.roles.is_none() || name == controller::operator());
    if people.is_reserved(name) {
        by_link || people.local(name).is_ok_and(|caller| caller.may(role, scope))
    } else {
        !was_local && (by_link || settings.oidc.is_some())
    }
}
