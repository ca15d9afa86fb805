//! `include`: merges part files into the tree of a runbook before decoding. A part therefore shares the runbook's namespace,
//! and later passes never see the include. Every node keeps its span in its own file.

use indexmap::IndexMap;
use schemars::JsonSchema;
use serde::Deserialize;

use super::inspect;
use refloat_base::diag::Diagnostics;
use refloat_base::span::{SourceId, Sources, Span};
use refloat_inventory::Selector;
use refloat_text::{self as text, Node, OneOrMany, Sp, Tree};

/// The key, at the top of a file and in a list of steps.
const KEY: &str = "include";

/// Sections that a part may declare, and the depth to which each is merged by key. Below that, the including file wins.
const DECLARED: [(&str, usize); 6] =
    [("lock", 0), ("instead_of_undo", 0), ("params", 1), ("vars", 1), ("targets", 1), ("defaults", 2)];

/// Gives the text of a part by its name, for the runbook of the first name, and says what is wrong when there is none.
pub type FindPart<'a> = dyn FnMut(&str, &Sp<String>, &mut Sources, &Diagnostics) -> Option<SourceId> + 'a;

/// Steps and declarations that runbooks include.
#[derive(Deserialize, JsonSchema)]
#[schemars(rename = "part", deny_unknown_fields)]
#[expect(dead_code, reason = "declarations are merged as trees, and decoded with the runbook")]
struct Part {
    /// Its name, `area/name`.
    #[serde(rename = "part")]
    name: Sp<String>,
    /// What it does, and which names it needs and gives.
    description: Option<String>,
    /// Parts whose declarations it takes.
    include: Option<OneOrMany<String>>,
    /// The names that the runbook must have for it.
    #[serde(default)]
    needs: Needs,
    /// Names of locks, unless the runbook has its own.
    #[schemars(with = "Option<OneOrMany<String>>")]
    lock: Option<Tree>,
    /// Advice past a point of no return, unless the runbook has its own.
    #[schemars(with = "Option<String>")]
    instead_of_undo: Option<Tree>,
    /// Params that the runbook gets.
    #[serde(default)]
    #[schemars(with = "IndexMap<String, super::schema::ParamForm>")]
    params: IndexMap<String, Tree>,
    /// Vars that the runbook gets.
    #[serde(default)]
    #[schemars(with = "IndexMap<String, super::schema::VarForm>")]
    vars: IndexMap<String, Tree>,
    /// Targets that the runbook gets.
    #[serde(default)]
    #[schemars(with = "IndexMap<String, Selector>")]
    targets: IndexMap<String, Tree>,
    /// Settings for every step of the runbook.
    #[schemars(with = "Option<super::parse::Defaults>")]
    defaults: Option<Tree>,
    /// The steps that take the place of `include`.
    #[serde(default)]
    #[schemars(with = "Vec<super::schema::StepOrInclude>")]
    steps: Vec<Tree>,
}

/// Names that a part reads and does not declare.
#[derive(Default, Deserialize, JsonSchema)]
#[schemars(rename = "needs", deny_unknown_fields)]
struct Needs {
    /// Parts that the runbook includes before this one.
    #[serde(default)]
    parts: Vec<Sp<String>>,
    /// IDs of steps.
    #[serde(default)]
    steps: Vec<Sp<String>>,
    /// Names of params.
    #[serde(default)]
    params: Vec<Sp<String>>,
    /// Names of targets, declared or picked.
    #[serde(default)]
    targets: Vec<Sp<String>>,
}

impl Needs {
    /// The steps, params and targets that a whole runbook lacks, each with its kind.
    fn unmet(&self, runbook: &Tree) -> Vec<(&'static str, &Sp<String>)> {
        let steps = all_steps(runbook);
        let has = |tree: &Tree, key: &str, name: &str| tree.get(key).is_some_and(|map| map.get(name).is_some());
        let is_step = |name: &str| {
            steps
                .iter()
                .any(|step| step.get("id").and_then(|id| id.text()) == Some(name) || inspect::gives(step, "as", name))
        };
        let is_target = |name: &str| {
            has(runbook, "targets", name)
                || has(runbook, "params", name)
                || steps.iter().any(|step| has(step, "pick", name) || inspect::gives(step, "pick", name))
        };
        let steps = self.steps.iter().filter(|name| !is_step(name)).map(|name| ("step", name));
        let params = self.params.iter().filter(|name| !has(runbook, "params", name)).map(|name| ("param", name));
        let targets = self.targets.iter().filter(|name| !is_target(name)).map(|name| ("target", name));
        steps.chain(params).chain(targets).collect()
    }
}

