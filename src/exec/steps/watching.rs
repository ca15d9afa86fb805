//! Watches logs around an action.
//!
//! The request that starts the action also notes the end of each log. Lines are followed from there while the action runs, and
//! matched until they have settled.

use std::collections::{HashMap, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use indexmap::IndexSet;
use tokio::sync::{mpsc, oneshot};
use tokio::task::JoinSet;
use tokio_util::sync::CancellationToken;

use crate::cancel::CancelLevel;
use crate::decide::memory::ResumeMemory;
use crate::guards::limit::WaitLimit;
use crate::position::WalkPosition;
use crate::progress::CursorError;
use crate::replay::log_groups::entry_name;
use crate::run::Run;
use crate::stop::{Halt, RunStop, StopKind};
use crate::units::Part;
use refloat_action::fleet::Placement;
use refloat_action::{LogsToMark, OutputText};
use refloat_base::BoxFuture;
use refloat_base::clock::Timestamp;
use refloat_base::ids::RunId;
use refloat_base::reason::{Reason, ReasonCode};
use refloat_base::secret::masked_lines;
use refloat_base::task::join_all;
use refloat_event::{EventKind, NoteCode, UnitPhase};
use refloat_inventory::HostName;
use refloat_journal::JournalError;
use refloat_plan as plan;
use refloat_runbook::{self as runbook, LogName, Step, Watch};
use refloat_template::EvalError;
use refloat_transport::{self as transport, HostReader, Link, LogCursor, LogSource, WorkStart, log};
use refloat_view::host_list;
use refloat_watch::matcher::{self, LogMatcher, MatchProgress};
use refloat_watch::{FollowedItem, LogFollower};

mod until;

/// Number of log lines shown when a watch fails.
const LAST_LINES: usize = 4;

/// Delay before following a log again after a lost link.
const AGAIN: Duration = Duration::from_millis(500);

/// Capacity of the queue of lines. When it is full, the follower on the host waits, so the file is the buffer.
const QUEUE: usize = 1024;

/// Tokens that stop the work on each host early.
pub(crate) type HostCancelTokens = HashMap<String, CancellationToken>;

/// A running watch; empty if the step has none.
#[derive(Default)]
pub(crate) struct RunningWatch(Option<Active>);

struct Active {
    hosts: Vec<String>,
    matcher: LogMatcher,
    /// The name of each expectation in reports, and whether it is a point of no return.
    entries: Vec<(String, bool)>,
    log: HashMap<String, String>,
    logs: HashMap<String, LogsToMark>,
    lines: mpsc::Receiver<(String, FollowedItem)>,
    /// Keeps `lines` open.
    _sender: mpsc::Sender<(String, FollowedItem)>,
    /// The followers, aborted on drop.
    _tasks: JoinSet<()>,
    /// The number of recorded matches of each expectation.
    written: Vec<usize>,
    last: HashMap<String, VecDeque<String>>,
    /// The last reported reason for each unreadable log.
    blind: HashMap<String, String>,
    no_return: Vec<String>,
}

/// A host's log.
struct Log {
    text: String,
    source: LogSource,
    /// The host that reads the log.
    at: String,
    user: Option<String>,
}

impl Run {
    /// Starts the watch of a step whose hosts are `about`. On `acting` hosts, the action's request notes the end of the log.
    /// Elsewhere the watch starts at the position from when the action or the `since` step began, or at the current end.
    pub(crate) async fn watch(
        &self,
        at: &WalkPosition,
        step: &Step,
        about: &[String],
        acting: &[String],
    ) -> Result<RunningWatch, Halt> {
        let Some(watch) = &step.watch else { return Ok(RunningWatch::default()) };
        let failed = |error: String| Halt::from(RunStop::bad_expression(error));
        let hosts = watched(at, watch, about).map_err(failed)?;
        let spec = plan::watch_spec(watch, &hosts, &at.scope).map_err(|error| failed(error.to_string()))?;
        let entries = watch.expect.iter().map(|entry| (entry_name(entry), entry.no_return)).collect::<Vec<_>>();
        let (sender, lines) = mpsc::channel(QUEUE);
        let mut logs = HashMap::new();
        let mut log = HashMap::new();
        let mut tasks = JoinSet::new();
        let matcher = LogMatcher::new(spec, hosts.iter().cloned(), self.moment());
        let mut marked = self.progress.marked_logs.lock().remove(&step.path).unwrap_or_default();
        for host in &hosts {
            let from = log_of(at, step, watch, host).map_err(|error| failed(format!("{host}: {error}")))?;
            log.insert(host.clone(), from.text.clone());
            let link = match self.hosts.links.get(&from.at) {
                Some(Ok(link)) => Arc::clone(link),
                other => {
                    let why = other.and_then(|link| link.as_ref().err()).map(ToString::to_string);
                    let why = why.unwrap_or_else(|| "not connected".to_owned());
                    let _ = sender.send((host.clone(), FollowedItem::Blind { why })).await;
                    continue;
                }
            };
            let (noted, told) = oneshot::channel();
            // the action's request can note the position only on its own host
            if acting.contains(host) && from.at == *host {
                logs.insert(host.clone(), LogsToMark { sources: vec![from.source], noted: Some(noted) });
            } else {
                let before = match self.changed_by(at, step, watch, host) {
                    Some(run) => {
                        let why = format!("run {run} has changed {host} since, so earlier lines may come from that");
                        let _ = sender.send((host.clone(), FollowedItem::Gap { why })).await;
                        None
                    }
                    None => self.taken(at, step, host).or_else(|| marked.remove(host)),
                };
                let cursor = match before {
                    Some(cursor) => cursor,
                    None => self.stood(at, step, watch, host, &*link, &from).await?,
                };
                match cursor {
                    Ok(cursor) => drop(noted.send(WorkStart { cursors: vec![cursor] })),
                    Err(why) => {
                        let why = format!("its position at the start is unknown: {why}");
                        let _ = sender.send((host.clone(), FollowedItem::Gap { why })).await;
                        continue;
                    }
                }
            }
            tasks.spawn(follow(host.clone(), link, from.user, told, sender.clone()));
        }
        let active = Active {
            hosts,
            matcher,
            written: vec![0; entries.len()],
            entries,
            log,
            logs,
            lines,
            _sender: sender,
            _tasks: tasks,
            last: HashMap::new(),
            blind: HashMap::new(),
            no_return: Vec::new(),
        };
        Ok(RunningWatch(Some(active)))
    }

    /// Returns the log position recorded at the start of the action on a host, if any.
    fn taken(&self, at: &WalkPosition, step: &Step, host: &str) -> Option<Result<LogCursor, CursorError>> {
        let unit = at.unit(self.log.run(), step, &Placement::at(host));
        let cursor =
            self.log.with_state(|state| state.last_attempt(&unit)?.cursors.first().map(|(_, at)| at.clone()))?;
        Some(serde_json::from_value(cursor.as_value().clone()).map_err(CursorError::Stored))
    }

    /// Returns the run that has changed a host since an earlier process began the watch there.
    fn changed_by(&self, at: &WalkPosition, step: &Step, watch: &Watch, host: &str) -> Option<&RunId> {
        let ResumeMemory { state, again } = self.memory.as_ref()?;
        let (changed, run) = again.changed.get(host)?;
        let unit = || Some(state.last_attempt(&at.unit(self.log.run(), step, &Placement::at(host)))?.started);
        let opened = |step: &Step| Some(state.step(&step.path, UnitPhase::Apply)?.opened);
        let since = || opened(at.scope.book().step(&watch.since.as_ref()?.value)?);
        let began = unit().or_else(|| opened(step)).or_else(since)?;
        (*changed > began).then_some(run)
    }

    /// Returns the log position at the start of a watch: from an earlier process, or else the current one, which it records.
    async fn stood(
        &self,
        at: &WalkPosition,
        step: &Step,
        watch: &Watch,
        host: &str,
        link: &dyn Link,
        from: &Log,
    ) -> Result<Result<LogCursor, CursorError>, JournalError> {
        let memory = if self.changed_by(at, step, watch, host).is_none() { self.memory.as_ref() } else { None };
        let before = memory.and_then(|memory| memory.state.noted_log(&step.path, &at.pass, host));
        if let Some(before) = before {
            return Ok(serde_json::from_value(before.as_value().clone()).map_err(CursorError::Stored));
        }
        let cursor = match (memory.and_then(|_| self.began_before(at, step, host)), from.source.clone()) {
            // the log was unreadable when the step began, but a container engine can seek by time
            (Some(began), source @ LogSource::Container(_)) => {
                Ok(LogCursor { source, at: log::LogPosition::Container(began) })
            }
            (_, source) => stands(link.look(), from.user.as_deref(), source).await,
        };
        if let Ok(cursor) = &cursor {
            let cursor = self.redactor().redact_data(serde_json::to_value(cursor).unwrap_or_default());
            let step = step.path.clone();
            let pass = at.pass.clone();
            self.record([EventKind::LogNoted { step, pass, host: host.to_owned(), cursor }]).await?;
        }
        Ok(cursor)
    }

    /// Returns the time at which an earlier process started the step on a host.
    fn began_before(&self, at: &WalkPosition, step: &Step, host: &str) -> Option<String> {
        let unit = at.unit(self.log.run(), step, &Placement::at(host));
        Some(self.memory.as_ref()?.state.last_attempt(&unit)?.started.rfc3339())
    }

    /// Notes the log positions for the watches whose `since` is the step that now begins.
    pub(crate) async fn mark_logs(&self, at: &WalkPosition, began: &Step) -> Result<(), Halt> {
        let since = |step: &&Step| {
            let since = step.watch.as_ref().and_then(|watch| watch.since.as_ref());
            since.is_some_and(|since| since.value == began.id.value)
        };
        for step in at.scope.book().own_steps().into_iter().filter(since) {
            let Some(watch) = &step.watch else { continue };
            let failed = |why: String| {
                let why = format!("cannot mark the log of `{}` when `{}` starts: {why}", step.path, began.path);
                Halt::from(RunStop::bad_expression(why))
            };
            let about = step.hosts.as_ref().map(|selector| at.scope.subjects(selector));
            let about = about.transpose().map_err(|why| failed(why.message))?;
            let hosts = watched(at, watch, &about.unwrap_or_default()).map_err(failed)?;
            let mut asked = Vec::new();
            for host in hosts {
                let from = log_of(at, step, watch, &host).map_err(|error| failed(format!("{host}: {error}")))?;
                if let Some(link) = self.hosts.link(&from.at) {
                    let link = Arc::clone(link);
                    asked.push(async move {
                        let cursor = self.stood(at, step, watch, &host, &*link, &from).await?;
                        Ok::<_, JournalError>((host, cursor))
                    });
                }
            }
            let cursors = join_all(asked).await.into_iter().collect::<Result<_, _>>()?;
            self.progress.marked_logs.lock().insert(step.path.clone(), cursors);
        }
        Ok(())
    }

    /// Runs a watch that has no action.
    pub(crate) async fn watch_alone(&self, at: &WalkPosition, step: &Step, hosts: &[String]) -> Result<(), Halt> {
        let watching = self.watch(at, step, hosts, &[]).await?;
        watching.until_settled(self, at, step, hosts).await
    }

    /// Wraps `logs` so that their positions are recorded before any follower reads from them. The positions then survive a crash
    /// of this process.
    pub(crate) fn noting<'a>(&'a self, part: &Part<'_>, logs: LogsToMark) -> (LogsToMark, BoxFuture<'a, ()>) {
        let LogsToMark { sources, noted: Some(reader) } = logs else { return (logs, Box::pin(std::future::ready(()))) };
        let (noted, told) = oneshot::channel::<WorkStart>();
        let key = *part.writer.key();
        let noting = async move {
            let Ok(started) = told.await else { return };
            let redactor = self.redactor();
            let taken = started.cursors.iter().map(|cursor| EventKind::CursorTaken {
                key,
                log: redactor.redact(LogName::written(&cursor.source)),
                cursor: redactor.redact_data(serde_json::to_value(cursor).unwrap_or_default()),
            });
            // a journal error surfaces when the part ends; never follow from an unrecorded position
            if self.record(taken).await.is_ok() {
                let _ = reader.send(started);
            }
        };
        (LogsToMark { sources, noted: Some(noted) }, Box::pin(noting))
    }

    /// Monotonic time, in the form that the matcher counts in.
    fn moment(&self) -> Timestamp {
        Timestamp(i64::try_from(self.clock.elapsed().as_millis()).unwrap_or(i64::MAX))
    }
}

