//! `refloat serve link`, `password` and `token`: create credentials for people and programs.

use std::io::Read as _;

use clap::Subcommand;
use secrecy::{ExposeSecret as _, SecretString};
use serde_json::json;

use crate::args::{CommonArgs, OutputFormat};
use crate::commands::notify;
use crate::runtime::{self, OrExit as _};
use crate::ui::{hidden_input, print};
use refloat_base::digest::Digest;
use refloat_base::exit::Exit;
use refloat_controller as controller;
use refloat_journal::Journal;
use refloat_serve::access::settings::{NAME_RULE, is_name};
use refloat_serve::access::{Site, passwords, secrets, sessions};
use refloat_serve::settings::ServeSettings;
use refloat_text as text;

#[derive(Debug, Subcommand)]
pub enum LoginCommand {
    /// Print a new one-time link to the running server.
    Link,
    /// Read a password, and print its hash for serve.yaml.
    Password,
    /// Print a new token, and its entry for serve.yaml.
    Token {
        /// Name of the token.
        #[arg(value_parser = valid_name)]
        name: String,
        /// Person as whom the token acts.
        #[arg(long, value_name = "NAME", value_parser = valid_name)]
        user: Option<String>,
    },
}

fn valid_name(text: &str) -> Result<String, &'static str> {
    is_name(text).then(|| text.to_owned()).ok_or(NAME_RULE)
}

/// Only a link needs the settings: the others help to write them.
pub fn run(
    command: &LoginCommand,
    settings: impl FnOnce() -> Result<ServeSettings, Exit>,
    common: &CommonArgs,
) -> Result<Exit, Exit> {
    let (json, text) = match command {
        LoginCommand::Link => {
            if !Site::allows_links(&settings()?) {
                print::error("this server accepts no links; use a login of serve.yaml");
                return Err(Exit::Usage);
            }
            let link = runtime::block_on(async { link(&notify::journal(common).or_exit(Exit::Unreachable)?).await })??;
            (json!({ "link": link }), link)
        }
        LoginCommand::Password => {
            let password =
                if hidden_input::is_possible() { runtime::block_on(typed_password())? } else { piped_password() };
            let hash = passwords::hash(password.or_exit(Exit::Usage)?.expose_secret()).or_exit(Exit::Usage)?;
            (json!({ "hash": hash }), hash)
        }
        LoginCommand::Token { name, user } => {
            let token = format!("refloat_{}", secrets::random());
            let sha256 = Digest::of(&token);
            if common.output == OutputFormat::Text {
                let user = user.as_ref().map(|user| format!(", user: \"{user}\"")).unwrap_or_default();
                errln!("Add this to serve.yaml, and check `roles`:\n");
                errln!("tokens:\n  \"{name}\": {{ sha256: \"{sha256}\"{user} }}\n");
                errln!("The token is shown only this once:");
            }
            (json!({ "name": name, "user": user, "token": token, "sha256": sha256 }), token)
        }
    };
    if common.output == OutputFormat::Json {
        print::json(&json);
    } else {
        outln!("{text}");
    }
    Ok(Exit::Ok)
}

/// Prints the listening address, and the URL to open.
pub async fn announce(site: &Site, journal: &Journal) -> Result<(), Exit> {
    let open = if site.accepts_links() {
        sessions::accept_links(journal, &site.url()).await.or_exit(Exit::Unreachable)?;
        let link = link(journal).await?;
        let name = controller::operator();
        format!("{link}\nThis link logs in as {name}, once, within an hour. For another, run `refloat serve link`.")
    } else {
        site.url()
    };
    // in one piece, for programs that wait for the first line
    outln!("Listening on {}\nOpen {open}", site.local_url());
    Ok(())
}

async fn link(journal: &Journal) -> Result<String, Exit> {
    let link = sessions::new_link(journal, controller::operator()).await.or_exit(Exit::Unreachable)?;
    link.ok_or("no server has used this journal; run this as the server's user, with its --state")
        .or_exit(Exit::Unreachable)
}

async fn typed_password() -> Result<SecretString, String> {
    let twice = async { Some((hidden_input::line("Password: ").await?, hidden_input::line("Again: ").await?)) };
    // Ctrl-C must not leave the terminal without its echo
    let typed = tokio::select! {
        biased;
        _ = tokio::signal::ctrl_c() => None,
        typed = twice => typed,
    };
    match typed {
        Some((first, second)) if first.expose_secret() == second.expose_secret() => Ok(first),
        Some(_) => Err("the passwords differ".to_owned()),
        None => Err("no password was typed".to_owned()),
    }
}

fn piped_password() -> Result<SecretString, String> {
    let mut bytes = Vec::new();
    std::io::stdin()
        .take(8192)
        .read_to_end(&mut bytes)
        .map_err(|error| format!("cannot read the password: {error}"))?;
    let text = text::from_bytes(&bytes).map_err(|_| "the password is not text")?;
    Ok(text.trim_end_matches(['\r', '\n']).into())
}
