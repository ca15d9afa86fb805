//! A server below a path of another site, such as `https://ops.example.com/refloat`.
//!
//! Invariant: routes, pages and redirects are written as if the server were at the root. Only this file takes the path off
//! requests, and puts it before the addresses in responses.

use axum::body::{Body, Bytes};
use axum::http::header::{CONTENT_DISPOSITION, CONTENT_LENGTH, CONTENT_TYPE, LOCATION};
use axum::http::{HeaderValue, StatusCode, Uri};
use axum::response::{IntoResponse as _, Response};
use futures_util::TryStreamExt as _;
use url::Url;

/// The attributes that hold addresses. Scripts build no address: they read one of these.
const ADDRESSES: [&str; 6] = ["href", "src", "action", "formaction", "data-live", "data-href"];

/// The path of a server, without a final slash; empty at the root.
#[derive(Clone, Debug, Default)]
pub struct MountPath(String);

impl MountPath {
    /// None unless the path can stand as it is in HTML, JSON and a cookie, and nothing else follows the host.
    pub(super) fn of(url: &Url) -> Option<Self> {
        let path = url.path().strip_suffix('/').unwrap_or(url.path());
        let is_plain = |part: &str| {
            !part.is_empty() && part.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-._~".contains(&byte))
        };
        let is_all = url.as_str() == format!("{}{}", url.origin().ascii_serialization(), url.path());
        (is_all && path.split('/').skip(1).all(is_plain)).then(|| Self(path.to_owned()))
    }

    pub fn path(&self) -> &str {
        &self.0
    }

    /// The address as routes know it. One without the path stays: some proxies take it off, and programs may call directly.
    pub(super) fn strip(&self, uri: &Uri) -> Option<Uri> {
        let rest = uri.path_and_query()?.as_str().strip_prefix(&self.0)?;
        if self.0.is_empty() {
            return None;
        }
        match rest.bytes().next() {
            Some(b'/') => rest.parse().ok(),
            Some(b'?') | None => format!("/{rest}").parse().ok(),
            Some(_) => None,
        }
    }

    /// Adds the path to a redirect, a page, or the sections that keep a page up to date. Downloads stay as they are.
    pub(super) async fn apply(&self, route: &str, response: Response) -> Response {
        if self.0.is_empty() {
            return response;
        }
        let (mut parts, body) = response.into_parts();
        let header = |name| parts.headers.get(name).and_then(|value| value.to_str().ok()).unwrap_or_default();
        let is_page = header(CONTENT_TYPE).starts_with("text/html") && header(CONTENT_DISPOSITION).is_empty();
        let is_live = header(CONTENT_TYPE).starts_with("text/event-stream") && route.starts_with("/live/");
        if header(LOCATION).starts_with('/')
            && let Ok(location) = HeaderValue::try_from(format!("{}{}", self.0, header(LOCATION)))
        {
            parts.headers.insert(LOCATION, location);
        }
        let body = if is_page {
            parts.headers.remove(CONTENT_LENGTH);
            let Ok(page) = axum::body::to_bytes(body, usize::MAX).await else {
                return StatusCode::INTERNAL_SERVER_ERROR.into_response();
            };
            self.in_html(&page, "\"").into()
        } else if is_live {
            // each chunk is a whole event, whose HTML is a JSON string
            let mount = self.clone();
            Body::from_stream(body.into_data_stream().map_ok(move |event| mount.in_html(&event, "\\\"")))
        } else {
            body
        };
        Response::from_parts(parts, body)
    }

    /// maud escapes every quote in text and in values, so a bare one after `=` always begins an attribute's value.
    fn in_html(&self, html: &[u8], quote: &str) -> Bytes {
        let html = String::from_utf8_lossy(html);
        let start = format!("={quote}/");
        let mut mounted = String::with_capacity(html.len());
        for piece in html.split_inclusive(&start) {
            let name = piece.strip_suffix(&start).and_then(|before| before.rsplit_once(' '));
            match piece.strip_suffix('/') {
                Some(before) if name.is_some_and(|(_, name)| ADDRESSES.contains(&name)) => {
                    mounted.extend([before, self.path(), "/"]);
                }
                _ => mounted.push_str(piece),
            }
        }
        mounted.into()
    }
}

#[cfg(test)]
mod tests {
    use maud::html;

    use super::*;

    fn mount(url: &str) -> Option<MountPath> {
        MountPath::of(&Url::parse(url).unwrap())
    }

    #[test]
    fn only_a_plain_path_is_a_mount() {
        for (url, path) in [("https://a", ""), ("https://a:8/ops/refloat/", "/ops/refloat"), ("https://a/r-1", "/r-1")]
        {
            assert_eq!(mount(url).unwrap().path(), path);
        }
        for url in ["https://a//", "https://a//b", "https://a/b;c", "https://a/b c", "https://a/b?c", "https://u@a/b"] {
            assert!(mount(url).is_none(), "{url}");
        }
    }

    #[test]
    fn strips_whole_segments() {
        let strip = |uri: &str| mount("https://a/run").unwrap().strip(&uri.parse().unwrap()).map(|uri| uri.to_string());
        for (uri, route) in [("/run", "/"), ("/run?a=b", "/?a=b"), ("/run/", "/"), ("/run/runs/1?a", "/runs/1?a")] {
            assert_eq!(strip(uri).as_deref(), Some(route));
        }
        assert_eq!([strip("/runs/1"), strip("/healthz")], [None, None]);
    }

    #[test]
    fn changes_addresses_and_no_text() {
        let page = |root: &str| {
            let typed = "<a href=\"/etc\">";
            html! { a href={ (root) "/" } { (typed) } a href="#top" title=(typed) {} input value="/etc" src={ (root) "/a" }; }.0
        };
        let mount = mount("https://a/ops").unwrap();
        assert_eq!(mount.in_html(page("").as_bytes(), "\""), page("/ops"));
        let json = |html: String| serde_json::Value::from(html).to_string();
        assert_eq!(mount.in_html(json(page("")).as_bytes(), "\\\""), json(page("/ops")));
    }
}
