//! The products of `src/systems`, on answers that `refloat diagnose --save` has recorded from the real programs.

mod causes;
mod compare;
mod consul;
mod copies;
mod etcd;
mod examine;
mod machines;
mod manual;
mod nomad;
mod pods;
mod postgres;
mod recording;
mod sizes;
mod stale;
mod timelines;
mod vault;
