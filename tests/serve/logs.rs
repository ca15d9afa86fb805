//! The log of a server.

use rustix::process::{Pid, Signal, kill_process};
use serde_json::{Value, json};

use super::server::{Server, Team, token};

#[test]
fn json_log_has_requests_without_secrets() {
    let team = Team::new("");
    let mut by_variable = team.command(&["serve", "--listen", "127.0.0.1:0", "-vv"]);
    by_variable.env("REFLOAT_LOG_FORMAT", "json");
    for mut command in [team.command(&["serve", "--listen", "127.0.0.1:0", "--log-format", "json"]), by_variable] {
        let mut server = Server::start(&mut command);
        server.get("vera", "/runs?search=canary").json();
        server.send("GET", "/login/link?code=canary", &[("Cookie", "session=canary")], "").expect("an answer");
        let form = [("Content-Type", "application/x-www-form-urlencoded")];
        server.send("POST", "/login", &form, "name=vera&password=canary").expect("an answer");
        kill_process(Pid::from_child(&server.process), Signal::TERM).expect("it runs");
        assert!(server.process.wait().expect("it ends").success());

        let output = server.output();
        assert!(!output.contains("canary") && !output.contains(&token("vera")), "{output}");
        // the others are standard output
        let log = output
            .lines()
            .filter(|line| !["Listening on ", "Open ", "This link "].iter().any(|start| line.starts_with(start)));
        let log: Vec<Value> = log.map(|line| serde_json::from_str(line).expect(line)).collect();
        let requests: Vec<&Value> = log.iter().filter(|line| line["message"] == "answered").collect();
        let paths: Vec<&Value> = requests.iter().map(|line| &line["spans"][0]["path"]).collect();
        assert_eq!(paths, ["/api/v1/runs", "/login/link", "/login"]);
        let first = requests[0];
        let span = json!([{ "name": "request", "method": "GET", "path": "/api/v1/runs", "peer": "127.0.0.1" }]);
        assert_eq!((&first["spans"], &first["status"], &first["caller"]), (&span, &json!(200), &json!("vera")));
        assert!(first["timestamp"].is_string() && first["millis"].is_u64(), "{first}");
    }
}

#[test]
fn text_log_has_requests_only_if_verbose() {
    let team = Team::new("");
    for (words, logged) in [(&[][..], false), (&["-v"], true)] {
        let server = team.serve(words);
        server.get("vera", "/me").json();
        assert_eq!(server.output().contains("request{method=GET path=/api/v1/me"), logged, "{}", server.output());
    }
}
