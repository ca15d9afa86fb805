//! Finds the programs of a kit: by their variables, in `PATH`, in their folders, and in the cache. Otherwise the kit
//! fetches them.
//!
//! The cache has a folder for each kit that fetches. It appears by a rename, so two labs that fetch at once do not
//! disturb each other.

use std::ffi::OsString;
use std::fmt::Write as _;
use std::fs;
use std::path::{Path, PathBuf};

use super::fields::{Fetch, Program};
use super::model::Kit;
use crate::error::{LabError, MissingPrerequisite};
use crate::files::{self, at};
use crate::needs::with_sbin;
use refloat_base::process;
use refloat_controller as controller;

/// The folder of a lab in which commands on this machine find the kit's programs.
pub(super) const TOOLS: &str = "tools";

/// The settings of a lab from the environment.
#[derive(Clone, Debug, Default)]
pub struct LabEnvironment {
    /// The search path for programs.
    pub path: OsString,
    /// The folder that caches fetched programs.
    pub cache: PathBuf,
    /// The file that is the kit's first program. Its other programs are first searched beside it.
    pub program: Option<PathBuf>,
    /// The backup for a kit that takes one.
    pub backup: Option<PathBuf>,
}

/// The location of a program.
enum Origin<'a> {
    Here(PathBuf),
    /// It will be there after a fetch.
    Fetched(&'a Fetch, PathBuf),
}

impl Kit {
    /// The programs that it takes from this machine.
    fn programs(&self) -> impl Iterator<Item = (&str, Program)> {
        let all =
            self.fields.programs.iter().map(|(name, program)| (name.as_str(), program.clone().unwrap_or_default()));
        all.filter(|(_, program)| program.script.is_none())
    }

    /// The programs that this machine lacks, and that the kit cannot fetch.
    pub fn missing(&self, machine: &LabEnvironment) -> Vec<MissingPrerequisite> {
        let needed = self.programs().filter(|(_, program)| !program.optional);
        needed.filter_map(|(name, program)| self.origin(name, &program, machine).err()).collect()
    }

    /// Describes the source of each available program. Fetches nothing.
    pub fn origins(&self, machine: &LabEnvironment) -> Vec<String> {
        let words = |(name, program): (&str, Program)| match self.origin(name, &program, machine).ok()? {
            Origin::Here(file) => Some(file.display().to_string()),
            Origin::Fetched(fetch, _) => Some(format!("the first lab fetches {name} from {}", fetch.from)),
        };
        self.programs().filter_map(words).collect()
    }

    /// The names and files of its programs; fetches those that are not here.
    pub fn obtain(
        &self,
        machine: &LabEnvironment,
        progress: &mut dyn FnMut(&str),
    ) -> Result<Vec<(String, PathBuf)>, LabError> {
        let mut all = Vec::new();
        for (name, program) in self.programs() {
            let file = match self.origin(name, &program, machine) {
                Err(_) if program.optional => continue,
                Err(one) => return Err(LabError::Missing(vec![one])),
                Ok(Origin::Here(file)) => file,
                Ok(Origin::Fetched(fetch, file)) => {
                    progress(&format!("fetching {name} from {} (once)", fetch.from));
                    let failed = |error: LabError| {
                        let why = format!("cannot fetch it from {}: {error}", fetch.from);
                        LabError::Missing(vec![unpackaged(name, &program, Some(why))])
                    };
                    self.fetch(fetch, &file, machine).map_err(failed)?;
                    file
                }
            };
            all.push((name.to_owned(), file.canonicalize().map_err(at(&file))?));
        }
        Ok(all)
    }

