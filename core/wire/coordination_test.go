package wire

import (
	"bytes"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

func FuzzCoordination(f *testing.F) {
	f.Add([]byte{})
	f.Add(append(Coordination{Removable: 1, Round: 2, Cleaned: 3, WantsProducers: true}.Append(nil), 9))
	f.Fuzz(func(t *testing.T, b []byte) {
		var tags kmsg.Tags
		tags.Set(CoordinationTag, b)
		c, rest := FindCoordination(&tags)
		if c.IsSet != (len(b) >= coordinationSize) {
			t.Fatalf("%d bytes give %+v", len(b), c)
		}
		p := NewFetchPartition(0)
		p.Coordination, p.Producers = c, rest
		frame := flatten(EncodeFetch(
			&FetchResponse{Topics: []FetchTopic{{Partitions: []FetchPartition{p}}}}, 17, 1))
		resp := kmsg.FetchResponse{Version: 17}
		if err := resp.ReadFrom(frame[len(appendResponseHeader(nil, keyFetch, 1, true)):]); err != nil {
			t.Fatal(err)
		}
		got, gotRest := FindCoordination(&resp.Topics[0].Partitions[0].UnknownTags)
		if got != c || !bytes.Equal(gotRest, rest) {
			t.Errorf("sent %+v and %x, got %+v and %x", c, rest, got, gotRest)
		}
	})
}
