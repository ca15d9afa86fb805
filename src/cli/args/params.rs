//! `-p`: params from the command line, and from the files that it names.

use std::fs::File;
use std::io::{self, Read as _};

use clap::error::ErrorKind;
use clap::{Arg, ArgAction, ArgMatches, Args, Command, FromArgMatches};
use indexmap::IndexMap;

use refloat_base::diag::{Diagnostics, Severity};
use refloat_base::span::Sources;
use refloat_project::ParamPlace;
use refloat_report::escape;
use refloat_template::Value;
use refloat_text::{self as text, MAX_BYTES, Node, NotText};

/// One `-p`.
#[derive(Clone, Debug)]
enum Word {
    Pair(String, String),
    /// The entries of a file; null unsets a param.
    File(IndexMap<String, (Option<String>, ParamPlace)>),
}

/// No message quotes a file, which may hold secrets.
#[derive(Debug, thiserror::Error)]
enum ParamError {
    #[error("expected NAME=VALUE or @FILE")]
    Form,
    #[error("cannot read the file: {0}")]
    Unreadable(#[from] io::Error),
    #[error("the file is larger than {} MiB", MAX_BYTES >> 20)]
    TooLarge,
    #[error(transparent)]
    NotText(#[from] NotText),
    #[error("line {0}, column {1} is not valid YAML or JSON; check its indentation, and put its value in quotes")]
    Syntax(usize, usize),
    #[error("expected a map of params, such as `name: value` on each line, found {0}")]
    NoMap(&'static str),
    #[error("line {0} sets the same param as line {1}; remove one")]
    SameKey(usize, usize),
    #[error("param `{}` is set twice, by -p number {first} and number {second}; remove one", escape(name))]
    Twice { name: String, first: usize, second: usize },
}

impl Word {
    fn parse(typed: &str) -> Result<Self, ParamError> {
        match (typed.strip_prefix('@'), typed.split_once('=')) {
            (Some(file), _) => {
                // a pipe too, so that a decrypted file need not touch the disk
                let mut bytes = Vec::new();
                File::open(file)?.take(MAX_BYTES as u64 + 1).read_to_end(&mut bytes)?;
                Self::of_file(file, &bytes)
            }
            (None, Some((name, value))) if !name.is_empty() => Ok(Self::Pair(name.to_owned(), value.to_owned())),
            _ => Err(ParamError::Form),
        }
    }

    fn of_file(file: &str, bytes: &[u8]) -> Result<Self, ParamError> {
        if bytes.len() > MAX_BYTES {
            return Err(ParamError::TooLarge);
        }
        let mut sources = Sources::default();
        let diags = Diagnostics::new();
        let source = sources.add(file, text::from_bytes(bytes)?);
        let tree = text::parse(source, &sources.get(source).text, &diags);
        if let Some(error) = diags.into_sorted().into_iter().find(|found| found.severity == Severity::Error) {
            let (line, column) = error.span.map_or((1, 1), |at| sources.position(at));
            return Err(ParamError::Syntax(line, column));
        }
        let entries = match tree.map(|tree| tree.value) {
            None | Some(Node::Null) => Vec::new(),
            Some(Node::Map(entries)) => entries,
            Some(other) => return Err(ParamError::NoMap(other.kind())),
        };
        let mut all = IndexMap::new();
        for (name, tree) in entries {
            let (line, column) = sources.position(name.span);
            let after = sources.get(source).text.get(tree.span.range().end..).and_then(|rest| rest.strip_prefix(" #"));
            let is_plain = tree.value.text().is_some_and(|text| text == sources.slice(tree.span));
            if is_plain && after.is_some_and(|word| word.starts_with(|c: char| !c.is_whitespace())) {
                let file = escape(file);
                let name = escape(&name.value);
                errln!("warning: {file}:{line}: `#` starts a comment, and may cut `{name}` short; quote the value");
            }
            let collection = matches!(tree.value, Node::List(_) | Node::Map(_)).then(|| tree.value.kind());
            let json = || collection.map(|_| Value::as_written(&tree).to_json().to_string());
            let value = tree.value.text().map(str::to_owned).or_else(json);
            let place = ParamPlace { file: file.to_owned(), line, column, collection };
            if let Some((_, first)) = all.insert(name.value, (value, place)) {
                return Err(ParamError::SameKey(line, first.line));
            }
        }
        Ok(Self::File(all))
    }
}

/// All `-p` of a command line.
#[derive(Clone, Debug, Default)]
pub struct ParamArgs(pub refloat_project::GivenParams);

impl std::ops::Deref for ParamArgs {
    type Target = refloat_project::GivenParams;

    fn deref(&self) -> &Self::Target {
        &self.0
    }
}

impl FromIterator<(String, String)> for ParamArgs {
    fn from_iter<I: IntoIterator<Item = (String, String)>>(pairs: I) -> Self {
        Self(pairs.into_iter().collect())
    }
}

impl ParamArgs {
    /// A later word wins, but two pairs of one name are a mistake.
    fn of<'a>(words: impl IntoIterator<Item = &'a Word>) -> Result<Self, ParamError> {
        let mut values = IndexMap::new();
        let mut places = IndexMap::new();
        let mut numbers = IndexMap::new();
        for (second, word) in (1..).zip(words) {
            match word {
                Word::Pair(name, value) => {
                    if let Some(first) = numbers.insert(name, second) {
                        return Err(ParamError::Twice { name: name.clone(), first, second });
                    }
                    values.insert(name, Some(value));
                    places.swap_remove(name);
                }
                Word::File(entries) => {
                    for (name, (value, place)) in entries {
                        values.insert(name, value.as_ref());
                        places.insert(name.clone(), place.clone());
                    }
                }
            }
        }
        let pairs = values.into_iter().filter_map(|(name, value)| Some((name.clone(), value?.clone())));
        Ok(Self(refloat_project::GivenParams { pairs: pairs.collect(), places }))
    }
}

const ID: &str = "param";

/// The help of `-p` for verbs that continue a run.
pub fn of_secrets(arg: Arg) -> Arg {
    arg.help("Set a secret, as `NAME=VALUE`, `HOST/NAME=VALUE` or `@FILE`; repeatable")
}

impl Args for ParamArgs {
    fn augment_args(command: Command) -> Command {
        let arg = Arg::new(ID).short('p').long(ID).value_name("NAME=VALUE").action(ArgAction::Append);
        command.arg(arg.value_parser(Word::parse).help("Set a param, or those in `@FILE`; repeatable"))
    }

    fn augment_args_for_update(command: Command) -> Command {
        Self::augment_args(command)
    }
}

impl FromArgMatches for ParamArgs {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Self, clap::Error> {
        let params = Self::of(matches.get_many(ID).into_iter().flatten());
        params.map_err(|why| clap::Error::raw(ErrorKind::ArgumentConflict, format!("{why}\n")))
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        *self = Self::from_arg_matches(matches)?;
        Ok(())
    }
}
