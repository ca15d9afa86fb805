//! Changes of `serve.yaml` while the server runs.

use std::fs;
use std::io::Write as _;
use std::net::TcpStream;

use refloat::base::digest::Digest;
use rustix::process::{Pid, Signal, kill_process};
use serde_json::json;

use super::client::{Client, PASSWORD, hash};
use crate::serve::server::{Server, Team, token};
use crate::support::until;

#[test]
fn logins_follow_the_file_and_a_mistake_is_reported() {
    let team = Team::new("");
    let server = team.serve(&[]);
    let first = team.read("serve.yaml");
    let client = Client::new(&server.url);
    let as_vera = |path: &str| client.send(path, &["--oauth2-bearer", &token("vera")]).body;
    let mut stream = TcpStream::connect(server.url.trim_start_matches("http://")).expect("it listens");
    write!(stream, "GET /live/board HTTP/1.0\r\nHost: localhost\r\nAuthorization: Bearer {}\r\n\r\n", token("chris"))
        .unwrap();
    stream.peek(&mut [0]).expect("an answer");

    let without =
        |text: &str, name: &str| text.lines().filter(|line| !line.contains(name)).collect::<Vec<_>>().join("\n");
    let second = format!("{}\nusers: {{ ada: {{ password: '{}' }} }}\n", without(&first, "chris"), hash());
    team.write("serve.yaml", &second);
    until("the token is gone", || server.get("chris", "/me").status == 401);
    let events = std::io::read_to_string(stream).expect("the stream ends");
    assert!(!events.contains("event: renew"), "it ended only by its age");
    assert_eq!(client.log_in("ada", PASSWORD).status, 303);

    team.write("serve.yaml", &without(&second, "ruth").replace("areas: [db]", "areas: [wbe]"));
    kill_process(Pid::from_child(&server.process), Signal::HUP).expect("sent");
    until("the log says why", || server.output().contains("unknown area `wbe` (did you mean `web`?)"));
    assert!(
        as_vera("/").contains("serve.yaml is invalid") && as_vera("/metrics").contains("refloat_settings_valid{} 0")
    );
    assert_eq!((server.get("ruth", "/me").status, client.me().status), (401, 200));

    // an area that was there at the start blocks no later edit
    fs::remove_file(team.path("runbooks/db/health.yaml")).expect("removed");
    team.write("serve.yaml", &format!("{first}limits: {{ connections: 9 }}\n"));
    until("the pages ask for a restart", || as_vera("/").contains("Restart the server to apply `limits`."));
    assert_eq!((server.get("chris", "/me").status, client.me().status), (200, 401));
}

/// Writes a file that the server refuses, and waits until it has said why.
fn write_refused(team: &Team, server: &Server, text: &str, why: &str) {
    team.write("new.yaml", text);
    fs::rename(team.path("new.yaml"), team.path("serve.yaml")).expect("renamed");
    until(why, || server.output().contains(why));
}

#[test]
fn an_invalid_file_takes_away_and_gives_nothing() {
    let password = hash();
    let team = Team::new(&format!(
        "  - {{ groups: sre, may: run }}\nusers:\n  ana: {{ password: '{password}', groups: sre }}\n"
    ));
    let server = team.serve(&[]);
    let valid = team.read("serve.yaml");
    let client = Client::new(&server.url);
    assert_eq!(client.log_in("ana", PASSWORD).status, 303);
    let mut edits = 0;
    let mut edit = |from: &str, to: &str| {
        edits += 1;
        assert!(valid.contains(from), "{from}");
        let mistake = format!("mistake{edits}");
        write_refused(&team, &server, &format!("{}{mistake}: 1\n", valid.replace(from, to)), &format!("`{mistake}`"));
    };
    let status = |name: &str| server.get(name, "/me").status;
    let grants = |name: &str| server.get(name, "/me").json()["grants"].take();
    let sum = |name: &str| Digest::of(token(name)).to_string();

    edit("  ruth: {", "  # ruth: {");
    assert_eq!([status("ruth"), status("vera"), client.me().status], [401, 200, 200]);
    edit(&sum("ruth"), &sum("stranger"));
    assert_eq!([status("ruth"), status("stranger")], [401, 401]);
    edit("  ruth: {", "  ruth: { user: ada,");
    assert_eq!(status("ruth"), 403);
    edit("[ruth], may: [run]", "[ruth], may: [check, approve], areas: web");
    assert_eq!(grants("ruth")[0], json!({ "role": "check", "area": "web", "inventory": null }));
    assert!(!grants("ruth").to_string().contains("approve") && !grants("ruth").to_string().contains("run"));
    edit("[ruth], may", "[vera], may");
    assert_eq!(status("ruth"), 403);
    assert_eq!(grants("vera"), json!([{ "role": "view", "area": null, "inventory": null }]));

    for (from, to) in [("  ana: {", "  # ana: {"), (&password, &hash()), (", groups: sre }", " }")] {
        edit(from, to);
        assert_eq!([client.me().status, status("ruth")], [401, 200], "{from}");
        assert_ne!(Client::new(&server.url).log_in("ana", PASSWORD).status, 303, "{from}");
    }
    team.write("serve.yaml", &valid);
    until("the last valid file counts again", || client.me().status == 200);
}

#[test]
fn an_empty_or_unparsable_file_changes_nothing() {
    let team = Team::new("");
    let server = team.serve(&[]);
    let valid = team.read("serve.yaml");
    let statuses = || ["ruth", "vera"].map(|name| server.get(name, "/me").status);
    write_refused(&team, &server, &valid.replace("  ruth: {", "  # ruth: {"), "unknown user `ruth`");
    assert_eq!(statuses(), [401, 200]);
    write_refused(&team, &server, "# nothing\n", "the file is empty");
    assert_eq!(statuses(), [401, 200]);
    write_refused(&team, &server, "\n\ntokens: { ruth: [ }\n", "line 3:");
    assert_eq!(statuses(), [401, 200]);
}
