//! Splits a page at its headings, its commands, and the items of its long numbered lists.

use std::collections::HashSet;
use std::ops::Range;

use indexmap::IndexMap;
use pulldown_cmark::{CodeBlockKind, Event, LinkType, Options, Parser, Tag, TagEnd};

use super::commands::{Commands, unindented};

/// From so many items on, a numbered list is a procedure.
const LONG_LIST: usize = 4;

/// A page in pieces.
#[derive(Default)]
pub(super) struct Outline {
    /// Its only heading of the first level, or the `title` of its front matter.
    pub title: Option<String>,
    /// Its front matter, and pieces that tell the reader nothing to do.
    pub description: String,
    /// The first has no heading.
    pub sections: Vec<Section>,
}

/// A heading, and what stands below it up to the next one.
#[derive(Default)]
pub(super) struct Section {
    /// From 1; 0 without a heading.
    pub level: usize,
    /// As it is written, on one line.
    pub title: String,
    /// The same without markup.
    pub words: String,
    pub blocks: Vec<Block>,
}

pub(super) enum Block {
    /// Markdown as it is written.
    Prose(String),
    Commands(Commands),
}

pub(super) fn read(page: &str) -> Outline {
    let (front_matter, body) = front_matter(page);
    let mut cutter =
        Cutter { page: body, done: 0, links: IndexMap::new(), asides: Vec::new(), sections: vec![Section::default()] };
    let mut events = Parser::new_ext(body, Options::ENABLE_TABLES).into_offset_iter().peekable();
    let procedures = procedures(body);
    let (mut depth, mut in_procedure, mut opens_text) = (0_usize, false, false);
    while let Some((event, range)) = events.next() {
        let is_first = std::mem::replace(&mut opens_text, matches!(event, Event::Start(Tag::Paragraph | Tag::Item)));
        match event {
            Event::Start(Tag::List(_)) if depth == 0 => in_procedure = procedures.contains(&range.start),
            Event::Start(Tag::Item) if depth == 1 && in_procedure => cutter.cut_above(range.start),
            Event::End(TagEnd::List(_)) if depth == 1 && in_procedure => {
                cutter.cut(&(range.end..range.end));
                in_procedure = false;
            }
            _ => {}
        }
        match event {
            // in a list or a quote, a heading is a part of that
            Event::Start(Tag::Heading { level, .. }) if depth == 0 => {
                let words = without_anchor(&text_until(&mut events, TagEnd::Heading(level)));
                cutter.cut(&range);
                let title = without_anchor(&heading(&body[range]));
                cutter.sections.push(Section { level: level as usize, title, words, blocks: Vec::new() });
            }
            Event::Start(Tag::CodeBlock(kind)) => {
                let code = text_until(&mut events, TagEnd::CodeBlock);
                let info = match kind {
                    CodeBlockKind::Fenced(_) => body[range.clone()].lines().next().unwrap_or_default(),
                    CodeBlockKind::Indented => "",
                };
                if let Some(commands) = Commands::of(info.trim().trim_start_matches(['`', '~']).trim(), &code) {
                    cutter.cut(&range);
                    cutter.add(Block::Commands(commands));
                }
            }
            Event::Code(code) if is_first => {
                let is_alone = matches!(events.peek(), Some((Event::End(TagEnd::Paragraph | TagEnd::Item), _)));
                // one word is rather a name, if it is a path or stands in a list
                let is_name = !code.contains(' ') && (depth > 1 || !code.bytes().all(|b| b.is_ascii_lowercase()));
                if is_alone
                    && !is_name
                    && let Some(commands) = Commands::of("", &code)
                {
                    cutter.cut_above(range.start);
                    cutter.cut(&range);
                    cutter.add(Block::Commands(commands));
                }
            }
            Event::Start(tag) => {
                depth += 1;
                if let Tag::Link { link_type, id, dest_url, .. } | Tag::Image { link_type, id, dest_url, .. } = tag
                    && matches!(link_type, LinkType::Reference | LinkType::Collapsed | LinkType::Shortcut)
                {
                    cutter.links.insert(id.into_string(), dest_url.into_string());
                }
            }
            Event::End(_) => depth = depth.saturating_sub(1),
            _ => {}
        }
    }
    cutter.cut(&(body.len()..body.len()));
    let mut sections = cutter.sections;
    let title = take_title(&mut sections).or_else(|| title_in(front_matter));
    let parts = std::iter::once(front_matter).chain(cutter.asides.iter().map(String::as_str));
    let description = parts.filter(|part| !part.is_empty()).collect::<Vec<_>>().join("\n\n");
    Outline { title, description, sections }
}

/// Start offsets of the long numbered lists that are not nested in a list or quote.
fn procedures(page: &str) -> HashSet<usize> {
    let (mut starts, mut depth, mut items) = (HashSet::new(), 0_usize, 0);
    for (event, range) in Parser::new_ext(page, Options::ENABLE_TABLES).into_offset_iter() {
        match event {
            Event::Start(tag) => {
                items = if depth == 0 { 0 } else { items + usize::from(depth == 1 && tag == Tag::Item) };
                depth += 1;
            }
            Event::End(tag) => {
                depth = depth.saturating_sub(1);
                if depth == 0 && tag == TagEnd::List(true) && items >= LONG_LIST {
                    starts.insert(range.start);
                }
            }
            _ => {}
        }
    }
    starts
}

