//! Parses forms and queries, and renders their fields again.

use std::collections::HashMap;
use std::sync::Arc;

use axum::Form;
use axum::extract::{FromRequest, Request};
use axum::http::StatusCode;
use maud::{Markup, html};
use url::form_urlencoded::Serializer;

use super::layout::Page;
use crate::app::App;
use crate::caller::Caller;
use crate::problem::HttpProblem;
use refloat_report::html::text;
use refloat_view::PARAM_FIELD;

/// A request for a page.
pub(super) struct Visit {
    pub app: Arc<App>,
    pub caller: Caller,
    pub fields: Fields,
}

impl FromRequest<Arc<App>> for Visit {
    type Rejection = Page;

    async fn from_request(request: Request, app: &Arc<App>) -> Result<Self, Page> {
        let caller = request.extensions().get::<Caller>().cloned();
        let caller = caller.ok_or_else(|| HttpProblem::new(StatusCode::UNAUTHORIZED, "log in first"))?;
        let sent = Form::<Vec<(String, String)>>::from_request(request, app).await;
        let Form(mut fields) = sent.map_err(|error| HttpProblem::new(error.status(), error.body_text()))?;
        if fields.iter().any(|(name, value)| name.contains('\0') || value.contains('\0')) {
            return Err(HttpProblem::invalid("a field cannot contain NUL").into());
        }
        fields.retain(|(name, value)| name != "csrf" && !value.is_empty());
        Ok(Self { app: Arc::clone(app), caller, fields: Fields::joined(fields) })
    }
}

/// The fields of a form or a query that are not empty.
#[derive(Default)]
pub(super) struct Fields(Vec<(String, String)>);

impl Fields {
    /// The checkboxes of a param become one list.
    fn joined(sent: Vec<(String, String)>) -> Self {
        let mut all = Vec::<(String, String)>::new();
        let mut params = HashMap::new();
        for (name, value) in sent {
            // browsers send every line break as CRLF
            let value = value.replace("\r\n", "\n");
            let next = all.len();
            let at = if name.starts_with(PARAM_FIELD) { *params.entry(name.clone()).or_insert(next) } else { next };
            match all.get_mut(at) {
                Some((_, list)) => list.extend([",", &value]),
                None => all.push((name, value)),
            }
        }
        Self(all)
    }

    pub fn all(&self) -> impl Iterator<Item = (&str, &str)> {
        self.0.iter().map(|(name, value)| (name.as_str(), value.as_str()))
    }

    pub fn get(&self, name: &str) -> Option<&str> {
        self.all().find(|(own, _)| *own == name).map(|(_, value)| value)
    }

    /// The values of all checkboxes of this name.
    pub fn ticked(&self, name: &str) -> Vec<&str> {
        self.all().filter(|(own, _)| *own == name).map(|(_, value)| value).collect()
    }

    pub fn owned(&self, name: &str) -> Option<String> {
        self.get(name).map(str::to_owned)
    }

    /// Empty if it is missing.
    pub fn text(&self, name: &str) -> &str {
        self.get(name).unwrap_or_default()
    }

    /// An address with these fields, and another value for one of them.
    pub fn address_with(&self, path: &str, name: &str, value: &str) -> String {
        address(path, self.all().filter(|(own, _)| *own != name).chain([(name, value)]))
    }

    pub fn input(&self, label: &str, name: &str, kind: &str) -> Markup {
        html! { label { (label) input type=(kind) name=(name) value=(self.text(name)); } }
    }

    /// A filter, whose first choice is everything.
    pub fn select<'a>(&self, label: &str, name: &str, choices: impl IntoIterator<Item = &'a str>) -> Markup {
        html! { label { (label) select name=(name) { option value="" { "All" } (self.options(name, choices)) } } }
    }

    pub fn options<'a>(&self, name: &str, choices: impl IntoIterator<Item = &'a str>) -> Markup {
        html! { @for one in choices { option value=(one) selected[self.get(name) == Some(one)] { (text(one)) } } }
    }
}

pub(super) fn hidden(name: &str, value: &str) -> Markup {
    html! { input type="hidden" name=(name) value=(value); }
}

/// A checkbox for each value of a field.
pub(super) fn ticks<'a>(name: &str, values: impl IntoIterator<Item = &'a str>, ticked: &[&str]) -> Markup {
    html! {
        div {
            @for one in values {
                label.tick { input type="checkbox" name=(name) value=(one) checked[ticked.contains(&one)]; (text(one)) }
            }
        }
    }
}

/// A path with a query.
pub(super) fn address<'a>(path: &str, query: impl IntoIterator<Item = (&'a str, &'a str)>) -> String {
    format!("{path}?{}", Serializer::new(String::new()).extend_pairs(query).finish())
}
