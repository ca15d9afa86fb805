//! The processes of a server, and what runs them.

use std::collections::BTreeMap;

use super::ask::{Answer, Answers, denied};
use super::model::{Launch, LaunchSubject, base, is_shell};
use super::service::{Role, Service};

/// The unit of a start time in `/proc/PID/stat`, on every common architecture.
const TICKS: u64 = 100;
const MAX_WRAPPERS: usize = 8;

struct Process<'a> {
    name: &'a str,
    /// Its program; empty if that is hidden.
    exe: &'a str,
    parent: u32,
    started: u64,
}

/// All processes of a host that the reader may see.
pub(super) struct Table<'a> {
    answers: &'a Answers,
    subject: &'a LaunchSubject,
    host: &'a Answer,
    all: BTreeMap<u32, Process<'a>>,
}

impl<'a> Table<'a> {
    pub fn new(answers: &'a Answers, subject: &'a LaunchSubject, host: &'a Answer) -> Self {
        let lines = |part| host.get(part).unwrap_or_default().lines();
        let mut all: BTreeMap<u32, Process<'a>> = lines("stat").filter_map(stat).collect();
        for (pid, exe) in lines("exe").filter_map(|line| line.split_once(" /proc/")?.1.split_once("/exe -> ")) {
            if let Some(process) = pid.parse().ok().and_then(|pid| all.get_mut(&pid)) {
                process.exe = exe.trim_end_matches(" (deleted)");
            }
        }
        Self { answers, subject, host, all }
    }

    /// Whether other users' processes show. With `hidepid`, not even the first does.
    pub fn is_complete(&self) -> bool {
        self.all.contains_key(&1)
    }

