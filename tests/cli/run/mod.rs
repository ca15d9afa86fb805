//! The flags of `refloat run`.

mod folded;
mod from;
mod limit;
mod optional;
mod path_digest;
mod refusals;
mod step;
