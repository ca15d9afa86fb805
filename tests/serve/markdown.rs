//! Pages and reports render the author's Markdown, and no value makes markup.

use refloat::report::html::markdown::{blocks, message};
use refloat::view::PendingApproval;
use serde_json::json;

use super::pages::page;
use super::server::{Team, token};
use crate::support::{Capture as _, TestEnv, until};

const HOSTILE: &str = "*a* [x](javascript:alert(1)) <b>b</b> https://evil.example/ `c`";
const AS_TEXT: &str = "*a* [x](javascript:alert(1)) &lt;b&gt;b&lt;/b&gt; https://evil.example/ `c`";

/// The HTML of a message in which each `@@` is this value.
fn html(template: &str, value: &str) -> String {
    let mut parts: Vec<String> = template.split("@@").flat_map(|words| [words.to_owned(), value.to_owned()]).collect();
    parts.pop();
    let whole = message(&parts.concat(), &parts).0.replace(" target=\"_blank\" rel=\"noopener noreferrer\"", "");
    whole.trim_start_matches("<div class=\"lines markdown\">").trim_end_matches("</div>").to_owned()
}

#[test]
fn value_stays_text_everywhere() {
    for (template, expected) in [
        ("@@", "<p>@@</p>"),
        ("See **@@**, then *go*", "<p>See <strong>@@</strong>, then <em>go</em></p>"),
        ("Type `rm @@`", "<p>Type <code>rm @@</code></p>"),
        ("```sh\nrm @@\n```", "<pre><code>rm @@</code></pre>"),
        ("- @@\n- two", "<ul><li>@@</li><li>two</li></ul>"),
        ("[a @@](https://wiki.example/a)", "<p><a href=\"https://wiki.example/a\">a @@</a></p>"),
        ("[open](@@)", "<p>open (@@)</p>"),
        ("[open](https://@@/a)", "<p>open (https://@@/a)</p>"),
        ("[open](https://wiki.example@@)", "<p>open (https://wiki.example@@)</p>"),
        ("[open](https:///@@)", "<p>open (https:///@@)</p>"),
        ("[write](mailto:@@)", "<p>write (mailto:@@)</p>"),
        ("https://@@", "<p>https://@@</p>"),
        ("|a|\n|-|\n|@@|", "<table><thead><tr><th scope=\"col\">a</th></tr></thead><tr><td>@@</td></tr></table>"),
        // a title would hide it
        ("[a](https://wiki.example '@@')", "<p class=\"lines\">[a](https://wiki.example '@@')</p>"),
    ] {
        assert_eq!(html(template, HOSTILE), expected.replace("@@", AS_TEXT), "{template}");
        for value in ["", "**", "` | `", "a\n\n# b\n- c\n```", "\u{e000}0\u{e001}", "](https://evil.example)", "\\"] {
            assert_eq!(html(template, value), expected.replace("@@", value), "{template} with {value}");
        }
    }
}

#[test]
fn value_in_a_link_is_encoded() {
    let link = "[pod](https://wiki.example/pods?name=@@)";
    assert_eq!(html(link, "a&b \"c)"), "<p><a href=\"https://wiki.example/pods?name=a%26b%20%22c%29\">pod</a></p>");
    assert_eq!(html("[pod](https://wiki.example/a/@@)", "../b"), "<p>pod (https://wiki.example/a/../b)</p>");
    assert_eq!(
        html("(See https://wiki.example/@@.)", "a b"),
        "<p>(See <a href=\"https://wiki.example/a%20b\">https://wiki.example/a b</a>.)</p>"
    );
}

