//! Asks a host the questions of a product, and keeps the answers as evidence.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use secrecy::ExposeSecret as _;
use serde_json::{Value as Json, json};

use super::once::{Answers, Once};
use crate::login::StepLogin;
use crate::probe::{NoAnswerReason, Probe, ProbeError, ResultReaders};
use crate::reach::{self, ApiProduct, NoResponseCause, RenderedRequest, RequestDestination, TlsFiles};
use crate::script_file::NAMED;
use crate::words::seconds;
use refloat_base::BoxFuture;
use refloat_base::diag::Diagnostics;
use refloat_base::digest::Digest;
use refloat_base::patience::stretch;
use refloat_base::span::Span;
use refloat_inspect::host::{Asker, HostAnswer, HostQuestion, HttpQuestion, NoAnswer, RequestOptions};
use refloat_template::{ReadError, Scope, ScopeBase, ScopeValue, Value};
use refloat_text as text;
use refloat_transport::memory::{AnswerMemory, RememberingReader};
use refloat_transport::{HostCommand, Link, LinkError};

pub struct LinkAsker {
    link: Arc<dyn Link>,
    login: StepLogin,
    span: Span,
    heard: Mutex<Heard>,
    setup: Answers,
    /// Shares the answers with the other inspections of a check.
    reader: Option<RememberingReader>,
}

#[derive(Default)]
struct Heard {
    answers: Vec<Json>,
    /// The failure of the link. It fails the step, whatever the product makes of it.
    lost: Option<LinkError>,
    lacks_password: bool,
}

/// A value as JSON, with its secrets in the clear and null for what is unknown.
pub fn revealed(value: &Value) -> Json {
    plain(value, true)
}

fn plain(value: &Value, with_secrets: bool) -> Json {
    match value {
        Value::Secret(secret) if with_secrets => secret.expose_secret().into(),
        Value::Unknown(_) => Json::Null,
        Value::List(list) => list.iter().map(|item| plain(item, with_secrets)).collect(),
        Value::Map(map) => map.iter().map(|(key, item)| (key.clone(), plain(item, with_secrets))).collect(),
        other => other.to_json(),
    }
}

/// Texts that look like templates. They are inserted, so that they stay text.
#[derive(Default)]
struct Texts(Vec<Value>);

impl Texts {
    fn take(&mut self, json: &mut Json) {
        match json {
            Json::String(text) if text.contains("{{") => {
                self.0.push(Value::str(std::mem::replace(text, format!("{{{{item[{}]}}}}", self.0.len()))));
            }
            Json::Array(list) => list.iter_mut().for_each(|item| self.take(item)),
            Json::Object(map) => map.values_mut().for_each(|item| self.take(item)),
            _ => {}
        }
    }
}

impl Scope for Texts {
    fn read(&self, _base: ScopeBase<'_>, _path: &[&str]) -> Result<ScopeValue, ReadError> {
        Ok(ScopeValue::new(self.0.clone(), 1))
    }
}

impl LinkAsker {
    pub fn new(link: Arc<dyn Link>, login: StepLogin, span: Span, memory: Option<Arc<AnswerMemory>>) -> Self {
        Self {
            link,
            login,
            span,
            heard: Mutex::default(),
            setup: Answers::default(),
            reader: memory.map(RememberingReader::new),
        }
    }

    /// Identifies a question with all that decides its answer.
    fn key(&self, question: &HostQuestion<'_>, manner: &RequestOptions) -> Digest {
        let asked = match question {
            HostQuestion::Probe(probe) => probe.clone(),
            HostQuestion::Script(script, args) => json!([script.text, args]),
            HostQuestion::Program(words) => json!([words]),
            HostQuestion::Http(HttpQuestion { api, path, headers, body, ca, cert, key, unverified, keep }) => {
                json!([api, path, headers, body, ca, cert, key, unverified, keep])
            }
        };
        let StepLogin { user, env, cwd, service_manager, services, .. } = &self.login;
        let env: Vec<_> = env.iter().map(|(name, value)| (name, value.expose_secret())).collect();
        let user = manner.user.as_ref().or(user.as_ref());
        Digest::of(json!([self.link.host(), user, env, manner.env, cwd, service_manager, services, asked]).to_string())
    }

    /// The answer without its secrets, and with them.
    async fn recall(&self, question: &HostQuestion<'_>, manner: &RequestOptions) -> Result<Json, ProbeError> {
        let ask =
            async { self.answer(question, manner).await.map(|value| json!([plain(&value, false), revealed(&value)])) };
        match &self.reader {
            Some(reader) => Box::pin(reader.recall(self.key(question, manner), ask)).await,
            None => ask.await,
        }
    }

    fn heard(&self) -> MutexGuard<'_, Heard> {
        self.heard.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Whether a question went unanswered for want of a password.
    pub fn lacks_password(&self) -> bool {
        self.heard().lacks_password
    }

    /// Each question with its answer, unless the link has failed.
    pub fn finish(&self) -> Result<Vec<Json>, LinkError> {
        let Heard { answers, lost, .. } = std::mem::take(&mut *self.heard());
        lost.map_or(Ok(answers), Err)
    }

