//! What an action is: the traits that it implements, and what it says of itself in the table.

use std::fmt::Debug;
use std::sync::Arc;
use std::time::Duration;

use schemars::{Schema, SchemaGenerator};

use crate::base::BoxFuture;
use crate::base::diag::Diagnostics;
use crate::base::digest::Digest;
use crate::base::ids::UnitKey;
use crate::template::{AnyText, Compiled, Context, EvalError, InContext, Plain, Rendered, Scope, Text};
use crate::text::{Sp, Tree};
use crate::transport::{HostReader, HostWriter, LogSource, Started};

use super::command::Invoked;
use super::controller_action::ControllerAction;
use super::describe::Description;
use super::ended::{ActionError, Applied};
use super::login::Login;
use super::simulated::Simulated;
use super::transfer::{Route, Source, Transfer};
use super::{check, words};

/// A leaf of a runbook.
#[derive(Debug)]
pub enum Leaf {
    /// One that may change a host.
    Action(Box<dyn Action>),
    /// One that touches none.
    Controller(Box<dyn ControllerAction>),
}

/// What an action says of itself.
#[derive(Debug)]
pub struct Entry {
    /// The key under which an author writes it.
    pub key: &'static str,
    /// What it does, in one line.
    pub about: &'static str,
    /// What it means to do it again.
    pub effect: &'static str,
    /// A step with it, which is valid.
    pub example: &'static str,
    pub schema: fn(&mut SchemaGenerator) -> Schema,
    pub(super) decode: Decode,
    /// Its own scripts, and what a simulated host answers to them.
    pub(super) simulated: Simulated,
}

/// How the value under a key is decoded.
#[derive(Debug)]
pub(super) enum Decode {
    Action(fn(&Tree, &Diagnostics) -> Option<Box<dyn Action>>),
    Controller(fn(&Tree, &Diagnostics) -> Option<Box<dyn ControllerAction>>),
}

/// What doing it again would mean.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Effect {
    /// Nothing changes, ever.
    Reads,
    /// The second time changes nothing.
    Idempotent,
    /// It has its effect each time.
    Once,
}

/// What an action is prepared with, for one host.
pub struct Cx<'a> {
    /// The names that its texts can use.
    pub scope: &'a dyn Scope,
    /// Who does it and in which surroundings.
    pub login: &'a Login,
    pub timeout: Duration,
    /// How long a command may print nothing.
    pub idle_timeout: Option<Duration>,
    /// The run's id, for names on the host.
    pub run: &'a str,
    /// Reads a template file by the name that the author wrote.
    pub template: &'a (dyn Fn(&str) -> Option<Arc<str>> + Send + Sync),
    /// Reads a file beside the runbook, likewise.
    pub files: &'a (dyn Fn(&str) -> Option<Arc<[u8]>> + Send + Sync),
    /// Where values may be missing that are not known yet: always [`Holes::No`] for what is carried out.
    pub holes: Holes,
    /// Between whom its [`Transfer`] goes, if it has one.
    pub route: Route,
}

/// Where marked holes may stand for values that are not known yet, so that the rest can be shown.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Holes {
    #[default]
    No,
    /// In what a file or a standard input holds.
    Contents,
    Anywhere,
}

impl Cx<'_> {
    /// A text that becomes visible on the host: nothing in it may be unknown or secret.
    pub fn render<C: InContext>(&self, text: &Text<C>) -> Result<String, EvalError> {
        let rendered = text.render(self.scope)?;
        words::visible(if self.holes == Holes::Anywhere { rendered.shown() } else { rendered })
    }

    /// A text that goes to a standard input or into a file: it may hold secrets.
    pub fn render_hidden<C: InContext>(&self, text: &Text<C>) -> Result<String, EvalError> {
        words::known(self.held(text.render(self.scope)?))
    }

    /// What a file or a standard input holds.
    pub(super) fn held(&self, rendered: Rendered) -> Rendered {
        if self.holes >= Holes::Contents { rendered.shown() } else { rendered }
    }

    /// An absolute path.
    pub fn path(&self, text: &Text<Plain>) -> Result<String, EvalError> {
        let path = self.render(text)?;
        words::whole_path(path, text.source())
    }
}

