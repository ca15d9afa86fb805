//! The inventory as the engine sees it. A var, or an entry of one, is read only when an expression asks for it: another
//! entry may be encrypted, or may refer to this one.

use std::fmt;
use std::sync::Arc;

use minijinja::value::{Enumerator, Object, ObjectRepr};
use minijinja::{Error, State, Value};

use super::engine;
use super::resolver::{Gap, Origin, Resolver};
use crate::ansible::data::{ALL, UNGROUPED};
use crate::ansible::scope::name_in_plays;
use refloat_base::span::Span;
use refloat_text::{Node, Tree};

/// A name that no expression can spell, by which a filter finds the [`Names`].
const OWN_NAME: &str = " names";

/// The names of one host, for the text at `span`.
#[derive(Clone, Debug)]
pub(super) struct Names {
    pub(super) resolver: Resolver,
    pub(super) host: String,
    pub(super) span: Span,
}

impl Names {
    pub(super) fn of(state: &State) -> Arc<Self> {
        state.lookup(OWN_NAME).and_then(|names| names.downcast_object()).expect("each text is evaluated with names")
    }

    pub(super) fn refuse(&self, why: &str) -> Error {
        self.resolver.refuse(why, self.span)
    }

    pub(super) fn not_evaluated(&self) -> Value {
        self.resolver.unknown(super::NOT_EVALUATED, self.span)
    }

    /// The names that Ansible itself gives a value.
    fn special(&self, name: &str) -> Option<Value> {
        let scope = &self.resolver.scope;
        let host = name_in_plays(&self.host);
        if name == "hostvars" || name == "group_names" || name.starts_with("inventory_") {
            self.resolver.note_depends_on_host();
        }
        Some(match name {
            OWN_NAME => Value::from_object(self.clone()),
            "lookup" => Value::from_function(engine::lookup),
            "hostvars" => Value::from_object(Hosts(self.clone())),
            "groups" => Value::from_object(Groups(self.clone())),
            "group_names" => {
                let mut groups = scope.hosts[&self.host].1.clone();
                groups.sort_unstable();
                groups.into()
            }
            "inventory_hostname_short" if host.parse::<std::net::IpAddr>().is_err() => host.split('.').next()?.into(),
            "inventory_hostname" | "inventory_hostname_short" => host.into(),
            "inventory_dir" => scope.data.hosts.get(&self.host)?.folder.display().to_string().into(),
            "vars" | "inventory_file" | "playbook_dir" | "omit" => self.not_evaluated(),
            _ => return None,
        })
    }
}

impl Object for Names {
    fn get_value(self: &Arc<Self>, key: &Value) -> Option<Value> {
        let name = key.as_str()?;
        Some(self.special(name).unwrap_or_else(|| self.resolver.var(&self.host, name, self.span)))
    }

    fn enumerate(self: &Arc<Self>) -> Enumerator {
        Enumerator::NonEnumerable
    }

    fn render(self: &Arc<Self>, _: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.not_evaluated();
        Ok(())
    }
}

/// `hostvars`
#[derive(Debug)]
struct Hosts(Names);

impl Object for Hosts {
    fn get_value(self: &Arc<Self>, key: &Value) -> Option<Value> {
        let host = key.to_string();
        if !self.0.resolver.scope.hosts.contains_key(&host) {
            return Some(self.0.not_evaluated());
        }
        Some(Value::from_object(Names { host, ..self.0.clone() }))
    }

    fn enumerate(self: &Arc<Self>) -> Enumerator {
        Enumerator::NonEnumerable
    }

    fn render(self: &Arc<Self>, _: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.not_evaluated();
        Ok(())
    }
}

/// `groups`
#[derive(Debug)]
struct Groups(Names);

impl Object for Groups {
    fn get_value(self: &Arc<Self>, key: &Value) -> Option<Value> {
        let group = key.as_str()?;
        let data = &self.0.resolver.scope.data;
        if [ALL, UNGROUPED].contains(&group) {
            return Some(self.0.not_evaluated());
        }
        // it is not undefined, since a play may add it
        if !data.groups.contains_key(group) {
            return Some(self.0.resolver.unknown(&format!("the inventory has no group `{group}`"), self.0.span));
        }
        Some(data.hosts_of(group).into_iter().map(Value::from).collect())
    }

    fn enumerate(self: &Arc<Self>) -> Enumerator {
        Enumerator::NonEnumerable
    }

    fn render(self: &Arc<Self>, _: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.not_evaluated();
        Ok(())
    }
}

/// A written map or list.
#[derive(Debug)]
pub(super) struct Container {
    pub(super) resolver: Resolver,
    pub(super) origin: Origin,
    pub(super) tree: Tree,
}

impl Object for Container {
    fn repr(self: &Arc<Self>) -> ObjectRepr {
        if matches!(self.tree.value, Node::List(_)) { ObjectRepr::Seq } else { ObjectRepr::Map }
    }

    fn get_value(self: &Arc<Self>, key: &Value) -> Option<Value> {
        let Node::List(items) = &self.tree.value else {
            let key = key.to_string();
            let entry = self.tree.entries().iter().rfind(|(name, _)| name.value == key);
            return Some(self.resolver.entry(&self.origin, &key, entry.map(|(_, tree)| tree), self.tree.span));
        };
        Some(self.resolver.value(&self.origin, items.get(key.as_usize()?)?))
    }

    fn enumerate(self: &Arc<Self>) -> Enumerator {
        match &self.tree.value {
            Node::List(items) => Enumerator::Seq(items.len()),
            _ => Enumerator::Values(self.tree.entries().iter().map(|(key, _)| key.as_str().into()).collect()),
        }
    }

    fn render(self: &Arc<Self>, _: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.resolver
            .refuse(&format!("refloat does not insert {} into a string", self.tree.value.kind()), self.tree.span);
        Ok(())
    }
}

/// Stands for a value that is not set, or that refloat cannot know.
///
/// The engine's own undefined value either has no fields, or passes for an empty text. Ansible's has fields, as in
/// `a.b | default(1)`, and fails in any other use. So the gap of this one stays on the resolver's list until a filter or a
/// test takes it off, and a text that leaves one there has no value.
#[derive(Debug)]
pub(super) struct Missing {
    pub(super) resolver: Resolver,
    pub(super) gap: Gap,
}

impl Missing {
    pub(super) fn is(value: &Value) -> bool {
        value.downcast_object_ref::<Self>().is_some()
    }

    /// Whether a value is surely undefined. Asking that is no use of it.
    pub(super) fn is_undefined(value: &Value) -> bool {
        let Some(missing) = value.downcast_object_ref::<Self>() else { return value.is_undefined() };
        if missing.gap.is_unset {
            missing.resolver.excuse(&missing.gap);
        }
        missing.gap.is_unset
    }

    /// For an argument that is not chosen, such as `omit` in `port | default(omit)`.
    pub(super) fn discard(value: &Value) {
        if let Some(missing) = value.downcast_object_ref::<Self>() {
            missing.resolver.excuse(&missing.gap);
        }
    }
}

impl Object for Missing {
    fn repr(self: &Arc<Self>) -> ObjectRepr {
        ObjectRepr::Plain
    }

    fn get_value(self: &Arc<Self>, _: &Value) -> Option<Value> {
        Some(Value::from_dyn_object(Arc::clone(self)))
    }

    /// It is a function of Ansible, such as `query`.
    fn call(self: &Arc<Self>, state: &mut State<'_, '_>, _: &[Value]) -> Result<Value, Error> {
        self.resolver.excuse(&self.gap);
        Ok(Names::of(state).not_evaluated())
    }
}
