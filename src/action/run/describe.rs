//! Describes an unrendered `run` action.

use crate::{ActionDescription, ScriptSource, written};
use refloat_template::{Plain, Text};

use super::{RunCommand, What};

/// Joins words for display, and quotes those that a shell would split.
fn line(words: &[Text<Plain>]) -> String {
    let word = |text: &Text<Plain>| {
        let word = &text.source().value;
        let plain = !word.is_empty() && !word.contains(|c: char| c.is_whitespace() || c == '"');
        if plain { word.clone() } else { format!("{word:?}") }
    };
    words.iter().map(word).collect::<Vec<_>>().join(" ")
}

impl What {
    /// The command or the script, as a template.
    pub(super) fn command(&self) -> String {
        let joined =
            |words: &[Text<Plain>]| words.iter().map(|word| as_one_word(word.source())).collect::<Vec<_>>().join(" ");
        let text = match self {
            Self::Shell(text) => text.source().value.clone(),
            Self::Argv(words) => joined(words),
            Self::Script(ScriptSource::File(name), args) => format!("{} {}", name.value, joined(args)),
            Self::Script(ScriptSource::Inline(text), _) => return text.trim_end().to_owned(),
        };
        text.trim_end().to_owned()
    }

    /// The words of its command line; empty for a script or a compound command.
    pub(super) fn words(&self) -> Vec<String> {
        match self {
            Self::Shell(text) => crate::command::plain_words(text),
            Self::Argv(list) => list.iter().map(|word| word.source().value.clone()).collect(),
            Self::Script(..) => Vec::new(),
        }
    }
}

impl RunCommand {
    pub(super) fn description(&self) -> ActionDescription {
        let stdin = self.stdin.as_ref().map_or("", |_| ", with input on stdin");
        match &self.what {
            What::Shell(text) => {
                let unnamed = || self.shebang().unwrap_or("a shell").to_owned();
                let shell = self.shell.as_ref().map_or_else(unnamed, |shell| written(shell));
                ActionDescription::with(format!("runs this in {shell}{stdin}"), text.source())
            }
            What::Argv(words) => {
                ActionDescription::with(format!("runs this program without a shell{stdin}"), &line(words))
            }
            What::Script(source, args) => {
                let with = if args.is_empty() { String::new() } else { format!(" with `{}`", line(args)) };
                match source {
                    ScriptSource::File(name) => ActionDescription::new(format!(
                        "runs the script `{}` beside the runbook{with}{stdin}",
                        name.value
                    )),
                    ScriptSource::Inline(text) => {
                        ActionDescription::with(format!("runs this in {}{with}{stdin}", source.label()), text)
                    }
                }
            }
        }
    }
}

/// An argument for a reader: in quotes if it is empty, or has a blank outside its placeholders.
fn as_one_word(template: &str) -> String {
    let mut outside = template.split("{{").map(|piece| piece.split_once("}}").map_or(piece, |(_, text)| text));
    if template.is_empty() || outside.any(|text| text.contains(char::is_whitespace)) {
        format!("'{template}'")
    } else {
        template.to_owned()
    }
}
