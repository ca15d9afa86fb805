//! Sessions and one-time links. The journal has only the hashes of their secrets.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::secrets;
use refloat_base::clock::{Clock as _, SystemClock, Timestamp};
use refloat_base::digest::Digest;
use refloat_journal::{Journal, JournalError};

const SESSIONS: &str = "sessions";
const LINKS: &str = "login links";
const LINK_LASTS: Duration = Duration::from_hours(1);

/// Kind and key of the URL of the last server that accepted links.
const LINK_SERVER: (&str, &str) = ("server", "link url");

/// An authenticated user.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct UserLogin {
    pub name: String,
    pub method: LoginMethod,
    /// Describes the groups that the provider just sent, for the message of a refusal.
    #[serde(skip)]
    pub came: Option<String>,
}

/// The login method. A session ends when the settings behind `stamp` change.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum LoginMethod {
    Link,
    Password { stamp: Digest },
    Oidc { stamp: Digest, groups: Vec<String> },
}

#[derive(Serialize, Deserialize)]
struct Stored {
    login: UserLogin,
    began: Timestamp,
}

fn key(secret: &str) -> String {
    Digest::of(secret).to_string()
}

fn unexpired(document: Value, lasts: Duration) -> Option<UserLogin> {
    let Stored { login, began } = serde_json::from_value(document).ok()?;
    (SystemClock::default().now().since(began) < lasts).then_some(login)
}

/// Stores a login under a new secret, and removes the expired ones of its kind.
async fn store(journal: &Journal, kind: &str, login: UserLogin, lasts: Duration) -> Result<String, JournalError> {
    for (key, document) in journal.documents(kind).await? {
        if unexpired(document, lasts).is_none() {
            journal.remove(kind, &key).await?;
        }
    }
    let began = SystemClock::default().now();
    let secret = secrets::random();
    journal.put(kind, &key(&secret), &json!(Stored { login, began })).await?;
    Ok(secret)
}

/// Returns the secret for the cookie.
pub(super) async fn begin(journal: &Journal, login: UserLogin, lasts: Duration) -> Result<String, JournalError> {
    store(journal, SESSIONS, login, lasts).await
}

pub(super) async fn find(journal: &Journal, secret: &str, lasts: Duration) -> Result<Option<UserLogin>, JournalError> {
    Ok(journal.get(SESSIONS, &key(secret)).await?.and_then(|document| unexpired(document, lasts)))
}

pub(super) async fn end(journal: &Journal, secret: &str) -> Result<(), JournalError> {
    journal.remove(SESSIONS, &key(secret)).await
}

/// Records the base URL of new links.
pub async fn accept_links(journal: &Journal, url: &str) -> Result<(), JournalError> {
    journal.put(LINK_SERVER.0, LINK_SERVER.1, &json!(url)).await
}

/// A link that logs in once. None if no server has accepted links on this journal.
pub async fn new_link(journal: &Journal, name: String) -> Result<Option<String>, JournalError> {
    let Some(Value::String(url)) = journal.get(LINK_SERVER.0, LINK_SERVER.1).await? else { return Ok(None) };
    let secret = store(journal, LINKS, UserLogin { name, method: LoginMethod::Link, came: None }, LINK_LASTS).await?;
    Ok(Some(format!("{url}/login/link?code={secret}")))
}

/// If a link is used concurrently, only one request gets the login.
pub(super) async fn use_link(journal: &Journal, secret: &str) -> Result<Option<UserLogin>, JournalError> {
    let Some(document) = journal.get(LINKS, &key(secret)).await? else { return Ok(None) };
    let is_first = journal.swap(LINKS, &key(secret), Some(&document), None).await?;
    Ok(if is_first { unexpired(document, LINK_LASTS) } else { None })
}
