//! The form that checks, drills and starts a runbook. An address can fill it in.

use indexmap::{IndexMap, IndexSet};
use maud::{Markup, html};

use super::form::{Fields, Visit, hidden, ticks};
use super::layout::post;
use crate::caller::{AccessRole, AccessScope};
use crate::team::{KnownHost, ParamField, RunSubject, RunbookDetails};
use refloat_plan::listed;
use refloat_report::html::{markdown, text};
use refloat_view::{EMPTY_FIELD, PARAM_FIELD, start_path};

/// With more params than this, those that need no value are folded.
const SHOWN: usize = 4;

/// Reads the runbook, inventory and params from a form.
pub(super) fn subject(fields: &Fields) -> RunSubject {
    let param = |(name, value): (&str, &str)| Some((name.strip_prefix(PARAM_FIELD)?.to_owned(), value.to_owned()));
    let mut params: IndexMap<String, String> = fields.all().filter_map(param).collect();
    for (_, name) in fields.all().filter(|(field, _)| *field == EMPTY_FIELD) {
        params.entry(name.to_owned()).or_default();
    }
    RunSubject { runbook: fields.text("runbook").to_owned(), inventory: fields.owned("inventory"), params }
}

pub(super) async fn form(visit: &Visit, details: &RunbookDetails, has_drill: bool) -> Markup {
    let Visit { app, caller, fields } = visit;
    let runbook = details.view.runbook.as_str();
    let offered = app.inventories(caller, AccessRole::Check, runbook);
    let Some(inventory) = fields.get("inventory").or(offered.first().map(String::as_str)) else { return html! {} };
    let choice = inventories(runbook, &offered, inventory);
    // values that are meant for one inventory must not reach another
    if !offered.iter().any(|name| name == inventory) {
        return html! { p { "You cannot start it on " code { (text(inventory)) } "." } (choice) };
    }
    let may_run = caller.may(AccessRole::Run, &AccessScope::on(runbook, inventory));
    let hosts = if may_run && details.params.iter().any(ParamField::takes_hosts) {
        app.hosts(caller, runbook, inventory).await
    } else {
        Ok(Vec::new())
    };
    let values = subject(fields).params;
    let field = |one: &ParamField| param(one, values.get(&one.name), hosts.as_deref().unwrap_or_default());
    let is_shown = |one: &&ParamField| details.params.len() <= SHOWN || one.required || values.contains_key(&one.name);
    let (shown, folded): (Vec<&ParamField>, Vec<&ParamField>) = details.params.iter().partition(is_shown);
    let unknown = values.keys().filter(|name| !details.params.iter().any(|one| one.name == **name && !one.secret));
    let body = html! {
        (hidden("runbook", runbook))
        (hidden("inventory", inventory))
        @if may_run {
            @for name in unknown { p.error { "The runbook takes no param " code { (text(name)) } ", so its value is left out." } }
            @if let Err(problem) = &hosts { p.hint { "Type the names of hosts: " (text(&problem.message)) "." } }
            @for one in shown { (field(one)) }
            @if !folded.is_empty() { details.more { summary { "More params" } @for one in folded { (field(one)) } } }
            (fields.input("Reason for the run", "reason", "text"))
        }
        div.actions.below {
            @if may_run { button.primary { "Show the plan" } }
            button formaction="/checks" formnovalidate { "Check now" }
            @if has_drill { button formaction="/drills" formnovalidate { "Drill in a lab" } }
        }
    };
    html! { (choice) (post(caller, "/plans", &body)) }
}

/// Links, since each inventory has a form with its own hosts.
fn inventories(runbook: &str, offered: &[String], chosen: &str) -> Markup {
    html! {
        @if offered != ["default"] || chosen != "default" {
            div.facets.choice {
                nav aria-label="Inventory" {
                    span.meta { "Inventory" }
                    @for name in offered {
                        a href=(start_path(runbook, name, &IndexMap::new())) aria-current=[(name == chosen).then_some("true")] { (text(name)) }
                    }
                }
            }
        }
    }
}

