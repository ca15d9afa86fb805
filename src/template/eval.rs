//! Evaluates expressions and renders templates in one pass. Inserted values are never evaluated again.

use std::ops::Range;

use indexmap::IndexMap;

use super::ast::{Block, BlockKind, Call, Ex, ExKind, Local, Node, Origin, PathBase, PathEx};
use super::context::{Escape, apply};
use super::error::{EvalError, EvalErrorKind as Kind};
use super::helpers::fields::or_null;
use super::helpers::{Cx, Evaluation, Fault, LazyHelper, SLICE, Unknown, is_empty};
use super::limits::{MAX_RENDERED, MAX_WORK};
use super::rendered::{RenderedText, UnknownSpan};
use super::scope::{ReadError, Scope, ScopeBase, ScopeValue};
use super::term::{key, sign_of};
use super::unknown_reason::UnknownReason;
use super::value::{Value, hole};

pub(super) struct Evaluator<'a> {
    scope: &'a dyn Scope,
    source: &'a str,
    frames: Vec<Element>,
    out: RenderedText,
    /// Number of open `x => …` lambdas.
    loops: usize,
    /// The steps that they have taken.
    work: usize,
    /// Number of times a function has read a secret.
    pub secrets_used: usize,
}

/// The binding of a block's scope while its body is rendered. Frame 0 is the root and has no value.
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
        Self { scope, source, frames: vec![root], out: RenderedText::default(), loops: 0, work: 0, secrets_used: 0 }
    }

    pub(super) fn render(mut self, nodes: &[Node]) -> Result<RenderedText, EvalError> {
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
                Node::Insert { ex, escape, range } => {
                    let start = self.out.text.len();
                    self.insert(ex, escape, range)?;
                    self.out.values.push(start..self.out.text.len());
                }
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
            let name = gap.step().map(|_| ex.placeholder());
            self.out.unknown.push(UnknownSpan { gap: gap.clone(), range: start..self.out.text.len(), name });
            return Ok(());
        }
        let text =
            apply(escape, &value, &self.written(&ex.range)).map_err(|kind| EvalError::new(range.clone(), kind))?;
        self.out.secret |= value.holds_secret();
        let start = self.out.text.len();
        self.out.text.push_str(&text);
        let has_no_words = matches!(escape, Escape::ShellWords) && text.is_empty();
        if has_no_words || value.as_str().is_some_and(|text| text.trim().is_empty()) && !self.may_be_empty(ex) {
            self.out.empty.push((start..self.out.text.len(), self.written(&ex.range)));
        }
        if let (ExKind::Call(call), Some(path)) = (&ex.kind, value.as_str().filter(|text| text.contains(['/', '*'])))
            && call.helper.name == "concat"
        {
            let mut inner = RenderedText::default();
            for arg in &call.args {
                let part = self.eval(arg, false)?.to_text().unwrap_or_default();
                let end = inner.text.len();
                inner
                    .empty
                    .extend((part.is_empty() && !self.may_be_empty(arg)).then(|| (end..end, self.written(&arg.range))));
                inner.text.push_str(&part);
            }
            if inner.text == path && !inner.empty.is_empty() {
                self.out.inherit(&inner);
            }
        }
        Ok(())
    }

    /// Whether the author has written the empty string: in the expression, or as the default of a param or var.
    fn may_be_empty(&self, ex: &Ex) -> bool {
        match &ex.kind {
            ExKind::Path(PathEx { base: PathBase::Frame(0), segments, .. }) => self.scope.is_empty_by_default(segments),
            ExKind::Path(_) => false,
            ExKind::Literal(value) => value.as_str() == Some(""),
            ExKind::Call(call) if matches!(call.helper.name, "raw" | "trim" | "url" | "url_path") => {
                call.args.first().is_some_and(|arg| self.may_be_empty(arg))
            }
            ExKind::Call(call) => {
                matches!(call.helper.run, Evaluation::Lazy(LazyHelper::Cond | LazyHelper::Default))
                    && call.args[1..].iter().any(|arg| self.may_be_empty(arg))
            }
        }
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
                    _ => return Err(self.refuse(block, &value, "a boolean, such as `not empty(…)`")),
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
                    let value = value.clone();
                    let key = Some(key.clone());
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
        let values = self.out.values.len();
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
        self.out.values.truncate(values);
        self.out.values.push(start..self.out.text.len());
        self.out.unknown.push(UnknownSpan { gap: gap.clone(), range: start..self.out.text.len(), name: None });
        Ok(())
    }

    // ---- expressions

    /// Evaluates an expression. `lenient`: a path that leads through null is null.
    pub(super) fn eval(&mut self, ex: &Ex, lenient: bool) -> Evaluated {
        match &ex.kind {
            ExKind::Literal(value) => Ok(value.clone()),
            ExKind::Path(path) => self.path(path, &ex.range, lenient),
            ExKind::Call(call) => self.call(call, &ex.range, lenient),
        }
    }

    fn path(&self, path: &PathEx, range: &Range<usize>, lenient: bool) -> Evaluated {
        let walk = Walk { scope: self.scope, range, lenient };
        match path.base {
            PathBase::Frame(0) => {
                let segments: Vec<&str> = path.segments.iter().map(String::as_str).collect();
                let read =
                    self.scope.read(ScopeBase::Root, &segments).map_err(|e| EvalError::new(range.clone(), e.into()))?;
                walk.rest(read, &segments, "")
            }
            PathBase::Frame(frame) | PathBase::Param { frame, second: false } => {
                let value = self.frames[frame].value.clone();
                let name = match path.base {
                    PathBase::Param { .. } => self.source[range.clone()].split(['.', '/', '[']).next(),
                    _ => None,
                };
                let segments: Vec<&str> = path.segments.iter().map(String::as_str).collect();
                walk.on(value, &segments, name.unwrap_or("this").to_owned())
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

    fn call(&mut self, call: &Call, range: &Range<usize>, lenient: bool) -> Evaluated {
        let helper = call.helper;
        match helper.run {
            Evaluation::Lazy(lazy) => self.lazy(lazy, call, range, lenient),
            Evaluation::Values(run) => {
                let mut args = Vec::with_capacity(call.args.len());
                for (i, arg) in call.args.iter().enumerate() {
                    args.push(self.eval(arg, helper.takes_null(i))?);
                }
                if matches!(helper.name, SLICE | "first" | "last") {
                    may_pick(&call.args[0], &args[0])?;
                }
                if self.loops > 0 {
                    let is_shallow = helper.unknown == Unknown::Shallow;
                    let weight =
                        |arg: &Value| if is_shallow { arg.as_list().map_or(1, <[_]>::len) } else { arg.weight() };
                    self.spend(args.iter().map(weight).sum(), range)?;
                }
                let gap = match helper.unknown {
                    Unknown::Own | Unknown::Replaced => None,
                    Unknown::Deep => args.iter().find_map(Value::gap),
                    Unknown::Shallow => args.iter().find(|a| matches!(a, Value::Unknown(_))).and_then(Value::gap),
                };
                if let Some(gap) = gap {
                    return Ok(Value::Unknown(gap.clone()));
                }
                // A text that is made of a secret is a secret.
                let secret =
                    matches!(helper.unknown, Unknown::Deep | Unknown::Own) && args.iter().any(Value::holds_secret);
                if secret {
                    self.secrets_used += 1;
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
                if helper.name == "range" {
                    self.spend(result.weight(), range)?;
                }
                Ok(if secret { self.conceal(result) } else { result })
            }
        }
    }

    /// Makes a secret of what was computed of one.
    pub(super) fn conceal(&self, value: Value) -> Value {
        self.scope.derived(&value);
        value.concealed()
    }

    /// Counts work, and refuses too much of it.
    pub(super) fn spend(&mut self, steps: usize, range: &Range<usize>) -> Result<(), EvalError> {
        self.work = self.work.saturating_add(steps);
        if self.work > MAX_WORK {
            return Err(EvalError::new(range.clone(), Kind::TooMuchWork { limit: MAX_WORK }));
        }
        Ok(())
    }

    /// Begins the scope of `x => …` for an item.
    pub(super) fn enter(&mut self, value: Value) {
        self.frames.push(Element { value, index: 0, last: false, key: None });
        self.loops += 1;
    }

    pub(super) fn leave(&mut self) {
        self.frames.pop();
        self.loops -= 1;
    }

    /// `a[b].c`. Behind `?.` null has every field, and the first key may be missing.
    fn index(&mut self, call: &Call, range: &Range<usize>, is_maybe: bool, lenient: bool) -> Evaluated {
        let walk = Walk { scope: self.scope, range, lenient: lenient || is_maybe };
        let of = self.eval(&call.args[0], walk.lenient)?;
        may_pick(&call.args[0], &of)?;
        let mut keys = Vec::new();
        for position in 1..call.args.len() {
            keys.push(match self.eval(&call.args[position], false)? {
                unknown @ Value::Unknown(_) => return Ok(unknown),
                key @ (Value::Str(_) | Value::Int(_) | Value::Spelled(_) | Value::Host(_)) => {
                    key.to_text().unwrap_or_default()
                }
                other => return Err(self.argument(call, position, "a string or a whole number", other.kind())),
            });
        }
        let keys: Vec<&str> = keys.iter().map(String::as_str).collect();
        let written = self.written(&call.args[0].range);
        if !is_maybe || matches!(of, Value::Host(_)) {
            return walk.on(of, &keys, written);
        }
        let first = or_null(walk.on(of, &keys[..1], written.clone()), keys[0]);
        let first = first.map_err(|fault| self.fault(fault, call, &[], false, range))?;
        walk.on(first, &keys[1..], written + &key(keys[0]))
    }

    /// The same path from each item of a list.
    pub(super) fn of_each(&self, list: &[Value], path: &[String]) -> Evaluated {
        let walk = Walk { scope: self.scope, range: &(0..self.source.len()), lenient: false };
        let path: Vec<&str> = path.iter().map(String::as_str).collect();
        list.iter().map(|item| walk.on(item.clone(), &path, "item".to_owned())).collect()
    }

    fn lazy(&mut self, lazy: LazyHelper, call: &Call, range: &Range<usize>, lenient: bool) -> Evaluated {
        match lazy {
            LazyHelper::Each(kind) => self.each(kind, call),
            LazyHelper::Index | LazyHelper::Maybe => self.index(call, range, lazy == LazyHelper::Maybe, lenient),
            LazyHelper::List => {
                // nested loops could otherwise build a list that takes for ever to weigh
                let list: Value = call.args.iter().map(|item| self.eval(item, false)).collect::<Result<_, _>>()?;
                self.spend(if self.loops > 0 { list.weight() } else { 0 }, range).map(|()| list)
            }
            LazyHelper::And | LazyHelper::Or => {
                lazy.fold((0..call.args.len()).map(|position| self.boolean(call, position)))
            }
            LazyHelper::Not => match self.boolean(call, 0)? {
                Value::Bool(b) => Ok(Value::Bool(!b)),
                unknown => Ok(unknown),
            },
            LazyHelper::Cond => match self.boolean(call, 0)? {
                Value::Bool(b) => self.eval(&call.args[if b { 1 } else { 2 }], false),
                unknown => Ok(unknown),
            },
            LazyHelper::Default => match self.eval(&call.args[0], true)? {
                Value::Null => self.eval(&call.args[1], false),
                value => Ok(value),
            },
            LazyHelper::Empty => {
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
    pub(super) fn boolean(&mut self, call: &Call, position: usize) -> Evaluated {
        match self.eval(&call.args[position], false)? {
            value @ (Value::Bool(_) | Value::Unknown(_)) => Ok(value),
            other => Err(self.argument(call, position, "a boolean", other.kind())),
        }
    }

    pub(super) fn argument(
        &self,
        call: &Call,
        position: usize,
        needed: &'static str,
        found: &'static str,
    ) -> EvalError {
        let arg = &call.args[position];
        let position = (!call.is_operator && !call.helper.is_loop()).then_some(position);
        let kind = Kind::Argument { helper: name_of(call), position, needed, found, written: self.written(&arg.range) };
        EvalError::new(arg.range.clone(), kind)
    }

    fn fault(&self, fault: Fault, call: &Call, args: &[Value], secret: bool, range: &Range<usize>) -> EvalError {
        let helper = name_of(call);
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

/// Refuses to pick by position from a `sort` that has put `r10` before `r9`. Elsewhere any fixed order will do.
fn may_pick(from: &Ex, list: &Value) -> Result<(), EvalError> {
    let is_sorted = matches!(&from.kind, ExKind::Call(call) if call.helper.name == "sort" && call.args.len() == 1);
    let pairs = if is_sorted { list.as_list() } else { None };
    let pairs = pairs.unwrap_or_default().windows(2);
    let mismatch = pairs.filter(|pair| pair[0].as_str().is_some()).find_map(|pair| pair[0].compare(&pair[1]).err());
    mismatch
        .map_or(Ok(()), |mismatch| Err(EvalError::new(from.range.clone(), Kind::Compare { helper: "sort", mismatch })))
}

/// The function's name as written: its sign, for an operator.
fn name_of(call: &Call) -> &'static str {
    if call.is_operator { sign_of(call.helper.name) } else { call.helper.name }
}

/// The item at a position; a negative one counts from the end.
fn item_at(list: &[Value], index: i128) -> Option<&Value> {
    let far = usize::try_from(index.unsigned_abs()).ok()?;
    list.get(if index < 0 { list.len().checked_sub(far)? } else { far })
}

/// Reads a name such as `servers[0]` as a list and a position. The prefix form has no other meaning for it.
fn indexed<'m>(map: &'m IndexMap<String, Value>, name: &str) -> Option<&'m Value> {
    let (list, index) = name.strip_suffix(']')?.split_once('[')?;
    item_at(map.get(list)?.as_list()?, index.parse().ok()?)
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
    fn rest(&self, read: ScopeValue, segments: &[&str], before: &str) -> Evaluated {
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
                    let read =
                        self.scope.read(ScopeBase::Host(name), &segments[i..]).map_err(|e| self.error(e.into()))?;
                    return self.rest(read, &segments[i..], &walked);
                }
                Value::Map(map) => {
                    let Some(value) = map.get(*segment).or_else(|| indexed(map, segment)) else {
                        let path = format!("{walked}.{segment}");
                        let known = map.keys().cloned().collect();
                        return Err(self.error(Kind::Key(ReadError::Missing { path, known })));
                    };
                    value.clone()
                }
                Value::List(list) => match segment.parse::<i128>() {
                    Ok(index) => match item_at(list, index) {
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
