//! A diagnosis without groups: finds the servers, goes on to the members that they name, and saves them as an inventory.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use indexmap::IndexSet;

use super::args::DiagnoseArgs;
use super::unreached::{is_shut_out, no_login};
use crate::args::default_inventory::SAVED;
use crate::args::{CommonArgs, load};
use crate::runtime::OrExit as _;
use crate::ui::progress::ProgressLine;
use crate::ui::signals::CancelHandle;
use crate::ui::terminal;
use crate::ui::{files, print};
use refloat_base::exit::Exit;
use refloat_base::health::Health;
use refloat_base::nearest::nearest;
use refloat_base::service::{ServiceDescription, ServiceDescriptions};
use refloat_check::{Diagnoser, Diagnosis, FoundSystem, NoSurvey, SearchResult, SearchStart};
use refloat_discovery::host_list;
use refloat_project::{self as project, CatalogEntry, Survey};
use refloat_report::escape;
use refloat_transport::shared::SharedLinks;

/// The state of the search. It stays empty for an inventory with groups.
pub struct ClusterSearch<'a> {
    args: &'a DiagnoseArgs,
    common: &'a CommonArgs,
    handle: CancelHandle,
    /// The hosts, if they come as a list and not from files.
    list: Option<String>,
    /// One for each survey that has servers.
    systems: Vec<FoundSystem>,
    /// The hosts of the list that the servers have named, and the user has not.
    added: Vec<String>,
    /// The hosts that are another name of an earlier one.
    twins: Vec<String>,
    /// Whether the user has named all servers.
    is_told: bool,
}

impl<'a> ClusterSearch<'a> {
    pub fn new(args: &'a DiagnoseArgs, common: &'a CommonArgs, handle: CancelHandle) -> Self {
        let list = if let [only] = &args.inventory[..] { host_list::of(only).map(str::to_owned) } else { None };
        Self { args, common, handle, list, systems: Vec::new(), added: Vec::new(), twins: Vec::new(), is_told: false }
    }

    /// The sources of the inventory, with the members that were added.
    pub fn inventory(&self) -> Vec<PathBuf> {
        self.list.as_ref().map_or_else(|| self.args.inventory.clone(), |list| vec![list.into()])
    }

    pub fn has_searched(&self) -> bool {
        !self.systems.is_empty()
    }

    /// Whether each member of each cluster is among the hosts.
    pub fn has_all_members(&self) -> bool {
        self.systems.iter().all(|system| system.missing.is_empty() && (system.is_complete || self.list.is_none()))
    }

