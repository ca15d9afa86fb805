//! Finds the secrets that refloat does not know, by the names in front of them: `password=…`, `"token": "…"`.
//!
//! It uses no regular expression, since every text of every process comes through here.

use std::ops::Range;

use super::secret::MASK;

/// The kind of a text, which decides where a value without quotes ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum TextForm {
    /// A sentence or a command: a value is one word.
    Sentence,
    /// The lines of a file or a program: a setting at the start of a line takes all of it.
    Lines,
}

/// Words that say something about a secret, and are none.
const STATES: &[&str] = &[
    "changed", "denied", "disabled", "empty", "enabled", "expired", "failed", "false", "invalid", "missing", "no",
    "none", "null", "off", "ok", "on", "required", "set", "true", "unknown", "unset", "yes",
];

/// Whether the name of a param or var suggests a secret. Only its end counts, so `token_file` does not.
pub fn looks_secret(name: &str) -> bool {
    const ENDINGS: &[&str] = &[
        "password",
        "passwords",
        "passphrase",
        "passphrases",
        "passwd",
        "secret",
        "secrets",
        "secret_id",
        "token",
        "consul_encrypt",
        "nomad_encrypt",
    ];
    const KEYS: &[&str] = &["private", "secret", "access", "api", "gossip", "encrypt", "encryption", "raw", "unseal"];
    let name = name.to_ascii_lowercase();
    let kind_of_key = name.strip_suffix("_base").unwrap_or(&name).strip_suffix("key");
    let last_word = name.rsplit(['_', '-']).next().unwrap_or_default();
    ends_with_any(&name, ENDINGS)
        || kind_of_key.is_some_and(|kind| ends_with_any(kind.trim_end_matches(['_', '-']), KEYS))
        || ["pass", "pw", "pwd"].contains(&last_word)
}

/// The same for a setting, to which programs give more names.
pub fn is_secret_setting(name: &str) -> bool {
    const OWNERS: &[&str] = &["require", "user", "root", "bind", "admin", "key", "store", "db"];
    const ENDINGS: &[&str] = &["_auth", "masterauth", "psk", "credential", "credentials", "secretid"];
    let lower = name.to_ascii_lowercase();
    let owner = lower.strip_suffix("pass").or(lower.strip_suffix("pw"));
    looks_secret(name)
        || owner.is_some_and(|owner| ends_with_any(owner, OWNERS))
        || ends_with_any(&lower, ENDINGS)
        || ["auth", "encrypt"].contains(&lower.as_str())
        || lower.contains("pass") && lower.ends_with("hash")
}

fn ends_with_any(text: &str, endings: &[&str]) -> bool {
    endings.iter().any(|ending| text.ends_with(ending))
}

/// Whether a text file has a private key, or a value that is named like a secret.
pub fn has_secret(content: &[u8]) -> bool {
    !content.contains(&0) && !find(content, TextForm::Lines).is_empty()
}

/// The places of the values, in order.
pub(super) fn find(text: &[u8], form: TextForm) -> Vec<Range<usize>> {
    let mut all = Vec::new();
    let mut start = 0;
    let mut open = None;
    for whole in text.split(|byte| *byte == b'\n') {
        let line = whole.trim_ascii_end();
        let rest = open.and_then(|open: OpenSecret| open.rest_in(line));
        open = open.filter(|open| rest.is_some() && *open != OpenSecret::Named).or_else(|| OpenSecret::at_end_of(line));
        let found = rest.map_or_else(|| in_line(line, form), |rest| vec![rest]);
        all.extend(
            found.into_iter().filter(|place| !place.is_empty()).map(|place| start + place.start..start + place.end),
        );
        start += whole.len() + 1;
    }
    all
}

/// A secret that goes on in the next lines.
#[derive(Clone, Copy, PartialEq, Eq)]
enum OpenSecret {
    /// A private key in PEM.
    Key,
    /// A block of YAML below `password: |`, with the indentation of that name.
    Block(usize),
    /// The `value` below `name: PASSWORD`, as Kubernetes writes a variable.
    Named,
}

