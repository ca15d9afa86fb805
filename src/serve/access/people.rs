//! From a token or a login to a caller with roles.

use std::collections::HashMap;

use axum::http::StatusCode;
use indexmap::IndexMap;

use super::sessions::{Login, Method};
use super::settings::{Rule, User, each};
use super::{oidc, passwords};
use crate::base::digest::Digest;
use crate::serve::caller::{Caller, Grant, Role};
use crate::serve::problem::Problem;
use crate::serve::settings::Settings;

/// Everybody whom the settings let in.
pub struct People {
    pub users: IndexMap<String, User>,
    pub accepts_links: bool,
    /// As whom each token acts.
    tokens: HashMap<Digest, String>,
    /// The names of local users and of programs, which a provider cannot give out.
    reserved: Vec<String>,
    provider: Option<Digest>,
    rules: Vec<Rule>,
}

impl People {
    pub fn new(settings: &Settings, accepts_links: bool) -> Self {
        let users = settings.users.clone().unwrap_or_default();
        let tokens = || settings.tokens.iter().flatten();
        let programs = tokens().filter(|(_, token)| token.user.is_none()).map(|(name, _)| name.to_lowercase());
        let reserved = users.keys().map(|name| name.to_lowercase()).chain(programs).collect();
        Self {
            tokens: tokens()
                .filter_map(|(name, token)| Some((token.sha256.value.parse().ok()?, token.acts_as(name).to_owned())))
                .collect(),
            provider: settings.oidc.as_ref().map(oidc::stamp),
            rules: settings.roles.iter().flatten().map(|rule| rule.value.clone()).collect(),
            users,
            accepts_links,
            reserved,
        }
    }

    pub async fn check_password(&self, name: &str, password: String) -> Result<Login, Problem> {
        let wrong = || unauthorized("wrong name or password");
        let user = self.users.get(name);
        // an unknown name takes as long as a known one
        let hash = &user.or(self.users.values().next()).ok_or_else(wrong)?.password.value;
        if passwords::verify(password, hash.clone()).await? && user.is_some() {
            return Ok(Login { name: name.to_owned(), method: Method::Password { stamp: Digest::of(hash) } });
        }
        Err(wrong())
    }

    pub fn by_token(&self, token: &str) -> Result<Caller, Problem> {
        let unknown = || unauthorized("unknown token; the server reads `tokens` from serve.yaml when it starts");
        self.local(self.tokens.get(&Digest::of(token)).ok_or_else(unknown)?)
    }

    /// Judges a login by today's settings.
    pub fn by_login(&self, Login { name, method }: &Login) -> Result<Caller, Problem> {
        let password = self.users.get(name).map(|user| Digest::of(&user.password.value));
        match method {
            Method::Link if self.accepts_links => {
                let grants = Role::ALL.map(|role| Grant { role, area: None }).to_vec();
                Ok(Caller { name: name.clone(), groups: Vec::new(), grants, csrf: String::new() })
            }
            Method::Password { stamp } if Some(*stamp) == password => self.local(name),
            Method::Oidc { .. } if self.reserved.contains(&name.to_lowercase()) => Err(forbidden(format!(
                "the name {name} belongs to a local user or a token, so it cannot use single sign-on"
            ))),
            Method::Oidc { stamp, groups } if Some(*stamp) == self.provider => self.with_roles(name, groups),
            _ => Err(unauthorized("this server does not accept that login")),
        }
    }

    fn local(&self, name: &str) -> Result<Caller, Problem> {
        self.with_roles(name, each(self.users.get(name).and_then(|user| user.groups.as_ref())))
    }

    fn with_roles(&self, name: &str, groups: &[String]) -> Result<Caller, Problem> {
        let applies = |rule: &&Rule| {
            each(rule.users.as_ref()).iter().any(|user| user.value == name)
                || each(rule.groups.as_ref()).iter().any(|group| groups.contains(&group.value))
        };
        let mut grants = Vec::new();
        for rule in self.rules.iter().filter(applies) {
            let areas = match &rule.areas {
                Some(areas) => areas.value.iter().map(|area| Some(area.value.clone())).collect(),
                None => vec![None],
            };
            for area in areas {
                grants.extend(rule.may.iter().map(|&role| Grant { role, area: area.clone() }));
            }
        }
        if grants.is_empty() {
            return Err(forbidden(format!("there is no role for {name}; roles are set in serve.yaml")));
        }
        Ok(Caller { name: name.to_owned(), groups: groups.to_vec(), grants, csrf: String::new() })
    }
}

pub fn unauthorized(message: impl Into<String>) -> Problem {
    Problem::new(StatusCode::UNAUTHORIZED, message)
}

pub fn forbidden(message: impl Into<String>) -> Problem {
    Problem::new(StatusCode::FORBIDDEN, message)
}
