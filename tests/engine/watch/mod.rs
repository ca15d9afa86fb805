//! Log followers against writers that rotate under load: no line is lost or repeated, and uncertainty is reported.

mod disturbed;
mod end_to_end;
mod honest;
mod journal;
mod reused;
mod rotation;
mod silence;
mod until;

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use refloat::base::ids::RunId;
use refloat::transport::local::LocalTransport;
use refloat::transport::log::cursors;
use refloat::transport::ssh::TransportOptions;
use refloat::transport::{ConnectOptions, HostAddr, Link, LogCursor, LogSource, Transport as _, TransportKind};
use refloat::watch::{FollowedItem, LogFollower};

use crate::support::tier;

/// A link to this machine with another shell as its `/bin/sh`.
pub async fn link(tier_name: &str, shell: &str) -> Option<Arc<dyn Link>> {
    let program = shell.split(' ').next().expect("a program");
    let found = std::path::Path::new(program).exists().then_some(()).ok_or(format!("{program} is not here"));
    if !tier(tier_name, found) {
        return None;
    }
    let connect = ConnectOptions { via: TransportKind::Local, ..ConnectOptions::default() };
    let name = "web1".to_owned();
    let address = "127.0.0.1".to_owned();
    let host = HostAddr { name, address, user: None, port: None, connect };
    let options = TransportOptions::new(RunId::generate(), PathBuf::from("/nonexistent"));
    Some(LocalTransport::with_shell(options, shell).connect(&host).await.expect("a link"))
}

/// Where a file ends now.
pub async fn stands(link: &dyn Link, path: &str) -> LogCursor {
    cursors(link.look(), None, &[LogSource::File(path.to_owned())]).await.expect("a cursor").remove(0)
}

/// What comes next.
pub async fn next(follower: &mut LogFollower) -> FollowedItem {
    let next = tokio::time::timeout(Duration::from_mins(1), follower.next()).await;
    next.expect("a word from the follower").expect("a living follower")
}

/// What comes next that is not `Seen`.
pub async fn told(follower: &mut LogFollower) -> FollowedItem {
    loop {
        let next = next(follower).await;
        if !matches!(next, FollowedItem::Seen { .. }) {
            return next;
        }
    }
}
