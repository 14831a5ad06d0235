import assert from "node:assert/strict";
import { afterEach, beforeEach, describe, test } from "node:test";
import { Cluster, withCluster } from "lockstep-kafka";

describe("a cluster for each test", () => {
  let cluster;
  beforeEach(async () => { cluster = await Cluster.start({ brokers: 1 }); });
  afterEach((t) => cluster.stop(t));
  test("fails", () => { assert.deepEqual(cluster.brokers, []); });
  test("passes", () => { assert.equal(cluster.brokers.length, 1); });
});

test("fails with its own cluster", async (t) => {
  const cluster = await Cluster.start({ brokers: 1 });
  t.after(() => cluster.stop(t));
  assert.fail();
});

test("passes with its own cluster", async (t) => {
  const cluster = await Cluster.start({ brokers: 1 });
  t.after(() => cluster.stop(t));
});

test("fails in withCluster", () => withCluster({ brokers: 1 }, () => { throw new Error("planted"); }));
