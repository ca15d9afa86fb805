//! Verifies the signature and the claims of an ID token.

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use ring::signature::{self, RsaParameters, RsaPublicKeyComponents, UnparsedPublicKey, VerificationAlgorithm};
use serde::Deserialize;
use serde_json::Value;

/// The allowed clock skew, in seconds.
const LEEWAY: i64 = 60;

/// The provider's public keys.
#[derive(Deserialize)]
pub struct ProviderKeys {
    keys: Vec<Value>,
}

pub struct ExpectedClaims<'a> {
    pub issuer: &'a str,
    pub client: &'a str,
    pub nonce: &'a str,
    /// In seconds since the Unix epoch.
    pub now: i64,
}

/// Why a token is refused. The message completes "the ID token …".
#[derive(Debug, thiserror::Error)]
pub enum TokenError {
    #[error("is no signed JWT")]
    Malformed,
    #[error("has an unsupported signature; set the provider to RS256")]
    Algorithm,
    #[error("is not signed by the provider")]
    Signature,
    #[error("is from another issuer, {0:.200}")]
    Issuer(String),
    #[error("is for another client, {0:.200}")]
    Audience(String),
    #[error("has expired; check the clocks")]
    Expired,
    #[error("is not valid yet; check the clocks")]
    NotYetValid,
    #[error("belongs to another login")]
    Nonce,
    #[error("names no subject")]
    Subject,
}

enum Algorithm {
    Rsa(&'static RsaParameters),
    Curve(&'static str, &'static dyn VerificationAlgorithm),
}

impl Algorithm {
    /// Accepts only public-key algorithms: neither `none` nor HMAC.
    fn named(name: &str) -> Option<Self> {
        Some(match name {
            "RS256" => Self::Rsa(&signature::RSA_PKCS1_2048_8192_SHA256),
            "RS384" => Self::Rsa(&signature::RSA_PKCS1_2048_8192_SHA384),
            "RS512" => Self::Rsa(&signature::RSA_PKCS1_2048_8192_SHA512),
            "PS256" => Self::Rsa(&signature::RSA_PSS_2048_8192_SHA256),
            "ES256" => Self::Curve("P-256", &signature::ECDSA_P256_SHA256_FIXED),
            "ES384" => Self::Curve("P-384", &signature::ECDSA_P384_SHA384_FIXED),
            "EdDSA" => Self::Curve("Ed25519", &signature::ED25519),
            _ => return None,
        })
    }

    fn verifies(&self, key: &Value, message: &[u8], signature: &[u8]) -> bool {
        let part = |name: &str| key[name].as_str().and_then(decode).unwrap_or_default();
        match *self {
            Self::Rsa(parameters) => {
                let number = |name: &str| part(name).into_iter().skip_while(|byte| *byte == 0).collect::<Vec<u8>>();
                let key = RsaPublicKeyComponents { n: number("n"), e: number("e") };
                key.verify(parameters, message, signature).is_ok()
            }
            Self::Curve(curve, algorithm) => {
                // 4 marks an uncompressed point
                let point = if key["kty"] == "EC" { [vec![4], part("x"), part("y")].concat() } else { part("x") };
                key["crv"] == curve && UnparsedPublicKey::new(algorithm, point).verify(message, signature).is_ok()
            }
        }
    }
}

/// Returns the claims.
pub fn verify(token: &str, keys: &ProviderKeys, expected: &ExpectedClaims<'_>) -> Result<Value, TokenError> {
    let json = |part: &str| serde_json::from_slice::<Value>(&decode(part)?).ok();
    let (signed, signature) = token.rsplit_once('.').ok_or(TokenError::Malformed)?;
    let (header, claims) = signed.split_once('.').ok_or(TokenError::Malformed)?;
    let (Some(header), Some(claims), Some(signature)) = (json(header), json(claims), decode(signature)) else {
        return Err(TokenError::Malformed);
    };
    let algorithm = header["alg"].as_str().and_then(Algorithm::named).filter(|_| header["crit"].is_null());
    let algorithm = algorithm.ok_or(TokenError::Algorithm)?;
    let fits = |key: &&Value| key["use"] != "enc" && key.get("alg").is_none_or(|own| *own == header["alg"]);
    let is_signed = keys.keys.iter().filter(fits).any(|key| algorithm.verifies(key, signed.as_bytes(), &signature));
    let audience = strings(&claims["aud"]);
    let is_ours = claims.get("azp").map_or(audience.len() == 1, |party| *party == expected.client);
    let checks = [
        (is_signed, TokenError::Signature),
        (claims["iss"] == expected.issuer, TokenError::Issuer(claims["iss"].to_string())),
        (
            audience.contains(&expected.client) && is_ours,
            TokenError::Audience(claims.get("azp").unwrap_or(&claims["aud"]).to_string()),
        ),
        (time(&claims["exp"]).is_some_and(|end| expected.now - LEEWAY < end), TokenError::Expired),
        (time(&claims["nbf"]).is_none_or(|start| start <= expected.now + LEEWAY), TokenError::NotYetValid),
        (claims["nonce"] == expected.nonce, TokenError::Nonce),
        (claims["sub"].is_string(), TokenError::Subject),
    ];
    checks.into_iter().find(|(holds, _)| !holds).map_or(Ok(claims), |(_, why)| Err(why))
}

/// A time in whole seconds. It may have a fraction.
fn time(claim: &Value) -> Option<i64> {
    Some(jiff::SignedDuration::try_from_secs_f64(claim.as_f64()?).ok()?.as_secs())
}

/// A claim that is one string, or a list of them.
pub fn strings(claim: &Value) -> Vec<&str> {
    claim.as_array().map_or(std::slice::from_ref(claim), Vec::as_slice).iter().filter_map(Value::as_str).collect()
}

fn decode(text: &str) -> Option<Vec<u8>> {
    URL_SAFE_NO_PAD.decode(text.trim_end_matches('=')).ok()
}
