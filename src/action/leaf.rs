//! The traits that an action implements, and its entry in the registry.

use std::fmt::Debug;
use std::sync::Arc;
use std::time::Duration;

use schemars::{Schema, SchemaGenerator};

use super::service::ServiceAction;
use crate::supply::LikelySupply;
use refloat_base::BoxFuture;
use refloat_base::diag::Diagnostics;
use refloat_base::digest::Digest;
use refloat_base::ids::UnitKey;
use refloat_template::{
    AnyText, CompiledText, EvalError, InContext, Plain, Regex, RenderedText, Scope, Text, TextContext,
};
use refloat_text::{Sp, Tree};
use refloat_transport::{HostCommand, HostReader, HostWriter, LogSource, WorkStart};

use super::command::InvokedCommand;
use super::controller_action::ControllerAction;
use super::describe::ActionDescription;
use super::ended::{ActionError, ActionResult};
use super::login::StepLogin;
use super::simulated::ScriptSimulations;
use super::transfer::{Transfer, TransferRoute, TransferSource};
use super::{check, words};

/// A leaf of a runbook.
#[derive(Debug)]
pub enum Leaf {
    /// May change a host.
    Action(Box<dyn Action>),
    /// Touches no host.
    Controller(Box<dyn ControllerAction>),
}

/// The registry entry of an action.
#[derive(Debug)]
pub struct ActionEntry {
    /// Its key in a runbook.
    pub key: &'static str,
    /// A one-line description.
    pub about: &'static str,
    /// The effect of running it again, in words.
    pub effect: &'static str,
    /// A valid example step.
    pub example: &'static str,
    pub schema: fn(&mut SchemaGenerator) -> Schema,
    pub(super) decode: Decode,
    /// Simulations of its scripts.
    pub(super) simulated: ScriptSimulations,
}

/// The decoder of an action's value.
#[derive(Debug)]
pub(super) enum Decode {
    Action(fn(&Tree, &Diagnostics) -> Option<Box<dyn Action>>),
    Controller(fn(&Tree, &Diagnostics) -> Option<Box<dyn ControllerAction>>),
}

/// The effect of running an action again.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RerunEffect {
    /// It never changes anything.
    Reads,
    /// A second run changes nothing.
    Idempotent,
    /// Every run has an effect.
    Once,
}

/// The context for preparing an action for one host.
pub struct ActionContext<'a> {
    pub scope: &'a dyn Scope,
    pub login: &'a StepLogin,
    pub timeout: Duration,
    /// The longest time that a command may go without output.
    pub idle_timeout: Option<Duration>,
    /// The run's id, for names on the host.
    pub run: &'a str,
    /// Reads a template file by its name in the runbook.
    pub template: &'a (dyn Fn(&str) -> Option<Arc<str>> + Send + Sync),
    /// Reads a file beside the runbook by its name.
    pub files: &'a (dyn Fn(&str) -> Option<Arc<[u8]>> + Send + Sync),
    /// Always [`PlaceholderPolicy::No`] for an action that will run.
    pub holes: PlaceholderPolicy,
    /// The endpoints of its [`Transfer`], if it has one.
    pub route: TransferRoute,
    /// Whether a later step starts its service on this host.
    pub start_follows: bool,
    /// Whether its step has `undo: none`.
    pub is_final: bool,
    /// Whether its step is `sensitive`.
    pub is_sensitive: bool,
}

/// The places where placeholders may stand for unknown values, so that the rest can be shown.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum PlaceholderPolicy {
    #[default]
    No,
    /// In file content and stdin.
    Contents,
    Anywhere,
}

