package main

import (
	"bufio"
	"encoding/binary"
	"fmt"
	"log"

	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kerr"
)

// span is consecutive batches of the log.
type span struct{ first, count int64 }

// rawFetch reads the log from its start, up to 1 MiB a response, and starts again at its end.
//
// The offsets of the requests are known beforehand, since all batches are alike; so several requests
// can be in flight, as with a client that fetches several partitions. A response ends where a
// segment does, and a further request fetches the rest of its span.
func rawFetch(j job) result {
	batchBytes, records := int64(len(rawBatch(j.Row.Size))), recordsIn(j.Row.Size)
	c := j.connect(0)
	defer c.Close()
	var inFlight []span
	send := func(s span) {
		at := s.first * records
		if j.Ceiling {
			at = s.first * batchBytes
		}
		if _, err := c.Write(fetchFrame(at, int32(s.count*batchBytes))); err != nil {
			log.Fatal(err)
		}
		inFlight = append(inFlight, s)
	}
	var next, requested, total, responses int64
	r := bufio.NewReaderSize(c, 256<<10)
	m := j.startMeter()
	for ; ; responses++ {
		for len(inFlight) < j.Row.Window && !m.enough(requested) {
			count := min(ceilingFetchBytes/batchBytes, j.Filled-next)
			send(span{next, count})
			next, requested = (next+count)%j.Filled, requested+count*batchBytes
		}
		if len(inFlight) == 0 {
			return m.result(total, responses)
		}
		s := inFlight[0]
		inFlight = inFlight[1:]
		bytes, err := skipFetched(r, s.first*records, j.Ceiling)
		got := min(bytes/batchBytes, s.count)
		if err != nil || got == 0 {
			log.Fatalf("fetching offset %d returned %d bytes: %v", s.first*records, bytes, err)
		}
		if total += got * batchBytes; got < s.count {
			send(span{s.first + got, s.count - got})
		}
	}
}

// skipFetched reads a response to fetchFrame, and returns the size of its records.
func skipFetched(r *bufio.Reader, offset int64, ceiling bool) (int64, error) {
	head, err := r.Peek(4)
	if err != nil {
		return 0, err
	}
	size := 4 + int(binary.BigEndian.Uint32(head))
	bytes := int64(size - 8)
	if !ceiling {
		if head, err = r.Peek(min(size, 256)); err == nil {
			bytes, err = fetchedBytes(head, offset)
		}
	}
	if err == nil {
		_, err = r.Discard(size)
	}
	return bytes, err
}

// fetchedBytes parses the start of a Fetch response of version 12, whose records must begin at
// offset.
func fetchedBytes(head []byte, offset int64) (int64, error) {
	b := kbin.Reader{Src: head}
	b.Span(4 + 4 + 1 + 4) // size, correlation id, tags, throttle time
	if err := kerr.ErrorForCode(b.Int16()); err != nil {
		return 0, err
	}
	b.Span(4 + 1 + 1 + len(topic) + 1 + 4) // session, topics, name, partitions, index
	if err := kerr.ErrorForCode(b.Int16()); err != nil {
		return 0, err
	}
	b.Span(3*8 + 1 + 4) // offsets, aborted transactions, preferred replica
	bytes := int64(b.Uvarint()) - 1
	if bytes == 0 && b.Ok() { // the request has waited in vain
		return 0, nil
	}
	if first := b.Int64(); !b.Ok() || first != offset {
		return bytes, fmt.Errorf("the response has no batch at offset %d", offset)
	}
	return bytes, nil
}
