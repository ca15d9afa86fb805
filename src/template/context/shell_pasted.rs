//! Detects artifacts in commands copied from wikis, word processors and terminals, which change their meaning to a shell. Each
//! is a mistake that shows the corrected line.

use std::collections::HashSet;
use std::ops::Range;

use super::shell_script::{ShellScript, is_among};
use super::shell_session::{SessionLine, is_output, session};
use crate::placeholder::{Placeholder, Placeholders};
use crate::problem::TemplateProblem;
use refloat_base::words::shorten;
use refloat_text::pasted::{fence, invisible};

/// The most leftovers of one kind that are looked at in a text.
const MOST: usize = 200;

/// Commands whose arguments are text for people, or patterns: any sign may be meant there.
const TAKE_TEXT: &str = "awk echo egrep grep jq logger perl printf sed tr wall";

/// Commands that look for a text.
const SEARCH: &str = "egrep grep sed";

/// Programs whose long options have one dash.
const ONE_DASH: &str = "consul find go java nomad openssl terraform vault";

/// One leftover, and what should stand there.
struct Leftover {
    code: &'static str,
    range: Range<usize>,
    message: String,
    /// Advice to give first; may be empty.
    advice: String,
    instead: String,
}

impl Leftover {
    fn new(code: &'static str, range: Range<usize>, message: impl Into<String>, instead: &str) -> Self {
        Self { code, range, message: message.into(), advice: String::new(), instead: instead.to_owned() }
    }

    fn character(at: usize, c: char, what: &str, instead: &str) -> Self {
        let message = format!("{what} (U+{:04X}) in a command", u32::from(c));
        Self::new("pasted-character", at..at + c.len_utf8(), message, instead)
    }

    fn placeholder(found: &Placeholder<'_>, source: &str) -> Self {
        let message = format!("`{}` is a placeholder", &source[found.range.clone()]);
        let name = found.name();
        let instead = format!("{{{{params.{name}}}}}");
        let advice = format!("declare the param `{name}`, and ");
        Self { advice, ..Self::new("pasted-placeholder", found.range.clone(), message, &instead) }
    }
}

impl ShellScript {
    /// The leftovers of copying it from a page.
    pub fn leftovers(&self) -> Vec<TemplateProblem> {
        self.leftovers.get_or_init(|| self.find_leftovers()).clone()
    }

    fn find_leftovers(&self) -> Vec<TemplateProblem> {
        let mut all = self.foreign_lines();
        // report nothing else on a line that must be removed
        let gone: Vec<_> = all.iter().map(|found| found.range.clone()).collect();
        let more = self.characters().chain(self.placeholders()).chain(self.line_breaks());
        let stays = |at: usize| !gone.iter().any(|line| line.contains(&at));
        let next_line = |found: &Leftover| found.range.end + usize::from(found.code == "lost-line-break");
        all.extend(more.filter(|found| stays(found.range.start) && stays(next_line(found))));
        problems(&self.source, all)
    }

    /// Whether the shell reads this place outside of quotes, comments and here-documents.
    fn is_bare(&self, at: usize) -> bool {
        self.bare.binary_search(&at).is_ok()
    }

    fn is_quoted(&self, at: usize) -> bool {
        self.quotes.iter().any(|quote| quote.contains(&at))
    }

    /// The command that has this place.
    pub fn program(&self, at: usize) -> &str {
        let begun = self.commands.iter().filter(|command| command.words[0].at <= at);
        let words = begun.max_by_key(|command| command.words[0].at).map_or(&[][..], |command| command.call());
        words.iter().map(super::word::ShellWord::program).find(|name| !is_among("$ sudo", name)).unwrap_or_default()
    }

    fn takes_text(&self, at: usize) -> bool {
        is_among(TAKE_TEXT, self.program(at))
    }

    /// Each line with its place, and whether a command may begin there.
    fn lines(&self) -> impl Iterator<Item = (usize, &str, bool)> {
        self.source.split('\n').scan(0, |next, line| {
            let at = std::mem::replace(next, *next + line.len() + 1);
            Some((at, line, self.is_bare(at) && !self.source[..at].ends_with("\\\n")))
        })
    }

