//! Builds steps from the blocks of a page. A heading with one block becomes a step, and one with more a group.

use std::collections::{HashMap, HashSet};

use super::outline::{Block, Outline, Section};
use super::params::Params;
use refloat_text as text;

/// The most characters of an id, without its number.
const LONGEST_ID: usize = 40;

/// The most bytes of a paragraph that is only the `why` of the commands below it.
const LONGEST_WHY: usize = 400;

pub(super) struct Step {
    pub id: String,
    /// Empty if it has none.
    pub title: String,
    pub body: Body,
}

pub(super) enum Body {
    /// A template.
    Prose(String),
    Commands {
        why: Option<String>,
        /// The info string of the code fence.
        info: String,
        /// The variables that it reads, and that other steps set.
        foreign: Vec<String>,
        /// A template.
        script: String,
    },
    Group(Vec<Step>),
}

pub(super) fn of(outline: &Outline, params: &mut Params<'_>) -> Vec<Step> {
    let mut maker = Maker { params, ids: HashSet::new(), numbers: HashMap::new() };
    let Some((start, sections)) = outline.sections.split_first() else { return Vec::new() };
    let bodies = maker.bodies(&start.blocks);
    let stem = if sections.is_empty() { "step" } else { "intro" };
    let mut steps = match <[Body; 1]>::try_from(bodies) {
        Ok([body]) => vec![Step { id: maker.id(stem), title: String::new(), body }],
        Err(bodies) => maker.numbered(stem, bodies),
    };
    steps.extend(maker.sections(sections));
    // a page may be nothing but its title
    let all_there_is = outline.title.as_deref().unwrap_or(outline.description.trim());
    if steps.is_empty() && !all_there_is.is_empty() {
        let body = Body::Prose(maker.params.prose(all_there_is));
        steps.push(Step { id: stem.to_owned(), title: String::new(), body });
    }
    steps
}

/// The number of steps that are no groups, and of those that are commands.
pub(super) fn count(steps: &[Step]) -> (usize, usize) {
    let each = steps.iter().map(|step| match &step.body {
        Body::Prose(_) => (1, 0),
        Body::Commands { .. } => (1, 1),
        Body::Group(members) => count(members),
    });
    each.fold((0, 0), |sum, more| (sum.0 + more.0, sum.1 + more.1))
}

struct Maker<'a, 'p> {
    params: &'a mut Params<'p>,
    ids: HashSet<String>,
    /// The last number behind each stem.
    numbers: HashMap<String, usize>,
}

impl Maker<'_, '_> {
    fn sections(&mut self, mut sections: &[Section]) -> Vec<Step> {
        let mut steps = Vec::new();
        while let Some((first, rest)) = sections.split_first() {
            let (below, later) = rest.split_at(rest.iter().take_while(|other| other.level > first.level).count());
            steps.extend(self.section(first, below));
            sections = later;
        }
        steps
    }

    fn section(&mut self, section: &Section, below: &[Section]) -> Option<Step> {
        let (id, title) = (self.id(&section.words), section.title.clone());
        let bodies = self.bodies(&section.blocks);
        let mut members = match <[Body; 1]>::try_from(bodies) {
            Ok([body]) if below.is_empty() => return Some(Step { id, title, body }),
            Ok(one) => self.numbered(&id, one.into()),
            Err(bodies) => self.numbered(&id, bodies),
        };
        members.extend(self.sections(below));
        let body = match members.as_slice() {
            [] if title.is_empty() => return None,
            [] => Body::Prose(self.params.prose(&title)),
            _ => Body::Group(members),
        };
        Some(Step { id, title, body })
    }

    fn bodies(&mut self, blocks: &[Block]) -> Vec<Body> {
        let (mut bodies, mut why) = (Vec::new(), None);
        for (n, block) in blocks.iter().enumerate() {
            match block {
                Block::Prose(text) if matches!(blocks.get(n + 1), Some(Block::Commands(_))) && self.leads_in(text) => {
                    why = Some(text.clone());
                }
                Block::Prose(text) => bodies.push(Body::Prose(self.params.prose(text))),
                Block::Commands(commands) => bodies.push(Body::Commands {
                    why: why.take(),
                    info: commands.info.clone(),
                    foreign: self.params.set_elsewhere(&commands.script),
                    script: self.params.script(&commands.script),
                }),
            }
        }
        bodies
    }

    /// Whether prose only introduces the commands below it. Anything more stays a step when they are automated.
    fn leads_in(&self, prose: &str) -> bool {
        let is_item = |line: &str| {
            line.trim_start().trim_start_matches(|c: char| c.is_ascii_digit()).starts_with(['.', ')', '-', '*'])
        };
        let is_one = prose.lines().skip(1).all(|line| !line.is_empty() && !is_item(line));
        is_one
            && prose.len() <= LONGEST_WHY
            && !prose.starts_with(['>', '|', '`', '~'])
            && !self.params.has_placeholder(prose)
    }

    fn numbered(&mut self, stem: &str, bodies: Vec<Body>) -> Vec<Step> {
        bodies.into_iter().map(|body| Step { id: self.next(stem, 0), title: String::new(), body }).collect()
    }

    /// A new id for a heading.
    fn id(&mut self, words: &str) -> String {
        let mut id = text::slug(words);
        if id.len() > LONGEST_ID {
            id.truncate(id[..=LONGEST_ID].rfind('-').unwrap_or(LONGEST_ID));
        }
        match id.as_str() {
            "" => self.next("step", 0),
            _ if self.ids.insert(id.clone()) => id,
            _ => self.next(&id, 1),
        }
    }

    /// The next free id with a number, which is higher than `above`.
    fn next(&mut self, stem: &str, above: usize) -> String {
        let number = self.numbers.entry(stem.to_owned()).or_insert(above);
        loop {
            *number += 1;
            let id = format!("{stem}-{number}");
            if self.ids.insert(id.clone()) {
                return id;
            }
        }
    }
}
