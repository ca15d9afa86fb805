// @ts-check
// People use the pages of a server, by keyboard alone. Usage: pages.js SCENE REFLOAT FOLDER

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { DESKTOP, PHONE, audit, screenshot, texts, withBrowser } from "./harness.js";
import { PASSWORD, Team } from "./team.js";

/** @typedef {import("./harness.js").Open} Open */
/** @typedef {import("./harness.js").Page} Page */
/** @typedef {import("./harness.js").Tab} Tab */
/** @typedef {import("playwright-core").Locator} Locator */

const [scene, program, folder] = process.argv.slice(2);
const team = new Team(program, folder);

/** Presses Tab until an element has the focus. @type {(target: Locator) => Promise<void>} */
async function reach(target) {
  await target.waitFor();
  for (let presses = 0; !(await target.and(target.page().locator(":focus")).count()); presses++) {
    assert.ok(presses < 150, `Tab does not reach ${target}`);
    await target.page().keyboard.press("Tab");
  }
}

/** @type {(target: Locator, key?: string) => Promise<void>} */
async function press(target, key = "Enter") {
  await reach(target);
  await target.page().keyboard.press(key);
}

/** Follows a link or sends a form. @type {(tab: Tab, name: string, within?: string) => Promise<void>} */
async function go({ page }, name, within = "body") {
  const target = page.locator(within).locator(`:is(a, button):text-is("${name}")`).first();
  await reach(target);
  await Promise.all([page.waitForEvent("load"), page.keyboard.press("Enter")]);
}

/** @type {(tab: Tab, name: string, text: string) => Promise<void>} */
async function type({ page }, name, text) {
  await press(page.locator(`[name="${name}"]`), "ControlOrMeta+a");
  await page.keyboard.insertText(text);
}

/** Waits until a part of the page has a text. @type {(tab: Tab, selector: string, text: string | RegExp) => Promise<void>} */
async function sees({ page }, selector, hasText) {
  const shown = page.locator(selector, { hasText }).first().waitFor();
  await shown.catch(async () => assert.fail(`no ${hasText} in ${selector}: ${await texts(page, "main")}`));
}

/** @type {(tab: Tab, why: string, field: string, typed: string) => Promise<void>} */
async function isRefused(tab, why, field, typed) {
  await sees(tab, "[role=alert]", why);
  assert.equal(await tab.page.locator(`[name="${field}"]`).inputValue(), typed);
  assert.match(tab.errors.pop() ?? "", /status of 4(09|22)/);
}

/** Audits a page as it is, and in the dark at the other width. @type {(tab: Tab, name: string) => Promise<void>} */
async function inspect(tab, name) {
  const [page, own] = [tab.page, tab.page.viewportSize() ?? assert.fail()];
  await screenshot(page, name, false);
  await audit(tab);
  await page.setViewportSize((own.width === PHONE.viewport?.width ? DESKTOP : PHONE).viewport ?? assert.fail());
  await page.emulateMedia({ colorScheme: "dark" });
  await screenshot(page, `${name}-dark`, false);
  await audit(tab);
  await page.setViewportSize(own);
  await page.emulateMedia({ colorScheme: "light" });
  assert.deepEqual(tab.requests.filter((url) => !url.startsWith(`${team.url}/`)), []);
  assert.doesNotMatch(await page.content(), /secret-token/);
}

/** @type {(tab: Tab, name: string) => Promise<Tab>} */
async function logIn(tab, name) {
  await type(tab, "name", name);
  await type(tab, "password", PASSWORD);
  await go(tab, "Log in");
  return tab;
}

