//! `undo`: how a step is undone.

use indexmap::IndexMap;

use refloat_action::RerunEffect;
use refloat_base::diag::Diagnostics;
use refloat_base::nearest::suggest;
use refloat_text::{Node, Sp, Tree};

use super::model::{Step, StepBody, StepFlow, UndoEntry, UndoStrategy};
use super::step::{Decoder, Outer, is_body};

/// Refuses `auto` on an action that cannot be undone automatically.
pub(super) fn alone(step: &Step, undo: Option<&Tree>, diags: &Diagnostics) {
    let auto = undo.and_then(|undo| match &undo.value {
        Node::List(entries) => entries.iter().find(|entry| is_auto(entry)),
        _ => Some(undo).filter(|undo| is_auto(undo)),
    });
    if let (Some(auto), StepBody::Action(action)) = (auto, &step.body)
        && !action.undoes_itself()
        && action.effect() != RerunEffect::Reads
    {
        let message = format!("`{}` cannot be undone automatically", action.key());
        let help = "list the actions that undo it, or write `none`";
        diags.error("no-undo", auto.span, message).help(help);
    }
}

fn is_auto(tree: &Tree) -> bool {
    matches!(&tree.value, Node::Str(word) if word == "auto")
}

impl Decoder<'_> {
    pub(super) fn undo(&mut self, tree: &Tree, id: &Sp<String>, body: &StepBody, inner: &Outer) -> UndoStrategy {
        match &tree.value {
            _ if is_auto(tree) => UndoStrategy::default(),
            Node::Str(word) if word == "none" => UndoStrategy::None,
            Node::Str(word)
                if word == "again" && matches!(body, StepBody::Action(action) if !action.writes_files()) =>
            {
                UndoStrategy::List(vec![entry(tree, id, body.clone(), Vec::new(), inner)])
            }
            Node::Str(word) if word == "again" => {
                let message = format!("`{}` is not undone by running it again", body.key());
                self.diags.error("no-undo", tree.span, message).help("write `undo: again` on the step that reloads");
                UndoStrategy::default()
            }
            Node::List(entries) => {
                for again in entries.iter().filter(|entry| is_auto(entry)).skip(1) {
                    let message = "duplicate `auto`";
                    self.diags.error("wrong-value", again.span, message).help("remove one of them");
                }
                UndoStrategy::List(entries.iter().filter_map(|entry| self.undo_entry(entry, id, inner)).collect())
            }
            Node::Str(word) => {
                let near = suggest(word, ["auto", "again", "none"]);
                let message = format!("expected `auto`, `again`, `none` or a list of actions, found `{word}`");
                self.diags.error("unknown-value", tree.span, message).maybe_help(near);
                UndoStrategy::default()
            }
            other => {
                let message = format!("expected `auto`, `again`, `none` or a list of actions, found {}", other.kind());
                self.diags.error("wrong-type", tree.span, message).help("write a list: one `- ` line for each action");
                UndoStrategy::default()
            }
        }
    }

    /// One entry of an `undo` list, in the surroundings of the step.
    fn undo_entry(&mut self, tree: &Tree, id: &Sp<String>, inner: &Outer) -> Option<UndoEntry> {
        if is_auto(tree) {
            return Some(UndoEntry::Auto);
        }
        let Node::Map(entries) = &tree.value else {
            let message = format!("expected an action or `auto`, found {}", tree.value.kind());
            self.diags
                .error("wrong-type", tree.span, message)
                .help("`auto` undoes what the step did; for no undo at all, write `undo: none`");
            return None;
        };
        for (key, _) in entries.iter().filter(|(key, _)| !is_body(&key.value)) {
            let message = format!("`{}` cannot be used in an `undo` list", key.value);
            let help = match &*key.value {
                "auto" => "write `auto` without a colon",
                _ => "an entry is one action; `hosts`, `sudo` and the like come from its step",
            };
            self.diags.error("unknown-key", key.span, message).help(help);
        }
        let mut bodies = self.bodies(tree, "", inner).into_iter();
        let body = bodies.next()?;
        if !matches!(body, StepBody::Action(_) | StepBody::Wait(_)) {
            let message = format!("`{}` cannot undo anything", body.key());
            self.diags.error("wrong-undo", tree.span, message).help("use actions and `wait` in an `undo` list");
        }
        Some(entry(tree, id, body, bodies.collect(), inner))
    }
}

/// An entry of an undo, in the surroundings of its step.
fn entry(tree: &Tree, id: &Sp<String>, body: StepBody, besides: Vec<StepBody>, inner: &Outer) -> UndoEntry {
    UndoEntry::Step(Box::new(Step {
        span: tree.span,
        id: id.clone(),
        path: inner.path.clone(),
        title: None,
        stage: None,
        why: None,
        hosts: inner.hosts.clone(),
        names_hosts: false,
        flow: StepFlow { run_on: inner.run_on.clone(), ..StepFlow::default() },
        when: Vec::new(),
        done_when: Vec::new(),
        still: Vec::new(),
        clears_within: None,
        surroundings: inner.surroundings.clone(),
        parse: None,
        outputs: IndexMap::new(),
        watch: None,
        verify: Vec::new(),
        no_return: Vec::new(),
        backed_up: Vec::new(),
        besides,
        undo: UndoStrategy::None,
        on_failure: None,
        reach: inner.reach,
        sensitive: false,
        show: false,
        body,
    }))
}
