//! An edit on its host: reads the file and those that it includes, stages the result, and puts it in place.

use std::borrow::Cow;

use indexmap::IndexSet;

use crate::check::{HostEffects, MissingResource, Prediction};
use crate::file::{self, Staged, Target};
use crate::staging::replacement_note;
use crate::{ActionError, ActionResult, LogsToMark, PreparedAction, blocked, masking};
use refloat_base::BoxFuture;
use refloat_base::ids::UnitKey;
use refloat_base::sync::Mutex;
use refloat_template::Value;
use refloat_transport::{HostReader, HostWriter, MAX_STDIN};

use super::model::{EditChange, EditRefusal, SettingAssignment};
use super::{bytes, overrides};

/// A rendered edit.
#[derive(Debug)]
pub struct RenderedEdit {
    pub path: String,
    pub change: EditChange,
    pub secret: bool,
    pub show_values: bool,
    /// Whether it deletes a line or a key.
    pub deletes: bool,
    pub summary: String,
    pub makes: HostEffects,
    /// The inputs of the change, for its digest.
    pub body: Vec<String>,
    /// The file, without its content, which is unknown until it is read.
    pub file: Target,
    /// The file with the content that this process staged.
    pub staged: Mutex<Option<Target>>,
}

impl RenderedEdit {
    /// What is said of a file that needs no change. A mistyped key is absent too, so a deletion says what it has missed.
    fn unchanged(&self) -> String {
        if self.deletes { format!("{}: found nothing to delete", self.summary) } else { self.summary.clone() }
    }

    /// Reads the file. Returns the edited file and the diff, or the obstacle.
    async fn decide(&self, look: &dyn HostReader) -> Result<Result<(Target, String), Prediction>, ActionError> {
        let answer = self.file.read(look).await?;
        if answer.exit != 0 {
            return blocked(&answer).map(Err);
        }
        let refused =
            |why: String| Ok(Err(Prediction::Blocked(format!("{}: {why}", self.path), MissingResource::Other)));
        let bytes::EditedFile { bytes, diff, assigned } = match bytes::edit(&answer.stdout, &self.change) {
            Err(why) => return refused(why.to_string()),
            Ok(edited) if edited.bytes.len() > MAX_STDIN => {
                return refused(format!("it would exceed {} MiB", MAX_STDIN >> 20));
            }
            Ok(edited) => edited,
        };
        if let Some(wanted) = &assigned
            && let Some(obstacle) = self.overruled(look, &bytes, wanted).await?
        {
            return Ok(Err(obstacle));
        }
        let said = String::from_utf8_lossy(&answer.stderr);
        let mode = said.lines().find_map(|line| line.strip_prefix("mode ")).unwrap_or("600");
        let is_private = !self.show_values && masking::is_private(&self.path, &[mode]);
        let diff = if self.secret && !diff.is_empty() {
            // the old value is a secret too, and the redactor does not know it
            "contains a secret: not shown\n".to_owned()
        } else {
            masking::diff(&diff, is_private, assigned.as_ref().map(|wanted| wanted.key.as_str()))
        };
        Ok(Ok((self.file.edited(&answer.stdout, bytes, &diff), diff)))
    }

    /// The obstacle, if a line of the new text or of a file that it includes counts more than the edited one.
    async fn overruled(
        &self,
        look: &dyn HostReader,
        text: &[u8],
        wanted: &SettingAssignment,
    ) -> Result<Option<Prediction>, ActionError> {
        let mut open = vec![(self.path.clone(), overrides::of_edited(&self.path, text, wanted))];
        let mut seen = IndexSet::from([self.path.clone()]);
        while let Some((path, rivals)) = open.pop() {
            if let Some(line) = rivals.line {
                let why = EditRefusal::Overruled { key: wanted.key.clone(), path, line };
                return Ok(Some(Prediction::Blocked(format!("{}: {why}", self.path), MissingResource::Elsewhere)));
            }
            if rivals.files.is_empty() {
                continue;
            }
            let answer = self.file.read_others(look, &rivals.files).await?;
            if answer.exit != 0 {
                return blocked(&answer).map(Some);
            }
            for [path, text] in answer.stdout.split(|byte| *byte == 0).collect::<Vec<_>>().as_chunks::<2>().0 {
                let path = String::from_utf8_lossy(path).into_owned();
                if seen.insert(path.clone()) {
                    open.push((path.clone(), overrides::of_included(&self.path, &path, text, wanted)));
                }
            }
        }
        Ok(None)
    }
}

