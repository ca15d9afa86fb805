//! The trait of a product, and its form without types for the step `inspect`.

use indexmap::IndexMap;
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::{Value as Json, json};

use super::host::{Host, typed};
use refloat_base::BoxFuture;

/// The var with the other names, addresses and IDs of a host. Every product takes it.
pub const KNOWN_AS: &str = "known_as";

/// A product. The fields of its types are the names that runbooks see.
pub trait System: Sized + Sync + 'static {
    const NAME: &'static str;
    /// The values of `require`.
    const WAYS: &'static [(&'static str, Self::Way)];

    type Way: Copy + Send + Sync;
    /// The params that it takes from the runbook. One of type `hosts` is a list of names.
    type Params: Default + Serialize + DeserializeOwned + Send + Sync;
    /// The vars that it takes from the inventory.
    type Vars: Default + Serialize + DeserializeOwned + Send + Sync;
    /// All answers of the hosts.
    type Read: Send;
    /// The outputs for each server.
    type Server: Default + Serialize;
    /// The outputs for the cluster.
    type Cluster: Default + Serialize;
    /// The targets: a `Vec` of names, or an `Option` for at most one host.
    type Targets: Default + Serialize;

    /// Asks the hosts, and changes nothing.
    fn read(request: &Request<'_, Self>) -> impl Future<Output = Self::Read> + Send;

    /// Decides what the answers mean.
    fn judge(request: &Request<'_, Self>, read: Self::Read) -> Picture<Self>;
}

/// The input of an inspection.
pub struct Request<'a, S: System> {
    pub hosts: Vec<(Host<'a>, S::Vars)>,
    /// `None` for a survey.
    pub way: Option<S::Way>,
    pub params: S::Params,
    pub context: Context,
}

/// The place of an inspection in its run.
#[derive(Clone, Debug, Default)]
pub struct Context {
    /// The ID of the run. IDs sort by time.
    pub run: String,
    /// The host of the step, as in a duty. It is among the hosts.
    pub subject: Option<String>,
    /// The outputs of the inspection that `again` names; otherwise null.
    pub before: Json,
    /// The hosts of the servers' group that are not among the servers, each with all its names and addresses.
    pub others: IndexMap<String, Vec<String>>,
}

/// The result of an inspection.
pub struct Picture<S: System> {
    /// One for each host, in their order.
    pub servers: Vec<S::Server>,
    pub cluster: S::Cluster,
    pub targets: S::Targets,
    /// The reasons against the way, each with the way on.
    pub refusals: Refusals,
    /// The hosts that must be reachable.
    pub needs: Vec<String>,
}

#[derive(Clone, Debug, Default)]
pub struct Refusals(pub Vec<String>);

impl Refusals {
    pub fn when(&mut self, holds: bool, why: impl Into<String>) {
        self.0.extend(holds.then(|| why.into()));
    }

    /// Whether a reason begins with this host, as those of [`Self::on`] do. A check lists the refusal under it.
    fn name(&self, host: &str) -> bool {
        self.0.iter().filter_map(|why| why.split_once(": ")).any(|(hosts, _)| hosts.split(", ").any(|it| it == host))
    }

    /// Refuses if there are any such hosts, and names them.
    pub fn on(&mut self, hosts: impl AsRef<[String]>, why: impl AsRef<str>) {
        self.when(!hosts.as_ref().is_empty(), format!("{}: {}", hosts.as_ref().join(", "), why.as_ref()));
    }
}

/// The names that a product has in the language.
#[derive(Debug)]
pub struct Names {
    pub ways: Vec<&'static str>,
    pub params: Vec<String>,
    pub vars: Vec<String>,
    pub server: Vec<String>,
    pub cluster: Vec<String>,
    /// Each with whether it has at most one host.
    pub targets: IndexMap<String, bool>,
}

/// A [`Request`] in JSON.
pub struct Input<'a> {
    pub hosts: Vec<(Host<'a>, Json)>,
    pub way: Option<&'a str>,
    pub params: Json,
    pub context: Context,
}

/// A [`Picture`] in JSON.
pub struct Output {
    /// The outputs for the cluster, with those that every product has.
    pub outputs: Json,
    pub needs: Vec<String>,
}

pub trait AnySystem: Sync {
    fn name(&self) -> &'static str;
    fn names(&self) -> Names;
    /// Fails if a param or var has the wrong type.
    fn inspect<'a>(&self, input: Input<'a>) -> BoxFuture<'a, Result<Output, serde_json::Error>>;
}