    /// The surveys whose systems run on the hosts, each with its servers.
    pub async fn servers(
        &mut self,
        diagnoser: &mut Diagnoser<'_>,
        mut surveys: Vec<Survey>,
        none: &NoSurvey,
        links: &Arc<SharedLinks>,
    ) -> Result<Vec<Survey>, Exit> {
        let mut failures = self.look(diagnoser, &mut surveys, links, true).await?;
        let silent = links.failures().into_iter().map(|(host, _)| host.name).collect::<Vec<_>>();
        let mut offered = IndexSet::new();
        let typed = diagnoser.inventory.hosts().len();
        while let Some(list) = self.with_members(&mut offered).await? {
            self.list = Some(list);
            (diagnoser.inventory, diagnoser.sources) = load::fresh(&self.inventory(), self.common)?;
            self.added = diagnoser.inventory.hosts().skip(typed).map(|host| host.name.to_string()).collect();
            // only the host itself can confirm a hint, or show that two systems mean one machine
            let waits =
                self.systems.len() > 1 || self.systems.iter().any(|system| system.is_hinted || system.is_short());
            failures = self.look(diagnoser, &mut surveys, links, waits).await?;
        }
        if surveys.is_empty() {
            return Err(self.nothing_found(&failures, none, links));
        }
        print::warnings(&failures);
        self.drop_needless(diagnoser)?;
        for (survey, system) in surveys.iter_mut().zip(&mut self.systems) {
            // a named host that is silent may be a member that nobody has told
            let untold: Vec<_> =
                if system.is_short() && self.list.is_some() { silent.iter().collect() } else { Vec::new() };
            let hosts: IndexSet<&String> = system.hosts.iter().chain(untold).collect();
            let hosts =
                diagnoser.inventory.hosts().map(|host| host.name.to_string()).filter(|name| hosts.contains(name));
            system.hosts = hosts.collect();
            let asked = [&system.hosts[..], &system.clients].concat();
            let is_all = asked.len() == diagnoser.inventory.hosts().len() && self.list.is_some();
            let (_, param) = survey.servers().unwrap_or_default();
            survey.found = vec![(param.to_owned(), if is_all { "all".to_owned() } else { asked.join(",") })];
        }
        if let Some(list) = self.with_named().await? {
            (self.list, self.added) = (Some(list), Vec::new());
            (diagnoser.inventory, diagnoser.sources) = load::fresh(&self.inventory(), self.common)?;
            return Box::pin(self.servers(diagnoser, surveys, none, links)).await;
        }
        let is_stray = |host: &&String| self.systems.iter().all(|system| !system.hosts.contains(host));
        let strays: Vec<&str> = silent.iter().filter(is_stray).map(String::as_str).collect();
        if !strays.is_empty() {
            print::warnings(&[format!(
                "left out, since no server names them and they cannot be reached: {}",
                strays.join(", ")
            )]);
        }
        Ok(surveys)
    }

    /// Takes the second names of machines out of the list, and the added hosts that have turned out to be no members.
    fn drop_needless(&mut self, diagnoser: &mut Diagnoser<'_>) -> Result<(), Exit> {
        let is_needless = |host: &&String| self.systems.iter().all(|system| !system.hosts.contains(host));
        let needless: Vec<String> = self.added.iter().chain(&self.twins).filter(is_needless).cloned().collect();
        if let Some(list) = self.list.as_mut()
            && !needless.is_empty()
        {
            *list = host_list::without(list, &needless);
            (diagnoser.inventory, diagnoser.sources) = load::fresh(&self.inventory(), self.common)?;
        }
        Ok(())
    }

    /// The other names, addresses and IDs of a host in all systems.
    fn known_as(&self, host: &str) -> Vec<String> {
        let all = self.systems.iter().flat_map(|system| &system.known_as);
        // they come from a server's data, and must not become templates
        let is_plain = |name: &str| name.chars().all(|c| c.is_ascii_alphanumeric() || "-_.:".contains(c));
        let own = all.filter(|(of, name)| of == host && name != host && is_plain(name));
        own.map(|(_, name)| name.clone()).collect::<IndexSet<_>>().into_iter().collect()
    }

    /// The services that run on a host. They come from that host, so they never have commands.
    fn services(&self, host: &str) -> ServiceDescriptions {
        let all = self.systems.iter().flat_map(|system| &system.services);
        let own = all.filter(|(of, seen)| of == host && refloat_base::service::is_name(&seen.name));
        let path = |path: &Option<String>| path.clone().filter(|path| path.starts_with('/'));
        let kept = |service: &ServiceDescription| ServiceDescription {
            program: path(&service.program),
            data: path(&service.data),
            commands: None,
        };
        own.map(|(_, seen)| (seen.name.clone(), kept(&seen.service))).collect()
    }

    /// Searches once, and keeps the surveys that have servers. Returns what has failed.
    async fn look(
        &mut self,
        diagnoser: &mut Diagnoser<'_>,
        surveys: &mut Vec<Survey>,
        links: &Arc<SharedLinks>,
        waits: bool,
    ) -> Result<Vec<String>, Exit> {
        let progress = ProgressLine::show("Looking for servers");
        let start = if self.list.is_some() { SearchStart::List { added: &self.added } } else { SearchStart::Inventory };
        let found = diagnoser.search(surveys, links.clone(), waits, start, &self.handle.cancel).await;
        if self.handle.is_cancelled() {
            return Err(Exit::Cancelled);
        }
        progress.erase();
        let SearchResult { systems, failures, twins, .. } = found.or_exit(Exit::Text)?;
        let mut positions = 0..;
        surveys.retain(|_| positions.next().is_some_and(|at| systems.iter().any(|system| system.survey == at)));
        (self.systems, self.twins) = (systems, twins);
        Ok(failures)
    }

