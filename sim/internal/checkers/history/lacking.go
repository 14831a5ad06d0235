package history

import "github.com/lockstep/lockstep/scheduler"

// Lacking counts the records of a producer that were acknowledged before an instant, and are not
// among the values of a copy of the cluster.
func (h *History) Lacking(producer int, before scheduler.Instant, values [][]byte) (lacking int64) {
	has := map[[2]int64]bool{} // by partition and counter
	for _, v := range values {
		if of, partition, counter, ok := ParseValue(v); ok && of == producer {
			has[[2]int64{int64(partition), counter}] = true
		}
	}
	for partition := range h.partitions {
		for _, b := range h.lanes[h.laneOf(producer, partition)].batches {
			if b.fate != acked || b.t >= before {
				continue
			}
			for i := range int64(b.count) {
				if !has[[2]int64{int64(partition), b.first + i}] {
					lacking++
				}
			}
		}
	}
	return lacking
}
