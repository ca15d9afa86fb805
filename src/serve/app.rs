//! Server state shared by all requests.

use std::sync::Arc;

use tokio_util::sync::CancellationToken;

use super::channels::Channels;
use super::folder::Folder;
use super::jobs::Jobs;
use super::reload::LiveSettings;
use crate::base::sync::Mutex;
use crate::journal::Journal;
use crate::report::space::Shortage;

/// One server. Its methods are in [`super::team`].
pub struct App {
    pub journal: Journal,
    pub folder: Arc<Folder>,
    pub jobs: Jobs,
    pub channels: Arc<Channels>,
    pub settings: Arc<LiveSettings>,
    /// Whether the journal was running out of room when it was last measured.
    pub shortage: Mutex<Option<Shortage>>,
    /// Cancelled when the server stops.
    pub stopping: CancellationToken,
}

impl App {
    pub fn shortage(&self) -> Option<Shortage> {
        self.shortage.lock().clone()
    }
}
