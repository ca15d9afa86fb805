//! Resolves selectors to hosts.

use std::collections::HashSet;

use globset::Glob;
use indexmap::IndexSet;

use super::Selector;
use super::parse::{Operator, Term, Union};
use crate::model::{HostName, Inventory};
use crate::range::Range;
use refloat_base::diag::Diagnostic;
use refloat_base::nearest::nearest_host;
use refloat_base::span::Span;
use refloat_text::Sp;

/// The most targets and groups that are listed if a name is unknown.
const FEW: usize = 8;

/// One meaning of a name.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NameMeaning {
    /// `target`, `group` or `host`: for messages.
    pub kind: &'static str,
    /// The hosts, in order.
    pub hosts: Vec<HostName>,
}

/// The names that a selector may use. The inventory knows groups and hosts; the plan adds targets and picks.
pub trait SelectorNames {
    /// Everything that `name` stands for; more than one is the author's error.
    fn look_up(&self, name: &str) -> Vec<NameMeaning>;
    /// All names, for "did you mean".
    fn known(&self) -> Vec<String>;
    /// Every host of the inventory, in its order. Globs, ranges and `all` choose from these.
    fn all_hosts(&self) -> Vec<HostName>;
}

impl SelectorNames for Inventory {
    fn look_up(&self, name: &str) -> Vec<NameMeaning> {
        let group = self.group(name).map(|group| NameMeaning { kind: "group", hosts: group.hosts.clone() });
        let host = self.host(name).map(|host| NameMeaning { kind: "host", hosts: vec![host.name.clone()] });
        // Ansible's `[bastion]` with the one host `bastion` is not ambiguous
        let group = group.filter(|group| host.as_ref().is_none_or(|host| host.hosts != group.hosts));
        group.into_iter().chain(host).collect()
    }

    fn known(&self) -> Vec<String> {
        let groups = self.groups().map(|group| group.name.value.clone());
        groups.chain(self.hosts().map(|host| host.name.to_string())).collect()
    }

    fn all_hosts(&self) -> Vec<HostName> {
        self.hosts().map(|host| host.name.clone()).collect()
    }
}

impl Selector {
    /// The hosts, each once: in the order of the text, and within a group or glob in that of the inventory.
    pub fn resolve(&self, names: &dyn SelectorNames) -> Result<Vec<HostName>, Diagnostic> {
        let mut all = IndexSet::<HostName>::new();
        for union in &self.unions {
            all.extend(combine(union, |_, term| hosts(term, names))?);
        }
        Ok(all.into_iter().collect())
    }

    /// Every host that it may come to mean. A name that `is_open` stands for all that it may be chosen from, so any of
    /// those may be at a position, and none is certainly left out.
    pub fn candidates(
        &self,
        names: &dyn SelectorNames,
        is_open: &dyn Fn(&str) -> bool,
    ) -> Result<Vec<HostName>, Diagnostic> {
        let mut all = IndexSet::<HostName>::new();
        for union in &self.unions {
            all.extend(combine(union, |operator, term| {
                let hosts = hosts(term, names)?;
                match (operator, term.base().filter(|base| is_open(base))) {
                    (_, None) => Ok(hosts),
                    (Operator::Not, Some(_)) => Ok(Vec::new()),
                    (_, Some(base)) => named(base, names),
                }
            })?);
        }
        Ok(all.into_iter().collect())
    }

    /// Every host that it includes or excludes: for `a:!b` those of both, for `a[0]` all of `a`. These suffice to resolve it.
    pub fn mentions(&self, names: &dyn SelectorNames) -> Vec<HostName> {
        let whole = |term: &Term| match term {
            Term::Bracket { base, .. } | Term::Slice { base, .. } => {
                meanings(base, names).ok().flatten().or_else(|| hosts(term, names).ok())
            }
            other => hosts(other, names).ok(),
        };
        let terms = self.unions.iter().flat_map(|union| &union.terms);
        terms.filter_map(|(_, term)| whole(term)).flatten().collect()
    }

