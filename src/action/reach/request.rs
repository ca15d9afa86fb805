//! The keys of a request, shared by the `http` probe and action: its target, headers and TLS files.

use base64::prelude::{BASE64_STANDARD, Engine as _};
use indexmap::IndexMap;

use crate::words::{invalid, known, visible};
use crate::written;
use refloat_base::diag::{Diagnostic, Diagnostics};
use refloat_base::nearest::nearest;
use refloat_base::percent;
use refloat_base::span::Span;
use refloat_http::is_url;
use refloat_template::{AnyText, EvalError, EvalErrorKind, Plain, Reference, RenderedText, Scope, Text, Url};
use refloat_text::{self as text, Node, OneOrMany, Sp, Tree};

use super::api::{ApiProduct, PRODUCTS};
use super::tls::TlsFiles;

/// A rendered request. Its headers and body may hold secrets.
pub(crate) struct RenderedRequest {
    pub method: &'static str,
    pub to: RequestDestination,
    pub headers: Vec<(String, String)>,
    pub body: Option<String>,
    pub files: TlsFiles,
}

impl std::fmt::Debug for RenderedRequest {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{} {}", self.method, self.to)
    }
}

#[derive(Clone, Debug)]
pub(crate) enum RequestDestination {
    Url(String),
    /// A path of a product's API, which is located by the product's own variables.
    Api(&'static ApiProduct, String),
}

impl std::fmt::Display for RequestDestination {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Url(url) => f.write_str(url),
            Self::Api(product, path) => f.write_str(&product.words(path)),
        }
    }
}

/// An unrendered request.
#[derive(Clone, Debug)]
pub struct RequestTemplate {
    product: Option<&'static ApiProduct>,
    /// The URL, or the path of the product.
    place: Text<Url>,
    /// The names and values of `query`, not encoded.
    query: Vec<(String, Text<Plain>)>,
    headers: IndexMap<String, Text<Plain>>,
    user: Option<Text<Plain>>,
    password: Option<Text<Plain>>,
    ca: Option<Text<Plain>>,
    cert: Option<Text<Plain>>,
    key: Option<Text<Plain>>,
}

/// The decoded keys of a request.
pub(crate) struct RequestParts {
    pub url: Option<Text<Url>>,
    pub api: Option<Sp<String>>,
    pub path: Option<Text<Url>>,
    pub query: IndexMap<String, OneOrMany<Text<Plain>>>,
    pub headers: IndexMap<String, Text<Plain>>,
    pub user: Option<Text<Plain>>,
    pub password: Option<Text<Plain>>,
    pub ca: Option<Text<Plain>>,
    pub cert: Option<Text<Plain>>,
    pub key: Option<Text<Plain>>,
}

impl RequestTemplate {
    /// A request with only a URL.
    pub(crate) fn url(url: Text<Url>) -> Self {
        Self {
            product: None,
            place: url,
            query: Vec::new(),
            headers: IndexMap::new(),
            user: None,
            password: None,
            ca: None,
            cert: None,
            key: None,
        }
    }

