//! `refloat hosts`: lists the resolved hosts of an inventory, and with `--ping` connects to them.

mod convert;
mod table;
mod values;

use std::path::PathBuf;

use clap::Args;
use indexmap::IndexSet;
use serde_json::json;

use self::table::{ColumnFit, table};
use crate::args::{CommonArgs, OutputFormat, load};
use crate::ui::{help_text, print};
use crate::{env, runtime};
use refloat_base::diag::Diagnostics;
use refloat_base::exit::Exit;
use refloat_base::ids::RunId;
use refloat_base::span::{Sources, Span};
use refloat_base::task::join_all;
use refloat_discovery::RefreshPolicy;
use refloat_exec as exec;
use refloat_inventory::{Host, HostName, Inventory, Selector, Via};
use refloat_project as project;
use refloat_report::{escape, inert};
use refloat_text::Sp;
use refloat_transport::Transport as _;
use refloat_transport::route::RoutingTransport;

#[derive(Args, Debug)]
#[command(after_help = help_text::HOSTS)]
pub struct HostsArgs {
    /// Host, group or pattern, such as `web-*` or `web:!web-3` [default: all].
    #[arg(value_name = "SELECTOR")]
    pub selector: Option<String>,
    /// Inventory file, folder, program or list of hosts; repeatable.
    #[arg(short, long, value_name = "FILE")]
    pub inventory: Vec<PathBuf>,
    /// Connect to the hosts, without changing anything.
    #[arg(long)]
    pub ping: bool,
    /// Print the inventory in refloat's own format, without passwords.
    #[arg(long, conflicts_with_all = ["selector", "ping"])]
    pub convert: bool,
}

const SECOND_INVENTORY: &str = "set its `connect` in a second inventory (-i FILE)";

/// A host, and the result of `--ping`.
struct Row<'a> {
    host: &'a Host,
    source: String,
    /// The login there, or the error; none without `--ping`.
    pinged: Option<Result<String, Failure>>,
}

/// A connection error, with advice.
struct Failure {
    reason: String,
    help: Option<String>,
}

pub fn run(args: &HostsArgs, common: &CommonArgs) -> Result<Exit, Exit> {
    let mut sources = Sources::default();
    let diags = Diagnostics::new();
    let refresh = if args.ping { RefreshPolicy::Now } else { RefreshPolicy::IfMissing };
    let mut inventory = load::inventory(&args.inventory, refresh, &mut sources, &diags);
    if let Some(inventory) = &mut inventory {
        inventory.hide(&project::secret_vars());
    }
    let chosen = inventory.as_ref().map(|inventory| chosen(args, inventory, &mut sources, &diags));
    let exit = print::findings_of_a_plan(&sources, &diags.into_sorted(), common);
    let (Some(inventory), Some(chosen), Exit::Ok) = (&inventory, chosen, exit) else { return Err(Exit::Text) };
    if args.convert {
        let text = convert::text(inventory, &sources);
        match common.output {
            OutputFormat::Json => print::json(&json!({ "inventory": inventory.name(), "text": text })),
            OutputFormat::Text => out!("{text}"),
        }
        return Ok(Exit::Ok);
    }
    let hosts = chosen.iter().filter_map(|name| inventory.host(name));
    let mut rows: Vec<Row<'_>> =
        hosts.map(|host| Row { host, source: values::origin(host.span, &sources), pinged: None }).collect();
    if args.ping {
        runtime::block_on(ping(&mut rows))?;
    }
    match common.output {
        OutputFormat::Json => print_json(&rows, &sources),
        OutputFormat::Text if rows.is_empty() && args.selector.is_none() => outln!("The inventory has no hosts."),
        OutputFormat::Text => out!("{}{}{}", text(&rows), failures(&rows), details(args, &rows, &sources)),
    }
    Ok(if rows.iter().any(|row| matches!(row.pinged, Some(Err(_)))) { Exit::Unreachable } else { Exit::Ok })
}

/// The hosts of the selector, or all.
fn chosen(args: &HostsArgs, inventory: &Inventory, sources: &mut Sources, diags: &Diagnostics) -> Vec<HostName> {
    let Some(text) = &args.selector else { return inventory.hosts().map(|host| host.name.clone()).collect() };
    let text = Selector::normalize(text);
    let source = sources.add("the selector", text.as_str());
    let selector = Selector::parse(&Sp::new(text.clone(), Span::new(source, 0..text.len())), diags);
    let Some(selector) = selector else { return Vec::new() };
    selector.resolve(inventory).unwrap_or_else(|wrong| {
        diags.push(wrong);
        Vec::new()
    })
}

