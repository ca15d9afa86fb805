//! Builds steps from the blocks of a page. A heading with one step becomes that step, and one with more a group.

use std::collections::{HashMap, HashSet};

use indexmap::IndexSet;

use super::commands::Commands;
use super::outline::{Block, Section, has_word, is_item};
use super::params::{Params, assignments, literal, unset_variables};
use super::reading::{self, Effect};
use refloat_template::ShellScript;
use refloat_text as text;

/// The most characters of an id, without its number.
const LONGEST_ID: usize = 40;

/// The most bytes of a paragraph that is only the `why` of the commands below it.
const LONGEST_WHY: usize = 400;

/// Words by which a page leaves a command to its reader.
const CHOICES: &str =
    "alternative alternatively can could either else if may might option optional optionally otherwise possibly unless";

pub(super) struct Step {
    pub id: String,
    /// Empty if it has none.
    pub title: String,
    pub body: Body,
}

impl Step {
    pub(super) fn command(&self) -> Option<&Command> {
        if let Body::Command(command) = &self.body { Some(command) } else { None }
    }
}

pub(super) enum Body {
    /// Markdown as it is written.
    Note(String),
    Ask {
        /// A template.
        message: String,
        default: Option<String>,
    },
    Command(Command),
    Group(Vec<Step>),
}

pub(super) struct Command {
    pub why: Option<String>,
    /// The info string of the code fence.
    pub info: String,
    /// What it would miss in a shell of its own, such as `$POD`.
    pub lacks: Vec<String>,
    /// A template.
    pub script: String,
    pub kind: Kind,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    /// It only reads, and is valid as a `look`.
    Look,
    /// It changes nothing, but would not do as a `look`.
    Harmless,
    /// It may change something, and the page prescribes it.
    Required,
    /// It may change something, and may be one of several remedies.
    Optional,
}

pub(super) fn of(sections: &[Section], params: &mut Params<'_>) -> Vec<Step> {
    let all = sections.iter().flat_map(|section| &section.blocks).filter_map(Block::commands);
    let changes = all.filter(|commands| reading::effect(&params.script(&commands.script)) == Effect::Unknown);
    let has_several_changes = changes.take(2).count() > 1;
    let mut maker = Maker { params, ids: Ids::default(), has_several_changes, earlier: Earlier::default() };
    let Some((start, sections)) = sections.split_first() else { return Vec::new() };
    let mut steps = maker.steps(&start.blocks, Order::default());
    maker.ids.number(&mut steps, if sections.is_empty() { "step" } else { "intro" });
    steps.extend(maker.sections(sections, Order::default()));
    steps
}

/// The steps that are no groups.
pub(super) fn leaves(steps: &[Step]) -> Vec<&Step> {
    let each =
        steps.iter().map(|step| if let Body::Group(members) = &step.body { leaves(members) } else { vec![step] });
    each.flatten().collect()
}

/// What the headings above a command, and the lists before it, say about it.
#[derive(Clone, Copy, Default)]
struct Order {
    is_sequence: bool,
    is_choice: bool,
}

/// What the commands so far have done.
#[derive(Default)]
struct Earlier {
    has_read: bool,
    /// The variables, each with the line that sets it if another shell can repeat that.
    variables: HashMap<String, Option<String>>,
    /// Those of `cd`, `export` and `ssh` that were used: they decide where later commands look.
    moves: IndexSet<&'static str>,
}

struct Maker<'a, 'p> {
    params: &'a mut Params<'p>,
    ids: Ids,
    has_several_changes: bool,
    earlier: Earlier,
}

impl Maker<'_, '_> {
    fn sections(&mut self, mut sections: &[Section], order: Order) -> Vec<Step> {
        let mut steps = Vec::new();
        while let Some((first, rest)) = sections.split_first() {
            let (below, later) = rest.split_at(rest.iter().take_while(|other| other.level > first.level).count());
            steps.extend(self.section(first, below, order));
            sections = later;
        }
        steps
    }

    fn section(&mut self, section: &Section, below: &[Section], above: Order) -> Option<Step> {
        let is_procedure = section.is_numbered() || matches!(section.name().as_str(), "procedure" | "steps");
        let order = Order {
            is_sequence: above.is_sequence || is_procedure,
            is_choice: above.is_choice || has_word(&section.words, CHOICES),
        };
        let id = self.ids.of(&section.words);
        let title = section.title.clone();
        let mut members = self.steps(&section.blocks, order);
        if let Some(only) = members.pop_if(|_| below.is_empty()) {
            if members.is_empty() {
                return Some(Step { id, title, body: only.body });
            }
            members.push(only);
        }
        self.ids.number(&mut members, &id);
        members.extend(self.sections(below, order));
        match members.as_slice() {
            [] if title.is_empty() => None,
            [] => Some(Step { id, title: String::new(), body: Body::Note(title) }),
            _ => Some(Step { id, title, body: Body::Group(members) }),
        }
    }

