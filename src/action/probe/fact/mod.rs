//! The probes of [`refloat_facts`]. A fact always has a result; with an `error`, its empty fields are unknown.

mod described;
mod model;
mod reader;

pub use described::check_described;
pub use model::{
    CertificateFields, EtcdLogFields, FACTS, FactProbe, LastExitFields, LaunchFields, RaftLogFields, SettingsFields,
    VolumeFields,
};

use std::time::Duration;

use serde::Serialize;
use serde_json::{Value as Json, json};

use self::reader::Reader;
use super::answer::{Asking, ProbeError, ProbeResult};
use super::valid;
use crate::login::StepLogin;
use crate::words::{clip, visible};
use refloat_facts::disk::HostFiles;
use refloat_facts::launch::LaunchSubject;
use refloat_facts::settings::{BlocksQuery, SettingsQuery};
use refloat_facts::{ReadFailure, certificate, etcd, last_exit, launch, raft, settings, volume};
use refloat_template::{EvalError, Plain, Scope, Text, Value};
use refloat_transport::{DialResult, HostReader};

pub(super) async fn ask(
    fact: &FactProbe,
    Asking { probe, look, login, scope }: Asking<'_>,
) -> Result<ProbeResult, ProbeError> {
    let subject = fact.subject().map(|text| text.render(scope).and_then(visible)).transpose()?.unwrap_or_default();
    let subject = match fact {
        FactProbe::Launch(_) | FactProbe::Settings(_) | FactProbe::LastExit(_) => valid::name(subject)?,
        FactProbe::Certificate(CertificateFields { path: None, .. }) => valid::port(subject)?,
        _ => valid::path(subject)?,
    };
    let mut result = if look.is_simulated() {
        // fail as a real host would on a text that cannot be rendered
        fact.texts().into_iter().try_for_each(|text| optional(Some(text), scope).map(drop))?;
        let answer = login.script(look, probe.timeout, ("fact", ""), &[fact.key(), &subject]).await?;
        let (described, free) = serde_json::from_slice(&answer.stdout).unwrap_or((None, 0));
        described::complete(fact, &subject, described, free)
    } else {
        let host = Reader::new(look, login, probe.timeout);
        let result = read(fact, &subject, &host, scope).await?;
        host.finish()?;
        result
    };
    let secrets = take_secrets(fact, &mut result);
    let (success, verdict) = verdict(fact, &result);
    look.fact(&format!("{} {subject}", fact.key()), &result);
    let seen = format!("{} {subject}: {}", fact.words().0, clip(&verdict));
    Ok(ProbeResult { result: value(&result, &secrets), success, seen, lack: None, is_private: false })
}

/// The last exit of a service, outside a probe. A simulated host tells none.
pub(crate) async fn last_exit_of(
    look: &dyn HostReader,
    login: &StepLogin,
    service: &str,
    timeout: Duration,
) -> last_exit::LastExit {
    if look.is_simulated() {
        return last_exit::LastExit::default();
    }
    last_exit::read(&Reader::new(look, login, timeout), service, None).await
}

/// Reads a fact from a real host.
async fn read(fact: &FactProbe, subject: &str, host: &Reader<'_>, scope: &dyn Scope) -> Result<Json, ProbeError> {
    let text = |text: &Option<Text<Plain>>| optional(text.as_ref(), scope);
    let path = |path: &Option<Text<Plain>>| text(path)?.map(valid::path).transpose();
    Ok(match fact {
        FactProbe::Launch(LaunchFields { program, service, except, next_start }) => {
            let subject = LaunchSubject {
                service: text(service)?,
                programs: all(program, scope)?,
                except: except.to_vec(),
                next_start: *next_start,
                with_disabled: false,
            };
            json(launch::find(host, &subject).await.first())
        }
        FactProbe::Settings(asked) => {
            let service = text(&asked.service)?;
            let programs = all(&asked.program, scope)?;
            let query = query(asked, all(&asked.default_files, scope)?);
            let except = asked.except.to_vec();
            let with_disabled = query.prefer.is_some();
            let subject = LaunchSubject { service, programs, except, next_start: asked.next_start, with_disabled };
            let launches = launch::find(host, &subject).await;
            json(settings::read(host, launches, &query).await)
        }
        FactProbe::Volume(VolumeFields { user, .. }) => json(volume::read(host, subject, text(user)?.as_deref()).await),
        FactProbe::Certificate(CertificateFields { path: Some(_), .. }) => {
            json(certificate::in_file(host, subject).await)
        }
        FactProbe::Certificate(CertificateFields { server_name, .. }) => {
            let address = if subject.contains(':') { subject.to_owned() } else { format!("127.0.0.1:{subject}") };
            json(served(host, &address, text(server_name)?.as_deref()).await?)
        }
        FactProbe::LastExit(LastExitFields { log, .. }) => {
            json(last_exit::read(host, subject, text(log)?.as_deref()).await)
        }
        FactProbe::RaftLog(RaftLogFields { state_file, checksums, tail, applied, .. }) => {
            let extent = if *tail { raft::LogExtent::Tail } else { raft::LogExtent::Whole };
            let mut log = match path(state_file)?.as_deref() {
                Some(file) if *applied => raft::read_applied(&HostFiles(host), subject, file).await,
                file => raft::read(&HostFiles(host), subject, file, extent).await,
            };
            if !checksums {
                log.checksums.clear();
            }
            on_volume(fact, json(log), volume::unmounted(host, &[subject]).await)
        }
        FactProbe::EtcdLog(EtcdLogFields { wal, .. }) => {
            let wal = path(wal)?;
            let log = json(etcd::read(&HostFiles(host), subject, wal.as_deref()).await);
            let folders: Vec<&str> = [subject].into_iter().chain(wal.as_deref()).collect();
            on_volume(fact, log, volume::unmounted(host, &folders).await)
        }
    })
}

