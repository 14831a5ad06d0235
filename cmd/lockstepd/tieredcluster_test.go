package main

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
)

const (
	tieredPartitions  = 2
	tieredSegmentSize = 1 << 20 // also local.retention.bytes
	tieredBudgetMiB   = 96
)

var tieredClusterSettings = quickElections + fmt.Sprintf(`
http.listeners=127.0.0.1:0
memory.max.bytes=%d
auto.leader.rebalance.enable=false
log.retention.check.interval.ms=200
log.initial.task.delay.ms=0
remote.log.storage.system.enable=true
remote.log.manager.task.interval.ms=500
remote.log.storage.request.timeout.ms=3000
rlmm.config.remote.log.metadata.topic.num.partitions=2
`, tieredBudgetMiB<<20)

// testStore is the object store as an operator sees it.
type testStore interface {
	settings() string
	sizes() map[string]int64 // by key, without the cluster's marker
	read(key string) []byte
	write(key string, content []byte)
}

// tieredCluster is three nodes with one tiered topic.
type tieredCluster struct {
	t       *testing.T
	store   testStore
	nodes   []*proc
	admin   *kadm.Client
	records *tieredRecords
}

func TestThreeNodesKeepTenTimesTheirLocalRetentionInADirectory(t *testing.T) {
	t.Parallel()
	store := directoryStore{t, filepath.Join(t.TempDir(), "store")}
	mustSucceed(t, os.Mkdir(store.root, 0o755))
	c := newTieredCluster(t, store)
	c.records.produce(4)

	victim := c.leader()
	c.records.send(3)
	victim.kill()
	c.records.flush()
	c.restart(victim)

	mustSucceed(t, os.Rename(store.root, store.root+".unmounted"))
	c.survivesOutage(5)
	mustSucceed(t, os.Rename(store.root+".unmounted", store.root))
	c.awaitRecovery()

	c.killAll()
	c.survivesCorruptObject()

	c.wipeAndElectAReplica()
	c.wantTenTimesTheLocalRetention()
	c.records.readFromStart().readToEnd()
	c.deleteTopic()
}

func newTieredCluster(t *testing.T, store testStore) *tieredCluster {
	c := &tieredCluster{t: t, store: store}
	c.nodes = newCluster(t, 3, tieredClusterSettings+store.settings())
	seeds := addrs(c.nodes)
	c.admin = kadm.NewClient(newClient(t, seeds))
	size := strconv.Itoa(tieredSegmentSize)
	_, err := c.admin.CreateTopic(deadline(t), tieredPartitions, 3, map[string]*string{
		"remote.storage.enable": new("true"), "min.insync.replicas": new("2"),
		"segment.bytes": &size, "local.retention.bytes": &size,
	}, topic)
	mustSucceed(t, err)
	awaitFullISR(t, c.admin, 3)
	c.records = newTieredRecords(t, seeds)
	return c
}

// step logs the progress, so that a failure can be matched with the nodes' logs.
func (c *tieredCluster) step(text string) {
	c.t.Helper()
	c.t.Log(time.Now().Format("15:04:05.000"), text)
}

// leader is the leader of partition 0.
func (c *tieredCluster) leader() (leader *proc) {
	eventually(c.t, "partition 0 has a leader", func() bool {
		topics, err := c.admin.ListTopics(deadline(c.t), topic)
		if id := topics[topic].Partitions[0].Leader; err == nil && id > 0 {
			leader = c.nodes[id-1]
		}
		return leader != nil
	})
	return leader
}

func (c *tieredCluster) restart(p *proc) {
	p.start()
	p.awaitReady()
	awaitFullISR(c.t, c.admin, 3)
}

func (c *tieredCluster) killAll() {
	c.step("killing all nodes")
	c.records.send(2)
	killAllAndRestart(c.nodes)
	c.records.flush()
	awaitFullISR(c.t, c.admin, 3)
}

