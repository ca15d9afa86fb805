//! Follows a start command through wrappers and shell scripts to the server, without running anything.

use std::collections::BTreeMap;
use std::rc::Rc;

use super::ask::{Answer, Answers, denied};
use super::command::{self, Change};
use super::expand::{Scope, assignment, is_name};
use super::model::{Launch, LaunchSubject, UNRESOLVED, absolute, base, is_shell};
use super::syntax::{self, Block, Joint, Node};
use crate::ReadFailure;

const MAX_DEPTH: usize = 40;

/// Whether a command succeeds, or is reached; `None` if only a start can tell.
type Truth = Option<bool>;

/// The findings so far.
#[derive(Default)]
pub(super) struct Signs {
    /// It runs the program for another purpose.
    pub other_use: bool,
    /// The container that it starts has the name of the program.
    pub named_container: bool,
    unshared: bool,
}

/// Where a command runs.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Place {
    Host,
    /// In the pod that is the host.
    Pod,
    /// In a container on the host, whose programs and scripts are not at their paths there.
    Container,
}

/// A start in progress.
pub(super) struct Start<'a> {
    answers: &'a Answers,
    subject: &'a LaunchSubject,
    /// The file or unit that is being read, for errors.
    source: String,
    pub scope: Scope,
    /// The user, folder, log and error so far.
    pub state: Launch,
    /// The server that it starts.
    pub server: Option<Launch>,
    pub signs: Signs,
    pub place: Place,
    functions: BTreeMap<String, Rc<Block>>,
    /// Whether the current command is surely reached.
    sure: bool,
    /// Whether the current script or function has ended.
    ended: bool,
    exports_all: bool,
    depth: usize,
}

impl<'a> Start<'a> {
    pub fn new(answers: &'a Answers, subject: &'a LaunchSubject, source: &str) -> Self {
        let hostname = answers.ask("host", "", "").and_then(|host| host.line("hostname"));
        Self {
            answers,
            subject,
            source: source.into(),
            scope: Scope { hostname: hostname.map_or(UNRESOLVED.into(), Into::into), ..Scope::default() },
            state: Launch { user: Some("root".into()), folder: Some("/".into()), ..Launch::default() },
            server: None,
            signs: Signs::default(),
            place: Place::Host,
            functions: BTreeMap::new(),
            sure: true,
            ended: false,
            exports_all: false,
            depth: 0,
        }
    }

    fn fail(&mut self, cause: &str) {
        self.state.fail(ReadFailure(format!("{} {cause}", self.source)));
    }

    fn path(&self, path: &str) -> String {
        absolute(self.state.folder.as_deref().unwrap_or("/"), path)
    }

    /// A value that is set where the script may not get to is not known.
    fn certain(&self, value: String) -> String {
        if self.sure { value } else { UNRESOLVED.into() }
    }

    /// Reads shell text in the current shell.
    pub fn read(&mut self, source: &str, text: &str) {
        let outer = std::mem::replace(&mut self.source, source.into());
        match self.scope.spend(text.len()).then(|| syntax::parse(text)).flatten() {
            Some(block) => drop(self.block(&block, Some(true))),
            None => self.fail("is no shell script that refloat can follow"),
        }
        (self.source, self.ended) = (outer, false);
    }

    /// Reads a file of variables into the current shell, if it exists.
    pub fn include(&mut self, path: &str) {
        self.scope.complete = true;
        let path = self.path(path);
        match self.answers.file(&path) {
            _ if path.contains(UNRESOLVED) => self.fail("reads a file that only a start can work out"),
            Ok(Some(text)) => self.read(&path, text),
            Ok(None) => {}
            Err(error) => self.state.fail(error),
        }
    }

    /// Reads a script in a shell of its own. The first parameter is its name.
    pub fn script(&mut self, source: &str, text: &str, params: Vec<String>) {
        let inherited = self.scope.environment();
        let values = std::mem::replace(&mut self.scope.values, inherited);
        let params = std::mem::replace(&mut self.scope.params, params);
        let exports_all = std::mem::take(&mut self.exports_all);
        self.read(source, text);
        (self.scope.values, self.scope.params, self.exports_all) = (values, params, exports_all);
    }

