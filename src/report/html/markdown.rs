//! Renders the Markdown of a runbook's author.
//!
//! The parser never sees a value: a token stands in its place, and the value returns as text. Raw HTML is text too, and an
//! image is a link. Authors also write commands outside of backticks, so globs and backslashes stay as they are.

use std::ops::Range;

use maud::{Markup, PreEscaped, html};
use pulldown_cmark::{Event, LinkType, Options, Parser, Tag, TagEnd};

use super::parts::text;
use refloat_base::percent;
use refloat_view::{QUESTION_LABELS, QuestionParts};

/// A token is the number of its value between these two private characters.
const OPEN: char = '\u{e000}';
const CLOSE: char = '\u{e001}';

/// The paragraphs, lists and other blocks of a text without values, such as a description.
pub fn blocks(markdown: &str) -> Vec<Markup> {
    render(&[markdown], " ").unwrap_or_else(|| vec![html! { p.lines { (text(markdown)) } }])
}

/// The same for a place that takes no blocks. A text of several stays plain.
pub fn inline(markdown: &str) -> Markup {
    paragraph(&[markdown]).unwrap_or_else(|| text(markdown))
}

/// A note or a question. `parts` are its start, as the author's text and values in turn; without them it is plain.
pub fn message(whole: &str, parts: &[String]) -> Markup {
    let parts: Vec<&str> = parts.iter().map(String::as_str).collect();
    let rest = if parts.is_empty() { None } else { after(whole, &parts.concat()) };
    let Some((blocks, rest)) = rest.and_then(|rest| Some((render(&parts, "\n")?, rest))) else {
        return html! { p.lines { (text(whole)) } };
    };
    html! { div.lines.markdown { @for block in blocks { (block) } @if !rest.is_empty() { p { (text(rest)) } } } }
}

/// A question in parts, with its details folded. `act`: whether to show that too.
pub fn question(parts: &QuestionParts, act: bool) -> Markup {
    let [loss, to_do, details] = QUESTION_LABELS.map(|label| label.trim_end_matches(':'));
    let shown = |part: &[String]| {
        let whole = part.concat();
        (!whole.trim().is_empty()).then(|| message(whole.trim(), part))
    };
    html! {
        div.question {
            @if let Some(words) = shown(&parts.act) && act { div.act { (words) } }
            @if let Some(words) = shown(&parts.loss) { div.lost { h3 { (loss) } (words) } }
            @if let Some(words) = shown(&parts.to_do) { div { h3 { (to_do) } (words) } }
            @if let Some(words) = shown(&parts.details) { details.more { summary { (details) } (words) } }
        }
    }
}

/// The first line of a [`message`], for a heading.
pub fn first_line(line: &str, parts: &[String]) -> Markup {
    let mut first = Vec::new();
    for part in parts {
        first.push(part.split('\n').next().unwrap_or_default());
        if part.contains('\n') {
            break;
        }
    }
    match paragraph(&first) {
        Some(paragraph) if after(line, &first.concat()) == Some("") => paragraph,
        _ => text(line),
    }
}

/// The rest of a text that begins with the same words. A long question has lost its empty lines.
fn after<'a>(whole: &'a str, start: &str) -> Option<&'a str> {
    let mut letters = start.chars().filter(|letter| !letter.is_whitespace());
    letters.try_fold(whole, |rest, letter| rest.trim_start().strip_prefix(letter)).map(str::trim)
}

fn paragraph(parts: &[&str]) -> Option<Markup> {
    let [block] = <[Markup; 1]>::try_from(render(parts, " ")?).ok()?;
    Some(PreEscaped(block.0.strip_prefix("<p>")?.strip_suffix("</p>")?.to_owned()))
}

