//! Lends the terminal to the command of a step: the display pauses, Ctrl-C is the command's, and the modes are restored afterwards.

use std::io::stdin;

use rustix::termios::{OptionalActions, Termios, tcgetattr, tcsetattr};
use tokio::sync::RwLockWriteGuard;

use super::hidden_input::{self, MutedEcho};
use super::{live_output, signals};

/// The terminal while a command has it.
pub struct LentTerminal {
    /// The modes to come back to.
    modes: Option<Termios>,
    _screen: RwLockWriteGuard<'static, ()>,
}

impl LentTerminal {
    /// Waits until the event `seq` is shown, and says below it who gets the terminal.
    pub async fn new(seq: u64, heading: &str, muted: Option<&MutedEcho>) -> Self {
        live_output::until_shown(seq).await;
        let screen = live_output::pause().await;
        let modes = tcgetattr(stdin()).ok();
        muted.inspect(|muted| muted.set(false));
        signals::leave_interrupts(true);
        errln!(
            "\nThis command has your terminal until it ends, {}",
            refloat_report::escape_lines(heading).join("\n  ")
        );
        Self { modes, _screen: screen }
    }
}

impl Drop for LentTerminal {
    fn drop(&mut self) {
        if let Some(modes) = self.modes.as_ref()
            && hidden_input::is_possible()
        {
            // what was typed for the command must not answer a later question
            let _ = tcsetattr(stdin(), OptionalActions::Flush, modes);
        }
        // the display would overwrite a last line without a line break
        errln!("");
        signals::leave_interrupts(false);
    }
}