    fn block(&mut self, block: &Block, reached: Truth) -> Truth {
        let outer = self.sure;
        let mut status = Some(true);
        self.depth += 1;
        for (joint, node) in block {
            if self.depth > MAX_DEPTH || !self.scope.spend(100) {
                self.fail("is too long or too deeply nested to follow");
                break;
            }
            let runs = match joint {
                Joint::Then | Joint::Pipe => Some(true),
                Joint::And => status,
                Joint::Or => status.map(|ok| !ok),
            };
            if !self.ended && reached != Some(false) && runs != Some(false) {
                self.sure = outer && reached.is_some() && runs.is_some();
                let result = self.node(node);
                status = if runs.is_some() || result == Some(*joint == Joint::Or) { result } else { None };
            }
        }
        (self.sure, self.depth) = (outer, self.depth - 1);
        status
    }

    fn node(&mut self, node: &Node) -> Truth {
        let mut open = Some(true);
        let mut branch = |this: &mut Self, holds: &mut dyn FnMut(&mut Self) -> Truth, body: &Block| {
            let holds = if open == Some(false) { open } else { holds(this) };
            this.block(body, if holds == Some(true) { open } else { holds });
            open = if holds == Some(false) { open } else { holds.map(|_| false) };
        };
        match node {
            Node::Simple(words, outputs) => return self.simple(words, outputs),
            Node::Group(block) => return self.block(block, Some(true)),
            Node::Function(name, body) => drop(self.functions.insert(name.clone(), body.clone())),
            Node::If(branches) => {
                for (condition, body) in branches {
                    branch(self, &mut |this| this.block(condition, Some(true)), body);
                }
            }
            Node::Case(word, cases) => {
                let word = self.scope.text(word);
                for (patterns, body) in cases {
                    branch(self, &mut |_| fits(&word, patterns), body);
                }
            }
            Node::Loop(body, name) => {
                self.scope.values.extend(name.clone().map(|name| (name, UNRESOLVED.into())));
                self.block(body, None);
            }
        }
        None
    }

    fn assign(&mut self, name: &str, raw: &str) {
        let mut value = if raw.starts_with('(') { UNRESOLVED.into() } else { self.scope.text(raw) };
        if let Some(name) = name.strip_suffix('+') {
            value.insert_str(0, &self.scope.text(&format!("${{{name}-}}")));
        }
        let name = name.trim_end_matches('+');
        self.scope.values.insert(name.into(), self.certain(value));
        self.scope.exported.extend(self.exports_all.then(|| name.into()));
    }

    fn simple(&mut self, raw: &[String], outputs: &[String]) -> Truth {
        let (settings, raw) = raw.split_at(raw.iter().take_while(|word| assignment(word).is_some()).count());
        let settings = settings.iter().filter_map(|word| assignment(word));
        let Some(first) = raw.first() else {
            settings.for_each(|(name, value)| self.assign(name, value));
            return Some(true);
        };
        if ["export", "readonly", "local", "declare"].contains(&first.as_str()) {
            self.declare(first == "export" || raw.iter().any(|word| word == "-x"), &raw[1..]);
            return Some(true);
        }
        let words: Vec<String> = raw.iter().flat_map(|word| self.scope.words(word)).collect();
        let log = outputs.last().map(|file| self.scope.text(file)).map(|file| self.path(&file));
        if words == ["exec"] {
            self.state.log = log.or(self.state.log.take());
            return Some(true);
        }
        if let Some(status) = self.builtin(&words) {
            return status.0;
        }
        // a program changes nothing in the shell that starts it
        let before = (self.scope.values.clone(), self.scope.exported.clone(), self.state.clone());
        self.scope.spend(before.0.iter().map(|(name, value)| name.len() + value.len()).sum::<usize>() / 16);
        for (name, value) in settings {
            let value = self.scope.text(value);
            self.scope.export(name, &value);
        }
        self.state.log = log.or(self.state.log.take());
        let replaces = words.first().is_some_and(|word| word == "exec");
        self.run(words, replaces);
        (self.scope.values, self.scope.exported) = (before.0, before.1);
        self.state = Launch { error: self.state.error.take(), ..before.2 };
        self.ended = replaces && self.sure;
        None
    }

