//! `refloat help TOPIC` and `refloat man`: the pages of the manual, and man pages made of the argument definitions.

use std::fs;
use std::path::PathBuf;

use clap::{Args, Command};
use clap_mangen::Man;
use include_dir::{Dir, File};

use crate::runtime::OrExit as _;
use crate::ui::{help_text, print};
use refloat_base::exit::Exit;
use refloat_base::nearest::nearest;
use refloat_report::escape;

#[derive(Args, Debug)]
#[command(after_help = help_text::MAN)]
pub struct ManArgs {
    /// Folder to write a page for each verb to [default: print one page].
    #[arg(value_name = "DIR")]
    pub dir: Option<PathBuf>,
}

/// The topic that lists the others.
const TOPICS: &str = "topics";

/// Prints the page that `refloat help TOPIC` asks for, where the topic is no verb.
pub fn topic(topic: &str, command: &Command, manual: &Dir<'_>) -> Exit {
    let pages = pages(manual);
    // as a link of another page has it
    let name = topic.split('#').next().unwrap_or_default().trim_start_matches("docs/").trim_end_matches(".md");
    if let Some((_, text)) = pages.iter().find(|(own, _)| own.eq_ignore_ascii_case(name)) {
        out!("{text}");
    } else if [TOPICS, "--help", "-h"].contains(&name) {
        let line = |(name, text): &(&str, &str)| {
            let ending = if command.find_subcommand(name).is_some() { ".md" } else { "" };
            (format!("{name}{ending}"), text.lines().next().unwrap_or_default().trim_start_matches("# ").to_owned())
        };
        outln!("Read a page of the manual with `refloat help TOPIC`:\n");
        pages.iter().map(line).for_each(|(name, title)| outln!("  {name:20}{title}"));
    } else {
        let known = pages.iter().map(|(name, _)| *name).chain(command.get_subcommands().map(Command::get_name));
        let near = nearest(name, known).map(|near| format!(" did you mean `{near}`?")).unwrap_or_default();
        print::error(format!(
            "there is no command or topic `{}`;{near} list all: refloat help {TOPICS}",
            escape(topic)
        ));
        return Exit::Usage;
    }
    Exit::Ok
}

/// The name and the page of each topic, by name.
pub fn pages<'a>(manual: &'a Dir<'_>) -> Vec<(&'a str, &'a str)> {
    let page = |file: &'a File<'_>| Some((file.path().to_str()?.strip_suffix(".md")?, file.contents_utf8()?));
    let mut pages: Vec<_> = manual.files().filter_map(page).filter(|(name, _)| *name != "SUMMARY").collect();
    pages.sort_unstable();
    pages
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
