// @ts-check
// Chromium for tests. harness.rs starts the scripts that import this, and says where the browser and the packages are.

import assert from "node:assert/strict";
import { createRequire } from "node:module";
import { join } from "node:path";

/** @typedef {import("playwright-core").Page} Page */
/** @typedef {import("playwright-core").BrowserContextOptions} Options */
/** @typedef {{ page: Page, errors: string[], requests: string[] }} Tab */
/** @typedef {(url: string, options?: Options) => Promise<Tab>} Open */

/** @type {(name: string) => string} */
const setting = (name) => process.env[name] ?? assert.fail(`${name} is not set; start this with \`cargo test\``);

const require = createRequire(join(setting("BROWSER_PACKAGES"), "package.json"));
/** @type {typeof import("playwright-core")} */
const { chromium } = require("playwright-core");
/** @type {typeof import("axe-core")} */
const axe = require("axe-core");

/** @type {Options} */
export const DESKTOP = { viewport: { width: 1120, height: 900 } };
/** @type {Options} */
export const PHONE = { viewport: { width: 375, height: 740 }, hasTouch: true };
/** @type {Options} */
export const DARK = { ...DESKTOP, colorScheme: "dark" };

/** Milliseconds; longer than anything takes on a busy machine. */
const PATIENCE = 180_000;

/** These keep the browser off the network. */
const FLAGS = [
  "--disable-gpu",
  "--disable-quic",
  "--no-first-run",
  "--disable-background-networking",
  "--disable-component-update",
  "--disable-sync",
  "--no-proxy-server",
  "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE localhost, EXCLUDE 127.0.0.1",
];

/**
 * Runs a test with a new browser. Each tab has its own cookies, and records its errors and requests.
 * @param {(open: Open) => Promise<void>} test
 * @returns {Promise<void>}
 */
export async function withBrowser(test) {
  const browser = await chromium.launch({ executablePath: setting("BROWSER_PROGRAM"), args: FLAGS, timeout: PATIENCE });
  try {
    await test(async (url, options = DESKTOP) => {
      const page = await browser.newPage(options);
      /** @type {Tab} */
      const tab = { page, errors: [], requests: [] };
      page.setDefaultTimeout(PATIENCE);
      page.on("console", (line) => ["error", "warning"].includes(line.type()) && tab.errors.push(line.text()));
      page.on("pageerror", (error) => tab.errors.push(error.message));
      page.on("request", (request) => tab.requests.push(request.url()));
      await page.goto(url);
      return tab;
    });
  } finally {
    await browser.close();
  }
}

/**
 * Fails on an error in the console, a finding of axe, or a page that is wider than its window.
 * @param {Tab} tab
 * @returns {Promise<void>}
 */
export async function audit({ page, errors }) {
  await page.evaluate(axe.source);
  /** @type {import("axe-core").Result[]} */
  const found = await page.evaluate("axe.run({ resultTypes: ['violations'] }).then((all) => all.violations)");
  assert.deepEqual(found.flatMap(({ id, nodes }) => nodes.map((node) => `${id}: ${node.html}`)), []);
  assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), page.viewportSize()?.width);
  assert.deepEqual(errors, []);
}

/**
 * Where a screenshot or a PDF of this name goes.
 * @type {(name: string) => string}
 */
export const picture = (name) => join(setting("BROWSER_PICTURES"), name);

/**
 * Saves the whole page, or its top, as NAME.png.
 * @type {(page: Page, name: string, fullPage?: boolean) => Promise<unknown>}
 */
export const screenshot = (page, name, fullPage = true) =>
  page.screenshot({ path: picture(`${name}.png`), fullPage, caret: "initial" });

/**
 * The visible text of each element, in one line.
 * @type {(page: Page, selector: string) => Promise<string[]>}
 */
export const texts = async (page, selector) =>
  (await page.locator(selector).allInnerTexts()).map((text) => text.replace(/\s+/g, " ").trim());
