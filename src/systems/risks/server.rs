//! The risks of one server: its certificates, its disk, and its next start.

use futures_util::future::{OptionFuture, join_all};

use super::certificates::{self, TlsFiles};
use super::cluster::Compared;
use super::{Code, Risks};
use crate::examine;
use crate::host::{Answer, Host, Printed, Script, Service, ask_if};
use crate::text::distinct;
use crate::validator::Validator;
use crate::words::risks::{Found, Unchecked};
use refloat_facts::certificate::Certificate;
use refloat_facts::settings::Settings;
use refloat_facts::volume::Volume;

/// A disk with no more than this share of free bytes or inodes is nearly full.
const LOW_PERCENT: u64 = 10;
/// The time limit of each question. A risk must not hold up the diagnosis of a host that hangs.
pub const SECONDS: u64 = 5;
const ABSENT: Script = Script { name: "absent.sh", text: include_str!("absent.sh") };

/// A server, as the survey has read it.
pub struct Server<'a> {
    pub host: Host<'a>,
    pub runs: bool,
    /// Why some of its settings are unknown.
    pub unread: Option<String>,
    /// The mistake that keeps a file of its settings from being parsed.
    pub malformed: Option<String>,
    /// The services that start it at boot; none if another program does.
    pub services: Vec<String>,
    /// The folder of its data, with its volume.
    pub data: Option<(String, Volume)>,
    pub tls: Vec<TlsFiles>,
    /// The certificate that it serves, which may be older than its file.
    pub served: Option<Certificate>,
    pub validator: Option<Validator>,
    /// The values that must equal those of the other servers.
    pub compared: Vec<Compared>,
}

impl<'a> Server<'a> {
    /// Takes what the fact `settings` tells of every product.
    pub fn new(host: &Host<'a>, settings: &Settings) -> Self {
        let launch = &settings.launch;
        let boots = matches!(launch.supervisor.as_deref(), Some("systemd" | "runit" | "openrc"));
        Self {
            host: host.within(SECONDS),
            runs: launch.running == Some(true),
            unread: settings.error.clone(),
            malformed: settings.malformed.clone(),
            services: Vec::from_iter(launch.service.clone().filter(|_| boots)),
            data: None,
            tls: Vec::new(),
            served: None,
            validator: None,
            compared: Vec::new(),
        }
    }

    /// Why its settings cannot rule a risk out.
    pub fn doubt(&self) -> Option<Unchecked> {
        if self.host.is_up() { self.unread.clone().map(Unchecked::Failed) } else { Some(Unchecked::Silent) }
    }
}

/// The answers of a host. `None` was not asked.
#[derive(Default)]
pub struct Answers {
    /// By file.
    pub certificates: Vec<(String, Certificate)>,
    services: Vec<Answer<Service>>,
    absent: Option<Answer<String>>,
    validated: Option<Answer<Printed>>,
}

/// Only a server that runs is asked about its next start. One that is stopped may be fenced, and has its causes.
pub(super) async fn read(it: &Server<'_>) -> Answers {
    let host = &it.host;
    if !host.is_up() {
        return Answers::default();
    }
    let certificate = async |file: String| {
        let found = examine::certificate(host, Some(&file)).await.unwrap_or_default();
        (file, found)
    };
    let certificates = distinct(it.tls.iter().flat_map(|tls| [&tls.cert, &tls.ca]).flatten());
    let files = distinct(it.tls.iter().flat_map(|tls| [&tls.cert, &tls.key, &tls.ca]).flatten());
    let files: Vec<&str> = files.iter().map(String::as_str).collect();
    let (certificates, services, absent, validated) = tokio::join!(
        join_all(certificates.into_iter().map(certificate).collect::<Vec<_>>()),
        join_all(it.services.iter().filter(|_| it.runs).map(|name| host.service(name)).collect::<Vec<_>>()),
        ask_if(it.runs && !files.is_empty(), host.script(ABSENT, &files)),
        OptionFuture::from(it.validator.as_ref().filter(|_| it.runs).map(|validator| validator.ask(host))),
    );
    Answers { certificates, services, absent: absent.map(|it| it.and_then(Printed::text)), validated }
}

pub(super) fn judge(it: &Server<'_>, answers: &Answers, risks: &mut Risks) {
    let name = [it.host.name];
    certificates::judge(it, &answers.certificates, risks);
    if let Some((folder, volume)) = &it.data {
        disk(it, folder, volume, risks);
    }
    if !it.runs {
        let why = it.doubt().unwrap_or(Unchecked::Stopped);
        return risks.doubt(&[Code::StartWouldFail, Code::NotEnabled], name, &why);
    }
    match next_start(it, answers) {
        Ok(found) => found.into_iter().for_each(|found| risks.add(name, found)),
        Err(why) => risks.doubt(&[Code::StartWouldFail], name, &why),
    }
    for (service, answer) in it.services.iter().zip(&answers.services) {
        match answer.as_ref().map(|it| it.enabled) {
            Ok(Some(true)) => {}
            Ok(Some(false)) => risks.add(name, Found::NotEnabled { service: service.clone() }),
            Ok(None) => risks.doubt(&[Code::NotEnabled], name, &Unchecked::Untold("whether it starts at boot")),
            Err(why) => risks.doubt(&[Code::NotEnabled], name, &why.into()),
        }
    }
}

fn disk(it: &Server<'_>, folder: &str, volume: &Volume, risks: &mut Risks) {
    let name = [it.host.name];
    // the figures of a volume that is not mounted are those of another disk
    let Some(free) = volume.free_percent.filter(|_| volume.unmounted.is_none()) else {
        let why = it.doubt().or(volume.error.clone().map(Unchecked::Failed));
        return risks.doubt(&[Code::DiskNearlyFull], name, &why.unwrap_or(Unchecked::Untold("the size of its disk")));
    };
    if free <= LOW_PERCENT {
        risks.add(name, Found::FewBytes { folder: folder.to_owned(), used: 100 - free });
    }
    if let Some(free) = volume.free_inodes_percent.filter(|free| *free <= LOW_PERCENT) {
        risks.add(name, Found::FewInodes { folder: folder.to_owned(), used: 100 - free });
    }
}

/// The first obstacle to its next start.
fn next_start(it: &Server<'_>, answers: &Answers) -> Result<Option<Found>, Unchecked> {
    let printed = answers.validated.as_ref().and_then(|answer| answer.as_ref().ok());
    let invalid = match it.validator.as_ref().zip(printed) {
        Some((validator, printed)) => validator.mistake(printed),
        None => it.malformed.clone(),
    };
    let absent = answers.absent.iter().flatten().flat_map(|files| files.lines()).next();
    let found = invalid.map(|error| Found::InvalidSettings { error });
    if let found @ Some(_) = found.or(absent.map(|file| Found::FileMissing { file: file.to_owned() })) {
        return Ok(found);
    }
    if let Some(Err(why)) = &answers.validated {
        return Err(why.into());
    }
    if let Some(Err(why)) = &answers.absent {
        return Err(why.into());
    }
    // 1 is its verdict; another code is that of the shell, or of a crash
    let broken = printed.filter(|it| it.exit > 1).and_then(|it| it.clone().text().err());
    broken.as_ref().map(Into::into).or(it.doubt()).map_or(Ok(None), Err)
}
