package storage

// knownBelow is what is still true of producers when a log is cut at an offset. The states have seen
// every marker from exactFrom on, so a transaction stays open if its last batch lies between the two.
func knownBelow(all []ProducerState, exactFrom, offset int64) []ProducerState {
	known := all[:0]
	for _, p := range all {
		count := p.count
		for p.count > 0 && p.batches[p.count-1].LastOffset >= offset {
			p.count--
		}
		if p.count == 0 {
			continue
		}
		last := p.batches[p.count-1]
		if p.LastTimestamp = last.Timestamp; p.count < count || last.LastOffset < exactFrom {
			p.TxnFirstOffset = -1
		}
		known = append(known, p)
	}
	return known
}

// recall adds producers whose last batch has left the log, which begins at start, before it could be read
// back. A full disk does not wait for that.
//
// Counter-example: the leader takes a batch, and its disk is full. It follows another leader for a moment,
// cuts its log, and deletes an old segment to make room. When it leads again the producer sends a batch
// once more whose answer was lost. Without its state the batch would be there twice.
func (s *producers) recall(known []ProducerState, start int64) {
	for i := range known {
		k := &known[i]
		last := k.batches[k.count-1].LastOffset
		p := s.states[k.ProducerID]
		switch {
		case last >= start:
		case p == nil:
			s.load(known[i : i+1])
		case p.Epoch == k.Epoch && (p.count == 0 || p.batches[p.count-1].LastOffset < last):
			k.TxnFirstOffset = p.TxnFirstOffset
			if p.CoordinatorEpoch >= 0 && p.count == 0 { // the log still has a marker after the batch
				k.CoordinatorEpoch, k.LastTimestamp = p.CoordinatorEpoch, p.LastTimestamp
			}
			s.states[k.ProducerID] = k
		}
	}
}
