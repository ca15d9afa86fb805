// @ts-check
// What a reader finds in the reports that report.rs makes. Usage: report.js SCENE FILE

import assert from "node:assert/strict";
import { pathToFileURL } from "node:url";
import { DARK, DESKTOP, PHONE, audit, picture, screenshot, texts, withBrowser } from "./harness.js";

/** @typedef {import("./harness.js").Open} Open */
/** @typedef {import("./harness.js").Page} Page */

const [scene, file] = process.argv.slice(2);
const url = pathToFileURL(file).href;

/**
 * Takes a screenshot of the report, unfolds everything, and audits it.
 * @type {(open: Open, name: string, options: import("./harness.js").Options) => Promise<Page>}
 */
const audited = async (open, name, options) => {
  const tab = await open(url, options);
  await screenshot(tab.page, `report-${scene}-${name}`);
  await tab.page.evaluate(() => document.querySelectorAll("details").forEach((one) => (one.open = true)));
  await audit(tab);
  assert.deepEqual(tab.requests, [url]);
  return tab.page;
};

/** @type {(page: Page, selector: string, pattern: RegExp) => Promise<void>} */
const reads = async (page, selector, pattern) => assert.match((await texts(page, selector)).join("\n"), pattern);

/** @type {(page: Page) => Promise<boolean>} */
const isWhite = (page) => page.evaluate(() => getComputedStyle(document.body).backgroundColor === "rgb(255, 255, 255)");

/** @type {Record<string, (open: Open) => Promise<void>>} */
const scenes = {
  async failed(open) {
    assert.ok(await isWhite(await audited(open, "desktop", DESKTOP)));
    await audited(open, "phone", PHONE);
    const dark = await audited(open, "dark", DARK);
    assert.ok(!(await isWhite(dark)));
    await dark.emulateMedia({ media: "print" });
    assert.ok(await isWhite(dark));

    // as in the preview of a mail
    const { page } = await open(url, { ...DESKTOP, javaScriptEnabled: false, offline: true });
    await reads(page, "#summary", /Failed at replay.*refloat resume/i);
    await reads(page, "#steps pre:visible", /^segment 17: checksum mismatch.*stopped$/);
    await reads(page, "#hosts tr", /^replay ✓ changed ✗ failed ✓ changed$/m);
    await reads(page, "#timeline li", /replay queue-2 failed.*\n.*run ended: failed/);
    await reads(page, "#inputs", /token \[secret\] workers 8.*queue-3 queue home=/);
    await page.getByRole("textbox", { name: "Cause" }).pressSequentially("A bad disk");
    await reads(page, "#notes", /Cause A bad disk/);
    await page.pdf({ path: picture("report-failed.pdf"), format: "A4" });
    await page.locator(".result", { hasText: "queue-1, queue-3" }).getByText("stdout").press("Enter");
    await reads(page, "#steps pre:visible", /^logged in with \[secret\] segment 1 .* segment 40 replayed$/m);
    await page.getByRole("link", { name: "configure" }).press("Enter");
    await page.locator("#steps").getByText("queue-1/queue.conf").waitFor();
  },

  async recovered(open) {
    const page = await audited(open, "desktop", DESKTOP);
    await reads(page, "#summary", /Recovered.*Recovery time \d.*6 of 6.*3 of 3/i);
    await reads(page, "#people", /by ada@.*accepted by ada.*note by bob@.* Copied segment 17.*resume by bob@/);
    await reads(page, ".result", /failed, retried queue-2.*checksum mismatch/);
    await reads(page, "#hosts tr", /^replay ✓ changed ✓ changed ✓ changed$/m);
    await reads(page, "#evidence", /prove .*queue-2: exit 0: flowing/);
    assert.equal(await page.locator(".step", { hasText: "write-ahead" }).locator("rect").count(), 2);
    await screenshot((await open(url)).page, "report", false);
  },

  async check(open) {
    const page = await audited(open, "desktop", DESKTOP);
    await reads(page, "#summary", /ready yes symptom present/);
    assert.deepEqual(await texts(page, "del"), Array(7).fill("-workers 2"));
    assert.deepEqual(await texts(page, "ins"), Array(7).fill("+workers 8"));
    assert.equal((await texts(page, "#hosts thead th")).slice(2).join(), "queue-5");
    await screenshot(page, "report-check-unfolded");
  },

  async hostile(open) {
    // without the policy, so that the escaping is tested alone
    const page = await audited(open, "phone", { ...PHONE, bypassCSP: true });
    assert.equal(await page.locator("script, img").count(), 0);
    for (const place of ["h1", ".figures", ".step > summary", "samp", "#people", "#inputs dl", "#inputs table"]) {
      await reads(page, place, /<script>.*<img src=x.png>]]>\\u\{1b\}\[2J\\u\{202e\}W/);
    }
    assert.doesNotMatch(await page.content(), /[\0\x1b\u202e]/);

    // and the policy alone
    const guarded = (await open(url)).page;
    const title = await guarded.evaluate(() => {
      document.body.append(Object.assign(document.createElement("script"), { text: "document.title = 'ran'" }));
      return document.title;
    });
    assert.equal(title, "test/hostile: failed at print");
  },
};

await withBrowser(scenes[scene]);
