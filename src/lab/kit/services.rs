//! Writes a service to the disk of a host, for runit or for systemd.

use std::fmt::Write as _;
use std::path::Path;

use super::fields::Service;
use super::texts::KitTexts;
use crate::class::LabManager;
use crate::error::LabError;
use crate::files::{link, write};
use crate::spec::{HostSpec, Isolation};

pub(super) fn install(
    seed: &Path,
    name: &str,
    service: &Service,
    host: &HostSpec,
    texts: &KitTexts<'_>,
) -> Result<(), LabError> {
    let words = shlex::split(&texts.render(&service.command, Some(host))?).filter(|words| !words.is_empty());
    let mut words =
        words.ok_or_else(|| texts.failed(format!("service {name}: expected a program and its arguments")))?;
    if texts.kit().fields.programs.keys().any(|program| program.value == words[0]) {
        words[0].insert_str(0, "/opt/lab/bin/");
    }
    let before = service.before.as_ref().map(|text| texts.render(text, Some(host))).transpose()?;
    let enabled = texts.is_for(Some(host), None, service.enabled.as_ref())?;
    let user = if texts.mode == Isolation::Root { service.user.as_ref().map(|user| user.as_str()) } else { None };
    let start = Start { words, before, user, log: service.log.as_ref().map(|log| log.as_str()) };
    if texts.spec.class == LabManager::Systemd {
        let more = service.systemd.iter().map(|(key, value)| format!("{key}={value}\n"));
        return systemd_unit(seed, name, enabled, &more.fold(start.unit(), |unit, line| unit + &line));
    }
    runit_service(seed, name, &start.script())?;
    link("/usr/bin/sv", &seed.join("etc/init.d").join(name))?;
    if start.log.is_none() {
        runit_service(seed, &format!("{name}/log"), &format!("#!/bin/sh\nexec svlogd /var/log/{name}\n"))?;
        write(&seed.join("var/log").join(name).join("config"), 0o644, "s1000000\nn10\n")?;
    }
    if enabled { Ok(()) } else { write(&seed.join("etc/sv").join(name).join("down"), 0o644, "") }
}

/// The start settings of a service.
struct Start<'a> {
    words: Vec<String>,
    before: Option<String>,
    user: Option<&'a str>,
    log: Option<&'a str>,
}

impl Start<'_> {
    /// The file `run` of runit.
    fn script(&self) -> String {
        let quote =
            |word: &str| if is_plain(word) { word.to_owned() } else { format!("'{}'", word.replace('\'', r"'\''")) };
        let log = self.log.map(|log| format!(">>{} ", quote(log))).unwrap_or_default();
        let before = self.before.as_ref().map(|before| format!("set -e\n{}\n", before.trim_end())).unwrap_or_default();
        let user = self.user.into_iter().flat_map(|user| ["chpst", "-u", user]);
        let words: Vec<String> = user.chain(self.words.iter().map(String::as_str)).map(quote).collect();
        format!("#!/bin/sh\nexec {log}2>&1\n{before}exec {}\n", words.join(" "))
    }

    /// The section `Service` of a unit.
    fn unit(&self) -> String {
        let quote = |word: &str| {
            let escaped = || serde_json::json!(word.replace('%', "%%").replace('$', "$$")).to_string();
            if is_plain(word) { word.to_owned() } else { escaped() }
        };
        let mut text = self.user.map(|user| format!("User={user}\n")).unwrap_or_default();
        text.push_str("Restart=on-failure\nRestartSec=1\n");
        if let Some(log) = self.log {
            let _ = writeln!(text, "StandardOutput=append:{}", log.replace('%', "%%"));
        }
        if let Some(before) = &self.before {
            let _ =
                writeln!(text, "ExecStartPre=+/bin/sh -ec {}", quote(&format!("PATH=/opt/lab/bin:$PATH; {before}")));
        }
        let words: Vec<String> = self.words.iter().map(|word| quote(word)).collect();
        text + "ExecStart=" + &words.join(" ") + "\n"
    }
}

fn is_plain(word: &str) -> bool {
    !word.is_empty() && word.bytes().all(|b| b.is_ascii_alphanumeric() || b"/-_.=:,+".contains(&b))
}

/// Writes the folder of a runit service, or with `SERVICE/log` that of its logger.
pub(crate) fn runit_service(seed: &Path, name: &str, run: &str) -> Result<(), LabError> {
    let folder = seed.join("etc/sv").join(name);
    write(&folder.join("run"), 0o755, run)?;
    // in /run, which is empty after a power-off
    link(&format!("/run/runit/supervise.{}", name.replace('/', ".")), &folder.join("supervise"))?;
    if name.contains('/') { Ok(()) } else { link(&format!("../sv/{name}"), &seed.join("etc/service").join(name)) }
}

/// Writes a unit with this section `Service`.
pub(crate) fn systemd_unit(seed: &Path, name: &str, enabled: bool, service: &str) -> Result<(), LabError> {
    let units = seed.join("etc/systemd/system");
    let text = format!("[Unit]\nDescription={name}\n\n[Service]\n{service}\n[Install]\nWantedBy=multi-user.target\n");
    write(&units.join(format!("{name}.service")), 0o644, &text)?;
    if enabled {
        link(&format!("../{name}.service"), &units.join(format!("multi-user.target.wants/{name}.service")))?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn arguments_stay_words_for_both_managers() {
        let words = ["db", "--dir=/a", "it's 5% of $HOME", ""].map(str::to_owned).to_vec();
        let start = Start { words, before: None, user: Some("db"), log: None };
        assert!(start.script().ends_with("exec chpst -u db db --dir=/a 'it'\\''s 5% of $HOME' ''\n"));
        assert!(start.unit().ends_with("ExecStart=db --dir=/a \"it's 5%% of $$HOME\" \"\"\n"));
    }
}
