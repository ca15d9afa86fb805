//! Splits a page at its headings and its commands.

use std::ops::Range;

use indexmap::IndexSet;
use pulldown_cmark::{CodeBlockKind, Event, LinkType, Options, Parser, Tag, TagEnd};

use super::commands::{Commands, forbids, heads_bans, unindented};

/// The most bytes before a command that say what it is for.
const NEAR: usize = 400;

/// Headings of sections that explain, and ask for nothing.
const EXPLAINING: &str = "about|background|cause|causes|contact|contact information|contacts|context|description|\
    further reading|impact|introduction|links|meaning|overview|possible cause|possible causes|purpose|references|see also|\
    severity|summary|symptom|symptoms|what it means";

/// A page in pieces.
pub(super) struct Outline {
    pub front_matter: String,
    /// Pieces that the page does not show.
    pub asides: Vec<String>,
    /// The first has no heading.
    pub sections: Vec<Section>,
}

/// A heading, and what stands below it up to the next one.
#[derive(Clone, Default)]
pub(super) struct Section {
    /// From 1; 0 without a heading.
    pub level: usize,
    /// As it is written, on one line.
    pub title: String,
    /// The same without markup.
    pub words: String,
    pub blocks: Vec<Block>,
}

impl Section {
    /// Its words in lower case, without a number or a colon.
    pub(super) fn name(&self) -> String {
        self.words.trim_matches(|sign: char| !sign.is_alphabetic()).to_lowercase()
    }

    pub(super) fn is_empty(&self) -> bool {
        self.title.is_empty() && self.blocks.is_empty()
    }

    /// Whether its heading says that it only explains.
    pub(super) fn explains(&self) -> bool {
        let name = self.name();
        EXPLAINING.split('|').any(|known| known == name)
    }

    pub(super) fn is_numbered(&self) -> bool {
        self.words.trim_start_matches("Step ").starts_with(|first: char| first.is_ascii_digit())
    }

    /// Drops the commands that a sentence only mentions: as a cause, or because a block has them too.
    fn drop_mentions(&mut self) {
        let typed = self.blocks.iter().filter_map(Block::commands).filter(|commands| !commands.is_in_sentence);
        let lines: Vec<String> =
            typed.flat_map(|commands| commands.script.lines().map(str::to_owned)).take(NEAR).collect();
        let explains = self.explains();
        let mut seen = IndexSet::new();
        self.blocks.retain(|block| match block.commands() {
            Some(Commands { script, is_in_sentence: true, .. }) => {
                !explains && !lines.iter().any(|line| line.starts_with(script)) && seen.insert(script.clone())
            }
            _ => true,
        });
    }
}

#[derive(Clone)]
pub(super) enum Block {
    /// Markdown as it is written.
    Prose(String),
    Commands(Commands),
}

impl Block {
    pub(super) fn prose(&self) -> Option<&str> {
        if let Self::Prose(prose) = self { Some(prose) } else { None }
    }

    pub(super) fn commands(&self) -> Option<&Commands> {
        if let Self::Commands(commands) = self { Some(commands) } else { None }
    }

    /// Whether it has commands that no prose repeats.
    pub(super) fn is_typed(&self) -> bool {
        self.commands().is_some_and(|commands| !commands.is_in_sentence)
    }
}

