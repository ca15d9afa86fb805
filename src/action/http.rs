//! `http`: sends a request from the host, as the probe does ([`reach`]). GET and HEAD only read. Redirects are not
//! followed, and fail unless `ok_status` lists them.
//!
//! The host claims the unit before the request is sent, and never records it as done, so a resumed run asks the
//! operator to check. A request that was sent and not answered is `unknown`, unless it is `idempotent`. A cancel waits
//! for the response or the timeout. If the host sends the request itself, that request is the claimed work.

use indexmap::IndexMap;
use schemars::JsonSchema;
use serde::Deserialize;

use crate::reach::{
    self, NoResponseCause, RenderedRequest, RequestParts, RequestTemplate, RoutedRequest, UnansweredRequest,
};
use crate::supply::LikelySupply;
use crate::words::clip;
use refloat_base::BoxFuture;
use refloat_base::diag::Diagnostics;
use refloat_base::digest::Digest;
use refloat_base::ids;
use refloat_base::reason::ReasonCode;
use refloat_http::HttpExchange;
use refloat_template::{AnyText, DataTemplate, EvalError, Plain, Text, Url, Value};
use refloat_text::{self as text, OneOrMany, Sp, Tree};
use refloat_transport::{CommandAnswer, HostCommand, HostReader, HostWriter, LinkError, UnitWork};

use super::OutputText;
use super::check::{HostEffects, Prediction};
use super::leaf::{ActionEntry, Decode};
use super::simulated::bad;
use super::{
    Action, ActionContext, ActionDescription, ActionError, ActionOutput, ActionResult, BuiltInScript, LogsToMark,
    PreparedAction, RerunEffect, StepLogin,
};

const METHODS: &[&str] = &["GET", "HEAD", "POST", "PUT", "PATCH", "DELETE"];

/// A request and its accepted statuses.
#[derive(Debug)]
pub struct HttpAction {
    asked: RequestTemplate,
    method: &'static str,
    body: Body,
    /// Empty: 200 to 299.
    ok_status: Vec<u16>,
    idempotent: bool,
}

#[derive(Debug)]
enum Body {
    None,
    Text(Text<Plain>),
    Json(DataTemplate),
}

/// A request from the host.
#[derive(Deserialize, JsonSchema)]
#[schemars(rename = "http", deny_unknown_fields, transform = super::reach::url_or_api)]
struct Fields {
    /// The URL, as the host sees it.
    url: Option<Text<Url>>,
    /// Instead of a URL: a known API, found by its variables (`CONSUL_HTTP_ADDR`, …) or at its usual address.
    #[schemars(with = "Option<super::schema::ApiForm>")]
    api: Option<Sp<String>>,
    /// Beside `api`: the path, such as `/v1/agent/leave`.
    path: Option<Text<Url>>,
    /// GET by default; anything but GET and HEAD changes something.
    method: Option<Sp<String>>,
    /// The query of the URL, which is encoded for you. A list repeats a name, and null omits it.
    #[serde(default)]
    query: IndexMap<String, OneOrMany<Text<Plain>>>,
    /// Headers; null omits one.
    #[serde(default)]
    headers: IndexMap<String, Text<Plain>>,
    /// The body.
    body: Option<Text<Plain>>,
    /// A value to send as JSON.
    json: Option<Tree>,
    /// The user of a basic login.
    user: Option<Text<Plain>>,
    /// The password of `user`.
    password: Option<Text<Plain>>,
    /// The CA certificate, a file on the host.
    ca: Option<Text<Plain>>,
    /// The client certificate, a file on the host.
    cert: Option<Text<Plain>>,
    /// The key of `cert`, if it is in another file.
    key: Option<Text<Plain>>,
    /// The status codes that count as success; 200 to 299 by default.
    ok_status: Option<OneOrMany<Sp<u16>>>,
    /// Whether a second request does no harm; then the step may have `retry`.
    #[serde(default)]
    idempotent: bool,
}

