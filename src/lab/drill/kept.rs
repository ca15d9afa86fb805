//! The history of a lab that outlasts its drill, and the check whether another drill can reuse it.

use std::fs::File;

use serde::{Deserialize, Serialize};

use super::file::DrillCase;
use super::fill::mentions;
use crate::stored::{self, Stored};
use crate::{Isolation, Lab, LabError, LabSpec, files, power};
use refloat_base::digest::Digest;
use refloat_template::Value;
use refloat_text::Tree;

const FILE: &str = "kept.json";

/// The record of the drills in a lab.
#[derive(Default, Serialize, Deserialize)]
pub struct LabDrills {
    /// The digest of the setup that has begun.
    setup: Option<String>,
    /// Its outputs, if it has succeeded.
    outputs: Option<Stored>,
    /// One line about each drill.
    drills: Vec<String>,
}

impl LabDrills {
    /// Reads the record of a lab, which is empty before its first drill.
    pub fn read(lab: &Lab) -> Result<Self, LabError> {
        stored::read(&lab.dir().join(FILE)).map(Option::unwrap_or_default)
    }

    fn change(lab: &Lab, change: impl FnOnce(&mut Self)) -> Result<(), LabError> {
        let mut kept = Self::read(lab)?;
        change(&mut kept);
        stored::write(&lab.dir().join(FILE), &kept)
    }

    /// Keeps other drills out of a lab until the result is dropped.
    pub fn claim(lab: &Lab) -> Result<File, LabError> {
        let path = lab.dir().join("drill.lock");
        let lock = File::create(&path).map_err(files::at(&path))?;
        lock.try_lock().map_err(|_| unfit(lab, "another drill is using it".to_owned()))?;
        Ok(lock)
    }

    /// Notes that a drill begins.
    pub fn begin(lab: &Lab, name: &str) -> Result<(), LabError> {
        Self::change(lab, |kept| kept.drills.push(format!("{name}: interrupted")))
    }

    /// Records the result of the drill.
    pub fn end(lab: &Lab, line: String) -> Result<(), LabError> {
        Self::change(lab, |kept| {
            kept.drills.pop();
            kept.drills.push(line);
        })
    }

    /// Notes that a setup has begun, or with its outputs that it has succeeded.
    pub(super) fn set_up(lab: &Lab, case: &DrillCase, outputs: Option<&Value>) -> Result<(), LabError> {
        Self::change(lab, |kept| (kept.setup, kept.outputs) = (Some(digest(case)), outputs.map(Stored::of)))
    }

    /// The outputs of the setup, if it has run.
    pub fn outputs(&self) -> Option<Value> {
        self.outputs.as_ref().map(Stored::value)
    }

    /// Refuses a lab that differs from the one that the drill would create.
    pub fn check(&self, lab: &Lab, case: &DrillCase) -> Result<(), LabError> {
        let is_stale = |fault: &Tree| fault.get("stale_data").is_some();
        let before_copy = case.written.faults.iter().take_while(|fault| fault.get("keep_data").is_none());
        let why = match (case.lab.as_ref().and_then(|spec| differs(lab, spec)), &self.setup) {
            (Some(why), _) => why,
            (None, Some(setup)) if *setup != digest(case) => {
                "it had another `setup`, or other params for it".to_owned()
            }
            (None, Some(_)) if self.outputs.is_none() => "its `setup` has not succeeded".to_owned(),
            (None, Some(_)) if before_copy.clone().any(is_stale) => {
                "`stale_data` needs the data from before `setup`".to_owned()
            }
            (None, _) => return Ok(()),
        };
        Err(unfit(lab, format!("{why}; leave out --lab to start a new one")))
    }

    /// Describes the known state of the lab, one fact per line.
    pub fn state(&self, lab: &Lab) -> Vec<String> {
        let mut lines: Vec<String> = self.drills.iter().map(|line| format!("after {line}")).collect();
        for (host, first) in lab.hosts().iter().zip(&lab.record.spec.hosts) {
            if !power::is_on(lab, &host.name) {
                lines.push(format!("{} has no power", host.name));
            }
            if host.address != first.address {
                lines.push(format!("{} has moved to {}", host.name, host.address));
            }
        }
        lines.extend(lab.is_partitioned().then(|| "a partition is in force".to_owned()));
        lines
    }
}

fn unfit(lab: &Lab, why: String) -> LabError {
    LabError::Unfit { dir: lab.dir().to_owned(), why }
}

/// Describes the difference between a lab and the wanted spec, if any.
fn differs(lab: &Lab, wanted: &LabSpec) -> Option<String> {
    let (kit, digest) = &lab.record.kit;
    let has = &lab.record.spec;
    let names = |spec: &LabSpec| spec.hosts.iter().map(|host| host.name.as_str()).collect::<Vec<_>>().join(", ");
    Some(if lab.mode() == Isolation::Loopback {
        "it has no namespaces".to_owned()
    } else if kit != wanted.kit.name() {
        format!("it has the kit `{kit}`, not `{}`", wanted.kit.name())
    } else if *digest != wanted.kit.digest {
        format!("the kit `{kit}` has changed since it started")
    } else if has.class != wanted.class {
        format!("its hosts run {}, not {}", has.class.name(), wanted.class.name())
    } else if names(has) != names(wanted) {
        format!("its hosts are {}, not {}", names(has), names(wanted))
    } else {
        let (host, _) = has.hosts.iter().zip(&wanted.hosts).find(|(has, wanted)| has != wanted)?;
        format!("{} has another address, other groups or other vars", host.name)
    })
}

/// Changes with the steps of a setup, and with the params that they name.
fn digest(case: &DrillCase) -> String {
    let text = |tree: &Tree| Value::as_written(tree).to_json().to_string();
    let named = case.written.params.iter().filter(|(name, _)| mentions(&case.setup, name));
    let mut params: Vec<String> = named.map(|(name, tree)| format!("{}={}", name.value, text(tree))).collect();
    params.sort();
    let parts: Vec<String> = case.setup.iter().map(text).chain(params).collect();
    Digest::of_parts(parts.iter().map(String::as_str)).short()
}
