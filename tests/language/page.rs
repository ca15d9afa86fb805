//! Any page of Markdown gives a runbook that is valid, runs nothing, and has every word of the page.

use proptest::prelude::*;
use proptest::test_runner::{RngSeed, TestRunner};
use refloat::base::diag::Diagnostics;
use refloat::base::span::Sources;
use refloat::runbook::page::{MAX_PAGE, MAX_PARAMS, MAX_STEPS, PageError, draft};
use refloat::runbook::{self, Body, Templates};
use refloat::text::{self, Node, Tree};

/// What Markdown, YAML, templates and shells give a meaning to; `¦` separates them. Each `W` becomes another word.
const PIECES: &str = "W¦ W ¦W\n¦\n¦\n\n¦ ¦    ¦\t¦\r¦\n# W\n¦\n## W\n¦\n### Same\n¦\n###### 語\n¦\n##\n¦\nW\n===\n¦\n---\n¦---\ntitle: W\nW: W\n---\n¦\
    +++\nW = 1\n+++\n¦\n```\n¦\n```bash W\n¦\n```console\n$ W W\nW\n```\n¦\n~~~sh\n  W <W>\n~~~\n¦\n```go\n¦\n    ls W\n¦$ ¦\nW@W:~$ W\n¦\n# ls W\n¦\n- ¦\
    \n1. W\n   ```\n   ls W\n   ```\n¦\n> ¦\n> ```sh\n> W\n¦\n| W | W |\n|-|-|\n| W | W |\n¦[W](W)¦[W][r]¦\n\n[r]: W 'W'\n¦![W](W)¦<W>¦</W>¦<имя>¦<Token>¦<null>¦\
    <y>¦&lt;W&gt;¦\\<W\\>¦<!-- W -->¦<div W>¦{{W}}¦{{.W}}¦{{#if W}}¦{{¦}}¦{¦}¦{W}¦\\¦$W¦${W}¦YOUR_ID¦<<EOF\n¦`¦\"¦'¦: ¦ #¦|¦&¦*¦!¦%¦~¦é¦😀¦\u{a0}¦\
    \u{200b}¦\u{feff}¦\u{2028}¦\u{85}¦\u{1b}¦ # refloat: allow(W)¦ lorem ipsum dolor sit amet consectetur adipiscing elit sed do eiusmod tempor ";

fn strings(tree: &Tree, all: &mut String) {
    match &tree.value {
        Node::List(items) => items.iter().for_each(|item| strings(item, all)),
        Node::Map(entries) => entries.iter().for_each(|(_, value)| strings(value, all)),
        other => all.extend([other.text().unwrap_or_default(), "\n"]),
    }
}

fn holds(page: &str) -> Result<(), TestCaseError> {
    let yaml = match draft("wiki/page", page, None) {
        Ok(draft) => draft.yaml,
        Err(error) => {
            prop_assert!(error == PageError::Empty && !page.contains(char::is_alphanumeric), "{error}");
            return Ok(());
        }
    };
    let (mut sources, diags) = (Sources::default(), Diagnostics::new());
    let source = sources.add("page.yaml", yaml.as_str());
    let book = runbook::parse(source, &sources, &diags);
    if let Some(book) = &book {
        runbook::validate(book, &sources, &Templates::new(), None, &diags);
    }
    let findings = diags.into_sorted();
    prop_assert!(findings.is_empty(), "{findings:?}\n{yaml}");
    for step in book.expect("a runbook").all_steps() {
        prop_assert!(matches!(step.body, Body::Group(_)) || step.body.key() == "manual", "{yaml}");
    }
    // of the comments, only those with the language of a block count
    let mut kept: String = yaml.lines().filter_map(|line| Some(line.rsplit_once("  # command (")?.1)).collect();
    strings(&text::parse(source, &yaml, &Diagnostics::new()).expect("YAML"), &mut kept);
    for word in page.split(|c: char| !c.is_alphanumeric()) {
        prop_assert!(kept.contains(word), "{word} is lost:\n{yaml}");
    }
    Ok(())
}

#[test]
fn any_page_gives_a_valid_runbook_with_all_of_its_words() {
    let config = ProptestConfig {
        rng_seed: RngSeed::Fixed(crate::support::seed()),
        failure_persistence: None,
        ..ProptestConfig::default()
    };
    let pieces = prop::collection::vec(prop::sample::select(PIECES.split('¦').collect::<Vec<_>>()), 0..40);
    let pages = pieces.prop_map(|pieces| {
        let page = pieces.concat();
        // words do not run into each other
        let mut parts = page.split('W');
        let first = parts.next().unwrap_or_default().to_owned();
        parts.enumerate().fold(first, |page, (n, part)| {
            let gap = |is_needed: bool| if is_needed { " " } else { "" };
            let (before, after) = (page.ends_with(char::is_alphanumeric), part.starts_with(char::is_alphanumeric));
            format!("{page}{}w{n}x{}{part}", gap(before), gap(after))
        })
    });
    TestRunner::new(config).run(&pages, |page| holds(&page)).unwrap_or_else(|error| panic!("{error}"));
}

