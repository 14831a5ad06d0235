package metadata

import (
	"bytes"
	"testing"
)

// TestRecordsHaveTheVersionsOfTheCluster has each record with more than one version as Kafka's MetadataVersion says.
func TestRecordsHaveTheVersionsOfTheCluster(t *testing.T) {
	partition := &PartitionRecord{PartitionID: 2, TopicID: idA, Replicas: []int32{1}, Isr: []int32{1}, RemovingReplicas: []int32{}, AddingReplicas: []int32{},
		Leader: 1, LeaderEpoch: 5, PartitionEpoch: 6, Directories: [][16]byte{idB}, EligibleLeaderReplicas: []int32{}, LastKnownElr: []int32{}}
	change := NewPartitionChange(idA, 1)
	change.EligibleLeaderReplicas, change.Directories = []int32{}, [][16]byte{idB}
	broker := &RegisterBrokerRecord{BrokerID: 1, IncarnationID: idA, LogDirs: [][16]byte{idB}, CordonedLogDirs: [][16]byte{}}
	dirs := &BrokerRegistrationChangeRecord{BrokerID: 1, BrokerEpoch: 2, LogDirs: [][16]byte{idB}, CordonedLogDirs: [][16]byte{}}
	const head = "00000002" + hexA + "02 00000001 02 00000001 01 01 00000001 00000005 00000006"
	for _, x := range []struct {
		v      Version
		record Record
		hex    string
	}{
		{7, partition, "01 03 00" + head + "00"},
		{17, partition, "01 03 01" + head + "02" + hexB + "00"},
		{23, partition, "01 03 02" + head + "02" + hexB + "02 01 01 01 02 01 01"},
		{16, change, "01 05 00 00000001" + hexA + "00"},
		{22, change, "01 05 01 00000001" + hexA + "01 08 11 02" + hexB},
		{23, change, "01 05 02 00000001" + hexA + "02 06 01 01 08 11 02" + hexB},
		{7, broker, "01 00 01 00000001" + hexA + "0000000000000000 01 01 00 00 00 00"},
		{8, broker, "01 00 02 00000001 00" + hexA + "0000000000000000 01 01 00 00 00 00"},
		{29, broker, "01 00 03 00000001 00" + hexA + "0000000000000000 01 01 00 00 00 01 00 11 02" + hexB},
		{30, broker, "01 00 04 00000001 00" + hexA + "0000000000000000 01 01 00 00 00 02 00 11 02" + hexB + "01 01 01"},
		{16, dirs, "01 11 01 00000001 0000000000000002 00"},
		{17, dirs, "01 11 02 00000001 0000000000000002 01 02 11 02" + hexB},
		{33, dirs, "01 11 03 00000001 0000000000000002 02 02 11 02" + hexB + "03 01 01"},
	} {
		got := Marshal(nil, x.record, x.v)
		if want := unhex(t, x.hex); !bytes.Equal(got, want) {
			t.Errorf("%T at %s:\n got %x\nwant %x", x.record, x.v, got, want)
		}
		if _, err := Unmarshal(got); err != nil {
			t.Errorf("%T at %s: %v", x.record, x.v, err)
		}
	}
}

// TestWhatFitsIsWhatIsWritten: an image that replays records themselves equals one that replays their bytes.
func TestWhatFitsIsWhatIsWritten(t *testing.T) {
	for v := OldestVersion; v <= LatestVersion; v++ {
		direct, read := NewImage(), NewImage()
		for _, r := range []Record{
			&FeatureLevelRecord{MetadataVersion, int16(v)},
			&RegisterBrokerRecord{BrokerID: 1, IncarnationID: idA, LogDirs: [][16]byte{idA}, CordonedLogDirs: [][16]byte{idA}},
			&TopicRecord{"t", idA},
			&PartitionRecord{TopicID: idA, Replicas: []int32{1, 2}, Isr: []int32{1}, RemovingReplicas: []int32{}, AddingReplicas: []int32{},
				Directories: [][16]byte{idA, idB}, EligibleLeaderReplicas: []int32{2}},
			&PartitionChangeRecord{TopicID: idA, Leader: NoLeader, Replicas: []int32{1, 2, 3}, LastKnownElr: []int32{1}, Directories: [][16]byte{idB, idB, idB}},
			&BrokerRegistrationChangeRecord{BrokerID: 1, LogDirs: [][16]byte{idB}, CordonedLogDirs: [][16]byte{}},
			&BrokerRegistrationChangeRecord{BrokerID: 1, Fenced: Fence},
			&BrokerRegistrationChangeRecord{BrokerID: 1, InControlledShutdown: EnterShutdown},
		} {
			v.Fit(r)
			if err := direct.Apply(r); err != nil {
				t.Fatalf("%s: %v", v, err)
			}
			if err := applyRaw(read, Marshal(nil, r, v)); err != nil {
				t.Fatalf("%s: %v", v, err)
			}
		}
		if direct.Hash() != read.Hash() {
			t.Errorf("at %s the bytes of a record say something else than the record", v)
		}
		again := NewImage()
		for _, raw := range MarshalAll(read.Records(), v) {
			if err := applyRaw(again, raw); err != nil {
				t.Fatalf("snapshot at %s: %v", v, err)
			}
		}
		if again.Hash() != read.Hash() {
			t.Errorf("a snapshot at %s says something else than the log", v)
		}
	}
}

func TestVersionsHaveKafkasNames(t *testing.T) {
	for v, want := range map[Version]string{7: "3.3-IV3", 22: "4.0-IV0", 27: "4.1-IV1", 30: "4.3-IV0", 33: "4.4-IV2", 34: "level 34", 0: "level 0"} {
		if got := v.String(); got != want {
			t.Errorf("%d is %q, want %q", int16(v), got, want)
		}
	}
}
