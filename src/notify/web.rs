//! Posts to the services that take JSON over HTTP.

use std::time::Duration;

use ring::hmac;
use schemars::JsonSchema;
use serde::Deserialize;
use serde_json::json;

use super::failure::{DeliveryFailure, TIMEOUT};
use super::message::{Message, MessageStatus, Topic};
use super::source::{ChannelContext, ChannelSecret, ChannelValue, validate_secret};
use refloat_base::clock::{Clock as _, SystemClock, Timestamp};
use refloat_base::diag::Diagnostics;
use refloat_base::digest::hex;
use refloat_base::secret::Redactor;
use refloat_base::words::clip;
use refloat_http::{ClientRequest, HttpExchange, RequestTarget, fetch, is_url};
use refloat_text::Sp;

const PAGERDUTY: &str = "https://events.pagerduty.com/v2/enqueue";
/// The pause after a rate limit that names none.
const PAUSE: Duration = Duration::from_secs(5);

/// Why nothing is posted to a URL. It is not quoted, since it may be a secret.
#[derive(Debug, thiserror::Error)]
pub enum WebhookUrlError {
    #[error("invalid URL: expected https://HOST/PATH")]
    Invalid,
    #[error("invalid URL: what follows `#` would not be sent; write `%23` for this character")]
    Fragment,
    #[error("this is the URL of a Teams workflow, which would accept the message and drop it; use the service `teams`")]
    Teams,
}

/// Refuses a URL that would not be used whole.
pub fn check_url(url: &str) -> Result<(), WebhookUrlError> {
    if url.contains('#') {
        return Err(WebhookUrlError::Fragment);
    }
    is_url(url).then_some(()).ok_or(WebhookUrlError::Invalid)
}

pub(super) fn validate_url(source: &Sp<ChannelValue>, diags: &Diagnostics) {
    match source.written().map(check_url) {
        None => validate_secret(source, diags),
        Some(Err(why)) => {
            let help = "write `https://HOST/PATH`, `{ env: NAME }` or `{ file: PATH }`";
            diags.error("wrong-value", source.span, why.to_string()).help(help);
        }
        Some(Ok(())) => {}
    }
}

#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[schemars(deny_unknown_fields)]
pub(super) struct Slack {
    /// The URL of the incoming webhook. Keep it secret: it is enough to post.
    url: Sp<ChannelValue>,
}

impl Slack {
    pub(super) fn validate(&self, diags: &Diagnostics) {
        validate_url(&self.url, diags);
        if self.url.written().is_some_and(is_of_teams) {
            diags.error("wrong-value", self.url.span, WebhookUrlError::Teams.to_string());
        }
    }

    pub(super) fn url(&self) -> &ChannelValue {
        &self.url
    }

    pub(super) async fn send(
        &self,
        message: &Message,
        ca: Option<&str>,
        context: &ChannelContext,
    ) -> Result<(), DeliveryFailure> {
        let url = context.read(&self.url)?;
        if is_of_teams(&url) {
            return Err(WebhookUrlError::Teams.to_string().into());
        }
        let text = in_chat(&format!("{}\n\n{}", message.headline(), message.body()));
        let body = json!({ "text": text, "mrkdwn": false, "unfurl_links": false, "unfurl_media": false });
        post(&url, body.to_string(), None, ca, context).await
    }
}

/// Workflows have many host names, and one path.
fn is_of_teams(url: &str) -> bool {
    url.contains("/triggers/manual/paths/invoke")
}

/// Escapes mentions and disguised links. Other chats ignore `mrkdwn`; a zero-width space works there.
fn in_chat(text: &str) -> String {
    // some apps keep `&amp;` in a link
    let word = |word: &str| if is_url(word.trim_end()) { word.to_owned() } else { word.replace('&', "&amp;") };
    let text = text
        .split_inclusive(char::is_whitespace)
        .map(word)
        .collect::<String>()
        .replace('<', "&lt;")
        .replace('>', "&gt;");
    text.replace('@', "@\u{200b}").replace("](", "]\u{200b}(")
}

#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[schemars(deny_unknown_fields)]
pub(super) struct PagerDuty {
    /// The integration key of the service.
    #[schemars(with = "ChannelSecret")]
    routing_key: Sp<ChannelValue>,
    /// Another endpoint, such as that of the EU region.
    url: Option<Sp<ChannelValue>>,
}

impl PagerDuty {
    pub(super) fn validate(&self, diags: &Diagnostics) {
        validate_secret(&self.routing_key, diags);
        self.url.as_ref().inspect(|url| validate_url(url, diags));
    }

    pub(super) fn url(&self) -> Option<&ChannelValue> {
        self.url.as_deref()
    }

