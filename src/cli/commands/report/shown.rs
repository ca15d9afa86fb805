//! `refloat report --shown`: prints the full output that the steps of a run have shown.

use indexmap::IndexMap;

use crate::args::{CommonArgs, OutputFormat};
use crate::runtime::VerbStop;
use crate::ui::print;
use refloat_base::digest::Digest;
use refloat_base::exit::Exit;
use refloat_base::ids::RunId;
use refloat_journal::Journal;
use refloat_report::{escape, shown_lines, shown_view};
use refloat_view::ShownView;

pub async fn print(journal: &Journal, run: &RunId, common: &CommonArgs) -> Result<Exit, VerbStop> {
    let events = journal.events(run).await?;
    let mut all = Vec::new();
    let mut exit = Exit::Ok;
    for (step, shown, text) in events.iter().filter_map(|event| event.kind.shown()) {
        let mut view = shown_view(step, shown, text);
        if let Some(whole) = &shown.whole {
            if let Some(bytes) = journal.blob(run, whole).await?.filter(|bytes| !bytes.is_empty()) {
                view.text = String::from_utf8_lossy(&bytes).into_owned();
            } else {
                print::error(format!("{}: the stored output is missing or corrupt", escape(&view.heading())));
                exit = Exit::Failed;
            }
        }
        all.push(view);
    }
    match common.output {
        OutputFormat::Json => print::json(&serde_json::json!(all)),
        OutputFormat::Text if all.is_empty() => {
            outln!("No step has shown output; a `look` does, and so does `show: true`.");
        }
        OutputFormat::Text => {
            for view in merged(all) {
                outln!("--- {}\n{}", escape(&view.heading()), shown_lines(&view.text).join("\n"));
            }
        }
    }
    Ok(exit)
}

/// One view for the hosts that have the same text.
fn merged(all: Vec<ShownView>) -> impl Iterator<Item = ShownView> {
    let mut same: IndexMap<_, ShownView> = IndexMap::new();
    for view in all {
        let hosts = view.hosts.clone();
        let key = (view.step.clone(), view.label(), Digest::of_parts([view.text.as_str()]).to_string());
        same.entry(key).or_insert_with(|| ShownView { hosts: Vec::new(), ..view }).hosts.extend(hosts);
    }
    same.into_values()
}
