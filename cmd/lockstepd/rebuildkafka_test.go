package main

import (
	"path/filepath"
	"testing"

	"github.com/lockstep/lockstep/rebuild"
)

// The simulator starts from the directory of a node of Apache Kafka, and has all of its records.
func TestDirectoryOfApacheKafkaIsRebuilt(t *testing.T) {
	const records = 300
	data := filepath.Join(t.TempDir(), "data")
	_, _, stop := filledKafka(t, data, records)
	if _, err := rebuild.Read([]string{data}, rebuild.Options{}); err == nil {
		t.Error("the directory is in use, and is read")
	}
	stop()
	wantRebuilt(t, records, data)
}

// wantRebuilt starts the simulator on log directories, and counts the test topic's records.
func wantRebuilt(t *testing.T, records int64, dirs ...string) {
	t.Helper()
	c, err := rebuild.Read(dirs, rebuild.Options{Topics: []string{topic}})
	if err != nil {
		t.Fatal(err)
	}
	r, _, err := c.Play(&rebuild.Future{}, nil)
	if err != nil {
		t.Fatal(err)
	}
	has := int64(0)
	for i := range r.Partitions {
		has += r.Partitions[i].After.End
	}
	if has != records || r.Played[0].Offline != 0 || r.Played[0].Lost != 0 {
		t.Errorf("%d of %d records are there: %+v", has, records, r.Partitions)
	}
}
