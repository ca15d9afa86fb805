//! Evaluates expressions and renders texts: one pass, values are data and never looked at again.

use std::ops::Range;

use super::ast::{Block, BlockKind, Call, Ex, ExKind, Local, Node, Origin, PathBase, PathEx};
use super::context::{Escape, apply};
use super::error::{EvalError, EvalErrorKind as Kind};
use super::helpers::{Cx, Evaluation, Fault, Lazy, Unknown, is_empty};
use super::limits::MAX_RENDERED;
use super::rendered::{Hole, Rendered};
use super::scope::{Base, Read, ReadError, Scope};
use super::unknown_reason::UnknownReason;
use super::value::{Value, hole};

pub(super) struct Evaluator<'a> {
    scope: &'a dyn Scope,
    source: &'a str,
    frames: Vec<Element>,
    out: Rendered,
}

/// What a block's scope stands for while its body is rendered. Frame 0 is the root and has no value.
struct Element {
    value: Value,
    index: usize,
    last: bool,
    key: Option<String>,
}

type Evaluated = Result<Value, EvalError>;

impl<'a> Evaluator<'a> {
    pub(super) fn new(scope: &'a dyn Scope, source: &'a str) -> Self {
        let root = Element { value: Value::Null, index: 0, last: true, key: None };
        Self { scope, source, frames: vec![root], out: Rendered::default() }
    }

    pub(super) fn render(mut self, nodes: &[Node]) -> Result<Rendered, EvalError> {
        self.nodes(nodes)?;
        Ok(self.out)
    }

    fn written(&self, range: &Range<usize>) -> String {
        self.source.get(range.clone()).unwrap_or_default().to_owned()
    }

    // ---- texts

    fn nodes(&mut self, nodes: &[Node]) -> Result<(), EvalError> {
        for node in nodes {
            match node {
                Node::Text { text, .. } => self.out.text.push_str(text),
                Node::Insert { ex, escape, range } => self.insert(ex, escape, range)?,
                Node::Block(block) => self.block(block)?,
            }
            if self.out.text.len() > MAX_RENDERED {
                let range = if let Node::Insert { range, .. } = node { range.clone() } else { 0..self.source.len() };
                return Err(EvalError::new(range, Kind::TooLarge { limit: MAX_RENDERED }));
            }
        }
        Ok(())
    }

    fn insert(&mut self, ex: &Ex, escape: &Escape, range: &Range<usize>) -> Result<(), EvalError> {
        let value = self.eval(ex, false)?;
        if let Some(gap) = value.gap() {
            let start = self.out.text.len();
            self.out.text.push_str(&hole(gap));
            self.out.unknown.push(Hole { gap: gap.clone(), range: start..self.out.text.len() });
            return Ok(());
        }
        let text =
            apply(escape, &value, &self.written(&ex.range)).map_err(|kind| EvalError::new(range.clone(), kind))?;
        self.out.secret |= value.holds_secret();
        self.out.text.push_str(&text);
        Ok(())
    }

    fn block(&mut self, block: &Block) -> Result<(), EvalError> {
        let conditional = matches!(block.kind, BlockKind::If | BlockKind::Unless);
        let value = self.eval(&block.arg, conditional)?;
        if let Value::Unknown(gap) = &value {
            return self.unknown_block(block, gap, conditional);
        }
        match block.kind {
            BlockKind::If | BlockKind::Unless => {
                let holds = match &value {
                    Value::Null => false,
                    Value::Bool(b) => *b,
                    _ => return Err(self.refuse(block, &value, "a boolean: `not (empty …)`, `eq …`")),
                };
                if holds == (block.kind == BlockKind::If) { self.nodes(&block.body) } else { self.inverse(block) }
            }
            BlockKind::With if is_empty(&value) => self.inverse(block),
            BlockKind::With => self.element(block, Element { value, index: 0, last: true, key: None }),
            BlockKind::Each => match &value {
                Value::Null => self.inverse(block),
                Value::List(list) if list.is_empty() => self.inverse(block),
                Value::Map(map) if map.is_empty() => self.inverse(block),
                Value::List(list) => list.iter().enumerate().try_for_each(|(index, value)| {
                    let last = index + 1 == list.len();
                    self.element(block, Element { value: value.clone(), index, last, key: None })
                }),
                Value::Map(map) => map.iter().enumerate().try_for_each(|(index, (key, value))| {
                    let (value, key) = (value.clone(), Some(key.clone()));
                    self.element(block, Element { value, index, last: index + 1 == map.len(), key })
                }),
                _ => Err(self.refuse(block, &value, "a list or a map")),
            },
        }
    }

