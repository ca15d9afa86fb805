//! One table of Ansible and GitHub Actions keys, with the refloat equivalent to suggest for each.

use refloat_base::nearest::nearest;

/// The suggested replacement for another tool's key.
#[derive(Debug)]
pub(super) struct Answer {
    /// The key here that does its job. The answer is given in maps that know it, so it fits to where the key stands.
    pub(super) ours: &'static str,
    /// The help line: either `remove it`, or between the first backticks what is valid in place of the key.
    pub(super) help: &'static str,
}

/// The answer to a key in a map that knows these keys.
pub(super) fn answer(key: &str, known: &[&str]) -> Option<&'static Answer> {
    let found = ANSWERS.iter().find(|(keys, answer)| keys.contains(&module(key)) && known.contains(&answer.ours));
    found.map(|(_, answer)| answer)
}

/// A module of Ansible without its collection: `service` of `ansible.builtin.service`.
pub(super) fn module(key: &str) -> &str {
    match key.split('.').collect::<Vec<_>>()[..] {
        [_, _, module] => module,
        _ => key,
    }
}

/// The known key that an unknown one stands for: it is misspelled, or is the word of another tool.
pub(super) fn meant<'a>(unknown: &str, known: &[&'a str]) -> Option<&'a str> {
    answer(unknown, known).map(|answer| answer.ours).or_else(|| nearest(module(unknown), known.iter().copied()))
}

const fn write(ours: &'static str, help: &'static str) -> Answer {
    Answer { ours, help }
}