/** @type {Record<string, (open: Open) => Promise<void>>} */
const scenes = {
  async incident(open) {
    team.fillBoard();
    team.write("queue-2/go", "");
    await team.serve();
    const ada = await open(team.url);
    await inspect(ada, "login");
    await logIn(ada, "ada");
    const bob = await logIn(await open(team.url, { ...PHONE, deviceScaleFactor: 2 }), "bob");

    await sees(bob, ".board", "never checked");
    await go(ada, "Check all");
    await sees(ada, ".banner", "Ended");
    await inspect(ada, "job");
    await sees(bob, ".board tr", /postgres.failover.*not ready.*db-2/);
    await go(ada, "Board");
    await sees(ada, ".board tr:has(.curve)", /queue.stuck.*✓ ready.*present.*12 s.*in 1\d h/);
    await inspect(ada, "board");
    await go(bob, "storage");
    assert.deepEqual(await texts(bob.page, ".board th a"), ["postgres/failover", "redis/out-of-memory"]);
    await go(bob, "Approvals");
    await sees(bob, "main", "Nothing waits for approval");

    await go(ada, "queue/stuck");
    await type(ada, "param.workers", "many");
    await type(ada, "reason", "INC-2041: orders are not processed");
    await go(ada, "Show the plan");
    await isRefused(ada, "workers", "param.workers", "many");
    await inspect(ada, "runbook");
    await type(ada, "param.workers", "16");
    await go(ada, "Show the plan");
    await sees(ada, "#plan", /queue-1, queue-2, queue-3.*sh ~.replay/s);
    await inspect(ada, "plan");
    await go(ada, "Start the run");
    await type(ada, "answer", "prod");
    await go(ada, "Answer");
    await isRefused(ada, "expected `production`", "answer", "prod");
    await inspect(ada, "question");
    await type(ada, "answer", "production");
    await go(ada, "Answer");
    await sees(ada, "#approval", "Open the approval");

    await sees(bob, ".card", "INC-2041");
    await inspect(bob, "approvals");
    await go(bob, "Review");
    await sees(bob, "#plan", /waits here.*sh ~.replay/s);
    await type(bob, "reason", "Jobs are safe to repeat. Go ahead.");
    await inspect(bob, "approval");
    await go(bob, "Approve");

    for (const tab of [ada, bob]) await sees(tab, "#progress", /write-ahead.*1 running queue-2.*2 changed/);
    await type(bob, "note", "queue-2 has the longest log. Support knows that orders are late.");
    await go(bob, "Add note");
    await sees(ada, ".note", /bob.*longest log/);
    await inspect(ada, "run");
    team.write("queue-2/go", "0");
    for (const tab of [ada, bob]) await sees(tab, "#summary", "recovered");
    assert.match(readFileSync(`${folder}/queue-2/queue.conf`, "utf8"), /workers 16/);
    const [report] = await Promise.all([ada.page.waitForEvent("download"), press(ada.page.getByText("Download report"))]);
    assert.match(readFileSync(await report.path(), "utf8"), /safe to repeat/);

    await go(ada, "History");
    await inspect(ada, "history");
    await type(ada, "text", "stuck");
    await go(ada, "Search");
    for (const box of await ada.page.getByRole("checkbox").all()) await press(box, "Space");
    await go(ada, "Compare");
    assert.deepEqual(await texts(ada.page, "#params .differs"), ["workers differs 8 16"]);
    await inspect(ada, "compare");
    await go(bob, "History");
    await go(bob, "Recovery times");
    await sees(bob, "section", /queue.stuck.*1 run/);
    await inspect(bob, "recovery-times");
    await go(bob, "Acts");
    await sees(bob, "tr", /bob.*approve.*queue.stuck/);
    await inspect(bob, "acts");
    await go(bob, "Log out");
    await sees(bob, "button", "Log in");
  },

  async terminal(open) {
    team.write("queue-2/go", "");
    const server = await team.serve();
    const ada = await logIn(await open(team.url), "ada");
    const { page } = ada;
    const run = team.start("run alone.yaml -i inventory.yaml --yes");
    await go(ada, "queue/stuck", "#now");
    await sees(ada, "#progress", /write-ahead.*1 running queue-2.*2 changed/);

    await press(page.locator(".step > summary", { hasText: "write-ahead" }));
    const result = page.locator(".step[open] .result", { hasText: "queue-1, queue-3" });
    await press(result.locator("summary"));
    await result.locator("pre").evaluate((box) => (box.scrollTop = -100));
    await type(ada, "note", "half a");
    await team.kill([run]);
    await sees(ada, "#summary", "interrupted");
    team.start("resume --yes");
    await sees(ada, "#progress", "write-ahead");
    team.write("queue-2/go", "1");
    await sees(ada, "#summary", "failed at replay");
    await page.keyboard.type(" sentence");
    assert.equal(await page.locator("[name=note]").inputValue(), "half a sentence");
    assert.equal(await result.locator("[open] > pre").evaluate((box) => box.scrollTop), -100);
    assert.deepEqual(ada.errors, []);

    await team.kill([server]);
    await sees(ada, "#connection", "Connection lost");
    team.start("note @1 written meanwhile");
    await team.serve();
    await sees(ada, ".note", "written meanwhile");
    await page.locator("#connection").waitFor({ state: "hidden" });
    ada.errors.length = 0;

    // all those updates add up to the page that a reload gives
    await sees(ada, "#summary", "kept");
    const updated = await page.locator("main").textContent();
    await page.reload();
    assert.equal(await page.locator("main").textContent(), updated);

    team.write("queue-2/go", "0");
    await press(page.getByText("Resume…"));
    await press(page.getByLabel("Retry failed steps"), "Space");
    await inspect(ada, "resume");
    await go(ada, "Resume the run");
    await sees(ada, "#summary", "recovered");
  },

  async plain(open) {
    await team.serve();
    const ada = await logIn(await open(team.url, { ...PHONE, javaScriptEnabled: false }), "ada");
    /** @type {(text: string) => Promise<void>} */
    const reloadUntil = async (text) => {
      for (const end = Date.now() + 90_000; !(await ada.page.getByText(text).count()); await ada.page.reload()) {
        assert.ok(Date.now() < end, `never: ${text}`);
      }
    };
    await go(ada, "queue/stuck");
    await go(ada, "Show the plan");
    await go(ada, "Start the run");
    await ada.page.waitForURL("**/runs/*");
    await reloadUntil("To continue, type");
    await type(ada, "answer", "production");
    await go(ada, "Answer");
    await reloadUntil("Open the approval");
    await go(ada, "Open the approval");
    await type(ada, "reason", "wrong cluster");
    await go(ada, "Refuse");
    await reloadUntil("refused at agree");
    await sees(ada, "#summary", "refused by ada: wrong cluster");
  },

  async hostile(open) {
    const text = `"'></title></textarea><script>document.body.remove()</script><img src=x.png>\u202e${"W".repeat(90)}`;
    team.write("runbooks/test/hostile.yaml", {
      runbook: "test/hostile",
      risk: "reversible",
      title: text,
      owner: text,
      description: text,
      params: { text: { type: "string", default: text, description: text } },
      steps: [
        { id: "sure", title: text, confirm: { message: `${text}\n\nevent: renew\n\n`, approvers: 1 } },
        { id: "print", hosts: "queue-1", run: "echo {{params.text}}", undo: "none", why: text },
      ],
    });
    await team.serve();
    // without the policy, so that the escaping is tested alone
    const ada = await logIn(await open(team.url, { ...PHONE, bypassCSP: true }), "ada");
    /** @type {(selector: string) => Promise<void>} */
    const isInert = async (selector) => {
      await sees(ada, selector, "<img src=x.png>\\u{202e}W");
      assert.equal(await ada.page.locator("body script, img").count(), 0);
      assert.doesNotMatch(await ada.page.locator("body").innerText(), /\u202e/);
      assert.equal(await ada.page.evaluate(() => document.documentElement.scrollWidth), PHONE.viewport?.width, selector);
    };
    await isInert(".board");
    await go(ada, "test/hostile");
    await isInert("#about");
    await type(ada, "reason", text);
    await go(ada, "Show the plan");
    await isInert("#plan");
    await go(ada, "Start the run");
    await isInert("#live-gate");
    const run = ada.page.url().split("/").pop();
    await type(ada, "answer", text);
    await go(ada, "Answer");
    await isRefused(ada, "expected `yes`", "answer", text);
    team.start(`note @1 ${text}`);
    await isInert(".note");
    await type(ada, "answer", "yes");
    await go(ada, "Answer");
    await go(ada, "Open the approval");
    await isInert(".card");
    for (const path of ["approvals", "history", "history/acts", `history/compare?run=${run}&run=${run}`, `runs/${run}`]) {
      await ada.page.goto(`${team.url}/${path}`);
      await isInert("main");
    }
    await press(ada.page.getByText("Cancel…"));
    await go(ada, "Cancel the run");
    await sees(ada, "#summary", "cancelled");
    await audit(ada);
  },
};

await withBrowser(scenes[scene]).finally(() => team.kill());
