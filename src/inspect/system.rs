//! The trait of a product, and its form without types for the step `inspect`.

use indexmap::{IndexMap, IndexSet};
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::{Value as Json, json};

use super::backups::BackupVars;
use super::host::{Asker, InspectedHost, typed};
use super::refusal::{ListedReason, RecoveryVerdict, Refusals};
use super::shape::RecordShape;
use refloat_base::BoxFuture;
use refloat_quorum::{HostSet, WorkingQuorum};

/// The var with the other names, addresses and IDs of a host. Every product takes it.
pub const KNOWN_AS: &str = "known_as";

/// A product. The fields of its types are the names that runbooks see.
pub trait System: Sized + Sync + 'static {
    const NAME: &'static str;
    /// The beginnings of the environment variables by which its programs find a cluster.
    const VARIABLES: &'static [&'static str];
    /// The values of `require`.
    const WAYS: &'static [(&'static str, Self::Way)];

    type Way: Copy + Send + Sync;
    /// The params that it takes from the runbook. One of type `hosts` is a list of names.
    type Params: Default + Serialize + DeserializeOwned + Send + Sync;
    /// The vars that it takes from the inventory.
    type Vars: Default + Serialize + DeserializeOwned + Send + Sync;
    /// The outputs that it reads of the inspection which `again` names.
    type Earlier: DeserializeOwned + Send + Sync;
    /// All answers of the hosts.
    type Read: Send + Sync;
    /// The outputs for each server.
    type Server: Default + Serialize;
    /// The outputs for the cluster.
    type Cluster: Default + Serialize;
    /// The targets: a [`HostSet`], or an `Option` for at most one host.
    type Targets: Default + Serialize;

    /// Asks the hosts, and changes nothing.
    fn read(request: &InspectionRequest<'_, Self>) -> impl Future<Output = Self::Read> + Send;

    /// Decides what the answers mean.
    fn judge(request: &InspectionRequest<'_, Self>, read: Self::Read) -> Inspection<Self>;

    /// Asks the further questions about risks, and lists the kept copies. Only a step with `risks` or `copies` calls it.
    fn risks(_request: &InspectionRequest<'_, Self>, _read: &Self::Read) -> impl Future<Output = RiskOutlook> + Send {
        std::future::ready(RiskOutlook::default())
    }

    /// Finds the servers' programs that are newer than any that has run. Only the first inspection of a way calls it.
    fn untested(
        _request: &InspectionRequest<'_, Self>,
        _read: &Self::Read,
    ) -> impl Future<Output = Vec<UntestedVersion>> + Send {
        std::future::ready(Vec::new())
    }

    /// The servers on which the cluster of a survey rests; `None` if it has no leader.
    fn working_quorum(_cluster: &Self::Cluster) -> Option<WorkingQuorum> {
        None
    }

    /// All reasons for which a way may be refused.
    fn reasons(way: Self::Way) -> Vec<ListedReason>;

    /// Outputs with the keys that the default ones lack.
    fn examples() -> (Vec<Self::Server>, Vec<Self::Cluster>);
}

/// The outputs `risks` and `copies`. They are null unless the step asks for them.
#[derive(Default, Serialize)]
pub struct RiskOutlook {
    pub risks: Json,
    pub copies: Json,
}

/// A version with which no built-in runbook has run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UntestedVersion {
    /// The program with its major and minor version, such as `Consul 1.22`.
    pub name: String,
    /// One line for people, with the drill that would try it.
    pub remark: String,
}

/// The input of an inspection.
pub struct InspectionRequest<'a, S: System> {
    pub hosts: Vec<(InspectedHost<'a>, S::Vars)>,
    /// The places of backups, for each host.
    pub backups: Vec<BackupVars>,
    pub controller: InspectedHost<'a>,
    /// `None` for a survey.
    pub way: Option<S::Way>,
    pub params: S::Params,
    pub earlier: Option<S::Earlier>,
    pub context: InspectionContext,
}

/// The place of an inspection in its run.
#[derive(Clone, Debug, Default)]
pub struct InspectionContext {
    /// The ID of the run. IDs sort by time.
    pub run: String,
    /// The host of the step, as in a duty. It is among the hosts.
    pub subject: Option<String>,
    /// Whether the step asks for risks.
    pub risks: bool,
    /// Whether it asks for the size and the last index of each kept copy.
    pub copies: bool,
    /// Whether a check asks about a way. It cannot know which servers an outage will leave.
    pub is_check: bool,
    /// The hosts of the servers' group that are not among the servers, each with all its names and addresses.
    pub others: IndexMap<String, Vec<String>>,
}

