package main

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/lockstep/lockstep/core/record"
)

// appendToMetadata adds a batch of one record to a stopped node's metadata log.
func appendToMetadata(t *testing.T, p *proc, value []byte) {
	t.Helper()
	file := filepath.Join(p.data(), "__cluster_metadata-0", "00000000000000000000.log")
	log, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	var last record.Batch
	for rest := log; len(rest) > 0; {
		if last, rest, err = record.Parse(rest); err != nil {
			t.Fatal(err)
		}
	}
	b := record.NewBuilder(nil, record.BatchOptions{BaseOffset: last.NextOffset(), LeaderEpoch: last.LeaderEpoch(), ProducerID: record.NoProducerID, ProducerEpoch: -1, BaseSequence: -1})
	b.Append(last.MaxTimestamp(), nil, value)
	if err := os.WriteFile(file, append(log, b.Build()...), 0o644); err != nil {
		t.Fatal(err)
	}
}

func TestNodeThatCannotReadTheMetadataStopsAndSaysSo(t *testing.T) {
	t.Parallel()
	p := single(t)
	if code := p.terminate(); code != exitOK {
		t.Fatalf("exit code %d", code)
	}
	appendToMetadata(t, p, []byte{1, 3, 0, 0xff}) // a PartitionRecord that ends too early
	failsWith(t, p, "log directory lockstep-data failed: __cluster_metadata-0: metadata: batch at")
}

// A directory of Apache Kafka's may have features on that this broker does not serve.
func TestNodeNamesTheFeaturesThatItDoesNotServe(t *testing.T) {
	t.Parallel()
	startsWithFeature(t, "streams.version", "the cluster has enabled features that this broker does not support: streams.version 1.",
		"--set", "group.coordinator.rebalance.protocols=classic,consumer")
}

// A node refuses a directory with a feature of a later release: it would skip that feature's records.
func TestNodeNamesTheFeaturesThatItDoesNotHave(t *testing.T) {
	t.Parallel()
	startsWithFeature(t, "later.version", "the cluster runs later.version=1, and this node supports at most level 0")
}

// startsWithFeature starts a node whose cluster runs level 1 of a feature, and waits for what it says.
func startsWithFeature(t *testing.T, name, says string, args ...string) {
	t.Helper()
	p := single(t, args...)
	if code := p.terminate(); code != exitOK {
		t.Fatalf("exit code %d", code)
	}
	appendToMetadata(t, p, append(append([]byte{1, 12, 0, byte(len(name) + 1)}, name...), 0, 1, 0)) // a FeatureLevelRecord
	p.start()
	p.awaitLog(says)
}
