//! The `become` keys of `connect`: checked and turned into words for the layers, and typed again for one host.

use indexmap::IndexMap;

use super::file::{ConnectEntry, PasswordEntry};
use super::layers::Words;
use refloat_base::diag::Diagnostics;
use refloat_base::privilege::{BecomeMethod, LiteralPassword, PasswordSource, Privilege, is_user};
use refloat_text::Sp;

/// The keys that an entry sets, as words.
pub(super) fn settings(entry: &ConnectEntry, diags: &Diagnostics) -> impl Iterator<Item = (String, Words)> + use<> {
    if let Some(user) = entry.become_user.as_ref().filter(|user| !user.contains("{{") && !is_user(user)) {
        let message = format!("expected a user name, found `{}`", user.value);
        diags.error("wrong-value", user.span, message);
    }
    [
        ("become", entry.r#become.map(|on| on.map(|on| vec![on.to_string()]))),
        ("become_user", entry.become_user.clone().map(|user| user.map(|user| vec![user]))),
        ("become_method", entry.become_method.map(|method| method.map(|method| vec![method.to_string()]))),
        ("become_password", entry.become_password.as_ref().and_then(|entry| password_words(entry, diags))),
    ]
    .into_iter()
    .filter_map(|(key, words)| Some((key.to_owned(), Words(words?))))
}

/// The kind of source, then its words.
fn password_words(entry: &Sp<PasswordEntry>, diags: &Diagnostics) -> Option<Sp<Vec<String>>> {
    let refuse = |message: &str, help: &str| {
        if !diags.has_errors_within(entry.span) {
            diags.error("wrong-value", entry.span, message.to_owned()).help(help.to_owned());
        }
        None
    };
    let PasswordEntry { env, file, command, literal } = &entry.value;
    let command: Vec<&str> = command.0.iter().map(|word| word.as_str()).collect();
    let words = match (env, file, command.as_slice(), literal) {
        (Some(name), None, [], None) => vec!["env", name.as_str()],
        (None, Some(path), [], None) if path.starts_with('/') || path.starts_with("~/") => vec!["file", path.as_str()],
        (None, Some(_), [], None) => return refuse("expected an absolute path", "start it with `/` or `~/`"),
        // unlike a name, an address may have characters that a shell interprets
        (None, None, [line], None) if line.replace(' ', "").contains("{{address}}") => {
            return refuse("`{{address}}` cannot be used in a shell command", "write the command as a list of words");
        }
        (None, None, [line], None) => vec!["command", "sh", "-c", line],
        (None, None, words @ [_, ..], None) => [&["command"], words].concat(),
        (None, None, [], Some(literal)) => std::iter::once("literal").chain(literal.exposed()).collect(),
        _ => {
            return refuse("expected one of `env`, `file` and `command`", "write for example `{ env: SUDO_PASSWORD }`");
        }
    };
    Some(Sp::new(words.into_iter().map(str::to_owned).collect(), entry.span))
}

/// The settings of one host. `fill` fills in `{{name}}` and the like.
pub(super) fn typed(settings: &IndexMap<String, Words>, fill: impl Fn(&Sp<String>) -> String) -> Privilege {
    let filled = |word: &String, of: &Words| fill(&Sp::new(word.clone(), of.0.span));
    let one = |key: &str| settings.get(key).and_then(|words| Some(filled(words.0.first()?, words)));
    let password = settings.get("become_password").and_then(|words| {
        let (kind, rest) = words.0.split_first()?;
        let mut values = rest.iter().map(|word| filled(word, words));
        Some(match kind.as_str() {
            "env" => PasswordSource::Env(values.next()?.into()),
            "file" => PasswordSource::File(values.next()?),
            "command" => PasswordSource::Command(values.collect()),
            _ => {
                PasswordSource::Literal(rest.first().map_or_else(LiteralPassword::default, |text| text.as_str().into()))
            }
        })
    });
    Privilege {
        by_default: one("become").as_deref() == Some("true"),
        user: one("become_user"),
        method: one("become_method").and_then(|name| BecomeMethod::parse(&name)).unwrap_or_default(),
        password,
    }
}