    /// The list with the missing members that were not `offered` before, if there are any and the user agrees.
    async fn with_members(&self, offered: &mut IndexSet<String>) -> Result<Option<String>, Exit> {
        let missing = self.systems.iter().flat_map(|system| &system.missing);
        let new: Vec<String> = missing.filter(|name| offered.insert((*name).clone())).cloned().collect();
        if new.is_empty() {
            return Ok(None);
        }
        let Some(list) = self.list.as_ref() else { return Ok(None) };
        let question = format!("The cluster also has {}. Log in there too, to read?", escape(&new.join(", ")));
        let agrees = self.args.all_members
            || terminal::is_attended(self.common) && terminal::agrees(&question, true, &self.handle).await?;
        Ok(agrees.then(|| host_list::extended(list, &new)))
    }

    /// Asks for the members that no server knows, once for all systems. Returns the list with them, if the user names some.
    async fn with_named(&mut self) -> Result<Option<String>, Exit> {
        if !terminal::is_attended(self.common) {
            return Ok(None);
        }
        let Some(list) = self.list.as_ref() else { return Ok(None) };
        let is_open = |system: &&mut FoundSystem| !system.is_complete && system.missing.is_empty();
        if let Some(system) = self.systems.iter_mut().find(is_open)
            && !self.is_told
        {
            errln!("Found {}. None of them knows all members.", escape(&system.hosts.join(", ")));
            let typed = terminal::line("Name the other servers, or type none (Enter skips): ", &self.handle).await?;
            let typed = typed.unwrap_or_default().replace(',', " ");
            let names: Vec<String> = typed.split_whitespace().map(str::to_owned).collect();
            self.is_told = !names.is_empty();
            if self.is_told && !matches!(&names[..], [word] if word.eq_ignore_ascii_case("none")) {
                return Ok(Some(host_list::extended(list, &names)));
            }
        }
        self.systems.iter_mut().filter(is_open).for_each(|system| system.is_complete = self.is_told);
        Ok(None)
    }

    fn nothing_found(&self, failures: &[String], none: &NoSurvey, links: &SharedLinks) -> Exit {
        let no_login = no_login(links, |_| true);
        let unread: Vec<String> = no_login.iter().chain(failures).map(|why| format!("\n  {}", escape(why))).collect();
        if self.list.is_none() {
            print::error(format!("found no server on these hosts{}\n{none}", unread.concat()));
        } else if unread.is_empty() {
            print::error(
                "found no server of a system that refloat knows there, and no client that knows one; name a server",
            );
        } else {
            let runbooks = project::catalog();
            let word = self.list.as_deref().unwrap_or_default().trim_end_matches(',');
            let names: Vec<String> = runbooks.iter().map(CatalogEntry::name).collect();
            let area = nearest(word, names.iter().filter_map(|name| Some(name.split_once('/')?.0)));
            let area = if word.contains(|c: char| c.is_ascii_digit()) { None } else { area };
            let hint = area.map(|area| format!("\nDid you mean the area `{area}`?")).unwrap_or_default();
            print::error(format!("cannot look for servers:{}{hint}", unread.concat()));
            return Exit::Failed;
        }
        Exit::Text
    }

