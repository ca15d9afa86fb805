//! A script as a list of commands, for checks of the whole: whether `-e` can end it early, and whether YAML folded two lines.

use std::ops::Range;
use std::sync::{Arc, LazyLock, OnceLock};

use super::shell::{Item, Lexer, Until};
use super::shell_calls::{Read, ShellCall};
use super::shell_outline::{Chain, outline};
use super::shell_state::Expansion;
use super::shell_words::Command;
use super::word::ShellWord;
use crate::ast::Node;
use crate::lower::lower;
use crate::problem::TemplateProblem;
use refloat_base::memo::Memo;

static SCRIPTS: LazyLock<Memo<String, ShellScript>> = LazyLock::new(|| Memo::new(256));
static TEMPLATES: LazyLock<Memo<String, ShellScript>> = LazyLock::new(|| Memo::new(2048));

/// Commands that do not fail, and words that only open or close a list of commands.
const SAFE: &str =
    ": case done echo esac exec exit export fi for local printf readonly return set trap true umask unset }";

/// Common commands that take no other command as an argument.
const COMMON: &str = ": [ [[ cat cd chmod chown cp curl do done echo else exit export false fi grep if kill ln mkdir mv \
    pgrep pkill printf rm rmdir set sleep sync systemctl test then touch true";

/// Words that are followed by another command.
const WRAPPERS: &str = "-- -exec -execdir chroot command doas env exec flock ionice nice nohup nsenter run runuser \
    setsid ssh stdbuf sudo time timeout watch xargs";

pub(super) fn is_among(list: &str, word: &str) -> bool {
    list.split(' ').any(|known| known == word)
}

/// The separator after a command.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum End {
    /// `;`, or the end of a line.
    Line,
    /// `&&`, `||`, `|` or `&`: `-e` ignores a failure before them.
    Joined,
    /// `;;`.
    Branch,
    /// `(`: after a word, a function is defined.
    Open,
    Close,
}

#[derive(Debug)]
pub(super) struct Simple {
    /// Without `if`, `then` and their kin.
    pub words: Vec<ShellWord>,
    pub end: End,
    /// It follows `if`, `while` or `!`, or is inside `$( )`.
    pub is_asked: bool,
    /// Whether a pipe, `<` or a here-document gives it input.
    pub has_input: bool,
    /// The two characters behind it, and their place.
    pub next: String,
    pub next_at: usize,
}

impl Simple {
    /// Its name and arguments.
    pub(super) fn call(&self) -> &[ShellWord] {
        &self.words[self.words.iter().take_while(|word| word.is_assignment()).count()..]
    }

    pub(super) fn name(&self) -> &str {
        self.call().first().map_or("", |word| &word.text)
    }

    fn may_fail(&self) -> bool {
        let fails = match self.name() {
            "" => self.words.iter().any(|word| word.text.contains("$()")),
            name => !is_among(SAFE, name),
        };
        fails && !self.is_asked && !matches!(self.end, End::Joined | End::Open)
    }
}

impl Lexer {
    /// Keeps a command that ends here.
    pub(super) fn note(&mut self, command: &Command) {
        let end = match self.ahead(2).as_str() {
            ";;" => End::Branch,
            next if next.starts_with(['&', '|']) => End::Joined,
            next if next.starts_with('(') => End::Open,
            next if next.starts_with(')') => End::Close,
            _ => End::Line,
        };
        let words = command.words.clone();
        let targets = command.targets.clone();
        self.read.push(Read { words, targets, next: self.ahead(2), is_nested: self.depth > 1 });
        self.simple.push(Simple {
            words: command.words(),
            end,
            is_asked: command.is_condition() || self.depth > 1,
            has_input: command.has_input,
            next: self.ahead(2),
            next_at: self.place(),
        });
    }

    /// The next characters.
    pub(super) fn ahead(&self, most: usize) -> String {
        let letter = |item: &Item| if let Item::Char(c) = item { *c } else { 'x' };
        self.items.iter().skip(self.at).take(most).map(letter).collect()
    }
}

/// A shell text that has been read.
#[derive(Debug)]
pub struct ShellScript {
    pub(super) source: String,
    pub(super) commands: Vec<Simple>,
    pub(super) read: Vec<Read>,
    pub(super) habits: Vec<TemplateProblem>,
    pub(super) bash: Vec<(Range<usize>, String)>,
    pub(super) expansions: Vec<Expansion>,
    pub(super) comments: Vec<Range<usize>>,
    pub(super) bare: Vec<usize>,
    pub(super) quotes: Vec<Range<usize>>,
    /// `None` if the text has a syntax error, or a construct that the lexer cannot follow.
    pub(super) outline: Option<Vec<Chain>>,
    /// Found on first use.
    pub(super) leftovers: OnceLock<Vec<TemplateProblem>>,
    pub(super) all_calls: OnceLock<Vec<ShellCall>>,
}

impl ShellScript {
    /// A text as the shell gets it.
    pub fn new(text: &str) -> Arc<Self> {
        SCRIPTS.get(text, || Self::read(text, vec![Node::Text { text: text.to_owned(), at: 0 }]))
    }

    /// A text with `{{ }}`.
    pub fn of_template(source: &str) -> Arc<Self> {
        TEMPLATES.get(source, || Self::read(source, lower(source, false).nodes))
    }