// metric sums a series over the nodes.
func (c *tieredCluster) metric(series string) (sum float64) {
	for _, p := range c.nodes {
		n, err := strconv.ParseFloat(metricOf(c.t, p, series), 64)
		if err != nil {
			c.t.Fatalf("%s does not serve %s", p.name, series)
		}
		sum += n
	}
	return sum
}

func (c *tieredCluster) awaitLogOfAnyNode(text string) {
	c.t.Helper()
	eventually(c.t, "a node logs "+text, func() bool {
		return slices.ContainsFunc(c.nodes, func(p *proc) bool {
			return strings.Contains(p.logged(), text)
		})
	})
}

// localSegments returns the bytes of a replica's log files, and whether it still has offset 0.
func localSegments(p *proc, partition int) (size int64, hasStart bool) {
	names, _ := filepath.Glob(filepath.Join(p.data(), fmt.Sprint(topic, "-", partition), "*.log"))
	for _, name := range names {
		if info, err := os.Stat(name); err == nil { // retention may have deleted it
			size += info.Size()
			hasStart = hasStart || info.Name() == fmt.Sprintf("%020d.log", 0)
		}
	}
	return size, hasStart
}

// awaitLocalRetention waits until each replica has its local retention and one segment at most.
func (c *tieredCluster) awaitLocalRetention() {
	c.t.Helper()
	for _, p := range c.nodes {
		for partition := range tieredPartitions {
			what := fmt.Sprintf("%s deletes the copied segments of partition %d", p.name, partition)
			eventually(c.t, what, func() bool {
				size, hasStart := localSegments(p, partition)
				return 0 < size && size <= 2*tieredSegmentSize && !hasStart
			})
		}
	}
}

// survivesCorruptObject flips a bit in the first segments, and later restores them. It runs after
// a restart of all nodes: no cache has the segments then, and no late upload can repair them.
func (c *tieredCluster) survivesCorruptObject() {
	c.awaitLocalRetention()
	c.step("corrupting the first remote segments")
	intact := map[string][]byte{}
	for key := range c.store.sizes() {
		if strings.Contains(key, fmt.Sprintf("/%020d-", 0)) && strings.HasSuffix(key, ".log") {
			intact[key] = c.store.read(key)
			corrupt := slices.Clone(intact[key])
			corrupt[len(corrupt)/2] ^= 1
			c.store.write(key, corrupt)
		}
	}
	consumer := c.records.readFromStart()
	eventually(c.t, "the nodes reject the segments again and again", func() bool {
		consumer.poll(100 * time.Millisecond)
		if slices.Max(consumer.next) > tieredSegmentSize/2/tieredRecordSize {
			c.t.Fatalf("the consumer is at offsets %v, past a corrupt batch", consumer.next)
		}
		failed := c.metric("kafka_server_brokertopicmetrics_remotefetcherrors_total")
		corrupt := c.metric("lockstep_remote_corrupt_reads_total")
		return corrupt >= tieredPartitions && failed >= 2*tieredPartitions
	})
	c.awaitLogOfAnyNode("is corrupt or missing")
	for key, content := range intact {
		c.store.write(key, content)
	}
	consumer.readToEnd()
}

// survivesOutage produces that many MiB to each partition and reads them at the tail, while the
// store is down and other consumers wait for old records.
func (c *tieredCluster) survivesOutage(mib int) {
	c.step("the store is down")
	tail := c.records.readFrom(c.records.sent)
	var waiting []*tieredConsumer
	for i := range int64(4) {
		waiting = append(waiting, c.records.readFrom(i*c.records.sent/4))
	}
	for range mib {
		c.records.produce(1)
		tail.drain()
		for _, consumer := range waiting {
			consumer.poll(0)
		}
	}
	eventually(c.t, "a metric reports the outage", func() bool {
		return c.metric("lockstep_remote_store_failing") > 0
	})
	c.awaitLogOfAnyNode("a request to the object store failed")
	for _, p := range c.nodes {
		for partition := range tieredPartitions {
			what := fmt.Sprintf("%s keeps the new records of partition %d", p.name, partition)
			eventually(c.t, what, func() bool {
				size, _ := localSegments(p, partition)
				return size >= int64(mib)<<20
			})
		}
	}
	for _, consumer := range append(waiting, tail) {
		consumer.client.Close()
	}
}

