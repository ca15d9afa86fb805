//! The top of the board: alarms, clusters, outages, open duties, and runs that need attention.

use indexmap::{IndexMap, IndexSet};
use jiff::Timestamp;
use maud::{Markup, html};

use super::board_fences::{DueDuties, pending};
use super::form::hidden;
use super::grid::{grid, lasting};
use super::layout::post;
use super::parts::{self, age, prose, run_link};
use crate::app::App;
use crate::caller::{AccessRole, AccessScope, Caller};
use crate::jobs::FiringAlerts;
use crate::team::{Alarm, AlarmKind, AwaitedInput, Board, BoardFinding, BoardRow, BoardRun, ServedCluster};
use refloat_base::health::{AdvisedRecovery, DiagnosedState, Health, area, service};
use refloat_base::words::count;
use refloat_base::words::list_few;
use refloat_journal::ListedRun;
use refloat_report::html::{badge, section, text, tone};
use refloat_view::{Readiness, ReadinessRow, StatusMark, cluster_path, start_path};

/// The most runs that a list shows before it folds.
const SHOWN: usize = 5;

/// A board for one reader.
pub(super) struct Lead<'a> {
    pub app: &'a App,
    pub caller: &'a Caller,
    pub board: &'a Board,
    /// The runs, checks and drills in progress.
    pub running: &'a [ListedRun],
}

