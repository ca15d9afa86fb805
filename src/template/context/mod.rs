//! Contexts: the language of a template decides how values are escaped, so that a value never becomes syntax.
//!
//! The context pass ([`settle`]) carries the lexical state through text and blocks, and chooses an [`Escape`] for each
//! insertion. Branches must end in the same state. An insertion that cannot be made safe is a problem with a suggested fix.
//! Checks that need the value run on insertion ([`apply`]).

mod escape;
pub(super) mod interpreter;
mod json;
mod machine;
mod options;
mod regex;
mod shell;
mod shell_bash;
mod shell_calls;
mod shell_habits;
mod shell_intent;
mod shell_outline;
mod shell_pasted;
mod shell_script;
mod shell_session;
mod shell_stalls;
mod shell_state;
mod shell_strict;
mod shell_tokens;
mod shell_words;
mod stalls;
mod url;
pub(super) mod word;
mod yaml;

use super::ast::{Block, Ex, ExKind, Node};
use super::problem::TemplateProblem;

pub(super) use escape::{Escape, apply};
pub use shell_calls::{ProgramNeed, ShellCall};
pub use shell_pasted::leftovers_of_argument;
pub use shell_script::ShellScript;
pub use shell_session::{SessionLine, has_known_program, is_command, is_for_another_program, session};
pub use shell_state::{NameMention, ShellState};
pub use shell_strict::StrictScript;
pub use stalls::{StallKind, StallingCommand};

/// The language of a template, which decides its escaping.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum TextContext {
    /// Data or words for people: values are inserted as they are.
    Plain,
    /// POSIX shell.
    Shell,
    /// JSON.
    Json,
    /// YAML.
    Yaml,
    /// A URL.
    Url,
    /// A regular expression.
    Regex,
}

impl TextContext {
    /// The context of a file by the ending of its destination (or of its template, less `.hbs`).
    pub fn of_file(path: &str) -> Self {
        let path = path.to_ascii_lowercase();
        // a file that is put in the place of another later is of its kind
        let passing = |part: &&str| matches!(*part, "hbs" | "tmp" | "new" | "bak" | "orig");
        match path.rsplit('.').find(|part| !passing(part)).filter(|ending| path.len() > ending.len()) {
            Some("json") => Self::Json,
            Some("yaml" | "yml") => Self::Yaml,
            _ => Self::Plain,
        }
    }
}

/// A context as a type: `Text<Shell>`.
pub trait InContext: 'static {
    const CONTEXT: TextContext;
}

macro_rules! markers {
    ($($name:ident),*) => {$(
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub struct $name;

        impl InContext for $name {
            const CONTEXT: TextContext = TextContext::$name;
        }
    )*};
}

markers!(Plain, Shell, Json, Yaml, Url, Regex);

/// Chooses an escape for every insertion.
pub(super) fn settle(context: TextContext, source: &str, nodes: &mut [Node], problems: &mut Vec<TemplateProblem>) {
    outputs_in_place(context, nodes, problems);
    match context {
        TextContext::Plain => no_names_in_a_word(nodes),
        TextContext::Shell => shell::settle(nodes, problems),
        TextContext::Json => machine::walk(&mut json::Json::default(), nodes, problems),
        TextContext::Yaml => machine::walk(&mut yaml::Yaml::default(), nodes, problems),
        TextContext::Regex => machine::walk(&mut regex::Regex::default(), nodes, problems),
        TextContext::Url => {
            let alone = matches!(nodes, [Node::Insert { .. }]);
            machine::walk(&mut url::Url::new(alone), nodes, problems);
        }
    }
    debug_assert!(source.len() >= problems.iter().map(|p| p.range.end).max().unwrap_or(0), "problems are in the text");
}

/// A string without a space is a path or a name, not a sentence: `web-1, web-2` would break it.
fn no_names_in_a_word(nodes: &mut [Node]) {
    let is_prose = |node: &Node| matches!(node, Node::Text { text, .. } if text.contains(char::is_whitespace));
    if nodes.len() == 1 || nodes.iter().any(is_prose) {
        return;
    }
    for node in nodes {
        if let Node::Insert { escape: escape @ Escape::Names, .. } = node {
            *escape = Escape::Plain;
        }
    }
}

/// `raw` and `words` are about a place, so they must be outermost; `raw` gives its place up.
fn outputs_in_place(context: TextContext, nodes: &mut [Node], problems: &mut Vec<TemplateProblem>) {
    for node in nodes {
        match node {
            Node::Text { .. } => {}
            Node::Insert { ex, range, escape } => {
                inner_outputs(ex, true, problems);
                match ex.helper() {
                    Some("raw") => {
                        *escape = if context == TextContext::Shell { Escape::RawShell } else { Escape::Raw };
                        problems.push(
                            TemplateProblem::warning("raw-value", range.clone(), "the value is not escaped")
                                .label("it can change the meaning of the text")
                                .help("remove `raw`, unless the value is code"),
                        );
                    }
                    Some("words") if context != TextContext::Shell => problems.push(
                        TemplateProblem::error(
                            "words-outside-shell",
                            range.clone(),
                            "`words` can only be used in a shell command",
                        )
                        .help("write `list.join(\" \")`"),
                    ),
                    _ => {}
                }
            }
            Node::Block(block) => {
                let Block { arg, body, inverse, .. } = block.as_mut();
                inner_outputs(arg, false, problems);
                outputs_in_place(context, body, problems);
                if let Some((_, inverse)) = inverse {
                    outputs_in_place(context, inverse, problems);
                }
            }
        }
    }
}

/// Finds `raw` and `words` inside of other helpers.
pub(super) fn inner_outputs(ex: &Ex, outermost_is_fine: bool, problems: &mut Vec<TemplateProblem>) {
    let ExKind::Call(call) = &ex.kind else { return };
    if !outermost_is_fine && matches!(call.helper.name, "raw" | "words") {
        let name = call.helper.name;
        problems.push(
            TemplateProblem::error(
                "output-helper-inside",
                ex.range.clone(),
                format!("`{name}` must be the outermost function"),
            )
            .help(format!("write `{{{{{name}(…)}}}}`")),
        );
    }
    for arg in &call.args {
        inner_outputs(arg, false, problems);
    }
}
