//! Single sign-on: the authorization code flow of OIDC, with PKCE.
//!
//! The provider is contacted only during a login, so the server starts and local users get in while it is down.

use std::sync::Arc;
use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::{STANDARD, URL_SAFE_NO_PAD};
use ring::digest::{SHA256, digest};
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::Value;
use url::{Url, form_urlencoded};

use super::claims::{IdentityClaims, NameError};
use super::id_token::{self, ExpectedClaims, ProviderKeys, TokenError};
use super::sessions::{LoginMethod, UserLogin};
use super::settings::OidcSettings;
use super::{network, secrets};
use refloat_base::clock::{Clock as _, SystemClock};
use refloat_base::digest::Digest;
use refloat_base::sync::Mutex;
use refloat_http::{self as http, ClientRequest, fetch};
use refloat_notify::{ChannelContext, SettingError};

/// The path of the redirect URI.
pub const CALLBACK: &str = "/login/oidc/callback";

const TIMEOUT: Duration = Duration::from_secs(20);
const DISCOVERY_LASTS: Duration = Duration::from_mins(5);

/// Why single sign-on fails.
#[derive(Debug, thiserror::Error)]
pub enum OidcError {
    #[error("`oidc.client_secret`: {0}")]
    Secret(SettingError),
    #[error("{0}")]
    Http(http::Error),
    #[error("the provider names {0}, which is no https URL")]
    Insecure(String),
    #[error("{url} answered {status} {code:.60}")]
    Refused { url: String, status: u16, code: String },
    #[error("{0} did not answer as OpenID Connect requires")]
    Malformed(Url),
    #[error("the provider calls itself {found}, but `oidc.issuer` is {expected}")]
    OtherIssuer { expected: String, found: String },
    #[error("the ID token {0}")]
    Token(TokenError),
    #[error("{url} describes another person than the ID token")]
    OtherPerson { url: String },
    #[error(transparent)]
    Name(#[from] NameError),
    #[error("{name}; userinfo failed: {userinfo}")]
    NameAndUserinfo { name: NameError, userinfo: Box<Self> },
}

/// One visit to the provider. All of it derives from a secret of the browser, so any controller can finish it, and
/// strangers make the server store nothing.
pub struct LoginAttempt {
    pub next: String,
    state: String,
    nonce: String,
    verifier: String,
}

impl LoginAttempt {
    pub fn new(browser: &str, next: &str) -> Self {
        Self::derive(browser, &secrets::random(), next)
    }

    /// None if the state is not this browser's.
    pub fn resume(browser: &str, state: &str) -> Option<Self> {
        let mut parts = state.split('.');
        let salt = parts.next()?;
        let next = URL_SAFE_NO_PAD.decode(parts.next()?).ok()?;
        let attempt = Self::derive(browser, salt, &String::from_utf8(next).ok()?);
        secrets::same(&attempt.state, state).then_some(attempt)
    }

    fn derive(browser: &str, salt: &str, next: &str) -> Self {
        let public = format!("{salt}.{}", URL_SAFE_NO_PAD.encode(next));
        let derive = |purpose: &str| secrets::derive(browser, &format!("{purpose} {public}"));
        let state = format!("{public}.{}", derive("state"));
        Self { next: next.to_owned(), state, nonce: derive("nonce"), verifier: derive("verifier") }
    }
}

#[derive(Deserialize)]
struct Discovery {
    issuer: String,
    authorization_endpoint: String,
    token_endpoint: String,
    jwks_uri: String,
    userinfo_endpoint: Option<String>,
    token_endpoint_auth_methods_supported: Option<Vec<String>>,
}

#[derive(Deserialize)]
struct Tokens {
    id_token: String,
    access_token: String,
}

pub struct OidcProvider {
    settings: OidcSettings,
    context: ChannelContext,
    discovered: Mutex<Option<(SystemClock, Arc<Discovery>)>>,
}

/// Changes when the names and groups of earlier logins no longer mean the same.
pub fn stamp(settings: &OidcSettings) -> Digest {
    let (name, groups) = claim_names(settings);
    Digest::of_parts([settings.issuer.value.as_str(), settings.client_id.as_str(), name, groups])
}

fn claim_names(settings: &OidcSettings) -> (&str, &str) {
    (settings.name_claim.as_deref().unwrap_or("email"), settings.groups_claim.as_deref().unwrap_or("groups"))
}

impl OidcProvider {
    /// Fails if the secret cannot be read.
    pub fn new(settings: OidcSettings, context: ChannelContext) -> Result<Self, OidcError> {
        let provider = Self { settings, context, discovered: Mutex::default() };
        provider.secret().map(|_| provider)
    }