impl RunningWatch {
    /// Takes the logs whose ends the action on a host must note.
    pub(crate) fn logs(&mut self, host: &str) -> LogsToMark {
        self.0.as_mut().and_then(|active| active.logs.remove(host)).unwrap_or_default()
    }

    /// Awaits `work` while matching log lines.
    pub(crate) async fn beside<T>(
        &mut self,
        run: &Run,
        step: &Step,
        work: impl Future<Output = T>,
        cuts: &HostCancelTokens,
    ) -> Result<T, JournalError> {
        let Some(active) = &mut self.0 else { return Ok(work.await) };
        tokio::pin!(work);
        loop {
            tokio::select! {
                done = &mut work => return Ok(done),
                Some((host, message)) = active.lines.recv() => {
                    active.take(run, step, &host, message).await?;
                    for (_, found) in active.matcher.never() {
                        cuts.get(&found.host).inspect(|cut| cut.cancel());
                    }
                }
            }
        }
    }

    /// Describes the forbidden line in a host's log, if there is one.
    pub(crate) fn never(&self, host: &str) -> Option<String> {
        let found = self.0.as_ref()?.matcher.never().find(|(_, found)| found.host == host);
        found.map(|(_, found)| found.forbidden())
    }

    /// Matches lines until all expectations have held for `settle`, or until the timeout. Named groups become outputs of the
    /// step.
    pub(crate) async fn until_settled(
        mut self,
        run: &Run,
        at: &WalkPosition,
        step: &Step,
        hosts: &[String],
    ) -> Result<(), Halt> {
        let (Some(active), Some(watch)) = (&mut self.0, &step.watch) else { return Ok(()) };
        let deadline = tokio::time::Instant::now() + watch.within;
        if watch.awaits_nothing() {
            active.matcher.settle_from(run.moment());
        }
        let decided = loop {
            let decided = match &watch.until {
                Some(until) => active.beside_guards(run, at, step, until, hosts).await,
                None => active.by_lines(run, at, step, watch).await,
            };
            match run.prompts().keeps_waiting(at, step, &decided).await {
                Ok(true) => {}
                Ok(false) => break decided,
                Err(halt) => break Err(halt),
            }
        };
        let decided = match decided {
            Ok(()) => {
                for (_, found) in active.matcher.matches().filter(|(_, found)| !found.revoked) {
                    for (name, value) in &found.groups {
                        at.scope.output(
                            &step.id.value,
                            &found.host,
                            name,
                            &OutputText::unless_replaced(value.as_str().into()),
                        );
                    }
                }
                Ok(())
            }
            Err(Halt::Stop(stop)) if stop.kind != StopKind::Cancelled => {
                if stop.kind == StopKind::Failed {
                    let all = active.hosts.clone();
                    active.no_way_back(run, step, &all, deadline).await?;
                }
                active.show_last(run, step).await?;
                Err(Halt::Stop(stop))
            }
            other => other,
        };
        run.progress.no_return.lock().extend(active.no_return.drain(..));
        decided
    }

