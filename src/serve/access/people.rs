//! Maps a token or a login to a caller with roles.

use std::collections::HashMap;
use std::sync::Arc;

use axum::http::StatusCode;
use indexmap::IndexMap;

use super::oidc::OidcProvider;
use super::sessions::{LoginMethod, UserLogin};
use super::settings::{AccessRule, NameList, UserSettings, each};
use super::{oidc, passwords};
use crate::caller::{AccessRole, Caller, Grant};
use crate::problem::HttpProblem;
use crate::settings::ServeSettings;
use refloat_base::digest::Digest;
use refloat_text::Sp;

/// The users and tokens that the settings allow.
#[derive(Clone)]
pub struct AllowedUsers {
    pub users: IndexMap<String, UserSettings>,
    pub accepts_links: bool,
    pub provider: Option<Arc<OidcProvider>>,
    /// The user name for each token.
    tokens: HashMap<Digest, String>,
    /// The names of local users and of programs, which a provider cannot give out.
    reserved: Vec<String>,
    stamp: Option<Digest>,
    rules: Vec<AccessRule>,
    /// Those of a newer file that is invalid. Nobody has more than they have there.
    limit: Option<Box<Self>>,
}

impl AllowedUsers {
    pub fn new(settings: &ServeSettings, provider: Option<OidcProvider>, accepts_links: bool) -> Self {
        let users = settings.users.clone().unwrap_or_default();
        let tokens = || settings.tokens.iter().flatten();
        let programs = tokens().filter(|(_, token)| token.user.is_none()).map(|(name, _)| name.to_lowercase());
        let reserved = users.keys().map(|name| name.to_lowercase()).chain(programs).collect();
        Self {
            tokens: tokens()
                .filter_map(|(name, token)| Some((token.sha256.value.parse().ok()?, token.acts_as(name).to_owned())))
                .collect(),
            provider: provider.map(Arc::new),
            stamp: settings.oidc.as_ref().map(oidc::stamp),
            rules: settings.roles.iter().flatten().map(|rule| rule.value.clone()).collect(),
            users,
            accepts_links,
            reserved,
            limit: None,
        }
    }

    /// These users, without all that an invalid file no longer gives them.
    pub fn limited_by(&self, invalid: &ServeSettings) -> Self {
        Self { limit: Some(Box::new(Self::new(invalid, None, self.accepts_links))), ..self.clone() }
    }

    /// Identifies a caller by these settings and by their limit, and keeps what both allow.
    fn within_limit(&self, identify: impl Fn(&Self) -> Result<Caller, HttpProblem>) -> Result<Caller, HttpProblem> {
        let mut caller = identify(self)?;
        let Some(limit) = &self.limit else { return Ok(caller) };
        let allowed = identify(limit)?;
        caller.narrow_to(&allowed);
        // a token may have been given to another user
        if caller.grants.is_empty() || !caller.name.eq_ignore_ascii_case(&allowed.name) {
            return Err(no_role(&caller.name));
        }
        Ok(caller)
    }

    pub async fn check_password(&self, name: &str, password: String) -> Result<UserLogin, HttpProblem> {
        let wrong = || unauthorized("wrong name or password");
        let user = self.users.get(name);
        // an unknown name takes as long as a known one
        let hash = &user.or(self.users.values().next()).ok_or_else(wrong)?.password.value;
        if passwords::verify(password, hash.clone()).await? && user.is_some() {
            return Ok(UserLogin {
                name: name.to_owned(),
                method: LoginMethod::Password { stamp: Digest::of(hash) },
                came: None,
            });
        }
        Err(wrong())
    }

    pub fn by_token(&self, token: &str) -> Result<Caller, HttpProblem> {
        let unknown = || unauthorized("unknown token; tokens are set in serve.yaml");
        self.within_limit(|people| people.local(people.tokens.get(&Digest::of(token)).ok_or_else(unknown)?))
    }

