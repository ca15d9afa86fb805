//! Any page of Markdown gives a runbook that is valid, runs nothing, and has every word of the page.

use std::path::Path;

use proptest::prelude::*;
use proptest::test_runner::{RngSeed, TestRunner};
use refloat::base::diag::{Diagnostic, Diagnostics};
use refloat::base::span::Sources;
use refloat::runbook::page::{MAX_PAGE, MAX_PARAMS, MAX_STEPS, Markup, PageError, draft};
use refloat::runbook::{self, StepBody, TemplateFiles};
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
    let mut sources = Sources::default();
    let diags = Diagnostics::new();
    let source = sources.add("page.yaml", yaml.as_str());
    let book = runbook::parse(source, &sources, &diags);
    if let Some(book) = &book {
        runbook::validate(book, &sources, &TemplateFiles::new(), None, &diags);
    }
    let findings = diags.into_sorted();
    prop_assert!(findings.is_empty(), "{findings:?}\n{yaml}");
    for step in book.expect("a runbook").all_steps() {
        prop_assert!(
            matches!(step.body, StepBody::Group(_)) || ["ask", "manual", "note"].contains(&step.body.key()),
            "{yaml}"
        );
    }
    // of the comments, only the asides and those with the language of a block count
    let mut kept: String = yaml.lines().filter_map(|line| Some(line.rsplit_once("  # command (")?.1)).collect();
    kept.extend(yaml.split_once("\n# Also on the page:").map(|(_, asides)| asides));
    strings(&text::parse(source, &yaml, &Diagnostics::new()).expect("YAML"), &mut kept);
    for word in page.split(|c: char| !c.is_alphanumeric()) {
        prop_assert!(kept.contains(word) || word == "title", "{word} is lost:\n{yaml}");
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
            let before = page.ends_with(char::is_alphanumeric);
            let after = part.starts_with(char::is_alphanumeric);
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
    let page = "Ask \\<team\\> about &lt;Cluster&gt;.\n\n```sh\nOWN=1 ; zone=<value>\n\
                get <pod-name> {{ cluster }} /v1/{node} $REGION ${POD_NAME} <узел> <имя>\n```";
    assert_eq!(params(page), ["zone", "pod_name", "cluster", "node", "region", "value", "value_2"]);
    assert!(yaml(page).contains("<team") && !yaml(page).contains("params.team"));
    let none = "<details><summary>More</summary><br></details>\n\n```sh\nOWN=1\nsort <in >out; echo $OWN $HOME\n\
                docker ps --format '{{.Names}}{{end}}' | awk '{print}' ; curl -w '%{http_code}'\ncat <<EOF >x\nEOF\n```";
    assert_eq!(params(none), [""; 0]);
}

