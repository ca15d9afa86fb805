//! `run`: runs a command, a program, or a script beside the runbook. Each run may have an effect, so the host claims it
//! before it starts.

mod describe;

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::Deserialize;
use tokio::sync::oneshot;

use crate::script_file::{self, ScriptFile, ScriptSource, Shebang, is_launch};
use crate::words::{clip, exit_words, shell_name};
use refloat_base::BoxFuture;
use refloat_base::diag::Diagnostics;
use refloat_base::reason::ReasonCode;
use refloat_template::{AnyText, EvalError, Plain, Shell, Text, UnknownReason, Value, without_newline};
use refloat_text::{self as text, Node, OneOrMany, Sp, Tree, schema};
use refloat_transport::{HostReader, HostWriter, LinkError, UnitWork, WorkResult, WorkStart};

use super::check::{HostEffects, MayCreate, Prediction};
use super::command::inline_script;
use super::leaf::{ActionEntry, Decode};
use super::{
    Action, ActionContext, ActionDescription, ActionError, ActionResult, InvokedCommand, InvokedProgram, LogsToMark,
    OutputText, PreparedAction, RerunEffect, ShellRules, StartedPrograms, errexit, programs, supply,
};

/// A command: shell text, or a program and its arguments.
#[derive(Debug)]
pub struct RunCommand {
    what: What,
    shell: Option<Text<Plain>>,
    stdin: Option<Text<Plain>>,
    ok_codes: Vec<i32>,
    idempotent: bool,
    ends_connection: bool,
    provides: Vec<Text<Plain>>,
}

#[derive(Debug)]
enum What {
    Shell(Text<Shell>),
    Argv(Vec<Text<Plain>>),
    /// A script and its arguments.
    Script(ScriptSource, Vec<Text<Plain>>),
}

/// A command in its long form.
#[derive(Deserialize, JsonSchema)]
#[schemars(rename = "command", deny_unknown_fields)]
struct Fields {
    /// A shell command, or a script with a `#!` line.
    command: Option<Text<Shell>>,
    /// A program and its arguments, run without a shell.
    argv: Option<Vec<Text<Plain>>>,
    /// A script beside the runbook, in any language.
    script: Option<Sp<String>>,
    /// The arguments of a script.
    args: Option<Vec<Text<Plain>>>,
    /// Its standard input; safe for secrets.
    stdin: Option<Text<Plain>>,
    /// Another shell, such as `bash`.
    shell: Option<Text<Plain>>,
    /// The exit codes that count as success; 0 by default.
    #[schemars(with = "Option<Vec<i32>>")]
    ok_codes: Option<Sp<Vec<Sp<i32>>>>,
    /// Whether running it twice is the same as running it once.
    #[serde(default)]
    idempotent: bool,
    /// Whether it may restart the host or container in which it runs. A started step then counts as done, even if its
    /// end could not be recorded there; `done_when` can check more. A lost connection alone does not need this.
    #[serde(default)]
    ends_connection: bool,
    /// The paths that it creates or changes, and the programs, services and users that it adds. A check then does not miss
    /// them in later steps.
    #[serde(default)]
    provides: OneOrMany<Text<Plain>>,
}

pub(super) const ENTRY: ActionEntry = ActionEntry {
    key: "run",
    about: "Runs a command, a program, or a script beside the runbook.",
    effect: "acts each time, unless `idempotent: true`",
    example: "id: reload\nhosts: web\nrun: web reload {{host.name}}\nundo: none\nwhy: a reload changes nothing by itself\n",
    schema: |g| {
        json_schema!({ "anyOf": [
        { "type": "string" },
        { "type": "array", "items": { "type": "string" }, "minItems": 1 },
        long(g),
    ] })
    },
    decode: Decode::Action(decode),
    simulated: &[],
};

fn long(generator: &mut SchemaGenerator) -> Schema {
    let mut long = schema::fields::<Fields>(generator);
    schema::exactly_one(&mut long, ["command", "argv", "script"], Vec::new());
    long
}