    /// Combines and validates the keys. Missing keys get placeholders, so that the rest is checked too.
    pub(crate) fn decode(parts: RequestParts, tree: &Tree, diags: &Diagnostics) -> Self {
        let RequestParts { url, api, path, query, headers, user, password, ca, cert, key } = parts;
        check_headers(&headers, diags);
        for file in ca.iter().chain(&cert).chain(&key) {
            crate::check_written_path(file.source(), diags);
        }
        let at = |key: &str| text::key_span(tree, key).unwrap_or(tree.span);
        if key.is_some() && cert.is_none() {
            let message = "`key` without `cert`: a key belongs to a certificate";
            diags.error("missing-key", at("key"), message);
        }
        if password.is_some() && user.is_none() {
            diags.error("missing-key", at("password"), "`password` without `user`").help("add `user:`");
        }
        if user.is_some() && headers.keys().any(|name| name.eq_ignore_ascii_case("authorization")) {
            diags
                .error("not-together", at("user"), "`user` beside the header `Authorization`")
                .help("remove one of them");
        }
        let nothing = || Text::new(Sp::new(String::new(), Span::NOWHERE));
        let (product, place) = match (url, api, path) {
            (Some(url), api, path) => {
                if api.is_some() || path.is_some() {
                    let other = if api.is_some() { "api" } else { "path" };
                    let message = format!("`{other}` beside `url`: write it in the URL");
                    diags.error("not-together", at(other), message);
                }
                (None, url)
            }
            (None, Some(api), path) => {
                let path = path.unwrap_or_else(|| {
                    diags.error("missing-key", at("api"), "missing key `path`").label("needs `path`");
                    nothing()
                });
                (Some(product(&api, &path, diags)), path)
            }
            (None, None, _) => {
                let Node::Map(entries) = &tree.value else { return Self::url(nothing()) };
                let meant = |(key, _): &(Sp<String>, Tree)| nearest(&key.value, ["url", "api"]).is_some();
                if !entries.iter().any(meant) {
                    let missing = Diagnostic::error("missing-key", text::head(tree), "missing key `url`");
                    let help = "or use a known API: `{ api: consul, path: /v1/status/leader }`";
                    diags.push(missing.label("needs `url`").help(help));
                }
                (None, nothing())
            }
        };
        check_blanks(&place, diags);
        let query = query.into_iter().flat_map(|(name, values)| std::iter::repeat(name).zip(values.0)).collect();
        Self { product, place, query, headers, user, password, ca, cert, key }
    }

    pub(crate) fn texts<'a>(&'a self, visit: &mut dyn FnMut(&'a dyn AnyText)) {
        visit(&self.place);
        self.query.iter().for_each(|(_, text)| visit(text));
        self.user.iter().chain(&self.password).for_each(|text| visit(text));
        self.headers.values().chain(&self.ca).chain(&self.cert).chain(&self.key).for_each(|text| visit(text));
    }

    /// Describes the unrendered target.
    pub(crate) fn describe(&self) -> String {
        let place = self.product.map_or_else(|| written(&self.place), |product| product.words(&written(&self.place)));
        let query: Vec<String> = self.query.iter().map(|(name, text)| format!("{name} = {}", written(text))).collect();
        if query.is_empty() { place } else { format!("{place} ({})", query.join(", ")) }
    }

    /// Whether it reads a secret from a secret store.
    pub fn reads_secret(&self) -> bool {
        let public = self.product.and_then(|product| product.public);
        public.is_some_and(|public| !self.place.source().starts_with(public))
    }

    pub(crate) fn as_url(&self) -> Option<&Text<Url>> {
        self.product.is_none().then_some(&self.place)
    }

    /// Renders the target for display, with a query that people can read.
    pub(crate) fn shown(&self, scope: &dyn Scope) -> Result<RenderedText, EvalError> {
        let rendered = self.place.render(scope)?;
        let query = self.query(scope)?;
        let secret = rendered.secret || query.iter().any(|(_, value)| value.secret);
        let pairs: Vec<String> = query.iter().map(|(name, value)| format!("{name}={}", value.text)).collect();
        let place = with_query(&rendered.text, &pairs);
        let text = self.product.map_or_else(|| place.clone(), |product| product.words(&place));
        Ok(RenderedText { text, secret, ..rendered })
    }

    pub(crate) fn to(&self, scope: &dyn Scope) -> Result<RequestDestination, EvalError> {
        self.target(scope, &visible)
    }

