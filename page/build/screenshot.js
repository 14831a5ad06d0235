// Takes the README's screenshot of the built web UI: node screenshot.js FILE
import { chromium } from "playwright-core";

const browser = await chromium.launch({
  executablePath: process.env.CHROMIUM ?? "/usr/bin/chromium",
});
try {
  // With reduced motion the comparison opens paused, during the partition.
  const tab = await browser.newPage({
    viewport: { width: 1366, height: 768 }, reducedMotion: "reduce", colorScheme: "light",
  });
  tab.setDefaultTimeout(120_000);
  await tab.goto(new URL("../out/lockstep.html", import.meta.url).href);
  await tab.getByRole("button", { name: "Compare AP and CP" }).click();
  await tab.locator(".difference", { hasText: /^AP / }).waitFor();
  const top = (await tab.locator(".difference").boundingBox()).y - 6;
  const timeline = await tab.locator(".tape").boundingBox();
  const clip = { x: 13, y: top, width: 1340, height: timeline.y + timeline.height + 6 - top };
  await tab.screenshot({ path: process.argv[2], clip });
} finally {
  await browser.close();
}
