//! The newest version of each program that the built-in runbooks have run against.

use crate::host::{InspectedHost, ScriptOutput};
use crate::system::UntestedVersion;
use refloat_base::task::join_all;
use refloat_base::words::version_numbers;

/// A program, with the drill of its main recovery.
pub struct TestedProgram {
    pub name: &'static str,
    /// The numbers that count: major and minor. PostgreSQL's second number is that of a patch. Empty if none has run.
    pub newest: &'static [u32],
    drill: &'static str,
}

pub const CONSUL: TestedProgram = TestedProgram { name: "Consul", newest: &[1, 8], drill: "consul/quorum-loss" };
pub const ETCD: TestedProgram = TestedProgram { name: "etcd", newest: &[3, 5], drill: "etcd/quorum-loss-restore" };
pub const NOMAD: TestedProgram = TestedProgram { name: "Nomad", newest: &[1, 11], drill: "nomad/quorum-loss" };
pub const POSTGRES: TestedProgram = TestedProgram { name: "PostgreSQL", newest: &[18], drill: "postgres/failover" };
pub const PATRONI: TestedProgram =
    TestedProgram { name: "Patroni", newest: &[4, 1], drill: "postgres/patroni-failover" };
pub const VAULT: TestedProgram = TestedProgram { name: "Vault", newest: &[2, 0], drill: "vault/quorum-loss" };
const OPENBAO: TestedProgram = TestedProgram { name: "OpenBao", newest: &[], drill: "vault/quorum-loss" };

impl TestedProgram {
    /// The numbers of a version such as `1.22.4+ent` that count.
    fn numbers(&self, version: &str) -> Option<Vec<u32>> {
        let count = if self.newest.is_empty() { 2 } else { self.newest.len() };
        version_numbers(version).get(..count).map(<[u32]>::to_vec)
    }

    /// The newest of these versions, if it is newer than any that has run.
    pub fn untested(&self, versions: impl IntoIterator<Item = impl AsRef<str>>) -> Option<UntestedVersion> {
        let newest = versions.into_iter().filter_map(|version| self.numbers(version.as_ref())).max()?;
        let name = format!("{} {}", self.name, newest.iter().map(u32::to_string).collect::<Vec<_>>().join("."));
        let remark = format!("No drill has run with {name}: `refloat drill {}`.", self.drill);
        (*newest > *self.newest).then_some(UntestedVersion { name, remark })
    }
}

/// Asks programs that print a line such as `Nomad v1.11.3`, each on its host.
pub async fn ask<'a>(programs: impl Iterator<Item = (&'a InspectedHost<'a>, &'a str)>) -> Vec<UntestedVersion> {
    let ask = async |(host, program): (&InspectedHost<'_>, &str)| {
        host.within(5).program(&[program, "version"]).await.and_then(ScriptOutput::text).ok()
    };
    let said: Vec<String> = join_all(programs.map(ask).collect::<Vec<_>>()).await.into_iter().flatten().collect();
    let untested = |program: &TestedProgram| {
        program.untested(said.iter().filter_map(|line| line.strip_prefix(program.name)?.strip_prefix(" v")))
    };
    [NOMAD, VAULT, OPENBAO].iter().filter_map(untested).collect()
}
