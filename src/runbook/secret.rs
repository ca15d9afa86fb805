//! `from`: the source from which the controller reads a secret that the user did not pass.

use serde::Deserialize;

use refloat_base::diag::Diagnostics;
use refloat_text::{self as text, Node, OneOrMany, Sp, Tree};

use super::params::ValueType;

/// The source of a secret.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SecretFrom {
    /// A variable of the environment.
    Env(String),
    /// A file, without its final newline.
    File(String),
    /// A program's output, without the final newline. Read-only commands do not start the program.
    Command(Vec<String>),
}

#[derive(Deserialize)]
struct Fields {
    env: Option<Sp<String>>,
    file: Option<Sp<String>>,
    command: Option<OneOrMany<Sp<String>>>,
}

impl SecretFrom {
    pub(super) fn decode(tree: &Tree, kind: &Sp<ValueType>, diags: &Diagnostics) -> Option<Self> {
        if kind.value != ValueType::Secret {
            let message = "`from` can only be used with the type `secret`";
            let help = "set `type: secret`, or use `env` or `default`";
            diags.error("from", tree.span, message).and(kind.span, "declared here").help(help);
            return None;
        }
        let fields: Fields = text::decode(tree, diags)?;
        let text = tree.get("command").is_some_and(|command| matches!(command.value, Node::Str(_)));
        let shell: &[&str] = if text { &["sh", "-c"] } else { &[] };
        let command = fields.command.map(|words| {
            let words = words.0.into_iter().map(|word| word.value);
            shell.iter().map(|&word| word.to_owned()).chain(words).collect::<Vec<_>>()
        });
        let all = [
            fields.env.map(|name| Self::Env(name.value)),
            fields.file.as_ref().map(|file| Self::File(file.value.clone())),
            command.filter(|words| !words.is_empty()).map(Self::Command),
        ];
        let mut all = all.into_iter().flatten();
        let one = all.next();
        if (one.is_none() || all.next().is_some()) && !diags.has_errors_within(tree.span) {
            let message = "expected one of `env`, `file` and `command`";
            diags.error("from", tree.span, message).help("write for example `from: { file: /run/key }`");
            return None;
        }
        if let (Some(Self::File(path)), Some(file)) = (&one, &fields.file)
            && !path.starts_with('/')
            && !path.starts_with("~/")
        {
            let message = format!("expected an absolute path, found `{path}`");
            diags.error("from", file.span, message).help("start it with `/` or `~/`");
        }
        one
    }
}
