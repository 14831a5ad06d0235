// The verdict for a pasted configuration, in a real browser. The page has to be built: `make page`.
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { readFile } from "node:fs/promises";
import test from "node:test";
import { inflateRawSync } from "node:zlib";
import { chromium } from "playwright-core";

const page = new URL("../out/lockstep.html", import.meta.url);
const browser = await chromium.launch({ executablePath: process.env.CHROMIUM ?? "/usr/bin/chromium", args: ["--no-sandbox"] });
test.after(() => browser.close());

const patience = 120_000; // CI's machines may be busy

async function openVerdict() {
  const tab = await browser.newPage();
  tab.setDefaultTimeout(patience);
  tab.on("pageerror", (e) => { throw e; });
  await tab.goto(page.href);
  await tab.getByText("Check your own configuration").click();
  return tab;
}

test("a pasted file gets its verdict, and a number shows how it happens", async () => {
  const tab = await openVerdict();
  await tab.getByLabel("Your server.properties").fill("node.id=1\ndefault.replication.factor=3\nmin.insync.replicas=2\nssl.key.password=hunter2\n");
  await tab.getByRole("button", { name: "Get the verdict" }).click();
  const row = tab.getByRole("row", { name: /^a broker's process is killed/ });
  await row.getByText(/none in \d+ runs?/).waitFor();
  assert.match(await row.innerText(), /\d+ s/);
  await tab.getByRole("button", { name: "Stop", exact: true }).click();
  await row.getByRole("button", { name: "See it: a broker's process is killed" }).click();
  await tab.waitForFunction(() => /acknowledged records was lost/.test(document.querySelector(".story").textContent), null, { timeout: patience });
  const schedule = inflateRawSync(Buffer.from(tab.url().split("#s=")[1], "base64url")).toString();
  assert.match(schedule, /^scenario verdict\/process$/m);
  assert.ok(!(schedule + await tab.locator("body").innerText()).includes("hunter2"));
});

test("a mistake in the file is told by its line", async () => {
  const tab = await openVerdict();
  await tab.getByLabel("Your server.properties").fill("node.id=1\nmin.insync.replicas=two\n");
  await tab.getByRole("button", { name: "Get the verdict" }).click();
  assert.match(await tab.locator(".verdict").getByRole("alert").innerText(), /the pasted text:2: min.insync.replicas/);
});

test("the accessibility check has no serious finding", async () => {
  const axe = await readFile(new URL("../node_modules/axe-core/axe.min.js", import.meta.url), "utf8");
  const tab = await openVerdict();
  await tab.getByLabel("Your server.properties").fill("broker.id=0\nzookeeper.connect=localhost:2181\n");
  await tab.keyboard.press("Tab");
  await tab.getByRole("button", { name: "Get the verdict" }).press("Enter");
  await tab.locator(".verdict tbody td.bad").first().waitFor();
  await tab.evaluate(axe);
  const { violations } = await tab.evaluate(() => window.axe.run(".verdict"));
  const serious = violations.filter((v) => v.impact === "serious" || v.impact === "critical");
  assert.deepEqual(serious.map((v) => `${v.id} ${v.nodes.map((n) => n.html).join(" ")}`), []);
});
