// The manual's site in a real browser, from a disk. `make site-test` builds it and runs this.
import assert from "node:assert/strict";
import { readdirSync } from "node:fs";
import test from "node:test";
import { chromium } from "playwright-core";

const site = new URL("../../dist/site/", import.meta.url);
const browser = await chromium.launch({ executablePath: process.env.CHROMIUM });
test.after(() => browser.close());

// open returns a tab that fails its test on a script error, a missing file or a network request.
async function open(t, name, width = 1200) {
  const context = await browser.newContext({ viewport: { width, height: 844 }, offline: true });
  context.setDefaultTimeout(120_000); // CI's machines may be busy
  const tab = await context.newPage();
  const errors = [];
  tab.on("pageerror", (error) => errors.push(error.message));
  tab.on("requestfailed", (request) => {
    const leftThePage = request.failure().errorText === "net::ERR_ABORTED";
    if (!leftThePage) errors.push(request.url());
  });
  t.after(async () => {
    await context.close();
    assert.deepEqual(errors, []);
  });
  await tab.goto(site + name);
  return tab;
}

test("the search finds a key, and leads to its page", async (t) => {
  const tab = await open(t, "docs/install.html");
  await tab.getByRole("button", { name: "Toggle Searchbar" }).click();
  await tab.getByRole("searchbox").pressSequentially("min.insync.replicas");
  await tab.locator("#mdbook-searchresults a[href*='configuration.html']").first().click();
  await tab.locator("main mark", { hasText: "min.insync.replicas" }).first().waitFor();
});

for (const [query, pages] of [
  ["quickstart", /quickstart/],
  ["quick start", /quickstart/],
  ["create topic", /quickstart/],
  ["consumer lag", /quickstart|tools/],
  ["read messages", /quickstart|tools/],
  ["ssl", /security/],
]) {
  test(`a search for "${query}" finds its page first`, async (t) => {
    const tab = await open(t, "docs/install.html?search=" + encodeURIComponent(query));
    assert.match(await tab.locator("#mdbook-searchresults a").first().getAttribute("href"), pages);
  });
}

test("the sidebar shows the pages for contributors only to them", async (t) => {
  const tab = await open(t, "docs/install.html");
  const link = (name) => tab.locator("#mdbook-sidebar").getByRole("link", { name, exact: true });
  await link("Contributing").waitFor();
  assert.ok(!(await link("Checkers").isVisible()));
  await link("Contributing").click();
  await link("Checkers").waitFor();
});

test("a link into the source shows the file, which links back", async (t) => {
  const tab = await open(t, "docs/architecture.html");
  await tab.locator("main a[href$='.go.html']").first().click();
  await tab.locator(".hljs-keyword", { hasText: "package" }).first().waitFor();
  await tab.getByRole("link", { name: "Manual" }).click();
  await tab.getByRole("heading", { name: "Manual" }).waitFor();
});

test("the sidebar leads to the playground, whose simulator runs", async (t) => {
  const tab = await open(t, "docs/install.html");
  await tab.locator("#mdbook-sidebar").getByRole("link", { name: "Playground" }).click();
  await tab.getByRole("button", { name: "Compare AP and CP" }).click();
  await tab.locator(".difference", { hasText: /^AP / }).waitFor();
});

test("the playground and each of its lessons link to the manual", async (t) => {
  const tab = await open(t, "playground.html");
  const targets = [];
  await tab.getByText("Lessons", { exact: true }).click();
  for (const title of await tab.locator(".lessons").first().locator("li").allInnerTexts()) {
    await tab.getByRole("button", { name: title, exact: true }).click();
    targets.push(await tab.getByRole("link", { name: "More in the manual" }).getAttribute("href"));
    await tab.getByRole("button", { name: "Close the lesson" }).click();
    await tab.getByText("Lessons", { exact: true }).click();
  }
  assert.notEqual(targets.length, 0);
  await tab.getByRole("link", { name: "Manual", exact: true }).click();
  await tab.getByRole("heading", { name: "Manual" }).waitFor();
  for (const target of targets) {
    await tab.goto(target);
    assert.equal(await tab.locator(new URL(target).hash || "main").count(), 1, target);
  }
});

test("no page is wider than a phone", async (t) => {
  const tab = await open(t, "index.html", 390);
  const docs = readdirSync(new URL("docs", site)).filter((name) => name.endsWith(".html"));
  const others = ["index.html", "CONTRIBUTING.html", "source/sim/schedules.go.html"];
  for (const name of [...others, ...docs.map((name) => "docs/" + name)]) {
    await tab.goto(site + name);
    const overflows = await tab.locator("html, .content").evaluateAll((elements) =>
      elements.some((element) => element.scrollWidth > element.clientWidth));
    assert.ok(!overflows, name);
  }
});
