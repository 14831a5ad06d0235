// Links to the manual. Only the copy of the web UI in the manual's site has them:
// packaging/site/build.py gives that copy a <link rel="help"> to the manual's index.

const index = document.querySelector<HTMLLinkElement>("link[rel=help]")?.href;

/** The part of the manual that continues each lesson, relative to the index. */
const pages: Record<string, string | undefined> = {
  "01-replicas": "experiments.html#isr",
  "02-leader": "failover.html",
  "03-acks": "experiments.html#acks",
  "04-high-watermark": "experiments.html#slowest-or-majority",
  "05-min-insync": "experiments.html#min-insync",
  "06-partition": "experiments.html#split-brain",
  "07-unclean": "experiments.html#unclean-election",
  "08-power": "experiments.html#durability",
  "09-controllers": "experiments.html#controller-quorum",
  "10-duplicates": "experiments.html#retries",
  "11-transactions": "experiments.html#exactly-once",
  "12-version-2": "experiments.html#exactly-once",
  "13-cap": "experiments.html#cap-network-partitions",
  "14-pacelc": "experiments.html#pacelc",
  "15-zones": "experiments.html#racks",
  "16-rebalance": "experiments.html#commit-interval",
  "17-sites": "experiments.html#sites",
  "18-bad-node": "experiments.html#one-bad-node",
  "19-half-broken": "failover.html#links-that-make-no-progress",
};

export function ManualLink() {
  return index ? <a class="manual" href={index}>Manual</a> : null;
}

/** It opens a new tab, because the address does not hold the lesson's step. */
export function LessonLink({ id }: { id: string }) {
  const page = pages[id];
  if (!index || !page) return null;
  return <a href={new URL(page, index).href} target="_blank">More in the manual</a>;
}
