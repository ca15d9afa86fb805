//! The payload for each service, and the handling of its refusals.

use std::fs;

use serde_json::{Value, json};

use super::team::{ALL, SECRETS, Team, has, needs};
use crate::support::Capture as _;

/// A team whose next check has something to tell.
fn blocked() -> Option<Team> {
    Team::new().inspect(|team| team.runbook("a", &needs("flag", "web-1")))
}

#[test]
fn a_test_reaches_every_channel_and_leaves_no_alert_open() {
    let Some(team) = Team::new() else { return };
    has(&team.ends(0, "notify --test").out, &["mail: sent 1 message\n", "webhook: sent 1 message\n"]);
    assert_eq!(team.field("pagerduty", "/event_action"), ["trigger", "resolve"]);
    assert_eq!(team.got("mail")[0]["recipients"], json!(["a@example.org", "b@example.org"]));
    let mut elsewhere = team.command("notify --test slack --config ../refloat.yaml --output json");
    let output = elsewhere.current_dir(team.env.path("runbooks")).capture();
    let document: Value = serde_json::from_str(&output.out).expect("JSON");
    assert_eq!(document["channels"], json!([{ "name": "slack", "sent": 1, "waiting": 0, "error": null }]));
    has(&team.ends(2, "notify --test slak").err, &["unknown channel `slak`"]);
    assert_eq!(team.counts(), [1, 2, 2, 1]);
}

#[test]
fn wrong_secrets_are_explained_and_not_shown() {
    let Some(mut team) = Team::new() else { return };
    let slack = "https://localhost:$HTTPS/services/T0/B1/slack-token";
    team.vars.extend([("MAIL", "outdated"), ("SLACK", slack), ("REFLOAT_WEBHOOK_SECRET", "outdated")]);
    team.env.write("pager.key", "outdated");
    let reasons = ["check `user` and `password`", "HTTP 404 Cannot POST", "32 characters", "HTTP 401 bad signature"];
    has(&team.ends(1, "notify --test").err, &reasons);
    team.vars.clear();
    team.env.write("pager.key", "\n");
    has(&team.ends(1, "notify --test").err, &["variable SLACK is not set", "pager.key is empty"]);
    assert_eq!(team.counts(), [0; 4]);
}

#[test]
fn mail_is_encrypted_unless_the_settings_say_otherwise() {
    let Some(team) = Team::new() else { return };
    let send = |code, keys: &str, ca: &str| {
        let mail = format!("host: 127.0.0.1, from: a@example.org, to: b@example.org, {keys}");
        team.settings(&format!("notify: {{ ops: {{ mail: {{ {mail} }}, ca: {ca}.pem }} }}"));
        team.ends(code, "notify --test").err
    };
    send(0, "port: $SMTPS, tls: implicit, user: refloat, password: { env: MAIL }", "ca");
    send(0, "port: $PLAIN_SMTP, tls: none", "ca");
    has(&send(1, "port: $PLAIN_SMTP", "ca"), &["STARTTLS", "check `port` and `tls`"]);
    has(&send(1, "port: $STARTTLS, tls: implicit", "ca"), &["check `port` and `tls`"]);
    has(&send(1, "port: $STARTTLS", "ca"), &["530"]);
    has(&send(1, "port: $STARTTLS", "other"), &["with `ca`"]);
    assert_eq!(team.got("mail").iter().map(|mail| mail["login"] == true).collect::<Vec<_>>(), [true, false]);
}

#[test]
fn what_failed_is_sent_next_time_in_order_and_only_where_it_failed() {
    let Some(team) = blocked() else { return };
    team.answer("mail", &[451; 4]);
    team.refuse("slack", 410, None, "channel_is_archived");
    team.answer("pagerduty", &[500; 4]);
    let said = team.ends(1, "check -i i.yaml");
    has(&said.err, &["451", "`slack` failed: HTTP 410 channel_is_archived", "1 message will be sent next time"]);
    assert_eq!(team.counts(), [0, 0, 0, 1]);
    for file in fs::read_dir(team.env.path("state")).expect("a folder").flatten() {
        let bytes = fs::read(file.path()).unwrap_or_default();
        assert!(!SECRETS.iter().any(|secret| String::from_utf8_lossy(&bytes).contains(secret)), "{file:?}");
    }
    assert_eq!(team.ends(0, "notify mail webhook").out, "mail: sent 1 message\nwebhook: nothing to send\n");
    team.env.write("flag", "");
    team.refuse("webhook", 404, None, "");
    team.night(0, "");
    assert_eq!(team.counts(), [2, 2, 2, 1]);
    assert_eq!(team.field("pagerduty", "/event_action"), ["trigger", "resolve"]);
    team.night(0, "");
    assert_eq!(team.counts(), [2; 4]);
}

