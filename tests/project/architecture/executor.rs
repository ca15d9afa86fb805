//! Checks that the modules of the executor form no cycle. A call of a method of `Run` counts as a use of the module that has it.

use std::collections::{BTreeMap, BTreeSet};

use regex::Regex;

use super::{File, code, read};

type Graph = BTreeMap<String, BTreeSet<String>>;

fn module_of(file: &File) -> &str {
    let name = file.name.trim_start_matches("src/exec/").trim_end_matches(".rs");
    name.split('/').next().unwrap_or(name)
}

fn graph(files: &[File]) -> Graph {
    let pattern = |text: &str| Regex::new(text).expect("a pattern");
    let block = pattern(r"(?ms)^impl Run \{$.*?^\}$");
    let method = pattern(r"(?m)^    (?:pub\S* )?(?:async )?fn (\w+)");
    let own_call = pattern(r"\bself\s*\.(\w+)\(");
    let call = pattern(r"\brun\s*\.(\w+)\(");
    let path = pattern(r"\bcrate::(\w+)");
    let group = pattern(r"\bcrate::\{([^;]*)\};");
    let names = |pattern: &Regex, text: &str| -> Vec<String> {
        pattern.captures_iter(text).map(|found| found[1].to_owned()).collect()
    };
    let methods_in = |text: &str| block.find_iter(text).map(|found| found.as_str()).collect::<Vec<_>>().join("\n");

    let mut owners = BTreeMap::new();
    for file in files {
        owners.extend(names(&method, &methods_in(&file.text)).into_iter().map(|name| (name, module_of(file))));
    }
    let mut graph = Graph::new();
    for file in files {
        let text = file.text.lines().map(code).collect::<Vec<_>>().join("\n");
        let calls = [names(&own_call, &methods_in(&text)), names(&call, &text)].concat();
        let used = graph.entry(module_of(file).to_owned()).or_default();
        used.extend(calls.iter().filter_map(|name| owners.get(name)).map(|owner| (*owner).to_owned()));
        used.extend(names(&path, &text));
        used.extend(names(&group, &text).join(",").split(',').map(|name| name.trim().to_owned()));
        used.remove(module_of(file));
    }
    graph
}

/// Drops each module that uses none of the others, for as long as there is one. The rest is in a cycle, or uses one.
fn entangled(mut graph: Graph) -> Graph {
    loop {
        let left: BTreeSet<String> = graph.keys().cloned().collect();
        for used in graph.values_mut() {
            used.retain(|module| left.contains(module));
        }
        graph.retain(|_, used| !used.is_empty());
        if graph.len() == left.len() {
            return graph;
        }
    }
}

#[test]
fn modules_form_no_cycle() {
    let graph = graph(&read("src/exec", ".rs"));
    assert!(graph["walk"].contains("replay"), "calls are not seen");
    assert_eq!(entangled(graph), Graph::new(), "move what two modules share into one below both");
}

#[test]
fn cycle_through_a_method_is_found() {
    let file = |name: &str, text: &str| File { name: format!("src/exec/{name}"), text: text.to_owned() };
    let files = [
        file("walk/mod.rs", "use crate::steps::Act;\nimpl Run {\n    fn step(&self) {}\n}\n"),
        file("steps.rs", "fn act(run: &Run) {\n    run.step();\n}\n"),
    ];
    assert_eq!(entangled(graph(&files)).len(), 2);
}
