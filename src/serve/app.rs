//! Server state shared by all requests.

use std::collections::HashMap;
use std::sync::Arc;

use tokio_util::sync::CancellationToken;

use super::channels::Channels;
use super::folder::{RunbookEntry, ServedFolder};
use super::jobs::Jobs;
use super::offer::{in_one_line, restriction};
use super::reload::LiveSettings;
use refloat_base::sync::Mutex;
use refloat_journal::Journal;
use refloat_project::ApplicableSurveys;
use refloat_report::space::SpaceShortage;

/// One server. Its methods are in [`super::team`].
pub struct App {
    pub journal: Journal,
    pub folder: Arc<ServedFolder>,
    pub jobs: Jobs,
    pub channels: Arc<Channels>,
    pub settings: Arc<LiveSettings>,
    /// Whether the journal was running out of room when it was last measured.
    pub shortage: Mutex<Option<SpaceShortage>>,
    /// By the name of each inventory that has been read.
    pub listings: Mutex<HashMap<String, ClusterListing>>,
    /// Cancelled when the server stops.
    pub stopping: CancellationToken,
}

/// The clusters that an inventory had when it was last read with success.
#[derive(Clone, Debug, Default)]
pub struct ClusterListing {
    pub applicable: ApplicableSurveys,
    /// The gaps between the settings and the inventory.
    pub warnings: Vec<String>,
    /// Why it cannot be read now.
    pub error: Option<String>,
}

impl App {
    /// Whether each inventory has been searched for clusters.
    pub fn is_listed(&self) -> bool {
        self.folder.inventories().keys().all(|name| self.listings.lock().contains_key(name))
    }

    /// Whether a runbook is known not to apply to an inventory.
    pub fn is_left_out(&self, runbook: &String, inventory: &str) -> bool {
        self.listings.lock().get(inventory).is_some_and(|listing| listing.applicable.left_out.contains(runbook))
    }

    /// The warnings that `refloat validate` has about the runbooks that this server offers.
    pub fn offer_warnings(&self, entries: &[RunbookEntry]) -> Vec<String> {
        let settings = self.settings.current();
        let restricted = restriction::summary(&settings, entries, &self.folder.systems());
        let unreadable = settings.runbook_choice().unreadable();
        let inventories = self.folder.inventories();
        let listings = self.listings.lock();
        let others = inventories.keys().filter_map(|name| listings.get(name)).flat_map(|one| one.warnings.clone());
        unreadable.iter().chain(&restricted).map(in_one_line).chain(others).collect()
    }

    pub fn shortage(&self) -> Option<SpaceShortage> {
        self.shortage.lock().clone()
    }
}
