//! The parts of `serve.yaml` about logins, roles and limits.

use std::time::Duration;

use schemars::JsonSchema;
use serde::{Deserialize, Deserializer};

use crate::caller::AccessRole;
use refloat_notify::ChannelValue;
use refloat_text::{Dur, OneOrMany, Sp};

/// One name, or several.
pub type NameList = OneOrMany<Sp<String>>;

/// PEM files, relative to this one. Renewed files are used without a restart.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[schemars(deny_unknown_fields)]
pub struct TlsSettings {
    /// The certificate, followed by its chain.
    pub cert: String,
    /// Its private key.
    pub key: String,
}

/// A person who logs in with a password.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[schemars(deny_unknown_fields)]
pub struct UserSettings {
    /// The hash that `refloat serve password` prints.
    pub password: Sp<String>,
    /// For `roles`, and for the `approvers` of gates.
    pub groups: Option<OneOrMany<String>>,
}

/// A bearer token.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[schemars(deny_unknown_fields)]
pub struct TokenSettings {
    /// The hash that `refloat serve token` prints.
    pub sha256: Sp<String>,
    /// The user that the token acts as; by default it acts under its own name.
    pub user: Option<Sp<String>>,
}

impl TokenSettings {
    /// The user that the token called `name` acts as.
    pub(super) fn acts_as<'a>(&'a self, name: &'a str) -> &'a str {
        self.user.as_ref().map_or(name, |user| user.value.as_str())
    }
}

/// A provider of single sign-on.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[schemars(deny_unknown_fields)]
pub struct OidcSettings {
    /// The provider's URL, exactly as its tokens name it.
    pub issuer: Sp<String>,
    /// The name of this server at the provider.
    pub client_id: String,
    /// `{ env: NAME }` or `{ file: PATH }`; none for a public client.
    pub(super) client_secret: Option<Sp<ChannelValue>>,
    /// Scopes to request besides `openid`; by default `profile` and `email`.
    pub scopes: Option<Vec<String>>,
    /// The claim with a person's name, which they must not be able to change; by default `email`.
    pub name_claim: Option<String>,
    /// The claim with a person's groups, or a path such as `realm_access.roles`; by default `groups`.
    pub groups_claim: Option<String>,
    /// A PEM file with the authorities to trust instead of those of this machine.
    pub ca: Option<String>,
}

/// Gives roles to users and groups.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[schemars(deny_unknown_fields)]
pub struct AccessRule {
    /// Names of people and tokens.
    pub users: Option<NameList>,
    /// Groups of local users, or of the provider.
    pub groups: Option<NameList>,
    /// The roles.
    pub may: OneOrMany<AccessRole>,
    /// The parts of runbook names before the slash; by default all.
    #[serde(default, deserialize_with = "not_null")]
    pub areas: Option<Sp<NameList>>,
    /// Names under `inventories`; by default all, and also runs from a terminal on other hosts.
    #[serde(default, deserialize_with = "not_null")]
    pub inventories: Option<Sp<NameList>>,
}

/// Deleting the last line under `areas:` or `inventories:` must not open them all.
fn not_null<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<Sp<NameList>>, D::Error> {
    Sp::deserialize(deserializer).map(Some)
}

/// The limits of each server.
#[derive(Clone, Copy, Debug, Default, Deserialize, JsonSchema)]
#[schemars(deny_unknown_fields)]
pub struct ServerLimits {
    /// For each caller, and before a login for each address; by default 12000.
    pub requests_per_minute: Option<Sp<usize>>,
    /// For each address; by default 10.
    pub failed_logins_per_minute: Option<Sp<usize>>,
    /// Open connections, of which one address gets half; by default 800.
    pub connections: Option<Sp<usize>>,
    /// For a TLS handshake, the headers of a request, and its body; by default 30s each.
    pub timeout: Option<Sp<Dur>>,
    /// Lifetime of a login; by default 12h.
    pub session: Option<Sp<Dur>>,
    /// Lifetime of an event stream, after which its reader reconnects and is checked again; by default 5m.
    pub stream: Option<Sp<Dur>>,
}

impl ServerLimits {
    pub(super) fn requests_per_minute(&self) -> usize {
        self.requests_per_minute.map_or(12_000, |set| set.value)
    }

    pub(super) fn failed_logins_per_minute(&self) -> usize {
        self.failed_logins_per_minute.map_or(10, |set| set.value)
    }

    pub(super) fn connections(&self) -> usize {
        self.connections.map_or(800, |set| set.value)
    }

    pub(super) fn timeout(&self) -> Duration {
        self.timeout.map_or(Duration::from_secs(30), |set| set.value.0)
    }

    pub(super) fn session(&self) -> Duration {
        self.session.map_or(Duration::from_hours(12), |set| set.value.0)
    }

    pub(super) fn stream(&self) -> Duration {
        self.stream.map_or(Duration::from_mins(5), |set| set.value.0)
    }
}

/// The entries of an optional list.
pub(super) fn each<T>(list: Option<&OneOrMany<T>>) -> &[T] {
    list.map(|list| list.0.as_slice()).unwrap_or_default()
}

/// The rule of [`is_name`], for error messages.
pub const NAME_RULE: &str = "a name has 1 to 128 letters, digits and characters of `._-@+|'#!^~`";

/// Whether a text is a valid user name for the history.
pub fn is_name(text: &str) -> bool {
    (1..=128).contains(&text.chars().count()) && text.chars().all(|c| c.is_alphanumeric() || "._-@+|'#!^~".contains(c))
}
