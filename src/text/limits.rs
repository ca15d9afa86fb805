//! Limits on a file. Exceeding one is an error with a position, long before it costs memory or time.

/// MiB of one text: an inventory may list ten thousand hosts one by one.
pub(super) const MAX_MIB: usize = 4;
/// Bytes of one text.
pub const MAX_BYTES: usize = MAX_MIB << 20;
/// Maps and lists inside each other.
pub const MAX_DEPTH: usize = 64;
/// Uses of anchors (`*name`) in one text.
pub const MAX_ALIASES: usize = 100;
/// Scalars, lists and maps in one text, those that aliases repeat included.
pub const MAX_NODES: usize = 200_000;
/// Findings of one text; what is beyond them is not looked for.
pub const MAX_FINDINGS: usize = 200;
