//! Detects placeholders in prose: `<name>`, `YOUR_NAME` and `[POD_NAME]`. Ignores HTML tags, redirections and type parameters,
//! which look alike.

use std::collections::HashSet;
use std::ops::Range;
use std::sync::LazyLock;

use regex::Regex;

/// The most characters between the brackets.
const LONGEST: usize = 64;

/// Elements of HTML that often have no closing tag nearby. Any other is known by its closing tag.
const TAGS: &str = "a b blockquote body br center code dd details div dl dt em h1 h2 h3 h4 h5 h6 head hr html i img kbd li \
    ol p pre span strong summary tbody td th thead tr u ul wbr";

/// Words that are not placeholders: markers for empty output, and key names.
const NO_VALUES: &str =
    "cr ctrl empty enter esc idle invalid nil none null pending redacted return snip space tab unknown unnamed";

/// A place where the reader is to fill in a value.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Placeholder<'a> {
    /// With its brackets.
    pub range: Range<usize>,
    /// Without them.
    pub words: &'a str,
}

impl Placeholder<'_> {
    /// Its name as a param: `<Pod name>` is `pod_name`. `value` if it has no Latin letters.
    pub fn name(&self) -> String {
        let mut spaced = String::new();
        for c in self.words.chars() {
            if c.is_ascii_uppercase() && spaced.ends_with(|before: char| before.is_ascii_lowercase()) {
                spaced.push(' ');
            }
            spaced.push(c);
        }
        let slug = refloat_text::slug(&spaced);
        let name = slug.strip_prefix("your-").filter(|rest| refloat_text::is_kebab(rest)).unwrap_or(&slug);
        let name = name.strip_suffix("-here").unwrap_or(name);
        if name.is_empty() { "value".to_owned() } else { name.replace('-', "_") }
    }
}

/// Finds the placeholders in parts of a text.
#[derive(Debug)]
pub struct Placeholders {
    /// The names of its closing tags.
    closed: HashSet<String>,
}

impl Placeholders {
    pub fn of(whole: &str) -> Self {
        let name = |rest: &str| {
            let name = rest.chars().take(LONGEST).take_while(|c| is_inside(*c) && *c != ' ');
            name.collect::<String>().to_lowercase()
        };
        Self { closed: ["</", "&lt;/"].iter().flat_map(|sign| whole.split(sign).skip(1)).map(name).collect() }
    }

    /// Those of a command or other code, in order.
    pub fn in_code<'a>(&self, text: &'a str) -> Vec<Placeholder<'a>> {
        self.find(text, &[("<", ">")])
    }

    /// Those of Markdown, where brackets may be escaped.
    pub fn in_markdown<'a>(&self, text: &'a str) -> Vec<Placeholder<'a>> {
        self.find(text, &[("<", ">"), ("\\<", "\\>"), ("\\<", ">"), ("&lt;", "&gt;"), ("&lt;", ">")])
    }

    fn find<'a>(&self, text: &'a str, brackets: &[(&str, &str)]) -> Vec<Placeholder<'a>> {
        let mut all: Vec<_> = capitals(text).collect();
        for (open, close) in brackets {
            all.extend(text.match_indices(open).filter_map(|(at, _)| self.angled(text, at, open, close)));
        }
        apart(all)
    }

    fn angled<'a>(&self, text: &'a str, at: usize, open: &str, close: &str) -> Option<Placeholder<'a>> {
        let before = &text[..at];
        let rest = &text[at + open.len()..];
        let (length, _) = rest.char_indices().take(LONGEST + 1).find(|(_, c)| !is_inside(*c))?;
        let words = &rest[..length];
        let after = rest[length..].strip_prefix(close)?;
        let is_name = words.starts_with(char::is_alphabetic) && !words.ends_with([' ', '/', ':', '-']);
        let first = words.split(' ').next()?.to_lowercase();
        let is_among = |list: &str, word: &str| list.split(' ').any(|known| known.eq_ignore_ascii_case(word));
        let is_tag = self.closed.contains(&first) || is_among(TAGS, words);
        let is_link = words.contains(":/") || before.ends_with("](") || before.ends_with("]: ");
        let is_other =
            is_tag || is_link || is_among(NO_VALUES, words) || words == "no value" || is_syntax(before, words, after);
        (is_name && !is_other).then(|| Placeholder { range: at..text.len() - after.len(), words })
    }
}

