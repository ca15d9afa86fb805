//! Runs the commands of a kit, and keeps the values that they make.

use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::time::Duration;

use indexmap::IndexMap;
use serde::{Deserialize, Serialize};

use super::fields::{Format, Output};
use super::model::Command;
use super::programs::{LabEnvironment, TOOLS};
use super::texts::KitTexts;
use crate::error::LabError;
use crate::needs::with_sbin;
use crate::spec::{HostSpec, Isolation, LabSpec};
use crate::stored::{self, Stored};
use crate::timed::Limit;
use crate::{Lab, files};
use refloat_base::process;
use refloat_base::secret::Redactor;
use refloat_template::{Value, without_newline};

const TIMEOUT: Duration = Duration::from_mins(1);
const FILE: &str = "values.json";

/// The values and variables that a lab's kit has produced.
#[derive(Default, Serialize, Deserialize)]
pub(crate) struct KitProducts {
    /// A per-host value is a map by host.
    pub values: IndexMap<String, Stored>,
    /// Its variables of the environment.
    pub env: Vec<(String, String)>,
}

impl KitProducts {
    pub(crate) fn read(dir: &Path) -> Result<Self, LabError> {
        stored::read(&dir.join(FILE)).map(Option::unwrap_or_default)
    }
}

/// Starts a kit in a lab.
pub(crate) struct KitStarter<'a> {
    pub texts: KitTexts<'a>,
    lab: &'a Lab,
    /// The search path of commands on this machine.
    path: OsString,
    backup: Option<PathBuf>,
    secrets: Redactor,
}

impl<'a> KitStarter<'a> {
    pub(crate) fn new(lab: &'a Lab, spec: &'a LabSpec, mode: Isolation, machine: &LabEnvironment) -> Self {
        let mut path = lab.dir().join(TOOLS).into_os_string();
        path.push(":");
        path.push(with_sbin(&machine.path));
        Self {
            texts: KitTexts::new(spec, mode),
            lab,
            path,
            backup: machine.backup.clone(),
            secrets: Redactor::default(),
        }
    }

    /// Runs `values`.
    pub(crate) fn make_values(&mut self, progress: &mut dyn FnMut(&str)) -> Result<(), LabError> {
        self.texts
            .kit()
            .commands()
            .filter(|command| !command.on_hosts)
            .try_for_each(|command| self.step(command, progress))
    }

    /// Runs `setup`, and stores the kit's values and variables.
    pub(crate) fn set_up(mut self, progress: &mut dyn FnMut(&str)) -> Result<(), LabError> {
        let kit = self.texts.kit();
        kit.commands().filter(|command| command.on_hosts).try_for_each(|command| self.step(command, progress))?;
        let env = kit.fields.env.iter().map(|(name, text)| Ok((name.value.clone(), self.texts.render(text, None)?)));
        let values = self.texts.values.iter().map(|(name, (value, _))| (name.clone(), Stored::of(value))).collect();
        stored::write(&self.lab.dir().join(FILE), &KitProducts { values, env: env.collect::<Result<_, LabError>>()? })
    }

    fn step(&mut self, command: Command<'_>, progress: &mut dyn FnMut(&str)) -> Result<(), LabError> {
        let Command { name, step, on_hosts } = command;
        let hosts = if command.has_host() { self.texts.spec.hosts.iter().map(Some).collect() } else { vec![None] };
        let mut outputs = Vec::new();
        for host in hosts {
            if (step.once && !outputs.is_empty())
                || !self.texts.is_for(host, step.hosts.as_ref(), step.when.as_ref())?
            {
                continue;
            }
            if let Some(title) = &step.title
                && outputs.is_empty()
            {
                progress(title);
            }
            let output = self.run(command, host).and_then(|output| self.value(command, &output)).map_err(|error| {
                let key = if on_hosts { "setup" } else { "values" };
                let host = host.map(|host| format!(" for {}", host.name)).unwrap_or_default();
                let why = if let LabError::Kit { why, .. } = error { why } else { error.to_string() };
                self.texts.failed(self.secrets.redact(format!("{key}.{}{host}: {why}", name.value)).as_str().to_owned())
            })?;
            outputs.push((host.map(|host| host.name.as_str()).unwrap_or_default(), output));
        }
        if command.output().is_some() {
            let per_host = command.is_per_host();
            let value = if per_host { Value::map(outputs) } else { outputs.pop().map_or(Value::Null, |(_, one)| one) };
            self.texts.values.insert(name.value.clone(), (value, per_host));
        }
        Ok(())
    }

    /// Runs a command, and returns its output.
    fn run(&self, command: Command<'_>, host: Option<&HostSpec>) -> Result<String, LabError> {
        let step = command.step;
        let Some(text) = step.run.as_ref().or(step.until.as_ref()) else { return Ok(String::new()) };
        let script = format!("set -e; {}", self.texts.render(text, host)?);
        let time = step.timeout.as_ref().map_or(TIMEOUT, |time| time.0);
        let limit = Limit::new(time, &|| false).with_output();
        let host = if command.on_hosts { host } else { None };
        match host {
            Some(host) if step.until.is_some() => limit.until(self.lab, &host.name, &script),
            Some(host) => limit.run(self.lab, &host.name, &script),
            None => {
                let folder = self.lab.dir().join("values");
                files::folder(&folder, 0o700)?;
                let mut here = process::blocking("env");
                here.current_dir(folder).env("PATH", &self.path).env("BACKUP", self.backup.clone().unwrap_or_default());
                limit.run_by(here, "this machine", &script)
            }
        }
    }

    fn value(&self, command: Command<'_>, output: &str) -> Result<Value, LabError> {
        let value = match command.step.parse {
            Some(Format::Json) => serde_json::from_str(output)
                .map(|json| Value::from_json(&json))
                .map_err(|error| self.texts.failed(format!("its output is not JSON: {error}")))?,
            None => Value::str(without_newline(output)),
        };
        let value = if command.output() == Some(Output::Secret) { value.concealed() } else { value };
        stored::learn(&value, &self.secrets);
        Ok(value)
    }
}