fn fields<T: Default + Serialize>() -> impl Iterator<Item = (String, Json)> {
    match json!(T::default()) {
        Json::Object(fields) => fields.into_iter(),
        _ => serde_json::Map::new().into_iter(),
    }
}

fn keys<T: Default + Serialize>() -> Vec<String> {
    fields::<T>().map(|(name, _)| name).collect()
}

/// Decodes params or vars. An empty text counts as not given.
fn given<T: DeserializeOwned>(mut values: Json) -> Result<T, serde_json::Error> {
    if let Json::Object(values) = &mut values {
        values.retain(|_, value| value != "");
    }
    typed(values)
}

impl<S: System> AnySystem for S {
    fn name(&self) -> &'static str {
        S::NAME
    }

    fn names(&self) -> Names {
        Names {
            ways: S::WAYS.iter().map(|(name, _)| *name).collect(),
            params: keys::<S::Params>(),
            vars: [keys::<S::Vars>(), vec![KNOWN_AS.to_owned()]].concat(),
            server: keys::<S::Server>(),
            cluster: keys::<S::Cluster>()
                .into_iter()
                .chain(["each", "targets", "safe", "refusal", "fit", "fit_as_whole"].map(Into::into))
                .collect(),
            targets: fields::<S::Targets>().map(|(name, hosts)| (name, hosts.is_null())).collect(),
        }
    }

    fn inspect<'a>(&self, input: Input<'a>) -> BoxFuture<'a, Result<Output, serde_json::Error>> {
        Box::pin(async move {
            let hosts = input.hosts.into_iter().map(|(mut host, vars)| {
                let names = vars[KNOWN_AS].as_array().into_iter().flatten();
                host.known_as = names.map(|it| it.as_str().map_or_else(|| it.to_string(), Into::into)).collect();
                given(vars).map(|vars| (host, vars))
            });
            let request = Request::<S> {
                hosts: hosts.collect::<Result<_, _>>()?,
                way: S::WAYS.iter().find(|(name, _)| input.way == Some(name)).map(|(_, way)| *way),
                params: given(input.params)?,
                context: input.context,
            };
            let mut read = S::read(&request).await;
            // an election takes a moment, in which clients only wait: it counts if a second reading finds it too
            let mut may_repeat = request.way.is_none();
            let Picture { servers, cluster, targets, refusals, needs } = loop {
                {
                    let found = S::judge(&request, read);
                    if !std::mem::take(&mut may_repeat) || json!(found.cluster)["causes"]["election"][0].is_null() {
                        break found;
                    }
                }
                read = S::read(&request).await;
            };
            let mut outputs = json!(cluster);
            outputs["each"] = request.hosts.iter().zip(servers).map(|((host, _), it)| (host.name, json!(it))).collect();
            outputs["targets"] = json!(targets);
            outputs["fit"] = request.hosts.iter().map(|(host, _)| (host.name, !refusals.name(host.name))).collect();
            let is_of_hosts = request.hosts.iter().any(|(host, _)| refusals.name(host.name));
            outputs["fit_as_whole"] = (refusals.0.is_empty() || is_of_hosts).into();
            outputs["safe"] = refusals.0.is_empty().into();
            outputs["refusal"] = refusals.0.join("\n").into();
            Ok(Output { outputs, needs })
        })
    }
}
