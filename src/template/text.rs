//! Templates: strings with `{{ }}` in a context. Decoding never fails; a template keeps its problems, so that all errors of a
//! file are reported at once.

use std::marker::PhantomData;
use std::ops::Range;
use std::sync::{Arc, LazyLock};

use super::compiled::CompiledText;
use super::context::{InContext, Plain, TextContext};
use super::error::EvalError;
use super::in_code::ValueSource;
use super::problem::TemplateProblem;
use super::reference::Reference;
use super::rendered::RenderedText;
use super::scope::Scope;
use super::value::Value;
use refloat_base::memo::Memo;
use refloat_text::Sp;

static COMPILED: LazyLock<Memo<(String, TextContext), CompiledText>> = LazyLock::new(|| Memo::new(8192));

impl CompiledText {
    /// Compiles a text once for the whole process.
    pub fn shared(source: &str, context: TextContext) -> Arc<Self> {
        COMPILED.get(&(source.to_owned(), context), || Self::new(source, context))
    }
}

/// The validator's view of any text, expression or templated value.
pub trait AnyText {
    /// As it is written.
    fn source(&self) -> &Sp<String>;
    fn problems(&self) -> &[TemplateProblem];
    fn references(&self) -> &[Reference];
    /// The escaping context; `None` for an expression.
    fn context(&self) -> Option<TextContext>;
    /// Its compiled form; `None` for a literal or an expression.
    fn template(&self) -> Option<&CompiledText> {
        None
    }
    /// Evaluates against `scope`.
    fn try_out(&self, scope: &dyn Scope) -> Result<Value, EvalError>;
}

/// Text in a context. `Text` alone is plain text.
pub struct Text<C = Plain> {
    source: Sp<String>,
    /// `None` for a literal, which is never compiled.
    compiled: Option<Arc<CompiledText>>,
    context: PhantomData<fn() -> C>,
}

impl<C: InContext> Text<C> {
    /// Compiles a text; what is wrong with it is in [`Text::problems`].
    pub fn new(source: Sp<String>) -> Self {
        let compiled = source.value.contains("{{").then(|| CompiledText::shared(&source.value, C::CONTEXT));
        Self { source, compiled, context: PhantomData }
    }

    /// As it is written.
    pub fn source(&self) -> &Sp<String> {
        &self.source
    }

    pub fn problems(&self) -> &[TemplateProblem] {
        self.compiled.as_ref().map_or(&[], |c| c.problems())
    }

    pub fn references(&self) -> &[Reference] {
        self.compiled.as_ref().map_or(&[], |c| c.references())
    }

    /// Whether nothing is inserted.
    pub fn is_literal(&self) -> bool {
        self.compiled.is_none()
    }

    /// The places in the source where a value is inserted.
    pub fn insertions(&self) -> Vec<Range<usize>> {
        self.insertions_without(&[])
    }

    /// The same, less the values that one of these functions has made fit for their place.
    pub fn insertions_without(&self, functions: &[&str]) -> Vec<Range<usize>> {
        self.compiled.as_ref().map(|c| c.insertions_without(functions)).unwrap_or_default()
    }

    /// All that the insertion at a place can give, if that is known.
    pub(super) fn sources(&self, at: &Range<usize>) -> Option<Vec<ValueSource>> {
        self.compiled.as_ref()?.sources(at)
    }

    /// Its value: of the expression, when the text is one and nothing else; else the rendered text.
    pub fn value(&self, scope: &dyn Scope) -> Result<Value, EvalError> {
        match &self.compiled {
            None => Ok(Value::str(self.source.value.as_str())),
            Some(compiled) => compiled.value(scope),
        }
    }

    /// Renders the text, once: inserted values are data and never looked at again.
    pub fn render(&self, scope: &dyn Scope) -> Result<RenderedText, EvalError> {
        match &self.compiled {
            None => Ok(RenderedText { text: self.source.value.clone(), ..RenderedText::default() }),
            Some(compiled) => compiled.render(scope),
        }
    }

    /// As [`Text::render`], and also finds the empty values inside of the paths that it inserts.
    pub fn render_paths(&self, scope: &dyn Scope) -> Result<RenderedText, EvalError> {
        let mut rendered = self.render(scope)?;
        let reads = self.references().iter().filter(|read| read.base == super::RefBase::Root);
        reads.filter_map(|read| scope.composed(&read.path)).for_each(|inner| rendered.inherit(&inner));
        Ok(rendered)
    }

    /// As [`Text::render`]; `None` when the text is one expression and nothing else, and that is null. For places that
    /// can do without a text: a variable of the environment, a header.
    pub fn render_unless_null(&self, scope: &dyn Scope) -> Result<Option<RenderedText>, EvalError> {
        match self.value(scope) {
            Ok(Value::Null) => Ok(None),
            Ok(_) | Err(_) => self.render(scope).map(Some),
        }
    }
}

impl<C: InContext> AnyText for Text<C> {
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
        Some(C::CONTEXT)
    }

    fn template(&self) -> Option<&CompiledText> {
        self.compiled.as_deref()
    }

    fn try_out(&self, scope: &dyn Scope) -> Result<Value, EvalError> {
        // a plain text that is one expression may be wanted as what it is
        if C::CONTEXT == TextContext::Plain {
            self.value(scope)
        } else {
            self.render(scope).map(|text| text.text.into())
        }
    }
}

impl<C: InContext> From<&str> for Text<C> {
    fn from(source: &str) -> Self {
        Self::new(Sp::new(source.to_owned(), refloat_base::span::Span::default()))
    }
}

impl<C> Clone for Text<C> {
    fn clone(&self) -> Self {
        Self { source: self.source.clone(), compiled: self.compiled.clone(), context: PhantomData }
    }
}

impl<C> std::fmt::Debug for Text<C> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "Text({:?})", self.source.value)
    }
}

/// Two texts are equal when they are written the same, wherever they stand.
impl<C> PartialEq for Text<C> {
    fn eq(&self, other: &Self) -> bool {
        self.source.value == other.source.value
    }
}
