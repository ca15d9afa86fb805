//! Reads `hooks` of `refloat.yaml`, and writes the steps that they add to a recovery.

use std::path::{Path, PathBuf};

use indexmap::{IndexMap, IndexSet};
use serde_json::json;

use super::catalog::{CatalogEntry, built_in_files};
use super::files::{FileKind, built_in_runbook, files_of, find_runbook, runbook_name};
use super::root::config;
use super::runbook::{own_files, runbook};
use refloat_base::diag::{Diagnostic, Diagnostics};
use refloat_base::hooks::HookMoment;
use refloat_base::nearest::suggest;
use refloat_base::span::{Sources, Span};
use refloat_runbook::{HOSTS, Hook, RiskLevel, Runbook, StepBody};
use refloat_template::Value;
use refloat_text::{self as text, Node, Sp, Tree};

const KEY: &str = "hooks";
/// The param in which the built-in recoveries have their hosts.
const SERVERS: &str = "servers";

/// The hooks of a project, by name.
pub(super) struct Hooks {
    pub(super) file: PathBuf,
    written: Tree,
    all: IndexMap<Sp<String>, Hook>,
}

impl Hooks {
    /// Those of the project, if it has any. Mistakes in its other settings are left to their readers.
    pub(super) fn of_project(sources: &mut Sources, diags: &Diagnostics) -> Option<Self> {
        Self::read(config()?, sources, diags)
    }

    fn quietly() -> Option<Self> {
        Self::of_project(&mut Sources::default(), &Diagnostics::new())
    }

    fn read(file: PathBuf, sources: &mut Sources, diags: &Diagnostics) -> Option<Self> {
        let unknown = |why: &str| {
            let message = format!("cannot tell which hooks {} has: {why}", file.display());
            diags.push(Diagnostic::placeless("unreadable", message).help("`refloat validate` shows the mistake"));
        };
        let content = text::read(&file).map_err(|error| unknown(&error.to_string())).ok()?;
        if !content.to_lowercase().contains("hook") {
            return None;
        }
        let source = sources.add(file.display().to_string(), content.as_str());
        let syntax = Diagnostics::new();
        let tree = text::parse(source, &content, &syntax);
        let tree = if syntax.has_errors() { None } else { tree };
        let Some(tree) = tree else {
            if content.lines().any(|line| line.trim_start_matches([' ', '"', '\'', '{']).starts_with(KEY)) {
                unknown("it is not valid YAML");
            }
            return None;
        };
        if text::is_slip(&tree, KEY, &["inventory", "notify"]) {
            unknown("the key `hooks` is misspelt");
        }
        sources.mask(source, without_other_settings(&content, &tree).into());
        let written = tree.get(KEY).filter(|hooks| hooks.value != Node::Null)?.clone();
        Some(Self { file, all: text::decode(&written, diags)?, written })
    }

    fn has_runbook(&self, name: &str) -> bool {
        self.all.values().flat_map(Hook::runbooks).any(|(_, own)| own.value == name)
    }

    /// Whether a pattern means a runbook. Only its whole name means a built-in proof.
    fn matches(&self, pattern: &str, name: &str) -> bool {
        let is_proof = || name.ends_with("/proof") && text::is_file(&built_in_runbook(name));
        !self.has_runbook(name) && (pattern == name || is_match(pattern, name) && !is_proof())
    }

    /// Whether a hook is around a runbook. `names` are its own, and then those of the runbooks that it uses.
    fn is_around(&self, hook: &Hook, names: &[&str]) -> bool {
        let patterns = || hook.around.0.iter().map(|pattern| pattern.value.as_str());
        let is_left_out =
            |name: &str| patterns().any(|pattern| pattern.strip_prefix('!').is_some_and(|rest| is_match(rest, name)));
        names.first().is_some_and(|own| !is_left_out(own) && !self.has_runbook(own))
            && names.iter().any(|name| !is_left_out(name) && patterns().any(|pattern| self.matches(pattern, name)))
    }