    fn decode(&self, mut written: Json) -> Result<(Probe, Texts), ProbeError> {
        let diags = Diagnostics::new();
        let mut texts = Texts::default();
        texts.take(&mut written);
        let probe = Probe::decode_whole(&text::from_json(&written, self.span), &diags);
        let probe = if diags.has_errors() { None } else { probe };
        let wrong = || diags.sorted().into_iter().map(|diagnostic| diagnostic.message).collect::<Vec<_>>().join("; ");
        Ok((probe.ok_or_else(|| ProbeError::Unasked(wrong()))?, texts))
    }

    async fn answer(&self, question: &HostQuestion<'_>, manner: &RequestOptions) -> Result<Value, ProbeError> {
        let mut login = StepLogin { user: manner.user.clone().or(self.login.user.clone()), ..self.login.clone() };
        login.env.extend(manner.env.iter().map(|(name, value)| (name.clone(), value.as_str().into())));
        let (script, words) = match question {
            HostQuestion::Probe(written) => {
                let (probe, texts) = self.decode(written.clone())?;
                let probe = Probe { timeout: stretch(manner.timeout), in_inspection: true, ..probe };
                let once = Once { host: self.link.look(), answers: &self.setup };
                let is_setup = ["settings", "launch", "certificate"].iter().any(|key| written.get(key).is_some());
                let host = if is_setup && manner.user.is_none() && manner.env.is_empty() { &once } else { once.host };
                return Ok(probe.ask(host, &login, &texts, ResultReaders::Only(&[])).await?.result);
            }
            HostQuestion::Http(request) => return self.request(request, &login, manner).await,
            HostQuestion::Script(script, words) => (format!("{NAMED}{}\n{}", script.name, script.text), words),
            HostQuestion::Program(words) => (String::new(), words),
        };
        let argv = Some(words.iter().map(|word| (*word).to_owned()).collect());
        let command =
            HostCommand { script, argv, secret: manner.secret, shell: None, ..login.command(stretch(manner.timeout)) };
        let answer = self.link.look().ask(&command).await?;
        let [stdout, stderr] = [&answer.stdout, &answer.stderr].map(|bytes| String::from_utf8_lossy(bytes));
        match answer.exit {
            _ if answer.timed_out => {
                Err(ProbeError::Unasked(format!("no answer within {}", seconds(stretch(manner.timeout)))))
            }
            _ if answer.cut_stdout => Err(ProbeError::Unasked("the host sent more than 16 MiB".to_owned())),
            exit => Ok(Value::from_json(&json!({ "exit": exit, "stdout": stdout, "stderr": stderr }))),
        }
    }

    async fn request(
        &self,
        request: &HttpQuestion<'_>,
        login: &StepLogin,
        manner: &RequestOptions,
    ) -> Result<Value, ProbeError> {
        let HttpQuestion { api, path, headers, body, ca, cert, key, unverified, keep } = request.clone();
        let to = api
            .and_then(ApiProduct::find)
            .map_or(RequestDestination::Url(path.to_owned()), |api| RequestDestination::Api(api, path.to_owned()));
        let files = TlsFiles { ca, cert, key, unverified, ..TlsFiles::default() };
        let sending = RenderedRequest { method: if body.is_some() { "POST" } else { "GET" }, to, headers, body, files };
        let answer = reach::send(&sending, self.link.look(), login, stretch(manner.timeout)).await;
        let mut answer = answer.map_err(|unanswered| match unanswered.why {
            NoResponseCause::Refused(why) => ProbeError::Absent(why),
            NoResponseCause::Unasked(why) => ProbeError::Unasked(why),
            NoResponseCause::Link(error) => error.into(),
        })?;
        if let (false, Ok(Json::Object(mut all))) = (keep.is_empty(), serde_json::from_slice(&answer.bytes)) {
            all.retain(|key, _| keep.contains(&key.as_str()));
            answer.body = Json::Object(all).to_string();
        }
        Ok(Value::from_json(&json!({ "status": answer.status, "body": answer.body })))
    }
}

impl Asker for LinkAsker {
    fn ask<'a>(
        &'a self,
        question: &'a HostQuestion<'a>,
        manner: &'a RequestOptions,
    ) -> BoxFuture<'a, HostAnswer<Json>> {
        Box::pin(async move {
            if let Some(error) = &self.heard().lost {
                return Err(NoAnswer::Unknown(error.to_string()));
            }
            let answer = Box::pin(self.recall(question, manner)).await;
            self.heard().lacks_password |= matches!(answer, Err(ProbeError::Link(LinkError::Password { .. })));
            let answer = answer.map_err(|error| match error {
                // a user that the product has found may not exist, or be out of reach
                ProbeError::Link(error) if manner.user.is_none() || matches!(error, LinkError::Lost { .. }) => {
                    NoAnswer::Unknown(self.heard().lost.insert(error).to_string())
                }
                _ if error.lack() == Some(NoAnswerReason::Absent) => NoAnswer::Absent(error.to_string()),
                _ => NoAnswer::Unknown(error.to_string()),
            });
            let asked = question.to_string();
            self.heard().answers.extend((!manner.secret).then(|| match &answer {
                Ok(both) => json!({ "asked": asked, "answer": both[0] }),
                Err(why) => json!({ "asked": asked, "no_answer": why }),
            }));
            answer.map(|mut both| both[1].take())
        })
    }
}