    /// Checks its names without counting their hosts, for targets that are picked later.
    pub fn check(&self, names: &dyn SelectorNames) -> Vec<Diagnostic> {
        let terms = self.unions.iter().flat_map(|union| &union.terms);
        terms.filter_map(|(_, term)| check(term, names).err()).collect()
    }
}

/// Applies the operators to the hosts of each term.
fn combine(
    union: &Union,
    hosts_of: impl Fn(Operator, &Term) -> Result<Vec<HostName>, Diagnostic>,
) -> Result<Vec<HostName>, Diagnostic> {
    let mut all = IndexSet::<HostName>::new();
    for (operator, term) in &union.terms {
        let hosts = hosts_of(*operator, term)?;
        match operator {
            Operator::Or => all.extend(hosts),
            Operator::Not | Operator::And => {
                let named: HashSet<_> = hosts.into_iter().collect();
                all.retain(|host| named.contains(host) == (*operator == Operator::And));
            }
        }
    }
    Ok(all.into_iter().collect())
}

fn hosts(term: &Term, names: &dyn SelectorNames) -> Result<Vec<HostName>, Diagnostic> {
    match term {
        Term::Name(name) => named(name, names),
        Term::Glob(pattern) => glob(pattern, names),
        Term::Slice { base, from, to } => Ok(slice(named(base, names)?, *from, *to)),
        Term::Range { range, span } => ranged(range, *span, names),
        Term::Bracket { base, from, to, range, span } => match (meanings(base, names)?, range) {
            (Some(hosts), _) => position(base, &hosts, *from, *to, *span),
            (None, Some(range)) if is_range(range, names) => ranged(range, *span, names),
            (None, _) => Err(unknown(base, names)),
        },
    }
}

fn check(term: &Term, names: &dyn SelectorNames) -> Result<(), Diagnostic> {
    match term {
        Term::Bracket { base, range, .. } => match (meanings(base, names)?, range) {
            (Some(_), _) => Ok(()),
            (None, Some(range)) if is_range(range, names) => Ok(()),
            (None, _) => Err(unknown(base, names)),
        },
        other => hosts(other, names).map(|_| ()),
    }
}

/// The hosts of a name; `None` when it means nothing.
fn meanings(name: &Sp<String>, names: &dyn SelectorNames) -> Result<Option<Vec<HostName>>, Diagnostic> {
    match name.value.as_str() {
        HostName::CONTROLLER => return Ok(Some(vec![HostName::controller()])),
        "all" => return Ok(Some(names.all_hosts())),
        _ => {}
    }
    let mut found = names.look_up(name);
    match found.as_slice() {
        [] => Ok(None),
        [_] => Ok(found.pop().map(|one| one.hosts)),
        [first, second, ..] => {
            let message = format!("`{}` is a {} and a {}", name.value, first.kind, second.kind);
            Err(Diagnostic::error("ambiguous-name", name.span, message).help("rename one of them"))
        }
    }
}

fn named(name: &Sp<String>, names: &dyn SelectorNames) -> Result<Vec<HostName>, Diagnostic> {
    meanings(name, names)?.ok_or_else(|| unknown(name, names))
}

fn unknown(name: &Sp<String>, names: &dyn SelectorNames) -> Diagnostic {
    let known = names.known();
    let near = nearest_host(name, known.iter().map(String::as_str).chain([HostName::CONTROLLER, "all"]));
    let help = near.map(|near| format!("did you mean `{near}`?"));
    Diagnostic::error("unknown-hosts", name.span, format!("there is no target, group or host `{}`", name.value))
        .maybe_help(help.or_else(|| missing(name, &known)).or_else(|| available(&known, names)))
}