    /// Prompts, output and fences.
    fn foreign_lines(&self) -> Vec<Leftover> {
        let session = session(&self.source, false).unwrap_or_default();
        let is_prompt =
            |line: &SessionLine<'_>| matches!(line, SessionLine::Typed { prompt, .. } if !prompt.is_empty());
        // a here-document may have prompts
        let has_prompts = self.lines().zip(&session).any(|((.., begins), line)| begins && is_prompt(line));
        let mut found = Vec::new();
        for (n, (at, line, begins)) in self.lines().enumerate() {
            let whole = at + line.len() - line.trim_start().len()..at + line.len();
            let output = || Leftover::new("pasted-output", whole.clone(), "this line is output, and would be run", "");
            let in_session = if has_prompts { session.get(n) } else { None };
            match in_session {
                // the first fence opens backticks, so the second is not bare
                _ if fence(line) && (begins || found.iter().any(|first: &Leftover| first.code == "pasted-fence")) => {
                    found.push(Leftover::new("pasted-fence", whole.clone(), "a Markdown fence in a command", ""));
                }
                Some(SessionLine::Typed { prompt, .. }) if !prompt.is_empty() => {
                    let message = format!("`{}` is a prompt", prompt.trim());
                    found.push(Leftover::new("pasted-prompt", whole.start..at + prompt.len(), message, ""));
                }
                Some(SessionLine::Printed(_)) => found.push(output()),
                None if begins && is_output(line) => found.push(output()),
                _ => {}
            }
            if found.len() >= MOST {
                break;
            }
        }
        found
    }

    fn characters(&self) -> impl Iterator<Item = Leftover> {
        let suspects = self.source.char_indices().filter(|(_, c)| invisible(*c).is_some() || is_typographic(*c));
        suspects.take(MOST).filter_map(|(at, c)| {
            let before = &self.source[..at];
            let after = &self.source[at + c.len_utf8()..];
            let counts = match invisible(c) {
                Some((_, "")) => self.is_code(at),
                Some(_) => self.is_bare(at),
                None if self.is_bare(at) => is_quote(c) || !self.takes_text(at),
                // JSON or SQL
                None => is_quote(c) && self.is_quoted(at) && !self.takes_text(at) && self.has_curly_syntax(at),
            };
            if counts { character(before, c, after, self.program(at)) } else { None }
        })
    }

    fn has_curly_syntax(&self, at: usize) -> bool {
        let quote = self.quotes.iter().find(|quote| quote.contains(&at));
        let text = quote.and_then(|quote| self.source.get(quote.clone())).unwrap_or_default();
        ["{“", "{ “", "”:", "=‘", "= ‘"].iter().any(|sign| text.contains(sign))
    }

    fn placeholders(&self) -> impl Iterator<Item = Leftover> {
        let all = Placeholders::of(&self.source).in_code(&self.source).into_iter().take(MOST);
        let counts = move |found: &Placeholder<'_>| {
            let at = found.range.start;
            // `sed s/CHANGEME/x/` fills a placeholder in
            let is_sought = !self.source[at..].starts_with('<') && is_among(SEARCH, self.program(at));
            self.is_bare(at) && !is_sought || self.is_quoted(at) && !self.takes_text(at)
        };
        all.filter(counts).map(|found| Leftover::placeholder(&found, &self.source))
    }

    /// A backslash that no longer ends its line, and options on a line of their own without one.
    fn line_breaks(&self) -> impl Iterator<Item = Leftover> {
        let escaped = self.source.match_indices(" \\ ").map(|(at, _)| at + 1).filter(|at| self.is_bare(*at));
        let stray = escaped.take(MOST).filter_map(|at| {
            let rest = self.source[at + 1..].trim_start_matches(' ');
            let range = at..self.source.len() - rest.len();
            if rest.starts_with('\n') {
                let message = "a space follows this backslash, so the command ends here";
                return Some(Leftover::new("lost-line-break", range, message, "\\"));
            }
            // `cut -d \  -f 1` means a space
            let is_meant = range.len() == 3 && is_among("awk column cut paste read sort tr xargs", self.program(at));
            let message = "a line break is lost: this backslash makes a space part of an argument";
            (!is_meant && !rest.is_empty()).then(|| Leftover::new("lost-line-break", range, message, ""))
        });
        // the entries of an array are no commands
        let has_array = self.source.contains("=(");
        let is_option = move |word: &str| {
            !has_array && word.starts_with('-') && word.trim_start_matches('-').starts_with(char::is_alphabetic)
        };
        let cut = self.commands.iter().map(|command| &command.words[0]).filter(move |word| is_option(&word.text));
        stray.chain(cut.take(MOST).filter_map(|word| {
            let before = self.source.get(..word.at)?.trim_end_matches([' ', '\t']).strip_suffix('\n')?;
            let message =
                format!("the command ends here, and `{}` on the next line would be run as a program", word.text);
            let last = before.char_indices().next_back().filter(|(at, c)| *c != '\n' && self.is_code(*at))?;
            let instead = format!("{} \\", last.1);
            let is_stray = before.trim_end().ends_with('\\');
            (!is_stray).then(|| Leftover::new("lost-line-break", last.0..before.len(), message, &instead))
        }))
    }

    fn is_code(&self, at: usize) -> bool {
        !self.comments.iter().any(|comment| comment.contains(&at))
    }
}

