//! Finds the surveys that a project's runbooks name, and derives recoveries from their outputs.

use std::collections::HashMap;
use std::path::{Path, PathBuf};
use std::rc::Rc;

use indexmap::IndexMap;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value as Json};

use super::catalog::{CatalogEntry, catalog_of};
use super::files::{find, find_runbook};
use refloat_base::diag::Diagnostics;
use refloat_base::health::Health;
use refloat_base::risk::Risks;
use refloat_base::secret::Redactor;
use refloat_base::span::{SourceId, Sources};
use refloat_inventory::Inventory;
use refloat_runbook::{self as runbook, Param, Proposal, Runbook, ValueType};
use refloat_template::{UnknownReason, Value};
use refloat_text as text;
use refloat_view::{CauseView, SurveyFindings};

/// A runbook with `diagnose`. It is parsed, but not yet validated.
pub struct RecoveryRunbook {
    pub file: PathBuf,
    pub book: Runbook,
}

impl RecoveryRunbook {
    /// The argument for `refloat run`: the runbook's name if that resolves to its file, otherwise the path.
    pub fn argument(&self) -> String {
        let name = &self.book.name.value;
        let whole = |file: &Path| file.canonicalize().or_else(|_| std::path::absolute(file)).ok();
        let is_found = whole(&find(Path::new(name), ".yaml")) == whole(&self.file);
        if is_found { name.clone() } else { self.file.display().to_string() }
    }
}

/// A survey, and the proposals that read it.
pub struct Survey {
    pub name: String,
    pub listed: CatalogEntry,
    /// Each is a runbook and a position in its `diagnose`.
    pub proposals: Vec<(Rc<RecoveryRunbook>, usize)>,
    /// The params that name its servers, where these were found among other hosts, and the secrets that were typed for it.
    pub found: Vec<(String, String)>,
}

impl Survey {
    /// The requirement that the inventory fails, if any.
    pub fn unmet(&self, inventory: &Inventory, params: &[(String, String)]) -> Option<String> {
        super::unmet(self.listed.book.as_ref()?, inventory, params)
    }

    /// The group of its servers, and the param that names others.
    pub fn servers(&self) -> Option<(&str, &str)> {
        let book = self.listed.book.as_ref()?;
        book.applies_to.iter().find_map(|needed| Some((needed.group.as_str(), needed.param(&book.params)?)))
    }

    /// The runbook that finds its servers: `AREA/members` for `AREA/survey`.
    pub fn finder(&self) -> Option<PathBuf> {
        let name = format!("{}/members", self.name.strip_suffix("/survey")?);
        Some(find(Path::new(&name), ".yaml")).filter(|file| self.servers().is_some() && text::is_file(file))
    }

    /// Whether the survey or one of its recoveries has this param.
    pub fn has_param(&self, name: &str) -> bool {
        let recoveries = self.proposals.iter().map(|(recovery, _)| &recovery.book);
        self.listed.book.iter().chain(recoveries).any(|book| book.params.contains_key(name))
    }

    /// The params of the user, and over them those that were found.
    pub fn params(&self, given: &[(String, String)]) -> Vec<(String, String)> {
        let is_free = |(name, _): &&(String, String)| self.found.iter().all(|(own, _)| own != name);
        given.iter().filter(is_free).chain(&self.found).cloned().collect()
    }

    /// A secret param of one of its recoveries, or else of itself.
    pub fn secret(&self, name: &str) -> Option<&Param> {
        let books = self.proposals.iter().map(|(recovery, _)| &recovery.book).chain(&self.listed.book);
        books.filter_map(|book| book.params.get(name)).find(|param| param.limits.kind.value == ValueType::Secret)
    }

    /// The secrets that a person should give: `token` if the output `needs_token` is true.
    pub fn needs(outputs: &Value) -> Vec<String> {
        let needed = entries(outputs).filter(|(_, value)| value.as_bool() == Some(true));
        needed.filter_map(|(name, _)| Some(name.strip_prefix("needs_")?.to_owned())).collect()
    }

    /// The findings in its outputs. With a `failure`, or without a valid state, the state is unknown.
    pub fn findings(&self, outputs: &Value, failure: Option<&str>) -> SurveyFindings {
        let output = |name: &str| entries(outputs).find(|(key, _)| *key == name).map(|(_, value)| value);
        let is_on = |name: &str| matches!(output(name), Some(Value::Bool(true)));
        let unknown = |why: &str| (Health::Unknown, format!("The survey {} failed: {why}", self.name));
        let word = output("state").and_then(Value::as_str).map(str::trim);
        let (state, summary) = match (failure, Health::ALL.into_iter().find(|state| word == Some(state.word()))) {
            (Some(why), _) => unknown(why.lines().next().unwrap_or_default()),
            (None, Some(state)) => (state, output("summary").and_then(sentence).unwrap_or_default()),
            (None, None) => {
                let found = output("state").map_or(Json::Null, Value::to_json);
                unknown(&format!("expected healthy, degraded, outage or unknown as its `state`, found {found}"))
            }
        };
        let row = |row: &Value| entries(row).map(|(key, value)| (key.clone(), cell(value))).collect::<Map<_, _>>();
        let hosts = output("hosts").and_then(Value::as_list).unwrap_or_default().iter().map(row);
        let causes = output("causes").into_iter().flat_map(entries);
        let causes = causes.filter_map(|(code, text)| Some(CauseView { code: code.clone(), message: sentence(text)? }));
        SurveyFindings {
            survey: self.name.clone(),
            state,
            summary,
            hosts: hosts.filter(|row| !row.is_empty()).collect(),
            causes: causes.collect(),
            remarks: output("remarks").map(sentences).unwrap_or_default(),
            risks: Risks::default(),
            serves: state <= Health::Degraded || state == Health::Unknown && failure.is_none() && is_on("serves"),
            waits_for: output("waits_for").map(sentences).unwrap_or_default(),
        }
    }
}