impl OpenSecret {
    fn at_end_of(line: &[u8]) -> Option<Self> {
        let words = line.trim_ascii_start();
        let is_secret = |name: &[u8]| std::str::from_utf8(name).is_ok_and(is_secret_setting);
        let of_block = || [&b": |"[..], b": |-", b": >", b": >-"].into_iter().find_map(|sign| words.strip_suffix(sign));
        if words.ends_with(b"PRIVATE KEY-----") && words.windows(10).any(|word| word == b"-----BEGIN") {
            Some(Self::Key)
        } else if of_block().is_some_and(is_secret) {
            Some(Self::Block(line.len() - words.len()))
        } else {
            words.strip_prefix(b"- name: ").is_some_and(is_secret).then_some(Self::Named)
        }
    }

    /// Its part of a line; `None` if it has ended.
    fn rest_in(self, line: &[u8]) -> Option<Range<usize>> {
        let words = line.trim_ascii_start();
        let start = match self {
            Self::Key => (!words.windows(8).any(|word| word == b"-----END")).then_some(words),
            Self::Block(indent) => (words.is_empty() || line.len() - words.len() > indent).then_some(words),
            Self::Named => words.strip_prefix(b"value: ").filter(|value| !is_harmless(value, "")),
        };
        start.map(|rest| line.len() - rest.len()..line.len())
    }
}

fn in_line(line: &[u8], form: TextForm) -> Vec<Range<usize>> {
    if let Some(start) = pgpass_password(line) {
        return std::iter::once(start..line.len()).collect();
    }
    let is_of_name = |byte: &u8| byte.is_ascii_alphanumeric() || b"_-".contains(byte);
    let mut all = Vec::new();
    let mut at = 0;
    while at < line.len() {
        let length = line[at..].iter().take_while(|byte| is_of_name(byte)).count();
        if let Some(value) = value_in_code(line, at..at + length).or_else(|| value_behind(line, at..at + length, form))
        {
            at = value.end;
            all.push(value);
        } else {
            at += length.max(1);
        }
    }
    all
}

/// The start of the last field of `host:port:database:user:password`.
fn pgpass_password(line: &[u8]) -> Option<usize> {
    let fields: Vec<&[u8]> = line.splitn(5, |byte| *byte == b':').collect();
    let [host, port, database, user, password] = fields[..] else { return None };
    let is_word = |field: &[u8]| {
        !field.is_empty() && field.iter().all(|byte| byte.is_ascii_alphanumeric() || b"_-.*/".contains(byte))
    };
    let is_number = |field: &[u8]| field.iter().all(u8::is_ascii_digit);
    // a MAC or IPv6 address, or a line of /etc/passwd, has more fields
    let is_last = !password.is_empty() && !password.iter().any(|byte| b": ".contains(byte));
    let is_port = port == b"*" || port.len() >= 4 && is_number(port);
    let fits = [host, database, user].into_iter().all(is_word) && is_port && !is_number(user) && is_last;
    fits.then_some(line.len() - password.len())
}

/// The place of a secret behind a word in XML, PHP or SQL: `<password>…<`, `define('PASSWORD', '…')`, `PASSWORD '…'`.
fn value_in_code(line: &[u8], word: Range<usize>) -> Option<Range<usize>> {
    let before = &line[..word.start];
    let behind = &line[word.end..];
    let name = || std::str::from_utf8(&line[word.clone()]).unwrap_or_default();
    let (rest, value) = match behind {
        [b'>', rest @ ..] if before.ends_with(b"<") && is_secret_setting(name()) => {
            (rest, 0..rest.iter().position(|byte| *byte == b'<').filter(|end| rest[*end..].starts_with(b"</"))?)
        }
        [b'\'' | b'"', b',', rest @ ..] if before.trim_ascii_start().starts_with(b"define(") => {
            let rest = rest.trim_ascii_start();
            let value = quoted(rest)?;
            if !is_secret_setting(name()) {
                return None;
            }
            (rest, value)
        }
        [b' ', b'\'', ..]
            if name().eq_ignore_ascii_case("password") || name() == "BY" && before.ends_with(b"IDENTIFIED ") =>
        {
            (&behind[1..], quoted(&behind[1..])?)
        }
        _ => return None,
    };
    let start = line.len() - rest.len();
    (!is_harmless(&rest[value.clone()], name())).then_some(start + value.start..start + value.end)
}

