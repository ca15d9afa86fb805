//! Resource limits of templates.

/// Blocks, parentheses and constructs of a shell inside each other: what reads them is recursive.
pub const MAX_DEPTH: usize = 32;
/// Steps that the loops of one expression or text may take: about one for each value that they look at or make.
pub const MAX_WORK: usize = 10_000_000;
/// Numbers that `range` makes.
pub const MAX_RANGE: usize = 100_000;
/// The width of `pad`.
pub const MAX_WIDTH: usize = 100_000;
/// Bytes of a rendered text. More is not a text that anyone meant.
pub const MAX_RENDERED: usize = 16 << 20;
