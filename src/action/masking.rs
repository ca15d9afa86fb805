//! Hides the secrets in diffs, and in files that a probe has read. The redactor does not know the old ones.

use std::sync::LazyLock;

use regex::Regex;

use refloat_base::named_secrets::is_secret_setting;
use refloat_base::secret::MASK;

/// The last line of a diff without values.
const HIDDEN: &str = "values are not shown, since the file is private; to show them, add `show_values: true`\n";

fn pattern(text: &str) -> Regex {
    Regex::new(text).expect("the patterns of this file are valid")
}

/// Whether others may not read a file with these modes, or its name says that they should not. An empty mode says nothing.
pub fn is_private(path: &str, modes: &[&str]) -> bool {
    static NAMES: LazyLock<Regex> =
        LazyLock::new(|| pattern(r"(pgpass|netrc|shadow|htpasswd|credentials|userlist\.txt|\.key|\.pem)$"));
    NAMES.is_match(path) || modes.iter().any(|mode| mode.ends_with(['0', '1', '2', '3']))
}

/// Masks the rest of a line after the first name that suggests a secret, and the last field of a line of `.pgpass`.
pub fn masked(line: &str) -> String {
    static NAME: LazyLock<Regex> = LazyLock::new(|| pattern(r#"([\w.\-]+)["'\]]*(?:\s*[=:>]+\s*|\s+)"#));
    static PGPASS: LazyLock<Regex> = LazyLock::new(|| pattern(r"^[\w.*/-]+:(\d+|\*):[^:\s]+:[^:\s]+:"));
    let named =
        NAME.captures_iter(line).find(|name| name[1].split('.').any(is_secret_setting)).and_then(|name| name.get(0));
    match PGPASS.find(line).or(named).filter(|name| name.end() < line.len()) {
        Some(name) => format!("{}{MASK}", &line[..name.end()]),
        None => line.to_owned(),
    }
}

/// Of a line of a private file, only the name of its setting stays, or `key`.
fn hidden(line: &str, key: Option<&str>) -> String {
    static NAME: LazyLock<Regex> =
        LazyLock::new(|| pattern(r#"^(\s*(?:export +)?"?[A-Za-z_][\w.\-]*"?(?:\s*=\s*|:\s+))[^=\s]"#));
    static LAYOUT: LazyLock<Regex> = LazyLock::new(|| pattern(r"^[\s{}\[\],]*$|^\[[\w .-]+\]$"));
    match (NAME.captures(line), key.filter(|key| line.trim_start().starts_with(key))) {
        _ if LAYOUT.is_match(line) => line.to_owned(),
        (Some(name), _) => format!("{}{MASK}", &name[1]),
        (None, Some(key)) => format!("{key} {MASK}"),
        (None, None) => MASK.to_owned(),
    }
}

/// The text of a private file, with only the names of its settings.
pub fn private_text(text: &str) -> String {
    text.lines().map(|line| hidden(line, None)).collect::<Vec<_>>().join("\n")
}

/// Masks each line of a diff. Of a private file, only the names of settings stay, and `key`.
pub fn diff(diff: &str, is_private: bool, key: Option<&str>) -> String {
    let line = |line: &str| match line.split_at_checked(1) {
        Some((sign @ ("+" | "-" | " "), text)) => {
            format!("{sign}{}\n", if is_private { hidden(text, key) } else { masked(text) })
        }
        _ => format!("{line}\n"),
    };
    diff.lines().map(line).collect::<String>() + if is_private && !diff.is_empty() { HIDDEN } else { "" }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn private_files_show_only_names() {
        let lines = "@@ line 1\n-dsn = a1\n \"id\": \"a2\",\n+a3 admin\n-YTQ=\n+port a5\n [main]\n";
        let shown = "@@ line 1\n-dsn = [secret]\n \"id\": [secret]\n+[secret]\n-[secret]\n+port [secret]\n [main]\n";
        assert_eq!(diff(lines, true, Some("port")), shown.to_owned() + HIDDEN);
        assert_eq!(diff(lines, false, None), lines);
        assert!(is_private("/a", &["644", "0640"]) && is_private("/root/.pgpass", &["644"]));
        assert!(!is_private("/a", &["604", ""]));
    }

    #[test]
    fn names_of_secrets_mask_their_values() {
        for line in ["requirepass a1", "masterauth a1", "wsrep_sst_auth = u:a1", "db:5432:*:u:a1", "encrypt = \"a1\""] {
            assert!(masked(line).ends_with(MASK) && !masked(line).contains("a1"), "{line}");
        }
        for line in ["PasswordAuthentication no", "bypass = on", "password_encryption = md5"] {
            assert_eq!(masked(line), line);
        }
    }
}
