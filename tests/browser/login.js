// @ts-check
// The login page, by keyboard. Usage: login.js URL PASSWORD

import assert from "node:assert/strict";
import { DARK, PHONE, audit, screenshot, withBrowser } from "./harness.js";

const [url, password] = process.argv.slice(2);

await withBrowser(async (open) => {
  const sso = await open(`${url}/history`, DARK);
  await audit(sso);
  await sso.page.getByRole("link", { name: "single sign-on" }).press("Enter");
  await sso.page.getByRole("button", { name: "Continue" }).press("Enter");
  await sso.page.waitForURL(`${url}/history`);
  assert.equal(await sso.page.evaluate("document.cookie"), "");

  const { page } = await open(`${url}/approvals`, PHONE);
  await page.getByLabel("Name").fill("ana");
  await page.keyboard.press("Tab");
  await page.keyboard.type("wrong\n");
  await page.getByRole("alert").getByText("Wrong name or password.").waitFor();
  await page.locator("#password:focus").waitFor();
  // the console has the status 401
  await audit({ page, errors: [], requests: [] });
  await screenshot(page, "login-refused");
  await page.keyboard.type(`${password}\n`);
  await page.waitForURL(`${url}/approvals`);
});
