//! Decides which messages to send about runs: ends, failures and open duties. Pure.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::message::{Message, MessageScope, MessageStatus, Topic};
use super::wording::{line, time};
use refloat_base::clock::Timestamp;
use refloat_base::reason::ReasonCode;
use refloat_base::words::first_few;
use refloat_base::words::shorten;
use refloat_event::Verdict;
use refloat_journal::{ListedRun, Settlement};
use refloat_report::{PendingDuties, escape};
use refloat_text::Dur;

/// An older end is no news.
const NEWS: Duration = Duration::from_hours(7 * 24);
/// After this time an unresolved failure is forgotten, and duties are no news.
const FORGOTTEN: Duration = Duration::from_hours(35 * 24);
/// The most duties that a message names.
const DUTIES: usize = 8;
/// The longest failure or advice, in characters.
const FAILURE: usize = 400;

/// A run, as people know it.
#[derive(Clone, Debug)]
pub struct NotifiedRun {
    pub row: ListedRun,
    /// The name of its inventory.
    pub inventory: String,
    /// Its page, if a server shows it.
    pub page: Option<String>,
    /// The end of its failure.
    pub settled: Option<Settlement>,
}

/// The notifications about runs that were already sent.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Told {
    /// Runs that ended earlier are history.
    since: Timestamp,
    runs: BTreeMap<String, Known>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Known {
    seq: u64,
    /// Its state and its duration, which a resume or an undo changes, and a note or a duty does not.
    end: (String, Option<u64>),
    ended: Timestamp,
    is_failing: bool,
    /// As `HOST/STEP`.
    duties: BTreeSet<String>,
}

impl Told {
    pub(super) fn new(since: Timestamp) -> Self {
        Self { since, runs: BTreeMap::new() }
    }

    /// The runs whose failure or duties are open.
    pub(super) fn open(&self) -> Vec<String> {
        let open = self.runs.iter().filter(|(_, known)| known.is_failing || !known.duties.is_empty());
        open.map(|(run, _)| run.clone()).collect()
    }

    /// Returns the news about these runs. Others stay as they were.
    pub(super) fn update(&mut self, runs: &[NotifiedRun], now: Timestamp) -> Vec<Message> {
        let mut ended: Vec<&NotifiedRun> = runs.iter().filter(|run| run.row.state != ListedRun::RUNNING).collect();
        ended.sort_by_key(|run| run.row.ended());
        let mut messages: Vec<Message> = ended.iter().flat_map(|run| self.news(run, now)).collect();
        messages.extend(ended.iter().filter_map(|run| self.settle(run, now)));
        self.runs.retain(|_, known| {
            !known.duties.is_empty() || now.since(known.ended) <= if known.is_failing { FORGOTTEN } else { NEWS }
        });
        messages
    }

    fn news(&mut self, run: &NotifiedRun, now: Timestamp) -> Vec<Message> {
        let row = &run.row;
        let mut known = Known::of(run);
        let mut messages = Vec::new();
        let before = self.runs.get(row.run.as_str()).cloned();
        let has_ended = match &before {
            Some(before) if before.seq >= row.seq => return messages,
            Some(before) => before.end != known.end,
            None => known.ended >= self.since && now.since(known.ended) <= NEWS,
        };
        let (was_failing, owed) = before.map(|before| (before.is_failing, before.duties)).unwrap_or_default();
        if owed.is_empty() && (row.owed().is_empty() || now.since(known.ended) > FORGOTTEN) {
            known.duties.clear();
        }
        if !has_ended && known.duties.is_empty() && !self.runs.contains_key(row.run.as_str()) {
            return messages;
        }
        known.is_failing = was_failing;
        if has_ended {
            // a refused resume mends nothing
            known.is_failing = row.has_failed() || (was_failing && row.verdict == Some(Verdict::Refused));
            messages.push(run.end(was_failing && !known.is_failing, now));
        }
        if !known.duties.is_subset(&owed) || (known.duties.is_empty() && !owed.is_empty()) {
            messages.push(Message { is_echo: has_ended && !row.owed().is_empty(), ..run.duties(now) });
        }
        self.runs.insert(row.run.to_string(), known);
        messages
    }

    /// Resolves a failure that has ended without the run itself.
    fn settle(&mut self, run: &NotifiedRun, now: Timestamp) -> Option<Message> {
        let what = match run.settled.as_ref()? {
            Settlement::By(_) => "a later run has succeeded",
            Settlement::Dismissed => "the failure was dismissed",
        };
        let known = self.runs.get_mut(run.row.run.as_str()).filter(|known| known.is_failing)?;
        known.is_failing = false;
        let text = [format!("Run {} stays as it ended: {}.", run.row.run, known.end.0)];
        Some(run.message(Topic::Failure, MessageStatus::Resolved, what, &text, now))
    }
}