/// Connects to all of them at once.
async fn ping(rows: &mut [Row<'_>]) {
    let transport = RoutingTransport::new(env::ssh_options(RunId::generate()));
    let asked = rows.iter().map(|row| {
        let address = exec::address(&row.host.name, Some(row.host));
        let transport = &transport;
        async move {
            if let Some(why) = row.host.details.unusable.first() {
                return Err(Failure { reason: why.value.clone(), help: None });
            }
            let link = transport.connect(&address).await.map_err(|error| Failure {
                reason: error.to_string(),
                help: refloat_transport::help(&error, &address),
            })?;
            Ok(link.facts().login.clone())
        }
    });
    let answers: Vec<Result<String, Failure>> = join_all(asked).await;
    for (row, answer) in rows.iter_mut().zip(answers) {
        row.pinged = Some(answer);
    }
}

/// The login, and the kind of connection.
fn connection(host: &Host) -> (Option<String>, String) {
    let user = host.user.clone().or_else(|| host.connect.user.clone());
    let port = host.port.or(host.connect.port);
    let way = match host.connect.via {
        _ if !host.details.unusable.is_empty() => "not supported".to_owned(),
        Via::Ssh => port.map_or_else(|| "ssh".to_owned(), |port| format!("ssh, port {port}")),
        Via::Local => "here".to_owned(),
        Via::Exec => host.connect.command.join(" "),
    };
    (user, way)
}

fn text(rows: &[Row<'_>]) -> String {
    if rows.is_empty() {
        return "No matching hosts.\n".to_owned();
    }
    let pinged = rows.iter().any(|row| row.pinged.is_some());
    let width = print::look().width;
    let mut cells = vec![["host", "address", "groups", "user", "via", "from", "answers"].map(str::to_owned)];
    cells.extend(rows.iter().map(|row| {
        let (user, way) = connection(row.host);
        let answers = match &row.pinged {
            None => String::new(),
            Some(Ok(login)) => format!("yes, as {login}"),
            Some(Err(why)) => format!("no: {}", why.reason.lines().next().unwrap_or_default()),
        };
        let groups = row.host.groups.join(", ");
        let user = user.unwrap_or_else(|| "-".to_owned());
        let groups = if groups.is_empty() { "-".to_owned() } else { groups };
        // at a terminal, a long name takes its room only once
        let address =
            if row.host.name == *row.host.address && width != usize::MAX { "same" } else { &row.host.address };
        [row.host.name.to_string(), address.to_owned(), groups, user, way, row.source.clone(), answers]
    }));
    let [address, groups, user, via] =
        ["255.255.255.255", "groups", "deployer", "ssh, port 65535"].map(|usual| ColumnFit::Cut(usual.len()));
    let columns =
        &[ColumnFit::Name, address, groups, user, via, ColumnFit::Origin, ColumnFit::Folded][..6 + usize::from(pinged)];
    table(columns, &cells.iter().map(|row| row[..columns.len()].to_vec()).collect::<Vec<_>>(), width)
}

/// Below the table: the rest of each reason, and its advice.
fn failures(rows: &[Row<'_>]) -> String {
    let of_row = |row: &Row<'_>| {
        let Failure { reason, help } = row.pinged.as_ref()?.as_ref().err()?;
        let vault = format!("if an encrypted file has its address or login, {SECOND_INVENTORY}");
        let vault = row.host.vars.encrypted_files().next().map(|_| vault.as_str());
        let lines: Vec<String> = reason.lines().skip(1).chain(help.as_deref()).chain(vault).map(escape).collect();
        (!lines.is_empty()).then(|| format!("\n{}: {}\n", row.host.name, lines.join("\n  ")))
    };
    rows.iter().filter_map(of_row).collect()
}

/// Below the table: the values of a host that the selector names, else why hosts are not supported.
fn details(args: &HostsArgs, rows: &[Row<'_>], sources: &Sources) -> String {
    let shown = |columns: &[ColumnFit], rows: &[Vec<String>]| {
        if rows.len() > 1 { format!("\n{}", table(columns, rows, print::look().width)) } else { String::new() }
    };
    let reasons: IndexSet<_> = rows.iter().flat_map(|row| &row.host.details.unusable).collect();
    let (values, notes) = match rows {
        [row] if !args.ping && args.selector.as_deref() == Some(&row.host.name) => {
            let tables = values::tables(row.host, sources);
            let values = tables.map(|rows| shown(&[ColumnFit::Name, ColumnFit::Origin, ColumnFit::Folded], &rows));
            (values.concat(), values::notes(row.host).collect())
        }
        _ => (String::new(), reasons.iter().map(|why| (why.as_str(), why.span)).collect::<Vec<_>>()),
    };
    let notes = notes.into_iter().map(|(reason, span)| vec![values::origin(span, sources), reason.to_owned()]);
    let notes: Vec<_> = std::iter::once(vec!["from".to_owned(), "not supported".to_owned()]).chain(notes).collect();
    let help = if reasons.is_empty() { String::new() } else { format!("\nTo use such a host, {SECOND_INVENTORY}.\n") };
    values + &shown(&[ColumnFit::Origin, ColumnFit::Folded], &notes) + &help
}

/// Prints one host at a time: together they may repeat the same vars thousands of times.
fn print_json(rows: &[Row<'_>], sources: &Sources) {
    out!("[");
    for (at, row) in rows.iter().enumerate() {
        let text = inert(&format!("{:#}", document(row, sources)));
        out!("{}\n  {}", if at == 0 { "" } else { "," }, text.replace('\n', "\n  "));
    }
    outln!("{}]", if rows.is_empty() { "" } else { "\n" });
}

fn document(row: &Row<'_>, sources: &Sources) -> serde_json::Value {
    let Row { host, source, pinged } = row;
    let (user, way) = connection(host);
    let mut document = json!({
        "host": host.name, "address": host.address, "groups": host.groups, "user": user,
        "port": host.port.or(host.connect.port), "via": way, "source": source, "drill": host.connect.drill,
    });
    if let Some(pinged) = pinged {
        document["answers"] = json!(pinged.is_ok());
        document["login"] = json!(pinged.as_ref().ok());
        document["reason"] = json!(pinged.as_ref().err().map(|why| &why.reason));
        document["help"] = json!(pinged.as_ref().err().and_then(|why| why.help.as_ref()));
    }
    for (key, value) in values::document(host, sources) {
        document[key] = value;
    }
    document
}
