package share

// A fetch acquires records only if the broker still led after the request arrived. A deposed leader
// does not know which records the members have acquired or finished at its successor.
//
// A record that is appended and committed while the fetch waits shows that. So only a fetch that
// finds older records begins a round, and an empty one never does.

// proof is what a fetch knows of the broker's leadership of one partition.
type proof struct {
	of      *Partition
	logEnd  int64 // when the fetch first saw the partition
	verdict verdict
}

type verdict int8

const (
	unproven verdict = iota
	proven
	unwitnessed // no witness has confirmed the round in time
)

// proofOf returns the proof for the partition of keys[at].
func (f *fetch) proofOf(at int, p *Partition) *proof {
	if f.proofs == nil {
		f.proofs = make([]proof, len(f.keys))
	}
	x, leads := &f.proofs[at], f.m.replicas.Partition(p.id)
	if x.of != p {
		*x = proof{of: p, logEnd: leads.Log().NextOffset()}
	}
	if leads.HighWatermark() > x.logEnd {
		x.verdict = proven
	}
	return x
}

// awaitsWitness begins a round in each partition that has records and no proof. If it returns true,
// the fetch looks again after all of them, so that a fast partition does not starve a slow one.
func (f *fetch) awaitsWitness() bool {
	open := 0
	for at, k := range f.keys {
		p, err := f.open1(k)
		if err != nil {
			continue
		}
		x := f.proofOf(at, p)
		if x.verdict != unproven || !f.hasRecords(p) {
			continue
		}
		waits := f.m.replicas.Partition(p.id).Confirm(func(isConfirmed bool) {
			if x.verdict = proven; !isConfirmed {
				x.verdict = unwitnessed
			}
			if open--; open == 0 {
				f.look()
			}
		})
		if waits {
			open++
		} else {
			x.verdict = proven
		}
	}
	return open > 0
}

func (f *fetch) hasRecords(p *Partition) bool {
	l := p.limits()
	offset, end := f.span(p, &l)
	return offset < end
}
