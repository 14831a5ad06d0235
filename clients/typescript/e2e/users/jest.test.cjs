const { Cluster, withCluster } = require("lockstep-kafka");

describe("a cluster for each test", () => {
  let cluster;
  beforeEach(async () => { cluster = await Cluster.start({ brokers: 1 }); });
  afterEach(() => cluster.stop());
  test("fails", () => { expect(cluster.brokers).toEqual([]); });
  test("passes", () => { expect(cluster.brokers).toHaveLength(1); });
});

describe("a shared cluster", () => {
  let cluster;
  beforeAll(async () => { cluster = await Cluster.start({ brokers: 1 }); });
  afterAll(() => cluster.stop());
  test("times out", () => new Promise(() => {}), 10);
  test("passes", () => { expect(cluster.brokers).toHaveLength(1); });
});

test("fails in withCluster", () => withCluster({ brokers: 1 }, () => { throw new Error("planted"); }));
