//! HTTPS, by the server or by a proxy.

use std::fs;
use std::process::{Child, Command};

use super::client::{CERTIFICATES, Client, PASSWORD, between, header, run, team};
use crate::support::{tier, until};

fn fixture(name: &str) -> String {
    fs::read_to_string(format!("{CERTIFICATES}/{name}")).expect("a file")
}

#[test]
fn a_renewed_certificate_is_used_and_a_broken_one_is_not() {
    let team = team("tls: { cert: cert.pem, key: key.pem }");
    team.write("key.pem", &fixture("server.key"));
    team.write("cert.pem", &fixture("other.pem"));
    let (code, said) = run(&team, &["serve", "--listen", "127.0.0.1:0"]);
    assert!(code == 3 && said.contains("is not the key of"), "{said}");

    team.write("cert.pem", &fixture("expired.pem"));
    let server = team.serve(&[]);
    let client = Client::new(&server.url);
    client.me().refused(0, "expired");
    team.write("cert.pem", &format!("\u{feff}{}", fixture("server.pem").replace('\n', "\r\n")));
    let login = client.log_in("ana", PASSWORD);
    let cookie = header(&login, "set-cookie");
    assert!(cookie.starts_with("__Host-") && cookie.ends_with("; Secure"), "{cookie}");
    assert!(header(&login, "strict-transport-security").starts_with("max-age="));

    team.write("cert.pem", &fixture("other.pem"));
    assert_eq!([client.me().status, client.me().status], [200, 200]);
    assert_eq!(server.output().matches("the previous certificate stays in use").count(), 1);
}

#[test]
fn only_the_proxy_gets_in_and_names_the_client() {
    let team = team("url: https://localhost\nproxy: 127.0.0.2/31");
    let server = team.serve(&[]);
    Client::new(&server.url).get("/login").refused(403, "127.0.0.1 is not a `proxy`");
    let proxy =
        Client::new(&server.url).with(&["--interface", "127.0.0.3", "-H", "X-Forwarded-For: 192.0.2.9, 192.0.2.1"]);
    proxy.log_in("ana", "wrong");
    proxy.log_in("ana", PASSWORD);
    assert_eq!(proxy.acts()[0], "ana: log in: wrong name or password (from 192.0.2.1)");
}

struct Nginx(Child);

impl Drop for Nginx {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

#[test]
fn the_documented_nginx_works() {
    const NGINX: &str = "/usr/sbin/nginx";
    if !tier("web", fs::metadata(NGINX).map(drop).map_err(|error| format!("{NGINX}: {error}"))) {
        return;
    }
    // a name that the certificate has
    let url = "https://server.dc1.consul";
    let team = team(&format!("url: {url}\nproxy: 127.0.0.1"));
    let server = team.serve(&[]);
    let socket = format!("{}/nginx.sock", team.root().display());
    team.write("fullchain.pem", &fixture("server.pem"));
    team.write("privkey.pem", &fixture("server.key"));
    let site = between(include_str!("../../../docs/access.md"), "```nginx\n", "```")
        .replace("443", &format!("unix:{socket}"))
        .replace("/etc/refloat/tls/", "")
        .replace("http://127.0.0.1:7380", &server.url);
    let folders =
        ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map(|of| format!("{of}_temp_path tmp;")).concat();
    let main = "daemon off; master_process off; pid nginx.pid; events {}";
    team.write("nginx.conf", &format!("{main} http {{ access_log off; {folders} {site} }}"));
    let nginx = Command::new(NGINX).args(["-e", "stderr", "-c", "nginx.conf", "-p"]).arg(team.root()).spawn();
    let _nginx = Nginx(nginx.expect("it starts"));
    let client = Client::new(url).with(&["--unix-socket", &socket]);
    until("nginx answers", || client.get("/healthz").status == 200);
    assert!(header(&client.log_in("ana", PASSWORD), "set-cookie").ends_with("; Secure"));
    assert_eq!(client.me().json()["name"], "ana");
}