impl Lead<'_> {
    pub fn render(&self) -> Markup {
        let Board { clusters, alarms, findings, alerts, duties, attention, rows, .. } = self.board;
        let symptoms: Vec<&BoardRow> = rows.iter().filter(|row| row.last.as_ref().is_some_and(is_outage)).collect();
        let troubles = findings.iter().map(|one| (&one.inventory, &one.found.survey));
        let troubles: Vec<_> = troubles.chain(symptoms.iter().map(|row| (&row.inventory, &row.runbook))).collect();
        let is_explained = |one: &FiringAlerts| {
            troubles
                .iter()
                .any(|(on, name)| **on == one.inventory && one.runbooks.iter().any(|own| area(own) == area(name)))
        };
        let is_quiet =
            troubles.is_empty() && alerts.is_empty() && alarms.is_empty() && duties.is_empty() && attention.is_empty();
        let (unchecked, alarms): (Vec<_>, Vec<_>) = alarms.iter().partition(|one| one.kind == AlarmKind::Unchecked);
        html! {
            @if !alarms.is_empty() { p.error #alarmed { a href="#alarms" { (prose(&alarms[0].subject)) @if alarms.len() > 1 { ", and " (alarms.len() - 1) " more" } } } }
            @if is_quiet && self.board.runbook_alerts.is_empty() && clusters.iter().all(|one| one.is_fine() && super::risks::are_clear(one)) && self.is_all_checked() {
                section.card #all-clear {
                    div.banner.good {
                        h2 { (badge(StatusMark::Good, "All clear")) }
                        p { "The last checks found nothing wrong, and no run or pending work waits for anybody." }
                    }
                }
            }
            @if troubles.is_empty() && alerts.is_empty() && self.is_nothing_checked() {
                section.card #nothing-checked {
                    div.banner.quiet {
                        h2 { "Nothing was checked yet" }
                        p {
                            @if clusters.iter().any(|one| one.found.is_some()) { "The server has only read the state of the clusters. " }
                            "A check changes nothing, and tells whether each runbook would work."
                        }
                    }
                }
            }
            @if !self.app.is_listed() { p.meta { "Looking for clusters in the inventories…" } }
            (grid(self.board))
            @if let Some(first) = unchecked.first() {
                p #unchecked { (badge(StatusMark::Doubt, &format!("No recent check has read {}.", count(unchecked.len(), "cluster")))) " " (prose(&first.text)) }
            }
            @if !troubles.is_empty() {
                div #findings {
                    @for finding in findings { (self.finding(finding)) }
                    @for row in symptoms { (self.symptom(row)) }
                }
            }
            (super::alert::first(&self.board.runbook_alerts, self.board.at))
            @for one in alerts.iter().filter(|one| !is_explained(one)) { (self.alert(one, false)) }
            (section("alarms", "Alarms", &html! { @for one in alarms { (self.alarm(one)) } }))
            (self.open_runs(|_| true, findings.iter().filter_map(|one| self.board.cluster(&one.inventory, &one.found.survey))))
        }
    }

    /// Whether something was checked on each inventory, and all of that is ready.
    fn is_all_checked(&self) -> bool {
        let rows = self.board.rows.iter().filter(|row| row.applies);
        let checked: IndexSet<&String> =
            rows.clone().filter(|row| row.last.is_some()).map(|row| &row.inventory).collect();
        let is_good = |row: &BoardRow| {
            checked.contains(&row.inventory) && row.last.as_ref().is_none_or(|last| last.mark() == StatusMark::Good)
        };
        self.app.is_listed() && !checked.is_empty() && rows.clone().all(is_good)
    }

    /// Whether runbooks apply, and no check of one has a result. A reading of a cluster is no check.
    fn is_nothing_checked(&self) -> bool {
        let mut rows = self.board.rows.iter().filter(|row| row.applies).peekable();
        rows.peek().is_some() && rows.all(|row| row.last.as_ref().is_none_or(|last| last.state == Readiness::Invalid))
    }

    /// The lists of such runs that have duties, or need attention. The page shows the details of these clusters, with their buttons.
    pub fn open_runs<'c>(
        &self,
        such: impl Fn(&&BoardRun) -> bool,
        shown: impl IntoIterator<Item = &'c ServedCluster>,
    ) -> Markup {
        let led: Vec<_> =
            shown.into_iter().filter_map(|one| Some(DueDuties::of(one, self.board)?.run.run.run.clone())).collect();
        let [duties, attention] =
            [&self.board.duties, &self.board.attention].map(|all| all.iter().filter(&such).collect::<Vec<_>>());
        let title = pending(duties.iter().copied()).title();
        html! {
            (section("duties", &title, &folded(&duties, |one| self.duties(one, !led.contains(&one.run.run)))))
            (section("attention", "Needs attention", &folded(&attention, |one| self.attention(one))))
        }
    }

    fn finding(&self, BoardFinding { inventory, checked, run, found }: &BoardFinding) -> Markup {
        let mark = StatusMark::from(found.state);
        let survey = &found.survey;
        html! {
            section.card {
                div.banner.(tone(mark)) {
                    h2 {
                        (badge(mark, &format!("{} ({})", title(found.state, inventory), service(survey))))
                        @if let Some(one) = self.board.cluster(inventory, survey) { (lasting(one, self.board.at)) }
                    }
                    p { (text(&found.summary)) }
                    p.meta {
                        @if self.board.cluster(inventory, survey).is_some() {
                            a href=(cluster_path(inventory, survey)) { "Open the cluster" }
                        } @else {
                            (run_link(run.as_deref(), &text(survey)))
                        }
                        " · last reading: " (self.when(*checked))
                    }
                }
                (self.details(found, inventory))
            }
        }
    }

    /// The causes, recoveries and servers of a reading, as parts of a card.
    pub fn details(&self, found: &DiagnosedState, inventory: &str) -> Markup {
        let due = self.board.cluster(inventory, &found.survey).and_then(|one| DueDuties::of(one, self.board));
        let is_replaced = |one: &AdvisedRecovery| due.as_ref().is_some_and(|due| due.replaces(one));
        html! {
            @if let Some(due) = &due {
                div.advice {
                    p {
                        b { "First: " } "finish the " (pending([due.run]).noun())
                        " on " (text(&list_few(&due.servers, SHOWN))) ", which can be reached now."
                    }
                    (self.duties_button(due.run, "primary"))
                }
            }
            @if !found.causes.is_empty() { div { @for cause in &found.causes { p { (badge(StatusMark::Doubt, cause)) } } } }
            @for (rank, one) in found.recoveries.iter().filter(|one| !is_replaced(one)).enumerate() {
                div.advice { (self.recovery(one, inventory, rank == 0, due.is_some())) }
            }
            @if let Some((columns, rows)) = found.hosts.split_first() { (hosts(columns, rows)) }
            @if let Some(command) = &found.command {
                @if !found.recoveries.first().is_some_and(is_replaced) { p.meta { "At a terminal: " code { (text(command)) } } }
            } @else if due.is_none() && matches!(found.state, Health::Degraded | Health::Outage) {
                p { "No runbook fits these findings." }
            }
        }
    }

    pub fn alert(
        &self,
        FiringAlerts { id, inventory, runbooks, cause, received }: &FiringAlerts,
        is_explained: bool,
    ) -> Markup {
        html! {
            section.card.alert {
                div.banner.doubt.advice {
                    div {
                        h2 { (badge(StatusMark::Doubt, &format!("An alert fires{}", place(inventory)))) }
                        @if !is_explained { p { "The checks have found no cause so far." } }
                        p.meta { @if let Some(cause) = cause { (text(cause)) " · " } (self.when(*received)) }
                    }
                    @if runbooks.iter().all(|name| self.caller.may(AccessRole::Run, &AccessScope::on(name, inventory))) { (self.dismiss(id, "Dismiss")) }
                }
            }
        }
    }

    fn alarm(&self, one: &Alarm) -> Markup {
        html! {
            div.advice data-key=(one.id) {
                div { p { b { (prose(&one.subject)) } } p.lines { (prose(&one.text)) } }
                @if one.dismissible && self.caller.may(AccessRole::Run, &AccessScope::everywhere()) { (self.dismiss(&one.id, "Dismiss")) }
            }
        }
    }

    pub fn dismiss(&self, id: &str, label: &str) -> Markup {
        html! { div.actions { (post(self.caller, "/dismissals", &html! { (hidden("id", id)) button { (label) } })) } }
    }

    /// A recovery that `follows` open duties does not compete with their button.
    fn recovery(&self, one: &AdvisedRecovery, inventory: &str, is_best: bool, follows: bool) -> Markup {
        let look = if one.loses.is_some() {
            "danger"
        } else if is_best && !follows {
            "primary"
        } else {
            ""
        };
        html! {
            div {
                p { b { @if !is_best { "Otherwise: " } @else if follows { "Then: " } @else { "Recommended: " } } (text(&one.does)) }
                @if let Some(loses) = &one.loses { p.loss { "May lose: " (text(loses)) } } @else { p.meta { "Loses nothing." } }
            }
            (self.start(&one.runbook, inventory, &one.params, look))
        }
    }

    fn symptom(&self, row: &BoardRow) -> Markup {
        html! {
            section.card {
                div.banner.bad {
                    h2 { (badge(StatusMark::Bad, &title(Health::Outage, &row.inventory))) }
                    p { "The symptom of " (text(&row.runbook)) " is present." }
                    @if let Some(last) = &row.last { p.meta { (run_link(last.run.as_deref(), &self.when(last.checked))) } }
                }
                div.advice {
                    p { (text(row.title.as_deref().unwrap_or(&row.runbook))) }
                    (self.start(&row.runbook, &row.inventory, &IndexMap::new(), "primary"))
                }
            }
        }
    }

    /// A link to the filled-in form, or why there is none.
    fn start(&self, runbook: &str, inventory: &str, params: &IndexMap<String, String>, look: &str) -> Markup {
        let is_same = |run: &&ListedRun| {
            let name = self.app.folder.inventory_name(&run.inventory);
            run.kind() == "run" && run.runbook == runbook && name.as_deref() == Some(inventory)
        };
        html! {
            @if let Some(run) = self.running.iter().find(is_same) {
                a.button href={ "/runs/" (run.run) } { (text(runbook)) " is running" }
            } @else if !self.caller.may(AccessRole::Run, &AccessScope::on(runbook, inventory)) {
                p.meta { "Starting " (text(runbook)) " needs the role " code { "run" } "." }
            } @else if self.board.restricted.iter().any(|(name, on)| name == runbook && on == inventory) {
                div {
                    a.button href=(start_path(runbook, inventory, params)) { "Open " (text(runbook)) }
                    p.meta { "Starting it needs a line in serve.yaml." }
                }
            } @else if self.board.rows.iter().any(|row| row.runbook == runbook) {
                a.button.(look) href=(start_path(runbook, inventory, params)) { "Start " (text(runbook)) }
            } @else {
                p.meta { "This server does not offer " (text(runbook)) "; add it to " code { "runbooks" } " in serve.yaml." }
            }
        }
    }

    fn duties(&self, one: &BoardRun, has_button: bool) -> Markup {
        let mut hosts: IndexMap<&str, IndexSet<&str>> = IndexMap::new();
        for duty in &one.run.duties {
            hosts.entry(&duty.step).or_default().insert(&duty.host);
        }
        html! {
            div {
                (self.about(one))
                @for (step, hosts) in hosts { p { code { (text(step)) } " on " (text(&list_few(&hosts, SHOWN))) } }
                @if let Some(advice) = &one.run.keep_away { p { (badge(StatusMark::Doubt, advice)) } }
            }
            @if has_button { (self.duties_button(one, "")) }
        }
    }

    fn duties_button(&self, one @ BoardRun { run, .. }: &BoardRun, look: &str) -> Markup {
        let verb = if self.caller.may(AccessRole::Run, &self.app.scope(run)) { "Finish" } else { "See" };
        let label = format!("{verb} the {}", pending([one]).noun());
        html! { a.button.(look) href={ "/runs/" (run.run) "#duties" } { (label) } }
    }

    fn attention(&self, one: &BoardRun) -> Markup {
        let run = &one.run;
        html! {
            div {
                (self.about(one))
                p {
                    @match one.waits_for {
                        Some(AwaitedInput::Answer) => (badge(StatusMark::Ask, "waits for an answer")),
                        Some(AwaitedInput::Approval) => (badge(StatusMark::Ask, "waits for approval")),
                        None => { (parts::state(run)) @if let Some(why) = &run.failure { " " (text(why)) } },
                    }
                }
            }
            div.actions {
                @if one.waits_for == Some(AwaitedInput::Approval) {
                    a.button href={ "/approvals/" (run.run) } { "Open the approval" }
                } @else {
                    a.button href={ "/runs/" (run.run) } { "Open the run" }
                }
                @if one.waits_for.is_none() && self.caller.may(AccessRole::Run, &self.app.scope(run)) {
                    (post(self.caller, "/dismissals", &html! { (hidden("run", run.run.as_str())) button { "Dismiss" } }))
                }
            }
        }
    }

    fn about(&self, BoardRun { run, inventory, .. }: &BoardRun) -> Markup {
        html! {
            p {
                b { (run_link(Some(run.run.as_str()), &text(&run.runbook))) }
                @if let Some(name) = inventory.as_ref().filter(|name| *name != "default") { " " span.pill.quiet { (text(name)) } }
                span.meta { " · " (text(&run.operator)) " · " (self.when(run.opened.into())) }
            }
        }
    }

    fn when(&self, at: Timestamp) -> Markup {
        age(at, self.board.at)
    }
}

