//! Takes from a page what is about all of it: the title, the owner and the description.

use super::markup::has_template_code;
use super::outline::{Block, Outline, Section, has_word, is_item};

/// Words of a paragraph that a run must show, which it does not do with the description.
const WARNINGS: &str = "before careful caution danger don't ensure important must never not sure warning";

#[derive(Default)]
pub(super) struct Head {
    pub title: Option<String>,
    pub owner: Option<String>,
    pub description: String,
    /// Lines that the page does not show, or that a runbook has no use for.
    pub asides: Vec<String>,
}

/// The head, and the sections that become steps. The first of them has no heading.
pub(super) fn split(Outline { front_matter, asides, mut sections }: Outline) -> (Head, Vec<Section>) {
    let mut head = Head { asides: front_matter.lines().map(str::to_owned).collect(), ..Head::default() };
    head.title = head.take_heading(&mut sections).or_else(|| head.take_setting(&["title"]));
    head.owner = head.take_setting(&["owner", "team", "owner_slack"]);
    let mut about = Vec::from_iter(head.take_setting(&["description", "summary"]));
    head.asides.extend(asides);
    let mut kept = Vec::new();
    let mut explained = Vec::new();
    let mut contents = Vec::new();
    for family in families(&sections) {
        let is_prose = family.iter().flat_map(|section| &section.blocks).all(|block| !block.is_typed());
        match family[0].name().as_str() {
            "contents" | "table of contents" if is_prose => contents.extend(family.iter().map(described)),
            _ if is_prose && family[0].explains() => explained.extend(family.iter().map(described)),
            _ => kept.extend_from_slice(family),
        }
    }
    let intro = take_intro(&mut kept);
    // a runbook needs a step
    if !kept.iter().all(Section::is_empty) {
        about.extend(intro.into_iter().chain(explained));
        head.asides.extend(contents);
        sections = kept;
    } else if sections.iter().all(Section::is_empty) {
        let all = head.title.iter().chain(&head.owner).chain(&about).chain(&head.asides);
        sections[0].blocks.extend(all.take(1).cloned().map(Block::Prose));
    }
    head.description = about.join("\n\n");
    (head, sections)
}

impl Head {
    /// Takes a setting of the front matter that has one line, in YAML or TOML.
    fn take_setting(&mut self, keys: &[&str]) -> Option<String> {
        let value = |line: &str| {
            let (key, value) = line.split_once([':', '='])?;
            let value = value.trim();
            let unquoted = ['"', '\''].iter().find_map(|quote| value.strip_prefix(*quote)?.strip_suffix(*quote));
            let is_words = value.contains(char::is_alphanumeric) && !has_template_code(value);
            (is_words && keys.contains(&key.trim_end().to_lowercase().as_str()))
                .then(|| unquoted.unwrap_or(value).to_owned())
        };
        let (at, value) = self.asides.iter().enumerate().find_map(|(at, line)| Some((at, value(line)?)))?;
        self.asides.remove(at);
        Some(value)
    }

    /// Takes the heading of the whole page; what stands below it belongs to the start. None if it is a generator's code.
    fn take_heading(&mut self, sections: &mut Vec<Section>) -> Option<String> {
        let [_, first, others @ ..] = sections.as_slice() else { return None };
        let is_code = has_template_code(&first.title) || first.title.starts_with("{{");
        let is_above_all =
            others.iter().all(|other| other.level > first.level) && (first.level == 1 || !others.is_empty());
        if first.title.is_empty() || !is_code && (first.explains() || first.is_numbered()) {
            return None;
        }
        if !is_code && !is_above_all {
            let has_other_title = self.asides.iter().any(|line| line.starts_with("title"));
            return (first.level == 1 && !has_other_title).then(|| first.title.clone());
        }
        let Section { title, blocks, .. } = sections.remove(1);
        sections[0].blocks.extend(blocks);
        if is_code {
            self.asides.push(title);
            return None;
        }
        Some(title)
    }
}

/// The start of the page, and each outermost section with those below it.
fn families(sections: &[Section]) -> Vec<&[Section]> {
    let (start, mut rest) = sections.split_at(1);
    let mut all = vec![start];
    while let [first, later @ ..] = rest {
        let (family, others) = rest.split_at(1 + later.iter().take_while(|other| other.level > first.level).count());
        all.push(family);
        rest = others;
    }
    all
}

/// A section as a part of the description.
fn described(section: &Section) -> String {
    let prose = section.blocks.iter().filter_map(Block::prose).collect::<Vec<_>>().join("\n\n");
    let is_block = is_item(&prose) || ["```", "~~~", ">", "|", " "].iter().any(|start| prose.starts_with(start));
    let gap = if is_block { "\n\n" } else { " " };
    format!("{}:{gap}{prose}", section.title.trim_end_matches(':')).trim_end().to_owned()
}

/// Takes the plain paragraphs with which the page begins. Where steps follow without a heading, that is one at most.
fn take_intro(sections: &mut [Section]) -> Option<String> {
    let is_whole_page = sections.len() == 1;
    let blocks = &mut sections[0].blocks;
    let has_commands = blocks.iter().any(|block| block.prose().is_none());
    let leads_in = matches!(blocks.get(1), Some(Block::Commands(_)));
    if leads_in {
        return None;
    }
    let Some(Block::Prose(prose)) = blocks.first_mut() else { return None };
    let paragraphs: Vec<&str> = prose.split("\n\n").collect();
    let is_plain = |words: &&&str| {
        let is_sentences = words.starts_with(char::is_alphabetic) && !words.ends_with(':');
        is_sentences && !words.lines().any(is_item) && !has_word(words, WARNINGS)
    };
    // the targets of its links stay with a paragraph
    let most = if prose.contains("\n[") {
        0
    } else if is_whole_page || has_commands {
        1
    } else {
        paragraphs.len()
    };
    let (intro, rest) = paragraphs.split_at(paragraphs.iter().take(most).take_while(is_plain).count());
    let intro = intro.join("\n\n");
    let rest = rest.join("\n\n");
    *prose = rest;
    blocks.retain(|block| block.prose() != Some(""));
    Some(intro).filter(|intro| !intro.is_empty())
}
