//! `download`: stores a file of a host as an artifact of the run, beside the journal. It only reads the host.

use schemars::JsonSchema;
use serde::Deserialize;

use crate::words::{absolute, clip, invalid};
use refloat_base::BoxFuture;
use refloat_base::diag::Diagnostics;
use refloat_base::digest::Digest;
use refloat_template::{AnyText, EvalError, Plain, Text, Value};
use refloat_text::{self as text, Tree};
use refloat_transport::{CommandAnswer, HostReader, HostWriter, LinkError, UnitWork};

use super::check::{HostEffects, MissingResource, Prediction};
use super::leaf::{ActionEntry, Decode};
use super::simulated::{ScriptCall, SimulatedMachine, cat, good};
use super::{
    Action, ActionContext, ActionDescription, ActionError, ActionOutput, ActionResult, BuiltInScript, LogsToMark,
    PreparedAction, RerunEffect, written,
};

/// The file to copy, and its name with the run.
#[derive(Debug, Deserialize, JsonSchema)]
#[schemars(rename = "download", deny_unknown_fields)]
pub struct DownloadAction {
    /// The file on the host.
    path: Text<Plain>,
    /// Its name among the artifacts of the run.
    r#as: Text<Plain>,
}

/// The size limit of a download, in bytes.
pub const MAX_DOWNLOAD: u64 = 256 * 1024 * 1024;

/// The number of retries after the link is lost during a transfer.
const TRIES: u32 = 5;

pub(super) const ENTRY: ActionEntry = ActionEntry {
    key: "download",
    about: "Copies a file from a host and keeps it with the run.",
    effect: "reads",
    example: "id: keep\nhosts: web\ndownload: { path: /etc/web.conf, as: web.conf }\n",
    schema: |g| g.subschema_for::<DownloadAction>(),
    decode: Decode::Action(decode),
    simulated: &[("readable", simulated_check), ("download", simulated)],
};

fn decode(tree: &Tree, diags: &Diagnostics) -> Option<Box<dyn Action>> {
    let action = text::decode::<DownloadAction>(tree, diags)?;
    absolute([&action.path], diags);
    Some(Box::new(action))
}