func (c *tieredCluster) awaitRecovery() {
	c.step("the store is up")
	c.awaitLocalRetention()
	c.awaitLogOfAnyNode("the object store has recovered")
	eventually(c.t, "the metric reports the recovery", func() bool {
		return c.metric("lockstep_remote_store_failing") == 0
	})
}

// wipeAndElectAReplica gives a follower an empty disk, and then makes it lead all partitions.
func (c *tieredCluster) wipeAndElectAReplica() {
	index := (slices.Index(c.nodes, c.leader()) + 1) % 3
	p, id := c.nodes[index], int32(index+1)
	c.step("wiping " + p.name)
	p.kill()
	mustSucceed(c.t, os.RemoveAll(p.data()))
	p.format()
	c.restart(p)
	var order kadm.AlterPartitionAssignmentsReq
	var partitions kadm.TopicsSet
	for partition := range int32(tieredPartitions) {
		p.awaitLog(fmt.Sprintf("%s-%d: restored its state from a remote segment", topic, partition))
		order.Assign(topic, partition, []int32{id, id%3 + 1, (id+1)%3 + 1})
		partitions.Add(topic, partition)
	}
	eventually(c.t, p.name+" leads all partitions", func() bool {
		// The next round repeats a request that has failed.
		_, _ = c.admin.AlterPartitionAssignments(deadline(c.t), order)
		_, _ = c.admin.ElectLeaders(deadline(c.t), kadm.ElectPreferredReplica, partitions)
		topics, _ := c.admin.ListTopics(deadline(c.t), topic)
		leads := 0
		topics.EachPartition(func(d kadm.PartitionDetail) {
			if d.Leader == id {
				leads++
			}
		})
		return leads == tieredPartitions
	})
	c.records.produce(2)
}

func (c *tieredCluster) wantTenTimesTheLocalRetention() {
	c.awaitLocalRetention()
	var remote int64
	for _, size := range c.store.sizes() {
		remote += size
	}
	c.step(fmt.Sprintf("the store has %d MiB; reading %d records of each partition",
		remote>>20, c.records.sent))
	if want := int64(10 * tieredSegmentSize * tieredPartitions); remote < want {
		c.t.Errorf("the store has %d bytes, want at least %d", remote, want)
	}
}

func (c *tieredCluster) deleteTopic() {
	c.step("deleting the topic")
	_, err := c.admin.DeleteTopic(deadline(c.t), topic)
	mustSucceed(c.t, err)
	defer func() {
		if c.t.Failed() {
			c.t.Logf("the store has %v", c.store.sizes())
		}
	}()
	eventually(c.t, "the store is empty", func() bool { return len(c.store.sizes()) == 0 })
	c.step("the store is empty")
}

// directoryStore is the root of a directory store.
type directoryStore struct {
	t    *testing.T
	root string
}

func (d directoryStore) settings() string { return "rsm.config.dir=" + filepath.ToSlash(d.root) }

func isMarker(key string) bool { return strings.Contains(key, "lockstep-cluster-") }

func (d directoryStore) sizes() map[string]int64 {
	sizes := map[string]int64{}
	// A file may vanish during the walk. A killed node's temporary file stays for ten minutes.
	_ = filepath.Walk(d.root, func(name string, info os.FileInfo, err error) error {
		if err == nil && !info.IsDir() && !isMarker(name) &&
			!strings.HasPrefix(info.Name(), ".upload~") {
			sizes[filepath.ToSlash(name[len(d.root):])] = info.Size()
		}
		return nil
	})
	return sizes
}

func (d directoryStore) read(key string) []byte {
	content, err := os.ReadFile(d.root + key)
	mustSucceed(d.t, err)
	return content
}

func (d directoryStore) write(key string, content []byte) {
	next := filepath.Join(filepath.Dir(d.root), "next")
	mustSucceed(d.t, os.WriteFile(next, content, 0o644), os.Rename(next, d.root+key))
}
