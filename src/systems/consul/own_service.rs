//! Asks an agent for the service `consul`, which every datacenter has: through its API, and through its DNS.

use serde::de::IgnoredAny;

use super::inputs::ConsulParams;
use super::model::{ConsulServer, ConsulTokenKind};
use crate::checks::{ReadingResult, RequestLogin};
use crate::host::{HostAnswer, HttpAnswer, InspectedHost, ReadOnlyScript, ScriptOutput};
use crate::trouble;
use refloat_base::address::HostPort;

const DNS: ReadOnlyScript = ReadOnlyScript { name: "dns.sh", text: include_str!("dns.sh") };
const WANTED: &str = "the service `consul`";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DnsFault {
    Closed,
    Silent,
    ServerFailure,
}

/// The login with which refloat reads the catalog. The token for recovery counts only for its own agent.
pub(super) fn login(servers: &[ConsulServer], params: &ConsulParams) -> RequestLogin {
    let mut own = servers.iter().filter(|server| server.is_up && server.own.outsider.is_none());
    let is_for_recovery = servers.iter().any(|server| server.own.token == Some(ConsulTokenKind::Recovery));
    if own.all(|server| server.own.acls == Some(false) && server.settings_error.is_none()) {
        RequestLogin::NotNeeded
    } else if params.token.as_deref().is_none_or(str::is_empty) || is_for_recovery {
        RequestLogin::Missing
    } else {
        RequestLogin::Given
    }
}

/// The host with the agent's default token, and with more time than the 7 s in which an agent looks for the leader.
pub(super) fn anonymous<'a>(host: &InspectedHost<'a>) -> InspectedHost<'a> {
    host.with_env(&[("CONSUL_HTTP_TOKEN", Some(""))]).within(9)
}

/// As [`ReadingResult::of_http`]. A path that this version lacks shows nothing.
pub(super) fn judge(
    answer: &HostAnswer<HttpAnswer>,
    login: RequestLogin,
    wanted: &'static str,
    has_it: impl FnOnce(&HttpAnswer) -> bool,
) -> ReadingResult {
    match answer {
        Ok(HttpAnswer { status: 404, .. }) => ReadingResult::NotMade,
        _ => ReadingResult::of_http(answer, login, wanted, has_it),
    }
}

fn lists_any(answer: &HttpAnswer) -> bool {
    answer.body::<Vec<IgnoredAny>>().is_ok_and(|all| !all.is_empty())
}

pub(super) async fn by_api(host: &InspectedHost<'_>, login: RequestLogin) -> ReadingResult {
    let client = if login == RequestLogin::Missing { anonymous(host) } else { host.within(9) };
    match judge(&client.get("consul", "/v1/catalog/service/consul").await, login, WANTED, lists_any) {
        // Consul shows nothing to a token that lacks the right, and also to one that it cannot look up
        ReadingResult::Empty(_) if login == RequestLogin::Given => {
            let own = client.secretly().get("consul", "/v1/acl/token/self").await;
            let is_refused = matches!(own, Ok(HttpAnswer { status: 403 | 500, .. }));
            match trouble::error(&own) {
                Some(error) if is_refused => ReadingResult::LoginRefused(error),
                _ => ReadingResult::Hidden(WANTED),
            }
        }
        result => result,
    }
}

pub(super) async fn by_dns(
    host: &InspectedHost<'_>,
    server: &ConsulServer,
    login: RequestLogin,
) -> Result<ReadingResult, DnsFault> {
    Ok(match query(host, server).await.as_deref() {
        Some("refused") => return Err(DnsFault::Closed),
        Some("silent") => return Err(DnsFault::Silent),
        Some("2") => return Err(DnsFault::ServerFailure),
        Some("0") => ReadingResult::Served,
        Some("3") => explain_unknown_name(host, login).await,
        Some(code) if code.parse::<u8>().is_ok() => ReadingResult::Refused(format!("response code {code}")),
        _ => ReadingResult::NotMade,
    })
}

async fn query(host: &InspectedHost<'_>, server: &ConsulServer) -> Option<String> {
    // a container may publish other ports
    let is_native = !server.own.in_pod && server.own.settings.launch.container.is_none();
    if server.settings_error.is_some() || !is_native {
        return None;
    }
    let place = server.own.config.dns()?;
    let HostPort { host: address, port } = HostPort::split(&place);
    let domain = server.own.config.domain.as_deref().unwrap_or("consul");
    host.within(15).script(DNS, &[address, port, domain]).await.and_then(ScriptOutput::text).ok()
}

/// DNS leaves out what ACLs hide, and servers with a failed check. So NXDOMAIN is a fault only if the API has an
/// answer.
async fn explain_unknown_name(host: &InspectedHost<'_>, login: RequestLogin) -> ReadingResult {
    let passing = anonymous(host).secretly().get("consul", "/v1/health/service/consul?passing").await;
    match passing {
        Ok(answer) if lists_any(&answer) => ReadingResult::Empty(WANTED),
        _ if login == RequestLogin::NotNeeded => ReadingResult::NotMade,
        _ => ReadingResult::Hidden(WANTED),
    }
}