/// The steps of a file or a group, at every depth.
fn all_steps(tree: &Tree) -> Vec<&Tree> {
    let lists = ["steps", "always"].into_iter().filter_map(|key| match &tree.get(key)?.value {
        Node::List(steps) => Some(steps),
        _ => None,
    });
    lists.flatten().flat_map(|step| std::iter::once(step).chain(all_steps(step))).collect()
}

/// The schema of a part.
pub fn part_schema() -> serde_json::Value {
    super::settings::allow_in(text::schema::whole(text::schema::fields::<Part>))
}

/// Checks what can be said of a part alone: its keys. Its steps are checked with the runbooks that include it.
pub fn check_part(source: SourceId, sources: &Sources, diags: &Diagnostics) {
    read(source, sources, diags);
}

fn read(source: SourceId, sources: &Sources, diags: &Diagnostics) -> Option<(Tree, Part)> {
    let tree = text::parse_shared(source, &sources.get(source).text, diags)?;
    let part = text::decode(&tree, diags)?;
    Some((tree, part))
}

/// The tree of a runbook with all that it includes, and the parts by name. `None` if one is missing or cannot be read.
pub(super) fn expand(
    mut tree: Tree,
    find: &mut FindPart<'_>,
    sources: &mut Sources,
    diags: &Diagnostics,
) -> Option<(Tree, IndexMap<String, SourceId>)> {
    let runbook = tree.get("runbook").and_then(|name| name.text()).unwrap_or_default().to_owned();
    let around = vec![tree.span.source];
    let parts = IndexMap::new();
    let trees = Vec::new();
    let needs = Vec::new();
    let mut all = Includes { runbook, find, sources, diags, parts, around, trees, needs, whole: true };
    all.file(&mut tree);
    for (part, around) in &all.trees {
        for (key, depth) in DECLARED {
            for (kept, other) in merge(&mut tree, part, key, depth) {
                if !around.contains(&kept.source) {
                    diags
                        .error("include", other.span, format!("two parts declare `{}`", other.value))
                        .and(kept, "also here")
                        .help("declare it in the runbook, or in one part that both include");
                }
            }
        }
    }
    let needs = if all.whole { &all.needs[..] } else { &[] };
    for (part, needs) in needs {
        for (kind, name) in needs.unmet(&tree) {
            diags
                .error("include", part.span, format!("the part `{}` needs a {kind} `{}`", part.value, name.value))
                .and(name.span, "declared here")
                .help("add it to the runbook; the description of the part says what it must hold");
            all.whole = false;
        }
    }
    all.whole.then_some((tree, all.parts))
}

struct Includes<'a, 'f> {
    runbook: String,
    find: &'a mut FindPart<'f>,
    sources: &'a mut Sources,
    diags: &'a Diagnostics,
    parts: IndexMap<String, SourceId>,
    /// The files that are being expanded, the runbook first.
    around: Vec<SourceId>,
    /// The parts, each before those that it includes, and with the files around it, which may overrule it.
    trees: Vec<(Tree, Vec<SourceId>)>,
    /// The needs of each part, with the place that includes it.
    needs: Vec<(Sp<String>, Needs)>,
    /// Without a part, every name of it would be reported as unknown.
    whole: bool,
}

impl Includes<'_, '_> {
    /// Expands a runbook or a part.
    fn file(&mut self, tree: &mut Tree) {
        let names = tree.get(KEY).and_then(|names| text::decode::<OneOrMany<Sp<String>>>(names, self.diags));
        for name in names.into_iter().flat_map(|names| names.0) {
            if self.part(&name).is_some_and(|steps| !steps.is_empty()) {
                self.diags
                    .error("include", name.span, format!("the part `{}` has steps", name.value))
                    .help(format!("write `- include: {}` where they belong among the steps", name.value));
                self.whole = false;
            }
        }
        self.lists(tree);
    }