    fn refuse(&self, block: &Block, value: &Value, needed: &'static str) -> EvalError {
        let written = self.written(&block.arg.range);
        EvalError::new(
            block.arg.range.clone(),
            Kind::Block { block: block.kind.name(), needed, found: value.kind(), written },
        )
    }

    fn element(&mut self, block: &Block, element: Element) -> Result<(), EvalError> {
        self.frames.push(element);
        let rendered = self.nodes(&block.body);
        self.frames.pop();
        rendered
    }

    fn inverse(&mut self, block: &Block) -> Result<(), EvalError> {
        block.inverse.as_ref().map_or(Ok(()), |(_, nodes)| self.nodes(nodes))
    }

    /// Both branches of a condition are shown; of a list nothing can be.
    fn unknown_block(&mut self, block: &Block, gap: &UnknownReason, conditional: bool) -> Result<(), EvalError> {
        let start = self.out.text.len();
        if conditional {
            self.out.text.push('⟨');
            self.out.text.push_str(&gap.to_string());
            self.out.text.push_str(": ");
            self.nodes(&block.body)?;
            if block.inverse.is_some() {
                self.out.text.push_str(" | ");
                self.inverse(block)?;
            }
            self.out.text.push('⟩');
        } else {
            self.out.text.push_str(&hole(gap));
        }
        self.out.unknown.push(Hole { gap: gap.clone(), range: start..self.out.text.len() });
        Ok(())
    }

    // ---- expressions

    /// Evaluates an expression. `lenient`: a path that leads through null is null.
    pub(super) fn eval(&self, ex: &Ex, lenient: bool) -> Evaluated {
        match &ex.kind {
            ExKind::Literal(value) => Ok(value.clone()),
            ExKind::Path(path) => self.path(path, &ex.range, lenient),
            ExKind::Call(call) => self.call(call, &ex.range),
        }
    }

    fn path(&self, path: &PathEx, range: &Range<usize>, lenient: bool) -> Evaluated {
        let walk = Walk { scope: self.scope, range, lenient };
        match path.base {
            PathBase::Frame(0) => {
                let segments: Vec<&str> = path.segments.iter().map(String::as_str).collect();
                let read =
                    self.scope.read(Base::Root, &segments).map_err(|e| EvalError::new(range.clone(), e.into()))?;
                walk.rest(read, &segments, "")
            }
            PathBase::Frame(frame) | PathBase::Param { frame, second: false } => {
                let value = self.frames[frame].value.clone();
                walk.on(value, &path.segments.iter().map(String::as_str).collect::<Vec<_>>(), "this".to_owned())
            }
            PathBase::Param { frame, .. } => {
                let element = &self.frames[frame];
                Ok(element.key.as_ref().map_or_else(|| element.index.into(), |k| k.as_str().into()))
            }
            PathBase::Local { frame, name } => {
                let element = &self.frames[frame];
                Ok(match name {
                    Local::Index => element.index.into(),
                    Local::First => (element.index == 0).into(),
                    Local::Last => element.last.into(),
                    Local::Key => element.key.as_deref().map_or(Value::Null, Value::from),
                })
            }
        }
    }

    fn call(&self, call: &Call, range: &Range<usize>) -> Evaluated {
        let helper = call.helper;
        match helper.run {
            Evaluation::Lazy(lazy) => self.lazy(lazy, call),
            Evaluation::Values(run) => {
                let mut args = Vec::with_capacity(call.args.len());
                for (i, arg) in call.args.iter().enumerate() {
                    args.push(self.eval(arg, i == 0 && helper.name == "get")?);
                }
                let gap = match helper.unknown {
                    Unknown::Own => None,
                    Unknown::Deep => args.iter().find_map(Value::gap),
                    Unknown::Shallow => args.iter().find(|a| matches!(a, Value::Unknown(_))).and_then(Value::gap),
                };
                if let Some(gap) = gap {
                    return Ok(Value::Unknown(gap.clone()));
                }
                // A text that is made of a secret is a secret.
                let secret = args.iter().any(Value::holds_secret) && helper.unknown != Unknown::Shallow;
                if secret {
                    args = args.iter().map(Value::exposed).collect();
                }
                let scope = self.scope;
                let follow = |value: &Value, path: &str| {
                    let walk = Walk { scope, range, lenient: false };
                    walk.on(value.clone(), &path.split('.').collect::<Vec<_>>(), "element".to_owned())
                };
                let origin = |position: usize| call.args[position].origin();
                let cx = Cx { scope, walk: &follow, regex: call.regex.as_ref(), origin: &origin };
                let result = run(&cx, &args).map_err(|fault| self.fault(fault, call, &args, secret, range))?;
                if !secret {
                    return Ok(result);
                }
                self.scope.derived(&result);
                Ok(result.concealed())
            }
        }
    }