    /// Reports each pattern that means no recovery. Nobody can tell which recovery lacks its hook then.
    fn check_patterns(&self, own: Option<&str>, diags: &Diagnostics) {
        let all = known_runbooks();
        let changes = |file: &PathBuf| {
            CatalogEntry::read(file.clone()).book.is_none_or(|book| book.risk.value != RiskLevel::ReadOnly)
        };
        for (name, hook) in &self.all {
            if hook.around.0.iter().all(|pattern| pattern.value.starts_with('!')) {
                let message = format!("the hook `{}` is around no recovery", name.value);
                diags.error("missing-key", name.span, message).help("write for example `around: consul/*`");
            }
            for pattern in &hook.around.0 {
                let wanted = pattern.value.trim_start_matches('!');
                let is_met = own.is_some_and(|own| self.matches(wanted, own))
                    || all.iter().any(|(name, file)| self.matches(wanted, name) && changes(file));
                if !is_met {
                    let near = suggest(wanted, all.keys().map(String::as_str).filter(|name| *name != wanted));
                    let lists = "`refloat runbooks` lists them; read-only runbooks and hooks have no hooks";
                    diags.error("no-runbook", pattern.span, format!("`{wanted}` matches no recovery")).help(
                        match near {
                            Some(near) if !all.contains_key(wanted) => near,
                            _ => lists.to_owned(),
                        },
                    );
                }
            }
        }
    }

    /// The heads of a hook's runbooks. `None` if the hook has a mistake.
    fn runbooks<'a>(&self, name: &Sp<String>, hook: &'a Hook, diags: &Diagnostics) -> Option<Vec<Used<'a>>> {
        let found = Diagnostics::new();
        let head = |(moment, name): (HookMoment, &'a Sp<String>)| {
            let file = find_runbook(&self.file, name, "refloat.yaml", &found)?;
            Some(Used { moment, name, head: CatalogEntry::read(file).book })
        };
        let all: Vec<Used<'a>> = hook.runbooks().filter_map(head).collect();
        check_keys(name, hook, &found);
        if !found.has_errors() && all.iter().all(|used| used.head.is_some()) {
            check_inputs(hook, &all, &found);
        }
        let is_sound = !found.has_errors();
        found.into_sorted().into_iter().for_each(|finding| diags.push(finding));
        is_sound.then_some(all)
    }

    /// The steps that the hooks add to a linked runbook, as an author would write them.
    pub(super) fn steps(&self, book: &Runbook, diags: &Diagnostics) -> Vec<Tree> {
        self.check_patterns(Some(&book.name.value), diags);
        let changing = book.books().filter(|book| book.risk.value != RiskLevel::ReadOnly);
        let names: Vec<&str> = changing.map(|book| book.name.value.as_str()).collect();
        let mut steps = Vec::new();
        for (name, hook) in self.all.iter().filter(|(_, hook)| self.is_around(hook, &names)) {
            let hosts = hook.hosts.clone().or_else(|| servers(book, name.span));
            for used in self.runbooks(name, hook, diags).unwrap_or_default() {
                if hosts.is_none() && used.declares(HOSTS) {
                    let message = format!("the hook `{}` needs `hosts` for `{}`", name.value, book.name.value);
                    let help = "that runbook has no param `servers`; add `hosts:` with one of its targets, or a group";
                    diags.error("no-hosts", name.span, message).help(help);
                    break;
                }
                steps.push(used.step(name, hook, hosts.as_ref()));
            }
        }
        steps
    }
}

/// A runbook of a hook.
struct Used<'a> {
    moment: HookMoment,
    name: &'a Sp<String>,
    /// `None` if it is invalid, which is reported when it is linked.
    head: Option<Runbook>,
}

impl Used<'_> {
    fn declares(&self, param: &str) -> bool {
        self.head.as_ref().is_some_and(|book| book.params.contains_key(param))
    }

    fn step(&self, name: &Sp<String>, hook: &Hook, hosts: Option<&Tree>) -> Tree {
        let name = name.value.as_str();
        let span = self.name.span;
        let stage = match self.moment {
            HookMoment::Pause => format!("Hook {name}: pause before the first change"),
            HookMoment::Proof => format!("Hook {name}: verification"),
            HookMoment::Lift => format!("Hook {name}: lift the pause"),
        };
        let word = |text: &str| text::from_json(&json!(text), span);
        let map = |entries: Vec<(&str, Tree)>| {
            let entries = entries.into_iter().map(|(key, value)| (Sp::new(key.to_owned(), span), value));
            Tree::new(Node::Map(entries.collect()), span)
        };
        let params = hook.params.iter().filter(|(param, _)| self.declares(&param.value));
        let params = Node::Map(params.map(|(param, value)| (param.clone(), value.clone())).collect());
        let uses = map(vec![("runbook", word(&self.name.value)), ("params", Tree::new(params, span))]);
        let id = word(&self.moment.path(name));
        let mut entries = vec![("id", id), ("title", word(&self.name.value)), ("stage", word(&stage)), ("use", uses)];
        if self.declares(HOSTS) {
            entries.extend(hosts.map(|hosts| ("hosts", hosts.clone())));
        }
        map(entries)
    }
}