impl Known {
    fn of(NotifiedRun { row, .. }: &NotifiedRun) -> Self {
        Self {
            seq: row.seq,
            end: (row.state.clone(), row.millis),
            ended: row.ended(),
            is_failing: false,
            duties: row.duties.iter().map(|duty| format!("{}/{}", duty.host, duty.step)).collect(),
        }
    }
}

impl NotifiedRun {
    fn end(&self, resolves: bool, now: Timestamp) -> Message {
        let row = &self.row;
        let status = match (row.has_failed(), resolves) {
            (true, _) => MessageStatus::Firing,
            (false, true) => MessageStatus::Resolved,
            (false, false) => MessageStatus::Info,
        };
        let took = row.millis.map(|millis| format!(", and took {}", Dur(Duration::from_secs(millis.div_ceil(1_000)))));
        let mut about =
            vec![format!("Started by {} at {}{}", row.operator, time(row.opened), took.unwrap_or_default())];
        about.extend(row.reason.iter().map(|reason| format!("Reason: {reason}")));
        if !row.owed().is_empty() {
            let hosts: BTreeSet<String> = row.duties.iter().map(|duty| duty.host.clone()).collect();
            about.push(format!("It leaves {} on {}.", pending(row), first_few(hosts, DUTIES).join(", ")));
        }
        // earlier versions did not count that as a failure
        let remains = (row.code == Some(ReasonCode::SymptomRemains))
            .then_some("The run is over, and its symptom is still there.");
        // a row of an earlier version has no brief
        let code = row.failure.as_ref().and(row.code).map(ReasonCode::words);
        let why = row
            .brief
            .as_deref()
            .or(code.as_deref())
            .or(remains)
            .or(row.is_cut_off().then_some("Its process stopped, and nothing resumes it."));
        let mut text: Vec<String> = why.map(|why| shorten(&escape(why), FAILURE)).into_iter().collect();
        text.push(about.iter().map(|one| line(one)).collect::<Vec<_>>().join("\n"));
        text.extend(self.keep_away());
        let mut message = self.message(Topic::Run, status, &row.state, &text, now);
        message.topics.extend((status != MessageStatus::Info).then_some(Topic::Failure));
        Message { code: row.code, ..message }
    }

    fn duties(&self, now: Timestamp) -> Message {
        let run = &self.row.run;
        let duties = &self.row.duties;
        let each = duties.iter().map(|duty| line(&format!("- {}: {}", duty.host, duty.step)));
        let finish = match &self.page {
            Some(page) => format!("Finish it: {page}#duties"),
            None => format!("Finish it: refloat duty {run}"),
        };
        let (status, text) = if duties.is_empty() {
            (MessageStatus::Resolved, vec!["All pending work of this run is done or closed.".to_owned()])
        } else {
            let work = format!("The run has left this work:\n{}", first_few(each, DUTIES).join("\n"));
            (MessageStatus::Firing, self.keep_away().into_iter().chain([work, finish]).collect())
        };
        let hosts: BTreeSet<String> = duties.iter().map(|duty| duty.host.clone()).collect();
        let message = self.message(Topic::Duty, status, &pending(&self.row), &text, now);
        Message { key: format!("refloat-{run}-duties"), hosts: hosts.into_iter().collect(), ..message }
    }

    fn keep_away(&self) -> Option<String> {
        let text = self.row.keep_away.as_deref()?;
        if self.row.inspects {
            Some(shorten(&escape(text), FAILURE))
        } else {
            // an author's output may have any text of a host
            Some("Keep the hosts away that it has given up; the details say how.".to_owned())
        }
    }

    fn message(
        &self,
        topic: Topic,
        status: MessageStatus,
        what: &str,
        paragraphs: &[String],
        now: Timestamp,
    ) -> Message {
        let ListedRun { run, runbook, .. } = &self.row;
        let place = if self.inventory.is_empty() { String::new() } else { format!(" on {}", self.inventory) };
        let subject = format!("{}: {what}", line(&format!("{runbook}{place}")));
        let details = self.page.clone().unwrap_or_else(|| format!("refloat report {run}"));
        let text = format!("{}\n\nDetails: {details}", paragraphs.join("\n\n"));
        let message = Message::new(format!("refloat-{run}"), vec![topic], status, subject, text, now);
        let about = MessageScope::inventory(self.page.as_ref().map(|_| self.inventory.as_str()));
        Message { runbooks: vec![runbook.clone()], about, ..message }
    }
}

