//! `refloat doctor`: checks that this machine can run runbooks and labs, and suggests the packages to install.

use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::Duration;

use clap::Args;

use crate::args::{CommonArgs, OutputFormat};
use crate::ui::{print, space};
use crate::{env, runtime};
use refloat_base::clock::{Clock as _, SystemClock, Timestamp};
use refloat_base::exit::Exit;
use refloat_base::process;
use refloat_controller as controller;
use refloat_discovery as discovery;
use refloat_event::{RunMode, Verdict};
use refloat_exec as exec;
use refloat_inventory::Inventory;
use refloat_journal::{ListFilter, ListedRun, file_system};
use refloat_lab::{self as lab, Isolation, Kit, LabManager, MissingPrerequisite};
use refloat_report::space::SpaceShortage;
use refloat_report::{escape, wrap};

#[derive(Args, Debug)]
pub struct DoctorArgs {
    /// Check the age of this inventory too: a file, a folder or a program; repeatable.
    #[arg(short, long, value_name = "FILE")]
    pub inventory: Vec<PathBuf>,
}

/// The start of the name of a kit's finding.
const KIT: &str = "kit ";

/// An inventory that has not changed for so long may name hosts that are gone.
const OLD: Duration = Duration::from_hours(24 * 180);

struct Finding {
    what: String,
    /// The result, or the problem and its fix.
    found: Result<String, String>,
    /// The Debian packages that provide the missing programs.
    packages: Vec<String>,
    /// Whether only the drills of one system need it.
    is_optional: bool,
}

impl Finding {
    fn new(what: &str, found: Result<String, String>) -> Self {
        Self { what: what.to_owned(), found, packages: Vec::new(), is_optional: false }
    }

    fn is_missing(&self) -> bool {
        self.found.is_err() && !self.is_optional
    }

    /// `found` if no program is missing.
    fn of_programs(what: &str, missing: &[MissingPrerequisite], found: impl Into<String>) -> Self {
        let found = if missing.is_empty() { Ok(found.into()) } else { Err(lab::missing_words(missing)) };
        Self { packages: lab::packages(missing), ..Self::new(what, found) }
    }
}

pub fn run(args: &DoctorArgs, common: &CommonArgs) -> Exit {
    let mut runs = vec![ssh(), agent(), state(common), state_files(common), files(), processes()];
    runs.extend(room(common));
    runs.extend(kept(common).into_iter().flatten());
    runs.extend((!args.inventory.is_empty()).then(|| inventory(&args.inventory)));
    let purposes = [("runbooks", runs), ("labs", labs())];
    let all = || purposes.iter().flat_map(|(purpose, findings)| findings.iter().map(move |one| (purpose, one)));
    match common.output {
        OutputFormat::Json => {
            let row = |(purpose, one): (&&str, &Finding)| {
                let (Ok(text) | Err(text)) = &one.found;
                serde_json::json!({
                    "what": one.what, "ok": one.found.is_ok(), "found": text, "for": purpose, "packages": one.packages,
                    "optional": one.is_optional,
                })
            };
            print::json(&all().map(row).collect());
        }
        OutputFormat::Text => {
            let look = print::look();
            print(&purposes, look.width < usize::MAX && common.verbose == 0, look.width);
            sayln!("\n{}", verdict(&purposes[0].1, &purposes[1].1));
        }
    }
    if all().any(|(_, one)| one.is_missing()) { Exit::Failed } else { Exit::Ok }
}

