//! Builds the components of the executor from the fields of a [`Run`].

use crate::gates::Gates;
use crate::gates::approval::VoteCollector;
use crate::guards::Guards;
use crate::locks::hosts::HostLocks;
use crate::preflight::Preflight;
use crate::progress::WalkProgress;
use crate::prompts::Prompts;
use crate::undo::Undoer;
use crate::units::Units;

use super::Run;

impl Run {
    pub(crate) fn guards(&self) -> Guards<'_> {
        let Self { plan, log, hosts, cancel, .. } = self;
        let WalkProgress { silent, services, .. } = &self.progress;
        Guards { plan, log, hosts, clock: &*self.clock, cancel, silent, services }
    }

    pub(crate) fn preflight(&self) -> Preflight<'_> {
        let Self { plan, log, hosts, cancel, skips, .. } = self;
        let WalkProgress { loops, looked_at, bare, .. } = &self.progress;
        let clock = &*self.clock;
        let memory = self.memory.as_ref();
        Preflight { plan, log, hosts, clock, cancel, memory, skips, loops, looked_at, bare, guards: self.guards() }
    }

    pub(crate) fn locks(&self) -> HostLocks<'_> {
        let Self { plan, log, hosts, .. } = self;
        HostLocks { plan, log, hosts, preflight: self.preflight(), prompts: self.prompts() }
    }

    pub(crate) fn units(&self) -> Units<'_> {
        let Self { plan, log, hosts, cancel, .. } = self;
        let clock = &*self.clock;
        let memory = self.memory.as_ref();
        Units { plan, log, hosts, clock, cancel, memory, locks: self.locks() }
    }

    fn approvals(&self) -> VoteCollector<'_> {
        let Self { plan, log, cancel, skips, .. } = self;
        VoteCollector { plan, log, operator: &*self.operator, cancel, skips, loops: &self.progress.loops }
    }

    pub(crate) fn gates(&self) -> Gates<'_> {
        let Self { log, cancel, .. } = self;
        let operator = &*self.operator;
        let memory = self.memory.as_ref();
        let silent = &self.progress.silent;
        let guards = self.guards();
        let preflight = self.preflight();
        let approvals = self.approvals();
        Gates { log, operator, cancel, memory, silent, gaps: &self.progress.gaps, guards, preflight, approvals }
    }

    pub(crate) fn prompts(&self) -> Prompts<'_> {
        let Self { log, cancel, .. } = self;
        let operator = &*self.operator;
        let asking = self.asking;
        let memory = self.memory.as_ref();
        Prompts { log, operator, asking, cancel, memory, silences: &self.hosts.silences, gaps: &self.progress.gaps }
    }

    pub(crate) fn undoer(&self) -> Undoer<'_> {
        let Self { plan, log, hosts, .. } = self;
        let WalkProgress { loops, no_return, bare, .. } = &self.progress;
        let guards = self.guards();
        let units = self.units();
        Undoer { plan, log, hosts, memory: self.memory.as_ref(), loops, no_return, bare, guards, units }
    }
}
