//! Dynamic inventories: programs, Ansible's plugins, Kubernetes and Consul. Verbs that connect to hosts ask them, once
//! per call, and cache the answer. The other verbs use the cached answer, and say so; `hosts` asks if there is none.
//!
//! Every source ends as text for [`refloat_inventory`]: refloat's format, or the JSON of Ansible's `--list`.

mod cache;
pub mod charts;
mod consul;
mod error;
pub mod host_list;
mod kubernetes;
mod notice;
mod plugin;
mod script;
mod source;

use std::collections::BTreeMap;
use std::io::{Error, Result};
use std::path::{Path, PathBuf};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::sync::{Arc, Mutex, OnceLock, PoisonError};
use std::time::Duration;

use cache::CachedInventory;
pub use cache::MAX_ANSWER;
use error::SourceError;
use notice::NoticePrinter;
use source::DynamicSource;

use refloat_base::clock::Timestamp;
use refloat_controller::{self as controller, program, trust};
use refloat_inventory::{Inventory, SshConfig};
use refloat_project as project;
use refloat_report::escape;
use refloat_text::{self as text, Dur, built_in};

/// The timeout for an API, and for a plugin whose last answer can stand in.
const TIMEOUT: Duration = Duration::from_secs(20);
const TIMEOUT_VARIABLE: &str = "REFLOAT_INVENTORY_TIMEOUT";
/// The delay before the user sees which source refloat waits for.
const QUIET: Duration = Duration::from_secs(3);

/// Whether dynamic inventories are run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RefreshPolicy {
    /// They are run.
    Now,
    /// They are run if no output is cached.
    IfMissing,
    /// Their cached output is used.
    Never,
}

/// The output of one program, or why there is none.
type Output = Arc<OnceLock<std::result::Result<String, String>>>;

/// The outputs of programs, by their paths. All runbooks of one call see the same hosts.
struct Outputs(Mutex<BTreeMap<PathBuf, Output>>);

static OUTPUTS: Outputs = Outputs(Mutex::new(BTreeMap::new()));

impl Outputs {
    /// The output of a program, from `run` the first time. Concurrent callers wait only if they want the same program.
    fn get(&self, program: &Path, run: impl FnOnce() -> Result<String>) -> Result<String> {
        let mut outputs = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let output = Arc::clone(outputs.entry(program.to_owned()).or_default());
        drop(outputs);
        output.get_or_init(|| run().map_err(|error| error.to_string())).clone().map_err(Error::other)
    }
}

/// The text of an inventory source. `earlier` are the sources before it.
pub fn read(path: &Path, earlier: &[PathBuf], refresh: RefreshPolicy, tell: NoticePrinter) -> Result<String> {
    if let Some(list) = host_list::of(path) {
        return host_list::inventory(list).map_err(Error::other);
    }
    let Some(dynamic) = Dynamic::of(path, earlier)? else { return text::read(path) };
    OUTPUTS.get(&dynamic.file, || match refresh {
        RefreshPolicy::Now => dynamic.refresh(tell),
        RefreshPolicy::IfMissing if dynamic.cached().is_err() => dynamic.refresh(tell),
        RefreshPolicy::IfMissing | RefreshPolicy::Never => dynamic.recall(tell),
    })
}

/// Whether an argument of `-i` needs no file: a list of hosts, or a chart with its settings.
pub fn is_inline(argument: &Path) -> bool {
    host_list::of(argument).is_some() || charts::split(argument).is_some()
}

/// An argument of `-i` in a form that means the same in any folder. A name is looked up as that of a runbook is.
pub fn locate(argument: &Path) -> PathBuf {
    let found = project::find(argument, "");
    if is_inline(argument) || built_in::is_below(&found) { found } else { std::path::absolute(&found).unwrap_or(found) }
}

/// The sources that are an `ssh_config`, by their absolute paths.
pub fn ssh_configs(arguments: &[PathBuf]) -> BTreeMap<PathBuf, SshConfig> {
    let files = arguments.iter().filter(|file| text::read(file).is_ok_and(|text| SshConfig::is(&text)));
    files.filter_map(|file| Some((locate(file), SshConfig::read(file, controller::home().as_deref()).ok()?))).collect()
}

/// When each dynamic source last answered, by its path.
pub fn answered(arguments: &[PathBuf]) -> BTreeMap<PathBuf, Result<Timestamp>> {
    let files = Inventory::sources(arguments, &controller::environment());
    let all = files.iter().enumerate().filter_map(|(at, file)| {
        let dynamic = Dynamic::of(file, &files[..at]).ok()??;
        Some((file.clone(), dynamic.cached().map(|cached| cached.at)))
    });
    all.collect()
}

/// A source and its files.
struct Dynamic {
    source: DynamicSource,
    file: PathBuf,
    cache: Option<PathBuf>,
    /// Its name in messages.
    shown: String,
}

impl Dynamic {
    fn of(path: &Path, earlier: &[PathBuf]) -> Result<Option<Self>> {
        let source = DynamicSource::of(&project::find(path, ""), earlier.iter().map(|path| locate(path)));
        Ok(source.map_err(Error::other)?.map(|source| {
            let file = locate(path);
            Self {
                cache: cache::file(&file, &source.scope()),
                source,
                file,
                shown: escape(&path.display().to_string()),
            }
        }))
    }

