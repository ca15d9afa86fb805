//! Stays at a terminal until the cluster is whole: offers what comes next, carries it out, and looks again.

use std::collections::HashSet;
use std::sync::Arc;
use std::time::Duration;

use indexmap::IndexSet;

use super::agreed::Agreed;
use super::look::{Look, Looker};
use crate::args::{CommonArgs, ParamArgs};
use crate::commands::duty::{self, DutyArgs};
use crate::commands::resume::{self, ResumeArgs};
use crate::commands::run::{self, OpenConnections, RunArgs};
use crate::env;
use crate::ui::operator::TypedLines;
use crate::ui::terminal::{agrees, value};
use refloat_base::exit::Exit;
use refloat_base::health::{Health, area};
use refloat_base::ids::RunId;
use refloat_check::{self as check, OfferedChange};
use refloat_controller as controller;
use refloat_report::{self as report, PendingDuties, Verbosity, escape};
use refloat_runbook::ValueType;
use refloat_view::{CommandLine, SurveyFindings, host_list};

/// The first pause between two looks during a wait, and the longest.
const PAUSES: [Duration; 2] = [Duration::from_secs(2), Duration::from_secs(15)];
/// The most columns of the hosts in a question.
const HOSTS: usize = 40;

enum Choice {
    Run(Box<RunArgs>),
    Resume(Box<ResumeArgs>),
    Duty(Box<DutyArgs>),
    LookAgain,
    Wait,
    Leave,
}

struct Sitting<'a> {
    looker: Looker<'a>,
    /// The exit code of the last run or duty.
    last: Option<Exit>,
    /// The last recovery that was started.
    started: Option<Box<RunArgs>>,
    /// The secrets that the person has gone without, each with its survey.
    skipped: HashSet<(String, String)>,
    /// What the person has agreed to wait for last.
    awaited: Option<String>,
    /// Whether the person waits, and was offered nothing since.
    waits: bool,
    agreed: Agreed,
    /// The run that the person has agreed to take over from.
    takeover: Option<RunId>,
}

/// Goes on from the first diagnosis, which has been shown.
pub(super) async fn stay(looker: Looker<'_>, mut look: Look) -> Exit {
    let skipped = HashSet::new();
    let agreed = Agreed::default();
    let mut sitting =
        Sitting { looker, last: None, started: None, skipped, awaited: None, waits: false, agreed, takeover: None };
    let ended = sitting.until_whole(&mut look).await;
    look.links.close().await;
    let is_whole = ended.is_ok() && look.view.state == Health::Healthy;
    if sitting.last.is_some() {
        let report = CommandLine::default().with(&["refloat", "report", "--incident"]);
        errln!("The whole incident: {}", escape(&sitting.looker.with_journal(report).line()));
    }
    if !is_whole && sitting.looker.search.has_all_members() {
        errln!("To go on: {}", sitting.looker.again());
    }
    let last = sitting.last.filter(|exit| *exit != Exit::Ok || look.view.state != Health::Outage);
    let exit = ended.err().unwrap_or(if is_whole { Exit::Ok } else { last.unwrap_or(Exit::Failed) });
    sitting.looker.exit(&look, exit)
}

