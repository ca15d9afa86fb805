//! The `read` probe: the text of a file.

use crate::simulated::{Call, Machine, bad, cat};
use crate::words::clip;
use refloat_template::{Plain, Text, Value};
use refloat_transport::Answer;

use super::answer::{self, Asking, Found, NONE_AT, ProbeError};
use crate::Output;

const SCRIPT: &str = r#"if none "$1"; then echo "$1: no such file" >&2; exit 3; fi; LC_ALL=C; exec cat -- "$1""#;

pub(super) async fn ask(path: &Text<Plain>, asking: Asking<'_>) -> Result<Found, ProbeError> {
    let script = format!("{NONE_AT}{SCRIPT}");
    let (path, answer) = answer::about(path, super::valid::path, ("read", &script), asking).await?;
    let output = Output::new(&answer.stdout);
    let value = answer::understood(asking.probe, &output, answer.cut_stdout, asking.scope)?;
    let size =
        if answer.cut_stdout { answer::whole(&Output::new(b""), true) } else { Value::from(answer.stdout.len()) };
    Ok(Found {
        success: true,
        seen: format!("{path}: {}", clip(output.text().trim())),
        result: Value::map([("value", value), ("size_bytes", size)]),
        lack: None,
    })
}

pub(super) fn simulated(call: &Call<'_>, host: &mut Machine) -> Answer {
    let (answer, path) = (cat(call, host), call.arg(0));
    if host.files.get(path).is_some() { answer } else { bad(answer::NONE, format_args!("{path}: no such file")) }
}
