//! Port and HTTP probes on hosts whose real sshd forbids forwarding, and authentication by a client certificate or a product's
//! variables.

use std::fs;
use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::TcpListener;
use std::process::{Child, Command, Stdio};
use std::sync::mpsc::{Receiver, channel};

use super::over_ssh::inventory;
use super::{Bench, Ran};
use crate::support::sshd::{Sshd, available};
use crate::support::{closed, tier};

/// As after Lynis.
const HARDENED: &str = "AllowTcpForwarding no\nMaxSessions 2";

/// What no command line may show.
const TOKEN: &str = "s3cr3t-token";

/// Answers each request with the JSON `true`, and tells what it was sent, and which command lines had the token meanwhile.
fn server(address: &str) -> (u16, Receiver<(String, Vec<String>)>) {
    let listener = TcpListener::bind((address, 0)).expect("a port");
    let port = listener.local_addr().expect("an address").port();
    let (sender, requests) = channel();
    std::thread::spawn(move || {
        while let Ok((mut stream, _)) = listener.accept() {
            let mut reader = BufReader::new(stream.try_clone().expect("a stream"));
            let mut head = String::new();
            while !head.ends_with("\r\n\r\n") && reader.read_line(&mut head).is_ok_and(|n| n > 0) {}
            if head.is_empty() {
                // somebody has looked whether the port is open
                continue;
            }
            let lengths = head.to_ascii_lowercase();
            let length = lengths.lines().find_map(|line| line.strip_prefix("content-length: ")?.parse().ok());
            let mut body = vec![0; length.unwrap_or(0)];
            reader.read_exact(&mut body).expect("a body");
            let _ = stream.write_all(
                b"HTTP/1.1 200 OK\r\ntransfer-encoding: chunked\r\nx-index: 7\r\n\r\n4\r\ntrue\r\n0\r\n\r\n",
            );
            drop((reader, stream));
            if sender.send((head + &String::from_utf8_lossy(&body), with_token())).is_err() {
                return;
            }
        }
    });
    (port, requests)
}

/// The command lines on this machine that have the token in them.
fn with_token() -> Vec<String> {
    let processes = fs::read_dir("/proc").expect("/proc").flatten();
    let lines = processes.filter_map(|process| fs::read(process.path().join("cmdline")).ok());
    lines.map(|line| String::from_utf8_lossy(&line).replace('\0', " ")).filter(|line| line.contains(TOKEN)).collect()
}

/// A bench whose host `far` is behind this server.
fn bench(sshd: &Sshd) -> Bench {
    let bench = Bench::new();
    fs::write(bench.beside("inventory.yaml"), inventory(sshd)).expect("a file");
    bench
}

/// From now on nobody who logs in finds these programs.
fn hide(sshd: &Sshd, programs: &[&str]) {
    // who has no bash cannot log in by it
    let shell = "sed 's,/bin/bash$,/bin/sh,' /etc/passwd >$HOME/passwd; mount --bind $HOME/passwd /etc/passwd";
    let hide = |program: &&str| format!("\n[ ! -e /usr/bin/{program} ] || mount --bind /dev/null /usr/bin/{program}");
    sshd.inside(&(shell.to_owned() + &programs.iter().map(hide).collect::<String>()));
}

const NOTE: &str = "far: its sshd forbids forwarding; ports and http are checked on the host itself";

