//! Finds the mistakes of a kit before a lab starts.

use std::path::{Component, Path};

use super::fields::{File, Service};
use super::model::{Command, Kit};
use super::texts::KitTexts;
use crate::names::Names;
use crate::spec::{Isolation, LabSpec};
use refloat_base::diag::Diagnostics;
use refloat_base::nearest::suggest;
use refloat_base::span::Sources;
use refloat_template::{AnyText, DataTemplate, Expr, Value};
use refloat_text::{self as text, Sp};

/// Paths that a host takes from this machine, or recreates at each boot.
const NOT_ON_DISK: [&str; 12] =
    ["/usr", "/bin", "/sbin", "/lib", "/lib64", "/proc", "/sys", "/dev", "/run", "/var/run", "/tmp", "/opt/lab"];
/// The users that every host has.
const USERS: [&str; 5] = ["root", "ops", "sshd", "messagebus", "nobody"];

pub(super) fn check(kit: &Kit, sources: &Sources, diags: &Diagnostics) {
    let spec = LabSpec::of(kit.clone(), 3);
    let mut checker = Checker { kit, texts: KitTexts::new(&spec, Isolation::Root), sources, diags };
    checker.declarations();
    if let Err(why) = spec.check_hosts() {
        diags.error("lab", kit.fields.groups.keys().next().unwrap_or(&kit.fields.kit).span, why.to_string());
    }
    // in the order of a start, so that nothing reads a value before it is made
    let fields = &kit.fields;
    let names = checker.texts.names(None);
    for tree in fields.vars.values() {
        DataTemplate::as_written(tree).texts(&mut |text| drop(names.check(text, sources, diags)));
    }
    kit.commands().filter(|command| !command.on_hosts).for_each(|command| checker.command(command));
    fields.files.iter().for_each(|(path, file)| checker.file(path, file));
    fields.services.iter().for_each(|(name, service)| checker.service(name, service));
    kit.commands().filter(|command| command.on_hosts).for_each(|command| checker.command(command));
    fields.env.values().for_each(|text| drop(checker.text(text, false)));
}

struct Checker<'a> {
    kit: &'a Kit,
    texts: KitTexts<'a>,
    sources: &'a Sources,
    diags: &'a Diagnostics,
}

