//! Refuses `$NAME` and `~` in a value of `env`. No shell reads that value, so a program would get those signs as they are.

use std::sync::LazyLock;

use regex::Regex;

use super::Check;
use crate::Step;

/// A variable or a substitution, or a `~` where a shell would expand it.
static EXPANSION: LazyLock<Regex> = LazyLock::new(|| {
    let variable =
        r"(?:^|[^\w$])(\$(?:[A-Za-z_]\w*|\{[A-Za-z_][^{}]*\}|\([^()]*\)))|(\$(?:[A-Z_]{2,}\b|\{[A-Za-z_][^{}]*\}))";
    Regex::new(&format!(r"{variable}|(?:^|[:=\s])(~[\w-]*)/|^(~)$")).expect("a valid pattern")
});

/// The first sign in the written parts of a value that its author expects a shell to expand.
fn expansion(written: &str) -> Option<&str> {
    // quotes around a variable show shell code, which a command runs by `eval`
    if written.contains("\"$") {
        return None;
    }
    let found = EXPANSION.captures(written)?;
    found.iter().skip(1).flatten().next().map(|sign| sign.as_str())
}

impl Check<'_> {
    pub(super) fn unexpanded_env(&self, step: &Step) {
        for (name, text) in &step.surroundings.env {
            let source = text.source();
            let mut written = source.value.clone();
            for range in text.insertions().into_iter().rev().filter(|range| source.get(range.clone()).is_some()) {
                written.replace_range(range, "-");
            }
            let Some(sign) = expansion(&written) else { continue };
            let help = format!(
                "write the value out, or begin the command with `export {name}=…`; for the sign itself, write `{{{{\"{sign}\"}}}}`"
            );
            self.diags
                .warning("unexpanded-env", source.span, format!("`{sign}` is not expanded in `env`"))
                .label("the command would get it as it is")
                .help(help);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::expansion;

    #[test]
    fn what_a_shell_would_expand_is_found() {
        for (written, sign) in [
            ("$HOME/backups", "$HOME"),
            ("/opt/bin:$PATH", "$PATH"),
            ("/srv/${name}", "${name}"),
            ("dump_$USER", "$USER"),
            ("/srv/$(date +%F)", "$(date +%F)"),
            ("~/backups", "~"),
            ("~", "~"),
            ("/bin:~ops/bin", "~ops"),
        ] {
            assert_eq!(expansion(written), Some(sign), "{written}");
        }
        for fine in ["^web$", "5$", "$1", "pa$$word", "1.2~rc1", "~> 1.2", "a~/b", "timeout 5 \"$PROGRAM\" info"] {
            assert_eq!(expansion(fine), None, "{fine}");
        }
    }
}
