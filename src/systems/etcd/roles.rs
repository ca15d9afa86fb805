//! Asks etcd whether a user other than `root` may do what a recovery does. The requests change nothing.

use serde::Deserialize;

use super::Etcd;
use super::cluster::EtcdCluster;
use super::model::EtcdServer;
use crate::host::{ReadOnlyScript, ScriptOutput, typed};
use crate::refusal::Refusals;
use crate::system::InspectionRequest;

const ROLES: ReadOnlyScript = ReadOnlyScript { name: "roles.sh", text: include_str!("roles.sh") };

/// The rights of a user, from the fewest to all.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum EtcdRights {
    Less,
    /// It may write the test keys.
    Write,
    /// It may also change the members, and free space.
    Root,
}

/// Asks the first voter that serves. Without a leader, etcd takes no login.
pub(super) async fn read(
    InspectionRequest { hosts, params, .. }: &InspectionRequest<'_, Etcd>,
    all: &[EtcdServer],
) -> Option<EtcdRights> {
    let is_limited = params.password.is_some() && params.user != "root";
    let ((host, _), member) =
        hosts.iter().zip(all).find(|(_, member)| is_limited && member.serves() && !member.is_learner())?;
    let answer = member.client(host, params).within(60).script(ROLES, &[]).await;
    typed(answer.and_then(ScriptOutput::text).ok()?.into()).ok()
}

/// Refuses a user who is shown to have fewer rights than `needed`.
pub(super) fn check(has: Option<EtcdRights>, needed: EtcdRights, cluster: &EtcdCluster<'_>, refusals: &mut Refusals) {
    let lacks = if needed == EtcdRights::Root { "the role root" } else { "the right to write refloat/canary/" };
    let reason = WeakEtcdUser::Denied { user: cluster.params.user.clone(), lacks };
    refusals.when(has.is_some_and(|has| has < needed), reason);
}

reasons! {
    /// The user would fail in the middle of the run.
    pub enum WeakEtcdUser: lacks_login {
        /// The user lacks a right that the recovery uses.
        Denied { user: String, lacks: &'static str } as Failure =>
            "the user {user} lacks {lacks}: name one with the role root, with `-p user=NAME`";
    }
}
