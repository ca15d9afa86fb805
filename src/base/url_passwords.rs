//! Finds the passwords of URLs in any text. People do not encode them, so one may hold `/`, `@` or a quote.

use std::ops::Range;
use std::sync::LazyLock;

use regex::bytes::Regex;

struct Patterns {
    /// `scheme://user:`
    login: Regex,
    /// The end of a URL: a space, the end of a quoted value, the next URL, or a query after the host.
    end: Regex,
    /// A password of a few words.
    words: Regex,
    /// A variable or a placeholder in place of a password.
    open: Regex,
    /// A port, and whether a path follows.
    port: Regex,
    /// A password in a query, or one that was cut.
    other: Regex,
}

static PATTERNS: LazyLock<Patterns> = LazyLock::new(|| {
    let new = |pattern: &str| Regex::new(&format!("(?-u){pattern}")).expect("a valid pattern");
    Patterns {
        login: new(r#"(?:(https?|wss?|docker|oci|ssh|git)|):\\?/\\?/[^\s/:"\[]*:"#),
        end: new(r#"\s|"(?:[,:]\\?["\[{]|[\]}>]+(?:[,<\s]|$))|:\\?/\\?/|@sha256:|(@)[\w.:-]+/[\w./-]*\?\w+="#),
        words: new(r"^[^\s/@:,]+(?: [^\s@:,]+){1,4}@"),
        open: new(r"^(?:\{\{|\$[{(]|\$(?:[A-Z_][A-Z_\d]*|[a-z_]+|\d)(?:[\s@/]|$)|<[\w -]+>(?:/|$)|(?u:⟨))"),
        port: new(r#"^[1-9]\d{0,4}(?:\s|\\?['"][,:;>)\]}]|(?:/[^@\s]*)?\?\w+=|(/))"#),
        other: new(r#"[?&](?i:password|passwd|pwd)=([^\s&"']+)|://[^\s/:@"\[]*:(\d*[A-Za-z][^\s"@]*)(?u:…)"#),
    }
});

/// The passwords in `scheme://user:password@host` and `scheme://host?password=…` that are not `mask` already, in order.
pub(super) fn find(text: &[u8], mask: &str) -> Vec<Range<usize>> {
    // most texts have no URL, and need not wait for the patterns
    if !text.windows(3).any(|three| three == b"://" || three == br":\/") {
        return Vec::new();
    }
    let of_login = PATTERNS.login.captures_iter(text).filter_map(|login| {
        let start = login.get(0)?.end();
        Some(start..start + length(&text[start..], login.get(1).is_some())?)
    });
    let others = PATTERNS.other.captures_iter(text).filter_map(|found| Some(found.get(1).or(found.get(2))?.range()));
    let mut all: Vec<Range<usize>> = of_login.chain(others).collect();
    all.retain(|found| !PATTERNS.open.is_match(&text[found.clone()]) && text[found.clone()] != *mask.as_bytes());
    all.sort_by_key(|found| found.start);
    all.dedup_by(|next, first| (next.start < first.end).then(|| first.end = first.end.max(next.end)).is_some());
    all
}

/// The length of the password at the start of a text. Where paths often have an `@`, `8080/` is a port.
fn length(rest: &[u8], has_paths: bool) -> Option<usize> {
    let end = PATTERNS.end.captures(rest).and_then(|end| end.get(1).map(|at| at.end()).or(Some(end.get(0)?.start())));
    let url = &rest[..end.unwrap_or(rest.len())];
    let is_port = |text: &[u8]| PATTERNS.port.captures(text).is_some_and(|port| has_paths || port.get(1).is_none());
    let at = url.iter().rposition(|byte| *byte == b'@');
    let at = if has_paths { at } else { at.or_else(|| Some(PATTERNS.words.find(rest)?.end() - 1)) }?;
    (at > 0 && !is_port(&rest[..at])).then_some(at)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn found(text: &str) -> Vec<&str> {
        find(text.as_bytes(), "[secret]").into_iter().map(|range| &text[range]).collect()
    }

    #[test]
    fn password_may_have_any_character() {
        let forms = |c: char| [format!("Ab3{c}xY9"), format!("{c}Ab3xY9"), format!("Ab3xY9{c}"), format!("a@b{c}c/d")];
        let odd =
            ["12/Ab3+x==", "correct horse battery", "1234", "2024?Winter", "12,ab", "1\"abc", "<abc>9x", "p@ss?x=1y"]
                .map(str::to_owned);
        for password in ('!'..='~').chain(['ü']).flat_map(forms).chain(odd) {
            for rest in ["", ":5432/shop?user=me@corp", " as me@corp", r#"","by":"me@corp""#, ",redis://me@b"] {
                assert_eq!(found(&format!("at postgres://shop:{password}@db{rest}")), [&password], "{rest}");
            }
        }
    }

    #[test]
    fn ports_and_paths_are_no_passwords() {
        for text in [
            "http://npm:4873/@scope/name https://git:8443/app.git@v1",
            "postgres://db:5432/shop?user=me@corp",
            "tcp://db:5432 refused me@corp",
            r#"{"url":"tcp://db:5432","by":"me@corp"}"#,
            "docker://registry:5000/web:1@sha256:ab",
        ] {
            assert_eq!(found(text), [""; 0], "{text}");
        }
    }
}