/// The targets and groups, if they are few.
fn available(known: &[String], names: &dyn SelectorNames) -> Option<String> {
    let hosts: HashSet<HostName> = names.all_hosts().into_iter().collect();
    let sets: Vec<&str> = known.iter().map(String::as_str).filter(|name| !hosts.contains(*name)).collect();
    (1..=FEW).contains(&sets.len()).then(|| format!("available: {}", sets.join(", ")))
}

/// A hint for a missing host that is numbered like others, since lost hosts are often left out of the inventory.
fn missing(name: &str, known: &[String]) -> Option<String> {
    let series = |name: &str| name.trim_end_matches(|c: char| c.is_ascii_digit()).to_owned();
    let of = series(name);
    let others = of != name && known.iter().any(|known| known != &of && series(known) == of);
    others.then(|| "add the host to the inventory, even if it is lost".to_owned())
}

fn glob(pattern: &Sp<String>, names: &dyn SelectorNames) -> Result<Vec<HostName>, Diagnostic> {
    let none =
        || Diagnostic::error("no-match", pattern.span, format!("no host of the inventory matches `{}`", pattern.value));
    let matcher = Glob::new(pattern).map_err(|_| none())?.compile_matcher();
    let hosts: Vec<_> = names.all_hosts().into_iter().filter(|host| matcher.is_match(host.as_str())).collect();
    if hosts.is_empty() { Err(none()) } else { Ok(hosts) }
}

/// Whether a range names at least one host: only then it was meant as one.
fn is_range(range: &Range, names: &dyn SelectorNames) -> bool {
    let all: HashSet<HostName> = names.all_hosts().into_iter().collect();
    range.names().any(|(name, _)| all.contains(name.as_str()))
}

fn ranged(range: &Range, span: Span, names: &dyn SelectorNames) -> Result<Vec<HostName>, Diagnostic> {
    let all: HashSet<HostName> = names.all_hosts().into_iter().collect();
    let lookup = |(name, _): (String, u64)| match all.get(name.as_str()) {
        Some(host) => Ok(host.clone()),
        None => Err(unknown(&Sp::new(name, span), names)),
    };
    range.names().map(lookup).collect()
}

/// `web[1:]`, `web[:2]`, `web[-2:]`: as many of these positions as there are.
fn slice(hosts: Vec<HostName>, from: Option<i64>, to: Option<i64>) -> Vec<HostName> {
    let count = i64::try_from(hosts.len()).unwrap_or(i64::MAX);
    let index = |at: i64| if at < 0 { count + at } else { at };
    let wanted = from.map_or(0, index)..=to.map_or(count, index);
    (0..).zip(hosts).filter(|(at, _)| wanted.contains(at)).map(|(_, host)| host).collect()
}

/// `web[0]`, `web[-1]`, `web[1:3]`: from 0, negative from the end, both ends included.
fn position(
    base: &Sp<String>,
    hosts: &[HostName],
    from: i64,
    to: Option<i64>,
    span: Span,
) -> Result<Vec<HostName>, Diagnostic> {
    let index = |at: i64| {
        let index = if at < 0 {
            hosts.len().checked_sub(usize::try_from(at.unsigned_abs()).ok()?)?
        } else {
            usize::try_from(at).ok()?
        };
        (index < hosts.len()).then_some(index)
    };
    let outside = |at: i64| {
        let count = match hosts.len() {
            0 => "no host".to_owned(),
            1 => "1 host".to_owned(),
            n => format!("{n} hosts"),
        };
        Diagnostic::error("no-such-position", span, format!("`{}` has {count}, so there is no [{at}]", base.value))
            .help("positions start at 0; [-1] is the last")
    };
    let first = index(from).ok_or_else(|| outside(from))?;
    let last = to.map_or(Ok(first), |to| index(to).ok_or_else(|| outside(to)))?;
    if last < first {
        let message = format!("[{from}:{}] ends before it starts", to.unwrap_or(from));
        return Err(Diagnostic::error("no-such-position", span, message));
    }
    Ok(hosts[first..=last].to_vec())
}
