//! A server whose `url` has a path.

use std::collections::BTreeSet;

use serde_json::json;

use super::client::{Client, PASSWORD, hash, header};
use crate::serve::server::Team;

const PATH: &str = "/ops/refloat";

/// The values of all attributes that begin with a slash, whatever their names. Only `value` is no address.
fn addresses(html: &str) -> Vec<(String, String)> {
    let attribute = |(at, _): (usize, &str)| {
        let name = html[..at].rsplit(' ').next()?;
        let address = html[at + 2..].split(['"', '#']).next()?;
        (name != "value").then(|| (name.to_owned(), address.replace("&amp;", "&")))
    };
    html.match_indices("=\"/").filter_map(attribute).collect()
}

/// Follows every link and live address from the board, and returns the routes that it has seen.
fn crawl(client: &Client) -> BTreeSet<String> {
    let mut seen = BTreeSet::new();
    let mut open = vec![("href".to_owned(), format!("{PATH}/"))];
    while let Some((name, address)) = open.pop() {
        let route = address.strip_prefix(PATH).unwrap_or_else(|| panic!("{name} leaves the server: {address}"));
        let route = route.split('?').next().expect("a path");
        if !seen.insert(route.to_owned()) || name.ends_with("action") {
            continue;
        }
        // a stream ends after `limits.stream`
        let response = client.get(&address);
        match response.status {
            200 => open.extend(addresses(&response.body.replace("\\\"", "\""))),
            303 => open.push(("location".to_owned(), header(&response, "location").to_owned())),
            _ => panic!("{address}: {response:?}"),
        }
    }
    seen
}

#[test]
fn every_link_form_redirect_and_cookie_stays_below_the_path() {
    let users = format!("users: {{ ada: {{ password: '{}' }} }}", hash());
    let team = Team::new(&format!("url: http://localhost{PATH}/\nlimits: {{ stream: 1s }}\n{users}\n"));
    let server = team.serve(&[]);
    let run = server.start_run("ruth", "web/restart");
    server.wait_for(&format!("/runs/{run}"), |run| run["question"].is_object());
    server.post("ruth", &format!("/runs/{run}/answer"), &json!({ "question": 1, "text": "web" })).json();
    server.wait_for("/approvals", |all| all["waiting"][0].is_object());

    let client = Client::new(&server.url);
    let login = format!("{PATH}/login");
    assert_eq!(header(&client.get(&format!("{PATH}/history")), "location"), format!("{login}?next=%2Fhistory"));
    assert!(addresses(&client.get(&login).body).iter().all(|(_, address)| address.starts_with(PATH)));
    let fields = [("csrf", &*client.csrf(&login)), ("name", "ada"), ("password", PASSWORD), ("next", "/history")];
    let entered = client.post(&login, &fields);
    assert_eq!(header(&entered, "location"), format!("{PATH}/history"));
    assert!(header(&entered, "set-cookie").contains(&format!("; Path={PATH};")), "{entered:?}");
    assert_eq!(client.get(PATH).status, 200);
    assert_eq!(
        client.get(&format!("{PATH}/api/v1/openapi.json")).json()["servers"][0]["url"],
        format!("{PATH}/api/v1")
    );

    let seen = crawl(&client);
    for route in
        ["/runbooks/web/restart", "/plans", "/history/acts", "/assets/live.js", "/approvals/ID", "/live/runs/ID"]
    {
        assert!(seen.contains(&route.replace("ID", &run)), "{route}: {seen:?}");
    }
    let script = client.get(&format!("{PATH}/assets/live.js")).body;
    assert!(!["(\"/", "(`/", "= \"/", "= `/"].iter().any(|start| script.contains(start)), "a script builds an address");
    assert!(!client.get(&format!("{PATH}/assets/style.css")).body.contains("url(/"));
    let left = client.post(&format!("{PATH}/logout"), &[("csrf", &client.csrf(PATH))]);
    assert_eq!(header(&left, "location"), login);
    server.post("ruth", &format!("/runs/{run}/cancel"), &json!({})).json();
    server.wait_for(&format!("/runs/{run}"), |run| run["summary"]["state"] == "cancelled");
}