#[test]
fn a_host_that_forwards_nothing_asks_by_itself() {
    if !tier("sshd", available()) {
        return;
    }
    let (port, requests) = server("127.0.0.1");
    let (_held, shut) = closed(0);
    let steps = "  - id: look
    hosts: far
    gather:
      page: { http: { url: \"http://127.0.0.1:PORT/v1/a?b=1\", headers: { X-Token: TOKEN } }, parse: json }
      index: { http: \"http://127.0.0.1:PORT/\", value: get result.headers \"x-index\" }
  - id: ports
    hosts: far
    require:
      - { port: PORT }
      - { port: SHUT, that: eq result.error \"refused\" }
      - { up: { hosts: far, ports: [ PORT ], from: far } }
  - { id: put, hosts: far, http: { url: \"http://127.0.0.1:PORT/put\", method: PUT, headers: { X-Token: TOKEN }, body: \"a\\n\\\"b\\\"\" } }
  - { id: told, note: \"{{outputs.look.page}} {{outputs.look.index}} {{outputs.put.status}}\" }
";
    let steps = steps.replace("PORT", &port.to_string()).replace("SHUT", &shut.to_string()).replace("TOKEN", TOKEN);
    for hidden in [&[][..], &["curl"]] {
        let sshd = Sshd::start(HARDENED);
        hide(&sshd, hidden);
        let ran = bench(&sshd).run(&steps);
        ran.well(&["ok", "ok", "changed", "ok"]);
        assert_eq!(ran.notes(), [NOTE, "true 7 200"], "without {hidden:?}");
        let sent: Vec<(String, Vec<String>)> = requests.try_iter().collect();
        // the probes of a step ask at the same time
        let of = |line: &str| sent.iter().find(|(request, _)| request.starts_with(line)).map(|(request, _)| request);
        assert!(
            of("GET /v1/a?b=1 HTTP/1.1\r\n").is_some_and(|get| get.to_lowercase().contains("x-token: ")),
            "{sent:?}"
        );
        assert!(of("PUT /put HTTP/1.1\r\n").is_some_and(|put| put.ends_with("\r\n\r\na\n\"b\"")), "{sent:?}");
        assert_eq!(sent.len(), 3, "{sent:?}");
        assert!(sent.iter().all(|(_, shown)| shown.is_empty()), "{sent:?}");
        let log = fs::read_to_string(sshd.path("sshd.log")).expect("a log");
        let asked = log.matches(&format!("target 127.0.0.1 port {port}")).count();
        // the two questions of the first step begin together
        assert!((1..=2).contains(&asked), "it was found out once: {log}");
    }
}

#[test]
fn a_host_with_nothing_to_ask_with_says_what_would_help() {
    if !tier("sshd", available()) {
        return;
    }
    let (port, requests) = server("127.0.0.1");
    let sshd = Sshd::start(HARDENED);
    hide(&sshd, &["curl", "bash", "nc", "ncat", "wget"]);
    let bench = bench(&sshd);
    let help = "its sshd forbids forwarding, and the host has";
    let why = |ran: &Ran| ran.shown.clone();
    for guard in
        ["{ http: \"http://127.0.0.1:PORT/\" }", "{ port: PORT }", "{ up: { hosts: far, ports: [ PORT ], from: far } }"]
    {
        let steps = format!("  - {{ id: ask, hosts: far, require: {guard} }}\n").replace("PORT", &port.to_string());
        let ran = bench.run(&steps);
        assert!(ran.code == Some(4) && why(&ran).contains(help), "{guard}: {}", ran.shown);
    }
    let put = format!("  - {{ id: put, hosts: far, http: {{ url: \"http://127.0.0.1:{port}/\", method: PUT }} }}\n");
    bench.run(&put).failed(help);
    assert_eq!(requests.try_iter().count(), 0);
}

/// A server of OpenSSL's that wants a certificate of its clients, with the files for them in its folder.
struct Mutual {
    folder: tempfile::TempDir,
    port: u16,
    child: Child,
}

impl Drop for Mutual {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

impl Mutual {
    fn start() -> Self {
        let folder = tempfile::tempdir().expect("a folder");
        fs::write(folder.path().join("config"), "[req]\ndistinguished_name=dn\n[dn]\n").expect("a file");
        let certificate = |name: &str, more: &[&str]| {
            let own =
                ["-subj", &format!("/CN={name}"), "-keyout", &format!("{name}.key"), "-out", &format!("{name}.pem")];
            let kind =
                ["req", "-x509", "-config", "config", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1"];
            let mut openssl = Command::new("openssl");
            let done =
                openssl.args(kind).args(["-nodes", "-days", "2"]).args(own).args(more).current_dir(folder.path());
            let done = done.output().expect("openssl");
            assert!(done.status.success(), "{done:?}");
        };
        let by_ca = ["-CA", "ca.pem", "-CAkey", "ca.key", "-addext"];
        certificate("ca", &["-addext", "basicConstraints=critical,CA:TRUE"]);
        certificate("server", &[&by_ca[..], &["subjectAltName=DNS:server.dc1.consul,IP:127.0.0.1"]].concat());
        certificate("client", &[&by_ca[..], &["subjectAltName=DNS:client"]].concat());
        let words = "s_server -accept 127.0.0.1:0 -Verify 1 -verify_return_error -CAfile ca.pem -cert server.pem -key server.key -www";
        let mut server = Command::new("openssl");
        server.args(words.split(' ')).current_dir(folder.path()).stdout(Stdio::piped()).stderr(Stdio::null());
        let mut child = server.stdin(Stdio::null()).spawn().expect("openssl");
        let lines = BufReader::new(child.stdout.take().expect("its output")).lines();
        let port = lines.map_while(Result::ok).find_map(|line| line.strip_prefix("ACCEPT 127.0.0.1:")?.parse().ok());
        Self { folder, port: port.expect("a port"), child }
    }

    /// `ca`, `cert` and `key` of a request.
    fn files(&self) -> String {
        let folder = self.folder.path().display();
        format!("ca: {folder}/ca.pem, cert: {folder}/client.pem, key: {folder}/client.key")
    }
}

#[test]
fn a_client_shows_its_certificate() {
    let openssl = Command::new("openssl").arg("version").output().map(drop).map_err(|error| error.to_string());
    if !tier("sshd", available()) || !tier("openssl", openssl) {
        return;
    }
    let server = Mutual::start();
    let url = format!("https://127.0.0.1:{}/", server.port);
    let files = server.files();
    let ca = files.split(',').next().expect("ca");
    for (config, hidden) in [("", &[][..]), (HARDENED, &[]), (HARDENED, &["curl"]), (HARDENED, &["curl", "nc"])] {
        let sshd = Sshd::start(config);
        hide(&sshd, hidden);
        let bench = bench(&sshd);
        let steps = format!(
            "  - {{ id: ask, hosts: far, gather: {{ a: {{ http: {{ url: '{url}', {files} }}, value: result.status }} }} }}\n\
             \x20 - {{ id: told, note: '{{{{outputs.ask.a}}}}' }}\n"
        );
        let ran = bench.run(&steps);
        ran.well(&["ok", "ok"]);
        assert_eq!(ran.notes().last(), Some(&"200"));
        // the key is nowhere in what is kept of the run
        let kept = Command::new("grep")
            .args(["-r", "PRIVATE KEY"])
            .arg(crate::support::history::unpacked(&bench.beside("state")))
            .output()
            .expect("grep");
        assert_eq!(kept.status.code(), Some(1), "{kept:?}");
        if !hidden.is_empty() {
            continue; // nc may end before it has passed a refusal on
        }
        let without = format!("  - {{ id: ask, hosts: far, http: {{ url: '{url}', {ca} }} }}\n");
        bench.run(&without).failed("it requires a client certificate");
        // who refuses a client has not read what it sent, and its system may end the connection before we have read why
        let post = format!("  - {{ id: ask, hosts: far, http: {{ url: '{url}', method: POST, {ca} }} }}\n");
        if config.is_empty() {
            let said = bench.run(&post).shown;
            let why = ["it requires a client certificate", "Connection reset by peer"];
            assert!(why.iter().any(|why| said.contains(why)), "{said}");
        }
    }
}

#[test]
fn a_product_is_found_by_its_variables() {
    if !tier("sshd", available()) {
        return;
    }
    let (port, requests) = server("127.0.0.1");
    let (other, others) = server("::1");
    let of_the_host = format!("CONSUL_HTTP_ADDR=127.0.0.1:{port} CONSUL_HTTP_TOKEN={TOKEN}");
    for config in ["", HARDENED] {
        let sshd = Sshd::with(&of_the_host, config);
        let bench = bench(&sshd);
        let ask = "hosts: far, http: { api: consul, path: /v1/agent/leave, method: PUT } }\n";
        let steps = format!(
            "  - {{ id: there, {ask}  - {{ id: here, env: {{ CONSUL_HTTP_ADDR: 'http://[::1]:{other}/base' }}, {ask}"
        );
        assert!(bench.plan(&steps).contains("PUT /v1/agent/leave of Consul"));
        bench.run(&steps).well(&["changed", "changed"]);
        for (requests, path) in [(&requests, "/v1/agent/leave"), (&others, "/base/v1/agent/leave")] {
            let (request, shown) = requests.recv().expect("a request");
            assert!(request.starts_with(&format!("PUT {path} HTTP/1.1\r\n")), "{request}");
            assert!(request.to_lowercase().contains(&format!("x-consul-token: {TOKEN}\r\n")), "{request}");
            assert_eq!(shown, Vec::<String>::new());
        }
    }
}

/// An address that only ssh knows is nobody's on the network, and who answers there is known by the run's own login.
#[test]
fn a_host_is_not_down_because_its_name_is_unknown() {
    if !tier("sshd", available()) {
        return;
    }
    let sshd = Sshd::start("");
    let old = format!("Host old.invalid\n  HostName 127.0.0.1\n  HostKeyAlias [127.0.0.1]:{}\nHost *", sshd.port);
    sshd.client(&old, "client", "known");
    let bench = bench(&sshd);
    let far = inventory(&sshd);
    let of = |name: &str| far.replace("far:", &format!("{name}:")).replace("127.0.0.1", &format!("{name}.invalid"));
    let inner = |text: &str| text.trim_end().strip_suffix(" }").expect("a map").to_owned();
    let own = |name: &str| inner(of(name).split_once("hosts: { ").expect("hosts").1);
    // nobody can log in to the second one
    let all = format!("{}, {}, {} }}\n", inner(&far), own("old"), own("gone"));
    fs::write(bench.beside("inventory.yaml"), all).expect("a file");
    let (_held, shut) = closed(0);
    let ask = |host: &str, port: &str| {
        bench.run(&format!(
            "  - {{ id: seen, hosts: old, run: 'true', undo: none, why: it lives }}\n\
             \x20 - {{ id: down, require: {{ down: {{ hosts: {host}, ports: [ {port} ], from: controller }} }} }}\n"
        ))
    };
    let sshd = sshd.port.to_string();
    ask("old", &sshd).failed("is up: this run is connected to it, and it listens");
    // a port may be said by a text, in the eyes of the host
    ask("old", &format!("'{{{{host.address}}}}:{shut}'")).well(&["changed", "ok"]);
    let ran = ask("gone", &shut.to_string());
    assert!(ran.code != Some(0) && ran.shown.contains("cannot be asked from controller"), "{}", ran.shown);
}
