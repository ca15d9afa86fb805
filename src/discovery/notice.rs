//! Warnings and progress of dynamic inventories.

/// Shows a line to the user.
pub type NoticePrinter = fn(&str);