/// None if Markdown would hide a value, as in the title of a link.
fn render(parts: &[&str], line_break: &str) -> Option<Vec<Markup>> {
    let mut writer = Writer::default();
    let source = writer.source(parts);
    for (event, range) in Parser::new_ext(&source, Options::ENABLE_TABLES).into_offset_iter() {
        match event {
            Event::Start(Tag::Emphasis) | Event::End(TagEnd::Emphasis) if !marks_words(&source, &range) => {
                writer.text.push_str(&source[range][..1]);
            }
            Event::Start(Tag::Strong) | Event::End(TagEnd::Strong) if !marks_words(&source, &range) => {
                writer.text.push_str(&source[range][..2]);
            }
            Event::Start(tag) => {
                writer.flush();
                writer.open.push((tag.into_static(), String::new()));
            }
            Event::End(_) => writer.close(),
            Event::Text(words) | Event::Html(words) | Event::InlineHtml(words) => writer.text.push_str(&words),
            Event::Code(code) => {
                writer.flush();
                let code = writer.shown(&code);
                writer.add(html! { code { (code) } });
            }
            Event::SoftBreak => writer.text.push_str(line_break),
            Event::HardBreak => writer.text.push('\n'),
            Event::Rule => {
                writer.flush();
                writer.add(html! { hr; });
            }
            // these extensions are off
            Event::InlineMath(_) | Event::DisplayMath(_) | Event::FootnoteReference(_) | Event::TaskListMarker(_) => {}
        }
    }
    writer.values.iter().all(|value| value.is_shown).then_some(writer.blocks)
}

/// Whether an emphasis is around whole words, unlike those in `/srv/*/a/*`, `'*core*'` and `__init__`.
fn marks_words(source: &str, range: &Range<usize>) -> bool {
    const SIGNS: [char; 2] = ['*', '_'];
    let is_gap = |next: Option<char>, signs: &str| {
        next.is_none_or(|next| next.is_whitespace() || !next.is_ascii() || signs.contains(next))
    };
    let written = &source[range.clone()];
    is_gap(source[..range.start].trim_end_matches(SIGNS).chars().next_back(), "([>|")
        && is_gap(source[range.end..].trim_start_matches(SIGNS).chars().next(), ".,:;!?)]|-")
        && !written.trim_start_matches(SIGNS).starts_with(['.', '/'])
        && (!written.starts_with("__") || written.contains(' '))
}

struct Value {
    text: String,
    is_shown: bool,
}

#[derive(Default)]
struct Writer {
    values: Vec<Value>,
    /// The open elements, each with its HTML so far.
    open: Vec<(Tag<'static>, String)>,
    /// Text with tokens that is not written yet.
    text: String,
    blocks: Vec<Markup>,
}

impl Writer {
    /// The author's text, with tokens for the values and for backslashes.
    fn source(&mut self, parts: &[&str]) -> String {
        let mut source = String::new();
        for pair in parts.chunks(2) {
            let mut letters = pair[0].chars().peekable();
            while let Some(letter) = letters.next() {
                match letter {
                    '\\' if letters.peek() != Some(&'_') => {
                        let escaped = letters.next_if(|next| next.is_ascii_punctuation() && *next != '`');
                        source += &self.token(std::iter::once(letter).chain(escaped).collect());
                    }
                    OPEN | CLOSE => source += &self.token(letter.into()),
                    _ => source.push(letter),
                }
            }
            if let Some(value) = pair.get(1) {
                source += &self.token((*value).to_owned());
            }
        }
        source
    }

    fn token(&mut self, text: String) -> String {
        self.values.push(Value { text, is_shown: false });
        format!("{OPEN}{}{CLOSE}", self.values.len() - 1)
    }

    /// Replaces each token by its value, as `spell` writes that.
    fn filled(&mut self, written: &str, spell: fn(&str) -> String) -> String {
        let mut pieces = written.split(OPEN);
        let mut filled = pieces.next().unwrap_or_default().to_owned();
        for piece in pieces {
            let (number, rest) = piece.split_once(CLOSE).unwrap_or(("", piece));
            if let Some(value) = number.parse().ok().and_then(|number: usize| self.values.get_mut(number)) {
                value.is_shown = true;
                filled += &spell(&value.text);
            }
            filled += rest;
        }
        filled
    }

    fn shown(&mut self, written: &str) -> Markup {
        let filled = self.filled(written, str::to_owned);
        // `text` drops a final line break
        html! { (text(&filled)) @if filled.ends_with('\n') { "\n" } }
    }

    fn add(&mut self, markup: Markup) {
        match self.open.last_mut() {
            Some((_, html)) => html.push_str(&markup.0),
            None => self.blocks.push(markup),
        }
    }

