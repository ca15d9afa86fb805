//! Two runs side by side, with their differences marked.

use std::sync::Arc;

use indexmap::IndexMap;
use maud::{Markup, html};

use super::feed::off_thread;
use super::form::Visit;
use super::layout::Page;
use super::parts::{empty, moment, run_link};
use crate::problem::HttpProblem;
use refloat_journal::ListFilter;
use refloat_report::html::{badge, section, text};
use refloat_report::{load_view, took};
use refloat_view::RunView;

const TITLE: &str = "Compare runs";

pub(super) async fn show(Visit { app, caller, fields }: Visit) -> Result<Page, Page> {
    let ids: Vec<&str> = fields.all().filter(|(name, _)| *name == "run").map(|(_, id)| id).collect();
    let mut runs = match ids[..] {
        [one, other] => [app.run(&caller, one).await?.run, app.run(&caller, other).await?.run],
        [one] => {
            let later = app.run(&caller, one).await?;
            let runbook = Some(later.runbook);
            let mode = Some(later.mode);
            let drill = Some(later.drill);
            let filter = ListFilter {
                runbook,
                mode,
                drill,
                before: Some(later.run.clone()),
                limit: Some(1),
                ..ListFilter::default()
            };
            let Some(earlier) = app.runs(&caller, filter).await?.pop() else {
                return Ok(nothing("This runbook has no earlier run of this kind."));
            };
            [earlier.run, later.run]
        }
        _ => {
            let problem = HttpProblem::invalid(format!("expected one or two runs, got {}", ids.len()));
            return Err(nothing("Go back, and select one or two runs.").refused(problem));
        }
    };
    runs.sort();
    let reader = Arc::clone(&app);
    let body = off_thread(&app, async move {
        Ok(body(&[load_view(&reader.journal, &runs[0]).await?, load_view(&reader.journal, &runs[1]).await?]))
    });
    Ok(Page::new(TITLE, body.await?))
}

fn nothing(why: &str) -> Page {
    Page::new(TITLE, html! { h1 { (TITLE) } (empty("Nothing to compare", why)) })
}

/// A named value of one run. Times always differ, so they are not marked.
struct Entry {
    name: String,
    value: Markup,
    millis: Option<u64>,
}

fn entry(name: &str, words: &str) -> Entry {
    Entry { name: name.to_owned(), value: text(words), millis: None }
}

fn body(views: &[RunView; 2]) -> Markup {
    html! {
        h1 { (TITLE) }
        @for warning in views.iter().flat_map(|view| &view.warnings) { p.error { (text(warning)) } }
        (section("outcome", "Outcome", &table(views, outcome)))
        (section("params", "Params", &table(views, |view| view.params.iter().map(|one| entry(&one.name, &one.words)).collect())))
        (section("steps", "Steps", &table(views, steps)))
    }
}

fn outcome(view: &RunView) -> Vec<Entry> {
    let hosts: Vec<&str> = view.inventory.iter().map(|host| host.name.as_str()).collect();
    let millis = view.recovery_millis.or(view.millis);
    let state = Entry { name: "state".to_owned(), value: badge(view.mark, &view.ending()), millis };
    let mut all =
        vec![entry("runbook", &view.runbook), state, entry("why", &view.why), entry("hosts", &hosts.join(", "))];
    let wanted = ["by", "reason", "plan", "inventory", "limit", "from step"];
    all.extend(
        view.facts
            .iter()
            .filter(|fact| wanted.contains(&fact.name.as_str()))
            .map(|fact| entry(&fact.name, &fact.words)),
    );
    all.extend(view.outputs.iter().map(|output| entry(&format!("output {}", output.name), &output.words)));
    all.retain(|one| !one.value.0.is_empty());
    all
}

fn steps(view: &RunView) -> Vec<Entry> {
    let all = view.steps.iter();
    all.map(|step| Entry { name: step.step.clone(), value: badge(step.mark, &step.outcome), millis: step.millis() })
        .collect()
}

fn table(views: &[RunView; 2], entries: fn(&RunView) -> Vec<Entry>) -> Markup {
    let mut rows: IndexMap<String, [Option<Entry>; 2]> = IndexMap::new();
    for (side, view) in views.iter().enumerate() {
        for one in entries(view) {
            let row = rows.entry(one.name.clone()).or_default();
            row[side] = Some(one);
        }
    }
    html! {
        @if !rows.is_empty() {
            table.compare {
                thead {
                    tr {
                        td {}
                        @for (side, view) in ["Earlier", "Later"].into_iter().zip(views) {
                            th scope="col" { (side) " " (run_link(Some(view.run.as_str()), &moment(view.started.into()))) }
                        }
                    }
                }
                tbody { @for (name, sides) in &rows { (row(name, sides)) } }
            }
        }
    }
}

fn row(name: &str, sides: &[Option<Entry>; 2]) -> Markup {
    let differs = !matches!(sides, [Some(earlier), Some(later)] if earlier.value.0 == later.value.0);
    let earlier = sides[0].as_ref().and_then(|one| one.millis);
    html! {
        tr.differs[differs] {
            th scope="row" { (text(name)) @if differs { " " span.pill.doubt { "differs" } } }
            @for side in sides {
                td {
                    @if let Some(one) = side {
                        (one.value) @if let Some(millis) = one.millis { " " span.took { (time(millis, earlier)) } }
                    } @else {
                        span.meta { "–" }
                    }
                }
            }
        }
    }
}

fn time(millis: u64, earlier: Option<u64>) -> String {
    match earlier.filter(|earlier| earlier.abs_diff(millis) >= 100) {
        Some(earlier) => {
            format!("{} ({}{})", took(millis), if millis > earlier { '+' } else { '−' }, took(earlier.abs_diff(millis)))
        }
        None => took(millis),
    }
}
