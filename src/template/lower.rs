//! Lowers the Handlebars tree to ours. Handlebars delimits text and blocks and trims whitespace; each tag is tokenized again
//! from the source, so that every path keeps its position.

use std::ops::Range;

use handlebars::Template;
use handlebars::template::{HelperTemplate, TemplateElement};

use super::ast::{Block, BlockKind, Node};
use super::context::Escape;
use super::parse::Parser;
use super::paths::{Frame, Meaning};
use super::problem::TemplateProblem;
use super::reference::Reference;
use super::scan::{Tag, TagKind, scan, word};
use super::token::{Token, TokenKind, tokenize};

/// A text as a tree, with what it reads and what is wrong with it.
pub(super) struct Lowered {
    pub nodes: Vec<Node>,
    pub problems: Vec<TemplateProblem>,
    pub references: Vec<Reference>,
}

/// Parses a text. With errors the tree is incomplete.
pub(super) fn lower(source: &str, is_handlebars: bool) -> Lowered {
    let mut problems = Vec::new();
    let tags = scan(source, &mut problems);
    let structure_is_sound = problems.is_empty();
    let mut parser = Parser::new(source);
    parser.problems = problems;
    parser.is_handlebars = is_handlebars;
    let mut nodes = Vec::new();
    let templates = if structure_is_sound { compile(source, &tags) } else { Ok(Vec::new()) };
    match templates {
        Ok(templates) if structure_is_sound => {
            let mut lowering = Lowering { parser, tags: &tags, next: 0, end: 0 };
            match lowering.templates(&templates) {
                Some(found) => nodes = found,
                // Handlebars and the scanner disagree on what a tag is.
                None if lowering.parser.problems.is_empty() => {
                    lowering.parser.problems.push(unreadable(&tags, 0));
                }
                None => {}
            }
            parser = lowering.parser;
        }
        Ok(_) | Err(_) => {
            // The structure is broken, but each tag can still be read for its own mistakes.
            let before = parser.problems.len();
            for tag in tags.iter().filter(|t| matches!(t.kind, TagKind::Insert | TagKind::Open(_))) {
                check_alone(&mut parser, tag);
            }
            parser.references.clear();
            if let Err(at) = templates
                && parser.problems.len() == before
            {
                parser.problems.push(unreadable(&tags, at));
            }
        }
    }
    Lowered { nodes, problems: parser.problems, references: parser.references }
}

/// Bytes after which a new piece may begin.
const PIECE: usize = 1024;

/// Handlebars' tree of each piece; the error is the place that it refused. It counts the lines before each tag from the
/// beginning, so one long text would take the square of its length.
fn compile(source: &str, tags: &[Tag]) -> Result<Vec<Template>, usize> {
    let blank = blanked(source, tags);
    let compiled = pieces(source, tags, PIECE).into_iter().map(|piece| {
        let text = &blank[piece.clone()];
        let at = |(line, column)| piece.start + offset(text, line, column);
        Template::compile(text).map_err(|error| error.pos().map_or(0, at))
    });
    compiled.collect()
}

/// The text with a plain name of the same length for each expression: Handlebars knows no operators.
fn blanked(source: &str, tags: &[Tag]) -> String {
    let mut blank = source.to_owned();
    for tag in tags {
        let (words, name) = match tag.kind {
            TagKind::Insert => (tag.inner.clone(), "x"),
            TagKind::Open(_) => (tag.inner.clone(), " x"),
            TagKind::Else => (word(source, tag.inner.clone()).1, " x"),
            TagKind::Close(_) | TagKind::Comment => continue,
        };
        if words.len() >= name.len() && !source[words.clone()].trim().is_empty() {
            let filled = name.to_owned() + &" ".repeat(words.len() - name.len());
            blank.replace_range(words, &filled);
        }
    }
    blank
}

/// A text in pieces of about this length, of which each means the same alone: they begin with a line, outside of blocks,
/// and no tag there takes white space away over its line.
fn pieces(source: &str, tags: &[Tag], length: usize) -> Vec<Range<usize>> {
    let mut pieces = Vec::new();
    let mut start = 0;
    let mut depth = 0_usize;
    for pair in tags.windows(2) {
        let [tag, next] = pair else { continue };
        match tag.kind {
            TagKind::Open(_) => depth += 1,
            TagKind::Close(_) => depth = depth.saturating_sub(1),
            _ => {}
        }
        let trims = source[tag.range.clone()].ends_with("~}}") || source[next.range.clone()].starts_with("{{~");
        // white space is taken away over a comment as well
        let comment = [tag, next].iter().any(|tag| matches!(tag.kind, TagKind::Comment));
        if depth > 0 || trims || comment || tag.range.end - start < length {
            continue;
        }
        if let Some(line) = source[tag.range.end..next.range.start].find('\n') {
            let end = tag.range.end + line + 1;
            pieces.push(start..end);
            start = end;
        }
    }
    pieces.push(start..source.len());
    pieces
}