struct Cutter<'a> {
    page: &'a str,
    /// Start offset of the text not yet assigned to a block.
    done: usize,
    /// The targets of its reference links, by label.
    links: IndexMap<String, String>,
    /// Pieces that are no steps.
    asides: Vec<String>,
    sections: Vec<Section>,
}

impl Cutter<'_> {
    /// Makes prose of all that stands before a heading or commands, and goes on behind them.
    fn cut(&mut self, at: &Range<usize>) {
        let mut prose = tidy(&self.page[self.done..at.start.max(self.done)]);
        self.done = at.end.max(self.done);
        // a step is shown alone, so it needs the targets of its links
        let links = std::mem::take(&mut self.links).into_iter().take(100);
        let targets = links.map(|(label, target)| format!("\n[{label}]: {target}"));
        let missing: String = targets.filter(|line| line.len() < 1000 && !prose.contains(&line[1..])).collect();
        if !missing.is_empty() {
            prose.extend(["\n", &missing]);
        }
        if prose.lines().all(is_markup) {
            self.asides.push(prose);
        } else {
            self.add(Block::Prose(prose));
        }
    }

    /// Makes prose of all that stands above the line of this byte.
    fn cut_above(&mut self, byte: usize) {
        let line = self.page.as_bytes()[..byte].iter().rposition(|b| *b == b'\n').map_or(0, |end| end + 1);
        self.cut(&(line..line));
    }

    fn add(&mut self, block: Block) {
        self.sections.last_mut().expect("the first section is always there").blocks.push(block);
    }
}

/// Whether a line shows nothing on the page: it is empty, the target of a link, or a closing tag.
fn is_markup(line: &str) -> bool {
    line.is_empty() || is_link_target(line) || line.starts_with("</") && line.find('>') == Some(line.len() - 1)
}

pub(super) fn is_link_target(line: &str) -> bool {
    line.starts_with('[') && line.split_once("]: ").is_some_and(|(_, target)| !target.trim().contains(' '))
}

/// The text of the events up to the end of an element.
fn text_until<'a>(events: &mut impl Iterator<Item = (Event<'a>, Range<usize>)>, end: TagEnd) -> String {
    let mut text = String::new();
    for (event, _) in events.take_while(|(event, _)| *event != Event::End(end)) {
        match event {
            Event::Text(part) | Event::Code(part) => text.push_str(&part),
            Event::SoftBreak | Event::HardBreak => text.push(' '),
            _ => {}
        }
    }
    text
}

/// A heading without its `#` or its underline.
fn heading(written: &str) -> String {
    let written = written.trim();
    let mut words: Vec<&str> = match written.rsplit_once('\n') {
        Some((above, _)) => above.split_whitespace().collect(),
        None => written.trim_start_matches('#').split_whitespace().collect(),
    };
    words.pop_if(|last| last.bytes().all(|b| b == b'#'));
    words.join(" ")
}

/// A heading without the `{#name}` at its end, which is only the target of links.
fn without_anchor(heading: &str) -> String {
    let is_name = |name: &str| !name.is_empty() && name.chars().all(|c| c.is_alphanumeric() || "-_.:".contains(c));
    match heading.strip_suffix('}').and_then(|rest| rest.rsplit_once(" {#")) {
        Some((words, name)) if is_name(name) => words.to_owned(),
        _ => heading.to_owned(),
    }
}

/// Lines without their common indent, and without the empty lines and rules around them.
fn tidy(text: &str) -> String {
    let says_something = |line: &&str| line.contains(|c: char| !c.is_whitespace() && !">-*_".contains(c));
    let mut lines: Vec<&str> = text.lines().map(str::trim_end).skip_while(|line| !says_something(line)).collect();
    lines.truncate(lines.iter().rposition(says_something).map_or(0, |last| last + 1));
    unindented(&lines)
}

/// The settings between `---` or `+++` at the top of a page, and the rest of it.
fn front_matter(page: &str) -> (&str, &str) {
    let split = |mark: &str| {
        let rest = page.strip_prefix(mark)?.trim_start_matches(' ').strip_prefix('\n')?;
        rest.lines().next().filter(|first| first.contains([':', '=']))?;
        let mut ends = rest.match_indices('\n').map(|(at, _)| at);
        let end = ends.find(|at| rest[at + 1..].lines().next().is_some_and(|line| line.trim_end() == mark))?;
        Some((&rest[..end], &rest[end + 1 + mark.len()..]))
    };
    ["---", "+++"].into_iter().find_map(split).unwrap_or(("", page))
}

fn title_in(front_matter: &str) -> Option<String> {
    let title =
        front_matter.lines().find_map(|line| line.strip_prefix("title")?.trim_start().strip_prefix([':', '=']))?;
    Some(title.trim().trim_matches(['"', '\'']).to_owned()).filter(|title| title.contains(char::is_alphanumeric))
}

/// Takes the heading of the whole page away; what stands below it belongs to the start.
fn take_title(sections: &mut Vec<Section>) -> Option<String> {
    let [_, first, others @ ..] = sections.as_slice() else { return None };
    if first.level > 1 || first.title.is_empty() || others.iter().any(|other| other.level == 1) {
        return None;
    }
    let Section { title, blocks, .. } = sections.remove(1);
    sections[0].blocks.extend(blocks);
    Some(title)
}
