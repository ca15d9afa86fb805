//! Says what is wrong, in Vault's words, and gives the params of its recoveries.

use serde_json::json;

use super::model::{Cluster, PRODUCT};
use super::server::{Server, cluster, nodes, those};
use super::state::{blocked_api, is_alive};
use crate::raft::force::is_outsider;
use crate::raft::{Product, causes, copies};
use crate::words::{Messages, both, minus, union};
use refloat_quorum::{self as quorum, Advice, Health, Row, Serves, State};

fn messages(servers: &[Server], advice: &Advice, is_opaque: bool) -> Messages {
    let (are, mut all) = (&advice.are, causes::messages(&PRODUCT, &nodes(servers), advice));
    let who = |holds: &dyn Fn(&Server) -> bool| those(servers, holds);
    let each = |of: &dyn Fn(&Server) -> Option<String>| union(&[&servers.iter().filter_map(of).collect::<Vec<_>>()]);
    let (waiting, failed) = (who(&|it| it.seen.waits), who(&|it| it.seen.setup_error.is_some()));
    let hangs = servers.iter().any(|it| it.seen.request == Some(Serves::Hung)) || !advice.cause("no_answer").is_empty();
    let unfit = who(&|it| it.unsupported().is_some() && advice.state != Health::Healthy);
    let list = each(&Server::unsupported).join("; ");
    let why = format!("On HOSTS, {list}. refloat does not recover that.");
    all.say("unsupported", unfit, why);
    let sealed = who(&|it| it.seen.status.sealed == Some(true) && it.stores_elsewhere() && !it.finds_no_data());
    if !sealed.is_empty() && !is_opaque {
        all.append("unsupported", &format!("Run `vault operator unseal` on {}, once for each key.", sealed.join(", ")));
    }
    let why = "Vault keeps its data in Consul, which shows HOSTS no leader. Recover Consul first. Do not restart \
        Vault: that seals it.";
    all.say("waits_for", &waiting, why);
    let storage = if servers.iter().any(Server::is_on_consul) { "Consul" } else { "its storage" };
    let why = format!(
        "HOSTS finds no data in {storage}. Check the `path` in its settings, or restore a backup of {storage}. Do not \
         initialize a Vault that has had data."
    );
    all.say("no_data", who(&Server::finds_no_data), why);
    let why = "A restore has not ended on HOSTS, so Vault there may be empty, with keys that nobody has. Resume or \
        undo that run: `refloat runs`. Or run vault/snapshot-restore again, with discard_data=true.";
    all.say("interrupted", who(&|it| it.restoring), why);
    let is_split = !both(&are.leaders, &are.stale).is_empty();
    let (active, new, old) = (are.leaders.join(", "), minus(&are.read, &are.stale).join(", "), are.stale.join(", "));
    let why = format!(
        "There are two clusters, and {active} can take writes. Finish the open duties at once, or decide whose data \
         stays and stop Vault on the other side."
    );
    all.when("two_leaders", is_split || !advice.cause("two_leaders").is_empty(), why);
    let old_serves = is_split && advice.state == Health::Degraded;
    let why = format!(
        "There are two clusters. The old one serves from {active}, and may have overwritten writes of the recovered \
         one. To keep the old one, close the open duties, stop Vault on {new}, and move vault.db and raft aside \
         there. To keep the recovered one, stop Vault on {old}."
    );
    all.when("two_leaders", old_serves, why);
    all.say("stale", &are.stale, "The cluster has gone on without HOSTS. Do not unseal Vault there.");
    if !both(&are.stale, &advice.join.loses).is_empty() {
        let why = "That copy cannot be compared, since a restore counts anew, and may have writes that the cluster \
            lacks. vault/rejoin gives them up.";
        all.append("stale", &format!("{why} {}", copies::to_keep(&PRODUCT, advice)));
    }
    let list = each(&|it| it.seal_trouble.clone()).join("; ");
    let why = format!("For HOSTS, {list}. Repair that, and do not restart Vault until then.");
    all.say("seal", who(&|it| it.seal_trouble.is_some()), why);
    let list = each(&|it| it.refusal.clone()).join("; ");
    let why = format!(
        "Vault on HOSTS refuses requests from its own host: {list}. Allow them, or name another listener in \
         `vault_http_addr`."
    );
    all.say("api_refuses", advice.cause("api_refuses"), why);
    let why = "Vault runs on HOSTS, and refloat gets no answer. Check the address of its API, and `vault status` there. \
        Restart it only if that hangs too: a restart seals it.";
    all.say("no_answer", advice.cause("no_answer"), why);
    let why = "The certificate has expired on HOSTS. Renew it, and reload Vault there.";
    all.say("certificate_expired", advice.cause("certificate_expired"), why);
    // without an active server, all requests fail
    let may_lead = servers.iter().any(|it| it.active || is_alive(it, servers));
    let why = "Requests to HOSTS fail. The log says why: often an audit device cannot write.";
    all.say("requests_fail", who(&|it| may_lead && it.seen.request == Some(Serves::Refused)), why);
    // a more exact cause explains these
    let waits = !waiting.is_empty();
    for (code, is_explained) in [
        ("election", hangs || !failed.is_empty()),
        ("no_answer", waits),
        ("requests_fail", waits),
        ("unread", is_opaque),
        ("stale", old_serves),
    ] {
        all.when(code, is_explained, "");
    }
    let why = "No other server reaches the API at HOSTS, so clients may not either. Repair the firewall.";
    all.say("requests_fail", each(&|it| blocked_api(it, servers)), why);
    let error = servers.iter().find_map(|it| it.seen.setup_error.clone()).unwrap_or_default();
    all.say("requests_fail", failed, format!("HOSTS cannot become active: {error}"));
    let why = "HOSTS does not follow the active server or vote yet. If this lasts, read its log.";
    all.say("catching_up", minus(advice.cause("catching_up"), &are.leaders), why);
    all.append("unread", "`refloat run vault/server` shows what is found, and `vault_data_dir` can name the folder.");
    let why = "Clients or joining servers refuse the certificate of HOSTS. Replace it, and reload Vault there.";
    all.say("certificate", advice.cause("certificate"), why);
    let troubles: Vec<_> = servers.iter().map(|it| (&it.reading, &it.seen.trouble)).collect();
    let is_new = servers.iter().all(|it| it.seen.status.initialized == Some(false));
    if is_new {
        all.append("no_data", "Only if this Vault is new, run `vault operator init`.");
    }
    // no runbook replaces the data in other storage
    let restore = if servers.iter().any(Server::stores_elsewhere) { "" } else { PRODUCT.restore };
    causes::complete(&mut all, &Product { restore, ..PRODUCT }, advice, &troubles);
    all
}