    /// The provider's authorization URL for this attempt.
    pub async fn login_url(&self, own_url: &str, attempt: &LoginAttempt) -> Result<Url, OidcError> {
        let mut url = endpoint(&self.discover().await?.authorization_endpoint)?;
        let scopes = self.settings.scopes.as_ref().map_or_else(|| "profile email".to_owned(), |all| all.join(" "));
        url.query_pairs_mut()
            .append_pair("response_type", "code")
            .append_pair("client_id", &self.settings.client_id)
            .append_pair("redirect_uri", &format!("{own_url}{CALLBACK}"))
            .append_pair("scope", format!("openid {scopes}").trim_end())
            .append_pair("state", &attempt.state)
            .append_pair("nonce", &attempt.nonce)
            .append_pair("code_challenge", &URL_SAFE_NO_PAD.encode(digest(&SHA256, attempt.verifier.as_bytes())))
            .append_pair("code_challenge_method", "S256");
        Ok(url)
    }

    /// Exchanges the authorization code for a login.
    pub async fn redeem(&self, own_url: &str, attempt: &LoginAttempt, code: &str) -> Result<UserLogin, OidcError> {
        let discovery = self.discover().await?;
        let (authorization, form) = self.token_request(&discovery, own_url, attempt, code)?;
        let tokens: Tokens = self.ask(&discovery.token_endpoint, authorization, Some(form)).await?;
        // read each time, since providers rotate them
        let keys: ProviderKeys = self.ask(&discovery.jwks_uri, None, None).await?;
        let expected =
            ExpectedClaims { issuer: &discovery.issuer, client: &self.settings.client_id, nonce: &attempt.nonce };
        let claims = id_token::verify(&tokens.id_token, &keys, &expected).map_err(OidcError::Token)?;
        self.person(claims, discovery.userinfo_endpoint.as_deref(), &tokens.access_token).await
    }

    /// Asks userinfo for claims that the ID token lacks. If that fails, the user has fewer groups at worst.
    async fn person(&self, token: Value, userinfo: Option<&str>, access_token: &str) -> Result<UserLogin, OidcError> {
        let (name_claim, groups_claim) = claim_names(&self.settings);
        let mut claims = IdentityClaims(vec![token]);
        let mut failure = None;
        if let Some(url) = userinfo
            && (claims.name(name_claim).is_err() || claims.groups(groups_claim).is_none())
        {
            match self.userinfo(url, access_token).await {
                Ok(more) if more["sub"] == claims.0[0]["sub"] => claims.0.push(more),
                Ok(_) => return Err(OidcError::OtherPerson { url: url.to_owned() }),
                Err(error) => {
                    tracing::warn!("the login goes by the ID token alone, since userinfo failed: {error}");
                    failure = Some(error);
                }
            }
        }
        let groups = claims.groups(groups_claim).unwrap_or_default();
        let (name, failure) = match (claims.name(name_claim), failure) {
            (Err(name), Some(error)) => return Err(OidcError::NameAndUserinfo { name, userinfo: error.into() }),
            (name, failure) => (name?, failure.map(|error| format!(", and userinfo failed: {error}"))),
        };
        Ok(UserLogin {
            name,
            method: LoginMethod::Oidc { stamp: stamp(&self.settings), groups },
            came: Some(format!("{}{}", claims.about_groups(groups_claim), failure.unwrap_or_default())),
        })
    }

    /// A signed response, or a proxy's page, is an error.
    async fn userinfo(&self, url: &str, access_token: &str) -> Result<Value, OidcError> {
        let answer: Value = self.ask(url, Some(format!("Bearer {access_token}")), None).await?;
        if answer["sub"].is_null() { Err(OidcError::Malformed(endpoint(url)?)) } else { Ok(answer) }
    }

