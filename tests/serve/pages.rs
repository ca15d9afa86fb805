//! The pages over plain HTTP: roles, refusals and the stream of updates. `tests/fixtures/browser` has them in Chromium.

use std::io::{BufRead as _, BufReader, Write as _};
use std::net::TcpStream;

use super::server::{Response, Server, Team, token};
use crate::support::{Capture as _, diagnosis, until};

pub(super) fn send(server: &Server, who: &str, method: &str, path: &str, form: &str) -> Response {
    let bearer = format!("Bearer {}", token(who));
    let headers = [("Authorization", bearer.as_str()), ("Content-Type", "application/x-www-form-urlencoded")];
    server.send(method, path, &headers, form).expect("an answer")
}

pub(super) fn page(server: &Server, who: &str, path: &str) -> String {
    send(server, who, "GET", path, "").body
}

/// The lines of a response that need not end.
fn stream(server: &Server, who: &str, path: &str) -> impl Iterator<Item = String> + use<> {
    let address = server.url.trim_start_matches("http://");
    let mut socket = TcpStream::connect(address).expect("connected");
    write!(socket, "GET {path} HTTP/1.0\r\nHost: {address}\r\nAuthorization: Bearer {}\r\n\r\n", token(who))
        .expect("sent");
    BufReader::new(socket).lines().map_while(Result::ok)
}

pub(super) fn location(response: &Response) -> &str {
    response.head.lines().find_map(|line| line.strip_prefix("location: ")).unwrap_or_else(|| panic!("{response:?}"))
}

/// One person for each role, and `dora`, who has all of them in another area.
const READERS: [&str; 5] = ["vera", "chris", "april", "ruth", "dora"];

/// A run of `web/restart` that waits for its confirmation.
fn asking(server: &Server) -> String {
    let run = server.start_run("ada", "web/restart");
    until("the question", || page(server, "ada", &format!("/runs/{run}")).contains("name=\"answer\""));
    run
}

#[test]
fn the_page_of_a_run_has_what_its_steps_show() {
    let team = Team::new("");
    let step = "{ id: look, hosts: web, show: true, gather: { up: { command: 'echo \"<i>$((6 * 7))\"' } } }";
    team.write("runbooks/db/health.yaml", &format!("runbook: db/health\nrisk: read-only\nsteps: [ {step} ]\n"));
    let server = team.serve(&[]);
    let run = server.start_run("ada", "db/health");
    until("the output", || page(&server, "vera", &format!("/runs/{run}")).contains("<samp>&lt;i&gt;42</samp>"));
}

#[test]
fn each_route_is_tried_with_each_role() {
    let team = Team::new("");
    let server = team.serve(&[]);
    // it has ended, so an allowed request is a conflict and changes nothing for the next one
    team.write("done.yaml", "runbook: web/restart\nrisk: read-only\nsteps: [{ id: say, note: hello }]\n");
    team.ends(0, "run done.yaml -i inventory.yaml");
    let run = server.get("vera", "/runs").json()["runs"][0]["run"].as_str().expect("an ID").to_owned();
    let job = location(&send(&server, "chris", "POST", "/checks", "")).to_owned();

    let all = [200; 5];
    let own_area = [200, 200, 200, 200, 403];
    let routes = [
        ("/", "", all),
        ("/approvals", "", all),
        ("/history", "", all),
        ("/history/recovery-times", "", all),
        ("/history/acts", "", all),
        ("/live/board", "", all),
        ("/live/approvals", "", all),
        ("/runbooks/web/restart", "", own_area),
        ("/runs/RUN", "", own_area),
        ("/runs/RUN/report.html", "", own_area),
        ("/runs/RUN/log", "", own_area),
        ("/runs/RUN/downloads/1", "", [403, 403, 403, 404, 403]),
        ("/live/runs/RUN", "", own_area),
        ("/approvals/RUN", "", own_area),
        ("/history/compare?run=RUN&run=RUN", "", own_area),
        ("/JOB", "", own_area),
        ("/live/JOB", "", own_area),
        ("/checks", "runbook=web/restart", [403, 303, 403, 303, 403]),
        ("/drills", "runbook=web/missing", [403, 404, 403, 404, 403]),
        ("/plans", "runbook=web/restart", [403, 403, 403, 200, 403]),
        ("/runs", "runbook=web/restart&plan=old", [403, 403, 403, 409, 403]),
        ("/runs/RUN/answer", "question=1&answer=web", [403, 403, 403, 409, 403]),
        ("/runs/RUN/cancel", "now=on", [403, 403, 403, 409, 403]),
        ("/runs/RUN/resume", "retry_failed=on", [403, 403, 403, 409, 403]),
        ("/runs/RUN/undo", "reason=x", [403, 403, 403, 409, 403]),
        ("/runs/RUN/duties", "reason=x", [403, 403, 403, 409, 403]),
        ("/runs/RUN/close-duty", "duty=a&reason=x", [403, 403, 403, 409, 403]),
        ("/runs/RUN/notes", "note=hello", [403, 303, 303, 303, 403]),
        ("/approvals/RUN", "question=a&vote=approve&reason=fine", [403, 403, 409, 403, 403]),
    ];
    for (path, form, expected) in routes {
        let path = path.replace("RUN", &run).replace("/JOB", &job);
        let status = |who: &str| -> u16 {
            if form.is_empty() {
                stream(&server, who, &path).next().expect("a status")[9..12].parse().expect("a number")
            } else {
                send(&server, who, "POST", &path, form).status
            }
        };
        assert_eq!(READERS.map(status), expected, "{path} {form}");
        assert_eq!(status("nobody"), 401, "{path}");
    }
    for path in ["/", "/history", "/history/recovery-times", "/history/acts?by=ruth"] {
        assert_eq!(
            ["vera", "dora"].map(|who| page(&server, who, path).contains("web/restart")),
            [true, false],
            "{path}"
        );
    }
}