    fn read(source: &str, nodes: Vec<Node>) -> Self {
        let mut lexer = Lexer::default();
        for node in nodes {
            match node {
                Node::Text { text, at } => {
                    lexer.places.extend(text.char_indices().map(|(i, _)| at + i));
                    lexer.items.extend(text.chars().map(Item::Char));
                }
                // a word is a word, whatever stands in it
                Node::Insert { range, .. } => {
                    lexer.places.push(range.start);
                    lexer.items.push(Item::Char('x'));
                }
                Node::Block(_) => return Self::read(source, Vec::new()),
            }
        }
        lexer.commands(Until::End);
        // the lexer ends `$'…'` at an escaped quote
        let is_lost = lexer.is_lost() || lexer.bash.iter().any(|(_, what)| what == "$'") && source.contains(r"\'");
        let Lexer { simple, read, habits, bash, expansions, comments, bare, quotes, tokens, .. } = lexer;
        let outline = if is_lost { None } else { outline(&tokens) };
        let source = source.to_owned();
        let commands = without_patterns(simple);
        let leftovers = OnceLock::new();
        let all_calls = OnceLock::new();
        Self { source, commands, read, habits, bash, expansions, comments, bare, quotes, outline, leftovers, all_calls }
    }

    pub fn source(&self) -> &str {
        &self.source
    }

    /// The place of a word, up to its first blank.
    pub(super) fn place(&self, word: &ShellWord) -> Range<usize> {
        let rest = self.source.get(word.at..).unwrap_or_default();
        word.at..word.at + rest.find([' ', '\t', '\n', ';', ')', '|', '&']).unwrap_or(rest.len())
    }

    /// Whether it has nothing but comments.
    pub fn is_empty(&self) -> bool {
        let mut rest = self.source.char_indices().filter(|(_, c)| !matches!(c, ' ' | '\t' | '\n'));
        let mut comments = self.comments.iter().peekable();
        rest.all(|(at, _)| {
            while comments.next_if(|comment| comment.end <= at).is_some() {}
            comments.peek().is_some_and(|comment| comment.contains(&at))
        })
    }

    /// Whether `-e` can end it before its last command.
    pub fn may_stop_early(&self) -> bool {
        let last = self.commands.iter().rposition(|command| !is_among("esac fi }", command.name()));
        self.commands[..last.unwrap_or_default()].iter().any(Simple::may_fail)
    }

    /// The arguments of each use of a command.
    pub fn calls<'a>(&'a self, name: &'a str) -> impl Iterator<Item = Vec<&'a str>> {
        let calls = self.commands.iter().filter(move |command| command.name() == name);
        calls.map(|command| command.call()[1..].iter().map(|word| word.text.as_str()).collect())
    }

    /// The commands that have become arguments or comments. `folds`: where lines begin that YAML has joined to the last.
    pub fn joined(&self, folds: &[usize]) -> Vec<TemplateProblem> {
        const HELP: &str = "to keep the lines apart, begin the value with `|`";
        let is_fold = |at: usize| folds.binary_search(&at).is_ok();
        let mut found = Vec::new();
        for comment in &self.comments {
            let mut later = folds[folds.partition_point(|at| *at <= comment.start)..].iter().copied();
            let is_code = |at: &usize| self.source.get(*at..).is_some_and(|line| !line.starts_with('#'));
            if let Some(at) = later.by_ref().take_while(|at| comment.contains(at)).find(is_code) {
                let message = "YAML joins this line to the comment before it";
                found.push(
                    TemplateProblem::error("joined-lines", at..comment.end, message).label("never runs").help(HELP),
                );
            }
        }
        for command in &self.commands {
            let name = command.name();
            let words = command.call();
            let is_command = |word: &&ShellWord| !word.quoted && (word.text == name || is_among(COMMON, &word.text));
            let arguments = words.windows(2).take_while(|pair| !is_among(WRAPPERS, pair[0].program()));
            let arguments = arguments.enumerate().filter(|(n, pair)| !is_argument(&words[..=*n], &pair[1].text));
            let mut lines = arguments.map(|(_, pair)| &pair[1]).filter(|word| is_fold(word.at));
            let Some(word) = lines.find(is_command) else { continue };
            if name == "for" {
                continue;
            }
            let range = word.at..word.at + word.text.len();
            let message =
                format!("YAML joins this line to the one before it: `{}` is an argument of `{name}`", word.text);
            let problem = if is_among(COMMON, name) || word.text == name {
                TemplateProblem::error("joined-lines", range, message)
            } else {
                TemplateProblem::warning("maybe-joined", range, message)
            };
            found.push(problem.help(HELP));
        }
        found
    }
}

/// Whether a word that names a common command is a usual argument after these words, as in `aws s3 cp` and `--wait true`.
fn is_argument(before: &[ShellWord], word: &str) -> bool {
    const TOOLS: &str = "az docker gcloud git gsutil helm kubectl mc oc podman rclone redis-cli";
    const TOPICS: &str = "compose config container dfs image kv network s3 storage volume";
    let [program, rest @ ..] = before else { return false };
    let is_option = |word: &ShellWord| word.text.starts_with('-');
    if is_among("false true", word) {
        return rest.last().is_some_and(is_option);
    }
    let has_only_options = before.windows(2).all(|pair| pair.iter().any(is_option));
    let awaits_verb = has_only_options && is_among(TOOLS, program.program())
        || rest.last().is_some_and(|last| is_among(TOPICS, &last.text));
    awaits_verb
        && !is_among(COMMON, program.program())
        && is_among("cat cp export kill mkdir mv rm set sync test", word)
}

/// The commands that have words, and are no patterns of `case`.
fn without_patterns(mut commands: Vec<Simple>) -> Vec<Simple> {
    let mut in_pattern = false;
    commands.retain(|command| {
        let is_pattern = in_pattern && command.name() != "esac";
        let opens = is_pattern || command.name() == "case";
        in_pattern = if opens { command.end != End::Close } else { command.end == End::Branch };
        !is_pattern && !command.words.is_empty()
    });
    commands
}
