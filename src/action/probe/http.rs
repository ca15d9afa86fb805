//! The `http` probe: a GET request from the host, sent by [`reach`](crate::reach).

use crate::reach::{self, NoResponseCause, RenderedRequest, RequestTemplate};
use crate::words::clip;
use refloat_http::HttpExchange;
use refloat_template::Value;

use super::answer::{self, Asking, FOR_AUTHOR, NoAnswerReason, ProbeError, ProbeResult};
use super::heard::RawProbeAnswer;
use super::parse::ParseFormat;
use crate::OutputText;

pub(super) async fn ask(
    request: &RequestTemplate,
    Asking { probe, look, login, scope }: Asking<'_>,
    heard: &mut Option<RawProbeAnswer>,
) -> Result<ProbeResult, ProbeError> {
    let to = request.to(scope)?;
    let headers = request.headers(scope)?;
    let files = request.files(scope)?;
    let sending = RenderedRequest { method: "GET", to, headers, body: None, files };
    let answer = reach::send(&sending, look, login, probe.timeout).await.map_err(|unanswered| {
        let brief = unanswered.why.brief().to_owned();
        match unanswered.why {
            NoResponseCause::Refused(seen) => ProbeError::Closed { seen, brief },
            NoResponseCause::Unasked(seen) => {
                ProbeError::Failed { lack: NoAnswerReason::Unasked, seen, brief: Some(brief) }
            }
            NoResponseCause::Link(error) => error.into(),
        }
    })?;
    let HttpExchange { url, status, headers, body, bytes, there } = answer;
    let success = reach::is_ok(status, &probe.ok.status);
    let ending = format!("status {status}");
    let output = OutputText::new(
        &heard.insert(RawProbeAnswer { ending, failed: !success, stdout: bytes, stderr: Vec::new() }).stdout,
    );
    let lack = if success { None } else { lack(status) };
    let value = if success {
        answer::understood(probe, &output, false, scope).map_err(|error| match error.lack() {
            Some(lack) => {
                let brief = Some(format!("status {status}, but not the expected body"));
                ProbeError::Failed { lack, seen: format!("{url}: {error}"), brief }
            }
            None => error,
        })?
    } else {
        // an error page need not match or parse
        probe.parse.as_ref().unwrap_or(&ParseFormat::Text).read(&output).unwrap_or_else(|_| output.value())
    };
    // the body of an authentication error is often empty or unclear
    let hint = match status {
        _ if success => "",
        401 | 403 => "; check the token and its permissions",
        _ => reach::slash_hint(&sending.to, status),
    };
    let page = clip(without_status(title(body.trim()), status));
    let space = if page.is_empty() { "" } else { " " };
    let there = there.map(|why| format!(" (sent on the host itself: {why})")).unwrap_or_default();
    Ok(ProbeResult {
        success,
        seen: format!("{url}: {status}{space}{page}{hint}{there}"),
        result: Value::map([
            ("status", Value::Int(status.into())),
            ("headers", Value::map(headers.into_iter().map(|(k, v)| (k, OutputText::unless_replaced(v.into()))))),
            ("body", value.clone()),
            ("value", value),
        ]),
        lack,
        is_private: false,
    })
}

/// Suggests `ok_status` for a status that is no answer. 401 and 403 have their own hint.
pub(super) fn status_hint(found: &ProbeResult) -> Option<String> {
    let Value::Map(fields) = &found.result else { return None };
    let Value::Int(status) = fields.get("status")? else { return None };
    (found.lack == Some(NoAnswerReason::Unasked) && !matches!(status, 401 | 403))
        .then(|| format!("; {FOR_AUTHOR}, add `ok_status: [ 200, {status} ]` to the probe"))
}

/// Classifies a status: "not found" is an answer, but a denial or an error is not.
fn lack(status: u16) -> Option<NoAnswerReason> {
    match status {
        200..=299 => None,
        404 | 410 => Some(NoAnswerReason::Absent),
        _ => Some(NoAnswerReason::Unasked),
    }
}

/// The title of an HTML page, since the rest is boilerplate; otherwise the whole body.
fn title(body: &str) -> &str {
    let is_page = ["<!doctype html", "<html"]
        .iter()
        .any(|start| body.get(..start.len()).is_some_and(|begins| begins.eq_ignore_ascii_case(start)));
    let between = || body.split_once("<title>")?.1.split_once("</title>").map(|(title, _)| title.trim());
    if is_page { between().unwrap_or(body) } else { body }
}

/// Strips a leading status, as in "404 Not Found", since the message already shows it.
fn without_status(text: &str, status: u16) -> &str {
    let rest = text.strip_prefix(&status.to_string()).filter(|rest| !rest.starts_with(|c: char| !c.is_whitespace()));
    rest.map_or(text, str::trim_start)
}

#[cfg(test)]
mod tests {
    use super::{title, without_status};

    #[test]
    fn the_status_is_said_once() {
        for (text, wanted) in
            [("404 Not Found", "Not Found"), ("404", ""), ("4040 hosts", "4040 hosts"), ("no 404", "no 404"), ("", "")]
        {
            assert_eq!(without_status(text, 404), wanted);
        }
    }

    #[test]
    fn of_a_page_people_read_the_title() {
        let page = "<html>\r\n<head><title>404 Not Found</title></head>\n<body><hr>nginx</body></html>";
        for (body, wanted) in [
            (page, "404 Not Found"),
            ("<HTML><p>x", "<HTML><p>x"),
            ("ok <title>a</title>", "ok <title>a</title>"),
            ("é", "é"),
        ] {
            assert_eq!(title(body), wanted);
        }
    }
}
