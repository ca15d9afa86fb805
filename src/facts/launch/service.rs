//! A service of any supervisor, and how it would start the server.

use super::ask::{Answer, Answers};
use super::model::{Launch, LaunchSubject, UNRESOLVED, absolute, base};
use super::script::Start;
use super::unit::{self, Unit};
use crate::ReadFailure;

/// OpenRC's default `start`, for a script that has none.
const OPENRC: &str = r#"start() {
  cd "${directory:-/}"
  eval "chpst -u ${command_user:-root} $command $command_args $command_args_foreground >${error_log:-${output_log:-/dev/null}}"
}"#;

#[derive(Clone, Copy)]
pub(super) struct Service<'a> {
    /// Its own name, where it was asked for by an alias.
    pub name: &'a str,
    /// `None` if there is no such service.
    pub supervisor: Option<&'static str>,
    pub unit: Option<Unit<'a>>,
    answer: &'a Answer,
}

/// The relation of a service to the server.
pub(super) enum Role {
    Starts(Launch),
    /// It does not show what it starts.
    Unclear(Launch),
    Unrelated,
}

impl<'a> Service<'a> {
    pub fn ask(answers: &'a Answers, name: &'a str) -> Option<Self> {
        let name = name.strip_suffix(".service").unwrap_or(name);
        let answer = answers.ask("service", name, "")?;
        let unit = answer.get("unit").map(|shown| Unit { shown, text: answer.get("text").unwrap_or_default() });
        let unit = unit.filter(|unit| unit.get("LoadState").is_some_and(|state| state != "not-found"));
        let folder = answer.get("folder");
        let is_linked = folder.is_some_and(|folder| !folder.starts_with("/etc/sv/"));
        let supervisor = match (folder, answer.get("init")) {
            _ if unit.is_some_and(|unit| !is_linked || unit.get("UnitFileState") == Some("enabled")) => Some("systemd"),
            (Some(folder), _) if folder.starts_with("/run/service/") || folder.starts_with("/etc/services.d/") => {
                Some("s6")
            }
            (Some(_), _) => Some("runit"),
            (_, Some(text)) if text.lines().next().is_some_and(|line| line.contains("openrc-run")) => Some("openrc"),
            (_, text) => (text.is_some() || answer.failed("init")).then_some("init"),
        };
        let own = if supervisor == Some("systemd") { unit.and_then(Unit::name) } else { None };
        Some(Self { name: own.unwrap_or(name), supervisor, unit, answer })
    }

    pub fn is_started_by_openrc(self) -> bool {
        self.answer.get("started").is_some()
    }

    pub fn is_enabled(self) -> bool {
        match self.supervisor {
            Some("systemd") => {
                self.unit.and_then(|unit| unit.get("UnitFileState")).is_some_and(|state| state.starts_with("enabled"))
            }
            Some("runit" | "s6") => self.answer.get("down").is_none() && !self.folder().starts_with("/etc/sv/"),
            _ => self.answer.get("boots").is_some(),
        }
    }

    /// Why nothing can be said about a unit of this name.
    pub fn error(self) -> Option<ReadFailure> {
        let text =
            || format!("systemctl cannot show {}.service: add `sudo: true`, or see if systemd answers", self.name);
        self.answer.failed("unit").then(|| ReadFailure(text()))
    }

    /// Whether it surely has no process, of whatever name.
    fn is_idle(self) -> bool {
        match self.supervisor {
            Some("systemd") => self.unit.and_then(|unit| unit.get("MainPID")) == Some("0"),
            Some("runit") => !self.answer.failed("pid") && self.answer.line("pid").is_none_or(str::is_empty),
            Some("openrc") => !self.is_started_by_openrc(),
            _ => false,
        }
    }