/// Placeholders in order, without those that begin inside an earlier one.
pub fn apart(mut all: Vec<Placeholder<'_>>) -> Vec<Placeholder<'_>> {
    all.sort_by_key(|found| found.range.start);
    all.dedup_by(|later, earlier| later.range.start < earlier.range.end);
    all
}

fn is_inside(c: char) -> bool {
    c.is_alphanumeric() || "_-./: ".contains(c)
}

/// Whether the brackets mean something to a shell, a regular expression or a compiler.
fn is_syntax(before: &str, words: &str, after: &str) -> bool {
    let word = &before[before.trim_end_matches(|c: char| c.is_ascii_alphanumeric()).len()..];
    let is_type =
        word.starts_with(|c: char| c.is_ascii_uppercase()) && word.ends_with(|c: char| c.is_ascii_lowercase());
    // `<size>Gi` and `<count>s` have a unit
    let to_file =
        after.bytes().take(3).filter(u8::is_ascii_lowercase).count() == 3 && !after.starts_with(['-', '_', '.']);
    let redirects =
        words.ends_with(" 2") || words.contains(" -") || after.starts_with("/dev/") || after.starts_with('>');
    is_type || to_file || redirects || before.ends_with(['<', '\\', '?']) || before.ends_with("?P")
}

/// `YOUR_TOKEN`, `TOKEN_HERE`, `CHANGEME` and `[POD_NAME]`, unless they are variables or links.
fn capitals(text: &str) -> impl Iterator<Item = Placeholder<'_>> {
    static CAPITALS: LazyLock<Regex> = LazyLock::new(|| {
        let forms = r"(?-u)\[[A-Z]+(?:_[A-Z0-9]+)+\]|\b(?:YOUR[_-][A-Z0-9_-]*[A-Z0-9]|[A-Z][A-Z0-9_]*_HERE|CHANGE_?ME|REPLACE_?ME)\b";
        Regex::new(forms).expect("a valid pattern")
    });
    let is_free = |found: &regex::Match<'_>| {
        !text[..found.start()].ends_with(|c: char| c.is_alphanumeric() || "${]".contains(c))
            && !text[found.end()..].starts_with(|c: char| c.is_alphanumeric() || "=([".contains(c))
            && !text[found.range().end - 1..].starts_with("]:")
    };
    let all = CAPITALS.find_iter(text).filter(is_free);
    all.map(|found| Placeholder { range: found.range(), words: found.as_str().trim_matches(['[', ']']) })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn names(text: &str) -> Vec<String> {
        Placeholders::of(text).in_code(text).iter().map(Placeholder::name).collect()
    }

    #[test]
    fn the_usual_forms_have_a_name() {
        for (text, name) in [
            ("drop <member> --force", "member"),
            ("ssh web-<Host Name>.example", "host_name"),
            ("resize <newSize>Gi", "new_size"),
            ("truncate <table>;", "table"),
            ("cp <path/to/file> .", "path_to_file"),
            ("login -t YOUR_API_TOKEN", "api_token"),
            ("logs [POD_NAME]", "pod_name"),
            ("logs <YOUR_POD>", "pod"),
            ("ping <имя>", "value"),
        ] {
            assert_eq!(names(text), [name], "{text}");
        }
    }

    #[test]
    fn what_only_looks_like_one_is_none() {
        for text in [
            "sort <in >out",
            "sort <in>out",
            "load <dump 2>&1",
            "cat <<EOF>x",
            "cat <<EOF >x",
            "diff <(a) <(b)>x",
            "a<br>b",
            "<table><tr>x</table>",
            "<details open>x</details>",
            "<a href=\"x\">",
            "<https://example.com>",
            "<ada@example.com>",
            "grep '\\<word\\>'",
            "(?<port>\\d+)",
            "List<String> x",
            "web-1 <none>",
            "YOUR_NAME=1; echo $YOUR_NAME ${YOUR_NAME}",
            "[ERROR] a[MY_KEY] [MY_LINK](x)",
        ] {
            assert!(names(text).is_empty(), "{text}: {:?}", names(text));
        }
    }
}
