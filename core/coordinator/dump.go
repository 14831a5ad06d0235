package coordinator

// dumper is a Machine that can write its state as records.
type dumper interface {
	Dump() []Replayed
}

// Dump returns the state of a partition's machine as records, one for each key, in no particular
// order. Only Record and ProducerID are set. ok is false unless the partition is loaded here.
//
// It changes nothing. The simulator compares the result with its own replay of the log.
func (r *Runtime) Dump(partition int32) (records []Replayed, ok bool) {
	s, err := r.ShardAt(partition)
	if err != nil {
		return nil, false
	}
	d, ok := s.machine.(dumper)
	if !ok {
		return nil, false
	}
	return d.Dump(), true
}