impl ActionContext<'_> {
    /// Renders a text that is visible on the host. It must contain no unknown value or secret.
    pub fn render<C: InContext>(&self, text: &Text<C>) -> Result<String, EvalError> {
        self.visible(text.render(self.scope)?)
    }

    /// Applies `holes` to a text that is visible on the host.
    pub(super) fn visible(&self, rendered: RenderedText) -> Result<String, EvalError> {
        words::visible(if self.holes == PlaceholderPolicy::Anywhere { rendered.sketched() } else { rendered })
    }

    /// Renders a text for stdin or a file. It may contain secrets.
    pub fn render_hidden<C: InContext>(&self, text: &Text<C>) -> Result<String, EvalError> {
        words::known(self.held(text.render(self.scope)?))
    }

    /// Applies `holes` to file content or stdin.
    pub(super) fn held(&self, rendered: RenderedText) -> RenderedText {
        if self.holes >= PlaceholderPolicy::Contents { rendered.shown() } else { rendered }
    }

    /// Renders a command, a word of one, or a path. No empty value may widen a path, a URL or a pattern in it.
    pub(super) fn command<C: InContext>(&self, text: &Text<C>) -> Result<String, EvalError> {
        let rendered = text.render_paths(self.scope)?.with_empty_variables(&self.login.empty).with_whole_paths()?;
        self.visible(rendered)
    }

    /// Renders the words of a command. What an empty word means depends on the others.
    pub(super) fn words(&self, words: &[Text<Plain>]) -> Result<Vec<String>, EvalError> {
        let rendered: Vec<RenderedText> = words.iter().map(|word| word.render(self.scope)).collect::<Result<_, _>>()?;
        RenderedText::command_line(&rendered).with_whole_paths()?;
        words.iter().map(|word| self.command(word)).collect()
    }

    /// Renders a pattern that selects what is changed.
    pub(super) fn pattern(&self, text: &Text<Regex>) -> Result<String, EvalError> {
        self.visible(text.render(self.scope)?.without_empty_values("pattern")?)
    }

    /// Renders an absolute path.
    pub fn path(&self, text: &Text<Plain>) -> Result<String, EvalError> {
        words::whole_path(self.command(text)?, text.source())
    }
}

/// A leaf that may change a host.
pub trait Action: Debug + Send + Sync {
    /// Its key in a runbook.
    fn key(&self) -> &'static str;
    fn effect(&self) -> RerunEffect;
    /// Visits every template and expression, for the reference check.
    fn texts<'a>(&'a self, visit: &mut dyn FnMut(&'a dyn AnyText));
    /// The words of its command line, if it has one. All users of the host can read them.
    fn argv(&self) -> &[Text<Plain>] {
        &[]
    }
    /// The author's command that it runs, if any.
    fn invoked(&self) -> Option<InvokedCommand<'_>> {
        None
    }
    /// The things that it is likely to supply while its values are not known. `None`: any.
    fn likely_supplies(&self) -> Option<Vec<LikelySupply>> {
        Some(vec![LikelySupply::SomePath, LikelySupply::Room])
    }
    /// Itself, if it is the action `service`.
    fn as_service(&self) -> Option<&ServiceAction> {
        None
    }

    /// The file that it copies, if any.
    fn transfer(&self) -> Option<&Transfer> {
        None
    }
    /// The programs that it certainly starts on the host, besides those of [`Action::invoked`].
    fn programs(&self) -> Vec<String> {
        Vec::new()
    }
    /// Whether it implements [`PreparedAction::undo`].
    fn undoes_itself(&self) -> bool {
        false
    }
    /// Whether it writes files that a service may read, so that an undo repeats a later restart after it.
    fn writes_files(&self) -> bool {
        false
    }
    /// Whether its result is known to be a secret.
    fn reads_secret(&self) -> bool {
        false
    }
    /// Whether it restarts its host, which ends all other steps there.
    fn restarts_host(&self) -> bool {
        false
    }
    /// The names of its built-in outputs.
    fn outputs(&self) -> &'static [&'static str] {
        &["changed"]
    }
    /// An inline template with its own escaping context.
    fn inline(&self) -> Option<(&Sp<String>, &CompiledText)> {
        None
    }
    /// The names and escaping contexts of the template files that it renders.
    fn templates(&self) -> Vec<(&Sp<String>, TextContext)> {
        Vec::new()
    }
    /// The names of the files beside the runbook that it sends verbatim.
    fn files(&self) -> Vec<&Sp<String>> {
        Vec::new()
    }
    /// Validates one of those files.
    fn inspect(&self, _name: &Sp<String>, _content: &[u8], _diags: &Diagnostics) {}
    /// Describes the unrendered action for a reader new to refloat.
    fn describe(&self) -> ActionDescription;
    /// The same in a few words: its command, or a verb with its file or service. It is a template.
    fn brief(&self) -> String {
        self.describe().what
    }
    /// Renders the action for one host, without contacting it.
    fn prepare(&self, cx: &ActionContext<'_>) -> Result<Box<dyn PreparedAction>, EvalError>;
}

