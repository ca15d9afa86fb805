//! Changes of `serve.yaml` while the server runs.

use std::fs;
use std::io::Write as _;
use std::net::TcpStream;

use rustix::process::{Pid, Signal, kill_process};

use super::client::{Client, PASSWORD, hash};
use crate::serve::server::{Team, token};
use crate::support::until;

#[test]
fn logins_follow_the_file_and_a_mistake_changes_nothing() {
    let team = Team::new("");
    let (server, first) = (team.serve(&[]), team.read("serve.yaml"));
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
    assert_eq!((server.get("ruth", "/me").status, client.me().status), (200, 200));

    // an area that was there at the start blocks no later edit
    fs::remove_file(team.path("runbooks/db/health.yaml")).expect("removed");
    team.write("serve.yaml", &format!("{first}limits: {{ connections: 9 }}\n"));
    until("the pages ask for a restart", || as_vera("/").contains("Restart the server to apply `limits`."));
    assert_eq!((server.get("chris", "/me").status, client.me().status), (200, 401));
}
