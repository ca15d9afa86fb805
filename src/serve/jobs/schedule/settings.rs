//! An entry of `schedules` in `serve.yaml`

use jiff::tz::TimeZone;
use schemars::JsonSchema;
use serde::Deserialize;

use super::times::Times;
use crate::caller::area;
use crate::folder::RunbookEntry;
use crate::jobs::job::now;
use refloat_base::diag::{Diagnostic, Diagnostics};
use refloat_text::{Dur, OneOrMany, Sp};

type Names = Option<Sp<OneOrMany<String>>>;

/// Checks and drills at fixed times.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[schemars(deny_unknown_fields)]
pub struct ScheduleSettings {
    /// Minute, hour, day, month and weekday, such as `30 5 * * mon-fri`; or `@daily`, `@every 90s` and the like.
    cron: Sp<String>,
    /// The time zone of `cron`, such as `Europe/Berlin`; by default UTC.
    timezone: Option<Sp<String>>,
    /// Starts later by up to this time.
    pub(super) jitter: Option<Dur>,
    /// Runbooks to check: names, areas, or `all`.
    check: Names,
    /// Runbooks to drill: names, areas, or `all`.
    drill: Names,
    /// The inventories to check; by default all.
    inventories: Names,
    #[schemars(skip)]
    run: Names,
}

impl ScheduleSettings {
    pub fn validate(&self, inventories: &[&str], diags: &Diagnostics) {
        match (self.times(), &self.timezone) {
            (Err(error), _) => diags.push(error),
            (Ok(times), Some(zone)) if !times.follows_clock() => {
                diags.warning("setting-ignored", zone.span, "`timezone` has no effect on `@every`");
            }
            _ => {}
        }
        self.validate_fields(diags);
        if let Some(run) = &self.run {
            let error = Diagnostic::error("unknown-key", run.span, "a schedule cannot start a run");
            diags.push(error.help("only a person starts a run; schedule a `check` or a `drill`"));
        } else if self.runbooks().next().is_none() {
            let error = Diagnostic::error("missing-key", self.cron.span, "this schedule does nothing");
            diags.push(error.help("add `check: all` or `drill: all`"));
        }
        self.validate_inventories(inventories, diags);
        match &self.inventories {
            Some(list) if self.check.is_none() && self.drill.is_some() => {
                diags.warning("setting-ignored", list.span, "`inventories` has no effect: a drill has its own lab");
            }
            Some(list) if list.value.0.is_empty() => {
                diags.warning("setting-ignored", list.span, "without an inventory, this schedule checks nothing");
            }
            _ => {}
        }
    }

    /// Seconds stay valid, since released versions took them. But `0 3 * * * *` looks daily, and is hourly.
    fn validate_fields(&self, diags: &Diagnostics) {
        let fields: Vec<&str> = self.cron.value.split_whitespace().collect();
        let [second, minute, hour, _, _, _, ..] = fields[..] else { return };
        let message = format!(
            "`cron` has {} fields, so it means second `{second}`, minute `{minute}` and hour `{hour}`",
            fields.len()
        );
        diags
            .warning("cron-seconds", self.cron.span, message)
            .help("write five fields: minute, hour, day, month and weekday; or an interval such as `'@every 30s'`");
    }

    pub fn validate_inventories(&self, known: &[&str], diags: &Diagnostics) {
        let Some(list) = &self.inventories else { return };
        for name in list.value.0.iter().filter(|name| !known.contains(&name.as_str())) {
            let error = Diagnostic::error("unknown-name", list.span, format!("no inventory `{name}`"));
            diags.push(error.help(format!("this server has: {}", known.join(", "))));
        }
    }

    /// Finds the names that match nothing.
    pub fn validate_names(&self, schedule: &str, runbooks: &[RunbookEntry], diags: &Diagnostics) {
        for (list, code, what) in [(&self.check, "no-runbook", "runbook"), (&self.drill, "no-drill", "drill")] {
            let Some(list) = list else { continue };
            for name in &list.value.0 {
                let is_usable = |entry: &RunbookEntry| what == "runbook" || entry.drill_file().is_some();
                if !runbooks.iter().any(|entry| selects(name, &entry.name) && is_usable(entry)) {
                    let message = format!("schedule `{schedule}`: `{name}` matches no {what} of this server");
                    diags.error(code, list.span, message).help("write the name of a runbook, an area, or `all`");
                }
            }
        }
    }

    pub(super) fn times(&self) -> Result<Times, Diagnostic> {
        let zone = match &self.timezone {
            None => TimeZone::UTC,
            Some(name) => TimeZone::get(&name.value).map_err(|_| {
                Diagnostic::error("invalid-value", name.span, format!("unknown time zone `{}`", name.value))
                    .help("write a name such as `Europe/Berlin`; the package tzdata must be installed")
            })?,
        };
        let invalid = |message: String| {
            Diagnostic::error("invalid-value", self.cron.span, message)
                .help("write minute, hour, day, month and weekday, such as `30 5 * * mon-fri`")
        };
        let times =
            Times::new(&self.cron.value, zone).map_err(|why| invalid(format!("invalid cron expression: {why}")))?;
        times.next(now()).ok_or_else(|| invalid("this time never comes".to_owned()))?;
        Ok(times)
    }

    pub(super) fn checks(&self, runbook: &str, inventory: &str) -> bool {
        names(self.check.as_ref()).any(|name| selects(name, runbook))
            && (self.inventories.is_none() || names(self.inventories.as_ref()).any(|name| name == inventory))
    }

    pub(super) fn drills(&self, entry: &RunbookEntry) -> bool {
        // `all` means the project's own, as it does for `refloat drill`
        let mut names = names(self.drill.as_ref()).filter(|name| *name != "all" || !entry.is_beside_own);
        names.any(|name| selects(name, &entry.name)) && entry.drill_file().is_some()
    }

    /// The names and areas that it checks or drills.
    pub fn runbooks(&self) -> impl Iterator<Item = &str> {
        names(self.check.as_ref()).chain(names(self.drill.as_ref()))
    }
}

fn names(list: Option<&Sp<OneOrMany<String>>>) -> impl Iterator<Item = &str> {
    list.into_iter().flat_map(|list| &list.value.0).map(String::as_str)
}

fn selects(name: &str, runbook: &str) -> bool {
    ["all", runbook, area(runbook)].contains(&name)
}
