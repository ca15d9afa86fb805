//! Reads and validates `serve.yaml`.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use indexmap::IndexMap;
use schemars::JsonSchema;
use serde::Deserialize;

use super::access::settings::{
    AccessRule, NameList, OidcSettings, ServerLimits, TlsSettings, TokenSettings, UserSettings,
};
use super::access::validate::validate;
use super::approval_rule::{ApprovalRule, RequiredApprovals};
use super::entries::{RunbookEntry, entries};
use super::jobs::JobSettings;
use super::jobs::schedule::ScheduleSettings;
use super::offer::RunbookChoice;
use super::retention::Retention;
use super::watch::WatchSettings;
use refloat_base::diag::{Diagnostic, Diagnostics};
use refloat_base::digest::Digest;
use refloat_base::health::area;
use refloat_base::span::Sources;
use refloat_notify as notify;
use refloat_project as project;
use refloat_text::{self as text, Node, OneOrMany, Sp, Tree, schema};

/// The settings of `refloat serve`. Runbooks and inventories are looked for in the working folder.
#[derive(Debug, Default, Deserialize, JsonSchema)]
#[schemars(deny_unknown_fields)]
pub struct ServeSettings {
    /// IP address and port; by default `127.0.0.1:7380`. Any address but loopback needs logins and TLS.
    pub listen: Option<Sp<String>>,
    /// The address that people open, such as `https://refloat.example.com` or `https://ops.example.com/refloat`.
    pub url: Option<Sp<String>>,
    /// Serve HTTPS with this certificate.
    pub tls: Option<TlsSettings>,
    /// The addresses or networks of proxies in front, which do the TLS and set `X-Forwarded-For`.
    pub proxy: Option<NameList>,
    /// People with a password, by name.
    pub users: Option<IndexMap<String, UserSettings>>,
    /// Tokens for programs and the command line, by name.
    pub tokens: Option<IndexMap<String, TokenSettings>>,
    /// Single sign-on.
    pub oidc: Option<OidcSettings>,
    /// Rules that give roles to users and groups. Access needs at least one role.
    pub roles: Option<Vec<Sp<AccessRule>>>,
    /// Rules that make runs wait for other people, whatever their runbooks say.
    pub approvals: Option<Vec<ApprovalRule>>,
    /// Rates, connections and lifetimes.
    pub limits: Option<ServerLimits>,
    /// Inventories by name, each with sources as `-i` takes them.
    pub inventories: Option<IndexMap<String, OneOrMany<String>>>,
    /// Runbook files, folders, names and areas; by default the folder `runbooks`, and the built-in ones that apply.
    pub runbooks: Option<Vec<Sp<String>>>,
    /// Checks and drills at fixed times, by name.
    pub schedules: Option<IndexMap<String, ScheduleSettings>>,
    /// How often the state of each cluster is read.
    pub watch: Option<WatchSettings>,
    /// Settings for the jobs that carry out checks, drills and runs.
    pub jobs: Option<JobSettings>,
    /// Time to keep history; by default for ever.
    pub retention: Option<Retention>,
    /// Notification channels; by default those of `refloat.yaml`.
    pub notify: Option<notify::NotifySettings>,
    /// A digest of each key's value, to detect changes.
    #[serde(skip)]
    pub written: BTreeMap<String, Digest>,
    /// Whether healthy clusters are watched, and the file does not allow one to lack a recovery.
    #[serde(skip)]
    pub watches_all: bool,
}

impl ServeSettings {
    /// Decodes and validates a file. The result is complete only if `diags` has no error.
    pub fn read(file: &Path, sources: &mut Sources, diags: &Diagnostics) -> Option<Self> {
        Self::decode(&Self::parse(file, sources, diags)?, diags)
    }

    pub(crate) fn parse(file: &Path, sources: &mut Sources, diags: &Diagnostics) -> Option<Tree> {
        let file = project::read(file, sources, diags)?;
        let tree = text::parse(file, &sources.get(file).text, diags);
        notify::hide_secrets(file, sources);
        tree
    }

