//! Finds valid YAML that checks less than its author meant: a condition without a value, or a string cut short by `#`.

use refloat_base::diag::{Diagnostic, Diagnostics};
use refloat_base::span::{Sources, Span};
use refloat_text::{Node, Sp, Tree};

/// Keys that limit or check a step. Without a value they would be like no key at all.
const LIMITS: &str = "approvers at_least at_most backed_up command cwd disk done_when exactly expect for_each from groups \
    highest hold hosts http line lowest matches never no_return parallel path port process reachable read repeat revoked_by \
    rolling run_on service settle still that type until users validate verify watch when where";

/// Those of them that an empty list or string makes useless.
const CONDITIONS: &[&str] = &["line", "matches", "revoked_by", "still", "that", "when", "where"];

/// Keys of strings in which a `#` is likely to be meant.
const TEXTS: &[&str] = &["body", "content", "line", "matches", "regex", "revoked_by", "stdin"];

/// Below these, the author chooses the keys.
pub(super) const DATA: &[&str] = &["default", "env", "headers", "json", "outputs", "params", "set", "value", "yaml"];

/// Checks steps that are decoded already, so that nothing is reported twice.
pub(super) fn check(steps: &[Tree], sources: &Sources, diags: &Diagnostics) {
    for tree in steps {
        match &tree.value {
            Node::List(items) => check(items, sources, diags),
            Node::Map(entries) => {
                for (key, value) in entries.iter().filter(|(key, _)| !DATA.contains(&key.as_str())) {
                    let entry = Span { start: key.span.start.min(value.span.start), ..value.span };
                    let slip = cut(key, value, sources).or_else(|| empty(key, value));
                    if let Some(slip) = slip
                        && !diags.has_errors_within(entry)
                    {
                        diags.push_slip(slip);
                    }
                    check(std::slice::from_ref(value), sources, diags);
                }
            }
            _ => {}
        }
    }
}

fn empty(key: &Sp<String>, value: &Tree) -> Option<Diagnostic> {
    let is_empty = match &value.value {
        Node::Null => LIMITS.split(' ').any(|limit| limit == key.value),
        other => (other.says_nothing() || other.text() == Some("")) && CONDITIONS.contains(&key.as_str()),
    };
    is_empty.then(|| {
        Diagnostic::error("empty-value", key.span, format!("`{}` has no value", key.value))
            .label("would have no effect")
            .help("give it a value, or remove the key")
    })
}

/// `line: error #5`. A comment that is meant has a space after its `#`, or more than one before it.
fn cut(key: &Sp<String>, value: &Tree, sources: &Sources) -> Option<Diagnostic> {
    let text = TEXTS.contains(&key.as_str()).then(|| &sources.get(value.span.source).text)?;
    let written = text.get(value.span.range())?;
    let is_plain = value.value.text().unwrap_or_default() == written;
    let rest = text[value.span.end as usize..].lines().next()?.trim_end();
    rest.strip_prefix(" #").filter(|word| is_plain && word.starts_with(|c: char| !c.is_whitespace()))?;
    let at = value.span.end as usize;
    let whole = format!("{written}{rest}").trim().replace('\'', "''");
    let message = format!("`#` starts a comment, and cuts `{}` short", key.value);
    let help = format!("quote the value: '{whole}'; if it is a comment, put a space after `#`");
    Some(Diagnostic::error("cut-by-comment", Span::new(value.span.source, at + 1..at + rest.len()), message).help(help))
}
