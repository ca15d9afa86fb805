//! Operators, brackets and `x => …`: their values, their references and their syntax errors.

use refloat_template::{ComparisonFinding, CompiledText, Expr, MAX_DEPTH, RefBase, TextContext, Value};
use serde_json::json;

use super::TestScope;

fn world() -> TestScope {
    let result = json!({
        "status": 429, "out": "ok\n", "none": null, "numbers": [3, 1, 4, 1, 5, 9, 2, 6],
        "mounts": { "secret/": { "type": "kv" }, "a.b": 1 },
        "servers": [
            { "id": "a", "voter": true, "lag": 0, "tags": { "dc": "x" } },
            { "id": "b", "voter": false, "lag": 7 },
            { "id": "c", "voter": false, "lag": 9, "keys": 2, "a b": 3, "-x": 4 },
        ],
    });
    let open = vec![Value::from(1), Value::unasked("no answer"), Value::from(3)];
    TestScope::new().with("result", Value::from_json(&result)).with("open", open)
}

fn eval(source: &str) -> Result<Value, String> {
    let expr = Expr::from(source);
    match expr.problems().first() {
        Some(problem) => Err(format!("{} | {}", problem.message, problem.help.as_deref().unwrap_or_default())),
        None => expr.eval(&world()).map_err(|error| error.to_string()),
    }
}

fn gives(rows: &[(&str, serde_json::Value)]) {
    let found = rows.iter().map(|(source, want)| (source, eval(source).map(|value| value.to_json()), want));
    let wrong: Vec<_> = found.filter(|(_, found, want)| found.as_ref() != Ok(*want)).collect();
    assert!(wrong.is_empty(), "{wrong:#?}");
}

fn refuses(rows: &[(&str, &str)]) {
    let found = rows.iter().map(|(source, says)| (source, eval(source), says));
    let wrong: Vec<_> = found.filter(|(_, found, says)| !found.as_ref().is_err_and(|e| e.contains(**says))).collect();
    assert!(wrong.is_empty(), "{wrong:#?}");
}

fn render(source: &str) -> String {
    let text = CompiledText::new(source, TextContext::Plain);
    assert_eq!(text.problems(), [], "{source}");
    text.render(&world()).unwrap_or_else(|error| panic!("{source}: {error}")).text
}

#[test]
fn operators_bind_as_usual() {
    gives(&[
        ("1 + 2 * 3 - 4 / 2", json!(5)),
        ("10 - 3 - 2", json!(5)),
        ("(1+2)*3 % 5", json!(4)),
        ("-params.n + 1", json!(-4)),
        ("len(params.list)-1", json!(1)),
        ("true or false and false", json!(true)),
        ("not params.n == 4", json!(true)),
        ("params.n ?? 0 > 3", json!(true)),
        ("params.n ?? 1 + 1", json!(5)),
        ("result.none ?? result.none.deeper ?? 2", json!(2)),
        ("1 if false else 2 if true else 3", json!(2)),
        ("result.status in [429, 503] and result.out not in ['a', 'b',]", json!(true)),
        ("result.out in ['ok']", json!(true)),
        ("host.name in targets.survivors and 'consul-3' not in targets.survivors", json!(true)),
    ]);
}

#[test]
fn brackets_read_items_keys_and_parts() {
    gives(&[
        ("result.servers[0].id", json!("a")),
        ("result.servers[-1].id", json!("c")),
        ("result.servers[params.n - 4]['id']", json!("b")),
        ("result.mounts[\"secret/\"].type", json!("kv")),
        ("result.mounts['a.b']", json!(1)),
        ("result.mounts[concat('secret', '/')].type", json!("kv")),
        ("first(result.servers).tags.dc", json!("x")),
        ("targets.servers[-1].vars.rpc_address", json!("10.0.0.3:8300")),
        ("result.numbers[0:2]", json!([3, 1])),
        ("result.numbers[-2:]", json!([2, 6])),
        ("result.numbers[:1]", json!([3])),
        ("result.numbers[7:99]", json!([6])),
        ("result.numbers[3:1]", json!([])),
        ("'größe'[1:-1]", json!("röß")),
        ("[1, [params.n], []]", json!([1, [5], []])),
        ("result.none?.a.b", json!(null)),
        ("result.servers[1]?.tags.dc", json!(null)),
        ("result.mounts?.['x/'] ?? 0", json!(0)),
        ("first(params.empty).id ?? 'none'", json!("none")),
        ("targets.servers.find(h => h.name == 'consul-2')?.outputs.see.node_id", json!("id-2")),
    ]);
    refuses(&[
        ("result.servers[-4]", "has 3 elements; there is no -4"),
        ("result.mounts[null]", "needs a string or a whole number"),
        ("result.numbers[0:result.none]", "needs a whole number"),
        ("first(params.empty).id", "is null and has no `id`"),
        ("result.servers[0]?.tags.cd", "does not exist"),
        ("result.servers[0]?.Voter", "did you mean `voter`?"),
    ]);
}

