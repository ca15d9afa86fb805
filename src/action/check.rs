//! What `check` says of one action on one host, and what one action may mean for what is said of another.

use crate::base::reason::{Code, Reason};

/// The verdict of a dry run for one unit.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Prediction {
    /// The state is there: applying would change nothing.
    Holds(String),
    /// Applying would change this: in one line, and below it the difference as far as it can be shown.
    WouldChange(String),
    /// It would be carried out; it has no state to compare.
    WouldRun(String),
    /// It could not be carried out: why, and what kind of thing is missing.
    Blocked(String, Missing<'static>),
}

/// How much a look is to find out.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Depth {
    /// Only whether the action is blocked.
    Obstacles,
    /// Also whether it would change something, which may take long.
    Changes,
}

/// The changes that an action makes on its host. They can invalidate later forecasts.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Makes {
    /// The one thing whose state it decides, by its name; none: it has no such thing.
    pub thing: Option<String>,
    /// How far what it changes reaches.
    pub reach: Affects,
    /// Whether what lies below its paths comes with them, as with a link to a folder.
    pub below: bool,
    /// What it may bring where that does not follow from its reach.
    pub brings: MayCreate,
}

/// What may be there after an action that was missing before.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum MayCreate {
    /// Anything: programs, users, rights.
    #[default]
    Everything,
    /// Files and folders, these and others; room.
    Files(Vec<String>),
    /// What is at these paths, and below.
    Paths(Vec<String>),
    Nothing,
}

/// What may be another one on a host afterwards.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Affects {
    /// What is at these paths.
    Paths(Vec<String>),
    /// Files, nobody knows which.
    AnyPath,
    #[default]
    Anything,
}

/// What a host lacks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Missing<'a> {
    /// A program of this name.
    Program(&'a str),
    /// What is wanted at a path.
    Path(&'a str),
    /// Room for claims, a journal: what no file brings.
    Host,
    /// A user or a group, or the right to be that user.
    User,
    Room,
    /// The file that the action reads, which may be on another host.
    Source,
    /// Something at the place of the action: a folder, a right.
    Other,
}

impl Makes {
    /// Why the action that makes this is blocked. Space and users are lacking for all actions alike.
    pub fn blocked(&self, missing: Missing<'_>, why: String) -> Reason<String> {
        match missing {
            Missing::Room => Reason::new(Code::NoSpace, why),
            Missing::User => Reason::new(Code::MissingUser, why),
            _ => Reason { subject: self.thing.clone(), ..Reason::new(Code::ActionBlocked, why) },
        }
    }

    /// What decides what is at a path, and changes nothing but these.
    pub fn paths<'a>(thing: &str, paths: impl IntoIterator<Item = &'a str>) -> Self {
        let reach = Affects::Paths(paths.into_iter().map(str::to_owned).collect());
        Self { thing: Some(normal(thing)), reach, ..Self::default() }
    }

    /// The same through links of somebody else: nobody knows here which paths these are.
    pub fn through_links(self, follow: bool) -> Self {
        if follow { Self { reach: Affects::AnyPath, ..self } } else { self }
    }

    /// The same where whole folders come to these paths.
    pub fn with_what_is_below(self) -> Self {
        Self { below: true, ..self }
    }

    /// What decides the state of a service. What one that is started does is anybody's guess, but it makes no users.
    pub fn service(name: &str, starts: bool) -> Self {
        let brings = if starts { MayCreate::Files(Vec::new()) } else { MayCreate::Nothing };
        Self { thing: Some(format!("service {name}")), brings, ..Self::default() }
    }

    /// Whether what this makes may decide what is found of `other` afterwards.
    pub fn may_decide(&self, other: &Self) -> bool {
        match (&self.reach, &other.reach) {
            (Affects::Paths(own), Affects::Paths(others)) => {
                own.iter().any(|own| others.iter().any(|other| overlap(own, other)))
            }
            // a service is in the same state, whatever files are written
            (Affects::Paths(_) | Affects::AnyPath, Affects::Anything) => other.thing.is_none(),
            _ => true,
        }
    }

    /// Whether what was missing may be there afterwards.
    pub fn may_provide(&self, missing: Missing<'_>) -> bool {
        match (&self.reach, missing) {
            // it is asked for by its path, of the changes on its host
            (_, Missing::Source) => false,
            (Affects::Anything, _) if self.brings == MayCreate::Everything => true,
            (_, Missing::Host) | (Affects::Anything | Affects::AnyPath, Missing::User) => false,
            (Affects::Anything, missing) => match (&self.brings, missing) {
                (MayCreate::Paths(paths), Missing::Path(wanted)) => paths.iter().any(|path| overlap(path, wanted)),
                (MayCreate::Paths(paths), Missing::Program(name)) => {
                    paths.iter().any(|path| path.rsplit('/').next() == Some(name))
                }
                (MayCreate::Paths(_), Missing::Room) => false,
                (brings, _) => *brings != MayCreate::Nothing,
            },
            // whom a host knows, and who may be whom, stands there
            (Affects::Paths(paths), Missing::User) => paths.iter().any(|path| overlap(path, "/etc")),
            (Affects::AnyPath, _) | (_, Missing::Other | Missing::Room) => true,
            (Affects::Paths(paths), Missing::Program(name)) => {
                self.below || paths.iter().any(|path| path.rsplit('/').next() == Some(name))
            }
            (Affects::Paths(paths), Missing::Path(wanted)) => paths.iter().any(|path| overlap(path, wanted)),
        }
    }

    /// Whether it names one of these paths, or one around or below it.
    pub fn names(&self, paths: &[String]) -> bool {
        let ((Affects::Paths(own), _) | (Affects::Anything, MayCreate::Paths(own) | MayCreate::Files(own))) =
            (&self.reach, &self.brings)
        else {
            return false;
        };
        own.iter().any(|own| paths.iter().any(|path| overlap(own, path)))
    }

    /// Whether what stands in the way of what makes `other` may be gone afterwards.
    pub fn may_mend(&self, missing: Missing<'_>, other: &Self) -> bool {
        let there = || match (&self.brings, &other.reach) {
            (MayCreate::Paths(_), Affects::Paths(others)) => self.names(others),
            _ => self.may_decide(other),
        };
        self.may_provide(missing) && (missing != Missing::Other || there())
    }

    /// Whether what this makes may decide what is observed afterwards.
    pub fn may_show(&self, observes: Observes) -> bool {
        match observes {
            Observes::Nothing => false,
            Observes::Running => self.reach == Affects::Anything,
            Observes::Anything => true,
        }
    }
}

