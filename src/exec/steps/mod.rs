//! The kinds of steps, as a real run executes them.

pub(super) mod act;
pub(crate) mod agreement;
pub(super) mod controller;
pub(super) mod gather;
pub(crate) mod inspect;
mod layout;
pub(super) mod live;
mod own_machine;
pub(super) mod pick;
pub(super) mod show;
mod terminal;
pub(super) mod watching;
