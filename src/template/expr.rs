//! Expression fields: one bare expression, `result.size_bytes > 0`, never braces.

use std::sync::{Arc, LazyLock};

use super::ast::{Ex, ExKind};
use super::compiled::{CompiledExpr, refuse_invalid};
use super::context::TextContext;
use super::data::DataTemplate;
use super::error::{EvalError, EvalErrorKind};
use super::eval::Evaluator;
use super::finding::{ComparisonFinding, Inspection};
use super::problem::TemplateProblem;
use super::reference::Reference;
use super::scope::Scope;
use super::text::AnyText;
use super::value::Value;
use refloat_base::memo::Memo;
use refloat_text::{Sp, Tree};

static COMPILED: LazyLock<Memo<String, CompiledExpr>> = LazyLock::new(|| Memo::new(8192));

/// An expression with its place.
#[derive(Clone)]
pub struct Expr {
    source: Sp<String>,
    compiled: Arc<CompiledExpr>,
    /// It is a list of YAML, and `source` is only its likeness.
    items: Option<Arc<DataTemplate>>,
}

impl Expr {
    /// Compiles an expression; what is wrong with it is in [`Expr::problems`].
    pub fn new(source: Sp<String>) -> Self {
        let compiled = COMPILED.get(&source.value, || CompiledExpr::new(&source.value));
        Self { source, compiled, items: None }
    }

    /// A list that is written in YAML: its strings are texts, which may insert values.
    pub fn of_list(list: &Tree) -> Self {
        let items = DataTemplate::untyped(list);
        let mut references = Vec::new();
        items.texts(&mut |text| references.extend_from_slice(text.references()));
        Self {
            source: Sp::new(Value::as_written(list).to_json().to_string(), list.span),
            compiled: Arc::new(CompiledExpr { ex: None, problems: Vec::new(), references }),
            items: Some(Arc::new(items)),
        }
    }

    /// The items of a list that is written in YAML. Each has its own place and problems.
    pub fn items(&self) -> Option<&DataTemplate> {
        self.items.as_deref()
    }

    /// As it is written.
    pub fn source(&self) -> &Sp<String> {
        &self.source
    }

    /// As it is written, on one line.
    pub fn words(&self) -> String {
        self.source.trim().lines().map(str::trim).collect::<Vec<_>>().join(" ")
    }

    /// Whether one of the two is written as `not` and the other, so that they never hold together.
    pub fn is_opposite_of(&self, other: &Self) -> bool {
        let negates = |one: &Self, other: &Self| match (&one.compiled.ex, &other.compiled.ex) {
            (Some(Ex { kind: ExKind::Call(call), .. }), Some(plain)) if call.helper.name == "not" => {
                let written = other.source.value.get(plain.range.clone());
                written.is_some() && call.args.iter().any(|arg| one.source.value.get(arg.range.clone()) == written)
            }
            _ => false,
        };
        negates(self, other) || negates(other, self)
    }

    fn look<'a>(&'a self, scope: &'a dyn Scope) -> Option<Inspection<'a>> {
        self.compiled.ex.as_ref().map(|ex| Inspection::new(ex, &self.source.value, scope))
    }

    /// Explains a false result: the expected and the actual value.
    pub fn against(&self, scope: &dyn Scope) -> ComparisonFinding {
        self.look(scope).map(|look| look.against()).unwrap_or_default()
    }

    /// Explains a true result: the values that make it true.
    pub fn values(&self, scope: &dyn Scope) -> String {
        self.look(scope).map(|look| look.values()).unwrap_or_default()
    }

    /// The display name of the value: `leader` for `outputs.see.leader`.
    pub fn name(&self, scope: &dyn Scope) -> String {
        self.look(scope).map(|look| look.called()).unwrap_or_default()
    }

    /// The name of its value in a sketch.
    pub fn placeholder(&self) -> Option<String> {
        self.compiled.ex.as_ref().map(Ex::placeholder)
    }

    pub fn problems(&self) -> &[TemplateProblem] {
        &self.compiled.problems
    }

    pub fn references(&self) -> &[Reference] {
        &self.compiled.references
    }

    pub fn eval(&self, scope: &dyn Scope) -> Result<Value, EvalError> {
        if let Some(items) = &self.items {
            return items.value(scope);
        }
        refuse_invalid(self.problems())?;
        self.compiled.ex.as_ref().map_or(Ok(Value::Null), |ex| Evaluator::new(scope, &self.source).eval(ex, false))
    }

    /// Evaluates to a list of hosts or of their names. Null is an empty one.
    pub fn host_names(&self, scope: &dyn Scope) -> Result<Vec<String>, EvalError> {
        let value = self.eval(scope)?;
        if let Some(gap) = value.gap() {
            return Err(EvalError::unknown(0..0, gap));
        }
        let name = |one: &Value| {
            if let Value::Host(name) = one { Some(name.to_string()) } else { one.as_str().map(str::to_owned) }
        };
        let names = if value.is_null() {
            Some(Vec::new())
        } else {
            value.as_list().and_then(|all| all.iter().map(name).collect())
        };
        let reason = || format!("`{}` is no list of hosts", self.words());
        names.ok_or_else(|| EvalError::new(0..0, EvalErrorKind::Convert { reason: reason() }))
    }

    /// Evaluates to a list, and follows `path` from each item.
    pub fn of_each(&self, path: &[String], scope: &dyn Scope) -> Result<Value, EvalError> {
        match self.eval(scope)? {
            Value::List(list) => Evaluator::new(scope, &self.source).of_each(&list, path),
            other => Ok(other),
        }
    }
}

impl AnyText for Expr {
    fn source(&self) -> &Sp<String> {
        &self.source
    }

    fn problems(&self) -> &[TemplateProblem] {
        self.problems()
    }

    fn references(&self) -> &[Reference] {
        self.references()
    }

    fn context(&self) -> Option<TextContext> {
        None
    }

    fn try_out(&self, scope: &dyn Scope) -> Result<Value, EvalError> {
        self.eval(scope)
    }
}

impl From<&str> for Expr {
    fn from(source: &str) -> Self {
        Self::new(Sp::new(source.to_owned(), refloat_base::span::Span::default()))
    }
}

impl std::fmt::Debug for Expr {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "Expr({:?})", self.source.value)
    }
}

/// Two expressions are equal when they are written the same, wherever they stand.
impl PartialEq for Expr {
    fn eq(&self, other: &Self) -> bool {
        self.source.value == other.source.value
    }
}