/// The place of the value behind a word, if that names a secret.
fn value_behind(line: &[u8], word: Range<usize>, form: TextForm) -> Option<Range<usize>> {
    let name = std::str::from_utf8(&line[word.clone()]).ok()?;
    let is_folder = ["PWD", "OLDPWD"].contains(&name);
    if name.len() < 2 || is_folder {
        return None;
    }
    let before = &line[..word.start];
    let closing = line[word.end..].iter().take(2).take_while(|byte| b"\\\"']".contains(byte)).count();
    let behind = line[word.end + closing..].trim_ascii_start();
    let sign = [&b"=>"[..], b"=", b":"].into_iter().find(|sign| behind.starts_with(sign)).unwrap_or_default();
    let rest = behind[sign.len()..].trim_ascii_start();
    let start = line.len() - rest.len();
    if start == word.end + closing || rest.is_empty() {
        return None;
    }
    let is_carried = name == "Bearer" || name == "Basic" && before.ends_with(b"uthorization: ");
    let begins_line = matches!(before.trim_ascii(), b"" | b"export" | b"-" | b"#");
    let is_assigned = match sign {
        // `password authentication failed` is a sentence
        b"" => {
            let is_netrc = name == "password" && before.windows(6).any(|word| word == b"login ");
            let is_option = name.starts_with("--") && !rest.starts_with(b"-");
            let is_setting =
                begins_line && form == TextForm::Lines && (!rest.contains(&b' ') || rest.starts_with(b"\""));
            closing == 0 && (is_carried || is_netrc || is_option || is_setting)
        }
        b":" => true,
        // `token == x` compares, and `TOKEN= command` sets nothing
        _ => !rest.starts_with(b"=") && (line[start - 1] != b' ' || line[word.end + closing] == b' '),
    };
    // the name comes last, since few words of a long output get this far
    if !is_assigned || !is_carried && !is_secret_setting(name) {
        return None;
    }
    let value = if let Some(inside) = quoted(rest) {
        inside
    } else if closing > 0 && sign == b":" {
        // JSON has quotes around each text
        return None;
    } else if begins_line && form == TextForm::Lines {
        0..rest.len()
    } else {
        let length = word_length(rest, before.ends_with(b"?") || before.ends_with(b"&"));
        // `cannot read the token: permission denied`
        if sign == b":" && is_followed_by_word(&rest[length..]) {
            return None;
        }
        0..length
    };
    (!is_harmless(&rest[value.clone()], name)).then_some(start + value.start..start + value.end)
}

/// The inside of the quotes that a text begins with. They may be escaped, as in JSON, or never be closed.
fn quoted(text: &[u8]) -> Option<Range<usize>> {
    let quote = [&b"\\\""[..], b"\"", b"'"].into_iter().find(|quote| text.starts_with(quote))?;
    let closes = |at: &usize| text[*at..].starts_with(quote) && text[at - 1] != b'\\';
    Some(quote.len()..(quote.len()..text.len()).find(closes).unwrap_or(text.len()))
}

/// The length of a value without quotes, less the punctuation of the text around it.
fn word_length(text: &[u8], is_in_query: bool) -> usize {
    let ends = |at: &usize| match text[*at..] {
        [b'\\', b'n' | b'"', ..] | [b'"', b',' | b'}' | b']', ..] => true,
        [b'&', ..] => is_in_query,
        _ => text[*at].is_ascii_whitespace(),
    };
    let word = &text[..(0..text.len()).find(ends).unwrap_or(text.len())];
    let word = &word[..word.len() - word.iter().rev().take_while(|byte| b"\"'`),;.".contains(byte)).count()];
    word.strip_suffix("”".as_bytes()).unwrap_or(word).len()
}

fn is_followed_by_word(text: &[u8]) -> bool {
    matches!(text, [b' ', next, ..] if next.is_ascii_alphanumeric())
}