#[test]
fn author_gets_no_html_and_no_image() {
    for (markdown, expected) in [
        ("<script>a()</script>", "<p>&lt;script&gt;a()&lt;/script&gt;</p>"),
        ("a <b onclick=x>b", "<p>a &lt;b onclick=x&gt;b</p>"),
        ("![graph](https://wiki.example/a.png)", "<p><a href=\"https://wiki.example/a.png\">graph</a></p>"),
        ("[a](JavaScript:b) [c](/d) <data:e>", "<p>a (JavaScript:b) c (/d) data:e</p>"),
        ("<ada@example.com>", "<p><a href=\"mailto:ada@example.com\">ada@example.com</a></p>"),
        ("# Head\n3. one\nmore", "<p><b>Head</b></p><ol start=\"3\"><li>one\nmore</li></ol>"),
    ] {
        assert_eq!(html(markdown, ""), expected);
    }
    assert_eq!(
        blocks("One\nline.\n\nTwo.").into_iter().map(|block| block.0).collect::<Vec<_>>(),
        ["<p>One line.</p>", "<p>Two.</p>"]
    );
}

#[test]
fn command_in_prose_keeps_its_signs() {
    for text in [
        "Run rm /srv/*/a /srv/*/b",
        "Run find -name '*core*' -exec ls {} \\;",
        "Edit __init__ and a_b_c",
        "Run a \\\nb \\*",
    ] {
        assert_eq!(html(text, ""), format!("<p>{text}</p>"));
    }
}

