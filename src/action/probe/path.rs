//! The `path` probe: the metadata of a path. It reads a file only if its digest is wanted, since the file may be huge.

use std::sync::Arc;

use crate::simulated::{ScriptCall, SimulatedContent, SimulatedMachine, good, sha256};
use crate::words::clip;
use refloat_template::{Plain, Text, Value};
use refloat_transport::CommandAnswer;

use super::answer::{self, Asking, NONE_AT, ProbeError, ProbeResult};
use crate::OutputText;

/// coreutils and busybox agree on these formats of `stat -c`. A link is not followed; its target is printed.
const SCRIPT: &str = r#"
if none "$1"; then echo absent; exit 0; fi
stat -c '%F|%s|%a|%U|%G|%Y' -- "$1"
date +%s
readlink -- "$1" || echo
"#;
const DIGEST: &str = r#"if [ -f "$1" ] && [ ! -L "$1" ] && [ -r "$1" ]; then sha256sum <"$1"; else echo; fi
"#;

pub(super) async fn ask(path: &Text<Plain>, wants_digest: bool, asking: Asking<'_>) -> Result<ProbeResult, ProbeError> {
    let script = format!("{NONE_AT}{SCRIPT}{}", if wants_digest { DIGEST } else { "" });
    let (path, answer) = answer::about(path, super::valid::path, ("path", &script), asking).await?;
    let output = OutputText::new(&answer.stdout);
    let text = output.text();
    if text.trim() == "absent" {
        let Value::Map(mut fields) = asking.probe.kind.all(&Value::Null) else {
            unreachable!("the result of every probe is a map")
        };
        Arc::make_mut(&mut fields).insert("exists".to_owned(), Value::Bool(false));
        let seen = format!("{path} does not exist");
        return Ok(ProbeResult { success: false, seen, result: Value::Map(fields), lack: None, is_private: false });
    }
    let found = understand(&path, text).map(|found| ProbeResult { result: output.exact(found.result), ..found });
    found.ok_or_else(|| ProbeError::Unasked(format!("`stat {path}` said: {}", clip(text))))
}

fn understand(path: &str, text: &str) -> Option<ProbeResult> {
    let mut lines = text.lines();
    let stat: Vec<&str> = lines.next()?.split('|').collect();
    let [kind, size, mode, owner, group, changed] = stat.as_slice() else { return None };
    let now: i128 = lines.next()?.trim().parse().ok()?;
    let target = lines.next().unwrap_or_default();
    let digest = lines.next().and_then(|line| line.split_whitespace().next()).unwrap_or_default();
    let kind = if kind.starts_with("regular") {
        "file"
    } else if kind.starts_with("symbolic") {
        "link"
    } else {
        kind
    };
    let text_or_null = |text: &str| if text.is_empty() { Value::Null } else { Value::str(text) };
    let digest = if kind == "file" && digest.is_empty() {
        Value::unasked(format!("{path} cannot be read, so its digest is not known"))
    } else {
        text_or_null(digest)
    };
    let size: i128 = size.parse().ok()?;
    Some(ProbeResult {
        success: true,
        seen: format!("{path}: {kind}, {size} bytes, mode {mode}, {owner}:{group}"),
        result: Value::map([
            ("exists", Value::Bool(true)),
            ("kind", Value::str(kind)),
            ("size_bytes", Value::Int(size)),
            ("mode", Value::str(format!("{mode:0>4}"))),
            ("owner", Value::str(*owner)),
            ("group", Value::str(*group)),
            ("age_seconds", Value::Int(now - changed.parse::<i128>().ok()?)),
            ("target", text_or_null(target)),
            ("sha256", digest),
        ]),
        lack: None,
        is_private: false,
    })
}

pub(super) fn simulated(call: &ScriptCall<'_>, host: &mut SimulatedMachine) -> CommandAnswer {
    let Some(item) = host.files.get(call.arg(0)) else {
        host.unknown.insert(format!("path {}", call.arg(0)));
        return good("absent\n");
    };
    let (kind, size, target) = match &item.kind {
        SimulatedContent::File(content) => ("regular file", content.len(), ""),
        SimulatedContent::Folder => ("directory", 4096, ""),
        SimulatedContent::Link(target) => ("symbolic link", target.len(), target.as_str()),
    };
    let digest = item.content().map(|content| format!("{}  -", sha256(content))).unwrap_or_default();
    let mode = item.mode.trim_start_matches('0');
    let changed = call.now - item.age;
    good(format!("{kind}|{size}|{mode}|{}|{}|{changed}\n{}\n{target}\n{digest}\n", item.owner, item.group, call.now))
}

#[cfg(test)]
mod tests {
    use super::understand;

    #[test]
    fn what_stat_says() {
        let text = "regular file|36|600|consul|consul|1000\n1060\n\ne3b0  -\n";
        let found = understand("/x", text).expect("a file");
        let json = found.result.to_json();
        assert_eq!(json["kind"], "file");
        assert_eq!(json["mode"], "0600");
        assert_eq!(json["age_seconds"], 60);
        assert_eq!(json["sha256"], "e3b0");
        assert_eq!(json["target"], serde_json::Value::Null);
    }
}