/// Decodes a string, an argument list, or a map with `command`, `argv` or `script`.
fn decode(tree: &Tree, diags: &Diagnostics) -> Option<Box<dyn Action>> {
    let bare = |what| RunCommand {
        what,
        shell: None,
        stdin: None,
        ok_codes: vec![0],
        idempotent: false,
        ends_connection: false,
        provides: Vec::new(),
    };
    let run = match &tree.value {
        Node::List(_) => bare(What::Argv(super::command::argv(text::decode(tree, diags)?, tree.span, diags))),
        Node::Map(_) => fields(tree, diags)?,
        _ => {
            let text = super::command::shell_text(tree, diags)?;
            bare(inline_script(&text, false).map_or(What::Shell(text), |source| What::Script(source, Vec::new())))
        }
    };
    Some(Box::new(run))
}

fn fields(tree: &Tree, diags: &Diagnostics) -> Option<RunCommand> {
    let Fields { command, argv: words, script, args, stdin, shell, ok_codes, idempotent, ends_connection, provides } =
        text::decode(tree, diags)?;
    let inline = command.as_ref().and_then(|text| inline_script(text, args.is_some()));
    super::command::args_of_script(tree, script.is_some() || inline.is_some(), diags);
    let what = match (command, words, script) {
        (Some(_), None, None) if let Some(source) = inline => What::Script(source, args.unwrap_or_default()),
        (Some(command), None, None) => {
            super::command::some(command.source(), command.source().span, diags);
            What::Shell(command)
        }
        (None, Some(list), None) => {
            super::command::shell_beside_argv(tree, diags);
            What::Argv(super::command::argv(list, tree.span, diags))
        }
        (None, None, Some(name)) => What::Script(ScriptSource::File(name), args.unwrap_or_default()),
        _ => {
            super::command::no_command(tree, diags);
            return None;
        }
    };
    if let Some(stdin) = &stdin {
        super::command::read_as_program(&what.words(), stdin, diags);
    }
    super::command::posix(shell.as_ref(), diags);
    super::command::check_codes(ok_codes.as_ref(), diags);
    let ok_codes = ok_codes.map_or_else(|| vec![0], |codes| codes.value.into_iter().map(|code| code.value).collect());
    Some(RunCommand { what, shell, stdin, ok_codes, idempotent, ends_connection, provides: provides.0 })
}

impl RunCommand {
    /// The shell of the `#!` line, unless `shell` is set.
    fn shebang(&self) -> Option<&str> {
        let (What::Shell(text), None) = (&self.what, &self.shell) else { return None };
        Shebang::shell_of(text.source())
    }
}

impl Action for RunCommand {
    fn key(&self) -> &'static str {
        "run"
    }

    fn invoked(&self) -> Option<InvokedCommand<'_>> {
        let program = match &self.what {
            What::Shell(text) => InvokedProgram::Inline(text),
            What::Argv(words) => InvokedProgram::Argv(words),
            What::Script(source, _) => InvokedProgram::Script(source),
        };
        Some(InvokedCommand {
            program,
            shell: self.shell.as_ref(),
            stdin: self.stdin.as_ref(),
            ok_codes: &self.ok_codes,
            provides: &self.provides,
        })
    }

    fn effect(&self) -> RerunEffect {
        if self.idempotent { RerunEffect::Idempotent } else { RerunEffect::Once }
    }

    fn outputs(&self) -> &'static [&'static str] {
        &["stdout", "stderr", "exit", "value", "changed"]
    }

    fn texts<'a>(&'a self, visit: &mut dyn FnMut(&'a dyn AnyText)) {
        match &self.what {
            What::Shell(text) => visit(text),
            What::Argv(list) | What::Script(_, list) => list.iter().for_each(|text| visit(text)),
        }
        self.shell.iter().for_each(|text| visit(text));
        self.stdin.iter().chain(&self.provides).for_each(|text| visit(text));
    }

    fn argv(&self) -> &[Text<Plain>] {
        match &self.what {
            What::Shell(_) => &[],
            What::Argv(list) | What::Script(_, list) => list,
        }
    }

    fn files(&self) -> Vec<&Sp<String>> {
        match &self.what {
            What::Script(source, _) => Vec::from_iter(source.name()),
            What::Shell(_) | What::Argv(_) => Vec::new(),
        }
    }

    fn inspect(&self, name: &Sp<String>, content: &[u8], diags: &Diagnostics) {
        ScriptFile::inspect(name, content, diags);
    }

    fn brief(&self) -> String {
        self.what.command()
    }

    fn describe(&self) -> ActionDescription {
        self.description()
    }

    fn prepare(&self, cx: &ActionContext<'_>) -> Result<Box<dyn PreparedAction>, EvalError> {
        let mut command = cx.login.command(cx.timeout);
        let mut name = None;
        let mut inline = None;
        let mut rules = cx.login.rules;
        match &self.what {
            What::Shell(text) => {
                rules = rules.for_text(text.source());
                command.script = cx.command(text)?;
            }
            What::Argv(list) => command.argv = Some(cx.words(list)?),
            What::Script(source, args) => {
                let script = source.load(cx.files)?;
                rules = rules.for_text(&script.text);
                script.put_into(&mut command, source, false)?;
                command.argv = Some(cx.words(args)?);
                name = Some(source.label().to_owned());
                inline = if let ScriptSource::Inline(text) = source { Some(text.value.clone()) } else { None };
            }
        }
        if let Some(shell) = &self.shell {
            command.shell = Some(shell_name(cx.render(shell)?)?);
        }
        if let Some(stdin) = &self.stdin {
            command.stdin = cx.render_hidden(stdin)?.into_bytes();
        }
        let work = UnitWork { command, idle: cx.idle_timeout, ..UnitWork::default() };
        let ok_codes = self.ok_codes.clone();
        let ends_connection = self.ends_connection;
        let shebang = self.shebang().map(str::to_owned);
        let folder = cx.login.folder.clone();
        let provides = self.provides.iter().map(|name| cx.render(name)).collect::<Result<_, _>>()?;
        Ok(Box::new(Invocation { work, name, inline, shebang, folder, rules, ok_codes, ends_connection, provides }))
    }
}