impl Action for DownloadAction {
    fn key(&self) -> &'static str {
        "download"
    }

    fn effect(&self) -> RerunEffect {
        RerunEffect::Reads
    }

    fn outputs(&self) -> &'static [&'static str] {
        &["size_bytes", "sha256", "artifact", "changed"]
    }

    fn texts<'a>(&'a self, visit: &mut dyn FnMut(&'a dyn AnyText)) {
        visit(&self.path);
        visit(&self.r#as);
    }

    fn describe(&self) -> ActionDescription {
        let path = written(&self.path);
        let name = written(&self.r#as);
        ActionDescription::new(format!("downloads {path} into the journal, which is not encrypted, as {name}"))
    }

    fn brief(&self) -> String {
        format!("download {} into the journal, as {}", self.path.source().value, self.r#as.source().value)
    }

    fn prepare(&self, cx: &ActionContext<'_>) -> Result<Box<dyn PreparedAction>, EvalError> {
        let name = cx.render(&self.r#as)?;
        if name.is_empty() || name.starts_with('.') || name.contains(|c: char| c == '/' || c.is_control()) {
            return Err(invalid(format!("invalid artifact name `{name}`: no `/`, no leading dot")));
        }
        Ok(Box::new(Fetch { path: cx.path(&self.path)?, name, work: cx.login.work(cx.timeout) }))
    }
}

/// A rendered download.
#[derive(Debug)]
struct Fetch {
    path: String,
    name: String,
    work: UnitWork,
}

impl PreparedAction for Fetch {
    fn summary(&self) -> String {
        format!("{} as {}", self.path, self.name)
    }

    fn body(&self) -> String {
        super::body(&self.work, &[self.path.clone(), self.name.clone()])
    }

    fn makes(&self) -> HostEffects {
        HostEffects::paths(&self.path, [&*self.path])
    }

    fn check<'a>(&'a self, look: &'a dyn HostReader) -> BoxFuture<'a, Result<Prediction, ActionError>> {
        Box::pin(async move {
            let text = format!(
                r#"[ ! -d "$1" ] || exit 3; [ -r "$1" ] || exit 1; [ "$(stat -Lc %s -- "$1")" -le {MAX_DOWNLOAD} ] || exit 4"#
            );
            let script = BuiltInScript::new("readable", &text, &[&self.path]);
            let answer = look.ask(&script.ask(&self.work)).await?;
            Ok(match answer.exit {
                0 => Prediction::WouldRun(self.summary()),
                3 => Prediction::Blocked(format!("{} is a folder", self.path), MissingResource::Other),
                4 => Prediction::Blocked(self.too_large(), MissingResource::Other),
                _ => Prediction::Blocked(format!("{} cannot be read", self.path), MissingResource::Other),
            })
        })
    }

    fn apply<'a>(
        &'a self,
        writer: &'a HostWriter<'a>,
        _logs: LogsToMark,
    ) -> BoxFuture<'a, Result<ActionResult, ActionError>> {
        Box::pin(async move {
            let mut tries = TRIES;
            let (bytes, answer) = loop {
                match self.transfer(writer).await {
                    // reading again over the new link is safe
                    Err(ActionError::Link(LinkError::Lost { .. } | LinkError::Channel { .. })) if tries > 0 => {
                        tries -= 1;
                    }
                    ended => break ended?,
                }
            };
            if answer.exit != 0 {
                return Err(ActionError::failed(clip(&String::from_utf8_lossy(&answer.stderr))));
            }
            let (content, digest) = apart(&bytes).ok_or_else(|| ActionError::failed("the transfer was incomplete"))?;
            let size = content.len();
            Ok(ActionResult {
                changed: false,
                result: Value::map([
                    ("size_bytes", size.into()),
                    ("sha256", Value::str(digest)),
                    ("artifact", Value::str(&*self.name)),
                ]),
                printed: ActionOutput::default(),
                artifact: Some((self.name.clone(), content)),
            })
        })
    }
}

impl Fetch {
    fn too_large(&self) -> String {
        format!("{} is larger than {MAX_DOWNLOAD} bytes; fetch it with `copy` and `hosts: controller`", self.path)
    }

    /// Returns the host's output and exit status.
    async fn transfer(&self, writer: &HostWriter<'_>) -> Result<(Vec<u8>, CommandAnswer), ActionError> {
        // the trailing digest detects a truncated transfer
        let script = BuiltInScript::new("download", "cat -- \"$1\"; printf '\\n'; sha256sum <\"$1\"", &[&self.path]);
        let mut bulk = writer.bulk(&script.ask(&self.work)).await?;
        let mut bytes = Vec::new();
        loop {
            let piece = bulk.next().await?;
            if piece.is_empty() {
                return Ok((bytes, bulk.end().await?));
            }
            bytes.extend_from_slice(&piece);
            if bytes.len() as u64 > MAX_DOWNLOAD {
                return Err(ActionError::failed(self.too_large()));
            }
        }
    }
}

/// Splits the output into content and digest, if the digest matches.
fn apart(bytes: &[u8]) -> Option<(Vec<u8>, String)> {
    let tail = bytes.strip_suffix(b"\n")?;
    let at = tail.iter().rposition(|b| *b == b'\n')?;
    let said = String::from_utf8_lossy(&tail[at + 1..]).split_whitespace().next()?.to_owned();
    let content = tail[..at].to_vec();
    (Digest::of(&content).to_string() == said).then_some((content, said))
}

fn simulated_check(call: &ScriptCall<'_>, host: &mut SimulatedMachine) -> CommandAnswer {
    let answer = cat(call, host);
    let exists = host.files.get(call.arg(0)).is_some();
    match answer.exit {
        0 => good(""),
        _ if exists => CommandAnswer { exit: 3, ..answer },
        _ => answer,
    }
}

fn simulated(call: &ScriptCall<'_>, host: &mut SimulatedMachine) -> CommandAnswer {
    let mut answer = cat(call, host);
    if answer.exit == 0 {
        let digest = Digest::of(&answer.stdout);
        answer.stdout.extend(format!("\n{digest}  -\n").bytes());
    }
    answer
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_cut_transfer_is_noticed() {
        let mut whole = b"a\nb".to_vec();
        whole.extend(format!("\n{}  -\n", Digest::of("a\nb")).bytes());
        assert_eq!(apart(&whole).expect("whole").0, b"a\nb");
        for end in 0..whole.len() {
            assert_eq!(apart(&whole[..end]), None, "cut at {end}");
        }
    }
}