    fn is_in(&self, such: fn(&Tag<'_>) -> bool) -> bool {
        self.open.iter().any(|(tag, _)| such(tag))
    }

    /// Writes the waiting text, with links for the URLs in it.
    fn flush(&mut self) {
        let waiting = std::mem::take(&mut self.text);
        let takes_links = !self.is_in(|tag| is_link(tag) || matches!(tag, Tag::CodeBlock(_) | Tag::HtmlBlock));
        let mut rest = waiting.as_str();
        while let Some(url) = bare_url(rest)
            && takes_links
        {
            let before = self.shown(&rest[..url.start]);
            let words = self.shown(&rest[url.clone()]);
            let link = self.link(&rest[url.clone()], &words).unwrap_or(words);
            self.add(html! { (before) (link) });
            rest = &rest[url.end..];
        }
        if !rest.is_empty() {
            let rest = self.shown(rest);
            self.add(rest);
        }
    }

    fn close(&mut self) {
        self.flush();
        let Some((tag, inner)) = self.open.pop() else { return };
        let inner = PreEscaped(inner);
        let element = match tag {
            Tag::Paragraph | Tag::HtmlBlock => html! { p { (inner) } },
            // the page has its own headings
            Tag::Heading { .. } => html! { p { b { (inner) } } },
            Tag::BlockQuote(_) => html! { blockquote { (inner) } },
            Tag::CodeBlock(_) => html! { pre { code { (PreEscaped(inner.0.trim_end_matches('\n'))) } } },
            Tag::List(Some(first)) => html! { ol start=[(first != 1).then_some(first)] { (inner) } },
            Tag::List(None) => html! { ul { (inner) } },
            Tag::Item => html! { li { (inner) } },
            Tag::Table(_) => html! { table { (inner) } },
            Tag::TableHead => html! { thead { tr { (inner) } } },
            Tag::TableRow => html! { tr { (inner) } },
            Tag::TableCell if self.is_in(|tag| matches!(tag, Tag::TableHead)) && !inner.0.is_empty() => {
                html! { th scope="col" { (inner) } }
            }
            Tag::TableCell => html! { td { (inner) } },
            Tag::Emphasis => html! { em { (inner) } },
            Tag::Strong => html! { strong { (inner) } },
            Tag::Link { link_type: LinkType::Autolink, dest_url, .. } => self.link(&dest_url, &inner).unwrap_or(inner),
            Tag::Link { link_type: LinkType::Email, dest_url, .. } => {
                self.link(&format!("mailto:{dest_url}"), &inner).unwrap_or(inner)
            }
            Tag::Link { dest_url, .. } | Tag::Image { dest_url, .. } => {
                let target = self.shown(&dest_url);
                let link = self.link(&dest_url, if inner.0.is_empty() { &target } else { &inner });
                link.unwrap_or_else(|| html! { (inner) " (" (target) ")" })
            }
            _ => inner,
        };
        self.add(element);
    }

    /// A link, if the author has written its scheme and its host. A value can only name something on that host.
    fn link(&mut self, target: &str, words: &Markup) -> Option<Markup> {
        let (scheme, rest) = target.split_once(':')?;
        let receiver = match scheme.to_ascii_lowercase().as_str() {
            "http" | "https" => rest.strip_prefix("//")?.split(['/', '?', '#']).next()?,
            "mailto" => rest,
            _ => return None,
        };
        if receiver.is_empty() || receiver.contains(OPEN) || self.is_in(is_link) {
            return None;
        }
        let url = self.filled(target, in_url);
        let climbs = target.contains(OPEN) && url.to_ascii_lowercase().replace("%2e", ".").contains("/..");
        // another tab keeps what was typed at a question
        (!climbs).then(|| html! { a href=(url) target="_blank" rel="noopener noreferrer" { (words) } })
    }
}

fn is_link(tag: &Tag<'_>) -> bool {
    matches!(tag, Tag::Link { .. } | Tag::Image { .. })
}

/// Percent-encodes a value. `%` stays, since the author may have used `url()`.
fn in_url(value: &str) -> String {
    percent::encode_path(value.trim_end()).replace("%25", "%")
}

/// The first URL in a text, without the signs of its sentence.
fn bare_url(text: &str) -> Option<Range<usize>> {
    let is_url = |at: &usize| text[*at..].starts_with("http://") || text[*at..].starts_with("https://");
    let start = text.match_indices("http").map(|(at, _)| at).find(is_url)?;
    let word = text[start..].split(|letter: char| letter.is_whitespace() || "<>\"".contains(letter)).next()?;
    let is_sign = |letter: char| ".,:;!?'*]".contains(letter) || letter == ')' && !word.contains('(');
    Some(start..start + word.trim_end_matches(is_sign).len())
}
