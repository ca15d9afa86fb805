//! `approvers`: how many other people must approve a gate, and who may.

use indexmap::IndexSet;
use schemars::JsonSchema;
use serde::Deserialize;

use refloat_base::diag::Diagnostics;
use refloat_text::{self as text, Node, Sp, Tree};

/// The approvals that a gate requires. Without users and groups, any person may approve.
#[derive(Clone, Debug)]
pub struct Approvers {
    pub at_least: usize,
    pub users: IndexSet<String>,
    pub groups: IndexSet<String>,
}

/// How many other people must approve, and who may.
#[derive(Deserialize, JsonSchema)]
#[schemars(rename = "approvers", deny_unknown_fields)]
struct Fields {
    /// How many must approve; default: 1.
    at_least: Option<Sp<u32>>,
    /// Users of the controller who may approve.
    users: Option<Sp<Vec<Sp<String>>>>,
    /// Groups of the controller whose members may approve.
    groups: Option<Sp<Vec<Sp<String>>>>,
}

text::schema::forms! {
    /// The schema of both forms: a number, or a map.
    ApproversForm, "number-or-approvers" => |g| {
        schemars::json_schema!({ "anyOf": [{ "type": "integer", "minimum": 1 }, g.subschema_for::<Fields>()] })
    };
}

impl Approvers {
    pub(super) fn decode(tree: &Tree, diags: &Diagnostics) -> Option<Self> {
        let wrong = |span, message: &str, help: &str| {
            diags.error("approvers", span, message.to_owned()).help(help.to_owned());
        };
        let fields = match &tree.value {
            Node::Map(_) => text::decode(tree, diags)?,
            Node::List(_) => {
                wrong(tree.span, "expected a number or a map, found a list", "write `{ at_least: 1, users: [ … ] }`");
                return None;
            }
            _ => Fields { at_least: Some(text::decode(tree, diags)?), users: None, groups: None },
        };
        if diags.has_errors_within(tree.span) {
            return None;
        }
        let names = |list: Option<Sp<Vec<Sp<String>>>>| {
            let Some(list) = list else { return IndexSet::new() };
            if list.value.is_empty() {
                wrong(list.span, "expected at least one name, found none", "add a name, or remove the key");
            }
            for name in list.value.iter().filter(|name| !is_name(&name.value)) {
                wrong(name.span, "invalid name of a user or group", "write it as `id` prints it, without a template");
            }
            list.value.into_iter().map(|name| name.value).collect()
        };
        let users = names(fields.users);
        let groups = names(fields.groups);
        let (at_least, span) = fields.at_least.map_or((1, tree.span), |count| (count.value as usize, count.span));
        if at_least == 0 {
            wrong(span, "expected 1 or more approvers", "remove `approvers` if nobody else must approve");
        } else if groups.is_empty() && (1..at_least).contains(&users.len()) {
            let message = format!("{at_least} people must approve, but only {} may", users.len());
            wrong(span, &message, "add users or groups, or lower `at_least`");
        }
        Some(Self { at_least, users, groups })
    }

    pub fn is_anyone(&self) -> bool {
        self.users.is_empty() && self.groups.is_empty()
    }

    /// Lists the eligible approvers: `ada, bob, group sre`.
    pub fn who(&self) -> String {
        if self.is_anyone() {
            return "anyone with a personal login".to_owned();
        }
        let groups = self.groups.iter().map(|group| format!("group {group}"));
        self.users.iter().cloned().chain(groups).collect::<Vec<_>>().join(", ")
    }

    /// The whole rule: `2 other people must approve (group sre)`.
    pub fn words(&self) -> String {
        let people = if self.at_least == 1 { "person" } else { "people" };
        let who = if self.is_anyone() { String::new() } else { format!(" ({})", self.who()) };
        format!("{} other {people} must approve{who}", self.at_least)
    }
}

fn is_name(name: &str) -> bool {
    !name.is_empty() && !name.starts_with('-') && !name.contains(|c: char| c.is_control() || ":,{".contains(c))
}
