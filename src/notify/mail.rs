//! Sends messages as mail, by SMTP.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

use lettre::Address;
use lettre::message::header::{HeaderName, HeaderValue};
use lettre::message::{Mailbox, SinglePart};
use lettre::transport::smtp::authentication::{Credentials, DEFAULT_MECHANISMS};
use lettre::transport::smtp::client::{AsyncSmtpConnection, Certificate, CertificateStore, TlsParameters};
use lettre::transport::smtp::extension::{ClientId, Extension, MailBodyParameter, MailParameter};
use lettre::transport::smtp::{self, commands};
use schemars::JsonSchema;
use serde::Deserialize;
use tokio::net::{UdpSocket, lookup_host};

use super::failure::{DeliveryFailure, TIMEOUT};
use super::message::Message;
use super::source::{ChannelContext, ChannelSecret, ChannelValue, validate_secret};
use refloat_base::address::with_port;
use refloat_base::diag::Diagnostics;
use refloat_base::span::Span;
use refloat_base::tls;
use refloat_text::{OneOrMany, Sp};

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
    #[schemars(with = "Option<ChannelSecret>")]
    password: Option<Sp<ChannelValue>>,
    /// The name to greet the server with; by default the full name of this machine, else its address.
    hello: Option<Sp<String>>,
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

/// The server's replies for the recipients of one mail.
#[derive(Default)]
struct Recipients {
    reached: Vec<String>,
    /// Each with the reason.
    refused: Vec<String>,
    /// Whether one of those is refused only for now.
    is_deferred: bool,
    /// Why the server rejects this text for all recipients.
    rejected: Option<String>,
}

