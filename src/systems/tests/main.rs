//! The products, on answers that `refloat diagnose --save` has recorded from the real programs.

mod agreement;
mod cheap;
mod checks;
mod clients;
mod compare;
mod consul;
mod consul_evidence;
mod copies;
mod etcd;
mod examine;
mod given_up;
mod kept;
mod machines;
mod next_start;
mod nomad;
mod patroni;
mod pods;
mod postgres;
mod recording;
mod refusals;
mod restart;
mod risks;
mod scheduler;
mod sick;
mod stale;
mod timelines;
mod vault;
mod versions;
mod waiting;

const ANSWERS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/answers");
mod outputs;
mod verdicts;
mod witness;
