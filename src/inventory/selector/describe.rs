//! Describes a selector in plain words.

use super::Selector;
use super::parse::{Operator, Term, Union};

impl Selector {
    /// For example "servers without lost".
    pub fn words(&self) -> String {
        self.unions.iter().map(union).collect::<Vec<_>>().join(" and ")
    }
}

fn union(union: &Union) -> String {
    let mut words = String::new();
    for (at, (operator, term)) in union.terms.iter().enumerate() {
        let joined = match operator {
            _ if at == 0 => "",
            Operator::Or => " and ",
            Operator::Not => " without ",
            Operator::And => " that are also in ",
        };
        words.push_str(joined);
        words.push_str(&self::term(term));
    }
    words
}

fn term(term: &Term) -> String {
    match term {
        Term::Name(name) => match name.value.as_str() {
            "all" => "every host of the inventory".to_owned(),
            "controller" => "this machine".to_owned(),
            name => name.to_owned(),
        },
        Term::Glob(glob) => format!("every host called {}", glob.value),
        Term::Bracket { base, from: 0, to: None, .. } => format!("the first of {}", base.value),
        Term::Bracket { base, from: -1, to: None, .. } => format!("the last of {}", base.value),
        Term::Bracket { base, from, to, .. } => match to {
            Some(to) => format!("{}[{from}:{to}]", base.value),
            None => format!("{}[{from}]", base.value),
        },
        Term::Slice { base, from: Some(1), .. } => format!("all but the first of {}", base.value),
        Term::Slice { base, from, to } => {
            let [from, to] = [from, to].map(|end| end.map(|at| at.to_string()).unwrap_or_default());
            format!("{}[{from}:{to}]", base.value)
        }
        Term::Range { range, .. } => range.to_string(),
    }
}
