//! Finds commands that were written for one terminal session. In a run, each has a new shell and no terminal, and must end.

use std::ops::Range;
use std::sync::Arc;

use refloat_action::probe::Probe;
use refloat_action::{InvokedCommand, InvokedProgram, ScriptSource, ShellRules};
use refloat_base::span::Span;
use refloat_base::words::last_segment;
use refloat_inventory::{HostName, Selector};
use refloat_template::{NameMention, ShellScript, ShellState, StallKind, Text};
use refloat_text::Sp;

use super::{Check, TemplateFiles};
use crate::{OnFailure, Runbook, Step, StepBody};

/// Variables that a login or the shell sets. A name that ends with `_` stands for all that begin with it.
const USUAL: &str = "BASH_ COLUMNS EDITOR EUID HOME HOSTNAME IFS LANG LANGUAGE LC_ LINENO LINES LOGNAME MAIL OLDPWD \
    OPTARG OPTIND PAGER PATH PPID PWD RANDOM REPLY SECONDS SHELL SHLVL SSH_ SUDO_ TERM TMPDIR TZ UID USER XDG_ _";

/// Programs, and the variables by which they choose what they work on.
const SETTINGS: [(&str, &str); 11] = [
    ("aws terraform", "AWS_"),
    ("consul", "CONSUL_"),
    ("docker", "DOCKER_CONTEXT DOCKER_HOST"),
    ("etcdctl", "ETCDCTL_"),
    ("gcloud", "CLOUDSDK_"),
    ("helm kubectl oc", "KUBECONFIG"),
    ("nomad", "NOMAD_"),
    ("pg_dump pg_restore psql", "PGDATABASE PGHOST PGPASSWORD PGPORT PGSERVICE PGUSER"),
    ("rails rake", "RAILS_ENV"),
    ("terraform tofu", "TF_"),
    ("vault", "VAULT_"),
];

fn is_listed(list: &str, name: &str) -> bool {
    list.split(' ').any(|one| one == name || one.len() > 1 && one.ends_with('_') && name.starts_with(one))
}

/// A command of a step, of one of its probes, or of its undo.
struct Command<'a> {
    step: &'a Step,
    /// The probe that asks it; `None` for an action.
    probe: Option<&'a Probe>,
    has_stdin: bool,
    script: Arc<ShellScript>,
    state: ShellState,
    written: Written<'a>,
}

/// The place of a command in the runbook.
enum Written<'a> {
    /// This text is the script.
    Text(&'a Sp<String>),
    /// The script is in the file of this name.
    File(&'a Sp<String>, String),
    Whole(Span),
}

impl Command<'_> {
    fn has(&self, variable: &str) -> bool {
        self.step.surroundings.env.contains_key(variable) || self.state.loads.is_some()
    }

    /// Whether its author has set a time limit, and the run goes on after it.
    fn expects_timeout(&self) -> bool {
        let Step { surroundings, on_failure, span, .. } = self.step;
        let goes_on = on_failure.as_ref().is_some_and(|what| what.value == OnFailure::Continue);
        match self.probe {
            Some(probe) => probe.timeout_at.is_some() && (probe.in_look || goes_on),
            None => goes_on && surroundings.timeout_at.is_some_and(|at| span.contains(at)),
        }
    }

    /// Begins a message about a place in a script file.
    fn line(&self, range: &Range<usize>) -> String {
        let Written::File(name, text) = &self.written else { return String::new() };
        let line = text.bytes().take(range.start).filter(|byte| *byte == b'\n').count() + 1;
        format!("`{}`, line {line}: ", name.value)
    }
}

/// Something that an earlier shell had, and a command relies on.
struct Loss<'a> {
    message: String,
    here: &'a NameMention,
    earlier: (&'a Command<'a>, &'a NameMention),
    help: String,
}

