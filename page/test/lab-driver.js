// What the tests of labs do with a browser. The page has to be built: `make page`.
import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import test from "node:test";
import { deflateRawSync, inflateRawSync } from "node:zlib";
import { chromium } from "playwright-core";

export const read = (path) => readFile(new URL(path, import.meta.url), "utf8");
export const offline = new URL("../out/lockstep.html", import.meta.url).href;
export const labs = JSON.parse(await read("../out/labs.txt"));

const axe = await read("../node_modules/axe-core/axe.min.js");
const laptop = { width: 1366, height: 768 };
export const phone = { width: 390, height: 844 };

const browser = await chromium.launch({
  executablePath: process.env.CHROMIUM ?? "/usr/bin/chromium",
});
test.after(() => browser.close());
test.afterEach(() => Promise.all(browser.contexts().map((c) => c.close())));

export const linkTo = (schedule) => `#s=${deflateRawSync(schedule).toString("base64url")}`;

/** A student with a browser whose storage is empty. */
export class Student {
  static async at(address = offline, { init, ...options } = {}) {
    const context = await browser.newContext({
      viewport: laptop, reducedMotion: "reduce", ...options,
    });
    context.setDefaultTimeout(300_000); // an attack can take 15 s, and five times as long in CI
    if (init) await context.addInitScript(init);
    const student = new Student(await context.newPage());
    await student.tab.goto(address);
    return student;
  }

  constructor(tab) {
    tab.on("pageerror", (e) => { throw e; });
    this.tab = tab;
    this.editor = tab.getByLabel("Your code");
    this.result = this.region("Result of the attack");
    this.call = this.region("The call that went wrong");
    this.mistake = this.region("Lab").getByRole("alert");
  }

  region(name) { return this.tab.getByRole("region", { name, exact: true }); }
  button(name) { return this.tab.getByRole("button", { name, exact: true }); }
  click(name) { return this.button(name).click(); }

  /** The schedule in the address. */
  get schedule() {
    return inflateRawSync(Buffer.from(this.tab.url().split("#s=")[1], "base64url")).toString();
  }

  get ruleLine() { return /^rule .*$/m.exec(this.schedule)?.[0]; }

  async choose(id) {
    const isListed = await this.tab.locator(".labs[open]").count() > 0;
    if (!isListed) await this.tab.getByText("Labs").click();
    await this.click(labs.find((l) => l.id === id).title);
  }

  async openLab(id) {
    await this.choose(id);
    await this.editor.waitFor();
    await this.runIsShown();
  }

  runIsShown() { return this.button("Stop the run").waitFor({ state: "detached" }); }

  /** Attacks a code, and waits for the result and its run. */
  async attack(code) {
    await this.attackWithoutRun(code);
    await this.runIsShown();
  }

  async attackWithoutRun(code) {
    await this.editor.fill(code);
    await this.click("Attack");
    await this.button("Attack").waitFor();
  }

  answers() { return this.result.locator("dd").allTextContents(); }
  markedLine() { return this.tab.locator(".editor .marked").getAttribute("data-line"); }

  /**
   * The state has no serious accessibility finding, and is no wider than a laptop or a phone.
   * With SCREENSHOTS=DIRECTORY, a picture at each size is saved under the name.
   */
  async isUsable(name) {
    const { tab } = this;
    await tab.evaluate(axe);
    const { violations } = await tab.evaluate(() =>
      window.axe.run([...document.querySelectorAll(".labs, .lab, .result, .call")]));
    const serious = violations.filter((v) => v.impact === "serious" || v.impact === "critical");
    assert.deepEqual(serious.map((v) => `${v.id} ${v.nodes.map((n) => n.html).join(" ")}`), []);
    for (const size of [laptop, phone]) {
      await tab.setViewportSize(size);
      await tab.waitForFunction(() => document.documentElement.scrollWidth <= window.innerWidth);
      if (!process.env.SCREENSHOTS) continue;
      const path = join(process.env.SCREENSHOTS, `${name}-${size.width}.png`);
      await tab.screenshot({ path, fullPage: size === phone });
    }
    await tab.setViewportSize(laptop);
  }
}
