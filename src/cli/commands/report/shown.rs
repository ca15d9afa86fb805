//! `refloat report --shown`: prints the full output that the steps of a run have shown.

use crate::args::{Common, Output};
use crate::runtime::Stop;
use crate::ui::print;
use refloat_base::exit::Exit;
use refloat_base::ids::RunId;
use refloat_journal::Journal;
use refloat_report::{escape, shown_lines};
use refloat_view::ShownView;

pub async fn print(journal: &Journal, run: &RunId, common: &Common) -> Result<Exit, Stop> {
    let (events, mut all, mut exit) = (journal.events(run).await?, Vec::new(), Exit::Ok);
    for (step, shown, text) in events.iter().filter_map(|event| event.kind.shown()) {
        let (hosts, name) = (vec![shown.host.clone()], shown.name.to_string());
        let mut view = ShownView { step: step.to_owned(), hosts, name, diff: shown.diff, text: text.to_string() };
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
        Output::Json => print::json(&serde_json::json!(all)),
        Output::Text if all.is_empty() => outln!("No step has shown output; `show: true` makes it do so."),
        Output::Text => {
            for view in &all {
                outln!("--- {}\n{}", escape(&view.heading()), shown_lines(&view.text).join("\n"));
            }
        }
    }
    Ok(exit)
}
