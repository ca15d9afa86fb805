//! The JSON schema of templates and expressions for editors.

use super::context::InContext;
use super::dur_text::DurText;
use super::expr::Expr;
use super::text::Text;
use refloat_text::schema::inline_schemas;

inline_schemas! {
    Text<C> where C: InContext, "text" => { "type": "string" };
    Expr, "expression" => { "type": ["string", "number", "boolean"], "not": { "pattern": "^\\s*\\{\\{" } };
    DurText, "value-or-expression" => { "type": ["string", "number", "boolean"] };
}
