//! Server-sent events that keep the sections of a page up to date.
//!
//! | event | data |
//! |---|---|
//! | `section` | the HTML of a section that has changed, as a JSON string |
//! | `current` | the page is up to date; also the heartbeat |
//! | `problem` | why it is not |
//! | `renew` | connect again, so that the login is checked again |
//!
//! A stream asks for the latest sections when its socket takes more, so nothing queues up for a slow reader. Events are
//! framed here because axum's `Sse` would copy each for every reader.

use std::collections::HashMap;
use std::convert::Infallible;
use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::sync::Arc;
use std::time::Duration;

use axum::body::{Body, Bytes};
use axum::response::{IntoResponse as _, Response};
use futures_util::{Stream, StreamExt as _, stream};
use maud::{Markup, Render, html};
use tokio::time::{Instant, sleep};

use super::form::Visit;
use crate::app::App;
use crate::problem::HttpProblem;

const HEARTBEAT: Duration = Duration::from_secs(5);

/// The longest time that a stream can outlast the session that opened it.
const RENEW: Duration = Duration::from_mins(2);

/// A part of a page that is updated as a whole. Clones share their text.
#[derive(Clone)]
pub(super) struct Section {
    id: &'static str,
    html: Arc<str>,
    event: Bytes,
    hash: u64,
}

impl Section {
    pub fn new(id: &'static str, body: &Markup) -> Self {
        let html = html! { div id={ "live-" (id) } { (body) } }.0;
        let mut hasher = DefaultHasher::new();
        html.hash(&mut hasher);
        Self { id, event: event("section", &html), html: html.into(), hash: hasher.finish() }
    }
}

impl Render for Section {
    fn render_to(&self, buffer: &mut String) {
        buffer.push_str(&self.html);
    }
}

/// All sections of a page at one moment.
pub(super) type Update = Result<Vec<Section>, HttpProblem>;

/// The state already sent to one reader.
#[derive(Default)]
struct Sent {
    hashes: HashMap<&'static str, u64>,
    current: Option<Instant>,
}

impl Sent {
    fn events(&mut self, update: Update) -> Vec<Bytes> {
        let sections = match update {
            Ok(sections) => sections,
            Err(problem) => {
                self.current = None;
                return vec![event("problem", &problem.message)];
            }
        };
        let changed = sections.into_iter().filter(|one| self.hashes.insert(one.id, one.hash) != Some(one.hash));
        let mut events: Vec<Bytes> = changed.map(|one| one.event).collect();
        if !events.is_empty() || self.current.is_none_or(|at| at.elapsed() >= HEARTBEAT) {
            self.current = Some(Instant::now());
            events.push(event("current", ""));
        }
        events
    }
}

fn event(name: &str, data: &str) -> Bytes {
    format!("event: {name}\ndata: {}\n\n", serde_json::Value::from(data)).into()
}

/// Streams the changes between updates.
pub(super) fn respond(app: &App, updates: impl Stream<Item = Update> + Send + 'static) -> Response {
    let mut sent = Sent::default();
    let events = updates.take_until(sleep(RENEW)).flat_map(move |update| stream::iter(sent.events(update)));
    let events = events.chain(stream::iter([event("renew", "")])).take_until(app.stopping.clone().cancelled_owned());
    let headers = [("content-type", "text/event-stream"), ("cache-control", "no-store"), ("x-accel-buffering", "no")];
    (headers, Body::from_stream(events.map(Ok::<Bytes, Infallible>))).into_response()
}

/// The updates of a small page that differs for each caller: it is rendered again after each pause.
pub(super) fn poll<F>(visit: Visit, pause: Duration, render: impl Fn(Arc<Visit>) -> F + Send + 'static) -> Response
where
    F: Future<Output = Result<Section, HttpProblem>> + Send + 'static,
{
    let app = Arc::clone(&visit.app);
    let visit = Arc::new(visit);
    let ticks = stream::iter([Duration::ZERO]).chain(stream::repeat(pause)).then(sleep);
    respond(&app, ticks.then(move |()| render(Arc::clone(&visit))).map(|section| section.map(|one| vec![one])))
}