    fn declare(&mut self, exports: bool, raw: &[String]) {
        for word in raw {
            let names = if let Some((name, value)) = assignment(word) {
                self.assign(name, value);
                vec![name.into()]
            } else {
                self.scope.words(word)
            };
            for word in names {
                let (name, value) = word.split_once('=').map_or((&*word, None), |(name, value)| (name, Some(value)));
                if name.contains(UNRESOLVED) {
                    self.fail("sets variables that only a start can work out");
                }
                let value = value.map(|value| (name.into(), self.certain(value.into())));
                self.scope.values.extend(value);
                self.scope.exported.extend(exports.then(|| name.into()));
            }
        }
    }

    /// Runs a function or a command of the shell itself.
    fn builtin(&mut self, words: &[String]) -> Option<(Truth,)> {
        let (name, args) = words.split_first()?;
        if let Some(body) = self.functions.get(name).cloned()
            && command::unwrap(words).is_none()
        {
            let params = self.scope.params.iter().take(1).chain(args).cloned().collect();
            let outer = std::mem::replace(&mut self.scope.params, params);
            self.block(&body, Some(true));
            (self.scope.params, self.ended) = (outer, false);
            return Some((None,));
        }
        match (name.as_str(), args) {
            ("[" | "[[", [args @ .., _]) | ("test", args) => return Some((self.test(args),)),
            ("." | "source", [path, ..]) => self.include(path),
            ("cd", [.., path]) => self.state.folder = Some(self.certain(self.path(path))),
            ("eval", _) if args.iter().any(|arg| arg.starts_with(UNRESOLVED)) => {
                self.fail("runs text that only a start can work out");
            }
            ("eval", _) => self.read(&self.source.clone(), &args.join(" ")),
            ("exit" | "return", _) => self.ended = self.sure,
            ("set", [first, rest @ ..]) if first == "--" => {
                let rest = if self.sure { rest.to_vec() } else { vec![UNRESOLVED.into()] };
                self.scope.params.splice(self.scope.params.len().min(1).., rest);
            }
            ("set", _) => {
                let flag = args.iter().rfind(|arg| arg.starts_with(['-', '+']) && arg.contains('a'));
                let flag = if args.iter().any(|arg| arg == "allexport") { flag.or(args.first()) } else { flag };
                self.exports_all = flag.map_or(self.exports_all, |flag| flag.starts_with('-'));
            }
            ("shift", _) => {
                let end = args.first().and_then(|count| count.parse().ok()).unwrap_or(1_usize).saturating_add(1);
                let length = self.scope.params.len();
                self.scope.params.drain(length.min(1)..length.min(end));
            }
            ("unset", _) if self.sure => self.scope.values.retain(|name, _| !args.contains(name)),
            ("read" | "unset", _) => {
                self.scope
                    .values
                    .extend(args.iter().filter(|arg| is_name(arg)).map(|name| (name.clone(), UNRESOLVED.into())));
            }
            // the copy goes with the container, so its source is read in its place
            ("cp", [from, to]) if self.place != Place::Host && from.rsplit('.').next() == to.rsplit('.').next() => {
                self.state.binds.push((self.path(to), self.path(from)));
            }
            ("mount", _) if self.signs.unshared => {
                self.fail("makes mounts of its own, so its paths are known only while it runs");
            }
            (":" | "true" | "echo" | "ulimit" | "umask" | "mkdir" | "chown" | "chmod", _) => {}
            _ => return None,
        }
        Some((Some(true),))
    }