/// What a guard or a probe rests on: which changes on a host it may see.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Observes {
    /// What is known already: no change on a host.
    Nothing,
    /// What runs there and answers: no change of files alone.
    Running,
    Anything,
}

/// Links that every Linux has, or may have.
const ALIASES: [(&str, &str); 6] = [
    ("/var/run", "/run"),
    ("/var/lock", "/run/lock"),
    ("/bin", "/usr/bin"),
    ("/sbin", "/usr/sbin"),
    ("/lib", "/usr/lib"),
    ("/lib64", "/usr/lib64"),
];

/// One of the ways to write a path.
fn normal(path: &str) -> String {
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

/// Whether one path is the other, or lies in it. Links of an author's own between them are not seen.
fn overlap(a: &str, b: &str) -> bool {
    let (a, b) = (&normal(a), &normal(b));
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
        let file = Makes::paths("/opt/bin/tool", ["/opt/bin/tool"]);
        let folder = Makes::paths("/opt/bin", ["/opt/bin"]);
        let linked = Makes::paths("/opt/current", ["/opt/current"]).with_what_is_below();
        let through = file.clone().through_links(true);
        let (stopped, started) = (Makes::service("web", false), Makes::service("web", true));
        let tools = Makes { brings: MayCreate::Paths(vec!["/srv/a".to_owned()]), ..Makes::default() };
        let (sudoers, anything) = (Makes::paths("/etc/sudoers", ["/etc/sudoers"]), Makes::default());
        for (makes, missing, may) in [
            (&file, Missing::Program("tool"), true),
            (&file, Missing::Program("too"), false),
            (&folder, Missing::Program("tool"), false),
            (&linked, Missing::Program("tool"), true),
            (&file, Missing::Path("/opt/bin/tool/log"), true),
            (&file, Missing::Path("/var/log/tool"), false),
            (&file, Missing::Other, true),
            (&file, Missing::Host, false),
            (&through, Missing::Program("too"), true),
            (&through, Missing::Path("/var/log/tool"), true),
            (&through, Missing::Host, false),
            (&stopped, Missing::Program("web"), false),
            (&stopped, Missing::Path("/run/web"), false),
            (&stopped, Missing::Other, false),
            (&started, Missing::Path("/run/web"), true),
            (&started, Missing::User, false),
            (&started, Missing::Host, false),
            (&file, Missing::User, false),
            (&tools, Missing::Path("/srv/a/b"), true),
            (&tools, Missing::Path("/srv/b"), false),
            (&tools, Missing::Room, false),
            (&tools, Missing::Program("a"), true),
            (&tools, Missing::Program("tool"), false),
            (&tools, Missing::User, false),
            (&sudoers, Missing::User, true),
            (&anything, Missing::Program("tool"), true),
            (&anything, Missing::Host, true),
            (&anything, Missing::User, true),
        ] {
            assert_eq!(makes.may_provide(missing), may, "{makes:?} {missing:?}");
        }
    }

    #[test]
    fn what_may_decide_what() {
        let (file, inside, beside) = (
            Makes::paths("/etc/web", ["/etc/web"]),
            Makes::paths("/etc/web/a", ["/etc/web/a"]),
            Makes::paths("/etc/webs", ["/etc/webs"]),
        );
        let through = file.clone().through_links(true);
        let (service, anything) = (Makes::service("web", true), Makes::default());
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