pub(super) fn read(page: &str) -> Outline {
    let (front_matter, body) = front_matter(page);
    let mut cutter = Cutter { page: body, sections: vec![Section::default()], ..Cutter::default() };
    let mut events = Parser::new_ext(body, Options::ENABLE_TABLES).into_offset_iter().peekable();
    let mut depth = 0_usize;
    let mut opens_text = false;
    // the level of a heading that forbids all commands below it, and whether a paragraph forbids those that follow it
    let mut banned_below = None;
    let mut bans_next = false;
    while let Some((event, range)) = events.next() {
        let is_first = std::mem::replace(&mut opens_text, matches!(event, Event::Start(Tag::Paragraph | Tag::Item)));
        let is_alone = is_first && matches!(events.peek(), Some((Event::End(TagEnd::Paragraph | TagEnd::Item), _)));
        match event {
            Event::Start(Tag::List(_) | Tag::CodeBlock(_)) => cutter.end_sentences(cutter.line_of(range.start)),
            Event::End(TagEnd::Paragraph | TagEnd::Item | TagEnd::Table) => cutter.end_sentences(range.end),
            _ => {}
        }
        let is_banned = banned_below.is_some() || bans_next && (is_alone || depth > 1);
        if depth == 1 && matches!(event, Event::End(_)) {
            let words = body[range.clone()].trim_end();
            bans_next = event == Event::End(TagEnd::Paragraph) && words.ends_with(':') && forbids(words);
        }
        match event {
            // in a list or a quote, a heading is a part of that
            Event::Start(Tag::Heading { level, .. }) if depth == 0 => {
                let words = without_anchor(&text_until(&mut events, TagEnd::Heading(level)));
                cutter.cut(&range);
                let title = without_anchor(&heading(&body[range]));
                let section = Section { level: level as usize, title, words, blocks: Vec::new() };
                let own = heads_bans(&section.name()).then_some(section.level);
                (banned_below, bans_next) = (banned_below.filter(|above| *above < section.level).or(own), false);
                cutter.sections.push(section);
            }
            Event::Start(Tag::CodeBlock(kind)) => {
                let code = text_until(&mut events, TagEnd::CodeBlock);
                let info = match kind {
                    CodeBlockKind::Fenced(_) => body[range.clone()].lines().next().unwrap_or_default(),
                    CodeBlockKind::Indented => "",
                };
                let before = cutter.before(range.start).trim_end();
                let lead = before.lines().next_back().unwrap_or_default();
                let commands = Commands::of(info.trim().trim_start_matches(['`', '~']).trim(), &code, lead);
                if let Some(commands) = commands
                    && !is_banned
                    && !forbids(before)
                {
                    cutter.cut_above(cutter.paragraph);
                    cutter.cut(&range);
                    cutter.add(Block::Commands(commands));
                }
            }
            Event::Code(_) | Event::Text(_) if is_banned => {}
            Event::Code(code) if is_alone => {
                // one word is rather a name, if it is a path or stands in a list
                let is_name = !code.contains(' ') && (depth > 1 || !code.bytes().all(|b| b.is_ascii_lowercase()));
                if let Some(commands) = Commands::of("", &code, "")
                    && !is_name
                {
                    cutter.cut_above(range.start);
                    cutter.cut(&range);
                    cutter.add(Block::Commands(commands));
                }
            }
            Event::Code(code) => cutter.in_sentences.extend(Commands::in_sentence(&code, cutter.before(range.start))),
            Event::Text(text) => {
                cutter.in_sentences.extend(Commands::in_words(&text, cutter.before(range.start), is_alone));
            }
            Event::Start(tag) => {
                depth += 1;
                match tag {
                    Tag::Paragraph | Tag::Item | Tag::Table(_) => cutter.paragraph = range.start,
                    Tag::HtmlBlock if depth == 1 && is_comment(&body[range.clone()]) => {
                        cutter.cut(&range);
                        cutter.asides.push(body[range].trim().to_owned());
                    }
                    Tag::Link { link_type, id, dest_url, .. } | Tag::Image { link_type, id, dest_url, .. }
                        if matches!(link_type, LinkType::Reference | LinkType::Collapsed | LinkType::Shortcut) =>
                    {
                        cutter.links.push((range.start, format!("[{id}]: {dest_url}")));
                    }
                    _ => {}
                }
            }
            Event::End(_) => depth = depth.saturating_sub(1),
            _ => {}
        }
    }
    cutter.cut(&(body.len()..body.len()));
    let Cutter { asides, mut sections, .. } = cutter;
    sections.iter_mut().for_each(Section::drop_mentions);
    Outline { front_matter: front_matter.to_owned(), asides, sections }
}

