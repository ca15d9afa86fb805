//! Deserializes templates, expressions and values as fields of model structs, with the span of their string.

use serde::Deserialize;
use serde::de::{Deserializer, Error as _, Unexpected};

use super::context::InContext;
use super::dur_text::DurText;
use super::expr::Expr;
use super::text::Text;
use super::value::Value;
use refloat_text::{Sp, Tree};

impl<'de, C: InContext> Deserialize<'de> for Text<C> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Sp::deserialize(deserializer).map(Self::new)
    }
}

impl<'de> Deserialize<'de> for Expr {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        scalar(deserializer).map(|(written, _)| Self::new(written))
    }
}

impl<'de> Deserialize<'de> for DurText {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        scalar(deserializer).map(|(written, value)| Self::new(written, &value))
    }
}

/// A value that is neither list nor map, and its text.
fn scalar<'de, D: Deserializer<'de>>(deserializer: D) -> Result<(Sp<String>, Value), D::Error> {
    let tree = Tree::deserialize(deserializer)?;
    let refuse = |found| D::Error::invalid_type(found, &"a string, a number or a boolean");
    let value = Value::from_tree(&tree).unspelled();
    let written = match &value {
        Value::List(_) => return Err(refuse(Unexpected::Seq)),
        Value::Map(_) => return Err(refuse(Unexpected::Map)),
        Value::Float(f) => f.to_string(),
        other => other.to_text().unwrap_or_else(|| "null".to_owned()),
    };
    Ok((Sp::new(written, tree.span), value))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::context::Shell;
    use crate::text::AnyText;
    use refloat_base::diag::Diagnostics;
    use refloat_base::span::SourceId;
    use refloat_text::{Dur, decode, parse};

    #[derive(Debug, Deserialize)]
    struct Model {
        run: Text<Shell>,
        that: Expr,
        pause: DurText,
        hold: DurText,
        within: DurText,
        timeout: DurText,
    }

    #[test]
    fn fields_keep_their_places_and_their_problems() {
        let text = "run: echo {{eqq x}}\nthat: true\npause: \"{{params.n}}\"\nhold: true\nwithin: 90s\ntimeout: 5\n";
        let diags = Diagnostics::new();
        let tree = parse(SourceId(0), text, &diags).expect("YAML");
        let model: Model = decode(&tree, &diags).expect("a model");
        assert_eq!(diags.sorted(), []);
        assert_eq!(&text[model.run.source().span.range()], "echo {{eqq x}}");
        assert_eq!(model.run.problems()[0].code, "unknown-helper");
        assert_eq!(&model.run.source()[model.run.problems()[0].range.clone()], "eqq");
        assert_eq!(model.that.source().value, "true");
        assert_eq!(model.that.problems(), []);
        assert_eq!(model.pause.references()[0].dotted(), "params.n");
        assert_eq!(model.pause.literal(), None);
        assert_eq!(model.hold.problems()[0].message, "expected a duration, found a boolean");
        assert_eq!(model.within.literal(), Some(&Dur(std::time::Duration::from_secs(90))));
        assert!(model.timeout.problems()[0].message.contains("missing unit"));
    }
}
