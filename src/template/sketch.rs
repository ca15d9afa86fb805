//! Shows a template to people before its values are known: `{{outputs.server.data_dir}}/raft` reads `DATA_DIR/raft`.

use std::sync::LazyLock;

use super::ast::{BlockKind, Ex, ExKind, Node};
use super::eval::Evaluator;
use super::lower::{Lowered, lower};
use super::problem::TemplateProblem;
use super::scope::Scope;
use super::value::Value;
use refloat_base::memo::Memo;

static LOWERED: LazyLock<Memo<String, Lowered>> = LazyLock::new(|| Memo::new(1024));

/// The values for a sketch.
#[derive(Clone, Copy, Default)]
pub struct SketchScope<'a> {
    pub scope: Option<&'a dyn Scope>,
    /// The placeholder for the item of a loop.
    pub item: Option<&'a str>,
}

impl SketchScope<'_> {
    /// The text with each known value, and a placeholder for each other one and for secrets. Nothing is quoted, so it
    /// must never be executed. A text that is no template stays as it is.
    pub fn of(self, source: &str) -> String {
        let lowered = source.contains("{{").then(|| LOWERED.get(source, || lower(source, false)));
        match lowered.filter(|lowered| !lowered.problems.iter().any(TemplateProblem::is_error)) {
            Some(lowered) => self.nodes(&lowered.nodes, source),
            None => source.to_owned(),
        }
    }

    fn nodes(self, nodes: &[Node], source: &str) -> String {
        let known = |ex: &Ex| {
            let value = Evaluator::new(self.scope?, source).eval(ex, false).ok()?;
            (value.gap().is_none() && !value.holds_secret() && !value.is_null()).then_some(value)
        };
        let one = |node: &Node| match node {
            Node::Text { text, .. } => text.clone(),
            Node::Insert { ex, .. } => known(ex).and_then(|value| text(&value, ex)).unwrap_or_else(|| self.unknown(ex)),
            Node::Block(block) if block.kind.opens_frame() => self.unknown(&block.arg),
            Node::Block(block) => {
                let body = self.nodes(&block.body, source);
                let other = block.inverse.as_ref().map(|(_, nodes)| self.nodes(nodes, source));
                match (known(&block.arg).and_then(|value| value.as_bool()), other) {
                    (Some(holds), _) if holds == (block.kind == BlockKind::If) => body,
                    (Some(_), other) => other.unwrap_or_default(),
                    (None, Some(other)) => format!("[{body}|{other}]"),
                    (None, None) => format!("[{body}]"),
                }
            }
        };
        nodes.iter().map(one).collect()
    }

    /// The placeholder for a value: `[a|b]` for `a if … else b`, and the pieces of a `concat` in a row.
    fn unknown(self, ex: &Ex) -> String {
        let piece = |ex: &Ex| ex.literal().and_then(Value::to_text).unwrap_or_else(|| self.unknown(ex));
        if let ExKind::Call(call) = &ex.kind {
            match (call.helper.name, &call.args[..]) {
                ("cond", [_, yes, no]) => return format!("[{}|{}]", piece(yes), piece(no)),
                ("concat", pieces) => return pieces.iter().map(piece).collect(),
                _ => {}
            }
        }
        match (ex.placeholder(), self.item) {
            (name, Some(item)) if name == "ITEM" => item.to_owned(),
            (name, _) => name,
        }
    }
}

fn text(value: &Value, ex: &Ex) -> Option<String> {
    let Some(list) = value.as_list() else { return value.to_text() };
    let between = if ex.helper() == Some("words") { " " } else { ", " };
    Some(list.iter().map(Value::to_text).collect::<Option<Vec<_>>>()?.join(between))
}
