package remotelog

import (
	"bytes"
	"errors"
	"math"
	"reflect"
	"slices"
	"strconv"
	"testing"
)

func TestKafkasRecordsAreWrittenBackByteForByte(t *testing.T) {
	states, foundSample := map[State]bool{}, false
	for _, e := range entries(t, "records.txt") {
		r, err := ParseRecord(e.bytes)
		if err != nil {
			t.Fatal(err)
		}
		if got := r.Marshal(); !bytes.Equal(got, e.bytes) {
			t.Errorf("Marshal returns %x, Kafka wrote %x", got, e.bytes)
		}
		if got := MetadataPartition(r.Segment.Partition, 5); strconv.Itoa(int(got)) != e.name {
			t.Errorf("%+v goes to partition %d, Kafka chose %s", r.Segment.Partition, got, e.name)
		}
		states[r.Segment.State] = true
		foundSample = foundSample || reflect.DeepEqual(r, Record{SegmentRecord, *sample()})
	}
	if len(states) != 4 || !foundSample {
		t.Errorf("the records have the states %v; the sample is among them: %t", states, foundSample)
	}
}

func TestMetadataPartitionIsKafkas(t *testing.T) {
	for _, c := range []struct { // by RemoteLogMetadataTopicPartitioner of Kafka 4.4.0
		topic       string
		index, want int32
	}{
		{"uxrVcxm4nNho-w5vaE35kg", 0, 21},
		{"NSzM_AlGuPBVLPHkqKuF3Q", 7, 10},
		{"977Z1LXzCGgBkOVyJxm4Eg", 56, 5},
		{"9rVbuijaG37wmwSzjdeu5A", 189, 35},
		{"8ntdsOk0DPzv5J2pfLHCOw", 448, 37},
		{"Za03gOn5eJhY9vE9KMp6Ng", 875, 36},
		{"S0dSZF52856BqOkj3U1ycw", 1512, 45},
		{"HbAE-ooM68zFQdbplVatjQ", 2401, 48},
	} {
		got := MetadataPartition(Partition{TopicID: id(c.topic), Index: c.index}, 50)
		if got != c.want {
			t.Errorf("%s-%d goes to partition %d, want %d", c.topic, c.index, got, c.want)
		}
	}
}

func TestPartitionDeleteRecordHasOnlyItsType(t *testing.T) {
	r, err := ParseRecord(unhex(t, "0102000b7469657265642d302d329ae7dc0ac889453d95c0d8a6e7b72493"+
		"00000000000000000100000000000000050000"))
	if err != nil || !reflect.DeepEqual(r, Record{Type: PartitionDeleteRecord}) {
		t.Errorf("got %+v, %v", r, err)
	}
}

func marshal(s *Segment) []byte { return (&Record{SegmentRecord, *s}).Marshal() }

func TestImpossibleSegmentsAreRejected(t *testing.T) {
	for name, spoil := range map[string]func(*Segment){
		"no topic":              func(s *Segment) { s.Partition.Topic = "" },
		"negative partition":    func(s *Segment) { s.Partition.Index = -1 },
		"negative start":        func(s *Segment) { s.Start = -1 },
		"end before start":      func(s *Segment) { s.End = s.Start - 1 },
		"no next offset":        func(s *Segment) { s.End = math.MaxInt64 },
		"negative size":         func(s *Segment) { s.Size = -1 },
		"state 4":               func(s *Segment) { s.State = 4 },
		"state -1":              func(s *Segment) { s.State = -1 },
		"no epoch":              func(s *Segment) { s.Epochs = nil },
		"negative epoch":        func(s *Segment) { s.Epochs[0].Epoch = -1 },
		"repeated epoch":        func(s *Segment) { s.Epochs[1].Epoch = 0 },
		"epoch before start":    func(s *Segment) { s.Epochs[0].Start-- },
		"epoch after end":       func(s *Segment) { s.Epochs[1].Start = s.End + 1 },
		"epoch offsets go down": func(s *Segment) { s.Epochs[0].Start = 446 },
	} {
		s := sample()
		spoil(s)
		if _, err := ParseRecord(marshal(s)); !errors.Is(err, ErrCorrupt) {
			t.Errorf("%s: got %v, want ErrCorrupt", name, err)
		}
	}
}

func TestTruncatedOrExtendedRecordIsCorrupt(t *testing.T) {
	value := marshal(sample())
	for n := range len(value) + 2 {
		_, err := ParseRecord(append(value, 0)[:n])
		if errors.Is(err, ErrCorrupt) == (n == len(value)) {
			t.Errorf("%d of %d bytes: got %v", n, len(value), err)
		}
	}
}

func TestUnknownFrameTypeOrVersionIsUnsupported(t *testing.T) {
	for i := range 3 {
		value := marshal(sample())
		value[i] = 9
		if _, err := ParseRecord(value); !errors.Is(err, ErrUnsupported) {
			t.Errorf("header byte %d: got %v, want ErrUnsupported", i, err)
		}
	}
}

func TestUnknownTagsAreSkippedAndEpochsAreSorted(t *testing.T) {
	s := sample()
	slices.Reverse(s.Epochs)
	value := marshal(s)
	value = append(value[:len(value)-1], 2, noTxnIndexTag, 1, 1, 77, 3, 'n', 'e', 'w')
	want := sample()
	want.NoTxnIndex = true
	if r, err := ParseRecord(value); err != nil || !reflect.DeepEqual(&r.Segment, want) {
		t.Errorf("got %+v, %v, want %+v", r.Segment, err, want)
	}
}

func TestCountsBeyondTheInputAllocateNothing(t *testing.T) {
	for _, count := range [][]byte{{0}, {3}, {0xff, 0xff, 0xff, 0xff, 0x0f}} {
		in := newReader(append(count, make([]byte, epochSize)...))
		if epochs := readEpochs(in); cap(epochs) != 0 || in.Ok() {
			t.Errorf("count %x: room for %d epochs, ok %t", count, cap(epochs), in.Ok())
		}
	}
}

func TestRecordDoesNotReferToTheValue(t *testing.T) {
	s := sample()
	s.Custom = []byte("custom")
	value := marshal(s)
	r, err := ParseRecord(value)
	clear(value)
	if err != nil || !reflect.DeepEqual(&r.Segment, s) {
		t.Errorf("got %+v, %v, want %+v", r.Segment, err, s)
	}
}

func FuzzParseRecord(f *testing.F) {
	for _, e := range entries(f, "records.txt") {
		f.Add(e.bytes)
	}
	f.Add(storeOf(f, "aiven.txt")["finished"])
	f.Fuzz(func(t *testing.T, value []byte) {
		r, err := ParseRecord(value)
		if err != nil || r.Type > UpdateRecord {
			return
		}
		if again, err := ParseRecord(r.Marshal()); err != nil || !reflect.DeepEqual(again, r) {
			t.Errorf("%+v comes back as %+v, %v", r, again, err)
		}
	})
}
