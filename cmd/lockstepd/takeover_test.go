package main

import (
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/raft"
	"github.com/lockstep/lockstep/core/record"
)

// appendTieredTopic adds what Apache Kafka's controller writes for a tiered topic to the metadata
// log of a stopped node.
func appendTieredTopic(t *testing.T, data, topic string) {
	t.Helper()
	path := filepath.Join(data, raft.MetadataDir, "00000000000000000000.log")
	segment, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	var last record.Batch
	for rest := segment; len(rest) > 0; {
		if last, rest, err = record.Parse(rest); err != nil {
			t.Fatal(err)
		}
	}
	b := record.NewBuilder(nil, record.BatchOptions{
		BaseOffset: last.NextOffset(), LeaderEpoch: last.LeaderEpoch(), ProducerID: record.NoProducerID,
	})
	enabled := "true"
	for _, r := range []metadata.Record{
		&metadata.TopicRecord{Name: topic, TopicID: [16]byte{7}},
		&metadata.ConfigRecord{
			ResourceType: metadata.ResourceTopic, ResourceName: topic,
			Name: "remote.storage.enable", Value: &enabled,
		},
	} {
		b.Append(0, nil, metadata.Marshal(nil, r, metadata.DefaultVersion))
	}
	write(t, path, string(segment)+string(b.Build()))
}

// stateOfTree has the time of the last change of everything in a directory, and the files' bytes.
func stateOfTree(t *testing.T, root string) map[string]string {
	t.Helper()
	state := map[string]string{}
	err := filepath.Walk(root, func(path string, info fs.FileInfo, err error) error {
		var content []byte
		if err == nil && !info.IsDir() {
			content, err = os.ReadFile(path)
		}
		if err == nil {
			state[path] = info.ModTime().String() + string(content)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return state
}

func TestNodeRefusesTieredStorage(t *testing.T) {
	t.Parallel()
	p := single(t)
	p.terminate()
	appendTieredTopic(t, p.data(), "orders")
	partition := filepath.Join(p.data(), "orders-0")
	if err := os.Mkdir(partition, 0o755); err != nil {
		t.Fatal(err)
	}
	write(t, filepath.Join(partition, "leader-epoch-checkpoint"), "0\n2\n0 0\n6 5000\n")
	refuses := func(what, says string) {
		t.Helper()
		p.start()
		if code := p.awaitExit(); code != exitFailed || !strings.Contains(p.logged(), says) ||
			strings.Contains(p.logged(), "disk") {
			t.Errorf("%s: exit code %d:\n%s", what, code, p.logged())
		}
	}

	before := stateOfTree(t, p.data())
	refuses("a partition of a tiered topic", "belongs to topic orders")
	f, code := checked(t, "listeners=PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:0\nlog.dirs="+p.data())
	if code != exitFailed || !strings.Contains(strings.Join(f.Errors, "\n"), "tiered storage") {
		t.Errorf("check: exit code %d, %+v", code, f)
	}
	if !maps.Equal(before, stateOfTree(t, p.data())) {
		t.Error("the log directory was changed")
	}

	if err := os.RemoveAll(partition); err != nil {
		t.Fatal(err)
	}
	refuses("a cluster with a tiered topic", "topic orders has remote.storage.enable=true")
}
