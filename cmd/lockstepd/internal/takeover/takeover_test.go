package takeover

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/raft"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/disk/simdisk"
	"github.com/lockstep/lockstep/scheduler/virtual"
)

type records = []metadata.Record

var (
	orders  = &metadata.TopicRecord{Name: "orders", TopicID: [16]byte{1}}
	removal = &metadata.RemoveTopicRecord{TopicID: orders.TopicID}
)

func tiering(value string) metadata.Record {
	r := &metadata.ConfigRecord{
		ResourceType: metadata.ResourceTopic, ResourceName: "orders", Name: "remote.storage.enable",
	}
	if value != "" {
		r.Value = &value
	}
	return r
}

func feature(name string, level int16) metadata.Record {
	return &metadata.FeatureLevelRecord{Name: name, FeatureLevel: level}
}

func opaque(key, field byte) metadata.Record {
	return &metadata.OpaqueRecord{APIKey: int16(key), Raw: []byte{1, key, 0, field, 0}}
}

// node is a configuration and a log directory. The snapshot ends at offset 100.
type node struct {
	set                      string  // key=value
	covered, snapshot, after records // covered is the log below the snapshot
	dirs                     string
}

func (n node) check(t *testing.T) ([]string, error) {
	root := t.TempDir()
	for _, dir := range append(strings.Fields(n.dirs), raft.MetadataDir) {
		must(t, os.Mkdir(filepath.Join(root, dir), 0o755))
	}
	put := func(name string, b []byte) {
		must(t, os.WriteFile(filepath.Join(root, raft.MetadataDir, name), b, 0o644))
	}
	if n.snapshot != nil {
		put(fmt.Sprintf("%020d-%010d.checkpoint", 100, 1), snapshotOf(t, n.snapshot))
	}
	torn := batchOf(200, records{tiering("true")})[:70]
	put(fmt.Sprintf("%020d.log", 0), slices.Concat(batchOf(0, n.covered), batchOf(100, n.after), torn))
	props := []config.Property{{Key: "log.dirs", Value: root}}
	if key, value, ok := strings.Cut(n.set, "="); ok {
		props = append(props, config.Property{Key: key, Value: value})
	}
	cfg, _, err := config.Parse(props)
	must(t, err)
	return Check(cfg)
}

func batchOf(offset int64, all records) []byte {
	if len(all) == 0 {
		return nil
	}
	b := record.NewBuilder(nil, record.BatchOptions{BaseOffset: offset, ProducerID: record.NoProducerID})
	for _, raw := range metadata.MarshalAll(all, metadata.DefaultVersion) {
		b.Append(0, nil, raw)
	}
	return b.Build()
}

