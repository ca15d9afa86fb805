//! Servers that an engine or a kubelet starts: a container of podman or Docker, a static pod, or the pod that is the host.

use serde_json::Value;

use super::ask::{Answer, Answers};
use super::model::{Launch, LaunchSubject, UNRESOLVED, base};
use super::mounts;
use super::script::{Place, Start};
use crate::{PodFacts, ReadFailure};
use refloat_text as text;

/// The folders in which an image has its programs, as a rule.
const PROGRAMS: [&str; 3] = ["/bin", "/usr/local/bin", "/usr/bin"];

/// A container, as its supervisor describes it.
#[derive(Default)]
pub(super) struct Container {
    supervisor: &'static str,
    /// Its name for `service`, such as `podman:consul`.
    pub service: String,
    /// The first process, if its engine tells.
    pub pid: Option<u32>,
    command: Vec<String>,
    env: Vec<(String, String)>,
    /// Each path inside it that lies on the host, with the path there.
    binds: Vec<(String, String)>,
    /// The folders on the host with the layers of its image, topmost first.
    layers: Vec<String>,
    folder: String,
    user: String,
    stop_signal: Option<String>,
    log: Option<String>,
}

fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

fn text(value: &Value) -> String {
    value.as_str().unwrap_or_default().to_owned()
}

/// The containers and static pods of a host, and the reason if some may be missing.
pub(super) fn on_host(answers: &Answers) -> (Vec<Container>, Option<ReadFailure>) {
    let mut all = Vec::new();
    let mut error = None;
    let Some(answer) = answers.ask("containers", "", "") else { return (all, error) };
    for (part, said) in &answer.0 {
        let parsed = match part.as_str() {
            _ if part.ends_with('!') => None,
            "podman" => inspected("podman", said),
            "docker" => inspected("docker", said),
            file => text::foreign_yaml(said).ok().map(|pod| static_pod(file, &pod)),
        };
        match parsed {
            Some(some) => all.extend(some),
            None => error = Some(ReadFailure(format!("cannot read the containers of {}", part.trim_end_matches('!')))),
        }
    }
    (all, error)
}

/// Reads the output of `inspect`.
fn inspected(engine: &'static str, said: &str) -> Option<Vec<Container>> {
    let one = |variable: &Value| {
        let config = &variable["Config"];
        let pair = |word: &Value| word.as_str()?.split_once('=').map(|(a, b)| (a.into(), b.into()));
        let layers = text(&variable["GraphDriver"]["Data"]["LowerDir"]);
        let signal = config["StopSignal"].as_str().map(|name| name.trim_start_matches("SIG").to_owned());
        Container {
            supervisor: engine,
            service: format!("{engine}:{}", text(&variable["Name"]).trim_start_matches('/')),
            pid: variable["State"]["Pid"].as_u64().and_then(|pid| pid.try_into().ok()).filter(|pid| *pid > 0),
            command: [&variable["Path"]].into_iter().chain(items(&variable["Args"])).map(text).collect(),
            env: items(&config["Env"]).filter_map(pair).collect(),
            binds: items(&variable["Mounts"])
                .map(|mount| (text(&mount["Destination"]), text(&mount["Source"])))
                .collect(),
            layers: layers.split_terminator(':').map(Into::into).collect(),
            folder: text(&config["WorkingDir"]),
            user: text(&config["User"]),
            stop_signal: signal.or_else(|| (config["StopSignal"] == 2).then(|| "INT".into())),
            // Docker's file has JSON, and podman's default is the journal
            log: Some(text(&variable["HostConfig"]["LogConfig"]["Path"])).filter(|path| path.starts_with('/')),
        }
    };
    let all: Value = if said.trim().is_empty() { Value::Null } else { serde_json::from_str(said).ok()? };
    Some(items(&all).map(one).collect())
}

fn static_pod(file: &str, pod: &Value) -> Vec<Container> {
    let on_host = |mount: &Value| {
        let volume = items(&pod["spec"]["volumes"]).find(|volume| volume["name"] == mount["name"])?;
        let path = format!("{}/{}", volume["hostPath"]["path"].as_str()?, text(&mount["subPath"]));
        Some((text(&mount["mountPath"]), path))
    };
    let one = |spec: &Value| {
        let value = |variable: &Value| {
            if variable["valueFrom"].is_null() { text(&variable["value"]) } else { UNRESOLVED.into() }
        };
        let user = [spec, &pod["spec"]].iter().find_map(|part| part["securityContext"]["runAsUser"].as_u64());
        Container {
            supervisor: "kubelet",
            service: format!("kubelet:{}", base(file)),
            binds: items(&spec["volumeMounts"]).filter_map(on_host).collect(),
            user: user.map(|id| id.to_string()).unwrap_or_default(),
            ..specified(spec, items(&spec["env"]).map(|variable| (text(&variable["name"]), value(variable))).collect())
        }
    };
    items(&pod["spec"]["containers"]).map(one).collect()
}