    /// Renders the target. `text` accepts or refuses each rendered part of it.
    pub(crate) fn target(
        &self,
        scope: &dyn Scope,
        text: &dyn Fn(RenderedText) -> Result<String, EvalError>,
    ) -> Result<RequestDestination, EvalError> {
        let text = |rendered: RenderedText| {
            if rendered.secret {
                return Err(invalid("a URL is shown and logged, so it cannot have a secret; send it in `headers`"));
            }
            text(rendered)
        };
        let pair = |(name, value)| Ok(format!("{}={}", percent::encode(name), percent::encode(&text(value)?)));
        let pairs: Vec<String> = self.query(scope)?.into_iter().map(pair).collect::<Result<_, EvalError>>()?;
        let place = with_query(&text(self.place.render(scope)?)?, &pairs);
        match self.product {
            Some(product) => Ok(RequestDestination::Api(product, place)),
            None if is_url(&place) => Ok(RequestDestination::Url(place)),
            None => Err(invalid(format!("invalid URL: {place}"))),
        }
    }

    /// Refuses a target that an empty or missing value would widen. For requests that change something.
    pub(crate) fn refuse_widening(&self, scope: &dyn Scope) -> Result<(), EvalError> {
        self.place.render_paths(scope)?.without_empty_values("URL")?;
        for (name, text) in &self.query {
            if text.render_unless_null(scope)?.is_some() {
                text.render_paths(scope)?.without_empty_values("URL")?;
            } else if !may_be_null(text) {
                return Err(EvalError::new(0..0, EvalErrorKind::DropsFromQuery { name: name.clone() }));
            }
        }
        Ok(())
    }

    /// Renders the query, and omits values that are null.
    fn query(&self, scope: &dyn Scope) -> Result<Vec<(&str, RenderedText)>, EvalError> {
        let mut query = Vec::new();
        for (name, text) in &self.query {
            query.extend(text.render_unless_null(scope)?.map(|value| (name.as_str(), value)));
        }
        Ok(query)
    }

    /// Renders the headers, and omits those that are null.
    pub(crate) fn headers(&self, scope: &dyn Scope) -> Result<Vec<(String, String)>, EvalError> {
        let mut headers = Vec::new();
        for (name, text) in &self.headers {
            if let Some(text) = text.render_unless_null(scope)? {
                headers.push((name.clone(), known(text)?));
            }
        }
        headers.extend(self.login(scope)?.map(|login| ("authorization".to_owned(), format!("Basic {login}"))));
        Ok(headers)
    }

    /// The basic login in base64, unless the user is null.
    fn login(&self, scope: &dyn Scope) -> Result<Option<String>, EvalError> {
        let render = |text: &Option<Text<Plain>>| match text {
            Some(text) => text.render_unless_null(scope)?.map(known).transpose(),
            None => Ok(None),
        };
        let Some(user) = render(&self.user)? else { return Ok(None) };
        if user.contains(':') {
            return Err(invalid("`user` cannot contain `:`; put the password into `password`".to_owned()));
        }
        let login = BASE64_STANDARD.encode(format!("{user}:{}", render(&self.password)?.unwrap_or_default()));
        scope.derived(&login.as_str().into());
        Ok(Some(login))
    }

    pub(crate) fn files(&self, scope: &dyn Scope) -> Result<TlsFiles, EvalError> {
        let file = |text: &Option<Text<Plain>>| match text {
            Some(text) => text.render_unless_null(scope)?.map(visible).transpose(),
            None => Ok(None),
        };
        Ok(TlsFiles { ca: file(&self.ca)?, cert: file(&self.cert)?, key: file(&self.key)?, ..TlsFiles::default() })
    }
}

/// Whether the author expects a null: it is written out, or comes from a param or var that is declared as optional.
fn may_be_null(text: &Text<Plain>) -> bool {
    let is_declared = |read: &Reference| read.path.first().is_some_and(|root| root == "params" || root == "vars");
    let mut words = text.source().split(|c: char| !c.is_alphanumeric() && c != '_');
    words.any(|word| word == "null") || text.references().iter().all(is_declared)
}

/// Adds pairs such as `a=1` to the query of a URL or path.
fn with_query(place: &str, pairs: &[String]) -> String {
    if pairs.is_empty() {
        return place.to_owned();
    }
    let (before, fragment) = place.split_at(place.find('#').unwrap_or(place.len()));
    let sign = match before.split_once('?') {
        None => "?",
        Some((_, own)) if own.is_empty() || own.ends_with('&') => "",
        Some(_) => "&",
    };
    format!("{before}{sign}{}{fragment}", pairs.join("&"))
}