func snapshotOf(t *testing.T, all records) []byte {
	w := virtual.New(1)
	d := simdisk.New(w.Node(1), 1, simdisk.Options{})
	content := raft.Bootstrap{Records: metadata.MarshalAll(all, metadata.DefaultVersion)}
	w.Node(1).After(0, func() {
		raft.WriteBootstrapSnapshot(d, content, 0, func(err error) { must(t, err) })
	})
	for w.Step() {
	}
	return d.Peek(fmt.Sprintf("%s/%020d-%010d.checkpoint", raft.MetadataDir, 0, 0))
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestWhatANodeRefusesToTakeOver(t *testing.T) {
	const starts, tiered = "", "Set remote.log.storage.system.enable=true"
	on, traces := records{orders, tiering("true")}, "__remote_log_metadata-3 remote-log-index-cache"
	for name, c := range map[string]struct {
		node
		want string
	}{
		"a new node":     {node{}, starts},
		"a plain topic":  {node{after: records{orders, tiering("false")}, dirs: "orders-0"}, starts},
		"the broker key": {node{set: "remote.log.storage.system.enable=true", after: on, dirs: "orders-0"}, starts},

		"tiered by the log":      {node{after: on, dirs: "orders-0"}, tiered},
		"tiered by the snapshot": {node{snapshot: on, dirs: "orders-12"}, tiered},
		"in upper case":          {node{after: records{orders, tiering(" TRUE")}, dirs: "orders-0"}, tiered},
		"a future replica":       {node{after: on, dirs: "orders-0.0a1b-future"}, tiered},
		"a deleted replica":      {node{after: on, dirs: "orders-0.0a1b-delete"}, starts},
		"another topic":          {node{after: on, dirs: "orders-1-0"}, starts},
		"disabled later": {
			node{snapshot: on, after: records{tiering("false")}, dirs: "orders-0 " + traces}, starts,
		},
		"the key deleted later": {node{snapshot: on, after: records{tiering("")}, dirs: "orders-0"}, starts},
		"created again":         {node{snapshot: on, after: records{removal, orders}, dirs: "orders-0"}, starts},
		"only below the snapshot": {
			node{covered: on, snapshot: records{orders}, dirs: "orders-0"}, starts,
		},
		"its topic, no metadata": {node{dirs: "__remote_log_metadata-3"}, tiered},
		"its cache, no metadata": {node{dirs: "remote-log-index-cache"}, tiered},

		"all features of Kafka 4.4": {node{after: records{
			feature("metadata.version", 33), feature("kraft.version", 1), feature("share.version", 2),
			feature("transaction.version", 2), feature("group.version", 1), feature("streams.version", 1),
			feature("eligible.leader.replicas.version", 1),
		}, set: "group.coordinator.rebalance.protocols=classic"}, starts},
		"newer metadata":     {node{after: records{feature("metadata.version", 34)}}, "metadata.version 34"},
		"newer transactions": {node{after: records{feature("transaction.version", 3)}}, "level 2"},
		"newer groups":       {node{snapshot: records{feature("group.version", 2)}}, "group.version=2"},
		"newer share groups": {node{after: records{feature("share.version", 3)}}, "share.version=3"},
		"an unknown feature": {node{after: records{feature("new.version", 1)}}, "new.version=1"},
		"a downgraded feature": {
			node{snapshot: records{feature("new.version", 1)}, after: records{feature("new.version", 0)}},
			starts,
		},

		"before a migration":     {node{after: records{opaque(keyMigrationState, 2)}}, "ZooKeeper"},
		"during a migration":     {node{snapshot: records{opaque(keyMigrationState, 1)}}, "ZooKeeper"},
		"never migrated":         {node{after: records{opaque(keyMigrationState, 0)}}, starts},
		"an unknown record type": {node{after: records{opaque(99, 1)}}, starts},
		"after a migration": {
			node{after: records{opaque(keyMigrationState, 1), opaque(keyMigrationState, 3)}}, starts,
		},
	} {
		_, err := c.check(t)
		if (err == nil) != (c.want == starts) || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v, want %q", name, err, c.want)
		}
	}
}

// A node may start with such records because its snapshots keep them.
func TestSnapshotKeepsUnknownRecordsAndConfigs(t *testing.T) {
	value := "1"
	unknown := records{
		&metadata.ConfigRecord{ResourceType: metadata.ResourceTopic, ResourceName: "orders", Name: "new.key", Value: &value},
		&metadata.ConfigRecord{ResourceType: 99, ResourceName: "new", Name: "new.key", Value: &value},
		opaque(99, 1), opaque(keyMigrationState, 3),
	}
	img := metadata.NewImage()
	for _, r := range append(records{orders}, unknown...) {
		must(t, img.Apply(r))
	}
	kept := metadata.MarshalAll(img.Records(), metadata.DefaultVersion)
	for _, raw := range metadata.MarshalAll(unknown, metadata.DefaultVersion) {
		if !slices.ContainsFunc(kept, func(k []byte) bool { return slices.Equal(k, raw) }) {
			t.Errorf("the snapshot lacks %x", raw)
		}
	}
}

func TestWarnsIfADynamicDefaultLowersMinISR(t *testing.T) {
	set := func(value *string) records {
		return records{&metadata.ConfigRecord{
			ResourceType: metadata.ResourceBroker, Name: keyMinISR, Value: value,
		}}
	}
	for name, c := range map[string]struct {
		later    records
		warnings int
	}{
		"lower": {nil, 1}, "raised": {set(new("2")), 0}, "higher": {set(new("3")), 0},
		"deleted": {set(nil), 0},
	} {
		n := node{set: keyMinISR + "=2", snapshot: set(new("1")), after: c.later}
		if warnings, err := n.check(t); err != nil || len(warnings) != c.warnings {
			t.Errorf("%s: warnings %q, error %v", name, warnings, err)
		}
	}
}
