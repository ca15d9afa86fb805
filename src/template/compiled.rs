//! Compiled templates and expressions. All static analysis happens at construction.

use std::ops::Range;

use super::ast::{Ex, ExKind, Node};
use super::context::{TextContext, inner_outputs, settle};
use super::error::{EvalError, EvalErrorKind};
use super::eval::Evaluator;
use super::grammar;
use super::in_code::{self, ValueSource};
use super::insertion::Insertion;
use super::lower::{Lowered, lower};
use super::parse::Parser;
use super::problem::TemplateProblem;
use super::reference::Reference;
use super::rendered::RenderedText;
use super::scope::Scope;
use super::value::Value;

/// A text, ready to be rendered. Also for contexts that are known only at run time, such as a file's.
#[derive(Debug)]
pub struct CompiledText {
    source: String,
    context: TextContext,
    nodes: Vec<Node>,
    problems: Vec<TemplateProblem>,
    references: Vec<Reference>,
}

impl CompiledText {
    /// Compiles a text; what is wrong with it is in [`CompiledText::problems`].
    pub fn new(source: &str, context: TextContext) -> Self {
        Self::of(source, context, lower(source, false))
    }

    /// Compiles a template file, which is Handlebars: its expressions have the prefix form.
    pub fn of_file(source: &str, context: TextContext) -> Self {
        Self::of(source, context, lower(source, true))
    }

    fn of(source: &str, context: TextContext, Lowered { mut nodes, mut problems, references }: Lowered) -> Self {
        // Half a tree would only give consequences.
        if !problems.iter().any(TemplateProblem::is_error) {
            settle(context, source, &mut nodes, &mut problems);
        }
        problems.sort_by_key(|p| (p.range.start, p.range.end));
        Self { source: source.to_owned(), context, nodes, problems, references }
    }

    pub fn source(&self) -> &str {
        &self.source
    }

    /// The escaping context.
    pub fn context(&self) -> TextContext {
        self.context
    }

    pub fn problems(&self) -> &[TemplateProblem] {
        &self.problems
    }

    pub fn references(&self) -> &[Reference] {
        &self.references
    }

    /// The places in the source where a value is inserted or a block opens.
    pub fn insertions(&self) -> Vec<Range<usize>> {
        self.insertions_without(&[])
    }

    /// The same, less the values that one of these functions has made fit for their place.
    pub fn insertions_without(&self, functions: &[&str]) -> Vec<Range<usize>> {
        let place = |node: &Node| match node {
            Node::Text { .. } => None,
            Node::Insert { ex, .. } if ex.helper().is_some_and(|name| functions.contains(&name)) => None,
            Node::Insert { range, .. } => Some(range.clone()),
            Node::Block(block) => Some(block.range.clone()),
        };
        self.nodes.iter().filter_map(place).collect()
    }

    /// All that the insertion at a place can give, if that is known.
    pub(super) fn sources(&self, at: &Range<usize>) -> Option<Vec<ValueSource>> {
        self.nodes.iter().find_map(|node| match node {
            Node::Insert { ex, range, .. } if range == at => in_code::sources(ex),
            _ => None,
        })
    }

    /// The places in the source of all its expressions, also inside blocks.
    pub fn expressions(&self) -> Vec<Range<usize>> {
        let place = |node: &Node| match node {
            Node::Text { .. } => None,
            Node::Insert { ex, .. } => Some(ex.range.clone()),
            Node::Block(block) => Some(block.arg.range.clone()),
        };
        self.all_nodes().filter_map(place).collect()
    }

    /// All its insertions, also inside blocks.
    pub fn all_insertions(&self) -> Vec<Insertion> {
        let insertion = |node: &Node| match node {
            Node::Insert { range, escape, .. } => Some(Insertion { range: range.clone(), kind: escape.into() }),
            Node::Text { .. } | Node::Block(_) => None,
        };
        self.all_nodes().filter_map(insertion).collect()
    }

    fn all_nodes(&self) -> impl Iterator<Item = &Node> {
        let mut nodes: Vec<&Node> = self.nodes.iter().collect();
        std::iter::from_fn(move || {
            let node = nodes.pop()?;
            if let Node::Block(block) = node {
                nodes.extend(block.body.iter().chain(block.inverse.iter().flat_map(|(_, other)| other)));
            }
            Some(node)
        })
    }