#[test]
fn temporary_failures_are_retried_in_the_same_check() {
    let Some(team) = blocked() else { return };
    for (service, status) in [("mail", 451), ("slack", 500), ("pagerduty", 502), ("webhook", 503)] {
        team.answer(service, &[status]);
    }
    assert!(!team.ends(1, "check -i i.yaml").err.contains("failed"));
    assert_eq!(team.counts(), [1; 4]);
}

#[test]
fn rejected_mail_holds_up_no_later_one() {
    let Some(team) = blocked() else { return };
    team.answer("mail", &[550; 2]);
    has(&team.ends(1, "check -i i.yaml").err, &["550"]);
    team.runbook("b", &needs("other", "web-1"));
    team.ends(1, "check -i i.yaml");
    has(&team.field("mail", "/Subject")[0], &["other"]);
}

#[test]
fn one_recipient_holds_up_no_other() {
    let Some(team) = blocked() else { return };
    team.settings(&ALL.replace("b@example.org", "gone@example.org, nobody, full@example.org, b@example.org"));
    team.answer("gone@example.org", &[550; 2]);
    team.answer("full@example.org", &[452]);
    let said = team.ends(3, "check -i i.yaml").err;
    has(&said, &["invalid mail address `nobody`", "refused gone@example.org: permanent error (550)"]);
    let mails = team.got("mail");
    let recipients = |at: usize| &mails[at]["recipients"];
    assert_eq!(
        [recipients(0), recipients(1)],
        [&json!(["a@example.org", "b@example.org"]), &json!(["full@example.org"])]
    );
    has(&team.field("mail", "/Subject")[2], &["`mail` has a mistake"]);
    assert!(mails[0]["hello"].to_string().contains('.'), "{}", mails[0]);
}

#[test]
fn teams_gets_a_card_and_the_whole_url() {
    let Some(mut team) = blocked() else { return };
    team.vars.insert(
        "URL",
        "http://me:p%40ss@127.0.0.1:$PLAIN_HTTP/workflows/1/triggers/manual/paths/invoke?sp=%2Ftriggers&sig=x",
    );
    team.settings(
        "notify:
  typo: { slak: { url: { env: URL } } }
  chat: { slack: { url: { env: URL } } }
  office: { teams: { url: { env: URL } }, only: blocked }",
    );
    has(&team.ends(3, "check -i i.yaml").err, &["unknown key `slak`", "`chat` failed: this is the URL of a Teams"]);
    let [message] = &team.got("teams")[..] else { panic!("{:?}", team.got("teams")) };
    assert_eq!(message["authorization"], "Basic bWU6cEBzcw==");
    let attachment = &message["attachments"][0];
    assert_eq!(attachment["contentType"], "application/vnd.microsoft.card.adaptive");
    assert_eq!(attachment["content"]["body"][0]["inlines"][0]["text"], "🔴 web/a is not ready: no flag (web-1)");
}

#[test]
fn run_at_a_terminal_is_told() {
    let Some(team) = Team::new() else { return };
    let step = |command| format!("{{ id: a, hosts: web-1, run: '{command}', undo: none, why: a test }}");
    for (command, code) in [("false", 1), ("true", 0)] {
        team.env.write("fix.yaml", &format!("runbook: web/fix\nrisk: reversible\nsteps: [{}]\n", step(command)));
        team.ends(code, "run fix.yaml -i i.yaml");
    }
    assert_eq!(team.field("webhook", "/status"), ["firing", "info", "resolved"]);
    assert_eq!(team.field("pagerduty", "/event_action"), ["trigger", "resolve"]);
    has(&team.field("webhook", "/subject")[0], &["web/fix on /", "i.yaml: failed"]);
}