    pub(super) async fn send(
        &self,
        message: &Message,
        ca: Option<&str>,
        context: &ChannelContext,
    ) -> Result<(), DeliveryFailure> {
        let url = self.url.as_ref().map_or_else(|| Ok(PAGERDUTY.to_owned()), |url| context.read(url))?;
        let key = context.read(&self.routing_key)?;
        let event = |action: &str| json!({ "routing_key": key, "event_action": action, "dedup_key": message.key });
        if message.status != MessageStatus::Resolved {
            let severity = match message.status {
                MessageStatus::Test => "info",
                _ if message.topics.contains(&Topic::Outage) => "critical",
                _ if message.topics.contains(&Topic::Failure) => "error",
                _ => "warning",
            };
            let mut trigger = event("trigger");
            trigger["client"] = json!("refloat");
            // the text shows where a link leads
            trigger["links"] = message.links().map(|(line, url)| json!({ "href": url, "text": line })).collect();
            trigger["payload"] = json!({
                "summary": message.subject,
                "source": message.hosts.first().or(message.about.inventory.as_ref()).unwrap_or(&context.controller),
                "severity": severity,
                "timestamp": message.at.rfc3339(),
                "custom_details": { "text": message.text },
            });
            for (field, value) in [("group", message.about.inventory.as_deref()), ("component", message.areas().next())]
            {
                if let Some(value) = value {
                    trigger["payload"][field] = json!(value);
                }
            }
            post(&url, trigger.to_string(), None, ca, context).await?;
        }
        if message.status != MessageStatus::Firing {
            post(&url, event("resolve").to_string(), None, ca, context).await?;
        }
        Ok(())
    }
}

#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[schemars(deny_unknown_fields)]
pub(super) struct Webhook {
    /// The URL to post to.
    url: Sp<ChannelValue>,
    /// The key of the signature in the header `X-Refloat-Signature`.
    #[schemars(with = "ChannelSecret")]
    secret: Sp<ChannelValue>,
}

impl Webhook {
    pub(super) fn validate(&self, diags: &Diagnostics) {
        validate_url(&self.url, diags);
        validate_secret(&self.secret, diags);
    }

    pub(super) fn url(&self) -> &ChannelValue {
        &self.url
    }

    pub(super) async fn send(
        &self,
        message: &Message,
        ca: Option<&str>,
        context: &ChannelContext,
    ) -> Result<(), DeliveryFailure> {
        let mut body = json!(message);
        body["at"] = json!(message.at.rfc3339());
        body["id"] = json!(message.id());
        body["controller"] = json!(context.controller);
        post(&context.read(&self.url)?, format!("{body}\n"), Some(&context.read(&self.secret)?), ca, context).await
    }
}

/// Posts JSON with a signature, and without a proxy.
pub async fn post_signed(url: &str, body: String, key: &str) -> Result<(), DeliveryFailure> {
    accepted(&fetch(request(url, body, Some(key))?, |_| None).await?, &Redactor::default())
}

pub(super) async fn post(
    url: &str,
    body: String,
    key: Option<&str>,
    ca: Option<&str>,
    context: &ChannelContext,
) -> Result<(), DeliveryFailure> {
    let ca = ca.map(|ca| context.path(ca));
    let request = ClientRequest { ca: ca.as_deref(), ..request(url, body, key)? };
    accepted(&fetch(request, context.variables).await?, &context.redactor)
}

fn request<'a>(url: &'a str, body: String, key: Option<&str>) -> Result<ClientRequest<'a>, DeliveryFailure> {
    check_url(url).map_err(|why| why.to_string())?;
    let mut headers = vec![("Content-Type".to_owned(), "application/json".to_owned())];
    headers.extend(key.map(|key| ("X-Refloat-Signature".to_owned(), signature(key, &body))));
    Ok(ClientRequest { method: "POST", url, headers, body: Some(body), ca: None, timeout: TIMEOUT })
}

fn signature(key: &str, body: &str) -> String {
    let tag = hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, key.as_bytes()), body.as_bytes());
    format!("sha256={}", hex(tag.as_ref()))
}

fn accepted(answer: &HttpExchange, redactor: &Redactor) -> Result<(), DeliveryFailure> {
    let why = |help: &str| {
        // error pages repeat the path, which is the secret of a chat's URL
        answer.url.split(['/', '?', '=', '&']).skip(3).for_each(|part| redactor.learn_part(part));
        let login = RequestTarget::parse(&answer.url).and_then(|target| target.login);
        login.iter().flat_map(|login| login.split(':')).for_each(|part| redactor.learn_part(part));
        let said = format!("HTTP {} {}", answer.status, redactor.redact(answer.body.as_str()));
        format!("{}{help}", clip(&said))
    };
    Err(match (answer.status, retry_after(answer)) {
        (200..300, _) => return Ok(()),
        (429, pause) | (503, pause @ Some(_)) => DeliveryFailure::RateLimited(pause.unwrap_or(PAUSE)),
        (300..=399, _) => DeliveryFailure::Channel(why("; refloat follows no redirect, so use the final URL")),
        (401 | 403 | 404 | 410, _) => {
            DeliveryFailure::Channel(why("; check that the URL and its secret are still valid"))
        }
        (408 | 501.., _) => DeliveryFailure::Unavailable(why("")),
        (500, _) => DeliveryFailure::ServerError(why("")),
        _ => DeliveryFailure::Message(why("")),
    })
}

/// `Retry-After` is a number of seconds, or a date.
fn retry_after(answer: &HttpExchange) -> Option<Duration> {
    let (_, value) = answer.headers.iter().find(|(name, _)| name == "retry-after")?;
    value.parse().ok().map(Duration::from_secs).or_else(|| {
        let date = jiff::fmt::rfc2822::DateTimeParser::new().parse_timestamp(value).ok()?;
        Some(Timestamp(date.as_millisecond()).since(SystemClock::default().now()))
    })
}
