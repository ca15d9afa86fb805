//! `follow`: names the ways of a `quorum` step that the later steps carry out. The engine holds them to that advice.

use refloat_base::diag::Diagnostics;
use refloat_template::{AnyText, EvalError, Expr, Scope};
use refloat_text::{self as text, OneOrMany, Tree};

use super::ActionDescription;
use super::controller_action::{ControllerAction, ControllerOutcome};
use super::leaf::{ActionEntry, Decode};

#[derive(Debug)]
pub struct FollowAction(Vec<Expr>);

pub(super) const ENTRY: ActionEntry = ActionEntry {
    key: "follow",
    about: "Stops each later change until the backups and the questions that a way of `quorum` asks for are there.",
    effect: "changes nothing",
    example: "id: recover\nsteps:\n  - { id: advice, quorum: { servers: [ { name: web1, state: silent } ] } }\n  \
              - { id: follow, follow: outputs.advice.start }\n",
    schema: |g| g.subschema_for::<OneOrMany<Expr>>(),
    decode: Decode::Controller(decode),
    simulated: &[],
};

/// The ID of the step and the name of the way in `outputs.STEP.WAY`.
fn way(written: &Expr) -> Option<(&str, &str)> {
    let (step, way) = written.source().trim().strip_prefix("outputs.")?.split_once('.')?;
    refloat_quorum::WAYS.contains(&way).then_some((step, way))
}

fn decode(tree: &Tree, diags: &Diagnostics) -> Option<Box<dyn ControllerAction>> {
    let OneOrMany(ways): OneOrMany<Expr> = text::decode(tree, diags)?;
    if ways.is_empty() {
        diags.error("wrong-value", tree.span, "`follow` needs a way").help("write `outputs.STEP.WAY`");
    }
    for wrong in ways.iter().filter(|one| way(one).is_none()).map(Expr::source) {
        diags
            .error("wrong-value", wrong.span, format!("`{}` is no way of a `quorum` step", wrong.value))
            .help(format!("write `outputs.STEP.WAY`; the ways are {}", refloat_quorum::WAYS.join(", ")));
    }
    Some(Box::new(FollowAction(ways)))
}

impl ControllerAction for FollowAction {
    fn key(&self) -> &'static str {
        "follow"
    }

    fn texts<'a>(&'a self, visit: &mut dyn FnMut(&'a dyn AnyText)) {
        for way in &self.0 {
            visit(way);
        }
    }

    fn ways(&self) -> Vec<(&str, &str)> {
        self.0.iter().filter_map(way).collect()
    }

    fn describe(&self) -> ActionDescription {
        let names: Vec<&str> = self.ways().into_iter().map(|(_, way)| way).collect();
        let ways = names.join(" or ");
        ActionDescription::new(format!(
            "lets no later step overrule a copy without the backups and questions that a {ways} needs"
        ))
    }

    fn render(&self, _scope: &dyn Scope) -> Result<ControllerOutcome, EvalError> {
        let names: Vec<&str> = self.ways().into_iter().map(|(_, way)| way).collect();
        Ok(ControllerOutcome { summary: format!("follows {}", names.join(", ")), ..ControllerOutcome::default() })
    }
}