/// The keys of other tools. Where one has several answers, the first that fits counts.
const ANSWERS: &[(&[&str], Answer)] = &[
    // of a whole file
    (&["name"], write("runbook", "write `runbook: web/restart`, and a sentence for people as `title:`")),
    (&["hosts", "runs-on"], write("targets", "write `targets: { servers: web }`, and `hosts: servers` on each step")),
    (&["become", "become_user", "sudo"], write("defaults", "write `defaults: { sudo: true }`")),
    (&["env", "environment"], write("defaults", "write `defaults: { env: { MODE: full } }`")),
    (&["timeout", "timeout-minutes"], write("defaults", "write `defaults: { timeout: 10m }`")),
    (&["cwd", "working-directory"], write("defaults", "write `defaults: { cwd: /srv/web }`")),
    (&["concurrency"], write("lock", "write `lock: web`: only one run at a time holds it")),
    (&["inputs", "vars_prompt"], write("rehearse", "write `params: { release: { type: string } }`")),
    (&["secrets"], write("rehearse", "write `params: { token: { type: secret, env: TOKEN } }`")),
    (&["handlers"], write("steps", "write each handler as a step with `when: outputs.config.changed`")),
    (
        &["jobs", "tasks", "pre_tasks", "post_tasks", "roles", "block"],
        write("steps", "write `steps: [ { id: restart, hosts: web, run: web restart } ]`: steps run in this order"),
    ),
    // of a step: what it is called, where and when it runs
    (&["name"], write("title", "write `title: Restart the web servers`")),
    (&["runs-on"], write("hosts", "write `hosts: web`")),
    (&["run_once"], write("hosts", "write `hosts: web[0]` for the first host of `web`")),
    (&["delegate_to"], write("run_on", "write `run_on: controller`, or the name of another host")),
    (&["if"], write("when", "write `when: params.mode == \"full\"`, without braces")),
    (
        &["loop", "with_items", "with_list", "matrix", "strategy"],
        write("for_each", "write `for_each: [ a, b ]`, or `for_each: params.names`"),
    ),
    (&["serial"], write("rolling", "write `rolling: [ 1, \"25%\" ]`: the last size repeats")),
    (&["throttle", "max-parallel"], write("parallel", "write `parallel: 2`")),
    (&["needs"], write("done_when", "remove it: steps run in the order of the file")),
    (&["tags"], write("done_when", "remove it: `refloat run --from STEP` skips the steps before one")),
    (
        &["notify"],
        write("when", "remove it, and write the handler as the next step, with `when: outputs.STEP.changed`"),
    ),
    // as whom and in which environment
    (&["become"], write("sudo", "write `sudo: true`")),
    (&["become_user"], write("sudo", "write `sudo: postgres`")),
    (&["environment"], write("env", "write `env: { MODE: full }`")),
    (&["working-directory", "chdir"], write("cwd", "write `cwd: /srv/web`")),
    (&["timeout-minutes", "async"], write("timeout", "write `timeout: 10m`")),
    (&["no_log"], write("sensitive", "write `sensitive: true`")),
    // results and failures
    (
        &["register"],
        write("outputs", "write `outputs: { answer: result.value }`; later steps read `outputs.STEP.answer`"),
    ),
    (&["ignore_errors", "continue-on-error"], write("on_failure", "write `on_failure: continue`")),
    (&["rescue"], write("on_failure", "write `on_failure: undo`: what the steps changed is undone")),
    (&["ignore_unreachable"], write("reach", "write `reach: best-effort`")),
    (&["max_fail_percentage"], write("tolerate", "write `tolerate: \"10%\"`")),
    (
        &["changed_when"],
        write("done_when", "write `done_when: { path: /srv/web }`: where it holds, the step is skipped"),
    ),
    (
        &["failed_when"],
        write("verify", "write `verify: { port: 80 }`, or `run: { command: web restart, ok_codes: [ 0, 3 ] }`"),
    ),
    (&["retries", "delay"], write("retry", "write `retry: { attempts: 3, delay: 5s }`")),
    (
        &["until", "while"],
        write(
            "repeat",
            "write `repeat: { until: { port: 80 }, at_most: 5 }` to run the step again, or a `wait` step to only wait",
        ),
    ),
    (&["wait_for"], write("wait", "write a step with `wait: { within: 1m, until: { port: 80 } }`")),
    // what it does
    (
        &["shell", "command", "raw"],
        write("run", "write `run: web restart`, or `run: { command: web restart, shell: bash }` for another shell"),
    ),
    (&["script"], write("run", "write `run: { script: restart.sh }`, a file beside the runbook")),
    (&["apt", "dnf", "package", "yum"], write("run", "write `run: apt-get install -y web`")),
    (
        &["lineinfile", "replace"],
        write("edit", "write `edit: { path: /etc/web.conf, matches: '^workers ', line: workers 8 }`"),
    ),
    (&["ini_file"], write("edit", "write `edit: { path: /etc/web.ini, section: main, key: workers, value: 8 }`")),
    (&["chown", "chmod"], write("permissions", "write `permissions: { path: /srv/web, owner: web, recursive: true }`")),
    (
        &["file"],
        write("file", "write `file: { path: /etc/web.conf, state: absent }`, or `directory`, `link` or `permissions`"),
    ),
    (&["pause"], write("pause", "write `pause: 30s`, or `confirm` to wait for a person")),
    (
        &["template", "blockinfile"],
        write(
            "file",
            "write `file: { path: /etc/web.conf, template: web.conf.hbs }`, a file in the folder `templates`",
        ),
    ),
    (&["service", "systemd", "systemd_service"], write("service", "write `service: { name: web, state: restarted }`")),
    (&["uri"], write("http", "write `http: { url: \"http://127.0.0.1:8080/leave\", method: PUT }`")),
    (&["synchronize"], write("copy", "write `copy: { from: dump.db, from_host: controller, to: /srv/dump.db }`")),
    (&["fetch"], write("download", "write `download: { path: /etc/web.conf, as: web.conf }`")),
    (
        &["set_fact", "vars"],
        write("set", "write a step with `set: { release: \"2\" }`; later steps read `outputs.STEP.release`"),
    ),
    (&["stat", "setup", "slurp"], write("gather", "write `gather: { config: { read: /etc/web.conf } }`")),
    (
        &["assert", "fail"],
        write("require", "write `require: { that: params.mode == \"full\", message: expected a full run }`"),
    ),
    (&["debug"], write("note", "write `note: The old release is still there`")),
    (
        &["uses", "with", "include_tasks", "import_tasks", "include_role", "import_role"],
        write("use", "write `use: { runbook: web/restart, params: { release: \"2\" } }`"),
    ),
    // of what a step does
    (&["chdir"], write("argv", "write `cwd: /srv/web` on the step")),
    (&["creates", "removes"], write("argv", "write `done_when: { path: /srv/web }` on the step")),
    (&["cmd"], write("argv", "write `command: web restart`")),
    (&["executable"], write("shell", "write `shell: bash`")),
    (&["src"], write("from", "write `from: /srv/web.db`; to copy a file of this machine, add `from_host: controller`")),
    (&["remote_src"], write("from_host", "remove it: without `from_host`, the file is on the same host")),
    (&["content"], write("from_host", "remove it, and write the step with `file` instead of `copy`")),
    (&["checksum"], write("sha256", "write `sha256: \"{{params.sha256}}\"`")),
    (&["src"], write("upload", "write `upload: web.conf`, or `template: web.conf.hbs`")),
    (&["src"], write("to", "write `to: /srv/web/releases/2`")),
    (&["regexp"], write("matches", "write `matches: '^workers '`")),
    (&["option"], write("section", "write `key: workers`")),
    (&["recurse"], write("recursive", "write `recursive: true`")),
    (
        &["recurse", "recursive"],
        write("upload", "remove it: `permissions` sets the owner of a tree, and `directory` deletes one"),
    ),
    (&["dest"], write("path", "write `path: /etc/web.conf`")),
    (&["dest"], write("to", "write `to: /etc/web.conf`")),
    (&["daemon_reload"], write("enabled", "write a step with `run: systemctl daemon-reload`")),
    (&["status_code"], write("ok_status", "write `ok_status: [ 200 ]`")),
    (&["retries", "timeout", "timeout-minutes"], write("within", "write `within: 1m`")),
    (&["delay"], write("hold", "write `every: 5s`")),
];

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_answer_fits_to_where_the_key_stands() {
        let ours = |key: &str, known: &[&str]| answer(key, known).map(|answer| answer.ours);
        assert_eq!(ours("name", &["runbook", "title", "steps"]), Some("runbook"));
        assert_eq!(ours("name", &["id", "title", "steps"]), Some("title"));
        assert_eq!(ours("become", &["sudo", "env"]), Some("sudo"));
        assert_eq!(ours("become", &["address", "user"]), None);
        assert_eq!(ours("ansible.builtin.service", &["run", "service"]), Some("service"));
        assert_eq!(ours("community.general.ini_file", &["edit", "file"]), Some("edit"));
        assert_eq!(ours("colour", &["title"]), None);
    }

    #[test]
    fn no_answer_is_hidden_by_another() {
        for (at, (keys, answer)) in ANSWERS.iter().enumerate() {
            let before =
                |key: &&str| ANSWERS[..at].iter().any(|(keys, one)| keys.contains(key) && one.ours == answer.ours);
            assert!(!keys.iter().any(before), "{keys:?}: {}", answer.help);
        }
    }
}