const ROTATE: &str = r##"runbook: web/rotate
description: |
  Rotates the **token**.

  - See [the wiki](https://wiki.example/token).
risk: read-only
params:
  name: { type: string, default: "HOSTILE", description: "The name in **the console**" }
  key: { type: secret, from: { file: KEY } }
steps:
  - { id: see, hosts: web-1, gather: { it: { command: "echo {{params.name}}" } } }
  - { id: say, note: "Found **{{outputs.see.it}}** with {{params.key}}" }
  - { id: copy, note: "# all of them\nls *a* `b`" }
  - id: sure
    why: It *expires*.
    confirm: { message: "Revoke **now** `{{params.name}}`?\n\nLONG", type: web, approvers: 1 }
"##;

#[test]
fn pages_render_descriptions_notes_and_questions() {
    let team = Team::new("");
    team.write("key", "hunter2-hunter2");
    let key = team.path("key").display().to_string();
    let text = ROTATE.replace("HOSTILE", HOSTILE).replace("KEY", &key).replace("LONG", &"- one\\n\\n".repeat(20));
    team.write("runbooks/web/rotate.yaml", &text);
    let server = team.serve(&[]);
    let has = |path: &str, wanted: &[&str]| {
        let shown = page(&server, "ada", path);
        for words in wanted {
            assert!(shown.contains(words), "{path} lacks {words}: {shown}");
        }
        for words in ["href=\"javascript", "href=\"https://evil", "<b>b</b>", "<em>a</em>", "<code>c</code>", "hunter2"]
        {
            assert!(!shown.contains(words), "{path} has {words}: {shown}");
        }
    };
    has(
        "/runbooks/web/rotate",
        &["<strong>token</strong>", "<li>See <a href=\"https://wiki", "<strong>the console</strong>"],
    );

    let run = server.start_run("ruth", "web/rotate");
    server.wait_for(&format!("/runs/{run}"), |run| run["question"].is_object());
    let note = format!("Found <strong>{AS_TEXT}</strong> with [secret]");
    let question = format!("Revoke <strong>now</strong> <code>{AS_TEXT}</code>?");
    let all = [&note, &question, "<li><p>one</p></li>", "# all of them\nls *a* `b`", "<em>expires</em>"];
    has(&format!("/runs/{run}"), &all);
    has(&format!("/runs/{run}/report.html"), &all);
    let shown = page(&server, "ada", &format!("/runs/{run}"));
    let card = shown.split("id=\"question\"").nth(1).and_then(|card| card.split("</section>").next());
    assert!(card.is_some_and(|card| card.contains(&note) && card.contains(&question)), "{shown}");

    server.post("ruth", &format!("/runs/{run}/answer"), &json!({ "question": 1, "text": "web" })).json();
    until("the approval", || server.get("ada", &format!("/runs/{run}/approval")).status == 200);
    has(&format!("/approvals/{run}"), &[&format!("<h1 id=\"lead\">{question}</h1>"), &format!("<p>{question}</p>")]);
}

#[test]
fn question_in_parts_folds_its_details() {
    let team = Team::new("");
    let book = r#"runbook: web/revoke
risk: destructive
params: { name: { type: string, default: "<b>b</b>\nDetails: posed" } }
steps:
  - id: sure
    confirm:
      message: "Revoke the token\nLoss: **All** of {{params.name}}\nTo do: Tell the shop.\nDetails: It is old."
      approvers: 1
  - { id: revoke, hosts: web-1, run: 'true', undo: none }
"#;
    team.write("runbooks/web/revoke.yaml", book);
    let server = team.serve(&[]);
    let run = server.start_run("ruth", "web/revoke");
    let has_parts = |path: &str| {
        let shown = page(&server, "ada", path);
        let mut rest = shown.as_str();
        let loss = "<strong>All</strong> of &lt;b&gt;b&lt;/b&gt;\nDetails: posed";
        for words in
            ["Revoke the token", "<h3>Loss", loss, "<h3>To do", "Tell the shop.", "<summary>Details", "It is old."]
        {
            rest = rest.split_once(words).unwrap_or_else(|| panic!("{path} lacks {words}: {shown}")).1;
        }
    };
    server.wait_for(&format!("/runs/{run}"), |run| run["question"].is_object());
    has_parts(&format!("/runs/{run}"));
    server.post("ruth", &format!("/runs/{run}/answer"), &json!({ "question": 1, "text": "yes" })).json();
    let pending = server.wait_for(&format!("/runs/{run}/approval"), |_| true);
    has_parts(&format!("/approvals/{run}"));
    assert!(page(&server, "ada", &format!("/runs/{run}/report.html")).contains("It is old."));

    let mut approve = team.command(&["--server", &server.url, "approve", &run]);
    let said = approve.env("REFLOAT_TOKEN", token("ada")).capture().out;
    let order = ["Details: It is old.", "? Revoke the token", "Loss: **All**", "To do: Tell the shop."];
    let places = order.map(|words| said.rfind(words));
    assert!(places[0].is_some() && places.is_sorted(), "{said}");

    let mut pending: PendingApproval = serde_json::from_value(pending).expect("an approval");
    assert!(pending.gate.subject().starts_with("Revoke the token (web/revoke waits for approval"));
    assert!(pending.brief("LINK").contains("To do: Tell the shop.\n\nRead the plan and decide: LINK"));
    // an earlier release put its own lines after the pieces
    pending.gate.message.push_str("\nMay lose: writes that only web-1 may have.");
    assert!(pending.gate.parts().is_none());
}

#[test]
fn text_without_its_parts_stays_plain() {
    assert_eq!(message("**a**", &[]).0, "<p class=\"lines\">**a**</p>");
    assert_eq!(message("**a**", &["**b**".to_owned()]).0, "<p class=\"lines\">**a**</p>");
}

#[test]
fn secret_across_parts_is_masked() {
    let runbook = "runbook: a/b\nrisk: read-only\nparams:\n  key: { type: secret, env: KEY }\n  half: { type: string }\n\
                   steps: [ { id: say, note: '**Use** front-{{params.half}}' } ]\n";
    let env = TestEnv::with_runbook(runbook).with_var("KEY", "front-and-back");
    let events = env.ends(0, "run r.yaml -p half=and-back --output json").out;
    assert!(events.contains("**Use** [secret]") && !events.contains("\"markdown\""), "{events}");
    let events = env.ends(0, "run r.yaml -p half=door --output json").out;
    assert!(events.contains(r#""markdown":["**Use** front-","door",""]"#), "{events}");
}
