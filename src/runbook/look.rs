//! Decodes the entries of a `look`: probes whose answers a person reads.

use refloat_action::probe::{PROBE_KEYS, Probe};
use refloat_base::diag::Diagnostics;
use refloat_text::{self as text, Node, Sp, Tree};

/// The name of the only entry, if the step is just a command.
pub const ONLY_ENTRY: &str = "value";

/// The entries by their names. `None` after a reported error.
pub(super) fn entries(tree: &Tree, diags: &Diagnostics) -> Option<Vec<(Sp<String>, Tree)>> {
    if tree.value.text().is_some() {
        return Some(vec![(Sp::new(ONLY_ENTRY.to_owned(), tree.span), tree.clone())]);
    }
    let entries: indexmap::IndexMap<Sp<String>, Tree> = text::decode(tree, diags)?;
    // in `look: { command: df, parse: table }`, `table` would run as a command
    let is_option = |name: &str| PROBE_KEYS.contains(&name) && !Probe::is_kind(name);
    if let Some((name, _)) =
        entries.iter().find(|(name, entry)| is_option(name) && !matches!(entry.value, Node::Map(_)))
    {
        diags
            .error(
                "wrong-type",
                name.span,
                format!("`{}` is a key of a probe, and a look has a name for each", name.value),
            )
            .help("write for example `look: { usage: { command: df, parse: table } }`");
        return None;
    }
    Some(entries.into_iter().collect())
}

/// Decodes a probe, or a text as a command.
pub(super) fn entry(tree: &Tree, diags: &Diagnostics) -> Option<Probe> {
    let probe = match tree.value.text() {
        Some(url) if url.starts_with("http://") || url.starts_with("https://") => {
            diags.error("wrong-value", tree.span, "expected a command, found a URL").help("write `{ http: URL }`");
            return None;
        }
        Some(_) => {
            let command = (Sp::new("command".to_owned(), tree.span), tree.clone());
            Probe::decode(&Sp::new(Node::Map(vec![command]), tree.span), diags)?
        }
        None => Probe::decode_whole(tree, diags)?,
    };
    if let Some(span) = text::key_span(tree, "optional") {
        diags
            .error("no-effect", span, "`optional` cannot be used in a `look`")
            .help("remove it: a look shows each failure and goes on; `ok_codes` and `ok_status` accept one as a value");
    }
    Some(Probe { in_look: true, ..probe })
}