/// A rendered command.
#[derive(Debug)]
struct Invocation {
    work: UnitWork,
    /// The name of the script, if it is one.
    name: Option<String>,
    /// The text of an inline script.
    inline: Option<String>,
    /// The shell of the `#!` line. It is not in the digest, which already covers the text.
    shebang: Option<String>,
    /// The default for `cwd`. It is not in the digest, since another controller may resume the run.
    folder: Option<String>,
    /// They are not in the digest, since the plan and the text decide them.
    rules: ShellRules,
    ok_codes: Vec<i32>,
    ends_connection: bool,
    provides: Vec<String>,
}

impl Invocation {
    /// The command with the shell and the folder that it runs in.
    fn resolved(&self) -> refloat_transport::HostCommand {
        let mut command = self.work.command.clone();
        command.shell = self.shebang.clone().or(command.shell);
        command.cwd = command.cwd.or(self.folder.clone());
        command
    }

    /// The same as a runner gets it.
    fn sent(&self) -> refloat_transport::HostCommand {
        let mut command = self.resolved();
        self.rules.apply(&mut command);
        command
    }

    fn text(&self) -> String {
        let args = self.work.argv.iter().flatten();
        if self.name.is_none() && self.work.argv.is_none() {
            return self.work.script.clone();
        }
        let words = self.name.iter().chain(args).map(|word| shlex::try_quote(word).unwrap_or_default());
        words.collect::<Vec<_>>().join(" ")
    }
}

impl PreparedAction for Invocation {
    fn summary(&self) -> String {
        clip(&self.text())
    }

    fn in_full(&self) -> String {
        self.text() + &self.inline.as_ref().map(|text| format!("\n{text}")).unwrap_or_default()
    }

    fn body(&self) -> String {
        super::body(&self.work, &[])
    }

    fn command(&self) -> Option<refloat_transport::HostCommand> {
        Some(self.resolved())
    }

    fn unsendable(&self) -> Option<String> {
        self.sent().unsendable()
    }

    fn programs(&self) -> Option<StartedPrograms> {
        match (&self.name, &self.work.argv) {
            (None, Some(words)) => Some(StartedPrograms::first(words.first().map(String::as_str))),
            (None, None) if self.work.shell.is_none() && self.shebang.is_none() => {
                Some(StartedPrograms::of(&self.work.script))
            }
            _ => None,
        }
    }