impl Mail {
    /// Finds the mistakes that keep all recipients from their mail.
    pub(super) fn validate(&self, diags: &Diagnostics) {
        let error = |code, span: Span, message: &str| {
            if !span.is_nowhere() {
                diags.error(code, span, message);
            }
        };
        if self.host.parse::<IpAddr>().is_err() && url::Host::parse(&self.host).is_err() {
            error("wrong-value", self.host.span, "expected a host name or an address; set the port with `port`");
        }
        if let Some(hello) = self.hello.as_ref().filter(|hello| client_id(hello).is_none()) {
            error("wrong-value", hello.span, "expected a host name or an address");
        }
        if let Err(why) = mailbox(&self.from) {
            error("wrong-value", self.from.span, &why);
        }
        if self.to.0.iter().all(|to| mailbox(to).is_err()) {
            self.validate_recipients(diags);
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

    pub(super) fn validate_recipients(&self, diags: &Diagnostics) {
        for to in &self.to.0 {
            if let Err(why) = mailbox(to) {
                diags.error("wrong-value", to.span, why);
            }
        }
    }

    pub(super) fn is_unencrypted(&self) -> bool {
        self.encryption() == Encryption::None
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

    pub(super) async fn send(
        &self,
        message: &Message,
        ca: Option<&str>,
        context: &ChannelContext,
    ) -> Result<(), DeliveryFailure> {
        let tls = if self.is_unencrypted() { None } else { Some(self.trust(ca, context)?) };
        let login = match (&self.user, &self.password) {
            (Some(user), Some(password)) => Some(Credentials::new(user.value.clone(), context.read(password)?)),
            _ => None,
        };
        let mail = self.compose(message)?;
        let address = with_port(&self.host, self.port());
        let session = async {
            let mut server = self.connect(tls, login, context).await?;
            let recipients = transfer(&mut server, &mail, &message.reached).await;
            recipients.map(|recipients| (server, recipients))
        };
        let Ok(ended) = tokio::time::timeout(TIMEOUT, Box::pin(session)).await else {
            let why = format!("{address}: no answer within {} s; check `port` and `tls`", TIMEOUT.as_secs());
            return Err(DeliveryFailure::Unavailable(why));
        };
        let (mut server, Recipients { reached, refused, is_deferred, rejected }) =
            ended.map_err(|error| failure(&error, &address, context))?;
        // the server has decided, however this ends
        let _ = tokio::time::timeout(TIMEOUT, server.abort()).await;
        if let Some(why) = rejected {
            return Err(DeliveryFailure::Message(format!("{address}: {}", context.redactor.redact(why))));
        }
        let why = context.redactor.redact(format!("{address} refused {}", refused.join("; "))).to_string();
        match (refused.is_empty(), is_deferred) {
            (true, _) => Ok(()),
            (false, true) => Err(DeliveryFailure::Deferred { why, reached }),
            (false, false) if reached.is_empty() && message.reached.is_empty() => {
                Err(DeliveryFailure::Channel(format!("{why}; check `from` and `to`")))
            }
            (false, false) => Err(DeliveryFailure::Undeliverable(format!("{why}; the other recipients have the mail"))),
        }
    }

    async fn connect(
        &self,
        tls: Option<TlsParameters>,
        login: Option<Credentials>,
        context: &ChannelContext,
    ) -> Result<AsyncSmtpConnection, smtp::Error> {
        let (at_once, later) = if self.encryption() == Encryption::Implicit { (tls, None) } else { (None, tls) };
        let place = (self.host.as_str(), self.port());
        let hello = self.hello(&context.controller).await;
        let mut server = AsyncSmtpConnection::connect_tokio1(place, None, &hello, at_once, None).await?;
        if let Some(tls) = later {
            server.starttls(tls, &hello).await?;
        }
        if let Some(login) = login {
            server.auth(DEFAULT_MECHANISMS, &login).await?;
        }
        Ok(server)
    }

    /// Strict servers refuse a name without a domain.
    async fn hello(&self, controller: &str) -> ClientId {
        let name = self.hello.as_deref().map(String::as_str).or(controller.contains('.').then_some(controller));
        if let Some(id) = name.and_then(client_id) {
            return id;
        }
        self.own_address().await.map_or_else(|| ClientId::Domain(controller.to_owned()), literal)
    }

    /// The address from which this machine reaches the server. No packet is sent.
    async fn own_address(&self) -> Option<IpAddr> {
        let server = lookup_host((self.host.as_str(), self.port())).await.ok()?.next()?;
        let any: IpAddr = if server.is_ipv4() { Ipv4Addr::UNSPECIFIED.into() } else { Ipv6Addr::UNSPECIFIED.into() };
        let socket = UdpSocket::bind((any, 0)).await.ok()?;
        socket.connect(server).await.ok()?;
        socket.local_addr().ok().map(|own| own.ip())
    }

    fn trust(&self, ca: Option<&str>, context: &ChannelContext) -> Result<TlsParameters, DeliveryFailure> {
        let mut tls = TlsParameters::builder(self.host.value.clone());
        if let Some(ca) = ca {
            let roots = Certificate::from_pem(context.read_file(ca)?.as_bytes());
            let roots = roots.map_err(|error| format!("{ca}: {error}"))?;
            tls = tls.certificate_store(CertificateStore::None).add_root_certificate(roots);
        }
        tls.build().map_err(|error| DeliveryFailure::Channel(error.to_string()))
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
        for to in self.to.0.iter().filter_map(|to| mailbox(to).ok()) {
            mail = mail.to(to);
        }
        mail.singlepart(SinglePart::plain(message.text.clone())).map_err(|error| error.to_string())
    }
}

/// Hands a mail to the server, for each recipient that it accepts and that does not have it yet.
async fn transfer(
    server: &mut AsyncSmtpConnection,
    mail: &lettre::Message,
    spared: &[String],
) -> Result<Recipients, smtp::Error> {
    let envelope = mail.envelope();
    let bytes = mail.formatted();
    let mut recipients = Recipients::default();
    let is_international = |address: &Address| !address.to_string().is_ascii();
    let has_utf8 = envelope.to().iter().chain(envelope.from()).any(is_international);
    let options = [
        (has_utf8, Extension::SmtpUtfEight, MailParameter::SmtpUtfEight),
        (!bytes.is_ascii(), Extension::EightBitMime, MailParameter::Body(MailBodyParameter::EightBitMime)),
    ];
    let offered =
        options.into_iter().filter(|(needed, name, _)| *needed && server.server_info().supports_feature(*name));
    let options = offered.map(|(.., option)| option).collect();
    server.command(commands::Mail::new(envelope.from().cloned(), options)).await?;
    for to in envelope.to().iter().filter(|to| !spared.contains(&to.to_string())) {
        match server.command(commands::Rcpt::new(to.clone(), Vec::new())).await {
            Ok(_) => recipients.reached.push(to.to_string()),
            Err(error) if error.status().is_none() => return Err(error),
            Err(error) => {
                recipients.is_deferred |= error.is_transient();
                recipients.refused.push(format!("{to}: {error}"));
            }
        }
    }
    if !recipients.reached.is_empty() {
        server.command(commands::Data).await?;
        match server.message(&bytes).await {
            Err(error) if error.is_permanent() => recipients.rejected = Some(error.to_string()),
            sent => drop(sent?),
        }
    }
    Ok(recipients)
}

fn client_id(name: &str) -> Option<ClientId> {
    let is_name = !name.is_empty() && name.chars().all(|c| c.is_ascii_alphanumeric() || matches!(c, '.' | '-'));
    name.parse().ok().map(literal).or_else(|| is_name.then(|| ClientId::Domain(name.to_owned())))
}

fn literal(address: IpAddr) -> ClientId {
    match address {
        IpAddr::V4(address) => ClientId::Ipv4(address),
        IpAddr::V6(address) => ClientId::Ipv6(address),
    }
}

fn mailbox(address: &str) -> Result<Mailbox, String> {
    address.parse().map_err(|_| format!("invalid mail address `{address}`"))
}

fn failure(error: &smtp::Error, address: &str, context: &ChannelContext) -> DeliveryFailure {
    let code = error.status().map(u16::from);
    let text = error.to_string();
    let help = match code {
        Some(530 | 534 | 535) => "; check `user` and `password`, and that the server still accepts passwords",
        Some(550 | 553) => "; check `from` and `to`",
        None if text.contains("UnknownIssuer") || text.contains("BadSignature") => {
            "; name the file of its CA with `ca`"
        }
        None if text.contains(tls::AN_AUTHORITY) => {
            "; its certificate is that of an authority: issue it again with CA:FALSE"
        }
        None if text.contains(tls::VERSION_1) => {
            "; its certificate has X.509 version 1: issue it again with a subjectAltName"
        }
        None if text.contains("STARTTLS") || text.contains("corrupt message") => "; check `port` and `tls`",
        _ => "",
    };
    let text = context
        .redactor
        .redact(text.trim_start_matches("internal client error: ").trim_start_matches("Connection error: "));
    let why = format!("{address}: {text}{help}");
    match code {
        // too large, or taken for spam
        Some(552 | 554) => DeliveryFailure::Message(why),
        Some(400..500) => DeliveryFailure::Unavailable(why),
        None if help.is_empty() && !error.is_client() && !error.is_tls() => DeliveryFailure::Unavailable(why),
        _ => DeliveryFailure::Channel(why),
    }
}