/// The same in one argument of a program. No shell reads it, so it may be any text.
pub fn leftovers_of_argument(word: &str, program: &str) -> Vec<TemplateProblem> {
    if is_among(TAKE_TEXT, program) || word.contains([' ', '\n']) {
        return Vec::new();
    }
    if word == "$" && program == word {
        return vec![TemplateProblem::warning("pasted-prompt", 0..1, "`$` is a prompt").help("remove it")];
    }
    let odd = word.char_indices().filter_map(|(at, c)| {
        let found = character(&word[..at], c, &word[at + c.len_utf8()..], program)?;
        // quotes around an argument belong to YAML
        Some(if is_quote(c) { Leftover { instead: String::new(), ..found } } else { found })
    });
    let placeholders = Placeholders::of(word).in_code(word);
    let placeholders = placeholders.iter().map(|found| Leftover::placeholder(found, word));
    problems(word, odd.take(MOST).chain(placeholders.take(MOST)).collect())
}

fn is_quote(c: char) -> bool {
    "“”„‘’".contains(c)
}

fn is_typographic(c: char) -> bool {
    is_quote(c) || "‐‑‒–—―−".contains(c)
}

/// A character that stands for one of ASCII, or for none.
fn character(before: &str, c: char, after: &str, program: &str) -> Option<Leftover> {
    let at = before.len();
    if let Some((what, instead)) = invisible(c) {
        // emoji and many scripts need joiners
        let joins = matches!(c, '\u{200c}' | '\u{200d}') && before.ends_with(|c: char| !c.is_ascii());
        return (!joins).then(|| Leftover::character(at, c, what, instead));
    }
    if is_quote(c) {
        let is_apostrophe = c == '’' && before.ends_with(char::is_alphabetic) && after.starts_with(char::is_alphabetic);
        let straight = if "‘’".contains(c) { "'" } else { "\"" };
        return (!is_apostrophe).then(|| Leftover::character(at, c, "a curly quote", straight));
    }
    // word processors make one long dash of two short ones, and some of one
    let letters = after.bytes().take_while(|b| b.is_ascii_alphanumeric() || *b == b'-').count();
    let begins = before.is_empty() || before.ends_with(char::is_whitespace);
    let is_long = letters == 0 || (letters > 3 || c == '—' && letters > 1) && !is_among(ONE_DASH, program);
    let was_two = begins && is_long && "–—―".contains(c) && !after.starts_with(|c| c == '-' || is_typographic(c));
    is_typographic(c).then(|| Leftover::character(at, c, "a long dash", if was_two { "--" } else { "-" }))
}

/// One warning for each kind of leftover in a line, and one for lines of output that follow each other.
fn problems(source: &str, mut all: Vec<Leftover>) -> Vec<TemplateProblem> {
    all.sort_by_key(|found| found.range.start);
    all.dedup_by(|later, earlier| later.range.start < earlier.range.end);
    let line_of = |found: &Leftover| source[..found.range.start].rfind('\n').map_or(0, |at| at + 1);
    let mut problems = Vec::new();
    let mut last = "";
    for of_line in all.chunk_by(|one, other| line_of(one) == line_of(other)) {
        let mut line = String::new();
        let mut at = line_of(&of_line[0]);
        for found in of_line {
            line.extend([&source[at..found.range.start], &found.instead]);
            at = found.range.end;
        }
        line.push_str(source[at..].split('\n').next().unwrap_or_default());
        let mut said = HashSet::new();
        for found in of_line {
            let goes_on = std::mem::replace(&mut last, found.code) == found.code && found.code == "pasted-output";
            let kind = found.message.split(" (U+").next();
            if goes_on || !said.insert(kind) {
                continue;
            }
            let help = match line.trim() {
                _ if found.code == "pasted-output" => {
                    "remove the output, or put `#` before each of its lines".to_owned()
                }
                "" => "remove the line".to_owned(),
                line => format!("{}write `{}`", found.advice, shorten(line, 400)),
            };
            problems.push(TemplateProblem::warning(found.code, found.range.clone(), &found.message).help(help));
        }
    }
    problems
}