fn json(fact: impl Serialize) -> Json {
    serde_json::to_value(fact).unwrap_or_else(|error| json!({ "error": error.to_string() }))
}

/// Renders the text of an optional key. Null and an empty string count as not given.
fn optional(text: Option<&Text<Plain>>, scope: &dyn Scope) -> Result<Option<String>, EvalError> {
    let rendered = text.map(|text| text.render_unless_null(scope)).transpose()?.flatten();
    Ok(rendered.map(visible).transpose()?.filter(|text| !text.is_empty()))
}

fn all(texts: &[Text<Plain>], scope: &dyn Scope) -> Result<Vec<String>, EvalError> {
    texts.iter().filter_map(|text| optional(Some(text), scope).transpose()).collect()
}

fn query(asked: &SettingsFields, default_files: Vec<String>) -> SettingsQuery {
    let keys = |keys: &model::Keys| -> settings::SettingKeys {
        keys.iter().map(|(name, sources)| (name.value.clone(), sources.to_vec())).collect()
    };
    let blocks = asked.blocks.iter().map(|(name, block)| {
        let [at, keys, switches, paths] =
            [&block.at, &block.keys, &block.switches, &block.paths].map(|all| all.to_vec());
        (name.value.clone(), BlocksQuery { at, keys, switches, paths })
    });
    SettingsQuery {
        files: asked.files.to_vec(),
        default_files,
        inline: asked.inline.to_vec(),
        files_only: asked.files_only,
        keys: keys(&asked.keys).into_iter().chain(keys(&asked.secrets)).collect(),
        switches: keys(&asked.switches),
        paths: keys(&asked.paths),
        lists: keys(&asked.lists),
        blocks: blocks.collect(),
        prefer: asked.prefer.as_ref().map(|name| name.value.clone()),
    }
}

/// The certificate that an address serves to the host.
async fn served(host: &Reader<'_>, address: &str, name: Option<&str>) -> Result<certificate::Certificate, ProbeError> {
    let late = || ReadFailure(format!("{address}: no answer"));
    let der = match host.look.connection(address, true, host.left()).await? {
        DialResult::Open(stream) => {
            let handshake = certificate::from_handshake(stream, address, name);
            tokio::time::timeout(host.left() / 2, handshake).await.unwrap_or_else(|_| Err(late()))
        }
        DialResult::Forbidden(_) => certificate::from_openssl(host, address, name).await,
        DialResult::Refused => Err(ReadFailure(format!("{address}: connection refused"))),
        DialResult::Silent => Err(late()),
        DialResult::Failed(why) => Err(ReadFailure(format!("{address}: {why}"))),
    };
    Ok(certificate::judged(host, address, der).await)
}

fn not_mounted(point: &str) -> String {
    format!("{point} is not mounted")
}

/// Adds the state of its volume to a log. Whatever lies below a mount point that is not mounted, it is not the log.
fn on_volume(fact: &FactProbe, mut log: Json, unmounted: Result<Option<String>, ReadFailure>) -> Json {
    let (error, point) = match unmounted {
        Ok(Some(point)) => (not_mounted(&point), Some(point)),
        Err(ReadFailure(why)) if log["state"] != "unknown" => (why, None),
        Ok(None) | Err(_) => {
            log["unmounted"] = Json::Null;
            return log;
        }
    };
    let mut unknown: Json = fact.fields().iter().map(|field| (*field, Json::Null)).collect();
    (unknown["state"], unknown["error"], unknown["unmounted"]) = ("unknown".into(), error.into(), point.into());
    unknown
}