#[test]
fn new_functions() {
    gives(&[
        ("range(3)", json!([0, 1, 2])),
        ("range(2, 4)", json!([2, 3])),
        ("range(-1)", json!([])),
        ("keys(result.mounts)[0:1]", json!(["secret/"])),
        ("result.mounts.values()[1]", json!(1)),
        ("result.out.ends_with('k')", json!(true)),
        ("'ok\\n'.ends_with('k')", json!(false)),
        ("base64('a:b')", json!("YTpi")),
        ("max(1, params.n, 3) - min(2, 7)", json!(3)),
    ]);
    refuses(&[("max(null, 1)", "null cannot be compared"), ("'a'.ends_with('')", "is empty")]);
}

#[test]
fn a_later_map_wins_in_a_merge() {
    gives(&[
        ("merge(result.servers[0], result.servers[1]).id", json!("b")),
        ("merge(result.servers[1], result.mounts, result.servers[0]).id", json!("a")),
        (
            "keys(result.mounts.merge(result.servers[0])) == union(keys(result.mounts), keys(result.servers[0]))",
            json!(true),
        ),
        ("merge(result.mounts, open[1])", json!("⟨unknown: no answer⟩")),
    ]);
    refuses(&[("merge(result.mounts, [1])", "a map"), ("merge(result.mounts, null)", "a map")]);
}

#[test]
fn lambdas_nest_and_read_every_name() {
    gives(&[
        ("result.servers.all(s => s.lag < params.n * 2)", json!(true)),
        ("any(result.servers, (s) => s.id == 'd')", json!(false)),
        ("[[].all(x => false), [].any(x => true)]", json!([true, false])),
        ("result.servers.filter(s => not s.voter)\n  .map(s => s.id)", json!(["b", "c"])),
        ("result.servers.find(s => s.lag > 0).id", json!("b")),
        ("result.servers.find(s => s.lag > 9)", json!(null)),
        ("result.servers.map(a => len(result.servers.filter(b => b.lag < a.lag)))", json!([0, 1, 2])),
        ("[1, 2].map(size => [10].map(size => size)[0] + size)", json!([11, 12])),
        ("targets.survivors.map(h => h.outputs.see.node_id)", json!(["id-1", "id-2"])),
    ]);
}

#[test]
fn unknown_items_decide_nothing() {
    let unknown = || json!("⟨unknown: no answer⟩");
    gives(&[
        ("open.all(n => n > 0)", unknown()),
        ("open.all(n => n < 3)", json!(false)),
        ("open.any(n => n == 2)", unknown()),
        ("open.any(n => n == 3)", json!(true)),
        ("open.filter(n => n == 1)", unknown()),
        ("open.find(n => n == 1)", json!(1)),
        ("open.find(n => n == 3)", unknown()),
        ("len(open.map(n => n + 1))", json!(3)),
        ("result.numbers[open[1]]", unknown()),
        ("2 not in [1, open[1]]", unknown()),
        ("outputs.later.x.all(n => false)", json!("⟨unknown until start⟩")),
    ]);
}

#[test]
fn misspelt_field_in_a_lambda_is_an_error() {
    refuses(&[
        ("result.servers.all(s => s.votre != false)", "`s.votre` does not exist; did you mean `voter`?"),
        ("not result.servers.any(s => s.votre)", "did you mean `voter`?"),
        ("empty(result.servers.filter(s => s.lga > 0))", "does not exist"),
        ("empty(result.servers.find(s => s.Id == 'a'))", "did you mean `id`?"),
        ("result.servers.all(s => s.votre ?? true)", "did you mean `voter`?"),
        ("result.servers.all(s => s?.votre != false)", "did you mean `voter`?"),
        ("result.servers.all(s => s.lag)", "`all` needs a boolean, but `s.lag` is a whole number"),
        ("result.none.all(s => true)", "`all` needs a list"),
    ]);
}

#[test]
fn secrets_stay_secret() {
    for source in ["[secret][0]", "['a'].map(x => concat(x, secret))", "['s3', 'x'].filter(x => secret.contains(x))"] {
        assert!(eval(source).expect(source).holds_secret(), "{source}");
    }
    assert_eq!(eval("['a', secret][0]"), Ok(Value::str("a")));
    for source in ["result.mounts[secret]", "secret[0:3]", "[secret].map(x => int(x))"] {
        assert!(!eval(source).expect_err(source).contains("s3c"), "{source}");
    }
    assert!(!format!("{:?}", Expr::from("[secret].all(x => x == 'a')").against(&world())).contains("s3c"));
}