/// An action that is rendered for one host.
pub trait PreparedAction: Debug + Send + Sync {
    /// One line for plans, journals and screens. Holds no secret.
    fn summary(&self) -> String;
    /// The summary without truncation, possibly on several lines.
    fn in_full(&self) -> String {
        self.summary()
    }
    /// All inputs that determine its behaviour. Their digest is stored with the unit's start, so that a resumed run can
    /// prove that it does the same.
    fn body(&self) -> String;
    /// The digest that `identical: true` compares across the step's hosts; `None` without that option.
    fn identical(&self) -> Option<Digest> {
        None
    }
    /// The reason why no host could accept it, regardless of earlier steps.
    fn unsendable(&self) -> Option<String> {
        None
    }
    /// Predicts the result of `apply`, without changing the host.
    fn check<'a>(&'a self, look: &'a dyn HostReader) -> BoxFuture<'a, Result<check::Prediction, ActionError>>;
    /// The file that it reads, if any. [`HostWriter::source`] then leads to that file's host.
    fn source(&self) -> Option<&TransferSource> {
        None
    }
    /// Like [`PreparedAction::check`], with a reader for the host of its source.
    fn check_with<'a>(
        &'a self,
        look: &'a dyn HostReader,
        _source: &'a dyn HostReader,
        _depth: check::CheckDepth,
    ) -> BoxFuture<'a, Result<check::Prediction, ActionError>> {
        self.check(look)
    }
    /// The author's command, for a step that runs it at a terminal.
    fn command(&self) -> Option<HostCommand> {
        None
    }

    /// The built-in scripts that it would send, in order; empty if the body is all it sends.
    fn sends(&self) -> Vec<String> {
        Vec::new()
    }
    /// Its changes on the host, for the dry run's predictions of later steps.
    fn makes(&self) -> check::HostEffects {
        check::HostEffects::default()
    }
    /// The programs of its command, if its values tell more of them than [`InvokedCommand::programs`].
    fn programs(&self) -> Option<super::StartedPrograms> {
        None
    }
    /// The same action, with an undo that makes its service read the restored files.
    fn with_repeat(&self) -> Option<Box<dyn PreparedAction>> {
        None
    }
    /// The same action, with an undo that renames what is in its way by this suffix.
    fn setting_aside(&self, _suffix: &str) -> Option<Box<dyn PreparedAction>> {
        None
    }
    /// The path that it replaces as a whole, if any.
    fn writes(&self) -> Option<String> {
        None
    }
    /// The service that it starts or stops, if any.
    fn service(&self) -> Option<super::ServiceChange> {
        None
    }
    /// Whether it is staged on all hosts before it is applied on any.
    fn two_phase(&self) -> bool {
        false
    }
    /// The first phase. Must leave the host unchanged if `apply` never follows.
    fn stage<'a>(&'a self, _writer: &'a HostWriter<'a>) -> BoxFuture<'a, Result<(), ActionError>> {
        Box::pin(async { Ok(()) })
    }
    /// Reverts the first phase.
    fn unstage<'a>(&'a self, _writer: &'a HostWriter<'a>) -> BoxFuture<'a, Result<(), ActionError>> {
        Box::pin(async { Ok(()) })
    }
    /// Describes the undo in one line; `None` if there is no automatic undo.
    fn undoes(&self) -> Option<String> {
        None
    }
    /// Reverts `apply` from the records that these units kept on the host
    /// ([`Work::kept`](refloat_transport::UnitWork::kept)). The oldest record wins; without a record, nothing was changed.
    /// It is idempotent, and fails rather than overwrite a later change from outside.
    fn undo<'a>(
        &'a self,
        _writer: &'a HostWriter<'a>,
        _applied: &'a [UnitKey],
    ) -> BoxFuture<'a, Result<ActionResult, ActionError>> {
        Box::pin(async { Err(ActionError::failed("it cannot be undone automatically")) })
    }
    /// Instructions for a manual undo, made without contacting the host. `outputs` are the unit's outputs, and `kept`
    /// is the path of its record.
    fn undo_by_hand(&self, _outputs: &serde_json::Value, _kept: &str) -> Option<String> {
        None
    }
    /// Applies the action. The same request first notes the end positions of `logs`.
    fn apply<'a>(
        &'a self,
        writer: &'a HostWriter<'a>,
        logs: LogsToMark,
    ) -> BoxFuture<'a, Result<ActionResult, ActionError>>;
}

/// The logs whose end positions to note, and the channel for those positions.
#[derive(Debug, Default)]
pub struct LogsToMark {
    pub sources: Vec<LogSource>,
    /// Notified once, when the host has claimed the step and noted the positions.
    pub noted: Option<tokio::sync::oneshot::Sender<WorkStart>>,
}