/// Whether a value is a placeholder, a variable, a state or a count.
fn is_harmless(value: &[u8], name: &str) -> bool {
    let value = String::from_utf8_lossy(value);
    let is_variable = value.strip_prefix('$').is_some_and(|name| {
        let is_in_case = |case: fn(&char) -> bool| name.chars().all(|c| case(&c) || c.is_ascii_digit() || c == '_');
        name.starts_with(['{', '(']) || is_in_case(char::is_ascii_uppercase) || is_in_case(char::is_ascii_lowercase)
    });
    is_variable
        || [MASK, "{", "[\"", "[{", "[ ", "⟨", "“", "`", "(sensitive"].iter().any(|start| value.starts_with(start))
        || value.starts_with('<') && value.ends_with('>')
        || !value.contains(char::is_alphanumeric) && (value.chars().count() < 4 || value.starts_with("***"))
        || value.len() <= 3 && value.parse::<u16>().is_ok()
        || value == name.to_ascii_uppercase()
        || STATES.contains(&value.to_ascii_lowercase().as_str())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn found(text: &str, form: TextForm) -> Vec<&str> {
        find(text.as_bytes(), form).into_iter().map(|range| &text[range]).collect()
    }

    #[test]
    fn value_is_found_behind_its_name() {
        for text in [
            "MODE=live\nDB_PASSWORD=Marten-12\nPORT=80",
            "GET /v1/a?token=Marten-12&wait=1 200",
            "connecting with host=db password=Marten-12 user=shop",
            r#"{"user":"shop","password":"Marten-12","port":80}"#,
            r#"env = "MODE=live\nDB_PASSWORD=Marten-12\nPORT=80""#,
            r#"body = "{\"SecretID\": \"Marten-12\"}""#,
            "exit 0: Initial Root Token: Marten-12 / done",
            "mysqldump --password Marten-12 shop",
            "Authorization: Bearer Marten-12",
            "machine db login shop password Marten-12",
            "db:5432:*:shop:Marten-12",
            "The log says: “login with api_key=Marten-12”.",
            "  spring.datasource.password = 'Marten-12'",
            "<user>shop</user><password>Marten-12</password>",
            "define( 'DB_PASSWORD', 'Marten-12' );",
            "ALTER ROLE shop PASSWORD 'Marten-12';",
            "CREATE USER shop IDENTIFIED BY 'Marten-12';",
            "db:\n  secret: |\n    Marten-12\n\n  port: 80",
            "env:\n- name: DB_PASSWORD\n  value: Marten-12\n- name: PORT\n  value: '8080'",
            concat!("-----BEGIN EC PRIVATE", " KEY-----\r\nMarten-12\r\n-----END EC PRIVATE", " KEY-----\nmore"),
        ] {
            for form in [TextForm::Sentence, TextForm::Lines] {
                assert_eq!(found(text, form), ["Marten-12"], "{text}");
            }
        }
    }

    #[test]
    fn setting_takes_its_whole_line() {
        let text = "requirepass a1\n  password: correct horse\nexport TOKEN=a b\n";
        assert_eq!(found(text, TextForm::Lines), ["a1", "correct horse", "a b"]);
    }

    #[test]
    fn sentences_and_placeholders_stay() {
        for text in [
            "FATAL: password authentication failed for user \"shop\"",
            "password authentication failed",
            "cannot read the token: permission denied",
            "invalid token: expired",
            "PGPASSWORD=\"$PW\" TOKEN=$(cat f) SECRET={{params.secret}} TOKEN= psql",
            "pass it again: -p token=…, or -p token=TOKEN",
            "token_file=/etc/token password_length=16 key=a/b PWD=/root",
            "result.token == params.token",
            r#"{"token":12345,"secret":null,"needs_token":true}"#,
            "password=[secret]",
            "login --with <password> <user>",
            "root:x:0:0:root:/root:/bin/sh",
            "fe80:1234:ab:cd:ef:1",
        ] {
            assert_eq!(found(text, TextForm::Lines), [""; 0], "{text}");
        }
    }

    #[test]
    fn only_the_end_of_a_name_counts() {
        for name in ["db_password", "apiKey", "secret_key_base", "VAULT_TOKEN", "db-pw", "pass"] {
            assert!(looks_secret(name), "{name}");
        }
        for name in ["token_file", "password_length", "key", "canary_key", "bypass", "secret_name"] {
            assert!(!looks_secret(name), "{name}");
        }
    }
}
