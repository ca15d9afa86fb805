//! Links, passwords, tokens and sessions.

use std::fs::{self, File};
use std::sync::Arc;

use refloat::base::clock::SystemClock;
use refloat::base::secret::Redactor;
use refloat::journal::Journal;
use serde_json::json;

use super::client::{Client, PASSWORD, between, hash, header, run, settings, team};
use crate::serve::server::Team;
use crate::support::terminal::Terminal;
use crate::support::{Capture as _, until};

#[test]
fn a_link_logs_in_once_with_all_roles() {
    let team = Team::bare();
    assert_eq!(run(&team, &["serve", "link"]).0, 6);
    let server = team.serve(&[]);
    let output = server.output();
    let link = between(&output, "Open ", "\n");
    let client = Client::new(&server.url);
    client.me().refused(401, r#"{"error":"you are not logged in"#);
    assert!(client.get("/login").body.contains("refloat serve link"));
    assert_eq!(client.send(link, &["--head"]).status, 200);
    assert_eq!(header(&client.get(link), "location"), "/");
    let me = client.me().json();
    assert_eq!((me["name"].as_str(), me["grants"].as_array().map(Vec::len)), (Some("olga"), Some(4)));
    Client::new(&server.url).get(link).refused(401, "This link is used");

    let another = run(&team, &["serve", "link"]).1;
    let mut statuses = std::thread::scope(|scope| {
        let all = [(); 4].map(|()| scope.spawn(|| Client::new("").get(another.trim()).status));
        all.map(|thread| thread.join().expect("no panic"))
    });
    statuses.sort_unstable();
    assert_eq!(statuses, [303, 401, 401, 401]);
}

#[test]
fn a_link_works_through_a_tunnel_but_not_under_a_foreign_name() {
    let team = Team::bare();
    let server = team.serve(&[]);
    let path = format!("/login/{}", between(&server.output(), "/login/", "\n"));
    for host in ["rebound.example:7380", "localhost.example", "127.0.0.1.example"] {
        server.send("GET", &path, &[("Host", host)], "").expect("an answer").refused(421, "Unknown host name");
    }
    let tunnel = Client::new("http://localhost:8000").with(&["--connect-to", &server.url.replace("http://", "::")]);
    assert_eq!(header(&tunnel.get(&path), "location"), "/");
    assert_eq!(tunnel.me().json()["name"], "olga");
}

#[test]
fn links_end_when_logins_are_set() {
    let team = Team::bare();
    let path = format!("/login/{}", between(&team.serve(&[]).output(), "/login/", "\n"));
    team.write("serve.yaml", &settings(""));
    let server = team.serve(&[]);
    assert!(!server.output().contains("/login/"));
    assert_eq!(run(&team, &["serve", "link"]).0, 2);
    Client::new(&server.url).get(&path).refused(401, "does not accept that login");
}

#[test]
fn a_password_starts_a_session_that_logout_ends_and_both_are_recorded() {
    let team = team("");
    let server = team.serve(&[]);
    let client = Client::new(&server.url);
    client.log_in("ana", "wrong").refused(401, "Wrong name or password");
    let unknown = client.log_in("\"><b>\0", PASSWORD);
    unknown.refused(401, "Wrong name or password");
    assert!(!unknown.body.contains("<b>"));
    let login = client.log_in("ana", PASSWORD);
    let (cookie, attributes) = header(&login, "set-cookie").split_once("; ").expect("attributes");
    assert_eq!(attributes, "Path=/; Max-Age=43200; HttpOnly; SameSite=Lax");
    for file in fs::read_dir(team.path("state")).expect("a folder") {
        let bytes = fs::read(file.expect("a file").path()).unwrap_or_default();
        assert!(!String::from_utf8_lossy(&bytes).contains(between(cookie, "=", ";")));
    }
    let with_copy =
        || server.send("GET", "/api/v1/me", &[("Cookie", &format!("é=ü; {cookie}"))], "").expect("an answer");
    assert_eq!(with_copy().json()["name"], "ana");
    assert_eq!(header(&client.post("/logout", &[("csrf", &client.csrf("/"))]), "location"), "/login");
    assert_eq!(with_copy().status, 401);

    client.log_in("ana", PASSWORD);
    let expected = [
        "ana: log in: wrong name or password (from 127.0.0.1)",
        "unknown user: log in: wrong name or password (from 127.0.0.1)",
        "ana: log in",
        "ana: log out",
        "ana: log in",
    ];
    assert_eq!(client.acts(), expected);
}

#[test]
fn a_login_returns_only_to_pages_of_this_server() {
    let team = team("");
    let server = team.serve(&[]);
    let client = Client::new(&server.url);
    let form = client.get(header(&client.get("/history?q=a%20b"), "location"));
    let wanted = between(&form.body, r#"name="next" value=""#, "\"");
    let csrf = client.csrf("/login");
    let after = |next: &str| {
        let login = client.post("/login", &[("csrf", &csrf), ("name", "ana"), ("password", PASSWORD), ("next", next)]);
        header(&login, "location").to_owned()
    };
    assert_eq!(after(wanted), "/history?q=a%20b");
    for foreign in
        ["//other.example", "/\\other.example", "/\t/other.example", "https://other.example", "/\r\nX: y", ""]
    {
        assert_eq!(after(foreign), "/", "{foreign}");
    }
}

#[test]
fn each_post_with_a_cookie_needs_its_own_csrf_token() {
    let team = team("");
    let server = team.serve(&[]);
    let client = Client::new(&server.url);
    let other = Client::new(&server.url);
    for csrf in [other.csrf("/login"), String::new(), other.csrf("/login")] {
        client.post("/login", &[("csrf", &csrf), ("name", "ana"), ("password", PASSWORD)]).refused(403, "has expired");
    }
    client.log_in("ana", PASSWORD);
    other.log_in("ana", PASSWORD);
    client.post("/logout", &[]).refused(403, "CSRF");
    client.post("/logout", &[("csrf", &other.csrf("/"))]).refused(403, "CSRF");
    client.send("/api/v1/checks", &["--json", "{}"]).refused(403, "CSRF");
    let own = format!("X-CSRF-Token: {}", client.csrf("/"));
    client.send("/logout", &["-d", "", "-H", &own, "-H", "Sec-Fetch-Site: same-site"]).refused(403, "another site");
    assert_eq!(client.send("/logout", &["-d", "", "-H", &own]).status, 303);
    assert_eq!((client.me().status, other.me().status), (401, 200));
}

#[test]
fn strangers_get_only_the_public_paths_and_all_get_the_security_headers() {
    let team = team("");
    let server = team.serve(&[]);
    let client = Client::new(&server.url).with(&["--path-as-is"]);
    for (status, paths) in [
        (200, "/login /healthz /assets/style.css"),
        (303, "/ /history /nothing /login/x /login/../history /healthz/"),
        (401, "/metrics /api/v1/runs /api/v1/nothing"),
        (404, "/assets/nothing /assets/ /assets/../history /login/oidc"),
    ] {
        for path in paths.split(' ') {
            let response = client.get(path);
            assert_eq!(response.status, status, "{path}");
            assert!(header(&response, "content-security-policy").starts_with("default-src 'self';"));
            assert_eq!(header(&response, "x-content-type-options"), "nosniff");
        }
    }
    assert_eq!(header(&client.get("/login"), "cache-control"), "no-store");
}

#[test]
fn a_session_outlasts_a_restart_but_not_its_user_password_or_roles() {
    let team = team("");
    let first = team.serve(&[]);
    let before = team.read("serve.yaml");
    let mut client = Client::new(&first.url);
    client.log_in("ana", PASSWORD);
    drop(first);
    let without_roles = between(&before, "", "roles:").to_owned();
    let renamed = before.replace("ana:", "bob:");
    for (text, status) in [(before, 200), (settings(""), 401), (renamed, 401), (without_roles, 401)] {
        team.write("serve.yaml", &text);
        let server = team.serve(&[]);
        client.url.clone_from(&server.url);
        assert_eq!(client.me().status, status, "{text}");
    }
}

#[tokio::test]
async fn sessions_expire_and_are_pruned() {
    let team = team("");
    let mut client = Client::new("");
    let before = team.read("serve.yaml");
    for limits in ["", "limits: { session: 1s }"] {
        team.write("serve.yaml", &format!("{before}{limits}"));
        let server = team.serve(&[]);
        client.url.clone_from(&server.url);
        // the cookie of the first login lasts for hours
        until("the session expires", || client.me().status == 401);
        assert_eq!(client.log_in("ana", PASSWORD).status, 303);
    }
    let journal = Journal::open(&team.path("state"), Arc::new(SystemClock::default()), Redactor::default());
    assert_eq!(journal.expect("a journal").documents("sessions").await.expect("read").len(), 1);
}

#[test]
fn roles_add_up_by_user_group_and_area() {
    let team = Team::bare();
    let hash = hash();
    let text = format!(
        "users:\n  ana: {{ password: '{hash}', groups: [dba] }}\n  dba: {{ password: '{hash}' }}\n\
         roles:\n  - {{ users: ana, may: view }}\n  - {{ groups: dba, may: run, areas: [db] }}\n"
    );
    team.write("serve.yaml", &text);
    let server = team.serve(&[]);
    let client = Client::new(&server.url);
    client.log_in("dba", PASSWORD).refused(403, "no role for dba");
    client.log_in("ana", PASSWORD);
    assert_eq!(
        client.me().json()["grants"],
        json!([{ "role": "view", "area": null, "inventory": null }, { "role": "run", "area": "db", "inventory": null }])
    );
}

#[test]
fn a_persons_token_is_that_person() {
    let team = Team::bare();
    let (_, printed) = run(&team, &["serve", "token", "laptop", "--user", "ana"]);
    let token = between(&printed, "", "\n");
    let entry = between(&printed, "\n\n", "\n\n");
    assert!(!entry.contains(token));
    team.write("serve.yaml", &settings(entry));
    let server = team.serve(&[]);
    let program = Client::new(&server.url).with(&["--oauth2-bearer", token]);
    let browser = Client::new(&server.url);
    browser.log_in("ana", PASSWORD);
    assert_eq!(program.me().json(), browser.me().json());
    assert_eq!(program.get("/").status, 200);
    // the hash is no token, and a cookie does not make up for it
    browser.send("/", &["--oauth2-bearer", between(entry, "sha256: \"", "\"")]).refused(401, "unknown token");
}

#[test]
fn a_password_is_hashed_from_a_file_or_typed_unseen() {
    let team = team("");
    assert_eq!(run(&team, &["serve", "password"]).0, 2);
    team.write("typed", "\u{feff}another password\r\n");
    let typed = File::open(team.path("typed")).expect("a file");
    let output = team.command(&["serve", "password"]).stdin(typed).capture();
    let hash = output.out;
    let text = team.read("serve.yaml");
    team.write("serve.yaml", &text.replace(between(&text, "'", "'"), hash.trim_end()));
    let server = team.serve(&[]);
    assert_eq!(Client::new(&server.url).log_in("ana", "another password").status, 303);

    for (again, code, words) in [("unseen words", 0, "$argon2id$"), ("unseen wards", 2, "differ")] {
        let mut terminal = Terminal::start(&mut team.command(&["serve", "password"]));
        terminal.shows("Password: ");
        terminal.types("unseen words");
        terminal.shows("Again: ");
        terminal.types(again);
        let (exit, screen) = terminal.end();
        assert!(exit == Some(code) && screen.contains(words) && !screen.contains("unseen"), "{screen}");
    }
}