/// Replaces the secrets among settings, and returns them by name.
fn take_secrets(fact: &FactProbe, result: &mut Json) -> Vec<(String, String)> {
    let FactProbe::Settings(settings) = fact else { return Vec::new() };
    let secret = |name: &String| match result["values"].get_mut(name)? {
        Json::String(text) => Some((name.clone(), std::mem::replace(text, "a secret".to_owned()))),
        _ => None,
    };
    settings.secrets.keys().map(|name| &name.value).filter_map(secret).collect()
}

/// Whether a guard without `that` holds, and the finding in a few words.
fn verdict(fact: &FactProbe, result: &Json) -> (bool, String) {
    let text = |field: &str| result[field].as_str();
    let is = |field: &str| result[field] == true;
    let fails = |why: String| (false, why);
    if let Some(error) = text("error").or(text("damage")) {
        return fails(error.to_owned());
    }
    match fact {
        FactProbe::Launch(_) if is("running") => (true, "it runs".to_owned()),
        FactProbe::Launch(_) => fails(if is("found") { "it is stopped" } else { "no process or service" }.to_owned()),
        FactProbe::Settings(_) => (true, "read".to_owned()),
        FactProbe::Volume(_) => match (text("unmounted"), text("broken_link"), text("denied")) {
            (Some(point), ..) => fails(not_mounted(point)),
            (_, Some(link), _) => fails(format!("{link} is a link to nothing")),
            (.., Some(file)) => fails(format!("its user cannot read {file}")),
            _ if !is("writable") => fails("it is read-only".to_owned()),
            _ => (true, format!("{} MiB free", result["free_bytes"].as_u64().unwrap_or(0) >> 20)),
        },
        FactProbe::Certificate(_) => {
            let [from, to] = ["not_before", "not_after"].map(|field| text(field).unwrap_or("?"));
            (
                is("valid"),
                if is("expired") { format!("it expired at {to}") } else { format!("valid from {from} to {to}") },
            )
        }
        FactProbe::LastExit(_) if is("failed") => fails(text("reason").unwrap_or("it failed").to_owned()),
        FactProbe::LastExit(_) => (true, "no failure".to_owned()),
        FactProbe::RaftLog(_) | FactProbe::EtcdLog(_) if text("state") == Some("read") => {
            (true, format!("term {}, index {}", result["term"], result["index"]))
        }
        FactProbe::RaftLog(_) | FactProbe::EtcdLog(_) => fails("it is empty".to_owned()),
    }
}

/// The result as expressions see it. With an error, its empty fields are unknown, and so are the empty settings.
fn value(result: &Json, secrets: &[(String, String)]) -> Value {
    let known = |json: &Json| match (result["error"].as_str(), json) {
        (Some(why), Json::Null) => Value::unasked(why),
        _ => Value::from_json(json),
    };
    let setting = |(name, json): (&String, &Json)| match secrets.iter().find(|(secret, _)| secret == name) {
        Some((_, text)) => (name.clone(), Value::secret(text)),
        None => (name.clone(), known(json)),
    };
    let field = |(name, json): (&String, &Json)| match (name.as_str(), json) {
        ("launch", _) => (name.clone(), value(json, &[])),
        ("values", Json::Object(values)) => (name.clone(), Value::map(values.iter().map(setting))),
        // these say what was found, so null is known
        ("damage" | "unmounted", Json::Null) if result.get("state").is_some() => (name.clone(), Value::Null),
        _ => (name.clone(), known(json)),
    };
    Value::map(result.as_object().into_iter().flatten().map(field))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn fields_match_the_readers() {
        let results = [
            json(launch::Launch::default()),
            json(settings::FoundSettings::default()),
            json(volume::Volume::default()),
            json(certificate::Certificate::default()),
            json(last_exit::LastExit::default()),
            json(raft::RaftLog::default()),
            json(etcd::EtcdLog::default()),
        ];
        for ((key, fields), mut result) in FACTS.iter().zip(results) {
            if key.ends_with("_log") {
                result["unmounted"] = Json::Null;
            }
            assert_eq!(result.as_object().unwrap().keys().collect::<Vec<_>>(), *fields, "{key}");
        }
    }
}
