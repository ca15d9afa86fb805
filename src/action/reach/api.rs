//! Locates the APIs of known products by environment variables, as their own clients do. The step's variables override
//! the host's. To add a product, add a row to [`PRODUCTS`].

use std::collections::HashMap;
use std::fmt::Write as _;
use std::time::Duration;

use base64::prelude::{BASE64_STANDARD, Engine as _};

use crate::StepLogin;
use crate::words::refusal;
use refloat_base::percent;
use refloat_http::RequestTarget;
use refloat_transport::{HostCommand, HostReader};

use super::error::NoResponseCause;
use super::tls::TlsFiles;

/// A product with an HTTP API.
#[derive(Debug)]
pub(crate) struct ApiProduct {
    /// The name in runbooks.
    pub name: &'static str,
    /// The name in messages.
    title: &'static str,
    /// The prefix of its variables.
    prefix: &'static str,
    /// The default address.
    address: &'static str,
    /// The header of its token.
    token: &'static str,
    /// The file in the home folder where a login stores the token.
    token_file: Option<&'static str>,
    /// For a secret store: the prefix of the paths that return no secrets.
    pub public: Option<&'static str>,
    variables: &'static [(&'static str, Means)],
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Means {
    Address,
    Token,
    /// A file with the token. It overrides `Token`.
    TokenFile,
    /// `user:password`.
    Login,
    /// Forces HTTPS, whatever the address says.
    Tls,
    Verify,
    SkipVerify,
    Ca,
    CaFolder,
    Cert,
    Key,
    ServerName,
    Argument(&'static str),
    Header(&'static str),
}

pub(crate) const PRODUCTS: &[ApiProduct] = &[
    ApiProduct {
        name: "consul",
        title: "Consul",
        prefix: "CONSUL_",
        address: "http://127.0.0.1:8500",
        token: "x-consul-token",
        token_file: None,
        public: None,
        variables: &[
            ("HTTP_ADDR", Means::Address),
            ("HTTP_TOKEN", Means::Token),
            ("HTTP_TOKEN_FILE", Means::TokenFile),
            ("HTTP_AUTH", Means::Login),
            ("HTTP_SSL", Means::Tls),
            ("HTTP_SSL_VERIFY", Means::Verify),
            ("CACERT", Means::Ca),
            ("CAPATH", Means::CaFolder),
            ("CLIENT_CERT", Means::Cert),
            ("CLIENT_KEY", Means::Key),
            ("TLS_SERVER_NAME", Means::ServerName),
            ("NAMESPACE", Means::Argument("ns")),
            ("PARTITION", Means::Argument("partition")),
        ],
    },
    ApiProduct {
        name: "nomad",
        title: "Nomad",
        prefix: "NOMAD_",
        address: "http://127.0.0.1:4646",
        token: "x-nomad-token",
        token_file: None,
        public: None,
        variables: &[
            ("ADDR", Means::Address),
            ("TOKEN", Means::Token),
            ("HTTP_AUTH", Means::Login),
            ("SKIP_VERIFY", Means::SkipVerify),
            ("CACERT", Means::Ca),
            ("CAPATH", Means::CaFolder),
            ("CLIENT_CERT", Means::Cert),
            ("CLIENT_KEY", Means::Key),
            ("TLS_SERVER_NAME", Means::ServerName),
            ("REGION", Means::Argument("region")),
            ("NAMESPACE", Means::Argument("namespace")),
        ],
    },
    ApiProduct {
        name: "vault",
        title: "Vault",
        prefix: "VAULT_",
        address: "https://127.0.0.1:8200",
        token: "x-vault-token",
        token_file: Some(".vault-token"),
        public: Some("/v1/sys/"),
        variables: &[
            ("ADDR", Means::Address),
            ("TOKEN", Means::Token),
            ("SKIP_VERIFY", Means::SkipVerify),
            ("CACERT", Means::Ca),
            ("CAPATH", Means::CaFolder),
            ("CLIENT_CERT", Means::Cert),
            ("CLIENT_KEY", Means::Key),
            ("TLS_SERVER_NAME", Means::ServerName),
            ("NAMESPACE", Means::Header("x-vault-namespace")),
        ],
    },
];

/// Prints the variables that begin with $1, and the first line of the file $2 in the home folder as the variable `$1~`.
const VARIABLES: &str = "env | grep \"^$1\" || :
if [ -n \"$2\" ] && [ -r \"${HOME-}/$2\" ]; then sed \"s/^/$1~=/;q\" \"$HOME/$2\"; fi";

/// The URL, headers and TLS files of a request.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Found {
    pub(super) url: String,
    /// The Unix socket to connect to instead of the URL's host.
    pub(super) socket: Option<String>,
    pub(super) headers: Vec<(String, String)>,
    pub(super) files: TlsFiles,
    pub(super) token_file: Option<String>,
}

impl ApiProduct {
    pub fn find(name: &str) -> Option<&'static Self> {
        PRODUCTS.iter().find(|product| product.name == name)
    }

    /// Describes an API path, for messages.
    pub fn words(&self, path: &str) -> String {
        format!("{path} of {}", self.title)
    }

    /// Reads the variables in the environment of `login`, and the token file.
    pub(super) async fn locate(
        &self,
        path: &str,
        look: &dyn HostReader,
        login: &StepLogin,
        timeout: Duration,
    ) -> Result<Found, NoResponseCause> {
        let ask = |call, script: &str, args: Vec<String>| {
            let script = script.to_owned();
            let argv = Some(args);
            HostCommand { call, script, argv, secret: true, shell: None, ..login.command(timeout) }
        };
        let words = vec![self.prefix.to_owned(), self.token_file.unwrap_or_default().to_owned()];
        let answer = look.ask(&ask("variables", VARIABLES, words)).await?;
        if answer.exit != 0 {
            return Err(NoResponseCause::Unasked(refusal(&answer, "its variables")));
        }
        let said = String::from_utf8_lossy(&answer.stdout).into_owned();
        let own = said.lines().filter_map(|line| line.strip_prefix(self.prefix)?.split_once('='));
        let values = own.filter(|(_, value)| !value.is_empty()).collect();
        let mut found = self.read(&values, path).map_err(NoResponseCause::Unasked)?;
        if let Some(file) = found.token_file.take() {
            let answer = look.ask(&ask("token", "cat -- \"$1\"", vec![file.clone()])).await?;
            if answer.exit != 0 {
                return Err(NoResponseCause::Unasked(refusal(&answer, &file)));
            }
            let token = String::from_utf8_lossy(&answer.stdout).trim().to_owned();
            if !token.is_empty() {
                found.headers.retain(|(name, _)| name != self.token);
                found.headers.push((self.token.to_owned(), token));
            }
        }
        Ok(found)
    }

    /// Interprets the variables, given by name without the prefix.
    fn read(&self, values: &HashMap<&str, &str>, path: &str) -> Result<Found, String> {
        let mut found = Found::default();
        let mut address = self.address;
        let mut tls = false;
        let mut arguments = String::new();
        if let Some(token) = values.get("~") {
            found.headers.push((self.token.to_owned(), (*token).to_owned()));
        }
        for (name, means) in self.variables {
            let Some(&value) = values.get(name) else { continue };
            let text = || Some(value.to_owned());
            let is_true = || {
                is_true(value)
                    .ok_or_else(|| format!("{}{name} is `{value}`, which is neither true nor false", self.prefix))
            };
            match means {
                Means::Address => address = value,
                Means::Token => {
                    found.headers.retain(|(name, _)| name != self.token);
                    found.headers.push((self.token.to_owned(), value.to_owned()));
                }
                Means::TokenFile => found.token_file = text(),
                Means::Login => {
                    let login = if value.contains(':') { value.to_owned() } else { format!("{value}:") };
                    found
                        .headers
                        .push(("authorization".to_owned(), format!("Basic {}", BASE64_STANDARD.encode(login))));
                }
                Means::Tls => tls = is_true()?,
                Means::Verify => found.files.unverified = !is_true()?,
                Means::SkipVerify => found.files.unverified = is_true()?,
                Means::Ca => found.files.ca = text(),
                Means::CaFolder => found.files.ca_folder = text(),
                Means::Cert => found.files.cert = text(),
                Means::Key => found.files.key = text(),
                Means::ServerName => found.files.server_name = text(),
                Means::Argument(name) => {
                    let separator = if path.contains('?') || !arguments.is_empty() { '&' } else { '?' };
                    let _ = write!(arguments, "{separator}{name}={}", percent::encode(value));
                }
                Means::Header(name) => found.headers.push(((*name).to_owned(), value.to_owned())),
            }
        }
        let (scheme, rest) = address.split_once("://").unwrap_or(("http", address));
        let rest = match scheme {
            "unix" => {
                found.socket = Some(rest.to_owned());
                "localhost"
            }
            _ => rest.trim_end_matches('/'),
        };
        let scheme = if tls || scheme == "https" { "https" } else { "http" };
        found.url = format!("{scheme}://{rest}{path}{arguments}");
        if RequestTarget::parse(&found.url).is_none() {
            return Err(format!("invalid address `{address}`"));
        }
        Ok(found)
    }
}

/// Filters a host's printed variables down to those that form an API's URL. Never returns a token.
pub fn url_variables(printed: &str) -> Vec<(&str, &str)> {
    let makes_url = |name: &str| {
        let own = |product: &ApiProduct| {
            let name = name.strip_prefix(product.prefix)?;
            product.variables.iter().find(|(known, _)| *known == name).map(|(_, means)| *means)
        };
        matches!(PRODUCTS.iter().find_map(own), Some(Means::Address | Means::Tls | Means::Argument(_)))
    };
    // an address with `@` may contain a password
    let all = printed.lines().filter_map(|line| line.split_once('='));
    all.filter(|(name, value)| makes_url(name) && !value.contains('@')).collect()
}

/// Parses a boolean as Go does.
fn is_true(value: &str) -> Option<bool> {
    match value {
        "1" | "t" | "T" | "TRUE" | "true" | "True" => Some(true),
        "0" | "f" | "F" | "FALSE" | "false" | "False" => Some(false),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(product: &str, variables: &[(&str, &str)], path: &str) -> Result<Found, String> {
        ApiProduct::find(product).expect("a product").read(&variables.iter().copied().collect(), path)
    }

    /// The rules match those of the products' own clients.
    #[test]
    fn where_an_api_is() {
        for (product, variables, url) in [
            ("consul", &[][..], "http://127.0.0.1:8500/v1/x"),
            ("consul", &[("HTTP_ADDR", "10.0.0.1:9500")], "http://10.0.0.1:9500/v1/x"),
            ("consul", &[("HTTP_ADDR", "[fd00::1]:9500")], "http://[fd00::1]:9500/v1/x"),
            ("consul", &[("HTTP_ADDR", "https://consul.example/base")], "https://consul.example/base/v1/x"),
            // `HTTP_SSL` overrides the scheme of the address
            ("consul", &[("HTTP_ADDR", "http://10.0.0.1:8501"), ("HTTP_SSL", "true")], "https://10.0.0.1:8501/v1/x"),
            ("consul", &[("HTTP_SSL", "0")], "http://127.0.0.1:8500/v1/x"),
            ("consul", &[("NAMESPACE", "a b"), ("PARTITION", "p")], "http://127.0.0.1:8500/v1/x?ns=a%20b&partition=p"),
            ("nomad", &[("REGION", "eu")], "http://127.0.0.1:4646/v1/x?region=eu"),
            ("vault", &[], "https://127.0.0.1:8200/v1/x"),
        ] {
            assert_eq!(read(product, variables, "/v1/x").expect("a place").url, url, "{variables:?}");
        }
        let stale = read("consul", &[("NAMESPACE", "a")], "/v1/x?stale").expect("a place").url;
        assert_eq!(stale, "http://127.0.0.1:8500/v1/x?stale&ns=a");
        let local = read("consul", &[("HTTP_ADDR", "unix:///run/consul.sock")], "/v1/x").expect("a place");
        assert_eq!((&*local.url, local.socket.as_deref()), ("http://localhost/v1/x", Some("/run/consul.sock")));
    }

    #[test]
    fn what_goes_with_a_request() {
        let header = |name: &str, value: &str| (name.to_owned(), value.to_owned());
        let token = |found: Found| found.headers;
        let consul =
            read("consul", &[("HTTP_TOKEN", "t"), ("HTTP_AUTH", "Aladdin:open sesame")], "/").expect("a place");
        let login = header("authorization", "Basic QWxhZGRpbjpvcGVuIHNlc2FtZQ==");
        assert_eq!(consul.headers, [header("x-consul-token", "t"), login]);
        // the variable overrides the token file in the home folder
        let vault = read("vault", &[("~", "old"), ("TOKEN", "new"), ("NAMESPACE", "a")], "/").expect("a place");
        assert_eq!(token(vault), [header("x-vault-token", "new"), header("x-vault-namespace", "a")]);
        assert_eq!(token(read("vault", &[("~", "old")], "/").expect("a place")), [header("x-vault-token", "old")]);
        let files = |product, variables: &[_]| read(product, variables, "/").expect("a place").files;
        assert!(files("consul", &[("HTTP_SSL_VERIFY", "false")]).unverified);
        assert!(files("nomad", &[("SKIP_VERIFY", "1")]).unverified && !files("nomad", &[]).unverified);
        let wrong = read("consul", &[("HTTP_SSL", "yes")], "/").expect_err("neither");
        assert_eq!(wrong, "CONSUL_HTTP_SSL is `yes`, which is neither true nor false");
        let wrong = read("consul", &[("HTTP_ADDR", "10.0.0.1:x")], "/").expect_err("no port");
        assert_eq!(wrong, "invalid address `10.0.0.1:x`");
    }
}
