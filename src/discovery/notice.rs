//! Warnings and progress of dynamic inventories.

/// Shows a line to the user.
pub type Tell = fn(&str);