    fn test(&mut self, args: &[String]) -> Truth {
        let args: Vec<&str> = args.iter().map(String::as_str).collect();
        let (negated, args) = args.strip_prefix(&["!"]).map_or((false, &args[..]), |rest| (true, rest));
        let holds = match *args {
            _ if args.iter().any(|arg| arg.contains(UNRESOLVED)) => None,
            [] | ["-n"] => Some(false),
            [text] | ["-n", text] => Some(!text.is_empty()),
            ["-z", text] => Some(text.is_empty()),
            [one, sign @ ("=" | "==" | "!="), other] => Some((one == other) != (sign == "!=")),
            [sign @ ("-f" | "-r" | "-e" | "-s"), path] => {
                self.scope.complete = true;
                let answer = self.answers.ask("file", &self.path(path), "").filter(|answer| !answer.failed("text"));
                answer.map(|answer| answer.get("text").is_some_and(|text| sign != "-s" || !text.is_empty())).filter(
                    |is_file| *is_file || sign == "-f" || answer.is_some_and(|answer| answer.get("other").is_none()),
                )
            }
            _ => None,
        };
        holds.map(|holds| holds != negated)
    }

    /// Runs a command. `is_last` says that it is meant to stay, so that any script is worth a look.
    pub fn run(&mut self, mut words: Vec<String>, is_last: bool) {
        for _ in 0..MAX_DEPTH {
            let Some((changes, inner)) = command::unwrap(&words) else { break };
            for change in changes {
                self.change(change);
            }
            words = inner;
        }
        let Some((name, args)) = words.split_first().filter(|(name, _)| !name.contains(UNRESOLVED)) else { return };
        if self.place != Place::Host && base(name).contains("entrypoint") {
            self.entrypoint(args);
        } else if let Some(kind) = command::container(&words) {
            self.signs.named_container = self.subject.names().any(|name| args.iter().any(|arg| arg.contains(name)));
            self.signs.other_use |= self.subject.excepts(args);
            if !self.subject.excepts(args) {
                self.fail("starts a container, whose settings are known only while it runs");
                self.server =
                    Some(Launch { container: Some(kind.into()), user: None, folder: None, ..self.state.clone() });
            }
        } else if is_shell(name) {
            self.shell(args);
        } else if is_last || name.contains('/') || self.subject.names().any(|wanted| name.contains(wanted)) {
            self.program(name, args);
        }
    }

    /// Passes over the entry point of an image. By custom it runs a program that its arguments name, and else the server.
    fn entrypoint(&mut self, args: &[String]) {
        let is_server = |name: &&str| self.subject.arguments(name, args).is_some_and(|rest| rest.len() < args.len());
        let Some(name) = self.subject.names().find(is_server) else { return self.run(args.to_vec(), true) };
        self.fail("has an entry point that may add settings, which show only while it runs");
        self.program(name, args);
    }

    fn shell(&mut self, args: &[String]) {
        let is_option = |at: &usize| args[*at].starts_with('-') || (*at > 0 && args[at - 1].ends_with('o'));
        let (options, params) = args.split_at((0..args.len()).take_while(is_option).count());
        let Some((first, rest)) = params.split_first() else { return };
        if options.iter().any(|option| !option.starts_with("--") && option.contains('c')) {
            return self.script(&self.source.clone(), first, rest.to_vec());
        }
        if self.place != Place::Host && base(first).contains("entrypoint") {
            return self.entrypoint(rest);
        }
        let path = self.path(first);
        match if self.place == Place::Container { Ok(None) } else { self.answers.file(&path) } {
            Ok(text) => self.script(&path, text.unwrap_or_default(), params.to_vec()),
            Err(error) => self.state.fail(error),
        }
    }