/// An empty field is not sent, so the param has its default.
fn param(field: &ParamField, value: Option<&String>, hosts: &[KnownHost]) -> Markup {
    if field.secret {
        return html! { p.hint { b { (text(&field.name)) } " is a secret: the server reads it, and it cannot be typed here." } };
    }
    let input = Input::of(field, value);
    let is_in_group = |host: &&KnownHost| field.of.as_ref().is_some_and(|group| host.groups.contains(group));
    let has_group = hosts.iter().any(|host| is_in_group(&host));
    let hosts = hosts.iter().filter(|host| field.takes_hosts() && (!has_group || is_in_group(host)));
    let hosts: Vec<&str> = hosts.map(|host| host.name.as_str()).collect();
    let choices: Vec<&str> = field.choices.iter().map(String::as_str).collect();
    html! {
        @if field.r#type == "hosts" && !hosts.is_empty() {
            (input.checkboxes(&hosts))
        } @else if field.r#type == "list" && !choices.is_empty() && !choices.iter().any(|one| one.contains(',')) {
            (input.items(&choices))
        } @else {
            label { (input.title()) (input.control(if hosts.is_empty() { &choices } else { &hosts })) }
            @if input.is_empty { (input.nothing("Leave it empty")) }
        }
        p.hint id=(input.hint) {
            @if let Some(description) = &field.description { (markdown::inline(description)) br; }
            @if hosts.is_empty() {
                "Expects " (text(&field.expects))
                @if let Some(example) = &field.example { ", such as " code { (text(example)) } }
            }
        }
    }
}

/// A param and its value so far.
struct Input<'a> {
    field: &'a ParamField,
    name: String,
    /// The ID of its description.
    hint: String,
    default: String,
    value: String,
    /// Whether it is set, but to nothing.
    is_empty: bool,
}

impl<'a> Input<'a> {
    fn of(field: &'a ParamField, value: Option<&String>) -> Self {
        let value = value.map(|value| if field.takes_hosts() { listed(value) } else { value.clone() });
        Self {
            field,
            name: format!("{PARAM_FIELD}{}", field.name),
            hint: format!("hint-{}", field.name),
            default: field.default.as_ref().map(|default| format!("default: {default}")).unwrap_or_default(),
            is_empty: value.as_deref() == Some(""),
            value: value.unwrap_or_default(),
        }
    }

    fn title(&self) -> Markup {
        html! { (text(&self.field.name)) @if self.field.required { span.meta { " (required)" } } }
    }

    fn control(&self, choices: &[&str]) -> Markup {
        let Self { field, name, hint, default, value, is_empty } = self;
        let required = field.required && !is_empty;
        // a value outside the choices is shown, and the plan reports the error
        let other = Some(value.as_str()).filter(|value| !value.is_empty() && !choices.contains(value));
        html! {
            @if !choices.is_empty() {
                select name=(name) required[required] aria-describedby=(hint) {
                    option value="" { (text(default)) }
                    @for one in choices.iter().copied().chain(other) { option value=(one) selected[one == value] { (text(one)) } }
                }
            } @else if field.r#type == "map" || value.contains('\n') {
                textarea name=(name) rows="4" placeholder=(text(default)) required[required]
                    aria-describedby=(hint) autocapitalize="none" spellcheck="false" {
                    // a browser drops the first line break
                    "\n" (value)
                }
            } @else {
                input name=(name) value=(value) placeholder=(text(default)) required[required]
                    aria-describedby=(hint) autocapitalize="none" spellcheck="false";
            }
        }
    }

    /// The chosen hosts come first, in their order. From the first term that is no host on, all stays text.
    fn checkboxes(&self, hosts: &[&str]) -> Markup {
        let terms: Vec<&str> = self.value.split(',').map(str::trim).filter(|term| !term.is_empty()).collect();
        let (ticked, other) = terms.split_at(terms.iter().take_while(|term| hosts.contains(term)).count());
        let all: IndexSet<&str> = ticked.iter().chain(hosts).copied().collect();
        html! {
            fieldset.hosts aria-describedby=(self.hint) {
                legend { (self.title()) }
                (ticks(&self.name, all, ticked))
                @if self.is_empty || self.field.may_be_none { (self.nothing("No host")) }
                label.meta {
                    "Or groups and patterns"
                    input name=(self.name) value=(other.join(",")) placeholder=(text(&self.default)) autocapitalize="none" spellcheck="false";
                }
            }
        }
    }

    /// The items of a list. One outside the choices is shown, and the plan reports the error.
    fn items(&self, choices: &[&str]) -> Markup {
        let ticked: Vec<&str> = self.value.split(',').map(str::trim).filter(|item| !item.is_empty()).collect();
        let all: IndexSet<&str> = ticked.iter().chain(choices).copied().collect();
        html! {
            fieldset.hosts aria-describedby=(self.hint) {
                legend { (self.title()) " " span.meta { (text(&self.default)) } }
                (ticks(&self.name, all, &ticked))
                @if self.is_empty || self.field.may_be_none { (self.nothing("None of them")) }
            }
        }
    }

    /// The checkbox for an empty value. It counts only if no value is given.
    fn nothing(&self, words: &str) -> Markup {
        html! { label.tick { input type="checkbox" name=(EMPTY_FIELD) value=(self.field.name) checked[self.is_empty]; (words) } }
    }
}
