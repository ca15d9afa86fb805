//! A path names one file: no shell reads it. This finds the paths that were written for a shell, since a guard on
//! `locks/*.lock` would hold whatever locks there are.

use std::sync::LazyLock;

use regex::Regex;

use refloat_base::diag::Diagnostics;
use refloat_template::{Plain, Text};
use refloat_text::Sp;

/// The code of the finding.
pub const UNEXPANDED_PATH: &str = "unexpanded-path";

fn pattern(text: &str) -> Regex {
    Regex::new(text).expect("the patterns of this file are valid")
}

/// The first piece of a written path that a shell would expand. Expressions are not part of it.
fn shell_syntax(written: &str) -> Option<String> {
    static EXPRESSION: LazyLock<Regex> = LazyLock::new(|| pattern(r"(?s)\{\{.*?\}\}"));
    static SYNTAX: LazyLock<Regex> = LazyLock::new(|| {
        pattern(r"^~|[*?]|\[[^/\]]+\]|\$\{.*?\}|\$\(.*?\)|\$[A-Za-z_]\w*|`.+`|\{[^{}]*(,|\.\.)[^{}]*\}")
    });
    let own = EXPRESSION.replace_all(written, "…");
    SYNTAX.find(&own).map(|found| found.as_str().to_owned())
}

/// Reports a wildcard, a variable or a `~` in a written path.
pub fn check_written_path(path: &Sp<String>, diags: &Diagnostics) {
    let Some(syntax) = shell_syntax(&path.value) else { return };
    let instead = if syntax.starts_with(['$', '`', '~']) {
        "write the path out, or insert a param, a var or an output with `{{ }}`"
    } else {
        "list the files with a `command` such as `find`, and use its output in a guard or in `for_each`"
    };
    diags
        .warning(UNEXPANDED_PATH, path.span, format!("`{syntax}` is not expanded in a path"))
        .label("would be taken as a part of the name")
        .help(instead);
}

/// Fails if nothing has the name `$name`, while files match it as a pattern.
const REFUSE_MATCHES: &str = r#"
[ -e "$name" ] || [ -L "$name" ] || (
  set +f; IFS=
  for match in $name; do
    [ ! -e "$match" ] || { echo "a wildcard in a path is not expanded: $name would miss $match" >&2; exit 1; }
  done
) || exit 1
"#;

/// The start of a script that must not take a path for absent if a value has brought a `*` into it: `validate` sees only
/// what is written. `argument` is the position of the path among the script's arguments.
pub(super) fn refusing_matches(written: &Text<Plain>, path: &str, argument: u8) -> String {
    if path.starts_with('/') && path.contains('*') && !written.source().contains('*') {
        format!("name=${argument}{REFUSE_MATCHES}")
    } else {
        String::new()
    }
}

#[cfg(test)]
mod tests {
    use super::shell_syntax;

    #[test]
    fn syntax_of_a_shell_is_found_outside_of_expressions() {
        for (path, syntax) in [
            ("/run/locks/*.lock", "*"),
            ("/var/log/web.?.gz", "?"),
            ("/srv/{{params.name}}/[0-9].db", "[0-9]"),
            ("/srv/{a,b}/x", "{a,b}"),
            ("/srv/disk{1..3}", "{1..3}"),
            ("/home/$USER/x", "$USER"),
            ("/srv/${APP}/x", "${APP}"),
            ("/srv/$(hostname).db", "$(hostname)"),
            ("~/dump", "~"),
        ] {
            assert_eq!(shell_syntax(path).as_deref(), Some(syntax), "{path}");
        }
        for path in ["/srv/{{a?.b ?? list[0]}}", "/srv/{{\"*\"}}", "/usr/bin/[", "/srv/c$", "/srv/a~", "/srv/{id}"] {
            assert_eq!(shell_syntax(path), None, "{path}");
        }
    }
}
