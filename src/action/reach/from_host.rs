//! Requests that the host sends itself: with curl, or for plain HTTP also with the shell's sockets, nc or wget.
//! Possible secrets go through stdin.

use std::fmt::Write as _;
use std::time::Duration;

use http_body_util::{BodyExt as _, Collected};

use crate::words::clip;
use refloat_http::RequestTarget;
use refloat_http::exchange::WireRequest;
use refloat_http::exchange::{MAX_ANSWER, TooLarge, default_headers};
use refloat_transport::{CommandAnswer, HostCommand, UnitWork, WorkResult};

use super::error::NoResponseCause;
use super::tls::TlsFiles;

const SEND: &str = include_str!("from_host.sh");

/// A request that is ready for the host to send.
#[derive(Debug)]
pub(super) struct FromHost {
    pub(super) why: String,
    args: Vec<String>,
    stdin: Vec<u8>,
    user: Option<String>,
}

/// The output of the host's HTTP client.
pub(crate) struct HostReply {
    exit: i32,
    stdout: Vec<u8>,
    stderr: Vec<u8>,
    /// The reason why the output is incomplete, if it is.
    broken: Option<String>,
}

impl From<CommandAnswer> for HostReply {
    fn from(answer: CommandAnswer) -> Self {
        let CommandAnswer { exit, stdout, stderr, timed_out, cut_stdout, .. } = answer;
        let broken = match (timed_out, cut_stdout) {
            (true, _) => Some("no answer in time".to_owned()),
            (_, true) => Some(TooLarge(MAX_ANSWER).to_string()),
            _ => None,
        };
        Self { exit, stdout, stderr, broken }
    }
}

impl From<WorkResult> for HostReply {
    fn from(done: WorkResult) -> Self {
        let WorkResult { exit, stdout, stderr, timed_out, cancelled, truncated, .. } = done;
        let broken = match (timed_out, cancelled, truncated) {
            (true, ..) => Some("no answer in time".to_owned()),
            (_, true, _) => Some("ended before the answer came".to_owned()),
            (.., true) => Some(TooLarge(MAX_ANSWER).to_string()),
            _ => None,
        };
        Self { exit, stdout, stderr, broken }
    }
}

impl FromHost {
    /// `user` is the account that can read the certificates.
    pub(super) async fn new(
        why: String,
        target: &RequestTarget,
        socket: Option<&str>,
        request: &WireRequest,
        files: &TlsFiles,
        user: Option<String>,
    ) -> Self {
        let body = request.body().clone().collect().await.map(Collected::to_bytes).unwrap_or_default();
        let options = options(target, socket, request, files);
        let head = head(request, body.len());
        // wget gets only the URL, without its login
        let own = default_headers(target);
        let is_own = |name: &str, value: &[u8]| own.iter().any(|own| own.0 == name && own.1.as_bytes() == value);
        let bare = target.login.is_none()
            && request.headers().iter().all(|(name, value)| is_own(name.as_str(), value.as_bytes()));
        let kind = match (target.tls, socket) {
            (_, Some(_)) => "unix",
            (true, _) => "https",
            _ if bare && request.method() == "GET" => "plain",
            _ => "http",
        };
        let args = [
            options.len().to_string(),
            head.len().to_string(),
            target.name.clone(),
            target.port.to_string(),
            kind.to_owned(),
            target.url(&target.name),
            if body.is_empty() { String::new() } else { "body".to_owned() },
        ];
        Self { why, args: args.into(), stdin: [options.as_bytes(), head.as_bytes(), &body].concat(), user }
    }

    fn args(&self, timeout: Duration) -> Vec<String> {
        self.args.iter().cloned().chain([timeout.as_secs().max(1).to_string()]).collect()
    }

    pub(super) fn ask(&self, timeout: Duration) -> HostCommand {
        HostCommand {
            call: "request-there",
            script: SEND.to_owned(),
            argv: Some(self.args(timeout)),
            stdin: self.stdin.clone(),
            user: self.user.clone(),
            timeout,
            secret: true,
            ..HostCommand::default()
        }
    }

    pub(super) fn work(&self, work: UnitWork) -> UnitWork {
        UnitWork { command: self.ask(work.timeout), cap: 8 << 20, ..work }
    }
}

impl HostReply {
    /// Whether the request may have been sent.
    pub(super) fn sent(&self) -> bool {
        self.exit == 75 || self.broken.is_some()
    }

    /// The raw HTTP response.
    pub(super) fn answer(self, why: &str) -> Result<Vec<u8>, NoResponseCause> {
        let said = String::from_utf8_lossy(&self.stderr).into_owned();
        if let Some(broken) = self.broken {
            return Err(NoResponseCause::Unasked(broken));
        }
        match self.exit {
            3 => Err(NoResponseCause::Unasked(format!(
                "{why}, and the host has no curl: install it, or permit forwarding"
            ))),
            75 if !self.stdout.is_empty() => Ok(self.stdout),
            76 => by_wget(&said, &self.stdout).ok_or_else(|| NoResponseCause::Unasked(clip(&said))),
            _ => Err(NoResponseCause::Unasked(words(&said))),
        }
    }
}