    /// The header `Authorization`, and the body.
    fn token_request(
        &self,
        discovery: &Discovery,
        own_url: &str,
        attempt: &LoginAttempt,
        code: &str,
    ) -> Result<(Option<String>, String), OidcError> {
        let mut form = form_urlencoded::Serializer::new(String::new());
        form.append_pair("grant_type", "authorization_code")
            .append_pair("code", code)
            .append_pair("redirect_uri", &format!("{own_url}{CALLBACK}"))
            .append_pair("code_verifier", &attempt.verifier);
        let client = &self.settings.client_id;
        let methods = discovery.token_endpoint_auth_methods_supported.as_ref();
        match self.secret()? {
            Some(secret) if methods.is_none_or(|all| all.iter().any(|method| method == "client_secret_basic")) => {
                let encode = |text: &str| form_urlencoded::byte_serialize(text.as_bytes()).collect::<String>();
                let basic = STANDARD.encode(format!("{}:{}", encode(client), encode(&secret)));
                Ok((Some(format!("Basic {basic}")), form.finish()))
            }
            secret => {
                form.append_pair("client_id", client).extend_pairs(secret.map(|secret| ("client_secret", secret)));
                Ok((None, form.finish()))
            }
        }
    }

    fn secret(&self) -> Result<Option<String>, OidcError> {
        let secret = self.settings.client_secret.as_ref().map(|source| self.context.read(&source.value));
        secret.transpose().map_err(OidcError::Secret)
    }

    async fn discover(&self) -> Result<Arc<Discovery>, OidcError> {
        let known = self
            .discovered
            .lock()
            .as_ref()
            .filter(|(since, _)| since.elapsed() < DISCOVERY_LASTS)
            .map(|(_, discovery)| Arc::clone(discovery));
        if let Some(discovery) = known {
            return Ok(discovery);
        }
        let issuer = &self.settings.issuer.value;
        let url = format!("{}/.well-known/openid-configuration", issuer.trim_end_matches('/'));
        let discovery: Arc<Discovery> = Arc::new(self.ask(&url, None, None).await?);
        if discovery.issuer != *issuer {
            return Err(OidcError::OtherIssuer { expected: issuer.clone(), found: discovery.issuer.clone() });
        }
        *self.discovered.lock() = Some((SystemClock::default(), Arc::clone(&discovery)));
        Ok(discovery)
    }

    /// Reads JSON; with a form, by POST.
    async fn ask<T: DeserializeOwned>(
        &self,
        url: &str,
        authorization: Option<String>,
        form: Option<String>,
    ) -> Result<T, OidcError> {
        let url = endpoint(url)?;
        let mut headers = Vec::new();
        headers.extend(authorization.map(|value| ("authorization".to_owned(), value)));
        headers
            .extend(form.as_ref().map(|_| ("content-type".to_owned(), "application/x-www-form-urlencoded".to_owned())));
        let method = if form.is_some() { "POST" } else { "GET" };
        let ca = self.settings.ca.as_ref().map(|file| self.context.path(file));
        let request =
            ClientRequest { method, url: url.as_str(), headers, body: form, ca: ca.as_deref(), timeout: TIMEOUT };
        let answer = fetch(request, self.context.variables).await.map_err(OidcError::Http)?;
        let json: Value = serde_json::from_str(&answer.body).unwrap_or_default();
        if answer.status != 200 {
            // only the code: a description may repeat the secret
            let code = json["error"].as_str().unwrap_or("without a reason");
            let code = json["error_codes"][0]
                .as_u64()
                .map_or_else(|| code.to_owned(), |number| format!("{code} AADSTS{number}"));
            return Err(OidcError::Refused { url: url.into(), status: answer.status, code });
        }
        serde_json::from_value(json).map_err(|_| OidcError::Malformed(url))
    }
}

fn endpoint(url: &str) -> Result<Url, OidcError> {
    network::secure_url(url).ok_or_else(|| OidcError::Insecure(url.to_owned()))
}