#[cfg(test)]
mod tests {
    use super::*;

    fn found(source: &str) -> Vec<(&'static str, String)> {
        let all = ShellScript::of_template(source).leftovers();
        all.into_iter().map(|problem| (problem.code, problem.help.unwrap_or_default())).collect()
    }

    #[test]
    fn each_leftover_comes_with_the_corrected_line() {
        for (source, code, line) in [
            ("$ dbctl defrag", "pasted-prompt", "dbctl defrag"),
            ("cd /srv\nada@db-1:~$ ls", "pasted-prompt", "ls"),
            ("[root@db-1 ~]# ls {{params.x}}", "pasted-prompt", "ls {{params.x}}"),
            ("# systemctl restart web", "pasted-prompt", "systemctl restart web"),
            ("dbctl drop <member> --force", "pasted-placeholder", "dbctl drop {{params.member}} --force"),
            ("dbctl drop \"<Member ID>\"", "pasted-placeholder", "dbctl drop \"{{params.member_id}}\""),
            ("rm -f “/srv/old lock”", "pasted-character", "rm -f \"/srv/old lock\""),
            ("curl -d '{“a”: 1}' x", "pasted-character", "curl -d '{\"a\": 1}' x"),
            ("rsync –dry-run –av a b", "pasted-character", "rsync --dry-run -av a b"),
            ("find . –name x", "pasted-character", "find . -name x"),
            ("kubectl exec web — ls", "pasted-character", "kubectl exec web -- ls"),
            ("rm -f a\u{a0}b", "pasted-character", "rm -f a b"),
            ("rm -f '/srv/a\u{200b}'", "pasted-character", "rm -f '/srv/a'"),
            ("dbctl join \\ --force", "lost-line-break", "dbctl join --force"),
            ("dbctl join \\ \n  --force", "lost-line-break", "dbctl join \\"),
            ("dbctl join\n  --force", "lost-line-break", "dbctl join \\"),
        ] {
            let all = found(source);
            let is_it = |(found, help): &(&str, String)| *found == code && help.ends_with(&format!("write `{line}`"));
            assert!(all.len() == 1 && is_it(&all[0]), "{source}: {all:?}");
        }
    }

    #[test]
    fn output_and_fences_have_to_go() {
        let codes = |source| found(source).into_iter().map(|(code, _)| code).collect::<Vec<_>>();
        assert_eq!(codes("```sh\nls\n```"), ["pasted-fence", "pasted-fence"]);
        assert_eq!(codes("$ ls\na <b>\nc"), ["pasted-prompt", "pasted-output"]);
        assert_eq!(codes("ls -l\n-rw-r--r-- 1 ada ada 5 x"), ["pasted-output"]);
        assert_eq!(codes("kubectl get pods\nNAME   READY\nweb-1  1/1"), ["pasted-output"]);
    }

    #[test]
    fn what_is_meant_is_left_alone() {
        for source in [
            "sort <in >out; cat <<EOF >x\n$ <name> “a” –b\n```\nName: x\nEOF",
            "# rm -r /srv/old\nweb clean # see <the page> – “why”",
            "echo \"usage: x <file>\" it’s – done",
            "grep '<title>' x | sed 's/“/\"/'",
            "git commit -m \"fix “it” – now\u{a0}!\"",
            "curl -d '<name>x</name>' y",
            "cut -d \\  -f 1 a\\ b",
            "web start \\\n  --force",
            "case $1 in\n-a) x ;;\n--all) y ;;\nesac",
            "$SHELL -c x\necho 'a\n$ b'",
            "A=1  B=2 web",
            "grep -q CHANGEME x && sed -i s/YOUR_NAME/ada/ x",
            "[ \"$ip\" != '<no value>' ]",
            "echo '👩\u{200d}💻'",
        ] {
            assert_eq!(found(source), [], "{source}");
        }
    }

    #[test]
    fn an_argument_has_leftovers_too() {
        let help =
            |word| leftovers_of_argument(word, "rm").into_iter().filter_map(|found| found.help).collect::<String>();
        assert_eq!(help("–force"), "write `--force`");
        assert_eq!(help("“/srv/a”"), "write `/srv/a`");
        assert!(help("/srv/<name>").ends_with("write `/srv/{{params.name}}`"));
        assert_eq!(help("a “text” – for <people>"), "");
    }
}
