//! Decides whether a value is harmless in the code of another interpreter: it is a number, or one of a few plain words.
//!
//! A template knows the place of a value, and only the runbook its type. So the lint leaves an [`InCode`] for `validate`.

use super::ast::{Ex, ExKind, PathBase, PathEx};

/// Functions that give a number or fail, and whether it may be negative.
const NUMBERS: [(&str, bool); 14] = [
    ("add", true),
    ("ago", true),
    ("div", true),
    ("duration", false),
    ("float", true),
    ("int", true),
    ("len", false),
    ("majority", true),
    ("mod", false),
    ("mul", true),
    ("round", true),
    ("size", false),
    ("sub", true),
    ("sum", true),
];

/// Programs in whose code a path or an address is just a word. In others, `/` and `:` may end a pattern.
const TAKE_PATHS: [&str; 16] = [
    "ash", "bash", "cqlsh", "dash", "eval", "flock", "ksh", "mariadb", "mysql", "psql", "runuser", "sh", "sqlite3",
    "ssh", "su", "zsh",
];

/// All that a value can be.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum PossibleValues {
    Number { may_be_negative: bool },
    Texts(Vec<String>),
}

/// One way for an expression to get its value.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum ValueSource {
    Known(PossibleValues),
    /// A name that the runbook declares.
    Path(Vec<String>),
}

/// All ways for an expression to get its value; `None` if one of them may give any text.
pub(crate) fn sources(ex: &Ex) -> Option<Vec<ValueSource>> {
    let source = match &ex.kind {
        ExKind::Literal(value) => ValueSource::Known(PossibleValues::Texts(vec![value.to_text()?])),
        ExKind::Path(PathEx { base: PathBase::Frame(0), segments })
            if ["index", "outputs", "params", "vars"].contains(&segments.first()?.as_str()) =>
        {
            ValueSource::Path(segments.clone())
        }
        ExKind::Path(_) => return None,
        ExKind::Call(call) if matches!(call.helper.name, "cond" | "default") => {
            let branches = call.args.iter().skip(usize::from(call.helper.name == "cond"));
            return branches.map(sources).collect::<Option<Vec<_>>>().map(|all| all.concat());
        }
        ExKind::Call(call) => {
            let (_, may_be_negative) = *NUMBERS.iter().find(|(name, _)| *name == call.helper.name)?;
            ValueSource::Known(PossibleValues::Number { may_be_negative })
        }
    };
    Some(vec![source])
}

/// A value at its place in the code of an interpreter.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct InCode {
    sources: Vec<ValueSource>,
    /// The signs that mean nothing to the interpreter.
    signs: &'static str,
    /// Whether a `-` may stand directly before it, so that another would begin a comment in SQL.
    follows_minus: bool,
    /// Whether it is in a string of that code.
    is_quoted: bool,
}

/// Why a value is not harmless.
#[derive(Debug)]
pub enum ValueDanger {
    AnyText,
    DoubleMinus,
    Listed(String),
}

impl ValueDanger {
    /// The advice for it, if that is not the usual one for the interpreter.
    pub fn help(&self) -> Option<String> {
        match self {
            Self::AnyText => None,
            Self::DoubleMinus => Some("a negative value may make `--`: put a blank before it, or set `min: 0`".into()),
            Self::Listed(value) => Some(format!(
                "the value `{value}` may be read as code here; list only plain words, or pass it with `env:` or `stdin:`"
            )),
        }
    }
}

impl InCode {
    /// `program` may have its option behind it. `before` is the code up to the value.
    pub(crate) fn new(program: &str, before: &str, sources: Vec<ValueSource>) -> Self {
        let takes_paths = program.split(' ').next().is_some_and(|name| TAKE_PATHS.contains(&name));
        let open = before.chars().fold(None, |open, c| match (open, c) {
            (None, '\'' | '"') => Some(c),
            (Some(quote), _) if quote == c => None,
            _ => open,
        });
        Self {
            sources,
            signs: if takes_paths { "_-./:@" } else { "_-." },
            follows_minus: before.ends_with('-'),
            is_quoted: open.is_some() && !before.contains('\\'),
        }
    }

    /// `None` if the value is harmless. `declared` gives all that a path can lead to.
    pub fn danger(&self, declared: &dyn Fn(&[&str]) -> Option<PossibleValues>) -> Option<ValueDanger> {
        self.sources.iter().find_map(|source| {
            let possible = match source {
                ValueSource::Known(possible) => Some(possible.clone()),
                ValueSource::Path(path) => declared(&path.iter().map(String::as_str).collect::<Vec<_>>()),
            };
            match possible {
                None => Some(ValueDanger::AnyText),
                Some(PossibleValues::Number { may_be_negative }) => {
                    (may_be_negative && self.follows_minus).then_some(ValueDanger::DoubleMinus)
                }
                Some(PossibleValues::Texts(all)) => {
                    all.into_iter().find(|text| !self.is_plain(text)).map(ValueDanger::Listed)
                }
            }
        })
    }

    /// Whether a text is a word there. None ends with `-`, so a value behind it follows no minus.
    fn is_plain(&self, text: &str) -> bool {
        let is_letter = |c: char| c.is_alphanumeric() || self.signs.contains(c) || c == ' ' && self.is_quoted;
        let doubles_minus = text.contains("--") || text.ends_with('-') || self.follows_minus && text.starts_with('-');
        !text.is_empty() && text.chars().all(is_letter) && !doubles_minus
    }
}