/// A leaf that may change a host.
pub trait Action: Debug + Send + Sync {
    /// The key under which an author writes it.
    fn key(&self) -> &'static str;
    /// What doing it again would mean.
    fn effect(&self) -> Effect;
    /// Every text and expression, for the reference check.
    fn texts<'a>(&'a self, visit: &mut dyn FnMut(&'a dyn AnyText));
    /// The words of its command line, if it has one: everybody on the host can read them.
    fn argv(&self) -> &[Text<Plain>] {
        &[]
    }
    /// The command of the author's that it runs, if it does.
    fn invoked(&self) -> Option<Invoked<'_>> {
        None
    }
    /// The file that it reads and writes elsewhere, if it does.
    fn transfer(&self) -> Option<&Transfer> {
        None
    }
    /// The programs that it starts on the host, as far as its text says so plainly.
    fn programs(&self) -> Vec<String> {
        Vec::new()
    }
    /// Whether it knows how to put back what it did: see [`Ready::undo`].
    fn undoes_itself(&self) -> bool {
        false
    }
    /// Whether it writes files that a service may read, so that undoing it must restart the service.
    fn writes_files(&self) -> bool {
        false
    }
    /// Whether it is known to get a secret as its result.
    fn reads_secret(&self) -> bool {
        false
    }
    /// Whether it restarts its host, which ends all other steps there.
    fn restarts_host(&self) -> bool {
        false
    }
    /// The names of the outputs that a step with this action has by itself.
    fn outputs(&self) -> &'static [&'static str] {
        &["changed"]
    }
    /// A template that is written in place and has a context of its own.
    fn inline(&self) -> Option<(&Sp<String>, &Compiled)> {
        None
    }
    /// The template files that it renders, by the names that the author wrote, with their contexts.
    fn templates(&self) -> Vec<(&Sp<String>, Context)> {
        Vec::new()
    }
    /// The files beside the runbook that it sends as they are, by the names that the author wrote.
    fn files(&self) -> Vec<&Sp<String>> {
        Vec::new()
    }
    /// Says what is wrong with such a file.
    fn inspect(&self, _name: &Sp<String>, _content: &[u8], _diags: &Diagnostics) {}
    /// What it does, as it is written, for a reader who has never seen the tool.
    fn describe(&self) -> Description;
    /// Renders everything for one host. Nothing is asked of the host.
    fn prepare(&self, cx: &Cx<'_>) -> Result<Box<dyn Ready>, EvalError>;
}

/// An action for one host, every text rendered.
pub trait Ready: Debug + Send + Sync {
    /// One line for plans, journals and screens. Holds no secret.
    fn summary(&self) -> String;
    /// The same without a cut, in as many lines as it takes.
    fn in_full(&self) -> String {
        self.summary()
    }
    /// Everything that decides what will happen: its digest is kept with the unit's start, so that a resumed run can
    /// prove that it does the same.
    fn body(&self) -> String;
    /// The content that `identical: true` compares over all hosts of the step; `None`: not asked for.
    fn identical(&self) -> Option<Digest> {
        None
    }
    /// Why it could not be sent to any host, whatever earlier steps do there.
    fn unsendable(&self) -> Option<String> {
        None
    }
    /// Whether the state that it makes is there already.
    fn check<'a>(&'a self, look: &'a dyn HostReader) -> BoxFuture<'a, Result<check::Prediction, ActionError>>;
    /// The file that it reads, if it does. [`HostWriter::source`] then leads to that host.
    fn source(&self) -> Option<&Source> {
        None
    }
    /// [`Ready::check`], with a look at the host of its source.
    fn check_with<'a>(
        &'a self,
        look: &'a dyn HostReader,
        _source: &'a dyn HostReader,
        _depth: check::Depth,
    ) -> BoxFuture<'a, Result<check::Prediction, ActionError>> {
        self.check(look)
    }
    /// Refloat's own texts that would be sent, in order; none: the body says all of it.
    fn sends(&self) -> Vec<String> {
        Vec::new()
    }
    /// What it makes on its host, for what a dry run says of later steps.
    fn makes(&self) -> check::Makes {
        check::Makes::default()
    }
    /// Whether it works in two phases: everywhere staged, then everywhere applied.
    fn two_phase(&self) -> bool {
        false
    }
    /// The first phase. Must leave the host as it was when the second never comes.
    fn stage<'a>(&'a self, _hands: &'a HostWriter<'a>) -> BoxFuture<'a, Result<(), ActionError>> {
        Box::pin(async { Ok(()) })
    }
    /// Takes the first phase back.
    fn unstage<'a>(&'a self, _hands: &'a HostWriter<'a>) -> BoxFuture<'a, Result<(), ActionError>> {
        Box::pin(async { Ok(()) })
    }
    /// What undoing it means, in one line; `None`: it cannot be undone by itself.
    fn undoes(&self) -> Option<String> {
        None
    }
    /// Puts back what `apply` did in these units, by what each kept on the host ([`Work::kept`](crate::transport::Work::kept))
    /// before it changed anything: the oldest record counts, none means that nothing was changed. A second time changes nothing. Somebody else's change since
    /// is not overwritten: that is a failure.
    fn undo<'a>(
        &'a self,
        _hands: &'a HostWriter<'a>,
        _applied: &'a [UnitKey],
    ) -> BoxFuture<'a, Result<Applied, ActionError>> {
        Box::pin(async { Err(ActionError::failed("it cannot be undone automatically")) })
    }
    /// The same for a person at the host, as far as it is known without asking it. `outputs` is what the unit came to,
    /// `kept` the path of what it kept.
    fn undo_by_hand(&self, _outputs: &serde_json::Value, _kept: &str) -> Option<String> {
        None
    }
    /// Does it. `logs` are the logs whose ends are noted in the same request, before anything happens.
    fn apply<'a>(&'a self, writer: &'a HostWriter<'a>, logs: Logs) -> BoxFuture<'a, Result<Applied, ActionError>>;
}

/// The logs to note the ends of, and where to send them.
#[derive(Debug, Default)]
pub struct Logs {
    pub sources: Vec<LogSource>,
    /// Description once, when the host has claimed the step and noted the ends.
    pub noted: Option<tokio::sync::oneshot::Sender<Started>>,
}
