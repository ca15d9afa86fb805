//! Reads the output `risks` of a survey, and marks those that the inventory accepts.

use indexmap::{IndexMap, IndexSet};
use serde_json::Value as Json;

use refloat_base::clock::Timestamp;
use refloat_base::exit::Exit;
use refloat_base::health::Health;
use refloat_base::nearest::suggest;
use refloat_base::risk::{Risk, Risks, UncheckedRisk, accepting_var};
use refloat_inventory::{Host, HostName, Inventory};
use refloat_project::Survey;
use refloat_template::Value;
use refloat_text::Node;
use refloat_view::SurveyFindings;

const KEYS: [&str; 9] = ["when", "hosts", "message", "remedy", "date", "figure", "unit", "spoils", "unchecked"];

/// A mistake in an entry of the output.
#[derive(Debug, thiserror::Error)]
enum Malformed {
    #[error("expected a text, a map or a list of them, found {0}")]
    Entry(&'static str),
    #[error("it has no key `{0}`; write one of {keys}", keys = KEYS.join(", "))]
    Key(String),
    #[error("expected {1} as its `{0}`")]
    Field(&'static str, &'static str),
}

/// The risks in the outputs of a survey. One that has failed has no outputs, and its state says so.
pub(super) fn read(survey: &Survey, found: &SurveyFindings, outputs: &Value, inventory: &Inventory) -> Risks {
    let mut risks = Risks::default();
    let mut codes = Vec::new();
    let Value::Map(outputs) = outputs else { return risks };
    match outputs.get("risks").unwrap_or(&Value::Null) {
        Value::Null => {}
        Value::Map(all) => {
            for (code, entries) in all.iter() {
                codes.push(code.as_str());
                for entry in entries.as_list().unwrap_or(std::slice::from_ref(entries)) {
                    if let Err(why) = add(code, entry, &mut risks) {
                        risks.errors.push(format!("{}: the risk `{code}` is invalid: {why}", survey.name));
                    }
                }
            }
        }
        Value::Unknown(why) => {
            risks.unchecked.push(UncheckedRisk { code: "all".to_owned(), hosts: Vec::new(), reason: why.to_string() });
            return risks;
        }
        other => {
            risks.errors.push(format!("{}: expected a map of codes as `risks`, found {}", survey.name, other.kind()));
            return risks;
        }
    }
    let var = accepting_var(found.service());
    let accepted = Accepted::read(&var, &servers(survey, found, &risks, inventory), &codes, &mut risks.errors);
    accepted.mark(risks)
}

fn sentence(value: &Value) -> Option<String> {
    let text = value.to_text()?.split_whitespace().collect::<Vec<_>>().join(" ");
    (!text.is_empty()).then_some(text)
}

fn names(value: &Value) -> Vec<String> {
    value.as_list().unwrap_or(std::slice::from_ref(value)).iter().filter_map(sentence).collect()
}

/// Adds one entry. An empty one does not apply, and one with an unknown part is unchecked.
fn add(code: &str, entry: &Value, risks: &mut Risks) -> Result<(), Malformed> {
    let fields = match entry {
        Value::Map(fields) => IndexMap::clone(fields),
        Value::Null => return Ok(()),
        Value::Str(_) if sentence(entry).is_none() => return Ok(()),
        Value::Str(_) | Value::Unknown(_) => IndexMap::from([("message".to_owned(), entry.clone())]),
        other => return Err(Malformed::Entry(other.kind())),
    };
    if let Some(key) = fields.keys().find(|key| !KEYS.contains(&key.as_str())) {
        return Err(Malformed::Key(key.clone()));
    }
    let field = |name: &str| fields.get(name).filter(|value| !value.is_null());
    match field("when") {
        Some(Value::Bool(false)) => return Ok(()),
        None | Some(Value::Bool(true) | Value::Unknown(_)) => {}
        Some(_) => return Err(Malformed::Field("when", "true or false")),
    }
    let code = code.to_owned();
    let hosts = field("hosts").map(names).unwrap_or_default();
    let text = |name: &str| field(name).and_then(sentence);
    if let Some(reason) = entry.gap().map(ToString::to_string).or_else(|| text("unchecked")) {
        risks.unchecked.push(UncheckedRisk { code, hosts, reason });
        return Ok(());
    }
    let date =
        |text: String| Timestamp::parse(&text).map(|_| text).ok_or(Malformed::Field("date", "a time in RFC 3339"));
    let figure = |value: &Value| match value.to_json() {
        Json::Number(number) => Ok(number),
        _ => Err(Malformed::Field("figure", "a number")),
    };
    risks.found.push(Risk {
        code,
        hosts,
        message: text("message").ok_or(Malformed::Field("message", "a text"))?,
        remedy: text("remedy"),
        date: text("date").map(date).transpose()?,
        figure: field("figure").map(figure).transpose()?,
        unit: text("unit"),
        spoils: field("spoils").map(names).unwrap_or_default(),
        accepted: None,
    });
    Ok(())
}

/// The hosts that a survey is about: those of its table and its risks, or else those of its group, or else all.
fn servers<'a>(survey: &Survey, found: &SurveyFindings, risks: &Risks, inventory: &'a Inventory) -> Vec<&'a Host> {
    let rows = found.hosts.iter().filter_map(|row| row.values().next()?.as_str());
    let at_risk =
        risks.found.iter().flat_map(|risk| &risk.hosts).chain(risks.unchecked.iter().flat_map(|risk| &risk.hosts));
    let mut names: IndexSet<&str> = rows.collect();
    if names.is_empty() {
        let needed = survey.listed.book.iter().flat_map(|book| &book.applies_to);
        let groups = needed.filter_map(|applies| inventory.group(applies.group.as_str()));
        names.extend(groups.flat_map(|group| &group.hosts).map(HostName::as_str));
    }
    if names.is_empty() {
        return inventory.hosts().collect();
    }
    names.extend(at_risk.map(String::as_str));
    names.into_iter().filter_map(|name| inventory.host(name)).collect()
}

