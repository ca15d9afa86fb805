//! Dry-run predictions for one action on one host, and the effect of earlier actions on later predictions.

use std::sync::Arc;

use super::Action;
use refloat_base::reason::{Reason, ReasonCode};
use refloat_base::words::last_segment;

pub use super::supply::LikelySupply;

/// The verdict of a dry run for one unit.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Prediction {
    /// The host is already in the wanted state.
    Holds(String),
    /// A one-line summary of the change, followed by the diff if it can be shown.
    WouldChange(String),
    /// The action would run; it has no state to compare.
    WouldRun(String),
    /// The action cannot run: the reason, and the kind of missing resource.
    Blocked(String, MissingResource<'static>),
}

/// Thoroughness of a check.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CheckDepth {
    /// Only whether the action is blocked.
    Obstacles,
    /// Also whether it would change something, which may be slow.
    Changes,
}

/// The changes that an action makes on its host. They can invalidate later predictions.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct HostEffects {
    /// The one path or service that it manages, if any.
    pub thing: Option<String>,
    pub reach: EffectReach,
    /// Whether it also provides everything below its paths, as a link to a folder does.
    pub below: bool,
    /// The resources it may create, if `reach` does not imply them.
    pub brings: MayCreate,
    /// Its likely effects. `None`: any that it may have, as for a reboot.
    pub supplies: Option<Vec<LikelySupply>>,
    /// A path that is gone afterwards, with all below it.
    pub removes: Option<String>,
    /// A path that must exist before.
    pub needs: Option<String>,
    /// Whether its service must run before.
    pub reloads: bool,
    /// Whether it removes the mask of its service.
    pub unmasks: bool,
}

/// Resources that an action may create.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum MayCreate {
    /// Anything, including programs, users and permissions.
    #[default]
    Everything,
    /// Any files and folders, including these, and free space. It installs programs and services only at these paths; an
    /// empty one stands for a path that is not known.
    Files(Vec<String>),
    /// Only these paths and their contents.
    Paths(Vec<String>),
    Nothing,
}

/// The parts of a host that an action may change.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum EffectReach {
    Paths(Vec<String>),
    /// Files at unknown paths.
    AnyPath,
    #[default]
    Anything,
}

