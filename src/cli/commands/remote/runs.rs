//! `refloat --server URL runs`: lists the runs on a server.

use url::form_urlencoded::Serializer;

use super::client::ApiClient;
use crate::args::{CommonArgs, OutputFormat};
use crate::commands::runs::{RunsArgs, is_interrupted, print_chart, print_list};
use refloat_base::exit::Exit;
use refloat_serve::api::{MAX_LIMIT, RecoveryList, RunPage};

pub async fn run(client: &ApiClient, args: &RunsArgs, common: &CommonArgs) -> Result<Exit, Exit> {
    let mut before = match &args.filter.before {
        Some(id) => Some(client.run(id).await?.run.to_string()),
        None => None,
    };
    let query = |before: Option<String>| {
        let pairs = args.filter.query().into_iter().chain(before.map(|id| ("before", id)));
        Serializer::new(String::new()).extend_pairs(pairs).finish()
    };
    if args.chart {
        let times: RecoveryList = client.get(&format!("/recovery-times?{}", query(before))).await?;
        print_chart(&times.runbooks, common);
        return Ok(Exit::Ok);
    }
    let mut runs = Vec::new();
    while runs.len() < args.limit {
        let limit = MAX_LIMIT.min(args.limit - runs.len());
        let page: RunPage =
            client.get(&format!("/runs?limit={limit}&duties={}&{}", args.duties, query(before))).await?;
        runs.extend(page.runs);
        before = page.next;
        if before.is_none() {
            break;
        }
    }
    // without numbers: `refloat cancel @1` would mean another run
    print_list(&runs, &[], &args.filter, args.duties, common);
    if let Some(run) = runs.iter().find(|run| common.output == OutputFormat::Text && is_interrupted(run)) {
        outln!("\nContinue the interrupted run: {}/runs/{}", client.url, client.run_id(run.run.as_str())?);
    }
    Ok(Exit::Ok)
}
