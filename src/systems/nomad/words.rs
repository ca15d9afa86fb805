//! The tables, summaries and questions of Nomad.

use super::model::NomadServer;
use crate::text::distinct;
use crate::words::{or, some_of, table};
use refloat_base::words::count;

pub const NOMAD_REFUSES_TOKEN: &str = "Nomad has a leader, and refuses the token.";
pub const NOMAD_RUNS_NOTHING: &str = "Nomad has a leader, but no client takes work, so its jobs do not run.";

/// The settings of the servers, as a table.
pub fn overview(servers: &[NomadServer]) -> String {
    let rows = servers.iter().filter(|server| server.own.is_server).map(|server| {
        let api = or(server.own.env["NOMAD_ADDR"].as_ref(), "");
        [&server.name, &server.service, &server.user, &server.rpc_address, &api, &server.data_dir].map(Clone::clone)
    });
    let unread = servers.iter().filter_map(|server| {
        Some(format!("The settings of {} cannot all be read: {}. ", server.name, server.settings_error.as_ref()?))
    });
    table(["server", "service", "user", "Raft", "API", "data"], rows) + &unread.collect::<String>()
}

/// The work of a Nomad client with these jobs, if they are known.
pub fn allocations(jobs: Option<&[String]>) -> String {
    let end = "which Nomad then counts as lost and places anew, while their tasks may run on";
    match jobs {
        Some([]) => "a client that runs no allocation".to_owned(),
        Some(jobs) => {
            format!("a client with {} of {}, {end}", count(jobs.len(), "allocation"), some_of(&distinct(jobs)))
        }
        None => format!("a client with its allocations, {end}"),
    }
}
