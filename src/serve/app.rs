//! What all requests share.

use std::sync::Arc;

use tokio_util::sync::CancellationToken;

use super::channels::Channels;
use super::folder::Folder;
use super::jobs::Jobs;
use super::reload::LiveSettings;
use crate::journal::Journal;

/// One server. Its methods are in [`super::team`].
pub struct App {
    pub journal: Journal,
    pub folder: Arc<Folder>,
    pub jobs: Jobs,
    pub channels: Arc<Channels>,
    pub settings: Arc<LiveSettings>,
    /// Cancelled when the server stops.
    pub stopping: CancellationToken,
}