#[test]
fn corrections_are_valid() {
    for (typed, correction) in [
        ("params.n > 3 && !params.flag || false", "(params.n > 3 and not params.flag) or false"),
        ("params.flag ? 1 : 2", "1 if params.flag else 2"),
        ("params.n = 5", "params.n == 5"),
        ("params.list | length > 1", "len(params.list) > 1"),
        ("result.none | default('a') | upper", "upper(result.none ?? 'a')"),
        ("params.n >= len params.list / 2 + 1", "params.n >= len(params.list) / 2 + 1"),
        ("in result.status [429, 503]", "result.status in [429, 503]"),
        ("in result.status [429]", "result.status in [429]"),
        ("list 3 5", "[3, 5]"),
        ("ge params.n 3", "params.n >= 3"),
        ("not empty params.list", "not empty(params.list)"),
        ("params.list is not empty", "not empty(params.list)"),
        ("(first result.servers).id", "first(result.servers).id"),
        ("eq result.mounts[\"secret/\"].type \"kv\"", "result.mounts[\"secret/\"].type == \"kv\""),
        ("result.out contains 'o'", "result.out.contains('o')"),
        ("result.out.startswith('o')", "result.out.starts_with('o')"),
        ("result.servers.every(s -> s.voter)", "result.servers.all(s => s.voter)"),
        ("{{params.n}} == 3 && true", "params.n == 3 and true"),
    ] {
        refuses(&[(typed, &format!("write `{correction}`"))]);
        assert!(eval(correction).is_ok(), "{correction}");
    }
}

#[test]
fn tests_of_jinja_become_comparisons_with_null() {
    refuses(&[
        ("params.n is defined", "write `params.n != null`"),
        ("params.n is not defined", "write `params.n == null`"),
        ("params.n is undefined", "write `params.n == null`"),
        ("params.n is none", "write `params.n == null`"),
        ("params.flag and params.n is not none", "write `params.n != null`"),
    ]);
}

#[test]
fn mistakes_say_what_to_write() {
    refuses(&[
        ("1 < params.n < 9", "write `a < b and b < c`"),
        ("params.n -1 > 0", "write `- 1`"),
        ("[1].map(n => n-1)", "put spaces around"),
        ("params.n/2 > 1", "put spaces around"),
        ("1 if true", "write `b if a else c`"),
        ("params.n ==", "expected a value after `==`"),
        ("max(1", "quote an expression that has a comma"),
        ("params.list.length > 1", "write `len(params.list)`"),
        ("result.out + 'a'", "`concat(a, b)`"),
        ("params.flag == True", "write `true`"),
        ("ago(1) < 5m", "write `duration(\"5m\")`"),
        ("result.servers.all(voter)", "write `list.all(x => …)`"),
        ("result.servers.find('a')", "write `list.find(x => …)`"),
        ("len(x => x)", "`=>` does not work here"),
        ("lenn(params.list)", "did you mean `len`?"),
        ("split('a')", "write `split(text, separator)`"),
        ("params.n == 'a'", "`==`: a whole number cannot be compared with a string"),
    ]);
}

#[test]
fn depth_and_work_are_limited() {
    for (open, close) in [("(", ")"), ("[", "]"), ("not ", ""), ("- ", ""), ("", " + 1"), ("", ".len()"), ("1 ?? ", "")]
    {
        refuses(&[(&format!("{}params.n{}", open.repeat(5_000), close.repeat(5_000)), "nested too deeply")]);
    }
    gives(&[(&format!("0{}", " + 1".repeat(MAX_DEPTH)), json!(MAX_DEPTH))]);
    gives(&[(&format!("false{}", " or false".repeat(500)), json!(false))]);
    refuses(&[
        ("range(1000000000000)", "more than 100000 numbers"),
        ("[range(100000)].all(all => all.all(a => len(all) > 0))", "the loops take more than"),
        (&format!("[1]{}", ".map(x => [x, x, x, x, x, x, x, x])".repeat(20)), "the loops take more than"),
    ]);
}

#[test]
fn texts_take_expressions_in_every_tag() {
    assert_eq!(render("{{params.n + 1}} {{ 'é}}' }} {{~ result.none ?? \"-\" ~}} !"), "6 é}}-!");
    assert_eq!(render("{{#if params.n == 4}}a{{else if params.n in [5, 6]}}b{{else}}c{{/if}}"), "b");
    let each = "{{#each result.servers.filter(s => s.lag > 0) as |s|}}\n{{@index + 1}}:{{s.id}}\n{{/each}}\n";
    assert_eq!(render(each), "1:b\n2:c\n");
    assert_eq!(render("{{#each result.servers}}{{len(../result.numbers.filter(n => n > lag))}}{{/each}}"), "810");
    assert_eq!(render("{{targets.survivors}} stay{{targets.servers[9:]}}"), "consul-1, consul-2 stay");
}