impl Sitting<'_> {
    async fn until_whole(&mut self, look: &mut Look) -> Result<(), Exit> {
        loop {
            let choice = look.while_trying(self.choose(look)).await?;
            let common = &CommonArgs { in_sitting: true, ..self.looker.common.clone() };
            let passwords = Arc::clone(&self.looker.passwords);
            self.waits = matches!(choice, Choice::Wait);
            let ran = match choice {
                Choice::Leave => return Ok(()),
                Choice::LookAgain | Choice::Wait => None,
                Choice::Run(args) => {
                    self.agreed.has_started(look.run.clone());
                    let connected =
                        OpenConnections { run: look.run.clone(), links: Arc::clone(&look.links), passwords };
                    Some(run::run_connected(self.started.insert(args), common, connected).await)
                }
                Choice::Resume(args) => Some(resume::run_with(&args, common, Some(passwords)).await),
                Choice::Duty(args) => Some(duty::run_with(&args, common, Some(passwords)).await),
            };
            look.links.close().await;
            if let Some(Ok(exit) | Err(exit)) = ran {
                self.last = Some(exit);
                if exit != Exit::Ok {
                    (self.agreed, self.awaited) = (Agreed::default(), None);
                }
                if exit == Exit::Refused {
                    self.forget_secrets();
                }
                let handle = &self.looker.handle;
                // a failure stays on the screen until it is read
                let leaves = handle.is_cancelled() || matches!(exit, Exit::Detached | Exit::Cancelled | Exit::Bug);
                if leaves || exit != Exit::Ok && !agrees("Look again?", true, handle).await? {
                    return Err(exit);
                }
            }
            if !self.waits {
                errln!("");
            }
            *look = if self.waits { self.wait(look).await? } else { self.looker.look_again(true).await? };
            let next = check::offers(&look.view, &look.away).into_iter().next();
            if !self.waits && next.is_some_and(|offer| self.agreed.covers(look, &offer)) {
                Looker::show_with(look, report::diagnosis_brief);
            } else if self.needs_whole(look) {
                self.looker.show(look);
            } else {
                Looker::show_with(look, report::diagnosis_update);
            }
            self.looker.note(look).await;
        }
    }

    /// Whether a later diagnosis is shown in full: after a failure, and before a choice that may lose data.
    fn needs_whole(&self, look: &Look) -> bool {
        env::verbosity(self.looker.common) == Verbosity::Events
            || self.last.is_some_and(|exit| exit != Exit::Ok)
            || look.view.recoveries().any(|recovery| recovery.loses.is_some())
    }

    async fn choose(&mut self, look: &Look) -> Result<Choice, Exit> {
        if self.ask_for_secret(look).await? {
            return Ok(Choice::LookAgain);
        }
        if let Some(choice) = self.offer_resume(look).await? {
            return Ok(choice);
        }
        let mut offers = check::offers(&look.view, &look.away);
        if !offers.is_empty() && !self.may_act(look).await? {
            offers.clear();
        }
        if offers
            .first()
            .is_some_and(|offer| matches!(offer, OfferedChange::Recovery(_)) && !self.agreed.covers(look, offer))
        {
            self.offer_order(look, &offers).await?;
        }
        for offer in offers {
            self.waits = false;
            let is_agreed = self.agreed.take(look, &offer);
            let choice = match offer {
                OfferedChange::Duty { run, hosts } => self.offer_duty(look, run, hosts, is_agreed).await?,
                OfferedChange::Recovery(at) => self.offer_recovery(look, at, is_agreed).await?,
            };
            if let Some(choice) = choice {
                return Ok(choice);
            }
            (self.agreed, self.awaited) = (Agreed::default(), None);
        }
        // no wait mends a mistake in the command, or brings the members that refloat may not ask
        let is_mistake =
            self.last.is_none() && look.away.is_empty() && look.view.surveys.iter().all(SurveyFindings::has_failed);
        if look.view.state == Health::Healthy || is_mistake || !self.looker.search.has_all_members() {
            return Ok(Choice::Leave);
        }
        let awaited = awaited(look);
        let handle = &self.looker.handle;
        let was_asked = self.waits || self.awaited.as_ref() == Some(&awaited);
        if !self.waits {
            look.diagnosis.keep_away().for_each(|advice| errln!("{}", escape(advice)));
        }
        let waits = was_asked || agrees(&format!("Wait for {awaited}?"), true, handle).await?;
        self.awaited = Some(awaited);
        self.agreed.forget_recoveries();
        Ok(if waits { Choice::Wait } else { Choice::Leave })
    }

    /// Shows the whole order if several services are in trouble, and asks once for the recoveries that can begin.
    async fn offer_order(&mut self, look: &Look, offers: &[OfferedChange]) -> Result<(), Exit> {
        if look.view.surveys.iter().filter(|survey| survey.state != Health::Healthy).count() < 2 {
            return Ok(());
        }
        let mut firsts = check::first_of_each(&look.view, offers);
        errln!("The order:");
        for (n, step) in check::order(&look.view, &firsts, &host_list(&look.away, HOSTS)).iter().enumerate() {
            errln!("  {}. {}", n + 1, escape(step));
        }
        firsts.retain(|at| !self.agreed.covers(look, &OfferedChange::Recovery(*at)));
        firsts.truncate(firsts.iter().take_while(|at| Agreed::may_cover(look, **at)).count());
        let names: Vec<&str> = firsts.iter().map(|at| look.view.recommended[*at].runbook.as_str()).collect();
        let question = format!("Start {}? A no offers them one by one.", escape(&names.join(", then ")));
        if names.len() > 1 && agrees(&question, false, &self.looker.handle).await? {
            self.agreed.add(look, &firsts);
        }
        Ok(())
    }

    /// Offers to take over from a run that may still be at work. A run asks by itself about one that is known to have ended.
    async fn may_act(&mut self, look: &Look) -> Result<bool, Exit> {
        let open = look.view.open_runs.iter().filter(|open| !open.stopped);
        let open = open.filter_map(|open| Some((RunId::parse(&open.run)?, &open.owner)));
        let Some((run, owner)) = open.into_iter().find(|(run, _)| !look.past.has_ended(run)) else {
            self.takeover = None;
            return Ok(true);
        };
        if self.takeover.as_ref() != Some(&run) {
            let question = format!("Take over from {}, whose run can then start nothing more?", escape(owner));
            self.takeover = agrees(&question, false, &self.looker.handle).await?.then_some(run);
        }
        Ok(self.takeover.is_some())
    }

    /// Asks for the secrets that a service in trouble needs, and says whether one was typed.
    async fn ask_for_secret(&mut self, look: &Look) -> Result<bool, Exit> {
        let looker = &mut self.looker;
        let all = looker.surveys.iter_mut().zip(&look.diagnosis.findings).zip(&look.diagnosis.secrets);
        for ((survey, found), names) in all.filter(|((_, found), _)| found.state != Health::Healthy) {
            for name in names {
                let (key, Some(param)) = ((survey.name.clone(), name.clone()), survey.secret(name)) else { continue };
                let is_given = survey.params(&looker.args.param).iter().any(|(own, _)| own == name)
                    || param.env.as_deref().and_then(controller::var).is_some()
                    || param.from.is_some();
                // only a survey that gets a secret can find it wrong
                let is_tried = survey.listed.book.as_ref().is_some_and(|book| book.params.contains_key(name));
                if is_given && !is_tried || self.skipped.contains(&key) {
                    continue;
                }
                if is_given {
                    errln!("The present `{}` does not work.", escape(name));
                }
                if let Some(typed) = value(found.service(), param, &looker.handle).await? {
                    survey.found.retain(|(own, _)| own != name);
                    survey.found.push((name.clone(), typed));
                    return Ok(true);
                }
                self.skipped.insert(key);
            }
        }
        Ok(false)
    }

    /// A refusal may be for a secret that was mistyped or skipped, so all are asked for again.
    fn forget_secrets(&mut self) {
        self.skipped.clear();
        for survey in &mut self.looker.surveys {
            let found = std::mem::take(&mut survey.found);
            survey.found = found.into_iter().filter(|(name, _)| survey.secret(name).is_none()).collect();
        }
    }

    async fn offer_recovery(&self, look: &Look, at: usize, is_agreed: bool) -> Result<Option<Choice>, Exit> {
        let Some((recovery, proposed)) = look.diagnosis.recoveries().nth(at) else { return Ok(None) };
        let book = &recovery.book;
        let handle = &self.looker.handle;
        let mut params = proposed.params.clone();
        let is_same = |run: &RunArgs| run.runbook == Some(recovery.argument().into()) && run.param.starts_with(&params);
        if self.last == Some(Exit::Ok) && self.started.as_deref().is_some_and(is_same) {
            errln!("This has just run, and the trouble is still there.");
        }
        let stopped = if self.takeover.is_none() { stopped_run(look, &book.name.value) } else { None };
        if let Some(run) = &stopped {
            errln!("This takes over from run {run}.");
        }
        if !is_agreed && !agrees(&format!("Start {}?", escape(&book.name.value)), false, handle).await? {
            return Ok(None);
        }
        for name in &proposed.lacks {
            let Some(typed) = value("It", &book.params[name], handle).await? else { return Ok(None) };
            params.push((name.clone(), typed));
        }
        Ok(Some(Choice::Run(Box::new(RunArgs {
            runbook: Some(recovery.argument().into()),
            inventory: self.looker.search.inventory(),
            param: params.into_iter().collect(),
            takeover: self.takeover.clone().or(stopped),
            ..RunArgs::default()
        }))))
    }

    async fn offer_duty(
        &self,
        look: &Look,
        run: String,
        hosts: IndexSet<String>,
        is_agreed: bool,
    ) -> Result<Option<Choice>, Exit> {
        let looker = &self.looker;
        let Some(owing) = look.past.owing.iter().find(|owing| owing.run().as_str() == run) else { return Ok(None) };
        let runbook = &owing.state.header().runbook;
        let due = look.view.duties.iter().filter(|duty| duty.run == run && hosts.contains(&duty.host));
        let pending = PendingDuties::of(due.map(|duty| &duty.step)).noun();
        let duty = escape(&format!("the {pending} of {runbook} on {}", host_list(&hosts, HOSTS)));
        if is_agreed {
            errln!("Next: {duty}.");
        } else if !agrees(&format!("Finish {duty}?"), false, &looker.handle).await? {
            return Ok(None);
        }
        Ok(Some(Choice::Duty(Box::new(DutyArgs {
            run: Some(run),
            duties: hosts.into_iter().collect(),
            inventory: Some(looker.search.inventory())
                .filter(|paths| check::has_inventory(owing, paths))
                .unwrap_or_default(),
            param: self.secrets(runbook),
            ..DutyArgs::default()
        }))))
    }

    async fn offer_resume(&self, look: &Look) -> Result<Option<Choice>, Exit> {
        let Some(run) = self.looker.halfway(look) else { return Ok(None) };
        errln!("Run {} has stopped halfway ({}).", run.run, run.state);
        let resumes = agrees(&format!("Resume {}?", escape(&run.runbook)), false, &self.looker.handle).await?;
        Ok(resumes.then(|| {
            Choice::Resume(Box::new(ResumeArgs {
                run: Some(run.run.to_string()),
                retry_failed: !run.is_cut_off(),
                param: self.secrets(&run.runbook),
                ..ResumeArgs::default()
            }))
        }))
    }

    /// The secret params of a recovery. Its run has stored all others.
    fn secrets(&self, runbook: &str) -> ParamArgs {
        let secrets = self.looker.surveys.iter().find_map(|survey| {
            let (recovery, _) = survey.proposals.iter().find(|(recovery, _)| recovery.book.name.value == runbook)?;
            let is_secret = |name: &String| {
                recovery.book.params.get(name).is_some_and(|param| param.limits.kind.value == ValueType::Secret)
            };
            Some(survey.params(&self.looker.args.param).into_iter().filter(|(name, _)| is_secret(name)).collect())
        });
        secrets.unwrap_or_default()
    }

    /// Looks until something has changed, or the person presses Enter.
    async fn wait(&self, before: &Look) -> Result<Look, Exit> {
        let gist = check::gist(&before.view, &before.away);
        let lines = TypedLines::here();
        let [mut pause, longest] = PAUSES;
        lines.discard().await;
        errln!("Waiting for {}. Enter looks now; Ctrl-C leaves.", awaited(before));
        loop {
            match self.looker.handle.unless_cancelled(tokio::time::timeout(pause, lines.line())).await? {
                Ok(Some(_)) => return self.looker.look_again(true).await,
                Ok(None) => return Err(Exit::Cancelled),
                Err(_) => pause = longest.min(pause + Duration::from_secs(1)),
            }
            let look = self.looker.look_again(false).await?;
            if check::gist(&look.view, &look.away) != gist {
                return Ok(look);
            }
            look.links.close().await;
        }
    }
}

/// The newest run of the same system that has stopped halfway, unless a lock must be taken over.
fn stopped_run(look: &Look, runbook: &str) -> Option<RunId> {
    let mut all = look.view.open_runs.iter().take_while(|open| open.stopped);
    RunId::parse(&all.find(|open| open.runbook.as_deref().map(area) == Some(area(runbook)))?.run)
}

fn awaited(look: &Look) -> String {
    if look.away.is_empty() { "a repair or a change".to_owned() } else { escape(&host_list(&look.away, HOSTS)) }
}