impl Check<'_> {
    pub(super) fn shells(&self, runbook: &Runbook) {
        let mut commands = Vec::new();
        runbook.steps.iter().for_each(|step| self.collect(step, &mut commands));
        // the earlier commands that a warning points at
        let mut named = Vec::new();
        for (at, command) in commands.iter().enumerate() {
            self.stalls(command);
            if !runbook.of_drill {
                self.pipes_elsewhere(command);
            }
            let earlier = &commands[..at];
            let losses = variables(command, earlier).into_iter().chain(settings(command, earlier));
            for Loss { message, here, earlier: (other, there), help } in losses.chain(folder(command, earlier)) {
                self.diags
                    .warning("lost-shell-state", self.place(command, &here.range), command.line(&here.range) + &message)
                    .label("each command has a new shell")
                    .and(self.place(other, &there.range), "only in this one")
                    .help(help);
                named.push(&other.step.path);
            }
        }
        for (at, command) in commands.iter().enumerate().filter(|(_, command)| !named.contains(&&command.step.path)) {
            self.last_line(command, &commands[at + 1..]);
        }
    }

    /// Adds the commands of a step, and of those inside of it.
    fn collect<'a>(&self, step: &'a Step, all: &mut Vec<Command<'a>>) {
        let mut probes: Vec<&Probe> = Vec::new();
        match &step.body {
            StepBody::Action(action) => {
                all.extend(action.invoked().and_then(|invoked| self.command_of(step, invoked, None)));
            }
            StepBody::Gather(entries) => probes.extend(entries.values()),
            StepBody::Group(members) => members.iter().for_each(|member| self.collect(member, all)),
            _ => {}
        }
        probes.extend(step.own_guards().iter().chain(step.guards()).filter_map(|guard| guard.probe()));
        probes.extend(step.progress());
        all.extend(probes.into_iter().filter_map(|probe| self.command_of(step, probe.invoked()?, Some(probe))));
        let undo = step.undo_entries();
        step.flow.always.iter().chain(undo).for_each(|other| self.collect(other, all));
    }

    fn command_of<'a>(
        &self,
        step: &'a Step,
        invoked: InvokedCommand<'a>,
        probe: Option<&'a Probe>,
    ) -> Option<Command<'a>> {
        let (script, written) = match invoked.program {
            InvokedProgram::Inline(text) => (ShellScript::of_template(text.source()), Written::Text(text.source())),
            InvokedProgram::Argv(words) => {
                let line: Vec<String> = words.iter().map(quoted).collect();
                (ShellScript::new(&line.join(" ")), Written::Whole(words.first()?.source().span))
            }
            InvokedProgram::Script(source) => {
                let read = |name: &str| self.templates.files.get(&TemplateFiles::name_in(self.part, name)).cloned();
                let file = source.load(read).ok().filter(|file| file.interpreter.is_none())?;
                let script = ShellScript::new(&file.text);
                match source {
                    ScriptSource::File(name) => (script, Written::File(name, file.text)),
                    ScriptSource::Inline(text) => (script, Written::Whole(text.span)),
                }
            }
        };
        let (Written::Text(Sp { span, .. }) | Written::File(Sp { span, .. }, _) | Written::Whole(span)) = &written;
        if span.is_nowhere() || self.diags.has_errors_within(*span) {
            return None;
        }
        Some(Command { step, probe, has_stdin: invoked.stdin.is_some(), state: script.state(), script, written })
    }

    fn place(&self, command: &Command<'_>, range: &Range<usize>) -> Span {
        match &command.written {
            Written::Text(text) => self.texts.locate(text, range.clone()),
            Written::File(Sp { span, .. }, _) | Written::Whole(span) => *span,
        }
    }

    fn stalls(&self, command: &Command<'_>) {
        // a person types there, and ends it
        if command.step.flow.terminal && command.probe.is_none() {
            return;
        }
        let env = &command.step.surroundings.env;
        let has_editor = env.keys().any(|name| name.ends_with("EDITOR") || name == "VISUAL");
        for stall in command.script.stalls() {
            let at = self.place(command, &stall.range);
            let line = command.line(&stall.range);
            let instead = stall.instead;
            match stall.kind {
                StallKind::Prompt if command.has_stdin => {}
                StallKind::Editor if has_editor => {}
                StallKind::Endless if command.expects_timeout() => {}
                StallKind::Endless => {
                    self.diags
                        .warning("never-ends", at, format!("{line}`{}` never ends", stall.command))
                        .label("runs until its time limit, and fails")
                        .help(format!("{instead}; or limit it with `timeout 10 … || [ $? = 124 ]`"));
                }
                StallKind::Terminal | StallKind::Editor | StallKind::Prompt => {
                    let step = if command.probe.is_some() { "a step `run` of its own" } else { "the step" };
                    self.diags
                        .warning("needs-terminal", at, format!("{line}`{}` needs a terminal", stall.command))
                        .label("nobody can type here")
                        .help(format!("{instead}; or set `terminal: true` on {step}"));
                }
            }
        }
    }

    /// refloat cannot make another shell strict.
    fn pipes_elsewhere(&self, command: &Command<'_>) {
        let is_watched = command.probe.map_or(command.step.flow.terminal, |probe| probe.in_look);
        if is_watched || ShellRules::Strict.for_text(command.script.source()) != ShellRules::Strict {
            return;
        }
        for range in command.script.pipes_passed_on() {
            let message = format!("{}this gives a pipe to another shell", command.line(&range));
            self.diags
                .warning("hidden-exit-code", self.place(command, &range), message)
                .label("only its last command can fail there")
                .help("put the `|` outside of the quotes, or write `bash -eo pipefail -c`");
        }
    }

    /// A step that ends with `cd`, `export` or `source` was meant for the commands after it.
    fn last_line(&self, command: &Command<'_>, later: &[Command<'_>]) {
        if command.probe.is_some() {
            return;
        }
        let Some(last) = command.state.ends_with.as_ref() else { return };
        let Some(next) = later.iter().find(|other| other.step.id != command.step.id) else { return };
        let (is_repeated, help) = match last.name.as_str() {
            "cd" | "pushd" => (
                next.state.enters.is_some() || next.step.surroundings.cwd.is_some(),
                "set `cwd:` on those steps, or on a group around them",
            ),
            "export" => {
                let knows = |other: &Command<'_>, name: &str| other.has(name) || other.script.source().contains(name);
                let is_known = |name: &String| later.iter().any(|other| knows(other, name));
                (
                    command.state.passes_on.iter().all(is_known),
                    "set `env:` on a group around those steps, or in `defaults`",
                )
            }
            name => (
                next.state.programs.iter().any(|own| own.name == name) || name != "umask" && next.state.loads.is_some(),
                "repeat it in each command that needs it, or set `env:`",
            ),
        };
        if !is_repeated {
            let message = format!("{}`{}` has no effect on later steps", command.line(&last.range), last.name);
            self.diags
                .warning("lost-shell-state", self.place(command, &last.range), message)
                .label("each command has a new shell")
                .help(help);
        }
    }
}

