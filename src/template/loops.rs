//! `all any map filter find`: evaluates an expression for each item of a list.

use super::ast::Call;
use super::error::EvalError;
use super::eval::Evaluator;
use super::helpers::{LazyHelper, LoopHelper};
use super::value::Value;

/// The steps that it takes to begin with an item.
const ITEM: usize = 2;

impl Evaluator<'_> {
    pub(super) fn each(&mut self, kind: LoopHelper, call: &Call) -> Result<Value, EvalError> {
        let list = match self.eval(&call.args[0], false)? {
            Value::List(list) => list,
            unknown @ Value::Unknown(_) => return Ok(unknown),
            Value::Map(_) => return Err(self.argument(call, 0, "a list, such as `values(…)`", "a map")),
            other => return Err(self.argument(call, 0, "a list", other.kind())),
        };
        let secrets = self.secrets_used;
        let mut answers = list.iter().map(|item| {
            self.enter(item.clone());
            let answer = if kind == LoopHelper::Map { self.eval(&call.args[1], false) } else { self.boolean(call, 1) };
            self.leave();
            let answer = answer?;
            self.spend(ITEM + answer.weight(), &call.args[1].range).map(|()| answer)
        });
        let chosen = match kind {
            LoopHelper::All => return LazyHelper::And.fold(answers),
            LoopHelper::Any => return LazyHelper::Or.fold(answers),
            LoopHelper::Map => return answers.collect(),
            LoopHelper::Filter => filter(&list, &answers.collect::<Result<Vec<_>, _>>()?),
            LoopHelper::Find => find(&list, &mut answers)?,
        };
        // which items are left tells of the secret that chose them
        Ok(if self.secrets_used > secrets { self.conceal(chosen) } else { chosen })
    }
}

/// One unknown answer makes the whole unknown.
fn filter(list: &[Value], answers: &[Value]) -> Value {
    let kept = list.iter().zip(answers).filter(|(_, answer)| answer.as_bool() == Some(true));
    let unknown = answers.iter().find(|answer| answer.as_bool().is_none());
    unknown.cloned().unwrap_or_else(|| kept.map(|(item, _)| item.clone()).collect())
}

/// The first item with a yes, else null. An unknown answer before it makes the whole unknown.
fn find(list: &[Value], answers: &mut impl Iterator<Item = Result<Value, EvalError>>) -> Result<Value, EvalError> {
    for (item, answer) in list.iter().zip(answers) {
        match answer? {
            Value::Bool(true) => return Ok(item.clone()),
            Value::Bool(false) => {}
            unknown => return Ok(unknown),
        }
    }
    Ok(Value::Null)
}
