//! The command line of `refloat diagnose`.

use std::path::PathBuf;

use clap::Args;

use crate::args::risks::RiskArgs;
use crate::args::{CommonArgs, ParamArgs, PatienceArgs, default_inventory};
use crate::runtime::OrExit as _;
use crate::ui::help_text;
use crate::ui::passwords::PasswordArgs;
use crate::ui::progress::ProgressLine;
use refloat_base::exit::Exit;
use refloat_discovery::charts;
use refloat_project as project;
use refloat_report::escape;

/// `refloat diagnose`
#[derive(Args, Debug, Default)]
#[command(override_usage = "refloat diagnose [OPTIONS] [AREA] [HOST]...", after_help = help_text::DIAGNOSE)]
pub struct DiagnoseArgs {
    /// Only the runbooks of this area, such as `consul` [default: all].
    #[arg(value_name = "AREA")]
    pub(super) area: Option<String>,
    /// Servers to start from, as ssh takes them, in place of an inventory.
    #[arg(value_name = "HOST", conflicts_with = "inventory")]
    pub(super) hosts: Vec<String>,
    /// Inventory file, folder, program or list of hosts; repeatable.
    #[arg(short, long, value_name = "FILE")]
    pub(super) inventory: Vec<PathBuf>,
    /// Find the pods of Consul, Vault and OpenBao in this Kubernetes namespace.
    #[arg(short, long, value_name = "NAME", conflicts_with_all = ["inventory", "hosts"])]
    pub(super) namespace: Option<String>,
    /// Find them with this context of kubectl [default: the current one].
    #[arg(long, value_name = "NAME", conflicts_with_all = ["inventory", "hosts"])]
    pub(super) context: Option<String>,
    #[command(flatten)]
    pub(super) param: ParamArgs,
    /// Log in to the other members that these servers name, without asking.
    #[arg(long)]
    pub(super) all_members: bool,
    /// Also write a test value to each service that is up, and read it back.
    #[arg(long)]
    pub(super) try_write: bool,
    /// Save the hosts and the groups that were found as an inventory.
    #[arg(long, value_name = "FILE")]
    pub(super) save_inventory: Option<PathBuf>,
    /// Save the diagnosis and what was read, without secrets, as JSON.
    #[arg(long, value_name = "FILE")]
    pub(super) save: Option<PathBuf>,
    #[command(flatten)]
    pub(super) risks: RiskArgs,
    #[command(flatten)]
    pub(super) patience: PatienceArgs,
    #[command(flatten)]
    pub(super) password: PasswordArgs,
}

impl DiagnoseArgs {
    pub(super) fn of(inventory: Vec<PathBuf>, param: ParamArgs) -> Self {
        Self { inventory, param, ..Self::default() }
    }

    /// Makes a list of the named hosts, or else finds the inventory. The first word is a host unless it is an area.
    pub fn find_inventory(&mut self, common: &CommonArgs) -> Result<(), Exit> {
        let is_host = |word: &mut String| self.inventory.is_empty() && project::area(word).is_empty();
        let hosts: Vec<String> = self.area.take_if(is_host).into_iter().chain(self.hosts.drain(..)).collect();
        if let Some(path) = hosts.iter().find(|host| host.contains('/') || std::path::Path::new(host).is_file()) {
            return Err(format!("`{0}` is no area or host; for an inventory, write -i {0}", escape(path)))
                .or_exit(Exit::Usage);
        }
        if self.namespace.is_some() || self.context.is_some() {
            if let Some(word) = hosts.first() {
                return Err(format!("`{}` is no area; pods need not be named", escape(word))).or_exit(Exit::Usage);
            }
            let progress = ProgressLine::show("Looking for pods");
            let found = charts::find(self.area.as_deref(), self.namespace.as_deref(), self.context.as_deref());
            progress.erase();
            self.inventory = found.map_err(|why| escape(&why.to_string())).or_exit(Exit::Text)?;
        }
        if hosts.is_empty() {
            let ways = "name a server: refloat diagnose HOST\nFor pods: refloat diagnose --namespace NAME";
            return default_inventory::require_or(&mut self.inventory, ways, common);
        }
        self.inventory = vec![format!("{}{}", hosts.join(","), if hosts.len() == 1 { "," } else { "" }).into()];
        Ok(())
    }
}