    /// Renders it, once: inserted values are data and never looked at again.
    pub fn render(&self, scope: &dyn Scope) -> Result<RenderedText, EvalError> {
        refuse_invalid(&self.problems)?;
        Evaluator::new(scope, &self.source).render(&self.nodes)
    }

    /// Its value: of the expression, when the text is one and nothing else; else the rendered text.
    pub fn value(&self, scope: &dyn Scope) -> Result<Value, EvalError> {
        refuse_invalid(&self.problems)?;
        if let [Node::Insert { ex, .. }] = self.nodes.as_slice() {
            return Evaluator::new(scope, &self.source).eval(ex, false);
        }
        let rendered = self.render(scope)?;
        Ok(match rendered.unknown.first() {
            Some(hole) => Value::Unknown(hole.gap.clone()),
            None if rendered.secret => Value::secret(rendered.text),
            None => rendered.text.into(),
        })
    }
}

/// An expression, ready to be evaluated.
#[derive(Debug)]
pub(super) struct CompiledExpr {
    /// `None` if it was not understood.
    pub ex: Option<Ex>,
    pub problems: Vec<TemplateProblem>,
    pub references: Vec<Reference>,
}

impl CompiledExpr {
    pub(super) fn new(source: &str) -> Self {
        let mut parser = Parser::new(source);
        let mut ex = None;
        if let Some(bare) = unbraced(source) {
            parser.problems.push(
                TemplateProblem::error("braces-in-expression", 0..source.len(), "an expression has no braces here")
                    .help(format!("write `{bare}`")),
            );
        } else {
            ex = parser.expression(0..source.len(), 0..source.len(), false);
        }
        if let Some(ex) = &ex {
            inner_outputs(ex, false, &mut parser.problems);
        }
        Self { ex, problems: parser.problems, references: parser.references }
    }
}

/// The expression less its braces, if it has some.
fn unbraced(source: &str) -> Option<String> {
    if !source.contains("{{") {
        return None;
    }
    let bare = source.replace("{{~", "").replace("~}}", "").replace("{{", "").replace("}}", "");
    let bare = bare.trim();
    if bare.contains("{{") {
        return Some(bare.to_owned());
    }
    // `{{a}} == 3` is one without its braces; `a {{b}} c` is not
    let understood = CompiledExpr::new(bare);
    let called = matches!(&understood.ex, Some(Ex { kind: ExKind::Call(_), .. })) && understood.problems.is_empty();
    if let (false, Some(whole)) = (called, concat(source)) {
        return Some(whole);
    }
    Some(respelled(bare))
}

/// An expression as it should be written, where that can be told: one mistake at a time would take two rounds.
pub fn respelled(source: &str) -> String {
    let meant = grammar::read(source, 0..source.len()).err().and_then(|refusal| refusal.meant);
    meant.map_or_else(|| source.to_owned(), |term| term.spelled(source))
}

/// `a {{b}} c` as an expression: `concat("a ", b, " c")`. `None` when there is no text around the braces, or it may be an
/// operator.
fn concat(source: &str) -> Option<String> {
    let mut parts = Vec::new();
    let mut rest = source;
    while let Some((before, after)) = rest.split_once("{{") {
        let (inside, behind) = after.split_once("}}")?;
        parts.push((true, before));
        parts.push((false, inside.trim_matches(['~', ' '])));
        rest = behind;
    }
    parts.push((true, rest));
    let texts: Vec<&str> = parts.iter().filter(|(text, _)| *text).map(|(_, part)| part.trim()).collect();
    let plain = |text: &&str| text.chars().any(char::is_alphanumeric) && !text.contains(['=', '<', '>', '&', '|', '"']);
    if !texts.iter().any(plain) || texts.iter().any(|text| !text.is_empty() && !plain(text)) {
        return None;
    }
    let words = parts.iter().filter(|(_, part)| !part.is_empty()).map(|(text, part)| match text {
        true => format!("\"{part}\""),
        false => respelled(part),
    });
    Some(format!("concat({})", words.collect::<Vec<_>>().join(", ")))
}

/// Refuses a text with errors. Those that depend on the type of a value are for `validate` to judge.
pub(super) fn refuse_invalid(problems: &[TemplateProblem]) -> Result<(), EvalError> {
    match problems.iter().find(|p| p.is_error() && p.unless.is_none()) {
        None => Ok(()),
        Some(p) => Err(EvalError::new(p.range.clone(), EvalErrorKind::Invalid { message: p.message.clone() })),
    }
}
