//! Verifies the signature and the claims of an ID token.

use jsonwebtoken::errors::ErrorKind;
use jsonwebtoken::jwk::Jwk;
use jsonwebtoken::{AlgorithmFamily, DecodingKey, Validation};
use serde::Deserialize;
use serde_json::Value;

/// The allowed clock skew, in seconds.
const LEEWAY: u64 = 60;

/// The provider's public keys.
#[derive(Deserialize)]
pub struct ProviderKeys {
    /// As JSON, since a key of an unknown kind must not spoil the others.
    keys: Vec<Value>,
}

pub struct ExpectedClaims<'a> {
    pub issuer: &'a str,
    pub client: &'a str,
    pub nonce: &'a str,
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
    #[error("has no valid claim `{0}`")]
    Claim(String),
}

impl ProviderKeys {
    /// The keys that may have made a signature with this algorithm.
    fn signing_with(&self, algorithm: Value) -> impl Iterator<Item = DecodingKey> {
        let fits = move |key: &&Value| key["use"] != "enc" && key.get("alg").is_none_or(|own| *own == algorithm);
        self.keys.iter().filter(fits).filter_map(|key| DecodingKey::from_jwk(&Jwk::deserialize(key).ok()?).ok())
    }
}

/// Returns the claims.
pub fn verify(token: &str, keys: &ProviderKeys, expected: &ExpectedClaims<'_>) -> Result<Value, TokenError> {
    // These serve only for messages.
    let claims: Value = jsonwebtoken::dangerous::insecure_decode_claims(token).map_err(|_| TokenError::Malformed)?;
    let header = jsonwebtoken::decode_header(token).map_err(|_| TokenError::Algorithm)?;
    // With HMAC, whoever has the public keys could sign.
    if header.alg.family() == AlgorithmFamily::Hmac || header.crit.is_some() {
        return Err(TokenError::Algorithm);
    }
    let mut validation = Validation::new(header.alg);
    validation.leeway = LEEWAY;
    validation.validate_nbf = true;
    validation.set_issuer(&[expected.issuer]);
    validation.set_audience(&[expected.client]);
    validation.set_required_spec_claims(&["aud", "exp", "iss", "sub"]);
    let other_client = || TokenError::Audience(claims.get("azp").unwrap_or(&claims["aud"]).to_string());
    for key in keys.signing_with(serde_json::json!(header.alg)).filter(|key| key.family() == header.alg.family()) {
        return match jsonwebtoken::decode::<Value>(token, &key, &validation)
            .map_err(jsonwebtoken::errors::Error::into_kind)
        {
            Ok(token) if !is_only_for(&token.claims, expected.client) => Err(other_client()),
            Ok(token) if token.claims["nonce"] != expected.nonce => Err(TokenError::Nonce),
            Ok(token) => Ok(token.claims),
            Err(ErrorKind::InvalidIssuer) => Err(TokenError::Issuer(claims["iss"].to_string())),
            Err(ErrorKind::InvalidAudience) => Err(other_client()),
            Err(ErrorKind::ExpiredSignature) => Err(TokenError::Expired),
            Err(ErrorKind::ImmatureSignature) => Err(TokenError::NotYetValid),
            Err(ErrorKind::MissingRequiredClaim(name) | ErrorKind::InvalidClaimFormat(name)) => {
                Err(TokenError::Claim(name))
            }
            // another key may have signed it
            Err(_) => continue,
        };
    }
    Err(TokenError::Signature)
}

/// A token for several clients must say to which of them it was issued.
fn is_only_for(claims: &Value, client: &str) -> bool {
    claims.get("azp").map_or_else(|| strings(&claims["aud"]).len() == 1, |party| *party == client)
}

/// A claim that is one string, or a list of them.
pub fn strings(claim: &Value) -> Vec<&str> {
    claim.as_array().map_or(std::slice::from_ref(claim), Vec::as_slice).iter().filter_map(Value::as_str).collect()
}
