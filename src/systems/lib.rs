//! The products that refloat knows. Each reads its servers through [`host`], judges them by [`examine`], and gets its
//! advice from a pure function of [`refloat_quorum`]. The step `inspect` gives the result to runbooks.

#[macro_use]
mod reasons;
#[macro_use]
pub mod cause;

pub mod address;
pub mod changes;
pub mod checks;
pub mod consul;
pub mod copies;
pub mod etcd;
pub mod examine;
pub mod findings;
pub mod keep_away;
pub mod members;
pub mod nomad;
pub mod outputs;
pub mod peer_comparison;
pub mod postgres;
pub mod proposal;
mod question_text;
pub mod raft;
pub mod recovery;
pub mod risks;
pub mod snapshot_limits;
pub mod tested;
pub mod text;
pub mod tls;
pub mod trouble;
pub mod validator;
pub mod vault;
pub mod witness;
pub mod words;

pub use refloat_inspect::{fact, host, refusal, settings, system};

use cause::Cause;
use raft::finder::WithMembers;
use system::AnySystem;

pub fn all() -> &'static [&'static dyn AnySystem] {
    // a static keeps the caller's crate from compiling the systems again
    static ALL: &[&dyn AnySystem] = &[
        &WithMembers(consul::Consul),
        &WithMembers(etcd::Etcd),
        &WithMembers(nomad::Nomad),
        &postgres::Postgres,
        &WithMembers(vault::Vault),
    ];
    ALL
}

/// All declared causes.
pub fn causes() -> impl Iterator<Item = Cause> {
    let files = [
        cause::common::DECLARED,
        raft::evidence::DECLARED,
        consul::causes::DECLARED,
        etcd::causes::DECLARED,
        nomad::causes::DECLARED,
        postgres::causes::DECLARED,
        vault::causes::DECLARED,
    ];
    files.into_iter().flatten().copied().flatten().copied()
}
