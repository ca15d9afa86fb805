//! The live output, log and downloads of a run.

use axum::extract::Path;
use axum::response::Response;
use indexmap::IndexMap;
use maud::{Markup, html};

use super::form::{Visit, address};
use super::layout::Page;
use super::live::Section;
use super::parts::table;
use crate::files;
use refloat_base::words::bytes;
use refloat_report::html::{names, section, text};
use refloat_report::{LogFilter, shown_lines};
use refloat_view::{DownloadView, LiveOutput, ResultView};

pub(super) async fn log(Path(id): Path<String>, Visit { app, caller, fields }: Visit) -> Result<Response, Page> {
    Ok(files::log(&app, &caller, &id, &LogFilter { step: fields.owned("step"), host: fields.owned("host") }).await?)
}

pub(super) async fn download(Path((id, number)): Path<(String, String)>, visit: Visit) -> Result<Response, Page> {
    Ok(files::download(&visit.app, &visit.caller, &id, &number).await?)
}

/// The last lines of running steps. Hosts that have printed the same are shown once.
pub(super) fn running(all: &[LiveOutput]) -> Section {
    let mut alike: IndexMap<(&str, &str, &str), Vec<String>> = IndexMap::new();
    for LiveOutput { step, host, stream, text } in all {
        alike.entry((step.as_str(), stream.as_str(), text.as_str())).or_default().push(host.clone());
    }
    let body = html! {
        @for ((step, stream, printed), hosts) in &alike {
            div.result.output data-key=(text(&format!("{step} {stream} {}", hosts[0]))) {
                div.who { b { (text(step)) } " " (names(hosts, 6)) " " span.meta { (text(stream)) } }
                pre tabindex="0" { samp { (shown_lines(printed).join("\n")) } }
            }
        }
    };
    Section::new("running", &section("running", "Live output", &body))
}

/// Leads to all of the output of a result. Its hosts have printed the same.
pub(super) fn whole(run: &str, result: &ResultView) -> Markup {
    let query =
        [("step", result.step.as_str())].into_iter().chain(result.hosts.first().map(|host| ("host", host.as_str())));
    html! {
        @if result.outputs.iter().any(|output| output.note.is_some()) {
            p { a href=(address(&format!("/runs/{run}/log"), query)) { "Show all of the output" } }
        }
    }
}

/// The files that a run has fetched. `may`: the reader may save them.
pub(super) fn downloads(run: &str, all: &[DownloadView], may: bool) -> Section {
    let rows = html! {
        @for file in all {
            tr {
                th scope="row" {
                    @if may { a href={ "/runs/" (run) "/downloads/" (file.number) } { (text(&file.name)) } } @else { (text(&file.name)) }
                }
                td { (text(&file.host)) }
                td { (text(&file.step)) }
                td { (bytes(file.bytes)) }
            }
        }
    };
    let body = html! {
        @if !all.is_empty() {
            (table("downloads", &["File", "Host", "Step", "Size"], &rows))
            p.hint { "Secrets in these files are not masked." @if !may { " Saving one needs the role " code { "run" } "." } }
        }
    };
    Section::new("downloads", &section("downloads", "Downloads", &body))
}