#[test]
fn people_see_only_the_buttons_that_they_may_use() {
    let team = Team::new("");
    let server = team.serve(&[]);
    let id = asking(&server);
    let run = format!("/runs/{id}");
    let approval = format!("/approvals/{id}");
    let who_sees = |path: &str, button: &str| {
        let button = format!(">{button}</button>");
        READERS.into_iter().filter(|who| page(&server, who, path).contains(&button)).collect::<Vec<_>>().join(" ")
    };
    assert_eq!(who_sees("/", "Check all"), "chris ruth dora");
    assert_eq!(who_sees("/runbooks/web/restart", "Check now"), "chris ruth");
    assert_eq!(who_sees("/runbooks/web/restart", "Show the plan"), "ruth");
    assert_eq!(who_sees("/runbooks/web/restart", "Drill in a lab"), "");
    team.write("runbooks/web/restart.drill.yaml", "drill: web/restart\n");
    assert_eq!(who_sees("/runbooks/web/restart", "Drill in a lab"), "chris ruth");
    assert_eq!(who_sees(&run, "Answer"), "ruth");
    assert_eq!(who_sees(&run, "Cancel the run"), "ruth");
    assert_eq!(who_sees(&run, "Add note"), "chris april ruth");
    assert!(!page(&server, "ada", &format!("{run}?question=1&answer=web")).contains("value=\"web\""));

    assert_eq!(location(&send(&server, "ada", "POST", &format!("{run}/answer"), "question=1&answer=web")), run);
    until("the approval", || page(&server, "vera", &run).contains(&approval));
    assert_eq!(who_sees(&approval, "Approve"), "april");
    assert_eq!(who_sees(&approval, "Refuse"), "april");
    assert!(page(&server, "ada", &approval).contains("another person must approve"));
    send(&server, "april", "POST", &approval, "question=old&vote=approve&reason=kept").refused(409, ">kept</textarea>");

    assert_eq!(location(&send(&server, "ruth", "POST", &format!("{run}/cancel"), "")), run);
    until("the end", || page(&server, "vera", &run).contains("cancelled at"));
    assert_eq!(who_sees(&run, "Resume"), "ruth");
    assert!(page(&server, "april", &approval).contains("Nothing to approve"));
}

#[test]
fn a_watcher_gets_every_section_once_and_then_only_what_changes() {
    let team = Team::new("");
    let server = team.serve(&[]);
    team.ends(0, "run db/health -i inventory.yaml");
    let run = server.get("vera", "/runs").json()["runs"][0]["run"].as_str().expect("an ID").to_owned();
    let mut lines = stream(&server, "vera", &format!("/live/runs/{run}"));
    let mut update = || {
        let lines = lines.by_ref().skip_while(|line| line != "event: section");
        lines.take_while(|line| line != "event: current").collect::<String>()
    };
    let has = |update: String| ["live-steps", "live-notes", "phoned"].map(|words| update.contains(words));
    assert_eq!(has(update()), [true, true, false]);
    assert_eq!(send(&server, "ada", "POST", &format!("/runs/{run}/notes"), "note=phoned").status, 303);
    assert!(std::iter::repeat_with(update).take(3).map(has).any(|has| has == [false, true, true]));
}