#[test]
fn fields_in_blocks_keep_their_names() {
    assert_eq!(render("{{#with result.servers.[2]}}{{keys}}{{[a b]}}{{-x}}{{add [a b] 1}}{{/with}}"), "2344");
}

#[test]
fn template_files_stay_handlebars() {
    let help = |source: &str| CompiledText::of_file(source, TextContext::Plain).problems().first()?.help.clone();
    assert_eq!(help("{{#if (gt (len a) 1)}}{{default b 2}}{{/if}}"), None);
    assert_eq!(help("{{#if len(a) > 1}}{{/if}}").as_deref(), Some("write `gt (len a) 1`"));
    assert!(help("{{a.map(x => x.b)}}").is_some_and(|help| help.contains("`set` step")));
}

#[test]
fn fields_of_hosts_are_references() {
    let of_hosts = |source: &str| {
        let expr = Expr::from(source);
        let all = expr.references().iter().filter(|read| matches!(read.base, RefBase::HostsOf(_)));
        all.map(|read| (read.base.clone(), read.dotted(), read.allows_null)).collect::<Vec<_>>()
    };
    let plucked = of_hosts("pluck targets.web \"outputs.see.x\"");
    assert_eq!(plucked.len(), 1);
    for source in [
        "targets.web.map(h => h.outputs.see.x)",
        "targets.web[1:].filter(h => true).all(h => [1].any(n => n == h.outputs['see'].x))",
        "first(targets.web).outputs.see.x",
        "targets.web[-1].outputs.see.x",
    ] {
        assert_eq!(of_hosts(source), plucked, "{source}");
    }
    assert!(of_hosts("targets.web.map(h => h.outputs.see.x ?? 0)")[0].2, "null is dealt with");
    let keyed = Expr::from("vars.m['a/b'][0].c");
    assert_eq!(keyed.references()[0].expression().as_deref(), Some("vars.m[\"a/b\"].0.c"));
}

#[test]
fn findings_name_the_items() {
    let rows = [
        ("result.status in [200, 204]", "the status to be one of 200, 204, found 429"),
        ("result.servers[-1].lag < 5", "lag < 5, found 9"),
        ("result.servers.all(s => s.voter)", "voter to be true for each of the servers, found false for b, c"),
        ("result.servers.all(s => s.lag < 5)", "lag < 5 for each of the servers, found 7 for b; 9 for c"),
        ("not result.servers.any(s => s.lag == 7)", "lag other than 7 for each of the servers, found 7 for b"),
        ("targets.survivors.any(h => h.name == 'x')", "name x for one of the survivors, found consul-1, consul-2"),
        ("result.numbers.all(n => n < 1)", "less than 1 for each of the numbers, found 3, 1, 4, 5 and 3 more"),
        ("params.empty.any(x => x.ok)", "`x.ok` for one of the empty, found none"),
        ("len(result.servers.filter(s => s.voter == true)) == 2", "2 entries with voter true, found 1"),
        ("not empty(result.servers.find(s => s.lag > 9))", "an entry with `s.lag > 9`, found none"),
    ];
    let told = rows.map(|(source, _)| {
        let ComparisonFinding { expected, found, .. } = Expr::from(source).against(&world());
        format!("{expected}, found {found}")
    });
    assert_eq!(told, rows.map(|(_, sentence)| sentence));
}

#[test]
fn maybe_excuses_no_name_that_is_declared() {
    for (source, read) in [("result?.exist", "result.exist"), ("outputs.see?.leeder", "outputs.see.leeder")] {
        let expr = Expr::from(source);
        assert_eq!(expr.references().iter().map(|name| name.path.join(".")).collect::<Vec<_>>(), [read]);
    }
    refuses(&[("empty(result?.staus)", "staus")]);
}

#[test]
fn hosts_are_joined_only_in_a_sentence() {
    assert!(render("on {{targets.servers}}").starts_with("on consul-1, consul-2"));
    assert!(CompiledText::new("/srv/{{targets.servers}}", TextContext::Plain).render(&world()).is_err());
}

#[test]
fn work_on_long_lists_is_bounded() {
    gives(&[("len(unique(range(100000)))", json!(100_000)), ("range(100000).minus(range(99999))", json!([99_999]))]);
    let level = |inner: String| format!("[[x,x,x,x,x,x,x,x,x,x]].map(x => {inner})");
    let nested = (0..10).fold("1".to_owned(), |inner, _| level(inner));
    assert!(eval(&format!("[1].map(x => {nested})")).is_err());
}
