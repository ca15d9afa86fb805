//! Defines the hosts of a stored plan. A value that many hosts share is stored once.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

use serde::{Deserialize, Serialize};
use serde_json::{Value as Json, json};

use refloat_base::privilege::PasswordSource;
use refloat_inventory::{ConnectSettings, Host};
use refloat_runbook::Runbook;
use refloat_template::Value;
use refloat_text::{Node, Tree};

/// A value is shared only if its copies exceed this many bytes, so small plans keep their digest and format.
const MAX_COPIES: usize = 64 << 10;

/// A snapshot of an inventory host.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StoredHost {
    pub address: String,
    pub user: Option<String>,
    pub port: Option<u16>,
    pub connect: ConnectSettings,
    pub groups: Vec<String>,
    /// Its values of the vars that the runbook declares.
    pub vars: BTreeMap<String, Arc<Json>>,
    /// Further vars, as indices into the plan's `shared`.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub shared: BTreeMap<String, usize>,
    /// Whether only selectors name the host. Its groups matter, but it is never touched or read.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub only_named: bool,
}

impl StoredHost {
    pub(super) fn new(host: &Host, runbook: &Runbook, values: &mut Values) -> Self {
        // skip undeclared vars: no step can read them, and they might be secrets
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
        let address = host.name.to_string();
        let groups = host.groups.clone();
        let (connect, vars, shared) = Default::default();
        Self { address, user: None, port: None, connect, groups, vars, shared, only_named: true }
    }

    /// The names of the vars whose values are withheld.
    pub fn secrets(&self) -> impl Iterator<Item = &String> {
        self.vars.iter().filter(|(name, kept)| ***kept == json!({ "secret": name })).map(|(name, _)| name)
    }

    /// Drops the marker that only says the inventory has, or may have, a password.
    pub(super) fn comparable(mut self) -> Self {
        self.connect.privilege.password.take_if(|password| matches!(password, PasswordSource::Literal(_)));
        self
    }

    /// A copy with its shared values inlined.
    pub(super) fn with(&self, shared: &[Arc<Json>]) -> Self {
        let mut whole = Self { shared: BTreeMap::new(), ..self.clone() };
        let values = self.shared.iter().filter_map(|(name, at)| Some((name.clone(), Arc::clone(shared.get(*at)?))));
        whole.vars.extend(values);
        whole
    }
}

/// Interns JSON values.
#[derive(Default)]
pub(super) struct Values {
    by_text: HashMap<String, Arc<Json>>,
    /// The last value of each var, which the next host usually shares.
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

    /// Moves values whose copies exceed `MAX_COPIES` out of the hosts, and returns them.
    pub(super) fn share<'a>(self, hosts: impl Iterator<Item = &'a mut StoredHost>) -> Vec<Arc<Json>> {
        let Self { by_text, last } = self;
        drop(last);
        // two references are not copies: this table's and the first host's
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