fn pending(run: &ListedRun) -> String {
    let steps = run.duties.iter().map(|duty| &duty.step);
    if run.duties.is_empty() { "no pending work".to_owned() } else { PendingDuties::of(steps).counted() }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    const NOW: Timestamp = Timestamp(1_000);

    /// A run that opened at 0 and whose last event, the `seq`th, came after as many milliseconds.
    fn run(id: char, seq: u64, verdict: Verdict, duties: &[&str]) -> NotifiedRun {
        let duties: Vec<_> =
            duties.iter().map(|host| json!({ "step": "fence", "host": host, "reason": "off" })).collect();
        let row = json!({
            "run": format!("01kbc3v0q8n5t2w7xj4m9rze6{id}"), "seq": seq, "runbook": "a/b", "mode": "run", "drill": false,
            "partial": false, "inventory": ["i.yaml"], "operator": "ana", "opened": 0, "updated": seq, "millis": seq,
            "state": verdict.words(), "verdict": verdict, "undone": false, "duties": duties,
        });
        NotifiedRun {
            row: serde_json::from_value(row).unwrap(),
            inventory: "prod".to_owned(),
            page: None,
            settled: None,
        }
    }

    fn news(told: &mut Told, runs: &[NotifiedRun]) -> Vec<String> {
        let words = |one: &Message| format!("{:?} {}", one.status, one.subject.trim_start_matches("a/b on prod: "));
        told.update(runs, NOW).iter().map(words).collect()
    }

    /// The same run after an event that does not move its end.
    fn later(mut run: NotifiedRun) -> NotifiedRun {
        run.row.seq += 100;
        run
    }

    #[test]
    fn each_end_is_told_once() {
        let told = &mut Told::new(Timestamp(0));
        let failed = run('a', 5, Verdict::Failed, &[]);
        assert_eq!(news(told, std::slice::from_ref(&failed)), ["Firing failed"]);
        assert_eq!(news(told, &[run('a', 7, Verdict::Failed, &[])]), ["Firing failed"]);
        assert_eq!(news(told, &[run('a', 8, Verdict::Refused, &[])]), ["Info refused"]);
        assert_eq!(told.open().len(), 1);
        assert_eq!(news(told, &[run('a', 9, Verdict::Recovered, &[])]), ["Resolved recovered"]);
        assert!(news(told, &[failed, later(run('a', 9, Verdict::Recovered, &[]))]).is_empty());
        assert!(told.open().is_empty());
    }

    #[test]
    fn settled_failure_is_resolved_once() {
        let repair = run('c', 7, Verdict::Recovered, &[]).row.run;
        for (how, words) in [
            (Settlement::By(repair), "a later run has succeeded"),
            (Settlement::Dismissed, "the failure was dismissed"),
        ] {
            let told = &mut Told::new(Timestamp(0));
            let failed = run('a', 5, Verdict::NeedsAttention, &[]);
            assert_eq!(news(told, std::slice::from_ref(&failed)), ["Firing needs attention"]);
            assert_eq!(news(told, &[run('b', 6, Verdict::Recovered, &[])]), ["Info recovered"]);
            let settled = [NotifiedRun { settled: Some(how), ..failed }];
            assert_eq!(news(told, &settled), [format!("Resolved {words}")]);
            assert!(news(told, &settled).is_empty() && told.open().is_empty());
        }
    }

    #[test]
    fn of_history_only_duties_are_told() {
        let told = &mut Told::new(Timestamp(100));
        let owing = |hosts| run('b', 6, Verdict::Recovered, hosts);
        assert_eq!(news(told, &[run('a', 5, Verdict::Failed, &[]), owing(&["x", "y"])]), ["Firing 2 pending fences"]);
        assert!(news(told, &[later(owing(&["x"]))]).is_empty());
        assert_eq!(news(told, &[later(later(owing(&[])))]), ["Resolved no pending work"]);
    }

    #[test]
    fn end_and_duties_say_how_to_keep_hosts_away() {
        let mut owing = run('a', 5, Verdict::Recovered, &["x"]);
        let advice = "Block x. ".repeat(20) + "Then fence it.";
        owing.row.keep_away = Some(advice.clone());
        assert!(!owing.end(false, NOW).text.contains("Block x."), "an author's output stays out");
        owing.row.inspects = true;
        let sent = Told::new(Timestamp(0)).update(&[owing], NOW);
        assert_eq!(sent.iter().map(|one| one.text.contains(&advice)).collect::<Vec<_>>(), [true, true]);
    }

    #[test]
    fn refused_run_owes_nothing() {
        assert_eq!(news(&mut Told::new(Timestamp(0)), &[run('a', 5, Verdict::Refused, &["x"])]), ["Info refused"]);
    }

    #[test]
    fn old_runs_are_forgotten_silently() {
        let told = &mut Told::new(Timestamp(0));
        let runs = [run('a', 5, Verdict::Failed, &[])];
        assert_eq!(news(told, &runs).len(), 1);
        for _ in 0..2 {
            assert!(told.update(&runs, Timestamp(40 * 86_400_000)).is_empty() && told.runs.is_empty());
        }
    }
}
