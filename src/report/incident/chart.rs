//! Draws an incident as bars on one axis: the states of each service, and each run.

use indexmap::IndexMap;
use jiff::Timestamp;
use maud::{Markup, html};

use crate::html::{text, tone};
use refloat_view::{IncidentEvent, IncidentView};

/// The width of the drawing, and the least width of a bar.
const WIDTH: i64 = 1_000;
const LEAST: i64 = 4;

/// The timeline below it has the same in words, so screen readers skip it.
pub(super) fn chart(view: &IncidentView) -> Markup {
    let millis = |event: &IncidentEvent| event.at.parse::<Timestamp>().map_or(0, Timestamp::as_millisecond);
    let Some((first, last)) = view.timeline.first().zip(view.timeline.last()) else { return html! {} };
    let start = millis(first);
    let length = (millis(last) - millis(first)).max(1);
    // the last state gets a twentieth
    let x = |event: &IncidentEvent| (millis(event) - start) * (WIDTH - WIDTH / 20) / length;
    let mut rows: IndexMap<(bool, Option<&String>, &str), Vec<&IncidentEvent>> = IndexMap::new();
    for event in view.timeline.iter().filter(|event| ["diagnosis", "run"].contains(&event.kind)) {
        rows.entry((event.run.is_some(), event.run.as_ref(), &event.of)).or_default().push(event);
    }
    rows.sort_by_cached_key(|(is_run, ..), _| *is_run);
    html! {
        div.chart aria-hidden="true" {
            @for ((is_run, _, name), events) in &rows {
                span { (text(name)) }
                svg viewBox={ "0 0 " (WIDTH) " 10" } preserveAspectRatio="none" {
                    @for (n, event) in events.iter().enumerate() {
                        @let is_end = *is_run && event.mark != refloat_view::StatusMark::Start;
                        @let end = if is_end { 0 } else { events.get(n + 1).map_or(WIDTH, |next| x(next)) };
                        rect.(tone(event.mark)) x=(x(event)) width=((end - x(event)).max(LEAST)) height="10" {
                            title { (text(&event.what)) }
                        }
                    }
                }
            }
        }
    }
}