#[derive(Default)]
struct Cutter<'a> {
    page: &'a str,
    /// Start offset of the text not yet assigned to a block.
    done: usize,
    /// Start offset of the last paragraph, item or table.
    paragraph: usize,
    /// The commands in its sentences.
    in_sentences: Vec<Commands>,
    /// The reference links in the text not yet assigned: their offsets and definitions.
    links: Vec<(usize, String)>,
    asides: Vec<String>,
    sections: Vec<Section>,
}

impl<'a> Cutter<'a> {
    /// Makes prose of all that stands before a heading or commands, and goes on behind them.
    fn cut(&mut self, at: &Range<usize>) {
        let mut prose = tidy(&self.page[self.done..at.start.max(self.done)]);
        self.done = at.end.max(self.done);
        let targets_at_end = prose.lines().rev().take_while(|line| line.is_empty() || is_link_target(line));
        let words = prose.len().saturating_sub(targets_at_end.map(|line| line.len() + 1).sum());
        self.asides.extend(Some(prose.split_off(words)).filter(|targets| !targets.is_empty()));
        // a step is shown alone, so it needs the targets of its links
        let links = self.links.drain(..self.links.partition_point(|(start, _)| *start < at.start));
        let targets: IndexSet<String> = links.map(|(_, target)| target).take(100).collect();
        let missing: Vec<String> =
            targets.into_iter().filter(|line| line.len() < 1000 && !prose.contains(line)).collect();
        if !missing.is_empty() {
            prose.extend(["\n\n", &missing.join("\n")]);
        }
        if !prose.lines().all(is_markup) {
            self.add(Block::Prose(prose));
        } else if !prose.is_empty() {
            self.asides.push(prose);
        }
    }

    fn line_of(&self, byte: usize) -> usize {
        self.page.as_bytes()[..byte].iter().rposition(|b| *b == b'\n').map_or(0, |end| end + 1)
    }

    /// Makes prose of all that stands above the line of this byte.
    fn cut_above(&mut self, byte: usize) {
        if byte > self.done {
            let line = self.line_of(byte);
            self.cut(&(line..line));
        }
    }

    /// The words of the last paragraph before this byte.
    fn before(&self, byte: usize) -> &'a str {
        let start = self.paragraph.max(self.done).max(byte.saturating_sub(NEAR)).min(byte);
        &self.page[self.page.ceil_char_boundary(start)..byte]
    }

    /// Adds the commands of a paragraph that ends here, after its words.
    fn end_sentences(&mut self, end: usize) {
        if !self.in_sentences.is_empty() {
            self.cut_above(self.paragraph);
            self.cut(&(end..end));
            for commands in std::mem::take(&mut self.in_sentences) {
                self.add(Block::Commands(commands));
            }
        }
    }

    fn add(&mut self, block: Block) {
        self.sections.last_mut().expect("the first section is always there").blocks.push(block);
    }
}

/// Whether a text has one of these words, in any case.
pub(super) fn has_word(text: &str, words: &str) -> bool {
    let mut own = text.split(|sign: char| !sign.is_alphanumeric() && !"'’_".contains(sign));
    own.any(|own| !own.is_empty() && words.split(' ').any(|word| word.eq_ignore_ascii_case(own)))
}

/// Whether a line begins an item of a list.
pub(super) fn is_item(line: &str) -> bool {
    let rest = line.trim_start().trim_start_matches(|c: char| c.is_ascii_digit());
    matches!(rest.split(' ').next(), Some("." | ")" | "-" | "*" | "+"))
}

fn is_comment(html: &str) -> bool {
    html.trim().strip_prefix("<!--").is_some_and(|rest| rest.find("-->") == Some(rest.len().saturating_sub(3)))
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
    // the rest of an item would be code
    let (inside, after) =
        lines.split_at(lines.iter().take_while(|line| line.is_empty() || line.starts_with(' ')).count());
    let inside = (!inside.is_empty()).then(|| unindented(inside));
    inside.iter().map(String::as_str).chain(after.iter().copied()).collect::<Vec<_>>().join("\n")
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