pub(super) const ENTRY: ActionEntry = ActionEntry {
    key: "http",
    about: "Sends an HTTP request from the host.",
    effect: "GET and HEAD only read; any other method acts each time, unless it is `idempotent`",
    example: "id: leave\nhosts: web\nhttp: { url: \"http://127.0.0.1:8080/leave\", method: PUT }\nundo: none\nwhy: the next start joins again\n",
    schema: |g| g.subschema_for::<Fields>(),
    decode: Decode::Action(decode),
    simulated: &[("request", |call, _| CommandAnswer {
        stdout: call.arg(0).into(),
        ..bad(SENT, "a request was sent")
    })],
};

fn decode(tree: &Tree, diags: &Diagnostics) -> Option<Box<dyn Action>> {
    let fields: Fields = text::decode(tree, diags)?;
    let Fields {
        url,
        api,
        path,
        query,
        method,
        headers,
        body,
        json,
        user,
        password,
        ca,
        cert,
        key,
        ok_status,
        idempotent,
    } = fields;
    let word = method.as_ref().map_or("GET", |method| method.value.as_str());
    let found = METHODS.iter().find(|known| **known == word);
    if let (None, Some(method)) = (found, &method) {
        let message = format!("unknown method `{word}`: expected one of {}", METHODS.join(", "));
        diags.error("unknown-value", method.span, message);
    }
    for (key, other) in [("body", "json"), ("json", "body")] {
        let Some(span) = text::key_span(tree, key) else { continue };
        if matches!(found, Some(&"GET" | &"HEAD")) {
            diags
                .error("not-together", span, format!("a {word} request has no `{key}`"))
                .help("write `method: PUT`, `POST`, `PATCH` or `DELETE`");
        }
        if key == "json" && text::key_span(tree, other).is_some() {
            diags.error("not-together", span, "`json` beside `body`: a request has one body");
        }
    }
    let ok_status = reach::statuses(ok_status, diags);
    if let Some(text) = &body {
        unquoted(text, &headers, diags);
    }
    let body = match (body, json) {
        (Some(text), _) => Body::Text(text),
        (None, Some(tree)) => Body::Json(DataTemplate::from_tree(&tree)),
        (None, None) => Body::None,
    };
    let asked = RequestTemplate::decode(
        RequestParts { url, api, path, query, headers, user, password, ca, cert, key },
        tree,
        diags,
    );
    Some(Box::new(HttpAction { asked, method: found.unwrap_or(&"GET"), body, ok_status, idempotent }))
}

/// Reports unescaped values in a plain `body` that is JSON or a URL-encoded form.
fn unquoted(body: &Text<Plain>, headers: &IndexMap<String, Text<Plain>>, diags: &Diagnostics) {
    let Sp { value, span } = body.source();
    let says = |word: &str| {
        let of_kind = |(name, text): (&String, &Text<Plain>)| {
            name.eq_ignore_ascii_case("content-type") && text.source().to_ascii_lowercase().contains(word)
        };
        headers.iter().any(of_kind)
    };
    let bare = !body.insertions_without(&["json", "url", "raw"]).is_empty();
    let help = match value.trim_start().chars().next() {
        _ if !bare => return,
        Some('{' | '[') => "write the document below `json:`: values are escaped there, and the header is set",
        _ if says("json") => "write the document below `json:`: values are escaped there, and the header is set",
        _ if says("urlencoded") => "write `{{url(x)}}` for each value",
        _ => return,
    };
    let message = "a value in this body is not escaped for its format";
    diags.error("body-unquoted", *span, message).help(help);
}