/// Reads a tag outside of its blocks: only what is wrong with its words is of interest.
fn check_alone(parser: &mut Parser<'_>, tag: &Tag) {
    let tokens = tokenize(parser.source, tag.inner.clone(), &mut Vec::new());
    let outside = |t: &Token| match &t.kind {
        TokenKind::Name(name) => name.starts_with("../") || name.starts_with('@') || name.starts_with("this"),
        TokenKind::Pipe => true,
        _ => false,
    };
    if !tokens.iter().any(outside) {
        parser.expression(tag.inner.clone(), tag.range.clone(), true);
    }
}

/// Handlebars refused the text for a reason that we have no words for.
fn unreadable(tags: &[Tag], at: usize) -> TemplateProblem {
    let range = tags.iter().find(|t| t.range.contains(&at) || t.range.start >= at).or(tags.last());
    TemplateProblem::error("template-syntax", range.map_or(at..at, |t| t.range.clone()), "invalid template")
        .help("write `{{value}}`; write `\\{{` for two literal braces")
}

fn offset(source: &str, line: usize, column: usize) -> usize {
    let start: usize = source.split_inclusive('\n').take(line.saturating_sub(1)).map(str::len).sum();
    source[start..].char_indices().nth(column.saturating_sub(1)).map_or(source.len(), |(i, _)| start + i)
}

struct Lowering<'s, 't> {
    parser: Parser<'s>,
    tags: &'t [Tag],
    next: usize,
    /// End offset of the last tag.
    end: usize,
}

impl Lowering<'_, '_> {
    fn tag(&mut self, wanted: impl Fn(TagKind) -> bool) -> Option<Tag> {
        let tag = self.tags.get(self.next).filter(|t| wanted(t.kind))?.clone();
        self.next += 1;
        self.end = tag.range.end;
        Some(tag)
    }

    /// Pieces that follow each other.
    fn templates(&mut self, templates: &[Template]) -> Option<Vec<Node>> {
        let mut nodes = Vec::new();
        for element in templates.iter().flat_map(|template| &template.elements) {
            match element {
                TemplateElement::RawString(text) => {
                    let until = self.tags.get(self.next).map_or(self.parser.source.len(), |t| t.range.start);
                    let gap = self.parser.source.get(self.end..until).unwrap_or_default();
                    // the gap still has the backslashes of later lines
                    let first_line = || gap.find(text.split_inclusive('\n').next()?);
                    let at = self.end + gap.find(text.as_str()).or_else(first_line).unwrap_or(0);
                    match nodes.last_mut() {
                        Some(Node::Text { text: before, .. }) => before.push_str(text),
                        _ if text.is_empty() => {}
                        _ => nodes.push(Node::Text { text: text.clone(), at }),
                    }
                }
                TemplateElement::Comment(_) => {
                    self.tag(|k| k == TagKind::Comment)?;
                }
                TemplateElement::Expression(_) => {
                    let tag = self.tag(|k| k == TagKind::Insert)?;
                    if let Some(ex) = self.words(&tag, tag.inner.clone()) {
                        let is_hosts = matches!(self.parser.hosts_in(&ex), Some((_, false)));
                        let escape = if is_hosts { Escape::Names } else { Escape::Plain };
                        nodes.push(Node::Insert { ex, range: tag.range, escape });
                    }
                }
                TemplateElement::HelperBlock(helper) => {
                    let tag = self.tag(|k| matches!(k, TagKind::Open(_)))?;
                    let TagKind::Open(kind) = tag.kind else { return None };
                    let block = self.block(kind, &tag, tag.inner.clone(), helper)?;
                    self.tag(|k| k == TagKind::Close(kind))?;
                    nodes.extend(block);
                }
                _ => return None,
            }
        }
        Some(nodes)
    }

    /// A block less its closing tag, which the branches of a chain share. Nothing, when its argument is wrong.
    fn block(&mut self, kind: BlockKind, tag: &Tag, words: Range<usize>, helper: &HelperTemplate) -> Option<Vec<Node>> {
        let (words, params) = self.block_params(kind, words);
        let first = self.parser.references.len();
        let arg = self.words(tag, words);
        if matches!(kind, BlockKind::If | BlockKind::Unless)
            && let Some(arg) = &arg
        {
            for reference in &mut self.parser.references[first..] {
                reference.allows_null |= reference.range == arg.range;
            }
        }
        let framed = kind.opens_frame();
        if framed {
            let frame = match &arg {
                Some(arg) => self.parser.frame_of(kind, arg, params),
                None => Frame::block(Meaning::Element, kind == BlockKind::Each, params),
            };
            self.parser.frames.push(frame);
        }
        let body = self.templates(helper.template.as_slice());
        if framed {
            self.parser.frames.pop();
        }
        let body = body?;
        let inverse = match &helper.inverse {
            // `{{else}}` with nothing behind it leaves no tree.
            None => self.tag(|k| k == TagKind::Else).map(|tag| (tag.range, Vec::new())),
            Some(inverse) => Some(self.inverse(inverse)?),
        };
        let node = |arg| Node::Block(Box::new(Block { kind, arg, range: tag.range.clone(), body, inverse }));
        Some(arg.map(node).into_iter().collect())
    }

