//! Lists the copies that runs have kept on the servers, by a dry run of `AREA/delete-copies` that names none.

use std::path::Path;
use std::sync::Arc;

use super::diagnosis::{Diagnoser, failure, read};
use refloat_base::health::area;
use refloat_exec::CancelSignal;
use refloat_project::{self as project, Survey};
use refloat_transport::Transport;
use refloat_view::KeptCopies;

/// The runbook that lists and deletes the copies of a service.
pub fn copies_runbook(service: &str) -> String {
    format!("{service}/delete-copies")
}

impl Diagnoser<'_> {
    /// The copies of each survey's service.
    pub async fn copies(
        &mut self,
        surveys: &[Survey],
        transport: Arc<dyn Transport>,
        cancel: &CancelSignal,
    ) -> Vec<KeptCopies> {
        let mut plans = Vec::new();
        for survey in surveys {
            let file = project::find(Path::new(&copies_runbook(area(&survey.name))), ".yaml");
            plans.push(self.plan(&file, &survey.params(self.scope.params)));
        }
        let all = surveys.iter().zip(read(&plans, &transport, cancel).await).map(|(survey, surveyed)| {
            let listed = serde_json::from_value(surveyed.outputs.to_json()).map_err(|error| error.to_string());
            let listed = failure(&surveyed).map_or(listed, Err);
            let found = listed.unwrap_or_else(|why| KeptCopies { unread: vec![why], ..KeptCopies::default() });
            KeptCopies { service: area(&survey.name).to_owned(), ..found }
        });
        all.collect()
    }
}