    /// Ends the watch after a failed action, without waiting for expectations. The action continues on the `started` hosts, so
    /// this first learns whether they pass a point of no return, which an undo must know.
    pub(crate) async fn end(mut self, run: &Run, step: &Step, started: Vec<String>) -> Result<(), JournalError> {
        let (Some(active), Some(watch)) = (&mut self.0, &step.watch) else { return Ok(()) };
        while let Ok((host, message)) = active.lines.try_recv() {
            active.take(run, step, &host, message).await?;
        }
        let deadline = tokio::time::Instant::now() + watch.within;
        active.no_way_back(run, step, &started, deadline).await?;
        run.progress.no_return.lock().extend(active.no_return.drain(..));
        active.show_last(run, step).await
    }
}

impl Active {
    /// Waits until the log lines pass or fail the watch.
    async fn by_lines(&mut self, run: &Run, at: &WalkPosition, step: &Step, watch: &Watch) -> Result<(), Halt> {
        let limit = WaitLimit::new(watch.time_limit(), step.progress());
        let guards = run.guards();
        let hosts = self.hosts.clone();
        tokio::select! {
            decided = self.match_lines(run, step, watch, &limit) => decided,
            never = Box::pin(guards.follow(at, step, &hosts, &limit)) => match never {},
        }
    }