/// `folds`: the kits that ask nothing of the person share two rows.
fn print(purposes: &[(&str, Vec<Finding>)], folds: bool, width: usize) {
    let row = |mark: &str, what: &str, text: &str| {
        let lead = format!("  {mark:7}  {what:12}  ");
        let lines = wrap(text, width.saturating_sub(lead.len()));
        outln!("{lead}{}", lines.join(&format!("\n{}", " ".repeat(lead.len()))));
    };
    for (purpose, findings) in purposes {
        outln!("Needed for {purpose}:");
        let (kits, others): (Vec<_>, Vec<_>) =
            findings.iter().partition(|one| folds && one.what.starts_with(KIT) && !one.is_missing());
        for one in others {
            let (mark, text) = match &one.found {
                Ok(text) => ("ok", text.clone()),
                Err(text) if !one.is_optional => ("missing", text.clone()),
                Err(text) if one.packages.is_empty() => ("absent", format!("only its drills need {text}")),
                Err(text) => ("absent", format!("only its drills need {text}; packages: {}", one.packages.join(" "))),
            };
            row(mark, &one.what, &text);
        }
        for (mark, is_there, more) in [("ok", true, ""), ("absent", false, "; -v says what their drills need")] {
            let names = kits.iter().filter(|kit| kit.found.is_ok() == is_there).map(|kit| &kit.what[KIT.len()..]);
            let names: Vec<&str> = names.collect();
            if !names.is_empty() {
                row(mark, "kits", &(names.join(", ") + more));
            }
        }
    }
    let needed = purposes.iter().flat_map(|(_, all)| all).filter(|one| !one.is_optional);
    let mut packages: Vec<String> = needed.flat_map(|one| one.packages.clone()).collect();
    packages.sort_unstable();
    packages.dedup();
    if !packages.is_empty() {
        let sudo = if lab::is_root() { "" } else { "sudo " };
        outln!("\nInstall what is missing:\n  {sudo}apt-get install {}", packages.join(" "));
    }
}

fn verdict(runbooks: &[Finding], labs: &[Finding]) -> String {
    let missing = |all: &[Finding]| {
        let names: Vec<&str> = all.iter().filter(|one| one.is_missing()).map(|one| one.what.as_str()).collect();
        (!names.is_empty()).then(|| names.join(", "))
    };
    match (missing(runbooks), missing(labs)) {
        (Some(names), _) => format!("✗ Not ready to run runbooks. See above: {names}."),
        (None, Some(names)) => format!("! Ready to run runbooks, but not all labs. See above: {names}."),
        (None, None) => "✓ Ready to run runbooks and labs.".to_owned(),
    }
}

fn ssh() -> Finding {
    let Some(program) = process::find("ssh", &controller::path()) else {
        return Finding {
            packages: vec!["openssh-client".to_owned()],
            ..Finding::new("ssh", Err("not in PATH".to_owned()))
        };
    };
    let asked = process::blocking(program).arg("-V").stderr(Stdio::piped()).output();
    let version = asked.map(|output| String::from_utf8_lossy(&output.stderr).trim().to_owned());
    Finding::new("ssh", version.map_err(|error| format!("ssh does not start: {error}")))
}

fn agent() -> Finding {
    let found = match controller::var("SSH_AUTH_SOCK") {
        Some(socket) if Path::new(&socket).exists() => Ok(socket),
        Some(socket) => Err(format!("SSH_AUTH_SOCK is {socket}, which does not exist: eval $(ssh-agent) && ssh-add")),
        None => Ok("none; only keys without a passphrase work".to_owned()),
    };
    Finding::new("ssh agent", found)
}

fn state(common: &CommonArgs) -> Finding {
    if let Some(location) = env::location(common).ok().filter(|location| location.store.is_some()) {
        let opened = refloat_journal::Journal::read_at(&location).map_err(|error| error.to_string());
        return Finding::new("store", opened.map(|_| location.to_string()));
    }
    let found = env::state(common).map_err(|error| error.to_string()).and_then(|folder| {
        if !folder.exists() {
            return Ok(format!("{} (the first run creates it)", folder.display()));
        }
        let clock = std::sync::Arc::new(SystemClock::default());
        match refloat_journal::Journal::open(&folder, clock, refloat_base::secret::Redactor::default()) {
            Ok(journal) => Ok(journal.path().display().to_string()),
            Err(error) => Err(error.to_string()),
        }
    });
    Finding::new("state folder", found)
}

/// A finding only if the journal is running out of space.
fn room(common: &CommonArgs) -> Option<Finding> {
    let journal = refloat_journal::Journal::read_at(&env::location(common).ok()?).ok()?;
    let shortage = runtime::block_on(space::shortage(&journal)).ok()??;
    Some(Finding::new("space", Err(format!("{}. {}", shortage.what, SpaceShortage::ADVICE))))
}

/// Finds the files that hosts keep for runs that have not ended well. No later run frees them.
fn kept(common: &CommonArgs) -> Option<Vec<Finding>> {
    let journal = refloat_journal::Journal::read_at(&env::location(common).ok()?).ok()?;
    let findings = async {
        let runs = journal
            .list(&ListFilter { mode: Some(RunMode::Run), drill: Some(false), ..ListFilter::default() })
            .await
            .ok()?;
        let is_open = |run: &&ListedRun| run.verdict != Some(Verdict::Recovered) || !run.duties.is_empty();
        let mut findings = Vec::new();
        for run in runs.iter().filter(is_open).filter(|run| !run.untouched && run.state != ListedRun::RUNNING) {
            let kept = journal.summary(&run.run).await.ok().and_then(|summary| exec::kept(&summary.state));
            findings.extend(kept.map(|kept| Finding::new("backups", Ok(escape(&format!("{}: {kept}", run.runbook))))));
        }
        Some(findings)
    };
    runtime::block_on(findings).ok()?
}