fn entries(value: &Value) -> impl Iterator<Item = (&String, &Value)> {
    let map = if let Value::Map(map) = value { Some(&**map) } else { None };
    map.into_iter().flatten()
}

fn sentence(value: &Value) -> Option<String> {
    // it may quote a log
    let text = Redactor::default().redact(value.as_str()?);
    let words: Vec<&str> = text.as_str().split_whitespace().collect();
    (!words.is_empty()).then(|| words.join(" "))
}

/// One text, or a list of them. Empty entries do not apply.
fn sentences(value: &Value) -> Vec<String> {
    value.as_list().unwrap_or(std::slice::from_ref(value)).iter().filter_map(sentence).collect()
}

fn cell(value: &Value) -> Json {
    let json = match value {
        Value::Unknown(UnknownReason::Cut { left, .. }) => Json::from(&**left),
        Value::Unknown(_) => Json::Null,
        known => known.to_json(),
    };
    Redactor::default().redact_json(json).as_value().clone()
}

/// The surveys that these runbooks name, each once, and warnings about the runbooks that cannot take part.
pub fn surveys(runbooks: Vec<CatalogEntry>) -> (Vec<Survey>, Vec<String>) {
    let mut all = IndexMap::<(String, Option<String>), Survey>::new();
    let mut warnings = Vec::new();
    for CatalogEntry { file, book } in runbooks {
        let Some(book) = book else {
            warnings.push(format!("{0} is invalid; for details: refloat validate {0}", file.display()));
            continue;
        };
        let recovery = Rc::new(RecoveryRunbook { file, book });
        for (position, Proposal { survey: name, .. }) in recovery.book.diagnose.iter().enumerate() {
            let Some(file) = find_runbook(&recovery.file, name, "the runbook", &Diagnostics::new()) else {
                warnings.push(format!("{}: there is no survey `{}`", recovery.book.name.value, name.value));
                continue;
            };
            // an unchanged copy of a built-in survey is the same survey
            let key = (name.value.clone(), text::read(&file).ok());
            let new = || Survey {
                name: name.value.clone(),
                listed: CatalogEntry::read(file),
                proposals: Vec::new(),
                found: Vec::new(),
            };
            all.entry(key).or_insert_with(new).proposals.push((Rc::clone(&recovery), position));
        }
    }
    (all.into_values().collect(), warnings)
}

/// The surveys of the catalog that can find their servers, without their proposals.
pub fn searching_surveys() -> Vec<Survey> {
    let survey =
        |listed: CatalogEntry| Survey { name: listed.name(), listed, proposals: Vec::new(), found: Vec::new() };
    catalog_of(|name| name.ends_with("/survey"), &[])
        .into_iter()
        .map(survey)
        .filter(|survey| survey.finder().is_some())
        .collect()
}

/// Whether a runbook is this survey, or one of the inner ones that go with it.
pub fn is_inner(runbook: &str, survey: &str) -> bool {
    let rest = survey.strip_suffix("/survey").and_then(|area| runbook.strip_prefix(area));
    runbook == survey || matches!(rest, Some("/members" | "/server" | "/proof" | "/try-write" | "/delete-copies"))
}

/// The surveys that apply to an inventory, and the runbooks that do not.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct ApplicableSurveys {
    pub surveys: Vec<String>,
    pub left_out: Vec<String>,
}

impl ApplicableSurveys {
    pub fn of(inventory: &Inventory, runbooks: Vec<CatalogEntry>) -> Self {
        let books = runbooks.iter().filter_map(|one| one.book.as_ref());
        let left_out = books.filter(|book| super::unmet(book, inventory, &[]).is_some());
        let left_out = left_out.map(|book| book.name.value.clone()).collect();
        // a survey that needs a param cannot run on its own
        let applies = |one: &Survey| one.unmet(inventory, &[]).is_none() && !one.listed.lacks_param(&[]);
        Self { surveys: surveys(runbooks).0.into_iter().filter(applies).map(|one| one.name).collect(), left_out }
    }
}

/// Checks proposals against their surveys, and parses each survey once.
#[derive(Default)]
pub struct SurveyCheck(HashMap<SourceId, Option<Runbook>>);

impl SurveyCheck {
    /// Checks the proposals of a runbook. All calls must have the same `sources`.
    pub fn validate(&mut self, file: &Path, book: &Runbook, sources: &mut Sources, diags: &Diagnostics) {
        for proposal in &book.diagnose {
            let Some(file) = find_runbook(file, &proposal.survey, "the runbook", diags) else { continue };
            // the survey's own mistakes are reported when it is validated
            let survey = super::runbook::read(&file, sources, diags).and_then(|source| {
                self.0
                    .entry(source)
                    .or_insert_with(|| super::runbook::parse(source, sources, &Diagnostics::new()))
                    .as_ref()
            });
            match survey {
                Some(survey) => runbook::validate_survey(proposal, survey, sources, diags),
                None => {
                    diags.error("not-a-runbook", proposal.survey.span, format!("{} is invalid", file.display()));
                }
            }
        }
    }
}