/// Whether a symptom is present that no survey has diagnosed.
fn is_outage(last: &ReadinessRow) -> bool {
    let is_diagnosed = last.diagnosis.as_ref().is_some_and(|found| found.state != Health::Healthy);
    last.symptom == Some("present") && last.state != Readiness::Invalid && !is_diagnosed
}

fn title(state: Health, inventory: &str) -> String {
    let (first, rest) = if state == Health::Unknown { "unknown state" } else { state.word() }.split_at(1);
    format!("{}{rest}{}", first.to_uppercase(), place(inventory))
}

fn place(inventory: &str) -> String {
    if inventory == "default" { String::new() } else { format!(" on {inventory}") }
}

fn hosts(columns: &[String], rows: &[Vec<String>]) -> Markup {
    let is_dead =
        |(column, cell): (&String, &String)| ["reachable", "running"].contains(&column.as_str()) && cell == "no";
    html! {
        div.scroll tabindex="0" {
            table.found {
                thead { tr { @for name in columns { th scope="col" { (text(name)) } } } }
                tbody {
                    @for row in rows {
                        tr.dead[columns.iter().zip(row).any(is_dead)] {
                            @for (column, cell) in columns.iter().zip(row) {
                                td { @if is_dead((column, cell)) { (badge(StatusMark::Bad, cell)) } @else { (text(cell)) } }
                            }
                        }
                    }
                }
            }
        }
    }
}

fn folded(runs: &[&BoardRun], render: impl Fn(&BoardRun) -> Markup) -> Markup {
    let list = |runs: &[&BoardRun]| html! { @for one in runs { div.advice data-key=(one.run.run) { (render(one)) } } };
    let (shown, others) = runs.split_at(runs.len().min(SHOWN));
    html! {
        (list(shown))
        @if !others.is_empty() { details.more { summary { (others.len()) " older" } (list(others)) } }
    }
}