/// A resource that a host lacks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MissingResource<'a> {
    Program(&'a str),
    Path(&'a str),
    /// The service that the action manages.
    Service,
    /// A prerequisite of its next start: no mask, its program, or readable settings.
    Start,
    /// A prerequisite that no file provides, such as space for claims or a journal.
    Host,
    /// A user or group, or the permission to become that user.
    User,
    Room,
    /// A file system that is not mounted read-only, and a file that is not immutable or append-only.
    WritableMount,
    /// A folder that others cannot write. A change of a file in it does not make one.
    SafeFolder,
    /// The file that the action reads, which may be on another host.
    Source,
    /// A change to another file, which overrules the action's own.
    Elsewhere,
    /// Another prerequisite at the action's path, such as a folder or a permission.
    Other,
}

impl HostEffects {
    /// Builds the reason for a blocked action. Missing space and users get no subject, since they block all actions alike.
    pub fn blocked(&self, missing: MissingResource<'_>, why: String) -> Reason<String> {
        match missing {
            MissingResource::Room => Reason::new(ReasonCode::NoSpace, why),
            MissingResource::User => Reason::new(ReasonCode::MissingUser, why),
            _ => Reason { subject: self.thing.clone(), ..Reason::new(ReasonCode::ActionBlocked, why) },
        }
    }

    /// An action that manages `thing` and changes only `paths`.
    pub fn paths<'a>(thing: &str, paths: impl IntoIterator<Item = &'a str>) -> Self {
        let paths: Vec<String> = paths.into_iter().map(str::to_owned).collect();
        let supplies = Some(paths.iter().cloned().map(LikelySupply::Path).collect());
        Self { thing: Some(normal(thing)), reach: EffectReach::Paths(paths), supplies, ..Self::default() }
    }

    /// With `follow`, widens the reach to any folder, since link targets are unknown here. The last name of each path holds.
    pub fn through_linked_folders(mut self, follow: bool) -> Self {
        if follow {
            self.reach = EffectReach::AnyPath;
            self.supplies.iter_mut().for_each(|all| all.push(LikelySupply::SomePath));
        }
        self
    }

    /// The same for an action that also writes through a link at its own path, which may lead to a program or a unit.
    pub fn through_links(mut self, follow: bool) -> Self {
        if follow {
            self.supplies = Some(vec![LikelySupply::Path(String::new())]);
        }
        self.through_linked_folders(follow)
    }

    pub fn removing(mut self, path: &str) -> Self {
        self.supplies.iter_mut().for_each(|all| all.push(LikelySupply::Room));
        Self { removes: Some(normal(path)), ..self }
    }

    pub fn needing(self, path: &str) -> Self {
        Self { needs: Some(normal(path)), ..self }
    }

    /// Whether this action removes a path, itself or with a folder above it.
    pub fn takes_away(&self, path: &str) -> bool {
        self.removes.as_ref().is_some_and(|gone| overlap(gone, path) && gone.len() <= path.len())
    }

    /// Marks the paths as receiving whole folders.
    pub fn with_what_is_below(self) -> Self {
        Self { below: true, ..self }
    }

    /// An action that manages a service. A started service may create any file, but no users.
    pub fn service(name: &str, starts: bool) -> Self {
        let brings = if starts { MayCreate::Files(Vec::new()) } else { MayCreate::Nothing };
        let supplies =
            Some([LikelySupply::Processes].into_iter().chain(starts.then_some(LikelySupply::SomePath)).collect());
        Self { thing: Some(format!("service {name}")), brings, supplies, ..Self::default() }
    }

    /// An action that asks a program to do something, such as a request.
    pub fn order() -> Self {
        Self { supplies: Some(vec![LikelySupply::Processes]), ..Self::default() }
    }

    /// The name of the service that it manages.
    pub fn service_name(&self) -> Option<&str> {
        self.thing.as_deref()?.strip_prefix("service ")
    }

    /// Whether it may start a service that it does not name.
    pub fn may_start_services(&self) -> bool {
        self.reach == EffectReach::Anything && matches!(self.brings, MayCreate::Everything | MayCreate::Files(_))
    }

    /// Whether this action may change the prediction for `other`.
    pub fn may_decide(&self, other: &Self) -> bool {
        match (&self.reach, &other.reach) {
            (EffectReach::Paths(own), EffectReach::Paths(others)) => {
                own.iter().any(|own| others.iter().any(|other| overlap(own, other)))
            }
            // writing files does not change the state of a service
            (EffectReach::Paths(_) | EffectReach::AnyPath, EffectReach::Anything) => other.thing.is_none(),
            _ => true,
        }
    }

    /// Whether this action may provide the missing resource.
    pub fn may_provide(&self, missing: MissingResource<'_>) -> bool {
        match (&self.reach, missing) {
            // the caller checks a source by its path, against the changes on the source's host
            (_, MissingResource::Source) => false,
            (EffectReach::Anything, _) if self.brings == MayCreate::Everything => true,
            (EffectReach::Paths(paths), MissingResource::Start) => {
                self.below || paths.iter().any(|path| may_affect_start(path))
            }
            (_, MissingResource::Host) | (EffectReach::Anything | EffectReach::AnyPath, MissingResource::User) => false,
            (EffectReach::Anything, missing) => match (&self.brings, missing) {
                (MayCreate::Paths(paths), MissingResource::Path(wanted)) => {
                    paths.iter().any(|path| overlap(path, wanted))
                }
                (MayCreate::Paths(paths) | MayCreate::Files(paths), MissingResource::Program(name)) => {
                    paths.iter().any(|path| may_be_program(path, name))
                }
                (MayCreate::Paths(paths) | MayCreate::Files(paths), MissingResource::Service) => {
                    paths.iter().any(|path| may_be_service(path))
                }
                (_, MissingResource::Start) if self.unmasks => true,
                (MayCreate::Paths(paths) | MayCreate::Files(paths), MissingResource::Start) => {
                    paths.iter().any(|path| may_affect_start(path))
                }
                (MayCreate::Paths(_), MissingResource::Room) => false,
                (brings, _) => *brings != MayCreate::Nothing,
            },
            // users, groups and sudo rules are in /etc
            (EffectReach::Paths(paths), MissingResource::User) => paths.iter().any(|path| overlap(path, "/etc")),
            (EffectReach::AnyPath, _)
            | (
                _,
                MissingResource::Other
                | MissingResource::WritableMount
                | MissingResource::SafeFolder
                | MissingResource::Elsewhere
                | MissingResource::Room,
            ) => true,
            (EffectReach::Paths(paths), MissingResource::Service) => {
                self.below || paths.iter().any(|path| may_be_service(path))
            }
            (EffectReach::Paths(paths), MissingResource::Program(name)) => {
                self.below || paths.iter().any(|path| path.rsplit('/').next() == Some(name))
            }
            (EffectReach::Paths(paths), MissingResource::Path(wanted)) => {
                paths.iter().any(|path| overlap(path, wanted))
            }
        }
    }

    /// Whether it shows a sign of supplying what an action that makes `own` lacks, given that it may.
    pub fn is_likely_to_provide(&self, missing: MissingResource<'_>, own: &Self) -> bool {
        missing == MissingResource::Start && self.unmasks
            || self.supplies.as_ref().is_none_or(|all| all.iter().any(|one| one.covers(missing, own)))
    }

    /// Whether it shows a sign of changing a path, or the free space.
    pub fn is_likely_to_change(&self, subject: MissingResource<'_>) -> bool {
        (self.supplies.is_some() || self.may_provide(subject)) && self.is_likely_to_provide(subject, &Self::default())
    }

    /// Whether it shows a sign of starting, stopping or changing a process.
    pub fn is_likely_to_order(&self) -> bool {
        self.supplies
            .as_ref()
            .is_none_or(|all| all.iter().any(|one| matches!(one, LikelySupply::Processes | LikelySupply::Anything)))
    }

    /// Whether it is a command with a program of which nothing is known.
    pub fn is_opaque(&self) -> bool {
        self.thing.is_none() && self.supplies.as_ref().is_some_and(|all| all.contains(&LikelySupply::Processes))
    }

    /// The likely effects of an action whose values are not known.
    pub fn of_unrendered(action: &dyn Action, files: impl FnOnce(&str) -> Option<Arc<[u8]>>) -> Self {
        let supplies = action.invoked().map(|invoked| invoked.supplies(files)).or_else(|| action.likely_supplies());
        Self { supplies, ..Self::default() }
    }

    /// Whether it names one of these paths, an ancestor or a descendant.
    pub fn names(&self, paths: &[String]) -> bool {
        let ((EffectReach::Paths(own), _) | (EffectReach::Anything, MayCreate::Paths(own) | MayCreate::Files(own))) =
            (&self.reach, &self.brings)
        else {
            return false;
        };
        own.iter().any(|own| !own.is_empty() && paths.iter().any(|path| overlap(own, path)))
    }

    /// Whether this action may remove the obstacle that blocks `other`.
    pub fn may_mend(&self, missing: MissingResource<'_>, other: &Self) -> bool {
        let there = || match (&self.brings, &other.reach) {
            (MayCreate::Paths(_), EffectReach::Paths(others)) => self.names(others),
            _ => self.may_decide(other),
        };
        let is_at_path =
            matches!(missing, MissingResource::Other | MissingResource::WritableMount | MissingResource::SafeFolder);
        self.may_provide(missing) && (!is_at_path || there())
    }

    /// Whether this action may change the result of a guard or probe.
    pub fn may_show(&self, observes: ObservedChanges) -> bool {
        match observes {
            _ if self.supplies.as_ref().is_some_and(Vec::is_empty) => false,
            ObservedChanges::Nothing => false,
            ObservedChanges::Running => self.reach == EffectReach::Anything,
            ObservedChanges::Anything => true,
        }
    }
}