    fn origin(
        &self,
        name: &str,
        program: &Program,
        machine: &LabEnvironment,
    ) -> Result<Origin<'_>, MissingPrerequisite> {
        let is_first = self.programs().next().is_some_and(|(first, _)| first == name);
        let own = machine.program.as_ref().map(|file| if is_first { file.clone() } else { file.with_file_name(name) });
        if let Some(file) = own.filter(|file| file.is_file()) {
            return Ok(Origin::Here(file));
        }
        if let Some((variable, named)) = program.env.as_ref().and_then(|env| Some((env, controller::var(env)?))) {
            // a name with a slash is not searched for
            let found = process::find(&named, ".".as_ref()).map(Origin::Here);
            let why = format!("{variable} is {named}, which is not a program");
            return found.ok_or_else(|| unpackaged(name, program, Some(why)));
        }
        let mut path = with_sbin(&machine.path);
        program.folders.iter().for_each(|folder| path.push(format!(":{folder}")));
        let cached = program.fetched.as_ref().map(|file| machine.cache.join(&self.fetcher).join(&file.value));
        if let Some(found) = process::find(name, &path).or_else(|| cached.clone().filter(|file| file.is_file())) {
            return Ok(Origin::Here(found));
        }
        let fetch = self.fields.fetch.as_ref().zip(cached);
        let lacking =
            fetch.as_ref().and_then(|(fetch, _)| fetch.needs.iter().find(|need| process::find(need, &path).is_none()));
        match (fetch, lacking, &program.package) {
            (Some((fetch, file)), None, _) => Ok(Origin::Fetched(fetch, file)),
            (.., Some(package)) => {
                Err(MissingPrerequisite::Program { program: name.to_owned(), package: package.clone() })
            }
            _ => Err(unpackaged(name, program, lacking.map(|tool| format!("there is no {tool} to fetch it with")))),
        }
    }

    /// Fills the kit's folder in the cache, which must then have the file `wanted`.
    fn fetch(&self, fetch: &Fetch, wanted: &Path, machine: &LabEnvironment) -> Result<(), LabError> {
        let cache = &machine.cache;
        let folder = machine.cache.join(&self.fetcher);
        fs::create_dir_all(cache).map_err(at(cache))?;
        let work = tempfile::Builder::new().prefix(".fetch-").tempdir_in(cache).map_err(at(cache))?;
        let filled = work.path().join("filled");
        files::folder(&filled, 0o755)?;
        let mut bash = process::blocking("bash");
        bash.args(["-c", self.script(&fetch.script), fetch.script.as_str()]);
        files::run(bash.current_dir(&filled).env("PATH", with_sbin(&machine.path)))?;
        let inside = wanted.strip_prefix(&folder).unwrap_or(wanted);
        if !filled.join(inside).is_file() {
            let stderr = format!("it left no file {}", inside.display());
            return Err(LabError::Program { program: fetch.script.value.clone(), stderr });
        }
        if !wanted.is_file() {
            // move aside the files of an earlier version of the kit, if any
            let _ = fs::rename(&folder, work.path().join("earlier"));
        }
        match fs::rename(&filled, &folder) {
            // another lab was faster
            Err(_) if wanted.is_file() => Ok(()),
            other => other.map_err(at(&folder)),
        }
    }
}

fn unpackaged(name: &str, program: &Program, why: Option<String>) -> MissingPrerequisite {
    let help = program.help.clone().unwrap_or_else(|| "put it in PATH".to_owned());
    MissingPrerequisite::Unpackaged {
        program: name.to_owned(),
        help: why.map_or(help.clone(), |why| format!("{why}; {help}")),
    }
}

/// Puts the programs of a kit into the lab's folder: `bin` is for the hosts, [`TOOLS`] for this machine.
pub(crate) fn provide(dir: &Path, kit: &Kit, programs: &[(String, PathBuf)]) -> Result<(), LabError> {
    let mut mounts = String::new();
    for (name, file) in programs {
        let on_hosts = dir.join("bin").join(name);
        let target = file.to_string_lossy();
        files::link(&target, &dir.join(TOOLS).join(name))?;
        // hosts see /usr, where a program finds the files installed beside it
        if file.starts_with("/usr") {
            files::link(&target, &on_hosts)?;
        } else {
            files::write(&on_hosts, 0o755, "")?;
            let _ = writeln!(mounts, "{name} {target}");
        }
    }
    for (name, program) in &kit.fields.programs {
        let Some(script) = program.as_ref().and_then(|program| program.script.as_ref()) else { continue };
        for folder in ["bin", TOOLS] {
            files::write(&dir.join(folder).join(&name.value), 0o755, kit.script(script))?;
        }
    }
    files::write(&dir.join("mounts.list"), 0o644, &mounts)
}