/// A word of an `argv` as a shell would take it, with a letter for each value.
fn quoted(word: &Text) -> String {
    let mut text = word.source().value.clone();
    for range in word.insertions().into_iter().rev().filter(|range| word.source().get(range.clone()).is_some()) {
        text.replace_range(range, "x");
    }
    format!("'{}'", text.replace('\'', r"'\''"))
}

/// The variables that a command reads, and that only an earlier one has set or loaded.
fn variables<'a>(command: &'a Command<'a>, earlier: &'a [Command<'a>]) -> Vec<Loss<'a>> {
    let lost = |here: &'a NameMention| {
        let name = &here.name;
        let has = |other: &'a Command<'a>| {
            let set = other.state.sets.iter().rfind(|set| set.name == *name);
            let reads = other.state.needs.iter().any(|read| read.name == *name);
            let loaded = if reads && !other.step.surroundings.env.contains_key(name) {
                other.state.loads.as_ref()
            } else {
                None
            };
            Some((other, set.or(loaded)?))
        };
        let help = format!(
            "set `{name}` here too, or print it there and pass it on: `env: {{ {name}: \"{{{{outputs.STEP.value}}}}\" }}`"
        );
        Some(Loss {
            message: format!("`${name}` is not set here"),
            here,
            earlier: earlier.iter().rev().find_map(has)?,
            help,
        })
    };
    let needs = command.state.needs.iter().filter(|read| !command.has(&read.name) && !is_listed(USUAL, &read.name));
    needs.filter_map(lost).collect()
}

/// The first program of a command that reads a variable which only an earlier one has exported.
fn settings<'a>(command: &'a Command<'a>, earlier: &'a [Command<'a>]) -> Option<Loss<'a>> {
    let state = &command.state;
    state.programs.iter().find_map(|here| {
        let program = last_segment(&here.name);
        let lists: Vec<_> = SETTINGS.iter().filter(|(programs, _)| is_listed(programs, program)).collect();
        let is_read = |name: &str| lists.iter().any(|(_, names)| is_listed(names, name));
        // a command that has one of them, or names it, was written with them in mind
        let mut own = state.passes_on.iter().chain(state.needs.iter().map(|read| &read.name));
        if lists.is_empty() || state.loads.is_some() || own.any(|name| is_read(name)) {
            return None;
        }
        let exported = |other: &'a Command<'a>| {
            let is_lost = |set: &&NameMention| {
                is_read(&set.name) && other.state.passes_on.contains(&set.name) && !command.has(&set.name)
            };
            Some((other, other.state.sets.iter().find(is_lost)?))
        };
        let earlier = earlier.iter().rev().find_map(exported)?;
        let message = format!("`{program}` does not get `{}` here", earlier.1.name);
        Some(Loss {
            message,
            here,
            earlier,
            help: "set it with `env:` on a group around these steps, or in `defaults`".to_owned(),
        })
    })
}

/// A program such as `./deploy.sh` after an earlier `cd`. On a host, a command starts in `/`.
fn folder<'a>(command: &'a Command<'a>, earlier: &'a [Command<'a>]) -> Option<Loss<'a>> {
    let Command { step, state, .. } = command;
    let hosts = step.flow.run_on.as_ref().or(step.hosts.as_ref());
    let starts_at_root = hosts.and_then(Selector::single_name) != Some(HostName::CONTROLLER);
    let here = state.programs.iter().find(|program| program.name.starts_with("./"));
    if !starts_at_root || step.surroundings.cwd.is_some() || state.enters.is_some() {
        return None;
    }
    let here = here?;
    let entered = |other: &'a Command<'a>| Some((other, other.state.enters.as_ref()?));
    let earlier = earlier.iter().rev().find_map(entered)?;
    let help = "set `cwd:` on the step, or on a group around these steps".to_owned();
    Some(Loss { message: format!("`{}` is looked for in `/`", here.name), here, earlier, help })
}