/// Reports a query that is written into a URL with its blanks, since no request can be sent there.
pub(crate) fn check_blanks(url: &Text<Url>, diags: &Diagnostics) {
    let Sp { value, span } = url.source();
    let mut pieces = value.trim().split("{{");
    let first = pieces.next();
    let written: String = first.into_iter().chain(pieces.filter_map(|piece| Some(piece.split_once("}}")?.1))).collect();
    if written.split_once('?').is_some_and(|(_, query)| query.contains(' ')) && !url.is_literal() {
        let help = "write it below `query`, which encodes it: `{ url: …, query: { query: up == 0 } }`";
        diags.push_slip(Diagnostic::error("wrong-value", *span, "the query of this URL has a blank").help(help));
    }
}

/// Looks up a product. Reports an unknown name and returns a placeholder, so that the rest is checked too.
fn product(api: &Sp<String>, path: &Text<Url>, diags: &Diagnostics) -> &'static ApiProduct {
    let Sp { value: place, span } = path.source();
    if !place.starts_with('/') && !span.is_nowhere() {
        let message = format!("invalid API path `{place}`: it must start with `/`");
        diags.error("wrong-value", *span, message);
    }
    ApiProduct::find(&api.value).unwrap_or_else(|| {
        let names = super::names().map(|name| format!("`{name}`")).collect::<Vec<_>>().join(", ");
        let message = format!("unknown API `{}`: expected one of {names}", api.value);
        diags.error("unknown-value", api.span, message);
        &PRODUCTS[0]
    })
}

/// Reports invalid header names and invalid literal values.
fn check_headers(headers: &IndexMap<String, Text<Plain>>, diags: &Diagnostics) {
    for (name, text) in headers {
        let why = if name.parse::<hyper::header::HeaderName>().is_err() {
            format!("invalid header name `{name}`")
        } else if text.is_literal() && text.source().parse::<hyper::header::HeaderValue>().is_err() {
            format!("invalid value for the header `{name}`")
        } else {
            continue;
        };
        diags.error("wrong-value", text.source().span, why);
    }
}

/// Returns the statuses of `ok_status`, and reports those out of range.
pub(crate) fn statuses(written: Option<OneOrMany<Sp<u16>>>, diags: &Diagnostics) -> Vec<u16> {
    let all = written.map(|many| many.0).unwrap_or_default();
    for status in all.iter().filter(|status| !(200..600).contains(&status.value)) {
        let message = format!("invalid status {}: expected 200 to 599", status.value);
        diags.error("wrong-value", status.span, message);
    }
    all.into_iter().map(|status| status.value).collect()
}

/// Whether a status is in `ok_status`, or is 2xx if that is empty.
pub(crate) fn is_ok(status: u16, ok_status: &[u16]) -> bool {
    if ok_status.is_empty() { (200..300).contains(&status) } else { ok_status.contains(&status) }
}

/// A hint for a 400 or 404 on a path with an encoded `/`.
pub(crate) fn slash_hint(to: &RequestDestination, status: u16) -> &'static str {
    let (RequestDestination::Url(place) | RequestDestination::Api(_, place)) = to;
    let is_encoded = place.split('?').next().is_some_and(|path| path.contains("%2F"));
    if is_encoded && matches!(status, 400 | 404) {
        "; to keep the `/` of a value, insert it with `url_path`"
    } else {
        ""
    }
}

/// Makes the schema require `url`, or `api` and `path`. `key` needs `cert`, and `password` needs `user`.
pub(crate) fn url_or_api(schema: &mut schemars::Schema) {
    text::schema::exactly_one(schema, ["url"], vec![serde_json::json!({ "required": ["api", "path"] })]);
    schema.insert("dependencies".to_owned(), serde_json::json!({ "key": ["cert"], "password": ["user"] }));
}