    fn makes(&self) -> HostEffects {
        let cwd = self.work.cwd.as_ref().or(self.folder.as_ref()).map_or("", String::as_str);
        let of_shell = |text: &str, args| (programs::brings(text, cwd), supply::of_script(text, args, cwd));
        let args = self.work.argv.as_deref().unwrap_or_default();
        let (brings, mut supplies) = match self.work.script.as_str() {
            "" => of_shell(&shlex::try_join(args.iter().map(String::as_str)).unwrap_or_default(), &[]),
            script if is_launch(script) => {
                let name = self.name.as_deref().unwrap_or_default();
                let text = script_file::held(script);
                (MayCreate::Everything, supply::of_foreign(name, &text, args))
            }
            script => of_shell(script, args),
        };
        supplies.extend(self.provides.iter().cloned().map(supply::declared));
        let brings = if self.provides.is_empty() { brings } else { MayCreate::Everything };
        HostEffects { brings, supplies: Some(supplies), ..HostEffects::default() }
    }

    fn check<'a>(&'a self, _look: &'a dyn HostReader) -> BoxFuture<'a, Result<Prediction, ActionError>> {
        Box::pin(async move { Ok(Prediction::WouldRun(self.in_full())) })
    }

    fn apply<'a>(
        &'a self,
        writer: &'a HostWriter<'a>,
        logs: LogsToMark,
    ) -> BoxFuture<'a, Result<ActionResult, ActionError>> {
        Box::pin(async move {
            let mut work =
                UnitWork { cursors: logs.sources, ends_connection: self.ends_connection, ..self.work.clone() };
            work.command = self.sent();
            let mut done = if self.ends_connection {
                match until_gone(writer, &work, logs.noted).await {
                    (Err(LinkError::Unknown { .. }), true) => return Ok(gone()),
                    (done, _) => done?,
                }
            } else {
                writer.run(&work, logs.noted).await?
            };
            let note = if errexit::stopped(&work.script, done.exit, &mut done.stderr) { errexit::NOTE } else { "" };
            let done = super::stopped(done, &self.work)?;
            let said = String::from_utf8_lossy(&done.stderr);
            if self.ok_codes.contains(&done.exit) && errexit::cut_short(done.exit, &said).is_none() {
                return Ok(applied(done));
            }
            let is_strict = work.rewritten.as_ref().is_some_and(|text| text.contains(crate::shell_rules::NO_UNSET));
            let advice = if is_strict { errexit::advice(&work.script, &said) } else { "" };
            let reason = match said.trim() {
                "" => format!("exit {}{note}{advice}", exit_words(done.exit)),
                text => format!("exit {}: {}{note}{advice}", exit_words(done.exit), crate::words::quote(text)),
            };
            Err(ActionError::Failed {
                code: ReasonCode::CommandFailed,
                reason,
                exit: Some(done.exit),
                printed: Box::new(done.into()),
            })
        })
    }
}

/// The result of a command that started, and then restarted its host or container.
fn gone() -> ActionResult {
    let nothing = ["exit", "stdout", "stderr", "value"].map(|name| (name.to_owned(), Value::Null));
    ActionResult::new(true, Value::map(nothing))
}

fn applied(done: WorkResult) -> ActionResult {
    let text = |bytes: &[u8], omitted: u64| match OutputText::new(bytes) {
        output if omitted == 0 => output.value(),
        output => Value::Unknown(UnknownReason::Cut {
            reason: format!("{omitted} bytes of the output were dropped; print less").into(),
            left: output.text().into(),
        }),
    };
    let stdout = text(&done.stdout, done.omitted[0]);
    let value = stdout.as_str().map(without_newline).map_or_else(|| stdout.clone(), Value::str);
    let result = Value::map([
        ("exit", Value::Int(done.exit.into())),
        ("stdout", stdout),
        ("stderr", text(&done.stderr, done.omitted[1])),
        ("value", value),
    ]);
    ActionResult { printed: done.into(), ..ActionResult::new(true, result) }
}

/// Runs work that may end the connection. Also returns whether it is known to have started, from the host's notice or
/// its later record.
async fn until_gone(
    writer: &HostWriter<'_>,
    work: &UnitWork,
    noted: Option<oneshot::Sender<WorkStart>>,
) -> (Result<WorkResult, LinkError>, bool) {
    let (tell, started) = oneshot::channel();
    let begins = async {
        let at = started.await.ok();
        let begun = at.is_some();
        if let (Some(at), Some(noted)) = (at, noted) {
            let _ = noted.send(at);
        }
        begun
    };
    let (done, begun) = tokio::join!(writer.run(work, Some(tell)), begins);
    let recorded = matches!(done, Err(LinkError::Unknown { begun: true, .. }));
    (done, begun || recorded)
}