impl Action for HttpAction {
    fn key(&self) -> &'static str {
        "http"
    }

    fn likely_supplies(&self) -> Option<Vec<LikelySupply>> {
        Some(vec![LikelySupply::Processes])
    }

    fn effect(&self) -> RerunEffect {
        match self.method {
            "GET" | "HEAD" => RerunEffect::Reads,
            _ if self.idempotent => RerunEffect::Idempotent,
            _ => RerunEffect::Once,
        }
    }

    fn reads_secret(&self) -> bool {
        self.effect() == RerunEffect::Reads && self.asked.reads_secret()
    }

    fn outputs(&self) -> &'static [&'static str] {
        &["status", "headers", "body", "value", "changed"]
    }

    fn texts<'a>(&'a self, visit: &mut dyn FnMut(&'a dyn AnyText)) {
        self.asked.texts(visit);
        match &self.body {
            Body::None => {}
            Body::Text(text) => visit(text),
            Body::Json(data) => data.texts(visit),
        }
    }

    fn brief(&self) -> String {
        format!("{} {}", self.method, self.asked.describe())
    }

    fn describe(&self) -> ActionDescription {
        let what = format!("sends {} {}", self.method, self.asked.describe());
        match &self.body {
            Body::Text(text) => ActionDescription::with(format!("{what} with this"), text.source()),
            Body::Json(_) => ActionDescription::new(format!("{what} with a JSON document")),
            Body::None => ActionDescription::new(what),
        }
    }

    fn prepare(&self, cx: &ActionContext<'_>) -> Result<Box<dyn PreparedAction>, EvalError> {
        if self.effect() != RerunEffect::Reads {
            self.asked.refuse_widening(cx.scope)?;
        }
        let mut headers = self.asked.headers(cx.scope)?;
        let body = match &self.body {
            Body::None => None,
            Body::Text(text) => Some(cx.render_hidden(text)?),
            Body::Json(data) => {
                if !headers.iter().any(|(name, _)| name.eq_ignore_ascii_case("content-type")) {
                    headers.push(("content-type".to_owned(), "application/json".to_owned()));
                }
                Some(data.known(cx.scope)?.json_text()?)
            }
        };
        let to = self.asked.target(cx.scope, &|rendered| cx.visible(rendered))?;
        let files = self.asked.files(cx.scope)?;
        Ok(Box::new(Request {
            sending: RenderedRequest { method: self.method, to, headers, body, files },
            reads: self.effect() == RerunEffect::Reads,
            once: self.effect() == RerunEffect::Once,
            ok_status: self.ok_status.clone(),
            login: cx.login.clone(),
            // the claim runs as the login user
            work: HostCommand { timeout: cx.timeout, ..HostCommand::default() }.into(),
        }))
    }
}

/// A rendered request.
#[derive(Debug)]
struct Request {
    sending: RenderedRequest,
    reads: bool,
    /// Whether a second request may have a second effect.
    once: bool,
    ok_status: Vec<u16>,
    login: StepLogin,
    work: UnitWork,
}

/// The exit code of a request that the host only records: the controller sends it.
pub const SENT: i32 = 75;

/// The claimed script: it records only that the unit began, and the sender's nonce.
const CLAIM: &str = "echo \"$1\"
echo 'the controller sent a request; this host does not know its result' >&2; exit 75";

impl Request {
    /// Sends the request under a claim, which also notes the log positions. The host sends it as the claimed work, or
    /// else the controller sends it after the claim.
    async fn once(
        &self,
        opened: Result<RoutedRequest, NoResponseCause>,
        writer: &HostWriter<'_>,
        logs: LogsToMark,
    ) -> Result<Result<HttpExchange, UnansweredRequest>, ActionError> {
        let look = writer.look();
        let work = UnitWork { cursors: logs.sources, ..self.work.clone() };
        let there = opened.as_ref().ok().and_then(|opened| opened.as_work(&work));
        let mark = ids::nonce();
        let claim = BuiltInScript::new("request", CLAIM, &[&mark]).work(&work);
        let done = writer.run(there.as_ref().unwrap_or(&claim), logs.noted).await?;
        let opened = match opened {
            Ok(opened) if there.is_some() => return Ok(opened.heard(done.into(), look).await),
            opened => opened,
        };
        let done = super::stopped(done, &claim)?;
        if done.exit != SENT {
            return Err(ActionError::failed(format!("not sent: {}", clip(&String::from_utf8_lossy(&done.stderr)))));
        }
        if String::from_utf8_lossy(&done.stdout).trim() != mark && self.once {
            let why = NoResponseCause::Unasked("it was sent before, and its answer is unknown".to_owned());
            return Ok(Err(UnansweredRequest { sent: true, why }));
        }
        match opened {
            Ok(opened) => Ok(opened.exchange(look, self.work.timeout).await),
            Err(why) => Ok(Err(UnansweredRequest { sent: false, why })),
        }
    }
}

