package app

import (
	"testing"

	"github.com/lockstep/lockstep/clients/go/lockstep"
	"github.com/twmb/franz-go/pkg/kgo"
)

// Each subtest has a cluster of its own. lockstep test must keep the recording of the failed one.
func TestOrderIsBilled(t *testing.T) {
	for _, name := range []string{"first", "second", "third"} {
		t.Run(name, billOneOrder)
	}
}

func billOneOrder(t *testing.T) {
	cluster := lockstep.Start(t, "--topic=orders:1")
	options := []kgo.Opt{
		kgo.SeedBrokers(cluster.Brokers()...), kgo.ConsumerGroup("billing"),
		kgo.ConsumeTopics("orders"),
		kgo.DisableIdempotentWrite(), // lockstep test never fails an idempotent first batch
	}
	if config := cluster.TLSConfig(); config != nil {
		options = append(options, kgo.DialTLSConfig(config))
	}
	client, err := kgo.NewClient(options...)
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	commits := cluster.CountRequests(lockstep.Requests{API: "OffsetCommit"})
	if err := Bill(t.Context(), client); err != nil {
		t.Fatal(err)
	}
	cluster.Heal("")
	cluster.WaitForGroup("billing", 1)
	cluster.WaitForCommit("billing", "orders/0", 1)
	cluster.WaitForHits(commits, 1)
	if hits := cluster.Hits(commits); hits == 0 {
		t.Error("no OffsetCommit was counted")
	}
	if records := cluster.Records(); records.Acknowledged == 0 || records.Lost != 0 {
		t.Errorf("records: %+v", records)
	}
	want := lockstep.Offset{Topic: "orders", Partition: 0, Offset: 1}
	if got := cluster.State().Groups[0].Committed[0]; got != want {
		t.Errorf("committed %+v, want %+v", got, want)
	}
}
