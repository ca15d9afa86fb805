//! The interface for showing the events of a run.

use refloat_base::clock::Timestamp;
use refloat_event::{Event, RunState};
use refloat_journal::ChainHead;

/// Shows a run while it happens, or again afterwards.
pub trait Reporter: Send {
    /// An event was committed; `state` is the fold up to and including it.
    fn event(&mut self, event: &Event, state: &RunState);

    /// Time passes: a live display shows it.
    fn tick(&mut self, _now: Timestamp, _state: &RunState) {}

    /// Frees the terminal for other output: a live display removes its panel.
    fn pause(&mut self) {}

    /// Nothing more will come. `head` is the end of the journal's chain, for people to keep.
    fn finish(&mut self, _state: &RunState, _head: Option<ChainHead>) {}
}
