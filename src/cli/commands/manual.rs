//! `refloat completions` and `refloat man`: generate shell completions and manual pages from the argument definitions.

use std::fs;
use std::path::PathBuf;

use clap::{Args, Command};
use clap_complete::Shell;
use clap_mangen::Man;

use crate::base::exit::Exit;
use crate::cli::runtime::OrExit as _;
use crate::cli::ui::help_text;

#[derive(Args, Debug)]
#[command(after_help = help_text::COMPLETIONS)]
pub struct CompletionsArgs {
    /// Shell to complete for.
    #[arg(value_enum)]
    pub shell: Shell,
}

#[derive(Args, Debug)]
#[command(after_help = help_text::MAN)]
pub struct ManArgs {
    /// Folder to write a page for each verb to [default: print one page].
    #[arg(value_name = "DIR")]
    pub dir: Option<PathBuf>,
}

pub fn completions(args: &CompletionsArgs, command: &mut Command) -> Exit {
    let mut script = Vec::new();
    clap_complete::generate(args.shell, command, "refloat", &mut script);
    out!("{}", String::from_utf8_lossy(&script));
    Exit::Ok
}

pub fn man(args: &ManArgs, command: Command) -> Result<Exit, Exit> {
    let command = command.disable_help_subcommand(true);
    let Some(dir) = &args.dir else {
        let mut page = Vec::new();
        Man::new(command)
            .render(&mut page)
            .map_err(|error| format!("manual page: {error}"))
            .or_exit(Exit::Unreachable)?;
        out!("{}", String::from_utf8_lossy(&page));
        return Ok(Exit::Ok);
    };
    // one page for each verb, named as `man` finds it
    let written = fs::create_dir_all(dir).and_then(|()| clap_mangen::generate_to(command, dir));
    written.map_err(|error| format!("{}: {error}", dir.display())).or_exit(Exit::Unreachable)?;
    outln!("Wrote the manual pages to {}. Read one: man -l {}", dir.display(), dir.join("refloat.1").display());
    Ok(Exit::Ok)
}
