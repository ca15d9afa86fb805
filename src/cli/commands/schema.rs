//! `refloat schema`: prints JSON Schemas for editors, generated from the structs that files are decoded into.

use clap::{Args, ValueEnum};

use crate::ui::{help_text, print};
use refloat_base::exit::Exit;
use refloat_inventory as inventory;
use refloat_lab as lab;
use refloat_notify::ProjectConfig;
use refloat_runbook as runbook;

#[derive(Args, Debug)]
#[command(after_help = help_text::SCHEMA)]
pub struct SchemaArgs {
    /// File type.
    #[arg(value_enum, default_value_t = SchemaOf::Runbook)]
    pub of: SchemaOf,
}

/// The files that have a schema.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum SchemaOf {
    Runbook,
    Part,
    Drill,
    Test,
    Kit,
    Inventory,
    Config,
    Serve,
    Openapi,
}

pub fn run(args: &SchemaArgs) -> Exit {
    print::json(&schema(args.of));
    Exit::Ok
}

pub fn schema(of: SchemaOf) -> serde_json::Value {
    match of {
        SchemaOf::Runbook => runbook::schema(),
        SchemaOf::Part => runbook::part_schema(),
        SchemaOf::Inventory => inventory::schema(),
        SchemaOf::Config => ProjectConfig::schema(),
        SchemaOf::Serve => refloat_serve::settings::ServeSettings::schema(),
        SchemaOf::Openapi => refloat_serve::api::document().clone(),
        SchemaOf::Drill => lab::drill::schema(),
        SchemaOf::Kit => lab::kit_schema(),
        SchemaOf::Test => lab::test::schema(),
    }
}