/// The result of an inspection.
pub struct Inspection<S: System> {
    /// One for each host, in their order.
    pub servers: Vec<S::Server>,
    pub cluster: S::Cluster,
    pub targets: S::Targets,
    /// The reasons against the way, each with the way on.
    pub refusals: Refusals,
    /// The reasons that are among the outputs, such as `needless`. A later step of the runbook refuses for them.
    pub deferred: Refusals,
    /// The hosts that must be reachable.
    pub needs: HostSet,
    /// The remarks of a survey, such as quotes from a log. They change no state, and go to no channel.
    pub remarks: Vec<String>,
    /// Whether a survey has found a state that passes in a moment, as an election does. A second reading then decides.
    pub may_pass: bool,
}

impl<S: System> Default for Inspection<S> {
    fn default() -> Self {
        Self {
            servers: Vec::new(),
            cluster: S::Cluster::default(),
            targets: S::Targets::default(),
            refusals: Refusals::default(),
            deferred: Refusals::default(),
            needs: HostSet::new(),
            remarks: Vec::new(),
            may_pass: false,
        }
    }
}

/// The names that a product has in the language.
#[derive(Debug)]
pub struct SystemNames {
    pub ways: Vec<&'static str>,
    pub params: Vec<String>,
    pub vars: Vec<String>,
    pub server: RecordShape,
    pub cluster: RecordShape,
    /// Each with whether it has at most one host.
    pub targets: IndexMap<String, bool>,
}

/// An [`InspectionRequest`] in JSON.
pub struct InspectionInput<'a> {
    pub hosts: Vec<(InspectedHost<'a>, Json)>,
    /// Answers the questions to the controller.
    pub controller: Option<&'a dyn Asker>,
    pub way: Option<&'a str>,
    pub params: Json,
    /// The outputs of the inspection that `again` names; otherwise null.
    pub before: Json,
    pub context: InspectionContext,
}

/// An [`Inspection`] in JSON.
pub struct InspectionOutput {
    /// The outputs for the cluster, with those that every product has.
    pub outputs: Json,
    pub refusals: Refusals,
    pub deferred: Refusals,
    pub needs: HostSet,
    pub untested: Vec<UntestedVersion>,
    pub quorum: Option<WorkingQuorum>,
}

pub trait AnySystem: Sync {
    fn name(&self) -> &'static str;
    /// Whether an environment variable can lead its programs to another cluster.
    fn chooses_cluster(&self, variable: &str) -> bool;
    fn names(&self) -> SystemNames;
    /// All reasons for which a way may be refused, by their hazards.
    fn reasons(&self, way: &str) -> Vec<ListedReason>;

    /// Fails if a param, a var or an earlier output has the wrong type.
    fn inspect<'a>(&self, input: InspectionInput<'a>) -> BoxFuture<'a, Result<InspectionOutput, serde_json::Error>>;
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

fn shape<T: Default + Serialize>(examples: Vec<T>) -> RecordShape {
    let mut shape = RecordShape::default();
    std::iter::once(T::default()).chain(examples).for_each(|example| shape.learn(&json!(example)));
    shape
}

fn way_named<S: System>(name: &str) -> Option<S::Way> {
    S::WAYS.iter().find(|(own, _)| *own == name).map(|(_, way)| *way)
}

/// The outputs that every product has.
#[derive(Serialize)]
struct Common<S, T> {
    each: IndexMap<String, S>,
    targets: T,
    verdict: RecoveryVerdict,
    safe: bool,
    refusal: String,
    /// Whether no refusal is about a server, by its name.
    fit: IndexMap<String, bool>,
    /// False if there are refusals, and none is about a server.
    fit_as_whole: bool,
    remarks: Vec<String>,
    #[serde(flatten)]
    outlook: RiskOutlook,
}

