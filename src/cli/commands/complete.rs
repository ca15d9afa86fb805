//! `refloat completions`: a script for Tab. It knows verbs and options, and asks refloat for runbooks, params and runs.

use std::path::Path;

use clap::{Arg, Args, Command};
use clap_complete::Shell;
use include_dir::Dir;

use super::manual;
use crate::args::{CommonArgs, OutputFormat};
use crate::caller::CliCaller;
use crate::ui::help_text;
use crate::{env, runtime};
use refloat_base::exit::Exit;
use refloat_controller as controller;
use refloat_event::RunMode;
use refloat_journal::{Journal, ListFilter};
use refloat_project::{self as project, CatalogEntry};

/// The first word by which a script asks. The words of the command line follow, up to the one at the cursor.
pub const ASK: &str = "--complete";

/// The number of runs that are offered.
const RUNS: usize = 20;

const BASH: &str = r#"
_refloat_names() {
    local IFS=$'\n' words
    # bash splits NAME=VALUE into three words
    IFS=' ' read -ra words <<<"${COMP_LINE:0:COMP_POINT}"
    [[ ${COMP_LINE:COMP_POINT-1:1} != ' ' ]] || words+=('')
    COMPREPLY=($("$1" --complete "${words[@]:1}" 2>/dev/null))
    if [[ ${#COMPREPLY[@]} -eq 0 ]]; then
        unset IFS
        _refloat "$@"
    elif [[ ${COMPREPLY[0]} == *= ]]; then
        compopt -o nospace 2>/dev/null || :
    fi
}
complete -F _refloat_names -o bashdefault -o default refloat
"#;

/// Goes at the start of the function `_refloat`.
const ZSH: &str = r#"
    local -a names=(${(f)"$(${words[1]} --complete "${(@)words[2,CURRENT]}" 2>/dev/null)"})
    if (( $#names )); then
        if [[ $names[1] == *= ]]; then compadd -S '' -a names; else compadd -a names; fi
        return
    fi
"#;

const FISH: &str = r#"
function __fish_refloat_names
    set -l current (commandline -ct)
    refloat --complete (commandline -opc)[2..] "$current" 2>/dev/null
end
complete -c refloat -a '(__fish_refloat_names)'
complete -c refloat -s p -l param -x -a '(__fish_refloat_names)'
"#;

#[derive(Args, Debug)]
#[command(after_help = help_text::COMPLETIONS)]
pub struct CompletionsArgs {
    /// Shell to complete for.
    #[arg(value_enum)]
    pub shell: Shell,
}

pub fn script(args: &CompletionsArgs, command: &mut Command) -> Exit {
    let mut script = Vec::new();
    clap_complete::generate(args.shell, command, "refloat", &mut script);
    let script = String::from_utf8_lossy(&script);
    match args.shell {
        Shell::Bash => out!("{script}{BASH}"),
        Shell::Fish => out!("{script}{FISH}"),
        Shell::Zsh => out!("{}", script.replacen("\n_refloat() {\n", &format!("\n_refloat() {{{ZSH}"), 1)),
        _ => out!("{script}"),
    }
    Exit::Ok
}

/// Prints the names that fit the last of these words.
pub fn answer(words: &[String], mut command: Command, manual: &Dir<'_>) -> Exit {
    let Some((current, before)) = words.split_last() else { return Exit::Ok };
    if current.contains('=') {
        // the name is complete, and bash would put it after the `=` once more
        return Exit::Ok;
    }
    command.build();
    let names = if before == ["help"] {
        let verbs = command.get_subcommands().map(Command::get_name);
        verbs.chain(manual::pages(manual).into_iter().map(|(name, _)| name)).map(str::to_owned).collect()
    } else {
        names(&Line::read(before, &command))
    };
    // a name is the user's text, and a shell may expand it
    let is_plain = |name: &&String| name.chars().all(|c| c.is_alphanumeric() || "-_./=@".contains(c));
    names.iter().filter(|name| name.starts_with(current.as_str())).filter(is_plain).for_each(|name| outln!("{name}"));
    Exit::Ok
}

/// A command line up to the cursor.
struct Line<'a> {
    /// The argument that the word at the cursor is a value of.
    wanted: Option<&'a Arg>,
    /// The earlier values, each with its argument.
    given: Vec<(&'a Arg, &'a str)>,
}

impl<'a> Line<'a> {
    fn read(words: &'a [String], mut verb: &'a Command) -> Self {
        let mut option = None;
        let mut given = Vec::<(&Arg, &str)>::new();
        let positional = |verb: &'a Command, given: &[(&Arg, &str)]| {
            let taken = given.iter().filter(|(arg, _)| arg.is_positional()).count();
            let takes_more = |arg: &&Arg| arg.get_num_args().is_some_and(|range| range.max_values() > 1);
            verb.get_positionals().nth(taken).or_else(|| verb.get_positionals().last().filter(takes_more))
        };
        for word in words {
            let is_named = |arg: &&Arg| {
                word.strip_prefix("--").is_some_and(|long| arg.get_long() == Some(long))
                    || arg.get_short().is_some_and(|short| *word == format!("-{short}"))
            };
            if let Some(arg) = option.take() {
                given.push((arg, word));
            } else if word.starts_with('-') {
                option = verb.get_arguments().find(is_named).filter(|arg| arg.get_action().takes_values());
            } else if let Some(inner) = verb.find_subcommand(word) {
                verb = inner;
            } else {
                given.extend(positional(verb, &given).map(|arg| (arg, word.as_str())));
            }
        }
        Self { wanted: option.or_else(|| positional(verb, &given)), given }
    }

    fn value(&self, is_it: impl Fn(&Arg) -> bool) -> Option<&'a str> {
        self.given.iter().find(|(arg, _)| is_it(arg)).map(|(_, value)| *value)
    }
}

fn kind(arg: &Arg) -> &str {
    arg.get_value_names().and_then(|names| names.first()).map_or("", |name| name.as_str())
}

fn names(line: &Line<'_>) -> Vec<String> {
    match line.wanted.map_or("", kind) {
        "RUNBOOK" => project::catalog().iter().map(CatalogEntry::name).collect(),
        "AREA" => {
            let mut areas: Vec<_> =
                project::catalog().iter().filter_map(|one| Some(one.name().split_once('/')?.0.to_owned())).collect();
            areas.dedup();
            areas
        }
        "NAME=VALUE" => {
            let file = line.value(|arg| kind(arg) == "RUNBOOK").map(|name| project::find(Path::new(name), ".yaml"));
            let book = file.and_then(|file| CatalogEntry::read(file).book);
            book.iter().flat_map(|book| book.params.keys()).map(|name| format!("{name}=")).collect()
        }
        "RUN" => runs(line).unwrap_or_default(),
        _ => Vec::new(),
    }
}

/// The IDs of the latest runs in the local journal. Tab must not wait for a database.
fn runs(line: &Line<'_>) -> Option<Vec<String>> {
    let state =
        line.value(|arg| arg.get_id() == "state").map(str::to_owned).or_else(|| controller::var("REFLOAT_STATE"));
    let state = state.map(Into::into);
    let common = CommonArgs {
        output: OutputFormat::Text,
        state,
        store: None,
        server: None,
        verbose: 0,
        caller: CliCaller::default(),
        in_sitting: false,
    };
    let journal = Journal::read_at(&env::location(&common).ok()?).ok()?;
    let filter = ListFilter { mode: Some(RunMode::Run), limit: Some(RUNS), ..ListFilter::default() };
    let runs = runtime::block_on(journal.list(&filter)).ok()?.ok()?;
    Some(runs.iter().map(|one| one.run.to_string()).collect())
}