impl Staged for RenderedEdit {
    fn target(&self) -> Cow<'_, Target> {
        self.staged.lock().clone().map_or(Cow::Borrowed(&self.file), Cow::Owned)
    }

    async fn stage_as(&self, part: &'static str, writer: &HostWriter<'_>) -> Result<(), ActionError> {
        match self.decide(writer.look()).await? {
            Ok((file, _)) => {
                file.stage_as(part, writer).await?;
                *self.staged.lock() = Some(file);
                Ok(())
            }
            Err(
                Prediction::Blocked(why, _)
                | Prediction::Holds(why)
                | Prediction::WouldChange(why)
                | Prediction::WouldRun(why),
            ) => Err(ActionError::failed(why)),
        }
    }
}

impl PreparedAction for RenderedEdit {
    fn summary(&self) -> String {
        self.summary.clone()
    }

    fn sends(&self) -> Vec<String> {
        self.file.sends()
    }

    fn makes(&self) -> HostEffects {
        self.makes.clone()
    }

    fn writes(&self) -> Option<String> {
        Some(self.path.clone())
    }

    fn body(&self) -> String {
        self.file.body_with(&self.body)
    }

    fn check<'a>(&'a self, look: &'a dyn HostReader) -> BoxFuture<'a, Result<Prediction, ActionError>> {
        Box::pin(async move {
            Ok(match self.decide(look).await? {
                Err(blocked) => blocked,
                Ok((_, diff)) if diff.is_empty() => Prediction::Holds(self.unchanged()),
                Ok((file, diff)) => {
                    let answer = file.compare(look).await?;
                    if answer.exit != 0 {
                        return blocked(&answer);
                    }
                    let links = replacement_note(&self.path, &answer.stderr).unwrap_or_default();
                    Prediction::WouldChange(format!("{}\n{diff}{links}", self.summary))
                }
            })
        })
    }

    fn two_phase(&self) -> bool {
        true
    }

    fn stage<'a>(&'a self, writer: &'a HostWriter<'a>) -> BoxFuture<'a, Result<(), ActionError>> {
        Box::pin(self.stage_as("stage", writer))
    }

    fn unstage<'a>(&'a self, writer: &'a HostWriter<'a>) -> BoxFuture<'a, Result<(), ActionError>> {
        self.file.unstage(writer)
    }

    fn apply<'a>(
        &'a self,
        writer: &'a HostWriter<'a>,
        logs: LogsToMark,
    ) -> BoxFuture<'a, Result<ActionResult, ActionError>> {
        Box::pin(async move {
            let done = file::commit(self, writer, logs).await?;
            let diff = done.stdout.strip_prefix(b"changed\n");
            let mut applied = ActionResult::new(diff.is_some(), Value::map([("path", Value::str(&*self.path))]));
            applied.printed.diff = diff.map(|diff| (self.path.clone(), diff.to_vec()));
            applied.printed.note = if self.deletes && !applied.changed {
                Some(self.unchanged())
            } else {
                replacement_note(&self.path, &done.stderr)
            };
            Ok(applied)
        })
    }

    fn undoes(&self) -> Option<String> {
        self.file.undoes()
    }

    fn undo<'a>(
        &'a self,
        writer: &'a HostWriter<'a>,
        applied: &'a [UnitKey],
    ) -> BoxFuture<'a, Result<ActionResult, ActionError>> {
        self.file.undo(writer, applied)
    }

    fn undo_by_hand(&self, _outputs: &serde_json::Value, kept: &str) -> Option<String> {
        self.file.keeps.then(|| format!("if {kept}/was exists, restore {} from it", self.path))
    }
}