impl<S, T> Common<S, T> {
    fn new(hosts: &HostSet, reachable: &HostSet, servers: Vec<S>, targets: T, refusals: &Refusals) -> Self {
        let verdict = refusals.verdict(reachable);
        let unfit = refusals.hosts().intersection(hosts);
        Self {
            each: hosts.iter().cloned().zip(servers).collect(),
            targets,
            verdict,
            safe: verdict == RecoveryVerdict::Fits,
            refusal: refusals.to_string(),
            fit: hosts.iter().map(|host| (host.clone(), !unfit.contains(host))).collect(),
            fit_as_whole: verdict == RecoveryVerdict::Fits || !unfit.is_empty(),
            remarks: Vec::new(),
            outlook: RiskOutlook::default(),
        }
    }
}

/// Reads and judges. Also returns [`Inspection::may_pass`].
async fn output<S: System>(request: &InspectionRequest<'_, S>) -> (InspectionOutput, bool) {
    #[derive(Serialize)]
    struct Outputs<A, B> {
        #[serde(flatten)]
        own: A,
        #[serde(flatten)]
        common: B,
    }

    let read = S::read(request).await;
    let InspectionContext { risks, copies, .. } = request.context;
    let outlook = if risks || copies { S::risks(request, &read).await } else { RiskOutlook::default() };
    let is_first = request.way.is_some() && request.earlier.is_none();
    let untested = if is_first { S::untested(request, &read).await } else { Vec::new() };
    let Inspection { servers, cluster, targets, refusals, deferred, needs, remarks, may_pass } =
        S::judge(request, read);
    let hosts = || request.hosts.iter().map(|(host, _)| host);
    let reachable = hosts().filter(|host| host.is_up()).map(|host| host.name).collect();
    let common = Common::new(&hosts().map(|host| host.name).collect(), &reachable, servers, targets, &refusals);
    let quorum = S::working_quorum(&cluster);
    let outputs = json!(Outputs { own: cluster, common: Common { remarks, outlook, ..common } });
    (InspectionOutput { outputs, refusals, deferred, needs, untested, quorum }, may_pass)
}

impl<S: System> AnySystem for S {
    fn name(&self) -> &'static str {
        S::NAME
    }

    fn chooses_cluster(&self, variable: &str) -> bool {
        S::VARIABLES.iter().any(|start| variable.starts_with(start))
    }

    fn reasons(&self, way: &str) -> Vec<ListedReason> {
        let all: IndexSet<_> = way_named::<S>(way).into_iter().flat_map(S::reasons).collect();
        let mut reasons = Vec::from_iter(all);
        reasons.sort_by_key(|reason| reason.hazard);
        reasons
    }

    fn names(&self) -> SystemNames {
        let (servers, clusters) = S::examples();
        let mut cluster = shape(clusters);
        cluster.learn(&json!(Common::new(
            &HostSet::new(),
            &HostSet::new(),
            Vec::<()>::new(),
            S::Targets::default(),
            &Refusals::default()
        )));
        SystemNames {
            ways: S::WAYS.iter().map(|(name, _)| *name).collect(),
            params: keys::<S::Params>(),
            vars: [keys::<S::Vars>(), vec![KNOWN_AS.to_owned()]].concat(),
            server: shape(servers),
            cluster,
            targets: fields::<S::Targets>().map(|(name, hosts)| (name, hosts.is_null())).collect(),
        }
    }

    fn inspect<'a>(&self, input: InspectionInput<'a>) -> BoxFuture<'a, Result<InspectionOutput, serde_json::Error>> {
        Box::pin(async move {
            let backups = input.hosts.iter().map(|(_, vars)| BackupVars::of(S::NAME, vars)).collect();
            let hosts = input.hosts.into_iter().map(|(mut host, vars)| {
                let names = vars[KNOWN_AS].as_array().into_iter().flatten();
                host.known_as = names.map(|name| name.as_str().map_or_else(|| name.to_string(), Into::into)).collect();
                given(vars).map(|vars| (host, vars))
            });
            let request = InspectionRequest::<S> {
                hosts: hosts.collect::<Result<_, _>>()?,
                backups,
                controller: InspectedHost::new("the controller", "", input.controller),
                way: input.way.and_then(way_named::<S>),
                earlier: typed(input.before)?,
                params: given(input.params)?,
                context: input.context,
            };
            let (first, may_pass) = output(&request).await;
            Ok(if may_pass { output(&request).await.0 } else { first })
        })
    }
}
