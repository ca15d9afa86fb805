//! Selectors in a runbook: a string, or a list of strings (their union).

use refloat_base::diag::{Diagnostic, Diagnostics};
use refloat_base::span::Span;
use refloat_text::{Node, Sp, Tree};

use super::Selector;
use crate::HostName;

impl Selector {
    /// Decodes a string or a list of strings.
    pub fn decode(tree: &Tree, diags: &Diagnostics) -> Option<Self> {
        Some(Self::decode_anyway(tree, diags)).filter(|selector| !selector.is_broken())
    }

    /// Decodes a string or a list of strings; an invalid one is reported, and the selector is broken.
    pub fn decode_anyway(tree: &Tree, diags: &Diagnostics) -> Self {
        let parse = |texts: &[Sp<String>]| Self::parse_anyway(texts, tree.span, diags);
        if let Some(text) = tree.value.text() {
            return parse(&[Sp::new(text.to_owned(), tree.span)]);
        }
        match &tree.value {
            Node::List(items) if items.is_empty() => {
                diags
                    .error("bad-selector", tree.span, "expected at least one host, found an empty list")
                    .help("write `all` for every host of the inventory, or `controller` for this machine");
                parse(&[])
            }
            Node::List(items) => {
                let mut texts = Vec::new();
                for item in items {
                    match item.value.text() {
                        Some(text) => texts.push(Sp::new(text.to_owned(), item.span)),
                        None => diags.push(wrong(item.span, item.value.kind())),
                    }
                }
                let parsed = parse(&texts);
                Self { broken: parsed.broken || texts.len() < items.len(), ..parsed }
            }
            other => {
                diags.push(wrong(tree.span, other.kind()));
                parse(&[])
            }
        }
    }

    /// A placeholder for a selector written under another key; its hosts are unknown.
    pub fn broken(span: Span) -> Self {
        Self::parse_anyway(&[], span, &Diagnostics::new())
    }

    /// The selector that means this machine.
    ///
    /// # Panics
    /// Never: the name of the controller is a selector.
    pub fn controller(span: Span) -> Self {
        Self::parse(&Sp::new(HostName::CONTROLLER.to_owned(), span), &Diagnostics::new())
            .expect("the name of the controller is a selector")
    }
}

fn wrong(span: Span, found: &str) -> Diagnostic {
    Diagnostic::error("wrong-type", span, format!("expected a selector, found {found}"))
        .help("write for example `web`, `web:!web-3` or `[web, db]`")
}
