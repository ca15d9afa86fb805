//! Builds the components of the executor from the fields of a [`Run`].

use super::gates::Gates;
use super::gates::approval::VoteCollector;
use super::guards::Guards;
use super::locks::hosts::HostLocks;
use super::operator::prompts::Prompts;
use super::preflight::Preflight;
use super::run::Run;
use super::undo::Undoer;
use super::units::Units;
use super::walk::progress::WalkProgress;

impl Run {
    pub(super) fn guards(&self) -> Guards<'_> {
        let Self { plan, log, hosts, cancel, .. } = self;
        let WalkProgress { silent, services, .. } = &self.progress;
        Guards { plan, log, hosts, clock: &*self.clock, cancel, silent, services }
    }

    pub(super) fn preflight(&self) -> Preflight<'_> {
        let Self { plan, log, hosts, cancel, skips, .. } = self;
        let WalkProgress { loops, looked_at, bare, .. } = &self.progress;
        let clock = &*self.clock;
        let memory = self.memory.as_ref();
        Preflight { plan, log, hosts, clock, cancel, memory, skips, loops, looked_at, bare, guards: self.guards() }
    }

    pub(super) fn locks(&self) -> HostLocks<'_> {
        let Self { plan, log, hosts, .. } = self;
        HostLocks { plan, log, hosts, preflight: self.preflight(), prompts: self.prompts() }
    }

    pub(super) fn units(&self) -> Units<'_> {
        let Self { plan, log, hosts, cancel, .. } = self;
        let clock = &*self.clock;
        let memory = self.memory.as_ref();
        Units { plan, log, hosts, clock, cancel, memory, locks: self.locks() }
    }

    fn approvals(&self) -> VoteCollector<'_> {
        let Self { plan, log, cancel, skips, .. } = self;
        VoteCollector { plan, log, operator: &*self.operator, cancel, skips, loops: &self.progress.loops }
    }

    pub(super) fn gates(&self) -> Gates<'_> {
        let Self { log, cancel, .. } = self;
        let operator = &*self.operator;
        let memory = self.memory.as_ref();
        let silent = &self.progress.silent;
        let guards = self.guards();
        let preflight = self.preflight();
        let approvals = self.approvals();
        Gates { log, operator, cancel, memory, silent, gaps: &self.progress.gaps, guards, preflight, approvals }
    }

    pub(super) fn prompts(&self) -> Prompts<'_> {
        let Self { log, cancel, .. } = self;
        let operator = &*self.operator;
        let asking = self.asking;
        let memory = self.memory.as_ref();
        Prompts { log, operator, asking, cancel, memory, silences: &self.hosts.silences, gaps: &self.progress.gaps }
    }

    pub(super) fn undoer(&self) -> Undoer<'_> {
        let Self { plan, log, hosts, .. } = self;
        let WalkProgress { loops, no_return, bare, .. } = &self.progress;
        let guards = self.guards();
        let units = self.units();
        Undoer { plan, log, hosts, memory: self.memory.as_ref(), loops, no_return, bare, guards, units }
    }
}