    async fn match_lines(&mut self, run: &Run, step: &Step, watch: &Watch, within: &WaitLimit<'_>) -> Result<(), Halt> {
        if matches!(self.matcher.verdict(run.moment()), MatchProgress::Pending { .. }) {
            let settle = refloat_action::seconds(watch.settle);
            let note = match self.matcher.open() {
                _ if watch.awaits_nothing() => format!("watching the log for {settle}"),
                Some(what) => format!("waiting up to {within}: {what}"),
                None => format!("waiting up to {within}: the log is as expected, and must stay so for {settle}"),
            };
            run.note(Some(step), note).await?;
        }
        let verdict = loop {
            let now = run.moment();
            let deadline = within.deadline();
            let wake = match self.matcher.verdict(now) {
                MatchProgress::Pending { until: Some(until) } => {
                    deadline.min(tokio::time::Instant::now() + until.since(now))
                }
                MatchProgress::Pending { until: None } => deadline,
                decided => break decided,
            };
            tokio::select! {
                Some((host, message)) = self.lines.recv() => self.take(run, step, &host, message).await?,
                () = tokio::time::sleep_until(wake) => {
                    if tokio::time::Instant::now() >= within.deadline() {
                        break self.matcher.at_deadline(run.moment());
                    }
                }
                () = run.cancel.reached(CancelLevel::NoNewWork) => {
                    return Err(RunStop::cancelled("cancelled while waiting for log lines").into());
                }
            }
        };
        let unmet =
            if self.matcher.never().next().is_some() { ReasonCode::LogForbidden } else { ReasonCode::LogUnmatched };
        let (kind, code, why) = match verdict {
            MatchProgress::Passed => return Ok(()),
            MatchProgress::Failed { why } if watch.awaits_nothing() => (StopKind::Failed, unmet, why),
            MatchProgress::Failed { why } => {
                (StopKind::Failed, unmet, format!("not in the log within {within}: {why}"))
            }
            MatchProgress::Unknown { why } => {
                (StopKind::Unknown, ReasonCode::LogUnreadable, format!("cannot tell what the log said: {why}"))
            }
            MatchProgress::Pending { .. } => (StopKind::Failed, unmet, format!("undecided after {within}")),
        };
        let is_stalled = within.follows_progress()
            && code != ReasonCode::LogForbidden
            && tokio::time::Instant::now() >= within.deadline();
        let reason = Reason::new(code, why).briefly(self.brief(code));
        Err(RunStop::of(if is_stalled { StopKind::Stalled } else { kind }, reason).into())
    }