impl Checker<'_> {
    fn declarations(&self) {
        let fields = &self.kit.fields;
        let diags = self.diags;
        for name in [&fields.kit].into_iter().chain(fields.programs.keys()).chain(fields.env.keys()) {
            self.word(name);
        }
        for (n, user) in fields.users.iter().enumerate() {
            self.word(user);
            if USERS.contains(&user.as_str()) || fields.users[..n].iter().any(|other| other.value == user.value) {
                diags.error("name", user.span, format!("hosts have the user `{}` already", user.value));
            }
        }
        let fetched = fields.programs.values().flatten().filter_map(|program| program.fetched.as_ref());
        if fields.fetch.is_none() {
            for path in fetched {
                diags
                    .error("missing-key", path.span, "nothing fetches this program")
                    .help("add `fetch: { script, from }`");
            }
        }
        let groups: Vec<&str> = fields.groups.keys().map(|name| name.as_str()).collect();
        for group in self.kit.named_groups().filter(|group| !groups.contains(&group.as_str())) {
            let help = suggest(group, groups.iter().copied()).unwrap_or_else(|| "add it to `groups`".to_owned());
            diags.error("unknown-hosts", group.span, format!("the kit has no group `{}`", group.value)).help(help);
        }
        for (path, starts) in &fields.new_address {
            self.path(path);
            for start in starts.iter().filter(|start| start.is_empty() || start.contains(char::is_control)) {
                diags.error("wrong-value", start.span, "expected the start of a line");
            }
        }
        if let Some(data) = &fields.data {
            self.path(&Sp::new(data.path.clone(), fields.kit.span));
        }
    }

    /// A name that becomes that of a file, a user or a variable.
    fn word(&self, name: &Sp<String>) {
        let plain = name.bytes().all(|b| b.is_ascii_alphanumeric() || b"-_.".contains(&b));
        let fits = plain && name.starts_with(|c: char| c.is_ascii_alphanumeric());
        if !fits && !name.span.is_nowhere() {
            self.diags
                .error("name", name.span, format!("`{}` is not a valid name", name.value))
                .help("use letters, digits, `-`, `_` and `.`");
        }
    }

    fn path(&self, path: &Sp<String>) {
        let inside = Path::new(&path.value);
        let is_plain = inside.components().skip(1).all(|part| matches!(part, Component::Normal(_)));
        if !inside.is_absolute() || inside.parent().is_none() || !is_plain || path.contains(char::is_control) {
            self.diags.error(
                "wrong-value",
                path.span,
                format!("`{}` is not an absolute path without `..`", path.value),
            );
        } else if let Some(folder) = NOT_ON_DISK.iter().find(|folder| inside.starts_with(folder)) {
            self.diags
                .error("wrong-value", path.span, format!("{folder} is not on the disk of a host"))
                .help("add a script to `programs`, or make what is in /run with `before` of a service");
        }
    }

    fn user(&self, name: Option<&Sp<String>>) {
        let is_known = |name: &str| ["root", "ops"].contains(&name) || self.kit.users().any(|(user, _)| user == name);
        if let Some(name) = name.filter(|name| !is_known(name)) {
            self.diags
                .error("unknown-name", name.span, format!("the kit has no user `{}`", name.value))
                .help("add it to `users`");
        }
    }

    fn names(&self, has_host: bool) -> Names {
        // a drill has other hosts, and gives them vars
        let later = || Value::unknown("the lab");
        let host = Value::map(["name", "address", "groups", "vars"].map(|field| (field, later())));
        let names = self.texts.names(None).with("hosts", later());
        let groups = Value::map(self.kit.fields.groups.keys().map(|name| (name.as_str(), later())));
        let names = if self.kit.fields.groups.is_empty() { names } else { names.with("groups", groups) };
        if has_host { names.with("host", host) } else { names }
    }

    fn text(&self, text: &dyn AnyText, has_host: bool) -> Option<Value> {
        self.names(has_host).check(text, self.sources, self.diags)
    }

    fn condition(&self, condition: Option<&Expr>, has_host: bool) {
        let Some((condition, value)) =
            condition.and_then(|condition| Some((condition, self.text(condition, has_host)?)))
        else {
            return;
        };
        if value.as_bool().is_none() && value.gap().is_none() {
            let message = format!("expected true or false, found {}", value.kind());
            self.diags.error("wrong-type", condition.source().span, message);
        }
    }

    fn command(&mut self, command: Command<'_>) {
        let Command { name, step, on_hosts } = command;
        self.condition(step.when.as_ref(), command.has_host());
        step.run.iter().chain(&step.until).for_each(|text| drop(self.text(text, command.has_host())));
        if step.run.is_some() == step.until.is_some() || (step.until.is_some() && !on_hosts) {
            let keys = if on_hosts { "either `run` or `until`" } else { "`run`, and no `until`" };
            self.diags.error("missing-key", name.span, format!("`{}` needs {keys}", name.value));
        }
        if command.output().is_none() {
            if step.parse.is_some() {
                self.diags.error("missing-key", name.span, "`parse` needs `output: secret` or `output: public`");
            }
            return;
        }
        if !text::is_snake(name) {
            self.diags
                .error("name", name.span, format!("`{}` is not a name for a value", name.value))
                .help("use snake_case");
        }
        if self.texts.values.insert(name.value.clone(), (Value::unknown("the lab"), false)).is_some() {
            self.diags.error("name", name.span, format!("`values` has `{}` already", name.value));
        }
    }

    fn file(&self, path: &Sp<String>, file: &File) {
        self.path(path);
        self.user(file.owner.as_ref());
        self.condition(file.when.as_ref(), true);
        let template = file.template.as_ref().and_then(|name| self.kit.attached(name));
        file.content.iter().chain(template).for_each(|text| drop(self.text(text, true)));
        let kinds = [file.content.is_some(), file.template.is_some(), file.link.is_some(), file.folder];
        if kinds.into_iter().filter(|is| *is).count() != 1 {
            let message = "a file needs exactly one of `content`, `template`, `link` and `folder: true`";
            self.diags.error("missing-key", path.span, message);
        }
        // through a link, it would be written to this machine
        let is_above = |other: &Sp<String>| other.span != path.span && Path::new(&path.value).starts_with(&other.value);
        if let Some((above, _)) = self.kit.fields.files.iter().find(|(other, file)| !file.folder && is_above(other)) {
            self.diags
                .error("wrong-value", path.span, format!("{} is not a folder", above.value))
                .and(above.span, "made here");
        }
    }

    fn service(&self, name: &Sp<String>, service: &Service) {
        self.word(name);
        if ["ssh", "sshd"].contains(&name.as_str()) {
            self.diags.error("name", name.span, "hosts have this service already");
        }
        self.user(service.user.as_ref());
        for condition in [&service.when, &service.enabled] {
            self.condition(condition.as_ref(), true);
        }
        service.before.iter().chain([&service.command]).for_each(|text| drop(self.text(text, true)));
        service.log.iter().for_each(|log| self.path(log));
        let words = shlex::split(service.command.source()).unwrap_or_default();
        let is_shell =
            |word: &String| ["|", "||", "&&", "&", "<", "2>&1"].contains(&word.as_str()) || word.starts_with('>');
        if service.command.is_literal() && (words.is_empty() || words.iter().any(is_shell)) {
            self.diags
                .error("wrong-value", service.command.source().span, "expected a program and its arguments")
                .help("no shell runs this; use `before` and `log`, or a script of `programs`");
        }
    }
}