    pub(crate) fn decode(tree: &Tree, diags: &Diagnostics) -> Option<Self> {
        let written = tree.entries().iter().map(|(key, value)| (key.value.clone(), digest(value))).collect();
        let mut settings = Self { written, ..text::decode(tree, diags)? };
        let healthy = settings.watch.and_then(|watch| watch.healthy);
        settings.watches_all = healthy.is_some_and(|time| !diags.allows("no-recovery", Some(time.span)));
        validate(&settings, diags);
        settings.notify.as_ref().inspect(|notify| notify.validate(diags));
        settings.notify.as_ref().inspect(|notify| notify.validate_inventories(&settings.inventory_names(), diags));
        settings.watch.as_ref().inspect(|watch| watch.validate(diags));
        settings.validate_jobs(diags);
        for rule in settings.approvals.iter().flatten() {
            rule.validate(&settings.inventory_names(), diags);
        }
        Some(settings)
    }

    /// Finds the names that match none of these runbooks. Such a name may have been right before the last `git pull`, so
    /// a server goes on with it.
    pub fn validate_names(&self, runbooks: &[RunbookEntry], diags: &Diagnostics) {
        for named in self.runbooks.iter().flatten() {
            if !RunbookChoice::can_find(named.value.as_ref()) {
                let error = Diagnostic::error("no-runbook", named.span, format!("no runbook `{}`", named.value));
                diags.push(error.help("list them with `refloat runbooks`"));
            }
        }
        for (name, schedule) in self.schedules.iter().flatten() {
            schedule.validate_names(name, runbooks, diags);
        }
    }

    fn validate_jobs(&self, diags: &Diagnostics) {
        self.jobs.as_ref().inspect(|jobs| jobs.validate(diags));
        self.retention.as_ref().inspect(|retention| retention.validate(diags));
        for schedule in self.schedules.iter().flat_map(IndexMap::values) {
            schedule.validate(&self.inventory_names(), diags);
        }
    }

    fn inventory_names(&self) -> Vec<&str> {
        self.inventories.as_ref().map_or_else(|| vec!["default"], |all| all.keys().map(String::as_str).collect())
    }

    /// The rules of approval for the runs on an inventory.
    pub fn approvers(&self, inventory: &str) -> Vec<RequiredApprovals> {
        self.approvals.iter().flatten().filter_map(|rule| rule.on(inventory)).collect()
    }

    /// The areas that `roles` and `approvals` name.
    pub fn areas(&self) -> impl Iterator<Item = &Sp<String>> {
        let of_roles = self.roles.iter().flatten().flat_map(|rule| &rule.value.areas);
        let of_approvals = self.approvals.iter().flatten().flat_map(|rule| &rule.areas);
        of_roles.chain(of_approvals).flat_map(|areas| areas.value.iter())
    }

    /// The area of a role that an error is about.
    pub fn area_at(&self, error: &Diagnostic) -> Option<&str> {
        self.areas().find(|area| error.span == Some(area.span)).map(|area| area.value.as_str())
    }

    pub fn runbook_choice(&self) -> RunbookChoice {
        let scheduled = self.schedules.iter().flat_map(IndexMap::values).flat_map(ScheduleSettings::runbooks).map(area);
        RunbookChoice {
            named: self.runbooks.iter().flatten().map(|named| PathBuf::from(&named.value)).collect(),
            areas: self.areas().map(|named| named.value.as_str()).chain(scheduled).map(str::to_owned).collect(),
        }
    }

    /// The runbooks that are offered whatever the inventories have, without their revisions and errors.
    pub fn entries(&self) -> Vec<RunbookEntry> {
        entries(&self.runbook_choice(), &BTreeSet::new())
    }

    pub fn schema() -> serde_json::Value {
        schema::whole(schema::fields::<Self>)
    }
}

/// Leaves out places, comments and layout.
fn digest(tree: &Tree) -> Digest {
    let parts: Vec<String> = match &tree.value {
        Node::List(items) => items.iter().map(|item| digest(item).to_string()).collect(),
        Node::Map(entries) => entries.iter().map(|(key, value)| format!("{} {}", key.value, digest(value))).collect(),
        scalar => scalar.text().into_iter().map(str::to_owned).collect(),
    };
    Digest::of_parts(parts.iter().map(String::as_str))
}