    fn lazy(&self, lazy: Lazy, call: &Call) -> Evaluated {
        match lazy {
            Lazy::And | Lazy::Or => lazy.fold((0..call.args.len()).map(|position| self.boolean(call, position))),
            Lazy::Not => match self.boolean(call, 0)? {
                Value::Bool(b) => Ok(Value::Bool(!b)),
                unknown => Ok(unknown),
            },
            Lazy::Cond => match self.boolean(call, 0)? {
                Value::Bool(b) => self.eval(&call.args[if b { 1 } else { 2 }], false),
                unknown => Ok(unknown),
            },
            Lazy::Default => match self.eval(&call.args[0], true)? {
                Value::Null => self.eval(&call.args[1], false),
                value => Ok(value),
            },
            Lazy::Empty => {
                let value = self.eval(&call.args[0], true)?;
                if matches!(value, Value::Unknown(_)) {
                    return Ok(value);
                }
                let value = value.exposed();
                Ok(is_empty(&if call.args[0].origin() == Origin::Literal { value } else { value.as_line() }).into())
            }
        }
    }

    /// An argument that must be a boolean, or unknown.
    fn boolean(&self, call: &Call, position: usize) -> Evaluated {
        match self.eval(&call.args[position], false)? {
            value @ (Value::Bool(_) | Value::Unknown(_)) => Ok(value),
            other => Err(self.argument(call, position, "a boolean", other.kind())),
        }
    }

    fn argument(&self, call: &Call, position: usize, needed: &'static str, found: &'static str) -> EvalError {
        let arg = &call.args[position];
        let kind =
            Kind::Argument { helper: call.helper.name, position, needed, found, written: self.written(&arg.range) };
        EvalError::new(arg.range.clone(), kind)
    }

    fn fault(&self, fault: Fault, call: &Call, args: &[Value], secret: bool, range: &Range<usize>) -> EvalError {
        let helper = call.helper.name;
        match fault {
            Fault::Argument(position, needed) => self.argument(call, position, needed, args[position].kind()),
            // The reason may quote an argument.
            Fault::Bad(_) if secret => {
                EvalError::new(range.clone(), Kind::BadValue { helper, reason: "invalid secret".to_owned() })
            }
            Fault::Bad(reason) => EvalError::new(range.clone(), Kind::BadValue { helper, reason }),
            Fault::Compare(mismatch) => EvalError::new(range.clone(), Kind::Compare { helper, mismatch }),
            Fault::Eval(error) => error,
        }
    }
}

/// Follows a path through values.
struct Walk<'a> {
    scope: &'a dyn Scope,
    range: &'a Range<usize>,
    /// Null has every field, and each is null.
    lenient: bool,
}

impl Walk<'_> {
    fn error(&self, kind: Kind) -> EvalError {
        EvalError::new(self.range.clone(), kind)
    }

    /// Goes on behind what a scope has found.
    fn rest(&self, read: Read, segments: &[&str], before: &str) -> Evaluated {
        let used = read.used.clamp(1, segments.len());
        let walked = segments[..used].join(".");
        let walked = if before.is_empty() { walked } else { format!("{before}.{walked}") };
        self.on(read.value, &segments[used..], walked)
    }

    fn on(&self, mut value: Value, segments: &[&str], mut walked: String) -> Evaluated {
        for (i, segment) in segments.iter().enumerate() {
            value = match &value {
                Value::Unknown(_) => return Ok(value),
                Value::Null if self.lenient => return Ok(Value::Null),
                Value::Host(name) => {
                    let read = self.scope.read(Base::Host(name), &segments[i..]).map_err(|e| self.error(e.into()))?;
                    return self.rest(read, &segments[i..], &walked);
                }
                Value::Map(map) => {
                    let Some(value) = map.get(*segment) else {
                        let path = format!("{walked}.{segment}");
                        let known = map.keys().cloned().collect();
                        return Err(self.error(Kind::Key(ReadError::Missing { path, known })));
                    };
                    value.clone()
                }
                Value::List(list) => match segment.parse::<usize>() {
                    Ok(index) => match list.get(index) {
                        Some(value) => value.clone(),
                        None => return Err(self.error(Kind::NoElement { path: walked, len: list.len(), index })),
                    },
                    Err(_) => return Err(self.no_fields(&value, walked, segment)),
                },
                _ => return Err(self.no_fields(&value, walked, segment)),
            };
            walked = format!("{walked}.{segment}");
        }
        Ok(value)
    }

    fn no_fields(&self, value: &Value, path: String, segment: &str) -> EvalError {
        self.error(Kind::NoFields { path, kind: value.kind(), segment: segment.to_owned() })
    }
}
