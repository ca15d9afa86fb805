//! Compares the keys of the servers.

use super::model::{Params, Server};
use super::state::INFO;
use crate::base::BoxFuture;
use crate::systems::host::{Answer, Host, Script};
use crate::systems::raft::digests::Digests;

const KEYS: Script = Script { name: "keys.sh", text: include_str!("keys.sh") };

fn up_to<'a>(host: &'a Host<'a>, index: u64) -> BoxFuture<'a, Answer<String>> {
    Box::pin(async move { host.secretly().within(5).script(KEYS, &[&index.to_string()]).await?.text() })
}

pub(super) async fn compare(hosts: &[Host<'_>], servers: &mut [Server], params: &Params) {
    // the default tokens of two servers may see other keys
    if params.token.is_none() && servers.iter().any(|it| it.acls == Some(true)) {
        return;
    }
    let hosts: Vec<_> =
        hosts.iter().zip(&*servers).map(|(host, it)| host.with_env(&[("RAFT_DIR", Some(&it.raft_dir))])).collect();
    let mut readings: Vec<_> = servers.iter().map(|it| it.reading.clone()).collect();
    Digests { stats: INFO, up_to }.compare(&hosts, &mut readings).await;
    servers.iter_mut().zip(readings).for_each(|(server, reading)| server.reading = reading);
}
