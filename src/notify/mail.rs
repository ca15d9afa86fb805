//! Mail, by SMTP.

use lettre::message::header::{HeaderName, HeaderValue};
use lettre::message::{Mailbox, SinglePart};
use lettre::transport::smtp::authentication::Credentials;
use lettre::transport::smtp::client::{Certificate, CertificateStore, Tls, TlsParameters};
use lettre::transport::smtp::{self, extension::ClientId};
use lettre::{AsyncSmtpTransport, AsyncTransport as _, Tokio1Executor};
use schemars::JsonSchema;
use serde::Deserialize;

use super::failure::{Failure, TIMEOUT};
use super::message::Message;
use super::source::{Context, Secret, Source, validate_secret};
use crate::base::address::with_port;
use crate::base::diag::Diagnostics;
use crate::base::span::Span;
use crate::text::{OneOrMany, Sp};

#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[schemars(deny_unknown_fields)]
pub(super) struct Mail {
    /// The name or address of the SMTP server.
    host: Sp<String>,
    /// By default 587 for `starttls`, 465 for `implicit`, and 25 for `none`.
    port: Option<u16>,
    /// By default `implicit` on port 465, else `starttls`.
    tls: Option<Encryption>,
    /// The user to log in as.
    user: Option<Sp<String>>,
    /// The password of that user.
    #[schemars(with = "Option<Secret>")]
    password: Option<Sp<Source>>,
    /// The sender.
    from: Sp<String>,
    /// The recipients.
    to: Sp<OneOrMany<Sp<String>>>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
enum Encryption {
    /// Switch to TLS after connecting, or send nothing.
    Starttls,
    /// TLS from the first byte.
    Implicit,
    /// No encryption, and no login.
    None,
}

impl Mail {
    pub(super) fn validate(&self, diags: &Diagnostics) {
        let error = |code, span: Span, message: &str| {
            if !span.is_nowhere() {
                diags.error(code, span, message);
            }
        };
        if self.host.parse::<std::net::IpAddr>().is_err() && url::Host::parse(&self.host).is_err() {
            error("wrong-value", self.host.span, "expected a host name or an address; set the port with `port`");
        }
        for address in self.to.0.iter().chain([&self.from]) {
            if let Err(why) = mailbox(address) {
                error("wrong-value", address.span, &why);
            }
        }
        if self.to.0.is_empty() {
            error("wrong-value", self.to.span, "expected at least one recipient");
        }
        self.password.as_ref().inspect(|password| validate_secret(password, diags));
        match (&self.user, &self.password) {
            (Some(user), None) => error("missing-key", user.span, "`user` needs `password`"),
            (None, Some(password)) => error("missing-key", password.span, "`password` needs `user`"),
            (Some(user), Some(_)) if self.tls == Some(Encryption::None) => {
                error("not-together", user.span, "a login needs TLS: `tls: none` would expose the password");
            }
            _ => {}
        }
    }

    fn encryption(&self) -> Encryption {
        self.tls.unwrap_or(if self.port == Some(465) { Encryption::Implicit } else { Encryption::Starttls })
    }

    fn port(&self) -> u16 {
        self.port.unwrap_or(match self.encryption() {
            Encryption::Starttls => 587,
            Encryption::Implicit => 465,
            Encryption::None => 25,
        })
    }

    pub(super) async fn send(&self, message: &Message, ca: Option<&str>, context: &Context) -> Result<(), Failure> {
        let tls = match self.encryption() {
            Encryption::Starttls => Tls::Required(self.trust(ca, context)?),
            Encryption::Implicit => Tls::Wrapper(self.trust(ca, context)?),
            Encryption::None => Tls::None,
        };
        let mut server = AsyncSmtpTransport::<Tokio1Executor>::builder_dangerous(self.host.as_str())
            .port(self.port())
            .tls(tls)
            .hello_name(ClientId::Domain(context.controller.clone()));
        if let (Some(user), Some(password)) = (&self.user, &self.password) {
            server = server.credentials(Credentials::new(user.value.clone(), context.read(password)?));
        }
        let (server, address) = (server.build::<Tokio1Executor>(), with_port(&self.host, self.port()));
        match tokio::time::timeout(TIMEOUT, server.send(self.compose(message)?)).await {
            Ok(sent) => sent.map(drop).map_err(|error| failure(&error, &address, context)),
            Err(_) => {
                Err(format!("{address}: no answer within {} s; check `port` and `tls`", TIMEOUT.as_secs()).into())
            }
        }
    }

    fn trust(&self, ca: Option<&str>, context: &Context) -> Result<TlsParameters, Failure> {
        let mut tls = TlsParameters::builder(self.host.value.clone());
        if let Some(ca) = ca {
            let roots = Certificate::from_pem(context.read_file(ca)?.as_bytes());
            let roots = roots.map_err(|error| format!("{ca}: {error}"))?;
            tls = tls.certificate_store(CertificateStore::None).add_root_certificate(roots);
        }
        tls.build().map_err(|error| Failure::Channel(error.to_string()))
    }

    fn compose(&self, message: &Message) -> Result<lettre::Message, String> {
        let from = mailbox(&self.from)?;
        let automatic = HeaderValue::new(HeaderName::new_from_ascii_str("Auto-Submitted"), "auto-generated".to_owned());
        let mut mail = lettre::Message::builder()
            .message_id(Some(format!("<{}@{}>", message.id(), from.email.domain())))
            // puts a problem and its resolution in one thread
            .references(format!("<{}@{}>", message.key, from.email.domain()))
            .raw_header(automatic)
            .subject(format!("[refloat] {}", message.subject))
            .from(from);
        for to in &self.to.0 {
            mail = mail.to(mailbox(to)?);
        }
        mail.singlepart(SinglePart::plain(message.text.clone())).map_err(|error| error.to_string())
    }
}

fn mailbox(address: &str) -> Result<Mailbox, String> {
    address.parse().map_err(|_| format!("invalid mail address `{address}`"))
}

fn failure(error: &smtp::Error, address: &str, context: &Context) -> Failure {
    let (code, text) = (error.status().map(u16::from), error.to_string());
    let help = match code {
        Some(530 | 534 | 535) => "; check `user` and `password`",
        Some(550 | 553) => "; check `from` and `to`",
        None if text.contains("UnknownIssuer") || text.contains("BadSignature") => {
            "; name the file of its CA with `ca`"
        }
        None if text.contains("STARTTLS") || text.contains("corrupt message") => "; check `port` and `tls`",
        _ => "",
    };
    let text = context
        .redactor
        .redact(text.trim_start_matches("internal client error: ").trim_start_matches("Connection error: "));
    let why = format!("{address}: {text}{help}");
    // too large, or taken for spam
    if matches!(code, Some(552 | 554)) { Failure::Message(why) } else { Failure::Channel(why) }
}