/// The configuration for curl, one option per line.
fn options(target: &RequestTarget, socket: Option<&str>, request: &WireRequest, files: &TlsFiles) -> String {
    let mut text = "silent\nshow-error\ninclude\nraw\ngloboff\n".to_owned();
    let mut option = |name: &str, value: &str| {
        let value = value.replace('\\', "\\\\").replace('"', "\\\"").replace('\t', "\\t");
        let _ = writeln!(text, "{name} = \"{value}\"");
    };
    option("noproxy", "*");
    match &files.server_name {
        // curl verifies the certificate against the name in the URL
        Some(name) if target.tls => {
            option("url", &target.url(name));
            option("connect-to", &format!("::{}", target.address()));
        }
        _ => option("url", &target.url(&target.name)),
    }
    if let Some(socket) = socket {
        option("unix-socket", socket);
    }
    if request.method() != "HEAD" {
        option("request", request.method().as_str());
    }
    // suppress curl's default headers
    for name in ["expect", "content-type"].into_iter().filter(|name| !request.headers().contains_key(*name)) {
        option("header", &format!("{name}:"));
    }
    for (name, value) in request.headers() {
        let value = String::from_utf8_lossy(value.as_bytes());
        option("header", &if value.is_empty() { format!("{name};") } else { format!("{name}: {value}") });
    }
    if target.tls {
        // in `cert`, curl reads a colon as the start of a password
        let file = |path: &str| path.replace('\\', "\\\\").replace(':', "\\:");
        let all = [("cacert", files.ca.clone()), ("capath", files.ca_folder.clone())];
        for (name, path) in all.iter().chain([&("cert", files.cert.as_deref().map(file)), &("key", files.key.clone())])
        {
            if let Some(path) = path {
                option(name, path);
            }
        }
    }
    if target.tls && files.unverified {
        text.push_str("insecure\n");
    }
    if request.method() == "HEAD" {
        text.push_str("head\n");
    }
    text
}

/// The request line and headers.
fn head(request: &WireRequest, body: usize) -> String {
    let mut text = format!("{} {} HTTP/1.1\r\n", request.method(), request.uri());
    for (name, value) in request.headers() {
        let _ = write!(text, "{name}: {}\r\n", String::from_utf8_lossy(value.as_bytes()));
    }
    let needs_length = body > 0 || !matches!(request.method().as_str(), "GET" | "HEAD");
    if needs_length && !request.headers().contains_key("content-length") {
        let _ = write!(text, "content-length: {body}\r\n");
    }
    text + "\r\n"
}

/// Rebuilds a response from the headers on wget's stderr and the body that it has decoded.
fn by_wget(said: &str, body: &[u8]) -> Option<Vec<u8>> {
    // wget indents the server's lines
    let mut lines =
        said.lines().skip_while(|line| !line.starts_with("  HTTP/1.")).map_while(|line| line.strip_prefix("  "));
    let status = lines.next()?;
    let whole = |line: &&str| {
        let name = line.split(':').next().unwrap_or_default().to_ascii_lowercase();
        !matches!(name.as_str(), "" | "transfer-encoding" | "content-length")
    };
    let mut head = format!("{status}\r\n");
    for line in lines.filter(whole) {
        let _ = write!(head, "{line}\r\n");
    }
    let _ = write!(head, "content-length: {}\r\n\r\n", body.len());
    Some([head.as_bytes(), body].concat())
}

/// curl's error message, with a hint if there is one.
fn words(said: &str) -> String {
    let line = said.lines().map(str::trim).find(|line| !line.is_empty()).unwrap_or("no answer");
    let line = line.strip_prefix("curl: (").and_then(|rest| rest.split_once(") ")).map_or(line, |(_, line)| line);
    let help = if line.contains("self-signed") || line.contains("self signed") || line.contains("local issuer") {
        ": name its CA file on the host with `ca`"
    } else if line.contains("certificate required") || line.contains("bad certificate") {
        ": it requires a client certificate, set `cert` and `key`"
    } else {
        ""
    };
    format!("{}{help}", clip(line))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn header_replaces_its_default_for_each_client() {
        let target = RequestTarget::parse("http://127.0.0.1:81/").expect("a URL");
        let sent = async |headers: &[(String, String)]| {
            let request = refloat_http::exchange::request("GET", &target, headers, None).expect("a request");
            FromHost::new(String::new(), &target, None, &request, &TlsFiles::default(), None).await
        };
        assert_eq!(sent(&[]).await.args[4], "plain");
        let own = sent(&[("HOST".to_owned(), "shop".to_owned())]).await;
        assert_eq!(own.args[4], "http", "wget would drop the header");
        let text = String::from_utf8_lossy(&own.stdin);
        let hosts: Vec<&str> = text.lines().filter(|line| line.contains("host: ")).collect();
        assert_eq!(hosts, ["header = \"host: shop\"", "host: shop"]);
    }

    #[test]
    fn what_wget_says_is_an_answer() {
        let head = "Connecting to h (127.0.0.1:80)\n  HTTP/1.1 200 OK\n  Transfer-Encoding: chunked\n  X-Index: 7\n";
        for behind in ["  \nwriting to stdout\n-: 100% |***|\n", "Length: unspecified\nSaving to: 'STDOUT'\n"] {
            let answer = by_wget(&format!("{head}{behind}"), b"ok").expect("an answer");
            let wanted = "HTTP/1.1 200 OK\r\nX-Index: 7\r\ncontent-length: 2\r\n\r\nok";
            assert_eq!(String::from_utf8_lossy(&answer), wanted);
        }
        assert!(by_wget("wget: can't connect to remote host: Connection refused\n", b"").is_none());
    }

    #[test]
    fn what_curl_says_is_told_with_a_mend() {
        for (said, wanted) in [
            (
                "curl: (60) SSL certificate problem: unable to get local issuer certificate\nMore details here: x\n",
                "SSL certificate problem: unable to get local issuer certificate: name its CA file on the host with `ca`",
            ),
            ("curl: (6) Could not resolve host: nowhere\n", "Could not resolve host: nowhere"),
            ("", "no answer"),
        ] {
            assert_eq!(words(said), wanted);
        }
    }
}