#[test]
fn a_page_past_a_limit_is_refused() {
    let refusal = |page: &str| draft("wiki/page", page, None).err();
    let placeholders = |count: usize| {
        format!("```sh\nls {}\n```", (0..count).map(|n| format!("<p{n}>")).collect::<Vec<_>>().join(" "))
    };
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
    for prose in ["`web stop` ends it", "- `nginx`\n- `haproxy`", "`/etc/hosts`", "`select 1`"] {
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

/// The runbook of a page, which must be valid.
fn yaml(page: &str) -> String {
    let yaml = draft("wiki/page", page, None).expect("a runbook").yaml;
    assert!(findings(&yaml).is_empty(), "{:?}\n{yaml}", findings(&yaml));
    yaml
}

fn findings(yaml: &str) -> Vec<Diagnostic> {
    let mut sources = Sources::default();
    let diags = Diagnostics::new();
    let source = sources.add("page.yaml", yaml);
    if let Some(book) = runbook::parse(source, &sources, &diags) {
        runbook::validate(&book, &sources, &TemplateFiles::new(), None, &diags);
    }
    diags.into_sorted()
}

/// The keys of the steps that are no groups. An optional one has a `?`.
fn kinds(page: &str) -> String {
    let kind = |line: &str| match line.trim() {
        "manual:" => Some("manual?"),
        line => ["note", "ask", "manual"].into_iter().find(|key| line.starts_with(&format!("{key}:"))),
    };
    yaml(page).lines().filter_map(kind).collect::<Vec<_>>().join(" ")
}

#[test]
fn prose_is_no_step_to_attest() {
    let page = "# Queue is long\n\nThe queue feeds the mailer.\n\n## Meaning\n\nIt is over 1000.\n\n## Impact\n\n- Mail is late.\n\n\
                ## Diagnosis\n\n1. Open the board.\n2. Find the queue.\n3. Read it.\n4. Think.\n";
    let about = "description: |\n  The queue feeds the mailer.\n\n  Meaning: It is over 1000.\n\n  Impact:\n\n  - Mail is late.\n";
    assert!(yaml(page).contains(&format!("{about}risk: read-only\n")), "{}", yaml(page));
    assert_eq!(kinds(page), "note");
    assert_eq!(kinds("# Queue\n\n## Meaning\n\nIt is long.\n"), "note");
    assert_eq!(kinds("# Queue\n\nNever do this at noon.\n\n## Fix\n\nWait.\n"), "note note", "a run shows a warning");
}

#[test]
fn title_is_found() {
    for (start, title) in [
        ("---\ntitle: 'Long queue'\nweight: 3\n---\n", "Long queue"),
        ("+++\ntitle = \"Long queue\"\n+++\n# {{ .Title }}\n", "Long queue"),
        ("---\ntitle: Long queue\n---\n# <%= current_page.data.title %>\n# Other\n", "Long queue"),
        ("## Long queue\n", "Long queue"),
        ("# Long queue\n# Other\n", "Long queue"),
        ("# {{ page.title }}\n", "Page"),
        ("", "Page"),
    ] {
        let yaml = yaml(&format!("{start}\n### Fix\n\nWait.\n"));
        assert!(yaml.contains(&format!("\ntitle: {title}\nrisk:")), "{yaml}");
    }
    let yaml = yaml("---\nowner: mail\ndescription: It grows.\nweight: 3\n---\nWait.\n");
    assert!(
        yaml.contains("owner: mail\ndescription: |\n  It grows.\nrisk") && yaml.ends_with("#   weight: 3\n"),
        "{yaml}"
    );
}

#[test]
fn commands_in_sentences_are_found() {
    for (page, command) in [
        ("If it does not start, run `web start`.", "web start"),
        ("See what `df -h /srv` says, and wait.", "df -h /srv"),
        ("- Run `uptime` there\n- Wait", "uptime"),
        ("You can issue a 'systemctl reload web' for it.", "systemctl reload web"),
        ("- kubectl apply -f web.yaml\n- Wait", "kubectl apply -f web.yaml"),
        ("| if | do |\n|-|-|\n| full | `queue purge --all` |", "queue purge --all"),
    ] {
        assert!(yaml(page).lines().any(|line| line.trim() == command) && counts(page).1 == 1, "{}", yaml(page));
    }
    for page in [
        "Never run `rm -r /srv`, `rm -r /var` or the like.",
        "It is lost. Executing `terraform state rm web`, as some do, removes it.",
        "Stop it, but do not run `kill -9 1`.",
        "`kubectl` reads `/usr/lib/a.conf`, where `max = 3`, and logs `connection refused`.",
        "# A\n## Possible cause\n\nSomebody ran `kubectl delete ns web`.\n## Fix\nWait.",
    ] {
        assert_eq!(counts(page).1, 0, "{page}");
    }
    assert_eq!(counts("Use `helm rollback`:\n\n```\nhelm rollback web\n```").1, 1);
}

#[test]
fn forbidden_command_is_no_step() {
    for (page, commands) in [
        ("Do **not** run this:\n\n```\nrm a\n```", 0),
        ("Warning: never type these:\n\n- `rm a`\n- `rm b`\n\nThen:\n\n- `rm c`", 1),
        ("## Things you must not do\n### Here\n```\nrm a\n```\n## Fix\n```\nrm b\n```", 1),
        ("~~Run `rm a`.~~ Run `rm b`.", 1),
        ("Don't forget to run `rm a`.", 1),
        ("Never use `rm a`, but do run `rm b`.", 1),
        ("If you do not use systemd:\n\n```\nrm a\n```", 1),
        ("Do not go on until this is empty:\n\n```\nls a\n```", 1),
        ("Do not reboot. Instead:\n\n```\nrm a\n```", 1),
        ("## Pods do not start\n```\nrm a\n```", 1),
    ] {
        assert_eq!(counts(page).1, commands, "{page}");
    }
}

#[test]
fn samples_make_no_param() {
    for page in [
        "The log has:\n\n```\nworker <id> stopped\n```",
        "```\nlevel=error msg=<text>\n```",
        "```bash\nError: no pod <name>\n```",
        "```console\nsum by (job) (up{job=\"<job>\"})\n```",
        "```yaml\nname: <name>\n```",
    ] {
        assert_eq!((counts(page).1, params(page).len()), (0, 0), "{page}");
    }
    let page = "```\nkubectl get pods\n\nNAME   NODE\nweb-1  <node>\nkubectl get nodes\n```";
    assert!(
        yaml(page).contains("# web-1  <node>\n      kubectl get nodes\n") && params(page).is_empty(),
        "{}",
        yaml(page)
    );
}

#[test]
fn value_that_a_step_finds_is_asked_for() {
    let page = "```\nkubectl -n <namespace> get pods\n```\n```\nkubectl -n <namespace> logs <pod>\n```\nNote <pod> in <namespace>.";
    assert_eq!((params(page), kinds(page)), (vec!["namespace".to_owned()], "manual ask manual note".to_owned()));
    let yaml = yaml(page);
    assert!(
        yaml.contains("logs {{outputs.which-pod.answer}}") && yaml.contains("<pod> in {{params.namespace}}"),
        "{yaml}"
    );
}

#[test]
fn described_value_has_the_name_of_its_variable() {
    assert_eq!(
        params("```sh\nFROM='<a queue, see below>'\nTO=<a queue, see below>\nweb move $FROM $TO\n```"),
        ["from", "to"]
    );
}

#[test]
fn note_has_only_its_own_words_and_links() {
    let page = "1. Look:\n\n    ```\n    df -h\n    ```\n\n    See [it].\n\n2. Wait.\n\n[it]: https://a.example\n[b]: https://b.example\n";
    let note = "note: |\n      See [it].\n\n      2. Wait.\n\n      [it]: https://a.example\n\n#";
    assert!(yaml(page).contains(note), "{}", yaml(page));
}

#[test]
fn alternative_fixes_are_optional() {
    let block = |lead: &str, command: &str| format!("{lead}\n\n```\n{command}\n```\n\n");
    let two = |first: &str, second: &str| kinds(&(block(first, "web restart") + &block(second, "web purge <queue>")));
    assert_eq!(two("Restart it:", "Purge it:"), "manual? ask manual?");
    assert_eq!(two("1. Restart it:", "2. Purge it:"), "manual manual");
    assert_eq!(two("1. Restart it:", "2. If it is still full:"), "manual ask manual?");
}

#[test]
fn look_repeats_a_fixed_variable() {
    let page = |value: &str| format!("```sh\nNS={value}\n```\n```sh\nkubectl -n $NS get pods\n```");
    assert!(yaml(&page("web")).contains("can be a `look`\n      NS=web\n      kubectl"), "{}", yaml(&page("web")));
    let found = yaml(&page("$(web namespace)"));
    assert!(found.contains("lacks $NS") && !found.contains("can be a `look`"), "{found}");
}

const READING: &str = r#"kubectl -n <namespace> get pods -owide | grep -v Running
kubectl logs "$(kubectl get pod -o name | head -1)" --tail=5 2>&1
oc adm top nodes
sudo -u web du -xh /srv 2>/dev/null | sort -rh | uniq -c
journalctl -u web -n 50 --no-pager
systemctl status web; /usr/bin/df -h
find /srv -name '*.log' -mtime +3
ps aux | awk '$3 > 50 {print $2}' | sed -n 1,5p
for host in a b; do dig +short $host; done
curl -sS -H 'Accept: text/plain' http://127.0.0.1:9090/metrics
psql -U web -c 'select count(*) from jobs;'
mysql -e 'SHOW PROCESSLIST'
aws ec2 describe-instances --region eu-west-1
az vm list -g web
ip route show"#;

const NOT_READING: &str = r#"df -h > /tmp/out
df -h >> 1
cat a 2>&1 >b
echo $(rm a)
echo "${A:-$(rm a)}"
echo `rm a`
diff <(rm a) b
ls | xargs rm
ls | tee a
ls && rm a
find /srv -delete
find /srv -exec rm {} \;
A=-delete; find /srv $A
sed -i s/a/b/ c
sed -n 'w b' a
awk '{print > "b"}' a
awk 'BEGIN {system("rm a")}'
sort -o b a
uniq a b
curl -X POST http://web/a
curl -sXDELETE http://web/a
curl -d a http://web/a
curl -sO http://web/a
curl http://web/-/reload
psql -c 'delete from jobs'
psql -c 'select pg_terminate_backend(1)'
psql -c 'select 1; drop table jobs'
psql -c 'select * into old from jobs'
psql -c 'select 1' -f more.sql
mysql web < dump.sql
psql web
kubectl -n get delete pod web
kubectl --as get delete pod web
kubectl edit deploy web
kubectl logs -f web
kubectl get pods --watch
kubectl exec web -- rm a
kubectl <verb> pods
sudo rm a
journalctl --vacuum-size=1G
journalctl -fu web
tail -F a
dmesg -C
date -s 12:00
hostname web
ip route del default
iptables -F
git diff --output=a
aws s3 rm s3://a/list-b
az vm delete list
gcloud compute instances delete list
./cat a
PATH=. ls
ping web
id=$(docker ps -q)
export OLD="$(ls -t | tail -1)"
while true; do ls; done
psql -c "select * from jobs where id = '<id>'""#;

#[test]
fn only_plain_readers_are_marked() {
    let block = |command: &str| format!("```sh\n{command}\n```");
    let is_marked = |command: &&str| draft("wiki/page", &block(command), None).expect("a runbook").looks == 1;
    assert_eq!(READING.lines().filter(|command| !is_marked(command)).collect::<Vec<_>>(), [""; 0]);
    assert_eq!(NOT_READING.lines().filter(is_marked).collect::<Vec<_>>(), [""; 0]);
}

#[test]
fn one_word_makes_a_valid_look() {
    let page = READING.lines().map(|command| format!("```sh\n{command}\n```\n")).collect::<Vec<_>>().concat();
    for hosts in [None, Some("web")] {
        let yaml = draft("wiki/page", &page, hosts).expect("a runbook").yaml.replace("manual: |", "look: |");
        let errors: Vec<_> = findings(&yaml).into_iter().filter(|finding| finding.code != "sudo-in-run").collect();
        assert!(errors.is_empty() && yaml.contains("risk: read-only"), "{errors:?}\n{yaml}");
    }
}

#[test]
fn other_markup_is_named() {
    for (file, page, name) in [
        ("a.RST", "Words", Some("reStructuredText")),
        ("a.txt", "Run::\n\n  ls\n", Some("reStructuredText")),
        ("a.md", ".. code-block:: sh\n\n  ls\n", Some("reStructuredText")),
        ("a", "= Title\n\n[source,sh]\n", Some("AsciiDoc")),
        ("a", "== Title ==\n", Some("MediaWiki")),
        ("a.txt", "h2. Title\n", Some("Confluence markup")),
        ("a.html", "<p>Words</p>", Some("HTML")),
        ("a.html.md", "Title\n=====\n\nWords: a\n\n    ls\n", None),
        ("a.md", "```\n.. note:: a\n```\n", None),
    ] {
        assert_eq!(Markup::of(Path::new(file), page).map(|markup| markup.name), name, "{page}");
    }
}
