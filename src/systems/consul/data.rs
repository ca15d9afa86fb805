//! Compares the keys of the servers.

use super::inputs::ConsulParams;
use super::model::ConsulServer;
use super::state::INFO;
use crate::host::{HostAnswer, InspectedHost, NoAnswer, ReadOnlyScript, ScriptOutput};
use crate::raft::digests::DigestQuestions;
use refloat_base::BoxFuture;

const KEYS: ReadOnlyScript = ReadOnlyScript { name: "keys.sh", text: include_str!("keys.sh") };

fn up_to<'a>(host: &'a InspectedHost<'a>, index: u64) -> BoxFuture<'a, HostAnswer<String>> {
    Box::pin(async move {
        match host.secretly().within(5).script(KEYS, &[&index.to_string()]).await? {
            ScriptOutput { exit: 3, .. } => Err(NoAnswer::Unknown("the store is too large".to_owned())),
            ScriptOutput { exit: 124, .. } => Err(NoAnswer::Unknown("no answer within 3 s".to_owned())),
            printed => printed.text(),
        }
    })
}

/// The default tokens of two servers may see other keys.
fn without_token<'a>(_: &'a InspectedHost<'a>, _: u64) -> BoxFuture<'a, HostAnswer<String>> {
    Box::pin(async { Err(NoAnswer::Unknown("that needs a token".to_owned())) })
}

pub(super) async fn compare(hosts: &[InspectedHost<'_>], servers: &mut [ConsulServer], params: &ConsulParams) {
    let lacks_token = params.token.is_none() && servers.iter().any(|server| server.own.acls == Some(true));
    let up_to = if lacks_token { without_token } else { up_to };
    let hosts: Vec<_> = hosts
        .iter()
        .zip(&*servers)
        .map(|(host, server)| host.with_env(&[("RAFT_DIR", Some(&server.raft_dir))]))
        .collect();
    DigestQuestions { stats: INFO, up_to }.compare_servers(&hosts, servers).await;
}
