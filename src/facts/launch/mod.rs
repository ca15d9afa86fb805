//! How a server runs, or would start: read from its process, or else from its service.

mod ask;
mod choose;
mod command;
mod container;
mod expand;
mod known;
mod model;
mod mounts;
mod process;
mod script;
mod service;
mod syntax;
#[cfg(test)]
mod tests;
mod unit;

pub use model::{Launch, LaunchSubject, UNRESOLVED};

use super::{FactHost, ReadFailure};

/// Finds the servers on a host, best match first. The list is never empty: without a match, `found` is false.
pub async fn find(host: &dyn FactHost, subject: &LaunchSubject) -> Vec<Launch> {
    let pod = host.pod(false).await;
    let services = host.services();
    let found = ask::settle(host, |answers| {
        let mut found = choose::servers(answers, subject);
        match &pod {
            Some(Ok(pod)) => found = container::in_pod(answers, subject, pod, found),
            Some(Err(why)) => {
                found.iter_mut().filter(|launch| launch.pid.is_none()).for_each(|launch| launch.fail(why.clone()));
            }
            None => known::complete(answers, subject, &services, &mut found),
        }
        found
    });
    let found = found.await;
    found.unwrap_or_else(|error| vec![Launch { error: Some(error.0), ..Launch::default() }])
}

/// Turns absolute paths as the server sees them into paths at which the host finds the same files.
pub async fn on_host(host: &dyn FactHost, launch: &Launch, paths: &[String]) -> Result<Vec<String>, ReadFailure> {
    let Some(root) = &launch.root else {
        return paths.iter().map(|path| launch.stopped_path(path)).collect();
    };
    let all = |answers: &_| paths.iter().map(|path| mounts::on_host(answers, root, path)).collect::<Vec<_>>();
    ask::settle(host, all).await?.into_iter().collect()
}
