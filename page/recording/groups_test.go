package recording

import (
	"maps"
	"testing"
)

const memberKilled = `seed 1
for 15s
settle 60s
cluster brokers=3 voters=3 combined=true racks=2 session=3s heartbeat=500ms
topic name=orders partitions=2 rf=3 min.isr=2 segment.bytes=1048576
producer acks=-1 idempotent=true interval=200ms
offsets
group members=2
fault label=a kind=kill at=5s for=9s target=m0
`

// groupAt returns the owner and the committed offset of each partition at a time in µs.
func groupAt(r *Run, until int64) (owners map[string]string, committed map[string]int64) {
	names := map[int64]string{}
	for _, h := range r.Hosts {
		names[int64(h.ID)] = h.Name
	}
	owners, committed = map[string]string{}, map[string]int64{}
	for i := 0; i < len(r.Events) && r.Events[i] <= until; i += EventColumns {
		e := r.Events[i : i+EventColumns]
		switch partition := r.Words[e[4]]; r.Words[e[1]] {
		case partitionAssigned:
			owners[partition] = names[e[2]]
		case partitionRevoked:
			delete(owners, partition)
		case offsetCommitted:
			committed[partition] = e[5]
		}
	}
	return owners, committed
}

func TestARecordingHasAssignmentsAndCommittedOffsets(t *testing.T) {
	r, err := Make(memberKilled)
	if err != nil {
		t.Fatal(err)
	}
	owners, _ := groupAt(r, 4_900_000)
	if len(owners) != 2 || owners["orders-0"] == owners["orders-1"] {
		t.Errorf("before the kill: %v", owners)
	}
	if owners, _ := groupAt(r, 6_000_000); len(owners) != 1 {
		t.Errorf("within the session timeout: %v", owners)
	}
	want := map[string]string{"orders-0": "m1", "orders-1": "m1"}
	if owners, _ := groupAt(r, 13_000_000); !maps.Equal(owners, want) {
		t.Errorf("after the rebalance: %v", owners)
	}
	if _, committed := groupAt(r, r.End); committed["orders-0"]+committed["orders-1"] != r.Acked[0] {
		t.Errorf("committed %v of %d records", committed, r.Acked[0])
	}
	for i, rack := range []string{"r1", "r2", "r1"} {
		if r.Hosts[i].Rack != rack {
			t.Errorf("host %d is %+v, want rack %s", i, r.Hosts[i], rack)
		}
	}
}