fn params(page: &str) -> Vec<String> {
    draft("wiki/page", page, None).expect("a runbook").params
}

#[test]
fn placeholders_become_params() {
    let page = "Ask \\<team\\> about &lt;Ticket ID&gt;.\n\n```sh\nOWN=1 ; zone=<value>\n\
                get <pod-name> {{ cluster }} /v1/{node} $REGION ${POD_NAME} <узел> <имя>\n```";
    assert_eq!(
        params(page),
        ["team", "ticket_id", "zone", "pod_name", "cluster", "node", "region", "value", "value_2"]
    );
    let none = "<details><summary>More</summary><br></details>\n\n```sh\nOWN=1\nsort <in >out; echo $OWN $HOME\n\
                docker ps --format '{{.Names}}{{end}}' | awk '{print}' ; curl -w '%{http_code}'\ncat <<EOF >x\nEOF\n```";
    assert_eq!(params(none), [""; 0]);
}

#[test]
fn a_page_past_a_limit_is_refused() {
    let refusal = |page: &str| draft("wiki/page", page, None).err();
    let placeholders = |count: usize| (0..count).map(|n| format!("<p{n}> ")).collect::<Vec<_>>().concat();
    assert_eq!(refusal(" \n"), Some(PageError::Empty));
    assert_eq!(refusal(&"x".repeat(MAX_PAGE + 1)), Some(PageError::TooLarge));
    assert_eq!(refusal(&"## a\n".repeat(MAX_STEPS)), None);
    assert_eq!(refusal(&"## a\n".repeat(MAX_STEPS + 1)), Some(PageError::TooManySteps));
    assert_eq!(refusal(&placeholders(MAX_PARAMS)), None);
    assert_eq!(refusal(&placeholders(MAX_PARAMS + 1)), Some(PageError::TooManyParams));
}

#[test]
fn only_what_a_shell_can_run_is_marked_as_a_command() {
    for code in
        ["```sh\nshop=# select 1;", "```\nselect 1 from a;", "```\nNAME  READY", "```bash\n{\"a\": 1}", "```sql\nls x"]
    {
        assert_eq!(counts(&format!("{code}\n```")), (1, 0), "{code}");
    }
    assert_eq!(counts("```\nweb stop\n```\n\n[a]: https://example.com"), (1, 1), "the target of a link is no step");
}

fn counts(page: &str) -> (usize, usize) {
    let draft = draft("wiki/page", page, None).expect("a runbook");
    (draft.steps, draft.commands)
}

#[test]
fn an_anchor_is_in_no_id_and_no_title() {
    let yaml = draft("wiki/page", "## Basic steps {#first}\n\nLook.\n", None).expect("a runbook").yaml;
    assert!(yaml.contains("- id: basic-steps\n    title: Basic steps\n") && !yaml.contains("first"), "{yaml}");
}

#[test]
fn a_command_that_stands_alone_in_backticks_is_a_step() {
    assert_eq!(counts("- Flush\n\n`sync`\n\n- Fail it\n\n`mdadm --manage /dev/md0 --fail /dev/sda1`\n"), (2, 2));
    assert_eq!(counts("1. `web stop`\n2. `web start`\n"), (2, 2));
    for prose in ["Run `web stop`", "`web stop` ends it", "- `nginx`\n- `haproxy`", "`/etc/hosts`", "`select 1`"] {
        assert_eq!(counts(prose), (1, 0), "{prose}");
    }
}

#[test]
fn a_pre_block_is_a_step() {
    let item = |indent: &str| {
        format!(
            "1. Stop it.\n\n{indent}<pre class=\"terminal\">\n{indent}$ web stop &amp;&amp; sync\n{indent}</pre>\n\n"
        )
    };
    for indent in ["", "  ", "   "] {
        assert_eq!(counts(&item(indent).repeat(5)), (5, 5), "{indent:?}");
    }
    let yaml = draft("wiki/page", "#\u{a0}Title\n\n<pre><code>web stop &amp;&amp; sync</code></pre>", None)
        .expect("a runbook")
        .yaml;
    assert!(yaml.contains("title: Title\n") && yaml.contains("web stop && sync"), "{yaml}");
    assert_eq!(counts("```\nwsrep_on=ON\n```"), (1, 0), "a setting is no command");
}

#[test]
fn each_item_of_a_long_numbered_list_is_a_step() {
    assert_eq!(counts("Before.\n\n1. Stop\n2. Copy\n   - this\n   - that\n3. Start\n4. Look\n\nAfter.\n"), (6, 0));
    assert_eq!(counts("1. Stop\n2. Copy\n3. Start\n"), (1, 0));
    assert_eq!(counts("- red\n- green\n- blue\n- black\n"), (1, 0));
}