#[test]
fn the_history_has_pages_and_filters() {
    let team = Team::new("");
    for n in 0..51 {
        let text = format!("runbook: many/n-{n}\nrisk: read-only\nsteps: [{{ id: say, note: hello }}]\n");
        team.write(&format!("many/n-{n}.yaml"), &text);
    }
    team.ends(0, "check many -i inventory.yaml");
    let server = team.serve(&[]);
    let rows = |query: &str| page(&server, "vera", &format!("/history?{query}")).matches("type=\"checkbox\"").count();
    let first = page(&server, "vera", "/history?kind=all");
    let older = first.split("rel=\"next\" href=\"/history?").nth(1).and_then(|rest| rest.split('"').next());
    assert_eq!(
        ["", &older.expect("a link").replace("&amp;", "&"), "kind=all&text=N-50", "kind=all&runbook=many/n-1"]
            .map(rows),
        [0, 1, 1, 1]
    );
    assert_eq!(
        ["kind=check", "kind=run", "kind=all&state=failed", "state=ready&from=2020-01-01", "kind=all&to=2020-01-01"]
            .map(rows),
        [50, 0, 0, 50, 0]
    );
}

#[test]
fn wrong_requests_are_told_what_is_wrong() {
    let team = Team::new("");
    team.write("runbooks/web/broken.yaml", "runbook: web/broken\n");
    let server = team.serve(&[]);
    for (path, status, words) in [
        ("/nowhere", 404, "no page at this address"),
        ("/plans", 405, "use the form again"),
        ("/runs/zzz", 404, "zzz"),
        ("/runbooks/web/broken", 409, "refloat validate"),
        ("/runbooks/%3Cb%3E", 404, "no runbook `&lt;b&gt;`"),
        ("/jobs/%00", 422, "NUL"),
        ("/history?text=%00", 422, "NUL"),
        ("/history?from=soon&text=kept", 422, "value=\"kept\""),
        ("/history/acts?month=13", 422, "expected a month"),
        ("/history/compare", 422, "one or two runs"),
    ] {
        send(&server, "vera", "GET", path, "").refused(status, words);
    }
}

#[test]
fn board_leads_with_the_diagnosis() {
    let team = Team::new("");
    diagnosis::write_runbooks(&team);
    diagnosis::found(&team, &serde_json::json!({ "state": "outage", "summary": "No <leader>.", "lost": ["web-1"] }));
    team.ends(0, "check web/force web/start -i inventory.yaml");
    let server = team.serve(&[]);
    let board = page(&server, "vera", "/");
    assert_eq!(board.matches("No &lt;leader&gt;.").count(), 1, "{board}");
    assert!(board.contains("<code>refloat run web/force -i /") && board.contains("-p lost=web-1</code>"), "{board}");
    assert!(!page(&server, "dora", "/").contains("leader"), "it is not her area");

    diagnosis::found(&team, &serde_json::json!({}));
    team.ends(0, "check web/start -i inventory.yaml");
    assert!(!page(&server, "vera", "/").contains("leader"), "the newest check counts");
}

#[test]
fn a_map_comes_from_the_form_the_api_or_a_file() {
    let team = Team::new("");
    team.write(
        "runbooks/db/port.yaml",
        "runbook: db/port\nrisk: read-only\nparams: { db: { type: map } }\nsteps: [ { id: a, require: { that: params.db.port == 5432 } } ]\n",
    );
    let server = team.serve(&[]);
    assert!(page(&server, "ruth", "/runbooks/db/port").contains("<textarea name=\"param.db\""));
    let subject = serde_json::json!({ "runbook": "db/port", "params": { "db": { "port": 5432, "name": "a" } } });
    let plan = server.post("ruth", "/plans", &subject).json();
    let form = send(&server, "ruth", "POST", "/plans", "runbook=db/port&param.db=port:+5432%0D%0Aname:+a%0D%0A");
    assert!(form.body.contains(plan["plan"].as_str().expect("a digest")), "{form:?}");
    team.write("p.yaml", "db: { port: 5432 }\n");
    let mut check = team.command(&["check", "db/port", "--server", &server.url, "-p", "@p.yaml"]);
    check.env("REFLOAT_TOKEN", token("ruth")).capture().is(0, "db/port");
}