impl PreparedAction for Request {
    fn makes(&self) -> HostEffects {
        HostEffects::order()
    }

    fn summary(&self) -> String {
        let RenderedRequest { method, to, body, .. } = &self.sending;
        let size = body.as_ref().map(|body| format!(" ({} bytes)", body.len())).unwrap_or_default();
        format!("{method} {to}{size}")
    }

    fn body(&self) -> String {
        let RenderedRequest { method, to, headers, body, files } = &self.sending;
        // headers and bodies may hold secrets
        let parts = headers.iter().flat_map(|(name, value)| [name.clone(), Digest::of(value).to_string()]);
        let body = body.as_ref().map(|body| Digest::of(body).to_string()).unwrap_or_default();
        let more = [(*method).to_owned(), to.to_string(), body, files.ca.clone().unwrap_or_default()];
        // added only if set, so that digests from older versions stay valid
        let client = files.cert.iter().chain(&files.key).cloned();
        super::body(&self.work, &more.into_iter().chain(client).chain(parts).collect::<Vec<_>>())
    }

    fn check<'a>(&'a self, _look: &'a dyn HostReader) -> BoxFuture<'a, Result<Prediction, ActionError>> {
        Box::pin(async { Ok(Prediction::WouldRun(self.summary())) })
    }

    fn apply<'a>(
        &'a self,
        writer: &'a HostWriter<'a>,
        logs: LogsToMark,
    ) -> BoxFuture<'a, Result<ActionResult, ActionError>> {
        Box::pin(async move {
            let look = writer.look();
            let timeout = self.work.timeout;
            let opened = reach::open(&self.sending, look, &self.login, timeout).await;
            let answer = match opened {
                Ok(opened) if self.reads && logs.sources.is_empty() => opened.exchange(look, timeout).await,
                Err(why) if self.reads => Err(UnansweredRequest { sent: false, why }),
                opened => self.once(opened, writer, logs).await?,
            };
            let answer = match answer {
                Ok(answer) => answer,
                Err(UnansweredRequest { sent: true, why }) if !self.reads => {
                    let reason = format!("{why}; the request was sent, so it may have taken effect");
                    // an idempotent request counts as failed, so that `retry` applies
                    return Err(if self.once {
                        LinkError::Lost { reason }.into()
                    } else {
                        ActionError::failed(reason)
                    });
                }
                Err(UnansweredRequest { why, .. }) => {
                    let reason = why.to_string();
                    let brief = Some(why.brief().to_owned());
                    let printed = ActionOutput { brief, ..ActionOutput::default() };
                    return Err(ActionError::Failed {
                        code: ReasonCode::ActionFailed,
                        reason,
                        exit: None,
                        printed: printed.into(),
                    });
                }
            };
            let seen = format!("{}: {} {}", self.summary(), answer.status, clip(answer.body.trim()));
            if !reach::is_ok(answer.status, &self.ok_status) {
                let reason = seen + reach::slash_hint(&self.sending.to, answer.status);
                let brief = Some(format!("status {}", answer.status));
                let printed = ActionOutput { stdout: answer.bytes, brief, ..ActionOutput::default() };
                return Err(ActionError::Failed {
                    code: ReasonCode::ActionFailed,
                    reason,
                    exit: None,
                    printed: printed.into(),
                });
            }
            let headers =
                answer.headers.into_iter().map(|(name, value)| (name, OutputText::unless_replaced(value.into())));
            let body = OutputText::new(&answer.bytes).value();
            Ok(ActionResult {
                changed: !self.reads,
                result: Value::map([
                    ("status", Value::Int(answer.status.into())),
                    ("headers", Value::map(headers)),
                    ("body", body.clone()),
                    ("value", body),
                ]),
                printed: ActionOutput { stdout: answer.bytes, ..ActionOutput::default() },
                artifact: None,
            })
        })
    }
}
