//! Rewrites what wikis put in place of Markdown: `<pre>` for a fence, and a no-break space or none after the `#` of a heading.

use std::sync::LazyLock;

use regex::Regex;

use super::commands::unindented;

/// A block that has its lines to itself: the indent, and the content.
static PRE: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r"(?is)\A([ \t]*)<pre(?:\s[^>]*)?>(.*?)</pre>[ \t]*(?:\n|\z)").expect("a valid pattern")
});

static CODE: LazyLock<Regex> = LazyLock::new(|| Regex::new(r"(?i)</?code(?:\s[^>]*)?>").expect("a valid pattern"));

pub(super) fn as_markdown(page: &str) -> String {
    let mut markdown = String::new();
    let mut rest = page;
    let mut is_fenced = false;
    // without an end, each `<pre>` would search the rest of the page
    let mut may_end = true;
    while let Some(line) = rest.split_inclusive('\n').next() {
        let start = line.trim_start();
        is_fenced ^= start.starts_with("```") || start.starts_with("~~~");
        if !is_fenced && may_end && start.get(..4).is_some_and(|tag| tag.eq_ignore_ascii_case("<pre")) {
            let found = PRE.captures(rest);
            may_end = found.is_some();
            if let Some(found) = found.filter(|found| !found[2].contains("```") && !found[2].contains("</pre>")) {
                markdown.push_str(&fenced(&found[1], &found[2]));
                rest = &rest[found[0].len()..];
                continue;
            }
        }
        let (signs, words) = line.split_at(line.len() - line.trim_start_matches('#').len());
        let lacks_space = words.starts_with('\u{a0}') || signs.len() > 1 && words.starts_with(char::is_uppercase);
        if !is_fenced && !signs.is_empty() && lacks_space {
            markdown.extend([signs, " ", words.trim_start_matches('\u{a0}')]);
        } else {
            markdown.push_str(line);
        }
        rest = &rest[line.len()..];
    }
    markdown
}

fn fenced(indent: &str, html: &str) -> String {
    let entities = [("&lt;", "<"), ("&gt;", ">"), ("&quot;", "\""), ("&#39;", "'"), ("&nbsp;", " "), ("&amp;", "&")];
    let code =
        entities.iter().fold(CODE.replace_all(html, "").into_owned(), |code, (name, sign)| code.replace(name, sign));
    let code = unindented(&code.lines().collect::<Vec<_>>());
    let lines = ["```"].into_iter().chain(code.trim_matches('\n').lines()).chain(["```"]);
    lines.flat_map(|line| [indent, line, "\n"]).collect()
}