#[test]
fn a_refused_message_holds_up_no_other_and_never_follows_its_resolution() {
    let Some(team) = blocked() else { return };
    for code in [1, 0] {
        team.refuse("webhook", 400, None, "");
        team.night(code, "");
        team.env.write("flag", "");
    }
    team.ends(0, "notify");
    assert_eq!(team.field("webhook", "/status"), ["resolved"]);
}

#[test]
fn a_short_rate_limit_is_waited_out_and_a_long_one_is_remembered() {
    let Some(team) = blocked() else { return };
    team.refuse("slack", 429, Some("1"), "rate_limited");
    team.refuse("pagerduty", 429, None, "");
    team.refuse("webhook", 503, Some("Fri, 01 Jan 2100 00:00:00 GMT"), "");
    team.night(1, "");
    assert_eq!(team.counts(), [1, 1, 1, 0]);
    team.refuse("slack", 429, Some("3600"), "rate_limited");
    team.env.write("flag", "");
    team.night(0, "");
    has(&team.ends(1, "notify").err, &["`slack` failed: rate limited", "2 messages will be sent"]);
    assert_eq!((team.counts(), team.got("early").len()), ([2, 1, 2, 0], 0));
}

#[test]
fn https_heeds_the_proxy_and_the_authorities_of_the_environment() {
    let Some(mut team) = Team::new() else { return };
    team.settings(&ALL.replace(", ca: ca.pem", ""));
    team.vars.insert("SSL_CERT_FILE", "other.pem");
    has(&team.ends(1, "notify --test slack").err, &["not signed by other.pem"]);
    team.vars.extend([("SSL_CERT_FILE", "ca.pem"), ("HTTPS_PROXY", "me:hook-key@127.0.0.1:$PLAIN_HTTP")]);
    has(&team.ends(1, "notify --test slack").err, &["answered 407"]);
    team.vars.insert("HTTPS_PROXY", "http://me:p%40ss+word@127.0.0.1:$PLAIN_HTTP/");
    // one request goes to localhost, and two to 127.0.0.1
    for (exempt, tunnels) in [("host,127.1.0.0/16", 3), ("a, .LOCALHOST", 2), ("127.0.0.0/8", 1), ("*", 0)] {
        let before = team.got("proxy").len();
        team.vars.insert("no_proxy", exempt);
        team.ends(0, "notify --test");
        assert_eq!(team.got("proxy").len() - before, tunnels, "{exempt}");
    }
}

#[test]
fn text_of_users_mentions_nobody_and_adds_no_header() {
    let Some(team) = Team::new() else { return };
    let message = r#""Größe <!channel> @all [a](b) \e[2J\r\nBcc: c@example.org\n.\nend""#;
    team.runbook("a", &needs("flag", "web-1").replace("no flag", message));
    has(&team.night(1, "")[0], &["Größe <!channel> @all"]);
    assert_eq!(team.got("mail")[0].get("Bcc"), None);
    let text = &team.field("slack", "/text")[0];
    has(text, &["&lt;!channel&gt;"]);
    assert!(!["<", "@all", "](", "\u{1b}"].iter().any(|active| text.contains(active)), "{text}");
}

#[test]
fn hooks_get_the_change_without_a_hosts_text_and_are_sent_again() {
    let Some(team) = blocked() else { return };
    team.settings("notify: {}\n");
    let line = "check -i i.yaml --output json --webhook http://127.0.0.1:$PLAIN_HTTP/hook \
                --notify 'test -e up && cat >>command.got'";
    team.refuse("webhook", 404, None, "");
    let first = team.ends(1, line);
    has(&first.err, &["--notify failed", "--webhook failed"]);
    let mut change = [serde_json::from_str::<Value>(&first.out).expect("JSON")["checks"][0]["since_last"].take()];
    change[0]["blocked"] =
        serde_json::json!([{ "step": "flag", "host": "web-1", "reason": "no flag", "code": "guard-failed" }]);
    team.env.write("up", "");
    for _ in 0..2 {
        team.ends(1, line);
        assert_eq!(team.got("webhook"), change);
        assert_eq!(team.got("command"), change);
    }
}