fn check_keys(name: &Sp<String>, hook: &Hook, diags: &Diagnostics) {
    if !text::is_kebab(&name.value) {
        let message = format!("expected a name such as `puppet`, found `{}`", name.value);
        diags.error("name", name.span, message).help("use lower-case letters, digits and dashes");
    }
    match (&hook.pause, &hook.lift) {
        (None, Some(lift)) => {
            let help = "add `pause`; to run a runbook after a finished recovery, write `proof`";
            diags.error("missing-key", lift.span, "`lift` needs `pause`").help(help);
        }
        (None, None) if hook.proof.is_none() => {
            let message = format!("the hook `{}` runs nothing", name.value);
            diags.error("missing-key", name.span, message).help("add `pause` and `lift`, or `proof`");
        }
        _ => {}
    }
}

/// Checks that the runbooks of a hook get what they need, and take what it gives.
fn check_inputs(hook: &Hook, all: &[Used<'_>], diags: &Diagnostics) {
    let heads = || all.iter().filter_map(|used| Some((used.name, used.head.as_ref()?)));
    for (at, book) in heads() {
        if book.risk.value == RiskLevel::Destructive {
            let message = format!("`{}` is destructive, and a hook cannot be", at.value);
            diags.error("risk", at.span, message).help("write `risk: reversible` in that runbook");
        }
        for (name, param) in book.params.iter().filter(|(name, _)| *name != HOSTS) {
            let is_given = hook.params.keys().any(|given| given.value == *name) || param.is_given_elsewhere();
            if !is_given && param.default.is_none() && !param.limits.optional {
                diags
                    .error("missing-param", at.span, format!("param `{name}` of `{}` has no value", at.value))
                    .help(format!("add `params: {{ {name}: … }}` to the hook"));
            }
        }
    }
    let declared: IndexSet<&str> = heads().flat_map(|(_, book)| book.params.keys().map(String::as_str)).collect();
    for name in hook.params.keys() {
        if name.value == HOSTS {
            diags.error("unknown-param", name.span, "`hosts` is a key of the hook").help("move it out of `params`");
        } else if !declared.contains(name.value.as_str()) {
            diags
                .error("unknown-param", name.span, format!("no runbook of this hook has a param `{}`", name.value))
                .maybe_help(suggest(&name.value, declared.iter().copied()));
        }
    }
    if let Some(hosts) = hook.hosts.as_ref()
        && !declared.contains(HOSTS)
    {
        let message = "no runbook of this hook has a param `hosts`";
        diags.error("no-target", hosts.span, message).help("declare it there, or remove `hosts` here");
    }
    let at = |moment| all.iter().find(|used| used.moment == moment);
    if let Some((pause, lift)) = at(HookMoment::Pause).zip(at(HookMoment::Lift))
        && pause.declares(HOSTS) != lift.declares(HOSTS)
    {
        let message = format!("only one of `{}` and `{}` has a param `hosts`", pause.name.value, lift.name.value);
        diags
            .error("no-target", lift.name.span, message)
            .help("a pause is lifted where it was made: declare it in both");
    }
}

/// The servers of a recovery: its `servers`, those that it gives to a runbook that it uses, or the group that it applies to.
fn servers(book: &Runbook, span: Span) -> Option<Tree> {
    let named = |name: &str| text::from_json(&json!(name), span);
    let param = |book: &Runbook| book.params.get(SERVERS).filter(|param| param.limits.kind.is_target()).cloned();
    if param(book).is_some() || book.targets.contains_key(SERVERS) {
        return Some(named(SERVERS));
    }
    let given = book.own_steps().into_iter().find_map(|step| {
        let StepBody::Use(uses) = &step.body else { return None };
        let default = param(uses.book.as_ref()?)?.default;
        uses.params.get(SERVERS).map(|argument| argument.tree.clone()).or(default)
    });
    given.or_else(|| Some(named(&book.applies_to.first()?.group)))
}

/// Whether a name fits a pattern in which `*` is any text.
fn is_match(pattern: &str, name: &str) -> bool {
    let Some((head, tail)) = pattern.split_once('*') else { return pattern == name };
    let Some(rest) = name.strip_prefix(head) else { return false };
    let tail = tail.trim_start_matches('*');
    (0..=rest.len()).filter_map(|at| rest.get(at..)).any(|end| is_match(tail, end))
}

/// The text of the settings with all but the hooks masked: an error quotes lines, and channels have secrets.
fn without_other_settings(content: &str, tree: &Tree) -> String {
    let others = || tree.entries().iter().filter(|(key, _)| key.value != KEY).map(|(_, value)| value.span.range());
    let shown = |(at, letter): (usize, char)| {
        let is_hidden = !letter.is_whitespace() && others().any(|other| other.contains(&at));
        if is_hidden { "*".repeat(letter.len_utf8()) } else { letter.to_string() }
    };
    content.char_indices().map(shown).collect()
}

/// The files of the project's runbooks and of the built-in ones, by name.
fn known_runbooks() -> IndexMap<String, PathBuf> {
    let files = built_in_files().chain(files_of(FileKind::Runbook, &[], &Diagnostics::new()));
    files.map(|file| (runbook_name(&file), file)).collect()
}

/// Reports the mistakes in the hooks of a settings file. Those of the project are also tried on each of their recoveries.
pub fn check_hooks(file: &Path, sources: &mut Sources, diags: &Diagnostics) {
    // the reader of the whole file reports its syntax
    let own = Diagnostics::new();
    let is_ours = config().is_some_and(|ours| is_same(&ours, file));
    let hooks = Hooks::read(file.to_owned(), sources, &own);
    if let Some(hooks) = &hooks {
        hooks.check_patterns(None, &own);
        hooks.all.iter().for_each(|(name, hook)| drop(hooks.runbooks(name, hook, &own)));
    }
    let is_sound = !own.has_errors();
    own.into_sorted().into_iter().filter(|finding| finding.span.is_some()).for_each(|finding| diags.push(finding));
    if !is_sound || !is_ours {
        return;
    }
    let Some(hooks) = hooks else { return };
    let is_around = |name: &str| hooks.all.values().any(|hook| hooks.is_around(hook, &[name]));
    let mut told = IndexSet::new();
    for (_, recovery) in known_runbooks().into_iter().filter(|(name, _)| is_around(name)) {
        let found = Diagnostics::new();
        runbook(&recovery, None, sources, &found);
        for finding in found.into_sorted() {
            let place = finding.span.map(|at| (sources.get(at.source).name.to_string(), at.start));
            if told.insert((place, finding.message.clone())) {
                diags.push(finding);
            }
        }
    }
}

fn is_same(one: &Path, other: &Path) -> bool {
    one.canonicalize().is_ok_and(|one| other.canonicalize().is_ok_and(|other| one == other))
}

/// Whether the project names this runbook in a hook.
pub fn is_hook(name: &str) -> bool {
    Hooks::quietly().is_some_and(|hooks| hooks.has_runbook(name))
}

/// The settings and the runbooks of the hooks that name this runbook.
pub(super) fn files_around(runbook: &Path) -> Vec<PathBuf> {
    let Some(hooks) = Hooks::quietly() else { return Vec::new() };
    let name = runbook_name(runbook);
    let names = hooks.all.values().filter(|hook| hooks.is_around(hook, &[&name])).flat_map(Hook::runbooks);
    let found = names.filter_map(|(_, name)| find_runbook(&hooks.file, name, "", &Diagnostics::new()));
    let mut files: Vec<PathBuf> = found.flat_map(|file| own_files(&file)).collect();
    files.extend((!files.is_empty()).then(|| hooks.file.clone()));
    files
}

/// Whether the project has a hook around this runbook.
pub fn has_hooks(runbook: &Path) -> bool {
    let name = runbook_name(runbook);
    Hooks::quietly().is_some_and(|hooks| hooks.all.values().any(|hook| hooks.is_around(hook, &[&name])))
}

/// A `refloat.yaml` with nothing but the project's hooks.
pub fn hooks_alone() -> Option<String> {
    Some(format!("{KEY}: {}\n", Value::as_written(&Hooks::quietly()?.written).to_json()))
}

#[cfg(test)]
mod tests {
    use super::is_match;

    #[test]
    fn star_is_any_text() {
        for pattern in ["*", "consul/*", "*/quorum-*", "consul/quorum-loss", "**loss"] {
            assert!(is_match(pattern, "consul/quorum-loss"), "{pattern}");
        }
        for pattern in ["consul", "etcd/*", "*/quorum", "consul/quorum-loss*x"] {
            assert!(!is_match(pattern, "consul/quorum-loss"), "{pattern}");
        }
    }
}
