//! Rates, sizes, connections and streams.

use std::convert::Infallible;
use std::io::{Read as _, Write as _};
use std::net::TcpStream;
use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::response::sse::{Event, Sse};
use axum::routing::get;
use refloat::base::clock::SystemClock;
use refloat::base::secret::Redactor;
use refloat::journal::Journal;
use refloat::notify::ChannelContext;
use refloat::serve::access::{Site, SiteListener};
use refloat::serve::settings::ServeSettings;
use tokio_util::sync::CancellationToken;

use super::client::{CERTIFICATES, Client, PASSWORD, between, header, team};
use crate::serve::server::{Team, token};
use crate::support::until;

fn connect(url: &str, text: &str) -> TcpStream {
    let mut stream = TcpStream::connect(between(url, "://", "/")).expect("it listens");
    stream.set_read_timeout(Some(Duration::from_secs(90))).expect("set");
    stream.write_all(text.as_bytes()).expect("sent");
    stream
}

fn rest(mut stream: TcpStream) -> String {
    let mut text = String::new();
    stream.read_to_string(&mut text).expect("the server closes the connection");
    text
}

#[test]
fn failed_logins_stop_their_address_but_not_the_account() {
    let team = team("limits: { failed_logins_per_minute: 2 }");
    let server = team.serve(&[]);
    for (hop, (password, status)) in
        [(PASSWORD, 303), ("a", 401), (PASSWORD, 303), ("b", 401), (PASSWORD, 429)].into_iter().enumerate()
    {
        let client = Client::new(&server.url).with(&["-H", &format!("X-Forwarded-For: 192.0.2.{hop}")]);
        let login = client.log_in("ana", password);
        assert_eq!((login.status, login.head.contains("retry-after: 60")), (status, status == 429));
    }
    assert_eq!(Client::new(&server.url).with(&["--interface", "127.0.0.2"]).log_in("ana", PASSWORD).status, 303);
}

#[test]
fn each_caller_has_a_rate_of_their_own() {
    let team = Team::new("limits: { requests_per_minute: 2 }");
    let server = team.serve(&[]);
    for (who, status) in [("nobody", 401), ("vera", 200), ("ruth", 200)] {
        assert_eq!([(); 3].map(|()| server.get(who, "/me").status), [status, status, 429]);
    }
    assert_eq!(header(&server.get("vera", "/me"), "retry-after"), "60");
    assert_eq!(Client::new(&server.url).get("/healthz").status, 200);
}

#[test]
fn large_requests_are_refused() {
    let team = Team::new("");
    let server = team.serve(&[]);
    let body = |size: usize| format!(r#"{{"text":"x"}}{}"#, " ".repeat(size - 12));
    let post = |size| server.api("ada", "POST", "/runs/none/notes", &body(size)).expect("an answer");
    assert_eq!(post(1 << 20).status, 404);
    post((1 << 20) + 1).refused(413, r#"{"error":"the request is larger than 1MiB"}"#);
    let chunked = ["-H", "Transfer-Encoding: chunked", "-d", &body((32 << 10) + 1)];
    Client::new(&server.url).send("/login", &chunked).refused(413, "32KiB");
    assert_eq!(server.send("GET", "/login", &[("X", &"x".repeat(200_000))], "").expect("an answer").status, 431);
}

#[test]
fn slow_headers_bodies_and_handshakes_are_cut_off() {
    let limits = "limits: { timeout: 2s }\n";
    let tls = format!("{limits}tls: {{ cert: '{CERTIFICATES}/server.pem', key: '{CERTIFICATES}/server.key' }}");
    let teams = [team(limits), team(&tls)];
    let [plain, secure] = teams.each_ref().map(|team| team.serve(&[]));
    let slow = [connect(&plain.url, ""), connect(&plain.url, "GET / HTTP/1.1\r\n"), connect(&secure.url, "\x16\x03")];
    let body = connect(&plain.url, "POST /login HTTP/1.1\r\nHost: localhost\r\nContent-Length: 9\r\n\r\nname");
    assert!(rest(body).starts_with("HTTP/1.1 408"));
    assert_eq!(slow.map(rest), ["", "", ""]);
}

#[test]
fn connections_are_limited_and_one_address_gets_half() {
    // a proxy may take all
    for (more, for_others) in [("4 }", 200), ("2 }\nurl: https://localhost\nproxy: 127.0.0.1", 0)] {
        let team = team(&format!("limits: {{ timeout: 5m, connections: {more}"));
        let server = team.serve(&[]);
        let from = |address: &str| Client::new(&server.url).send("/healthz", &["--interface", address]).status;
        let held = [connect(&server.url, ""), connect(&server.url, "")];
        assert_eq!((from("127.0.0.1"), from("127.0.0.2")), (0, for_others));
        drop(held);
        until("there is room again", || from("127.0.0.1") == 200);
    }
}

#[test]
fn an_endless_stream_ends_after_its_time_and_when_the_server_stops() {
    for (limits, stop) in [("limits: { stream: 1s }", false), ("", true)] {
        let team = Team::new(limits);
        let runtime = tokio::runtime::Runtime::new().expect("a runtime");
        let file = team.path("serve.yaml");
        let diags = refloat::base::diag::Diagnostics::new();
        let settings = ServeSettings::read(&file, &mut refloat::base::span::Sources::default(), &diags).expect("valid");
        let context =
            ChannelContext { file, controller: String::new(), variables: |_| None, redactor: Redactor::default() };
        let site = Site::new(&settings, "127.0.0.1:0".parse().ok(), &context).expect("valid");
        let listener = runtime.block_on(SiteListener::bind(site)).expect("a port");
        let journal = Journal::open(&team.path("state"), Arc::new(SystemClock::default()), Redactor::default());
        let endless = get(|| async { Sse::new(futures_util::stream::pending::<Result<Event, Infallible>>()) });
        let url = listener.site.url();
        let stopping = CancellationToken::new();
        let routes = Router::new().route("/", endless);
        let served = runtime.spawn(listener.serve(routes, journal.expect("a journal"), stopping.clone()));

        let headers = format!("Host: localhost\r\nConnection: close\r\nAuthorization: Bearer {}", token("vera"));
        let stream = connect(&url, &format!("GET / HTTP/1.1\r\n{headers}\r\n\r\n"));
        stream.peek(&mut [0]).expect("an answer");
        if stop {
            stopping.cancel();
            until("the server stops", || served.is_finished());
        }
        let text = rest(stream);
        assert!(text.contains("x-accel-buffering: no") && text.ends_with("\r\n0\r\n\r\n"), "{text}");
    }
}