    /// Takes back the verdicts about clusters of which a member was not asked.
    pub fn doubt(&self, diagnosis: &mut Diagnosis, links: &SharedLinks) {
        let failures = links.failures().into_iter().filter(|(_, error)| is_shut_out(error));
        let shut_out: Vec<String> = failures.map(|(host, _)| host.name).collect();
        for (survey, system) in self.systems.iter().enumerate() {
            let missing = system.missing.join(", ");
            let shut_out: Vec<&str> =
                system.hosts.iter().filter(|host| shut_out.contains(host)).map(String::as_str).collect();
            let again = |list: &str| format!("refloat diagnose {}", list.replace(',', " ").trim());
            let (summary, way_on) = match &self.list {
                Some(list) if !missing.is_empty() => (
                    format!("refloat has not asked {missing}."),
                    format!("Ask all members: {}", again(&host_list::extended(list, &system.missing))),
                ),
                None if !missing.is_empty() => (
                    format!("refloat has not asked {missing}."),
                    "Add them to the inventory, also if they are down.".to_owned(),
                ),
                _ if !shut_out.is_empty() => (
                    format!("refloat cannot log in to {}.", shut_out.join(", ")),
                    "Make `ssh HOST` work for each, or name them as ssh knows them: refloat diagnose HOST..."
                        .to_owned(),
                ),
                Some(list) if !system.is_complete => {
                    let found = &diagnosis.findings[survey];
                    let hosts = system.hosts.join(",");
                    let way_on = format!(
                        "{}If there are other servers, name them too: `{} OTHER...`. If there are none: \
                         refloat diagnose {} -i {list} -p servers={hosts}",
                        system.caveat.as_ref().map(|caveat| format!("{caveat} ")).unwrap_or_default(),
                        again(list),
                        found.service()
                    );
                    let seen = (found.state == Health::Outage).then(|| format!(" Among these: {}", found.summary));
                    (format!("No server that was asked knows all members.{}", seen.unwrap_or_default()), way_on)
                }
                Some(_) => {
                    diagnosis.warnings.extend(system.caveat.clone());
                    continue;
                }
                None => continue,
            };
            diagnosis.doubt(survey, summary, way_on);
        }
    }

    /// Saves the hosts and their groups: to the file of `--save-inventory`, or at a terminal if the user agrees.
    pub async fn offer_to_save(&self, surveys: &[Survey]) -> Result<Option<PathBuf>, Exit> {
        let list = if self.systems.is_empty() { None } else { self.list.as_ref() };
        let Some(list) = list else {
            let unused = self
                .args
                .save_inventory
                .iter()
                .map(|_| "--save-inventory needs named hosts; nothing was saved".to_owned());
            print::warnings(&unused.collect::<Vec<_>>());
            return Ok(None);
        };
        // with a member too few, the next diagnosis would take it for gone
        let is_whole = self.systems.iter().all(|system| system.missing.is_empty() && !system.is_short());
        let offers = is_whole && terminal::is_attended(self.common) && !Path::new(SAVED).exists();
        let file = match &self.args.save_inventory {
            Some(_) if !is_whole => {
                return Err("not all members are known; no inventory was saved").or_exit(Exit::Failed);
            }
            Some(file) => file.clone(),
            None if offers
                && terminal::agrees(&format!("Save these hosts as {SAVED}?"), true, &self.handle).await? =>
            {
                SAVED.into()
            }
            None => return Ok(None),
        };
        let groups = surveys
            .iter()
            .zip(&self.systems)
            .filter_map(|(survey, system)| Some((survey.servers()?.0, &system.hosts[..])));
        let text = host_list::with_groups(list, &groups.collect::<Vec<_>>(), |host| {
            (self.known_as(host), self.services(host))
        })
        .or_exit(Exit::Text)?;
        let saved = files::create(&[(file.clone(), text.into_bytes())]);
        if saved.is_ok() {
            errln!("Saved. Next time: refloat diagnose -i {}", escape(&file.display().to_string()));
        }
        // a folder that cannot be written must not stand in the way of a recovery
        if self.args.save_inventory.is_some() { saved.and(Ok(Some(file))) } else { Ok(saved.ok().and(Some(file))) }
    }
}
