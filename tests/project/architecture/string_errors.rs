//! Finds errors that leave their file as strings. It relies on the layout that rustfmt gives.

/// The functions and aliases that other files can use, and whose error is a string. Tests do not count.
pub fn find(source: &str) -> Vec<&str> {
    let source = source.split("#[cfg(test)]\nmod tests {").next().unwrap_or_default();
    let mut found = Vec::new();
    let mut in_trait = false;
    let mut rest = source;
    for line in source.split_inclusive('\n') {
        if line.starts_with(char::is_alphabetic) {
            let has = |word| line.split(' ').any(|own| own == word);
            in_trait = (line.starts_with("pub") && has("trait")) || (line.starts_with("impl") && has("for"));
        }
        let is_public = line.trim_start().starts_with("pub") || (in_trait && !line.starts_with("     "));
        if is_public && let Some((name, result)) = item(line, rest) {
            found.extend(has_string_error(result).then_some(name));
        }
        rest = &rest[line.len()..];
    }
    found
}

/// The name and the type of the function or alias that starts in `line`, the first line of `rest`.
fn item<'a>(line: &str, rest: &'a str) -> Option<(&'a str, &'a str)> {
    let code = line.split("//").next()?;
    let start = [" fn ", " type "].iter().find_map(|keyword| Some(code.find(keyword)? + keyword.len()))?;
    let end = ["{\n", "{}\n", ";\n"].iter().filter_map(|end| rest.find(end)).min()?;
    let signature = rest.get(start..end)?;
    let name = signature.split(['(', '<', ' ']).next()?;
    Some((name, signature.split_once("->").or_else(|| signature.split_once('='))?.1))
}

fn has_string_error(written: &str) -> bool {
    written.match_indices("Result<").any(|(at, result)| {
        let inside = &written[at + result.len()..];
        let mut depth = 0;
        let mut arguments = inside.split(|c| {
            depth += i32::from("<([".contains(c)) - i32::from(">)]".contains(c));
            depth < 0 || (depth == 0 && c == ',')
        });
        let value = arguments.next().unwrap_or_default();
        let error = arguments.next().filter(|_| inside[value.len()..].starts_with(',')).unwrap_or_default().trim();
        error == "String" || error == "&str" || error.ends_with(" str")
    })
}

#[test]
fn finds_string_errors() {
    let source = "\
pub fn plain() -> Result<(), String> {
}
fn private() -> Result<(), String> {
}
pub fn typed(text: &str) -> Result<(String, String), Error> {
}
pub fn value() -> Pair<io::Result<u8>, String> {
}
pub type Alias = Result<u8, String>;
pub trait Seam {
    fn nested(&self) -> BoxFuture<'_, Result<Result<u8, String>, Error>>;
}
impl Thing {
    fn inner(&self) -> Result<u8, String> {
    }
    pub(super) async fn long(
        &self,
    ) -> Result<Vec<u8>, &'static str> {
    }
}
impl FromStr for Thing {
    fn from_str(text: &str) -> Result<Self, String> {
    }
}
";
    assert_eq!(find(source), ["plain", "Alias", "nested", "long", "from_str"]);
}