/// The changes on a host that can affect a guard or probe.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ObservedChanges {
    /// None: it reads only known values.
    Nothing,
    /// Changes to processes and services, but not to files alone.
    Running,
    Anything,
}

/// Whether a command that names a path may put this program there.
pub(super) fn may_be_program(path: &str, name: &str) -> bool {
    // a path that the shell expands may be any
    path.is_empty() || matches!(last_segment(path.trim_end_matches('/')), last if [name, "bin", "sbin"].contains(&last))
}

/// Whether a change at a path may tell a service manager, a container engine or the kubelet of a service.
pub(super) fn may_be_service(path: &str) -> bool {
    const FOLDERS: [&str; 9] =
        ["systemd", "sv", "service", "services", "runit", "runsvdir", "init.d", "containers", "manifests"];
    path.is_empty() || path.ends_with(".service") || path.split('/').any(|folder| FOLDERS.contains(&folder))
}

/// Whether a path may be that of a service, its program or its settings.
pub(super) fn may_affect_start(path: &str) -> bool {
    may_be_service(path)
        || path.split('/').any(|name| ["etc", "usr", "bin", "sbin"].contains(&name) || name.contains("conf"))
}

/// Standard symbolic links on Linux.
const ALIASES: [(&str, &str); 6] = [
    ("/var/run", "/run"),
    ("/var/lock", "/run/lock"),
    ("/bin", "/usr/bin"),
    ("/sbin", "/usr/sbin"),
    ("/lib", "/usr/lib"),
    ("/lib64", "/usr/lib64"),
];

/// Normalizes a path lexically, and resolves [`ALIASES`].
pub fn normal(path: &str) -> String {
    let mut parts: Vec<&str> = Vec::new();
    for part in path.split('/') {
        match part {
            "" | "." => {}
            ".." => drop(parts.pop()),
            part => parts.push(part),
        }
    }
    let path = format!("/{}", parts.join("/"));
    let tail = |alias: &str| path.strip_prefix(alias).filter(|tail| tail.is_empty() || tail.starts_with('/'));
    let found = ALIASES.iter().find_map(|(alias, real)| Some(format!("{real}{}", tail(alias)?)));
    found.unwrap_or(path)
}

