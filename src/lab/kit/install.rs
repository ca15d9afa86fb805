//! Writes the files and services of a kit to the seeds of the hosts.

use std::fmt::Write as _;
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;

use super::fields::File;
use super::services;
use super::texts::KitTexts;
use crate::error::LabError;
use crate::files;
use crate::spec::{HostSpec, Isolation};

/// Adds to each `seed.NAME` in a lab's folder, and writes `owners.NAME`.
pub(crate) fn install(dir: &Path, texts: &KitTexts<'_>) -> Result<(), LabError> {
    let kit = texts.kit();
    for host in &texts.spec.hosts {
        let seed = dir.join(format!("seed.{}", host.name));
        for (name, service) in &kit.fields.services {
            if texts.is_for(Some(host), service.hosts.as_ref(), service.when.as_ref())? {
                services::install(&seed, name, service, host, texts)?;
            }
        }
        let mut owners = String::from("1000:1000 /home/ops\n");
        for (path, file) in &kit.fields.files {
            if !texts.is_for(Some(host), file.hosts.as_ref(), file.when.as_ref())? {
                continue;
            }
            let inside = Path::new(path.trim_start_matches('/'));
            folders_above(inside, &seed, &dir.join("seed"))?;
            write(&seed.join(inside), file, host, texts)?;
            let mut users = kit.users().chain([("root", 0), ("ops", 1000)]);
            if let Some((_, id)) = file.owner.as_ref().and_then(|owner| users.find(|(user, _)| *user == owner.value)) {
                let _ = writeln!(owners, "{id}:{id} {}", path.value);
            }
        }
        let owners = if texts.mode == Isolation::Root { &owners } else { "" };
        files::write(&dir.join(format!("owners.{}", host.name)), 0o644, owners)?;
    }
    Ok(())
}

/// Makes the folders that a path needs in a host's seed. It is copied over the seed of all hosts, whose modes must stay.
fn folders_above(path: &Path, seed: &Path, common: &Path) -> Result<(), LabError> {
    let new: Vec<&Path> = path.ancestors().skip(1).filter(|folder| !seed.join(folder).exists()).collect();
    new.into_iter().rev().try_for_each(|folder| {
        let mode = common.join(folder).metadata().map_or(0o755, |meta| meta.permissions().mode() & 0o7777);
        files::folder(&seed.join(folder), mode)
    })
}

fn write(path: &Path, file: &File, host: &HostSpec, texts: &KitTexts<'_>) -> Result<(), LabError> {
    let mode = |usual| file.mode.as_ref().map_or(usual, |mode| mode.0);
    let template = file.template.as_ref().and_then(|name| texts.kit().attached(name));
    match (file.content.as_ref().or(template), &file.link) {
        (Some(text), _) => files::write(path, mode(0o644), &texts.render(text, Some(host))?),
        (None, Some(target)) => files::link(target, path),
        (None, None) => files::folder(path, mode(0o755)),
    }
}