    pub fn servers(&self, named: Option<Service<'a>>) -> Vec<Launch> {
        let fits = |process: &Process<'_>| {
            // the kernel cuts a name after 15 bytes
            let is_cut = process.name.len() == 15 && self.subject.names().any(|name| name.starts_with(process.name));
            is_cut || self.subject.is_program(process.name) || self.subject.is_program(process.exe)
        };
        let candidates: Vec<u32> = self.all.iter().filter(|(_, process)| fits(process)).map(|(pid, _)| *pid).collect();
        let parent = |pid: &u32| Some(self.all[pid].parent).filter(|parent| candidates.binary_search(parent).is_ok());
        let mut next: Vec<u32> = candidates.iter().filter(|pid| parent(pid).is_none()).copied().collect();
        let mut servers = BTreeMap::new();
        // the children of a server are its workers, but the child of a script is the server
        while let Some(pid) = next.pop() {
            // asks for its supervisor in the same round
            let _ = self.keeper(pid).and_then(|keeper| self.supervised(keeper));
            let Some(answer) = self.answers.ask("process", &pid.to_string(), "") else { continue };
            let server = self.server(pid, answer, named);
            if server.as_ref().is_none_or(|(_, is_script)| *is_script) {
                next.extend(candidates.iter().filter(|child| parent(child) == Some(pid)));
            }
            if let Some((server, _)) = server {
                servers.remove(&self.all[&pid].parent);
                servers.insert(pid, server);
            }
        }
        servers.into_values().collect()
    }

    /// The server that a process is, and whether it is a script. `None` also if it has ended.
    fn server(&self, pid: u32, answer: &'a Answer, named: Option<Service<'a>>) -> Option<(Launch, bool)> {
        let process = &self.all[&pid];
        let words = words(answer);
        // a title, such as `postgres: checkpointer`, marks a worker
        let first = words.first().filter(|first| !first.contains(": ") && !first.ends_with(':'))?;
        let is_script = is_shell(first);
        let (called, rest) = words.get(usize::from(is_script)..)?.split_first()?;
        let args = [called, process.exe, process.name].iter().find_map(|name| self.subject.arguments(name, rest))?;

        let container = self.container(answer);
        let mut launch = self.service(pid, answer, named, container.is_some());
        let uptime = self.host.get("uptime").and_then(|text| text.split('.').next()?.parse::<u64>().ok());
        let variables = answer.get("environ").unwrap_or_default().split('\0').filter_map(|pair| pair.split_once('='));
        let chroot = answer.line("chroot").unwrap_or_default().trim_end_matches('/');
        let folder =
            answer.line("cwd").map(|cwd| cwd.strip_prefix(chroot).unwrap_or(cwd).trim_end_matches(" (deleted)"));
        let log = answer.line("fd2").or(answer.line("fd1")).filter(|log| !log.ends_with(" (deleted)"));
        (launch.found, launch.running, launch.pid) = (Some(true), Some(true), Some(pid));
        launch.age_seconds = uptime.map(|uptime| uptime.saturating_sub(process.started / TICKS));
        launch.root =
            (self.differs(answer, "mnt") || self.differs(answer, "root")).then(|| format!("/proc/{pid}/root"));
        launch.user = answer.user();
        launch.folder = folder.map(|folder| if folder.is_empty() { "/" } else { folder }.into());
        if let Some(log) = log
            && container.is_none()
        {
            launch.log = Some(log.into());
        }
        launch.container = container.map(Into::into);
        launch.args = args.to_vec();
        launch.env = variables.map(|(name, value)| (name.into(), value.into())).collect();
        let program = if is_script { None } else { answer.get("program") };
        launch.program = program.map(Into::into).or_else(|| {
            let name = if container.is_some() { base(called) } else { called };
            let is_findable = name.starts_with('/') || !name.contains('/');
            if !is_findable {
                return None;
            }
            Some(self.answers.ask("program", name, "")?.line("path")?.into())
        });
        if let Some(part) = ["environ", "cwd", "root"].iter().find(|part| answer.failed(part)) {
            launch.fail(denied(&format!("/proc/{pid}/{part}")));
        }
        Some((launch, is_script))
    }

    fn differs(&self, answer: &Answer, part: &str) -> bool {
        answer.line(part).zip(self.host.line(part)).is_some_and(|(theirs, ours)| theirs != ours)
    }

    /// The control groups of a process that the reader is not in.
    fn groups(&self, answer: &'a Answer) -> impl Iterator<Item = &'a str> {
        let ours = self.host.get("cgroup").unwrap_or_default();
        answer.get("cgroup").unwrap_or_default().lines().filter(move |line| !ours.lines().any(|own| own == *line))
    }

    fn container(&self, answer: &'a Answer) -> Option<&'static str> {
        let marks = [("kubepods", "kubernetes"), ("nomad", "nomad"), ("libpod", "podman"), ("docker", "docker")];
        let marked = |text: &str, mark: &str| {
            let mut names = text.split('/').filter(|name| name.strip_suffix(".service").is_none());
            names.any(|name| name.starts_with(mark))
        };
        let kind = marks.iter().find(|(mark, _)| {
            self.groups(answer).any(|group| {
                marked(group, mark)
                    && !self.host.get("cgroup").is_some_and(|ours| ours.lines().any(|own| marked(own, mark)))
            })
        });
        kind.map(|(_, kind)| *kind)
            .or((self.differs(answer, "pidns") || self.differs(answer, "root")).then_some("other"))
    }

    /// Whether a process is `top`, or below it.
    pub fn descends(&self, pid: u32, top: u32) -> bool {
        std::iter::successors(Some(pid), |pid| Some(self.all.get(pid)?.parent)).take(MAX_WRAPPERS).any(|pid| pid == top)
    }

    /// A process, and the shells and the like above it that wait for it.
    fn chain(&self, pid: u32) -> Vec<u32> {
        let above = |pid: &u32| {
            let parent = Some(self.all.get(pid)?.parent).filter(|parent| *parent > 1)?;
            let process = self.all.get(&parent)?;
            let waits = ["run", "sudo", "su", "runuser", "unshare", "flock", "timeout", "tini", "dumb-init"]
                .contains(&process.name);
            let is_script = is_shell(process.name)
                || is_shell(process.exe)
                || base(process.exe) == "busybox"
                || process.name.strip_suffix(".sh").is_some();
            (waits || (is_script && process.name != "runsv")).then_some(parent)
        };
        std::iter::successors(Some(pid), above).take(MAX_WRAPPERS).collect()
    }

    /// The process that has started the chain, unless that is the first process or has ended.
    fn keeper(&self, pid: u32) -> Option<u32> {
        Some(self.all.get(self.chain(pid).last()?)?.parent)
            .filter(|keeper| *keeper > 1 && self.all.contains_key(keeper))
    }

    /// The supervisor that a process is, and the name of its service.
    fn supervised(&self, keeper: u32) -> Option<(&'static str, &'a str)> {
        let supervisor = match self.all[&keeper].name {
            "runsv" => "runit",
            "s6-supervise" => "s6",
            "supervise-daemo" => "openrc",
            _ => return None,
        };
        let name = self.answers.ask("process", &keeper.to_string(), "")?.get("cmdline")?.split('\0').nth(1)?;
        Some((supervisor, base(name.trim_end_matches('/'))))
    }

    /// The fields about the service that runs a process, or else about its parent.
    fn service(&self, pid: u32, answer: &'a Answer, named: Option<Service<'a>>, is_contained: bool) -> Launch {
        let keeper = self.keeper(pid);
        if let Some((supervisor, name)) = keeper.and_then(|keeper| self.supervised(keeper)) {
            return Service::ask(self.answers, name).map(|service| service.outline(supervisor)).unwrap_or_default();
        }
        let mut alone = Launch { parent: keeper.map(|keeper| self.all[&keeper].name.into()), ..Launch::default() };
        let groups = answer.get("cgroup").unwrap_or_default().lines().filter(|group| !group.contains("/user@"));
        let unit = groups.flat_map(|group| group.split('/')).rfind(|name| name.strip_suffix(".service").is_some());
        if let Some(service) = unit.and_then(|name| Service::ask(self.answers, name)) {
            let main = service.unit.and_then(|unit| unit.get("MainPID")?.parse().ok());
            let is_named = service.unit.is_some() && named.is_some_and(|named| named.name == service.name);
            let starts = || matches!(service.role(self.answers, self.subject), Role::Starts(_));
            if is_named || main.is_some_and(|main| self.chain(pid).contains(&main) || (main == 0 && starts())) {
                return service.outline("systemd");
            }
            service.error().into_iter().for_each(|error| alone.fail(error));
        }
        let runs_it = |service: &Service<'_>| match service.supervisor {
            _ if is_contained => match service.role(self.answers, self.subject) {
                Role::Starts(launch) | Role::Unclear(launch) => launch.container.is_some(),
                Role::Unrelated => false,
            },
            Some("openrc") => keeper.is_none() && service.is_started_by_openrc(),
            Some("init") => keeper.is_none(),
            _ => false,
        };
        named.filter(runs_it).and_then(|service| Some(service.outline(service.supervisor?))).unwrap_or(alone)
    }
}

fn words(answer: &Answer) -> Vec<String> {
    answer.get("cmdline").unwrap_or_default().split_terminator('\0').map(Into::into).collect()
}

fn stat(line: &str) -> Option<(u32, Process<'_>)> {
    let (pid, rest) = line.split_once(" (")?;
    let (name, rest) = rest.rsplit_once(") ")?;
    let fields: Vec<&str> = rest.split(' ').collect();
    let process =
        Process { name, exe: "", parent: fields.get(1)?.parse().ok()?, started: fields.get(19)?.parse().ok()? };
    Some((pid.parse().ok()?, process))
}