/// Whether one path equals or contains the other. Follows no links but [`ALIASES`].
pub(super) fn overlap(a: &str, b: &str) -> bool {
    let a = &normal(a);
    let b = &normal(b);
    let inside = |inner: &str, outer: &str| {
        inner.strip_prefix(outer.trim_end_matches('/')).is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
    };
    inside(a, b) || inside(b, a)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_path_is_the_same_however_it_is_written() {
        for other in ["/etc/web", "/etc//web/", "/etc/./web", "/etc/x/../web", "/etc/web/a", "/etc", "/"] {
            assert!(overlap("/etc/web", other), "{other}");
        }
        assert!(overlap("/var/run/web", "/run/web") && overlap("/bin/sh", "/usr/bin/sh"));
        for other in ["/etc/web/../webs", "/etc/we", "/binary/sh", "/run"] {
            assert!(!overlap("/etc/web", other), "{other}");
        }
    }

    #[test]
    fn what_may_bring_what() {
        let file = HostEffects::paths("/opt/bin/tool", ["/opt/bin/tool"]);
        let folder = HostEffects::paths("/opt/bin", ["/opt/bin"]);
        let linked = HostEffects::paths("/opt/current", ["/opt/current"]).with_what_is_below();
        let through = file.clone().through_links(true);
        let stopped = HostEffects::service("web", false);
        let started = HostEffects::service("web", true);
        let tools = HostEffects { brings: MayCreate::Paths(vec!["/srv/a".to_owned()]), ..HostEffects::default() };
        let unit = HostEffects::paths("unit", ["/etc/systemd/system/web.service"]);
        let copied =
            |path: &str| HostEffects { brings: MayCreate::Files(vec![path.to_owned()]), ..HostEffects::default() };
        let sudoers = HostEffects::paths("/etc/sudoers", ["/etc/sudoers"]);
        let anything = HostEffects::default();
        for (makes, missing, may) in [
            (&file, MissingResource::Program("tool"), true),
            (&file, MissingResource::Program("too"), false),
            (&folder, MissingResource::Program("tool"), false),
            (&linked, MissingResource::Program("tool"), true),
            (&file, MissingResource::Path("/opt/bin/tool/log"), true),
            (&file, MissingResource::Path("/var/log/tool"), false),
            (&file, MissingResource::Other, true),
            (&file, MissingResource::Host, false),
            (&through, MissingResource::Program("too"), true),
            (&through, MissingResource::Path("/var/log/tool"), true),
            (&through, MissingResource::Host, false),
            (&stopped, MissingResource::Program("web"), false),
            (&stopped, MissingResource::Path("/run/web"), false),
            (&stopped, MissingResource::Other, false),
            (&started, MissingResource::Path("/run/web"), true),
            (&started, MissingResource::User, false),
            (&started, MissingResource::Program("tool"), false),
            (&started, MissingResource::Service, false),
            (&file, MissingResource::Service, false),
            (&unit, MissingResource::Service, true),
            (&copied("/usr/local/bin/"), MissingResource::Program("tool"), true),
            (&copied(""), MissingResource::Program("tool"), true),
            (&copied("/srv/backup"), MissingResource::Program("tool"), false),
            (&copied("/etc/sv/web"), MissingResource::Service, true),
            (&started, MissingResource::Host, false),
            (&file, MissingResource::User, false),
            (&tools, MissingResource::Path("/srv/a/b"), true),
            (&tools, MissingResource::Path("/srv/b"), false),
            (&tools, MissingResource::Room, false),
            (&tools, MissingResource::Program("a"), true),
            (&tools, MissingResource::Program("tool"), false),
            (&tools, MissingResource::User, false),
            (&sudoers, MissingResource::User, true),
            (&anything, MissingResource::Program("tool"), true),
            (&anything, MissingResource::Host, true),
            (&anything, MissingResource::User, true),
        ] {
            assert_eq!(makes.may_provide(missing), may, "{makes:?} {missing:?}");
        }
    }

    #[test]
    fn what_may_decide_what() {
        let file = HostEffects::paths("/etc/web", ["/etc/web"]);
        let inside = HostEffects::paths("/etc/web/a", ["/etc/web/a"]);
        let beside = HostEffects::paths("/etc/webs", ["/etc/webs"]);
        let through = file.clone().through_links(true);
        let service = HostEffects::service("web", true);
        let anything = HostEffects::default();
        for (first, then, may) in [
            (&file, &inside, true),
            (&inside, &file, true),
            (&file, &beside, false),
            (&file, &service, false),
            (&through, &beside, true),
            (&beside, &through, true),
            (&through, &service, false),
            (&through, &anything, true),
            (&service, &file, true),
            (&service, &service, true),
            (&anything, &service, true),
            (&file, &anything, true),
        ] {
            assert_eq!(first.may_decide(then), may, "{first:?} {then:?}");
        }
    }
}