    /// Checks a login against the current settings.
    pub fn by_login(&self, login: &UserLogin) -> Result<Caller, HttpProblem> {
        self.within_limit(|people| people.caller_of(login))
    }

    fn caller_of(&self, UserLogin { name, method, came }: &UserLogin) -> Result<Caller, HttpProblem> {
        let password = self.users.get(name).map(|user| Digest::of(&user.password.value));
        match method {
            LoginMethod::Link if self.accepts_links => {
                let grants = AccessRole::ALL.map(Grant::everywhere).to_vec();
                Ok(Caller { name: name.clone(), groups: Vec::new(), grants, csrf: String::new() })
            }
            LoginMethod::Password { stamp } if Some(*stamp) == password => self.local(name),
            LoginMethod::Oidc { .. } if self.is_reserved(name) => Err(forbidden(format!(
                "the name {name} belongs to a local user or a token, so it cannot use single sign-on"
            ))),
            LoginMethod::Oidc { stamp, groups } if Some(*stamp) == self.stamp => {
                // Keycloak writes groups as paths
                let short = groups.iter().filter_map(|group| group.strip_prefix('/')).map(str::to_owned);
                let groups: Vec<String> = groups.iter().cloned().chain(short).collect();
                self.with_roles(self.spelling(name), &groups).map_err(|refusal| match came {
                    Some(came) => forbidden(format!("{}. The provider sent {came}", refusal.message)),
                    None => refusal,
                })
            }
            _ => Err(unauthorized("this server does not accept that login")),
        }
    }

    /// An address as the settings spell it. Entra ID keeps the capitals of an account, and one person must have one name.
    fn spelling<'a>(&'a self, name: &'a str) -> &'a str {
        let in_rules = self.rules.iter().flat_map(|rule| each(rule.users.as_ref())).map(|user| &user.value);
        let same =
            in_rules.chain(self.tokens.values()).filter(|known| name.contains('@') && known.eq_ignore_ascii_case(name));
        same.min_by_key(|known| (*known != name, *known)).map_or(name, String::as_str)
    }

    pub fn is_reserved(&self, name: &str) -> bool {
        self.reserved.contains(&name.to_lowercase())
    }

    pub fn local(&self, name: &str) -> Result<Caller, HttpProblem> {
        self.with_roles(name, each(self.users.get(name).and_then(|user| user.groups.as_ref())))
    }

    fn with_roles(&self, name: &str, groups: &[String]) -> Result<Caller, HttpProblem> {
        let applies = |rule: &&AccessRule| {
            each(rule.users.as_ref()).iter().any(|user| user.value == name)
                || each(rule.groups.as_ref()).iter().any(|group| groups.contains(&group.value))
        };
        let grants: Vec<Grant> = self.rules.iter().filter(applies).flat_map(grants).collect();
        if grants.is_empty() {
            return Err(no_role(name));
        }
        Ok(Caller { name: name.to_owned(), groups: groups.to_vec(), grants, csrf: String::new() })
    }
}

/// Each role of a rule, in each of its areas, on each of its inventories.
fn grants(rule: &AccessRule) -> Vec<Grant> {
    let or_all = |names: Option<&Sp<NameList>>| match names {
        Some(names) => names.value.iter().map(|name| Some(name.value.clone())).collect(),
        None => vec![None],
    };
    let mut grants = Vec::new();
    for area in or_all(rule.areas.as_ref()) {
        for inventory in or_all(rule.inventories.as_ref()) {
            grants.extend(rule.may.iter().map(|&role| Grant {
                role,
                area: area.clone(),
                inventory: inventory.clone(),
            }));
        }
    }
    grants
}

fn no_role(name: &str) -> HttpProblem {
    forbidden(format!("there is no role for {name}; roles are set in serve.yaml"))
}

pub fn unauthorized(message: impl Into<String>) -> HttpProblem {
    HttpProblem::new(StatusCode::UNAUTHORIZED, message)
}

pub fn forbidden(message: impl Into<String>) -> HttpProblem {
    HttpProblem::new(StatusCode::FORBIDDEN, message)
}
