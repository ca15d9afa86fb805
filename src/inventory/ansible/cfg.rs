//! The syntax of `ansible.cfg`, which is that of Python's `configparser`. Pure.

use std::collections::HashMap;

use refloat_base::diag::Diagnostics;
use refloat_base::span::{SourceId, Span};
use refloat_text::Sp;

/// The values of a file, by section and key.
#[derive(Default)]
pub(super) struct Cfg(HashMap<(String, String), Sp<String>>);

impl Cfg {
    /// A line that Ansible would refuse is a warning, since most of the file means nothing to refloat.
    pub(super) fn parse(source: SourceId, text: &str, diags: &Diagnostics) -> Self {
        let mut values = HashMap::<_, Sp<String>>::new();
        let mut section = None;
        let mut end = 0;
        // the last key, and its indent: a deeper line continues its value
        let mut open = None;
        for whole in text.split_inclusive('\n') {
            let indent = whole.len() - whole.trim_start().len();
            let line = without_comment(whole);
            let span = Span::new(source, end + indent..end + indent + line.len());
            end += whole.len();
            if line.is_empty() {
                continue;
            }
            open = open.filter(|(_, outer)| indent > *outer);
            if let Some(value) = open.as_ref().and_then(|(key, _)| values.get_mut(key)) {
                value.value.extend(["\n", line]);
            } else if let Some((name, _)) = line.strip_prefix('[').and_then(|rest| rest.rsplit_once(']')) {
                section = Some(name);
            } else if let (Some(section), Some((key, value))) = (section, line.split_once(['=', ':'])) {
                let key = (section.to_owned(), key.trim().to_lowercase());
                values.insert(key.clone(), Sp::new(value.trim().to_owned(), span));
                open = Some((key, indent));
            } else {
                let help = "write `key = value` below a section such as `[defaults]`";
                diags.warning("inventory-ignored", span, "this line is ignored").help(help);
            }
        }
        Self(values)
    }

    /// A value without the quotes around it. An empty one is none.
    pub(super) fn get(&self, section: &str, key: &str) -> Option<Sp<String>> {
        let value = [section, "DEFAULT"].iter().find_map(|section| self.0.get(&((*section).into(), key.into())))?;
        let text = value.trim();
        let unquoted = ['"', '\''].iter().find_map(|quote| text.strip_prefix(*quote)?.strip_suffix(*quote));
        Some(Sp::new(unquoted.unwrap_or(text).to_owned(), value.span)).filter(|value| !value.is_empty())
    }
}

/// `#` starts a comment only at the start of a line, and `;` also after a space.
fn without_comment(line: &str) -> &str {
    let line = line.trim();
    let mut starts = line.match_indices(';').map(|(at, _)| &line[..at]);
    let before = starts.find(|before| before.is_empty() || before.ends_with(char::is_whitespace));
    if line.starts_with('#') { "" } else { before.unwrap_or(line).trim_end() }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_value_is_what_python_reads() {
        for (text, value) in [
            ("[s]\nkey = a ; note\n", Some("a")),
            ("[s]\nkey = a;b # c\n", Some("a;b # c")),
            ("[s] # note\nKEY: a=b\n", Some("a=b")),
            ("[s]\n  key = 'a b'\n  other = c\n", Some("a b")),
            ("[s]\nkey =\n  a,\n  # note\n\n  [b]\nother = c\n", Some("a,\n[b]")),
            ("[DEFAULT]\nkey = a\n[s]\n", Some("a")),
            ("[s]\n;key = a\n#key = b\n[t]\nkey = c\n", None),
            ("[s]\nkey =\n", None),
        ] {
            let diags = Diagnostics::new();
            let found = Cfg::parse(SourceId(0), text, &diags).get("s", "key");
            assert_eq!((found.as_ref().map(|found| found.as_str()), diags.into_sorted().len()), (value, 0), "{text}");
        }
    }

    #[test]
    fn a_wrong_line_is_named_and_the_others_count() {
        let diags = Diagnostics::new();
        let cfg = Cfg::parse(SourceId(0), "early = 1\n[s]\nword\nkey = a\n", &diags);
        assert_eq!((cfg.get("s", "key").expect("set").as_str(), diags.into_sorted().len()), ("a", 2));
    }
}