/// The reasons of each server, by code.
struct Accepted(IndexMap<String, IndexMap<String, String>>);

impl Accepted {
    /// An entry with a mistake accepts nothing.
    fn read(var: &str, servers: &[&Host], codes: &[&str], errors: &mut Vec<String>) -> Self {
        let mut all = IndexMap::new();
        let mut mistakes = IndexMap::new();
        for host in servers {
            let reasons: &mut IndexMap<_, _> = all.entry(host.name.to_string()).or_default();
            let mut wrong = |why: String| {
                mistakes.entry(why).or_insert(&host.name);
            };
            let tree = match host.vars.get(var).map(|var| var.value) {
                None => continue,
                Some(Ok(tree)) => tree,
                Some(Err(why)) => {
                    wrong(format!("it has no value: {}", why.value));
                    continue;
                }
            };
            if !matches!(tree.value, Node::Map(_) | Node::Null) {
                wrong(format!("expected a reason for each code, as in `{{ CODE: REASON }}`, found {}", tree.kind()));
            }
            for (code, reason) in tree.entries() {
                let code = code.value.as_str();
                match &reason.value {
                    _ if !codes.contains(&code) => {
                        let help = suggest(code, codes.iter().copied());
                        wrong(format!(
                            "there is no risk `{code}`; {}",
                            help.unwrap_or("see `refloat help risks`".into())
                        ));
                    }
                    Node::Str(reason) if !reason.trim().is_empty() => {
                        reasons.insert(code.to_owned(), reason.trim().to_owned());
                    }
                    _ => wrong(format!("`{code}` needs a reason, as in `{code}: why you accept it`")),
                }
            }
        }
        errors.extend(mistakes.into_iter().map(|(why, host)| format!("`{var}` of {host}: {why}")));
        Self(all)
    }

    /// The reason on a host. For a name that is no server, that of any server counts.
    fn reason(&self, code: &str, host: Option<&String>) -> Option<&String> {
        match host.and_then(|host| self.0.get(host)) {
            Some(reasons) => reasons.get(code),
            None => self.0.values().find_map(|reasons| reasons.get(code)),
        }
    }

    /// Groups hosts by the reason that they have for a code.
    fn split(&self, code: &str, hosts: &[String]) -> IndexMap<Option<&String>, Vec<String>> {
        let mut all: IndexMap<_, Vec<String>> = IndexMap::new();
        for host in hosts {
            all.entry(self.reason(code, Some(host))).or_default().push(host.clone());
        }
        if hosts.is_empty() {
            all.insert(self.reason(code, None), Vec::new());
        }
        all
    }

    /// A risk stays open on the hosts that do not accept it. Where it is accepted, it need not be checked.
    fn mark(&self, Risks { found, unchecked, errors }: Risks) -> Risks {
        let found = found.iter().flat_map(|risk| {
            let parts = self.split(&risk.code, &risk.hosts).into_iter();
            parts.map(move |(reason, hosts)| Risk { hosts, accepted: reason.cloned(), ..risk.clone() })
        });
        let unchecked = unchecked.into_iter().filter_map(|risk| {
            Some(UncheckedRisk { hosts: self.split(&risk.code, &risk.hosts).shift_remove(&None)?, ..risk })
        });
        Risks { found: found.collect(), unchecked: unchecked.collect(), errors }
    }
}

/// The exit code that the risks of these surveys call for. `is_strict` is `--fail-on-risk`: all risks must be ruled out.
pub fn risk_exit<'a>(surveys: impl IntoIterator<Item = (Health, &'a Risks)>, is_strict: bool) -> Exit {
    let surveys: Vec<_> = surveys.into_iter().collect();
    let is_clear = |(state, risks): &(Health, &Risks)| *state != Health::Unknown && risks.is_clear();
    if surveys.iter().any(|(_, risks)| !risks.errors.is_empty()) {
        Exit::Text
    } else if is_strict && (surveys.is_empty() || !surveys.iter().all(is_clear)) {
        Exit::Failed
    } else {
        Exit::Ok
    }
}