    /// Expands the lists of steps in a file or a step.
    fn lists(&mut self, tree: &mut Tree) {
        let Node::Map(entries) = &mut tree.value else { return };
        for (_, list) in entries.iter_mut().filter(|(key, _)| matches!(key.as_str(), "steps" | "always")) {
            if let Node::List(steps) = &mut list.value {
                *steps = std::mem::take(steps).into_iter().flat_map(|step| self.step(step)).collect();
            }
        }
    }

    /// The steps that an entry of a list stands for.
    fn step(&mut self, mut step: Tree) -> Vec<Tree> {
        let Some(name) = step.get(KEY) else {
            self.lists(&mut step);
            return vec![step];
        };
        for (key, _) in step.entries().iter().filter(|(key, _)| ![KEY, "hosts", "stage"].contains(&key.as_str())) {
            self.diags
                .error("include", key.span, format!("`include` takes no `{}`", key.value))
                .help("give it to a group around the part: `steps: [ { include: … } ]`");
        }
        let name = text::decode::<Sp<String>>(name, self.diags).filter(|name| !name.span.is_nowhere());
        let Some(name) = name else {
            self.whole = false;
            return Vec::new();
        };
        if self.parts.contains_key(&name.value) {
            self.diags
                .error("include", name.span, format!("the part `{}` is included twice", name.value))
                .help("its steps can have only one place; to run steps twice, make them a runbook and `use` it");
        }
        let mut steps = self.part(&name).unwrap_or_default();
        for included in &mut steps {
            merge(included, &step, "hosts", 0);
        }
        if let Some(first) = steps.first_mut() {
            merge(first, &step, "stage", 0);
        }
        steps
    }

    /// Reads a part, and gives its steps. `None` if it was read before, or cannot be read.
    fn part(&mut self, name: &Sp<String>) -> Option<Vec<Tree>> {
        let source = (self.find)(&self.runbook, name, self.sources, self.diags);
        if let (Some(source), Some(&first)) = (source, self.parts.get(&name.value)) {
            if source != first {
                let [one, other] = [first, source].map(|source| &self.sources.get(source).name);
                self.diags
                    .error("include", name.span, format!("two files are the part `{}`: {one} and {other}", name.value))
                    .help("rename yours, or copy the built-in part that includes it too");
            }
            return None;
        }
        let Some((mut tree, part)) = source.and_then(|source| read(source, self.sources, self.diags)) else {
            self.whole = false;
            return None;
        };
        if part.name.value != name.value && !part.name.span.is_nowhere() {
            let message = format!("expected the part `{}`, found `{}`", name.value, part.name.value);
            self.diags.error("name", name.span, message).and(part.name.span, "its name");
        }
        for needed in part.needs.parts.iter().filter(|needed| !self.parts.contains_key(&needed.value)) {
            self.diags
                .error("include", name.span, format!("the part `{}` needs the part `{}`", name.value, needed.value))
                .and(needed.span, "declared here")
                .help(format!("include `{}` before it", needed.value));
            self.whole = false;
        }
        self.needs.push((name.clone(), part.needs));
        self.parts.insert(name.value.clone(), tree.span.source);
        self.trees.push((text::split(&tree, &["steps"]).1, self.around.clone()));
        self.around.push(tree.span.source);
        self.file(&mut tree);
        self.around.pop();
        match tree.get("steps").map(|steps| &steps.value) {
            Some(Node::List(steps)) => Some(steps.clone()),
            _ => Some(Vec::new()),
        }
    }
}

/// Gives a map what another has under a key, before its own entries. Returns the keys that both have, and that it kept.
fn merge(own: &mut Tree, other: &Tree, key: &str, depth: usize) -> Vec<(Span, Sp<String>)> {
    let given = other.entries().iter().find(|(known, _)| known.value == key);
    let (Node::Map(entries), Some((name, given))) = (&mut own.value, given) else { return Vec::new() };
    match entries.iter_mut().find(|(known, _)| known.value == key) {
        None => {
            entries.insert(0, (name.clone(), given.clone()));
            Vec::new()
        }
        Some((_, kept)) if depth > 0 && matches!(given.value, Node::Map(_)) => {
            // a key without a value declares nothing
            if kept.value == Node::Null {
                kept.value = Node::Map(Vec::new());
            }
            given.entries().iter().rev().flat_map(|(inner, _)| merge(kept, given, inner, depth - 1)).collect()
        }
        Some((kept, _)) => vec![(kept.span, name.clone())],
    }
}