/// Reads a container of a pod's `spec`. The kubelet fills in `$(NAME)`.
fn specified(spec: &Value, env: Vec<(String, String)>) -> Container {
    let filled =
        |word: &Value| env.iter().fold(text(word), |word, (name, value)| word.replace(&format!("$({name})"), value));
    // without `command`, the image names the program
    let unnamed = spec["command"].is_null().then(|| "entrypoint".to_owned());
    let command = unnamed.into_iter().chain(items(&spec["command"]).chain(items(&spec["args"])).map(filled)).collect();
    Container { command, env, folder: text(&spec["workingDir"]), ..Container::default() }
}

/// The server of the pod that is the host: its process, or else how its container would start it.
pub(super) fn in_pod(
    answers: &Answers,
    subject: &LaunchSubject,
    pod: &PodFacts,
    mut found: Vec<Launch>,
) -> Vec<Launch> {
    let own = answers.ask("process", "self/.", "");
    let env =
        own.and_then(|own| own.get("environ")).unwrap_or_default().split('\0').filter_map(|pair| pair.split_once('='));
    let container = Container {
        supervisor: "kubernetes",
        service: format!("pod:{}", text(&pod.spec["name"])),
        log: Some("container:".into()),
        ..specified(&pod.spec, env.map(|(name, value)| (name.into(), value.into())).collect())
    };
    // a service manager inside the container comes first
    let Some(first) = found.first_mut().filter(|first| first.supervisor.is_none()) else { return found };
    if first.pid.is_some() {
        container.claim(first);
    } else if let Some(mut launch) = container.follow(answers, subject) {
        launch.user = own.and_then(Answer::user);
        launch.running = Some(pod.is_running);
        *first = launch;
    }
    found
}

impl Container {
    /// Whether its command starts the server.
    pub fn starts(&self, answers: &Answers, subject: &LaunchSubject) -> bool {
        self.follow(answers, subject).is_some()
    }

    /// Names this container as the service of a process in it.
    fn claim(&self, launch: &mut Launch) {
        (launch.supervisor, launch.service) = (Some(self.supervisor.into()), Some(self.service.clone()));
        launch.stop_signal = Some(self.stop_signal.clone().unwrap_or_else(|| "TERM".into()));
        (launch.parent, launch.log) = (None, self.log.clone().or(launch.log.take()));
    }

    /// The same for a process that the host sees from outside.
    pub fn adopt(&self, answers: &Answers, subject: &LaunchSubject, launch: &mut Launch) {
        self.claim(launch);
        launch.program = self.program(answers, subject).or(launch.program.take());
    }

    /// The server that it would start, as the host sees that.
    pub fn stopped(&self, answers: &Answers, subject: &LaunchSubject) -> Option<Launch> {
        let launch = self.follow(answers, subject)?;
        let kind = if self.supervisor == "kubelet" { "kubernetes" } else { self.supervisor };
        let installed =
            || subject.names().find_map(|name| Some(answers.ask("program", name, "")?.line("path")?.into()));
        Some(Launch {
            running: Some(false),
            container: Some(kind.into()),
            program: self.program(answers, subject).or_else(installed),
            binds: self.binds.clone(),
            ..launch
        })
    }

    fn follow(&self, answers: &Answers, subject: &LaunchSubject) -> Option<Launch> {
        let mut start = Start::new(answers, subject, &self.service);
        start.scope.complete = true;
        self.env.iter().for_each(|(name, value)| start.scope.export(name, value));
        start.state.folder = Some(if self.folder.is_empty() { "/".into() } else { self.folder.clone() });
        start.state.user =
            self.user.split(':').next().filter(|user| !user.is_empty()).map(Into::into).or(start.state.user);
        start.place = if self.supervisor == "kubernetes" { Place::Pod } else { Place::Container };
        start.run(self.command.clone(), true);
        let mut launch = Launch { found: Some(true), ..start.server? };
        self.claim(&mut launch);
        Some(launch)
    }

    /// The program in a mount or in the image. The container's own copy does not count, since the container can change it.
    fn program(&self, answers: &Answers, subject: &LaunchSubject) -> Option<String> {
        let inside: Vec<String> =
            subject.names().flat_map(|name| PROGRAMS.map(|folder| format!("{folder}/{name}"))).collect();
        let mounted = inside.iter().filter_map(|path| mounts::bound(&self.binds, path));
        let layered = self.layers.iter().flat_map(|layer| inside.iter().map(move |path| format!("{layer}{path}")));
        let found: Vec<_> = mounted.chain(layered).map(|path| answers.ask("program", &path, "")).collect();
        found.into_iter().find_map(|answer| answer?.line("path").map(Into::into))
    }
}
