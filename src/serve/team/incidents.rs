//! Finds the incident of a run or of a cluster, with what the caller may see of it.

use crate::app::App;
use crate::caller::{AccessRole, AccessScope, Caller};
use crate::problem::HttpProblem;
use refloat_base::clock::Timestamp;
use refloat_journal::places;
use refloat_report::incident::{self, IncidentAnchor, IncidentEntry};
use refloat_view::IncidentView;

impl App {
    pub async fn incident_of_run(&self, caller: &Caller, id: &str) -> Result<IncidentView, HttpProblem> {
        let run = self.run(caller, id).await?;
        self.incident(caller, self.folder.inventory_name(&run.inventory).as_deref(), IncidentAnchor::Run(&run.run))
            .await
    }

    /// The last incident that had begun by that time.
    pub async fn incident_of_cluster(
        &self,
        caller: &Caller,
        (inventory, survey): (&str, &str),
        by: Option<Timestamp>,
    ) -> Result<IncidentView, HttpProblem> {
        self.incident(caller, Some(inventory), IncidentAnchor::Trouble { survey, by }).await
    }

    async fn incident(
        &self,
        caller: &Caller,
        inventory: Option<&str>,
        anchor: IncidentAnchor<'_>,
    ) -> Result<IncidentView, HttpProblem> {
        let sources = inventory.map(|name| self.folder.recorded_as(name)).unwrap_or_default();
        let here: Vec<String> = sources.iter().flat_map(|sources| places(sources)).collect();
        let is_visible = |entry: &IncidentEntry| match entry {
            IncidentEntry::Run(run) => caller.may(AccessRole::View, &self.scope(run)),
            IncidentEntry::Diagnosis(one) => {
                inventory.is_some_and(|name| caller.may(AccessRole::View, &AccessScope::on(&one.survey, name)))
                    && one.places.iter().any(|place| here.contains(place))
            }
        };
        let found = incident::load_among(&self.journal, anchor, is_visible).await?;
        found.ok_or_else(|| HttpProblem::not_found("there is no such incident, or you have no role for it"))
    }
}
