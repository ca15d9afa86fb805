//! The engine's settings of one host, put together from the layers.

use std::path::{Path, PathBuf};

use indexmap::IndexMap;

use super::file::ConnectEntry;
use super::layers::Words;
use super::model::{ConnectSettings, Via};
use super::privilege;
use refloat_base::diag::Diagnostics;
use refloat_text::{OneOrMany, Sp};

/// Settings by name. Paths are resolved against the folder of the file that gives them.
pub(super) fn settings(entry: &ConnectEntry, folder: &Path, diags: &Diagnostics) -> IndexMap<String, Words> {
    let mut all = IndexMap::new();
    let mut put = |name: &str, words: Sp<Vec<String>>| {
        all.insert(name.to_owned(), Words(words));
    };
    if let Some(via) = &entry.via {
        put("via", via.map(|via| vec![via_name(via).to_owned()]));
    }
    check_user(entry.user.as_ref(), diags);
    if let Some(manager) =
        entry.service_manager.as_ref().filter(|m| !matches!(m.as_str(), "systemd" | "runit" | "openrc"))
    {
        let message = format!("expected `systemd`, `runit` or `openrc`, found `{}`", manager.value);
        diags.error("wrong-value", manager.span, message);
    }
    check_port(entry.port.as_ref(), diags);
    if let Some(port) = &entry.port {
        put("port", port.map(|port| vec![port.to_string()]));
    }
    if let Some(drill) = &entry.drill {
        put("drill", drill.map(|drill| vec![drill.to_string()]));
    }
    let texts = [
        ("user", &entry.user),
        ("service_manager", &entry.service_manager),
        ("path", &entry.path),
        ("shell", &entry.shell),
    ];
    for (name, text) in texts {
        if let Some(text) = text {
            put(name, text.clone().map(|text| vec![text]));
        }
    }
    if let Some(file) = &entry.ssh_config {
        if file.starts_with('~') {
            diags
                .error("home-path", file.span, "`~` is not supported here")
                .help("use an absolute path, or one relative to this file");
        }
        put("ssh_config", file.clone().map(|file| vec![folder.join(file).display().to_string()]));
    }
    if let Some(file) = &entry.identity {
        // ssh expands `~` itself, for the user that runs it
        let whole = |file: String| if file.starts_with('~') { file } else { folder.join(file).display().to_string() };
        put("identity", file.clone().map(|file| vec![whole(file)]));
    }
    if let Some(options) = &entry.ssh_options {
        put("ssh_options", split(options, diags));
    }
    if let Some(command) = &entry.command {
        let words = split(command, diags);
        if words.is_empty() && !command.value.0.is_empty() {
            diags.error("bad-command", command.span, "the command is empty");
        }
        put("command", words);
    }
    for (name, text) in super::services::flat(&entry.services, diags) {
        put(&name, text.map(|text| vec![text]));
    }
    all.extend(privilege::settings(entry, diags));
    all
}

/// The words of a list, or of one line as a shell splits it.
fn split(written: &Sp<OneOrMany<Sp<String>>>, diags: &Diagnostics) -> Sp<Vec<String>> {
    let words = match written.value.0.as_slice() {
        [line] => shlex::split(line).unwrap_or_else(|| {
            diags.error("bad-command", written.span, "missing closing quote");
            vec![line.value.clone()]
        }),
        words => words.iter().map(|word| word.value.clone()).collect(),
    };
    Sp::new(words, written.span)
}

/// A login goes into ssh's command line.
pub(super) fn check_user(user: Option<&Sp<String>>, diags: &Diagnostics) {
    let plain = |b: u8| b.is_ascii_alphanumeric() || b"_.@+-\\".contains(&b);
    let right =
        |user: &str| user.contains("{{") || !user.is_empty() && !user.starts_with('-') && user.bytes().all(plain);
    if let Some(user) = user.filter(|user| !right(user)) {
        diags.error("wrong-value", user.span, format!("expected a user name, found `{}`", user.value));
    }
}

/// Nothing listens on port 0.
pub(super) fn check_port(port: Option<&Sp<u16>>, diags: &Diagnostics) {
    if let Some(port) = port.filter(|port| port.value == 0) {
        let message = "expected a whole number from 1 to 65535, found 0";
        diags.error("out-of-range", port.span, message);
    }
}

const fn via_name(via: Via) -> &'static str {
    match via {
        Via::Ssh => "ssh",
        Via::Local => "local",
        Via::Exec => "exec",
    }
}

/// The typed form. The words were typed before they were layered.
pub(super) fn typed(settings: &IndexMap<String, Words>, fill: impl Fn(&Sp<String>) -> String) -> ConnectSettings {
    let words = |name: &str| settings.get(name).map(|words| &words.0);
    let one = |name: &str| words(name).and_then(|w| w.value.first().map(|text| fill(&Sp::new(text.clone(), w.span))));
    let all = |name: &str| {
        words(name).map_or_else(Vec::new, |w| w.value.iter().map(|word| fill(&Sp::new(word.clone(), w.span))).collect())
    };
    ConnectSettings {
        via: match one("via").as_deref() {
            Some("local") => Via::Local,
            Some("exec") => Via::Exec,
            _ => Via::Ssh,
        },
        command: all("command"),
        port: one("port").and_then(|port| port.parse().ok()),
        user: one("user"),
        ssh_config: one("ssh_config").map(PathBuf::from),
        identity: one("identity").map(PathBuf::from),
        ssh_options: all("ssh_options"),
        service_manager: one("service_manager"),
        services: super::services::typed(
            settings.iter().filter_map(|(key, words)| Some((key.as_str(), words.0.first()?.as_str()))),
        ),
        path: one("path"),
        shell: one("shell"),
        drill: one("drill").as_deref() == Some("true"),
        privilege: privilege::typed(settings, &fill),
    }
}