    fn cached(&self) -> Result<CachedInventory> {
        self.cache.clone().and_then(CachedInventory::read).ok_or_else(|| {
            let shown = &self.shown;
            Error::other(format!("no cached result for this dynamic inventory; run: refloat hosts -i {shown} --ping"))
        })
    }

    fn recall(&self, tell: NoticePrinter) -> Result<String> {
        let cached = self.cached()?;
        tell(&format!("Using the cached result of {}, {} old.", self.shown, cached.age()));
        Ok(cached.text)
    }

    fn refresh(&self, tell: NoticePrinter) -> Result<String> {
        let mut files = Vec::from_iter((!is_inline(&self.file)).then(|| self.file.clone()));
        if let DynamicSource::Plugin(_, inputs) = &self.source {
            files.extend_from_slice(inputs);
        }
        trust::check(&files, "refloat does not run it").map_err(Error::other)?;
        let last = self.cached().ok().filter(|last| {
            let trusted = || trust::check(std::slice::from_ref(&last.file), "the cached result is ignored");
            self.source.falls_back()
                && trusted().inspect_err(|why| tell(&format!("warning: {}", escape(&why.to_string())))).is_ok()
        });
        let timeout = self.timeout(last.as_ref())?;
        match (self.ask(last.as_ref(), timeout, tell), last) {
            (Ok(text), _) => {
                // the answer counts even if it cannot be cached
                if let Some(file) = &self.cache
                    && let Err(error) = cache::write(file, &text)
                {
                    let why = escape(&format!("{}: {error}", file.display()));
                    tell(&format!("error: cannot cache the output of {} in {why}", self.shown));
                }
                Ok(text)
            }
            (Err(why), Some(last)) => {
                tell(&format!("warning: cannot refresh the inventory {}: {}", self.shown, escape(&why.to_string())));
                tell(&format!(
                    "Using its last answer, {} old ({}). Hosts may have changed since.",
                    last.age(),
                    last.at.rfc3339()
                ));
                Ok(last.text)
            }
            (Err(why), None) => {
                if built_in::is_below(&self.file) {
                    let shown = &self.shown;
                    let text = text::read(&self.file)?;
                    tell(&format!(
                        "{shown} is built in. For another place, write -i {shown},namespace=NAME,context=NAME. For other \
                         settings, save this as a file and name it with -i:\n\n{text}"
                    ));
                }
                Err(Error::other(why))
            }
        }
    }

    fn timeout(&self, last: Option<&CachedInventory>) -> Result<Duration> {
        if let Some(value) = controller::var(TIMEOUT_VARIABLE) {
            let timeout = value.parse::<Dur>().map_err(|error| Error::other(format!("{TIMEOUT_VARIABLE}: {error}")));
            return timeout.map(Duration::from);
        }
        let is_patient = last.is_none() && matches!(self.source, DynamicSource::Program | DynamicSource::Plugin(..));
        Ok(if is_patient { program::TIMEOUT } else { TIMEOUT })
    }

    /// Asks on a thread of its own, since this one reports progress and may be inside an async runtime.
    fn ask(&self, last: Option<&CachedInventory>, timeout: Duration, tell: NoticePrinter) -> error::Result<String> {
        let text = std::thread::scope(|threads| {
            let (running, ended) = mpsc::channel::<()>();
            let asking = threads.spawn(move || {
                let _running = running;
                self.source.ask(&self.file, last.map(|last| last.text.as_str()), timeout, tell)
            });
            if ended.recv_timeout(QUIET) == Err(RecvTimeoutError::Timeout) {
                tell(&format!("Waiting for the inventory {} ({TIMEOUT_VARIABLE}={}s)…", self.shown, timeout.as_secs()));
            }
            asking.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))
        })?;
        if text.len() > MAX_ANSWER {
            return Err(SourceError::TooLarge(MAX_ANSWER >> 20));
        }
        Ok(text)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_program_runs_once_and_holds_up_only_those_who_want_its_output() {
        let outputs = Outputs(Mutex::default());
        let slow = Path::new("/slow");
        let fast = Path::new("/fast");
        let (started, has_started) = mpsc::channel();
        let (end, ends) = mpsc::channel::<()>();
        std::thread::scope(|threads| {
            let first = threads.spawn(|| {
                outputs.get(slow, move || {
                    started.send(()).expect("the test waits");
                    ends.recv().expect("the test ends it");
                    Ok("from the first run".to_owned())
                })
            });
            has_started.recv().expect("it runs");
            let second = threads.spawn(|| outputs.get(slow, || Ok("from a second run".to_owned())));
            // while the slow one still runs
            assert_eq!(outputs.get(fast, || Ok("fast".to_owned())).expect("an output"), "fast");
            end.send(()).expect("it waits");
            for caller in [first, second] {
                assert_eq!(caller.join().expect("no panic").expect("an output"), "from the first run");
            }
        });
    }
}