    /// The failure for channels: with its hosts, and without any line of the log.
    fn brief(&self, code: ReasonCode) -> String {
        let forbidden: IndexSet<&String> = self.matcher.never().map(|(_, found)| &found.host).collect();
        match code {
            ReasonCode::LogForbidden => format!("the log on {} has a line of `never`", host_list(forbidden, 60)),
            ReasonCode::LogUnmatched => format!("the log on {} lacks a line of `expect`", host_list(&self.hosts, 60)),
            _ => format!("the log on {} cannot be read", host_list(&self.hosts, 60)),
        }
    }

    /// Reads until each host has passed a point of no return or logged a forbidden line, or until the deadline. Returns at once
    /// if the watch has no such point.
    async fn no_way_back(
        &mut self,
        run: &Run,
        step: &Step,
        hosts: &[String],
        deadline: tokio::time::Instant,
    ) -> Result<(), JournalError> {
        while self.entries.iter().any(|(_, no_return)| *no_return) {
            let decided = |host: &String| {
                self.no_return.contains(host) || self.matcher.never().any(|(_, found)| found.host == *host)
            };
            if hosts.iter().all(decided) {
                break;
            }
            tokio::select! {
                Some((host, message)) = self.lines.recv() => self.take(run, step, &host, message).await?,
                () = tokio::time::sleep_until(deadline) => break,
                () = run.cancel.reached(CancelLevel::NoNewWork) => break,
            }
        }
        Ok(())
    }

    async fn take(&mut self, run: &Run, step: &Step, host: &str, message: FollowedItem) -> Result<(), JournalError> {
        match message {
            FollowedItem::Line { text, offset } => {
                let last = self.last.entry(host.to_owned()).or_default();
                last.push_back(text.clone());
                if last.len() > LAST_LINES {
                    last.pop_front();
                }
                if self.matcher.feed(host, &text, offset, run.moment()) {
                    self.write(run, step).await?;
                }
            }
            FollowedItem::Gap { why } => {
                self.matcher.gap(host);
                run.note(Some(step), format!("{host}: log lines may be missing: {why}")).await?;
            }
            FollowedItem::Seen { uptime } => {
                self.matcher.seen(host, uptime);
                if self.blind.remove(host).is_some() {
                    run.note(Some(step), format!("{host}: the log can be read again")).await?;
                }
            }
            FollowedItem::Blind { why } => {
                self.matcher.blind(host, &why);
                if self.blind.insert(host.to_owned(), why.clone()).as_ref() != Some(&why) {
                    run.note(Some(step), format!("{host}: cannot read the log: {why}")).await?;
                }
            }
        }
        Ok(())
    }