    fn program(&mut self, name: &str, args: &[String]) {
        let folders = self.scope.values.get("PATH").into_iter().flat_map(|path| path.split(':'));
        let folders: Vec<&str> =
            folders.filter(|folder| folder.starts_with('/') && !folder.contains(UNRESOLVED)).collect();
        let name = if name.contains('/') { self.path(name) } else { name.into() };
        let folders = if name.contains('/') { String::new() } else { folders.join(":") };
        let nothing = Answer::default();
        let file = (self.place != Place::Container)
            .then(|| self.answers.ask("program", &name, &folders))
            .flatten()
            .unwrap_or(&nothing);
        let path = file.line("path");
        let text = file.file("script", &name).ok().flatten();
        if let Some(text) =
            text.filter(|text| text.lines().next().is_some_and(|line| line.split([' ', '\r']).any(is_shell)))
        {
            let path = path.unwrap_or(&name);
            let had = self.server.clone();
            self.script(path, text, [&[path.to_owned()], args].concat());
            if self.server != had {
                return;
            }
        }
        let names = [&name, file.line("real").unwrap_or_default()];
        if let Some(args) = names.iter().find_map(|name| self.subject.arguments(name, args)) {
            let args = args.to_vec();
            let env = self.scope.environment();
            self.found(Launch { args, env, program: path.map(Into::into), ..self.state.clone() });
        } else if names.iter().any(|name| self.subject.is_program(name)) {
            self.signs.other_use |=
                !args.first().is_some_and(|arg| arg.contains(UNRESOLVED)) && (self.depth == 0 || !is_check(args));
        }
    }

    fn found(&mut self, mut server: Launch) {
        if is_check(&server.args) {
            return;
        }
        if self.server.as_ref().is_some_and(|other| other.args != server.args || other.env != server.env) {
            server.fail(ReadFailure(format!(
                "{} starts it in several ways, and only a start can tell which",
                self.source
            )));
        }
        self.server = Some(server);
    }

    fn change(&mut self, change: Change) {
        match change {
            Change::User(user) => self.state.user = user.trim_start_matches(':').split(':').next().map(Into::into),
            Change::Folder(folder) => self.state.folder = Some(self.path(&folder)),
            Change::Set(name, value) => self.scope.export(&name, &value),
            Change::Unset(name) => drop(self.scope.exported.remove(&name)),
            Change::Clear => self.scope.exported.clear(),
            Change::Unshare => self.signs.unshared = true,
            Change::Chroot => self.fail("changes the root folder, so its paths are known only while it runs"),
            Change::Variables(folder) if folder.contains(UNRESOLVED) => {
                self.fail("reads a folder that only a start can work out");
            }
            Change::Variables(folder) => self.variables(&self.path(&folder)),
            Change::Program(_) | Change::Text(_) | Change::Nothing => {}
        }
    }

    /// Reads a folder with a file for each variable. An empty file removes it.
    fn variables(&mut self, folder: &str) {
        self.scope.complete = true;
        for (part, text) in self.answers.ask("variables", folder, "").into_iter().flat_map(|answer| &answer.0) {
            match (part.strip_prefix('='), text.lines().next()) {
                _ if part.ends_with('!') => self.state.fail(denied(&format!("the variables in {folder}"))),
                (Some(name), Some(line)) => self.scope.export(name, &line.trim_end().replace('\0', "\n")),
                (Some(name), None) => drop(self.scope.exported.remove(name)),
                (None, _) => {}
            }
        }
    }
}

/// Whether the program only looks at itself or its settings, as scripts have it do before the start.
fn is_check(args: &[String]) -> bool {
    args.first().is_some_and(|arg| ["validate", "version", "--version", "-version"].contains(&arg.as_str()))
}

/// Whether a word fits one of the patterns of `case`.
fn fits(word: &str, patterns: &[String]) -> Truth {
    if patterns.iter().any(|pattern| pattern == "*" || pattern.trim_matches(['"', '\'']) == word) {
        return Some(true);
    }
    let is_open = word.contains(UNRESOLVED) || patterns.iter().any(|pattern| pattern.contains(['*', '?', '[', '$']));
    (!is_open).then_some(false)
}