    /// The steps of the blocks below one heading. Only questions have their ids yet.
    fn steps(&mut self, blocks: &[Block], mut order: Order) -> Vec<Step> {
        let mut steps = Vec::<Step>::new();
        let mut lead = "";
        let mut why = None;
        let step = |body| Step { id: String::new(), title: String::new(), body };
        for (n, block) in blocks.iter().enumerate() {
            match block {
                Block::Prose(prose) => {
                    lead = prose;
                    order.is_sequence |= prose.lines().any(|line| is_item(line) && line.starts_with(char::is_numeric));
                    match steps.last_mut().map(|last| &mut last.body) {
                        _ if blocks.get(n + 1).and_then(Block::commands).is_some() && leads_in(prose) => {
                            why =
                                Some(prose.strip_prefix("- ").or(prose.strip_prefix("* ")).unwrap_or(prose).to_owned());
                        }
                        Some(Body::Note(note)) => note.extend(["\n\n", prose]),
                        _ => steps.push(step(Body::Note(prose.clone()))),
                    }
                }
                Block::Commands(commands) => {
                    let is_choice = order.is_choice || has_word(lead, CHOICES);
                    let is_optional = is_choice || self.has_several_changes && !order.is_sequence;
                    let command = self.command(commands, why.take(), is_optional, &mut steps);
                    steps.push(step(Body::Command(command)));
                }
            }
        }
        steps
    }

    /// Makes a command, and adds to `steps` the questions that it needs.
    fn command(
        &mut self,
        commands: &Commands,
        why: Option<String>,
        is_optional: bool,
        steps: &mut Vec<Step>,
    ) -> Command {
        let unset = unset_variables(&commands.script);
        let repeated = unset.iter().filter_map(|name| self.earlier.variables.get(*name)?.as_deref());
        let written = repeated.chain([commands.script.as_str()]).collect::<Vec<_>>().join("\n");
        let effect = reading::effect(&self.params.script(&written));
        let is_optional = is_optional && effect == Effect::Unknown;
        // an earlier step may find a value, and nobody needs that of a skipped step
        let asks = self.earlier.has_read || is_optional;
        for param in self.params.learn(&written).filter(|param| asks && !param.is_secret()) {
            let id = self.ids.of(&format!("which {}", param.name));
            let message = literal(&question(&param.spellings[0], &written), false);
            // the default leaves the command as the page has it
            let spelling = Some(param.spellings[0].clone()).filter(|spelling| !spelling.contains('{'));
            let default = spelling.unwrap_or_else(|| format!("<{}>", param.name));
            let default = (is_optional || effect != Effect::Unknown).then_some(default);
            param.asked_by = Some(id.clone());
            steps.push(Step { id, title: String::new(), body: Body::Ask { message, default } });
        }
        let script = self.params.script(&written);
        let mut lacks: Vec<String> = unset_variables(&script).iter().map(|name| format!("${name}")).collect();
        let kind = match effect {
            Effect::Reads if lacks.is_empty() && !self.params.has_secret(&script) => Kind::Look,
            Effect::Reads | Effect::Prepares => Kind::Harmless,
            Effect::Unknown if is_optional => Kind::Optional,
            Effect::Unknown => Kind::Required,
        };
        if kind == Kind::Look {
            lacks.extend(self.earlier.moves.iter().map(|name| format!("the earlier `{name}`")));
        }
        self.earlier.add(&commands.script, effect);
        Command { why, info: commands.info.clone(), lacks, script, kind }
    }
}

impl Earlier {
    fn add(&mut self, script: &str, effect: Effect) {
        self.has_read |= effect == Effect::Reads;
        self.variables.extend(assignments(script).map(|(name, line)| (name.to_owned(), line.map(str::to_owned))));
        let shell = ShellScript::new(script);
        self.moves.extend(["cd", "export", "ssh"].into_iter().filter(|name| shell.calls(name).next().is_some()));
    }
}

/// Asks for a placeholder, with its line if that is short.
fn question(placeholder: &str, script: &str) -> String {
    let line = script.lines().find(|line| line.contains(placeholder)).map(str::trim);
    match line.filter(|line| line.len() <= 100 && !line.contains('`')) {
        Some(line) => format!("What is `{placeholder}` in `{line}`?"),
        None => format!("What is `{placeholder}` in the next command?"),
    }
}

/// Whether prose only introduces the commands below it. Anything more is a note.
fn leads_in(prose: &str) -> bool {
    let is_one = prose.lines().skip(1).all(|line| !line.is_empty() && !is_item(line));
    is_one && prose.len() <= LONGEST_WHY && !prose.starts_with(['>', '|', '~']) && !prose.contains("```")
}

#[derive(Default)]
struct Ids {
    taken: HashSet<String>,
    /// The last number behind each stem.
    numbers: HashMap<String, usize>,
}

impl Ids {
    /// Gives an id to each step that has none.
    fn number(&mut self, steps: &mut [Step], stem: &str) {
        if let [only] = steps
            && self.taken.insert(stem.to_owned())
        {
            stem.clone_into(&mut only.id);
        }
        steps.iter_mut().filter(|step| step.id.is_empty()).for_each(|step| step.id = self.next(stem, 0));
    }

    /// A new id for a heading.
    fn of(&mut self, words: &str) -> String {
        let mut id = text::slug(words);
        if id.len() > LONGEST_ID {
            id.truncate(id[..=LONGEST_ID].rfind('-').unwrap_or(LONGEST_ID));
        }
        match id.as_str() {
            "" => self.next("step", 0),
            _ if self.taken.insert(id.clone()) => id,
            _ => self.next(&id, 1),
        }
    }

    /// The next free id with a number, which is higher than `above`.
    fn next(&mut self, stem: &str, above: usize) -> String {
        let number = self.numbers.entry(stem.to_owned()).or_insert(above);
        loop {
            *number += 1;
            let id = format!("{stem}-{number}");
            if self.taken.insert(id.clone()) {
                return id;
            }
        }
    }
}