/// Checks the journal's file system, which must support locking and flushing.
fn state_files(common: &CommonArgs) -> Finding {
    let existing = |folder: PathBuf| folder.ancestors().find(|folder| folder.exists()).map(Path::to_owned);
    let found = env::state(common).map_err(|error| error.to_string()).and_then(|folder| {
        let Some(there) = existing(std::path::absolute(&folder).unwrap_or(folder)) else {
            return Ok("unknown".to_owned());
        };
        file_system(&there).map_err(|error| error.to_string())
    });
    Finding::new("file system", found)
}

fn files() -> Finding {
    let limit = rustix::process::getrlimit(rustix::process::Resource::Nofile);
    let found = match limit.maximum {
        Some(hard) if hard < 1024 => Err(format!("at most {hard}; 50 hosts need 1024: ulimit -Hn 4096")),
        Some(hard) => Ok(format!("at most {hard}")),
        None => Ok("no limit".to_owned()),
    };
    Finding::new("open files", found)
}

/// Each host needs an ssh process here.
fn processes() -> Finding {
    let limit = rustix::process::getrlimit(rustix::process::Resource::Nproc);
    let found = match limit.current {
        Some(now) if now < 512 => Err(format!("at most {now}; 50 hosts need 512: ulimit -u 2048")),
        Some(now) => Ok(format!("at most {now}")),
        None => Ok("no limit".to_owned()),
    };
    Finding::new("processes", found)
}

fn inventory(paths: &[PathBuf]) -> Finding {
    let now = SystemClock::default().now();
    // a dynamic inventory changes rarely, its answer often
    let mut answered = discovery::answered(paths);
    let age = |path: &PathBuf| {
        let written = match answered.remove(path) {
            Some(answered) => answered,
            None if discovery::is_inline(path) => Ok(now),
            None => std::fs::metadata(path).map(|meta| Timestamp(meta.mtime() * 1_000)),
        };
        written.map(|written| now.since(written)).map_err(|error| format!("{}: {error}", path.display()))
    };
    let ages: Result<Vec<Duration>, String> =
        Inventory::files(paths, &controller::environment()).iter().map(age).collect();
    let found = ages.and_then(|ages| {
        let days = |age: Duration| age.as_secs() / 86_400;
        match ages.into_iter().min() {
            None => Err("it has no files: refloat hosts -i INVENTORY".to_owned()),
            Some(age) if age > OLD => Err(format!(
                "last changed {} days ago; do these hosts still exist? refloat hosts -i {} --ping",
                days(age),
                paths[0].display()
            )),
            Some(age) => Ok(format!("last changed {} days ago", days(age))),
        }
    });
    Finding::new("inventory", found)
}

/// The hosts of a lab, and what each kit runs on them.
fn labs() -> Vec<Finding> {
    let machine = env::machine();
    let mode = lab::best_mode();
    let hosts = match mode {
        Isolation::Root => "namespaces, as root",
        Isolation::User => "namespaces, as an ordinary user",
        Isolation::Loopback => {
            "namespaces are forbidden here: labs are sshds on loopback addresses, and drills do not work"
        }
    };
    let mut findings = vec![Finding::of_programs("lab", &lab::needs(&machine.path, mode, LabManager::Runit), hosts)];
    // kits that need the same programs have one line
    let mut seen = vec![(Vec::new(), Vec::new())];
    for (name, kit) in Kit::all() {
        let what = format!("{KIT}{name}");
        let Some(kit) = kit else {
            findings.push(Finding::new(&what, Err("it has errors: refloat validate".to_owned())));
            continue;
        };
        let needs = (kit.missing(&machine), kit.origins(&machine));
        if !seen.contains(&needs) {
            let finding = Finding::of_programs(&what, &needs.0, needs.1.join(", "));
            findings.push(Finding { is_optional: kit.is_optional(), ..finding });
            seen.push(needs);
        }
    }
    findings
}
