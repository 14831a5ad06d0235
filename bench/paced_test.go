package main

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestPacedFramesNameTheirPartition(t *testing.T) {
	for _, size := range []int{1 << 10, 16 << 10, 64 << 10} {
		for _, partition := range []int32{0, 5, 1 << 20} {
			req := kmsg.NewPtrProduceRequest()
			req.Version = 9
			if err := req.ReadFrom(produceFrameTo(row{Size: size, Acks: 1}, partition)[4+2+2+4+2+len(clientID)+1:]); err != nil {
				t.Fatal(err)
			}
			if p := req.Topics[0].Partitions[0]; p.Partition != partition || string(p.Records) != string(rawBatch(size)) {
				t.Errorf("%d bytes for partition %d go to %d, as %d bytes", size, partition, p.Partition, len(p.Records))
			}
		}
	}
}

func TestOneSlowAcknowledgementIsTheWorstAndNotTheMedian(t *testing.T) {
	took := make([]time.Duration, 10_000)
	for i := range took {
		took[i] = time.Millisecond
	}
	took[7_500] = 2 * time.Second
	var r result
	r.summarize(took)
	r.locateStalls(took, 4*time.Millisecond)
	if r.MedianMs != 1 || r.P999Ms != 1 || r.WorstMs != 2000 || r.Over50Ms != 1 || r.WorstAtSeconds != 30 {
		t.Errorf("%+v", r)
	}
	if len(r.WorstMsByTenSeconds) != 4 || r.WorstMsByTenSeconds[3] != 2000 || r.WorstMsByTenSeconds[2] != 1 {
		t.Errorf("worst of each ten seconds: %v", r.WorstMsByTenSeconds)
	}
}
