//! The faults that differ only in their name: those of a path, and those of a process.

/// A fault of a path, or its repair. It works with or without power, and stops no service.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PathFault {
    /// Zeroes the end of the newest file.
    Tear,
    /// Flips a few bits in the newest file.
    Flip,
    /// Leaves an empty mount point, which `/etc/fstab` names.
    Unmount,
    /// Brings the data back, and drops what the mount point has.
    Mount,
    /// Mounts the path read-only, also after a reboot.
    ReadOnly,
    /// Ends that.
    Writable,
    /// Gives all files to root.
    ChangeOwner,
    /// Gives them back.
    RestoreOwner,
    /// Fills its disk to 70%.
    Crowd,
}

/// A fault of a process, or its repair.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ProcessFault {
    /// Halts it, as SIGSTOP does.
    Pause,
    /// Lets each of its syncs hang. A process that waits for one cannot be killed.
    HangDisk,
    /// Ends both.
    Resume,
}

impl PathFault {
    const ALL: [Self; 9] = [
        Self::Tear,
        Self::Flip,
        Self::Unmount,
        Self::Mount,
        Self::ReadOnly,
        Self::Writable,
        Self::ChangeOwner,
        Self::RestoreOwner,
        Self::Crowd,
    ];

    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Tear => "tear-data",
            Self::Flip => "flip-data",
            Self::Unmount => "unmount",
            Self::Mount => "mount",
            Self::ReadOnly => "read-only",
            Self::Writable => "writable",
            Self::ChangeOwner => "change-owner",
            Self::RestoreOwner => "restore-owner",
            Self::Crowd => "crowd-disk",
        }
    }

    pub(super) fn named(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|how| how.name() == name)
    }
}

impl ProcessFault {
    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Pause => "pause",
            Self::HangDisk => "hang-disk",
            Self::Resume => "resume",
        }
    }

    pub(super) fn named(name: &str) -> Option<Self> {
        [Self::Pause, Self::HangDisk, Self::Resume].into_iter().find(|how| how.name() == name)
    }
}