    fn inverse(&mut self, inverse: &Template) -> Option<(Range<usize>, Vec<Node>)> {
        let tag = self.tag(|k| k == TagKind::Else)?;
        let (name, rest) = word(self.parser.source, tag.inner.clone());
        if name.is_empty() {
            return Some((tag.range, self.templates(std::slice::from_ref(inverse))?));
        }
        // `{{else if x}}`: a block of its own, without a closing tag of its own.
        let [TemplateElement::HelperBlock(helper)] = inverse.elements.as_slice() else { return None };
        let Some((_, kind)) = BlockKind::ALL.into_iter().find(|(n, _)| *n == name) else {
            self.parser.problems.push(
                TemplateProblem::error("unknown-block", tag.range, format!("there is no block `#{name}`"))
                    .help("write `{{else if …}}` or `{{else}}`"),
            );
            return None;
        };
        let block = self.block(kind, &tag, rest, helper)?;
        Some((tag.range, block))
    }

    fn words(&mut self, tag: &Tag, words: Range<usize>) -> Option<super::ast::Ex> {
        self.parser.expression(words, tag.range.clone(), false)
    }

    /// Takes `as |x i|` from the words of a block.
    fn block_params(&mut self, kind: BlockKind, words: Range<usize>) -> (Range<usize>, Vec<String>) {
        let source = self.parser.source;
        let Some(at) = source[words.clone()].rfind(" as ").map(|n| words.start + n) else { return (words, Vec::new()) };
        let tail = source[at + 4..words.end].trim();
        let Some(names) = tail.strip_prefix('|').and_then(|t| t.strip_suffix('|')) else { return (words, Vec::new()) };
        if !kind.opens_frame() {
            self.parser.problems.push(
                TemplateProblem::error(
                    "template-syntax",
                    at + 1..words.end,
                    format!("`#{}` takes no `as |…|`", kind.name()),
                )
                .help("only `#each` and `#with` can have it"),
            );
        }
        (words.start..at, names.split_whitespace().map(str::to_owned).collect())
    }
}

#[cfg(test)]
mod tests {
    use std::fmt::Write as _;

    use proptest::prelude::*;

    use super::*;

    fn pieces_of(source: &str, length: usize) -> Option<Vec<Range<usize>>> {
        let mut problems = Vec::new();
        let tags = scan(source, &mut problems);
        problems.is_empty().then(|| pieces(source, &tags, length))
    }

    #[test]
    fn a_long_text_is_read_in_short_pieces() {
        let mut source = String::new();
        for n in 0..18_000 {
            writeln!(source, "key{n} = {{{{vars.v{n}}}}}").expect("a string");
        }
        let pieces = pieces_of(&source, PIECE).expect("sound");
        assert!(pieces.iter().all(|piece| piece.len() < 2 * PIECE), "{pieces:?}");
        assert_eq!(pieces.iter().map(|piece| &source[piece.clone()]).collect::<String>(), source);
    }

    #[test]
    fn text_begins_behind_its_backslash() {
        let nodes = lower("{{x}}\\{{x}}\n\\{{x}}", false).nodes;
        assert!(matches!(nodes[1], Node::Text { at: 6, .. }), "{nodes:?}");
    }

    fn soup() -> impl Strategy<Value = String> {
        let piece = prop::sample::select(vec![
            "a",
            " ",
            "\n",
            "\n\n",
            "  ",
            "{{x}}",
            "{{~x}}",
            "{{x~}}",
            "{{#if x}}",
            "{{/if}}",
            "{{else}}",
            "{{#each x}}",
            "{{/each}}",
            "{{! c }}",
            "{{!-- {{x}} --}}",
            "\\{{x}}",
            "\\\\{{x}}",
            "{{~#if x~}}",
            "{{~/if~}}",
            "é",
        ]);
        prop::collection::vec(piece, 0..24).prop_map(|pieces| pieces.concat())
    }

    proptest! {
        #![proptest_config(ProptestConfig { cases: 4_000, failure_persistence: None, ..ProptestConfig::default() })]

        /// Cut wherever it may be, a text is the same tree.
        #[test]
        fn pieces_mean_what_the_whole_means(source in soup()) {
            let Some(cut) = pieces_of(&source, 0) else { return Ok(()) };
            let tree = |pieces: &[Range<usize>]| -> Option<String> {
                let templates = pieces.iter().map(|piece| Template::compile(&source[piece.clone()]).ok());
                let templates = templates.collect::<Option<Vec<_>>>()?;
                let mut problems = Vec::new();
                let tags = scan(&source, &mut problems);
                let mut lowering = Lowering { parser: Parser::new(&source), tags: &tags, next: 0, end: 0 };
                Some(format!("{:?}", lowering.templates(&templates)))
            };
            prop_assert_eq!(tree(&cut), tree(std::slice::from_ref(&(0..source.len()))), "{:?}", cut);
        }
    }
}
