//! The steps that read hosts or choose among them. A run, a dry run and a recheck all use them.

mod gather;
pub(crate) mod inspect;
mod own_machine;
mod pick;
