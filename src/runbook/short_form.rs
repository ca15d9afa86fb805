//! Reports an action written as one word where it needs a map, such as `service: web`. The error shows a full example.

use refloat_base::diag::Diagnostic;
use refloat_text::{Dur, Tree};

use super::schema;

/// The error, if the action cannot be written so.
pub(super) fn error(key: &str, value: &Tree) -> Option<Diagnostic> {
    if matches!(key, "look" | "manual") {
        return None;
    }
    let word = value.value.text()?;
    let example = example(key)?;
    let help = match key {
        "wait" if word.parse::<Dur>().is_ok() => format!("write `pause: {word}`, or for example `{example}`"),
        _ => format!("write for example `{example}`"),
    };
    let message = format!("expected a map, found {}", value.value.kind());
    Some(Diagnostic::error("wrong-type", value.span, message).help(help))
}

/// The action in one line, as its example has it; of a block, the first entry. None if it is no map there.
fn example(key: &str) -> Option<String> {
    let about = schema::all().into_iter().find(|about| about.key == key)?;
    let mut lines = about.example.lines().skip_while(|line| !line.starts_with(&format!("{key}:")));
    let first = lines.next()?;
    if !first.ends_with(':') {
        return first[key.len()..].starts_with(": {").then(|| first.to_owned());
    }
    let entry = lines.next()?.trim();
    (!entry.starts_with('-')).then(|| format!("{first} {{ {entry} }}"))
}

#[cfg(test)]
mod tests {
    use crate::parse;
    use refloat_base::diag::Diagnostics;
    use refloat_base::span::Sources;

    /// The errors of a runbook with this action, and what each suggests.
    fn findings(action: &str) -> Vec<(String, Option<String>)> {
        let mut sources = Sources::default();
        let diags = Diagnostics::new();
        let text = format!("runbook: a/b\nrisk: reversible\nsteps:\n  - id: a\n    hosts: web\n    {action}\n");
        let source = sources.add("runbook", text);
        parse(source, &sources, &diags);
        diags.into_sorted().into_iter().map(|found| (found.message, found.help)).collect()
    }

    #[test]
    fn every_action_that_is_a_map_shows_one() {
        let mut shown = Vec::new();
        for about in crate::bodies() {
            if ["look", "manual", "watch"].contains(&about.key) {
                continue;
            }
            let Some(example) = super::example(about.key) else {
                continue;
            };
            let help = format!("write for example `{example}`");
            let expected = ("expected a map, found a string".to_owned(), Some(help));
            assert_eq!(findings(&format!("{}: web", about.key)), [expected], "{}", about.key);
            // only the program registers products
            let no_product = (about.key == "inspect").then(|| ("`inspect` knows no system `consul`".to_owned(), None));
            assert_eq!(findings(&example), no_product.as_slice(), "{}", about.key);
            shown.push(about.key);
        }
        for key in ["confirm", "gather", "pick", "service", "set", "use", "wait"] {
            assert!(shown.contains(&key), "{key}: {shown:?}");
        }
        for fine in ["run: web", "note: web", "manual: web", "pause: 3s"] {
            assert_eq!(findings(fine), [], "{fine}");
        }
    }

    #[test]
    fn a_wait_for_nothing_is_a_pause() {
        let help = findings("wait: 10s").remove(0).1.expect("help");
        assert!(help.starts_with("write `pause: 10s`, or"), "{help}");
    }
}
