//! A line of progress on a terminal, for work that has no events to show.

use std::io::{IsTerminal as _, Write as _};

use crate::env;
use refloat_report::{cut, escape};

/// A line on a terminal that says what takes time.
pub struct ProgressLine {
    can_erase: bool,
}

impl ProgressLine {
    pub fn show(text: &str) -> Self {
        let is_terminal = std::io::stderr().is_terminal();
        if is_terminal {
            errln!("{}", cut(&format!("{}…", escape(text)), super::print::look().width));
        }
        Self { can_erase: is_terminal && env::supports_cursor() }
    }

    pub fn erase(self) {
        if self.can_erase {
            // not through `print`, which strips control codes where colours are off
            let _ = std::io::stderr().write_all(b"\x1b[A\x1b[2K");
        }
    }
}
