//! The forms of a `file`'s content.

use std::sync::Arc;

use schemars::JsonSchema;
use serde::Deserialize;

use crate::words::{invalid, known};
use refloat_base::diag::{Diagnostic, Diagnostics};
use refloat_base::span::Span;
use refloat_template::{AnyText, CompiledText, DataTemplate, EvalError, RenderedText, TextContext};
use refloat_text::{Sp, Tree};

use super::probe::ParseFormat;
use super::{ActionContext, PlaceholderPolicy};

#[derive(Debug)]
pub enum FileContent {
    /// Inline text, escaped according to the destination's extension.
    Inline(Sp<String>, Arc<CompiledText>),
    /// A template file, by name.
    Template(Sp<String>),
    Json(DataTemplate),
    Yaml(DataTemplate),
    /// A file beside the runbook, byte for byte.
    Upload(Sp<String>),
    /// No file.
    Absent,
}

/// The content keys of a `file`. Exactly one must be set.
pub struct ContentFields {
    pub template: Option<Sp<String>>,
    pub content: Option<Sp<String>>,
    pub json: Option<Tree>,
    pub yaml: Option<Tree>,
    pub upload: Option<Sp<String>>,
    pub state: Option<Sp<FileState>>,
}

/// `state: absent`.
#[derive(Clone, Copy, Debug, Deserialize, PartialEq, Eq, JsonSchema)]
#[serde(rename_all = "lowercase")]
#[schemars(rename = "file-state")]
pub enum FileState {
    /// No file.
    Absent,
}

/// The format that the content must have.
#[derive(Clone, Copy, Debug, Deserialize, PartialEq, Eq, JsonSchema)]
#[serde(rename_all = "lowercase")]
#[schemars(rename = "file-validate")]
pub enum ContentFormat {
    /// JSON.
    Json,
    /// YAML.
    Yaml,
}

impl ContentFields {
    /// Returns the one form that is set, and compiles inline content in `context`.
    pub fn only(self, context: TextContext, span: Span, diags: &Diagnostics) -> Option<FileContent> {
        let inline = |text: Sp<String>| {
            let compiled = Arc::new(CompiledText::new(&text.value, context));
            FileContent::Inline(text, compiled)
        };
        let forms = [
            self.json.map(|tree| FileContent::Json(DataTemplate::from_tree(&tree))),
            self.yaml.map(|tree| FileContent::Yaml(DataTemplate::from_tree(&tree))),
            self.content.map(inline),
            self.template.map(FileContent::Template),
            self.upload.map(FileContent::Upload),
            self.state.map(|_| FileContent::Absent),
        ];
        let mut written = forms.into_iter().flatten();
        let choices = "`template`, `content`, `json`, `yaml`, `upload`, `state: absent`";
        match (written.next(), written.next()) {
            (Some(one), None) => return Some(one),
            (None, _) if diags.has_errors_within(span) => {}
            (None, _) => diags.push(Diagnostic::error("no-content", span, "the file has no content").help(format!(
                "add one of {choices}; `edit` changes one line, and `permissions` only the owner or mode"
            ))),
            (Some(first), Some(_)) => {
                diags
                    .error("two-contents", span, "the file has more than one content")
                    .help(format!("keep one of {choices}"));
                // so that its own errors are reported too
                return Some(first);
            }
        }
        None
    }
}

impl FileContent {
    pub fn texts<'a>(&'a self, visit: &mut dyn FnMut(&'a dyn AnyText)) {
        match self {
            Self::Json(data) | Self::Yaml(data) => data.texts(visit),
            Self::Inline(..) | Self::Template(_) | Self::Upload(_) | Self::Absent => {}
        }
    }

    /// Returns the phrase that follows "writes the file", and the inline content if any.
    pub fn describe(&self) -> (String, Option<String>) {
        match self {
            Self::Inline(text, _) => ("with this content".to_owned(), Some(text.value.trim_end().to_owned())),
            Self::Template(name) => (format!("from the template `{}`", name.value), None),
            Self::Json(_) => ("with a JSON document".to_owned(), None),
            Self::Yaml(_) => ("with a YAML document".to_owned(), None),
            Self::Upload(name) => (format!("as a copy of `{}` beside the runbook", name.value), None),
            Self::Absent => (String::new(), None),
        }
    }

    /// Returns the bytes and whether they contain a secret; `None` for an absent file.
    pub fn render(
        &self,
        context: impl Fn(&str) -> TextContext,
        cx: &ActionContext<'_>,
    ) -> Result<Option<(Vec<u8>, bool)>, EvalError> {
        let whole = |rendered: RenderedText| {
            let rendered = cx.held(rendered);
            let secret = rendered.secret;
            Ok::<_, EvalError>((known(rendered)?, secret))
        };
        let data = |data: &DataTemplate| {
            if cx.holes == PlaceholderPolicy::No { data.known(cx.scope) } else { data.value(cx.scope) }
        };
        let (text, secret) = match self {
            Self::Absent => return Ok(None),
            Self::Inline(_, compiled) => whole(compiled.render(cx.scope)?)?,
            Self::Template(name) => {
                let Some(source) = (cx.template)(&name.value) else {
                    return Err(invalid(format!("there is no template `{}`", name.value)));
                };
                whole(CompiledText::of_file(&source, context(&name.value)).render(cx.scope)?)?
            }
            Self::Json(tree) => data(tree).and_then(|value| Ok((value.json_text()?, value.holds_secret())))?,
            Self::Yaml(tree) => data(tree).and_then(|value| Ok((value.yaml_text()?, value.holds_secret())))?,
            Self::Upload(name) => return cx.file(name).map(|bytes| Some((bytes.to_vec(), false))),
        };
        Ok(Some((text.into_bytes(), secret)))
    }
}

impl ContentFormat {
    pub fn word(self) -> &'static str {
        match self {
            Self::Json => "JSON",
            Self::Yaml => "YAML",
        }
    }

    /// The escaping context for this format.
    pub fn context(self) -> TextContext {
        match self {
            Self::Json => TextContext::Json,
            Self::Yaml => TextContext::Yaml,
        }
    }

    /// Fails unless the content parses in this format.
    pub fn check(self, bytes: &[u8]) -> Result<(), EvalError> {
        let is_not = |what: &str, why: String| invalid(format!("the content is not {what}: {why}"));
        match self {
            Self::Json => serde_json::from_slice::<serde::de::IgnoredAny>(bytes)
                .map(|_| ())
                .map_err(|error| is_not("JSON", error.to_string())),
            Self::Yaml => {
                let text = std::str::from_utf8(bytes).map_err(|error| is_not("YAML", error.to_string()))?;
                ParseFormat::Yaml.apply(text).map(|_| ()).map_err(|why| is_not("YAML", why.to_string()))
            }
        }
    }
}

impl ActionContext<'_> {
    /// Reads a file beside the runbook.
    pub fn file(&self, name: &Sp<String>) -> Result<Arc<[u8]>, EvalError> {
        (self.files)(&name.value).ok_or_else(|| invalid(format!("there is no file `{}`", name.value)))
    }
}
