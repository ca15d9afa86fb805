//! Asks the service of a transit seal whether this server could unseal itself.

use url::Url;

use crate::host::{HttpQuestion, InspectedHost, ReadOnlyScript, ScriptOutput, ask_if};
use crate::raft::read::ports;
use crate::settings;
use crate::settings::SettingSources;
use refloat_facts::launch::Launch;

const GIVEN: ReadOnlyScript = ReadOnlyScript { name: "given.sh", text: include_str!("given.sh") };

settings! {
    struct Transit {
        address: Option<String> = keys ["seal.transit.address", "$VAULT_TRANSIT_SEAL_ADDR", "$BAO_ADDR", "$VAULT_ADDR"],
        mount: String = keys ["$VAULT_TRANSIT_SEAL_MOUNT_PATH", "seal.transit.mount_path"],
        namespace: Option<String> = keys ["$BAO_NAMESPACE", "$VAULT_NAMESPACE", "seal.transit.namespace"],
        server_name: Option<String> =
            keys ["seal.transit.tls_server_name", "$BAO_TLS_SERVER_NAME", "$VAULT_TLS_SERVER_NAME"],
        skip_verify: Option<String> = keys ["seal.transit.tls_skip_verify", "$BAO_SKIP_VERIFY", "$VAULT_SKIP_VERIFY"],
        ca: Option<String> = paths ["seal.transit.tls_ca_cert", "$BAO_CACERT", "$VAULT_CACERT"],
        cert: Option<String> = paths ["seal.transit.tls_client_cert", "$BAO_CLIENT_CERT", "$VAULT_CLIENT_CERT"],
        key: Option<String> = paths ["seal.transit.tls_client_key", "$BAO_CLIENT_KEY", "$VAULT_CLIENT_KEY"],
    }
}

settings! {
    struct Login {
        token: String = secrets ["seal.transit.token", "$VAULT_TRANSIT_SEAL_TOKEN", "$BAO_TOKEN", "$VAULT_TOKEN"],
    }
}

async fn given(host: &InspectedHost<'_>, launch: &Launch, setting: &str) -> Option<String> {
    let pid = launch.pid.map(|pid| pid.to_string());
    let args = [&pid, &launch.root, &launch.folder].map(|arg| arg.as_deref().unwrap_or_default());
    let value = host.with_env(&[("SETTING", Some(setting))]).script(GIVEN, &args).await;
    value.and_then(ScriptOutput::text).ok().filter(|text| !text.is_empty())
}

impl Transit {
    /// The URL of the seal's service, which the settings may only refer to.
    async fn address(&self, host: &InspectedHost<'_>, launch: &Launch) -> Option<String> {
        let address = self.address.as_deref().unwrap_or("https://127.0.0.1:8200");
        if address.starts_with("env://") || address.starts_with("file://") {
            return given(host, launch, address).await;
        }
        Some(address.to_owned())
    }
}

pub async fn address(host: &InspectedHost<'_>, sources: &SettingSources, launch: &Launch) -> Option<String> {
    host.settings::<Transit>(sources).await.1.address(host, launch).await
}

/// Returns whether the seal is shown to work, and its trouble. With `None`, a person has to say.
pub async fn check(
    host: &InspectedHost<'_>,
    sources: &SettingSources,
    launch: &Launch,
) -> Option<(bool, Option<String>)> {
    let quiet = host.secretly();
    let ((read, seal), (secrets, login)) =
        tokio::join!(host.settings::<Transit>(sources), quiet.settings::<Login>(sources));
    let address = ask_if(read.error.is_none(), seal.address(host, launch)).await??;
    let trouble = |words: &str| Some((false, Some(format!("the seal's service at {address} {words}"))));
    let Ok(mut url) = Url::parse(&address) else { return trouble("has no valid address") };
    let token = given(&quiet, launch, &login.token).await;
    let token = if secrets.error.is_none() { token } else { None };
    let place = format!("{}:{}", url.host_str().unwrap_or_default(), url.port_or_known_default().unwrap_or(443));
    let listens = ports(host, "5", std::slice::from_ref(&place)).await.not_down.contains(&place);
    let client = host.within(30).with_env(&[
        ("VAULT_ADDR", Some(&address)),
        ("VAULT_TOKEN", token.as_deref()),
        ("VAULT_NAMESPACE", seal.namespace.as_deref()),
        ("VAULT_CACERT", seal.ca.as_deref()),
        ("VAULT_SKIP_VERIFY", seal.skip_verify.as_deref()),
        ("VAULT_TLS_SERVER_NAME", seal.server_name.as_deref()),
        ("VAULT_CLIENT_CERT", seal.cert.as_deref()),
        ("VAULT_CLIENT_KEY", seal.key.as_deref()),
    ]);
    // it shows a mount only if it is unsealed, and the token is valid and may use something there
    url.set_path(&format!("/v1/sys/internal/ui/mounts/{}", seal.mount.trim_matches('/')));
    let request = HttpQuestion { api: Some("vault"), path: url.path(), keep: &["errors"], ..HttpQuestion::default() };
    match ask_if(listens, client.http(request)).await.and_then(Result::ok).map(|answer| answer.status) {
        Some(200) => Some((true, None)),
        Some(400 | 403) if token.is_none() => None,
        Some(403) => trouble("refuses the seal's token"),
        Some(503) => trouble("is sealed"),
        Some(status) => trouble(&format!("answers with status {status}")),
        None => trouble("does not answer"),
    }
}
