//! Finds the authority of a server's certificate among the files of `ca_path`.

use super::config::ConsulConfig;
use crate::host::{InspectedHost, ReadOnlyScript, ScriptOutput};
use crate::{examine, tls};
use refloat_base::task::join_all;
use refloat_facts::certificate::Certificate;

const FILES: ReadOnlyScript = ReadOnlyScript { name: "ca-files.sh", text: r#"find -L "$1" -type f"# };
/// A folder with more files is the system's store, which its packages keep current.
const MOST_FILES: usize = 20;

/// The file with the issuer that lasts longest. Consul prefers `ca_file`.
pub(super) async fn file(host: &InspectedHost<'_>, config: &ConsulConfig) -> Option<String> {
    let (None, Some(folder)) = (&config.rpc_ca, &config.rpc_ca_path) else { return config.rpc_ca.clone() };
    let own = examine::certificate(host, config.rpc_cert.as_deref()).await?;
    let listed = host.script(FILES, &[folder]).await.and_then(ScriptOutput::text).ok()?;
    let files = Some(listed.lines().collect::<Vec<_>>()).filter(|files| files.len() <= MOST_FILES)?;
    let bundles = join_all(files.iter().map(|file| examine::certificate(host, Some(file))).collect::<Vec<_>>()).await;
    let end_of_issuer = |bundle: Certificate| {
        let issuer = tls::path(&own.chain, &bundle.chain).into_iter().rfind(|link| bundle.chain.contains(link));
        issuer.map(|link| link.not_after.clone())
    };
    let ends = files.into_iter().zip(bundles).filter_map(|(file, bundle)| Some((end_of_issuer(bundle?)?, file)));
    ends.max().map(|(_, file)| file.to_owned())
}
