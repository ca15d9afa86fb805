//! Records the answers of hosts in a transcript beside the journal, so that a run can become a test.

use std::sync::Arc;

use serde_json::{Map, Value, json};

use refloat_action::private_text;
use refloat_action::probe::reports_private;
use refloat_action::reach::url_variables;
use refloat_base::secret::masked_lines;
use refloat_journal::RunLog;
use refloat_transport::PortStatus;
use refloat_transport::recording_link::{LinkRecorder, LinkRequest};

/// Maximum bytes kept of each output stream of a program.
const MOST: usize = 64 << 10;

/// Returns a recorder that writes to the run's transcript.
pub(super) fn hear(log: &RunLog) -> LinkRecorder {
    let log = log.clone();
    Arc::new(move |host: &str, request: LinkRequest<'_>| {
        let told = match request {
            // its content is a stream, and stays out of the transcript
            LinkRequest::Ask(ask) if ask.call == "download" && !ask.secret => {
                json!({ "call": ask.call, "argv": ask.argv })
            }
            LinkRequest::Ask(_) | LinkRequest::Dial(_) => return,
            LinkRequest::Answer(ask, answer) if ask.call == "variables" => {
                let printed = String::from_utf8_lossy(&answer.stdout);
                let of_host =
                    url_variables(&printed).into_iter().filter(|(name, _)| ask.env.iter().all(|(own, _)| own != name));
                let env: Map<String, Value> = of_host.map(|(name, value)| (name.to_owned(), value.into())).collect();
                if env.is_empty() {
                    return;
                }
                json!({ "call": ask.call, "env": env })
            }
            LinkRequest::Answer(ask, _) if ask.secret => return,
            LinkRequest::Answer(ask, answer) => {
                // the rest of that answer is the old file, whose secrets the redactor does not know
                let mut lines = answer.stdout.split_inclusive(|byte| *byte == b'\n');
                let stdout = match lines.next() {
                    Some(first) if ask.call == "file-compare" => first,
                    _ => &answer.stdout,
                };
                let is_private =
                    ask.call == "read" && ask.argv.iter().flatten().any(|path| reports_private(path, answer));
                let names = is_private.then(|| private_text(&String::from_utf8_lossy(stdout)));
                let said = (answer.exit, names.as_ref().map_or(stdout, String::as_bytes), &*answer.stderr);
                program((ask.call, &ask.script, ask.argv.as_deref()), said)
            }
            LinkRequest::Done(unit, work, done) => {
                let said = (done.exit, &*done.stdout, &*done.stderr);
                let mut told = program((work.call, &work.script, work.argv.as_deref()), said);
                told["unit"] = unit.to_string().into();
                told["part"] = work.part.into();
                if work.call == "file-stage" && !work.secret && work.stdin.len() < MOST {
                    told["stdin"] = String::from_utf8_lossy(&work.stdin).into();
                }
                told
            }
            LinkRequest::Port(address, port) => {
                let state = match port {
                    PortStatus::Open => "open",
                    PortStatus::Refused => "refused",
                    PortStatus::Silent => "silent",
                    PortStatus::Unasked(_) => "forbidden",
                };
                json!({ "port": address, "state": state })
            }
            LinkRequest::Page(url, status, body) => json!({ "url": url, "status": status, "body": body }),
            LinkRequest::Fact(name, result) => json!({ "fact": name, "result": result }),
        };
        log.transcribe(|after, secret| {
            let told = if secret { without_words(told) } else { masked(told) };
            json!({ "after": after, "host": host, "told": told })
        });
    })
}

/// Blanks the input and output of an entry, and keeps the request and its status.
fn without_words(mut told: Value) -> Value {
    for said in ["stdout", "stderr", "body", "stdin", "result"] {
        if let Some(words) = told.get_mut(said) {
            *words = "".into();
        }
    }
    told
}

/// Masks what a host has said as evidence is masked. The request stays, since a test finds the answer by it.
fn masked(mut told: Value) -> Value {
    for said in ["stdout", "stderr", "body", "stdin"] {
        if let Some(Value::String(words)) = told.get_mut(said) {
            *words = masked_lines(words);
        }
    }
    told
}

/// Builds the entry for a program. Built-in scripts are stored by name only.
fn program(
    (call, script, argv): (&str, &str, Option<&[String]>),
    (exit, stdout, stderr): (i32, &[u8], &[u8]),
) -> Value {
    let text = |bytes: &[u8]| String::from_utf8_lossy(&bytes[..bytes.len().min(MOST)]).into_owned();
    let script = if call.is_empty() { script } else { "" };
    json!({ "call": call, "script": script, "argv": argv, "exit": exit, "stdout": text(stdout), "stderr": text(stderr) })
}
