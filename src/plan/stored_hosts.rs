//! The hosts of a stored plan. A value that many of them have is stored once.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

use serde::{Deserialize, Serialize};
use serde_json::{Value as Json, json};

use crate::base::privilege::Password;
use crate::inventory::{ConnectSettings, Host};
use crate::runbook::Runbook;
use crate::template::Value;
use crate::text::{Node, Tree};

/// Up to so many bytes of copies, each host has its own: so a small plan keeps its digest and its format.
const MAX_COPIES: usize = 64 << 10;

/// A host as the inventory had it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StoredHost {
    pub address: String,
    pub user: Option<String>,
    pub port: Option<u16>,
    pub connect: ConnectSettings,
    pub groups: Vec<String>,
    /// Its values of the vars that the runbook declares.
    pub vars: BTreeMap<String, Arc<Json>>,
    /// More of them, as positions in the plan's `shared`.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub shared: BTreeMap<String, usize>,
    /// Selectors name it, so that its groups count; nobody touches it or reads anything of it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub only_named: bool,
}

impl StoredHost {
    pub(super) fn new(host: &Host, runbook: &Runbook, values: &mut Values) -> Self {
        // what no runbook here declares cannot be read, and whether it is a secret nobody says
        let vars = runbook.books().flat_map(|book| book.vars.keys()).filter_map(|name| {
            let var = host.vars.get(name)?;
            let is_secret = runbook.var_is_secret(name)? || var.is_secret();
            let tree = var.value.ok()?;
            let is_withheld = is_secret && tree.value != Node::Null;
            Some((name.clone(), if is_withheld { Arc::new(json!({ "secret": name })) } else { values.of(name, tree) }))
        });
        Self {
            address: host.address.clone(),
            user: host.user.clone(),
            port: host.port,
            connect: host.connect.clone(),
            groups: host.groups.clone(),
            vars: vars.collect(),
            shared: BTreeMap::new(),
            only_named: false,
        }
    }

    pub(super) fn only_named(host: &Host) -> Self {
        let (address, groups) = (host.name.to_string(), host.groups.clone());
        let (connect, vars, shared) = Default::default();
        Self { address, user: None, port: None, connect, groups, vars, shared, only_named: true }
    }

    /// The vars whose values are not stored.
    pub fn secrets(&self) -> impl Iterator<Item = &String> {
        self.vars.iter().filter(|(name, kept)| ***kept == json!({ "secret": name })).map(|(name, _)| name)
    }

    /// The same without what only says that the inventory has a password, or may have one.
    pub(super) fn comparable(mut self) -> Self {
        self.connect.privilege.password.take_if(|password| matches!(password, Password::Literal(_)));
        self
    }

    /// The same with its shared values among its own.
    pub(super) fn with(&self, shared: &[Arc<Json>]) -> Self {
        let mut whole = Self { shared: BTreeMap::new(), ..self.clone() };
        let values = self.shared.iter().filter_map(|(name, at)| Some((name.clone(), Arc::clone(shared.get(*at)?))));
        whole.vars.extend(values);
        whole
    }
}

/// Makes one JSON of equal values.
#[derive(Default)]
pub(super) struct Values {
    by_text: HashMap<String, Arc<Json>>,
    /// The last value of each var, which the next host has as a rule.
    last: HashMap<String, (Arc<Tree>, Arc<Json>)>,
}

impl Values {
    fn of(&mut self, name: &str, tree: Arc<Tree>) -> Arc<Json> {
        if let Some((_, json)) = self.last.get(name).filter(|(last, _)| Arc::ptr_eq(last, &tree)) {
            return Arc::clone(json);
        }
        let json = Value::as_written(&tree).to_json();
        let json = Arc::clone(self.by_text.entry(json.to_string()).or_insert_with(|| Arc::new(json)));
        self.last.insert(name.to_owned(), (tree, Arc::clone(&json)));
        json
    }

    /// Takes the values of which there would be too many copies out of the hosts, and returns them.
    pub(super) fn share<'a>(self, hosts: impl Iterator<Item = &'a mut StoredHost>) -> Vec<Arc<Json>> {
        let Self { by_text, last } = self;
        drop(last);
        // besides the copies, this table and the first host have the value
        let is_large =
            |(text, json): &(&String, &Arc<Json>)| text.len() * Arc::strong_count(json).saturating_sub(2) > MAX_COPIES;
        let mut positions: HashMap<_, _> =
            by_text.iter().filter(is_large).map(|(_, json)| (Arc::as_ptr(json), None)).collect();
        let mut all = Vec::new();
        for StoredHost { vars, shared, .. } in hosts {
            vars.retain(|name, json| {
                let Some(position) = positions.get_mut(&Arc::as_ptr(json)) else { return true };
                let position = position.get_or_insert_with(|| {
                    all.push(Arc::clone(json));
                    all.len() - 1
                });
                shared.insert(name.clone(), *position);
                false
            });
        }
        all
    }
}
