//! The members of a cluster, and the changes to them.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

pub(super) const ADD: u64 = 0;
pub(super) const REMOVE: u64 = 1;
pub(super) const UPDATE: u64 = 2;
pub(super) const ADD_LEARNER: u64 = 3;

/// A member in the configuration. IDs are hexadecimal, as `etcdctl member list` prints them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct WalMember {
    pub id: String,
    pub name: String,
    pub urls: Vec<String>,
    pub learner: bool,
}

/// A member, as etcd stores it in JSON.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(super) struct Attributes {
    pub name: String,
    #[serde(rename = "peerURLs")]
    pub urls: Option<Vec<String>>,
    pub is_learner: bool,
    pub is_promote: bool,
}

/// Members by their IDs.
pub(super) type Members = BTreeMap<u64, Attributes>;

/// An entry that changes the members.
#[derive(Debug)]
pub(super) struct Change {
    pub term: u64,
    pub index: u64,
    pub kind: u64,
    pub id: u64,
    pub to: Attributes,
}

/// The members after some changes. `stored` are those of the database, which also has the names of late members.
pub(super) fn after<'a>(
    mut members: Members,
    changes: impl Iterator<Item = &'a Change>,
    stored: &Members,
) -> Vec<WalMember> {
    for change in changes {
        apply(&mut members, change, stored);
    }
    let member = |(id, attributes): (u64, Attributes)| WalMember {
        id: format!("{id:x}"),
        name: if attributes.name.is_empty() {
            stored.get(&id).map_or(attributes.name, |stored| stored.name.clone())
        } else {
            attributes.name
        },
        urls: attributes.urls.unwrap_or_default(),
        learner: attributes.is_learner,
    };
    members.into_iter().map(member).collect()
}

/// Passes over a change that is not valid, as etcd does.
fn apply(members: &mut Members, Change { kind, id, to, .. }: &Change, stored: &Members) {
    let clashes = |other: &Attributes| {
        (*kind == ADD_LEARNER && other.is_learner)
            || other.urls.iter().flatten().any(|url| to.urls.iter().flatten().any(|own| own == url))
    };
    // Newer versions allow more, such as several learners. Then the database shows it.
    let allowed = !members.values().any(clashes) || stored.get(id).is_some_and(|stored| stored.urls == to.urls);
    match (*kind, members.get_mut(id)) {
        (REMOVE, _) => drop(members.remove(id)),
        (ADD | ADD_LEARNER, Some(member)) if to.is_promote => member.is_learner = false,
        (ADD | ADD_LEARNER, None) if allowed && !to.is_promote => drop(members.insert(*id, to.clone())),
        (UPDATE, Some(member)) if allowed => {
            member.urls.clone_from(&to.urls);
            // Before 3.5.31, an update also lists a learner as a voter. Then the database shows it.
            member.is_learner &= stored.get(id).is_none_or(|stored| stored.is_learner);
        }
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use super::{Attributes, Change, Members, UPDATE, after};

    #[test]
    fn updated_learner_is_as_stored() {
        let one = |is_learner| Members::from([(1, Attributes { is_learner, ..Attributes::default() })]);
        let update = [Change { term: 1, index: 9, kind: UPDATE, id: 1, to: Attributes::default() }];
        let is_learner = |stored: Members| after(one(true), update.iter(), &stored)[0].learner;
        assert_eq!([one(true), Members::new(), one(false)].map(is_learner), [true, true, false]);
    }
}