pub fn judge(servers: &[Server], found: &mut Cluster) {
    let mut input = cluster(servers);
    input.halted |= servers.iter().any(|it| it.restoring || it.unsupported().is_some());
    input.opaque = servers.iter().any(Server::is_opaque);
    let Advice { are, leader, .. } = quorum::advise(&input);
    let works = servers.iter().any(|it| it.active && it.reading.serves == Some(Serves::Ok));
    let lags = |it: &Server| leader.is_some() && (it.seen.lags || works && it.seen.request != Some(Serves::Ok));
    // Raft has certificates of its own, and a renewal of the listener's may need an unsealed Vault
    let concerns = [
        ("certificate_expired", those(servers, |it| it.seen.expired != [None, None])),
        ("certificate", those(servers, |it| it.certificate_fault(servers).is_some())),
        ("catching_up", those(servers, |it| it.is_in(&are.led) && !it.is_in(&are.cut) && lags(it))),
        ("interrupted", those(servers, |it| it.restoring)),
        ("stale", are.stale),
    ];
    input.concerns.extend(concerns.map(|(code, hosts)| (code.into(), hosts)));
    found.advice = quorum::advise(&input);
    let advice @ Advice { are, start, join, replace, readdress, .. } = &found.advice;
    found.messages = messages(servers, advice, input.opaque);
    let may_act = !input.halted && both(&are.leaders, &are.stale).is_empty();
    let is_outside = |it: &Server| !it.active && !super::ways::is_in_place(it, advice);
    let outside = those(servers, |it| is_outside(it) && (it.is_in(&join.hosts) || it.is_in(&replace.hosts)));
    // the active server joins again last, once the others can take over
    let moved = those(servers, |it| {
        it.active && it.is_in(&both(&are.moved, &are.able)) && !it.is_in(&readdress.hosts) && outside.is_empty()
    });
    let may_move = may_act && !moved.is_empty() && are.working.len() >= advice.majority;
    let why = "Raft has the active server at an old address. It can join again once the others are a majority.";
    found.messages.when("moved", !moved.is_empty() && !may_move, why);
    let (waits, voting) = (servers.iter().any(|it| it.seen.waits), union(&[&advice.survivors, &advice.lost]));
    let summary = match advice.state {
        Health::Outage if waits => "Vault waits for Consul.",
        Health::Outage if servers.iter().all(|it| it.reading.state == State::Stopped) => {
            "Vault is sealed or stopped on every server."
        }
        _ => &advice.summary,
    };
    let row = |(it, row): (&Server, &Row)| {
        json!({ "server": row.server, "reachable": row.reachable, "running": row.running.map(|_| it.seen.subject.running),
            "sealed": it.seen.status.sealed, "voter": row.voter, "active": row.reachable.then_some(it.active),
            "index": it.raft().map(|log| log.index), "why": row.why })
    };
    let gone: Vec<String> = advice.gone.iter().map(|member| member.address.clone()).collect();
    found.survey = json!({
        "summary": summary, "hosts": servers.iter().zip(&advice.table).map(row).collect::<Vec<_>>(),
        "waits_for": waits.then_some("consul/survey").as_slice(), "leads": advice.leads && may_act,
        "to_unseal": those(servers, |it| it.is_in(&start.hosts)), "to_rejoin": if may_move { &moved } else { &outside },
        "rejoin_loses":
            minus(&union(&[&[join.warning.clone(), replace.warning.clone()]]), &[String::new()]).join(", and "),
        "outsiders": minus(&outside, &union(&[&are.members, &are.empty])),
        "voting": (voting.len() != servers.len()).then_some(voting),
        "missing": minus(&union(&[&are.silent, &are.cut, &are.damaged, &gone]), &advice.survivors),
        "outsider": is_outsider(&nodes(servers), advice),
    });
}