    fn folder(self) -> &'a str {
        self.answer.get("folder").unwrap_or("/")
    }

    /// The fields that hold whether it runs or not.
    pub fn outline(self, supervisor: &str) -> Launch {
        let mut launch = Launch {
            found: Some(true),
            supervisor: Some(supervisor.into()),
            service: Some(self.name.into()),
            stop_signal: Some("TERM".into()),
            ..Launch::default()
        };
        if let Some(unit) = self.unit
            && supervisor == "systemd"
        {
            let stops: Vec<&str> = unit.commands("ExecStop").into_iter().map(|(_, line)| line).collect();
            launch.unit_type = unit.get("Type").map(Into::into);
            launch.stop_signal = unit.signal();
            launch.stop_command = (!stops.is_empty()).then(|| stops.join("; "));
            launch.log = unit.log_file().or_else(|| Some(format!("journal:{}.service", self.name)));
        } else {
            match self.answer.file("logger", &format!("{}/log/run", self.folder())) {
                Ok(text) => launch.log = text.and_then(|text| logged(text, self.folder())),
                Err(error) => launch.fail(error),
            }
        }
        launch
    }

    pub fn role(self, answers: &Answers, subject: &LaunchSubject) -> Role {
        let Some(supervisor) = self.supervisor else { return Role::Unrelated };
        let mut start = Start::new(answers, subject, &format!("the service {}", self.name));
        let followed = match self.unit {
            Some(unit) if supervisor == "systemd" => follow_unit(answers, unit, &mut start),
            _ => self.follow_script(supervisor, &mut start),
        };
        let outline = Launch { running: Some(false), ..self.outline(supervisor) };
        let Some(server) = start.server else {
            let unclear =
                || format!("the service {} does not show how it starts {}", self.name, subject.programs.join(" or "));
            let error = followed.err().map(|error| error.0).or(start.state.error);
            return if start.signs.other_use {
                Role::Unrelated
            } else {
                Role::Unclear(Launch {
                    error: error.or_else(|| Some(unclear())),
                    running: self.is_idle().then_some(false),
                    ..outline
                })
            };
        };
        let mut launch = Launch {
            error: server.error.or(followed.err().map(|error| error.0)).or(outline.error.clone()),
            log: server.log.filter(|log| !log.starts_with("/dev/")).or(outline.log.clone()),
            container: server.container,
            user: server.user,
            folder: server.folder,
            program: server.program,
            args: server.args,
            env: server.env,
            binds: match self.unit {
                Some(unit) if supervisor == "systemd" => unit.binds(),
                _ => Vec::new(),
            },
            ..outline
        };
        let fields = [("user", &mut launch.user), ("folder", &mut launch.folder), ("log", &mut launch.log)];
        for (name, field) in fields {
            if field.take_if(|value| value.contains(UNRESOLVED)).is_some() {
                launch
                    .error
                    .get_or_insert(format!("only a start of the service {} can work out its {name}", self.name));
            }
        }
        if launch.container.is_some() && !start.signs.named_container {
            Role::Unclear(launch)
        } else {
            Role::Starts(launch)
        }
    }

    fn follow_script(self, supervisor: &str, start: &mut Start<'_>) -> Result<(), ReadFailure> {
        let is_init = ["openrc", "init"].contains(&supervisor);
        let path = if is_init { format!("/etc/init.d/{}", self.name) } else { format!("{}/run", self.folder()) };
        let text = self.answer.file(if is_init { "init" } else { "run" }, &path)?.unwrap_or_default();
        start.scope.params = [path.clone()].into_iter().chain(is_init.then(|| "start".into())).collect();
        start.state.folder = Some(self.folder().into());
        // the script starts as the supervisor's user, who need not be root
        start.state.user = self.answer.user().or(start.state.user.take());
        if supervisor == "openrc" {
            start.scope.values.extend(["RC_SVCNAME", "SVCNAME"].map(|name| (name.into(), self.name.into())));
            start.read(&path, OPENRC);
            start.include(&format!("/etc/conf.d/{}", self.name));
        }
        start.read(&path, text);
        if supervisor == "openrc" {
            start.read(&path, "start");
        }
        Ok(())
    }
}

fn follow_unit(answers: &Answers, unit: Unit<'_>, start: &mut Start<'_>) -> Result<(), ReadFailure> {
    let id = unit.get("Id").unwrap_or_default();
    if let Some(state) = unit.get("LoadState").filter(|state| *state != "loaded") {
        return Err(ReadFailure(format!("the unit {id} is {state}, so it does not show how it starts")));
    }
    start.scope.complete = true;
    for word in unit.all("Environment").flat_map(unit::split) {
        word.split_once('=').into_iter().for_each(|(name, value)| start.scope.export(name, value));
    }
    for line in unit.all("EnvironmentFiles") {
        let (path, ignores) = line.rsplit_once(" (ignore_errors=").unwrap_or((line, ""));
        match answers.file(path) {
            Ok(Some(text)) => unit::variables(text).iter().for_each(|(name, value)| start.scope.export(name, value)),
            _ if path.contains(['*', '?']) => {
                start.state.fail(ReadFailure(format!("{id} reads the files {path}, which refloat does not list")));
            }
            Ok(None) if ignores == "yes)" => {}
            Ok(None) => start.state.fail(ReadFailure(format!("{path} is missing, and {id} needs its variables"))),
            Err(error) => start.state.fail(error),
        }
    }
    if unit.get("RootDirectory").or(unit.get("RootImage")).is_some() {
        start
            .state
            .fail(ReadFailure(format!("{id} has a root folder of its own, so its paths are known only while it runs")));
    }
    let folder = unit.get("WorkingDirectory").unwrap_or("/").trim_start_matches(['!', '-']);
    start.state.folder = Some(if folder.starts_with('/') { folder.into() } else { UNRESOLVED.into() });
    start.state.user = Some(unit.get("User").unwrap_or("root").into());
    for (words, is_exact) in unit.starts() {
        if !is_exact {
            start.state.fail(ReadFailure(format!(
                "the files of {id} differ from what systemd has loaded: run `systemctl daemon-reload`"
            )));
        }
        let words = unit::filled(&words, &start.scope.values);
        start.run(words.ok_or_else(|| ReadFailure(format!("the command of {id} is too long")))?, true);
    }
    Ok(())
}

/// The file that the logger of a service writes.
fn logged(script: &str, folder: &str) -> Option<String> {
    let script = script.replace("\\\n", " ");
    let is_logger = |word: &str| ["svlogd", "s6-log", "multilog"].contains(&base(word));
    let mut lines = script.lines().filter_map(shlex::split);
    let target = lines
        .rfind(|words| words.iter().any(|word| is_logger(word)))?
        .pop()
        .filter(|word| !word.contains(['$', '`']))?;
    Some(absolute(&format!("{folder}/log"), &format!("{target}/current")))
}