    /// Records new matches.
    async fn write(&mut self, run: &Run, step: &Step) -> Result<(), JournalError> {
        let mut events = Vec::new();
        for (n, (name, no_return)) in self.entries.iter().enumerate() {
            let found: Vec<&matcher::LineMatch> =
                self.matcher.matches().filter(|(entry, _)| *entry == n).map(|(_, found)| found).collect();
            for found in found.iter().skip(self.written[n]) {
                if *no_return && !self.no_return.contains(&found.host) {
                    self.no_return.push(found.host.clone());
                }
                let entry = run.redactor().redact_value(name.clone());
                let line = if has_groups(step) {
                    run.redactor().redact_value(found.line.clone())
                } else {
                    run.redactor().redact(masked_lines(&found.line))
                };
                if run.memory.as_ref().is_some_and(|memory| memory.has_matched(step, &entry, &line, found)) {
                    continue;
                }
                events.push(EventKind::LogMatched {
                    step: step.path.clone(),
                    host: found.host.clone(),
                    log: run.redactor().redact(self.log.get(&found.host).cloned().unwrap_or_default()),
                    entry,
                    line,
                    offset: found.offset,
                    no_return: *no_return,
                });
            }
            self.written[n] = found.len();
        }
        run.record(events).await
    }

    async fn show_last(&self, run: &Run, step: &Step) -> Result<(), JournalError> {
        let mut hosts: Vec<&String> = self.last.keys().collect();
        hosts.sort();
        for host in hosts {
            let lines: Vec<&str> = self.last[host].iter().map(|line| line.trim()).collect();
            let lines = run.redactor().redact(masked_lines(&lines.join("\n")));
            let text = run.redactor().redact(format!("{host}: last lines of the log:\n{lines}"));
            run.record([NoteCode::LogTail { host: host.clone(), lines }.in_step(Some(&step.path), text)]).await?;
        }
        Ok(())
    }
}

fn log_of(at: &WalkPosition, step: &Step, watch: &Watch, host: &str) -> Result<Log, EvalError> {
    let (text, source) = plan::log_of(watch, host, &at.scope)?;
    if matches!(source, LogSource::Container(_)) {
        return Ok(Log { text, source, at: HostName::CONTROLLER.to_owned(), user: None });
    }
    let user = at.login(step, &Placement::at(host))?.user;
    Ok(Log { text, source, at: host.to_owned(), user })
}

fn watched(at: &WalkPosition, watch: &Watch, about: &[String]) -> Result<Vec<String>, String> {
    let Some(selector) = &watch.hosts else { return Ok(about.to_vec()) };
    at.scope.resolve(selector).map_err(|why| why.message)
}

/// Whether later steps read values from the lines that a step has matched. Those are then masked only when they are shown.
fn has_groups(step: &Step) -> bool {
    step.watch.iter().flat_map(|watch| &watch.expect).any(|entry| match &entry.pattern {
        runbook::WatchPattern::Matches(text) => text.source().contains("(?<") || text.source().contains("(?P<"),
        runbook::WatchPattern::Line(_) => false,
    })
}

/// Returns the current end of a log.
async fn stands(look: &dyn HostReader, user: Option<&str>, source: LogSource) -> Result<LogCursor, CursorError> {
    let cursors = transport::log::cursors(look, user, &[source]).await?;
    cursors.into_iter().next().ok_or(CursorError::Missing)
}

/// Follows one log from the noted position until the receiver is dropped. After a lost link it resumes at the same position, so
/// no line is missed.
async fn follow(
    host: String,
    link: Arc<dyn Link>,
    user: Option<String>,
    told: oneshot::Receiver<WorkStart>,
    lines: mpsc::Sender<(String, FollowedItem)>,
) {
    // a dropped sender: the action was never started
    let Ok(started) = told.await else { return };
    let Some(mut cursor) = started.cursors.into_iter().next() else { return };
    loop {
        let why = match LogFollower::start(&*link, user.as_deref(), &cursor).await {
            Ok(mut follower) => loop {
                match follower.next().await {
                    Ok(followed) => {
                        if lines.send((host.clone(), followed)).await.is_err() {
                            return;
                        }
                    }
                    Err(error) => {
                        cursor = follower.cursor();
                        break if follower.has_ended() { None } else { Some(follower.why(error).await) };
                    }
                }
            },
            Err(error) => Some(error.to_string()),
        };
        let Some(why) = why else { continue };
        if lines.send((host.clone(), FollowedItem::Blind { why })).await.is_err() {
            return;
        }
        tokio::time::sleep(AGAIN).await;
    }
}
